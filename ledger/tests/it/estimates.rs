//! Missing readings in fair intervals (rules.md, section 24).

use crate::it::park::{FIRST, METERS, Park, REGISTRAR};
use crate::it::runs::{catch_up, facts};
use std::collections::BTreeMap;
use wattle_analysis::explain::{Basis, explain};
use wattle_formats::derived::Fact;
use wattle_formats::event::{Action, Reading};
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::{MeterId, RuleSet, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::tariff::{Band, BandPrice, BandRange, Season, Tariff};
use wattle_market::units::{Price, WattHours};
use wattle_verify::directory::Directory;
use wattle_verify::verify;

const DAY: u64 = DeliveryInterval::PER_DAY;

fn activate(park: &mut Park, rules: RuleSet, from: DeliveryInterval) -> Vec<u16> {
    park.submit(REGISTRAR, Action::ActivateRules { rules, from })
}

/// A park with final settlement from `first` and the fairness rules from `from`.
fn fair_park(first: DeliveryInterval, from: DeliveryInterval) -> Park {
    let mut park = Park::legacy_at(first);
    assert_eq!(activate(&mut park, RuleSet::FinalRuns, first), [0]);
    assert_eq!(activate(&mut park, RuleSet::Fairness, from), [0]);
    park
}

/// Submits readings of Alice's load meter. `total` gives the register at the end of an interval.
fn read(park: &mut Park, intervals: &[DeliveryInterval], total: impl Fn(DeliveryInterval) -> i64) {
    for part in intervals.chunks(1_000) {
        let reading = |interval: &DeliveryInterval| Reading {
            interval: *interval,
            register: WattHours(total(*interval)),
        };
        let readings = part.iter().map(reading).collect();
        let outcome = park.submit(METERS[0], Action::SubmitReadings(readings));
        // Readings for a month that is already final are rejected.
        let is_expected = |code: &u16| [0, Rejection::AfterFinal.code()].contains(code);
        assert!(outcome.iter().all(is_expected), "{outcome:?}");
    }
}

fn all(first: DeliveryInterval, last: DeliveryInterval) -> Vec<DeliveryInterval> {
    (first.0..=last.0).map(DeliveryInterval).collect()
}

/// The energy billed to Alice in each interval's latest settlement.
fn billed(park: &Park) -> BTreeMap<DeliveryInterval, i64> {
    let mut billed = BTreeMap::new();
    for fact in facts(park) {
        if let Fact::PointSettled {
            interval,
            point: PointId(1),
            line,
            ..
        }
        | Fact::PointAdjusted {
            interval,
            point: PointId(1),
            line,
            ..
        } = fact
        {
            billed.insert(interval, line.load.0);
        }
    }
    billed
}

/// The energy and money refunded to her.
fn repaid(park: &Park) -> (i64, i64) {
    let repaid = facts(park).into_iter().filter_map(|fact| match fact {
        Fact::EstimateRepaid { energy, amount, .. } => Some((energy.0, amount.0)),
        _ => None,
    });
    repaid.fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1))
}

fn verified(park: &Park) {
    let directory = tempfile::tempdir().unwrap();
    let policy: Policy = park.export(directory.path()).parse().unwrap();
    let report = verify(&Directory::new(directory.path()), &policy, &mut |_| {});
    assert!(report.is_ok(), "{:#?}", report.claims);
}

#[test]
fn fairness_rules_require_final_settlement() {
    let mut park = Park::legacy();
    let missing = Rejection::FinalRunsMissing.code();
    assert_eq!(activate(&mut park, RuleSet::Fairness, FIRST), [missing]);
    assert_eq!(activate(&mut park, RuleSet::FinalRuns, FIRST), [0]);
    assert_eq!(activate(&mut park, RuleSet::Fairness, FIRST), [0]);
    park.advance_to(FIRST.start());
    let active = Rejection::RulesActive.code();
    assert_eq!(
        activate(&mut park, RuleSet::Fairness, FIRST.plus(9)),
        [active]
    );
}

