//! Sign-in and error pages, and the warning about stale data.

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::Timestamp;
use wattle_words::language::{Language, catalog, current_language, translated};
use wattle_words::moment;

use crate::frame::Content;
use crate::join::{centered, head};
use crate::sign;
use crate::ui::{Icon, icon};

/// Puts a warning above `body` if the node's data has been stale `since` a time.
pub fn dated(
    body: Html,
    since: Option<Timestamp>,
    now: Timestamp,
    utc_offset_minutes: i16,
) -> Html {
    let Some(since) = since else { return body };
    let warning = tr!(
        "This node is out of sync with the park. Its data is from {0} ({1} min ago) and may be \
         outdated. Use another node if you can.",
        moment::minute_text(since, utc_offset_minutes),
        now.0.saturating_sub(since.0).div_ceil(60_000)
    );
    html! { p.verdict id="stale" { (warning) } (body) }
}

/// The page for a visitor without a session. A browser that has a key signs in by itself.
pub fn signed_out(url: &str) -> Content {
    let body = centered(html! { section {
        (head(Icon::User, &tr!("Sign in required")))
        form.form data-sign-in hidden {
            button.block { (tr!("Sign in with this device")) }
            (sign::status())
        }
        p { (tr!("New here? Ask the park office for an invitation and scan it with this device.")) }
        p.soft { (tr!("If you have joined before, use the same browser and address.")) }
        details {
            summary { (tr!("Sign in with a key file")) }
            p { code { "wattle login " (url) } br; code { "wattle open" } }
            p.soft { (tr!("The session is read-only and lasts one hour.")) }
        }
    } });
    Content {
        title: tr!("Sign in required"),
        body,
    }
}

/// The error page for an HTTP status.
pub fn failed(status: u16, detail: &str) -> Content {
    let title = match status {
        400 | 422 => tr!("Invalid request"),
        403 => tr!("Access denied"),
        404 => tr!("Page not found"),
        _ => tr!("Page temporarily unavailable"),
    };
    // A detail that contains values has no translation, so the status code selects the message.
    let is_readable = current_language() == Language::English || catalog().contains_key(detail);
    let detail = match status {
        403 if !is_readable => tr!("Your key has no access to this page."),
        404 if !is_readable => tr!("Check the address."),
        _ => translated(detail),
    };
    let body = centered(html! { section {
        (icon(Icon::Info))
        h1 { (title) }
        p data-problem { (detail) }
        a.button.secondary.block href="/" { (tr!("Back to park overview")) }
    } });
    Content { title, body }
}
