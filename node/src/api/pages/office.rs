//! The routes of the office's pages. They only read: the browser signs every change.

mod context;
mod downloads;
mod entries;
mod round;
mod tenant_pages;
mod uploads;
mod year;

use std::sync::atomic::Ordering;

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{MethodRouter, get, post};
use wattle_client::api::PendingNote;
use wattle_office::Records as _;
use wattle_office::bills::BillList;
use wattle_office::entry::task;
use wattle_office::first_day::FirstDay;
use wattle_pages::office::checklist::Checklist;
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::{bills, disputes, draft, meters, payments, tenants, upload, waiting};

use crate::api::access::Reader;
use crate::api::failure::Failure;
use crate::api::{Api, alerts, backup, changes, faults, requests};
use context::OfficeContext;
use wattle_formats::browser::{Authority, Permission};
use wattle_formats::edition::EDITIONS;
use wattle_office::plan::approval::{self, Review, Unsigned};
use wattle_office::plan::{Plan, derive, note};

type Page = Result<Response, Failure>;

pub(super) fn routes() -> Vec<(&'static str, String, MethodRouter<Api>)> {
    let all = [
        ("get", "", get(checklist)),
        ("get", "/draft", get(review)),
        ("post", "/draft/comparison", post(uploads::comparison)),
        ("get", "/sheet", get(sheet)),
        ("post", "/sheet/preview", post(uploads::sheet)),
        ("get", "/progress", get(progress)),
        ("get", "/utility-bill", get(entries::utility_bill)),
        ("get", "/tariffs", get(entries::tariff)),
        ("get", "/readings", get(readings)),
        ("post", "/readings/preview", post(uploads::readings)),
        ("get", "/meters", get(round::page)),
        ("post", "/meters/preview", post(round::preview)),
        ("get", "/meters/read", get(entries::read)),
        ("get", "/meters/demand", get(entries::demand)),
        ("get", "/meters/offline", get(offline)),
        ("get", "/payments", get(deposits)),
        ("post", "/payments/preview", post(uploads::bank)),
        ("get", "/payments/new", get(entries::payment)),
        ("get", "/bills", get(bill_list)),
        ("get", "/bills/download", get(downloads::download)),
        ("get", "/bills/notices", get(notices)),
        ("get", "/arrears", get(tenant_pages::arrears)),
        ("get", "/disputes", get(dispute_list)),
        ("get", "/tenants", get(tenant_pages::page)),
        ("get", "/tenants/reminders", get(tenant_pages::reminders)),
        ("get", "/tenants/task", get(entries::task)),
        ("get", "/tenants/import", get(tenant_import)),
        ("post", "/tenants/preview", post(uploads::tenants)),
        ("get", "/corrections", get(corrections)),
        ("get", "/waiting", get(waiting_list)),
        ("get", "/year", get(year::page)),
        ("get", "/year/purchase", get(entries::purchase)),
        ("get", "/settings", get(entries::settings)),
    ];
    all.map(|(method, path, handler)| (method, format!("/office{path}"), handler))
        .into()
}

/// The percentage that is done of the running review, for the page that waits for it.
async fn progress(State(api): State<Api>, reader: Reader) -> Page {
    reader.check_office()?;
    let percent = api.drafts.review_percent.load(Ordering::Relaxed) % 100;
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(percent)).into_response())
}

async fn checklist(context: OfficeContext) -> Page {
    let is_reader = |it: &Authority| it.terms.limits.permissions == [Permission::Readings];
    if context
        .browser()
        .is_some_and(|it| it.authorities.iter().all(is_reader))
    {
        return Ok(Redirect::to("/office/meters").into_response());
    }
    let draft = context.month_draft(2).await?;
    let alerts = alerts::of_office(&context.api).await?;
    let reconciliation = context.reconciliation(&draft).await?;
    let requests = requests::waiting(&context.api).await?.len();
    let changed = changes::items(&context.api).await?.months.len();
    let faults = faults::of_park(&context.api).await?;
    // Only the steps of the first day need the accounts.
    let context = if context.closed.is_empty() {
        context.with_accounts().await?
    } else {
        context
    };
    context
        .page(move |context| {
            let browsers = &context.ledger.state().browsers;
            let unconfirmed = browsers.deposits().count();
            let grants = browsers
                .get(&context.key)
                .into_iter()
                .flat_map(|it| &it.authorities);
            let first_day = FirstDay::of(context.month(), &context.accounts, context.park());
            let derived = derive::due(context.park(), &context.records()).len();

            Some(
                Checklist {
                    month: context.month(),
                    draft: &draft,
                    alerts: &alerts,
                    unconfirmed,
                    waiting: requests + changed + derived + context.status.pending_notes.len(),
                    key_expires: grants.map(|it| it.terms.expires).min(),
                    backup: backup::status(&context.api),
                    park: context.park(),
                }
                .render(
                    first_day,
                    reconciliation.as_ref(),
                    &faults,
                    &context.fields,
                ),
            )
        })
        .await
}

