//! Orders that are filled in parts before their gate.

use crate::it::delegation::{AGENT, delegated};
use crate::it::park::{ALICE, BOB, FIRST, Park, key, order};
use crate::it::trading::{open_of, place};
use wattle_formats::event::{Action, OrderId, OrderItem, OrderWithMinimum};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::ForwardPosition;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::State;
use wattle_state::journal::AccountId;

/// The state after a participant's only order, and that order's key.
fn resting(author: u8, action: Action) -> (State, (DeliveryInterval, OrderId)) {
    let mut park = if author == AGENT {
        delegated()
    } else {
        Park::with_default_tenants()
    };
    assert_eq!(park.submit(author, action), [0]);
    let participant = if author == BOB { 2 } else { 1 };
    let order = open_of(&park, participant)[0].0;
    (park.ledger.state().clone(), (FIRST, order))
}

fn open(state: &State, participant: u32) -> Vec<(OrderItem, Money)> {
    let orders = state.orders.of_participant(ParticipantId(participant));
    orders
        .map(|(_, order)| (order.item, order.reserved))
        .collect()
}

fn reserved(state: &State, participant: u32) -> Money {
    let id = AccountId::Participant(ParticipantId(participant));
    state.accounts.get(id).reserved
}

fn with_minimum(order: OrderItem, minimum: i64) -> Action {
    Action::PlaceOrdersWith(vec![OrderWithMinimum {
        order,
        minimum: WattHours(minimum),
    }])
}

#[test]
fn partial_fill_becomes_a_position_and_the_remainder_stays_open() {
    let (mut state, key) = resting(ALICE, place(order(1, Side::Sell, 3_000, 500_000)));
    assert_eq!(reserved(&state, 1), Money(3_000 * 300_000));
    let before = state.fill_order(&key, WattHours(1_000), Price(600_000));
    assert_eq!(before, order(1, Side::Sell, 3_000, 500_000));
    let rest = order(1, Side::Sell, 2_000, 500_000);
    assert_eq!(open(&state, 1), [(rest, Money(2_000 * 300_000))]);
    let position = state.orders.position(FIRST, PointId(1));
    let traded = ForwardPosition {
        sold: WattHours(1_000),
        bought: WattHours(0),
        cash: Money(1_000 * 600_000),
    };
    assert_eq!(position.forward, traded);
    assert_eq!(position.reserved, Money(1_000 * 200_000));
    assert_eq!(
        reserved(&state, 1),
        Money(2_000 * 300_000 + 1_000 * 200_000)
    );
    state.fill_order(&key, WattHours(2_000), Price(500_000));
    assert_eq!(open(&state, 1), []);
    let position = state.orders.position(FIRST, PointId(1));
    assert_eq!(position.forward.sold, WattHours(3_000));
    assert_eq!(position.reserved, reserved(&state, 1));
}

#[test]
fn purchase_reserves_its_price_and_wheeling() {
    let (mut state, key) = resting(BOB, place(order(2, Side::Buy, 1_000, 500_000)));
    state.fill_order(&key, WattHours(400), Price(450_000));
    let position = state.orders.position(FIRST, PointId(2));
    assert_eq!(position.forward.cash, Money(-400 * 450_000));
    assert_eq!(position.reserved, Money(400 * 500_000));
    assert_eq!(reserved(&state, 2), Money(600 * 550_000 + 400 * 500_000));
}

#[test]
fn filled_quantity_counts_toward_an_orders_minimum() {
    let (mut state, key) = resting(ALICE, with_minimum(order(1, Side::Sell, 1_000, 1), 700));
    state.fill_order(&key, WattHours(300), Price(2));
    assert_eq!(state.orders.minimum(FIRST, &key.1), WattHours(400));
    state.fill_order(&key, WattHours(400), Price(2));
    assert_eq!(state.orders.minimum(FIRST, &key.1), WattHours(0));
    assert_eq!(open(&state, 1)[0].0.quantity, WattHours(300));
}

#[test]
fn fill_does_not_change_a_delegated_keys_daily_limit_usage() {
    let (mut state, order) = resting(AGENT, place(order(1, Side::Sell, 4_000, 500_000)));
    let used = |state: &State| {
        let delegations = &state.trading.delegations;
        delegations.used(FIRST, key(AGENT).public())
    };
    let before = used(&state);
    state.fill_order(&order, WattHours(1_500), Price(600_000));
    assert_eq!(used(&state), before);
    assert_eq!(before.energy, 4_000);
}

#[test]
#[should_panic(expected = "an order trades within its limit")]
fn filling_an_order_beyond_its_limit_price_panics() {
    let (mut state, key) = resting(ALICE, place(order(1, Side::Sell, 1_000, 500_000)));
    state.fill_order(&key, WattHours(1), Price(499_999));
}

#[test]
#[should_panic(expected = "an order trades what is open of it")]
fn filling_more_than_an_orders_open_quantity_panics() {
    let (mut state, key) = resting(ALICE, place(order(1, Side::Sell, 1_000, 500_000)));
    state.fill_order(&key, WattHours(1_001), Price(500_000));
}
