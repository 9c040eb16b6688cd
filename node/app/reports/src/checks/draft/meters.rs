//! Flags missing and suspicious readings.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wattle_client::api::{Flag, FlagKind};
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::books::{Check, ImpossibleOutput, Reconciliation};
use wattle_formats::record::GuessedEnergy;
use wattle_formats::registration::{MeterId, MeterKind, Metering};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_state::State;
use wattle_state::billing::{Gap, MonthDraft, PeriodEnd};

use crate::checks::energy_balance::Total;
use crate::invoice::{has_long_estimates, is_negligible};

/// A gap of this many intervals can hide a peak, so it needs the office's attention.
const LONG_GAP: u64 = 4 * DeliveryInterval::PER_HOUR;
/// No load profile has a peak of more than so many times its mean.
const PROFILE_PEAK_MAX: i128 = 3;
/// The longest gaps of a meter are listed; the rest are counted.
const GAPS_LISTED_MAX: usize = 5;

pub(super) fn flags(state: &State, draft: &MonthDraft, own: &Reconciliation) -> Vec<Flag> {
    let registry = &state.registry;
    let flag = |point, kind| Flag {
        participant: registry.points().get(&point).map(|point| point.participant),
        kind,
    };
    let mut flags = Vec::new();
    for main in registry
        .boundary()
        .iter()
        .filter_map(|main| registry.device(main.id))
    {
        if draft.is_complete
            && main.from <= draft.last
            && Total::of(state, &main, (draft.first, draft.last)).is_none()
            && period_end(state, draft, main.id) != Some(PeriodEnd::Reading)
        {
            let kind = FlagKind::MissingRead {
                meter: main.id,
                due: due(state, draft, main.id),
            };
            flags.push(Flag {
                participant: None,
                kind,
            });
        }
    }
    let mut by_meter: BTreeMap<_, Vec<&Gap>> = BTreeMap::new();
    for gap in &draft.gaps {
        by_meter
            .entry((gap.meter, gap.point))
            .or_default()
            .push(gap);
    }
    for ((meter, point), mut gaps) in by_meter {
        let due = gaps.iter().find_map(|gap| missing_read(state, draft, gap));
        flags.extend(due.map(|due| flag(point, FlagKind::MissingRead { meter, due })));
        let demand = flag(point, FlagKind::DemandEstimated { point });
        if gaps
            .iter()
            .any(|gap| length(gap) >= LONG_GAP && lacks_demand(state, draft, gap))
            && !flags.contains(&demand)
        {
            flags.push(demand);
        }
        gaps.retain(|gap| !state.billing.is_periodic(meter, gap.last));
        gaps.sort_by_key(|gap| Reverse(length(gap)));
        let listed = gaps
            .partition_point(|gap| length(gap) >= LONG_GAP)
            .min(GAPS_LISTED_MAX);
        flags.extend(gaps[..listed].iter().map(|gap| {
            let first = gap.first;
            let last = gap.last;
            let energy = gap.energy;
            flag(
                point,
                FlagKind::Gap {
                    meter,
                    first,
                    last,
                    energy,
                    residual: residual(state, draft, gap),
                },
            )
        }));
        let intervals = gaps[listed..].iter().map(|gap| length(gap)).sum();
        flags
            .extend((intervals > 0).then(|| flag(point, FlagKind::OtherGaps { meter, intervals })));
    }
    flags.extend(
        own.failures()
            .filter_map(|it| night_generation(state, draft, it)),
    );
    flags
}

/// What a bill's interval meters counted in gaps of more than an hour. A meter is left out if both
/// its gaps and that energy are negligible.
pub(super) fn guessed(state: &State, gaps: &[Gap], rows: &[BilledMeter]) -> Vec<GuessedEnergy> {
    let mut meters = BTreeMap::<_, i64>::new();
    for row in rows {
        if row.is_deducted || row.estimated == 0 || state.billing.is_periodic(row.meter, row.last) {
            continue;
        }
        let own = gaps.iter().filter(|gap| {
            (gap.meter, gap.point) == (row.meter, row.point)
                && length(gap) > DeliveryInterval::PER_HOUR
        });
        let energy = sum(&Vec::from_iter(own.map(|gap| gap.guessed)));
        if has_long_estimates(row) || !is_negligible(energy.0.into(), row.energy.0.into()) {
            *meters.entry(row.meter).or_default() += energy.0;
        }
    }
    let guessed = |(meter, energy)| GuessedEnergy {
        meter,
        energy: WattHours(energy),
    };
    meters.into_iter().map(guessed).collect()
}

fn length(gap: &Gap) -> u64 {
    gap.last.0 - gap.first.0 + 1
}

fn period_end(state: &State, draft: &MonthDraft, meter: MeterId) -> Option<PeriodEnd> {
    let period = state.meter_period(&state.registry.device(meter)?, (draft.first, draft.last));
    period.map(|it| it.end)
}

/// When a meter's closing reading is due.
fn due(state: &State, draft: &MonthDraft, meter: MeterId) -> DeliveryInterval {
    let rule = period_end(state, draft, meter).and(state.billing.reading_rule(draft.first));
    rule.map_or(draft.last.next(), |it| {
        it.closing_day(draft.last, state.registry.utc_offset_minutes())
    })
}

