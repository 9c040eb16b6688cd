//! Expected results of replaying whole days through the ledger.

use jiff::civil::date;
use wattle_files::ReadOptions;
use wattle_market::units::{Money, Price, WattHours};
use wattle_testnet::datasets::{DEFAULT_FIRST_DAY, bundled};
use wattle_testnet::import::read;
use wattle_testnet::profile::{MeterKind, ParkProfile, park_time};
use wattle_testnet::replay::{ParkPrices, replay};
use wattle_testnet::report::{PointFigures, Report, ReportError};

fn settle(profile: &ParkProfile) -> Report {
    replay(profile, &ParkPrices::bundled()).unwrap()
}

/// What the settled day's meters of a kind add up to.
fn metered(profile: &ParkProfile, kind: MeterKind) -> WattHours {
    let meters = profile.meters.iter().filter(|meter| meter.meter == kind);
    let energies = meters.flat_map(|meter| meter.energy.range(profile.first_interval..));
    WattHours(energies.map(|(_, energy)| energy.0).sum())
}

#[test]
fn every_bundled_day_settles_with_totals_equal_to_the_metered_energy() {
    for (first_day, days) in [(date(2016, 1, 12), 6), (date(2016, 7, 2), 13)] {
        let profile = bundled(first_day, days).unwrap();
        let report = settle(&profile);
        assert_eq!(report.intervals, days * 96);
        assert_eq!(report.substituted, 0);
        assert_eq!(
            report.total(|point| point.generated),
            metered(&profile, MeterKind::Pv)
        );
        assert_eq!(
            report.total(|point| point.used),
            metered(&profile, MeterKind::Load)
        );
        assert_eq!(
            report.total(|point| point.charged),
            metered(&profile, MeterKind::Charge)
        );
        assert_eq!(
            report.total(|point| point.discharged),
            metered(&profile, MeterKind::Discharge)
        );
    }
}

#[test]
fn default_day_has_auction_and_pool_trades_and_tenants_that_buy_and_sell() {
    let report = settle(&bundled(DEFAULT_FIRST_DAY, 1).unwrap());
    assert!(report.forward.intervals >= 40 && report.pool.intervals >= 40);
    assert!(report.forward.price_min < report.forward.price_max);
    let sold = |point: &&_| {
        let point: &wattle_testnet::report::PointFigures = point;
        point.sold_forward.0 + point.sold_pool.0 > 0
    };
    let sellers = report.points.values().filter(sold).count();
    let buyers = report
        .points
        .values()
        .filter(|point| point.received.0 > 0)
        .count();
    let both = report
        .points
        .values()
        .filter(|p| sold(p) && p.received.0 > 0)
        .count();
    assert!(
        sellers >= 5 && buyers >= 8 && both >= 3,
        "{sellers} {buyers} {both}"
    );
    assert!(report.total(|point| point.grid_export).0 > 0);
    assert!(report.carbon_avoided_grams() > 0);
}

#[test]
fn pool_only_tenants_never_pay_more_than_the_grid_baseline() {
    let mut profile = bundled(date(2016, 7, 2), 13).unwrap();
    for point in &mut profile.points {
        point.strategy.sell_share_per_mille = 0;
        point.strategy.buy_share_per_mille = 0;
    }
    let report = settle(&profile);
    assert_eq!(report.forward.volume, WattHours(0));
    for (point, figures) in &report.points {
        assert!(figures.saved().0 >= 0, "{point}");
    }
    assert!(report.total_money(|point| point.saved()).0 > 0);
}

#[test]
fn grid_only_baseline_prices_net_energy_at_retail_and_feed_in_prices() {
    let profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    let prices = ParkPrices::bundled();
    let report = settle(&profile);
    // Shanghai's table of October 2026 at 10 kV, with the periods of a July workday.
    let retail = |hour: u64| match hour {
        0..=5 | 22.. => 288_365,
        12 | 13 => 1_354_499,
        8..=11 | 14 | 18..=20 => 1_095_169,
        _ => 634_138,
    };
    // The workshop: a roof and no battery, so that all of a surplus is its own generation.
    let workshop = &profile.points[5];
    let cost: i64 = profile
        .settled_intervals()
        .map(|interval| {
            let net = profile.net_energy(workshop.point, interval).unwrap().0;
            let Price(price) = if net > 0 {
                prices.terms.feed_in
            } else {
                Price(retail((interval.0 - profile.first_interval.0) / 4))
            };
            -net * price
        })
        .sum();
    assert_eq!(report.points[&workshop.point].grid_alone, Money(cost));
}

