//! A month's documents: the same files as `wattle billing bills` writes.

use axum::http::header;
use axum::response::{IntoResponse as _, Redirect, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use tokio::runtime::Handle;
use wattle_client::api::Draft;
use wattle_formats::hash::sha256;
use wattle_market::interval::LocalMonth;
use wattle_office::documents::notice;
use wattle_office::plan::documents::{BillSource, journal, markup};
use wattle_office::records::Notices;
use wattle_office::{Park, readings, xlsx};
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::tenants::reporting_date;
use wattle_reports::account::Customer;
use wattle_reports::invoice::{self, Bill};
use wattle_reports::overcharge::markup_sheet;
use wattle_reports::receivables::Receivables;
use wattle_reports::sheet::Sheet;
use wattle_reports::trading::has_sellers;
use wattle_words::{html, moment};

use super::context::not_found;
use super::{OfficeContext, Page};
use crate::api::days::add_days;
use crate::api::failure::Failure;
use crate::api::reconciliation::{self, settings};
use crate::api::statement::with_statement;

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
    let customers = context.customers().await?;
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
            let mut bills = bills(context, billed, month, draft, context.park())?;
            for bill in bills.iter_mut().filter(|_| name == "bills") {
                Handle::current().block_on(add_days(&context.api, bill))?;
            }

            let printed = match (&*name, &*format) {
                ("bills", "html") => {
                    let park = context.park();
                    let has_market = has_sellers(park.registry, park.now);
                    bills.retain(|bill| has_market || !bill.is_own_use());
                    invoice::bundle(&bills).ok_or_else(not_found)?
                }
                ("notices", "html") => {
                    invoice::bundle(&notices(context, &customers)?).ok_or_else(not_found)?
                }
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
    let notices = Notices::of(&context.ledger, context.park()).map_err(|_| not_found())?;
    let park = Park {
        registry: &notices.registry,
        ..context.park()
    };
    let included = Vec::from_iter(customers.iter().filter(|it| notices.includes(it)).cloned());

    let drafts = bills(
        context,
        &included,
        notices.month,
        Some(&notices.draft),
        park,
    )?;
    Ok(drafts.into_iter().map(|it| notices.notice(it)).collect())
}

fn bills(
    context: &OfficeContext,
    customers: &[Customer],
    month: LocalMonth,
    draft: Option<&Draft>,
    park: Park<'_>,
) -> Result<Vec<Bill>, Failure> {
    let mut bills = Vec::new();
    let period = moment::of_month(month, park.offset()).ok_or_else(not_found)?;
    for customer in customers {
        let Some(source) = BillSource::select(customer, month, draft, park) else {
            continue;
        };
        let fetch = || {
            tokio::runtime::Handle::current().block_on(with_statement(
                &context.api,
                customer.id,
                period,
                |it| it,
            ))
        };
        let lines = source
            .needs_lines()
            .then(fetch)
            .transpose()?
            .map(|it| it.lines);
        let bill = source.bill(lines, park);
        let unbalanced = || Failure::internal("build a bill", &"its items do not add up");
        bills.push(bill.ok_or_else(unbalanced)?);
    }
    Ok(bills)
}

fn sheet(
    context: &OfficeContext,
    name: &str,
    customers: &[Customer],
    bills: &[Bill],
) -> Result<Sheet, Failure> {
    let park = context.park();
    let month = context.month();
    let journal = || {
        settings(&context.api)
            .map(|it| journal(month.month, (customers, bills), &context.closed, &it, park))
    };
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
        ("vouchers", Some(_)) => journal()?.voucher_sheet(),
        ("vat-invoices", Some(_)) => journal()?.vat_sheet(),
        ("markup", Some(closed)) => {
            let reconciled = Handle::current()
                .block_on(reconciliation::response(&context.api, month.month, None))?
                .reconciliation;
            let markup = markup(closed, (customers, bills), &settings(&context.api)?);
            markup_sheet(&markup, reconciled.and_then(|it| it.overcharge).as_ref())
        }
        _ => return Err(not_found()),
    })
}
