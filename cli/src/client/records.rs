//! Answers the planners' questions by asking a node.

use std::cell::RefCell;

use tr::tr;
use wattle_client::api::{ClosedMonth, DraftMonth, MeterRegisters, Registry};
use wattle_client::{Client, ClientError};
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::metering::MeteringChange;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_office::{Period, Records};
use wattle_reports::account::Customer;

use crate::client::accounts;
use crate::client::failure::{Exit, Failure};
use crate::client::park::{Park, parts};

/// Explains a route that the node does not have yet.
pub(crate) fn served<T>(response: Result<T, ClientError>) -> Result<T, Failure> {
    match response {
        Err(ClientError::Problem(problem)) if problem.status == 404 => Err(Failure::new(
            Exit::Failure,
            tr!("the node is too old for this command"),
            tr!("ask the operator to upgrade wattled"),
        )),
        other => Ok(other?),
    }
}

/// Runs a planner with the data that a key may read. A failed request fails the whole plan, so
/// that no check is skipped unnoticed.
pub(crate) fn with_records<T>(
    (park, registry): (&Park<'_>, &Registry),
    key: &SigningKey,
    plan: impl FnOnce(&mut dyn Records) -> T,
) -> Result<T, Failure> {
    with_client((park, registry), &park.private_client(key.clone())?, plan)
}

/// The same with a client that has the key's credentials.
pub(crate) fn with_client<T>(
    (park, registry): (&Park<'_>, &Registry),
    client: &Client,
    plan: impl FnOnce(&mut dyn Records) -> T,
) -> Result<T, Failure> {
    let failure = RefCell::new(None);
    let mut records = NodeRecords {
        park,
        registry,
        client,
        failure,
    };
    let planned = plan(&mut records);
    records
        .failure
        .into_inner()
        .map_or(Ok(planned), |error| Err(error.into()))
}

/// `None` if the key may not read it, or if the node does not have it. The ledger then explains
/// what is wrong with the action.
pub(crate) fn if_available<T>(result: Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    match result {
        Err(ClientError::Problem(problem)) if matches!(problem.status, 401 | 403 | 404) => Ok(None),
        other => other.map(Some),
    }
}

/// A meter's values in a period of any length.
pub(crate) fn registers(
    client: &Client,
    meter: MeterId,
    period: Period,
) -> Result<MeterRegisters, ClientError> {
    parts(period, |from, to| client.registers(meter, from, to), join)
}

fn join(all: &mut MeterRegisters, next: MeterRegisters) {
    all.registers.extend(next.registers);
    all.segments.extend(next.segments);
    all.segments
        .dedup_by_key(|it| (it.last, it.start, it.numerator, it.denominator));
    if let (Some(all), Some(next)) = (&mut all.billing, next.billing) {
        all.reads.extend(next.reads);
        all.energies.extend(next.energies);
    }
}

struct NodeRecords<'a> {
    park: &'a Park<'a>,
    registry: &'a Registry,
    client: &'a Client,
    failure: RefCell<Option<ClientError>>,
}

impl NodeRecords<'_> {
    fn fetch<T>(&self, request: impl FnOnce(&Client) -> Result<T, ClientError>) -> Option<T> {
        let mut failure = self.failure.borrow_mut();
        if failure.is_some() {
            return None;
        }
        if_available(request(self.client)).unwrap_or_else(|error| {
            *failure = Some(error);
            None
        })
    }
}

impl Records for NodeRecords<'_> {
    fn registers(&self, meter: MeterId, period: Period) -> Option<MeterRegisters> {
        self.fetch(|client| registers(client, meter, period))
    }

    fn latest(&self, meter: MeterId) -> Option<Reading> {
        let now = self.park.office(self.registry).now;
        Some(self.registers(meter, (now, now))?.latest)
    }

    fn demand(&self, month: LocalMonth, point: PointId) -> Option<u32> {
        let owner = self
            .registry
            .points
            .iter()
            .find(|row| row.point.id == point)?
            .point
            .participant;
        let mut all = self.fetch(|client| client.invoices(owner))?.corrections;
        all.retain(|it| {
            it.point == Some(point) && LocalMonth::of(it.first, self.park.offset()) == month
        });
        all.sort_by_key(|it| it.event);
        all.iter().rev().find_map(|it| match it.change {
            MeteringChange::Demand { watts } => Some(watts),
            _ => None,
        })
    }

    fn closed_months(&self) -> Vec<ClosedMonth> {
        self.fetch(Client::months)
            .map(|it| it.months)
            .unwrap_or_default()
    }

    fn draft(&self, month: LocalMonth) -> Option<DraftMonth> {
        let draft = self.fetch(|client| client.draft(None))??;
        draft.months.into_iter().find(|it| it.status.month == month)
    }

    fn customer(&self, id: ParticipantId) -> Option<Customer> {
        self.fetch(|client| accounts::customer(client, id, self.park.office(self.registry)))
    }

    fn keys(&self) -> Vec<(PublicKey, Role)> {
        let all = self.fetch(Client::keys).into_iter().flat_map(|it| it.keys);
        all.map(|it| (it.key, it.role)).collect()
    }

    /// The CLI has no copy of the ledger, and reports the ledger's own outcome instead.
    fn rehearse(&mut self, _: Role, _: &Action) -> Result<(), Rejection> {
        Ok(())
    }
}
