//! Closed months: a participant's invoices, and what the park paid and collected in each.

use super::Api;
use super::access::Reader;
use super::contributors::{Total, public_months};
use super::extent::extent;
use super::failure::Failure;
use super::history::{Log, indexed};
use super::private::participant;
use super::query::Parameters;
use super::reconciliation;
use super::registry::shared_registry;
use super::statement::funds;
use crate::event_loop::View;
use crate::index::{LeafCursor, Seals};
use axum::Json;
use axum::extract::{RawQuery, State};
use std::collections::BTreeMap;
use wattle_client::api::{AccountHistory, ClosedMonth, InDefault, Invoices, Months, MonthsReport};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::Money;
use wattle_ordered::Map;
use wattle_reports::changes::ChangeDetails;
use wattle_state::journal::AccountId;

/// `GET /v1/invoices?participant=N`.
pub(super) async fn invoices(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Invoices>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant"])?;
    let participant = participant(&parameters, reader)?;
    Ok(Json(invoices_of(&api, participant).await?))
}

/// All invoices of a participant.
pub(super) async fn invoices_of(
    api: &Api,
    participant: ParticipantId,
) -> Result<Invoices, Failure> {
    Ok(accounts(api, vec![participant]).await?.remove(0))
}

/// The invoices of several participants at one ledger position. Each log file is read once.
pub(super) async fn accounts(api: &Api, ids: Vec<ParticipantId>) -> Result<Vec<Invoices>, Failure> {
    let shared = api.clone();
    let find = move |view: &View| {
        let index = &view.index;
        let records = |id: &ParticipantId| [index.lease_reasons(*id), index.bill_details(*id)];
        let reasons: Vec<_> = ids.iter().flat_map(records).collect();
        let ever = |id| index.months_of(id, DeliveryInterval(0), DeliveryInterval(u64::MAX));
        let own = |id| {
            (
                id,
                balances(view, id),
                ever(id),
                index.funds(id, Timestamp(0), Timestamp(u64::MAX)),
            )
        };
        let all: Vec<_> = ids.into_iter().map(own).collect();
        let landlord = all
            .first()
            .and_then(|(_, account, ..)| account.landlord)
            .map(ever);
        let times = (index.seals(0), view.ledger().state().clock().time);
        let changes = (reasons, index.changes(), shared_registry(&shared, view));
        (all, landlord, index.months(), times, changes)
    };
    let offset = api.genesis.body().utc_offset_minutes;
    api.read(
        find,
        move |(all, landlord, park, times, (reasons, inputs, registry)), log| {
            let park = indexed(park.leaves())?;
            let landlord = landlord
                .map(|found| indexed(found.leaves()))
                .transpose()?
                .unwrap_or_default();
            let mut leaves = [&park[..], &landlord].concat();
            let mut payments = Vec::new();
            let mut accounts = Vec::new();
            for (id, account, own, paid) in all {
                let own = indexed(own.leaves())?;
                let paid = indexed(paid.places())?;
                leaves.extend(&own);
                payments.extend(&paid);
                accounts.push((id, account, own, paid));
            }
            leaves.sort_unstable();
            leaves.dedup();
            let facts: BTreeMap<_, _> = log.facts(&leaves)?.into_iter().collect();
            let mut changes = change_details(facts.values(), reasons, log)?;
            let events = replacement_events(&facts, inputs)?;
            for (index, entry) in events.iter().zip(log.entries(&events)?) {
                changes.read(*index, &entry);
            }
            let mut funds: BTreeMap<_, _> = funds(log, &payments)?
                .into_iter()
                .map(|it| (it.leaf, it))
                .collect();
            let select = |mut leaves: Vec<u64>| -> Vec<_> {
                leaves.sort_unstable();
                leaves
                    .iter()
                    .filter_map(|leaf| Some((*leaf, facts.get(leaf)?.clone())))
                    .collect()
            };
            let landlord = select(landlord);
            let all = accounts.into_iter().map(|(id, mut account, own, paid)| {
                let own = select([&own[..], &park].concat());
                account.payments = paid
                    .iter()
                    .filter_map(|(_, leaf)| funds.remove(leaf))
                    .collect();
                account.payments.sort_by_key(|it| it.leaf);
                account.add_documents(&own, &landlord);
                account.add_contacts(changes.contacts(id));
                let mut all = Invoices {
                    account: Some(account),
                    log: registry.log,
                    ..Invoices::of(id, &own, offset)
                };
                changes.personalize(&mut all.backdated, id, &registry);
                changes.complete(&mut all.invoices);
                with_entry_dates(all, &times)
            });
            all.collect()
        },
    )
    .await
}

