//! The fair pool, whose price does not depend on participants' limits or enrollment (rules.md,
//! section 23). It is tested against a reference implementation and for its guarantees.

use std::collections::BTreeMap;

use proptest::prelude::*;
use wattle_market::point::PointId;
use wattle_market::settlement::{
    ParkTerms, PointSettlement, PointTerms, PoolRule, Settlement, Tranches, settle,
};
use wattle_market::share::share;
use wattle_market::units::{Price, WattHours};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

use crate::parks::{Park, idle_park, idle_point, trading_park};

fn settled(park: &Park) -> Settlement {
    let settlement = settle(PoolRule::Values, &park.terms, &park.points).unwrap();
    occurs("a pool trade", settlement.pool_volume.0 > 0);
    settlement
}

/// A point and the index of a tranche in the table of section 8.
type Key = (PointId, usize);

/// Every nonempty supply (index 0 to 2) or demand (3 and 4) tranche, with its quantity and value.
fn tranches(park: &Park, found: &Settlement) -> Vec<(Key, i64, i64)> {
    let f = park.terms.feed_in.0;
    let f0 = park.terms.export.0;
    let w = park.terms.wheeling.0;
    let h = found.totals.shortfall_price.0;
    let l = found.totals.excess_price.0;
    let of_point = |(point, line): (&PointId, &PointSettlement)| {
        let quantities = each(&line.tranches);
        let values = [f, f0, l, park.points[point].terms.retail.0 - w, h];
        let point = *point;
        (0..5).map(move |place| ((point, place), quantities[place], values[place]))
    };
    let all = found.points.iter().flat_map(of_point);
    all.filter(|(_, quantity, _)| *quantity > 0).collect()
}

fn each(tranches: &Tranches) -> [i64; 5] {
    let Tranches {
        green,
        other,
        long,
        need,
        short,
    } = tranches;
    [green, other, long, need, short].map(|quantity| quantity.0)
}

/// The price by the definition of section 6: the greatest volume over all prices, and the last
/// limits that it reaches on both sides.
fn reference_price(tranches: &[(Key, i64, i64)]) -> Option<i64> {
    let side = |takes: bool| {
        tranches
            .iter()
            .filter(move |((_, place), _, _)| (*place > 2) == takes)
    };
    let asked = |price: i64| -> i64 {
        side(false)
            .filter(|(_, _, value)| *value <= price)
            .map(|(_, quantity, _)| quantity)
            .sum()
    };
    let bidden = |price: i64| -> i64 {
        side(true)
            .filter(|(_, _, value)| *value >= price)
            .map(|(_, quantity, _)| quantity)
            .sum()
    };
    let prices = || tranches.iter().map(|(_, _, value)| *value);
    let volume = prices()
        .map(|price| asked(price).min(bidden(price)))
        .max()?;
    if volume == 0 {
        return None;
    }
    let a = prices().filter(|price| asked(*price) >= volume).min()?;
    let b = prices().filter(|price| bidden(*price) >= volume).max()?;
    Some(a + (b - a).div_euclid(2))
}

/// Fills one side by value, level by level.
fn reference_fill(
    mut volume: i64,
    levels: BTreeMap<i64, Vec<(Key, WattHours)>>,
) -> Vec<(Key, i64)> {
    let mut fills = Vec::new();
    for there in levels.into_values() {
        let whole: i64 = there.iter().map(|(_, quantity)| quantity.0).sum();
        let shared = share(WattHours(volume.min(whole)), &there);
        volume -= volume.min(whole);
        fills.extend(shared.into_iter().map(|(key, quantity)| (key, quantity.0)));
    }
    fills
}

/// A literal implementation of section 23.
fn reference(park: &Park, found: &Settlement) -> (Option<i64>, BTreeMap<Key, i64>) {
    let tranches = tranches(park, found);
    let Some(price) = reference_price(&tranches) else {
        return (None, BTreeMap::new());
    };
    let takes_part = |((point, place), _, value): &&(Key, i64, i64)| {
        let PointTerms {
            enrolled,
            ask_limit,
            bid_limit,
            ..
        } = park.points[point].terms;
        let wheeling = if *place == 3 {
            park.terms.wheeling.0
        } else {
            0
        };
        enrolled
            && match place {
                0..=2 => *value <= price && ask_limit.0 <= price,
                _ => *value >= price && bid_limit.is_none_or(|most| most.0 - wheeling >= price),
            }
    };
    let mut asks = BTreeMap::<i64, Vec<_>>::new();
    let mut bids = BTreeMap::<i64, Vec<_>>::new();
    let mut given = 0;
    let mut taken = 0;
    for (key, quantity, value) in tranches.iter().filter(takes_part) {
        let row = (*key, WattHours(*quantity));
        if key.1 > 2 {
            bids.entry(-value).or_default().push(row);
            taken += quantity;
        } else {
            asks.entry(*value).or_default().push(row);
            given += quantity;
        }
    }
    let volume = given.min(taken);
    let fills = reference_fill(volume, asks)
        .into_iter()
        .chain(reference_fill(volume, bids));
    let fills = fills.filter(|(_, quantity)| *quantity > 0).collect();
    ((volume > 0).then_some(price), fills)
}

fn pooled(found: &Settlement) -> BTreeMap<Key, i64> {
    let of_point = |(point, line): (&PointId, &PointSettlement)| {
        let point = *point;
        let quantities = each(&line.pool);
        (0..5).map(move |place| ((point, place), quantities[place]))
    };
    let all = found.points.iter().flat_map(of_point);
    all.filter(|(_, quantity)| *quantity > 0).collect()
}

