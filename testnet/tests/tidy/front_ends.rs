//! The CLI's modules depend one way.

use super::{Source, none, program, root, sources};
use regex::Regex;
use std::collections::{BTreeMap, BTreeSet};

/// A file without its comments and its tests.
fn code(source: &Source) -> String {
    let lines = source
        .text
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap()
        .lines();
    lines
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect::<Vec<_>>()
        .join("\n")
}

/// The command groups and shared modules that some code names, such as `shared/client/park`.
fn imports(code: &str) -> BTreeSet<String> {
    let start =
        Regex::new(r"crate::(shared::\w+|tenant|office|operator|owner|regulator)::(\w+|\{[^;]*)")
            .unwrap();
    let nested = Regex::new(r"::\{[^{}]*\}|(::\w+)+").unwrap();
    let mut all = BTreeSet::new();
    for found in start.captures_iter(code) {
        let names = nested.replace_all(&found[2], "");
        let names = names
            .split(['{', '}', ','])
            .map(str::trim)
            .filter(|it| !it.is_empty());
        all.extend(names.map(|name| format!("{}/{name}", found[1].replace("::", "/"))));
    }
    all
}

#[test]
fn command_groups_import_only_the_shared_layer_which_has_no_cycles() {
    let sample = imports(
        "use crate::shared::client::{park::{Park, Key}, trust}; crate::office::months::run()",
    );
    assert_eq!(
        Vec::from_iter(sample),
        ["office/months", "shared/client/park", "shared/client/trust"]
    );
    let sources = sources(&root());
    let mut offenses = Vec::new();
    let mut graph = BTreeMap::<String, BTreeSet<String>>::new();
    let layers = [
        "shared",
        "tenant",
        "office",
        "operator",
        "owner",
        "regulator",
    ]
    .map(|it| format!("cli/src/{it}/"));
    let layers = layers.each_ref().map(String::as_str);
    for source in program(&sources, &layers) {
        let parts: Vec<_> = source
            .path
            .trim_end_matches(".rs")
            .split('/')
            .skip(2)
            .collect();
        let depth = if parts[0] == "shared" { 3 } else { 2 };
        let own = parts[..depth.min(parts.len())].join("/");
        let code = code(source);
        if code.contains(&"super::".repeat((parts.len() + 1 - depth).max(1)))
            || code.contains("crate::command_line")
        {
            offenses.push(format!("{} reaches outside its module", source.path));
        }
        if code.contains("crate::shared::{") {
            offenses.push(format!("{} imports several subjects at once", source.path));
        }
        let others = imports(&code).into_iter().filter(|it| *it != own);
        graph.entry(own.clone()).or_default().extend(others);
    }
    for (own, others) in &graph {
        let groups = others.iter().filter(|it| !it.starts_with("shared/"));
        offenses.extend(groups.map(|it| format!("{own} imports {it}")));
    }
    // Removing the modules without remaining imports leaves only cycles and their users.
    while let Some(leaf) = graph
        .iter()
        .find(|(_, it)| it.iter().all(|it| !graph.contains_key(it)))
        .map(|it| it.0.clone())
    {
        graph.remove(&leaf);
    }
    offenses.extend(graph.keys().map(|own| format!("{own} depends on a cycle")));
    none(
        "move what is shared to a lower module in cli/src/shared",
        offenses,
    );
}
