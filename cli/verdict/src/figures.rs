//! The totals of a verified export. A total that may be incomplete is withheld.

use serde_json::Value;
use wattle_formats::registration::CarbonFactor;
use wattle_verify::summary::{ParticipantSummary, Summary};
use wattle_words::language::translated;
use wattle_words::message;
use wattle_words::text::printable;
use wattle_words::{shown, view};

/// Why no totals can be given for the requested month.
pub fn withheld(summary: &Summary) -> Option<String> {
    let month = summary.month?;
    (!summary.starts_at_or_after(summary.complete_from.settlements))
        .then(|| message!("figures.withheld", month))
}

/// Monthly postings are complete only if no month was read in part.
fn has_whole_months(summary: &Summary) -> bool {
    summary.month.is_some() || summary.complete_from.settlements.0 == 0
}

/// Labeled totals.
pub fn rows(summary: &Summary) -> Vec<(String, String)> {
    if let Some(reason) = withheld(summary) {
        return vec![(message!("figures.heading"), reason)];
    }
    let sum = |of: fn(&ParticipantSummary) -> i64| summary.total(|row| i128::from(of(row)));
    // Readings that arrive after an interval's settlement count only once its month closes. So do
    // those of points that were registered afterwards, which have no line yet.
    let coverage = &summary.coverage;
    let has_no_lines = coverage.billing.is_some() && coverage.lines == 0;
    let has_gaps = coverage.estimated_lines > 0 || !coverage.first_entries.is_empty();
    let awaits_readings = has_no_lines || coverage.provisional_intervals > 0 && has_gaps;
    let known = |value: i128, text: String| {
        if value == 0 && awaits_readings {
            tr::tr!("unknown until the month closes")
        } else {
            text
        }
    };
    let exact_kwh = |energy: i128| format!("{} kWh", shown::kwh(energy));
    let kwh = |energy: i128| known(energy, exact_kwh(energy));
    let cost = |amount: i128| known(amount, shown::money(amount));
    let unread = || message!("figures.unread");
    let resale = summary.resale_refunded;
    let noted = sum(|row| row.noted.0);
    let unknown = summary
        .participants
        .values()
        .filter_map(|row| row.withheld)
        .max();
    let metered = |energy| unknown.map_or_else(|| kwh(energy), |_| view::WITHHELD.to_owned());
    let mut rows = vec![
        (
            message!("view.label"),
            view::explanation(summary.view, unknown),
        ),
        (
            message!("figures.intervals"),
            shown::grouped(summary.intervals.len() as u128),
        ),
        (
            message!("figures.generation"),
            metered(sum(|row| row.generated.0)),
        ),
        (
            message!("figures.consumption"),
            metered(sum(|row| row.used.0)),
        ),
        (
            message!("figures.traded"),
            summary.traded_ahead().map_or_else(unread, exact_kwh),
        ),
        (
            message!("figures.pool"),
            known(
                summary.pool_volume.0.into(),
                shown::energy(summary.pool_volume),
            ),
        ),
        (message!("figures.export"), kwh(sum(|row| row.exported.0))),
        (message!("figures.import"), kwh(sum(|row| row.imported.0))),
        (
            message!("label.energy-cost"),
            cost(noted - sum(|row| row.credit.0)),
        ),
        (
            message!("label.grid-only-cost"),
            cost(noted - summary.estimates_refunded - sum(|row| row.grid_alone.0)),
        ),
    ];
    let charges = message!("label.demand-and-fees");
    if !has_whole_months(summary) {
        rows.push((charges, unread()));
        return rows;
    }
    let monthly = [
        (charges, sum(|row| row.charges.0) + resale - noted),
        (message!("figures.refunds"), resale),
        (message!("figures.defaults"), sum(|row| row.covered.0)),
    ];
    let monthly = monthly.into_iter().filter(|(_, amount)| *amount != 0);
    rows.extend(monthly.map(|(name, amount)| (name, shown::money(amount))));
    rows
}

/// The summary as JSON, with null for each withheld value.
pub(crate) fn json(summary: &Summary) -> Value {
    let from = summary.complete_from;
    let groups: [(bool, &[&str]); 3] = [
        (
            summary.starts_at_or_after(from.orders),
            &["sold_forward", "bought_forward"],
        ),
        (
            summary.month.is_none() || summary.starts_at_or_after(from.events),
            &["funds", "residue"],
        ),
        (has_whole_months(summary), &["charges", "cut", "covered"]),
    ];
    let mut json = serde_json::to_value(summary).unwrap_or_default();
    let incomplete = groups.into_iter().filter(|(is_complete, _)| !is_complete);
    for key in incomplete.flat_map(|(_, keys)| keys) {
        for id in summary.participants.keys() {
            json["participants"][id.to_string()][key] = Value::Null;
        }
    }
    for (id, _) in summary
        .participants
        .iter()
        .filter(|(_, row)| row.withheld.is_some())
    {
        for key in ["used", "generated", "self_used"] {
            json["participants"][id.to_string()][key] = Value::Null;
        }
    }
    json
}

/// Avoided emissions, followed by each factor that was applied.
pub fn carbon(summary: &Summary) -> Vec<String> {
    if summary.factors.is_empty() || withheld(summary).is_some() {
        return Vec::new();
    }
    let avoided = message!(
        "figures.avoided",
        shown::kilograms(summary.carbon_avoided_ug)
    );
    [avoided]
        .into_iter()
        .chain(summary.factors.iter().map(factor))
        .collect()
}

/// An emission factor with its year and source.
pub(crate) fn factor(factor: &CarbonFactor) -> String {
    let name = translated(&factor.name);
    let value = shown::fixed(factor.milligrams_per_kwh, 6);
    printable(&message!(
        "figures.factor",
        name,
        factor.year,
        value,
        factor.source
    ))
}
