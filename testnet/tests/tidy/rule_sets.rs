//! Today's rules are the main path: older rules stay in their own modules.

use super::{Source, none, program, root, sources};

const PRODUCT: &[&str] = &["market/", "ledger/", "node/", "cli/"];

fn is_in(source: &Source, module: &str) -> bool {
    source.path.contains(&format!("/{module}/")) || source.path.ends_with(&format!("/{module}.rs"))
}

#[test]
fn rule_set_for_an_interval_is_looked_up_only_through_rules_at() {
    let sources = sources(&root());
    let others = program(&sources, PRODUCT)
        .filter(|it| !is_in(it, "legacy") && it.path != "ledger/state/src/rules.rs");
    let asks = |line: &str| line.contains("billing.covers(") || line.contains("runs.covers(");
    none(
        "use State::rules_at",
        others.flat_map(|it| it.find(asks)).collect(),
    );
}

#[test]
fn only_the_replica_and_the_test_kit_sign_batches() {
    let sources = sources(&root());
    let others = program(&sources, &["ledger/", "cli/", "testnet/"]).filter(|source| {
        // A recording forges batches for other parks and terms.
        !source.path.starts_with("ledger/testkit/")
            && source.path != "testnet/src/harness/record.rs"
    });
    let signs = |line: &str| line.contains(" Batch::sign(") || line.starts_with("Batch::sign(");
    none(
        "use wattle_testkit",
        others.flat_map(|it| it.find(signs)).collect(),
    );
}

/// `.ci/run interop` compares a log of the Python verifier's newest edition.
#[test]
fn the_python_verifier_has_the_newest_edition() {
    let source = include_str!("../../interop/wattle_verify/recovery.py");
    let line = format!("EDITION = {}", wattle_formats::edition::EDITIONS.newest());
    assert!(source.lines().any(|it| it == line), "expected {line}");
}
