//! Amount and price limits of browser keys. Retail is 0.80 and feed-in 0.40.

use crate::it::billed::{APPROVE, DAY, JULY, START, fen, tariff, utility_bill};
use crate::it::billing_supply::offer;
use crate::it::browser_keys::{ALICES, BOBS, CLERK, OTHER, PHONE, terms};
use crate::it::park::{ALICE, FIRST, METERS, Park, REGISTRAR, key, order};
use crate::it::trading::{open_of, place, verifies};
use wattle_formats::browser::Permission;
use wattle_formats::event::{
    Action, OrderChange, OrderItem, OrderWithMinimum, Reading, ScheduleEntry,
};
use wattle_formats::registration::{MeterId, RuleSet};
use wattle_formats::rejection::Rejection::*;
use wattle_formats::supply::SupplyOffer;
use wattle_market::joint::Leg;
use wattle_market::order::Side::{Buy, Sell};
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice::{Fixed, TariffShare};
use wattle_market::units::{Price, WattHours};

fn bid(later: u64, wh: i64) -> OrderItem {
    OrderItem {
        interval: FIRST.plus(later),
        ..order(1, Buy, wh, 1_000_000)
    }
}

#[test]
fn all_browser_keys_of_a_tenant_share_one_daily_order_limit() {
    let mut park = Park::with_default_tenants().with_browsers();
    park.accept(CLERK, park.invite(OTHER, ALICES));
    let offset = vec![bid(4, 10_000), bid(5, 10_001), bid(6, -9_000)];
    park.rejects(PHONE, Action::PlaceOrders(offset), BrowserEventLimit);
    park.rejects(
        PHONE,
        place(order(1, Sell, 20_001, 300_000)),
        BrowserEventLimit,
    );
    park.rejects(PHONE, place(order(2, Buy, 20_000, 1_000_000)), NotYourPoint);
    park.accept(PHONE, place(bid(4, 20_000)));
    park.rejects(OTHER, place(bid(5, 10_001)), BrowserDayLimit);
    park.accept(OTHER, place(bid(5, 10_000)));
    park.accept(
        OTHER,
        Action::CancelAll {
            point: None,
            interval: None,
        },
    );
    park.advance_to(FIRST.start().minus_millis(1));
    park.rejects(PHONE, place(bid(4, 1)), BrowserDayLimit);
    park.advance_to(FIRST.start());
    park.accept(PHONE, place(bid(4, 20_000)));
    verifies(&mut park);
}

#[test]
fn price_limits_apply_to_all_kinds_of_order_and_to_amendments() {
    for (side, edge, beyond) in [(Buy, 1_000_000, 1_000_001), (Sell, 300_000, 299_999)] {
        let mut park = Park::with_default_tenants().with_browsers();
        let item = order(1, side, 1_000, beyond);
        let list = vec![OrderWithMinimum {
            order: item,
            minimum: WattHours::ZERO,
        }];
        park.accept(ALICE, place(order(1, side, 25_000, 900_000)));
        let (id, _) = open_of(&park, 1)[0];
        let amend = |wh, limit| {
            Action::ChangeOrders(vec![OrderChange {
                order: id,
                quantity: WattHours(wh),
                limit: Price(limit),
            }])
        };
        for action in [
            place(item),
            Action::PlaceOrdersWith(list.clone()),
            Action::PlaceImmediate(list),
            amend(1_000, beyond),
        ] {
            park.rejects(PHONE, action, BrowserPriceLimit);
        }
        park.accept(PHONE, amend(24_000, 900_000));
        park.rejects(PHONE, amend(24_001, 900_000), BrowserEventLimit);
        park.rejects(PHONE, amend(24_000, edge), BrowserEventLimit);
        park.accept(PHONE, amend(20_000, edge));
        park.accept(PHONE, Action::CancelOrders(vec![id]));
    }
}

#[test]
fn browser_block_order_must_respect_the_price_limits_summed_over_its_legs() {
    let mut park = Park::with_default_tenants().with_browsers();
    let from = FIRST.plus(DAY);
    park.accept(
        REGISTRAR,
        Action::ActivateRules {
            rules: RuleSet::JointAuction,
            from,
        },
    );
    let legs = [(from, Buy), (from.next(), Sell)].map(|(interval, side)| Leg {
        interval,
        side,
        quantity: WattHours(10_000),
    });
    let block = |limit| Action::PlaceBundle {
        point: PointId(1),
        legs: legs.into(),
        limit: fen(limit),
    };
    park.rejects(PHONE, block(-701), BrowserPriceLimit);
    park.accept(PHONE, block(-700));
    park.rejects(PHONE, block(-700), BrowserDayLimit);
}

