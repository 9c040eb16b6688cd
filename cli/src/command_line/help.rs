//! The help that clap does not derive: the one-screen overview and the examples.

use clap::Command;
use tr::tr;
use wattle_words::language::translated;

use crate::shared::terminal::roles::ROLES;

/// Each example appears in the help of the command that it runs, and of that command's parents.
pub(crate) const EXAMPLES: &[&str] = &[
    "wattle login https://10.0.0.1:8080",
    "wattle login https://10.0.0.1:8080 https://10.0.0.2:8080 --ca authority.crt",
    "wattle status --lang zh",
    "wattle key new",
    "wattle buy 5kWh --price 0.60",
    "wattle buy 5kWh --price 0.60 --at \"tomorrow 09:00-11:00\" --per-interval",
    "wattle sell 20kWh --price 0.55 --at 11:00-14:00",
    "wattle sell 20kWh --price 0.55 --at \"tomorrow 12:00\" --dry-run",
    "wattle trades --from yesterday",
    "wattle orders --json",
    "wattle cancel 7-0 7-1",
    "wattle order change 7-0 --price 0.58",
    "wattle cancel --all",
    "wattle pool show",
    "wattle pool set --enroll --ask-limit 0.45",
    "wattle pool schedule --entry \"mon-fri 08:00-18:00 enroll ask=0.45\"",
    "wattle usage --from yesterday",
    "wattle usage --month 2026-11 --out usage.csv",
    "wattle bill",
    "wattle bill --month 2026-11 --out bill.html",
    "wattle statement explain --interval \"yesterday 12:00\"",
    "wattle bundle place --leg 2026-11-24T12:00/8=buy:25kWh --limit -120",
    "wattle agent plan --battery 1000kWh --power 500kW --efficiency 0.88",
    "wattle export --out export",
    "wattle verify export --policy policy",
    "wattle verify export --policy policy --month 2026-11 --report report.html",
    "wattle carbon green --export export --policy policy --year 2026",
    "wattle region sync --roster roster.toml --store store --key regulator.pem",
    "wattle region publish --roster roster.toml --store store --out site",
    "wattle study park.csv --published zhejiang-2026-10/10kV",
    "wattle study park.csv --solar 300kW --at mill --cost 900000",
    "wattle setup",
    "wattle setup --name 青岛园区 --province shandong --start last-month",
    "wattle setup --practice --background",
    "wattle node init --id 1 --building 1 --data-dir node-1",
    "wattle park init --name 临港园区 --node node-1/node.json",
    "wattle park list points",
    "wattle registrar start --demand 40 --fee 10",
    "wattle registrar import tenants.csv --dry-run",
    "wattle registrar participant mill",
    "wattle registrar point --participant mill --building 1 --connection 250kW",
    "wattle treasurer deposit --participant mill --amount 5000 --reference B1024",
    "wattle invite --office",
    "wattle invite mill",
    "wattle invite mill --code 123456",
    "wattle billing payment-code --phone 021-55550100",
    "wattle browser-key revoke --participant mill",
    "wattle registrar identifier set --meter 3 --asset 3130001 --reason survey",
    "wattle reading import readings.xlsx --dry-run",
    "wattle metering read --meter 3 --register 1234.5kWh --at 2026-12-01T00:00",
    "wattle billing draft",
    "wattle billing approve",
    "wattle correct demand-price --demand 40 --month 2026-12 --reason typo",
    "wattle contract list",
    "wattle contract offer --buyer mill --price 0.55 --dry-run",
    "wattle backup --out /mnt/backup/ledger",
    "wattle recovery key --new /media/safe/recovery.pem",
    "wattle recovery plan --from backup --node node-4/node.json --out registration",
    "wattle recovery replace registrar --new new.pem --with recovery.pem",
    "wattle doctor --data-dir /var/lib/wattle --url https://10.0.0.1:8080",
];

/// Adds the overview and examples, and hides global options from each command's page. Man pages and
/// completions still have them.
pub(crate) fn extend(root: Command) -> Command {
    let overview = overview(&root);
    let options =
        tr!("Global options, such as --json, --key and --verbose: wattle commands options");
    root.override_help(overview)
        .after_long_help(settings())
        .mut_args(|argument| {
            let is_global = argument.is_global_set();
            argument.hide(is_global)
        })
        .mut_subcommands(|child| with_footer(child, "wattle", &options))
}

