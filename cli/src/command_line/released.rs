//! Every command, flag, alias and flag value in `tests/released-commands.txt` still exists.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use clap::{Arg, Command};

use super::help;

/// All accepted spellings of a command's arguments, including hidden ones.
fn arguments(command: &Command, is_root: bool) -> impl Iterator<Item = String> {
    let own = move |argument: &&Arg| is_root || !argument.is_global_set();
    command.get_arguments().filter(own).flat_map(|argument| {
        let long = argument.get_long().into_iter();
        let long = long.chain(argument.get_all_aliases().unwrap_or_default());
        let mut names: Vec<_> = long.map(|name| format!("--{name}")).collect();
        names.extend(argument.get_short().map(|name| format!("-{name}")));
        names.extend(argument.get_index().map(|index| format!("#{index}")));
        if argument.get_action().takes_values() {
            for value in argument.get_possible_values() {
                let values = value.get_name_and_aliases();
                let flag = names[0].clone();
                names.extend(values.map(|value| format!("{flag}={value}")));
            }
        }
        names
    })
}

fn spellings(command: &Command, path: &str, all: &mut Vec<(String, BTreeSet<String>)>) {
    let mut own: BTreeSet<_> = arguments(command, path == "wattle").collect();
    own.retain(|name| !["--help", "-h"].contains(&name.as_str()));
    all.push((path.to_owned(), own));
    for child in command.get_subcommands() {
        for name in [child.get_name()]
            .into_iter()
            .chain(child.get_all_aliases())
        {
            spellings(child, &format!("{path} {name}"), all);
        }
    }
}

#[test]
fn released_commands_and_flags_still_exist() {
    let mut current = Vec::new();
    spellings(&help::tree(), "wattle", &mut current);
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released-commands.txt");
    if std::env::var_os("WATTLE_RECORD_RELEASE").is_some() {
        let lines = current.iter().map(|(path, names)| {
            let names: String = names.iter().map(|name| format!(" {name}")).collect();
            format!("{path}:{names}\n")
        });
        fs::write(&file, lines.collect::<String>()).unwrap();
    }
    for line in fs::read_to_string(file).unwrap().lines() {
        let (path, released) = line.split_once(':').unwrap();
        let found = current.iter().find(|(current, _)| current == path);
        let (_, names) = found.unwrap_or_else(|| panic!("{path} no longer exists"));
        for name in released.split_whitespace() {
            assert!(names.contains(name), "{path} no longer accepts {name}");
        }
    }
}
