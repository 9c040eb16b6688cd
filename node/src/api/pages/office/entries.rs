//! The office's forms.

use wattle_client::api::WaitingRequest;
use wattle_formats::registration::MeterId;
use wattle_office::{directory, entry};
use wattle_pages::Markup;
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::entry::{other_prices, render};
use wattle_pages::office::meters;

use super::{OfficeContext, Page};

pub(super) async fn read(desk: OfficeContext) -> Page {
    desk.page(|desk| {
        let park = desk.park();
        let mut records = desk.records();
        let id = MeterId(desk.fields.parse("meter")?);
        let meter = directory::meters(park, &records).remove(&id)?;
        let read = entry::read::MeterRead::new(&meter, park, &records)?;
        Some(render(
            &read.check(&desk.fields, &mut records),
            &desk.fields,
            "/office/meters",
            &meters::history(id, &read, park),
        ))
    })
    .await
}

pub(super) async fn demand(desk: OfficeContext) -> Page {
    desk.page(|desk| {
        let park = desk.park();
        let id = desk.fields.parse("point");
        let row = park
            .registry
            .points
            .iter()
            .find(|row| Some(row.point.id.0) == id)?;
        let form = entry::demand::check(
            &row.point,
            desk.month(),
            &desk.fields,
            park,
            &mut desk.records(),
        );
        Some(render(&form, &desk.fields, "/office", &Markup::default()))
    })
    .await
}

pub(super) async fn utility_bill(desk: OfficeContext) -> Page {
    // The review compares the bill with the draft's tariff prices.
    let drafted = match desk.fields.get("step") {
        None | Some("edit") => Drafted::Unavailable,
        Some(_) => desk.draft(20).await?,
    };
    desk.page(move |desk| {
        let mut records = desk.records();
        if let Drafted::Ready(draft) = &drafted {
            records.drafts = &draft.months;
        }
        let mut form = entry::utility_bill::check(
            desk.month(),
            &desk.status,
            &desk.fields,
            desk.park(),
            &mut records,
        );
        // Only a bill that needs notes waits for a signature.
        form.delegate(&|_| true);
        Some(render(&form, &desk.fields, "/office", &Markup::default()))
    })
    .await
}

pub(super) async fn tariff(desk: OfficeContext) -> Page {
    desk.page(|desk| {
        let form = desk.task(&desk.fields.clone().with("form", "prices"), desk.records())?;
        let park = desk.park();
        let open = desk.status.months.iter().map(|it| it.month);
        Some(render(
            &form,
            &desk.fields,
            "/office",
            &other_prices(open, &desk.fields, park),
        ))
    })
    .await
}

pub(super) async fn task(desk: OfficeContext) -> Page {
    // The effect of a correction starts from the closed bills.
    let needs_accounts = desk.fields.get("participant").is_some()
        || desk.fields.get("step") == Some("review") && !desk.closed.is_empty();
    let desk = if needs_accounts {
        desk.with_accounts().await?
    } else {
        desk
    };
    desk.page(|desk| {
        // A list comes from an upload, and prices have a page of their own.
        let name = desk.fields.get("form").unwrap_or("tenant");
        let fields = Some(desk.fields.clone().with("form", name))
            .filter(|_| !["list", "prices"].contains(&name))?;
        Some(render(
            &desk.task(&fields, desk.records())?,
            &fields,
            "/office/tenants",
            &Markup::default(),
        ))
    })
    .await
}

/// An item of the waiting list, such as a sheet that corrects a closed month, for this browser to
/// sign if its limits allow that.
pub(super) async fn waiting_item(desk: OfficeContext, item: WaitingRequest) -> Page {
    let desk = desk.with_accounts().await?;
    desk.page(move |desk| {
        let fields = entry::task::request_fields(&item.request);
        let mut form = desk.task(&fields, desk.records())?;
        form.conclude(item.entry);
        // The item's values cannot be edited.
        form.form.inputs.clear();
        Some(render(
            &form,
            &desk.fields,
            "/office/waiting",
            &Markup::default(),
        ))
    })
    .await
}

pub(super) async fn payment(desk: OfficeContext) -> Page {
    desk.with_accounts()
        .await?
        .page(move |desk| {
            let form = entry::payment::check(
                &desk.accounts,
                &desk.fields,
                desk.park(),
                &mut desk.records(),
            );
            Some(render(
                &form,
                &desk.fields,
                "/office/payments",
                &Markup::default(),
            ))
        })
        .await
}
