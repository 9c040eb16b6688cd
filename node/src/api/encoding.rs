//! Compresses entries and statements for clients that accept gzip.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse as _, Response};
use wattle_formats::export::gzip;

/// What a request's `Accept-Encoding` allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    Identity,
    Gzip,
}

impl<S: Send + Sync> FromRequestParts<S> for Encoding {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Encoding, Infallible> {
        let lists = parts.headers.get_all(header::ACCEPT_ENCODING).iter();
        let mut codings = lists.flat_map(|list| list.to_str().unwrap_or_default().split(','));
        Ok(if codings.any(is_gzip) {
            Encoding::Gzip
        } else {
            Encoding::Identity
        })
    }
}

fn is_gzip(coding: &str) -> bool {
    let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
    let weight = weight
        .split_once('=')
        .map(|(_, it)| it.trim().parse::<f32>());
    name.trim().eq_ignore_ascii_case("gzip") && matches!(weight, Some(Ok(it)) if it > 0.0)
}

impl Encoding {
    /// A response with this body. Compression takes milliseconds, so call it while reading.
    pub(super) fn respond(self, media: &'static str, body: Vec<u8>) -> Response {
        let headers = [
            (header::CONTENT_TYPE, media),
            (header::VARY, "Accept-Encoding"),
        ];
        if self == Encoding::Identity {
            return (headers, body).into_response();
        }
        let mut response = (headers, gzip::compress(&body)).into_response();
        let name = HeaderValue::from_static("gzip");
        response
            .headers_mut()
            .insert(header::CONTENT_ENCODING, name);
        response
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn accept_encoding_with_quality_zero_disables_gzip() {
        let codings = [
            "gzip",
            " GZip ; q=0.5",
            "gzip;q=0",
            "gzip;q=0.000",
            "br",
            "",
        ];
        let accepted = [true, true, false, false, false, false];
        assert_eq!(codings.map(super::is_gzip), accepted);
    }
}
