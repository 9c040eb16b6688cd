//! Previews of uploaded files. The body is read only after [`OfficeContext`] has authorized the
//! request.

use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use tokio::sync::Semaphore;
use wattle_formats::browser::Permission;
use wattle_office::billing_sheet::{Conversion, SheetAmounts};
use wattle_office::checklist::Month;
use wattle_office::entry::task::list_fields;
use wattle_office::limits::UPLOAD_BYTES_MAX;
use wattle_office::plan::tenants::move_in_start;
use wattle_office::review::review;
use wattle_office::upload::question::Question;
use wattle_office::upload::readings::{Row, plan_of};
use wattle_office::upload::{self, Kind, Parsed, Upload};
use wattle_office::{Fields, directory};
use wattle_pages::Html;
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::upload as pages;
use wattle_words::language::within;

use super::context::not_found;
use super::{OfficeContext, Page};
use crate::api::failure::Failure;
use crate::api::{body, pages::guard, requests};
use crate::upload_parser;

/// Uploads take turns, which bounds their memory and CPU use.
static UPLOAD_PERMIT: Semaphore = Semaphore::const_new(1);

pub(super) async fn readings(context: OfficeContext, request: Request) -> Page {
    let context = context.with_accounts().await?;
    preview(
        context,
        Kind::Readings,
        request,
        |context, mut file, fields| {
            let park = context.park();
            let mut records = context.records_with_effect();
            let rows = upload::readings::preview(&mut file, fields, park, &mut records);
            // The preview is repeated after each answer, so its effect waits for the last one.
            let complete = if rows.iter().any(Row::needs_decision) {
                context.records()
            } else {
                context.records_with_effect()
            };
            let reviewed =
                review(plan_of(&rows), park, &complete).expect("readings are no payments");
            pages::reviewed_readings(
                &file,
                (&rows, &reviewed),
                &directory::meters(park, &records),
                fields,
                park,
            )
        },
    )
    .await
}

pub(super) async fn bank(context: OfficeContext, request: Request) -> Page {
    let mut customers = context.customers().await?;
    if let Drafted::Ready(draft) = context.draft(10).await? {
        wattle_office::bank::add_drafts(&mut customers, &draft.months);
    }
    preview(
        context,
        Kind::Bank,
        request,
        move |context, file, fields| {
            let state = context.ledger.state();
            let authority = state
                .browsers
                .get(&context.key)
                .and_then(|key| key.authority(Permission::Deposits, state.clock().time));
            let limit = authority.map(|it| it.terms.limits.event_amount);
            let rows = upload::bank::preview(
                &file.transactions,
                fields,
                &customers,
                limit,
                context.park(),
            );
            let mut records = context.records();
            records.log.customers = &customers;
            pages::bank(&file, &rows, &customers, fields, &records, context.park())
        },
    )
    .await
}

pub(super) async fn tenants(context: OfficeContext, request: Request) -> Page {
    preview(
        context.with_accounts().await?,
        Kind::Tenants,
        request,
        |context, file, fields| {
            let park = context.park();
            let names = file.main_meter_candidates(park);
            if !names.is_empty() && fields.get("no-main").is_none() {
                return pages::main_meter_question(file, &names, fields);
            }

            let form = file.stop.is_none().then(|| {
                let mut list = list_fields(&file.rows, park).with("read", "ask");
                if let Some(first) = move_in_start(park.genesis, &context.status) {
                    list = list.with("from", park.time(first));
                }
                for name in ["since", "replace", "reason", "read"] {
                    if let Some(value) = fields.get(name) {
                        list = list.with(name, value);
                    }
                }
                context.task(&list, context.records_with_effect())
            });
            pages::reviewed_tenants(file, form.flatten(), fields)
        },
    )
    .await
}