#[test]
fn unread_meter_is_billed_no_energy_until_its_first_reading() {
    // The last two days of July; the first register comes on 3 August.
    let first = FIRST.plus(29 * DAY);
    let mut park = fair_park(first, first);
    let last = first.plus(4 * DAY);
    catch_up(&mut park, last.end());
    assert!(billed(&park).values().all(|energy| *energy == 0));
    read(&mut park, &[last], |_| 40_000);
    catch_up(&mut park, last.final_run_due(480));
    let billed = billed(&park);
    assert_eq!(billed.values().sum::<i64>(), 40_000);
    assert!(billed[&first] > 0, "July has its part");
    assert_eq!(repaid(&park), (0, 0));
    verified(&park);
}

/// Alice uses 1,000 Wh per interval, and `later` from noon on 31 July. Her meter does not report
/// from then until 10 August, across July's final settlement, and then reports through August.
fn silent_over_a_final_run(later: i64) -> Park {
    let first = FIRST.plus(16 * DAY);
    let silent = FIRST.plus(30 * DAY + 48);
    let heard = silent.plus(10 * DAY);
    let last = FIRST.plus(62 * DAY - 1);
    let total = |at: DeliveryInterval| {
        let quarters = |from: u64, to: u64| i64::try_from(to.saturating_sub(from)).unwrap();
        let end = at.next().0;
        1_000 * quarters(first.0, end.min(silent.0)) + later * quarters(silent.0, end)
    };
    let mut park = fair_park(first, first);
    catch_up(&mut park, silent.start());
    read(&mut park, &all(first, silent.minus(1)), total);
    catch_up(&mut park, heard.end());
    assert_eq!(billed(&park)[&silent.plus(3)], 1_000, "as a week before");
    read(&mut park, &[heard], total);
    catch_up(&mut park, last.end());
    read(&mut park, &all(heard.next(), last), total);
    catch_up(&mut park, last.final_run_due(480));
    let billed: i64 = billed(&park).range(..=last).map(|(_, energy)| energy).sum();
    assert_eq!(
        billed - repaid(&park).0,
        total(last),
        "the register says how much"
    );
    park
}

#[test]
fn gap_across_a_final_settlement_loses_no_energy() {
    let park = silent_over_a_final_run(3_000);
    assert_eq!(repaid(&park), (0, 0));
    verified(&park);
    let directory = tempfile::tempdir().unwrap();
    park.export(directory.path());
    let directory = Directory::new(directory.path());
    let basis = |interval| {
        let explained = explain(&directory, PointId(1), interval).unwrap();
        assert_eq!(explained.differences, Vec::<String>::new());
        let basis = explained.meters[0].basis.clone();
        (basis, explained.adjustment.is_some())
    };
    // July is settled before the reading that ends the gap, and August after it.
    let july = FIRST.plus(30 * DAY + 50);
    let of = [1, 2].map(|weeks| july.minus(weeks * DeliveryInterval::PER_WEEK));
    let usual = Basis::Usual { of: of.into() };
    assert_eq!(basis(july), (usual, false));
    let (settled, is_adjusted) = basis(FIRST.plus(35 * DAY));
    assert!(is_adjusted);
    let Basis::SettledGap { total, .. } = settled else {
        panic!("{settled:?}");
    };
    assert_eq!(total, WattHours(961 * 3_000));
}

#[test]
fn overestimate_in_a_closed_month_is_refunded() {
    // 48 quarters of July were estimated at 1,000 Wh, and the whole gap came to 961 times 20 Wh.
    let park = silent_over_a_final_run(20);
    let excess = 48_000 - 961 * 20;
    // At 0.80 yuan for each of them.
    assert_eq!(repaid(&park), (excess, excess * 800_000));
    let accounts = park.ledger.state().accounts.iter();
    assert_eq!(
        accounts.map(|(_, account)| account.balance.0).sum::<i64>(),
        0
    );
    verified(&park);
}

