//! The page of a reading round, and its review. `assets/round.js` keeps the typed values.

use maud::{Html, html};
use tr::tr;
use wattle_office::directory::ListedMeter;
use wattle_office::entry::Input;
use wattle_office::entry::round::{Building, CheckedRound, usual_time};
use wattle_office::plan::DoubtCode;
use wattle_office::review::Reviewed;
use wattle_office::{Fields, Park};
use wattle_words::shown;

use super::meters::{View, frame};
use super::{collapsible_list, effect, message, name, sentence};
use crate::asset::Asset;
use crate::doubts::{self, Checkbox};
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{self, Tone};

pub(crate) const SCRIPT: Asset = Asset {
    name: "round.js",
    media: super::SCRIPT.media,
    text: include_str!("../../assets/round.js"),
};

/// The hand-read meters by building, with one time for all readings.
pub fn page(buildings: &[Building], fields: &Fields, park: Park<'_>) -> Content {
    frame(View::Round, fields, &form(buildings, fields, park))
}

/// The same for a meter reader, without links to the office's other pages.
pub fn reader_page(buildings: &[Building], fields: &Fields, park: Park<'_>) -> Content {
    let title = tr!("Readings");
    let body = html! {
        (ui::heading(&title, "", html! {}))
        (super::saved(fields))
        @if buildings.is_empty() { (ui::empty(ui::Icon::Meter, &tr!("No meter is read by hand."))) }
        @else { (form(buildings, fields, park)) }
    };
    super::page(title, body)
}

fn form(buildings: &[Building], fields: &Fields, park: Park<'_>) -> Html {
    let usual = park.time(usual_time(buildings, park)).replace(' ', "T");
    html! {
        script src=(SCRIPT.address()) defer {}
        form.round data-round=(park.genesis.park()) autocomplete="off" {
            section.round-head {
                label {
                    (tr!("Time of all readings"))
                    input type="datetime-local" name="at" required
                        value=(fields.get("at").unwrap_or(&usual));
                }
                p.soft { (tr!(
                    "Type the registers as displayed, without the ratio. This device keeps them \
                     until you save, even without a connection."
                )) }
            }
            @for building in buildings { section {
                h2 { (building.name) }
                ul.rows { @for (meter, inputs) in &building.meters { (row(meter, inputs, park)) } }
            } }
            div.round-bar {
                b data-unsaved=(tr!("Not saved yet: {}", "{}")) {}
                button { (tr!("Review the readings")) }
                button.plain type="button" data-clear=(tr!("Discard all typed readings?")) {
                    (tr!("Discard"))
                }
                (sign::status())
            }
        }
        div #preview tabindex="-1" {}
        noscript { (tr!("Enable JavaScript to submit.")) }
    }
}

/// Questions the odd rows, and offers to sign `reviewed`, which is the plan of the others.
pub fn review(round: &CheckedRound, reviewed: &Reviewed, fields: &Fields) -> Html {
    let time = fields.get("at").unwrap_or_default();
    let then = Fields::default()
        .with("saved", 1)
        .with("at", time)
        .address("/office/meters");
    let names = round
        .ready
        .iter()
        .flat_map(|(meter, it)| it.actions.iter().map(|_| meter.label()));
    let sign = Sign::of(reviewed, String::new(), &then)
        .with_doubts_confirmed()
        .names(names.collect());
    let done = round
        .ready
        .iter()
        .map(|it| it.0.id)
        .chain(round.recorded.iter().copied());
    let done = Vec::from_iter(done.map(|id| id.to_string())).join(" ");
    let figures = [
        (tr!("Ready to save"), round.ready.len()),
        (tr!("To check"), round.doubtful.len() + round.refused.len()),
        (tr!("Still unread"), round.unread.len()),
        (tr!("Saved earlier"), round.recorded.len()),
    ];
    let ready = round.ready.iter().map(|(meter, it)| {
        item(
            meter,
            &html! {
                (values(&it.facts))
                @for note in &it.notes { p.soft { (sentence(note)) } }
            },
        )
    });
    let unread = round.unread.iter().map(|meter| item(meter, &html! {}));
    let lists: [(_, Vec<_>); 2] = [
        (tr!("Still unread"), unread.collect()),
        (tr!("Ready to save"), ready.collect()),
    ];
    html! { section data-review data-done=(done) {
        h2 { (tr!("Readings of {}", time.replace('T', " "))) }
        div.figures {
            @for (label, count) in figures { @if count > 0 {
                div { b { (count) } span { (label) } }
            } }
        }
        form data-save-round {
            (odd_rows(round, time))
            div.actions {
                button { (tr!("Confirm and save")) }
                progress hidden max=(reviewed.actions().len()) {}
            }
            (sign::status())
        }
        @for (title, items) in &lists { @if !items.is_empty() {
            h3 { (title) } (collapsible_list(items, 3))
        } }
        (effect(reviewed.effect()))
        div hidden[reviewed.obstacle().is_none()] { (sign.form()) }
    } }
}

