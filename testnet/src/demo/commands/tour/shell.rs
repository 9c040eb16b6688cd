//! `demo --shell`: the park keeps running, and the user's shell can reach and disturb it.

use std::fs::{self, Permissions};
use std::io::{self, IsTerminal as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_words::terminal::paragraph;

use super::control::{self, Server};
use super::park::{self, BUYER, DemoPark, SELLER};
use crate::harness::command::Failure;

const START_HOUR: u64 = 11;
const POLL: Duration = Duration::from_millis(50);
/// The shell reads this instead of the user's own startup file, and ends its jobs with itself.
const STARTUP: &str = "PS1='demo$ '\nunset HISTFILE\ntrap 'kill $(jobs -p) 2>/dev/null' EXIT\n";
const DEMO_COMMAND: &str =
    "#!/bin/sh\n[ $# -gt 0 ] || set -- help\nexec wattle-testnet demo \"$@\"\n";

/// Runs the park up to its second morning, and then keeps its meters and the `demo` command going.
pub(super) fn serve(demo: &DemoPark) -> Result<(), Failure> {
    let directory = demo.park.folder();
    let mut output = io::stdout();
    writeln!(
        output,
        "{}",
        tr!("Starting a park, and running its first day…")
    )?;
    demo.start()?;
    demo.prepare_billing()?;
    demo.advance(demo.second_day_at(START_HOUR))?;
    demo.seal()?;
    // A real park takes these precautions, and `wattle doctor` asks for them.
    demo.succeed("recovery key --new keys/recovery.pem --no-passphrase")?;
    demo.succeed("backup --out ../backup")?;
    demo.park.run_clock()?;
    let script = park::programs(directory).join("demo");
    fs::write(&script, DEMO_COMMAND)?;
    fs::set_permissions(&script, Permissions::from_mode(0o755))?;
    fs::write(directory.join("startup"), STARTUP)?;
    let welcome = tr!(
        "It is {0}:00 on a sunny day. You are {1}, a tenant with a solar roof.",
        START_HOUR,
        SELLER
    );
    paragraph(&mut output, &welcome)?;
    writeln!(output, "\n{}\n\n{}", help(), control::link(demo, None)?)?;

    let server = Server::bind(directory)?;
    let mut read_in = DeliveryInterval::containing(demo.park.now());
    loop {
        server.answer(demo)?;
        let now = DeliveryInterval::containing(demo.park.now());
        // A failed report is repeated, because the user may have killed a node meanwhile.
        if now > read_in && demo.has_majority() && demo.advance(now).is_ok() {
            read_in = now;
        }
        std::thread::sleep(POLL);
    }
}

/// The commands that a newcomer needs.
pub(super) fn help() -> String {
    let other_tenant = format!("wattle --key keys/{BUYER}.pem status");
    let rows = [
        ("wattle status", tr!("See your month so far")),
        (&other_tenant, tr!("Act as anyone else in keys/")),
        ("wattle log tail", tr!("See the newest ledger entries")),
        ("wattle --help", tr!("List Wattle's commands")),
        ("demo advance 14:00", tr!("Fast-forward the clock")),
        ("demo close", tr!("Close the month (about a minute)")),
        ("demo kill leader", tr!("Kill the leader, or node 1 to 5")),
        ("demo restart", tr!("Restart the killed nodes")),
        ("demo link [TENANT]", tr!("Get a new link to the live page")),
        ("demo help", tr!("Show this list again")),
        ("exit", tr!("Stop the park and delete its files")),
    ];
    rows.map(|(command, purpose)| format!("  {command:<43}{purpose}"))
        .join("\n")
}

/// Bash, or else the system's shell. Without a terminal it runs the commands on standard input.
pub(super) fn command(directory: &Path) -> anyhow::Result<Command> {
    let startup = directory.join("startup");
    let mut shell = if Path::new("/bin/bash").exists() {
        let mut bash = Command::new("/bin/bash");
        bash.arg("--rcfile").arg(&startup);
        bash
    } else {
        Command::new("/bin/sh")
    };
    park::enter_home(&mut shell, directory)?;
    shell
        .args(io::stdin().is_terminal().then_some("-i"))
        .env("ENV", startup)
        .env(control::DIRECTORY_VARIABLE, directory);
    Ok(shell)
}
