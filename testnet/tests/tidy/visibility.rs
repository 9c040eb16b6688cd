//! An item is public only if something outside its library uses it. The compiler then reports what
//! nothing uses.
//!
//! This compares names, so a common one such as `new` always passes.

use std::collections::{BTreeMap, BTreeSet};

use super::{Source, none, packages, root, sources};

/// The libraries for outside programs. What their documentation names counts as used.
const LIBRARIES: [&str; 3] = [
    "ledger/src/lib.rs",
    "market/src/lib.rs",
    "node/client/src/lib.rs",
];
const VALUES: [&str; 4] = ["fn", "const", "static", "mod"];
const TYPES: [&str; 4] = ["struct", "enum", "type", "trait"];

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|sign: char| !sign.is_alphanumeric() && sign != '_')
        .filter(|word| !word.is_empty())
}

/// The words of a line, apart from the name that it defines.
fn mentions(line: &str) -> impl Iterator<Item = &str> {
    let before = [""].into_iter().chain(words(line));
    let pairs = before.zip(words(line));
    pairs
        .filter(|(before, _)| !VALUES.contains(before) && !TYPES.contains(before))
        .map(|(_, word)| word)
}

/// The keyword and the name of the public item that a line defines.
fn public_item(line: &str) -> Option<(&str, &str)> {
    let rest = line.trim_start().strip_prefix("pub ")?;
    let rest = ["const ", "async "]
        .iter()
        .find_map(|prefix| {
            rest.strip_prefix(prefix)
                .filter(|rest| rest.starts_with("fn "))
        })
        .unwrap_or(rest);
    let (keyword, rest) = rest.split_once(' ')?;
    let is_item = VALUES.contains(&keyword) || TYPES.contains(&keyword);
    words(rest)
        .next()
        .filter(|_| is_item)
        .map(|name| (keyword, name))
}

/// The package whose library has this source. Tests, examples and programs are outside it.
fn library_of<'a>(source: &Source, packages: &'a [String]) -> Option<&'a str> {
    let is_inside = |package: &&String| source.path.starts_with(&format!("{package}/src/"));
    let package = packages.iter().find(is_inside)?;
    (!source.path.ends_with("/src/main.rs")).then_some(package)
}

/// The lines of public signatures, fields, enums and traits, whose types must be public too.
fn interface(text: &str) -> Vec<&str> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut lines = Vec::new();
    let mut open: Option<(usize, bool)> = None;
    for line in text.lines() {
        let code = line.trim_start();
        if code.is_empty() || code.starts_with("//") {
            continue;
        }

        let continues = code.starts_with([')', '>']) || code.starts_with("where");
        open = open.filter(|(depth, _)| indent(line) > *depth || continues);
        if code.starts_with("pub ") && !code.starts_with("pub use ") || code.starts_with("type ") {
            let has_public_body = code.starts_with("pub enum ") || code.starts_with("pub trait ");
            open = open.or(Some((indent(line), has_public_body)));
        }
        if let Some((_, has_public_body)) = open {
            lines.push(line);
            open = open.filter(|_| has_public_body || !code.ends_with('{'));
        }
    }
    lines
}

fn needlessly_public(sources: &[Source], packages: &[String]) -> Vec<String> {
    let mut users: BTreeMap<&str, BTreeSet<Option<&str>>> = BTreeMap::new();
    let mut exposed = BTreeSet::new();
    for source in sources {
        let library = library_of(source, packages);
        let mut is_doctest = false;
        for line in source.text.lines().map(str::trim_start) {
            let is_comment = line.starts_with("//");
            is_doctest ^= is_comment && line.contains("```");
            let is_shown = is_doctest
                || is_comment && LIBRARIES.contains(&&*source.path)
                || line.contains("$crate::");
            if is_shown || !is_comment {
                for word in mentions(line) {
                    let user = library.filter(|_| !is_shown);
                    users.entry(word).or_default().insert(user);
                }
            }
        }
        let types = interface(&source.text).into_iter().flat_map(mentions);
        exposed.extend(types.map(|name| (library, name)));
    }

    let mut offenses = Vec::new();
    for source in sources {
        let library = library_of(source, packages);
        // The macros and the build scripts of other packages use those in `packaging`.
        if library.is_none_or(|package| package.starts_with("packaging/")) {
            continue;
        }
        let is_used = |(keyword, name): (&str, &str)| {
            let mut users = users.get(name).into_iter().flatten();
            users.any(|user| *user != library)
                || TYPES.contains(&keyword) && exposed.contains(&(library, name))
        };
        offenses.extend(source.find(|line| public_item(line).is_some_and(|item| !is_used(item))));
    }
    offenses
}

#[test]
fn public_items_are_used_outside_their_library() {
    let root = root();
    none(
        "make this pub(crate), or delete it",
        needlessly_public(&sources(&root), &packages(&root)),
    );
}

#[test]
fn item_that_only_its_own_library_uses_is_reported() {
    let source = |path: &str, text: &str| Source {
        path: path.to_owned(),
        text: text.to_owned(),
    };
    let library = "\
pub struct Reply;
pub struct Scratch;
pub fn shared() -> Reply {
    own(Scratch)
}
pub fn own() {}
";
    let sources = [
        source("one/src/lib.rs", library),
        source("two/src/lib.rs", "// own\nfn own() { one::shared(); }"),
    ];

    assert_eq!(
        needlessly_public(&sources, &["one".to_owned(), "two".to_owned()]),
        [
            "one/src/lib.rs:2: pub struct Scratch;",
            "one/src/lib.rs:6: pub fn own() {}"
        ]
    );
}
