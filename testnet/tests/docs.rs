//! Documentation checks: links resolve, the index is complete, and terminology is standard.

use std::fs;
use std::path::{Path, PathBuf};

/// Nonstandard terms, separated by `|`, and what to write instead. Words that also have legitimate
/// uses, such as "figure" and "holds", are left to review.
const DENIED: &[(&str, &str)] = &[
    ("mend|mends|mended|mending", "fix"),
    ("dear|dearer|dearest", "expensive"),
    ("the grid asks", "retail price"),
    ("the grid alone", "grid-only baseline"),
    ("the market's price|the market's prices", "spot price"),
    ("quarter of an hour|quarters of an hour", "interval"),
    ("storages", "batteries"),
    ("steer|steers|steered", "control"),
    ("movable load|movable loads", "flexible load"),
    ("joint auction|joint auctions", "day-ahead auction"),
    ("order bundle|order bundles", "block order"),
    ("final run|final runs", "final settlement"),
    ("connection's bill", "capacity charge"),
    ("silent meter|silent meters", "non-reporting meter"),
    ("take back|taken back", "cancel"),
    ("found a park", "initialize a park"),
    ("in force", "active"),
    ("folder|folders", "directory"),
    ("anew", "again"),
    ("for good", "permanently"),
    ("processor time", "CPU time"),
    ("he|him|his|himself", "you, they"),
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy();
        if name.starts_with('.') || name == "target" || name == "node_modules" {
            continue;
        }
        if path.is_dir() {
            found.extend(files(&path, extension));
        } else if name.ends_with(extension) {
            found.push(path);
        }
    }
    found
}

/// A page without its code blocks.
fn prose(page: &Path) -> String {
    let text = fs::read_to_string(page).unwrap();
    text.split("```").step_by(2).collect()
}

/// The targets of relative links, both inline and by reference.
fn links(text: &str) -> Vec<&str> {
    let inline = text.split("](").skip(1);
    let inline = inline.filter_map(|rest| rest.split(')').next());
    let defined = text.lines().filter(|line| line.starts_with('['));
    let defined = defined.filter_map(|line| Some(line.split_once("]: ")?.1));
    let all = inline.chain(defined);
    all.filter(|link| !link.contains("://")).collect()
}

fn has_anchor(page: &Path, anchor: &str) -> bool {
    let text = prose(page);
    let mut headings = text.lines().filter(|line| line.starts_with('#'));
    headings.any(|heading| {
        let mut name = heading.trim_start_matches('#').trim().to_lowercase();
        name.retain(|c| c.is_alphanumeric() || " -_".contains(c));
        name.replace(' ', "-") == anchor
    })
}

/// The denied terms in a text. Code spans, placeholders and hyphenated names are exempt.
fn denied(text: &str) -> Vec<String> {
    let outside_code: Vec<_> = text.split('`').step_by(2).collect();
    let text = outside_code.join(" _ ").to_lowercase();
    let words = text.split(|c: char| !c.is_alphanumeric() && !"'-_{}".contains(c));
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    let text = format!(" {} ", words.join(" "));
    let mut found = Vec::new();
    for (terms, standard) in DENIED {
        for term in terms.split('|') {
            if text.contains(&format!(" {term} ")) {
                found.push(format!("{term} -> {standard}"));
            }
        }
    }
    found
}

#[test]
fn links_and_anchors_resolve() {
    let mut count = 0;
    let mut broken = Vec::new();
    for page in files(root(), ".md") {
        for link in links(&prose(&page)) {
            count += 1;
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => page.clone(),
                _ => page.parent().unwrap().join(file),
            };
            if !(target.exists() && (anchor.is_empty() || has_anchor(&target, anchor))) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(count > 100, "only {count} links were found");
    assert!(broken.is_empty(), "{broken:#?}");
}

/// The pages that an index links to.
fn listed_in(index: &Path) -> Vec<PathBuf> {
    let text = prose(index);
    let files = links(&text)
        .into_iter()
        .filter_map(|link| link.split('#').next());
    let pages = files.map(|file| index.parent().unwrap().join(file));
    pages.map(|page| page.canonicalize().unwrap()).collect()
}

#[test]
fn short_index_leads_to_every_tutorial_guide_and_explanation_within_two_clicks() {
    let docs = root().join("docs").canonicalize().unwrap();
    let mut listed = listed_in(&docs.join("README.md"));
    assert!(listed.len() <= 30, "{} links", listed.len());

    let indexes = listed.iter().filter(|page| page.ends_with("README.md"));
    let of_roles = indexes.filter(|page| page.starts_with(docs.join("guides")));
    listed.extend(Vec::from_iter(of_roles.flat_map(|index| listed_in(index))));
    for section in ["tutorials", "guides", "explanation"] {
        for page in files(&docs.join(section), ".md") {
            assert!(listed.contains(&page), "{} is not listed", page.display());
        }
    }
}

#[test]
fn pages_use_standard_terms() {
    let mut pages = files(root(), ".md");
    pages.retain(|page| page.starts_with(root().join("docs")) || page.parent() == Some(root()));
    assert!(pages.len() > 50);
    let mut found = Vec::new();
    for page in pages {
        for term in denied(&prose(&page)) {
            found.push(format!("{}: {term}", page.display()));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn catalogs_use_standard_terms() {
    let catalogs = files(&root().join("node/words/locales"), ".po");
    assert!(catalogs.len() >= 2);
    let mut found = Vec::new();
    // A key that en.po defines is an identifier, which users never see.
    let english = fs::read_to_string(root().join("node/words/locales/en.po")).unwrap();
    let is_id = |line: &str| line.starts_with("msgid ") && english.lines().any(|id| id == line);
    for catalog in catalogs {
        let text = fs::read_to_string(catalog).unwrap();
        for line in text
            .lines()
            .filter(|line| !line.starts_with('#') && !is_id(line))
        {
            for term in denied(&line.replace("\\n", " ")) {
                found.push(format!("{term}: {line}"));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn deny_list_matches_whole_words_outside_code() {
    assert_eq!(denied("The Final\nrun."), ["final run -> final settlement"]);
    assert!(denied("Amend this: `mend`, final-runs, {folder}.").is_empty());
}
