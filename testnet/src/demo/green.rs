//! Checks that the green energy a node reports to each tenant matches the export.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, ensure};
use wattle_analysis::green_trace::GreenTrace;
use wattle_client::Client;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_verify::directory::Directory;

/// Asks a node for each participant's green energy, and compares it with an export's. The client
/// must sign with an administrative key.
///
/// # Errors
/// If the two differ, or one cannot be read.
pub(crate) fn compare(
    client: &Client,
    export: &Path,
    utc_offset_minutes: i16,
) -> anyhow::Result<()> {
    let ever = (DeliveryInterval(0), DeliveryInterval(u64::MAX));
    let trace = GreenTrace::read(&Directory::new(export), ever)?;
    let Some((first, last)) = trace.range else {
        return Ok(());
    };
    let mut told: BTreeMap<PointId, (i128, i128)> = BTreeMap::new();
    for participant in trace.owners.values().collect::<BTreeSet<_>>() {
        let mut at = first;
        while at <= last {
            let month = client.green(*participant, at);
            let month = month.context("a node returned no green energy data")?;
            if month.reached != month.month {
                continue;
            }
            for of in &month.points {
                let sums = told.entry(of.point).or_default();
                sums.0 += i128::from(of.used.0);
                sums.1 += i128::from(of.green.0);
            }
            at = at.last_of_month(utc_offset_minutes).next();
        }
    }
    for (point, of) in &trace.points {
        let told = told.get(point).copied().unwrap_or_default();
        ensure!(
            told == (of.used, of.green),
            "point {} used {} Wh, including {} Wh of green energy, but a node reports {told:?}",
            point.0,
            of.used,
            of.green
        );
    }
    Ok(())
}
