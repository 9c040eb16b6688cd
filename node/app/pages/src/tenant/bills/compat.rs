//! Deprecated list of bills, kept for programs written against earlier releases.

use super::{Bills, overview};
use crate::frame::Content;

/// Renders the list.
#[deprecated(note = "use `overview`; the page's summary knows the shortfall")]
pub fn list(page: &Bills<'_>, _shortfall: i128) -> Content {
    overview(page)
}
