//! Deprecated pages, kept for programs written against earlier releases.

use maud::html;
use tr::tr;

use super::signed_out;
use crate::frame::Content;

/// The challenge that a browser key signs in order to sign in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    /// The message in hexadecimal.
    pub message: String,
    /// The time in it.
    pub time_ms: u64,
}

/// The sign-in page. The script now requests the message to sign itself.
#[deprecated(since = "0.2.0", note = "use `signed_out`")]
pub fn sign_in(_: &Request, url: &str) -> Content {
    signed_out(url)
}

/// Links to all participants.
#[deprecated(note = "use `office::tenants::list`")]
pub fn participants(all: &[(u32, String)]) -> Content {
    let body = html! {
        h1 { (tr!("Participants")) }
        ul.names { @for (id, name) in all {
            li {
                a href={ "/participants/" (id) } { bdi { (wattle_words::text::one_line(name)) } }
                " " span.soft { "#" (id) }
            }
        } }
    };
    Content {
        title: tr!("Participants"),
        body,
    }
}
