//! Compares the verdicts on honest and on cheating parks with their true curves, and prints the
//! rates in docs/reference/accuracy.md. The seeds follow `WATTLE_SEED`.

mod parks;

use std::collections::BTreeMap;

use wattle_formats::books::{
    Booking, Books, Check, CheckCode, CheckOutcome, Overcharge, OverchargeAnswer, Reconciliation,
    TenantExcess,
};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Money, Price};
use wattle_reports::checks::reconciliation;

use super::super::curves::{Clerk, Entered, MainMeter, interval, start_of};
use super::super::office::Office;
use super::{seeds, solar};
use OverchargeAnswer::{CannotTell, Excess, NoneFound};
use parks::Conduct::*;
use parks::{CHEATS, Conduct, MONTHS, Park, ROUND};

/// One month as it was judged at the following close. Amounts are CNY.
struct Outcome {
    seed: u64,
    conduct: Conduct,
    is_complete: bool,
    /// Whether every tenant was read at both ends of the month's period.
    is_read: bool,
    month: Reconciliation,
    answer_at_close: OverchargeAnswer,
    true_excess: f64,
    /// The highest true excess of a tenant, as a share of what it may pay.
    worst: f64,
    errors: Vec<(&'static str, f64)>,
}

fn yuan(amount: Money) -> f64 {
    amount.0 as f64 / 1e9
}

impl Outcome {
    fn verdict(&self) -> &Overcharge {
        self.month.overcharge.as_ref().unwrap()
    }

    fn is_cleared(&self) -> bool {
        self.verdict().answer == NoneFound
    }

    fn is_accused(&self) -> bool {
        self.verdict().answer == Excess
    }

    fn failures(&self) -> impl Iterator<Item = &Check> {
        let checks = self.month.checks.iter();
        checks.filter(|it| it.outcome == CheckOutcome::Failed)
    }

    fn fails_on_energy(&self) -> bool {
        use CheckCode::{Exports, Losses, UtilityEnergy};
        self.failures()
            .any(|it| matches!(it.code, UtilityEnergy | Losses | Exports))
    }

    /// Whether a plant's output is called impossible, or its owner underpaid.
    fn blames_a_plant(&self) -> bool {
        let underpaid = self.month.solar.as_ref().unwrap().underpaid;
        underpaid.is_some_and(|it| it.0 > 0)
            || self.failures().any(|it| it.impossible_output.is_some())
    }

