//! `wattle balance`: the account balance and what is due.

use std::io::{self, Write};

use serde::Serialize;
use wattle_client::Client;
use wattle_client::api::{Balance, Position, Registry};
use wattle_formats::registration::ParticipantId;
use wattle_reports::balance::AccountSummary;
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_reports::draft::calculated;
use wattle_words::document::Block;
use wattle_words::shown;
use wattle_words::terminal::paragraph;
use wattle_words::text::printable;

use crate::shared::client::accounts;
use crate::shared::client::park::{Park, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// An account as the ledger has posted it, and after the draft.
#[derive(Debug, Serialize)]
pub(super) struct AccountReport {
    #[serde(flatten)]
    pub(super) posted: Balance,
    /// The age of the data, if the node is out of sync.
    #[serde(skip_serializing_if = "Option::is_none")]
    stale_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    position: Option<Position>,
    pub(super) account: AccountSummary,
}

pub(crate) fn run(
    args: &WhoArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let (client, participant) = park.private_of(args)?;
    let registry = park.registry()?;
    let report = AccountReport::fetch(&park, &registry, &client, participant)?;
    output.print(&report, |writer| {
        writeln!(
            writer,
            "{}",
            printable(&ParticipantLabel::of(&registry, participant).to_string())
        )?;
        report.write(writer)?;
        paragraph(writer, &report.account.order_funds())?;
        if let Some(position) = &report.position {
            paragraph(writer, &calculated(position.calculated_ms, park.offset()))?;
        }
        Ok(())
    })
}

impl AccountReport {
    pub(super) fn fetch(
        park: &Park<'_>,
        registry: &Registry,
        client: &Client,
        participant: ParticipantId,
    ) -> Result<AccountReport, Failure> {
        let (account, position, posted) =
            accounts::summary(client, participant, park.office(registry))?;
        Ok(AccountReport {
            account,
            stale_ms: client.stale_ms(),
            position: position.map(|it| it.with_balance(posted.balance)),
            posted,
        })
    }

    /// The figures, and any request for payment.
    pub(super) fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let figures = self.account.figures().into_iter();
        Block::Figures(
            figures
                .map(|(label, amount)| (label, shown::money(amount)))
                .collect(),
        )
        .write_text(writer)?;
        if let Some(request) = self.account.request() {
            writeln!(writer, "{}\n{}", request.title, request.text)?;
        }
        Ok(())
    }
}
