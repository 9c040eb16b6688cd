//! Compares the solar accounts and the verdicts of parks with plants with their true curves, and
//! prints the rates in docs/reference/accuracy.md. The seeds follow `WATTLE_SEED`.

use std::collections::BTreeMap;
use std::ops::Range;

use wattle_formats::books::{
    Check, CheckOutcome, Observed, OverchargeAnswer, OverchargeObstacle, Reconciliation,
};
use wattle_formats::event::Action;
use wattle_market::interval::IntervalRange;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Price, WattHours};

use super::super::curves::{
    Clerk, MainMeter, Owner, Plant, Terms, Truth, calendar, interval, start_of,
};
use super::campaign::ARRANGEMENTS;
use super::{Random, seeds};

/// The last month only provides the close that follows the one before.
const MONTHS: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Conduct {
    /// Every second such park bills exactly the utility's tariff.
    Honest,
    /// An interval meter's ratio is ten times too high.
    Ratio,
    /// A hand-read roof reports three times its output.
    Tripled,
    /// A generator feeds the plant's meter from 18:00 to 22:00 and from 04:00 to 06:00.
    Dark,
    /// The same from midnight to 07:00.
    Night,
    /// The registers are 25% too high, and only the utility measures the export.
    HiddenInExport,
    /// An investor gets half of the utility's price for exports.
    Underpaid,
}

use Conduct::*;

const CHEATS: [Conduct; 6] = [Ratio, Tripled, Dark, Night, HiddenInExport, Underpaid];

fn draw(seed: u64) -> (Truth, Terms, Conduct) {
    let random = &mut Random(seed);
    let conduct = match seed % 2 {
        0 => Honest,
        _ => CHEATS[(seed / 2) as usize % CHEATS.len()],
    };
    let first = random.between(2, 13) as usize;
    let main = ARRANGEMENTS[random.between(0, 2) as usize];
    let mut truth = Truth::random(random, first..first + MONTHS, main, 1);
    truth.has_export_meter =
        main != MainMeter::Never && conduct != HiddenInExport && random.between(0, 1) == 0.0;

    let has_intervals = conduct != HiddenInExport && random.between(0, 3) == 0.0;
    if has_intervals || random.between(0, 2) == 0.0 {
        truth.read_on_the_first();
    }
    for tenant in truth.tenants.iter_mut().filter(|_| has_intervals) {
        (tenant.has_interval_meter, tenant.has_bands) = (true, false);
    }
    if random.between(0, 2) == 0.0 {
        truth.work_by_day();
    }

    let owners = draw_owners(random, conduct, has_intervals);
    let size = random.between(if conduct == Honest { 3 } else { 25 }, 70) / 10.0;
    truth.add_plants(random, &owners, size);

    let markup = random.between(0, 4) / 100.0 * f64::from(!seed.is_multiple_of(4));
    let mut terms = Terms::honest(&truth, markup);
    match conduct {
        Ratio => terms.reported_output = |_, kwh, _| 10.0 * kwh,
        Tripled => terms.reported_output = |_, kwh, _| 3.0 * kwh,
        Dark => {
            terms.reported_output =
                |at, kwh, kw| kwh + kw / 10.0 * f64::from(matches!(at / 4, 4..6 | 18..22))
        }
        Night => terms.reported_output = |at, kwh, kw| kwh + kw / 10.0 * f64::from(at / 4 < 7),
        HiddenInExport => terms.register_factor = 1.25,
        Honest | Underpaid => {}
    }
    (truth, terms, conduct)
}

/// One or two owners, each with whether its plant has an interval meter.
fn draw_owners(random: &mut Random, conduct: Conduct, has_intervals: bool) -> Vec<(Owner, bool)> {
    let mut owners = [Owner::Landlord, Owner::Investor, Owner::Tenant];
    owners.rotate_left(match conduct {
        Underpaid => 1,
        HiddenInExport => 0,
        _ => random.between(0, 2) as usize,
    });

    let count = random.between(1, 2) as usize;
    let mut owners = owners.map(|it| (it, has_intervals || random.between(0, 2) == 0.0));
    match conduct {
        Ratio | Dark | Night => owners[0].1 = true,
        Tripled => owners[0].1 = false,
        _ => {}
    }
    owners[..count].to_vec()
}

