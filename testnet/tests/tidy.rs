//! Repository rules that are read from the sources and from Cargo; a missing path fails. Rules that
//! need name resolution are Clippy's, configured in the `clippy.toml` files.

mod figures;
mod front_ends;
mod layers;
mod lints;
mod rule_sets;
mod systems;
mod visibility;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Directories that hold packages. Each may depend only on those before it.
const PACKAGE_FOLDERS: [&str; 6] = ["packaging", "market", "ledger", "node", "cli", "testnet"];
const FILE_LINES_MAX: usize = 800;
const COLUMNS_MAX: usize = 100;

struct Source {
    /// Relative to the checkout.
    path: String,
    text: String,
}

impl Source {
    fn is_test(&self) -> bool {
        self.path.contains("/tests/") || self.path.ends_with("/tests.rs")
    }

    /// Reports the matching lines, except for comment lines.
    fn find(&self, matches: impl Fn(&str) -> bool) -> Vec<String> {
        let lines = (1..).zip(self.text.lines().map(str::trim));
        lines
            .filter(|(_, line)| !line.starts_with("//") && matches(line))
            .map(|(number, line)| format!("{}:{number}: {line}", self.path))
            .collect()
    }
}

/// Splits a line into names and paths such as `sled::Db`.
fn paths(line: &str) -> impl Iterator<Item = &str> {
    line.split(|c: char| !c.is_alphanumeric() && !"_:".contains(c))
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .unwrap()
        .to_owned()
}

/// The directory of each workspace member.
fn packages(root: &Path) -> Vec<String> {
    let manifest: toml::Table = fs::read_to_string(root.join("Cargo.toml"))
        .unwrap()
        .parse()
        .unwrap();
    manifest["workspace"]["members"].clone().try_into().unwrap()
}

/// A rule about a path that was moved would check nothing.
#[track_caller]
fn assert_has_sources(sources: &[Source], prefix: &str) {
    let exists = sources.iter().any(|source| source.path.starts_with(prefix));
    assert!(exists, "no source file in {prefix}; update this rule");
}

#[test]
#[should_panic(expected = "no source file in ledger/moved/")]
fn tidy_rule_that_names_a_missing_path_panics() {
    program(&sources(&root()), &["market/", "ledger/moved/"]).count();
}

fn files_below(folder: &Path, found: &mut Vec<PathBuf>) {
    let entries = fs::read_dir(folder).unwrap();
    for entry in entries {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if path.is_dir() {
            if !["target", "node_modules"].contains(&&*name) && !name.starts_with('.') {
                files_below(&path, found);
            }
        // In a linked Git worktree, `.git` is a file instead of a directory.
        } else if name != ".git" {
            found.push(path);
        }
    }
}

/// All Rust sources with their paths relative to the checkout.
fn sources(root: &Path) -> Vec<Source> {
    let mut paths = Vec::new();
    for folder in PACKAGE_FOLDERS {
        files_below(&root.join(folder), &mut paths);
    }
    paths.sort();
    let rust = paths
        .iter()
        .filter(|path| path.extension().is_some_and(|end| end == "rs"));
    let read = |path: &PathBuf| Source {
        path: path.strip_prefix(root).unwrap().display().to_string(),
        text: fs::read_to_string(path).unwrap(),
    };
    let sources: Vec<Source> = rust.map(read).collect();
    for package in packages(root) {
        assert_has_sources(&sources, &format!("{package}/src/"));
    }
    sources
}

#[track_caller]
fn none(rule: &str, mut offenses: Vec<String>) {
    offenses.dedup();
    assert!(offenses.is_empty(), "{rule}:\n  {}", offenses.join("\n  "));
}

/// The sources in these directories, excluding test files.
fn program<'a>(sources: &'a [Source], folders: &'a [&str]) -> impl Iterator<Item = &'a Source> {
    for folder in folders {
        assert_has_sources(sources, folder);
    }
    sources.iter().filter(move |source| {
        !source.is_test() && folders.iter().any(|folder| source.path.starts_with(folder))
    })
}

