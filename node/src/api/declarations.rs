//! The yearly figures that the park and its tenants have declared.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::Declarations;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::yearly::Purchases;
use wattle_state::State as LedgerState;

use super::Api;
use super::access::Reader;
use super::billing::scope;
use super::books::with_park_history;
use super::failure::Failure;
use super::query::Parameters;

/// All declarations, by year and by tenant. The park's are under `None`.
#[derive(Default)]
pub(super) struct DeclarationLog(BTreeMap<(u16, Option<ParticipantId>), Declarations>);

impl DeclarationLog {
    /// Reads the next entry. `state` must have reached it.
    pub(super) fn read(&mut self, entry: &Entry, state: &LedgerState) {
        if let Entry::Event { signed, outcome } = entry
            && *outcome == [0]
            && let Ok(event) = SignedEvent::parse(signed)
            && let Action::DeclareYearly {
                year,
                input,
                quantity,
                source,
            } = &event.body().action
        {
            let role = state.registry.keys().get(&event.body().author);
            let declarer = match role.map(|it| it.role) {
                Some(Role::Tenant(tenant)) => Some(tenant),
                _ => None,
            };
            let own = self.0.entry((*year, declarer)).or_default();
            own.push(*input, *quantity, source.clone());
        }
    }

    pub(super) fn purchases(&self, year: u32) -> Purchases {
        let mut purchases = Purchases::default();
        for ((_, declarer), own) in self.0.iter().filter(|(key, _)| u32::from(key.0) == year) {
            for kind in Purchases::KINDS {
                purchases.add(*declarer, kind, own.total(kind).unwrap_or(0));
            }
        }
        purchases
    }
}

/// `GET /v1/declarations`.
pub(super) async fn declarations(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Declarations>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "year"])?;
    let declarer = scope(&parameters, reader)?;
    let year = parameters.required("year")?;
    Ok(Json(of_year(&api, year, declarer).await?))
}

pub(super) async fn of_year(
    api: &Api,
    year: u16,
    declarer: Option<ParticipantId>,
) -> Result<Declarations, Failure> {
    with_park_history(api, move |history, _| {
        let own = history.declarations.0.get(&(year, declarer));
        own.cloned().unwrap_or_default()
    })
    .await
}
