//! A month's documents: the same files as `wattle billing bills` writes.

use axum::http::header;
use axum::response::{IntoResponse as _, Redirect, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use tokio::runtime::Handle;
use wattle_formats::hash::sha256;
use wattle_office::documents::notice;
use wattle_office::plan::documents::{self, Detail, MonthAccounts};
use wattle_office::review::{Confirmed, unconfirmed};
use wattle_office::{readings, xlsx};
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::tenants::reporting_date;
use wattle_reports::account::Customer;
use wattle_reports::invoice::{self, Bill};
use wattle_reports::receivables::Receivables;
use wattle_reports::sheet::Sheet;
use wattle_words::html;

use super::context::not_found;
use super::{OfficeContext, Page};
use crate::api::bill_usage::LoggedUsage;
use crate::api::failure::Failure;
use crate::api::reconciliation::{self, settings};

const XLSX: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

pub(super) async fn download(context: OfficeContext) -> Page {
    let file = context
        .fields
        .get("file")
        .and_then(|it| it.split_once('.'))
        .ok_or_else(not_found)?;
    let name = file.0.to_owned();
    let format = file.1.to_owned();
    let month = context.month().month;
    let customers = match &*name {
        "receivables" => context.debtors().await?,
        _ => context.customers().await?,
    };
    let has_bills = !matches!(
        &*name,
        "receivables" | "readings" | "tenants" | "example" | "notice" | "notices"
    );
    let draft = if has_bills {
        context.draft(20).await?
    } else {
        Drafted::Unavailable
    };
    if matches!(draft, Drafted::Pending(_)) {
        return Ok(Redirect::to(&format!("/office/draft?month={month}")).into_response());
    }
    let reconciled = match &*name {
        "notice" => context.reconciliation(&Drafted::Unavailable).await?,
        _ => None,
    };
    context
        .work(move |context| {
            let billed = if has_bills { &customers[..] } else { &[] };
            let draft = match &draft {
                Drafted::Ready(draft) => Some(draft),
                _ => None,
            };
            let park = context.park();
            let usage = LoggedUsage(&context.api);
            let detail = if name == "bills" {
                Detail::Days
            } else {
                Detail::Totals
            };
            let bills = documents::bills(billed, month, draft, detail, &usage, park);
            let bills = Handle::current().block_on(bills)?;

            let printed = match (&*name, &*format) {
                ("bills", "html") => documents::printable(&bills, park).ok_or_else(not_found)?,
                ("notices", "html") => documents::printable(&notices(context, &customers)?, park)
                    .ok_or_else(not_found)?,
                ("notice", "html") => {
                    let month = reconciled.as_ref().ok_or_else(not_found)?;
                    let issuer = &customers.first().ok_or_else(not_found)?.landlord.legal_name;
                    notice(month, issuer, context.park())
                }
                _ => {
                    let sheet = sheet(context, &name, &customers, &bills)?;
                    return attachment(&sheet, &format!("{name}-{month}"), &format);
                }
            };

            let mut bytes = Vec::new();
            printed.write_html(&mut bytes).map_err(unwritten)?;
            let disposition = format!("inline; filename=\"{name}-{month}.html\"");
            Ok(response("text/html; charset=utf-8", disposition, bytes))
        })
        .await
}

/// A sheet as a file in the format `csv` or `xlsx`.
pub(super) fn attachment(sheet: &Sheet, name: &str, format: &str) -> Page {
    let mut bytes = Vec::new();
    let (media, written) = match format {
        "csv" => ("text/csv; charset=utf-8", sheet.write_csv(&mut bytes)),
        "xlsx" => (XLSX, xlsx::workbook(sheet).map(|all| bytes = all)),
        _ => return Err(not_found()),
    };
    written.map_err(unwritten)?;

    let disposition = format!("attachment; filename=\"{name}.{format}\"");
    Ok(response(media, disposition, bytes))
}

fn unwritten(error: std::io::Error) -> Failure {
    Failure::internal("write a document", &error)
}

fn response(media: &str, disposition: String, bytes: Vec<u8>) -> Response {
    let style = BASE64_STANDARD.encode(sha256(&[html::STYLE.as_bytes()]).0);
    let headers = [
        (header::CONTENT_TYPE, media.to_owned()),
        (header::CONTENT_DISPOSITION, disposition),
        (
            header::CONTENT_SECURITY_POLICY,
            format!(
                "default-src 'none'; style-src 'sha256-{style}'; img-src data:; \
                 frame-ancestors 'none'"
            ),
        ),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    (headers, bytes).into_response()
}

fn notices(context: &OfficeContext, customers: &[Customer]) -> Result<Vec<Bill>, Failure> {
    let park = context.park();
    let usage = LoggedUsage(&context.api);
    let confirmed = Confirmed::in_field(context.fields.get("confirmed"));
    let notices = context.notices()?.ok();
    let notices = notices.filter(|it| unconfirmed(&it.doubts, confirmed).is_empty());
    let notices = notices.ok_or_else(not_found)?;
    Handle::current().block_on(documents::notices(&notices, customers, &usage, park))
}

fn sheet(
    context: &OfficeContext,
    name: &str,
    customers: &[Customer],
    bills: &[Bill],
) -> Result<Sheet, Failure> {
    let park = context.park();
    let month = context.month();
    Ok(match (name, month.closed) {
        ("receivables", _) => {
            let date = reporting_date(&context.fields, park).map_err(Failure::malformed)?;
            Receivables::of(customers, date).sheet()
        }
        ("readings", _) => readings::sheet::blank(park, &context.records()),
        ("tenants", _) => {
            wattle_office::plan::tenants::current(park, &context.records(), customers)
        }
        ("example", _) => wattle_office::plan::tenants::example(),
        ("summary", Some(_)) => invoice::summary(bills),
        ("vouchers" | "vat-invoices" | "markup", Some(_)) => {
            let response = reconciliation::response(&context.api, month.month, None);
            let reconciled = Handle::current().block_on(response)?.reconciliation;
            let accounts = MonthAccounts::of(
                month.month,
                &context.closed,
                customers,
                bills,
                reconciled.and_then(|it| it.overcharge),
                &settings(&context.api)?,
                park,
            );
            let mut sheets = accounts.sheets().into_iter();
            sheets
                .find(|sheet| sheet.0 == name)
                .ok_or_else(not_found)?
                .1
        }
        _ => return Err(not_found()),
    })
}
