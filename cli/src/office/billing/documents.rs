//! `wattle billing bills|vouchers|bank|payment|receivables`.

pub(crate) mod args;
mod bank;
pub(super) mod files;
mod payments;

use wattle_client::Client;
use wattle_client::api::{Draft, Registry};
use wattle_formats::keys::SigningKey;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::documents::Detail;
use wattle_reports::account::Customer;
use wattle_reports::invoice::Bill;
use wattle_reports::receivables::Receivables;

use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, ReportFormat};
use args::DocumentCommand;

pub(super) fn run(
    command: &DocumentCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let books = || Books::fetch(&park, park.reader_key()?);
    match command {
        DocumentCommand::Bills {
            files,
            notices: true,
            yes,
            ..
        } => files::notices(files, *yes, books()?, output),
        DocumentCommand::Bills {
            files, draft: true, ..
        } => files::drafts(files, &books()?, output),
        DocumentCommand::Bills { files, .. } => {
            files::write(files, files::Contents::BillsAndVouchers, &books()?, output)
        }
        DocumentCommand::Vouchers(files) => {
            files::write(files, files::Contents::Vouchers, &books()?, output)
        }
        DocumentCommand::Bank(args) => bank::run(args, &park, output),
        DocumentCommand::Payment(command) => payments::run(command, &park, output),
        DocumentCommand::Receivables { on, format } => {
            output.check_format(*format != ReportFormat::Text)?;
            let mut books = books()?;
            let is_billing = books.registry.billing.is_some();
            if is_billing
                && books
                    .client
                    .billing(None)?
                    .months
                    .iter()
                    .any(|month| month.approved)
            {
                let draft = crate::shared::client::accounts::draft(&books.client, None)?;
                for customer in &mut books.customers {
                    customer.add_approved(&draft, park.today());
                }
            }
            output.report(
                &Receivables::of(&books.customers, on.unwrap_or(park.today())),
                *format,
            )
        }
    }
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
        let client = park.private_client(key);
        let registry = park.registry()?;
        let customers =
            crate::shared::client::accounts::customers(&client, park.office(&registry))?;
        Ok(Books {
            park,
            client,
            registry,
            customers,
        })
    }

    /// The bills of a closed month, or its draft bills.
    fn bills(&self, month: LocalMonth, draft: Option<&Draft>) -> Result<Vec<Bill>, Failure> {
        let park = self.park.office(&self.registry);
        crate::shared::client::accounts::bills(
            &self.client,
            &self.customers,
            month,
            draft,
            Detail::Days,
            park,
        )
    }
}
