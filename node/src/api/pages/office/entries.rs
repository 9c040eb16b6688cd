//! The office's forms.

use wattle_client::api::WaitingRequest;
use wattle_formats::browser::Permission;
use wattle_formats::registration::MeterId;
use wattle_formats::registration::ParticipantId;
use wattle_office::{directory, entry};
use wattle_pages::Html;
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::entry::{other_prices, render};
use wattle_pages::office::{meters, settings};

use super::{OfficeContext, Page};
use crate::api::changes;

pub(super) async fn read(context: OfficeContext) -> Page {
    context
        .page(|context| {
            let park = context.park();
            let mut records = context.records();
            let id = MeterId(context.fields.parse("meter")?);
            let meter = directory::meters(park, &records)
                .remove(&id)
                .filter(|it| it.is_manual || !context.is_round)?;
            let read = entry::read::MeterRead::new(&meter, park, &records)?;
            Some(render(
                &read.check(&context.fields, &mut records),
                &context.fields,
                "/office/meters",
                &meters::history(id, &read, park),
            ))
        })
        .await
}

pub(super) async fn demand(context: OfficeContext) -> Page {
    context
        .page(|context| {
            let park = context.park();
            let id = context.fields.parse("point");
            let row = park
                .registry
                .points
                .iter()
                .find(|row| Some(row.point.id.0) == id)?;
            // The review shows the point's mean load.
            let is_in_round = || {
                directory::meters(park, &context.records())
                    .values()
                    .any(|meter| {
                        meter.is_manual
                            && park.installed(meter.id).is_some_and(|it| {
                                it.points.iter().any(|(_, point)| *point == row.point.id)
                            })
                    })
            };
            if context.is_round && !is_in_round() {
                return None;
            }

            let form = entry::demand::check(
                &row.point,
                context.month(),
                &context.fields,
                park,
                &mut context.records(),
            );
            Some(render(&form, &context.fields, "/office", &Html::default()))
        })
        .await
}

pub(super) async fn utility_bill(context: OfficeContext) -> Page {
    // The review compares the bill with the draft's tariff prices.
    let drafted = match context.fields.get("step") {
        None | Some("edit") => Drafted::Unavailable,
        Some(_) => context.draft(20).await?,
    };
    context
        .page(move |context| {
            let mut records = context.records();
            if let Drafted::Ready(draft) = &drafted {
                records.log.drafts = &draft.months;
            }
            let mut form = entry::utility_bill::check(
                context.month(),
                &context.status,
                &context.fields,
                context.park(),
                &mut records,
            );
            // The bill's own totals wait for a signature only if they need notes.
            form.delegate(&|it| Permission::UtilityBills.covers(it) || context.permits(it));
            let back = draft_address(context).unwrap_or_else(|| "/office".to_owned());
            Some(render(&form, &context.fields, &back, &Html::default()))
        })
        .await
}

/// The draft of the selected month, if it has one.
fn draft_address(context: &OfficeContext) -> Option<String> {
    let month = context.month();
    month
        .unclosed
        .map(|_| format!("/office/draft?month={}", month.month))
}

pub(super) async fn tariff(context: OfficeContext) -> Page {
    context
        .page(|context| {
            let form = context.task(
                &context.fields.clone().with("form", "prices"),
                context.records(),
            )?;
            let park = context.park();
            let open = context.status.months.iter().map(|it| it.month);
            Some(render(
                &form,
                &context.fields,
                "/office",
                &other_prices(open, &context.fields, park),
            ))
        })
        .await
}

pub(super) async fn task(context: OfficeContext) -> Page {
    // The effect of a correction starts from the closed bills.
    let needs_accounts = context.fields.get("participant").is_some()
        || context.fields.get("step") == Some("review") && !context.closed.is_empty();
    let context = if needs_accounts {
        context.with_accounts().await?
    } else {
        context
    };
    let is_payout = context.fields.get("form") == Some("payout");
    let payee = context.fields.parse("participant").map(ParticipantId);
    let mut statement = None;
    if is_payout && payee.is_some() && context.fields.get("step").is_some() {
        context.draft(20).await?;
        statement = Some(changes::current(&context.api, payee, None).await?);
    }

    context
        .page(move |context| {
            let mut records = context.records();
            records.log.statement = statement.as_ref();
            // A list comes from an upload, and prices have a page of their own.
            let name = context.fields.get("form").unwrap_or("tenant");
            let fields = (!["list", "prices"].contains(&name))
                .then(|| context.fields.clone().with("form", name))?;
            Some(render(
                &context.task(&fields, records)?,
                &fields,
                "/office/tenants",
                &Html::default(),
            ))
        })
        .await
}

/// The form that adds a purchase of green power to a year's total.
pub(super) async fn purchase(context: OfficeContext) -> Page {
    context
        .page(|context| {
            let fields = context.fields.clone().with("form", "purchase");
            let back = format!("/office/year?year={}", fields.parse::<u16>("year")?);
            let form = context.task(&fields, context.records())?;
            Some(render(&form, &fields, &back, &Html::default()))
        })
        .await
}

/// The Settings page, or one of its forms. In the first month, they return to the checklist.
pub(super) async fn settings(context: OfficeContext) -> Page {
    context
        .with_accounts()
        .await?
        .page(|context| {
            let fields = &context.fields;
            let Some(name) = fields.get("form") else {
                let open = Vec::from_iter(context.status.months.iter().map(|it| it.month));
                return Some(settings::page(
                    &context.accounts,
                    &open,
                    fields,
                    context.park(),
                ));
            };
            let usual = if context.closed.is_empty() {
                "/office"
            } else {
                settings::HERE
            };
            let draft = fields
                .get("month")
                .filter(|_| name == "payee")
                .and_then(|_| draft_address(context));
            let back = draft.as_deref().unwrap_or(usual);
            let form = settings::FORMS
                .contains(&name)
                .then(|| context.task(fields, context.records()))??;
            Some(render(&form, fields, back, &Html::default()))
        })
        .await
}

/// An item of the waiting list, such as a sheet that corrects a closed month, for this browser to
/// sign if its limits allow that.
pub(super) async fn waiting_item(context: OfficeContext, item: WaitingRequest) -> Page {
    let context = context.with_accounts().await?;
    context
        .page(move |context| {
            let fields = entry::task::request_fields(&item.request);
            let mut form = context.task(&fields, context.records())?;
            form.conclude(item.entry);
            // The item's values cannot be edited.
            form.form.inputs.clear();
            Some(render(
                &form,
                &context.fields,
                "/office/waiting",
                &Html::default(),
            ))
        })
        .await
}

pub(super) async fn payment(context: OfficeContext) -> Page {
    // The review compares the amount with what is due, which includes the drafts.
    let drafts = match context.fields.get("step") {
        Some("review" | "sign") => context.draft(10).await?,
        _ => Drafted::Unavailable,
    };
    context
        .with_accounts()
        .await?
        .page(move |context| {
            let mut records = context.records();
            if let Drafted::Ready(draft) = &drafts {
                records.log.drafts = &draft.months;
            }
            let form = entry::payment::check(
                &context.accounts,
                &context.fields,
                context.park(),
                &mut records,
            );
            Some(render(
                &form,
                &context.fields,
                "/office/payments",
                &Html::default(),
            ))
        })
        .await
}
