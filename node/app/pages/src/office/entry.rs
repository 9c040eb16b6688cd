//! A form and its review. The review is repeated on current data just before signing.

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_office::entry::tariff::upcoming;
use wattle_office::entry::{CheckedForm, Form, Input, InputKind, Review};
use wattle_office::review::{Confirmed, unconfirmed};
use wattle_office::{Fields, Park};
use wattle_reports::leases::tariff_name;

use super::{facts, hidden, message, sentence};
use crate::doubts::{self, Checkbox};
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{self, Tone};

const DRAFT: &str = "/office/draft";

/// Shows the form with `more` below it, or its review. Saving returns to the path `back`.
pub fn render(checked: &CheckedForm, fields: &Fields, back: &str, more: &Html) -> Content {
    let reviewed = checked.reviewed();
    let effect = html! { @if let Some(it) = reviewed { (super::effect(it.effect())) } };
    let sign = |label, then: &str| Some(Sign::of(reviewed?, label, then));
    layout(&checked.form, &effect, &sign, fields, back, more)
}

/// Makes the button that signs a form, from its label and the address that follows.
type Button<'a> = &'a dyn Fn(String, &str) -> Option<Sign>;

fn layout(
    form: &Form,
    effect: &Html,
    sign: Button<'_>,
    fields: &Fields,
    back: &str,
    more: &Html,
) -> Content {
    let body = html! { div.narrow {
        (ui::heading(&form.title, &form.subject, html! {}))
        (super::saved(fields))
        @match &form.review {
            Some(Ok(checked)) => (review(checked, effect, sign, fields, back)),
            other => {
                @if !form.missing.is_empty() { div data-problem { (doubts::list(&form.missing)) } }
                @else if let Some(Err(problem)) = other { (sign::problem(&sentence(problem))) }
                (editor(form, fields, back))
                (more)
            }
        }
    } };
    super::page(form.title.clone(), body)
}

/// Links to the prices of other tariffs, of the `open` months and of next month.
pub fn other_prices(
    open: impl Iterator<Item = LocalMonth>,
    fields: &Fields,
    park: Park<'_>,
) -> Html {
    let (from, all) = upcoming(park);
    let months = open.chain([LocalMonth::of(from, park.offset())]);
    let to = |name, value: String| {
        let kept = ["month", "tariff"].map(|it| (it, fields.get(it).unwrap_or_default()));
        let kept = kept
            .into_iter()
            .fold(Fields::default(), |all, (name, it)| all.with(name, it));
        kept.with(name, value).address("")
    };
    html! { div.actions {
        @for month in months {
            a.button.secondary.small href=(to("month", month.to_string())) { (month) }
        }
        @for id in all.keys().filter(|_| all.len() > 1) {
            a.button.secondary.small href=(to("tariff", id.to_string())) {
                (sentence(&tariff_name(*id, park.registry, from)))
            }
        }
    } }
}

fn editor(form: &Form, fields: &Fields, back: &str) -> Html {
    // The month leads back to its draft.
    let has_month = form.inputs.iter().any(|it| it.name == "month");
    let month = fields
        .get("month")
        .filter(|_| !has_month && back.starts_with(DRAFT));

    html! { section {
        (facts(&form.facts))
        @if !form.inputs.is_empty() { form.form.entry autocomplete="off" {
            input type="hidden" name="step" value="review";
            @if let Some(month) = month { input type="hidden" name="month" value=(month); }
            @for one in &form.inputs { (input(one)) }
            div.actions {
                @if form.inputs.iter().any(|it| it.name == "step") { button { (tr!("Continue")) } }
                @else { button { (tr!("Review entry")) } }
                a.button.plain href=(back) { (tr!("Go back")) }
            }
        } }
        @if let Some(note) = &form.note { (message(Tone::Neutral, note)) }
    } }
}

fn input(input: &Input) -> Html {
    let Input {
        name,
        value,
        is_required,
        ..
    } = input;
    let label = sentence(&input.label);
    let kind = match input.kind {
        InputKind::Date => "date",
        InputKind::Time => "datetime-local",
        _ => "text",
    };
    let mode = (input.kind == InputKind::Number).then_some("decimal");
    let is_half = !is_required && matches!(input.kind, InputKind::Number | InputKind::Signed);
    html! { @match &input.kind {
        InputKind::Hidden if name.is_empty() => {
            h2 { (label) }
            @if !input.hint.is_empty() { p { small { (input.hint) } } }
        }
        InputKind::Hidden => { input type="hidden" name=(name) value=(value); }
        InputKind::Check => {
            label.check { input type="checkbox" name=(name) checked[!value.is_empty()];
                (super::name(&input.label)) }
        }
        InputKind::Choice(choices) => { label { (label) select name=(name) required[*is_required] {
            option value="" { (tr!("Choose…")) }
            @for (id, text) in choices { option value=(id) selected[id == value] { (text) } }
        } } }
        _ => { label.half[is_half] {
            span { (label) }
            input type=(kind) name=(name) value=(value) inputmode=[mode] required[*is_required];
            small { (input.hint) }
        } }
    } }
}

fn review(review: &Review, effect: &Html, sign: Button<'_>, fields: &Fields, back: &str) -> Html {
    let is_confirmed =
        unconfirmed(&review.doubts, Confirmed::in_field(fields.get("checked"))).is_empty();
    let step = |name| fields.clone().with("checked", "").with("step", name);
    let saved = |how| {
        format!(
            "{back}{}saved={how}",
            if back.contains('?') { '&' } else { '?' }
        )
    };
    let (label, then) = match review.is_waiting {
        // The draft says itself what still waits.
        true if back.starts_with(DRAFT) => (
            tr!("Save, and send for signature"),
            saved(super::waiting::SENT),
        ),
        true => (tr!("Send for signature"), super::waiting::after_sending()),
        false => (tr!("Confirm and save"), saved("1")),
    };
    let sign = sign(label.clone(), &then);
    let sign = sign.filter(|_| is_confirmed && fields.get("step") == Some("sign"));
    html! { section data-review {
        h2 { (tr!("Check before saving")) }
        (facts(&review.facts))
        (effect)
        (doubts::list(&review.doubts))
        @for note in &review.notes { p.soft { (sentence(note)) } }
        @if review.is_waiting {
            div data-waits { (message(Tone::Neutral, &super::waiting::reason())) }
        }
        @if let Some(sign) = sign {
            (sign.with_doubts_confirmed().direct().form())
        } @else { form.form data-direct {
            (hidden(&step("sign")))
            (doubts::confirmation("checked", &review.doubts, Checkbox::Required))
            div.actions {
                button { (label) }
                a.button.secondary href=(step("edit").address("")) { (tr!("Edit entry")) }
            }
            (sign::status())
        } }
    } }
}
