//! The tenant list, a tenant's page and the payment reminders.

use wattle_formats::registration::ParticipantId;
use wattle_pages::frame::Part;
use wattle_pages::office::{reminders, tenant, tenants};
use wattle_reports::alerts::Kind;

use super::{OfficeContext, Page};
use crate::api::pages::render_page;
use crate::api::pages::tenant::account::Account;
use crate::api::pages::tenant::bills;
use crate::api::{alerts, disputes};

/// `GET /office/tenants`, or with `participant` that tenant's page.
pub(super) async fn page(desk: OfficeContext) -> Page {
    let Some(id) = chosen(&desk).filter(|id| desk.park().name(*id).is_some()) else {
        return list(desk).await;
    };
    let account = Account::load(&desk.api, id, None).await?;
    let bills = bills::all(&account).await?;
    let disputes = disputes::threads(&desk.api, Some(id)).await?;
    let state = desk.ledger.state();
    let devices = state
        .browsers
        .active(state.clock().time)
        .filter(|it| it.participant == Some(id))
        .count();
    let content = || tenant::page(&bills, &disputes, devices, &desk.fields, desk.park());
    Ok(render_page(&desk.api, &desk.asked, Part::Mine, content))
}

/// `GET /office/arrears`: the list, filtered by unpaid bills.
pub(super) async fn arrears(mut desk: OfficeContext) -> Page {
    desk.fields = desk.fields.with("show", "unpaid");
    list(desk).await
}

/// `GET /office/tenants/reminders`, for all overdue tenants or for `participant`.
pub(super) async fn reminders(desk: OfficeContext) -> Page {
    let mut customers = desk.customers().await?;
    customers.retain(|it| chosen(&desk).is_none_or(|id| id == it.id));
    desk.page(move |desk| Some(reminders::page(&customers, desk.park().today())))
        .await
}

async fn list(desk: OfficeContext) -> Page {
    let mut alerts = match desk.fields.get("show") {
        Some("unpaid") => alerts::of_office(&desk.api).await?,
        _ => Vec::new(),
    };
    alerts.retain(|alert| matches!(alert.kind(), Kind::Arrears | Kind::LowBalance));
    let customers = desk.customers().await?;
    desk.page(move |desk| {
        Some(tenants::list(
            &customers,
            &alerts,
            &desk.fields,
            desk.park(),
        ))
    })
    .await
}

fn chosen(desk: &OfficeContext) -> Option<ParticipantId> {
    desk.fields.parse("participant").map(ParticipantId)
}
