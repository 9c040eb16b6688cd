//! A draft's warnings, each with its remedy.

use std::mem::discriminant;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{DraftMonth, Flag, FlagKind, MonthState};
use wattle_formats::books::Reconciliation;
use wattle_market::interval::LocalMonth;
use wattle_office::Park;
use wattle_office::plan::approval::{self, Warning};
use wattle_reports::checks::billing::describe;
use wattle_reports::draft::is_reconciled;

use super::{collapsible_list, grouped, meters, name, sentence, with_meter_number};
use crate::ui::{self, Icon, Tone};

/// The number of flags that approval has to override.
pub(super) fn count(draft: &DraftMonth) -> usize {
    draft.flags.iter().filter(|it| it.is_warning()).count()
}

/// One row for each kind. Warnings come before notes, and the park's before the tenants'.
pub(super) fn card(
    draft: &DraftMonth,
    reconciled: Option<&Reconciliation>,
    problems: &[Warning],
    park: Park<'_>,
) -> Html {
    let mut flags = draft.flags.clone();
    flags.retain(|it| !is_reconciled(it, reconciled));
    flags.sort_by_key(|it| (!it.is_warning(), it.participant.is_some()));
    let mut kinds: Vec<Vec<&Flag>> = Vec::new();
    for flag in &flags {
        let kind = |it: &Flag| (discriminant(&it.kind), it.is_warning());
        match kinds.iter_mut().find(|it| kind(it[0]) == kind(flag)) {
            Some(same) => same.push(flag),
            None => kinds.push(vec![flag]),
        }
    }
    let group =
        |kind: &Vec<&Flag>| grouped(&Vec::from_iter(kind.iter().map(|it| item(it, draft, park))));
    let others = approval::input_remarks(draft, reconciled, problems, park);
    let remarks = others.iter().map(|text| {
        html! {
            li.flag data-warning {
                span.text-warn { (ui::icon(Icon::Alert)) }
                div { p { (sentence(text)) } }
            }
        }
    });
    let items: Vec<_> = remarks.chain(kinds.iter().map(group)).collect();
    let count = others.len() + flags.iter().filter(|it| it.is_warning()).count();
    html! { section #warnings {
        div.card-head {
            h2 { (tr!("Items to check")) }
            @if count > 0 { (ui::badge(Tone::Warn, &tr!("{n} warning" | "{n} warnings" % count))) }
        }
        @if items.is_empty() {
            (ui::empty(Icon::Check, &tr!("No reading or price is missing or doubtful.")))
        }
        @else { (collapsible_list(&items, 5)) }
    } }
}

fn item(flag: &Flag, draft: &DraftMonth, park: Park<'_>) -> Html {
    let link = link(flag.kind, draft.status.month, park);
    let meter = match flag.kind {
        FlagKind::Gap { meter, .. }
        | FlagKind::OtherGaps { meter, .. }
        | FlagKind::MissingRead { meter, .. }
        | FlagKind::HandoverUnread { meter, .. }
        | FlagKind::NightGeneration { meter, .. } => Some(meter),
        _ => None,
    };
    let needs_registrar = matches!(flag.kind, FlagKind::Losses { .. });
    let symbol = if flag.is_warning() {
        Icon::Alert
    } else {
        Icon::Info
    };
    html! { li.flag data-warning[flag.is_warning()] {
        span.text-warn[flag.is_warning()] { (ui::icon(symbol)) }
        div {
            @if let Some(tenant) = flag.participant.and_then(|id| park.name(id)) {
                b { (name(tenant)) }
            }
            p { (sentence(&with_meter_number(describe(flag.kind, park.offset()), meter, park))) }
            @if draft.status.state != MonthState::Locked && !draft.is_shaped_gap(flag) {
                @if let Some((address, label)) = &link { a href=(address) { (label) } }
                @if needs_registrar || link.is_none() { p.soft {
                    (tr!("The registrar finds the remedy with wattle billing draft."))
                } }
            }
        }
    } }
}

/// The page that resolves a flag, unless only the registrar's own key can.
fn link(flag: FlagKind, month: LocalMonth, park: Park<'_>) -> Option<(String, String)> {
    let bill = format!("/office/utility-bill?month={month}");
    Some(match flag {
        FlagKind::Gap { .. } | FlagKind::OtherGaps { .. } => {
            ("/office/readings".to_owned(), tr!("Upload readings"))
        }
        FlagKind::NightGeneration { .. } | FlagKind::Held { .. } => (
            "/office/readings".to_owned(),
            tr!("Upload corrected readings"),
        ),
        FlagKind::MissingRead { meter, due } | FlagKind::HandoverUnread { meter, due, .. } => {
            (meters::address(meter, due, park), tr!("Enter a reading"))
        }
        FlagKind::DemandEstimated { point } => (
            format!("/office/meters/demand?point={}&month={month}", point.0),
            tr!("Enter the maximum demand"),
        ),
        FlagKind::Losses { .. } => (
            "/office/meters?show=all".to_owned(),
            tr!("Check readings and ratios"),
        ),
        FlagKind::UtilityBillMissing => (bill, tr!("Enter the utility bill")),
        FlagKind::UtilityBillMismatch { .. } => (bill, tr!("Correct the utility bill")),
        FlagKind::PriceJump { .. } | FlagKind::SpotPricesMissing { .. } | FlagKind::NoMainMeter => {
            return None;
        }
    })
}
