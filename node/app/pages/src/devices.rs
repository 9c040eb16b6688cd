//! Authorized browsers, their limits and their revocation.

use maud::{Html, html};
use tr::tr;
use wattle_formats::browser::{BrowserKey, Permission, days_after};
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use crate::assets::FORMS;
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{Icon, Tone, badge, empty, heading, icon, notice};

/// A tenant who only opens the monthly bill must still see the warning.
const TENANT_WARNING_DAYS: u16 = 35;
const OFFICE_WARNING_DAYS: u16 = 14;

/// A list of browser keys.
#[derive(Debug)]
pub struct Devices {
    /// The active keys.
    pub keys: Vec<BrowserKey>,
    /// The session's key, if it is a browser key.
    pub viewer: Option<BrowserKey>,
    /// Park time.
    pub now: Timestamp,
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
}

/// A tenant's page.
pub fn devices(page: &Devices, participant: ParticipantId) -> Content {
    let title = tr!("Linked devices");
    let grant = page
        .viewer
        .as_ref()
        .and_then(|it| it.authority(Permission::Orders, page.now));
    let body = html! {
        link rel="stylesheet" href=(FORMS.address());
        (heading(&title, "", html! {}))
        section { (page.list(&format!("/participants/{participant}/devices"), |_| None)) }
        div.cards {
            @if let Some(limits) = grant.map(|it| &it.terms.limits) { section {
                h2 { (tr!("Limits of this device")) }
                dl.facts {
                    dt { (tr!("Per order")) } dd { (shown::amount(limits.event_amount)) }
                    dt { (tr!("Per day, all devices")) }
                    dd { (shown::amount(limits.day_amount)) }
                    dt { (tr!("Highest buying price")) }
                    dd { (shown::unit_price(limits.max_price)) }
                    dt { (tr!("Lowest selling price")) }
                    dd { (shown::unit_price(limits.min_price)) }
                }
                p.soft { (tr!("The ledger enforces these limits. No device can withdraw money.")) }
            } }
            (add_device_help())
        }
    };
    Content { title, body }
}

/// The warning that every page shows when the session's browser key is about to expire.
pub fn expiry_warning(
    (expires, is_office): (Timestamp, bool),
    now: Timestamp,
    utc_offset_minutes: i16,
) -> Html {
    let text = html! { p id="expiring" {
        (tr!("This device's access expires on {}.", date(expires, utc_offset_minutes))) " "
        @if is_office { (tr!("The registrar renews it with a new invitation.")) }
        @else { (tr!("Ask the park office for a new invitation.")) }
    } };
    let is_due = is_expiring(expires, is_office, now);
    html! { @if is_due { div.no-print { (notice(Tone::Warn, text)) } } }
}

pub(crate) fn add_device_help() -> Html {
    html! { section {
        h2 { (tr!("New or lost phone")) }
        p { (tr!("To add a device, ask the park office for an invitation and scan it. Revoke a \
             lost phone here or call the office, then check your orders and contracts: they stay \
             in effect.")) }
        p.soft { (tr!("If you have your own key file, you can also run:")) " " code { "wattle invite" } }
    } }
}

impl Devices {
    /// The keys, each with its holder's name if `holder` gives one. `here` is the page's address.
    pub(crate) fn list(&self, here: &str, holder: impl Fn(&BrowserKey) -> Option<String>) -> Html {
        if self.keys.is_empty() {
            return empty(Icon::Phone, &tr!("No device has joined yet."));
        }
        let date = |time| date(time, self.utc_offset_minutes);
        html! { ul.rows.signing { @for device in &self.keys {
            @let holder = holder(device).map(|name| name + " · ").unwrap_or_default();
            @let name = one_line(&(holder + &device.label));
            @let added = device.authorities.first().map_or(self.now, |it| it.granted);
            li data-device=(device.key) {
                (icon(device.participant.map_or(Icon::Building, |_| Icon::Phone)))
                div {
                    b { bdi { (name) } } " "
                    @if self.is_viewer(device.key) { (badge(Tone::Good, &tr!("This device"))) }
                    @if is_expiring(device.expires(), device.participant.is_none(), self.now) {
                        (badge(Tone::Warn, &tr!("Expires soon")))
                    }
                    span.soft { (tr!("{0} to {1}", date(added), date(device.expires()))) }
                }
                (self.revoke(device.key, &name, here))
            }
        } }
        @if self.viewer.is_none() { p.soft {
            (tr!("To revoke a device, use a linked device or run:")) " "
            code { "wattle browser-key revoke KEY" }
        } } }
    }

    fn is_viewer(&self, key: PublicKey) -> bool {
        self.viewer.as_ref().is_some_and(|it| it.key == key)
    }

    fn revoke(&self, key: PublicKey, name: &str, here: &str) -> Html {
        let then = if self.is_viewer(key) { "/" } else { here };
        let form = Sign::plain(Action::RevokeDelegate { key }, tr!("Revoke"), then)
            .class("danger small")
            .confirm(tr!("Revoke {}? It loses access immediately.", name));
        html! { @if self.viewer.is_some() { (form.form()) } }
    }
}

fn is_expiring(expires: Timestamp, is_office: bool, now: Timestamp) -> bool {
    expires
        <= days_after(
            now,
            if is_office {
                OFFICE_WARNING_DAYS
            } else {
                TENANT_WARNING_DAYS
            },
        )
}

fn date(time: Timestamp, utc_offset_minutes: i16) -> String {
    moment::day_and_time(DeliveryInterval::containing(time), utc_offset_minutes).0
}
