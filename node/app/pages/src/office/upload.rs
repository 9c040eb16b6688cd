//! The file picker and the previews that `assets/office.js` shows below it.

mod answers;
mod bank;
mod grid;
mod readings;
pub mod sheet;

use maud::{Html, html};
use tr::tr;
use wattle_formats::event::Action;
use wattle_office::Fields;
use wattle_office::entry::{CheckedForm, Review};
use wattle_office::limits::UPLOAD_BYTES_MAX;
use wattle_office::plan::Doubt;
use wattle_office::plan::tenants::{self, ReadMode};
use wattle_office::review::Reviewed;
use wattle_office::upload::question::Question;
use wattle_office::upload::{Kind, Parsed, SKIP};
use wattle_words::text::one_line;

use super::{collapsible_list, message};
use crate::doubts::{self, Checkbox};
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{self, Tone};
pub use bank::bank;
pub use grid::with_grid;
pub use readings::reviewed_readings;

/// The page for files of readings.
pub fn page(fields: &Fields) -> Content {
    let subtitle = tr!("Load curves, inverter exports, and sheets that have only readings.");
    let sheet = tr!("Download a reading sheet");
    let hint = tr!("It lists the meters that are read by hand, with their last readings.");
    let body = html! {
        p.soft { (subtitle) }
        (picker("/office/readings/preview", &tr!("Upload readings")))
        p.soft { a href="/office/bills/download?file=readings.xlsx" download { (sheet) } " " (hint) }
    };
    super::meters::frame(super::meters::View::Upload, fields, &body)
}

/// The page for tenant lists.
pub fn tenant_page() -> Content {
    let title = tr!("Import a tenant list");
    let subtitle = tr!(
        "One row for each meter. To correct a mistake, import the list again with the right value."
    );
    let columns = tr!(
        "The monthly billing sheet registers new tenants by itself. A list adds what it lacks, \
         such as legal details, opening balances or meters with a gateway."
    );
    let body = html! {
        (ui::heading(&title, &subtitle, html! {}))
        (picker("/office/tenants/preview", &title))
        p.soft { (columns) }
        div.actions {
            a.button.secondary.small href=(sheet::HERE) { (sheet::upload_label()) }
            a.button.secondary.small href="/office/bills/download?file=tenants.xlsx" download {
                (tr!("Download the current tenant list"))
            }
        }
    };
    super::page(title, body)
}

/// The preview of a tenant list.
pub fn reviewed_tenants(file: Parsed, form: Option<CheckedForm>, fields: &Fields) -> Html {
    let missing = form.iter().flat_map(|it| &it.form.missing);
    let missing = html! { @for doubt in missing { (doubts::marked(doubt, &html! {})) } };

    let reviewed = form.and_then(|mut it| Some((it.take_reviewed(), it.form.review?)));
    let (reviewed, review) = reviewed.unzip();
    let signable = reviewed.flatten().as_ref().map(Signable::of);
    html! { (tenant_preview(file, review, signable, fields)) (missing) }
}

fn tenant_preview(
    mut file: Parsed,
    review: Option<Result<Review, String>>,
    signable: Option<Signable>,
    fields: &Fields,
) -> Html {
    let question = |text: String| Question {
        text,
        options: Vec::new(),
    };
    let asks_read_mode = matches!(&review, Some(Err(text)) if *text == ReadMode::question());
    let review = review
        .unwrap_or(Ok(Review::default()))
        .unwrap_or_else(|problem| {
            file.stop = Some(question(problem));
            Review::default()
        });
    let waits = review.is_waiting.then(super::waiting::reason);
    let warnings = waits.into_iter().chain(review.notes);
    file.warnings.extend(warnings.map(question));
    let direct = review.actions.len() - usize::from(review.is_waiting);
    let row = |(line, what): &(String, String)| {
        html! { li {
            div { (super::name(&super::sentence(what))) } span.soft { (line) }
        } }
    };
    let preview = Preview {
        kind: Kind::Tenants,
        figures: vec![
            (tr!("Rows"), file.rows.len().to_string()),
            (tr!("Steps that this browser signs"), direct.to_string()),
        ],
        undecided: 0,
        signable: signable.unwrap_or_default(),
        questions: html! {
            @if asks_read_mode || fields.get("read").is_some() { (read_modes(fields)) }
            @if fields.get("no-main").is_some() { input type="hidden" name="no-main" value="1"; }
            (differences(fields))
        },
        rows: review.facts.iter().map(row).collect(),
        choices: Vec::new(),
    };
    preview.render(&file, fields)
}