/// What a tenant's points earn together.
fn earned(found: &Settlement, owned: &[bool]) -> i64 {
    let points = found.points.values().zip(owned.iter().cycle());
    points
        .filter(|(_, owned)| **owned)
        .map(|(line, _)| line.credit.0)
        .sum()
}

/// One tariff for all, and the prices that are pinned for it.
fn with_one_tariff(mut park: Park, retail: Price) -> Park {
    for input in park.points.values_mut() {
        input.terms.retail = retail;
    }
    let ParkTerms {
        feed_in, export, ..
    } = &mut park.terms;
    (*feed_in, *export) = ((*feed_in).min(retail), (*export).min(retail));
    park
}

/// The tolerance for rounding: a leftover watt-hour at each point can move when the set of
/// participating points changes.
fn odd_watt_hours(park: &Park) -> i64 {
    let dearest = park
        .points
        .values()
        .map(|input| input.terms.retail.0)
        .max()
        .unwrap_or(0);
    2 * park.points.len() as i64 * dearest
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(1024))]

    /// Settlement checks all invariants on its own result.
    #[test]
    fn the_fair_pool_matches_the_reference(park in trading_park()) {
        let found = settled(&park);
        let (price, fills) = reference(&park, &found);
        prop_assert_eq!(found.pool_price.map(|price| price.0), price);
        prop_assert_eq!(pooled(&found), fills);
    }

    #[test]
    fn pool_trades_respect_every_limit(park in trading_park()) {
        let found = settled(&park);
        for (point, line) in &found.points {
            let terms = &park.points[point].terms;
            let Some(price) = found.pool_price else {
                prop_assert_eq!(line.pool, Tranches::default());
                continue;
            };
            let pool = &line.pool;
            if pool.green.0 + pool.other.0 + pool.long.0 > 0 {
                prop_assert!(terms.ask_limit <= price);
            }
            let most = terms.bid_limit.unwrap_or(Price(i64::MAX));
            prop_assert!(pool.short.0 == 0 || price <= most);
            prop_assert!(pool.need.0 == 0 || price.0 + park.terms.wheeling.0 <= most.0);
        }
    }

    #[test]
    fn price_limits_and_enrollment_do_not_change_the_pool_price(
        park in trading_park(),
        kept in any::<[bool; 4]>(),
    ) {
        let mut without = park.clone();
        for (input, kept) in without.points.values_mut().zip(kept.into_iter().cycle()) {
            input.terms.enrolled &= kept;
            input.terms.ask_limit = Price(0);
            input.terms.bid_limit = None;
        }
        let prices = (settled(&park).pool_price, settled(&without).pool_price);
        occurs("two prices", prices.0.is_some() && prices.1.is_some());
        if let (Some(one), Some(other)) = prices {
            prop_assert_eq!(one, other);
        }
    }

    #[test]
    fn fair_pool_equals_the_limit_auction_when_all_points_enroll_without_limits(
        mut park in trading_park(),
    ) {
        for input in park.points.values_mut() {
            let terms = &mut input.terms;
            (terms.enrolled, terms.ask_limit, terms.bid_limit) = (true, Price(0), None);
        }
        let by_limits = settle(PoolRule::Limits, &park.terms, &park.points).unwrap();
        prop_assert_eq!(settled(&park), by_limits);
    }

    /// Compares a tenant's arbitrary settings with enrolling all their points without limits. The
    /// other tenants' settings stay the same.
    #[test]
    fn no_tenant_gains_by_setting_pool_limits_or_leaving_points_unenrolled(
        park in idle_park(),
        retail in (6i64..20).prop_map(|step| Price(step * 50_000)),
        owned in any::<[bool; 5]>(),
    ) {
        let park = with_one_tariff(park, retail);
        let mut open = park.clone();
        for (input, owned) in open.points.values_mut().zip(owned.iter().cycle()) {
            if *owned {
                let terms = &mut input.terms;
                (terms.enrolled, terms.ask_limit, terms.bid_limit) = (true, Price(0), None);
            }
        }
        let cunning = earned(&settled(&park), &owned);
        let plain = earned(&settled(&open), &owned);
        prop_assert!(cunning <= plain + odd_watt_hours(&park), "{cunning} > {plain}");
    }

    /// One of a tenant's batteries discharges exactly what the other charges.
    #[test]
    fn nobody_gains_by_moving_energy_between_their_batteries(
        park in idle_park(),
        retail in (0i64..20).prop_map(|step| Price(step * 50_000)),
        owned in any::<[bool; 5]>(),
        (moved, enrolled) in (0i64..25_000, any::<[bool; 2]>()),
    ) {
        let mut park = with_one_tariff(park, retail);
        let batteries = [PointId(100), PointId(101)];
        for (battery, enrolled) in batteries.into_iter().zip(enrolled) {
            let mut input = idle_point(9, retail.0);
            input.terms.enrolled = enrolled;
            park.points.insert(battery, input);
        }
        let his = |found: &Settlement| -> i64 {
            let batteries = batteries.iter().map(|battery| found.points[battery].credit.0);
            let others = found.points.iter().zip(owned.iter().cycle());
            let others = others.filter(|((point, _), owned)| **owned && point.0 < 100);
            batteries.sum::<i64>() + others.map(|((_, line), _)| line.credit.0).sum::<i64>()
        };
        let still = his(&settled(&park));
        park.points.get_mut(&batteries[0]).unwrap().energy.discharge = WattHours(moved);
        park.points.get_mut(&batteries[1]).unwrap().energy.charge = WattHours(moved);
        let moving = his(&settled(&park));
        prop_assert!(moving <= still + odd_watt_hours(&park), "{moving} > {still}");
    }
}
