//! Self-contained HTML pages, without scripts or external resources.

use maud::{Html, html};

use crate::language;

/// The style sheet of printable reports.
pub const STYLE: &str = include_str!("report.css");

pub(crate) fn page(title: &str, is_wide: bool, body: &Html) -> Html {
    html! {
        (Html::from_already_escaped_const("<!doctype html>\n"))
        html lang=(language::code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy"
                    content="default-src 'none'; style-src 'unsafe-inline'; img-src data:";
                title { (title) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body.landscape[is_wide] { h1 { bdi { (title) } } (body) }
        }
    }
}
