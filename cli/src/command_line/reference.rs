//! Generates `docs/reference/cli.md` from the help.

use std::fs;
use std::path::Path;

use clap::builder::StyledStr;
use clap::{Arg, Command};

use super::help;

const UPDATE: &str =
    "WATTLE_WRITE_PAGES=1 cargo test --workspace --all-features --lib cli_reference";

#[test]
fn cli_reference_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/cli.md");
    let page = page(&help::tree());
    if std::env::var_os("WATTLE_WRITE_PAGES").is_some() {
        fs::write(&path, &page).unwrap();
    }
    let found = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        found == page,
        "docs/reference/cli.md is stale; update it with {UPDATE}"
    );
}

fn page(root: &Command) -> String {
    let index = root.get_subcommands().map(|command| {
        let name = command.get_name();
        format!(
            "\n| [{name}](#wattle-{name}) | {} |",
            text(command.get_about())
        )
    });
    let mut blocks = vec![
        "# CLI reference".to_owned(),
        format!("Generated from the built-in help. To update this page, run\n`{UPDATE}`."),
        format!(
            "| Command | Purpose |\n|---|---|{}",
            index.collect::<String>()
        ),
        "## Global options".to_owned(),
        table(root.get_arguments()),
        text(root.get_after_long_help()),
    ];
    for (path, command) in help::descendants(root) {
        let level = if path.contains(' ') { "###" } else { "##" };
        let mut usage = command.clone().render_usage().to_string();
        let footer = text(command.get_after_help());
        if let Some((examples, _)) = footer.rsplit_once("\n\n")
            && !command.has_subcommands()
        {
            usage = format!("{usage}\n\n{examples}");
        }
        blocks.extend([
            format!("{level} wattle {path}"),
            text(command.get_long_about().or(command.get_about())),
            format!("```text\n{usage}\n```"),
            table(command.get_arguments().filter(|arg| !arg.is_global_set())),
        ]);
    }
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

fn text(help: Option<&StyledStr>) -> String {
    help.map(ToString::to_string).unwrap_or_default()
}

fn table<'a>(arguments: impl Iterator<Item = &'a Arg>) -> String {
    let listed = arguments
        .filter(|arg| arg.get_id() != "help" && (arg.is_global_set() || !arg.is_hide_set()));
    let rows: String = listed.map(row).collect();
    if rows.is_empty() {
        rows
    } else {
        format!("| Argument | Description |\n|---|---|{rows}")
    }
}

fn row(argument: &Arg) -> String {
    let mut name = format!("`{argument}`");
    for alias in argument.get_visible_aliases().unwrap_or_default() {
        name += &format!(", `--{alias}`");
    }
    let mut help = text(argument.get_long_help().or(argument.get_help()));
    if argument.get_action().takes_values() {
        for default in argument.get_default_values() {
            help += &format!(" [default: {}]", default.to_string_lossy());
        }
        for value in argument.get_possible_values() {
            help += &format!("<br>`{}`", value.get_name());
            help.extend(value.get_help().map(|meaning| format!(": {meaning}")));
        }
    }
    let [name, help] = [name, help].map(|cell| cell.replace('|', "\\|").replace("\n\n", "<br>"));
    format!("\n| {name} | {help} |")
}
