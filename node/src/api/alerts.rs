//! Collects the inputs of alerts. Callers check access.

mod credit;
mod scan;

pub(super) use credit::credit_of;

use std::cmp::Reverse;
use std::sync::Arc;

use tokio::sync::{Mutex, OnceCell};
use wattle_client::api::{HELD_NOTICE, MeterNotice, MonthState, Registry};
use wattle_formats::browser::is_unowned_key;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::samples::is_daylight;
use wattle_office::plan::derive;
use wattle_office::records::{LedgerRecords, LogInputs};
use wattle_office::{Park, price_basis};
use wattle_ordered::Map;
use wattle_reports::account::Customer;
use wattle_reports::alerts::{
    Alert, Kind, OFFLINE_INTERVALS, OfflineMeter, RECENT_DAYS, Recipient,
};
use wattle_reports::checks::draft::unclosed_months;
use wattle_reports::receivables;
use wattle_state::State;
use wattle_words::date::Date;
use wattle_words::language::Language;

use super::efficiency::reminders;
use super::failure::Failure;
use super::history::indexed;
use super::months::{change_details, invoices_of};
use super::registry::{registry_of, shared_registry};
use super::{Api, draft, faults, usage};
use crate::event_loop::{self, View};

/// A meter that is read from monthly files is overdue after as long as a hand-read one.
const FILE_GRACE: u64 = 45 * DeliveryInterval::PER_DAY;

/// Each account's documents, and under `None` the park's.
#[derive(Default)]
pub(super) struct Cache(Mutex<Map<Option<ParticipantId>, Arc<Documents>>>);

struct Documents {
    /// The day and the ledger entries for which this is valid.
    version: (Date, Hash),
    recipient: Recipient,
    customer: Option<Customer>,
    recent: Vec<Alert>,
}

/// A tenant's alerts, most urgent first.
pub(super) async fn of_tenant(
    api: &Api,
    id: ParticipantId,
    language: Language,
) -> Result<Vec<Alert>, Failure> {
    draft::request(api, None).await?;
    let mut alerts = collect(api, Some(id)).await?;

    // Tonight's step comes before the documents, so that it is not folded away.
    let place = alerts.partition_point(|alert| alert.kind() < Kind::Bill);
    alerts.splice(place..place, reminders::of_tenant(api, id, language).await?);
    Ok(alerts)
}

/// Every tenant's arrears or low balance, and all offline meters. The office sees an outage of the
/// grid among the faults.
pub(super) async fn of_office(api: &Api) -> Result<Vec<Alert>, Failure> {
    draft::request(api, None).await?;
    let mut alerts = collect(api, None).await?;
    alerts.retain(|alert| alert.entry.is_none() && !alert.is_off_grid());
    Ok(alerts)
}

/// All offline meters, longest silence first.
pub(super) async fn offline_meters(api: &Api) -> Result<Vec<Alert>, Failure> {
    let notices = api.notices.all(event_loop::now(&api.clock));
    api.ask(move |view| offline(view.ledger().state(), &notices))
        .await
}

/// The notices of the meters whose site has lost the grid.
fn outages(api: &Api) -> Vec<MeterNotice> {
    let mut notices = api.notices.all(event_loop::now(&api.clock));
    notices.retain(MeterNotice::is_off_grid);
    notices
}

/// One alert for each participant with such a meter.
fn off_grid(state: &State, outages: &[MeterNotice]) -> Vec<Alert> {
    let now = DeliveryInterval::containing(state.clock().time);
    let mut owners = wattle_ordered::Set::new();
    let alerts = outages.iter().filter_map(|notice| {
        let owner = owner(state, notice.meter, now);
        let meter = OfflineMeter {
            meter: notice.meter,
            serial: serial(state, notice.meter, now),
            since: DeliveryInterval::containing(notice.since_ms),
            is_hand_read: false,
            is_held: false,
        };
        owners
            .insert(owner)
            .then(|| recipient(state, owner).off_grid(meter))
    });
    alerts.collect()
}

