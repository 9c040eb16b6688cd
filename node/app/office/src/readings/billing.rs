//! Plans an import under the billing rules, which take billing reads and interval energy directly.

use wattle_client::api::MeterRegisters;
use wattle_formats::event::Action;
use wattle_formats::limits::ITEMS_MAX;
use wattle_formats::metering::{BillingRead, IntervalEnergy};
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Map;

use super::Converted;
use super::plan::Counts;

/// The events to sign, each with the intervals of its items.
pub type Events = Vec<(Action, Vec<DeliveryInterval>)>;

/// Leaves out what is recorded, too old or in the future.
pub(super) fn plan(
    mut file: Converted,
    known: &MeterRegisters,
    start: DeliveryInterval,
    now: DeliveryInterval,
) -> (Counts, Events) {
    let other = known.billing.clone().unwrap_or_default();
    let registers = known.registers.iter().chain([&known.latest]);
    let registers: Map<_, _> = registers
        .map(|item| (item.interval, item.register))
        .collect();
    let reads: Map<_, _> = other
        .reads
        .iter()
        .map(|item| (item.interval, item))
        .collect();
    let energies: Map<_, _> = other
        .energies
        .iter()
        .map(|item| (item.interval, item.energy))
        .collect();

    // The meter's latest register is accepted even in a closed month.
    let oldest = known.open_from.min(known.latest.interval.next().max(start));
    let mut counts = Counts::default();
    let mut is_new = |at, oldest, is_same: Option<bool>| {
        let before = counts.new;
        counts.read += 1;
        match is_same {
            Some(true) => counts.known += 1,
            Some(false) => counts.differing += 1,
            None if at >= now => counts.to_come += 1,
            None if at < oldest => counts.too_old += 1,
            None => counts.new += 1,
        }
        counts.new > before
    };

    file.registers.retain(|item| {
        is_new(
            item.interval,
            oldest,
            registers
                .get(&item.interval)
                .map(|known| *known == item.register),
        )
    });
    file.reads.retain(
        |&BillingRead {
             interval,
             register,
             bands,
         }| {
            let total = registers.get(&interval);
            let known = reads.get(&interval).and_then(|read| read.bands);
            if total.is_some() && known.is_none() && bands.is_some() {
                return is_new(interval, interval, None);
            }
            is_new(
                interval,
                oldest,
                total.map(|total| *total == register && (bands.is_none() || bands == known)),
            )
        },
    );
    file.energies
        .retain(|&IntervalEnergy { interval, energy }| {
            is_new(
                interval,
                known.open_from,
                energies.get(&interval).map(|known| *known == energy),
            )
        });

    let mut all = events(&file.registers, Action::SubmitReadings, |item| {
        item.interval
    });
    all.extend(events(&file.reads, Action::SubmitBillingReads, |item| {
        item.interval
    }));
    all.extend(events(&file.energies, Action::SubmitEnergy, |item| {
        item.interval
    }));
    (counts, all)
}

pub(super) fn events<T: Clone>(
    items: &[T],
    action: fn(Vec<T>) -> Action,
    interval: fn(&T) -> DeliveryInterval,
) -> Events {
    items
        .chunks(ITEMS_MAX)
        .map(|list| (action(list.to_vec()), list.iter().map(interval).collect()))
        .collect()
}