pub(super) async fn sheet(context: OfficeContext, request: Request) -> Page {
    let waiting = requests::waiting(&context.api).await?;
    let context = context.with_accounts().await?;
    parse(context, None, request, move |context, upload, fields| {
        let Upload {
            mut file, sheet, ..
        } = upload;
        let park = context.park();
        let readable = sheet.as_ref().filter(|_| file.stop.is_none());
        let converted = readable.map(|it| Conversion::of(it, park, &context.records()));
        let conversion = converted.transpose().unwrap_or_else(|refusal| {
            file.stop = Some(Question::of(&refusal.page_text()));
            None
        });
        let Some(conversion) = &conversion else {
            return pages::sheet::preview(file, sheet.as_ref(), None, fields, park);
        };

        // The bills are compared afterwards, so only corrections need the archive.
        let records = || {
            let mut records = context.records_with_effect();
            records.log.omits_effect = true;
            records
        };
        let waiting = Vec::from_iter(waiting.iter().map(|it| &it.request));
        let check = &mut |list: &Fields| context.task(list, records());
        let step = conversion.next_step(fields, &waiting, check, &mut records());
        let reviewed =
            review(step.plan.clone(), park, &records()).expect("a sheet has no payments");

        let month = Month::select(
            Some(conversion.month()),
            &context.status,
            &context.closed,
            park,
        );
        let planned = pages::sheet::Planned {
            conversion,
            step: &step,
            reviewed: &reviewed,
            needs_utility_bill: month.takes_utility_bill(park) && month.utility_bill().is_none(),
        };
        pages::sheet::preview(file, sheet.as_ref(), Some(planned), fields, park)
    })
    .await
}

/// Compares the draft with the amounts of a billing sheet, which only the browser keeps.
pub(super) async fn comparison(context: OfficeContext, request: Request) -> Page {
    let body = read_body(&context, request, UPLOAD_BYTES_MAX).await?;
    let amounts: SheetAmounts = serde_json::from_slice(&body).map_err(|_| not_found())?;
    let drafted = context.draft(20).await?;

    let context = context.with_accounts().await?;
    context
        .work(move |context| {
            let (Drafted::Ready(draft), Some(month)) = (&drafted, drafted.month(amounts.month))
            else {
                return Err(not_found());
            };
            let compared = amounts.compare(draft, &context.accounts, context.park());
            Ok(fragment(wattle_pages::office::draft::comparison(
                &compared, month,
            )))
        })
        .await
}

/// The preview of a file, below the grid of its columns.
async fn preview(
    context: OfficeContext,
    kind: Kind,
    request: Request,
    render: impl FnOnce(&OfficeContext, Parsed, &Fields) -> Html + Send + 'static,
) -> Page {
    parse(
        context,
        Some(kind),
        request,
        move |context, upload, fields| {
            pages::with_grid(kind, upload, fields, |file, fields| {
                render(context, file, fields)
            })
        },
    )
    .await
}

async fn parse(
    context: OfficeContext,
    kind: Option<Kind>,
    request: Request,
    render: impl FnOnce(&OfficeContext, Upload, &Fields) -> Html + Send + 'static,
) -> Page {
    let turn = UPLOAD_PERMIT.acquire().await;
    let bytes = read_body(&context, request, UPLOAD_BYTES_MAX).await?;
    context
        .work(move |context| {
            let file = upload_parser::parse(kind, &bytes, context.park())
                .map_err(|error| Failure::internal("start the file parser", &error))?;
            let preview = render(context, file, &upload::split(&bytes).0);
            drop(turn);
            Ok(fragment(preview))
        })
        .await
}

/// The body of a request for a preview.
pub(super) async fn read_body(
    context: &OfficeContext,
    request: Request,
    bytes_max: usize,
) -> Result<Vec<u8>, Failure> {
    // A node that is behind would offer to record payments again.
    if context.api.handle.stale_since().is_some() {
        return Err(Failure::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "no_leader",
            "this node is behind; try another node",
        ));
    }
    body::read(request, bytes_max).await?.ok_or_else(|| {
        Failure::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            "upload_too_large",
            within(context.asked.language, pages::too_large),
        )
    })
}

/// A preview, which a script inserts into its page.
pub(super) fn fragment(preview: Html) -> Response {
    let mut response = preview.into_string().into_response();
    guard(response.headers_mut());
    response
}
