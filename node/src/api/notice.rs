//! The endpoint for gateways' meter fault notices.

use super::access::Reader;
use super::failure::Failure;
use super::query::{Parameters, PathParameter};
use super::{Api, body};
use crate::event_loop;
use axum::extract::{RawQuery, Request, State};
use axum::http::StatusCode;
use wattle_client::api::{MeterNotice, NOTICE_BYTES_MAX};
use wattle_formats::hash::Hash;
use wattle_formats::registration::MeterId;

/// `POST /v1/meters/{meter}/notice?sha256=HASH`, signed by the meter's key. The body is the text,
/// which the signature covers by its hash; an empty body clears the notice.
pub(super) async fn notice(
    State(api): State<Api>,
    reader: Reader,
    PathParameter(meter): PathParameter,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    let meter = meter
        .parse()
        .map_err(|_| Failure::malformed(format!("invalid meter ID {meter:?}")))?;
    let meter = MeterId(meter);
    if reader != Reader::Meter(meter) {
        let detail = format!("only the key of meter {meter} can report its faults");
        return Err(Failure::forbidden(detail));
    }
    let bytes = body::read(request, 4 * NOTICE_BYTES_MAX).await?;
    let bytes = bytes.ok_or_else(|| too_long(StatusCode::PAYLOAD_TOO_LARGE))?;
    let text = String::from_utf8(bytes).map_err(|_| too_long(StatusCode::BAD_REQUEST))?;
    let hash: Hash = Parameters::parse(query.as_deref(), &["sha256"])?.required("sha256")?;
    if hash != MeterNotice::hash(&text) {
        return Err(Failure::malformed(
            "the notice text does not match the signed hash",
        ));
    }
    if text.len() > NOTICE_BYTES_MAX || text.chars().any(char::is_control) {
        return Err(too_long(StatusCode::BAD_REQUEST));
    }
    api.notices.put(meter, event_loop::now(&api.clock), text);
    Ok(StatusCode::NO_CONTENT)
}

fn too_long(status: StatusCode) -> Failure {
    let detail = format!("a notice must be plain text of at most {NOTICE_BYTES_MAX} bytes");
    let name = if status == StatusCode::PAYLOAD_TOO_LARGE {
        "too_large"
    } else {
        "malformed_request"
    };
    Failure::new(status, name, detail)
}
