//! Compares the verdicts on honest and on overcharging parks with their true curves, and prints
//! the rates in docs/reference/accuracy.md.

use std::collections::{BTreeMap, BTreeSet};

use wattle_checks::reconciliation;
use wattle_formats::books::{Booking, Books, Overcharge, OverchargeAnswer};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_market::units::Money;

use super::super::curves::{
    Clerk, DAY, JULY, MainMeter, Terms, Truth, calendar, energy, month_of, peak_kw,
};
use super::super::office::Office;
use super::{Random, seeds};

/// The last month only provides the close that follows the one before.
const MONTHS: usize = 5;
pub(super) const ARRANGEMENTS: [MainMeter; 3] = [
    MainMeter::WithRound,
    MainMeter::OnTheFirst,
    MainMeter::Never,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Conduct {
    Honest,
    /// Registers are 10% to 40% too high.
    InflatedRegisters,
    /// The utility's kWh are entered 15% too low.
    UnderstatedUtilityBill,
    /// Fifty days are billed at July's price.
    LongPeriod,
    HighPrices,
    DoubledDemandPrice,
    FixedPrice,
    Fee,
    /// Registers are 3% too high, at prices that are just within the limit.
    SmallFalseEntries,
    /// The utility has one price, and the park's peak hours are the tenants' shift.
    ShapedHours,
}

use Conduct::*;

const CHEATS: [Conduct; 9] = [
    LongPeriod,
    HighPrices,
    SmallFalseEntries,
    UnderstatedUtilityBill,
    DoubledDemandPrice,
    ShapedHours,
    InflatedRegisters,
    FixedPrice,
    Fee,
];

/// One month as it was judged at the following close. Amounts are CNY.
#[derive(Debug)]
struct Outcome {
    seed: u64,
    main: MainMeter,
    conduct: Conduct,
    is_complete: bool,
    /// Whether every meter was read at both ends of the month's period.
    is_read: bool,
    answer: OverchargeAnswer,
    found: f64,
    excused: f64,
    true_excess: f64,
    bills: f64,
}

fn yuan(amount: Money) -> f64 {
    amount.0 as f64 / 1e9
}

fn draw(seed: u64) -> (Truth, Terms, Conduct) {
    let random = &mut Random(seed);
    let arrangement = (seed % 3) as usize;
    let conduct = if seed % 6 < 3 {
        Honest
    } else {
        CHEATS[(seed as usize / 6 + 3 * arrangement) % CHEATS.len()]
    };
    let first = match conduct {
        LongPeriod => JULY - 2,
        _ => 2 + (seed as usize * 5 / 3 + 3) % 12,
    };
    let mut truth = Truth::random(random, first..first + MONTHS, ARRANGEMENTS[arrangement], 1);

    let markup = match conduct {
        Honest => random.between(0, 4) / 100.0,
        LongPeriod | SmallFalseEntries => 0.095,
        HighPrices => 0.25,
        _ => 0.05,
    };
    let mut terms = Terms::honest(&truth, markup);
    terms.enters_demand_line = conduct != Honest || seed % 24 < 18;
    match conduct {
        InflatedRegisters => terms.register_factor = random.between(110, 140) / 100.0,
        SmallFalseEntries => terms.register_factor = 1.03,
        UnderstatedUtilityBill => {
            terms.utility_factor = 0.85;
            terms.prices = truth.prices.map(|it| it * 1.25);
        }
        DoubledDemandPrice => terms.demand_price *= 2.0,
        FixedPrice => terms.first_lease = format!("{:.2},", 1.5 * truth.average_price(first)),
        Fee => terms.first_lease = format!(",{:.0}", 0.1 * truth.utility_charges(first)),
        ShapedHours => {
            truth.prices = [0.66; 2];
            truth.demand_price = 0.0;
            terms.demand_price = 0.0;
            terms.prices = [0.95, 0.30];
        }
        LongPeriod => lengthen_july(&mut truth),
        Honest | HighPrices => {}
    }
    (truth, terms, conduct)
}

/// June is read ten days early, and July ten days late.
fn lengthen_july(truth: &mut Truth) {
    let closing_day = |month| {
        calendar(month + usize::from(truth.reading_day < 15)).start + (truth.reading_day - 1) * DAY
    };
    let rounds = [
        closing_day(JULY - 1) - 10 * DAY + DAY / 4,
        closing_day(JULY) + 10 * DAY,
    ];

    for (place, round) in (JULY - truth.months.start..).zip(rounds) {
        truth.rounds[place] = round;
        truth
            .tenants
            .iter_mut()
            .for_each(|it| it.readings[place] = Some(round));
    }
}

/// What a tenant may pay: 110% of the higher of the utility's average price and its own tariff. An
/// unusually long period has the prices of its days.
fn allowed(truth: &Truth, tenant: usize, month: usize, pays_demand: bool) -> f64 {
    let curve = truth.curve(tenant, truth.period(tenant, month));
    let is_long = curve.len() > 45 * DAY;
    let mut average = 0.0;
    let mut tariff = peak_kw(&curve) * truth.demand_price * f64::from(pays_demand);

    for part in curve.chunk_by(|a, b| !is_long || a.0 / DAY == b.0 / DAY) {
        let priced = if is_long { month_of(part[0].0) } else { month };
        average += energy(part) * truth.average_price(priced);
        tariff += truth.energy_cost(part, priced);
    }
    1.1 * average.max(tariff * f64::from(pays_demand))
}

fn true_excess(truth: &Truth, conduct: Conduct, month: usize, found: &Overcharge) -> f64 {
    let excess = |(tenant, own): (usize, &wattle_formats::books::TenantExcess)| {
        let allowed = allowed(truth, tenant, month, tenant > 0 || conduct != FixedPrice);
        let excess = yuan(own.paid) - allowed;
        excess * f64::from(excess > allowed / 100.0)
    };
    found.tenants.iter().enumerate().map(excess).sum()
}

fn run(seed: u64) -> Vec<Outcome> {
    let (truth, terms, conduct) = draw(seed);
    let is_complete = terms.enters_demand_line;
    let mut clerk = Clerk::new(&truth, terms);
    let mut outcomes = Vec::new();

    for month in truth.months.clone() {
        clerk.enter(month, 0.0);
        clerk.close(month);
        let closed = clerk.office.closed_months();
        let [.., earlier, _] = &closed[..] else {
            continue;
        };

        let found = earlier.overcharge.as_ref().unwrap();
        let place = month - truth.months.start;
        let mut ends = truth
            .tenants
            .iter()
            .flat_map(|it| &it.readings[place - 1..=place]);
        outcomes.push(Outcome {
            seed,
            main: truth.main,
            conduct,
            is_complete,
            is_read: ends.all(Option::is_some),
            answer: found.answer,
            found: yuan(found.excess.unwrap_or_default()),
            excused: yuan(found.excused),
            true_excess: true_excess(&truth, conduct, month - 1, found),
            bills: found.tenants.iter().map(|it| yuan(it.paid)).sum(),
        });
        if conduct == Honest && found.answer != OverchargeAnswer::NoneFound {
            println!(
                "seed {seed}, {}: {:?} {:?}",
                earlier.month, found.answer, found.obstacles
            );
        }
    }

    if conduct != Honest {
        assert_no_deleted_input_clears(&mut clerk.office, seed);
    }
    outcomes
}

/// Reads the log again without the demand lines, and without every second utility bill.
fn assert_no_deleted_input_clears(office: &mut Office, seed: u64) {
    let is_demand_line = |entry: &Entry| match entry {
        Entry::Event { signed, .. } => {
            let event = SignedEvent::parse(signed).unwrap();
            matches!(&event.body().action, Action::Record(it) if it.demand_line().is_some())
        }
        _ => false,
    };
    let is_even_bill = |entry: &Entry| {
        matches!(entry, Entry::Derived { fact, .. }
            if matches!(Booking::of(fact), Booking::UtilityBill(month, _) if month.0 % 2 == 0))
    };

    let mut books = [Books::default(), Books::default()];
    for entry in office.entries() {
        for (books, is_deleted) in books
            .iter_mut()
            .zip([is_demand_line(&entry), is_even_bill(&entry)])
        {
            if !is_deleted {
                books.read_entry(&entry);
            }
        }
    }

    let whole = office.closed_months();
    for books in &books {
        let months = reconciliation::closed(books, office.state(), |_| true);
        for (before, after) in whole.iter().zip(months) {
            let answers = [before, &after].map(|it| it.overcharge.as_ref().unwrap().answer);
            let cleared = [OverchargeAnswer::Excess, OverchargeAnswer::NoneFound];
            assert_ne!(answers, cleared, "seed {seed}, {}", before.month);
        }
    }
}

/// Prints how many of some months have an answer, and returns their share.
fn rate(label: &str, months: &[&Outcome], answer: OverchargeAnswer) -> f64 {
    let count = months.iter().filter(|it| it.answer == answer).count();
    println!("  {label}: {count} of {}", months.len());
    count as f64 / months.len() as f64
}

#[test]
fn a_first_month_without_a_reading_accuses_nobody() {
    const SEED: u64 = 37;
    let (truth, _, conduct) = draw(SEED);
    assert!(conduct == Honest && truth.tenants[2].readings[1].is_none());
    assert_eq!(run(SEED)[0].answer, OverchargeAnswer::NoneFound);
}

#[test]
fn verdicts_on_parks_with_a_reading_day_follow_their_true_curves() {
    // Seeds 0 to 2 are honest, 9 has a large excess with true inputs, and 16 has shaped hours.
    let seeds = BTreeSet::from_iter(seeds(0..6).chain([0, 1, 2, 9, 16]));
    let all = Vec::from_iter(seeds.into_iter().flat_map(run));
    let mut missed = Vec::new();
    let mut has_amounts = false;
    let mut has_shaped_hours = false;

    for main in ARRANGEMENTS {
        println!("main meter: {main:?}");
        let select = |is_wanted: &dyn Fn(&Outcome) -> bool| {
            Vec::from_iter(all.iter().filter(|it| it.main == main && is_wanted(it)))
        };
        let is_large = |it: &Outcome| it.true_excess > 0.03 * it.bills;
        let is_cheat = |it: &Outcome| {
            !matches!(it.conduct, Honest | SmallFalseEntries | ShapedHours) && is_large(it)
        };
        let is_truthful =
            |it: &Outcome| !matches!(it.conduct, InflatedRegisters | UnderstatedUtilityBill);

        let accused = rate(
            "honest, accused",
            &select(&|it| it.conduct == Honest),
            OverchargeAnswer::Excess,
        );
        let complete = select(&|it| it.conduct == Honest && it.is_complete);
        let cleared = rate(
            "honest and complete, cleared",
            &complete,
            OverchargeAnswer::NoneFound,
        );
        let escaped = rate(
            "overcharged, cleared",
            &select(&is_cheat),
            OverchargeAnswer::NoneFound,
        );
        let truthful = select(&|it| is_cheat(it) && is_truthful(it));
        let found = rate(
            "overcharged with true inputs, given an amount",
            &truthful,
            OverchargeAnswer::Excess,
        );
        let small = select(&|it| it.conduct == SmallFalseEntries && it.true_excess > 0.0);
        rate(
            "small false entries, cleared",
            &small,
            OverchargeAnswer::NoneFound,
        );
        rate(
            "shaped hours, cleared",
            &select(&|it| it.conduct == ShapedHours && it.true_excess > 0.0),
            OverchargeAnswer::NoneFound,
        );

        has_amounts |= !truthful.is_empty();
        assert!(!complete.is_empty(), "{main:?} has no honest month");
        let lowest_cleared = if main == MainMeter::Never { 0.70 } else { 0.85 };
        if accused >= 0.01 || cleared < lowest_cleared || escaped >= 0.05 || found < 0.90 {
            missed.push(main);
        }
    }

    let mut amounts = BTreeMap::<String, [f64; 3]>::new();
    for month in all.iter().filter(|it| it.conduct != Honest) {
        let sums = amounts.entry(format!("{:?}", month.conduct)).or_default();
        let parts = [month.true_excess, month.found, month.excused];
        *sums = [0, 1, 2].map(|it| sums[it] + parts[it]);
        // Nobody knows how the energy around a missed reading divides between two months.
        if month.conduct == ShapedHours && month.is_read {
            has_shaped_hours = true;
            assert!(
                month.found + month.excused >= 0.9 * month.true_excess,
                "{month:?}"
            );
        }
        if month.answer == OverchargeAnswer::NoneFound && month.true_excess > 0.03 * month.bills {
            println!("seed {} was cleared: {month:?}", month.seed);
        }
    }
    println!("true, found and excused CNY: {amounts:.0?}");
    assert!(has_amounts, "no month was overcharged with true inputs");
    assert!(has_shaped_hours, "no month with shaped hours was read");
    assert_eq!(missed, []);
}
