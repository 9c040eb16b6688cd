//! `wattle-gateway opening` and `billing`: measured values that the registrar has to enter.

use crate::config::Config;
use crate::meter::{MeterState, Opening};
use anyhow::ensure;
use std::io::{self, Write as _};
use std::path::Path;
use tr::tr;
use wattle_formats::registration::MeterId;

/// The stored state of each configured meter, if it has any.
fn meters(config: &Path) -> anyhow::Result<Vec<(MeterId, Option<MeterState>)>> {
    let config = Config::load(config)?;
    let load = |id| Ok((id, MeterState::stored(&config.data_dir, id)?));
    config.meters().map(load).collect()
}

/// Prints the commands that correct opening registers.
pub(crate) fn opening(config: &Path) -> anyhow::Result<()> {
    let mut waiting = Vec::new();
    for (id, kept) in meters(config)? {
        if let Some(command) = kept.as_ref().and_then(|kept| kept.opening_command(id)) {
            writeln!(io::stdout(), "{command}")?;
            continue;
        }
        match kept.map_or(Opening::Unknown, |kept| kept.opening) {
            Opening::Unknown => waiting.push(id.to_string()),
            Opening::Missed => eprintln!(
                "{}",
                tr!(
                    "meter {id}: not read at its starting boundary, so the registered value \
                     applies",
                    id
                )
            ),
            _ => eprintln!("{}", tr!("meter {id}: nothing to correct", id)),
        }
    }
    ensure!(
        waiting.is_empty(),
        tr!(
            "no opening register yet for meter {}; keep the gateway running, and try again two \
             minutes after the registered start",
            waiting.join(", ")
        )
    );
    Ok(())
}

/// Prints one day's billing registers as a file for `wattle reading import`.
pub(crate) fn billing(config: &Path, date: Option<&str>) -> anyhow::Result<()> {
    let mut reads = Vec::new();
    for (id, kept) in meters(config)? {
        let Some(kept) = kept else { continue };
        // Under billing, the import rejects bands without windows, or over 5 kWh off the total.
        let has_bands = kept
            .registration
            .is_none_or(|one| one.has_windows || one.billing_from.is_none());
        for mut read in kept.reads.into_values() {
            read.values.bands = read.values.bands.filter(|bands| {
                let sum = bands.iter().fold(0, |sum, band| band.0.saturating_add(sum));
                has_bands
                    && read
                        .register
                        .is_some_and(|total| total.0.abs_diff(sum) <= 5_000)
            });
            reads.push((id, read));
        }
    }
    let dates = reads.iter().map(|(_, read)| read.values.date.as_str());
    let date = date.or(dates.max_by_key(|date| (date.ends_with("-01"), *date)));
    let rows: Vec<_> = reads
        .iter()
        .filter(|(_, read)| Some(&*read.values.date) == date)
        .collect();
    ensure!(
        !rows.is_empty(),
        tr!(
            "no billing registers were collected for that day; use a date such as 2026-04-01 \
             within the last 70 days, and check that the meters have such registers"
        )
    );
    let kilo = |value: Option<i64>| {
        value.map_or_else(String::new, |value| {
            format!("{}.{:03}", value / 1_000, value % 1_000)
        })
    };
    let mut output = io::stdout().lock();
    let bands = ["sharp", "peak", "shoulder", "valley", "deep valley"];
    let bands = bands.map(|band| format!("{band} register (kWh)")).join(",");
    writeln!(
        output,
        "meter,time,register (kWh),{bands},maximum demand (kW)"
    )?;
    for (id, read) in rows {
        let date = &read.values.date;
        let demand = kilo(read.values.demand_w);
        let Some(register) = read.register else {
            let note = read
                .values
                .demand_w
                .map(|_| tr!(" (maximum demand {demand} kW)", demand));
            let note = note.unwrap_or_default();
            eprintln!(
                "{}",
                tr!(
                    "meter {id}: omitted, because the ledger has no total for {date}{note}",
                    id,
                    date,
                    note
                )
            );
            continue;
        };
        let bands = [0, 1, 2, 3, 4].map(|band| kilo(read.values.bands.map(|all| all[band].0)));
        let total = kilo(Some(register.0));
        let bands = bands.join(",");
        writeln!(output, "{id},{date} 00:00,{total},{bands},{demand}")?;
    }
    Ok(())
}
