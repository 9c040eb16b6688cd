//! Deprecated planners, whose plans include the doubts that the review now raises.

use wattle_checks::price::PoolHistory;
use wattle_client::api::BillingStatus;
use wattle_formats::bill::Note;
use wattle_formats::event::{Action, OrderChange, OrderItem};
use wattle_formats::supply::SupplyOffer;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_reports::account::Customer;

use super::contract::{self, OfferRequest};
use super::correction::Correction;
use super::meter_change::{self, MeterChange};
use super::order::{self, Execution, Trader};
use super::payment::{self, PaymentRequest};
use super::reading::{self, ReadingRequest};
use super::utility_bill::{self, UtilityBillRequest};
use super::{Plan, Refusal, note, payout};
use crate::review::{examine, trading};
use crate::{FetchedRecords, Park, Records};

fn examined(mut plan: Plan, park: Park<'_>, records: &dyn Records) -> Result<Plan, Refusal> {
    examine(&mut plan, park, records)?;
    Ok(plan)
}

/// The examination refuses only a repeated payment.
fn without_payments(plan: Plan, park: Park<'_>, records: &dyn Records) -> Plan {
    examined(plan, park, records).expect("the plan has no payment")
}

/// Plans a reading. A new one is the meter's own action.
#[deprecated(since = "0.4.0", note = "use `reading::enter` and `review::review`")]
pub fn reading_plan(
    request: &ReadingRequest,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let mut plan = examined(reading::enter(request, park, records)?, park, records)?;
    let own = |action: Action| action.as_submitted().map_or(action, |(_, own)| own);
    plan.actions = plan.actions.into_iter().map(own).collect();
    Ok(plan)
}

/// The preview and doubts of a reading that a correction will enter.
#[deprecated(since = "0.4.0", note = "use `reading::preview` and `review::review`")]
pub fn reading_review(request: &ReadingRequest, park: Park<'_>, records: &dyn Records) -> Plan {
    let mut plan = reading::preview(request, park);
    if let Some(register) = request.register {
        let correction = Correction::of_reading(request.meter, request.read(register), park);
        plan.corrected_inputs = correction
            .review_only_plan("", park)
            .map_or_else(|_| Vec::new(), |it| it.corrected_inputs);
    }
    without_payments(plan, park, records)
}

/// Plans a deposit. Without the payer's account, it cannot be compared with bills and payments.
#[deprecated(since = "0.4.0", note = "use `payment::receive` and `review::review`")]
pub fn deposit(
    request: &PaymentRequest,
    payer: Option<&Customer>,
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let records = FetchedRecords::of_customers(payer.map_or(&[], std::slice::from_ref));
    examined(payment::receive(request, park)?, park, &records)
}

/// Plans a payout to a participant.
#[deprecated(since = "0.4.0", note = "use `payout::pay` and `review::review`")]
pub fn payout_plan(request: &PaymentRequest, park: Park<'_>) -> Result<Plan, Refusal> {
    examined(
        payout::pay(request, park)?,
        park,
        &FetchedRecords::default(),
    )
}

/// Plans a proposal, and returns its terms for the preview.
#[deprecated(since = "0.4.0", note = "use `contract::propose` and `review::review`")]
pub fn offer(request: &OfferRequest) -> Result<(SupplyOffer, Plan), Refusal> {
    let (offer, mut plan) = contract::propose(request)?;
    plan.doubts.extend(trading::contract_doubt(offer.price));
    Ok((offer, plan))
}

/// Plans the old device's reading, the replacement, and the new device's reading.
#[deprecated(
    since = "0.4.0",
    note = "use `meter_change::replace` and `review::review`"
)]
pub fn meter_change_plan(
    change: &MeterChange,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    examined(meter_change::replace(change, park, records)?, park, records)
}

/// Plans the treasurer's signature on new notes. `customers` includes those whom they concern.
#[deprecated(since = "0.4.0", note = "use `note::submit` and `review::review`")]
pub fn issue(
    notes: &[Note],
    standing: &[&Note],
    customers: &[Customer],
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let mut plan = note::review(notes, customers, park);
    plan.append(note::submit(notes)?);
    plan.doubts.extend(note::repetition(notes.iter(), standing));
    Ok(plan)
}

/// Plans a utility bill.
#[deprecated(
    since = "0.4.0",
    note = "use `utility_bill::record` and `review::review`"
)]
pub fn utility_bill_plan(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Plan {
    let mut plan = utility_bill::record(request, status, park, records);
    plan.append(utility_bill::compare(request, status, park, records));
    plan
}

/// Plans independent orders.
#[deprecated(since = "0.4.0", note = "use `order::submit` and `review::review`")]
pub fn place(
    items: &[OrderItem],
    execution: Execution,
    trader: Trader<'_>,
    park: Park<'_>,
) -> Plan {
    let plan = order::submit(items, execution, trader, park);
    without_payments(plan, park, &FetchedRecords::default())
}

/// Plans new quantities and limits.
#[deprecated(since = "0.4.0", note = "use `order::amend` and `review::review`")]
pub fn change(changes: Vec<OrderChange>, trader: Trader<'_>, park: Park<'_>) -> Plan {
    let records = FetchedRecords::of_orders(trader.funds.map_or(&[], |(open, _)| open));
    without_payments(order::amend(changes, trader, park), park, &records)
}

/// Plans an all-or-none block order.
#[deprecated(
    since = "0.4.0",
    note = "use `order::submit_block` and `review::review`"
)]
pub fn block(point: PointId, legs: &[Leg], limit: Money, park: Park<'_>) -> Result<Plan, Refusal> {
    let mut plan = order::submit_block(point, legs, (limit, None), park)?;
    plan.obstacle = None;
    examined(plan, park, &FetchedRecords::default())
}

/// The pool price that the ratings suggest, or the point's own alternative at the grid.
#[deprecated(note = "ignores the pool's recent prices; use `order::pool_limit`")]
pub fn suggested_limit(
    point: PointId,
    at: DeliveryInterval,
    side: Side,
    park: Park<'_>,
) -> Option<Price> {
    order::pool_limit(point, at, side, &PoolHistory::default(), park)
}

/// What is still to be signed, after a change to the registry `before`.
#[deprecated(
    since = "0.10.0",
    note = "use `derive::due`; `review::review` completes a plan that replaces a tariff"
)]
pub fn missing(
    park: Park<'_>,
    records: &dyn crate::Records,
    before: Option<&wattle_client::api::Registry>,
) -> Vec<super::derive::Derived> {
    super::derive::due_since(before, park, records)
}
