//! Requests under the billing rules. All need credentials, and accept nodes that predate them.
//!
//! Without a participant, an administrative key gets everyone's data and a tenant key its own.

use serde::de::DeserializeOwned;
use wattle_formats::books::Reconciliation;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::LocalMonth;

use super::{Client, ClientError, PAUSE};
use crate::api::ChangeReport;
use crate::api::{
    BillingStatus, Corrections, Draft, DraftResponse, MonthsReport, Position, Prices,
    ReconciliationResponse, Statement,
};
use crate::api::{LogPage, Surplus};

impl Client {
    /// Unclosed months, pending notes and solar contracts. `None` on an older node.
    pub fn billing(&self, of: Option<ParticipantId>) -> Result<Option<BillingStatus>, ClientError> {
        self.get_if_supported("/v1/billing?", of)
    }

    /// The disputes of one participant or of all, with their answers. An older node has none.
    pub fn disputes(
        &self,
        only: Option<ParticipantId>,
    ) -> Result<crate::api::Disputes, ClientError> {
        let query = only.map(|id| format!("?participant={id}"));
        match self.private(&format!("/v1/disputes{}", query.unwrap_or_default())) {
            Err(error) if error.is_not_found() => Ok(crate::api::Disputes::default()),
            other => other,
        }
    }

    /// The forms that wait for a signature. An older node has none.
    pub fn requests(&self) -> Result<crate::api::Requests, ClientError> {
        match self.private("/v1/requests") {
            Err(error) if error.is_not_found() => Ok(crate::api::Requests::default()),
            other => other,
        }
    }

    /// Waits for the months in which the treasurer should see what browsers changed, or for one
    /// payee's statement. `None` on an older node.
    pub fn changes(
        &self,
        payee: Option<ParticipantId>,
    ) -> Result<Option<ChangeReport>, ClientError> {
        let Some(status) = self.billing(None)? else {
            return Ok(None);
        };
        let target = format!("/v1/changes?min_entries={}&", status.log.committed);
        loop {
            match self.get_if_supported::<ChangeReport>(&target, payee)? {
                Some(report) if report.pending => std::thread::sleep(PAUSE),
                report => return Ok(report),
            }
        }
    }

    /// The versions of the park's tariff that no utility bill has set. `None` on an older node.
    pub fn own_tariffs(&self) -> Result<Option<Vec<crate::api::RegisteredTariff>>, ClientError> {
        match self.get_if_supported::<ChangeReport>("/v1/changes?own_tariffs=true&", None) {
            Err(ClientError::Problem(problem)) if problem.status == 400 => Ok(None),
            report => Ok(report?.and_then(|it| it.own_tariffs)),
        }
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

        // A follower runs for long enough that the park's clock may be set meanwhile.
        loop {
            let signed_at = self.park_time()?;
            let page = self.private(&target);
            if !matches!(&page, Err(ClientError::Problem(it)) if it.status == 401) {
                return page;
            }

            self.park_time.take();
            if self.park_time()?.0.abs_diff(signed_at.0) < crate::request::WINDOW_MS {
                return page;
            }
        }
    }

    /// The unsold solar energy of recent days. `None` on an older node.
    pub fn surplus(&self) -> Result<Option<Surplus>, ClientError> {
        self.get_if_supported("/v1/surplus", None)
    }

    /// Corrections, notes and disputes.
    pub fn corrections(&self, of: Option<ParticipantId>) -> Result<Corrections, ClientError> {
        Ok(self
            .get_if_supported("/v1/corrections?", of)?
            .unwrap_or_default())
    }

    /// Waits for a draft on the current data. `None` without the billing rules.
    pub fn draft(&self, of: Option<ParticipantId>) -> Result<Option<Draft>, ClientError> {
        let Some(status) = self.billing(of)? else {
            return Ok(None);
        };
        let target = format!("/v1/draft?min_entries={}&", status.log.committed);
        loop {
            match self.get_if_supported::<DraftResponse>(&target, of)? {
                Some(response) if response.pending => std::thread::sleep(PAUSE),
                response => return Ok(response.and_then(|response| response.draft)),
            }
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
    /// that is current. An older node returns only what is posted.
    pub fn current_statement(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Statement, ClientError> {
        match self.private(&(super::range_query("statement", of, from, to) + "&draft=true")) {
            Err(ClientError::Problem(problem)) if problem.status == 400 => {
                self.statement(of, from, to)
            }
            result => result,
        }
    }

    /// Clearing results whose open months include the node's latest draft. Needs no credentials.
    pub fn current_prices(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Prices, ClientError> {
        match self.json(&format!(
            "/v1/prices?from={}&to={}&draft=true",
            from.0, to.0
        )) {
            Err(ClientError::Problem(problem)) if problem.status == 400 => self.prices(from, to),
            result => result,
        }
    }

    /// Waits for a month's reconciliation, which needs an administrative key. `None` if the month
    /// has neither a close nor a draft, and on an older node.
    pub fn reconciliation(&self, month: LocalMonth) -> Result<Option<Reconciliation>, ClientError> {
        let Some(status) = self.billing(None)? else {
            return Ok(None);
        };
        let target = format!(
            "/v1/reconciliation?month={month}&min_entries={}",
            status.log.committed
        );
        loop {
            match self.get_if_supported::<ReconciliationResponse>(&target, None)? {
                Some(response) if response.pending => std::thread::sleep(PAUSE),
                response => return Ok(response.and_then(|response| response.reconciliation)),
            }
        }
    }

    /// The inputs of the correction that notes cite with this hash, if the ledger has them.
    pub fn correction_inputs(&self, evidence: Hash) -> Result<Option<Vec<u8>>, ClientError> {
        let target = format!("/v1/corrections/{evidence}");
        match self.get(&target, true, |response| {
            Ok(std::mem::take(&mut response.body))
        }) {
            Err(ClientError::Problem(problem)) if problem.status == 404 => Ok(None),
            result => result.map(Some),
        }
    }

    /// A snapshot of the current state, or of the state in which a month was locked. There is none
    /// if the node has not kept it.
    pub fn state(&self, locked: Option<LocalMonth>) -> Result<Option<Vec<u8>>, ClientError> {
        let query = locked.map_or_else(String::new, |month| format!("?month={month}"));
        let mut snapshot = Vec::new();
        match self.download(&format!("/v1/state{query}"), &mut snapshot) {
            Err(ClientError::Problem(problem)) if problem.status == 404 => Ok(None),
            result => result.map(|_| Some(snapshot)),
        }
    }

    fn get_if_supported<T: DeserializeOwned>(
        &self,
        prefix: &str,
        of: Option<ParticipantId>,
    ) -> Result<Option<T>, ClientError> {
        let target = match of {
            Some(id) => format!("{prefix}participant={id}"),
            None => prefix.trim_end_matches(['?', '&']).to_owned(),
        };
        match self.private(&target) {
            Err(ClientError::Problem(problem)) if problem.status == 404 => Ok(None),
            result => result.map(Some),
        }
    }
}
