//! The recorded values of hand-read meters. A command's checks ask for many overlapping periods of
//! each meter, and every part of them is fetched only once.

use std::collections::BTreeMap;

use wattle_client::ClientError;
use wattle_client::api::MeterRegisters;
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_office::Period;

/// The longest range that a node returns.
const WINDOW: u64 = READING_AGE_INTERVALS_MAX;
/// A window with more values comes from a meter that logs intervals, and is too large to keep.
const KEPT_VALUES_MAX: usize = 200;

/// The windows that were fetched, by meter and by their number, counted back from the latest.
#[derive(Debug, Default)]
pub(crate) struct HandReadings(BTreeMap<(MeterId, u64), MeterRegisters>);

impl HandReadings {
    /// A meter's values in a period that overlaps `recorded` and ends within it. Nothing can be
    /// recorded before `recorded`.
    pub(crate) fn get(
        &mut self,
        meter: MeterId,
        period: Period,
        recorded: Period,
        fetch: impl Fn(Period) -> Result<MeterRegisters, ClientError>,
    ) -> Result<MeterRegisters, ClientError> {
        let number = |at: DeliveryInterval| (recorded.1.0 - at.max(recorded.0).0) / WINDOW;
        let mut all: Option<MeterRegisters> = None;
        for number in (number(period.1)..=number(period.0)).rev() {
            let last = recorded.1.minus(number * WINDOW);
            let part = match self.0.get(&(meter, number)) {
                Some(known) => known.clone(),
                None => fetch((last.minus(WINDOW - 1).max(recorded.0), last))?,
            };

            let energies = part.billing.as_ref().map_or(0, |it| it.energies.len());
            if part.registers.len() + energies <= KEPT_VALUES_MAX {
                self.0.insert((meter, number), part.clone());
            }
            match &mut all {
                Some(all) => join(all, part),
                None => all = Some(part),
            }
        }
        Ok(clip(all.expect("a period has an interval"), period))
    }

    /// Call this when the command has changed the ledger.
    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

/// What the node would have returned for a period, apart from the total.
fn clip(mut all: MeterRegisters, (first, last): Period) -> MeterRegisters {
    let is_inside = |at| (first..=last).contains(&at);
    all.registers.retain(|it| is_inside(it.interval));
    if let Some(billing) = &mut all.billing {
        billing.reads.retain(|it| is_inside(it.interval));
        billing.energies.retain(|it| is_inside(it.interval));
        billing.total = None;
        billing.prorated = true;
    }

    all.segments.retain(|it| it.from <= last);
    let begun = all.segments.partition_point(|it| it.from <= first);
    all.segments.drain(..begun.saturating_sub(1));
    if let Some(segment) = all.segments.first_mut() {
        segment.from = first;
    }
    all
}

/// Appends the values of the following period.
pub(crate) fn join(all: &mut MeterRegisters, next: MeterRegisters) {
    all.registers.extend(next.registers);
    all.segments.extend(next.segments);
    all.segments
        .dedup_by_key(|it| (it.last, it.start, it.numerator, it.denominator));
    if let (Some(all), Some(next)) = (&mut all.billing, next.billing) {
        all.reads.extend(next.reads);
        all.energies.extend(next.energies);
    }
}