#[test]
fn sled_and_libp2p_are_each_used_by_only_one_module() {
    let root = root();
    let homes = [
        ("sled", "node/src/storage"),
        ("libp2p", "node/src/network"),
        ("raft", "node/replica/src/"),
    ];
    let mut offenses = Vec::new();
    for source in program(&sources(&root), &PACKAGE_FOLDERS) {
        for (package, home) in homes {
            let prefix = format!("{package}::");
            let names_it = |line: &str| {
                line == format!("use {package};")
                    || paths(line).any(|path| path.trim_start_matches(':').starts_with(&prefix))
            };
            if !source.path.starts_with(home) {
                offenses.extend(source.find(names_it));
            }
        }
    }
    none("a package of the seven is known to one module", offenses);
}

#[test]
fn files_have_specific_names_and_limited_size() {
    let root = root();
    let mut offenses = Vec::new();
    for source in sources(&root) {
        let name = source.path.rsplit('/').next().unwrap();
        if ["utils.rs", "common.rs", "helpers.rs", "types.rs", "mod.rs"].contains(&name) {
            offenses.push(format!("{}: the name says nothing", source.path));
        }
        let lines = source.text.lines().count();
        if lines > FILE_LINES_MAX {
            offenses.push(format!("{}: {lines} lines", source.path));
        }
        let mut continues_string = false;
        for (number, line) in source.text.lines().enumerate() {
            let columns = columns(line, continues_string);
            continues_string = line.ends_with('\\');
            if columns > COLUMNS_MAX {
                offenses.push(format!("{}:{}: {columns} columns", source.path, number + 1));
            }
        }
    }
    none(
        "one noun a file, 800 lines and 100 columns at most",
        offenses,
    );
}

/// The width of a line without what cannot be wrapped: quoted text and encoded signatures.
fn columns(line: &str, continues_string: bool) -> usize {
    if line.trim_start().starts_with("//") {
        return line.chars().count();
    }
    if line.starts_with("— ") {
        return 0;
    }
    let line = line.replace("\\\"", "");
    let code = line.split('"').skip(continues_string.into()).step_by(2);
    code.flat_map(str::chars).count()
}

#[test]
fn no_test_is_ignored() {
    let ignored = |source: &Source| source.find(|line| line.contains(concat!("#[", "ignore")));
    none(
        "fix or delete these tests",
        sources(&root()).iter().flat_map(ignored).collect(),
    );
}

#[test]
fn every_package_documents_its_non_goals() {
    let root = root();
    let mut offenses = Vec::new();
    for package in packages(&root) {
        let library = root.join(&package).join("src/lib.rs");
        let page = if library.is_file() {
            library
        } else {
            root.join(&package).join("src/main.rs")
        };
        let text = fs::read_to_string(&page).unwrap();
        let says = text
            .lines()
            .any(|line| line.starts_with("//!") && line.contains("does not do"));
        if !says {
            offenses.push(format!("{package}: its first page lacks \"does not do\""));
        }
    }
    none("a reader learns where to look elsewhere", offenses);
}

#[test]
fn no_file_contains_a_machine_specific_path() {
    let root = root();
    let paths = [concat!("/wo", "rk/"), concat!("/ro", "ot/")];
    let mut files = Vec::new();
    files_below(&root, &mut files);
    files_below(&root.join(".ci"), &mut files);
    let mut offenses = Vec::new();
    for file in files {
        // Skip binary files.
        let Ok(text) = fs::read_to_string(&file) else {
            continue;
        };
        for (number, line) in text.lines().enumerate() {
            if paths.iter().any(|path| line.contains(path)) {
                offenses.push(format!("{}:{}", file.display(), number + 1));
            }
        }
    }
    none("a checkout works wherever it lies", offenses);
}

