//! The stage runner of `.ci/run` and `.ci/night`, on stages that only succeed or fail.

use std::process::Command;

const STAGES: &str = r#"
set -euo pipefail
source ../.ci/stages
compile() { true; }
first() { false; true; }
second() { return 3; }
third() { true; }
optional() { need no-such-program "install it"; }
dependent() { true; }
tolerant() { true; }
stage compile
for name in first second third optional; do stage "$name" compile; done
stage dependent first
stage tolerant 'first?'
begin "$@"
run compile
lane run first second third dependent tolerant
lane run optional
join_lanes
"#;

/// The exit code, the stages that passed, and the last line.
fn run(selection: &[&str]) -> (Option<i32>, Vec<String>, String) {
    let output = Command::new("bash")
        .args(["-c", STAGES, "run"])
        .args(selection)
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .env_remove("WATTLE_STRICT")
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let passed = text.lines().filter_map(|line| {
        let (name, _) = line.strip_prefix("ok: ")?.split_once(' ')?;
        Some(name.to_owned())
    });
    let last = text.lines().last().unwrap_or_default().to_owned();
    (output.status.code(), passed.collect(), last)
}

#[test]
fn ci_reports_every_failed_stage_and_still_runs_independent_stages() {
    let (code, passed, last) = run(&[]);
    assert_eq!(code, Some(1));
    assert_eq!(passed, ["compile", "third", "tolerant"]);
    assert_eq!(
        last,
        "FAILED: first, second; not run: dependent; \
         skipped: checks with no-such-program: not installed (install it)"
    );
}

#[test]
fn selected_ci_stage_runs_with_only_its_prerequisites() {
    let (code, passed, last) = run(&["third"]);
    assert_eq!(code, Some(0));
    assert_eq!(passed, ["compile", "third"]);
    assert!(last.starts_with("PASS"), "{last}");
}

#[test]
fn an_unknown_stage_is_refused_before_anything_runs() {
    let (code, passed, _) = run(&["third", "fourth"]);
    assert_eq!((code, passed.len()), (Some(2), 0));
}