async fn review(context: OfficeContext) -> Page {
    let drafted = context.draft(10).await?;
    let customers = context.customers().await?;
    let reconciliation = context.reconciliation(&drafted).await?;
    let requests = requests::waiting(&context.api).await?;
    context
        .page(move |context| {
            let (park, records) = (context.park(), context.records());
            let month = (context.month().month, &drafted);
            let due = match &drafted {
                Drafted::Ready(all) => approval::due(all, reconciliation.as_ref(), park, &records),
                _ => Vec::new(),
            };
            let mut unsigned = Unsigned {
                requests: &requests,
                derived: &due,
                is_signable: false,
            };
            let own = unsigned.derived_for(month.0);
            let mut actions = own.iter().flat_map(|it| &it.actions);
            unsigned.is_signable =
                context.browser().is_some() && actions.all(|it| context.permits(it));

            let review = Review {
                reconciliation: reconciliation.as_ref(),
                edition: context.ledger.edition(EDITIONS),
            };
            Some(draft::render(
                month,
                (review, unsigned),
                &customers,
                &context.fields,
                &records,
                park,
            ))
        })
        .await
}

async fn readings(context: OfficeContext) -> Page {
    context
        .page(|context| Some(upload::page(&context.fields)))
        .await
}

async fn sheet(context: OfficeContext) -> Page {
    context
        .page(|context| Some(upload::sheet::page(&context.fields)))
        .await
}

async fn offline(context: OfficeContext) -> Page {
    let alerts = alerts::offline_meters(&context.api).await?;
    context
        .page(move |context| Some(meters::offline(&alerts, &context.fields)))
        .await
}

async fn deposits(context: OfficeContext) -> Page {
    let customers = context.customers().await?;
    context
        .page(move |context| {
            let unconfirmed = Vec::from_iter(context.ledger.state().browsers.deposits().cloned());
            let mut records = context.records();
            records.log.customers = &customers;
            Some(payments::list(
                &customers,
                &unconfirmed,
                &context.fields,
                &records,
                context.park(),
            ))
        })
        .await
}

async fn bill_list(context: OfficeContext) -> Page {
    let customers = context.customers().await?;
    context
        .page(move |context| {
            let closed: Vec<_> = context.closed.iter().map(|it| it.month).collect();
            let drafts: Vec<_> = context.status.months.iter().map(|it| it.month).collect();
            let month = context
                .fields
                .parse("month")
                .or(closed.last().copied())
                .filter(|it| closed.contains(it));
            let list = month.map(|month| {
                BillList::of(month, &customers, None).for_office(&customers, context.park())
            });
            Some(bills::list(
                list.as_ref(),
                &closed,
                &drafts,
                &context.fields,
            ))
        })
        .await
}

async fn notices(context: OfficeContext) -> Page {
    let customers = context.customers().await?;
    context
        .page(move |context| {
            let notices = context.notices().ok()?;
            Some(bills::notices(notices.as_deref(), &customers))
        })
        .await
}

async fn dispute_list(context: OfficeContext) -> Page {
    let all = crate::api::disputes::threads(&context.api, None).await?;
    context
        .page(move |context| Some(disputes::list(&all, &context.fields, context.park())))
        .await
}

async fn tenant_import(context: OfficeContext) -> Page {
    context.page(|_| Some(upload::tenant_page())).await
}

async fn corrections(context: OfficeContext) -> Page {
    context
        .page(|context| {
            Some(tenants::corrections(
                context.status.months.first().map(|it| it.month),
            ))
        })
        .await
}

async fn waiting_list(context: OfficeContext) -> Page {
    let all = requests::waiting(&context.api).await?;
    if let Some(item) = all.iter().find(|it| {
        context.fields.parse("item") == Some(it.entry) && context.fields.get("step") != Some("edit")
    }) {
        return entries::waiting_item(context, item.clone()).await;
    }
    let context = if all.is_empty() && context.status.pending_notes.is_empty() {
        context
    } else {
        context.with_accounts().await?
    };
    let mut others = waiting::OtherItems {
        changes: changes::current(&context.api, None, Some(context.status.log.committed)).await?,
        ..waiting::OtherItems::default()
    };

    context
        .page(move |context| {
            let records = context.records();
            let pending = &context.status.pending_notes;
            let mut credits = records.unconfirmed_notes();
            credits.retain(|it| pending.iter().all(|note| note.event != it.entry));
            others.credits = credits.len();
            others.deposits = records.unconfirmed_deposits().len();
            let derived = derive::due(context.park(), &records).into_iter();
            others.derived = derived.map(|it| it.text).collect();

            let reopen =
                |it: &_| task::check_request(it, context.park(), &mut context.records()).form;
            let countersign = |waiting: &PendingNote| {
                let plan = Plan::of(note::countersignatures(&[waiting.event]));
                let is_permitted = plan.actions.iter().all(|it| context.permits(it));
                let review =
                    || wattle_office::review::review(plan, context.park(), &context.records());
                is_permitted.then(review)?.ok()
            };
            let notes = &context.status.pending_notes;
            let park = context.park();
            Some(waiting::list(
                &all,
                &reopen,
                notes,
                &countersign,
                &others,
                &context.fields,
                park,
            ))
        })
        .await
}
