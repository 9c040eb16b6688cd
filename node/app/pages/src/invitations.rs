//! The office's invitations: issuing, printing and confirming them.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use tr::tr;
use wattle_client::api::Invitation;
use wattle_formats::browser::{BrowserGrant, Ceiling};
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_words::moment;
use wattle_words::text::one_line;

use crate::assets::{FORMS, JOIN};
use crate::devices::Devices;
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{Icon, Tone, badge, empty, heading, icon, notice};

const HERE: &str = "/office/invitations";

/// The data of these pages.
#[derive(Debug)]
pub struct Office {
    /// The names of all participants.
    pub participants: BTreeMap<ParticipantId, String>,
    /// Those with a current or future point.
    pub tenants: BTreeSet<ParticipantId>,
    /// The tenants' invitations that are neither confirmed nor expired.
    pub open: Vec<Invitation>,
    /// All browser keys.
    pub devices: Devices,
    /// The node that stores the invitations.
    pub node: u64,
}

/// Open invitations, pending requests and devices.
pub fn overview(page: &Office) -> Content {
    let (pending, unused): (Vec<_>, Vec<_>) = page.open.iter().partition(|it| it.request.is_some());
    content(
        html! {},
        html! {
            @for invitation in pending { (request(page, invitation)) }
            div.cards.sheets {
                section { h2 { (tr!("Invite a tenant")) } (issue(page)) }
                section {
                    div.card-head {
                        h2 { (tr!("Not scanned yet")) }
                        @if unused.len() > 1 { a href="?id=all" { (tr!("Print all")) } }
                    }
                    @if unused.is_empty() { (empty(Icon::Check, &tr!("No open invitations."))) }
                    ul.rows { @for invitation in unused { li { a href={ "?id=" (invitation.id) } {
                        div {
                            b { bdi { (page.name(invitation.participant)) } }
                            span.soft { (page.validity(invitation)) }
                        }
                        (icon(Icon::Right))
                    } } } }
                    p.soft { (tr!("Only invitations issued on node {} are listed.", page.node)) }
                }
            }
            section id="devices" {
                h2 { (tr!("Linked devices")) }
                (page.devices.list(HERE, |device| Some(page.name(device.participant))))
            }
        },
    )
}

/// One invitation's QR code and confirmation form, or with the ID `all` every unused QR code.
pub fn sheets(page: &Office, id: &str) -> Content {
    let is_shown = |it: &&Invitation| it.id == id || id == "all" && it.request.is_none();
    let shown: Vec<_> = page.open.iter().filter(is_shown).collect();
    let print = html! {
        (back_link())
        button.secondary data-print { (icon(Icon::Print)) (tr!("Print")) }
    };
    content(
        print,
        html! {
            @if shown.is_empty() { (sign::problem(&closed())) }
            @if let Some(warning) = shown.iter().find_map(|it| it.address_warning()) {
                div.no-print id="unreachable" { (notice(Tone::Warn, html! { p { (warning) } })) }
            }
            div.cards.sheets { @for invitation in shown {
                section.invitation {
                    h2 { bdi { (tr!("Electricity account of {}", page.name(invitation.participant))) } }
                    div.qr { (qr(&invitation.url).unwrap_or_default()) }
                    ol {
                        li { (tr!("Scan the code with your phone and open it in the browser.")) }
                        li { (tr!("Tap “{}”.", tr!("Join with this device"))) }
                        li { (tr!("Give the six-digit code to the park office.")) }
                    }
                    p.soft { (page.validity(invitation)) }
                    p { code.link { (invitation.url) } }
                }
                @if invitation.id == id { (request(page, invitation)) }
            } }
        },
    )
}

/// The grant for the browser that shows `code`.
pub fn confirmation(page: &Office, id: &str, code: &str) -> Content {
    content(
        back_link(),
        grant(page, id, code).unwrap_or_else(|problem| sign::problem(&problem)),
    )
}

impl Office {
    fn name(&self, holder: Option<ParticipantId>) -> String {
        let name = holder.and_then(|id| self.participants.get(&id));
        name.map_or_else(
            || tr!("Park office"),
            |name| wattle_reports::labels::shown_name(name),
        )
    }

    fn ceiling(&self) -> Option<&Ceiling> {
        self.devices.viewer.as_ref()?.ceiling(self.devices.now)
    }

    fn validity(&self, invitation: &Invitation) -> String {
        let end = moment::minute_text(invitation.expires_ms, self.devices.utc_offset_minutes);
        tr!("For one device, until {}", end)
    }
}

