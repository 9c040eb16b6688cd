//! `wattle billing bills` and `vouchers`: writes a month's documents to a directory.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_client::api::ClosedMonth;
use wattle_formats::books::Overcharge;
use wattle_formats::registration::ParticipantId;
use wattle_formats::saved_text::SavedText;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::documents::MonthAccounts;
use wattle_office::records::Notices;
use wattle_office::{Park, documents, plan, xlsx};
use wattle_reports::accounting::{self};
use wattle_reports::invoice::{self, Bill};
use wattle_reports::labels::extent_text;
use wattle_reports::overcharge::{PeriodExcess, refund_commands, remedy};
use wattle_reports::receivables::Receivables;
use wattle_reports::sheet::Sheet;
use wattle_words::document::Report as _;
use wattle_words::text::printable;

use super::Books;
use super::args::FilesArgs;
use crate::shared::client::accounts;
use crate::shared::client::records::{NodeRecords, if_available};
use crate::shared::client::restore;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// What was written.
#[derive(Serialize)]
struct WrittenFiles<'a> {
    month: LocalMonth,
    directory: PathBuf,
    files: Vec<String>,
    bills: &'a [Bill],
    #[serde(flatten)]
    accounts: Option<MonthAccounts>,
    /// Why these participants get no payment notice.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    withheld: BTreeMap<ParticipantId, String>,
}

pub(super) fn notices(
    args: &FilesArgs,
    yes: Yes,
    books: Books<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = books.park;
    let key = park.reader_key()?;
    let records = NodeRecords::of_keys(park, &books.registry, Some(&key), BTreeMap::new());
    let copy = records.ledger()?.zip(records.park_books()?);
    let (ledger, closed) = copy.ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("payment notices need a copy of the park's state"),
            tr!(
                "run the command on the computer that has {}",
                "treasurer.pem"
            ),
        )
    })?;
    let requests = books.client.requests()?.requests;
    let notices = Notices::of(&ledger, &closed, &requests, park.office(&books.registry))?;

    for customer in &books.customers {
        if let Some(reason) = notices.withheld.get(&customer.id) {
            inform!(
                "{}",
                tr!("no notice for {0}: {1}", printable(&customer.name), reason)
            );
        }
    }

    let office = park.office(&notices.registry);
    let bills = accounts::notices(&books.client, &notices, &books.customers, office)?;
    if bills.is_empty() {
        return Err(Failure::new(
            Exit::Failure,
            tr!("every bill of {} can still change", notices.month),
            tr!("enter what is missing, or wait for the close"),
        ));
    }

    yes.confirm(&notices.doubts, Some(park.settings))?;
    output.doubts.clone_from(&notices.doubts);

    let mut written = WrittenFiles::start(args, notices.month)?;
    written.add_bills("notice-", &bills, office)?;
    written.withheld = notices.withheld;
    written.print(&books, output)
}

pub(super) fn drafts(
    args: &FilesArgs,
    books: &Books<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let draft = accounts::draft(&books.client, None)?;
    let mut open = draft.months.iter().map(|month| month.status.month);
    let month = open
        .find(|month| args.month.is_none_or(|wanted| wanted == *month))
        .ok_or_else(|| {
            Failure::new(
                Exit::Failure,
                tr!("there is no draft for that month"),
                tr!("list the open months: wattle billing status"),
            )
        })?;
    let bills = books.bills(month, Some(&draft))?;
    let mut written = WrittenFiles::start(args, month)?;
    written.add_bills("draft-", &bills, books.park.office(&books.registry))?;
    written.print(books, output)
}

/// Which of a month's documents to write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Contents {
    Vouchers,
    BillsAndVouchers,
}

pub(super) fn write(
    args: &FilesArgs,
    contents: Contents,
    books: &Books<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let with_bills = contents == Contents::BillsAndVouchers;
    let park = books.park;
    let customers = &books.customers;
    let settings = read_settings(args.accounts.clone(), park.settings)?;
    let months = books.client.months()?.months;
    let month = args
        .month
        .or(months.last().map(|it| it.month))
        .unwrap_or(park.today().month());
    let closed = months.iter().find(|it| it.month == month);
    // A month that closed while the accounts were being fetched would be incomplete.
    let closed = closed.filter(|close| {
        customers
            .iter()
            .all(|one| close.leaf < one.invoices.log.committed)
    });
    if closed.is_none() && with_bills {
        return Err(Failure::new(
            Exit::Failure,
            tr!("{} is not closed", month),
            match books.registry.billing {
                Some(_) => tr!("check wattle billing status, or add --draft"),
                None => tr!("list the closed months: wattle months"),
            },
        ));
    }
    let bills = books.bills(month, None)?;
    let office = park.office(&books.registry);
    let closed = closed.filter(|_| with_bills);
    let reconciled = closed
        .map(|_| if_available(books.client.reconciliation(month)))
        .transpose()?;
    let overcharge = reconciled.flatten().flatten().and_then(|it| it.overcharge);
    let mut accounts = MonthAccounts::of(
        month, &months, customers, &bills, overcharge, &settings, office,
    );
    accounts.markup.take_if(|_| !with_bills);

    let mut written = WrittenFiles::start(args, month)?;
    for (name, sheet) in accounts.sheets() {
        written.sheet(name, &sheet)?;
    }
    for (number, note) in &accounts.journal.notes {
        written.file(format!("note-N{number}.html"), |bytes| {
            note.write_html(bytes)
        })?;
    }
    if let Some(closed) = closed {
        written.add_bills("", &bills, office)?;
        written.sheet(
            "receivables",
            &Receivables::of(customers, park.today()).sheet(),
        )?;
        warn(books, closed, &accounts);
    }

    written.accounts = Some(accounts);
    written.print(books, output)?;
    closed.map_or(Ok(()), |_| restore::bills::keep_issued(month, &bills, park))
}

