//! Requests under the billing rules. All need credentials.
//!
//! Without a participant, an administrative key gets everyone's data and a tenant key its own.

use wattle_formats::books::Reconciliation;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::LocalMonth;

use super::efficiency::none_if_not_found;
use super::{Client, ClientError, PAUSE};
use crate::api::ChangeReport;
use crate::api::{
    BillingStatus, Corrections, Draft, DraftResponse, MonthsReport, Position, Prices,
    ReconciliationResponse, Statement,
};
use crate::api::{Disputes, LogPage, RegisteredTariff, Requests, Surplus};

impl Client {
    /// Unclosed months, pending notes and solar contracts.
    pub fn billing(&self, of: Option<ParticipantId>) -> Result<BillingStatus, ClientError> {
        self.private(&scoped("/v1/billing", of))
    }

    /// The disputes of one participant or of all, with their answers.
    pub fn disputes(&self, of: Option<ParticipantId>) -> Result<Disputes, ClientError> {
        self.private(&scoped("/v1/disputes", of))
    }

    /// The forms that wait for a signature.
    pub fn requests(&self) -> Result<Requests, ClientError> {
        self.private("/v1/requests")
    }

    /// Waits for the months in which the treasurer should see what browsers changed, or for one
    /// payee's statement.
    pub fn changes(&self, payee: Option<ParticipantId>) -> Result<ChangeReport, ClientError> {
        let entries = self.billing(None)?.log.committed;
        let target = scoped(&format!("/v1/changes?min_entries={entries}"), payee);
        loop {
            let report: ChangeReport = self.private(&target)?;
            if !report.pending {
                return Ok(report);
            }
            std::thread::sleep(PAUSE);
        }
    }

    /// The versions of the park's tariff that no utility bill has set.
    pub fn own_tariffs(&self) -> Result<Vec<RegisteredTariff>, ClientError> {
        let report: ChangeReport = self.private("/v1/changes?own_tariffs=true")?;
        Ok(report.own_tariffs.unwrap_or_default())
    }

    /// Up to 1,000 entries from `from` on, described in a language such as `en`. A follower passes
    /// the `restores` of its previous page, and the node then waits a moment for a new entry.
    pub fn log_page(
        &self,
        from: u64,
        language: &str,
        restores: Option<u64>,
    ) -> Result<LogPage, ClientError> {
        self.page_of_log(from, language, restores, None)
    }

    /// Like [`Client::log_page`], with only the entries of a participant's view, which that
    /// participant may read too. The node does not wait for a new entry.
    pub fn view_page(
        &self,
        participant: ParticipantId,
        from: u64,
        language: &str,
        restores: Option<u64>,
    ) -> Result<LogPage, ClientError> {
        self.page_of_log(from, language, restores, Some(participant))
    }

    fn page_of_log(
        &self,
        from: u64,
        language: &str,
        restores: Option<u64>,
        participant: Option<ParticipantId>,
    ) -> Result<LogPage, ClientError> {
        let wait_ms = self.timeout.as_millis() / 2;
        let view = participant.map(|it| format!("&participant={it}"));
        let follow = restores.map(|it| format!("&restores={it}&wait_ms={wait_ms}"));
        let target = format!(
            "/v1/log?from={from}&lang={language}{}{}",
            view.unwrap_or_default(),
            follow.unwrap_or_default()
        );
        self.private(&target)
    }

    /// The unsold solar energy of recent days.
    pub fn surplus(&self) -> Result<Surplus, ClientError> {
        self.private("/v1/surplus")
    }

    /// Corrections, notes and disputes.
    pub fn corrections(&self, of: Option<ParticipantId>) -> Result<Corrections, ClientError> {
        self.private(&scoped("/v1/corrections", of))
    }

    /// Waits for a draft on the current data. `None` without the billing rules.
    pub fn draft(&self, of: Option<ParticipantId>) -> Result<Option<Draft>, ClientError> {
        let entries = self.billing(of)?.log.committed;
        let target = scoped(&format!("/v1/draft?min_entries={entries}"), of);
        loop {
            let response: DraftResponse = self.private(&target)?;
            if !response.pending {
                return Ok(response.draft);
            }
            std::thread::sleep(PAUSE);
        }
    }

    /// Waits for a participant's current account position. `None` without the billing rules.
    pub fn position(&self, of: ParticipantId) -> Result<Option<Position>, ClientError> {
        Ok(self.draft(Some(of))?.and_then(|draft| draft.position(of)))
    }

    /// Closed months as billed and, for an administrative key, restated.
    pub fn months_report(&self) -> Result<MonthsReport, ClientError> {
        self.private("/v1/months")
    }

    /// A statement whose open months include the node's latest draft. [`Client::draft`] waits until
    /// that is current.
    pub fn current_statement(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Statement, ClientError> {
        self.private(&(super::range_query("statement", of, from, to) + "&draft=true"))
    }

    /// Clearing results whose open months include the node's latest draft. Needs no credentials.
    pub fn current_prices(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Prices, ClientError> {
        self.private(&format!(
            "/v1/prices?from={}&to={}&draft=true",
            from.0, to.0
        ))
    }

    /// Waits for a month's reconciliation, which needs an administrative key. `None` if the month
    /// has neither a close nor a draft.
    pub fn reconciliation(&self, month: LocalMonth) -> Result<Option<Reconciliation>, ClientError> {
        let entries = self.billing(None)?.log.committed;
        let target = format!("/v1/reconciliation?month={month}&min_entries={entries}");
        loop {
            let response: ReconciliationResponse = self.private(&target)?;
            if !response.pending {
                return Ok(response.reconciliation);
            }
            std::thread::sleep(PAUSE);
        }
    }

    /// The inputs of the correction that notes cite with this hash, if the ledger has them.
    pub fn correction_inputs(&self, evidence: Hash) -> Result<Option<Vec<u8>>, ClientError> {
        let target = format!("/v1/corrections/{evidence}");
        none_if_not_found(self.get(&target, true, |response| {
            Ok(std::mem::take(&mut response.body))
        }))
    }

    /// A snapshot of the current state, or of the state in which a month was locked. There is none
    /// if the node has not kept it.
    pub fn state(&self, locked: Option<LocalMonth>) -> Result<Option<Vec<u8>>, ClientError> {
        let query = locked.map_or_else(String::new, |month| format!("?month={month}"));
        let mut snapshot = Vec::new();
        let downloaded = self.download(&format!("/v1/state{query}"), &mut snapshot);
        none_if_not_found(downloaded.map(|_| snapshot))
    }

    /// The encoded books of the closed months, with which a copy of the state drafts as the node.
    pub fn books(&self) -> Result<Vec<u8>, ClientError> {
        let mut books = Vec::new();
        self.download("/v1/books", &mut books).map(|_| books)
    }
}

/// Limits a request to one participant, if there is one.
fn scoped(target: &str, of: Option<ParticipantId>) -> String {
    match of {
        Some(id) if target.contains('?') => format!("{target}&participant={id}"),
        Some(id) => format!("{target}?participant={id}"),
        None => target.to_owned(),
    }
}
