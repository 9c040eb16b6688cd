//! How much of a bill's energy has guessed hours of use.

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::registration::MeterKind;
use wattle_words::shown;

use super::Bill;
use super::meters::days;

/// Whether a part is less than 1% of the whole.
pub(crate) fn is_negligible(part: i128, whole: i128) -> bool {
    part == 0 || 100 * part < whole
}

/// Whether more than a negligible part of a row's intervals is estimated.
pub(crate) fn has_long_estimates(row: &BilledMeter) -> bool {
    !is_negligible(row.estimated.into(), length(row))
}

fn length(row: &BilledMeter) -> i128 {
    row.last.next().0.saturating_sub(row.first.0).into()
}

impl Bill {
    /// The energy of a row's meter that has guessed hours, as its approval recorded it. A hand-read
    /// meter needs no record. It has a profile that somebody chose, and no interval data at all.
    fn guessed(&self, row: &BilledMeter) -> Option<i128> {
        let mut recorded = self.invoice.billing.iter().flat_map(|it| &it.guessed);
        let is_hand_read = row.profile.as_ref().is_some_and(|name| name != "measured")
            && is_negligible(length(row) - i128::from(row.estimated), length(row));

        match recorded.find(|it| it.meter == row.meter) {
            Some(own) => Some(own.energy.0.into()),
            None if is_hand_read => {
                let own = self.unbanded_meters().filter(|it| it.meter == row.meter);
                Some(own.map(|it| i128::from(it.energy.0)).sum())
            }
            None => (!has_long_estimates(row)).then_some(0),
        }
    }

    /// Time-of-use registers measure the hours as far as the prices depend on them.
    fn unbanded_meters(&self) -> impl Iterator<Item = &BilledMeter> {
        self.estimated_meters().filter(|meter| {
            let mut ends = meter.opening.iter().chain(&meter.closing);
            !meter.is_read_at_ends() || ends.any(|read| read.bands.is_none())
        })
    }

    /// The energy with guessed hours, unless it is unknown, and that of all the customer's meters.
    fn guessed_share(&self) -> (Option<i128>, i128) {
        let by_meter = self
            .unbanded_meters()
            .map(|row| (row.meter, self.guessed(row)));
        let own = self.meters().filter(|row| !row.is_deducted);
        (
            BTreeMap::from_iter(by_meter).into_values().sum(),
            own.map(|row| i128::from(row.energy.0)).sum(),
        )
    }

    /// Whether more than a negligible part of its energy has guessed hours.
    pub fn has_estimated_hours(&self) -> bool {
        let (guessed, total) = self.guessed_share();
        guessed.is_none_or(|guessed| !is_negligible(guessed, total))
    }

    /// States that part, if the hours decide its price.
    pub(super) fn guessed_hours_remark(&self) -> Option<String> {
        let items = self.items.iter();
        let prices = items.filter(|item| item.kind == LineKind::GridEnergy);
        if prices.count() < 2 || !self.has_estimated_hours() {
            return None;
        }

        Some(match self.guessed_share() {
            (Some(guessed), total) => tr!(
                "The split between the prices is estimated for {0} kWh, or {1}% of the metered \
                 energy.",
                shown::short_kwh(guessed),
                shown::decimal(100 * guessed, total.max(guessed), 0)
            ),
            (None, _) => tr!("The split of the kWh between the prices is estimated."),
        })
    }

    /// How the hours of use were estimated.
    pub(super) fn timing_remarks(&self) -> Vec<String> {
        let remark = |meter: &BilledMeter| {
            let length = match meter.estimated {
                short @ ..=96 => tr!("{} hours", shown::fixed(short * 25, 2)),
                long => tr!("{} days", days(long)),
            };
            tr!(
                "Meter {0} has no interval data for {1}. The timing of that energy is \
                 estimated from recent usage, or else from the {2} profile.",
                self.meter_number(meter.meter),
                length,
                profile(meter)
            )
        };
        let untimed = self
            .unbanded_meters()
            .filter(|row| self.guessed(row) != Some(0));
        untimed.map(remark).collect()
    }
}

fn profile(meter: &BilledMeter) -> String {
    match (meter.profile.as_deref(), meter.kind) {
        (Some("daylight"), _) | (None, MeterKind::Generation) => tr!("daylight"),
        (Some("flat") | None, _) => tr!("flat load"),
        (Some("day-shift"), _) => tr!("day-shift"),
        (Some("night-shift"), _) => tr!("night-shift"),
        (Some("measured"), _) => tr!("measured days"),
        (Some(other), _) => other.to_owned(),
    }
}
