//! Deprecated items.

use maud::{Markup, html};
use tr::tr;

/// Links to the forms of other tariffs.
#[deprecated(since = "0.3.0", note = "use `other_prices`")]
pub fn tariffs(others: impl Iterator<Item = u16>) -> Markup {
    html! { div.actions { @for id in others {
        a.button.secondary.small href={ "?tariff=" (id) } { (tr!("Tariff {}", id)) }
    } } }
}
