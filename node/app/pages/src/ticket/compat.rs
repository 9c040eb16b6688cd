//! Deprecated order pages, kept for programs written against earlier releases.

use crate::frame::Content;
use crate::market::NextDayPrices;
use crate::sign::Sign;
use crate::{sign, trade};
use maud::{Markup, html};
use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::event::OrderItem;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_office::plan::order::{Execution, placement};

/// The order form for the first point.
#[deprecated(since = "0.2.0", note = "use `trade::page`")]
pub fn form(
    participant: ParticipantId,
    points: &[RegisteredPoint],
    ahead: &NextDayPrices,
    utc_offset_minutes: i16,
) -> Markup {
    let clock = (ahead.first, utc_offset_minutes);
    let fields = trade::Fields(Vec::new());
    let form = |point| trade::order::form(participant, point, clock, &fields, "");
    points.first().map(form).unwrap_or_default()
}

/// Who can sign an order here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Signing {
    /// The browser has no key, or runs no script.
    Nobody,
    /// The browser has a key that the tenant has not authorized to trade.
    NotYet,
    /// The browser signs this message, which ends with the event's body.
    Browser {
        /// In hexadecimal.
        message: String,
        /// The length of the event's body in bytes.
        body: usize,
    },
}

/// An order as it was typed.
#[derive(Debug)]
pub struct Ticket {
    /// The tenant.
    pub participant: ParticipantId,
    /// The order.
    pub order: OrderItem,
    /// Its maximum cost, or the reason for its rejection and the remedy.
    pub worst: Result<Money, (String, String)>,
    /// A warning to show before signing.
    pub doubt: Option<String>,
    /// Who signs it.
    pub signing: Signing,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
}

/// The review of an order for one interval.
#[deprecated(since = "0.2.0", note = "use `trade::review`")]
#[allow(deprecated)]
pub fn ticket(ticket: &Ticket) -> Content {
    let items = [ticket.order];
    let back = format!("/participants/{}/trade", ticket.participant);
    let body = match &ticket.worst {
        Err((what, next)) => sign::problem(&format!("{what} {next}")),
        Ok(worst) => html! {
            @let place = tr!("Point {}", items[0].point.0);
            (trade::order::summary(&items, &place, *worst, ticket.utc_offset_minutes))
            @if let Some(doubt) = &ticket.doubt { p.verdict { (doubt) } }
            (Sign::new(&[placement(&items, Execution::default())], tr!("Place order"), &back).form())
        },
    };
    Content {
        title: tr!("Review order"),
        body,
    }
}
