//! What every report states about its data and the limits of verification.

use wattle_verify::coverage::{Coverage, Stage};
use wattle_verify::summary::{Convicted, ConvictionSummary};
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::message;
use wattle_words::{moment, shown};

use crate::period::period_text;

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
        let used = share(coverage.estimated_used, coverage.used);
        let lines = share(coverage.estimated_lines, coverage.lines);
        rows.push((
            message!("coverage.estimated"),
            message!("coverage.estimated-value", used, lines),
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
    let metering = coverage.corrections.as_deref().unwrap_or_default();
    rows.extend(crate::corrections::rows(
        metering,
        &record.backdated,
        &record.notes,
        &record.disputes,
        offset,
    ));
    rows.extend(
        record
            .unapproved
            .iter()
            .map(|month| (message!("correction.unapproved"), month.to_string())),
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
    let (open, held) = (coverage.provisional_intervals, coverage.held.len());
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
        } => {
            let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
            message!(
                "double-signing.node",
                case.entry,
                nodes.join(", "),
                first,
                second
            )
        }
    }
}

/// Appends the limits of verification.
pub fn add_limits(document: &mut Document) {
    document.heading(message!("limits.heading"));
    document.notes([message!("limits.general"), message!("limits.freshness")]);
}
