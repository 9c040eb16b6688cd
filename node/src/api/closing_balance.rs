//! The balance with which a statement closes, from monthly sums instead of every later interval.

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{ClosingBalance, Standing};
use wattle_formats::books::{Booking, ChargeKind, movements};
use wattle_formats::derived::Fact;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Money;
use wattle_state::State as LedgerState;
use wattle_state::journal::AccountId;

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::history::{ENTRIES_AT_ONCE, indexed};
use super::private::participant;
use super::query::Parameters;
use crate::event_loop::View;

const NEVER: DeliveryInterval = DeliveryInterval(u64::MAX);

/// `GET /v1/closing-balance?participant=N&interval=N`.
pub(super) async fn closing_balance(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<ClosingBalance>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "interval"])?;
    let id = participant(&parameters, reader)?;
    let last = DeliveryInterval(parameters.required("interval")?);
    let offset = api.genesis.body().utc_offset_minutes;
    let find = move |view: &View| {
        let index = view.index;
        let state = view.ledger().state();
        let now = DeliveryInterval::containing(state.clock().time);
        let next = last.min(now).next();
        let summed = first_summed(state, next);
        let is_summed = |month| summed.is_some_and(|at| LocalMonth::of(at, offset) <= month);
        let open = state.months.accounts();
        let open = open.filter(|((month, owner), _)| *owner == id && is_summed(*month));
        let open: i128 = open.flat_map(|(_, account)| account.postings).sum();
        let balance = state.accounts.get(AccountId::Participant(id)).balance;
        let summed = summed.unwrap_or(NEVER);
        let cursors = [
            index.settled(id, next, summed.minus(1)),
            index.months_of(id, next, NEVER),
            index.funds(id, next.start(), Timestamp(u64::MAX)),
        ];
        (i128::from(balance.0) - open, summed, cursors, extent(view))
    };
    api.read(find, |(mut balance, summed, cursors, extent), log| {
        for cursor in cursors {
            for part in indexed(cursor.places())?.chunks(ENTRIES_AT_ONCE) {
                let leaves: Vec<u64> = part.iter().map(|(_, leaf)| *leaf).collect();
                for ((at, _), (_, fact)) in part.iter().zip(log.facts(&leaves)?) {
                    balance -= posted_amount(&fact, *at >= summed.0);
                }
            }
        }
        let mut closing = ClosingBalance::default();
        (closing.balance, closing.log) = (Money(wattle_formats::books::narrow(balance)), extent);
        Ok(Json(closing))
    })
    .await
}

/// The start of the first whole month, from an interval on, whose settlements the ledger sums.
fn first_summed(state: &LedgerState, from: DeliveryInterval) -> Option<DeliveryInterval> {
    let offset = state.registry.utc_offset_minutes();
    let start = |at: DeliveryInterval| at.minus(1).last_of_month(offset).next();
    let first = start(from.max(state.months.from()?.min(state.clock().next_gate)));
    std::iter::successors(Some(first), |at| Some(start(at.next())))
        .take_while(|at| *at < state.clock().next_gate)
        .find(|at| state.standing(*at) != Standing::Only)
}

/// What a fact has posted. In a summed month, the invoice stands for all settlements and true-ups.
fn posted_amount(fact: &Fact, is_summed: bool) -> i128 {
    let wide = |amount: Money| i128::from(amount.0);
    let charges = movements(fact).filter(|(kind, _)| !is_summed || *kind != ChargeKind::Repaid);
    let postings = match (fact, Booking::of(fact)) {
        (Fact::FundsMoved { amount }, _) => return wide(*amount),
        (Fact::MonthInvoiced { postings, .. }, _) if is_summed => &postings[..],
        (_, Booking::Point(run)) => run.postings,
        _ => &[],
    };
    let amounts = postings.iter().map(|(_, amount)| *amount);
    amounts.chain(charges.map(|(_, it)| it)).map(wide).sum()
}