/// The distinct lines of `cargo tree`, each a package with its version and features.
fn cargo_tree(root: &Path, arguments: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args([
            "tree", "--locked", "--prefix", "none", "--format", "{p} {f}",
        ])
        .args(arguments.split(' '))
        .current_dir(root)
        .output()
        .unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines()
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

/// The packages that one of ours is built from, its own name included.
fn tree(root: &Path, package: &str) -> BTreeSet<String> {
    let lines = cargo_tree(root, &format!("--edges normal --package {package}"));
    let names = lines.iter().filter_map(|line| line.split(' ').next());
    let names: BTreeSet<String> = names.map(str::to_owned).collect();
    assert!(names.contains(package), "cargo tree names {package} itself");
    names
}

#[test]
fn tests_enable_no_dependency_features_beyond_the_demo_build() {
    let demo = cargo_tree(&root(), "--workspace --edges no-dev");
    let tests = cargo_tree(&root(), "--workspace --all-features");
    let needed = tree(&root(), "wattle-testnet");
    let rebuilt = demo
        .difference(&tests)
        .filter(|line| needed.contains(line.split(' ').next().unwrap()));
    none(
        "the tests enable more features of these packages; add them to packaging/features",
        rebuilt.cloned().collect(),
    );
}

#[test]
fn packages_do_not_link_their_forbidden_dependencies() {
    let root = root();
    let daemon = ["libp2p", "sled", "wattle-node"];
    // The witness, and through it the CLI, serve HTTP.
    let world = [daemon, ["tokio", "axum", "hyper"]].concat();
    let cryptography = ["ed25519-dalek", "sha2", "raft", "wattle-formats"];
    let for_people = ["wattle-verify", "wattle-analysis"];
    let rules: [(&str, Vec<&str>); 16] = [
        ("wattle-market", [&world[..], &cryptography[..]].concat()),
        (
            "wattle-ledger",
            [&world[..], &["raft", "slog", "schemars"]].concat(),
        ),
        ("wattle-formats", vec!["wattle-state"]),
        ("wattle-state", for_people.to_vec()),
        ("wattle-verify", vec!["wattle-analysis"]),
        ("wattle-replica", [&world[..], &for_people[..]].concat()),
        ("wattle-sim", world.to_vec()),
        ("wattle-client", [&world[..], &["wattle-state"]].concat()),
        ("wattle-files", [&world[..], &["wattle-state"]].concat()),
        (
            "wattle-devices",
            [&cryptography[..], &["wattle-state", "wattle-client"]].concat(),
        ),
        ("wattle-witness", [&daemon[..], &["wattle-state"]].concat()),
        ("wattle-node", for_people.to_vec()),
        ("wattle-pages", world.to_vec()),
        ("wattle-words", [&world[..], &cryptography[..]].concat()),
        (
            "wattle-verifier",
            [&world[..], &["raft", "wattle-replica"]].concat(),
        ),
        (
            "wattle-cli",
            [&daemon[..], &["raft", "wattle-replica"]].concat(),
        ),
    ];
    let mut offenses = Vec::new();
    for (package, forbidden) in rules {
        let names = tree(&root, package);
        for name in forbidden {
            let is_part = |other: &String| other.starts_with(&format!("{name}-"));
            // libp2p and tokio are families of packages.
            let is_family = ["libp2p", "tokio"].contains(&name);
            if names.contains(name) || is_family && names.iter().any(is_part) {
                offenses.push(format!("{package} links {name}"));
            }
        }
    }
    // The planners link the state machine, but a page must not read it.
    let pages = std::fs::read_to_string(root.join("node/app/pages/Cargo.toml")).unwrap();
    if pages.contains("wattle-state") || pages.contains("wattle-ledger") {
        offenses.push("wattle-pages depends on the state machine".to_owned());
    }
    none("what must stay pure cannot link the rest", offenses);
}

/// `wattle-ledger` is a facade for outside programs. Workspace packages depend on its parts.
#[test]
fn no_package_depends_on_the_programs_or_the_facade() {
    let root = root();
    let mut offenses = Vec::new();
    for package in packages(&root) {
        let manifest = fs::read_to_string(root.join(&package).join("Cargo.toml")).unwrap();
        for line in manifest.lines() {
            let name = line.split(['.', ' ', '=']).next().unwrap_or_default();
            // The demo runs the real `wattle` commands, although Cargo builds only its program.
            let is_demo = package == "testnet" && name == "wattle-cli";
            let is_outside_program = package == "testnet/released-api" && name == "wattle-ledger";
            if ["wattle-cli", "wattle-testnet", "wattle-ledger"].contains(&name)
                && !is_demo
                && !is_outside_program
            {
                offenses.push(format!("{package}/Cargo.toml: {line}"));
            }
        }
    }
    none("dependencies point one way", offenses);
}
