//! The importer's questions, and the fields that answer them.

use maud::{Html, html};
use tr::tr;
use wattle_office::Fields;
use wattle_office::layout::is_lasting;
use wattle_office::plan::tenants::{ReadMode, main_meter_question};
use wattle_office::upload::Parsed;
use wattle_office::upload::options::{chosen, fill, label};

use crate::office::{collapsible_list, message, name, sentence};
use crate::ui::{self, Icon, Tone};

/// Why the file was stopped, or else its warnings.
pub(super) fn questions(file: &Parsed) -> Html {
    let warnings: Vec<_> = file
        .warnings
        .iter()
        .enumerate()
        .map(|(index, warning)| {
            html! { li.flag {
                span.text-warn { (ui::icon(Icon::Alert)) }
                div { (sentence(&warning.text)) (choices(&index.to_string(), &warning.options)) }
            } }
        })
        .collect();
    html! {
        @if let Some(stop) = &file.stop {
            @let has_menu = [ReadMode::question(), main_meter_question(), super::grid::advice()];
            @let is_question = has_menu.iter().any(|it| stop.text.ends_with(it));
            @let is_error = stop.options.is_empty() && !is_question;
            @let tone = if is_error { Tone::Bad } else { Tone::Warn };
            div data-stop { (message(tone, &stop.text)) (choices("file", &stop.options)) }
        }
        @for (index, question) in file.questions.iter().enumerate() { div data-question {
            (message(Tone::Warn, &question.text))
            (choices(&format!("file{index}"), &question.options))
        } }
        @if !warnings.is_empty() { div { (collapsible_list(&warnings, 3)) } }
    }
}

/// Alternatives: radio buttons, and inputs for options with a placeholder.
pub(super) fn choices(group: &str, options: &[String]) -> Html {
    html! { @if !options.is_empty() { div.choices {
        @for option in options {
            @if fill(option, "").is_some() { (blank(option)) (apply()) }
            @else { label.check {
                input type="radio" name={ "as:" (group) } value=(option);
                (name(&label(option).unwrap_or_default()))
            } }
        }
    } } }
}

/// The answers so far. Clearing one withdraws it.
pub(super) fn previous_answers(fields: &Fields) -> Html {
    let mut all = chosen(fields);
    all.retain(|it| fields.get(&format!("shown:{it}")).is_none());
    html! { @if !all.is_empty() { div.choices {
        span.soft { (tr!("Your answers")) }
        @for (index, option) in all.iter().enumerate() { label.check {
            input type="checkbox" name=(format!("kept:{index:04}")) value=(option) checked
                data-lasting[is_lasting(option)];
            (name(&label(option).unwrap_or_else(|| option.clone())))
        } }
    } } }
}

/// How the file was read, and every option that changes it.
pub(super) fn parsing_options<'a>(options: impl Iterator<Item = &'a str>, how: &[String]) -> Html {
    let (blanks, switches): (Vec<_>, Vec<_>) = options.partition(|it| fill(it, "").is_some());
    html! { details {
        summary { (tr!("How the file is read")) }
        ul.soft.how tabindex="0" { @for line in how { li { (name(line)) } } }
        div.options {
            label { (tr!("Values and times")) select name="as:more" {
                option value="" { (tr!("Choose…")) }
                @for it in switches { option value=(it) { (label(it).unwrap_or_default()) } }
            } }
            @for option in blanks { (blank(option)) }
        }
        (apply())
    } }
}

pub(super) fn apply() -> Html {
    html! { button.secondary { (tr!("Update preview")) } }
}

fn blank(option: &str) -> Html {
    let kind = if option.ends_with("YYYY-MM-DD") {
        "date"
    } else {
        "text"
    };
    html! { label {
        (label(option).unwrap_or_default()) input type=(kind) name={ "fill:" (option) };
    } }
}
