//! `wattle billing bills|vouchers|bank|payment|receivables`.

mod bank;
mod files;
mod payments;
pub(super) mod payout;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::Registry;
use wattle_formats::keys::SigningKey;
use wattle_reports::account::Customer;
use wattle_reports::payment::Date;
use wattle_reports::receivables::Receivables;

use crate::args::documents::DocumentCommand;
use crate::failure::{Exit, Failure};
use crate::output::{Output, ReportFormat};
use crate::park::Park;
use crate::settings::Settings;

pub(super) fn run(
    command: &DocumentCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let books = || Books::fetch(&park, park.reader_key()?);
    match command {
        DocumentCommand::Bills { files, draft: true } => files::drafts(files, &books()?, output),
        DocumentCommand::Bills { files, .. } => {
            files::write(files, true, &books()?, settings, output)
        }
        DocumentCommand::Vouchers(files) => files::write(files, false, &books()?, settings, output),
        DocumentCommand::Bank(args) => bank::run(args, &park, output),
        DocumentCommand::Payment(command) => payments::run(command, &park, output),
        DocumentCommand::Receivables { on, format } => {
            output.check_format(*format != ReportFormat::Text)?;
            output.report(
                &Receivables::of(&books()?.customers, on.unwrap_or(today(&park))),
                *format,
            )
        }
    }
}

pub(super) fn today(park: &Park<'_>) -> Date {
    Date::of(park.status.park_time_ms, park.offset())
}

pub(super) fn check_date(date: Option<Date>, park: &Park<'_>) -> Result<(), Failure> {
    match date.filter(|date| *date > today(park)) {
        Some(date) => Err(Failure::usage(
            tr!("the value date {} is in the future", date),
            tr!("correct --date"),
        )),
        None => Ok(()),
    }
}

/// Fetches every participant's account with an administrative key.
pub(super) fn customers(
    client: &Client,
    registry: &Registry,
    (today, offset): (Date, i16),
) -> Result<Vec<Customer>, Failure> {
    let mut all = Vec::new();
    for participant in &registry.participants {
        let invoices = client.invoices(participant.id)?;
        if invoices.account.is_none() {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the node runs an older version that does not list payments"),
                tr!("upgrade the node, or choose another with --url"),
            ));
        }
        all.push(Customer::new(invoices, registry, (today, offset)));
    }
    Ok(all)
}

/// All accounts of a park.
struct Books<'a> {
    park: &'a Park<'a>,
    client: Client,
    registry: Registry,
    customers: Vec<Customer>,
}

impl<'a> Books<'a> {
    fn fetch(park: &'a Park<'a>, key: SigningKey) -> Result<Books<'a>, Failure> {
        let (client, registry) = (park.private_client(key)?, park.client.registry()?);
        let customers = customers(&client, &registry, (today(park), park.offset()))?;
        Ok(Books {
            park,
            client,
            registry,
            customers,
        })
    }
}
