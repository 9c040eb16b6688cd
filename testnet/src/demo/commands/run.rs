//! `wattle-testnet run`: simulates a park on real node processes and audits its export.

mod days;
mod kept;

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, bail};
use wattle_client::api::Status;
use wattle_market::point::BuildingId;

use super::replay::{load, prices_line};
use crate::demo::commands::RunArgs;
use crate::harness::audit::Audit;
use crate::harness::command::{Failure, check_out, park_folder, this_program};
use crate::harness::export::copy_tree;
use crate::harness::keyring::{Keyring, random_seed};
use crate::harness::park::{NodeProcess, Park};
use crate::harness::profile::ParkProfile;
use crate::harness::reconcile;
use crate::harness::replay::{ParkPrices, replay};
use crate::harness::script::Script;
use crate::table::kilowatt_hours;

/// The building whose meters are read by a gateway. Other meters sign their own readings.
const METERED: BuildingId = BuildingId(1);

/// The inputs of a run.
struct Run<'a> {
    args: &'a RunArgs,
    profile: &'a ParkProfile,
    script: Script<'a>,
    keyring: &'a Keyring,
}

pub(crate) fn run(args: &RunArgs) -> Result<(), Failure> {
    let mut output = io::stdout().lock();
    if let Some(folder) = &args.resume {
        return Ok(writeln!(output, "{}", kept::resume(folder)?)?);
    }
    if let Some(out) = &args.out {
        check_out(out).map_err(Failure::Usage)?;
    }
    let profile = load(&args.profile, &mut output)?;
    let folder = park_folder()?;
    let started = Instant::now();
    let result = run_and_audit(args, &profile, &folder, &mut output);
    let seconds = started.elapsed().as_secs();
    let verdict = match result {
        Ok(kept) => {
            writeln!(output, "PASS {} days in {seconds} s", profile.days())?;
            if !kept {
                let _ = fs::remove_dir_all(&folder);
            }
            Ok(())
        }
        Err(failure @ (Failure::BrokenPipe | Failure::Told)) => Err(failure),
        Err(Failure::Failed(error) | Failure::Usage(error)) => {
            eprintln!(
                "error: {error:#}\nThe park's directory was kept: {}",
                folder.display()
            );
            writeln!(
                output,
                "FAIL {}",
                format!("{error:#}").lines().next().unwrap_or("")
            )?;
            Err(Failure::Told)
        }
    };
    output.flush()?;
    verdict
}

/// Runs and audits the park. Returns whether it was left running.
fn run_and_audit(
    args: &RunArgs,
    profile: &ParkProfile,
    folder: &Path,
    output: &mut impl Write,
) -> Result<bool, Failure> {
    let prices = ParkPrices::bundled();
    let seed = random_seed()?;
    let keyring = Keyring::from_seed(seed).with_sorted_tenants(profile.participants.len());
    let script = Script::new(profile, &prices, &keyring).without_meters_of(METERED);
    let park = Park::stepped(folder, &script, &this_program()?, args.nodes, args.speed)?;
    park.start()?;
    writeln!(output, "Watch the park in a browser: {}/", page(&park))?;
    writeln!(
        output,
        "{} tenants at {} points in {} buildings, {} nodes; {}\n{}\n{}",
        profile.participants.len(),
        profile.points.len(),
        profile.buildings.len(),
        args.nodes,
        profile.source,
        park.genesis().origin(),
        prices_line(&prices),
    )?;
    let run = Run {
        profile,
        script,
        keyring: &keyring,
        args,
    };
    let (statuses, export_dir) = run.simulate_days(&park, folder)?;
    let machine = machine_lines(&park, &statuses);
    if args.keep {
        kept::save(&run, seed, folder)?;
    } else {
        park.stop()?;
    }
    let policy = folder.join("policy");
    let audit = audit_in_subprocess(&export_dir, &policy)?;
    writeln!(output, "\n{}\n{machine}", audit.render())?;
    writeln!(output, "{}", agreement(&statuses, &audit))?;
    if let Some(out) = &args.out {
        save_results(out, &export_dir, &policy, &audit)?;
        writeln!(
            output,
            "Saved in {}: export, policy, report.json",
            out.display()
        )?;
    }
    check(&run, &statuses, &audit)?;
    let reconciled = reconcile_with_input(profile, &prices, &export_dir, &audit);
    writeln!(output, "{}", reconciled?)?;
    if args.keep {
        park.release_clock()?;
        writeln!(output, "{}", kept::instructions(&park, profile)?)?;
        park.leave_running();
    }
    Ok(args.keep)
}

