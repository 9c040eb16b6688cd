//! The review of a draft, its approval and the withdrawal of that approval.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{Draft, DraftMonth, MonthState};
use wattle_formats::bill::LineKind;
use wattle_formats::books::Reconciliation;
use wattle_market::interval::LocalMonth;
use wattle_office::Records;
use wattle_office::bills::{BillList, fingerprint};
use wattle_office::plan::DoubtKind;
use wattle_office::plan::approval::{self, Review, Unsigned, Warning};
use wattle_office::plan::derive::{self, Derived};
use wattle_office::plan::gap_profile::GapProfiles;
use wattle_office::plan::{Doubt, DoubtCode, pass_on, shared_energy};
use wattle_office::review::{Confirmed, unconfirmed};
use wattle_office::{Fields, Park};
use wattle_reports::account::Customer;
use wattle_reports::checks::billing::stage;
use wattle_reports::comparison::Comparison;
use wattle_reports::shared_energy::{rate_formula, table};
use wattle_words::shown;

use super::upload::sheet;
use super::{
    bills, collapsible_list, facts, hidden, message, name, reconciliation, saved, sentence,
    waiting, warnings,
};
use crate::doubts;
use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{self, Icon, Tone};

/// More differences than this are folded.
const DIFFERENCES_VISIBLE: usize = 8;

/// The result of asking for a draft.
#[derive(Debug)]
pub enum Drafted {
    /// It includes everything that was recorded before the request.
    Ready(Draft),
    /// It is being calculated, from at least this many entries.
    Pending(u64),
    /// The month is closed or predates the billing rules.
    Unavailable,
}

impl Drafted {
    /// One month of a finished draft.
    pub fn month(&self, month: LocalMonth) -> Option<&DraftMonth> {
        let Drafted::Ready(draft) = self else {
            return None;
        };
        draft.months.iter().find(|it| it.status.month == month)
    }
}

/// Renders the page. The field `reviewed` holds the fingerprint of the draft that the user saw.
pub fn render(
    (month, drafted): (LocalMonth, &Drafted),
    (review, unsigned): (Review<'_>, Unsigned<'_>),
    customers: &[Customer],
    fields: &Fields,
    records: &dyn Records,
    park: Park<'_>,
) -> Content {
    let title = tr!("Draft bills for {}", month);
    let Some(draft) = drafted.month(month) else {
        let body = html! {
            (ui::heading(&title, "", html! {}))
            @if let Drafted::Pending(_) = drafted { (calculating(drafted, fields)) }
            @else { section {
                (ui::empty(Icon::Bill, &tr!("This month has no draft.")))
                a.button.secondary href="/office/bills" { (tr!("Open the bills")) }
            } }
        };
        return super::page(title, body);
    };
    let problems = approval::problems(draft, review, unsigned, park);
    let derived = unsigned.derived_for(month);
    let guesses = GapProfiles::of(std::slice::from_ref(draft), &[], park, records).guesses;
    let is_outdated = is_as_reviewed(draft, fields) == Some(false);
    let list = BillList::of(month, customers, Some(draft)).for_office(customers, park);
    let mut lines = draft.bills.iter().flat_map(|drafted| &drafted.bill.lines);
    let has_fees = lines.any(|line| line.kind == LineKind::Fee);
    let resale = draft.average_price.map(shown::unit_price);
    let resale = Vec::from_iter(resale.map(|price| (tr!("Average resale price"), price)));
    // What is doubtful comes before the decision.
    let checks = warnings::card(draft, review.reconciliation, &problems, park);
    let has_warnings = warnings::count(draft) > 0 || problems.iter().any(Warning::is_about_inputs);
    let body = html! {
        (ui::heading(&title, &stage(&draft.status, park.offset()), html! {}))
        @if !is_outdated { (saved(fields)) }
        @if let Some(text) = customers.first().and_then(Customer::payee_warning) {
            a data-payee href={ (super::settings::address("payee")) "&month=" (month) } {
                (message(Tone::Warn, &text))
            }
        }
        @for text in review.reconciliation.iter().flat_map(|it| pass_on::findings(it, park)) {
            div data-finding { (message(Tone::Warn, &text)) }
        }
        @for text in &guesses {
            div data-remark { (message(Tone::Neutral, &super::sentence(text))) }
        }
        (waiting::watch(unsigned.requests.len()))
        @if has_warnings { (checks) }
        section #approval {
            @if let Some(month) = review.reconciliation { (reconciliation::verdict(month, park)) }
            div #comparison data-month=(month) { div { p.soft {
                (tr!("The money was not compared, because this browser has no billing sheet for the month."))
                @if has_fees { " " (tr!("Fees recur until a sheet or a lease changes them.")) }
                " " a href=(sheet::HERE) { (sheet::upload_label()) }
            } } }
            (facts(&resale))
            (decision(draft, review, problems, &derived, fields, records, park))
        }
        (bills::table(&list, &fields.clone().with("step", ""), true))
        (bills::totals(&list))
        div.cards {
            @if let Some(month) = review.reconciliation { (reconciliation::card(month, park)) }
            div {
                @if !has_warnings { (checks) }
                @if let Some(month) = review.reconciliation { (sharing(draft, month, park)) }
            }
        }
    };
    super::page(title, body)
}

