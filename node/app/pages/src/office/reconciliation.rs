//! A month's reconciliation as a card.

use maud::{Html, html};
use tr::tr;
use wattle_formats::books::{BillCheck, Check, Overcharge, OverchargeObstacle, Reconciliation};
use wattle_market::units::Money;
use wattle_office::Park;
use wattle_reports::overcharge::{self, PeriodExcess};
use wattle_reports::reconciliation::{
    Picture, ReconciliationReport, Share, bill_remedy, remedy_in,
};
use wattle_words::document::Document;

use super::{collapsible_list, grouped, message, name, with_meter_number};
use crate::ui::{self, Icon, Tone};

/// Whether the month reconciles and whether anyone is overcharged, in one line.
pub(super) fn verdict(month: &Reconciliation, park: Park<'_>) -> Html {
    let report = ReconciliationReport::among(month, &park.registry.participants);
    let failed = month.failures().count() + month.failed_bills().count();
    let checks = match failed {
        0 => report.reconciles().then(|| tr!("No check failed.")),
        _ => Some(tr!("{n} check failed." | "{n} checks failed." % failed)),
    };
    let period = PeriodExcess::of(std::slice::from_ref(month));
    let is_cleared = period
        .as_ref()
        .is_some_and(|period| period.excess.is_some());
    let tone = if report.reconciles() && is_cleared {
        Tone::Good
    } else {
        Tone::Warn
    };

    let sentences = checks
        .into_iter()
        .chain(period.map(|period| period.sentence()));
    html! { a data-verdict href="#reconciliation" {
        (message(tone, &Vec::from_iter(sentences).join(" ")))
    } }
}

/// The result, disputes, failures by kind, picture and key figures. The balances are folded.
pub(super) fn card(month: &Reconciliation, park: Park<'_>) -> Html {
    let report = ReconciliationReport::among(month, &park.registry.participants);
    let failure = |check: &&Check| {
        let (remedy, command) = remedy_in(month, check.code);
        html! { li.flag data-check=(check.code.name()) {
            span.text-warn { (ui::icon(Icon::Alert)) }
            div {
                p { (name(&with_meter_number(report.failure(check), check.meter, park))) }
                @if month.is_draft && check.reason.is_none() {
                    p.soft { (remedy) @if let Some(command) = command { " " code { (command) } } }
                } @else {
                    p.soft { (name(&report.explanation(check))) }
                }
            }
        } }
    };
    let mut failures = Vec::from_iter(month.failures());
    failures.sort_by_key(|it| it.code);
    let failures = failures.chunk_by(|a, b| a.code == b.code);
    let failures = failures.map(|kind| Vec::from_iter(kind.iter().map(failure)));
    let disputes = report.disputes().into_iter().map(|text| {
        html! { li.flag data-dispute {
            span { (ui::icon(Icon::Info)) }
            div { p { (name(&text)) } }
            a.button.secondary.small href=(super::disputes::HERE) { (tr!("Answer")) }
        } }
    });
    let bills = month.failed_bills().map(|check| {
        html! {
            li.flag data-check=(BillCheck::CODE) {
                span.text-warn { (ui::icon(Icon::Alert)) }
                div { p { (name(&report.bill_failure(check))) } p.soft { (bill_remedy()) } }
            }
        }
    });
    let excesses = report.excesses().into_iter().map(|(_, _, text)| {
        html! { li.flag data-check=(Overcharge::CODE) {
            span.text-warn { (ui::icon(Icon::Alert)) }
            div { p { (name(&text)) } p.soft { (overcharge::remedy(month.is_draft)) } }
        } }
    });
    let kinds = [excesses.collect(), bills.collect()]
        .into_iter()
        .chain(failures);
    let kinds = kinds.filter(|it| !it.is_empty()).map(|it| grouped(&it));
    let items: Vec<Html> = disputes.chain(kinds).collect();
    let period = PeriodExcess::of(std::slice::from_ref(month));
    let mut obstacles = month.overcharge.iter().flat_map(|it| &it.obstacles);
    let needs_line = obstacles.any(|it| *it == OverchargeObstacle::DemandLine);
    let names = |id| park.name(id).unwrap_or_default().to_owned();
    let listed = overcharge::changes(std::slice::from_ref(month), &names);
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
        @if !items.is_empty() { (collapsible_list(&items, month.open_disputes.len() + 5)) }
        div.balances { @for balance in report.pictures() { (picture(&balance)) } }
        div.figures { @for (label, value) in report.key_figures() {
            div { b { (value) } span { (label) } }
        } }
        @if let Some(period) = &period {
            details data-overcharge open[period.excess != Some(Money::ZERO)] {
                summary { (period.sentence()) }
                @if !period.tenants.is_empty() { (period.table(&names).html()) }
                @for text in period.doubts().into_iter().chain(period.statement()) {
                    p.soft { (text) }
                }
                @if let Some(text) = overcharge::draft_caveat(month) { p.soft { (text) } }
            }
        }
        @if needs_line { p.no-print {
            a href={ "/office/utility-bill?month=" (month.month) } {
                (tr!("Enter the lines of the utility bill"))
            }
        } }
        @if let Some(table) = listed { details data-changes {
            summary { (tr!("Notes and other changes")) }
            (table.html())
        } }
        p.no-print { a href=(super::disputes::HERE) { (tr!("All disputes and answers")) } }
        details {
            summary { (tr!("Balances, and checks that were not possible")) }
            @for text in report.bill_remarks().into_iter().chain(report.unchecked()) {
                    p.soft { (name(&text)) }
                }
            (balances.body())
        }
    } }
}

/// Two bars of equal length: where it came from, and where it went.
fn picture(picture: &Picture) -> Html {
    html! { figure data-picture {
        figcaption { h3 { (picture.title) } b { (picture.total) } }
        (legend(&picture.sources))
        svg viewBox="0 0 10000 60" preserveAspectRatio="none" aria-hidden="true" {
            (bar(&picture.sources, 0)) (bar(&picture.uses, 36))
            path d="M0 24H10000V36H0z" {}
        }
        (legend(&picture.uses))
    } }
}

fn bar(shares: &[Share], top: u8) -> Html {
    let starts = shares.iter().scan(0, |end, it| {
        Some(std::mem::replace(end, *end + it.basis_points))
    });
    html! { @for (share, start) in shares.iter().zip(starts) {
        rect.(share.color) x=(start) y=(top) width=(share.basis_points) height="24" {}
    } }
}

fn legend(shares: &[Share]) -> Html {
    html! { dl { @for share in shares {
        div { dt.swatch.(share.color) { (share.label) } dd { (share.value) } }
    } } }
}
