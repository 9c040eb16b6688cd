//! The reading round and its review.

use axum::extract::Request;
use wattle_office::entry::round;
use wattle_office::review::review;
use wattle_office::{Fields, directory};
use wattle_pages::office::{meters, round as pages};
use wattle_pages::sign;

use super::uploads::{fragment, read_body};
use super::{OfficeContext, Page};

/// Enough for all registers of 5,000 meters.
const BODY_BYTES_MAX: usize = 1 << 20;

/// `GET /office/meters`. With `show=all`, or without hand-read meters, it lists the meters.
pub(super) async fn page(desk: OfficeContext) -> Page {
    desk.page(|desk| {
        let park = desk.park();
        let records = desk.records();
        let buildings = match desk.fields.get("show") {
            Some("all") => Vec::new(),
            _ => round::buildings(park, &records),
        };
        if buildings.is_empty() {
            let all = directory::meters(park, &records).into_values().collect();
            return Some(meters::list(all, &desk.fields, park));
        }
        Some(pages::page(&buildings, &desk.fields, park))
    })
    .await
}

/// `POST /office/meters/preview`, whose body has the round's fields.
pub(super) async fn preview(desk: OfficeContext, request: Request) -> Page {
    let fields = Fields::decode(&read_body(&desk, request, BODY_BYTES_MAX).await?);
    desk.work(move |desk| {
        let markup = match round::check(&fields, desk.park(), &mut desk.records()) {
            Ok(round) => {
                let records = match fields.get("step") {
                    Some("review") if round.doubtful.is_empty() => desk.records_with_effect(),
                    _ => desk.records(),
                };
                let reviewed =
                    review(round.plan(), desk.park(), &records).expect("readings are no payments");
                pages::review(&round, &reviewed, &fields)
            }
            Err(problem) => sign::problem(&problem),
        };
        Ok(fragment(markup))
    })
    .await
}