/// The defaults, overridden by the user's file.
pub(in super::super) fn read_settings(
    named: Option<PathBuf>,
    settings: &Settings,
) -> Result<accounting::Settings, Failure> {
    let path = settings_file(named, settings)?;
    let bytes = path.as_deref().map(folder::read).transpose()?;
    documents::settings(&SavedText::guessed(&bytes.unwrap_or_default(), true).text).map_err(
        |error| {
            let path = path.unwrap_or_default();
            Failure::usage(
                tr!("invalid settings file {0}: {1}", path.display(), error),
                tr!("see docs/guides/operator/accounting.md"),
            )
        },
    )
}

/// The user's file of accounting settings, if there is one.
pub(in super::super) fn settings_file(
    named: Option<PathBuf>,
    settings: &Settings,
) -> Result<Option<PathBuf>, Failure> {
    let usual = settings.data_dir()?.join("accounting.toml");
    Ok(named.or(usual.exists().then_some(usual)))
}

fn warn(books: &Books<'_>, closed: &ClosedMonth, accounts: &MonthAccounts) {
    let has_exports = closed.bill.as_ref().is_some_and(|bill| bill.exported.0 > 0);
    if has_exports && closed.exports.unwrap_or_default().0 == 0 {
        inform!(
            "{}",
            tr!(
                "warning: no payment for exports is known. If the utility bill is net of one, the \
                 markup is overstated"
            )
        );
    }

    let incomplete = books.customers.iter().filter(|it| {
        it.party.tax_id.is_empty() || it.is_landlord && it.party.bank_account.is_empty()
    });
    let names: Vec<String> = incomplete.map(|it| printable(&it.name)).collect();
    if !names.is_empty() {
        inform!(
            "{}",
            tr!(
                "warning: a tax ID or the landlord's bank account is missing for {}; add \
                 it with wattle registrar import",
                names.join(", ")
            )
        );
    }
    if accounts
        .markup
        .as_ref()
        .is_some_and(|it| it.utility_price.is_none())
    {
        inform!(
            "{}",
            tr!("warning: the markup is unknown until the utility bill is recorded")
        );
    }
    if let Some(overcharge) = &accounts.overcharge {
        warn_of_excess(closed.month, overcharge);
    }
}

fn warn_of_excess(month: LocalMonth, overcharge: &Overcharge) {
    if let Some(period) =
        PeriodExcess::new([(month, overcharge)]).filter(|it| !it.tenants.is_empty())
    {
        inform!(
            "{}",
            tr!(
                "warning: {}",
                format!("{} {}", period.sentence(), remedy(false))
            )
        );
        refund_commands(month, overcharge)
            .iter()
            .for_each(|it| inform!("  {it}"));
    }
}

impl<'a> WrittenFiles<'a> {
    fn start(args: &FilesArgs, month: LocalMonth) -> Result<WrittenFiles<'a>, Failure> {
        let directory = args
            .out
            .clone()
            .unwrap_or_else(|| format!("bills-{month}").into());
        folder::create(&directory)?;
        Ok(WrittenFiles {
            month,
            directory,
            files: Vec::new(),
            bills: &[],
            accounts: None,
            withheld: BTreeMap::new(),
        })
    }

    fn file(
        &mut self,
        name: String,
        render: impl FnOnce(&mut Vec<u8>) -> io::Result<()>,
    ) -> Result<(), Failure> {
        let path = self.directory.join(&name);
        let mut bytes = Vec::new();
        self.files.push(name);
        render(&mut bytes).map_err(|error| Failure::file("write", &path, &error))?;
        folder::write_document(&path, &bytes)
    }

    fn sheet(&mut self, name: &str, sheet: &Sheet) -> Result<(), Failure> {
        self.file(format!("{name}.csv"), |bytes| sheet.write_csv(bytes))?;
        self.file(format!("{name}.xlsx"), |bytes| {
            xlsx::workbook(sheet).map(|all| *bytes = all)
        })
    }

    fn add_bills(
        &mut self,
        prefix: &str,
        bills: &'a [Bill],
        park: Park<'_>,
    ) -> Result<(), Failure> {
        self.bills = bills;
        for bill in bills {
            self.file(format!("{prefix}bill-{}.html", bill.number), |bytes| {
                bill.document().write_html(bytes)
            })?;
        }
        if let Some(all) = plan::documents::printable(bills, park) {
            self.file(format!("{prefix}bills.html"), |bytes| all.write_html(bytes))?;
        }
        self.sheet(&format!("{prefix}summary"), &invoice::summary(bills))
    }

    fn print(&self, books: &Books<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
        output.print(self, |writer| {
            if !self.bills.is_empty() {
                writeln!(writer, "{}", invoice::summary(self.bills).table())?;
            }
            let done = tr!(
                "Wrote {0} files to {1}",
                self.files.len(),
                self.directory.display()
            );
            writeln!(writer, "{done}\n{}", extent_text(&books.registry.log))
        })
    }
}
