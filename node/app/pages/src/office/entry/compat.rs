//! Deprecated items.

use maud::{Markup, html};
use tr::tr;
use wattle_office::Fields;
use wattle_office::entry::Form;

use crate::frame::Content;
use crate::sign::Sign;

/// Links to the forms of other tariffs.
#[deprecated(since = "0.3.0", note = "use `other_prices`")]
pub fn tariffs(others: impl Iterator<Item = u16>) -> Markup {
    html! { div.actions { @for id in others {
        a.button.secondary.small href={ "?tariff=" (id) } { (tr!("Tariff {}", id)) }
    } } }
}

/// Shows the form with `more` below it, or its review. Saving returns to the path `back`.
#[deprecated(since = "0.4.0", note = "use `render`")]
#[allow(deprecated)]
pub fn page(form: &Form, fields: &Fields, back: &str, more: &Markup) -> Content {
    let review = form.review.iter().flatten().next();
    let sign = |label, then: &str| Some(Sign::new(&review?.actions, label, then));
    super::layout(form, &Markup::default(), &sign, fields, back, more)
}
