//! Spot prices, beyond what the scenario covers (rules.md, section 25).

use crate::it::park::{FIRST, Park, REGISTRAR};
use crate::it::runs::{LAST_HOUR, activate, catch_up, due, facts, read, refused, trade};
use wattle_analysis::explain::explain;
use wattle_analysis::what_if::{Change, Period, what_if};
use wattle_formats::derived::Fact;
use wattle_formats::event::Action;
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::{ParticipantId, RuleSet, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::spot::{FACTOR_ONE, SpotFormula};
use wattle_market::units::Price;
use wattle_state::journal::AccountId;
use wattle_verify::directory::Directory;
use wattle_verify::verify;

const WEEK: u64 = 7 * DeliveryInterval::PER_DAY;

fn line(add: i64) -> SpotFormula {
    SpotFormula {
        factor: FACTOR_ONE,
        add: Price(add),
    }
}

/// The retail price is the spot price plus 0.08, and the feed-in price is 0.01 below it.
fn terms() -> SpotTerms {
    SpotTerms {
        floor: Price(-100_000),
        cap: Price(1_500_000),
        feed_in: line(-10_000),
        export: line(-10_000),
        retail: line(80_000),
        tariffs: Vec::new(),
    }
}

fn set(park: &mut Park, from: DeliveryInterval, terms: Option<SpotTerms>) -> Vec<u16> {
    park.submit(REGISTRAR, Action::SetSpotTerms { from, terms })
}

fn sign(park: &mut Park, first: DeliveryInterval, prices: &[i64], is_estimate: bool) -> Vec<u16> {
    let prices = prices.iter().copied().map(Price).collect();
    let source = "exchange".to_owned();
    park.submit(
        REGISTRAR,
        Action::SetSpotPrices {
            first,
            prices,
            is_estimate,
            source,
        },
    )
}

/// A park with spot prices from its first interval.
fn spot_park(first: DeliveryInterval) -> Park {
    let mut park = Park::legacy_at(first);
    assert_eq!(activate(&mut park, first), [0]);
    let fairness = Action::ActivateRules {
        rules: RuleSet::Fairness,
        from: first,
    };
    assert_eq!(park.submit(REGISTRAR, fairness), [0]);
    assert_eq!(set(&mut park, first, Some(terms())), [0]);
    park
}

/// The same in the last hour of July: Bob needs 5 kWh and has bought 2 of Alice's 5.
fn settled_july() -> Park {
    let mut park = spot_park(LAST_HOUR);
    assert_eq!(sign(&mut park, LAST_HOUR, &[400_000; 4], true), [0]);
    trade(&mut park, LAST_HOUR, 2_000);
    park.advance_to(LAST_HOUR.end());
    assert_eq!(read(&mut park, 1, LAST_HOUR, 5_000), [0]);
    assert_eq!(read(&mut park, 2, LAST_HOUR, 5_000), [0]);
    catch_up(&mut park, LAST_HOUR.plus(4).settlement_due());
    park
}

fn reserved(park: &Park, participant: u32) -> i64 {
    let account = AccountId::Participant(ParticipantId(participant));
    park.ledger.state().accounts.get(account).reserved.0
}

#[test]
fn final_settlement_waits_for_spot_prices_and_uses_them() {
    let mut park = settled_july();
    let state = |park: &Park| park.ledger.state().runs.is_final(LAST_HOUR);
    catch_up(&mut park, due().plus_millis(3_600_000));
    assert!(!state(&park), "a price is missing");
    assert_eq!(park.ledger.state().first_unpriced(), Some(LAST_HOUR));
    assert_eq!(sign(&mut park, LAST_HOUR, &[900_000, 300_000], false), [0]);
    // A price can be corrected until the month is final.
    assert_eq!(
        sign(&mut park, LAST_HOUR.plus(1), &[0, -50_000, 1], false),
        [0]
    );
    let now = park.now;
    catch_up(&mut park, now);
    assert!(state(&park));
    let late = refused(Rejection::AfterFinal);
    assert_eq!(sign(&mut park, LAST_HOUR, &[1], false), late);

    // A log ends with a seal.
    catch_up(&mut park, now.plus_millis(60_000));
    let folder = tempfile::tempdir().unwrap();
    let policy: Policy = park.export(folder.path()).parse().unwrap();
    let export = Directory::new(folder.path());
    let report = verify(&export, &policy, &mut |_| {});
    assert!(report.is_ok(), "{:#?}", report.claims);
    for point in [1, 2] {
        let told = explain(&export, PointId(point), LAST_HOUR).unwrap();
        assert_eq!(told.differences, Vec::<String>::new());
        let market = told.terms.market.unwrap();
        assert_eq!((market.price, market.is_estimate), (Price(900_000), false));
        assert_eq!(told.terms.point.retail, Price(980_000));
        assert!(told.adjustment.is_some(), "the price is another one");
    }
    let same = what_if(&export, &Change::default(), Period::default(), &mut |_| {}).unwrap();
    assert!(
        same.participants
            .values()
            .all(|row| row.settled == row.what_if)
    );
}

#[test]
fn estimated_spot_price_becomes_final_if_no_actual_price_arrives_in_time() {
    let mut park = settled_july();
    assert_eq!(sign(&mut park, LAST_HOUR.plus(1), &[300_000], false), [0]);
    let until = LAST_HOUR.spot_price_due(480);
    catch_up(&mut park, until.minus_millis(1));
    assert!(!park.ledger.state().runs.is_final(LAST_HOUR));
    catch_up(&mut park, until);
    assert!(park.ledger.state().runs.is_final(LAST_HOUR));
    let stand = facts(&park).into_iter().filter_map(|fact| match fact {
        Fact::EstimatesStand { first, intervals } => Some((first, intervals)),
        _ => None,
    });
    assert_eq!(stand.collect::<Vec<_>>(), [(LAST_HOUR, 3)]);
}

#[test]
fn shortfall_keeps_its_collateral_until_the_spot_price_is_final() {
    let mut park = spot_park(LAST_HOUR);
    assert_eq!(sign(&mut park, LAST_HOUR, &[400_000; 4], true), [0]);
    trade(&mut park, LAST_HOUR, 4_000);
    park.advance_to(LAST_HOUR.end());
    // The roof gave nothing, and Bob used what he had bought.
    assert_eq!(read(&mut park, 1, LAST_HOUR, 0), [0]);
    assert_eq!(read(&mut park, 2, LAST_HOUR, 4_000), [0]);
    catch_up(&mut park, LAST_HOUR.plus(4).settlement_due());
    // 4 kWh that cost 0.48 by the estimate can cost 1.58.
    assert_eq!(reserved(&park, 1), 4_000 * (1_580_000 - 480_000));
    assert_eq!(sign(&mut park, LAST_HOUR, &[400_000; 4], false), [0]);
    catch_up(&mut park, due());
    assert_eq!(reserved(&park, 1), 0);
}

#[test]
fn invalid_spot_price_formulas_and_spot_prices_are_rejected() {
    let mut park = Park::legacy();
    let missing = refused(Rejection::FairnessMissing);
    assert_eq!(set(&mut park, FIRST, Some(terms())), missing);
    let mut park = spot_park(FIRST);
    let pump = SpotTerms {
        feed_in: line(80_000),
        ..terms()
    };
    let twice = SpotTerms {
        tariffs: vec![(TariffId(1), line(90_000)); 2],
        ..terms()
    };
    let invalid = refused(Rejection::SpotTermsInvalid);
    assert_eq!(set(&mut park, FIRST.plus(1), Some(pump)), invalid);
    assert_eq!(set(&mut park, FIRST.plus(1), Some(twice)), invalid);
    // The fairness rules cannot be postponed past the spot terms that depend on them.
    let later = Action::ActivateRules {
        rules: RuleSet::Fairness,
        from: FIRST.plus(1),
    };
    assert_eq!(
        park.submit(REGISTRAR, later),
        refused(Rejection::RulesActive)
    );
    assert_eq!(set(&mut park, FIRST.plus(8), None), [0]);

    let invalid = refused(Rejection::SpotPricesInvalid);
    assert_eq!(sign(&mut park, FIRST, &[], true), invalid);
    assert_eq!(sign(&mut park, FIRST, &[1_500_001], true), invalid);
    assert_eq!(
        sign(&mut park, FIRST.plus(7), &[1, 1], true),
        invalid,
        "a tariff holds"
    );
    assert_eq!(
        sign(&mut park, DeliveryInterval(u64::MAX), &[1], true),
        invalid
    );
    let early = refused(Rejection::SpotPricesEarly);
    assert_eq!(sign(&mut park, FIRST, &[1], false), early);
    park.advance_to(FIRST.end());
    assert_eq!(sign(&mut park, FIRST, &[1], false), [0]);
    let closed = refused(Rejection::GateClosed);
    assert_eq!(sign(&mut park, FIRST, &[1], true), closed);
}

#[test]
fn expected_spot_price_falls_back_to_previous_weeks() {
    let mut park = spot_park(FIRST);
    let expected = |park: &Park, weeks: u64| {
        let spot = park.ledger.state().registry.spot();
        spot.expected(FIRST.plus(weeks * WEEK))
            .map(|(_, price)| price)
    };
    assert_eq!(
        expected(&park, 1),
        Some(Price(700_000)),
        "midway between the bounds"
    );
    for (weeks, price) in [(0, 300_000), (1, -99_999)] {
        catch_up(&mut park, FIRST.plus(weeks * WEEK).settlement_due());
        assert_eq!(
            sign(&mut park, FIRST.plus(weeks * WEEK), &[price], false),
            [0]
        );
    }
    assert_eq!(expected(&park, 2), Some(Price(100_000)), "rounded down");
    assert_eq!(expected(&park, 5), Some(Price(-99_999)));
    assert_eq!(sign(&mut park, FIRST.plus(2 * WEEK), &[5], true), [0]);
    assert_eq!(expected(&park, 2), Some(Price(5)));
}
