//! `wattle-testnet billing`: runs the reference park of `testnet/reference`.
//!
//! The park is written in Python, so that its bills are calculated without any Wattle code.

use std::fs;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, anyhow};
use clap::Args;

use crate::harness::command::{Failure, check_out, client_directory, this_program, usage};

macro_rules! scripts {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../reference/", $name)))),*]
    };
}

const SCRIPTS: &[(&str, &str)] = scripts!(
    "run",
    "checks.py",
    "combined.py",
    "driver.py",
    "estimates.py",
    "first_months.py",
    "large_office.py",
    "leases.py",
    "move_in.py",
    "node.py",
    "office.py",
    "quarter.py",
    "small_parks.py",
    "solar_park.py",
    "truth.py"
);

/// Where the park is kept, and how far it runs.
#[derive(Debug, Args)]
pub(crate) struct BillingArgs {
    /// New directory for the bills, the regulator's report and the park's data
    #[arg(long, value_name = "DIR", default_value = "reference-park")]
    out: PathBuf,

    /// Close December, then keep the node running with January awaiting approval, until Ctrl-C
    #[arg(long)]
    serve: bool,
}

/// Replaces this process with the script, which then receives signals and stops its node.
pub(crate) fn run(args: &BillingArgs) -> Result<(), Failure> {
    check_out(&args.out).map_err(usage)?;
    let program = this_program()?;
    let clients = client_directory(&program).map_err(usage)?;
    let python = Command::new("python3")
        .args(["-c", "import sys; sys.exit(sys.version_info < (3, 10))"])
        .status();
    if !python.is_ok_and(|status| status.success()) {
        return Err(usage(anyhow!(
            "the independent calculation needs Python 3.10 or later; install python3"
        )));
    }
    let scripts = args.out.join("scripts");
    for (name, text) in SCRIPTS {
        fs::create_dir_all(&scripts)
            .and_then(|()| fs::write(scripts.join(name), text))
            .with_context(|| format!("cannot write to {}", scripts.display()))?;
    }
    // -E ignores PYTHONOPTIMIZE, which would disable the checks.
    let error = Command::new("python3")
        .args(["-B", "-E", "-u"])
        .arg(scripts.join("run"))
        .arg("--out")
        .arg(&args.out)
        .args(args.serve.then_some("--serve"))
        .env("PROGRAMS", clients)
        .env("WATTLE_TESTNET", program)
        .exec();
    Err(anyhow!(error).context("cannot start python3").into())
}
