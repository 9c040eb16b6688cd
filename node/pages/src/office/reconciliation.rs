//! A month's reconciliation as a card.

use maud::{Markup, html};
use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_office::Park;
use wattle_reports::reconciliation::{ReconciliationReport, remedy};
use wattle_words::document::Document;

use super::{facts, folded, message, name};
use crate::ui::{self, Icon, Tone};

/// The result, key figures, failures and disputes. The balances are folded.
pub(super) fn card(month: &Reconciliation, park: Park<'_>) -> Markup {
    let report = ReconciliationReport::among(month, &park.registry.participants);
    let failures = month.failures().map(|check| {
        html! { li.flag data-check=(check.code.name()) {
            span.text-warn { (ui::icon(Icon::Alert)) }
            div {
                p { (name(&report.failure(check))) }
                p.soft { @if month.is_draft && check.reason.is_none() { (remedy(check.code)) }
                    @else { (name(&report.explanation(check))) } }
            }
        } }
    });
    let disputes = report.disputes().into_iter().map(|text| {
        html! { li.flag data-dispute {
            span { (ui::icon(Icon::Info)) }
            div { p { (name(&text)) } }
            a.button.secondary.small href=(super::disputes::HERE) { (tr!("Answer")) }
        } }
    });
    let items: Vec<Markup> = failures.chain(disputes).collect();
    let mut balances = Document::new(String::new());
    report.add_balances(&mut balances);
    let tone = if report.reconciles() {
        Tone::Good
    } else {
        Tone::Warn
    };
    html! { section #reconciliation {
        h2 { (tr!("Reconciliation of {}", month.month)) }
        (message(tone, &report.verdict()))
        (facts(&report.key_figures()))
        @if !items.is_empty() { (folded(&items, 5)) }
        p.no-print { a href=(super::disputes::HERE) { (tr!("All disputes and answers")) } }
        details {
            summary { (tr!("Balances, and checks that were not possible")) }
            @for text in report.unchecked() { p.soft { (text) } }
            (balances.body())
        }
    } }
}
