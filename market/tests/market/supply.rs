//! Solar contracts, and the grid purchases that tiers and the resale cap count.

use proptest::prelude::*;
use wattle_market::point::PointId;
use wattle_market::resale::grid_purchases;
use wattle_market::settlement::ParkTerms;
use wattle_market::settlement::supply::{Sharing, Supply, SupplyPrice};
use wattle_market::settlement::supply::{deliveries, settle_supplied};
use wattle_market::settlement::{PoolRule, settle};
use wattle_market::units::Price;
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

use crate::parks::{idle_point, trading_park};

/// Wh and prices when a plant with 100 kWh supplies demands of 30 and 90 kWh at 85% of the tariff.
fn delivered(sharing: Sharing, retail: i64, feed_in: i64) -> Vec<(i64, i64)> {
    let points =
        (1..)
            .zip([(100_000, 0), (0, 30_000), (0, 90_000)])
            .map(|(id, (generation, load))| {
                let mut input = idle_point(1, retail);
                (input.energy.generation.0, input.energy.load.0) = (generation, load);
                (PointId(id), input)
            });
    let park = ParkTerms {
        feed_in: Price(feed_in),
        export: Price(feed_in),
        wheeling: Price(0),
    };
    let supply = Supply {
        contract: 1,
        plant: PointId(1),
        buyers: vec![(PointId(2), 60, true), (PointId(3), 40, true)],
        sharing,
        price: SupplyPrice::TariffShare(8_500),
        wheeling: None,
    };
    deliveries(
        PoolRule::Values,
        &Default::default(),
        &park,
        &points.collect(),
        &[supply],
    )
    .iter()
    .map(|one| (one.energy.0, one.price.0))
    .collect()
}

#[test]
fn supply_contract_allocates_by_share_or_consumption_and_stays_within_grid_prices() {
    assert_eq!(
        delivered(Sharing::Static, 800_000, 400_000),
        [(30_000, 680_000), (40_000, 680_000)]
    );
    assert_eq!(
        delivered(Sharing::ByUse, 800_000, 400_000),
        [(25_000, 680_000), (75_000, 680_000)]
    );
    assert_eq!(delivered(Sharing::ByUse, -20_000, -110_000)[0].1, -20_000);
    assert_eq!(delivered(Sharing::ByUse, 420_000, 400_000)[0].1, 400_000);
    assert_eq!(delivered(Sharing::ByUse, 300_000, 400_000), []);
}

properties! {
    #[test]
    fn supply_contracts_conserve_money_and_energy_and_leave_nobody_worse_off(
        park in trading_park(),
        price in 0i64..1_200_000,
    ) {
        let supplies = park.points.keys().map(|&plant| {
            let others = park.points.keys().filter(|point| **point != plant);
            Supply {
                contract: plant.0.into(),
                plant,
                buyers: others.map(|point| (*point, 1 + point.0 % 3, true)).collect(),
                sharing: [Sharing::Static, Sharing::ByUse][plant.0 as usize % 2],
                price: SupplyPrice::Fixed(Price(price)),
                wheeling: Some(Price(price / 20)),
            }
        });
        let supplies = Vec::from_iter(supplies);
        let rule = PoolRule::Values;
        let all = deliveries(rule, &Default::default(), &park.terms, &park.points, &supplies);
        occurs("a delivery", !all.is_empty());
        let settled =
            settle_supplied(rule, &park.terms, &park.points, &all, &Default::default()).unwrap();
        prop_assert_eq!(settled.postings.iter().map(|one| one.amount.0).sum::<i64>(), 0);
        let moved: i64 = settled.points.values().map(|line| line.sent.0 - line.cancelled.0).sum();
        prop_assert_eq!(moved, 0);
        for ((point, line), input) in settled.points.iter().zip(park.points.values()) {
            let sold = all.iter().map(|one| one.sold_by(*point).0 as i64).sum::<i64>();
            prop_assert!((-line.need.0..=line.green.surplus.0).contains(&sold));
            prop_assert_eq!(line.delta.0, input.energy.net().0 - line.contracted.0);
            prop_assert_eq!(line.sent.0 + line.kept.0, line.certified().surplus.0);
            prop_assert!(input.position != Default::default() || line.credit >= line.grid_alone);
        }
    }

    #[test]
    fn grid_purchases_of_all_points_cover_the_parks_net_import_whatever_the_trades(
        park in trading_park(),
    ) {
        let settled = settle(PoolRule::Values, &park.terms, &park.points).unwrap();
        let purchases = grid_purchases(&park.points, &settled);
        let imported = park.points.values().map(|input| -input.energy.net().0).sum::<i64>().max(0);
        occurs("an import beside a trade", imported > 0 && settled.pool_volume.0 > 0);
        prop_assert_eq!(purchases.iter().map(|one| one.imported.0).sum::<i64>(), imported);
        prop_assert!(purchases.iter().map(|one| one.energy.0).sum::<i64>() >= imported);
    }
}
