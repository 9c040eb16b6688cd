//! The file picker and the previews that `assets/office.js` shows below it.

mod answers;
mod bank;
mod readings;

use maud::{Markup, html};
use tr::tr;
use wattle_formats::event::Action;
use wattle_office::Fields;
use wattle_office::entry::Review;
use wattle_office::limits::UPLOAD_BYTES_MAX;
use wattle_office::upload::question::Question;
use wattle_office::upload::{Kind, Parsed, SKIP};
use wattle_words::text::one_line;

use super::{folded, message, saved};
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{self, Tone};
pub use bank::bank;
pub use readings::readings;

/// The page for files of readings.
pub fn page(fields: &Fields) -> Content {
    let subtitle = tr!("Reading sheets, load curves and inverter exports.");
    let manual = html! { a.button.secondary href="/office/meters" { (tr!("Enter a reading")) } };
    let sheet = tr!("Download a reading sheet");
    let hint = tr!("It lists the meters that are read by hand, with their last readings.");
    let body = html! {
        (ui::heading(&tr!("Readings"), &subtitle, manual))
        (saved(fields))
        (picker("/office/readings/preview", &tr!("Upload readings")))
        p.soft { a href="/office/bills/download?file=readings.xlsx" download { (sheet) } " " (hint) }
    };
    super::page(tr!("Readings"), body)
}

/// The page for tenant lists.
pub fn tenant_page() -> Content {
    let title = tr!("Import a tenant list");
    let subtitle = tr!("One row for each meter. What is already registered is skipped.");
    let columns = tr!(
        "The usual columns are tenant, building, connection, meter, asset, ratio, register and \
         from. Put units in the cells or the headings."
    );
    let body = html! {
        (ui::heading(&title, &subtitle, html! {}))
        (picker("/office/tenants/preview", &title))
        p.soft { (columns) }
    };
    super::page(title, body)
}

/// The preview of a tenant list.
pub fn tenants(
    mut file: Parsed,
    review: Option<Result<Review, String>>,
    fields: &Fields,
) -> Markup {
    let question = |text: String| Question {
        text,
        options: Vec::new(),
    };
    let review = review
        .unwrap_or(Ok(Review::default()))
        .unwrap_or_else(|problem| {
            file.stop = Some(question(problem));
            Review::default()
        });
    let waits = review.is_waiting.then(super::waiting::reason);
    let warnings = waits.into_iter().chain(review.doubts).chain(review.notes);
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
        actions: (review.actions, Vec::new()),
        questions: html! {},
        rows: review.facts.iter().map(row).collect(),
        choices: Vec::new(),
    };
    preview.render(&file, fields)
}

/// The message for a file above the size limit.
pub fn too_large() -> String {
    tr!(
        "The file is larger than {} MB. Split it into several files.",
        UPLOAD_BYTES_MAX >> 20
    )
}

pub(super) fn picker(target: &str, label: &str) -> Markup {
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

/// What the two kinds of preview have in common.
struct Preview {
    kind: Kind,
    figures: Vec<(String, String)>,
    undecided: usize,
    /// The actions, each with the name of its row.
    actions: (Vec<Action>, Vec<String>),
    /// Questions that concern several rows.
    questions: Markup,
    rows: Vec<Markup>,
    /// The values and labels that each row can be assigned to.
    choices: Vec<(String, String)>,
}

impl Preview {
    fn render(self, file: &Parsed, fields: &Fields) -> Markup {
        html! {
            @if file.stop.is_none() { (self.summary(file)) }
            form.card.form data-answers data-layout=[&file.layout] autocomplete="off" {
                (answers::questions(file))
                (self.questions)
                (answers::given(fields))
                @if !self.rows.is_empty() { div { (folded(&self.rows, self.undecided + 30)) } }
                (answers::more(self.kind, file))
            }
            template #choices { @for (value, label) in &self.choices {
                option value=(value) { (one_line(label)) }
            } }
        }
    }

    fn summary(&self, file: &Parsed) -> Markup {
        let (label, then) = match self.kind {
            Kind::Readings => (tr!("Import readings"), "/office/readings?saved=1"),
            Kind::Bank => (tr!("Record payments"), "/office/payments?saved=1"),
            Kind::Tenants => (tr!("Import the list"), "/office/tenants?saved=1"),
        };
        let (actions, names) = &self.actions;
        let changed = tr!("The ledger has changed since the preview. Check the rows again.");
        let undecided = tr!("{n} row needs your decision below."
            | "{n} rows need your decision below." % self.undecided);
        let warned = tr!("Check the warnings below before you import.");
        html! { section #summary {
            h2 { (tr!("Preview")) }
            div data-changed hidden { (message(Tone::Warn, &changed)) }
            div.figures { @for (label, value) in &self.figures {
                div { b { (value) } span { (label) } }
            } }
            @if self.undecided > 0 { (message(Tone::Warn, &undecided)) }
            @else if actions.is_empty() {
                (message(Tone::Neutral, &tr!("There is nothing new to record.")))
            } @else if !file.warnings.is_empty() { (message(Tone::Warn, &warned)) }
            @if !actions.is_empty() {
                form.form data-import {
                    @if self.undecided > 0 { label.check {
                        input type="checkbox" required;
                        (tr!("Leave those rows for later"))
                    } }
                    div { button { (label) } }
                    progress hidden max=(actions.len()) aria-label=(label) {}
                    (sign::status())
                }
                div hidden { (Sign::new(actions, label, then).names(names.clone()).form()) }
            }
        } }
    }
}

/// Assigns a row. The script adds the other choices on first use, since 1,000 rows can each have
/// 1,000 of them.
fn chooser(field: &str, label: &str, current: Option<&str>, fields: &Fields) -> Markup {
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