fn grant(page: &Office, id: &str, code: &str) -> Result<Html, String> {
    let ceiling = page.ceiling().ok_or_else(not_allowed)?;
    let invitation = page.open.iter().find(|it| it.id == id).ok_or_else(closed)?;
    let request = invitation
        .confirmed_by(code)
        .ok_or_else(|| match invitation.request {
            None => tr!("No device has accepted this invitation yet."),
            Some(_) => tr!(
                "The code does not match. Check it with the tenant. If their phone shows no \
             code, someone else used the invitation: cancel it."
            ),
        })?;
    let action = Action::GrantBrowserKey(Box::new(BrowserGrant {
        key: request.key,
        participant: invitation.participant,
        label: request.label.clone(),
        terms: ceiling.terms(page.devices.now),
        proof: request.proof,
    }));
    // Whoever holds the invitation can compose this address, so a link must offer no button.
    Ok(html! {
        div hidden { (Sign::plain(action, String::new(), HERE).direct().form()) }
        (self::request(page, invitation))
    })
}

fn issue(page: &Office) -> Html {
    if page.ceiling().is_none() {
        return html! { p { (not_allowed()) } };
    }
    let linked = page.devices.keys.iter().map(|it| it.participant);
    let reached: Vec<_> = linked
        .chain(page.open.iter().map(|it| it.participant))
        .flatten()
        .collect();
    let rest = page.tenants.iter().filter(|id| !reached.contains(id));
    let rest: Vec<_> = rest.map(ToString::to_string).collect();
    html! {
        form.form data-invite {
            label { (tr!("Tenant")) select name="participants" required {
                option value="" { (tr!("Select a tenant")) }
                @for (id, name) in &page.participants { option value=(id) { (one_line(name)) } }
                @if rest.len() > 1 {
                    option value=(rest.join(" ")) { (tr!("All {} not yet invited", rest.len())) }
                }
            } }
            button { (tr!("Create invitation")) }
            (sign::status())
        }
        p.soft { (tr!("Show, print or send the QR code. It gives no access until you confirm the \
             code from the tenant's phone.")) }
    }
}

/// The page never shows the code, so the office has to get it from the tenant.
fn request(page: &Office, invitation: &Invitation) -> Html {
    html! { section.request.no-print data-invitation=(invitation.id) {
        div.card-head {
            h2 { bdi { (tr!("Confirm a device of {}", page.name(invitation.participant))) } }
            @if let Some(request) = &invitation.request {
                (badge(Tone::Warn, &one_line(&request.label)))
            }
        }
        p.soft { (tr!("Accept a code only in person, or from a phone number that you know.")) }
        form.form data-direct action=(HERE) {
            input type="hidden" name="id" value=(invitation.id);
            label {
                (tr!("Six-digit code"))
                input name="code" required inputmode="numeric" autocomplete="off";
            }
            button { (tr!("Confirm device")) }
            (sign::status())
        }
        form data-post={ "/v1/invitations/" (invitation.id) "/cancel" } data-then=(HERE) {
            button.plain { (tr!("Cancel invitation")) }
            (sign::status())
        }
    } }
}

/// A QR code with the standard margin of four modules.
fn qr(text: &str) -> Option<Html> {
    let code = QrCode::encode_text(text, QrCodeEcc::Medium).ok()?;
    let size = code.size();
    let mut path = String::new();
    for y in 0..size {
        path.extend(
            (0..size)
                .filter(|x| code.get_module(*x, y))
                .map(|x| format!("M{x} {y}h1v1h-1z")),
        );
    }
    Some(html! {
        svg viewBox={ "-4 -4 " (size + 8) " " (size + 8) } shape-rendering="crispEdges"
            role="img" aria-label=(tr!("QR code")) { path fill="#000" d=(path) {} }
    })
}

fn content(actions: Html, body: Html) -> Content {
    let title = tr!("Invitations");
    let body = html! {
        link rel="stylesheet" href=(FORMS.address());
        script src=(JOIN.address()) defer {}
        div.no-print { (heading(&title, "", actions)) }
        (body)
    };
    Content { title, body }
}

fn back_link() -> Html {
    html! { a.button.secondary href=(HERE) { (icon(Icon::Left)) (tr!("Back")) } }
}

fn closed() -> String {
    tr!("This invitation is already confirmed, cancelled or expired.")
}

fn not_allowed() -> String {
    tr!("This browser cannot invite tenants. Ask the registrar for an office invitation.")
}
