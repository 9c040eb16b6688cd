//! What every report states about its data and the limits of verification.

use wattle_verify::coverage::{Coverage, Stage};
use wattle_verify::summary::{Convicted, ConvictionSummary};
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::message;
use wattle_words::{moment, shown};

use crate::period::period_text;
use crate::succession::nodes_text;

/// The period, completeness, settlement stage, estimated share and double-signing. `unchecked` is
/// the number of initial entries that were never replayed.
pub fn rows(coverage: &Coverage, unchecked: u64, offset: i16) -> Vec<(String, String)> {
    let mut rows = Vec::new();
    if let Some(period) = coverage.settled {
        rows.push((message!("coverage.period"), period_text(period, offset)));
        rows.push((message!("coverage.stage"), stage(coverage)));
        // Rounded up, so that a single estimate never shows as zero.
        let share = |part, whole| {
            shown::percent(shown::share(whole - part, whole).map(|measured| 10_000 - measured))
        };
        let confirmed = coverage.confirmed_used.min(coverage.estimated_used).max(0);
        let used = share(coverage.estimated_used - confirmed, coverage.used);
        let lines = share(coverage.estimated_lines, coverage.lines);
        rows.push((
            message!("coverage.estimated"),
            match confirmed {
                0 => message!("coverage.estimated-value", used, lines),
                _ => tr::tr!(
                    "{0} of consumption. For another {1}, registers give the energy and only \
                         its timing is estimated.",
                    used,
                    share(confirmed, coverage.used)
                ),
            },
        ));
    }
    let Some(time) = coverage.complete_up_to else {
        return rows;
    };
    if time.0 > 0 {
        rows.push((
            message!("coverage.complete"),
            moment::minute_text(time, offset),
        ));
    }
    if unchecked > 0 {
        rows.push((
            message!("coverage.opening"),
            message!("coverage.opening-value", unchecked),
        ));
    }
    let record = coverage.billing.clone().unwrap_or_default();
    let is_setup = |event: u64| coverage.first_entries.contains(&event);
    let (first_metering, metering): (Vec<_>, Vec<_>) = coverage
        .corrections
        .iter()
        .flatten()
        .cloned()
        .partition(|it| is_setup(it.event));
    let (first_backdated, backdated): (Vec<_>, Vec<_>) = record
        .backdated
        .into_iter()
        .partition(|it| is_setup(it.event));
    rows.extend(crate::corrections::rows(
        &metering,
        &backdated,
        &record.notes,
        &record.disputes,
        offset,
    ));
    rows.extend(coverage.restated_factors.iter().map(|(event, it)| {
        let text = tr::tr!(
            "entry {0}: the emission factor of {1} is restated as {2}",
            event,
            it.year,
            wattle_words::shown::emission_factor(it.factor.milligrams_per_kwh.into())
        );
        (message!("correction.label"), text)
    }));
    rows.extend(
        record
            .unapproved
            .iter()
            .map(|month| (message!("correction.unapproved"), month.to_string())),
    );
    let setup = crate::corrections::rows(&first_metering, &first_backdated, &[], &[], offset);
    rows.extend(
        setup
            .into_iter()
            .map(|(_, text)| (tr::tr!("First entry"), text)),
    );
    let mut cases: Vec<String> = coverage.double_signing.iter().map(double_signing).collect();
    if cases.is_empty() {
        cases.push(message!("coverage.no-double-signing"));
    }
    rows.extend(
        cases
            .into_iter()
            .map(|case| (message!("coverage.double-signing"), case)),
    );
    rows
}

fn stage(coverage: &Coverage) -> String {
    let open = coverage.provisional_intervals;
    let held = coverage.held.len();
    match coverage.stage {
        Stage::Unverified => message!("stage.unverified"),
        Stage::Incomplete => {
            message!("stage.incomplete")
        }
        Stage::Provisional if held > 0 => message!("stage.held", open, held),
        Stage::Provisional => message!("stage.provisional", open),
        Stage::Final => message!("stage.final"),
    }
}

/// Describes one recorded case of double-signing.
pub fn double_signing(case: &ConvictionSummary) -> String {
    match &case.whom {
        Convicted::Key {
            key,
            role,
            sequence,
            frozen,
        } => {
            let role = translated(&role.to_string());
            let frozen = frozen
                .then(|| message!("double-signing.frozen"))
                .unwrap_or_default();
            message!(
                "double-signing.key",
                case.entry,
                key,
                role,
                sequence,
                frozen
            )
        }
        Convicted::Nodes {
            nodes,
            sizes: [first, second],
        } => message!(
            "double-signing.node",
            case.entry,
            nodes_text(nodes),
            first,
            second
        ),
    }
}

/// Appends the limits of verification.
pub(crate) fn add_limits(document: &mut Document) {
    document.heading(message!("limits.heading"));
    document.notes([message!("limits.general"), message!("limits.freshness")]);
}
