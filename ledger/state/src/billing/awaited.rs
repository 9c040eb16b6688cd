//! Finds the meters whose readings for the open months are lagging.

use super::periods::PeriodEnd;
use crate::State;
use wattle_formats::books::AwaitedReadings;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::interval::DeliveryInterval;

/// Readings may lag by this many intervals, or by a twentieth of the open months, before a report
/// waits for them.
const LAG_MAX: u64 = 8;

impl State {
    /// The readings needed before a green share can be reported: those of any lagging plant,
    /// because unread generation counts as zero, or those of most consumers. `None` if none are
    /// needed, or before the billing rules.
    pub fn missing_readings(&self) -> Option<AwaitedReadings> {
        self.billing.from()?;
        let open = self.billing.open();
        let end = self.clock().next_settlement;
        let lag = (end.0.saturating_sub(open.0) / 20).max(LAG_MAX);
        let unread_from = |meter: &Meter| {
            let register = self.readings.latest(meter.id).map(|(at, _)| at);
            let latest = register.max(self.billing.latest_energy(meter.id));
            let from = latest.map_or(meter.from, DeliveryInterval::next).max(open);
            // A hand-read meter has nothing more to report before its next round.
            let is_periodic = self.billing.is_periodic(meter.id, from);
            let due = if is_periodic { from } else { from.plus(lag) };
            let from = self.after_round(meter, from).min(end);
            let is_awaited = due < end && self.occupant(meter, due.max(from)).is_some();
            (if is_awaited { from } else { end }, meter.id)
        };
        let of = |kinds: [MeterKind; 2]| {
            let meters = self.registry.meters().iter().map(|(_, meter)| meter);
            let mut all = Vec::from_iter(
                meters
                    .filter(|meter| kinds.contains(&meter.kind))
                    .map(unread_from),
            );
            all.sort_unstable();
            all
        };
        let plants = of([MeterKind::Generation, MeterKind::Export]);
        let consumers = of([MeterKind::Load, MeterKind::Import]);
        let limits = [plants.first(), consumers.get(consumers.len() / 2)];
        let (from, _) = *limits
            .into_iter()
            .flatten()
            .min()
            .filter(|limit| limit.0 < end)?;
        let unread = plants
            .iter()
            .chain(&consumers)
            .filter(|awaited| awaited.0 <= from);
        let mut meters = Vec::from_iter(unread.map(|awaited| awaited.1));
        meters.sort_unstable();
        Some(AwaitedReadings::new(from, meters))
    }

    /// A month's closing reading gives all of its energy, even if it precedes the month's end.
    fn after_round(&self, meter: &Meter, unread: DeliveryInterval) -> DeliveryInterval {
        let offset = self.registry.utc_offset_minutes();
        let last = unread.last_of_month(offset);
        let before = last.minus(45 * DeliveryInterval::PER_DAY);
        let first = before.last_of_month(offset).next().max(self.billing.open());

        match self.meter_period(meter, (first, last)) {
            Some(period) if period.end == PeriodEnd::Reading => last.next(),
            _ => unread,
        }
    }
}
