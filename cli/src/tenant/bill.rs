//! `wattle invoice`: a participant's bill for a month, or its draft.

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;

use crate::client::accounts;
use crate::client::failure::{Exit, Failure};
use crate::client::output::{Output, ReportFormat};
use crate::client::park::{Park, WhoArgs};
use crate::client::settings::Settings;

/// `wattle invoice`.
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
    let park = Park::open(settings)?;
    let (client, participant) = park.reader_of(&args.who)?;
    let registry = park.client.registry()?;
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
            (&customer, month),
            (draft.as_ref(), !args.draft),
            office,
        )
        .transpose()
    };
    let newest = months.into_iter().rev().find_map(bill);
    let mut bill = newest.ok_or_else(|| missing(args, participant, &registry))??;
    if bill.account.is_none() {
        bill.balance = Some(client.balance(participant)?.balance);
    }
    output.report(&bill, args.format)
}

fn missing(args: &InvoiceArgs, participant: ParticipantId, registry: &Registry) -> Failure {
    let what = match args.month {
        Some(month) => tr!("participant {0} has no bill for {1}", participant, month),
        None => tr!("participant {} has no bill yet", participant),
    };
    let next = match (&registry.billing, args.draft) {
        (_, true) => tr!(
            "drafts cover open months with settled intervals. For a closed month, \
             omit --draft"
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