/// The question which of a list's rows is the main meter, if it would leave the park without one.
pub fn main_meter_question(mut file: Parsed, names: &[String], fields: &Fields) -> Html {
    file.stop = Some(Question::of(&tenants::main_meter_question()));
    let preview = Preview {
        kind: Kind::Tenants,
        figures: Vec::new(),
        undecided: 0,
        signable: Signable::default(),
        questions: html! {
            label { (tr!("Main meter")) select name="as:main" data-instant {
                option value="" { (tr!("Choose…")) }
                @for name in names { option value={ "main=" (name) } { (one_line(name)) } }
            } }
            label.check { input type="checkbox" name="no-main"; (tr!("None of them")) }
        },
        rows: Vec::new(),
        choices: Vec::new(),
    };
    preview.render(&file, fields)
}

/// The answers to how a list's new meters are read.
fn read_modes(fields: &Fields) -> Html {
    html! { div.choices role="radiogroup" aria-label=(tr!("How the meters are read")) {
        @for mode in ReadMode::ALL { label.check {
            input type="radio" name="read" value=(mode.name())
                checked[fields.get("read") == Some(mode.name())];
            (mode.label())
        } }
    } }
}

/// How a list's values replace recorded ones.
fn differences(fields: &Fields) -> Html {
    let choices = [
        ("", tr!("Replace them, unless they were corrected before")),
        ("all", tr!("Replace them all")),
        ("none", tr!("Keep them")),
    ];
    let chosen = fields.get("replace").unwrap_or_default();
    html! {
        label { (tr!("Recorded values that differ from the list"))
            select name="replace" { @for (value, label) in choices {
                option value=(value) selected[value == chosen] { (label) }
            } }
        }
        label { (tr!("Apply changed ratios and terms from"))
            input type="date" name="since" value=[fields.get("since")];
            small { (tr!("If empty, they apply from the oldest open month.")) }
        }
        label { (tr!("Reason")) input name="reason" value=[fields.get("reason")]; }
        div { (answers::apply()) }
    }
}

/// The message for a file above the size limit.
pub fn too_large() -> String {
    tr!(
        "The file is larger than {} MB. Split it into several files.",
        UPLOAD_BYTES_MAX >> 20
    )
}

pub(super) fn picker(target: &str, label: &str) -> Html {
    let hint = tr!(
        "CSV, XLS or XLSX, up to {} MB. You see a preview first, and nothing is recorded twice.",
        UPLOAD_BYTES_MAX >> 20
    );
    html! {
        section { form.form data-upload=(target) data-limit=(UPLOAD_BYTES_MAX)
            data-too-large=(too_large()) {
            label { (label) input type="file"; small { (hint) } }
            progress hidden aria-label=(label) {}
            (sign::status())
            noscript { (tr!("Enable JavaScript to submit.")) }
        } }
        div #preview {}
    }
}

/// What a preview's button signs, with what the review found.
#[derive(Default)]
struct Signable {
    sign: Sign,
    count: usize,
    /// Whether some of it only goes on the waiting list.
    waits: bool,
    obstacle: Option<String>,
    /// The doubts that no row has asked about.
    doubts: Vec<Doubt>,
    effect: Html,
}

impl Signable {
    fn of(reviewed: &Reviewed) -> Signable {
        let is_request = |it: &Action| matches!(it, Action::Record(it) if it.request().is_some());
        Signable {
            waits: reviewed.actions().iter().any(is_request),
            sign: Sign::of(reviewed, String::new(), "").with_doubts_confirmed(),
            count: reviewed.actions().len(),
            obstacle: reviewed.obstacle().map(|it| it.page_text()),
            doubts: reviewed.doubts().to_vec(),
            effect: super::effect(reviewed.effect()),
        }
    }

    /// Names the row of each action.
    fn named(mut self, names: Vec<String>) -> Signable {
        self.sign = self.sign.names(names);
        self
    }

