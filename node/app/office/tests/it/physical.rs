//! A bill shows what the meters measured, however true curves are metered and read.
//!
//! Each seed is a park. `WATTLE_BILL_SEEDS=100..200` runs others than the usual ones.

mod clerk;
mod life;
mod truth;
mod upkeep;

use std::collections::BTreeSet;
use std::ops::Range;

use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::bill::{Bill, LineKind, Section};
use wattle_formats::books::{
    BillException, Booking, CheckOutcome, Observed, ParkFigures, Reconciliation,
};
use wattle_formats::derived::Fact;
use wattle_formats::edition::{EDITIONS, REGISTER_RULES};
use wattle_formats::entry::Entry;
use wattle_formats::trace::TraceTerms;
use wattle_market::green::{GreenSums, Settled};
use wattle_market::points::Points;
use wattle_state::billing::MonthDraft;

use super::bills::seeds;
use clerk::Clerk;
use life::Life;
use truth::{Layout, MONTHS, Park};

/// These parks have every layout, both read by hand and with interval meters.
const USUAL_SEEDS: Range<u64> = 0..6;

/// In CNY and in kWh. Lines are rounded, and so is each register.
const TOLERANCE: f64 = 0.50;

/// Hand-read meters leave open when energy flowed, and so how much of it was solar.
const SHARE_TOLERANCE: f64 = 0.10;

/// What a bill gets wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    NetEnergy,
    Direction,
    Contract,
    Amount,
    Demand,
    /// The draft's own check disagrees with the truth.
    Check,
    /// The import behind the park's CO₂.
    Import,
    GreenShare,
    /// The office is asked about a correct input.
    Question,
}

#[test]
fn bills_show_what_the_meters_measured() {
    let failed = seeds(USUAL_SEEDS).filter(|seed| {
        let park = Park::random(*seed);
        let faults = faults(&park, EDITIONS.newest());
        if !faults.is_empty() {
            println!(
                "WATTLE_BILL_SEEDS={seed}..{}\n{park}\n{faults:#?}",
                seed + 1
            );
        }
        !faults.is_empty()
    });
    assert_eq!(Vec::from_iter(failed), [0_u64; 0], "these seeds failed");
}

