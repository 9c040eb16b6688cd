//! Each mistake raises its doubt through every action that can carry it, and the right value none.

use wattle_formats::event::{Action, OrderItem, OrderWithMinimum, Reading, ScheduleEntry};
use wattle_formats::metering::{BillingRead, Revision};
use wattle_office::plan::DoubtKind;

use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_office::Records;
use wattle_office::plan::correction::{Correction, Input};
use wattle_office::plan::payment::{self, PaymentRequest, Replacement};
use wattle_office::plan::prices::Prices;
use wattle_office::plan::{DoubtCode, payout};
use wattle_office::review::Reviewed;
use wattle_office::values::ratio;

use super::office::{MILL_METER, Office, SHOP, SHOP_METER, at, price, uniform, yuan};

/// Requires the doubt from every carrier of the wrong value, and no doubt for the right one.
#[track_caller]
pub(crate) fn check<T: Copy + std::fmt::Debug>(
    code: DoubtCode,
    [wrong, right]: [T; 2],
    carriers: impl Fn(T) -> Vec<Reviewed>,
) {
    for (value, expected) in [(wrong, true), (right, false)] {
        for reviewed in carriers(value) {
            let is_raised = reviewed.doubts().iter().any(|it| it.code == code);
            assert_eq!(
                is_raised,
                expected,
                "{code:?} for {value:?}: {:?}",
                reviewed.doubts()
            );
        }
    }
}

#[test]
fn tenfold_register_reading_raises_a_warning() {
    let unread = Office::before_readings();
    let read = Office::new();
    let unread = unread.desk();
    let read = read.desk();
    let meter = SHOP_METER;
    let time = at("2026-12-01");
    let reason = || "typo".to_owned();
    check(DoubtCode::UseJump, [61_000, 6_200], |kwh| {
        let interval = time.minus(1);
        let register = WattHours(i64::from(kwh) * 1_000);
        let total = Reading { interval, register };
        let bands = None;
        let value = BillingRead {
            interval,
            register,
            bands,
        };
        let ratio = ratio("2").unwrap();
        let revision = |registers, reads| Revision {
            meter,
            first: interval,
            last: interval,
            registers,
            reads,
            energies: Vec::new(),
            reason: reason(),
        };
        let last = register;
        let start = WattHours::ZERO;
        vec![
            unread.action(Action::SubmitReadings(vec![total]).entered_for(meter)),
            unread.action(Action::SubmitBillingReads(vec![value]).entered_for(meter)),
            unread.action(Action::ResetRegister {
                meter,
                interval: time,
                last,
                start,
            }),
            unread.action(Action::SetRatio {
                meter,
                from: time,
                register,
                ratio,
            }),
            unread.task(&format!(
                "form=replacement&meter=3&at=2026-12-01T00:00&last={kwh}&start=0&ratio=1"
            )),
            unread.sheet("2026-12-01", [671, 7_100, kwh]),
            read.action(Action::CorrectReading {
                meter,
                interval,
                register,
                reason: reason(),
            }),
            read.action(Action::ReviseReadings(revision(vec![total], Vec::new()))),
            read.action(Action::ReviseReadings(revision(Vec::new(), vec![value]))),
            read.correction(&Correction::of_reading(meter, value, read.park()))
                .1,
        ]
    });
}

#[test]
fn tenfold_transformer_ratio_raises_a_warning() {
    let office = Office::new();
    let desk = office.desk();
    check(DoubtCode::RatioJump, ["100", "20"], |text| {
        let meter = MILL_METER;
        let ratio = ratio(text).unwrap();
        let from = at("2026-12-01");
        let register = WattHours(7_100_000);
        let mut corrected = Correction::new(at("2026-10-01"), None, Input::Ratio { meter, ratio });
        corrected.keeps_demand = true;
        vec![
            desk.action(Action::SetRatio {
                meter,
                from,
                register,
                ratio,
            }),
            desk.task(&format!(
                "form=ratio&meter=2&ratio={text}&from=2026-11-01&reason=typo"
            )),
            desk.task(&format!(
                "form=replacement&meter=2&at=2026-12-01T12:00&last=7150&start=0&ratio={text}"
            )),
            desk.correction(&corrected).1,
        ]
    });
}

#[test]
fn price_entered_in_fen_instead_of_yuan_raises_a_warning() {
    check_price(["85", "0.85"]);
}

#[test]
fn price_ten_times_too_low_raises_a_warning() {
    check_price(["0.08", "0.60"]);
}

fn check_price(wrong_and_right: [&str; 2]) {
    let office = Office::new();
    let desk = office.desk();
    check(DoubtCode::ImplausiblePrice, wrong_and_right, |text| {
        let Prices::Tariff(id, tariff) = uniform(text) else {
            unreachable!()
        };
        let lease =
            |month| format!("form=lease&point=2&month={month}&fixed-price={text}&reason=typo");
        vec![
            desk.action(uniform(text).action(at("2027-01-01"))),
            desk.action(uniform(text).action(at("2026-11-01")).backdate("typo")),
            desk.correction(&Correction::new(
                at("2026-10-01"),
                None,
                Input::Tariff(id, tariff),
            ))
            .1,
            desk.task(&lease("2027-01")),
            desk.task(&lease("2026-11")),
            desk.task(&lease("2026-10")),
        ]
    });
}

