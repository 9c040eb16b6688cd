//! `wattle-testnet district`: a regulator visits a district of parks every day.
//!
//! The parks are recorded in this process and served over loopback HTTP. The regulator is the real
//! `wattle` program. Its findings are compared with the planted faults, and its totals with the
//! energy that the meters were given.

mod checks;
mod costs;
mod mirror;
mod park;
mod plan;
mod regulator;

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::anyhow;
use indicatif::ProgressBar;

use crate::harness::command::{Failure, check_out, client_directory, this_program, usage};
use crate::harness::drive::in_parallel;
use crate::harness::export::copy_tree;
use crate::lab::measure::bytes_in;
use costs::Costs;
use park::Park;
use plan::{Calendar, Case};
use regulator::Regulator;

#[derive(Debug, clap::Args)]
pub(crate) struct Settings {
    /// Number of parks; the first ten have the planted cases
    #[arg(long, value_name = "N", default_value_t = 100,
        value_parser = clap::value_parser!(u16).range(1..=999))]
    parks: u16,

    /// Tenants in each park
    #[arg(long, value_name = "N", default_value_t = 5,
        value_parser = clap::value_parser!(u16).range(5..=1_000))]
    tenants: u16,

    /// Length of the first month, in days; nine days of the second follow
    #[arg(long, value_name = "N", default_value_t = 2,
        value_parser = clap::value_parser!(u64).range(2..=30))]
    first_month: u64,

    /// Plant nothing and kill no job, to measure costs only
    #[arg(long)]
    no_faults: bool,

    /// Write the roster and the exports, and do not run the regulator
    #[arg(long)]
    build_only: bool,

    /// New directory for the roster, the exports, the regulator's store and the published page
    #[arg(long, value_name = "DIR", default_value = "district")]
    out: PathBuf,
}

pub(crate) fn run(settings: &Settings) -> Result<(), Failure> {
    let out = &settings.out;
    check_out(out).map_err(usage)?;
    if !settings.no_faults && usize::from(settings.parks) < Case::PLANTED.len() {
        return Err(usage(anyhow!(
            "the planted cases need ten parks; raise --parks, or add --no-faults"
        )));
    }
    let wattle = client_directory(&this_program()?)
        .map_err(usage)?
        .join("wattle");
    let calendar = Calendar::new(settings.first_month)?;
    let parks = build(settings, &calendar)?;
    let mut stdout = io::stdout();
    if !settings.build_only {
        let report = monitor(settings, &wattle, &calendar, &parks)?;
        writeln!(
            stdout,
            "{report}\nPage: {}",
            out.join("daily/site/index.html").display()
        )?;
    }
    writeln!(
        stdout,
        "To verify it yourself, in {}:\n  wattle region sync --roster roster.toml --store store --now {}",
        out.display(),
        calendar.clock(calendar.days())?
    )?;
    if !settings.build_only {
        writeln!(stdout, "PASS")?;
    }
    Ok(())
}

/// Records the parks on all cores, and writes the roster of their exports.
fn build(settings: &Settings, calendar: &Calendar) -> anyhow::Result<Vec<Park>> {
    eprintln!(
        "Recording {} parks of {} tenants for {} days",
        settings.parks,
        settings.tenants,
        calendar.days()
    );
    let progress = ProgressBar::new(settings.parks.into());
    let numbers: Vec<u16> = (1..=settings.parks).collect();
    let share = numbers
        .len()
        .div_ceil(thread::available_parallelism()?.get());
    let record =
        |number: &u16| Park::record(*number, settings, calendar).inspect(|_| progress.inc(1));
    let shares = in_parallel(numbers.chunks(share), |numbers| {
        Vec::from_iter(numbers.iter().map(record))
    });
    let parks: Vec<Park> = shares.into_iter().flatten().collect::<Result<_, _>>()?;
    progress.finish_and_clear();
    write_roster(
        &settings.out.join("roster.toml"),
        &parks,
        "exports",
        "parks",
    )?;
    Ok(parks)
}

fn write_roster(file: &Path, parks: &[Park], source: &str, base: &str) -> io::Result<()> {
    let entries: String = parks
        .iter()
        .map(|park| park.roster_entry(source, base))
        .collect();
    fs::write(file, entries)
}

/// Runs three regulators: one visits daily, one is killed, and one replays everything offline.
fn monitor(
    settings: &Settings,
    wattle: &Path,
    calendar: &Calendar,
    parks: &[Park],
) -> anyhow::Result<String> {
    let out = &settings.out;
    let (_server, url) = mirror::serve(out.join("parks"))?;
    write_roster(&out.join("mirrors.toml"), parks, "mirrors", &url)?;
    let regulator = |name: &str, roster: &str| Regulator {
        wattle,
        calendar,
        roster: out.join(roster),
        home: out.join(name),
    };
    let daily = regulator("daily", "mirrors.toml");
    let killed = regulator("killed", "mirrors.toml");
    let full = regulator("full", "roster.toml");

    let last = calendar.days();
    let mut costs = Costs::default();
    for day in 1..=last {
        eprintln!("Visit {day} of {last}");
        parks.iter().try_for_each(|park| park.show(day))?;
        if day == calendar.close_visit() && !settings.no_faults {
            copy_tree(&daily.store(), &killed.store())?;
            parks[..2]
                .iter()
                .try_for_each(|park| killed.kill_while_writing(day, &park.id))?;
            killed.sync_twice_at_once(day)?;
        }
        let visit = daily.sync(day, &[])?;
        checks::no_false_accusation(parks, &visit.json)?;
        costs.add_visit(day == calendar.close_visit(), &visit)?;
        if day == last - 1 {
            daily.publish(day)?;
        }
    }
    costs.publish_cpu_s = daily.publish(last)?.cpu_s / parks.len() as f64;
    costs.store_bytes = bytes_in(&daily.store())? as f64 / parks.len() as f64;
    let summary = daily.summary()?;
    let mut report = checks::findings(parks, &summary)?;
    report += &checks::totals(parks, &summary)?;

    eprintln!("Replaying every log from its first entry");
    costs.set_baseline(&full.sync(last, &["--offline"])?)?;
    full.publish(last)?;
    checks::same_figures(parks, &summary, &full.summary()?)?;
    report += "Daily visits equal a full replay, across a correction, a month close and a note.\n";
    if !settings.no_faults {
        killed.sync(last, &[])?;
        killed.publish(last)?;
        checks::same_figures(parks, &summary, &killed.summary()?)?;
        report += "Killed and duplicated jobs changed no figure.\n";
    }
    Ok(format!("{report}\n{}", costs.text(settings.tenants)))
}
