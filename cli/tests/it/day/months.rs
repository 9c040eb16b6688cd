//! The same park under the default rules, from 21 July to 2 August, until both months are closed.

use super::*;
use wattle_defaults::park::{MONTH_TERMS, founding_rules};

const START: DeliveryInterval = DeliveryInterval(FIRST.0 + 20 * 96);
const STEPS: u64 = 13 * 96;

/// The true consumption of all points from `first` to `last`, in Wh.
pub(crate) fn consumption(first: u64, last: u64) -> i64 {
    let of = |step: u64, (_, point, kind): (MeterId, PointId, MeterKind)| match (point.0, kind) {
        (_, MeterKind::Load | MeterKind::Import) | (4, MeterKind::Generation) => {
            energy(point, kind, step)
        }
        (_, MeterKind::Export) => -energy(point, kind, step),
        _ => 0,
    };
    let steps = (first..=last).map(|interval| (interval - FIRST.0) % 96);
    steps
        .flat_map(|step| meters().into_iter().map(move |meter| of(step, meter)))
        .sum()
}

/// Records it. Orders are placed six days ahead, and the mill's readings of 31 July and 1 August
/// arrive late. Without `is_metered`, no reading ever arrives.
pub(crate) fn record(is_metered: bool) -> Day {
    record_metered(if is_metered { STEPS } else { 0 })
}

/// The same, but the meters report only the first intervals.
pub(crate) fn record_metered(intervals: u64) -> Day {
    let mut recorder = found();
    let mut waiting: BTreeMap<MeterId, Vec<Reading>> = BTreeMap::new();
    for step in 0..STEPS {
        let interval = START.plus(step);
        let mut actions = Vec::new();
        for (id, point, kind) in meters() {
            let register = recorder.registers.entry(id).or_insert(1_000);
            *register += energy(point, kind, step % 96);
            let readings = waiting.entry(id).or_default();
            readings.push(Reading {
                interval,
                register: WattHours(*register),
            });
            let is_late = id == MeterId(1) && (10 * 96..12 * 96).contains(&step);
            if step % 4 == 3 && step < intervals && !is_late {
                actions.push((
                    meter_seed(id),
                    Action::SubmitReadings(std::mem::take(readings)),
                ));
            }
        }
        if step % 96 == 47 && step + 6 * 96 < STEPS {
            for (id, side, limit) in [(1, Side::Buy, 800_000), (2, Side::Sell, 450_000)] {
                let order = OrderItem {
                    point: PointId(id),
                    interval: interval.plus(6 * 96),
                    side,
                    quantity: WattHours(5_000),
                    limit: Price(limit),
                };
                actions.push((tenant(id), Action::PlaceOrders(vec![order])));
            }
        }
        if step % 4 == 3 {
            recorder.batch(interval.end(), actions);
        }
    }
    for day in 1..=36 {
        recorder
            .driver
            .jump_to(START.plus(STEPS + day * 96).start());
    }
    recorder.into_day()
}

fn found() -> Recorder {
    let body = GenesisBody {
        first_interval: START,
        ..genesis().body().clone()
    };
    let genesis = Genesis::sign(&body, &founding_rules(), None, &key(REGISTRAR)).unwrap();
    let mut recorder = Recorder::new(&genesis);
    let mut actions = registrations();
    for (_, action) in &mut actions {
        match action {
            Action::RegisterPoint(point) => point.from = START,
            Action::RegisterMeter(meter) => meter.from = START,
            Action::Deposit { amount, .. } => amount.0 *= 100,
            _ => {}
        }
    }
    let mut terms = MONTH_TERMS;
    (terms.residue_owner, terms.prices.fee) = (ParticipantId(1), Money(50_000_000_000));
    let rules = [
        Action::SetMonthClose { from: START, terms },
        Action::ActivateRules {
            rules: RuleSet::MonthClose,
            from: START,
        },
    ];
    let ends = (1..=POINTS).map(|id| Action::EndPoint {
        point: PointId(id),
        from: START.plus(STEPS),
    });
    actions.extend(
        rules
            .into_iter()
            .chain(ends)
            .map(|action| (REGISTRAR, action)),
    );
    recorder.batch(START.minus(2).start(), actions);
    recorder
}
