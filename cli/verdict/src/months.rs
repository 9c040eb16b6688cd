//! Whether each month of a verified export reconciles, which is a different question from whether
//! its ledger is unaltered.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_verify::summary::Summary;
use wattle_words::document::Document;

use crate::Verdict;

fn named<'a>(month: &'a Reconciliation, summary: &'a Summary) -> ReconciliationReport<'a> {
    let names = summary
        .participants
        .iter()
        .map(|(id, row)| (*id, row.name.as_str()));
    ReconciliationReport::new(month, names)
}

/// Appends the overview of each month, latest first.
pub(crate) fn add_overviews(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    if !verdict.holds() || verdict.withheld.is_some() {
        return;
    }
    document.heading(tr!("Was anyone overcharged?"));
    if verdict.reconciliations.is_empty() {
        return document.text(tr!(
            "The verified entries contain no whole month that is closed, so no bill was reconciled."
        ));
    }
    for month in verdict.reconciliations.iter().rev() {
        named(month, summary).add_overview(document);
    }
    document.notes([tr!(
        "An unaltered ledger can still hold false inputs. Only paper can prove that the utility \
         bill is the one that the utility issued, that each payout reached the tenant's bank, \
         and that each transformer ratio matches its nameplate."
    )]);
}

/// Appends the balances, if the report is about one month.
pub(crate) fn add_balances(document: &mut Document, summary: &Summary, verdict: &Verdict<'_>) {
    if let [month] = &verdict.reconciliations[..] {
        document.heading(tr!("Reconciliation of {}", month.month));
        named(month, summary).add_balances(document);
    }
}

/// The result in one sentence, to follow that of the verification.
pub(crate) fn conclusion(summary: &Summary, verdict: &Verdict<'_>) -> Option<String> {
    let all = &verdict.reconciliations;
    let failed = all.iter().filter(|it| it.failures().next().is_some());
    let failed: Vec<String> = failed.map(|it| it.month.to_string()).collect();
    Some(match &all[..] {
        [] => return None,
        [month] => named(month, summary).verdict(),
        _ if failed.is_empty() => tr!("No check failed in the {} closed months.", all.len()),
        _ => tr!("These months do not reconcile: {}.", failed.join(", ")),
    })
}
