//! Snapshots of wording, shared by the integration tests of all binaries.
//!
//! Tests assert codes and values themselves. The words around them are recorded in the package's
//! `tests/wording/MODULE.txt`, under the test's name and in the order of its calls. After rewording
//! a message, run the tests with `UPDATE_EXPECT=1` and review `git diff --word-diff`.
//!
//! `values` are separated by spaces. Each must appear in the text as a whole word, so no update can
//! change them. Every other number is recorded as `N`.

#![allow(dead_code, reason = "each test binary uses a subset")]

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};

use regex::{Captures, Regex};

/// Compares `text` with its snapshot.
#[track_caller]
pub(crate) fn check(text: &str) {
    check_with(text, "");
}

/// Asserts `values`, then compares `text` with its snapshot.
#[track_caller]
pub(crate) fn check_with(text: &str, values: &str) {
    assert_values(text, values);
    assert!(!text.trim().is_empty(), "there is no text to compare");
    // The usage that clap appends to an error is not part of the message.
    let message = text.split("\n\nUsage: ").next().unwrap();
    let message = message.split("\n\nFor more information, ").next().unwrap();
    compare(&normalize(message, values));
}

#[track_caller]
pub(crate) fn assert_values(text: &str, values: &str) {
    assert!(has_values(text, values), "expected {values:?} in {text}");
}

pub(crate) fn has_values(text: &str, values: &str) -> bool {
    fn continues(mut rest: impl Iterator<Item = char>) -> bool {
        match rest.next() {
            Some('.') => rest.next().is_some_and(|next| next.is_ascii_digit()),
            next => next.is_some_and(|next| next.is_ascii_alphanumeric() || next == '_'),
        }
    }
    values.split_whitespace().all(|value| {
        text.match_indices(value).any(|(at, _)| {
            !continues(text[..at].chars().rev()) && !continues(text[at + value.len()..].chars())
        })
    })
}

/// The lines that have all `values`, such as a log's level, target and field names.
pub(crate) fn lines_with<'a>(text: &'a str, values: &str) -> Vec<&'a str> {
    text.lines()
        .filter(|line| has_values(line, values))
        .collect()
}

/// Each of `wattle doctor`'s rows and remedies on one line.
pub(crate) fn unwrapped_rows(text: &str) -> String {
    let joined = Regex::new(r"\n +").unwrap().replace_all(text, " ");
    joined.replace(" fix: ", "\nfix: ")
}

/// The first paragraph that has all `values`.
#[track_caller]
pub(crate) fn paragraph_with<'a>(text: &'a str, values: &str) -> &'a str {
    let found = text.split("\n\n").find(|part| has_values(part, values));
    found.unwrap_or_else(|| panic!("no paragraph has {values:?} in {text}"))
}

pub(crate) fn last_line(text: &str) -> &str {
    text.lines().last().unwrap()
}

pub(crate) fn first_paragraph(text: &str) -> &str {
    text.split("\n\n").next().unwrap()
}

pub(crate) fn last_paragraph(text: &str) -> &str {
    text.trim_end().rsplit("\n\n").next().unwrap()
}

/// The distinct lines of `text` whose wording is not in `baseline`. Only for text that wraps the
/// same way in every run.
pub(crate) fn added(text: &str, baseline: &str) -> String {
    let mut known: BTreeSet<String> = baseline.lines().map(|line| normalize(line, "")).collect();
    let new = text
        .lines()
        .filter(|line| line.contains(char::is_alphabetic) && known.insert(normalize(line, "")));
    new.collect::<Vec<_>>().join("\n\n")
}

/// `text` without line wrapping and column padding.
pub(crate) fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// One line per paragraph, without anything that depends on the machine, the date or the run.
fn normalize(text: &str, values: &str) -> String {
    static VOLATILE: LazyLock<[(Regex, &str); 7]> = LazyLock::new(|| {
        let temporary = std::env::temp_dir().join(".tmp");
        let temporary = regex::escape(temporary.to_str().unwrap()) + "[[:alnum:]]{6}";
        [
            (&*regex::escape(env!("CARGO_TARGET_TMPDIR")), "[tmp]"),
            (&temporary, "[tmp]"),
            (r"127\.0\.0\.1:[0-9]+", "[address]"),
            (r"(?-u)\d{4}-\d\d-\d\d[T ]\d\d:\d\d([:.+]\d+)*Z?", "[time]"),
            ("[+][0-9a-f]{8}[+][[:alnum:]+/]{44}", "+[key]"),
            ("[0-9a-f]{16,}|[0-9a-f]{8,}…", "[hex]"),
            (" (next|caused by): ", "\n  $1: "),
        ]
        .map(|(pattern, name)| (Regex::new(pattern).unwrap(), name))
    });
    static NUMBER: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?-u)(\B-)?\b\d+([-.,:/]\d+)*").unwrap());
    let paragraphs = text
        .split("\n\n")
        .map(unwrapped)
        .filter(|it| !it.is_empty());
    let mut text = paragraphs.collect::<Vec<_>>().join("\n");
    for (pattern, name) in &*VOLATILE {
        text = pattern.replace_all(&text, *name).into_owned();
    }
    let mask = |number: &Captures<'_>| {
        let mut values = values.split_whitespace();
        values.find(|value| *value == &number[0]).unwrap_or("N")
    };
    NUMBER.replace_all(&text, mask).into_owned()
}

/// Compares the module's file with a copy in which `text` is the current test's next entry.
fn compare(text: &str) {
    static FILES: Mutex<()> = Mutex::new(());
    thread_local!(static CALLS: Cell<usize> = const { Cell::new(0) });
    let thread = std::thread::current();
    let mut names = thread
        .name()
        .expect("called on the test's thread")
        .rsplit("::");
    let test = names.next().unwrap();
    let module = names.next().unwrap_or("it");
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/wording");
    let file = expect_test::expect_file![directory.join(format!("{module}.txt"))];

    let _lock = FILES.lock().unwrap_or_else(PoisonError::into_inner);
    let stored = format!("\n{}", file.data());
    let mut tests: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for section in stored.split("\n## ").skip(1) {
        let mut parts = section.trim_end().split("\n\n");
        tests.insert(parts.next().unwrap(), parts.collect());
    }
    let entries = tests.entry(test).or_default();
    let call = CALLS.replace(CALLS.get() + 1);
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::create_dir_all(directory).unwrap();
        entries.truncate(call);
    }
    match entries.get_mut(call) {
        Some(entry) => *entry = text,
        None => entries.push(text),
    }
    let sections = tests
        .iter()
        .map(|(test, entries)| format!("## {test}\n\n{}\n", entries.join("\n\n")));
    file.assert_eq(&sections.collect::<Vec<_>>().join("\n"));
}

#[test]
fn value_matching_ignores_substrings_of_longer_numbers_or_names() {
    assert!(has_values("key_taken: 5, then 0.26.", "0.26 5 key_taken"));
    for text in ["15", "50", "0.5", "5.1", "a5f", "5_000"] {
        assert!(!has_values(text, "5"), "{text}");
    }
}

#[test]
fn message_snapshots_mask_volatile_text_except_asserted_values() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().display();
    let hash = "0f".repeat(32);
    let text = format!("{path}/a: 2.5 kWh,\n entry 17 {hash} at 2026-07-01\n14:30, v 0.2.0");
    let expected = "[tmp]/a: 2.5 kWh, entry N [hex] at [time], v N";
    assert_eq!(normalize(&text, "2.5"), expected);
}