/// Whose point a meter measures in an interval.
pub(super) fn owner(state: &State, meter: MeterId, now: DeliveryInterval) -> Option<ParticipantId> {
    let registry = &state.registry;
    let point = registry
        .tenancy()
        .point_of(registry.meters().get(&meter)?, now);
    registry.points().get(&point).map(|point| point.participant)
}

fn serial(state: &State, meter: MeterId, now: DeliveryInterval) -> Option<String> {
    state.billing.setup(meter, now)?.asset.clone()
}

/// The meters with a key whose secret somebody holds.
fn meters_with_keys(state: &State) -> wattle_ordered::Set<MeterId> {
    let keys = state.registry.keys().iter();
    let owned = keys.filter_map(|(key, record)| match record.role {
        Role::Meter(id) if !is_unowned_key(key, id, None) => Some(id),
        _ => None,
    });
    owned.collect()
}

/// Uses ledger time, because no reading can be recorded while the ledger is stalled.
fn offline(state: &State, notices: &[MeterNotice]) -> Vec<Alert> {
    let registry = &state.registry;
    let time = state.clock().time;
    let now = DeliveryInterval::containing(time);
    let mut silent: Vec<_> = state.silent(time).collect();
    silent.sort_by_key(|it| (it.since, it.meter));
    let with_keys = meters_with_keys(state);
    let alerts = silent.into_iter().filter_map(|quiet| {
        let meter = registry.meters().get(&quiet.meter);
        // Without a key of its own, a meter has no gateway, and its files arrive once a month.
        let is_by_file = !with_keys.contains(&quiet.meter);
        if is_by_file && now < quiet.since.plus(FILE_GRACE) {
            return None;
        }
        let is_hand_read = is_by_file || state.billing.is_periodic(quiet.meter, now);
        let notice = notices.iter().find(|notice| notice.meter == quiet.meter);
        let is_held = notice.is_some_and(|notice| notice.text.contains(HELD_NOTICE));
        if !is_held && notice.is_some_and(MeterNotice::is_off_grid) {
            return None;
        }
        // An inverter may switch off at night, so only its silence in daylight counts.
        let silence = (quiet.since.0..now.0).map(DeliveryInterval);
        let mut daylight = silence.filter(|at| is_daylight(*at, registry.utc_offset_minutes()));
        let is_solar = meter.is_some_and(|it| it.kind == MeterKind::Generation);
        if is_solar
            && !is_hand_read
            && !is_held
            && daylight.nth(OFFLINE_INTERVALS as usize - 1).is_none()
        {
            return None;
        }
        let meter = OfflineMeter {
            meter: quiet.meter,
            serial: serial(state, quiet.meter, now),
            since: quiet.since,
            is_hand_read,
            is_held,
        };
        recipient(state, owner(state, quiet.meter, now)).offline(meter, now)
    });
    alerts.collect()
}

/// Tells the owners of plants that the landlord has begun to publish the park's totals.
fn publication(view: &View) -> Vec<Alert> {
    let state = view.ledger().state();
    let Some(entry) = view.index.totals_published() else {
        return Vec::new();
    };
    let since = view
        .index
        .seal_after(entry + 1)
        .unwrap_or(state.clock().time);
    let is_recent = state.clock().time < since.plus_millis(RECENT_DAYS.unsigned_abs() * 86_400_000);

    let plants = state
        .registry
        .points()
        .iter()
        .filter(|(_, it)| is_recent && it.generation_w > 0);
    let owners = wattle_ordered::Set::from_iter(plants.map(|(_, it)| it.participant));
    let from = DeliveryInterval::containing(since);
    owners
        .into_iter()
        .map(|id| recipient(state, Some(id)).publication(entry, from))
        .collect()
}

