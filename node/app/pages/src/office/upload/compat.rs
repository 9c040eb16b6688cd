//! Deprecated previews, which show no effect on the bills.

use std::collections::BTreeMap;

use maud::Markup;
use wattle_formats::registration::MeterId;
use wattle_office::directory::ListedMeter;
use wattle_office::entry::Review;
use wattle_office::review::review;
use wattle_office::upload::Parsed;
use wattle_office::upload::readings::{Row, plan_of};
use wattle_office::{FetchedRecords, Fields, Park};

use super::Signable;
use crate::sign::Sign;

/// Renders the planned series of a file.
#[deprecated(since = "0.4.0", note = "use `reviewed_readings`")]
pub fn readings(
    file: &Parsed,
    rows: &[Row],
    meters: &BTreeMap<MeterId, ListedMeter>,
    fields: &Fields,
    park: Park<'_>,
) -> Markup {
    let reviewed =
        review(plan_of(rows), park, &FetchedRecords::default()).expect("readings are no payments");
    super::reviewed_readings(file, (rows, &reviewed), meters, fields, park)
}

/// The preview of a tenant list.
#[deprecated(since = "0.4.0", note = "use `reviewed_tenants`")]
#[allow(deprecated)]
pub fn tenants(file: Parsed, review: Option<Result<Review, String>>, fields: &Fields) -> Markup {
    let signable = review.iter().flatten().next().map(|planned| Signable {
        sign: Sign::new(&planned.actions, String::new(), ""),
        count: planned.actions.len(),
        doubts: planned
            .codes
            .iter()
            .map(|code| code.name())
            .zip(planned.doubts.clone())
            .collect(),
        ..Signable::default()
    });
    super::tenant_preview(file, review, signable, fields)
}
