//! `wattle-testnet load`: events a second that a park commits.

use std::io::{self, Write};
use std::time::Duration;

use crate::lab::load::{LoadSettings, measure};

use crate::harness::command::{Failure, in_park_folder, this_program};
use crate::lab::commands::LoadArgs;

pub(crate) fn run(args: &LoadArgs) -> Result<(), Failure> {
    let settings = LoadSettings {
        program: this_program()?,
        nodes: args.nodes,
        clients: usize::from(args.clients),
        duration: Duration::from_secs(args.seconds),
        // A key's hourly quota allows one event per second indefinitely.
        pause: Duration::from_secs(args.soak.into()),
        items: args.items,
        with_receipts: !args.no_receipts,
        with_etcd: args.etcd,
    };
    let measured = in_park_folder(|folder| measure(folder, &settings))?;
    let figures = &measured.figures;
    let mut output = io::stdout().lock();
    if args.json {
        let json = serde_json::to_string(&measured).map_err(|e| Failure::Failed(e.into()))?;
        writeln!(output, "{json}")?;
    } else {
        writeln!(
            output,
            "{} nodes, {} clients: {} events in {} s, {} per second; latency p50 {} us, p99 {} \
             us; {} bytes per event; peak {} MB per node",
            figures.nodes,
            figures.clients,
            figures.events,
            args.seconds,
            figures.events_per_second,
            figures.p50_us,
            figures.p99_us,
            figures.event_bytes,
            figures.peak_memory_kb / 1_024,
        )?;
        writeln!(
            output,
            "{} events per disk sync; signature checks alone would limit these cores to {} per \
             second",
            figures.events_per_sync, figures.signatures_allow_per_second,
        )?;
        writeln!(
            output,
            "node usage at 25% and 100% of the run: {} and {} MB of memory, {} and {} open files",
            figures.early.memory_kb / 1_024,
            figures.late.memory_kb / 1_024,
            figures.early.open_files,
            figures.late.open_files,
        )?;
        if let Some(used) = measured.cpu_us_per_event {
            writeln!(
                output,
                "{used} us of CPU time per event, on all nodes together"
            )?;
        }
        if let Some(writes) = figures.etcd_per_second {
            writeln!(
                output,
                "etcd with the same members, clients and write size: {writes} per second; Wattle / \
                 etcd {:.2}\nOnly Wattle checks signatures, applies market rules \
                 and encrypts between nodes. Only etcd writes each value to a B-tree.",
                figures.events_per_second as f64 / writes.max(1) as f64,
            )?;
        }
        if let Some(rate) = figures.etcd_transactions_per_second {
            writeln!(
                output,
                "etcd with a put for each item: {rate} transactions per second"
            )?;
        }
    }
    output.flush()?;
    if args.soak && !figures.late.is_flat_since(&figures.early) {
        let grows = anyhow::anyhow!("a node's memory use or open file count keeps growing");
        return Err(Failure::Failed(grows));
    }
    Ok(())
}