#[test]
fn a_gap_is_estimated_from_the_registers_around_it() {
    let whole = bundled(DEFAULT_FIRST_DAY, 2).unwrap();
    let mut profile = whole.clone();
    let mill = profile.points[0].clone();
    let noon = profile.first_interval.plus(96 + 48);
    for meter in profile
        .meters
        .iter_mut()
        .filter(|meter| meter.point == mill.point)
    {
        assert!(meter.energy.remove(&noon).is_some());
    }
    let report = settle(&profile);
    assert_eq!(report.substituted, 2, "one register bounds two intervals");
    assert_eq!(
        report.total(|point| point.used),
        metered(&profile, MeterKind::Load)
    );
    let expected = settle(&whole);
    assert!(
        report.green_used() < expected.green_used(),
        "a substitute carries no certificate"
    );
}

#[test]
fn a_meter_without_readings_is_not_billed_yet() {
    let mut profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    let canteen = profile.points[4].clone();
    for meter in profile
        .meters
        .iter_mut()
        .filter(|meter| meter.point == canteen.point)
    {
        meter.energy.clear();
    }
    let report = settle(&profile);
    assert_eq!(report.points[&canteen.point].used, WattHours(0));
    assert_eq!(report.substituted, 96);
}

#[test]
fn bundled_park_round_trips_through_a_csv_file() {
    let profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    let mut text = "participant,building,meter,interval_start,watt_hours\n".to_owned();
    for meter in &profile.meters {
        let building = profile
            .buildings
            .iter()
            .find(|building| building.id == meter.building);
        for (interval, energy) in &meter.energy {
            let at = park_time(*interval).replace(' ', "T");
            let participant = &meter.participant;
            let building = &building.unwrap().name;
            let line = format!(
                "{participant},{building},{},{at}:00+08:00,{}",
                meter.meter, energy.0
            );
            text.push_str(&line);
            text.push('\n');
        }
    }
    let imported = read(text, "test", None, &ReadOptions::default()).unwrap();
    assert_eq!(imported.flags, []);
    assert_eq!(imported.profile.first_interval, profile.first_interval);
    assert_eq!(imported.profile.meters.len(), profile.meters.len());
    let expected = settle(&profile);
    let report = settle(&imported.profile);
    assert_eq!(
        report.total(|point| point.generated),
        expected.total(|point| point.generated)
    );
    assert_eq!(
        report.total_money(|point| point.grid_alone),
        expected.total_money(|point| point.grid_alone)
    );
}

#[test]
fn a_tenant_may_have_the_name_of_the_operators_account() {
    let mut profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    profile.participants[0].name = "park-operator".to_owned();
    profile.points[0].participant = "park-operator".to_owned();
    assert_eq!(settle(&profile).points.len(), 10);
}

/// Tampering with any of the sums must be detected.
#[test]
fn report_check_detects_inconsistent_totals() {
    let report = settle(&bundled(DEFAULT_FIRST_DAY, 1).unwrap());
    assert_eq!(report.check(), Ok(()));
    fn first(report: &mut Report) -> &mut PointFigures {
        report.points.values_mut().next().unwrap()
    }
    let tampers: [fn(&mut Report); 6] = [
        |report| first(report).bought_forward.0 += 1,
        |report| first(report).sold_pool.0 += 1,
        |report| first(report).used.0 += 1,
        |report| first(report).paid.0 += 1,
        |report| report.grid_account.0 -= 1,
        |report| {
            report.grid_account.0 += report.balancing_account.0 + 1;
            report.balancing_account.0 = -1;
        },
    ];
    for (number, tamper) in tampers.iter().enumerate() {
        let mut tampered = report.clone();
        tamper(&mut tampered);
        let found = tampered.check();
        assert!(
            matches!(found, Err(ReportError::Disagree { .. })),
            "tamper {number}: {found:?}"
        );
    }
}

#[test]
fn replay_report_names_every_tenant_and_the_emission_factor() {
    let profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    let text = settle(&profile).render(&profile);
    for tenant in &profile.participants {
        assert_eq!(text.matches(&tenant.name).count(), 2, "{}", tenant.name);
    }
    for words in [
        "0.42 kg/kWh",
        "沪环气〔2022〕34号",
        "2016-07-08 00:00",
        "2016-07-09 00:00",
    ] {
        assert!(text.contains(words), "{words}");
    }
}

#[test]
fn readme_describes_the_bundled_park() {
    let profile = bundled(DEFAULT_FIRST_DAY, 1).unwrap();
    let meters = format!("10 tenants with {} meters", profile.meters.len());
    assert_eq!(profile.participants.len(), 10);
    assert!(
        include_str!("../../README.md").contains(&meters),
        "{meters}"
    );
}
