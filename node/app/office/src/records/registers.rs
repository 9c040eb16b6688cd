//! A meter's recorded values, read from a ledger's state.

use wattle_client::api::{BillingReadings, Extent, MeterRegisters, RegisterSegment};
use wattle_formats::event::Reading;
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::{Meter, MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_reports::checks::energy_balance::Total;
use wattle_state::State;

/// A meter's values in a period, unless the meter is unknown.
pub fn registers_of(
    (state, log): (&State, Extent),
    meter: MeterId,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Option<MeterRegisters> {
    let readings = &state.readings;
    let device = state.registry.device(meter)?;
    let (interval, register) = readings.latest(meter)?;
    let now = DeliveryInterval::containing(state.clock().time);
    let breaks = readings.breaks().of(meter);
    let segment = breaks.at(now);

    let mut segments = vec![(from, breaks.at(from))];
    segments.extend(readings.breaks().since(meter, from.next()));
    segments.retain(|(at, _)| *at <= to);
    segments.dedup_by_key(|(_, segment)| *segment);
    let segments = segments.into_iter().map(|(from, segment)| RegisterSegment {
        from,
        last: segment.last,
        start: segment.start,
        numerator: segment.ratio.numerator,
        denominator: segment.ratio.denominator,
    });

    let reported = readings
        .since(meter, from)
        .take_while(|(interval, _)| *interval <= to)
        .map(|(interval, register)| Reading { interval, register });
    let unbilled = state
        .billing
        .after_closing_reading(meter)
        .unwrap_or(device.from);

    Some(MeterRegisters {
        billing: billing_readings(state, &device, (from, to)),
        meter,
        registers: reported.collect(),
        latest: Reading { interval, register },
        adds_up: segment.ratio == Ratio::ONE && segment == breaks.at(interval),
        segments: segments.collect(),
        open_from: open_from(state, now).max(unbilled),
        log,
    })
}

/// The first interval whose register is still taken (rules.md, section 7): no month that is locked
/// or due, and before the billing rules at most 40 days back.
fn open_from(state: &State, now: DeliveryInterval) -> DeliveryInterval {
    let oldest = now
        .minus(READING_AGE_INTERVALS_MAX)
        .min(state.billing.first_unlocked());
    // Nothing before the park's start is open.
    let oldest = oldest.max(state.registry.first_interval()).min(now);
    let is_closed =
        |at: &DeliveryInterval| state.rules_at(*at).has_final_run() && state.is_past_last_run(*at);
    let mut all = (oldest.0..now.0).map(DeliveryInterval);
    all.find(|interval| !is_closed(interval)).unwrap_or(now)
}

fn billing_readings(
    state: &State,
    meter: &Meter,
    range: (DeliveryInterval, DeliveryInterval),
) -> Option<BillingReadings> {
    state.billing.from()?;
    let id = meter.id;
    let total = Total::of(state, meter, range);
    Some(BillingReadings {
        reads: state.billing_reads(id, range).collect(),
        energies: state.billing.energies(id, range).collect(),
        total: total.map(|total| total.energy),
        prorated: total.is_none_or(|total| total.is_prorated),
    })
}