fn odd_rows(round: &CheckedRound, time: &str) -> Html {
    let refused = round.refused.iter().map(|(meter, problem)| {
        let form = Fields::default().with("meter", meter.id).with("at", time);
        item(
            meter,
            &html! {
                div data-refused { (message(Tone::Bad, problem)) }
                a href=(form.address("/office/meters/read")) { (tr!("Correct a recorded reading")) }
            },
        )
    });
    let doubtful = round.doubtful.iter().map(|(meter, review)| {
        item(
            meter,
            &html! {
                (values(&review.facts))
                (doubts::list(&review.doubts))
                @for doubt in &review.doubts {
                    @if doubt.code == DoubtCode::DemandNotEntered { p { (tr!(
                        "Confirming saves the reading without this demand. To replace an earlier \
                         demand, then choose Correct next to that reading."
                    )) } }
                }
                @let name = format!("{}.checked", meter.id);
                @let checkbox = Checkbox::Optional { is_checked: false };
                (doubts::confirmation(&name, &review.doubts, checkbox))
            },
        )
    });
    let items = Vec::from_iter(refused.chain(doubtful));
    html! { @if !items.is_empty() {
        h3 { (tr!("To check")) }
        ul.rows { @for item in items { (item) } }
        p.soft { (tr!("Rows that you do not correct or confirm stay on this page, unsaved.")) }
    } }
}

/// A row of the review, which links to its input.
fn item(meter: &ListedMeter, content: &Html) -> Html {
    html! { li.flag data-meter=(meter.id) { div {
        a href={ "#meter-" (meter.id) } { (name(&meter.label())) }
        (content)
    } } }
}

/// A reading's facts on one line, without the meter and the time that they start with.
fn values(facts: &[(String, String)]) -> Html {
    let texts = facts
        .iter()
        .skip(2)
        .map(|(label, value)| tr!("{0}: {1}", sentence(label), value));
    html! { p.soft { (Vec::from_iter(texts).join(" · ")) } }
}

fn row(meter: &ListedMeter, inputs: &[Input], park: Park<'_>) -> Html {
    let last = tr!(
        "Last: {0} on {1}",
        shown::energy(meter.latest.register),
        park.time(meter.latest.interval.next())
    );
    html! { li id={ "meter-" (meter.id) } {
        div {
            b { (name(&meter.owner)) } " "
            @if meter.is_due { (ui::badge(Tone::Warn, &tr!("Reading due"))) }
            span.soft { (name(&meter.details)) }
            a.soft href={ "/office/meters/read?meter=" (meter.id) } tabindex="-1" { (last) }
        }
        div.registers role="group" aria-label=(meter.label()) { @for input in inputs { label {
            span { (sentence(&input.label)) }
            input name={ (meter.id) "." (input.name) } inputmode="decimal" enterkeyhint="next";
            @if input.name.starts_with("band") { small { (input.hint) } }
        } } }
    } }
}