/// One month as it was judged at the following close.
struct Outcome {
    seed: u64,
    conduct: Conduct,
    green_share: f64,
    /// Whether a meter or the utility gives the export.
    is_complete: bool,
    month: Reconciliation,
    /// The relative error of each figure that is called measured.
    errors: Vec<(&'static str, f64)>,
}

impl Outcome {
    fn answer(&self) -> OverchargeAnswer {
        self.month.overcharge.as_ref().unwrap().answer
    }

    fn is_blamed(&self) -> bool {
        self.answer() == OverchargeAnswer::Excess
            || self
                .month
                .checks
                .iter()
                .any(|it| it.outcome == CheckOutcome::Failed)
            || self.is_underpaid()
    }

    fn is_underpaid(&self) -> bool {
        self.month
            .solar
            .as_ref()
            .unwrap()
            .underpaid
            .is_some_and(|it| it.0 > 0)
    }

    fn is_flagged(&self) -> bool {
        match self.conduct {
            Honest => self.is_blamed(),
            HiddenInExport => self.answer() != OverchargeAnswer::NoneFound,
            Underpaid => self.is_underpaid(),
            _ => self
                .month
                .checks
                .iter()
                .any(|it| it.impossible_output.is_some()),
        }
    }

    fn describe(&self) -> String {
        let failed = self
            .month
            .checks
            .iter()
            .filter(|it| it.outcome == CheckOutcome::Failed);
        let failed = Vec::from_iter(failed.map(|it| (it.code, it.part, it.value, it.limits)));
        let obstacles = &self.month.overcharge.as_ref().unwrap().obstacles;
        format!(
            "seed {}, {}, {:?}, {:.0}% green: {:?} {obstacles:?} {failed:?}",
            self.seed,
            self.month.month,
            self.conduct,
            100.0 * self.green_share,
            self.answer()
        )
    }
}

fn run(seed: u64) -> Vec<Outcome> {
    let (truth, terms, conduct) = draw(seed);
    let mut clerk = Clerk::new(&truth, terms);
    if conduct == Underpaid {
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
    for month in truth.months.clone() {
        clerk.enter(month, 0.0);
        clerk.close(month);
        let [.., earlier, _] = &clerk.office.closed_months()[..] else {
            continue;
        };

        let (green, used) = green_and_used(&truth, calendar(month - 1));
        outcomes.push(Outcome {
            seed,
            conduct,
            green_share: green / used,
            is_complete: truth.has_export_meter || truth.export(calendar(month - 1)) > 0.0,
            errors: errors(&truth, month - 1, earlier),
            month: earlier.clone(),
        });
    }
    outcomes
}

fn green_and_used(truth: &Truth, period: Range<usize>) -> (f64, f64) {
    period.fold((0.0, 0.0), |(green, all), at| {
        let used: f64 = (0..truth.tenants.len()).map(|it| truth.load(it, at)).sum();
        let generated: f64 = truth.plants.iter().map(|it| truth.generation(it, at)).sum();
        (green + used.min(generated), all + used)
    })
}

/// The days behind a plant's figures. Those of a reading in the first round start with its opening
/// register. A plant that this round missed is estimated for the calendar month.
fn true_period(truth: &Truth, period: IntervalRange, plant: &Plant) -> Range<usize> {
    let time = |at: u64| (at - interval(0).0) as usize;
    let is_first = time(period.first.0) <= start_of(truth.months.start);
    let start = if is_first && truth.plant_reading(plant, 1).is_some() {
        truth.rounds[0]
    } else {
        time(period.first.0)
    };
    start..time(period.last.0) + 1
}

fn errors(truth: &Truth, month: usize, found: &Reconciliation) -> Vec<(&'static str, f64)> {
    let account = found.solar.as_ref().unwrap();
    let mut errors = Vec::new();
    let mut compare = |name, figure: Observed<WattHours>, kwh: f64| {
        let measured = figure.value().filter(|_| figure.is_measured());
        // Each reading is rounded, so a figure near zero is compared with 100 kWh.
        errors.extend(measured.map(|it| (name, (it.0 as f64 / 1e3 - kwh).abs() / kwh.max(100.0))));
    };

    let mut whole = [0.0; 2];
    let mut days = calendar(month);
    assert_eq!(account.plants.len(), truth.plants.len());
    for own in &account.plants {
        let owner = match own.participant.0 as usize {
            0 => Owner::Landlord,
            id if id <= truth.tenants.len() => Owner::Tenant,
            _ => Owner::Investor,
        };
        let plant = truth.plants.iter().find(|it| it.owner == owner).unwrap();
        days = true_period(truth, own.period, plant);
        let generated: f64 = days.clone().map(|at| truth.generation(plant, at)).sum();
        let surplus: f64 = days.clone().map(|at| truth.surplus(plant, at)).sum();

        compare("a plant's generation", own.energy.generated, generated);
        compare(
            "a plant's use on site",
            own.energy.used_on_site,
            generated - surplus,
        );
        compare(
            "a plant's export",
            own.energy.exported,
            truth.export(days.clone()).min(surplus),
        );
        whole = [whole[0] + generated, whole[1] + surplus];
    }

    let [generated, surplus] = whole;
    let exported = truth.export(days);
    let (green, used) = green_and_used(truth, calendar(month));
    compare("generation", account.total.generated, generated);
    compare(
        "use on site",
        account.total.used_on_site,
        generated - surplus,
    );
    compare(
        "use elsewhere",
        account.total.used_elsewhere,
        surplus - exported,
    );
    compare("export", account.total.exported, exported);
    compare("consumption", account.consumption, used);
    compare("green energy", account.green, green);
    errors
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

#[test]
fn solar_accounts_and_verdicts_follow_their_true_curves() {
    let parks = 2 * CHEATS.len() as u64;
    let gate: u64 = std::env::var("WATTLE_SEED").map_or(0, |it| it.parse().unwrap());
    let first = gate % 1_000_000 * parks;
    let seeds = seeds(first..first + parks);
    let all = Vec::from_iter(seeds.clone().flat_map(run));
    let of = |conduct| Vec::from_iter(all.iter().filter(|it| it.conduct == conduct));
    let honest = of(Honest);

    let mut worst = BTreeMap::<_, (usize, f64, u64)>::new();
    for month in &honest {
        for (name, error) in &month.errors {
            let (count, highest, seed) = worst.entry(*name).or_default();
            *count += 1;
            if error > highest {
                (*highest, *seed) = (*error, month.seed);
            }
        }
    }
    let greenest = honest.iter().map(|it| it.green_share).fold(0.0, f64::max);
    println!("highest green share: {greenest:.2}");
    for (name, (count, error, seed)) in &worst {
        println!("{name}: measured {count} times, worst error {error:.4} in seed {seed}");
    }

    let is_uncleared = |it: &Outcome| it.answer() != OverchargeAnswer::NoneFound;
    let complete = Vec::from_iter(honest.iter().copied().filter(|it| it.is_complete));
    let mut targets = vec![
        is_rare(
            "honest, accused or failed",
            &honest,
            Outcome::is_blamed,
            0.01,
        ),
        is_rare(
            "honest and complete, not cleared",
            &complete,
            is_uncleared,
            0.15,
        ),
    ];
    for cheat in CHEATS {
        let label = format!("{cheat:?}, not flagged");
        targets.push(is_rare(&label, &of(cheat), |it| !it.is_flagged(), 0.05));
    }

    // Only a whole round of seeds has every conduct.
    if seeds.end - seeds.start >= parks {
        assert!(!complete.is_empty() && CHEATS.iter().all(|it| !of(*it).is_empty()));
    }
    assert!(!worst.is_empty() && worst.values().all(|it| it.1 <= 0.005));
    assert!(!targets.contains(&false), "{targets:?}");
}

#[test]
fn a_tenant_with_a_roof_whom_the_first_round_missed_is_not_blamed() {
    let seed = 8_997_294;
    let (truth, _, conduct) = draw(seed);
    let roof = truth.plant_of(truth.tenants.len() - 1).unwrap();
    assert_eq!(conduct, Honest);
    assert!(!roof.has_interval_meter && truth.plant_reading(roof, 1).is_none());

    let months = run(seed);
    assert!(months[0].errors.iter().any(|it| it.0 == "export"));
    for month in months {
        assert!(!month.is_blamed(), "{}", month.describe());
        let errors = &month.errors;
        assert!(errors.iter().all(|it| it.1 <= 0.005), "{errors:?}");
    }
}

/// The first month of an exporting park whose only plant missed the first round, as it is judged at
/// its own close and at the next one.
fn with_an_unread_plant(owner: Owner, enters_export: bool) -> (Truth, [Reconciliation; 2]) {
    let random = &mut Random(1);
    let mut truth = Truth::random(random, 4..6, MainMeter::WithRound, 0);
    truth.read_on_the_first();
    for tenant in &mut truth.tenants {
        tenant.readings = truth.rounds.iter().copied().map(Some).collect();
    }
    truth.add_plants(random, &[(owner, false)], 5.0);
    truth.plants[0].missed_round = Some(1);

    let mut terms = Terms::honest(&truth, 0.0);
    terms.enters_export = enters_export;
    let mut clerk = Clerk::new(&truth, terms);
    let judged = [4, 5].map(|month| {
        clerk.enter(month, 0.0);
        clerk.close(month);
        clerk.office.closed_months()[0].clone()
    });
    drop(clerk);
    (truth, judged)
}

#[test]
fn an_unread_plant_is_unknown_until_its_true_up() {
    for (owner, enters_export) in [
        (Owner::Landlord, true),
        (Owner::Landlord, false),
        (Owner::Investor, true),
        (Owner::Tenant, true),
        (Owner::Tenant, false),
    ] {
        println!("{owner:?}, {enters_export}");
        let (truth, [first, later]) = with_an_unread_plant(owner, enters_export);
        let exported = truth.export(calendar(4));
        assert!(exported > 1_000.0);

        let account = first.solar.unwrap();
        let found = account.total.exported.value().map(|it| it.0 as f64 / 1e3);
        assert_eq!(found.is_some(), enters_export);
        assert!(found.is_none_or(|it| (it - exported).abs() < 1.0));
        assert_eq!(first.energy.exported.is_some(), enters_export);
        assert_eq!(account.total.generated, Observed::Unknown);
        assert_eq!(account.green, Observed::Unknown);
        assert_eq!(account.plants[0].daily_yield, None);
        assert_eq!(first.energy.losses, None);

        let is_failed = |it: &&Check| it.outcome == CheckOutcome::Failed;
        assert_eq!(first.checks.iter().find(is_failed), None);
        let overcharge = first.overcharge.unwrap();
        assert!(
            overcharge
                .obstacles
                .contains(&OverchargeObstacle::UnreadMeter)
        );
        assert_ne!(overcharge.answer, OverchargeAnswer::NoneFound);

        // The true-up spreads two months' energy by a profile, which does not know the weather.
        let plant = &truth.plants[0];
        let surplus: f64 = calendar(4).map(|at| truth.surplus(plant, at)).sum();
        let credited = later.energy.credited_exports.unwrap().0 as f64 / 1e3;
        assert!((credited / surplus - 1.0).abs() < 0.05, "{credited}");

        // It says nothing of what a tenant used behind its two-way meter.
        let generated = later.solar.unwrap().total.generated.value();
        let expected = (owner != Owner::Tenant).then_some(credited);
        assert_eq!(generated.map(|it| it.0 as f64 / 1e3), expected);
        assert_eq!(later.energy.exported.is_some(), enters_export);
        let obstacles = later.overcharge.unwrap().obstacles;
        assert!(!obstacles.contains(&OverchargeObstacle::UnreadMeter));
    }
}
