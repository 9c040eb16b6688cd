//! `wattle bill`: a participant's bill for a month, or its draft.

use std::path::{Path, PathBuf};

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::documents::Detail;
use wattle_reports::offline::LoggedAccounts;

use crate::shared::arguments::participant;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, WhoArgs};
use crate::shared::exports::leaves::Leaves;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, ReportFormat};

/// `wattle bill`.
#[derive(Debug, ClapArgs)]
pub(crate) struct InvoiceArgs {
    /// Billing month, such as 2026-07 [default: the latest closed month]
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: Option<LocalMonth>,

    /// Show the draft of an open month, by default the latest
    #[arg(long)]
    pub(crate) draft: bool,

    #[command(flatten)]
    pub(crate) who: WhoArgs,

    /// Reproduce a closed bill offline from an export, or from your view of the ledger
    #[arg(long, value_name = "PATH", conflicts_with = "draft")]
    pub(crate) export: Option<PathBuf>,

    /// Trust policy (C2SP tlog-policy) that the export must meet [default: that of your park]
    #[arg(long, value_name = "FILE", requires = "export")]
    pub(crate) policy: Option<PathBuf>,

    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

pub(crate) fn run(
    args: &InvoiceArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    if let Some(export) = &args.export {
        return offline(args, export, settings, output);
    }
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let (client, participant) = park.private_of(&args.who)?;
    let registry = park.registry()?;
    let office = park.office(&registry);
    let customer = accounts::customer(&client, participant, office)?;
    let draft = args
        .draft
        .then(|| accounts::draft(&client, Some(participant)))
        .transpose()?;
    let mut months: Vec<LocalMonth> = match &draft {
        Some(draft) => draft.months.iter().map(|it| it.status.month).collect(),
        None => customer
            .invoices
            .invoices
            .iter()
            .map(|it| it.month)
            .collect(),
    };
    months.retain(|month| args.month.is_none_or(|wanted| wanted == *month));
    let bill = |month| {
        accounts::bill(
            &client,
            &customer,
            month,
            draft.as_ref(),
            if !args.draft {
                Detail::Intervals
            } else {
                Detail::Days
            },
            office,
        )
        .transpose()
    };
    let newest = months.into_iter().rev().find_map(bill);
    let mut bill = newest.ok_or_else(|| missing(args, participant, &registry))??;
    if bill.account.is_none() {
        bill.balance = Some(client.balance(participant)?.balance);
    }
    bill.set_verbose(output.is_verbose());
    output.report(&bill, args.format)
}

fn offline(
    args: &InvoiceArgs,
    export: &Path,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let leaves = Leaves::verified(export, args.policy.as_ref(), settings)?;
    output.show_times(leaves.genesis.body().utc_offset_minutes);
    let owner = leaves.view.map(|view| view.participant);
    let accounts = LoggedAccounts::read(leaves.entries()?, leaves.size, owner)?;
    let named = args.who.participant.as_ref();
    let named = named.map(|name| participant::resolve_in(&accounts.registry().participants, name));
    let id = named.transpose()?.or(owner).ok_or_else(|| {
        Failure::usage(
            tr!("a full export has the bills of all participants"),
            tr!("add --participant"),
        )
    })?;
    if owner.is_some_and(|owner| owner != id) {
        let what = tr!(
            "this view has only the bills of participant {}",
            owner.unwrap_or_default()
        );
        return Err(Failure::usage(
            what,
            tr!("omit --participant, or use a full export"),
        ));
    }
    let bill = accounts.bill(&accounts.customer(id), args.month, leaves.entries()?)?;
    let none = || {
        let next = tr!("choose another --month, or download a newer export");
        missing(args, id, accounts.registry()).with_next(next)
    };
    let mut bill = bill.ok_or_else(none)?;
    bill.set_verbose(output.is_verbose());
    output.report(&bill, args.format)
}

fn missing(args: &InvoiceArgs, participant: ParticipantId, registry: &Registry) -> Failure {
    let what = match args.month {
        Some(month) => tr!("participant {0} has no bill for {1}", participant, month),
        None => tr!("participant {} has no bill yet", participant),
    };
    let next = match (&registry.billing, args.draft) {
        (_, true) => tr!(
            "drafts begin an hour after the first delivery interval. For a closed \
             month, omit --draft"
        ),
        (Some(_), _) => tr!(
            "bills are issued three days after the office approves the month. For \
             charges so far, add --draft"
        ),
        (None, _) => tr!(
            "if the park uses month close, bills are issued at 00:00 on the 8th of the next \
             month. For charges so far, run: wattle statement --month YYYY-MM"
        ),
    };
    Failure::new(Exit::Failure, what, next)
}