    fn describe(&self) -> String {
        let failures = self.failures();
        let failures = Vec::from_iter(failures.map(|it| (it.code, it.part, it.value, it.limits)));
        format!(
            "seed {}, {}, {:?}, excess {:.1}%: {:?} {:?} {failures:?}",
            self.seed,
            self.month.month,
            self.conduct,
            100.0 * self.worst,
            self.verdict().answer,
            self.verdict().obstacles
        )
    }
}

fn run(seed: u64, park: &Park) -> Vec<Outcome> {
    let Park {
        truth,
        terms,
        conduct,
    } = park;
    let mut clerk = Clerk::new(truth, terms.clone());
    if *conduct == Underpaid {
        let [feed_in, export, wheeling] = [200_000, 200_000, 50_000].map(Price);
        let terms = ParkTerms {
            feed_in,
            export,
            wheeling,
        };
        let from = interval(start_of(truth.months.start));
        clerk.office.submit(Action::SetTerms { from, terms });
    }

    let mut outcomes = Vec::new();
    let mut answer_at_close = CannotTell;
    for month in truth.months.clone() {
        clerk.enter(month, 0.0);
        clerk.close(month);
        let mut closed = clerk.office.closed_months();
        let latest = closed.pop().unwrap().overcharge.unwrap().answer;
        if let Some(earlier) = closed.pop() {
            outcomes.push(judge(seed, park, month - 1, earlier, answer_at_close));
        }
        answer_at_close = latest;
    }

    if *conduct != Honest {
        assert_no_deleted_input_clears(&mut clerk.office, seed);
    }
    outcomes
}

fn judge(
    seed: u64,
    park: &Park,
    month: usize,
    found: Reconciliation,
    answer_at_close: OverchargeAnswer,
) -> Outcome {
    let truth = &park.truth;
    let place = month - truth.months.start;
    let is_read = |tenant: usize| {
        let own = &truth.tenants[tenant];
        own.has_interval_meter || own.readings[place..=place + 1].iter().all(Option::is_some)
    };

    // Nobody knows how the energy around a missed reading divides between two months.
    let excess = |own: &TenantExcess| {
        let tenant = own.participant.0 as usize - 1;
        let allowed = park.allowed(tenant, month);
        is_read(tenant).then(|| (yuan(own.paid) - allowed, allowed))
    };
    let tenants = &found.overcharge.as_ref().unwrap().tenants;
    let tenants = tenants.iter();
    let tenants = tenants.filter(|it| it.participant.0 as usize <= truth.tenants.len());
    let excesses = tenants.filter_map(excess);
    let excesses = Vec::from_iter(excesses.filter(|(excess, allowed)| *excess > allowed / 100.0));

    Outcome {
        seed,
        conduct: park.conduct,
        is_complete: park.terms.entered == Entered::Everything,
        is_read: (0..truth.tenants.len()).all(is_read),
        answer_at_close,
        true_excess: excesses.iter().map(|it| it.0).sum(),
        worst: excesses.iter().map(|it| it.0 / it.1).fold(0.0, f64::max),
        errors: match park.conduct {
            Honest => solar::errors(truth, month, &found),
            _ => Vec::new(),
        },
        month: found,
    }
}

/// Reads the log again without the lines of the utility bills,
/// and without every second utility bill.
fn assert_no_deleted_input_clears(office: &mut Office, seed: u64) {
    let has_lines = |entry: &Entry| match entry {
        Entry::Event { signed, .. } => {
            let event = SignedEvent::parse(signed).unwrap();
            matches!(&event.body().action, Action::Record(it)
                if it.demand_line().is_some() || it.utility_lines().is_some())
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
            .zip([has_lines(&entry), is_even_bill(&entry)])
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
            let month = before.month;
            let [before, after] = [before, &after].map(|it| it.overcharge.as_ref().unwrap());
            // Only band prices reveal a spread that the utility lacks. Without them, the verdict
            // gives that amount as a possible excess.
            let is_shown = before.band_prices.is_some()
                && yuan(after.excused) >= 0.9 * yuan(before.excess.unwrap_or_default());
            let is_cleared = [before.answer, after.answer] == [Excess, NoneFound];
            assert!(!is_cleared || is_shown, "seed {seed}, {month}");
        }
    }
}

fn print_rates(label: &str, months: &[&Outcome]) {
    let count = |is_so: &dyn Fn(&Outcome) -> bool| months.iter().filter(|it| is_so(it)).count();
    let [cleared, unclear, accused] =
        [NoneFound, CannotTell, Excess].map(|answer| count(&|it| it.verdict().answer == answer));
    println!(
        "| {label:24} {:4} {cleared:4} {unclear:4} {accused:4} {:4} {:4}",
        months.len(),
        count(&Outcome::fails_on_energy),
        count(&|it| it.answer_at_close == NoneFound)
    );
}

/// Whether at most a `share` of some months is wrong. A park's months are alike, so a sample may
/// exceed its share by two parks and by the square root of the expected count.
fn is_rare(label: &str, months: &[&Outcome], is_wrong: fn(&Outcome) -> bool, share: f64) -> bool {
    let wrong = Vec::from_iter(months.iter().filter(|it| is_wrong(it)));
    println!("{label}: {} of {}", wrong.len(), months.len());
    wrong.iter().for_each(|it| println!("  {}", it.describe()));

    let expected = share * months.len() as f64;
    let slack = (2 * (MONTHS - 1)) as f64 * share.sqrt() + 2.0 * expected.sqrt();
    wrong.len() as f64 <= expected + slack
}

/// Prints the rates with one kind of utility bill, and returns whether each target is met.
fn compare_with_targets(all: &[Outcome], is_complete: bool) -> Vec<bool> {
    let select = |is_wanted: &dyn Fn(&Outcome) -> bool| {
        let own = all.iter().filter(|it| it.is_complete == is_complete);
        Vec::from_iter(own.filter(|it| is_wanted(it)))
    };
    let is_overcharged = |it: &Outcome, least| {
        it.conduct != Honest && !it.conduct.is_about_a_plant() && it.worst > least
    };
    let honest = select(&|it| it.conduct == Honest);
    let large = |conducts: &[Conduct]| {
        select(&|it| conducts.contains(&it.conduct) && is_overcharged(it, 0.05))
    };

    println!("complete bills: {is_complete}");
    println!("months, cleared, cannot tell, accused, failed on energy, cleared at their own close");
    print_rates("honest", &honest);
    print_rates("excess over 5%", &large(&CHEATS));
    for cheat in CHEATS.into_iter().filter(|it| !it.is_about_a_plant()) {
        let months = select(&|it| it.conduct == cheat && is_overcharged(it, 0.01));
        print_rates(&format!("{cheat:?}"), &months);
    }

    let with_true_inputs = large(&[Markup, DoubledDemandPrice, FixedPrice, Fee, LongPeriod]);
    let with_false_energy = large(&[
        InflatedRegisters,
        UnderstatedUtilityBill,
        HiddenInExport,
        StuckExport,
    ]);
    let with_false_plants = select(&|it| it.conduct.is_about_a_plant());
    let [unclear, accused, failed] =
        [[0.30, 0.02, 0.04], [0.07, 0.01, 0.02]][usize::from(is_complete)];

    #[rustfmt::skip]
    let mut targets = vec![
        is_rare("honest, not cleared", &honest, |it| !it.is_cleared(), unclear),
        is_rare("honest, accused", &honest, Outcome::is_accused, accused),
        is_rare("honest, failed on energy", &honest, Outcome::fails_on_energy, failed),
        is_rare("honest, plant blamed", &honest, Outcome::blames_a_plant, 0.01),
        is_rare("true inputs, cleared", &with_true_inputs, Outcome::is_cleared, 0.05),
        is_rare("false energy, cleared", &with_false_energy, Outcome::is_cleared, 0.05),
        is_rare("false plants, not blamed", &with_false_plants, |it| !it.blames_a_plant(), 0.05),
    ];
    if is_complete {
        let with_false_losses = large(&[FalseAddedLosses]);
        let buyers = [MarketBuyer, ShapedHours];
        let buyers = select(&|it| buyers.contains(&it.conduct) && is_overcharged(it, 0.01));
        #[rustfmt::skip]
        targets.extend([
            // Without its line, this is a false total, which only a main meter can contradict.
            is_rare("false losses, cleared", &with_false_losses, Outcome::is_cleared, 0.05),
            is_rare("markups, no amount", &large(&[Markup]), |it| !it.is_accused(), 0.0),
            is_rare("true inputs, no amount", &with_true_inputs, |it| !it.is_accused(), 0.10),
            is_rare("market buyers, no amount", &buyers, |it| !it.is_accused(), 0.05),
        ]);
    }
    targets
}

/// Without the utility's prices, shaped hours pass, but the verdict gives their amount.
fn assert_shaped_hours_are_shown(all: &[Outcome]) {
    let shaped = all.iter().filter(|it| it.conduct == ShapedHours);
    for month in shaped.filter(|it| it.is_read && it.verdict().utility_price.is_some()) {
        let verdict = month.verdict();
        let excesses = verdict.overcharged().map(|it| yuan(it.1));
        let shown = excesses.sum::<f64>() + yuan(verdict.excused);
        assert!(shown >= 0.9 * month.true_excess, "{}", month.describe());
    }
}

fn assert_measured_figures_are_true(all: &[Outcome]) {
    let mut worst = BTreeMap::<_, (usize, f64, u64)>::new();
    for month in all {
        for (name, error) in &month.errors {
            let (count, highest, seed) = worst.entry(*name).or_default();
            *count += 1;
            if error > highest {
                (*highest, *seed) = (*error, month.seed);
            }
        }
    }

    for (name, (count, error, seed)) in &worst {
        println!("{name}: measured {count} times, worst error {error:.4} in seed {seed}");
    }
    assert!(!worst.is_empty() && worst.values().all(|it| it.1 <= 0.005));
}

#[test]
fn verdicts_on_ordinary_parks_follow_their_true_curves() {
    let gate: u64 = std::env::var("WATTLE_SEED").map_or(0, |it| it.parse().unwrap());
    let first = gate % 1_000_000 * ROUND;
    let seeds = seeds(first..first + ROUND);
    let [partial, complete] = std::thread::scope(|scope| {
        let threads = [false, true].map(|is_complete| {
            // A round has an odd number of cheats, so each gets both kinds of bill in two rounds.
            let own = move |seed: &u64| (seed / 2).is_multiple_of(2) == is_complete;
            let run = move |seed| run(seed, &Park::draw(seed, Conduct::of(seed), is_complete));
            let seeds = seeds.clone().filter(own);
            scope.spawn(move || Vec::from_iter(seeds.flat_map(run)))
        });
        threads.map(|it| it.join().unwrap())
    });
    let all = Vec::from_iter(partial.into_iter().chain(complete));

    let targets = [false, true].map(|is_complete| compare_with_targets(&all, is_complete));
    assert_measured_figures_are_true(&all);
    assert_shaped_hours_are_shown(&all);
    assert!(!targets.concat().contains(&false), "{targets:?}");
}

/// The months of the first honest park, with a complete bill, that has a property.
fn first_honest(has_property: fn(&Park) -> bool) -> Vec<Outcome> {
    let mut parks = (0..).map(|seed| (seed, Park::draw(seed, Honest, true)));
    let (seed, park) = parks.find(|it| has_property(&it.1)).unwrap();
    run(seed, &park)
}

#[test]
fn a_stuck_export_register_that_no_bill_confirms_clears_nobody() {
    // Its inflated registers hide in losses of 15%, and its utility bill has no export.
    let seed = 42_829_567;
    let months = run(seed, &Park::draw(seed, StuckExport, false));
    assert!(months.iter().all(|month| month.worst > 0.05));
    assert!(!months.is_empty() && !months.iter().any(Outcome::is_cleared));
}

#[test]
fn a_first_month_without_a_reading_accuses_nobody() {
    let months = first_honest(|park| {
        let mut tenants = park.truth.tenants.iter();
        park.truth.main == MainMeter::WithRound && tenants.any(|it| it.readings[1].is_none())
    });
    assert!(months[0].is_cleared(), "{}", months[0].describe());
}

#[test]
fn a_tenant_with_a_roof_whom_the_first_round_missed_is_not_blamed() {
    let months = first_honest(|Park { truth, .. }| {
        let roof = truth.plant_of(truth.tenants.len() - 1);
        roof.is_some_and(|it| !it.has_interval_meter && truth.plant_reading(it, 1).is_none())
            && truth.paper(truth.months.start).exported > 0.0
    });

    for month in months {
        let is_blamed = month.is_accused() || month.fails_on_energy() || month.blames_a_plant();
        assert!(!is_blamed, "{}", month.describe());
        let errors = &month.errors;
        assert!(errors.iter().all(|it| it.1 <= 0.005), "{errors:?}");
    }
}
