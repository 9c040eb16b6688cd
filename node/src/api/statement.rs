//! A participant's statement: settled intervals with their final adjustments.

use super::Api;
use super::access::Reader;
use super::draft::own_draft;
use super::encoding::Encoding;
use super::extent::extent;
use super::failure::Failure;
use super::history::{ENTRIES_AT_ONCE, Log, indexed};
use super::market::{range, standings};
use super::private::participant;
use super::query::Parameters;
use super::references::movement;
use crate::event_loop::View;
use crate::index::{IntervalCursor, LeafCursor};
use axum::extract::{RawQuery, State};
use axum::response::Response;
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
    encoding: Encoding,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "from", "to", "draft"])?;
    let participant = participant(&parameters, reader)?;
    let range = range(&parameters)?;
    let draft = match parameters.optional("draft")? {
        Some(true) => own_draft(&api, participant).await?.intervals,
        _ => None,
    };
    let respond = move |mut statement: Statement| {
        if let Some(draft) = draft {
            for owner in [Some(participant), None] {
                for fact in draft.facts(owner, range)? {
                    statement.take(0, fact, |_| Standing::Provisional);
                }
            }
            (statement.credit, statement.grid_alone) = sums(&statement);
        }
        let json = serde_json::to_vec(&statement).expect("a statement is valid JSON");
        drop(statement);
        Ok(encoding.respond("application/json", json))
    };
    with_statement(&api, participant, range, respond).await?
}

/// Works on a participant's settled intervals and other account transactions, under the permit.
pub(super) async fn with_statement<T: Send + 'static>(
    api: &Api,
    participant: ParticipantId,
    (from, to): (DeliveryInterval, DeliveryInterval),
    work: impl FnOnce(Statement) -> T + Send + 'static,
) -> Result<T, Failure> {
    let find = move |view: &View| {
        let index = view.index;
        let state = view.ledger().state();
        let settled = (
            index.settled(participant, from, to),
            index.cleared(from, to),
        );
        let months = index.months_of(participant, from, to);
        let funds = index.funds(participant, from.start(), to.end());
        let spot = state.registry.spot();
        let follows = |interval: &u64| spot.at(DeliveryInterval(*interval)).is_some();
        let estimated: Set<u64> = (from.0..=to.0).filter(follows).collect();
        let terms = (
            standings(view, from, to),
            estimated,
            state.earlier_market(from, to),
        );
        ((settled, months, funds), terms, extent(view))
    };
    api.read(find, move |(found, terms, extent), log| {
        let (settled, months, moved) = found;
        let (standings, estimated, mut market) = terms;
        let mut statement = Statement::empty(participant, from, to);
        statement.log = extent;
        let leaves: Vec<u64> = settlement_leaves(settled)?.into_keys().collect();
        let standing = |interval| standings.get(&interval).copied().unwrap_or(Standing::Only);
        for part in leaves.chunks(ENTRIES_AT_ONCE) {
            for (leaf, fact) in log.facts(part)? {
                market.read(&fact);
                statement.take(leaf, fact, standing);
            }
        }
        for line in &mut statement.lines {
            line.correct(&market);
            let can_change = line.standing == Standing::Provisional;
            line.is_price_estimated = can_change && estimated.contains(&line.interval.0);
        }
        (statement.credit, statement.grid_alone) = sums(&statement);
        for (leaf, fact) in log.facts(&indexed(months.leaves())?)? {
            statement.charges.extend(Charge::of(leaf, &fact));
        }
        statement.funds = funds(log, &indexed(moved.places())?)?;
        Ok(work(statement))
    })
    .await
}

/// The leaves that settle a participant's points, and the park's leaves with the prices of
/// the same intervals.
fn settlement_leaves(
    (own, park): (LeafCursor, IntervalCursor),
) -> Result<Map<u64, DeliveryInterval>, Failure> {
    let own = indexed(own.places())?.into_iter();
    let mut leaves: Map<_, _> = own.map(|(at, leaf)| (leaf, DeliveryInterval(at))).collect();
    let intervals: Set<DeliveryInterval> = leaves.values().copied().collect();
    let park = indexed(park.places())?.into_iter();
    let park = park.filter(|(interval, _)| intervals.contains(interval));
    leaves.extend(park.map(|(interval, leaf)| (leaf, interval)));
    Ok(leaves)
}

/// The total credit and grid-only baseline, from each line's latest settlement.
fn sums(statement: &Statement) -> (Money, Money) {
    let mut credit = 0i64;
    let mut grid_alone = 0i64;
    for run in statement.lines.iter().filter_map(SettledLine::last) {
        credit = credit.saturating_add(run.line.credit.0);
        grid_alone = grid_alone.saturating_add(run.line.grid_alone.0);
    }
    (Money(credit), Money(grid_alone))
}

pub(super) fn funds(log: &Log, places: &[(u64, u64)]) -> Result<Vec<Funds>, Failure> {
    let times: Map<u64, u64> = places.iter().map(|(time, leaf)| (*leaf, *time)).collect();
    let leaves: Vec<u64> = times.keys().copied().collect();
    let mut funds = Vec::new();
    for (leaf, fact) in log.facts(&leaves)? {
        if let Fact::FundsMoved { amount } = fact {
            funds.push(Funds {
                leaf,
                time_ms: Timestamp(times[&leaf]),
                amount,
                reference: movement(log, leaf)?.map(|(reference, _)| reference),
            });
        }
    }
    Ok(funds)
}