#[test]
fn long_gap_is_billed_at_peak_prices_except_its_first_day_and_excused_days() {
    let first = FIRST;
    let mut park = fair_park(first, first);
    // The price doubles at noon each day.
    let halves = [
        (0, 48, Band::Valley, 400_000),
        (48, 96, Band::Peak, 800_000),
    ];
    let ranges = halves.map(|(from_quarter, until_quarter, band, _)| BandRange {
        from_quarter,
        until_quarter,
        band,
    });
    let of_bands = halves.map(|(_, _, band, price)| BandPrice {
        band,
        price: Price(price),
    });
    let season = Season {
        ranges: ranges.into(),
        prices: of_bands.into(),
    };
    let prices = Tariff {
        months: [0; 12],
        seasons: vec![season],
    };
    let tariff = Action::SetTariff {
        tariff: TariffId(1),
        from: first,
        prices,
    };
    assert_eq!(park.submit(REGISTRAR, tariff), [0]);
    let total = |at: DeliveryInterval| 1_000 * i64::try_from(at.next().0 - first.0).unwrap();
    let silent = first.plus(7 * DAY);
    let last = silent.plus(4 * DAY - 1);
    catch_up(&mut park, last.end());
    read(&mut park, &all(first, silent.minus(1)), total);
    read(&mut park, &[last], total);
    let mut excuse = |from: DeliveryInterval, until, reason: &str| {
        let action = Action::ExcuseGap {
            meter: MeterId(1),
            from,
            until,
            reason: reason.to_owned(),
        };
        park.submit(REGISTRAR, action)
    };
    let from = silent.plus(2 * DAY);
    let until = silent.plus(3 * DAY);
    assert_eq!(excuse(from, until, ""), [Rejection::BadName.code()]);
    let invalid = [Rejection::ExcuseInvalid.code()];
    assert_eq!(excuse(from, from, "outage"), invalid);
    assert_eq!(excuse(first.minus(1), until, "outage"), invalid);
    let future = [Rejection::ReadingFromFuture.code()];
    assert_eq!(excuse(from, last.plus(9), "outage"), future);
    assert_eq!(excuse(from, until, "outage"), [0]);
    catch_up(&mut park, last.final_run_due(480));
    let billed = billed(&park);
    let day = |day: u64| {
        let of_half = |from: u64| -> i64 {
            let first = silent.plus(day * DAY + from);
            billed
                .range(first..first.plus(48))
                .map(|(_, energy)| energy)
                .sum()
        };
        (of_half(0), of_half(48))
    };
    assert_eq!(day(0), (48_000, 48_000), "as a week before");
    assert_eq!([day(1), day(3)], [(0, 96_000); 2], "at most twice as much");
    assert_eq!(day(2), (48_000, 48_000), "excused");
}

/// A small deterministic random number generator.
struct Numbers(u64);

impl Numbers {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }
}

#[test]
fn billed_energy_matches_the_register_for_random_gaps() {
    for seed in 1..=2 {
        let mut numbers = Numbers(seed);
        let first = FIRST.plus(20 * DAY);
        let from = first.plus(numbers.below(3) * 50);
        let mut park = fair_park(first, from);
        let last = FIRST.plus(62 * DAY + 10);
        let mut totals = BTreeMap::from([(first.minus(1), 0)]);
        let mut total = 0;
        for at in all(first, last) {
            total += i64::try_from(numbers.below(2_000)).unwrap();
            totals.insert(at, total);
        }
        let mut at = first;
        while at <= last {
            // Up to 600 intervals with readings, then up to two weeks without.
            let heard = at.plus(numbers.below(600)).min(last);
            catch_up(&mut park, heard.end());
            // Submit this stretch now, because it could be too old after the next gap.
            read(&mut park, &all(at, heard), |at| totals[&at]);
            at = heard.plus(1 + numbers.below(1_344));
        }
        if park.ledger.state().readings.latest(MeterId(1)).unwrap().0 < last {
            catch_up(&mut park, last.end());
            read(&mut park, &[last], |at| totals[&at]);
        }
        catch_up(&mut park, last.final_run_due(480));
        let billed = billed(&park);
        let sum: i64 = billed.range(..=last).map(|(_, energy)| energy).sum();
        let missed = sum - repaid(&park).0 - total;
        let exact = from == first;
        assert!(
            if exact {
                missed == 0
            } else {
                missed.abs() < total / 10
            },
            "{seed}: {missed}"
        );
    }
}
