//! Dependencies point one way, between top-level directories and within the testnet.

use super::{PACKAGE_FOLDERS, cargo_tree, none, paths, program, root, sources};
use serde_json::Value;
use std::path::Path;
use std::process::Command;

fn layer(path: impl AsRef<Path>) -> usize {
    let path = path.as_ref().canonicalize().unwrap();
    let root = root().canonicalize().unwrap();
    let layer = PACKAGE_FOLDERS
        .iter()
        .position(|top| path.starts_with(root.join(top)));
    layer.unwrap_or_else(|| panic!("{} is in no layer", path.display()))
}

/// Covers optional, build and development dependencies too.
#[test]
fn top_level_directories_depend_one_way() {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--locked", "--no-deps", "--format-version=1"])
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let mut checked = 0;
    let mut offenses = Vec::new();
    for package in metadata["packages"].as_array().unwrap() {
        let own = layer(package["manifest_path"].as_str().unwrap());
        let dependencies = package["dependencies"].as_array().unwrap().iter();
        for path in dependencies.filter_map(|it| it["path"].as_str()) {
            checked += 1;
            if layer(path) > own {
                offenses.push(format!("{} depends on {path}", package["name"]));
            }
        }
    }
    assert!(checked > 0);
    none("move the shared code to a lower directory", offenses);
}

#[test]
fn no_module_is_included_from_a_higher_directory() {
    let mut offenses = Vec::new();
    for source in sources(&root()) {
        let file = root().join(&source.path);
        offenses.extend(source.find(|line| {
            line.starts_with("#[path")
                && layer(file.with_file_name(line.split('"').nth(1).unwrap())) > layer(&file)
        }));
    }
    none("move the shared code to a lower directory", offenses);
}

#[test]
fn the_node_compiles_no_lp_solver() {
    let solvers = |package: &str| -> Vec<String> {
        let tree = cargo_tree(&root(), &format!("--all-features --package {package}"));
        let is_solver =
            |line: &String| line.starts_with("good_lp ") || line.starts_with("microlp ");
        tree.into_iter().filter(is_solver).collect()
    };
    assert_eq!(solvers("wattle-agent").len(), 2, "update the solver names");
    none("only the agent optimizes", solvers("wattle-node"));
}

#[test]
fn replica_client_and_ledger_do_not_depend_on_the_application() {
    let application = root().join("node/app").display().to_string();
    let used_by = |package: &str| -> Vec<String> {
        let options = format!("--all-features --edges no-dev --package {package}");
        let tree = cargo_tree(&root(), &options).into_iter();
        tree.filter(|line| line.contains(&application)).collect()
    };

    assert!(!used_by("wattle-node").is_empty(), "update the directory");
    for package in ["wattle-replica", "wattle-client", "wattle-ledger"] {
        none("replay never depends on node/app", used_by(package));
    }
}

/// Paths must name their part, because the crate root re-exports all three.
#[test]
fn demo_and_lab_share_only_the_harness() {
    let sources = sources(&root());
    let mut offenses = Vec::new();
    for part in ["harness", "demo", "lab"] {
        for source in program(&sources, &[&format!("testnet/src/{part}")]) {
            let depth = source.path.matches('/').count() - 1;
            let leaves_part = |path: &str| match path.strip_prefix("crate::") {
                Some(rest) => {
                    ![part, "harness", "table"].contains(&rest.split(':').next().unwrap())
                }
                None => path.matches("super::").count() >= depth,
            };
            offenses.extend(source.find(|line| paths(line).any(leaves_part)));
        }
    }
    none(
        "import from crate::harness or the file's own part",
        offenses,
    );
}
