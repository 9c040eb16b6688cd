//! The explanation that a tenant reads, which has the same layout from a node and from an export.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::SettledLine;
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::settlement::PostingKind;
use wattle_market::units::WattHours;
use wattle_reports::energy;
use wattle_reports::labels::{kind_name, meter_name};
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::{moment, shown};

/// A meter of the point, with its registers at both ends of the interval if they were reported.
#[derive(Debug, Serialize)]
pub(super) struct MeterRegisters {
    pub(super) meter: MeterId,
    pub(super) kind: MeterKind,
    pub(super) before: Option<WattHours>,
    pub(super) after: Option<WattHours>,
    /// The transformer ratio, which nodes report under the billing rules.
    pub(super) ratio: Option<Ratio>,
    /// Its energy, if the source has that instead of the registers.
    #[serde(skip)]
    pub(super) energy: Option<WattHours>,
}

/// Writes what the point pays or receives, and then the readings and prices behind that.
pub(super) fn write(
    writer: &mut dyn Write,
    settled: &SettledLine,
    meters: &[MeterRegisters],
    utc_offset_minutes: i16,
) -> io::Result<()> {
    let Some(run) = settled.last() else {
        return paragraph(
            writer,
            &tr!("Settlement of this interval is on hold. Contact the park's registrar."),
        );
    };
    let heading = tr!(
        "Point {0}, 15 minutes starting {1}",
        settled.point.0,
        moment::plain_text(settled.interval, utc_offset_minutes)
    );
    let credit: i128 = settled.postings().map(|it| i128::from(it.amount.0)).sum();
    let result = match credit {
        ..0 => tr!("The point pays {}.", shown::detailed(-credit)),
        _ => tr!("The point receives {}.", shown::detailed(credit)),
    };
    let baseline = match i128::from(run.line.grid_alone.0) {
        cost @ ..0 => tr!(
            "At the grid's prices, it would pay {}.",
            shown::detailed(-cost)
        ),
        income => tr!(
            "At the grid's prices, it would receive {}.",
            shown::detailed(income)
        ),
    };
    paragraph(writer, &format!("{heading}\n{result} {baseline}"))?;
    writeln!(writer, "\n{}", tr!("Meter readings"))?;
    for meter in meters {
        write_meter(writer, meter)?;
    }
    if !run.substituted.is_empty() {
        let kinds: Vec<String> = run
            .substituted
            .iter()
            .map(|kind| meter_name(*kind))
            .collect();
        paragraph(
            writer,
            &tr!(
                "  Estimated because a reading was missing at settlement: {}.",
                kinds.join(", ")
            ),
        )?;
    }
    let line = &run.line;
    let text = tr!(
        "  Consumption: {0}. Net demand: {1}, of which {2} came from within the park. Surplus: \
         {3}.",
        shown::energy(line.load),
        shown::energy(line.need),
        shown::energy(line.received),
        shown::energy(line.surplus)
    );
    paragraph(writer, &text)?;
    writeln!(
        writer,
        "\n{}",
        tr!("Quantity × price = amount (positive means you pay)")
    )?;
    amounts(settled).write(writer, &tr!("no charges or credits"))?;
    writeln!(writer)
}

fn write_meter(writer: &mut dyn Write, registers: &MeterRegisters) -> io::Result<()> {
    let id = registers.meter;
    let kind = meter_name(registers.kind);
    let text = match (registers.before, registers.after) {
        (Some(low), Some(high)) => tr!(
            "  Meter {0} ({1}): {2} − {3} = {4}",
            id,
            kind,
            shown::energy(high),
            shown::energy(low),
            shown::energy(WattHours(high.0.saturating_sub(low.0)))
        ),
        _ if registers.energy.is_some() => tr!(
            "  Meter {0} ({1}): {2}",
            id,
            kind,
            shown::energy(registers.energy.unwrap_or_default())
        ),
        _ if registers.ratio.is_some() => tr!(
            "  Meter {0} ({1}): no register readings for this interval",
            id,
            kind
        ),
        _ => tr!("  Meter {0} ({1}): a reading is missing", id, kind),
    };
    let text = match registers.ratio.filter(|ratio| *ratio != Ratio::ONE) {
        Some(ratio) => tr!(
            "{0}, transformer ratio {1}",
            text,
            wattle_files::ratio_text(ratio)
        ),
        None => text,
    };
    paragraph(writer, &text)
}

fn amounts(settled: &SettledLine) -> Table {
    let mut table = Table::new(&[&tr!("item"), &tr!(">kWh"), &tr!(">CNY/kWh"), &tr!(">CNY")]);
    let mut sum = 0;
    for (kind, ways) in &energy::of(std::slice::from_ref(settled), &[]) {
        let name = match kind {
            PostingKind::Forward => {
                tr!("contracts and orders")
            }
            _ => kind_name(*kind),
        };
        for (name, way) in [
            (tr!("{}, bought", name), ways.bought),
            (tr!("{}, sold", name), ways.sold),
        ] {
            if way.is_any() {
                sum += way.amount;
                table.row(vec![
                    name,
                    shown::kwh(way.energy),
                    way.price().map(shown::price).unwrap_or_default(),
                    shown::detailed_yuan(way.amount),
                ]);
            }
        }
    }
    if sum != 0 {
        let empty = String::new;
        table.row(vec![
            tr!("total"),
            empty(),
            empty(),
            shown::detailed_yuan(sum),
        ]);
    }
    table
}
