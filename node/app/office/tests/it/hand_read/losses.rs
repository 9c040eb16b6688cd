//! Compares the losses that random parks share with their true curves. The rounds take several
//! days, readings are missed and corrected, and some tenants have interval meters.

use wattle_formats::bill::LineKind;
use wattle_formats::books::OverchargeAnswer;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_market::units::Money;

use super::super::bills::{Random, seeds};
use super::super::curves::{Clerk, MainMeter, Terms, Truth, energy, level};
use super::super::derived_entries::corrections;
use super::super::office::Office;
use super::form;

const MONTHS: usize = 4;
const PRICE: f64 = 0.70;
/// The share of the park's energy by which the shared losses may miss the true ones.
const TARGET: f64 = 0.005;

fn draw(seed: u64) -> (Truth, Terms) {
    let random = &mut Random(seed);
    let first = 2 + seed as usize % 12;
    let mut truth = Truth::random(random, first..first + MONTHS, MainMeter::WithRound, 2);
    truth.prices = [PRICE; 2];
    truth.demand_price = 0.0;
    truth.tenants.iter_mut().for_each(|it| it.has_bands = false);
    truth.tenants[1].has_interval_meter = seed.is_multiple_of(2);

    let terms = Terms::honest(&truth, random.between(0, 5) / 100.0);
    (truth, terms)
}

/// The kWh that all bills and notes so far charge as shared energy.
fn shared_kwh(office: &Office, truth: &Truth, terms: &Terms) -> f64 {
    let first = Clerk::month(truth.months.start).0;
    let kwh = |month: u32, amount: Money| {
        amount.0 as f64
            / 1e9
            / terms.prices[0]
            / level(truth.months.start + (month - first) as usize)
    };

    let mut sum = 0.0;
    for entry in office.entries() {
        let lines = match entry {
            Entry::Derived {
                fact: Fact::Billing(BillingFact::Billed(bill)),
                ..
            } => Vec::from_iter(bill.lines.iter().map(|it| (bill.month, it.kind, it.amount))),
            Entry::Derived {
                fact: Fact::Billing(BillingFact::NoteIssued(it)),
                ..
            } => Vec::from_iter(
                it.note
                    .lines
                    .iter()
                    .map(|line| (it.note.month, line.kind, line.amount)),
            ),
            _ => continue,
        };
        let shares = lines.into_iter().filter(|it| it.1 == LineKind::Losses);
        sum += shares
            .map(|(month, _, amount)| kwh(month.0, amount))
            .sum::<f64>();
    }
    sum
}

/// What no rule can know: how far the days between the main meter's reading and each tenant's
/// differ from that tenant's average, and the same for the days before an interval meter's data.
fn unknowable_kwh(truth: &Truth, month: usize) -> f64 {
    let round = truth.rounds[month - truth.months.start + 1];
    let errors = truth.tenants.iter().enumerate().map(|(index, tenant)| {
        let (days, average) = if tenant.has_interval_meter {
            let first = truth.period(index, truth.months.start);
            (truth.rounds[0]..truth.rounds[1], first)
        } else {
            let period = truth.period(index, month);
            (round..period.end, period)
        };
        let rate = energy(&truth.curve(index, average.clone())) / average.len() as f64;
        (energy(&truth.curve(index, days.clone())) - rate * days.len() as f64).abs()
    });
    errors.sum()
}

/// The error after each month in which all meters were read, as a share of the park's energy.
fn run(seed: u64) -> Vec<f64> {
    let (truth, terms) = draw(seed);
    let first = truth.months.start;
    let mut clerk = Clerk::new(&truth, terms.clone());
    form(
        &mut clerk.office,
        &format!("form=sharing&month={}&losses=on", Clerk::month(first)),
    );

    let direction = [0.0, 1.0, -1.0][seed as usize % 3];
    let misread = truth.tenants[0].readings[1].filter(|_| direction != 0.0);
    let misreading = (direction * 0.005 * energy(&truth.curve(0, truth.period(0, first)))).round();

    let mut errors = Vec::new();
    for month in truth.months.clone() {
        clerk.enter(month, misreading * f64::from(month == first));
        clerk.office.share();
        assert_eq!(
            clerk.office.share_again(),
            0,
            "seed {seed}: the rate is not stable"
        );
        clerk.close(month);
        if let Some(time) = misread.filter(|_| month == first) {
            let register: i64 = clerk.registers(0, time).iter().map(|it| it.0).sum();
            let row = format!("T0,{},{:.3}", Clerk::time(time), register as f64 / 1e3);
            clerk.office.replace_readings(&super::sheet(&row));
        }

        let closed = clerk.office.closed_months().pop().unwrap();
        let balance = closed.loss_balance.unwrap();
        if closed.overcharge.unwrap().answer == OverchargeAnswer::Excess {
            assert!(
                balance.shared <= balance.added,
                "seed {seed}: catching up overcharged {balance:?}"
            );
        }
        let place = month - first + 1;
        if truth
            .tenants
            .iter()
            .any(|it| it.readings[place].is_none() && !it.has_interval_meter)
        {
            continue;
        }

        let supplied = energy(&truth.import(truth.rounds[0]..truth.rounds[place]));
        let true_losses = supplied * truth.losses / (1.0 + truth.losses);
        let waiting = balance.carried_forward().0 as f64 / 1e3;
        let error = shared_kwh(&clerk.office, &truth, &terms) + waiting.max(0.0) - true_losses;
        let allowed = TARGET * supplied + unknowable_kwh(&truth, month) + misreading.abs();
        assert!(
            error.abs() <= allowed,
            "seed {seed}, {}: {error:.0} of {true_losses:.0} kWh; {balance:?}",
            closed.month
        );
        errors.push(error / supplied);
    }

    let reasons = corrections(&clerk.office);
    assert!(
        reasons.iter().all(|it| !it.starts_with("shared energy")),
        "seed {seed}: {reasons:?}"
    );
    errors
}

#[test]
fn the_largest_tenants_missed_reading_drops_no_losses() {
    const SEED: u64 = 8;
    assert!(draw(SEED).0.tenants[3].readings[2].is_none());
    assert_eq!(run(SEED).len(), MONTHS - 1);
}

#[test]
fn shared_losses_follow_the_true_curves_whenever_all_meters_are_read() {
    let mut errors = Vec::new();
    let mut failed = Vec::new();
    for seed in seeds(0..3) {
        match std::panic::catch_unwind(|| run(seed)) {
            Ok(own) => errors.extend(own),
            Err(_) => failed.push(seed),
        }
    }

    let within = errors.iter().filter(|it| it.abs() <= TARGET).count();
    let worst = errors.iter().fold(0.0_f64, |worst, it| worst.max(it.abs()));
    println!(
        "{within} of {} months are within the target, and the worst misses by {:.2}%",
        errors.len(),
        100.0 * worst
    );
    assert_eq!(failed, [0_u64; 0], "these seeds failed");
}