#[test]
fn uplift_above_the_limit_raises_a_warning() {
    let office = Office::new();
    let desk = office.desk();
    check(DoubtCode::UpliftAboveLimit, [11, 10], |percent| {
        let from = at("2027-01-01");
        let billing = desk.park().registry.billing.as_ref();
        let mut terms = billing.unwrap().terms_at(from);
        terms.loss_bp = percent * 100;
        let lease =
            |month, term| format!("form=lease&point=2&month={month}&{term}={percent}&reason=typo");
        vec![
            desk.action(Action::SetBillingTerms { from, terms }),
            desk.task(&lease("2027-01", "loss-uplift")),
            desk.task(&lease("2026-10", "loss-uplift")),
            desk.task(&lease("2027-01", "average-uplift")),
        ]
    });
}

/// A new payment, and the correction of one of 1,000 CNY to the same values.
fn payments(amount: &str, date: &str) -> Vec<Reviewed> {
    let mut office = Office::new();
    let new = office.desk().payment(&format!(
        "participant=2&amount={amount}&date={date}&reference=R-2"
    ));
    office.sign(
        &office
            .desk()
            .payment("participant=2&amount=1000&date=2026-11-30&reference=R-1"),
    );
    let desk = office.desk();
    let mut change = Replacement::default();
    (change.amount, change.date) = (Some(yuan(amount)), Some(date.parse().unwrap()));
    let entry = desk
        .records()
        .customer(SHOP)
        .unwrap()
        .payments()
        .next()
        .unwrap()
        .leaf;
    let plan = payment::correction(entry, Some(change), &desk.customers, desk.park());
    vec![new, desk.review(plan.unwrap())]
}

#[test]
fn payment_dated_in_the_wrong_year_raises_a_warning() {
    check(
        DoubtCode::OldPayment,
        ["2025-11-30", "2025-12-03"],
        |date| {
            let office = Office::new();
            let mut all = payments("2480", date);
            let desk = office.desk();
            let mut request = PaymentRequest::new(SHOP, yuan("5"), "P-1");
            request.date = Some(date.parse().unwrap());
            all.push(desk.review(payout::pay(&request, desk.park()).unwrap()));
            all
        },
    );
}

#[test]
fn payment_well_above_the_debt_and_the_draft_raises_a_warning() {
    for wrong in ["24800", "20000"] {
        check(DoubtCode::PaymentAboveDebt, [wrong, "4000"], |amount| {
            payments(amount, "2026-12-01")
        });
    }
}

#[test]
fn typed_payment_stops_only_if_it_is_well_above_the_debt() {
    for (amount, stops) in [("24800", true), ("20000", true), ("2480", false)] {
        for reviewed in payments(amount, "2026-12-01") {
            let is_stopped = reviewed
                .doubts()
                .iter()
                .any(|doubt| doubt.kind == DoubtKind::Mistake);
            assert_eq!(is_stopped, stops, "{amount}");
        }
    }
}

/// An order of 10 kWh in each form that has its own action.
fn orders(side: Side, limit: &str) -> Vec<Reviewed> {
    let point = PointId(2);
    let interval: DeliveryInterval = at("2026-12-04T10:00");
    let quantity = WattHours(10_000);
    let limit = price(limit);
    let order = OrderItem {
        point,
        interval,
        side,
        quantity,
        limit,
    };
    let items = vec![OrderWithMinimum {
        order,
        minimum: quantity,
    }];
    let legs = vec![Leg {
        interval,
        side,
        quantity,
    }];
    let total = limit.0 * quantity.0;
    let limit = Money(if side == Side::Buy { -total } else { total });
    let office = Office::new();
    let desk = office.desk();
    vec![
        desk.action(Action::PlaceOrders(vec![order])),
        desk.action(Action::PlaceOrdersWith(items.clone())),
        desk.action(Action::PlaceImmediate(items)),
        desk.action(Action::PlaceBundle { point, legs, limit }),
    ]
}

#[test]
fn bid_entered_in_fen_instead_of_yuan_raises_a_warning() {
    check(DoubtCode::BidTooHigh, ["55", "0.95"], |limit| {
        orders(Side::Buy, limit)
    });
}

#[test]
fn offer_price_ten_times_too_low_raises_a_warning() {
    check(DoubtCode::OfferTooLow, ["0.045", "0.35"], |limit| {
        orders(Side::Sell, limit)
    });
}

#[test]
fn pool_price_limit_ten_times_too_high_raises_a_warning() {
    let office = Office::new();
    let desk = office.desk();
    check(DoubtCode::PoolLimitTooHigh, ["4.5", "0.95"], |text| {
        let point = PointId(2);
        let enrolled = true;
        let limits = [(price(text), None), (price("0"), Some(price(text)))];
        let actions = limits.into_iter().flat_map(|(ask_limit, bid_limit)| {
            let entry = ScheduleEntry {
                weekdays: 0b1_1111,
                from_quarter: 32,
                until_quarter: 72,
                enrolled,
                ask_limit,
                bid_limit,
            };
            [
                Action::SetStandingInstruction {
                    point,
                    enrolled,
                    ask_limit,
                    bid_limit,
                },
                Action::SetSchedule {
                    point,
                    entries: vec![entry],
                },
            ]
        });
        actions.map(|it| desk.action(it)).collect()
    });
}
