//! Clippy's rules reach every package, and only the intended files are exempt.

use super::{PACKAGE_FOLDERS, Source, cargo_tree, none, packages, program, root, sources};
use std::fs;
use std::path::PathBuf;

const CORE: [&str; 3] = ["market/", "ledger/", "node/replica/"];

fn read(path: PathBuf) -> toml::Table {
    fs::read_to_string(path).unwrap().parse().unwrap()
}

/// Clippy reads the nearest file and does not merge it with those above.
fn configuration(package: &str) -> toml::Table {
    let directory = root().join(package);
    let mut files = directory.ancestors().map(|it| it.join("clippy.toml"));
    read(files.find(|file| file.exists()).unwrap())
}

#[test]
fn every_package_has_the_lints_of_its_directory() {
    let general = configuration("");
    let mut core = configuration("market");
    core.remove("msrv");
    assert_ne!(general, core);
    for (lint, rules) in &general {
        for rule in rules.as_array().unwrap() {
            assert!(core[lint].as_array().unwrap().contains(rule), "{rule}");
        }
    }
    for package in packages(&root()) {
        let is_core = CORE.iter().any(|it| format!("{package}/").starts_with(it));
        let expected = if is_core { &core } else { &general };
        let mut own = configuration(&package);
        own.remove("msrv");
        assert_eq!(&own, expected, "{package}");
        let manifest = read(root().join(&package).join("Cargo.toml"));
        let lints = &manifest["lints"];
        assert!(
            lints.get("workspace").is_some()
                || lints["clippy"]
                    == read(root().join("Cargo.toml"))["workspace"]["lints"]["clippy"],
            "{package}"
        );
    }
}

#[test]
fn the_browser_verifiers_packages_are_linted_for_its_compiler() {
    let script = fs::read_to_string(root().join("cli/verifier/make")).unwrap();
    let folder = format!("({}/", root().canonicalize().unwrap().display());
    let tree = cargo_tree(&root(), "--edges normal --package wattle-verifier");
    let own = tree
        .iter()
        .filter_map(|line| line.split_once(&folder)?.1.split_once(')'));
    let own = Vec::from_iter(own.map(|(package, _)| package));
    assert!(own.contains(&"ledger/state"), "{own:?}");

    for package in own {
        let version = configuration(package).remove("msrv").expect(package);
        let pin = format!("use_rust {}.", version.as_str().unwrap());
        assert!(script.contains(&pin), "{package}");
    }
}

#[test]
fn only_three_files_are_exempt_from_the_restriction_lints() {
    let lints = [
        "disallowed_",
        "all",
        "style",
        "todo",
        "unimplemented",
        "dbg",
    ];
    let exempts = |line: &str| {
        !line.starts_with("#![cfg_attr(test,")
            && lints
                .iter()
                .any(|lint| line.contains(&format!("clippy::{lint}")))
    };
    let sources = sources(&root());
    let exempt: Vec<&str> = program(&sources, &PACKAGE_FOLDERS)
        .filter(|source| !source.find(exempts).is_empty())
        .map(|source| source.path.as_str())
        .collect();
    let expected = [
        "ledger/formats/src/codec.rs",
        "ledger/verify/src/directory.rs",
        "ledger/verify/src/parallel.rs",
    ];
    assert_eq!(exempt, expected);
}

/// Clippy cannot disallow a keyword.
#[test]
fn core_packages_have_no_async_code() {
    let is_async =
        |line: &str| super::paths(line).any(|word| word == "async") || line.contains(".await");
    let find = |source: &Source| source.find(is_async);
    let offenses = program(&sources(&root()), &CORE).flat_map(find).collect();
    none("core packages are synchronous", offenses);
}
