//! The closed bills in an export or in a participant's view.

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::ParticipantId;
use wattle_reports::offline::LoggedAccounts;
use wattle_verdict::previous;
use wattle_verify::view::any_entries;
use wattle_words::document::{Document, Report as _};
use wattle_words::text::one_line;
use wattle_words::{message, shown};

use super::{Inspection, sheet};

impl Inspection {
    /// The page of `bills/3` or `bill/3/2027-01`. Every other address of a view lists its bills.
    pub(super) fn bill_page(&self, address: &str) -> Option<Html> {
        let page = match (address.split_once('/'), &self.view) {
            (Some(("bill", _)), _) => self.bill(address).map(|bill| sheet(&bill.title, &bill)),
            (_, Some(_)) => return Some(self.view_page().unwrap_or_else(failure)),
            (Some(("bills", id)), None) => self.months_of(ParticipantId(id.parse().ok()?)),
            _ => return None,
        };
        Some(html! {
            p.back { a href="#" { "← " (message!("viewer.back")) } }
            (page.unwrap_or_else(failure))
        })
    }

    fn view_page(&self) -> Result<Html, String> {
        let list = self.months_of(self.owner().unwrap_or_default())?;
        Ok(html! {
            p.verdict.good role="status" {
                (tr!("Your entries are in the signed ledger, and unaltered."))
            }
            @let report = self.view.as_ref().map(|view| &view.report);
            @if let Some(notice) = report.and_then(previous::notice) {
                p { (notice) }
            }
            @if !self.is_saved { p { (previous::unsaved()) } }
            p.soft { (message!("viewer.is-view")) }
            (list)
        })
    }

    fn months_of(&self, id: ParticipantId) -> Result<Html, String> {
        let customer = self.accounts()?.customer(id);
        let invoices = &customer.invoices.invoices;
        Ok(html! {
            h2 { (tr!("Bills")) " · " bdi { (one_line(&customer.name)) } }
            @if invoices.is_empty() { p { (tr!("You have no bills yet.")) } }
            table { tbody { @for invoice in invoices.iter().rev() { tr {
                td { a href={ "#bill/" (id) "/" (invoice.month) } { (invoice.month) } }
                td.number { (shown::amount(invoice.total())) }
            } } } }
        })
    }

    pub(super) fn bill(&self, address: &str) -> Result<Document, String> {
        let missing = || message!("viewer.no-month");
        let (id, month) = address
            .trim_start_matches("bill/")
            .split_once('/')
            .ok_or_else(missing)?;
        let (id, month) = id
            .parse()
            .ok()
            .zip(month.parse().ok())
            .ok_or_else(missing)?;
        let accounts = self.accounts()?;
        let customer = accounts.customer(ParticipantId(id));
        let bill = any_entries(&*self.source)
            .and_then(|entries| accounts.bill(&customer, Some(month), entries));
        Ok(bill
            .map_err(|error| error.to_string())?
            .ok_or_else(missing)?
            .document())
    }

    fn owner(&self) -> Option<ParticipantId> {
        Some(self.view.as_ref()?.header?.participant)
    }

    /// Bills are shown only from entries that passed verification.
    fn accounts(&self) -> Result<&LoggedAccounts, String> {
        let size = match (&self.view, self.result()) {
            (Some(view), _) if view.holds() => view.report.size,
            (None, Ok(report)) if report.is_ok() => report.size,
            (Some(view), _) if let Some(objection) = previous::objection(&view.report) => {
                return Err(objection);
            }
            (Some(view), _) if view.report.unlinked.is_some() => {
                return Err(tr!(
                    "No verdict: this view is older than your trust policy. Request a newer one."
                ));
            }
            (Some(view), _) if view.needs_other_policy() => {
                return Err(tr!(
                    "No verdict: your trust policy names other nodes than those that signed this \
                     view. Ask the park office for the current policy."
                ));
            }
            (Some(view), _) if view.report.seal_doubt().is_some() => {
                return Err(tr!(
                    "No verdict: too few of the ledger's own voting nodes signed this view. \
                     Request another."
                ));
            }
            (Some(_), _) => {
                return Err(tr!(
                    "Verification failed: this view is altered or damaged. Keep it, and request another."
                ));
            }
            (None, _) => return Err(message!("viewer.unverified")),
        };
        let read = || LoggedAccounts::read(any_entries(&*self.source)?, size, self.owner());
        let accounts = self
            .accounts
            .get_or_init(|| read().map_err(|error| error.to_string()));
        accounts.as_ref().map_err(String::clone)
    }
}
fn failure(reason: String) -> Html {
    html! { p.verdict role="alert" { (reason) } }
}
