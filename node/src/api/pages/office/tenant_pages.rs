//! The tenant list, a tenant's page and the payment reminders.

use wattle_formats::registration::ParticipantId;
use wattle_office::Records as _;
use wattle_office::plan::payout;
use wattle_pages::frame::Part;
use wattle_pages::office::{reminders, tenant, tenants};
use wattle_reports::alerts::Kind;
use wattle_reports::closing::Refund;
use wattle_state::journal::AccountId;

use super::{OfficeContext, Page};
use crate::api::pages::render_page;
use crate::api::pages::tenant::account::Account;
use crate::api::pages::tenant::bills;
use crate::api::{alerts, disputes};

/// `GET /office/tenants`, or with `participant` that tenant's page.
pub(super) async fn page(context: OfficeContext) -> Page {
    let Some(id) = chosen(&context).filter(|id| context.park().name(*id).is_some()) else {
        return list(context).await;
    };
    let mut account = Account::load(&context.api, id, None).await?;
    account.add_approved();
    let bills = bills::all(&account).await?;
    let disputes = disputes::threads(&context.api, Some(id)).await?;
    let state = context.ledger.state();
    let devices = state
        .browsers
        .active(state.clock().time)
        .filter(|it| it.participant == Some(id))
        .count();
    let balance = state.accounts.get(AccountId::Participant(id)).balance;
    let withheld = {
        let records = context.records();
        payout::withheld(
            &[records.unconfirmed_deposits(), records.unconfirmed_notes()].concat(),
            id,
        )
    };
    let position = account.position(balance).await?;
    let refund = position.map(|position| Refund { position, withheld });
    let content = || {
        tenant::page(
            &bills,
            refund,
            &disputes,
            devices,
            &context.fields,
            context.park(),
        )
    };
    Ok(render_page(
        &context.api,
        &context.asked,
        Part::Mine,
        content,
    ))
}

/// `GET /office/arrears`: the list, filtered by unpaid bills.
pub(super) async fn arrears(mut context: OfficeContext) -> Page {
    context.fields = context.fields.with("show", "unpaid");
    list(context).await
}

/// `GET /office/tenants/reminders`, for all overdue tenants or for `participant`.
pub(super) async fn reminders(context: OfficeContext) -> Page {
    let mut customers = context.customers().await?;
    customers.retain(|it| chosen(&context).is_none_or(|id| id == it.id));
    context
        .page(move |context| {
            let park = context.park();
            Some(reminders::page(
                &customers,
                &park.registry.payment_options(),
                park.today(),
            ))
        })
        .await
}

async fn list(context: OfficeContext) -> Page {
    let mut alerts = match context.fields.get("show") {
        Some("unpaid") => alerts::of_office(&context.api).await?,
        _ => Vec::new(),
    };
    alerts.retain(|alert| matches!(alert.kind(), Kind::Arrears | Kind::LowBalance));
    let customers = context.debtors().await?;
    context
        .page(move |context| {
            Some(tenants::list(
                &customers,
                &alerts,
                &context.fields,
                context.park(),
            ))
        })
        .await
}

fn chosen(context: &OfficeContext) -> Option<ParticipantId> {
    context.fields.parse("participant").map(ParticipantId)
}
