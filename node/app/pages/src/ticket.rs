//! The result of a signed order.

use maud::html;
use tr::tr;
use wattle_formats::registration::ParticipantId;

use crate::frame::Content;

/// What became of a signed order.
#[derive(Debug)]
pub struct Outcome {
    /// The tenant.
    pub participant: ParticipantId,
    /// Each order's rejection reason, or `None` if it was accepted. The whole field is `None` while
    /// the outcome is pending.
    pub items: Option<Vec<Option<String>>>,
}

/// The page.
pub fn outcome(outcome: &Outcome) -> Content {
    let body = html! {
        p { a href={ "/participants/" (outcome.participant) } { "← " (tr!("My account")) } }
        @match &outcome.items {
            None => {
                h1 { (tr!("Order pending")) }
                p { (tr!("The node has received your order and is waiting for confirmation. Check again shortly.")) }
            }
            Some(items) => @for item in items { @match item {
                None => {
                    h1 { (tr!("Order accepted")) }
                    p.verdict.good { (tr!("Your order has entered the market for its interval.")) }
                }
                Some(reason) => {
                    h1 { (tr!("Order rejected")) }
                    p.verdict { (reason) }
                }
            } }
        }
    };
    Content {
        title: tr!("Order status"),
        body,
    }
}