    /// What stands in the way of signing, and the effect on the bills.
    fn status(&self, undecided: usize, has_warnings: bool) -> Html {
        let open = tr!("{n} row needs your decision." | "{n} rows need your decision." % undecided);
        let warned = tr!("Check the warnings below before you import.");
        html! {
            @if let Some(text) = &self.obstacle { (message(Tone::Bad, text)) }
            @else if undecided > 0 { (message(Tone::Warn, &open)) }
            @else if self.count == 0 {
                (message(Tone::Neutral, &tr!("There is nothing new to record.")))
            } @else if has_warnings { (message(Tone::Warn, &warned)) }
            (self.effect)
        }
    }

    /// The button, after a confirmation of the doubts and of the `undecided` rows.
    fn form(&self, label: String, then: &str, undecided: usize) -> Html {
        html! { @if self.obstacle.is_none() {
            form.form data-import {
                (doubts::list(&self.doubts))
                (doubts::confirmation("confirmed", &self.doubts, Checkbox::Required))
                @if undecided > 0 { label.check {
                    input type="checkbox" required;
                    (tr!("Leave those rows for later"))
                } }
                div { button { (label) } }
                progress hidden max=(self.count) aria-label=(label) {}
                (sign::status())
            }
            div hidden { (self.sign.clone().labeled(label, then).form()) }
        } }
    }
}

/// What the kinds of preview have in common.
struct Preview {
    kind: Kind,
    figures: Vec<(String, String)>,
    undecided: usize,
    signable: Signable,
    /// Questions that concern several rows.
    questions: Html,
    rows: Vec<Html>,
    /// The values and labels that each row can be assigned to.
    choices: Vec<(String, String)>,
}

impl Preview {
    fn render(self, file: &Parsed, fields: &Fields) -> Html {
        html! {
            @if file.stop.is_none() { (self.summary(file)) }
            form.card.form #answers data-answers data-layout=[&file.layout] autocomplete="off" {
                (answers::questions(file))
                (self.questions)
                (answers::previous_answers(fields))
                @if !self.rows.is_empty() {
                    div { (collapsible_list(&self.rows, self.undecided + 30)) }
                }
                (answers::parsing_options(self.kind.options(), &file.how))
            }
            template #choices { @for (value, label) in &self.choices {
                option value=(value) { (one_line(label)) }
            } }
        }
    }

    fn summary(&self, file: &Parsed) -> Html {
        let (label, path) = match self.kind {
            Kind::Readings => (tr!("Import readings"), "/office/readings"),
            Kind::Bank => (tr!("Record payments"), "/office/payments"),
            Kind::Tenants => (tr!("Import the list"), "/office/tenants"),
        };
        let then = if self.signable.waits {
            super::waiting::after_sending()
        } else {
            format!("{path}?saved=1")
        };
        html! { section #summary {
            h2 { (tr!("Preview")) }
            (figures(&self.figures))
            (self.signable.status(self.undecided, !file.warnings.is_empty()))
            @if self.signable.count > 0 { (self.signable.form(label, &then, self.undecided)) }
        } }
    }
}

fn figures(all: &[(String, String)]) -> Html {
    let changed = tr!("The ledger has changed since the preview. Check the rows again.");
    html! {
        div data-changed hidden { (message(Tone::Warn, &changed)) }
        div.figures { @for (label, value) in all { div { b { (value) } span { (label) } } } }
    }
}

/// Assigns a row. The script adds the other choices on first use, since 1,000 rows can each have
/// 1,000 of them.
fn chooser(field: &str, label: &str, current: Option<&str>, fields: &Fields) -> Html {
    let answer = fields.get(field);
    html! { select data-choices name=(field) aria-label=(one_line(label)) {
        @match (answer, current) {
            (None, Some(current)) => { option value="" { (one_line(current)) } }
            _ => { option value="" { (tr!("Choose…")) } }
        }
        @if let Some((value, current)) = answer.filter(|it| *it != SKIP).zip(current) {
            option value=(value) selected { (one_line(current)) }
        }
        option value=(SKIP) selected[answer == Some(SKIP)] { (tr!("Do not import")) }
    } }
}
