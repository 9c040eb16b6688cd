//! Paths of load profiles and efficiency analysis.

use super::super::efficiency::{inputs, report};
use super::super::operation::{Content, Operation};
use super::super::profile::load_profile;
use super::{Route, route};
use axum::routing::{get, post};
use schemars::{Schema, SchemaGenerator, json_schema};
use wattle_client::api::{Efficiency, LoadProfile};
use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::limits::TEMPERATURES;
use wattle_efficiency::switch_off::TestRequest;
use wattle_formats::hash::Hash;
use wattle_market::point::PointId;
use wattle_words::date::Date;

pub(super) fn routes() -> Vec<Route> {
    let of_point = |operation: Operation| {
        operation
            .private()
            .query::<PointId>("point", "The metering point.")
            .refuses(404, "The participant has no such point.")
    };
    let update = |operation: Operation, body| {
        operation
            .query::<Hash>(
                "sha256",
                "SHA-256 of the body, so that the signature covers it.",
            )
            .body(body, "The records to add or replace.")
            .done("This node stored the update. It is not replicated.")
            .refuses(413, "The body exceeds 512 KiB.")
    };
    let profile = Operation::get(
        "Get a load profile",
        "Includes readings that arrived after settlement, and omits estimated intervals.",
    );
    let analysis = Operation::get(
        "Get an efficiency report",
        "Findings, alerts and verified savings up to the end of yesterday.",
    );
    let analysis = of_point(analysis)
        .optional_query::<Date>(
            "since",
            "Evaluate a measure on this date instead of the recorded ones.",
        )
        .json::<Efficiency<SiteReport>>();
    let own = Operation::post(
        "Record measures, conditions and opening hours",
        "Requires a key of the tenant or a delegate.",
    );
    let test = Operation::post(
        "Start a switch-off test",
        "Requires a key of the tenant or a delegate. The report then lists the drawn nights.",
    );
    let park = Operation::post(
        "Record the park's temperatures",
        "A temperature applies to every point without its own value for that date.",
    );
    vec![
        route(
            "/v1/load-profile",
            get(load_profile),
            of_point(profile).period().json::<LoadProfile>(),
        ),
        route("/v1/efficiency", get(report), analysis),
        route(
            "/v1/efficiency/tests",
            post(inputs::start_test),
            update(of_point(test), Content::of::<TestRequest>()),
        ),
        route(
            "/v1/efficiency/inputs",
            post(inputs::of_point),
            update(of_point(own), Content::of::<Inputs>()),
        ),
        route(
            "/v1/efficiency/temperatures",
            post(inputs::of_park),
            update(park.admin_only(), Content::Json(temperatures)),
        ),
    ]
}

/// The part of [`Inputs`] that the park records.
fn temperatures(types: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "properties": { "temperature": {
            "description": "The mean outdoor temperature by date, in °C.",
            "type": "object",
            "propertyNames": types.subschema_for::<Date>(),
            "additionalProperties": {
                "type": "number",
                "minimum": TEMPERATURES.start(),
                "maximum": TEMPERATURES.end(),
            },
        } },
        "additionalProperties": false,
    })
}
