//! How pages show a review's doubts, and how a form confirms them.

use maud::{Html, html};
use tr::tr;
use wattle_office::plan::{Doubt, DoubtKind};
use wattle_office::review::Confirmed;

use crate::office::sentence;
use crate::ui::Tone;

/// Marks what a page says about a doubt with its code and kind. The content is empty if another
/// part of the page has the text.
pub(crate) fn marked(doubt: &Doubt, content: &Html) -> Html {
    html! { div.full data-doubt=(doubt.code.name()) data-kind=(doubt.kind.name())
    hidden[crate::ui::is_blank(content)] { (content) } }
}

/// The color of a doubt's notice.
pub(crate) fn tone(doubt: &Doubt) -> Tone {
    match doubt.kind {
        DoubtKind::Note => Tone::Neutral,
        DoubtKind::Mistake => Tone::Warn,
        DoubtKind::Missing => Tone::Bad,
    }
}

/// A notice for each doubt.
pub(crate) fn list(doubts: &[Doubt]) -> Html {
    html! { @for doubt in doubts {
        (marked(doubt, &crate::office::message(tone(doubt), &sentence(&doubt.text))))
    } }
}

/// How a form uses a confirmation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checkbox {
    /// The form cannot be sent without it.
    Required,
    /// It decides about one row among several.
    Optional { is_checked: bool },
}

/// The checkbox that confirms the probable mistakes among some doubts, if there are any. Its value
/// is their codes, so that it confirms none that is raised later.
pub(crate) fn confirmation(name: &str, doubts: &[Doubt], checkbox: Checkbox) -> Html {
    let codes = Confirmed::of(doubts);
    html! { @if !codes.is_empty() { label.full.check {
        input type="checkbox" name=(name) value=(codes) required[checkbox == Checkbox::Required]
            checked[checkbox == Checkbox::Optional { is_checked: true }];
        (tr!("I have checked these values, and they are correct."))
    } } }
}
