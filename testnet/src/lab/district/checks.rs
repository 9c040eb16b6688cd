//! Compares the regulator's output with what was planted.

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use wattle_market::units::WattHours;

use super::park::{Energy, Park};
use super::plan::Case;
use crate::table::{kilowatt_hours, ruled_table};

const JULY: &str = "2016-07";
const AUGUST: &str = "2016-08";

pub(super) fn list<'a>(json: &'a Value, key: &str) -> anyhow::Result<&'a Vec<Value>> {
    json[key]
        .as_array()
        .with_context(|| format!("the regulator's output has no {key}"))
}

fn row<'a>(json: &'a Value, key: &str, park: &Park) -> anyhow::Result<&'a Value> {
    let found = list(json, "parks")?.iter().find(|row| row[key] == *park.id);
    found.with_context(|| format!("{} is not reported", park.id))
}

/// At every visit, a park is either verified or has the status of its own case.
pub(super) fn no_false_accusation(parks: &[Park], visit: &Value) -> anyhow::Result<()> {
    for park in parks {
        let row = row(visit, "id", park)?;
        ensure!(
            row["status"] == "verified" || row["status"] == park.case.expectation().1,
            "{} has a wrong status: {row}",
            park.id
        );
    }
    Ok(())
}

/// Exactly the planted faults are published. Returns them as a table.
pub(super) fn findings(parks: &[Park], summary: &Value) -> anyhow::Result<String> {
    let claimants: Vec<&str> = parks
        .iter()
        .filter(|park| park.case == Case::DoubleClaim)
        .map(|park| &*park.id)
        .collect();
    let claims = list(summary, "claims")?;
    let kinds: &[&str] = if claimants.is_empty() {
        &[]
    } else {
        &["meter", "plant", "certificate"]
    };
    let is_found = |kind: &&str| {
        claims
            .iter()
            .any(|claim| claim["kind"] == *kind && claim["parks"] == json!(claimants))
    };
    ensure!(
        claims.len() == kinds.len() && kinds.iter().all(is_found),
        "wrong double claims: {}",
        summary["claims"]
    );
    ensure!(
        list(summary, "leads")?.is_empty(),
        "unfounded leads: {}",
        summary["leads"]
    );

    let mut table = ruled_table(&["Park", "Planted", "Reported"]);
    let mut ordinary = 0;
    for park in parks {
        let (planted, expected) = park.case.expectation();
        let status = &row(summary, "park", park)?["status"];
        ensure!(
            status == expected,
            "{} is {status} instead of {expected}",
            park.id
        );
        let reported = match park.case {
            Case::Ordinary => {
                ordinary += 1;
                continue;
            }
            Case::DoubleClaim => format!("{} double claims", claims.len()),
            _ => expected.replace('_', " "),
        };
        table.row(vec![park.id.clone(), planted.to_owned(), reported]);
    }
    if ordinary > 0 {
        table.row(vec![
            format!("{ordinary} ordinary"),
            "nothing".to_owned(),
            "verified".to_owned(),
        ]);
    }
    Ok(format!("{table}\n"))
}

/// Each park's months and the district's July equal the energy that the meters were given.
pub(super) fn totals(parks: &[Park], summary: &Value) -> anyhow::Result<String> {
    let mut total = Energy::default();
    let mut counted = 0;
    for park in parks {
        if park.case.is_falsified() || park.case == Case::Unreachable {
            continue;
        }
        let months = &row(summary, "park", park)?["months"];
        let july = &months[JULY];
        // Nobody closes August, and the stalled park never closes July.
        let open = if park.case == Case::Stall {
            july
        } else {
            &months[AUGUST]
        };
        ensure!(
            open["excluded"] == "open" && open["sums"].is_null(),
            "{}: an open month is published: {open}",
            park.id
        );
        if park.case == Case::Stall {
            continue;
        }
        ensure!(
            july["settlement"] == "final",
            "{}: July is not final",
            park.id
        );
        let expected = park.july;
        same_energy(&park.id, july, expected)?;
        if park.case != Case::DoubleClaim {
            counted += 1;
            total.generated += expected.generated;
            total.consumed += expected.consumed;
        }
    }
    let july = &summary["totals"][JULY];
    ensure!(
        july["parks"] == counted && july["of"] == parks.len(),
        "wrong coverage: {july}"
    );
    same_energy("the district", july, total)?;
    Ok(format!(
        "July, {counted} of {} parks: {} kWh generated, {} kWh consumed.\n\
         Every closed month equals its meters to the watt-hour.\n",
        parks.len(),
        kilowatt_hours(WattHours(total.generated)),
        kilowatt_hours(WattHours(total.consumed)),
    ))
}

fn published(month: &Value) -> anyhow::Result<Energy> {
    let sum = |key: &str| {
        month["sums"][key]
            .as_i64()
            .with_context(|| format!("no {key} in {month}"))
    };
    Ok(Energy {
        generated: sum("generated_wh")?,
        consumed: sum("consumed_wh")?,
    })
}

fn same_energy(owner: &str, month: &Value, expected: Energy) -> anyhow::Result<()> {
    ensure!(
        published(month)? == expected,
        "{owner}: expected {expected:?}, found {month}"
    );
    Ok(())
}

/// Two regulators publish the same. Only how far they got in a falsified log may differ.
pub(super) fn same_figures(parks: &[Park], first: &Value, second: &Value) -> anyhow::Result<()> {
    let same = |first: &Value, second: &Value, key: &str| {
        let first = &first[key];
        let second = &second[key];
        ensure!(
            !first.is_null() && first == second,
            "different {key}: {first} and {second}"
        );
        Ok(())
    };
    for key in ["totals", "districts", "claims"] {
        same(first, second, key)?;
    }
    for park in parks {
        let keys: &[&str] = match park.case {
            Case::Fork | Case::Forgery | Case::Unreachable => &["status"],
            _ => &["root", "months", "years"],
        };
        for key in keys {
            same(row(first, "park", park)?, row(second, "park", park)?, key)?;
        }
    }
    Ok(())
}
