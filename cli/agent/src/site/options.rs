//! The one way to describe a site, for a study, a backtest and live operation.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;
use tr::tr;
use wattle_market::units::{Money, Price, WattHours};

use super::{Battery, Critical, Site, SiteError};

/// The meter whose bill a battery lowers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServedMeter {
    /// That of its own metering point.
    #[default]
    Point,
    /// The park's main meter, which the landlord pays for.
    Main,
}

/// The states of charge between which a battery may run, in percent of its capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct UsableRange {
    least: u8,
    most: u8,
}

/// A text that is not a [`UsableRange`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("{}", tr!("expected the lowest and highest state of charge, such as 10%-95%"))]
pub struct UsableRangeError;

/// What an owner states about a battery. The rest comes from the [`Supply`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SiteOptions {
    /// The energy at a state of charge of 100%.
    pub capacity: WattHours,
    /// The maximum charge and discharge power, in watts.
    pub power_watts: u32,
    /// The round-trip efficiency, in basis points.
    pub efficiency_bp: u16,
    /// The degradation cost per kWh discharged.
    pub wear: Price,
    /// The part of the capacity that may be used.
    pub usable: UsableRange,
    /// The connection limit, in watts.
    pub connection_watts: Option<u32>,
    /// The monthly price per kW of peak demand. Zero means that there is none.
    pub demand_charge: Option<Money>,
    /// The load for which the battery keeps a reserve.
    pub reserve: Option<Critical>,
}

/// What readings, tariffs and contracts say about the meter that a battery serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Supply {
    /// Which meter it is.
    pub meter: ServedMeter,
    /// Its highest import in one interval, without the battery.
    pub peak: WattHours,
    /// Its registered or contracted limit, in watts.
    pub limit_watts: Option<u32>,
    /// Its tariff's monthly price per kW of peak demand.
    pub demand_price: Option<Price>,
}

impl UsableRange {
    /// The whole capacity.
    pub const WHOLE: UsableRange = UsableRange {
        least: 0,
        most: 100,
    };

    /// What a gateway allows unless it is configured otherwise.
    pub const GATEWAY_DEFAULT: UsableRange = UsableRange {
        least: 10,
        most: 100,
    };

    /// `None` unless `least` is below `most`, and `most` is at most 100.
    #[must_use]
    pub fn new(least: u8, most: u8) -> Option<UsableRange> {
        (least < most && most <= 100).then_some(UsableRange { least, most })
    }

    /// The charge below the range, in a battery of this capacity.
    #[must_use]
    pub fn floor(self, capacity: WattHours) -> WattHours {
        percent_of(capacity, self.least)
    }

    /// The energy within the range, in a battery of this capacity.
    #[must_use]
    pub fn energy(self, capacity: WattHours) -> WattHours {
        WattHours(percent_of(capacity, self.most).0 - self.floor(capacity).0)
    }

    /// The states of charge that both ranges allow, if there are any.
    #[must_use]
    pub fn within(self, other: UsableRange) -> Option<UsableRange> {
        UsableRange::new(self.least.max(other.least), self.most.min(other.most))
    }
}

impl FromStr for UsableRange {
    type Err = UsableRangeError;

    fn from_str(text: &str) -> Result<UsableRange, UsableRangeError> {
        let percent = |part: &str| part.trim().trim_end_matches(['%', '％']).parse().ok();
        text.split_once(['-', '–', '~'])
            .and_then(|(least, most)| UsableRange::new(percent(least)?, percent(most)?))
            .ok_or(UsableRangeError)
    }
}

impl Supply {
    /// A meter without a known limit or demand price.
    #[must_use]
    pub fn new(meter: ServedMeter, peak: WattHours) -> Supply {
        Supply {
            meter,
            peak,
            limit_watts: None,
            demand_price: None,
        }
    }

    /// The peak in watts.
    #[must_use]
    pub fn peak_watts(&self) -> u32 {
        u32::try_from(self.peak.0.max(0).saturating_mul(4)).unwrap_or(u32::MAX)
    }
}

impl SiteOptions {
    /// A battery whose whole capacity is usable.
    #[must_use]
    pub fn new(capacity: WattHours, power_watts: u32, efficiency_bp: u16) -> SiteOptions {
        SiteOptions {
            capacity,
            power_watts,
            efficiency_bp,
            wear: Price::ZERO,
            usable: UsableRange::WHOLE,
            connection_watts: None,
            demand_charge: None,
            reserve: None,
        }
    }

    /// The site at a meter. Half of the losses occur while charging. Without a stated or known
    /// limit, the connection is assumed to carry only the peak that it has carried before.
    ///
    /// # Errors
    /// [`SiteError`].
    pub fn site(&self, supply: &Supply) -> Result<Site, SiteError> {
        let one_way = (f64::from(self.efficiency_bp) / 1e4).sqrt();
        let limit = self.connection_watts.or(supply.limit_watts);
        let peak = Some(supply.peak_watts()).filter(|watts| *watts > 0);
        let tariff = supply
            .demand_price
            .map(|price| Money(price.0.saturating_mul(1_000)));
        let site = Site {
            battery: Battery {
                capacity: self.usable.energy(self.capacity),
                power_watts: self.power_watts,
                charge_efficiency: one_way,
                discharge_efficiency: one_way,
                wear: self.wear,
            },
            floor: self.usable.floor(self.capacity),
            serves: supply.meter,
            connection_watts: limit.or(peak),
            is_connection_assumed: limit.is_none(),
            demand_charge: self.demand_charge.or(tariff).filter(|it| it.0 != 0),
            sells_stored: false,
            reserve: self.reserve,
        };
        site.check()?;
        Ok(site)
    }
}

fn percent_of(capacity: WattHours, percent: u8) -> WattHours {
    WattHours((i128::from(capacity.0) * i128::from(percent) / 100) as i64)
}
