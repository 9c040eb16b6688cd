//! `wattle` also runs on Windows, so only one of its modules knows the operating system.

use super::{Source, assert_has_sources, cargo_tree, none, root, sources};

const SYSTEM_MODULE: &str = "node/client/src/system";

/// Code that fails on Windows, either when it is compiled or when it runs.
const UNPORTABLE: [&str; 8] = [
    "std::os::",
    "rustix::",
    "libc::",
    "\"/proc",
    "\"/dev/",
    "\"/tmp",
    "\"HOME\"",
    "xdg-open",
];

fn is_unportable(line: &str) -> bool {
    let syncs_a_directory = line.contains("File::open(") && line.contains(".sync_");
    syncs_a_directory || UNPORTABLE.iter().any(|it| line.contains(it))
}

/// The sources that `wattle` is built from, without their tests.
fn client_sources() -> Vec<Source> {
    let packages = cargo_tree(&root(), "--edges normal --package wattle-cli");
    let is_linked = |source: &Source| {
        source.path.split_once("/src/").is_some_and(|(package, _)| {
            let directory = format!("({})", root().join(package).display());
            packages.iter().any(|line| line.contains(&directory))
        })
    };

    let mut sources = sources(&root());
    sources.retain(|source| is_linked(source) && !source.is_test());
    for source in &mut sources {
        let end = source.text.find("#[cfg(test)]\nmod tests {");
        source.text.truncate(end.unwrap_or(usize::MAX));
    }
    sources
}

#[test]
fn client_calls_the_operating_system_only_in_its_system_module() {
    let sources = client_sources();
    assert_has_sources(&sources, SYSTEM_MODULE);

    let mut offenses = Vec::new();
    for source in &sources {
        if !source.path.starts_with(SYSTEM_MODULE) {
            offenses.extend(source.find(is_unportable));
        }
        if !source.text.contains("enable_escape_codes()") {
            offenses.extend(source.find(|line| line.contains("\\x1b") || line.contains("\\u{1b}")));
        }
    }
    none("use wattle_client::system", offenses);
}