#[test]
fn legacy_rules_bill_estimates_over_readings_and_the_draft_check_detects_it() {
    let mut missing = BTreeSet::from([
        Fault::Direction,
        Fault::Contract,
        Fault::Amount,
        Fault::Demand,
    ]);
    for seed in USUAL_SEEDS {
        for (fault, text) in faults(&Park::random(seed), REGISTER_RULES - 1) {
            assert!(
                !matches!(fault, Fault::NetEnergy | Fault::Check),
                "{seed}: {text}"
            );
            missing.remove(&fault);
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("no usual seed shows {missing:?}");
}

#[test]
fn default_seeds_cover_every_meter_layout_with_manual_and_automatic_reading() {
    let parks = Vec::from_iter(USUAL_SEEDS.map(Park::random));
    let sites = parks.iter().flat_map(|it| &it.sites);
    let covered = BTreeSet::from_iter(sites.map(|it| (it.layout, it.meters[0].is_hand_read)));
    assert_eq!(covered.len(), 2 * Layout::ALL.len(), "{covered:?}");
    assert!(parks.iter().any(|it| it.has_reading_day && it.has_bands));
}

fn faults(park: &Park, edition: u32) -> Vec<(Fault, String)> {
    let life = Life::default();
    let mut clerk = Clerk::set_up_park(park, &life, edition);
    let mut faults = Vec::new();
    for month in 0..MONTHS {
        clerk.enter_month(month);
        let (draft, reconciled) = clerk.office.oldest_draft();
        for site in 0..park.sites.len() {
            let own = compare(&clerk, site, month, &draft, &reconciled);
            let name = park.name(site);
            faults.extend(
                own.into_iter()
                    .map(|it| (it.0, format!("{name}, {month}: {}", it.1))),
            );
        }
        let imported = reconciled.grid_import.map(|it| it.0 as f64 / 1e3);
        let (_, [truth, _]) = park.utility_bill(month);
        if !imported.is_measured() || (imported.value().unwrap() - truth).abs() > TOLERANCE {
            faults.push((Fault::Import, format!("{month}: {imported:?}, not {truth}")));
        }
        if let Some(truth) = park.green_share().filter(|_| month == 0) {
            let found = green_share(&clerk, &draft, &reconciled);
            let text = format!("{found:.3}, not {truth:.3}");
            faults.extend(
                ((found - truth).abs() > SHARE_TOLERANCE).then_some((Fault::GreenShare, text)),
            );
        }
        if month + 1 < MONTHS {
            clerk.office.approve(draft.month);
        }
    }
    faults.extend(clerk.questions.into_iter().map(|it| (Fault::Question, it)));
    faults
}

/// The green share of the first month's draft, as `wattle carbon green` traces it.
fn green_share(clerk: &Clerk<'_>, draft: &MonthDraft, reconciled: &Reconciliation) -> f64 {
    let mut settled = Settled::default();
    let mut sums = GreenSums::default();
    let mut take = |fact: &Fact| match Booking::of(fact) {
        Booking::Point(run) if run.interval <= draft.last => {
            settled.take(run.interval, run.point, run.line)
        }
        _ => {}
    };
    for entry in clerk.office.entries() {
        if let Entry::Derived { fact, .. } = entry {
            take(&fact);
        }
    }
    let state = clerk.office.state().clone();
    state.into_draft_with(&mut |_, facts| facts.iter().for_each(|it| take(&it.1)));
    let terms = TraceTerms::default();
    let rule = (&|_| terms.rule()) as &dyn Fn(_) -> _;
    sums.add_intervals(
        &settled,
        &mut Points::new(),
        rule,
        UTC_OFFSET_MINUTES,
        draft.first,
    );

    let figures = ParkFigures::of_month(Some(reconciled), Observed::Estimated(sums.park), None);
    let share_bp = figures.green_share_bp().value();
    share_bp.expect("the share is known") as f64 / 1e4
}

fn compare(
    clerk: &Clerk<'_>,
    site: usize,
    month: usize,
    draft: &MonthDraft,
    reconciled: &Reconciliation,
) -> Vec<(Fault, String)> {
    use LineKind::*;
    let id = clerk.participant(site);
    let truth = clerk.park.truth(site, month);
    let bill: &Bill = &draft.bills[&id];
    let sum = |is_counted: &dyn Fn(LineKind) -> bool| {
        let lines = bill.lines.iter().filter(|it| is_counted(it.kind));
        lines.fold((0.0, 0.0), |sum, it| {
            (
                sum.0 + it.energy.0 as f64 / 1e3,
                sum.1 + it.amount.0 as f64 / 1e9,
            )
        })
    };
    let bought = sum(&|it| it.section() == Section::Purchases && it != Wheeling).0;
    let sold = sum(&|it| it.section() == Section::Sales).0;
    let trades = sum(&|it| matches!(it, PoolBought | PoolSold | SupplyBought | SupplySold)).0 > 0.0;
    let baseline = draft.facts.iter().find_map(|(own, fact)| match fact {
        Fact::MonthInvoiced { grid_alone, .. } if *own == Some(id) => Some(-grid_alone.0),
        _ => None,
    });
    let sharp_premium = clerk.park.sharp_premium(site, month) * f64::from(clerk.keeps_registers);
    let amount = if trades {
        baseline.unwrap() as f64 / 1e9
    } else {
        sum(&|it| matches!(it, GridEnergy | FeedIn | Export)).1 - sharp_premium
    };
    let exactly = |value: Option<f64>| value.map(|it| it..it);
    let supplied = sum(&|it| it == SupplyBought).0;
    let compared = [
        (
            Fault::NetEnergy,
            bought - sold,
            exactly(Some(truth.net_kwh)),
        ),
        (Fault::Direction, bought, exactly(truth.bought_kwh)),
        (Fault::Contract, supplied, exactly(truth.supplied_kwh)),
        (Fault::Amount, amount, exactly(truth.amount)),
        (
            Fault::Demand,
            sum(&|it| it == Demand).1,
            truth.demand_charge.clone(),
        ),
    ];
    let mut faults = Vec::from_iter(compared.into_iter().filter_map(|(fault, billed, truth)| {
        let truth =
            truth.filter(|it| !(it.start - TOLERANCE..it.end + TOLERANCE).contains(&billed))?;
        Some((
            fault,
            format!("billed {billed:.3}, but the truth is {truth:.3?}"),
        ))
    }));
    let check = reconciled
        .bills
        .iter()
        .find(|it| it.participant == id)
        .unwrap();
    let is_wrong = faults.iter().any(|it| it.0 != Fault::Contract);
    let is_determined = truth.amount.is_some() && truth.is_demand_measured;
    let is_sound = match check.outcome {
        CheckOutcome::Passed => !is_wrong,
        CheckOutcome::Failed => is_wrong || !clerk.keeps_registers,
        // A battery can send either its own or solar energy.
        _ if check.exception == Some(BillException::Timing) && truth.has_battery => true,
        _ => check.exception.is_some() && (!is_determined || is_wrong),
    };
    faults.extend((!is_sound).then(|| (Fault::Check, format!("{check:?}\n{truth:?}"))));
    faults
}
