//! Lets the office and the regulator follow the ledger's entries, and a tenant those of its view.

use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use wattle_client::api::{LogPage, Registry};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::holders::Holders;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::log::LogReader;
use wattle_state::ledger::Ledger;
use wattle_words::language::{Language, within};

use super::Api;
use super::access::{authenticated_key, reader};
use super::extent::extent;
use super::failure::Failure;
use super::history::Log;
use super::query::Parameters;
use super::registry::registry_of;
use crate::event_loop::View;

/// The most requests that wait for a new entry at a time.
pub(super) const FOLLOWERS_MAX: usize = 32;
const WAIT_MAX: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(200);
const LINES_MAX: u64 = 1_000;

/// `GET /v1/log`. A request takes its key's slot and a reader's permit only after it has waited.
pub(super) async fn log(
    State(api): State<Api>,
    request: Request,
) -> Result<Json<LogPage>, Failure> {
    let (parts, _) = request.into_parts();
    let key = authenticated_key(&parts, &api)?;
    let caller = reader(&api, key).await?;
    let names = ["from", "participant", "wait_ms", "restores", "lang"];
    let parameters = Parameters::parse(parts.uri.query(), &names)?;
    let participant = parameters.optional("participant")?.map(ParticipantId);
    match participant {
        Some(id) => caller.check(id)?,
        None => caller.check_office()?,
    }

    let from: u64 = parameters.required("from")?;
    let restores: Option<u64> = parameters.optional("restores")?;
    let is_chinese = parameters
        .optional::<String>("lang")?
        .is_some_and(|it| it.starts_with("zh"));
    let language = if is_chinese {
        Language::Chinese
    } else {
        Language::English
    };

    // Tenants do not wait here, so that they cannot take the places of the office's followers.
    if let Some(wait_ms) = parameters
        .optional("wait_ms")?
        .filter(|_| participant.is_none())
    {
        await_entry(&api, from, Duration::from_millis(wait_ms).min(WAIT_MAX)).await?;
        reader(&api, key).await?.check_office()?;
    }
    api.admission.admit(&parts, key).await?;

    let page = page(&api, from, participant, language).await?;
    if restores.is_some_and(|it| it != page.restores) {
        let detail = "the park was restored, so entries that you read may be gone; start again";
        return Err(Failure::new(StatusCode::CONFLICT, "restored", detail));
    }
    Ok(Json(page))
}

async fn await_entry(api: &Api, entry: u64, wait: Duration) -> Result<(), Failure> {
    let _place = api
        .followers
        .try_acquire()
        .map_err(|_| Failure::too_many_requests())?;
    let deadline = Instant::now() + wait;
    while Instant::now() < deadline && api.ask(move |view| view.history.size() <= entry).await? {
        tokio::time::sleep(POLL).await;
    }
    Ok(())
}

/// With a participant, the page has only the entries of its view.
async fn page(
    api: &Api,
    from: u64,
    participant: Option<ParticipantId>,
    language: Language,
) -> Result<LogPage, Failure> {
    let shared = api.clone();
    let find = move |view: &View| {
        (
            view.history.size(),
            extent(view),
            view.ledger().clone(),
            registry_of(&shared, view),
        )
    };
    api.read(find, move |(size, extent, ledger, registry), log| {
        let mut page = LogPage {
            next: size.clamp(from, from.saturating_add(LINES_MAX)),
            restores: ledger.state().registry.recovery().restores().count() as u64,
            log: extent,
            ..LogPage::default()
        };
        if page.next == from {
            return Ok(page);
        }

        let entries = log.entries(&Vec::from_iter(from..page.next))?;
        let mut holders = holders(&ledger, &registry);
        // A backdated tariff concerns its payers, and only its event names the tariff.
        for entry in &entries {
            if let Entry::Derived {
                fact: Fact::Billing(BillingFact::Backdated(change)),
                ..
            } = entry
                && change.is_of_tariff()
            {
                log.entries(&[change.event])?
                    .iter()
                    .for_each(|it| holders.gather(it));
                holders.gather(entry);
            }
        }

        let mut reader = LogReader::new(
            &holders,
            ledger.genesis().body().utc_offset_minutes,
            extent.sealed,
        );
        if let Some(header) = header_of(from, log)? {
            reader.line(0, &header);
        }

        let entries = (from..).zip(entries);
        let entries = entries
            .filter(|(_, it)| participant.is_none_or(|id| holders.audience(it).includes(id)));
        page.lines = within(language, || {
            entries.map(|(index, it)| reader.line(index, &it)).collect()
        });
        Ok(page)
    })
    .await
}

/// The latest batch header up to an entry.
fn header_of(entry: u64, log: &Log) -> Result<Option<Entry>, Failure> {
    const STEP: u64 = 64;
    for last in (0..=entry).rev().step_by(STEP as usize) {
        let entries = log.entries(&Vec::from_iter(last.saturating_sub(STEP - 1)..=last))?;
        if let Some(header) = entries
            .into_iter()
            .rfind(|it| matches!(it, Entry::Batch { .. }))
        {
            return Ok(Some(header));
        }
    }
    Ok(None)
}

/// Who holds each key, point and meter, as a reader of the whole log would know.
fn holders(ledger: &Ledger, registry: &Registry) -> Holders {
    let mut holders = Holders::found(ledger.genesis());
    for (key, record) in ledger.state().registry.keys().iter() {
        holders.hold_key(*key, record.role);
    }

    let tenants = registry
        .participants
        .iter()
        .cloned()
        .map(Action::RegisterParticipant);
    let points = registry
        .points
        .iter()
        .map(|it| Action::RegisterPoint(it.point.clone()));
    let meters = registry.meters.iter().cloned().map(Action::RegisterMeter);
    let installed = registry.billing.iter().flat_map(|it| &it.meters);
    let handovers = installed.flat_map(|meter| {
        meter
            .points
            .iter()
            .map(|&(from, point)| Action::AssignMeter {
                meter: meter.meter,
                point,
                from,
            })
    });
    let ends = registry.points.iter().filter_map(|record| {
        Some(Action::EndPoint {
            point: record.point.id,
            from: record.until?,
        })
    });
    let versions = registry.leases().into_iter().flat_map(|it| &it.versions);
    let replaced = registry.leases().into_iter().flat_map(|it| &it.replaced);
    let replaced = replaced.map(|&(point, lease)| (point, DeliveryInterval(0), Some(lease)));
    let leases = versions.copied().chain(replaced);
    let leases = leases.map(|(point, from, lease)| Action::SetLease { point, from, lease });
    let landlords = registry
        .month_terms
        .iter()
        .map(|row| Action::SetMonthClose {
            from: row.from,
            terms: row.terms,
        });
    for action in tenants
        .chain(points)
        .chain(meters)
        .chain(handovers)
        .chain(ends)
        .chain(leases)
        .chain(landlords)
    {
        holders.accept(ledger.genesis().body().registrar, &action);
    }
    holders
}
