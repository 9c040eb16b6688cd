//! The office's forms.

use wattle_formats::registration::{MeterId, TariffId};
use wattle_office::{directory, entry};
use wattle_pages::Markup;
use wattle_pages::office::draft::Drafted;
use wattle_pages::office::entry::{page, tariffs};
use wattle_pages::office::meters;

use super::{Desk, Page};

pub(super) async fn read(desk: Desk) -> Page {
    desk.page(|desk| {
        let (park, mut records, id) = (
            desk.park(),
            desk.records(),
            MeterId(desk.fields.parse("meter")?),
        );
        let meter = directory::meters(park, &records).remove(&id)?;
        let read = entry::read::MeterRead::new(&meter, park, &records)?;
        Some(page(
            &read.form(&desk.fields, &mut records),
            &desk.fields,
            "/office/meters",
            &meters::history(id, &read, park),
        ))
    })
    .await
}

pub(super) async fn demand(desk: Desk) -> Page {
    desk.page(|desk| {
        let (park, id) = (desk.park(), desk.fields.parse("point"));
        let row = park
            .registry
            .points
            .iter()
            .find(|row| Some(row.point.id.0) == id)?;
        let form = entry::demand::form(
            &row.point,
            desk.month(),
            &desk.fields,
            park,
            &mut desk.records(),
        );
        Some(page(&form, &desk.fields, "/office", &Markup::default()))
    })
    .await
}

pub(super) async fn utility_bill(desk: Desk) -> Page {
    // The review compares the bill with the draft's tariff prices.
    let drafted = match desk.fields.get("step") {
        None | Some("edit") => Drafted::Unavailable,
        Some(_) => desk.draft(20).await?,
    };
    desk.page(move |desk| {
        let form = entry::utility_bill::form(
            desk.month(),
            &desk.status,
            &desk.fields,
            desk.park(),
            &mut desk.records_with(&drafted),
        );
        Some(page(&form, &desk.fields, "/office", &Markup::default()))
    })
    .await
}

pub(super) async fn tariff(desk: Desk) -> Page {
    desk.page(|desk| {
        let (from, mut all) = entry::tariff::upcoming(desk.park());
        let id = desk
            .fields
            .parse("tariff")
            .map(TariffId)
            .or(all.keys().next().copied())?;
        let form = entry::tariff::form(
            all.remove(&id)?,
            from,
            &desk.fields,
            desk.park(),
            &mut desk.records(),
        );
        Some(page(
            &form,
            &desk.fields,
            "/office",
            &tariffs(all.keys().map(|id| id.0)),
        ))
    })
    .await
}

pub(super) async fn payment(desk: Desk) -> Page {
    let customers = desk.customers().await?;
    desk.page(move |desk| {
        let form = entry::payment::form(&customers, &desk.fields, desk.park(), &mut desk.records());
        Some(page(
            &form,
            &desk.fields,
            "/office/payments",
            &Markup::default(),
        ))
    })
    .await
}
