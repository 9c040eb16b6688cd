//! Extracts the user's language and session from a page request.

use super::super::Api;
use super::super::access::{AuthenticatedReader, Reader, cookie};
use super::reader_name;
use crate::api::registry::shared_registry;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, header};
use std::convert::Infallible;
use wattle_market::interval::Timestamp;
use wattle_pages::Language;
use wattle_pages::frame::Viewer;
use wattle_reports::trading::has_sellers;

/// The cookie that remembers a language.
const LANGUAGE: &str = "wattle-lang";

/// The context of a page request.
#[derive(Debug, Clone)]
pub(in crate::api) struct PageContext {
    pub(super) language: Language,
    /// The same address in the other language.
    pub(super) other_language: String,
    /// The name of the signed-in user.
    pub(super) reader: Option<String>,
    /// The role of the signed-in user.
    pub(super) viewer: Viewer,
    /// The node's address as the browser requested it.
    pub(in crate::api) url: String,
    /// When the session's browser key expires, and whether it is the office's.
    pub(super) key_expiry: Option<(Timestamp, bool)>,
    /// False if the navigation has a tenant's tabs, and nobody in the park sells.
    pub(super) has_market: bool,
    is_chosen: bool,
}

impl PageContext {
    /// The cookie that stores a newly chosen language.
    pub(super) fn chosen(&self) -> Option<HeaderValue> {
        let code = self.language.code();
        let cookie = format!("{LANGUAGE}={code}; Path=/; Max-Age=31536000; SameSite=Lax");
        self.is_chosen
            .then(|| HeaderValue::from_str(&cookie).ok())
            .flatten()
    }
}

impl FromRequestParts<Api> for PageContext {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<PageContext, Infallible> {
        if let Some(known) = parts.extensions.get::<PageContext>() {
            return Ok(known.clone());
        }
        let query = parts.uri.query().unwrap_or_default().to_owned();
        let typed = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "lang");
        let typed = typed.as_ref().map(|(_, value)| &**value);
        let is_chosen = typed.is_some();
        let remembered = cookie(&parts.headers, LANGUAGE);
        let accepted = header_text(&parts.headers, header::ACCEPT_LANGUAGE);
        let language = of(typed.or(remembered).or(accepted).unwrap_or_default());
        let host = header_text(&parts.headers, header::HOST).unwrap_or("localhost");
        let scheme = if api.tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{host}");
        let other_language = in_other_language(parts.uri.path(), &query, language);
        let identified = match cookie(&parts.headers, &api.sessions.cookie) {
            Some(_) => AuthenticatedReader::from_request_parts(parts, api)
                .await
                .ok(),
            None => None,
        };
        let viewer = match identified {
            Some(AuthenticatedReader(_, Reader::Tenant(own))) => Viewer::Tenant(own),
            Some(AuthenticatedReader(_, Reader::Office)) => Viewer::Office,
            _ => Viewer::Visitor,
        };
        let key_expiry = match identified {
            Some(AuthenticatedReader(key, _)) => super::join::expiry(api, key).await,
            None => None,
        };
        let reader = match identified {
            Some(identified) => reader_name(api, language, identified).await,
            None => None,
        };
        let has_tabs = matches!(viewer, Viewer::Tenant(_))
            || viewer == Viewer::Office && parts.uri.path().starts_with("/participants/");
        let has_market = !has_tabs || has_market(api).await;
        Ok(PageContext {
            language,
            other_language,
            reader,
            viewer,
            url,
            key_expiry,
            has_market,
            is_chosen,
        })
    }
}

/// A solar contract is on the Trade page too, even if its seller stays out of the market.
async fn has_market(api: &Api) -> bool {
    let own = api.clone();
    let found = api.ask(move |view| {
        let state = view.ledger().state();
        let has_contract = state.billing.contracts().next().is_some();
        has_contract || has_sellers(&shared_registry(&own, view), state.clock().next_gate)
    });
    found.await.unwrap_or(true)
}

fn header_text(headers: &HeaderMap, name: header::HeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

/// Whether the client accepts HTML.
pub(super) fn wants_page(headers: &HeaderMap) -> bool {
    header_text(headers, header::ACCEPT).is_some_and(|kinds| kinds.contains("text/html"))
}

/// The language that a list like `zh-CN,en;q=0.8` begins with.
fn of(list: &str) -> Language {
    if list.trim_start().to_ascii_lowercase().starts_with("zh") {
        Language::Chinese
    } else {
        Language::English
    }
}

fn in_other_language(path: &str, query: &str, language: Language) -> String {
    let other = match language {
        Language::English => Language::Chinese,
        Language::Chinese => Language::English,
    };
    let kept = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "lang");
    let mut query = form_urlencoded::Serializer::new(String::new());
    let query = query.extend_pairs(kept).append_pair("lang", other.code());
    format!("{path}?{}", query.finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_accepted_language_is_used_and_switching_language_keeps_the_query() {
        assert_eq!(of("zh-CN,zh;q=0.9,en;q=0.8"), Language::Chinese);
        assert_eq!(of("en-US,zh;q=0.5"), Language::English);
        assert_eq!(of(""), Language::English);
        let other = in_other_language(
            "/participants/3",
            "month=2026-07&lang=en",
            Language::English,
        );
        assert_eq!(other, "/participants/3?month=2026-07&lang=zh-CN");
    }
}