/// Verifies in a separate process, which sees only the export and the policy.
fn audit_in_subprocess(export_dir: &Path, policy: &Path) -> anyhow::Result<Audit> {
    let output = Command::new(this_program()?)
        .arg("audit")
        .arg(export_dir)
        .arg("--policy")
        .arg(policy)
        .arg("--json")
        .output()
        .context("cannot start the verifier")?;
    serde_json::from_slice(&output.stdout).with_context(|| {
        format!(
            "the verifier produced no report: {}",
            String::from_utf8_lossy(&output.stderr)
        )
    })
}

/// Reports the nodes' peak memory and disk usage.
fn machine_lines(park: &Park, statuses: &[Status]) -> String {
    let memory = park.max_of(NodeProcess::peak_memory_kb);
    let memory = memory.map_or("unknown".to_owned(), |kb| format!("{} MB", kb / 1_024));
    let disk = park
        .max_of(|node| Some(bytes_below(node.data())))
        .unwrap_or(0);
    let entries = statuses.first().map_or(1, |status| status.tree_size.max(1));
    format!(
        "Per node: peak memory {memory}, {disk} bytes on disk ({} per entry)",
        disk / entries
    )
}

fn bytes_below(folder: &Path) -> u64 {
    let Ok(entries) = fs::read_dir(folder) else {
        return 0;
    };
    let sizes = entries
        .filter_map(Result::ok)
        .map(|entry| match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => bytes_below(&entry.path()),
            Ok(metadata) => metadata.len(),
            Err(_) => 0,
        });
    sizes.sum()
}

fn agreement(statuses: &[Status], audit: &Audit) -> String {
    let first = statuses.first().and_then(|status| status.state_root);
    let state_root = first.map(|root| root.to_string()).unwrap_or_default();
    format!(
        "{} nodes agree on checkpoint {} ({} entries) and state root {}",
        statuses.len(),
        audit.root,
        audit.entries,
        state_root,
    )
}

/// Checks that the export verifies, settles every interval and matches every node.
fn check(run: &Run<'_>, statuses: &[Status], audit: &Audit) -> anyhow::Result<()> {
    if !audit.verified {
        bail!("the export failed verification");
    }
    if audit.intervals != run.profile.intervals || audit.held > 0 {
        bail!(
            "{} of {} intervals are settled, and {} are on hold",
            audit.intervals,
            run.profile.intervals,
            audit.held
        );
    }
    let differs = statuses.iter().any(|status| {
        status
            .sealed
            .as_ref()
            .map(|sealed| (sealed.size, sealed.root.to_string()))
            != Some((audit.entries, audit.root.clone()))
            || status.state_root != statuses[0].state_root
    });
    if differs {
        bail!("the nodes' checkpoints or state roots differ from the export's");
    }
    Ok(())
}

/// Compares energy and bills with the input, and returns a summary line.
pub(super) fn reconcile_with_input(
    profile: &ParkProfile,
    prices: &ParkPrices,
    export_dir: &Path,
    audit: &Audit,
) -> anyhow::Result<String> {
    reconcile::energy(profile, export_dir)?;
    reconcile::bills(profile, audit, &replay(profile, prices)?)?;
    Ok(format!(
        "Settled energy equals the input for every tenant: {} kWh used, {} kWh generated",
        kilowatt_hours(audit.total(|tenant| tenant.used_wh)),
        kilowatt_hours(audit.total(|tenant| tenant.generated_wh)),
    ))
}

fn save_results(out: &Path, export_dir: &Path, policy: &Path, audit: &Audit) -> anyhow::Result<()> {
    fs::create_dir_all(out)?;
    copy_tree(export_dir, &out.join("export"))?;
    fs::copy(policy, out.join("policy"))?;
    let mut json = serde_json::to_string_pretty(audit)?;
    json.push('\n');
    fs::write(out.join("report.json"), json)?;
    Ok(())
}

/// Where the first node serves its pages.
fn page(park: &Park) -> &str {
    park.nodes().first().map_or("", |node| node.url())
}
