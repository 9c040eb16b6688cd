//! Drafts, approval and closing statements.

use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_checks::billing::stage;
use wattle_checks::draft::calculate;
use wattle_client::api::{Draft, DraftMonth, Extent, MonthState};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::approval;
use wattle_reports::closing::Closing;
use wattle_reports::draft::DraftReport;
use wattle_words::document::Report as _;

use super::Context;
use super::args::DraftArgs;
use crate::client::billing_rules::reader;
use crate::client::failure::{Exit, Failure};
use crate::client::output::{Output, PageFormat, ReportFormat};
use crate::client::park::{TREASURER_KEY, WhoArgs};
use crate::client::{accounts, participant, review, verified};

pub(super) fn show(
    args: &DraftArgs,
    (park, registry): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let (client, participant) = reader(&args.who, park)?;
    let draft = client.draft(participant)?.ok_or_else(no_draft)?;
    let report = DraftReport::new(
        &draft,
        select(&draft, args.month)?,
        &registry.participants,
        park.offset(),
    );
    output.report(&report, args.format)
}

pub(super) fn offline(
    args: &DraftArgs,
    export: &Path,
    policy: &PathBuf,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let directory = verified::open(export, [policy])?;
    let verified = verified::whole(&directory, &verified::read_policy(policy)?, None)?;
    let ledger = verified.ledger.ok_or_else(no_draft)?;
    let (state, size) = (ledger.state(), ledger.size());
    let names: Vec<_> = state
        .registry
        .participants()
        .iter()
        .map(|(_, row)| row.clone())
        .collect();
    let mut draft = calculate(
        state,
        Extent {
            committed: size,
            sealed: size,
        },
    );
    if let Some(name) = &args.who.participant {
        draft = draft.of_participant(participant::among(&names, name)?);
    }
    let offset = state.registry.utc_offset_minutes();
    output.report(
        &DraftReport::new(&draft, select(&draft, args.month)?, &names, offset),
        args.format,
    )
}

pub(super) fn approve(
    month: Option<LocalMonth>,
    yes: bool,
    (park, registry): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    let (client, offset) = (park.private_client(key.clone())?, park.offset());
    let draft = client.draft(None)?.ok_or_else(no_draft)?;
    let shown = select(&draft, month)?;
    let month = shown.status.month;
    if shown.status.state != MonthState::Open {
        return Err(Failure::new(
            Exit::Refused,
            stage(&shown.status, offset),
            "wattle billing status",
        ));
    }
    let report = DraftReport::new(&draft, shown, &registry.participants, offset);
    report.document().write_text(&mut io::stderr())?;
    let mut plan = approval::approve(shown);
    review::binding_plan(&plan, park, (yes, &tr!("Approve these bills?")), output)?;
    let recorded = park.submit(&key, plan.actions.remove(0))?;
    recorded.print(output)?;

    // Readings can arrive between the review and the signature.
    let draft = client.draft(None)?.ok_or_else(no_draft)?;
    let locked = select(&draft, Some(month))?;
    eprintln!("{}", stage(&locked.status, offset));
    if locked
        .bills
        .iter()
        .map(|own| &own.bill)
        .ne(shown.bills.iter().map(|own| &own.bill))
    {
        review::warn(&tr!(
            "new data changed the bills during your review; check them with wattle billing draft"
        ));
    }
    Ok(())
}

pub(super) fn withdraw(
    month: Option<LocalMonth>,
    (park, _): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    let status = park
        .private_client(key.clone())?
        .billing(None)?
        .unwrap_or_default();
    let month = month.or(status.months.first().map(|oldest| oldest.month));
    let month = month.ok_or(Rejection::MonthNotLocked)?;
    park.submit(&key, approval::withdraw(month))?.print(output)
}

pub(super) fn closing(
    who: &WhoArgs,
    format: PageFormat,
    (park, registry): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(format != PageFormat::Text)?;
    let (client, participant) = park.private_with(park.reader_key()?, who)?;
    let draft = client.draft(Some(participant))?.ok_or_else(no_draft)?;
    let closing = Closing::new(&draft, participant, registry, park.offset())
        .ok_or_else(no_draft)?
        .withholding(accounts::withheld(&client, participant)?);
    let office = park.office(registry);
    let customer = accounts::customer(&client, participant, office)?;
    let months = draft.months.iter().map(|month| month.status.month);
    let bills = months.filter_map(|month| {
        accounts::bill(&client, (&customer, month), (Some(&draft), false), office).transpose()
    });
    let bills = bills.collect::<Result<Vec<_>, _>>()?;
    output.document(&closing, &closing.document(&bills), format)
}

fn select(draft: &Draft, month: Option<LocalMonth>) -> Result<&DraftMonth, Failure> {
    let mut months = draft.months.iter();
    months
        .find(|own| month.is_none_or(|month| own.status.month == month))
        .ok_or_else(no_draft)
}

fn no_draft() -> Failure {
    Failure::new(
        Exit::Failure,
        tr!("there is no draft: the month is closed, has not begun or predates the billing rules"),
        tr!(
            "list unclosed months with `wattle billing status`, and closed ones with \
             `wattle months`"
        ),
    )
}
