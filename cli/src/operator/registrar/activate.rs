//! Switches a park to the billing rules and prepares its hand-read meters.

use tr::tr;
use wattle_client::Client;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{Meter, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::checks::billing::time_argument;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::billing_rules::{installed_meter, period, rules};
use crate::shared::changes::meter_setup::args::profile;
use crate::shared::changes::review;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

pub(crate) fn run(
    from: Option<Moment>,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let start = park.next_open(from)?;
    let is_new = registry.points.iter().all(|row| row.point.from >= start);
    let from = match from {
        Some(_) => start,
        None if is_new || registry.month_close_from >= Some(start) => {
            start.max(registry.month_close_from.unwrap_or(start))
        }
        None => start.minus(1).last_of_month(park.offset()).next(),
    };
    let key = park.key(REGISTRAR_KEY)?;
    let recorded = park.submit_plain(
        &key,
        Action::ActivateRules {
            rules: RuleSet::Billing,
            from,
        },
    )?;
    review::print(&recorded, park, registry, output)?;
    inform!(
        "{}",
        tr!("The billing rules apply from {}", park.interval_text(from))
    );
    // The park refuses this while a node's edition is unknown, and `doctor` then reports that it
    // is missing.
    let leases = Action::ActivateRules {
        rules: RuleSet::Leases,
        from,
    };
    if park
        .submit_plain(&key, leases)
        .and_then(|it| it.check())
        .is_ok()
    {
        inform!(
            "{}",
            tr!("The lease rules apply from {}", park.interval_text(from))
        );
    }
    if is_new {
        return Ok(());
    }
    inform!(
        "{}",
        tr!("Earlier months still close on the 8th. Later ones need: wattle billing approve")
    );
    let client = park.private_client(key.clone());
    let registry = park.registry()?;
    for meter in &registry.meters {
        if is_hand_read(&client, meter)? {
            prepare(meter, from, &key, park, &registry)?;
        }
    }
    Ok(())
}

/// Whether the day before its latest register has hardly any others.
fn is_hand_read(client: &Client, meter: &Meter) -> Result<bool, Failure> {
    let latest = client
        .registers(meter.id, meter.from, meter.from)?
        .latest
        .interval;
    let day = client.registers(meter.id, latest.minus(DeliveryInterval::PER_DAY), latest)?;
    Ok(day.registers.len() <= 4)
}

/// Asks for a meter's profile, and prints the commands that must wait for the switch.
fn prepare(
    meter: &Meter,
    from: DeliveryInterval,
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(), Failure> {
    let id = meter.id;
    let reason = tr!("read by hand");
    let time = |at| time_argument(at, park.offset());
    let start = time(from);
    let because = wattle_words::shown::option("reason", &reason);
    inform!(
        "{}",
        tr!(
            "Meter {} seems to be read by hand. It needs a load profile and an opening read:",
            id
        )
    );
    let answer = question::answer(
        park.settings,
        &tr!("Profile (flat, day-shift, night-shift or daylight):"),
    );
    if let Some(profile) = answer.and_then(|name| profile(&name).ok()) {
        let ratio = installed_meter(rules(registry)?, id.0)?.ratio(from);
        let setup = MeterSetup {
            periodic: true,
            profile: Some(profile),
            ..MeterSetup::default()
        };
        let amendment = Amendment {
            meter: id,
            from,
            ratio,
            rated_w: meter.rated_w,
            setup,
            reason,
        };
        park.submit_follow_up(key, Action::AmendMeter(Box::new(amendment)))?
            .check()?;
    } else {
        let flags = "--mode periodic --profile PROFILE";
        inform!("  wattle metering amend --meter {id} --from {start} {flags} {because}");
    }
    let (first, _) = period(LocalMonth::of(from.minus(1), park.offset()), park)?;
    let first = first
        .max(meter.from)
        .max(registry.fair_from.unwrap_or(from));
    inform!(
        "{}",
        tr!("After the switch and before the 8th, enter the read and waive the old penalty:")
    );
    inform!("  wattle metering read --meter {id} --at {start} --register ENERGY");
    if first < from {
        let range = format!("--from {} --until {start}", time(first));
        inform!("  wattle registrar reading excuse --meter {id} {range} {because}");
    }
    Ok(())
}