pub(super) fn recipient(state: &State, id: Option<ParticipantId>) -> Recipient {
    let name = |id| {
        state
            .registry
            .participants()
            .get(&id)
            .map(|it| it.name.clone())
    };
    Recipient {
        participant: id.map(|id| (id, name(id).unwrap_or_default())),
        utc_offset_minutes: state.registry.utc_offset_minutes(),
    }
}

/// One participant's alerts or everyone's, using the latest draft.
async fn collect(api: &Api, only: Option<ParticipantId>) -> Result<Vec<Alert>, Failure> {
    let registry = OnceCell::new();
    let outages = outages(api);
    let mut alerts = api
        .ask(move |view| off_grid(view.ledger().state(), &outages))
        .await?;
    alerts.extend(offline_meters(api).await?);
    alerts.extend(api.ask(publication).await?);
    alerts.retain(|alert| only.is_none() || alert.participant == only);
    let park = documents(api, None, &registry).await?;
    let is_own = |it: &&Alert| only.is_none() || it.participant.is_none() || it.participant == only;
    alerts.extend(park.recent.iter().filter(is_own).cloned());
    if only.is_none() {
        let unsigned = unsigned_months(api).await?.into_iter();
        alerts.extend(unsigned.map(|month| park.recipient.unsigned(month, park.version.0)));
        let changed = super::changes::items(api).await?.months;
        alerts.extend(changed.iter().map(|it| park.recipient.changed(it)));
        let faults = faults::worth_an_alert(api).await?;
        alerts.extend(
            faults
                .iter()
                .map(|it| park.recipient.fault(&it.fault, park.version.0)),
        );
    }
    let accounts = credit::accounts(api, only).await?;
    for (id, credit) in accounts.credits {
        let own = documents(api, Some(id), &registry).await?;
        alerts.extend_from_slice(&own.recent);
        // A payment that arrived during the scan is not in the credit yet.
        let is_counted =
            |account: &&Customer| account.entries.iter().all(|it| it.leaf < accounts.entries);
        if let Some(customer) = own.customer.as_ref().filter(is_counted)
            && accounts.is_known
        {
            let today = own.version.0;
            let alert = own.recipient.balance(customer, &credit, today);
            let is_unbilled = alert.is_some() && receivables::overdue(customer, today).is_empty();
            if !is_unbilled || !has_unstated_prices(api, id).await? {
                alerts.extend(alert);
            }
        }
    }
    alerts.sort_by_key(|alert| (alert.kind(), Reverse(alert.entry)));
    Ok(alerts)
}

/// Nobody is asked to top up for charges at such prices.
async fn has_unstated_prices(api: &Api, id: ParticipantId) -> Result<bool, Failure> {
    let shared = api.clone();
    api.ask(move |view| {
        let registry = shared_registry(&shared, view);
        price_basis::is_unstated(id, Park::of(view.ledger(), &registry))
    })
    .await
}

/// The months that have ended and would close without some derived actions, with their starts.
async fn unsigned_months(api: &Api) -> Result<Vec<(LocalMonth, DeliveryInterval)>, Failure> {
    let shared = api.clone();
    let find = move |view: &View| {
        let mut months = unclosed_months(view.ledger().state());
        months.retain(|it| matches!(it.state, MonthState::Open | MonthState::Waiting));
        (!months.is_empty()).then(|| (months, view.ledger().clone(), registry_of(&shared, view)))
    };
    api.read(find, |found, _| {
        let Some((months, ledger, registry)) = found else {
            return Ok(Vec::new());
        };
        let park = Park::of(&ledger, &registry);
        let derived = derive::due(park, &LedgerRecords::new(&ledger, park, LogInputs::none()));
        let first = derived.iter().filter_map(|it| it.month).min();
        let due = months
            .iter()
            .find(|it| first.is_some_and(|first| first <= it.month));
        Ok(Vec::from_iter(due.map(|it| (it.month, it.first))))
    })
    .await
}

