//! The usage behind the bills that pages show.

use wattle_client::api::{Days, SettledLine};
use wattle_formats::registration::ParticipantId;
use wattle_office::Period;
use wattle_office::plan::documents::{UnbalancedBill, Usage};

use super::Api;
use super::days::days_of;
use super::failure::Failure;
use super::statement::with_statement;

/// Reads it from this node's log.
pub(super) struct LoggedUsage<'a>(pub(super) &'a Api);

impl Usage for LoggedUsage<'_> {
    type Error = Failure;

    async fn lines(&self, id: ParticipantId, period: Period) -> Result<Vec<SettledLine>, Failure> {
        with_statement(self.0, id, period, |statement| statement.lines).await
    }

    async fn days(&self, id: ParticipantId, period: Period) -> Result<Days, Failure> {
        days_of(self.0, id, period.into()).await
    }
}

impl From<UnbalancedBill> for Failure {
    fn from(_: UnbalancedBill) -> Failure {
        Failure::internal("build a bill", &"its items do not add up")
    }
}
