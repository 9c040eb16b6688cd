//! A participant's settled intervals, with what the final run made of them.

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::log::OpenBundle;
use super::market::{range, read, standings};
use super::private::{facts, participant};
use super::query::Parameters;
use super::references::movement;
use crate::index::{Found, FoundIntervals};
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{Charge, Funds, SettledLine, Standing, Statement};
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::Money;
use wattle_ordered::{Map, Set};

/// `GET /v1/statement?participant=N&from=N&to=N`.
pub(super) async fn statement(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Statement>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "from", "to"])?;
    let participant = participant(&parameters, reader)?;
    let statement = statement_of(&api, participant, range(&parameters)?);
    Ok(Json(statement.await?))
}

/// A participant's settled intervals, and what else moved his account.
pub(super) async fn statement_of(
    api: &Api,
    participant: ParticipantId,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Result<Statement, Failure> {
    let (found, standings, (open, log)) = api
        .ask(move |view| {
            let settled = view.index.settled(participant, from, to);
            let settled = (settled, view.index.cleared(from, to));
            let months = view.index.months_of(participant, from, to);
            let funds = view.index.funds(participant, from.start(), to.end());
            let tail = (view.history.open_bundle(), extent(view));
            let spot = view.ledger().state().registry.spot();
            let follows = |interval: &u64| spot.at(DeliveryInterval(*interval)).is_some();
            let estimated: Set<u64> = (from.0..=to.0).filter(follows).collect();
            let market = view.ledger().state().earlier_market(from, to);
            let standings = (standings(view, (from, to)), estimated, market);
            ((settled, months, funds), standings, tail)
        })
        .await?;
    let (standings, estimated, mut market) = standings;
    let (settled, months, moved) = found;
    let mut statement = Statement::empty(participant, from, to);
    statement.log = log;
    let leaves: Vec<u64> = settlement_leaves(settled)?.into_keys().collect();
    for (leaf, fact) in facts(api, &leaves, &open)? {
        let standing = |interval| standings.get(&interval).copied();
        market.read(&fact);
        statement.take(leaf, fact, |interval| {
            standing(interval).unwrap_or(Standing::Only)
        });
    }
    for line in &mut statement.lines {
        line.correct(&market);
        let can_change = line.standing == Standing::Provisional;
        line.is_price_estimated = can_change && estimated.contains(&line.interval.0);
    }
    (statement.credit, statement.grid_alone) = sums(&statement);
    for (leaf, fact) in facts(api, &read(months.leaves())?, &open)? {
        statement.charges.extend(Charge::of(leaf, &fact));
    }
    statement.funds = funds(api, &read(moved.places())?, &open)?;
    Ok(statement)
}

/// The leaves that settle a participant's points, and the park's leaves with the prices of
/// the same intervals.
fn settlement_leaves(
    (own, park): (Found, FoundIntervals),
) -> Result<Map<u64, DeliveryInterval>, Failure> {
    let own = read(own.places())?.into_iter();
    let mut leaves: Map<_, _> = own.map(|(at, leaf)| (leaf, DeliveryInterval(at))).collect();
    let intervals: Set<DeliveryInterval> = leaves.values().copied().collect();
    let park = read(park.places())?.into_iter();
    let park = park.filter(|(interval, _)| intervals.contains(interval));
    leaves.extend(park.map(|(interval, leaf)| (leaf, interval)));
    Ok(leaves)
}

/// Sums of the figures in force.
fn sums(statement: &Statement) -> (Money, Money) {
    let (mut credit, mut grid_alone) = (0i64, 0i64);
    for run in statement.lines.iter().filter_map(SettledLine::last) {
        credit = credit.saturating_add(run.line.credit.0);
        grid_alone = grid_alone.saturating_add(run.line.grid_alone.0);
    }
    (Money(credit), Money(grid_alone))
}

pub(super) fn funds(
    api: &Api,
    places: &[(u64, u64)],
    open: &OpenBundle,
) -> Result<Vec<Funds>, Failure> {
    let times: Map<u64, u64> = places.iter().map(|(time, leaf)| (*leaf, *time)).collect();
    let leaves: Vec<u64> = times.keys().copied().collect();
    let mut funds = Vec::new();
    for (leaf, fact) in facts(api, &leaves, open)? {
        if let Fact::FundsMoved { amount } = fact {
            funds.push(Funds {
                leaf,
                time_ms: Timestamp(times[&leaf]),
                amount,
                reference: movement(api, leaf, open)?.map(|(reference, _)| reference),
            });
        }
    }
    Ok(funds)
}