#[test]
fn browser_price_limits_use_grid_prices_for_pool_settings_without_a_price() {
    let mut park = Park::with_default_tenants();
    for ((min, max), enrolled, ask, bid, code) in [
        ((40, 80), true, 0, None, 0),
        ((41, 80), true, 0, None, 703),
        ((40, 79), true, 0, None, 703),
        ((50, 70), true, 50, Some(70), 0),
        ((50, 70), true, 49, Some(70), 703),
        ((50, 70), true, 50, Some(71), 703),
        ((50, 70), false, 0, None, 0),
    ] {
        let price = |fen: i64| Price(fen * 10_000);
        let mut terms = terms(&park, &[Permission::Pool]);
        (terms.limits.min_price, terms.limits.max_price) = (price(min), price(max));
        park.accept(ALICE, park.grant(PHONE, ALICES, terms));
        let point = PointId(1);
        let ask_limit = price(ask);
        let bid_limit = bid.map(price);
        let entries = vec![ScheduleEntry {
            weekdays: 1,
            from_quarter: 0,
            until_quarter: 96,
            enrolled,
            ask_limit,
            bid_limit,
        }];
        for action in [
            Action::SetStandingInstruction {
                point,
                enrolled,
                ask_limit,
                bid_limit,
            },
            Action::SetSchedule { point, entries },
        ] {
            assert_eq!(park.submit(PHONE, action), [code], "{min} {max} {ask}");
        }
    }
}

#[test]
fn browser_key_limits_apply_to_both_seller_and_buyer_of_a_supply_contract() {
    for (price, notice_days, seller, buyer) in [
        (Fixed(Price(600_000)), 92, 0, 0),
        (Fixed(Price(600_000)), 93, 706, 706),
        (Fixed(Price(599_999)), 2, 703, 0),
        (Fixed(Price(600_001)), 2, 0, 703),
        (TariffShare(7_499), 2, 703, 0),
        (TariffShare(7_501), 2, 0, 703),
    ] {
        let mut park = Park::billing_park().with_browsers();
        let mut terms = terms(&park, Permission::TENANT);
        (terms.limits.min_price, terms.limits.max_price) = (Price(600_000), Price(600_000));
        park.accept(CLERK, park.grant(PHONE, ALICES, terms.clone()));
        park.accept(CLERK, park.grant(OTHER, BOBS, terms));
        let offer = Action::OfferSupply(SupplyOffer {
            price,
            notice_days,
            ..offer()
        });
        assert_eq!(park.submit(PHONE, offer.clone()), [seller]);
        park.submit(ALICE, offer);
        let contract = park.ledger.state().billing.contracts().next().unwrap().id;
        assert_eq!(
            park.submit(OTHER, Action::AcceptSupply { contract }),
            [buyer]
        );
    }
}

#[test]
fn conflicting_readings_entered_by_a_clerk_freeze_no_key_under_any_rules() {
    let old = Park::founded_with(START, &[RuleSet::FinalRuns]).with_people();
    for park in [old, Park::billing_park()] {
        let mut park = park.with_browsers();
        park.elapse(1);
        let readings = [900, 901, 900].map(|wh| Reading {
            interval: START,
            register: WattHours(wh),
        });
        let action = Action::SubmitReadings(readings.into()).entered_for(MeterId(1));
        assert_eq!(park.submit(CLERK, action), [0, 305, 0]);
        let state = park.ledger.state();
        assert_eq!(
            state.readings.register(MeterId(1), START),
            Some(WattHours(900))
        );
        assert_eq!(
            [CLERK, METERS[0]].map(|seed| state.is_frozen(&key(seed).public())),
            [false; 2]
        );
        verifies(&mut park);
    }
}

#[test]
fn single_office_browser_key_can_close_a_month_within_its_limits() {
    let mut park = Park::billing_park().with_browsers();
    park.elapse(DAY + 4);
    for (meter, wh) in (1..).zip([0, 0, 30_000, 0]) {
        let reading = Reading {
            interval: START.plus(DAY - 1),
            register: WattHours(wh),
        };
        park.accept(
            CLERK,
            Action::SubmitReadings(vec![reading]).entered_for(MeterId(meter)),
        );
    }
    let next = START.plus(32 * DAY);
    let reverse = Action::ReverseUtilityBill {
        month: JULY,
        reason: "typo".into(),
    };
    park.rejects(CLERK, utility_bill(30, fen(3_001)), BrowserEventLimit);
    park.rejects(CLERK, tariff(next, 1_000_001), BrowserPriceLimit);
    park.rejects(CLERK, tariff(next, 299_999), BrowserPriceLimit);
    park.rejects(
        CLERK,
        tariff(START.plus(64 * DAY), 900_000),
        BrowserTermLimit,
    );
    park.rejects(CLERK, tariff(START, 900_000).backdate("typo"), NotAllowed);
    for action in [
        utility_bill(30, fen(240)),
        APPROVE,
        Action::WithdrawApproval { month: JULY },
        reverse.clone(),
        utility_bill(30, fen(2_400)),
        APPROVE,
        tariff(next, 900_000),
    ] {
        park.accept(CLERK, action);
    }
    park.elapse(4 * DAY + 5);
    assert_eq!(
        park.lines(2).iter().map(|(_, _, fen)| fen).sum::<i64>(),
        2_400
    );
    park.rejects(CLERK, reverse, BrowserTermLimit);
    verifies(&mut park);
}
