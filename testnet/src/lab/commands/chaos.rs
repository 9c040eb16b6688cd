//! `wattle-testnet chaos`: injects faults into a park under load.

use std::env;
use std::ffi::OsString;
use std::io::{self, Write};

use crate::lab::chaos::{self, ChaosArgs, enter};

use crate::harness::command::{Failure, in_park_folder, this_program};

pub(crate) fn run(args: &ChaosArgs) -> Result<(), Failure> {
    if !args.own_network {
        let mut again: Vec<OsString> = env::args_os().collect();
        again[0] = this_program()?.into();
        again.push("--own-network".into());
        enter(again);
    }
    // The checks continue even if the output is closed.
    let say = |line: &str| drop(writeln!(io::stdout(), "{line}"));
    let summary = in_park_folder(|folder| {
        let seed = args.seed;
        let logs = folder.display();
        let hint = format!("seed {seed}; the nodes' logs are in {logs}");
        chaos::run(folder, args, &say).map_err(|error| error.context(hint))
    })?;
    Ok(writeln!(io::stdout(), "{summary}")?)
}
