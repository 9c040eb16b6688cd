//! Deprecated HTML helpers, kept for programs written against earlier releases.

use super::page;
use crate::text::one_line;
use maud::html;
use std::io;
use std::io::Write;

/// Escapes text for HTML.
#[deprecated(note = "use a maud template or `document::Document`")]
pub fn escaped(text: &str) -> String {
    html! { (one_line(text)) }.0.replace('\'', "&#39;")
}

/// Writes a page up to and including its first heading.
#[deprecated(note = "use `document::Document`")]
pub fn begin(writer: &mut dyn Write, title: &str) -> io::Result<()> {
    let page = page(&one_line(title), true, &html! {}).0;
    writeln!(writer, "{}", page.trim_end_matches("</body></html>"))
}
