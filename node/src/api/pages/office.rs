//! The routes of the office's pages. They only read: the browser signs every change.

mod context;
mod downloads;
mod entries;
mod round;
mod tenant_pages;
mod uploads;

use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{MethodRouter, get, post};
use wattle_client::api::PendingNote;
use wattle_office::bills::BillList;
use wattle_office::entry::task;
use wattle_pages::office::checklist::Checklist;
use wattle_pages::office::{bills, disputes, draft, meters, payments, tenants, upload, waiting};

use crate::api::failure::Failure;
use crate::api::{Api, alerts, backup, faults, requests};
use context::OfficeContext;
use wattle_formats::browser::{Authority, Permission};
use wattle_formats::edition::EDITIONS;
use wattle_office::plan::approval::{Review, Unsigned};
use wattle_office::plan::{Plan, derive, note};

type Page = Result<Response, Failure>;

pub(super) fn routes() -> Vec<(&'static str, String, MethodRouter<Api>)> {
    let all = [
        ("get", "", get(checklist)),
        ("get", "/draft", get(review)),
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
        ("get", "/arrears", get(tenant_pages::arrears)),
        ("get", "/disputes", get(dispute_list)),
        ("get", "/tenants", get(tenant_pages::page)),
        ("get", "/tenants/reminders", get(tenant_pages::reminders)),
        ("get", "/tenants/task", get(entries::task)),
        ("get", "/tenants/import", get(tenant_import)),
        ("post", "/tenants/preview", post(uploads::tenants)),
        ("get", "/corrections", get(corrections)),
        ("get", "/waiting", get(waiting_list)),
    ];
    all.map(|(method, path, handler)| (method, format!("/office{path}"), handler))
        .into()
}

async fn checklist(desk: OfficeContext) -> Page {
    let is_reader = |it: &Authority| it.terms.limits.permissions == [Permission::Readings];
    if desk
        .browser()
        .is_some_and(|it| it.authorities.iter().all(is_reader))
    {
        return Ok(Redirect::to("/office/meters").into_response());
    }
    let draft = desk.draft(2).await?;
    let alerts = alerts::of_office(&desk.api).await?;
    let reconciliation = desk.reconciliation(&draft).await?;
    let requests = requests::waiting(&desk.api).await?.len();
    let faults = faults::of_park(&desk.api).await?;
    desk.page(move |desk| {
        let browsers = &desk.ledger.state().browsers;
        let unconfirmed = browsers.deposits().count();
        let grants = browsers
            .get(&desk.key)
            .into_iter()
            .flat_map(|it| &it.authorities);

        Some(
            Checklist {
                month: desk.month(),
                draft: &draft,
                alerts: &alerts,
                unconfirmed,
                waiting: requests + desk.status.pending_notes.len(),
                key_expires: grants.map(|it| it.terms.expires).min(),
                backup: backup::status(&desk.api),
                park: desk.park(),
            }
            .render_with(reconciliation.as_ref(), &faults, &desk.fields),
        )
    })
    .await
}

async fn review(desk: OfficeContext) -> Page {
    let drafted = desk.draft(10).await?;
    let customers = desk.customers().await?;
    let reconciliation = desk.reconciliation(&drafted).await?;
    let requests = requests::waiting(&desk.api).await?;
    desk.page(move |desk| {
        let derived = derive::missing(desk.park(), &desk.records(), None);
        let review = Review {
            reconciliation: reconciliation.as_ref(),
            edition: desk.ledger.edition(EDITIONS),
        };
        let month = (desk.month().month, &drafted);
        let unsigned = Unsigned::new(&requests, &derived);
        let due = drafted.month(month.0);
        let due = due.map_or_else(Vec::new, |it| unsigned.derived_for(it, review, desk.park()));
        let mut actions = due.iter().flat_map(|it| &it.actions);
        let is_signable = desk.browser().is_some() && actions.all(|it| desk.permits(it));
        Some(draft::render_with(
            month,
            (review, unsigned.signable(is_signable)),
            &customers,
            &desk.fields,
            desk.park(),
        ))
    })
    .await
}

async fn readings(desk: OfficeContext) -> Page {
    desk.page(|desk| Some(upload::page(&desk.fields))).await
}

async fn offline(desk: OfficeContext) -> Page {
    let alerts = alerts::offline_meters(&desk.api).await?;
    desk.page(move |desk| Some(meters::offline(&alerts, &desk.fields)))
        .await
}

async fn deposits(desk: OfficeContext) -> Page {
    let customers = desk.customers().await?;
    desk.page(move |desk| {
        let unconfirmed = Vec::from_iter(desk.ledger.state().browsers.deposits().cloned());
        Some(payments::list(
            &customers,
            &unconfirmed,
            &desk.fields,
            desk.park(),
        ))
    })
    .await
}

async fn bill_list(desk: OfficeContext) -> Page {
    let customers = desk.customers().await?;
    desk.page(move |desk| {
        let closed: Vec<_> = desk.closed.iter().map(|it| it.month).collect();
        let drafts: Vec<_> = desk.status.months.iter().map(|it| it.month).collect();
        let month = desk
            .fields
            .parse("month")
            .or(closed.last().copied())
            .filter(|it| closed.contains(it));
        let list = month.map(|month| BillList::of(month, &customers, None));
        Some(bills::list(list.as_ref(), &closed, &drafts, &desk.fields))
    })
    .await
}

async fn dispute_list(desk: OfficeContext) -> Page {
    let all = crate::api::disputes::threads(&desk.api, None).await?;
    desk.page(move |desk| Some(disputes::list(&all, &desk.fields, desk.park())))
        .await
}

async fn tenant_import(desk: OfficeContext) -> Page {
    desk.page(|_| Some(upload::tenant_page())).await
}

async fn corrections(desk: OfficeContext) -> Page {
    desk.page(|desk| {
        Some(tenants::corrections(
            desk.status.months.first().map(|it| it.month),
        ))
    })
    .await
}

async fn waiting_list(desk: OfficeContext) -> Page {
    let all = requests::waiting(&desk.api).await?;
    if let Some(item) = all.iter().find(|it| {
        desk.fields.parse("item") == Some(it.entry) && desk.fields.get("step") != Some("edit")
    }) {
        return entries::waiting_item(desk, item.clone()).await;
    }
    let desk = if all.is_empty() && desk.status.pending_notes.is_empty() {
        desk
    } else {
        desk.with_accounts().await?
    };
    desk.page(move |desk| {
        let reopen = |it: &_| task::check_request(it, desk.park(), &mut desk.records()).form;
        let countersign = |it: &PendingNote| {
            let plan = Plan::of(note::countersignatures(&[it.event]));
            let is_permitted = plan.actions.iter().all(|it| desk.permits(it));
            let review = || wattle_office::review::review(plan, desk.park(), &desk.records());
            is_permitted.then(review)?.ok()
        };
        let notes = &desk.status.pending_notes;
        let park = desk.park();
        Some(waiting::list(
            &all,
            &reopen,
            notes,
            &countersign,
            &desk.fields,
            park,
        ))
    })
    .await
}