/// The comparison with the billing sheet, which a script puts into the draft's page. Its amounts
/// belong in the table of bills, and its checkbox to the form that approves the month.
pub fn comparison(comparison: &Comparison, draft: &DraftMonth) -> Html {
    let (_, differing) = comparison.counts();
    let has_failures = !comparison.failures().is_empty();
    let tone = if differing > 0 || has_failures || !comparison.has_amounts() {
        Tone::Warn
    } else {
        Tone::Good
    };
    let lacks_bill = differing > 0 && draft.status.utility_bill.is_none();
    let differences = comparison.differences().map(|(tenant, text)| {
        html! { li { div { b { (name(tenant)) } span.soft { (text) } } } }
    });
    let differences = Vec::from_iter(differences);

    html! { div data-differing=(differing) {
        @for (participant, amount) in comparison.stated_amounts() {
            data hidden value=(participant) { (shown::yuan(amount)) }
        }
        (message(tone, &comparison.verdict()))
        @if differing > 0 { (collapsible_list(&differences, DIFFERENCES_VISIBLE)) }
        @for text in comparison.failures() { div data-sum { (message(Tone::Warn, text)) } }
        @for text in comparison.notes() { p.soft { (text) } }
        @if let Some(offer) = comparison.fee_offer() {
            @let answers = offer.options.iter().fold(Fields::default(), |all, option| {
                all.with(&format!("as:{option}"), option)
            });
            p { (offer.text) }
            p { a.button.secondary data-fee
                href=(answers.with("again", draft.status.month).address(sheet::HERE)) {
                (tr!("Bill these columns as the fee"))
            } }
        }
        @if lacks_bill { p.soft {
            (tr!("The prices and shared costs can still change with the utility bill."))
            " " a href={ "/office/utility-bill?month=" (draft.status.month) } { (tr!("Enter the utility bill")) }
        } }
        @if differing > 0 || has_failures { template { label.check data-doubt="sheet_differs" {
            input type="checkbox" required;
            @if differing == 0 { (tr!("Approve although the sheet does not add up")) } @else {
                (tr!("Approve although {n} bill differs from the sheet" | "Approve although {n} bills differ from the sheet" % differing))
            }
        } } }
    } }
}

/// A placeholder that reloads the page while the draft is pending.
pub(super) fn calculating(drafted: &Drafted, fields: &Fields) -> Html {
    let Drafted::Pending(entries) = drafted else {
        return html! {};
    };
    html! { section {
        (ui::empty(Icon::Clock, &tr!("Calculating the draft…")))
        a data-refresh href=(fields.clone().with("entries", entries).address("")) {
            (tr!("Reload"))
        }
    } }
}

/// The month's shared energy, and the part of it that stays with the landlord.
fn sharing(draft: &DraftMonth, month: &Reconciliation, park: Park<'_>) -> Html {
    html! { @if let Some((shared, remarks)) = shared_energy::measure(draft, month, park) {
        section #shared-energy {
            (table(&shared).html())
            p.soft { (rate_formula(&shared)) }
            @for text in remarks { (message(Tone::Warn, &text)) }
        }
    } }
}

/// Whether the bills are those that the user has reviewed, if the user has.
fn is_as_reviewed(draft: &DraftMonth, fields: &Fields) -> Option<bool> {
    Some(fields.get("reviewed")? == fingerprint(draft).to_string())
}