/// The office's events around each restart of a register. A replacement is signed between the
/// readings of the old and the new device.
fn replacement_events(
    facts: &BTreeMap<u64, Fact>,
    inputs: impl IntoIterator<Item = LeafCursor>,
) -> Result<Vec<u64>, Failure> {
    const NEIGHBORS: usize = 8;

    let restarts = facts
        .iter()
        .filter(|it| matches!(it.1, Fact::RegisterRestarted { .. }));
    let restarts = Vec::from_iter(restarts.map(|it| *it.0));
    let mut events = Vec::new();
    for found in inputs.into_iter().filter(|_| !restarts.is_empty()) {
        let all = indexed(found.leaves())?;
        for restart in &restarts {
            let place = all.partition_point(|it| it < restart);
            events.extend(
                all.iter()
                    .skip(place.saturating_sub(NEIGHBORS))
                    .take(2 * NEIGHBORS),
            );
        }
    }

    events.sort_unstable();
    events.dedup();
    Ok(events)
}

/// Reads the events behind the backdated tariffs among some facts, and some reasons for leases.
pub(super) fn change_details<'a>(
    facts: impl Iterator<Item = &'a Fact>,
    reasons: Vec<LeafCursor>,
    log: &Log,
) -> Result<ChangeDetails, Failure> {
    let tariffs = facts.filter_map(|fact| match fact {
        Fact::Billing(BillingFact::Backdated(it)) if it.is_of_tariff() => Some(it.event),
        _ => None,
    });
    let mut events = Vec::from_iter(tariffs);
    let mut details = ChangeDetails::default();
    for found in reasons {
        events.extend(indexed(found.leaves())?);
    }
    events.sort_unstable();
    events.dedup();
    for (index, entry) in events.iter().zip(log.entries(&events)?) {
        details.read(*index, &entry);
    }
    Ok(details)
}

/// An entry is dated by the next seal, or by the latest batch until there is one.
fn with_entry_dates(
    mut all: Invoices,
    (seals, latest): &(Seals, Timestamp),
) -> Result<Invoices, Failure> {
    let time = |leaf: u64| indexed(seals.after(leaf + 1)).map(|time| time.unwrap_or(*latest));
    for invoice in &mut all.invoices {
        invoice.closed_ms = Some(time(invoice.leaf)?);
    }
    for (at, charge) in all.account.iter_mut().flat_map(|it| &mut it.adjustments) {
        *at = time(charge.leaf)?;
    }
    Ok(all)
}

fn balances(view: &View, participant: ParticipantId) -> AccountHistory {
    let state = view.ledger().state();
    let open = state
        .months
        .accounts()
        .filter(|((_, id), _)| *id == participant);
    let open: i128 = open.flat_map(|(_, month)| month.postings).sum();
    AccountHistory {
        balance: state
            .accounts
            .get(AccountId::Participant(participant))
            .balance,
        open_months: Money(open.try_into().unwrap_or_default()),
        landlord: state
            .months
            .terms()
            .next_back()
            .map(|(_, terms)| terms.residue_owner),
        ..AccountHistory::default()
    }
}

/// `GET /v1/months`. A tenant gets only the months whose totals reveal no neighbor, and only its
/// own default.
pub(super) async fn months(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<MonthsReport>, Failure> {
    reader.check_member()?;
    Parameters::parse(query.as_deref(), &[])?;
    let mut closed = closed_months(&api, reader).await?;
    if reader == Reader::Office {
        return Ok(Json(MonthsReport::new(
            closed,
            reconciliation::totals(&api).await?,
        )));
    }

    let public = public_months(&api, Total::OF_CLOSE).await?;
    closed.months.retain(|it| public.contains(&it.month));
    // The notes of a month would reveal a neighbor's corrections.
    Ok(Json(MonthsReport::new(closed, Vec::new())))
}

/// The months as they were closed.
pub(super) async fn closed_months(api: &Api, reader: Reader) -> Result<Months, Failure> {
    let find = move |view: &View| {
        let state = view.ledger().state();
        // These balances move with every interval's settlement.
        let balance =
            |account| (reader == Reader::Office).then(|| state.accounts.get(account).balance);
        let defaulters = state.months.defaulters();
        let months = Months {
            months: Vec::new(),
            in_default: defaulters
                .filter(|(participant, _)| reader.check(**participant).is_ok())
                .map(|(participant, since_ms)| InDefault {
                    participant: *participant,
                    since_ms: *since_ms,
                })
                .collect(),
            grid: balance(AccountId::Grid),
            balancing: balance(AccountId::Balancing),
            fees: balance(AccountId::Fees),
            residue: balance(AccountId::Residue),
            log: extent(view),
        };
        let lines = state.months.grid().lines();
        let exports: Map<_, _> = lines
            .map(|(month, lines)| (*month, lines.exports))
            .collect();
        (months, exports, view.index.months())
    };
    api.read(find, |(mut months, exports, found), log| {
        for (leaf, fact) in log.facts(&indexed(found.leaves())?)? {
            ClosedMonth::take(&mut months.months, leaf, &fact);
        }
        for closed in &mut months.months {
            closed.exports = exports.get(&closed.month).copied();
        }
        Ok(months)
    })
    .await
}
