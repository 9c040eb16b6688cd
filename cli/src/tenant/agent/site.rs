//! The site that the arguments describe, and the sentences that state it.

use tr::tr;
use wattle_agent::prelude::*;
use wattle_agent::site::{ServedMeter, SiteOptions, Supply, UsableRange};
use wattle_words::shown;

use super::args::{BatteryArgs, OperationArgs};
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// The stated options, which are checked before any reading is fetched.
pub(super) fn options(args: &BatteryArgs) -> Result<SiteOptions, Failure> {
    let mut options = SiteOptions::new(args.battery, args.power, args.battery_yield);
    options.wear = args.wear;
    options.usable = args.usable.unwrap_or(UsableRange::WHOLE);
    options.connection_watts = args.connection;
    options.demand_charge = args.demand_charge;
    let critical = args.critical.map(|share| f64::from(share) / 1e4);
    options.reserve = critical.map(Critical::new);
    at(&options, &Supply::new(ServedMeter::Point, WattHours::ZERO))?;
    Ok(options)
}

pub(super) fn at(options: &SiteOptions, supply: &Supply) -> Result<Site, Failure> {
    let site = options.site(supply);
    site.map_err(|error| Failure::of(Exit::Usage, &error, tr!("check the battery parameters")))
}

/// The highest import in one interval, without a battery.
pub(super) fn peak(load: &Series, sun: Option<&Series>) -> WattHours {
    let import = |at| {
        let sun = sun.and_then(|sun| sun.get(at)).unwrap_or_default();
        Some(load.get(at)?.0 - sun.0)
    };
    let all = (load.first().0..load.end().0).map(DeliveryInterval);
    WattHours(all.filter_map(import).fold(0, i64::max))
}

/// The usable part of the energy that a battery stores.
pub(super) fn usable(site: &Site, stored: WattHours) -> WattHours {
    WattHours(stored.0.saturating_sub(site.floor.0)).clamp(WattHours::ZERO, site.battery.capacity)
}

/// The energy that a battery stores at a usable charge.
pub(super) fn stored(site: &Site, usable: WattHours) -> WattHours {
    WattHours(usable.0.saturating_add(site.floor.0))
}

/// Resolved once, so that "tomorrow" does not move while an agent runs. A time that has passed is
/// no error, because a service may be restarted with the same arguments.
pub(super) fn full_until(
    args: &OperationArgs,
    settings: &Settings,
) -> Result<Option<DeliveryInterval>, Failure> {
    let Some(moment) = args.full_until else {
        return Ok(None);
    };
    let park = Park::open(settings)?;
    let end = moment.interval(park.clock())?;
    if end.start() <= park.status.park_time_ms {
        warn(&tr!(
            "--full-until {} has passed, so the battery is not kept full",
            park.interval_text(end)
        ));
    }
    Ok(Some(end))
}

pub(super) fn warn(text: &str) {
    inform!("{}", tr!("warning: {}", text));
}

/// The served meter, the usable charge and the connection limit.
pub(super) fn text(site: &Site) -> String {
    let [floor, top] = [WattHours::ZERO, site.battery.capacity]
        .map(|usable| shown::short_kwh(stored(site, usable).0.into()));
    let battery = match site.serves {
        ServedMeter::Main => tr!(
            "The battery serves the main meter, and runs between {0} and {1} kWh.",
            floor,
            top
        ),
        _ => tr!(
            "The battery serves its own metering point, and runs between {0} and {1} kWh.",
            floor,
            top
        ),
    };
    let Some(watts) = site.connection_watts else {
        return battery;
    };
    let limit = shown::decimal(watts.into(), 1_000, 1);
    let connection = if site.is_connection_assumed {
        tr!(
            "It charges within {} kW, the highest import so far. If the connection carries more, \
             state that with --connection.",
            limit
        )
    } else {
        tr!("It charges within a connection limit of {} kW.", limit)
    };
    format!("{battery} {connection}")
}
