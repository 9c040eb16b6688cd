//! A bill is the lease applied to the registers, in every combination of terms.
//!
//! Each seed is a park. `WATTLE_BILL_SEEDS=100..200` runs others than the usual ones.

mod campaign;
mod clerk;
mod model;
mod resale;
mod solar;
mod twin;

pub(crate) use clerk::time_of_use;
pub(crate) use model::Random;
pub(crate) use resale::{two_band_prices, two_band_prices_in};

use std::collections::BTreeSet;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use wattle_formats::bill::{Bill, BillLine, LineKind, Section};
use wattle_formats::books::{CheckCode, CheckOutcome};
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_office::plan::derive;
use wattle_testkit::campaign::seeds as campaign_seeds;

use super::office::{Office, month};
use clerk::{Clerk, NAMES};
use model::{MONTHS, PARK_TERMS, Park, REFUSED, TENANT_TERMS, Term};

/// These parks combine every pair of terms that Wattle accepts.
const USUAL_SEEDS: Range<u64> = 4..14;

/// The lines of a bill are rounded, and so is an average price.
const TOLERANCE: f64 = 0.50;

pub(crate) fn seeds(usual: Range<u64>) -> Range<u64> {
    let chosen = std::env::var("WATTLE_BILL_SEEDS").ok();
    let ends = chosen
        .as_deref()
        .map(|it| it.split_once("..").expect("FIRST..END"));
    ends.map_or(campaign_seeds(usual), |(first, end)| {
        first.parse().unwrap()..end.parse().unwrap()
    })
}

#[test]
fn bills_of_random_parks_match_the_reference_model_of_their_leases() {
    for_each_park(Park::with_sharing, |park, _| run(park));
}

#[test]
fn bill_is_checked_when_a_vacant_units_sub_meter_is_read_before_the_month_ends() {
    let park = Park::with_sharing(202_701_050_019);
    let vacated = [Term::SubMeter, Term::Parent, Term::MoveOut];
    assert!(park.has(Term::ReadingDay));
    assert!(vacated.into_iter().all(|term| park.tenants[3].has(term)));
    run(&park);
}

#[test]
fn importing_the_true_files_corrects_the_bills_after_data_entry_mistakes() {
    // After the close, a correction only credits the neighbors' shares of shared energy.
    for_each_park(Park::random, twin::run);
}

#[test]
fn at_most_one_honest_month_in_ten_raises_an_item_for_the_treasurer() {
    let seeds = seeds(4..8);
    let months = seeds.clone().count() * MONTHS;
    let mut raised = 0;

    for seed in seeds {
        let park = Park::with_sharing(seed);
        let mut clerk = Clerk::set_up_park(&park, &[]);
        for (index, name) in NAMES.into_iter().enumerate().take(MONTHS) {
            clerk.office.use_browser();
            clerk.enter_month(index);
            // The model's utility bill is random, so a check can fail with good reason.
            let approval = clerk.office.planned_approval(month(name));
            clerk.office.submit_with(2, approval);
        }
        for item in super::browser_changes::report(&clerk.office, None).months {
            println!(
                "seed {seed}: {}",
                super::browser_changes::text_of(&clerk.office, &item)
            );
            raised += 1;
        }
    }

    println!("{raised} of {months} honest months raised an item");
    assert!(raised * 10 <= months);
}