/// When a reading was due, if the month or the tenancy ends in a gap that no register closes.
/// Without a reading rule, the month's last week will do, because the next bill has the true-up.
fn missing_read(state: &State, draft: &MonthDraft, gap: &Gap) -> Option<DeliveryInterval> {
    let has_left = state
        .registry
        .tenancy()
        .has_ended(gap.point, gap.last.next());
    let grace = if has_left {
        0
    } else if state.billing.is_periodic(gap.meter, gap.last) {
        DeliveryInterval::PER_WEEK
    } else {
        LONG_GAP - 1
    };
    let latest = state
        .readings
        .latest(gap.meter)
        .map(|(at, _)| at)
        .max(state.billing.latest_energy(gap.meter));
    let is_due = draft.is_complete && gap.last == draft.last;
    let is_unread = latest.is_none_or(|at| at.plus(grace) < gap.last);
    if has_left {
        return is_unread.then_some(gap.last.next());
    }

    let is_missing = match period_end(state, draft, gap.meter) {
        Some(PeriodEnd::Reading) => false,
        Some(PeriodEnd::Substitute) => true,
        _ => is_unread,
    };
    (is_due && is_missing).then(|| due(state, draft, gap.meter))
}

/// Whether the peak that a gap hides decides a charge. A share of the capacity charge depends on it
/// only above the point's rating, and nobody reads a hand-read meter's peak for that alone.
fn lacks_demand(state: &State, draft: &MonthDraft, gap: &Gap) -> bool {
    let Some(point) = state.registry.points().get(&gap.point) else {
        return false;
    };
    let lines = draft.bills.get(&point.participant).map(|it| &it.lines);
    let has = |kind| lines.is_some_and(|all| all.iter().any(|it| it.kind == kind));

    let mean_w = i128::from(gap.energy.0) * 4 / i128::from(gap.last.0 + 1 - gap.first.0);
    let rating_w = state.registry.lease_of(point, gap.last).connection_w;
    let may_overrun = !state.billing.is_periodic(gap.meter, gap.last)
        || PROFILE_PEAK_MAX * mean_w > rating_w.into();
    (has(LineKind::Demand) || has(LineKind::Capacity) && may_overrun)
        && state.billing.demand(draft.month, gap.point).is_none()
}

/// The main meter's energy in a gap less that of the other meters. `None` for a meter behind
/// another one.
fn residual(state: &State, draft: &MonthDraft, gap: &Gap) -> Option<WattHours> {
    let meter = state.registry.meters().get(&gap.meter)?;
    let is_behind = state.registry.points().get(&gap.point)?.metering == Metering::ConnectionMeter
        && !matches!(meter.kind, MeterKind::Import | MeterKind::Export);
    if is_behind || state.parent_meter(meter, gap.first).is_some() {
        return None;
    }
    if super::has_unmetered_export(state, gap.last) && !were_plants_idle(state, gap) {
        return None;
    }

    let main = |kind| {
        let total = Total::of_main(state, kind, (gap.first, gap.last))?;
        (!total.is_prorated).then_some(i128::from(total.energy.0))
    };
    let index = |at: DeliveryInterval| usize::try_from(at.0.checked_sub(draft.first.0)?).ok();
    let points = sum(draft.net_import.get(index(gap.first)?..=index(gap.last)?)?);
    let unexplained = main(MeterKind::Import)? - main(MeterKind::Export)? - i128::from(points.0);
    let sign = if meter.kind.is_credit() { -1 } else { 1 };
    (i128::from(gap.energy.0) + sign * unexplained)
        .try_into()
        .ok()
        .map(WattHours)
}

/// Whether every meter of a plant or battery measured zero throughout a gap.
fn were_plants_idle(state: &State, gap: &Gap) -> bool {
    let is_idle = |meter| {
        let mut intervals = (gap.first.0..=gap.last.0).map(DeliveryInterval);
        intervals.all(|at| state.measured(meter, at) == Some(WattHours::ZERO))
    };
    let mut meters = state.registry.meters().iter();
    meters.all(|(id, it)| !it.kind.is_credit() || it.from > gap.last || is_idle(*id))
}

/// The flag for a check that found output in the dark. The check names a meter only if its owner
/// has several plants.
fn night_generation(state: &State, draft: &MonthDraft, check: &Check) -> Option<Flag> {
    if check.impossible_output != Some(ImpossibleOutput::Darkness) {
        return None;
    }

    let is_owned = |meter, at| {
        let point = state
            .registry
            .points()
            .get(&state.registry.tenancy().point_of(meter, at));
        point.map(|it| it.participant) == check.participant
    };
    let mut meters = state.registry.meters().iter().map(|(_, it)| it);
    let own = meters.find(|it| {
        it.kind == MeterKind::Generation && (is_owned(it, draft.last) || is_owned(it, draft.first))
    });

    Some(Flag {
        participant: check.participant,
        kind: FlagKind::NightGeneration {
            meter: check.meter.or(own.map(|it| it.id))?,
            energy: WattHours(check.value?),
        },
    })
}

fn sum(energies: &[WattHours]) -> WattHours {
    WattHours(
        energies
            .iter()
            .map(|energy| energy.0)
            .fold(0, i64::saturating_add),
    )
}
