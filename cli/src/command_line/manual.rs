//! Checks the commands in the docs and in the help examples against the parser.

use std::fs;
use std::path::{Path, PathBuf};

use clap::CommandFactory as _;
use clap::error::ErrorKind;

use super::Args;

/// The pages of the manual.
fn pages() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut pending = vec![root.join("docs"), root.join("README.md")];
    let mut pages = Vec::new();
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            pending.extend(
                fs::read_dir(path)
                    .unwrap()
                    .map(|entry| entry.unwrap().path()),
            );
        } else if path.extension().is_some_and(|end| end == "md") {
            pages.push(path);
        }
    }
    pages
}

/// The commands in a page's `sh` blocks and inline code.
fn commands(page: &str) -> Vec<String> {
    let joined = page.replace("\\\n", " ");
    let mut found = Vec::new();
    let mut language = None;
    for line in joined.lines() {
        let line = line.trim();
        match (line.strip_prefix("```"), language) {
            (Some(named), None) => language = Some(named),
            (Some(_), Some(_)) => language = None,
            (None, Some("sh")) => found.push(line.to_owned()),
            (None, Some(_)) => {}
            (None, None) => found.extend(line.split('`').skip(1).step_by(2).map(str::to_owned)),
        }
    }
    // `wattle manual` is added to every program at startup, so this parser does not know it.
    found.retain(|command| command.starts_with("wattle ") && !command.starts_with("wattle manual"));
    found
}

/// Splits a command into words, up to the first shell operator or comment.
fn words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for character in command.chars() {
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (None, '\'' | '"') => quote = Some(character),
            (None, '|' | '>' | '&' | ';' | '#' | '(') => break,
            // Brackets mark optional arguments.
            (None, '[' | ']') => {}
            (None, ' ') => words.push(String::new()),
            _ => words.last_mut().unwrap().push(character),
        }
    }
    words.retain(|word| !word.is_empty() && word != "…" && word != "...");
    words
}

#[test]
fn every_command_in_the_docs_parses() {
    let mut count = 0;
    let mut wrong = Vec::new();
    let mut parser = Args::command();
    for page in pages() {
        for command in commands(&fs::read_to_string(&page).unwrap()) {
            count += 1;
            let Err(error) = parser.try_get_matches_from_mut(words(&command)) else {
                continue;
            };
            // A sentence may leave out what a command needs, and values may be placeholders.
            let is_unknown = [ErrorKind::UnknownArgument, ErrorKind::InvalidSubcommand];
            if is_unknown.contains(&error.kind()) {
                wrong.push(format!("{}: {command}", page.display()));
            }
        }
    }
    assert!(count > 100, "{count} commands were found");
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_guides_teach_every_listed_command_and_no_superseded_one() {
    let is_guide = |page: &PathBuf| {
        !["reference", "internals"]
            .iter()
            .any(|it| page.iter().any(|part| part == *it))
    };
    let texts: Vec<_> = pages()
        .into_iter()
        .filter(is_guide)
        .map(|page| fs::read_to_string(page).unwrap())
        .collect();
    let text = texts
        .join(" ")
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    let mentions = |prefix: &str, path: &str| {
        [" ", "`"]
            .iter()
            .any(|end| text.contains(&format!("{prefix}{path}{end}")))
    };
    let is_taught = |path: &&str| mentions("wattle ", path) || mentions("`", path);
    let listed: Vec<_> = super::catalog::TOPICS
        .iter()
        .flat_map(super::catalog::Topic::paths)
        .collect();
    let untaught: Vec<_> = listed.into_iter().filter(|path| !is_taught(path)).collect();
    assert_eq!(untaught, [""; 0]);
    let superseded = super::help::SUPERSEDED.map(|(old, _)| old);
    assert_eq!(
        superseded.into_iter().filter(is_taught).collect::<Vec<_>>(),
        [""; 0]
    );
}

#[test]
fn every_example_parses_and_appears_in_the_help_of_its_command() {
    let mut parser = Args::command().term_width(80);
    for example in super::help::EXAMPLES {
        let mut words = words(example);
        if let Err(error) = parser.try_get_matches_from_mut(&words) {
            panic!("{example}: {error}");
        }
        words.push("--help".to_owned());
        let help = parser.try_get_matches_from_mut(words).unwrap_err();
        assert!(help.to_string().contains(example), "{example}: {help}");
    }
}
