//! Compares the solar accounts of parks with plants with their true curves.

use std::ops::Range;

use wattle_formats::books::{
    Check, CheckOutcome, Observed, OverchargeAnswer, OverchargeObstacle, Reconciliation,
};
use wattle_market::interval::IntervalRange;
use wattle_market::units::WattHours;

use super::super::curves::{Clerk, MainMeter, Owner, Plant, Terms, Truth, calendar, interval};
use super::Random;

fn green_and_used(truth: &Truth, period: Range<usize>) -> (f64, f64) {
    period.fold((0.0, 0.0), |(green, all), at| {
        let used: f64 = (0..truth.tenants.len()).map(|it| truth.load(it, at)).sum();
        let generated: f64 = truth.plants.iter().map(|it| truth.generation(it, at)).sum();
        (green + used.min(generated), all + used)
    })
}

/// The days behind a plant's figures. Those of a reading in the first round start with its opening
/// register. A plant that this round missed is estimated for the calendar month.
fn true_period(truth: &Truth, month: usize, period: IntervalRange, plant: &Plant) -> Range<usize> {
    let time = |at: u64| (at - interval(0).0) as usize;
    let is_first = month == truth.months.start;
    let start = if is_first && truth.plant_reading(plant, 1).is_some() {
        truth.rounds[0]
    } else {
        time(period.first.0)
    };
    start..time(period.last.0) + 1
}

/// The relative error of each figure that is called measured.
pub(super) fn errors(
    truth: &Truth,
    month: usize,
    found: &Reconciliation,
) -> Vec<(&'static str, f64)> {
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
        days = true_period(truth, month, own.period, plant);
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
        assert_eq!(overcharge.confirmed_bp, Some(0));
        assert!(
            overcharge
                .obstacles
                .contains(&OverchargeObstacle::BilledEnergy)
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
        assert!(later.overcharge.unwrap().energy_comparison.is_some());
    }
}
