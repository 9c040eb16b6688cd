//! Corrections, notes and disputes, as tenants and the regulator read them.

use tr::tr;
use wattle_formats::derived::{Backdated, Dispute, IssuedNote};
use wattle_formats::identifier::Retraction;
use wattle_formats::metering::{MeteringChange, MeteringCorrection};
use wattle_formats::registration::Ratio;
use wattle_verify::coverage::Coverage;
use wattle_words::text::printable;
use wattle_words::{message, shown};

use crate::period::period_text;

/// The number and value of all corrections, if the park uses the billing rules.
pub fn summary(coverage: &Coverage) -> Option<String> {
    if coverage.corrections.is_none()
        && coverage.billing.is_none()
        && coverage.restated_factors.is_empty()
    {
        return None;
    }
    let record = coverage.billing.clone().unwrap_or_default();
    let count = coverage.correction_count();
    let counts = message!(
        "correction.total",
        count,
        record.notes.len(),
        record.disputes.len()
    );
    let mut sentences = vec![counts];
    if !record.notes.is_empty() {
        let [debited, credited] = [record.debited, record.credited].map(shown::money);
        sentences.push(message!("correction.value", debited, credited));
    }
    match record.value() {
        Some((0, 0)) => {}
        Some((raised, lowered)) => {
            sentences.push(message!(
                "correction.settled",
                shown::money(raised),
                shown::money(lowered)
            ));
        }
        None => sentences.push(message!("correction.unvalued")),
    }
    Some(sentences.join(" "))
}

/// A label and a description for each correction, note and dispute.
pub fn rows(
    metering: &[MeteringCorrection],
    backdated: &[Backdated],
    notes: &[IssuedNote],
    disputes: &[Dispute],
    offset: i16,
) -> Vec<(String, String)> {
    let changes = metering.iter().map(|change| describe(change, offset));
    let changes = changes.chain(
        backdated
            .iter()
            .map(|change| describe_backdated(change, offset)),
    );
    let changes = changes.map(|text| (message!("correction.label"), text));
    let notes = notes.iter().map(|IssuedNote { number, note, .. }| {
        let amount = match i128::from(note.total().0) {
            total @ ..0 => message!("correction.credit", shown::money(-total)),
            total => message!("correction.debit", shown::money(total)),
        };
        (
            message!("correction.note", number),
            message!(
                "correction.account",
                note.participant,
                note.month,
                amount,
                reason(&note.reason)
            ),
        )
    });
    let disputes = disputes.iter().map(|dispute| {
        let subject = dispute.note.map_or_else(
            || message!("correction.bill"),
            |number| message!("correction.note", number),
        );
        (
            message!("correction.dispute"),
            message!(
                "correction.account",
                dispute.participant,
                dispute.month,
                subject,
                reason(&dispute.reason)
            ),
        )
    });
    changes.chain(notes).chain(disputes).collect()
}

fn describe_backdated(change: &Backdated, offset: i16) -> String {
    let what = match &*change.action {
        "set_tariff" | "set_calendar_tariff" => message!("correction.tariff"),
        "set_calendar" => message!("correction.calendar"),
        "set_terms" | "set_spot_terms" | "set_feed_in_price" => message!("correction.prices"),
        "register_point" => message!("correction.move-in"),
        "end_point" => message!("correction.move-out"),
        name if name.ends_with("_meter") => message!("correction.assignment"),
        _ => message!("correction.terms"),
    };
    let place = change.point.map_or_else(
        || message!("correction.park"),
        |point| message!("correction.point", point.0),
    );
    let period = period_text((change.first, change.last), offset);
    message!(
        "correction.line",
        change.event,
        place,
        period,
        what,
        reason(&change.reason)
    )
}

/// A label and a description for an identifier that the registrar took back.
pub(crate) fn retraction(it: &Retraction, offset: i16) -> (String, String) {
    let period = period_text((it.from, it.until.minus(1)), offset);
    let identifier = printable(&it.identifier);
    let reason = reason(&it.reason);
    let text = tr!(
        "entry {0}: meter {1} no longer claims {2} for {3} (reason: {4})",
        it.entry,
        it.meter,
        identifier,
        period,
        reason
    );
    (tr!("Identifier withdrawn"), text)
}

fn reason(text: &str) -> String {
    printable(if text.is_empty() { "–" } else { text })
}

/// A transformer ratio, such as `80` or `400/5`.
pub fn ratio_text(ratio: Ratio) -> String {
    match ratio.denominator {
        1 => ratio.numerator.to_string(),
        denominator => format!("{}/{denominator}", ratio.numerator),
    }
}

/// Describes a correction in one line.
pub fn describe(correction: &MeteringCorrection, offset: i16) -> String {
    let change = match correction.change {
        MeteringChange::Readings {
            meter,
            removed,
            added,
            before,
            after,
        } => {
            let before = shown::energy(before);
            let after = shown::energy(after);
            message!("correction.readings", meter, removed, added, before, after)
        }
        MeteringChange::Restart {
            meter,
            before,
            after,
        } => message!(
            "correction.restart",
            meter,
            ratio_text(before),
            ratio_text(after)
        ),
        MeteringChange::Meter {
            meter,
            before,
            after,
        } => message!(
            "correction.meter",
            meter,
            ratio_text(before),
            ratio_text(after)
        ),
        MeteringChange::Demand { watts } => message!("correction.demand", shown::kwh(watts.into())),
    };
    let place = match correction.point {
        Some(point) => message!("correction.point", point.0),
        None => message!("correction.main-meter"),
    };
    let period = period_text((correction.first, correction.last), offset);
    let line = message!(
        "correction.line",
        correction.event,
        place,
        period,
        change,
        reason(&correction.reason)
    );
    match correction.certified.0 {
        0 => line,
        _ => message!(
            "correction.certified",
            line,
            shown::energy(correction.certified)
        ),
    }
}