/// The approval, which first signs the `derived` actions, or its withdrawal.
fn decision(
    draft: &DraftMonth,
    review: Review<'_>,
    mut overridden: Vec<Warning>,
    derived: &[Derived],
    fields: &Fields,
    records: &dyn Records,
    park: Park<'_>,
) -> Html {
    let month = draft.status.month;
    let is_same = is_as_reviewed(draft, fields);
    let reviewed = Fields::default()
        .with("month", month)
        .with("reviewed", fingerprint(draft));
    let planned = approval::approve(draft, review, &overridden, park).unwrap_or_default();
    for warning in &mut overridden {
        warning.reason = fields
            .get(&warning.key)
            .unwrap_or(&warning.reason)
            .to_owned();
    }
    let plan = approval::approve(draft, review, &overridden, park).and_then(|mut plan| {
        let first = derive::plan(derived);
        plan.actions.splice(..0, first.actions);
        plan.answered = first.answered;
        wattle_office::review::review(plan, park, records)
    });
    let count = warnings::count(draft);
    let checked = fields
        .prefixed("checked:")
        .map(|(_, codes)| Confirmed::in_field(Some(codes)));
    let confirmed = checked.fold(Confirmed::default(), Confirmed::with);
    // A warning that appeared during the review must not be overridden unseen.
    let is_confirmed = fields.get("step") == Some("sign")
        && is_same == Some(true)
        && count <= fields.parse("warnings").unwrap_or(0)
        && unconfirmed(&planned.doubts, confirmed).is_empty();
    let label = tr!("Approve {}", month);
    let changed = if draft.status.approved {
        tr!(
            "The approved bills differ from those that you reviewed. Check them, and \
             withdraw the approval if they are wrong."
        )
    } else {
        tr!(
            "New data changed the bills during your review, so nothing was approved. \
             Check them again."
        )
    };
    let effect = tr!(
        "Approval locks the month. The bills are issued 72 hours later, and you can \
         withdraw until then."
    );
    html! {
        @if is_same == Some(false) { div data-changed { (message(Tone::Bad, &changed)) } }
        @match draft.status.state {
            MonthState::Open => @match plan.as_ref().map(|it| is_confirmed.then_some(it)) {
                Ok(Some(plan)) => {
                    @let then = reviewed.with("saved", 1).address("/office/draft");
                    (Sign::of(plan, label, &then).with_doubts_confirmed().direct().form())
                }
                Err(refusal) if !refusal.missing.is_empty() => {
                    div data-problem { (doubts::list(&refusal.missing)) }
                }
                unsigned => { form.form data-direct action="/office/draft#approval" {
                    @if let Err(refusal) = unsigned {
                        (sign::problem(&sentence(&refusal.page_text())))
                    }
                    (hidden(&reviewed.with("step", "sign").with("warnings", count)))
                    p.soft { (effect) }
                    @for note in &planned.notes { p.soft { (note) } }
                    (questions(&overridden, &planned.doubts))
                    button { (label) }
                    (sign::status())
                } }
            },
            MonthState::Locked if draft.status.approved => {
                div data-withdrawal[is_same == Some(false)] { (withdrawal(month)) }
            },
            _ => {}
        }
    }
}

/// A reason for each kind of warning that takes one, and a confirmation of each probable mistake.
fn questions(overridden: &[Warning], raised: &[Doubt]) -> Html {
    let hint = tr!("Your reason, which the regulator sees");
    let answer = |doubt: &Doubt| {
        let label = match doubt.code {
            DoubtCode::FailedChecks => tr!("Approve although the month does not reconcile"),
            DoubtCode::UnsignedChange => {
                tr!("Approve without the changes that wait for a signature")
            }
            DoubtCode::OldPrices => tr!("Approve at these prices"),
            DoubtCode::DraftWarnings => tr!("Approve despite the warnings"),
            _ => tr!("Approve despite this: {}", doubt.text),
        };
        let code = doubt.code.name();
        // The warnings above already include each note.
        html! { @if doubt.kind == DoubtKind::Mistake { label.check {
            input type="checkbox" name={ "checked:" (code) } value=(code) required;
            (label)
        } } }
    };

    html! {
        @for warning in overridden.iter().filter(|it| it.takes_reason()) {
            label data-reason=(warning.code) {
                bdi { (sentence(&warning.text)) }
                input name=(warning.key) value=(warning.reason) placeholder=(hint) maxlength="256";
            }
        }
        @for doubt in raised { (doubts::marked(doubt, &answer(doubt))) }
    }
}

fn withdrawal(month: LocalMonth) -> Html {
    Sign::plain(
        approval::withdraw(month),
        tr!("Withdraw approval"),
        "/office?saved=1",
    )
    .class("secondary")
    .confirm(tr!("Reopen {}? It will need a new approval.", month))
    .form()
}