/// Reads an account's history only after it has changed, and once a day.
async fn documents(
    api: &Api,
    id: Option<ParticipantId>,
    registry: &OnceCell<Registry>,
) -> Result<Arc<Documents>, Failure> {
    let offset = api.genesis.body().utc_offset_minutes;
    let find = move |view: &View| {
        let index = &view.index;
        let state = view.ledger().state();
        let months = |id| index.months_of(id, DeliveryInterval(0), DeliveryInterval(u64::MAX));
        (
            id.map_or_else(|| index.months(), months),
            id.map(|id| index.funds(id, Timestamp(0), Timestamp(u64::MAX))),
            recipient(state, id),
            Date::of(state.clock().time, offset),
        )
    };
    let asked = api.read(find, |(months, payments, recipient, today), _| {
        let payments = payments.map_or(Ok(Vec::new()), |found| indexed(found.leaves()))?;
        Ok((indexed(months.leaves())?, payments, recipient, today))
    });
    let (leaves, payments, recipient, today) = asked.await?;
    let version = (today, usage::mark(&[&leaves[..], &payments].concat()));
    let cached = api.alerts.0.lock().await.get(&id).cloned();
    if let Some(cached) = cached.filter(|it| it.version == version) {
        return Ok(cached);
    }
    let shared = api.clone();
    let registry = registry
        .get_or_try_init(|| api.ask(move |view| registry_of(&shared, view)))
        .await?;
    let mut recent = corrections(api, &recipient, registry, &leaves, today).await?;
    let mut customer = None;
    if let Some(id) = id {
        let mut own = Customer::new(invoices_of(api, id).await?, registry, (today, offset));
        // Only the entries are needed, and every account stays in memory.
        (own.invoices.invoices, own.invoices.account) = (Vec::new(), None);
        recent.extend(recipient.documents(&own, today));
        customer = Some(own);
    }
    let documents = Arc::new(Documents {
        version,
        recipient,
        customer,
        recent,
    });
    api.alerts.0.lock().await.insert(id, Arc::clone(&documents));
    Ok(documents)
}

async fn corrections(
    api: &Api,
    recipient: &Recipient,
    registry: &Registry,
    leaves: &[u64],
    today: Date,
) -> Result<Vec<Alert>, Failure> {
    let leaves = leaves.to_vec();
    let offset = recipient.utc_offset_minutes;
    let id = recipient.participant.as_ref().map(|(id, _)| *id);
    let recent = api.read(
        move |view| {
            (
                view.index.seals(0),
                Vec::from_iter(id.map(|id| view.index.lease_reasons(id))),
            )
        },
        move |(seals, reasons), log| {
            let is_old = |time| today.since(Date::of(time, offset)) >= RECENT_DAYS;
            let mut old = leaves.len();
            while old > 0 && !indexed(seals.after(leaves[old - 1] + 1))?.is_some_and(is_old) {
                old -= 1;
            }
            let facts = log.facts(&leaves[old..])?;
            let details = change_details(facts.iter().map(|it| &it.1), reasons, log)?;
            Ok((facts, details))
        },
    );
    let (mut facts, details) = recent.await?;

    let event_of = |fact: &Fact| match fact {
        Fact::MeteringCorrected(it) => Some(it.event),
        Fact::Billing(BillingFact::Backdated(it)) => Some(it.event),
        _ => None,
    };
    if facts.iter().any(|(_, fact)| event_of(fact).is_some()) {
        let first_entries = super::books::first_entries(api).await?;
        facts.retain(|(_, fact)| event_of(fact).is_some_and(|it| !first_entries.contains(&it)));
    }

    let all = facts
        .into_iter()
        .flat_map(|it| recipient.corrections(it, &details, registry));
    let mut alerts: Vec<Alert> = all.collect();
    alerts.dedup_by(|a, b| a.id == b.id);
    Ok(alerts)
}
