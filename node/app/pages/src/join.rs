//! What an invited browser sees. `assets/join.js` shows one `data-step` at a time.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::Invitation;
use wattle_formats::browser::browser_key_message;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_words::text::one_line;

use crate::assets::{FORMS, JOIN};
use crate::frame::Content;
use crate::sign;
use crate::ui::{Icon, icon};

/// Why a link leads to no invitation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unavailable {
    /// Its time has passed.
    Expired,
    /// The node with this ID issued it.
    OtherNode(u64),
    /// It was cancelled, or the link is incomplete.
    Unknown,
}

/// The invitation for a tenant of this name, or for the office.
pub fn join(invitation: &Invitation, tenant: Option<&str>, park: &Hash) -> Content {
    let title = match tenant {
        Some(name) => tr!("Join as {}", one_line(name)),
        None => tr!("Set up this device for park staff"),
    };
    let is_used = invitation.request.is_some();
    let steps = html! {
        script src=(JOIN.address()) defer {}
        section data-step="start" hidden[is_used] {
            (head(Icon::Phone, &title))
            p { @match tenant {
                Some(_) => (tr!("See your usage and bills, and trade energy with your neighbors. You \
                     need no app or password.")),
                None => (tr!("The registrar decides whether it serves the office or a meter \
                              reader.")),
            } }
            (form(invitation, park))
        }
        section data-step="code" hidden {
            (head(Icon::Shield, &tr!("Your confirmation code")))
            p.code {}
            p { @match tenant {
                Some(_) => (tr!("Give this code to the park office, in person or by phone.")),
                None => (tr!("Enter this code in the terminal that issued the invitation.")),
            } }
            p.soft { (tr!("Your account opens here as soon as the code is confirmed. You can also \
                 close this page and open the invitation again later.")) }
        }
        section data-step="used" hidden[!is_used] {
            (head(Icon::Alert, &tr!("This invitation has been used")))
            p { (tr!("An invitation works in one browser only. If you did not use it, tell the \
                 park office and ask for a new one.")) }
            (account_link())
        }
        section data-step="insecure" hidden {
            (head(Icon::Alert, &tr!("This connection is not secure")))
            p { (tr!("Ask the park office for an invitation whose link starts with https://.")) }
        }
        section data-step="unsupported" hidden {
            (head(Icon::Alert, &tr!("Use another browser")))
            p data-in-app hidden { b { (open_in_browser()) } }
            p { (tr!("This browser cannot create and store a key. Open the link in a current \
                 Chrome, Edge, Safari or Firefox. Your invitation is still valid.")) }
            p { code.link { (invitation.url) } }
        }
    };
    Content {
        title,
        body: centered(steps),
    }
}

/// The page for a link that no longer works, or not here.
pub fn unavailable(why: Unavailable) -> Content {
    let (step, title, text) = match why {
        Unavailable::Expired => (
            "expired",
            tr!("This invitation has expired"),
            tr!("Ask the park office for a new one."),
        ),
        Unavailable::OtherNode(node) => (
            "other-node",
            tr!("This invitation is for another address"),
            tr!(
                "It works only on node {}, which issued it. Scan the original QR code, or tell the \
                 park office.",
                node
            ),
        ),
        Unavailable::Unknown => (
            "unknown",
            tr!("This invitation is not valid"),
            tr!("It was cancelled, or the link is incomplete. Ask the park office for a new one."),
        ),
    };
    let body = centered(html! {
        section data-step=(step) { (head(Icon::Clock, &title)) p { (text) } (account_link()) }
    });
    Content { title, body }
}

pub(crate) fn centered(cards: Html) -> Html {
    html! { link rel="stylesheet" href=(FORMS.address()); div.narrow.welcome { (cards) } }
}

pub(crate) fn head(symbol: Icon, title: &str) -> Html {
    html! { (icon(symbol)) h1 tabindex="-1" { bdi { (title) } } }
}

fn form(invitation: &Invitation, park: &Hash) -> Html {
    // The key does not exist yet, so the script inserts it.
    let placeholder = PublicKey(sha256(&[b"placeholder"]).0);
    let message = hex::encode(&browser_key_message(
        park,
        &placeholder,
        invitation.participant,
    ));
    let home = invitation.participant.map_or("/office", |_| "/mine");
    let question = tr!("This browser is already linked to an account. Replace that link?");
    html! {
        form.form data-join=(invitation.id) data-then=(home) data-question=(question)
            data-message=(message.replace(&placeholder.to_string(), "{key}")) {
            label { (tr!("Device name")) input name="label" required maxlength="21"; }
            button.block { (tr!("Join with this device")) }
            (sign::status())
            noscript { (tr!("Enable JavaScript to submit.")) }
        }
        p.soft { (tr!("Your key stays in this browser, so do not use private browsing.")) }
    }
}

fn open_in_browser() -> String {
    tr!("Tap ··· at the top right and choose Open in Browser. A chat app may not keep your key.")
}

fn account_link() -> Html {
    html! { a.button.secondary.block href="/mine" { (tr!("Already joined? Open your account")) } }
}
