//! Whether anyone was overcharged in a verified export, which is a different question from whether
//! its ledger is unaltered.

use maud::html;
use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_formats::registration::ParticipantId;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_reports::{overcharge, solar};
use wattle_verify::summary::Summary;
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;
use wattle_words::text::one_line;

use crate::Verdict;
use crate::period::period_text;
use crate::verdict::BillAccess;

fn named<'a>(month: &'a Reconciliation, summary: &'a Summary) -> ReconciliationReport<'a> {
    let names = summary
        .participants
        .iter()
        .map(|(id, row)| (*id, row.name.as_str()));
    ReconciliationReport::new(month, names)
}

/// Appends what an inspector reads first: the answer, the tenants, and what happened outside the
/// monthly bills.
pub(crate) fn add_answer(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    if !verdict.has_answer() {
        return;
    }
    let names = |id| name(id, summary);
    document.heading(tr!("Was anyone overcharged?"));
    match verdict.overcharge() {
        Some(period) => {
            period.add_to(document, &names);
            add_bills(document, summary, verdict);
        }
        None => document.text(tr!(
            "Cannot tell, because the verified entries contain no whole month that is closed."
        )),
    }
    if let Some(green) = verdict.green() {
        document.heading(tr!("How green is the park?"));
        document.text(tr!("Green share and CO₂: {}", green.answer_text()));
        add_plants(document, summary, verdict);
    }
    if let Some(table) = overcharge::changes(&verdict.reconciliations, &names) {
        document.heading(tr!("Notes and other changes"));
        document.table(table);
    }
    if !verdict.office_readings.is_empty() {
        document.heading(tr!(
            "Readings that the office entered for a meter that signs its own"
        ));
        let mut table = Table::of([tr!("Meter"), tr!("Period"), tr!(">Readings")]);
        for it in &verdict.office_readings {
            table.row([
                it.meter.to_string(),
                period_text((it.first, it.last), summary.utc_offset_minutes),
                it.count.to_string(),
            ]);
        }
        document.table(table);
    }
    if !verdict.reconciliations.is_empty() {
        let later = tr!("Refunds and true-ups after the last verified entry are not included.");
        document.notes([
            later,
            tr!(
                "An unaltered ledger can still hold false inputs. Only paper and a site visit can \
             prove the utility bill, each payout, and each reading and transformer ratio."
            ),
        ]);
    }
}

/// Appends only what is wrong: overcharged tenants, failed checks and open disputes.
pub(crate) fn add_problems(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    if !verdict.has_answer() {
        return;
    }
    if let Some(period) = verdict.overcharge() {
        if !period.tenants.is_empty() {
            document.table(period.table(&|id| name(id, summary)));
        }
        document.notes(period.limits().into_iter().chain(period.doubts()));
        add_bills(document, summary, verdict);
    }
    add_plants(document, summary, verdict);
    for month in verdict.reconciliations.iter().rev() {
        let problems = named(month, summary).problems(true);
        if !problems.is_empty() {
            document.heading(month.month.to_string());
            document.push(Block::Fields(problems));
        }
    }
    if !verdict.office_readings.is_empty() {
        let count: u64 = verdict.office_readings.iter().map(|it| it.count).sum();
        let label = tr!("Readings that the office entered for a meter that signs its own");
        document.push(Block::Fields(vec![(label, count.to_string())]));
    }
}

/// Appends the way to each overcharged tenant's bills.
fn add_bills(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    let tenants = verdict.overcharge().map_or(&[][..], |it| &it.tenants);
    let Some(access) = verdict.bills.as_ref().filter(|_| !tenants.is_empty()) else {
        return;
    };
    let is_drafted = |month| {
        verdict
            .overcharge()
            .is_some_and(|it| it.drafted_months.contains(month))
    };

    let BillAccess::Command(options) = access else {
        return document.push(Block::Html(
            html! { ul #overcharged { @for tenant in tenants { li {
                bdi { (one_line(&tr!("Bills of {}:", name(tenant.participant, summary)))) }
                @for month in &tenant.months {
                    " " @if is_drafted(month) { (month) } @else {
                        a href={ "#bill/" (tenant.participant) "/" (month) } { (month) }
                    }
                }
            } } } },
        ));
    };
    document.text(tr!(
        "To see each tenant's latest such bill, in the same order:"
    ));
    for (tenant, month) in tenants
        .iter()
        .filter_map(|it| Some((it, it.months.last()?)))
    {
        let command = if is_drafted(month) {
            "billing draft"
        } else {
            "bill"
        };
        document.push(Block::Command(format!(
            "  wattle {command} {options} {} --month {month}",
            wattle_words::shown::option("participant", format!("#{}", tenant.participant))
        )));
    }
}

/// Appends what qualifies the green share, and each plant's yield.
fn add_plants(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    let names = |id| name(id, summary);
    let months = &verdict.reconciliations;
    let findings = verdict.green().map(|it| it.findings()).unwrap_or_default();
    findings.into_iter().for_each(|it| document.text(it));
    document.notes(verdict.green().into_iter().flat_map(|it| it.factor_texts()));

    if let Some(table) = solar::yields(months, &names) {
        document.table(table);
        document.notes(solar::corrected_ratings(months, &names));
    }
}

pub(crate) fn name(id: ParticipantId, summary: &Summary) -> String {
    let participant = summary.participants.get(&id);
    participant.map_or_else(|| id.to_string(), |it| it.name.clone())
}

/// Appends the figures and checks of each month, latest first.
pub(crate) fn add_overviews(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    for month in verdict
        .reconciliations
        .iter()
        .rev()
        .filter(|_| verdict.holds() && verdict.withheld.is_none())
    {
        document.heading(tr!("Figures and checks of {}", month.month));
        named(month, summary).add_details(document);
    }
}

/// Appends the balances, if the report is about one month.
pub(crate) fn add_balances(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    if let [month] = &verdict.reconciliations[..] {
        document.heading(tr!("Reconciliation of {}", month.month));
        named(month, summary).add_balances(document);
    }
}