fn for_each_park(draw: fn(u64) -> Park, run: impl Fn(&Park, u64)) {
    let failed = seeds(USUAL_SEEDS).filter(|seed| {
        let park = draw(*seed);
        let has_failed = catch_unwind(AssertUnwindSafe(|| run(&park, *seed))).is_err();
        if has_failed {
            println!("WATTLE_BILL_SEEDS={seed}..{}\n{park}", seed + 1);
        }
        has_failed
    });
    let failed = Vec::from_iter(failed);
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

#[test]
fn default_seeds_cover_every_allowed_pair_of_billing_terms() {
    let all = || {
        [&PARK_TERMS[..], &[Term::SharedEnergy], &TENANT_TERMS]
            .concat()
            .into_iter()
    };
    let covered: BTreeSet<_> = USUAL_SEEDS
        .flat_map(|seed| Park::with_sharing(seed).pairs())
        .collect();
    let pairs = all().flat_map(|a| all().filter(move |b| a < *b).map(move |b| (a, b)));
    let never: Vec<(Term, Term)> = pairs.filter(|it| !covered.contains(it)).collect();
    assert_eq!(never, REFUSED, "these pairs were never combined");
}

#[test]
fn incompatible_billing_terms_are_rejected_with_the_cause() {
    let mut office = Office::new();
    let prices = wattle_market::capacity::CapacityPrices {
        connected_w: 1_000_000,
        ..Default::default()
    };
    office.submit(Action::SetCapacity {
        from: super::office::at("2027-01-01"),
        prices: Some(prices),
    });
    for (terms, cause) in [
        ("demand=40", "capacity"),
        ("fixed-price=1&average-uplift=4", "only one"),
    ] {
        let form = office
            .desk()
            .form(&format!("form=lease&point=2&month=2027-01&{terms}"))
            .form;
        let message = form.review.unwrap().unwrap_err();
        assert!(message.contains(cause), "{message}");
    }
}

fn run(park: &Park) {
    let mut clerk = Clerk::set_up_park(park, &[]);
    for (index, name) in NAMES.into_iter().enumerate().take(MONTHS) {
        clerk.enter_month(index);
        let missing = clerk
            .office
            .at_counter(|park, records| derive::due(park, records));
        assert!(missing.is_empty(), "{name}: still missing: {missing:?}");
        let (draft, reconciled) = clerk.office.oldest_draft();
        assert_eq!(draft.month, month(name));
        for (id, expected) in (1..).zip(park.bills(index)) {
            let bill = draft.bills.get(&ParticipantId(id));
            let billed = bill.map_or(0.0, |it| total(it, park.knows_refunds(index)));
            assert!(
                (billed - expected.total()).abs() <= TOLERANCE,
                "{name}, t{}: billed {billed:.2}, but the lease gives {:.2}\n{expected:?}\n{}",
                id - 1,
                expected.total(),
                bill.map(describe).unwrap_or_default()
            );
        }
        for own in &reconciled.overcharge.as_ref().unwrap().tenants {
            let found = own.excess.unwrap().0 as f64 / 1e9;
            let planted = park.excess(own.participant.0 as usize - 1, index);
            assert!(
                planted.is_none_or(|it| (it - found).abs() <= TOLERANCE),
                "{name}: {own:?}, but the lease exceeds the limit by {planted:?}"
            );
        }
        let landlord = draft
            .bills
            .get(&ParticipantId(0))
            .into_iter()
            .flat_map(|it| &it.lines);
        let is_common_area = |line: &BillLine| match line.kind {
            LineKind::GridEnergy => line.energy.0 as f64 == 1e3 * park.common(index),
            kind => kind == LineKind::CapRefund && park.shares(index),
        };
        let charged = landlord.filter(|it| it.kind.section() != Section::Sales);
        let charged = Vec::from_iter(charged.filter(|it| !is_common_area(it)));
        assert!(
            charged.is_empty(),
            "{name}: the landlord is charged {charged:?}"
        );
        let shared = reconciled.shared_energy;
        assert_eq!(shared.is_some(), park.shares(index), "{name}");
        assert!(
            shared.is_none_or(|it| it.charged <= it.total()),
            "{shared:?}"
        );
        // The model's utility bill and use are random, so these hints can be justified.
        let is_hint = |code| {
            matches!(
                code,
                CheckCode::Margin
                    | CheckCode::UtilityPrice
                    | CheckCode::PlantYield
                    | CheckCode::TenantUse
            )
        };
        let failures = Vec::from_iter(reconciled.failures().filter(|it| !is_hint(it.code)));
        assert!(failures.is_empty(), "{name}: {failures:?}");
        let doubted = reconciled
            .bills
            .iter()
            .filter(|it| it.outcome != CheckOutcome::Passed);
        let doubted = Vec::from_iter(doubted);
        assert!(doubted.is_empty(), "{name}: {doubted:?}");
        if index + 1 < MONTHS {
            clerk.office.approve(draft.month);
        }
    }

    let corrections = super::derived_entries::corrections(&clerk.office);
    let derived = ["shared energy of", "average price of", "the tariff's hours"];
    let is_derived = |reason: &&String| derived.iter().any(|it| reason.starts_with(it));
    assert_eq!(corrections.iter().find(is_derived), None);
}

fn total(bill: &Bill, has_refund: bool) -> f64 {
    let lines = bill
        .lines
        .iter()
        .filter(|it| has_refund || it.kind != LineKind::CapRefund);
    lines.map(|it| it.amount.0 as f64 / 1e9).sum()
}

fn describe(bill: &Bill) -> String {
    let mut text = Vec::new();
    wattle_reports::draft::lines(bill, false)
        .write(&mut text, "")
        .unwrap();
    String::from_utf8(text).unwrap()
}
