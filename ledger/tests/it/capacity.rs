//! The capacity charge and the points' contracted capacities (rules.md, section 18).

use crate::it::months::{balance, invoices, of, ordinary_month, park, verifies};
use crate::it::park::{Park, REGISTRAR};
use crate::it::runs::{LAST_HOUR, facts, failing, refused, total};
use wattle_formats::derived::Fact;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_state::journal::AccountId;

const AUGUST: DeliveryInterval = LAST_HOUR.plus(4);
const DAY: u64 = DeliveryInterval::PER_DAY;

/// 400 kW at 69.20 yuan: 40.00 for the capacity, and 0.08 a kWh for 365 hours.
const PRICES: CapacityPrices = CapacityPrices {
    connected_w: 400_000,
    capacity: 40_000_000,
    grid_fee: Price(80_000),
    load_factor_bp: 5_000,
};

fn cost(park: &mut Park, from: DeliveryInterval, prices: Option<CapacityPrices>) -> Vec<u16> {
    park.submit(REGISTRAR, Action::SetCapacity { from, prices })
}

fn contract(park: &mut Park, point: u32, from: DeliveryInterval, watts: u32) -> Vec<u16> {
    let point = PointId(point);
    park.submit(REGISTRAR, Action::SetContract { point, from, watts })
}

/// Alice has no contract, so her 200 kW connection counts. Bob has contracted 20 kW and peaks at
/// 24, which gives him a weight of 29. The other 180 kW are unlet.
fn shared_month() -> Park {
    let mut park = park();
    assert_eq!(cost(&mut park, LAST_HOUR, Some(PRICES)), [0]);
    assert_eq!(contract(&mut park, 2, LAST_HOUR, 20_000), [0]);
    ordinary_month(park)
}

#[test]
fn capacity_charge_is_shared_by_contracted_capacity_and_overrun() {
    let mut park = shared_month();
    let alice = 13_535_452_322_738;
    let bob = 1_962_640_586_797;
    let invoices = invoices(&park);
    let demand = |id: u32| match &invoices[&ParticipantId(id)] {
        Fact::MonthInvoiced { demand, .. } => demand.0,
        other => panic!("{other:?}"),
    };
    assert_eq!((demand(1), demand(2)), (alice, bob));
    let shared = facts(&park).into_iter().find_map(|fact| match fact {
        Fact::CapacityShared { bill, unlet, .. } => Some((bill, unlet)),
        _ => None,
    });
    let bill = 27_680 * Money::YUAN.0;
    let unlet = bill - alice - bob;
    assert_eq!(unlet, 12_181_907_090_465);
    assert_eq!(shared, Some((Money(bill), Money(unlet))));
    // The unlet part is not posted until the utility bill arrives, and then falls to the residue.
    assert_eq!(balance(&park, AccountId::Grid), 6_400_000_000 + alice + bob);
    assert!(balance(&park, of(1)) < 0);
    assert_eq!(total(&park), 0);
    verifies(&mut park);
    let less = |fact: &mut Fact| {
        if let Fact::CapacityShared { unlet, .. } = fact {
            unlet.0 -= 1;
        }
    };
    let failed = failing(&park, "capacity_shared", less);
    assert!(failed.contains(&"journal"), "{failed:?}");
}

#[test]
fn points_pay_their_own_demand_charge_when_the_capacity_charge_is_not_shared() {
    let mut park = park();
    assert_eq!(cost(&mut park, LAST_HOUR, Some(PRICES)), [0]);
    assert_eq!(cost(&mut park, LAST_HOUR, None), [0]);
    let park = ordinary_month(park);
    let names = facts(&park).into_iter().map(|fact| fact.name());
    assert!(!names.into_iter().any(|name| name == "capacity_shared"));
    let expected = 6_400_000_000 + 24 * 40 * Money::YUAN.0;
    assert_eq!(balance(&park, AccountId::Grid), expected);
}

#[test]
fn invalid_capacity_prices_are_rejected() {
    let mut park = park();
    let closed = cost(&mut park, DeliveryInterval(1), Some(PRICES));
    assert_eq!(closed, refused(Rejection::GateClosed));
    let odd: [fn(&mut CapacityPrices); 5] = [
        |prices| prices.connected_w = 0,
        |prices| prices.capacity = -1,
        |prices| prices.grid_fee = Price(100_000_001),
        |prices| prices.load_factor_bp = 10_001,
        |prices| (prices.connected_w, prices.grid_fee) = (u32::MAX, Price(100_000_000)),
    ];
    for change in odd {
        let mut prices = PRICES;
        change(&mut prices);
        let answer = cost(&mut park, LAST_HOUR, Some(prices));
        assert_eq!(answer, refused(Rejection::CapacityInvalid), "{prices:?}");
    }
}

#[test]
fn contracted_capacity_starts_on_a_month_boundary_and_can_fall_only_after_a_year() {
    let mut park = park();
    let answers = [
        (77, LAST_HOUR, 1, Rejection::UnknownPoint),
        (2, DeliveryInterval(1), 1, Rejection::GateClosed),
        (2, LAST_HOUR, 0, Rejection::RatingInvalid),
        (2, LAST_HOUR.plus(1), 1, Rejection::ContractInvalid),
    ];
    for (point, from, watts, why) in answers {
        assert_eq!(contract(&mut park, point, from, watts), refused(why));
    }
    let invalid = refused(Rejection::ContractInvalid);
    // A contract from the point's first interval can be replaced until it has begun.
    assert_eq!(contract(&mut park, 2, LAST_HOUR, 50_000), [0]);
    assert_eq!(contract(&mut park, 2, LAST_HOUR, 30_000), [0]);
    assert_eq!(contract(&mut park, 2, AUGUST, 29_999), invalid);
    assert_eq!(contract(&mut park, 2, AUGUST, 40_000), [0]);
    assert_eq!(contract(&mut park, 2, LAST_HOUR, 50_000), invalid);
    let july = AUGUST.plus(334 * DAY);
    assert_eq!(contract(&mut park, 2, july, 39_999), invalid);
    assert_eq!(contract(&mut park, 2, july.plus(31 * DAY), 39_999), [0]);
    let capacity = park.ledger.state().months.capacity();
    let at = |interval| capacity.contract(PointId(2), interval);
    assert_eq!(at(july), Some((AUGUST, 40_000)));
    assert_eq!(capacity.contract(PointId(1), july), None);
}