/// The footer's last paragraph is `options`.
fn with_footer(command: Command, parent: &str, options: &str) -> Command {
    let path = format!("{parent} {}", command.get_name());
    let is_own = |line: &&str| {
        let rest = line.strip_prefix(&path);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let lines: Vec<&str> = EXAMPLES.iter().copied().filter(is_own).collect();
    let examples =
        (!lines.is_empty()).then(|| format!("{}\n  {}", tr!("Examples:"), lines.join("\n  ")));
    let own = &path["wattle ".len()..];
    let footer = match examples {
        Some(text) => format!("{text}\n\n{options}"),
        None => options.to_owned(),
    };
    super::report_file::add_flag(command, own)
        .after_help(footer)
        .mut_subcommands(|child| with_footer(child, &path, options))
}

pub(super) fn summary(command: &Command) -> String {
    translated(&command.get_about().cloned().unwrap_or_default().to_string())
}

/// `wattle --help`, which fits a terminal of 80 by 24 characters.
fn overview(root: &Command) -> String {
    let mut lines = vec![summary(root), tr!("Usage: wattle [OPTIONS] [COMMAND]")];
    for role in &ROLES {
        lines.push(match role.others {
            Some(others) => format!("{} {}", (role.title)(), tr!("(see also {})", others)),
            None => (role.title)(),
        });
        for name in role.commands.split(' ') {
            let command = root
                .find_subcommand(name)
                .expect("a test prints the overview");
            lines.push(format!("  {name:<11}{}", summary(command)));
        }
    }
    lines.push(tr!(
        "More: wattle COMMAND --help, wattle commands, wattle manual (shell completions)"
    ));
    lines.join("\n")
}

/// The sources of settings, the data directory and the exit codes.
pub(super) fn settings() -> String {
    let sources = [
        ("--url", tr!("WATTLE_URL (comma-separated), wattle login")),
        (
            "--ca",
            tr!("WATTLE_CA, wattle login, the pinned park's CA and the system CAs"),
        ),
        (
            "--data-dir",
            "WATTLE_DATA_DIR, $XDG_DATA_HOME/wattle, ~/.local/share/wattle, %LOCALAPPDATA%\\wattle"
                .to_owned(),
        ),
        (
            "--passphrase-file",
            tr!("WATTLE_PASSPHRASE_FILE, a terminal prompt"),
        ),
        (
            "--key",
            tr!("key.pem, registrar.pem, treasurer.pem or regulator.pem, depending on the role"),
        ),
    ];
    [
        tr!("If an option is omitted, the first available source applies:"),
        sources
            .map(|(flag, source)| format!("    {flag:<19}{source}"))
            .join("\n"),
        tr!(
            "The data directory contains your keys, `login.toml`, `outbox/` (pending signed \
             events), `receipts/` (node receipts) and `genesis`. The genesis is downloaded \
             on first contact and pins the directory to that park: nodes of other parks are \
             rejected."
        ),
        tr!(
            "Exit codes: 0 success, 1 failure, 2 invalid usage, 4 rejected by a ledger \
             rule, 5 verification failed, 6 no node reachable, 7 no quorum. Data goes to \
             standard output and messages to standard error."
        ),
    ]
    .join("\n\n")
}

/// The complete command tree, including `manual`.
pub(crate) fn tree() -> Command {
    let mut root = wattle_program::command::<super::Args>("").disable_help_subcommand(true);
    root.build();
    root
}

/// All commands below `parent` with their paths, such as `pool set`, depth first.
pub(crate) fn descendants(parent: &Command) -> Vec<(String, &Command)> {
    let mut all = Vec::new();
    for child in parent.get_subcommands() {
        let name = child.get_name();
        all.push((name.to_owned(), child));
        let below = descendants(child).into_iter();
        all.extend(below.map(|(path, command)| (format!("{name} {path}"), command)));
    }
    all
}
