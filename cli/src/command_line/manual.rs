//! Checks the commands in the docs, the messages and the help examples against the parser.

use std::fs;
use std::path::{Path, PathBuf};

use clap::CommandFactory as _;
use clap::error::ErrorKind;

use super::Args;

/// The pages of the manual.
fn pages() -> Vec<PathBuf> {
    files(&["docs", "README.md"], "md")
}

/// The files with an extension below some paths of the repository.
fn files(paths: &[&str], extension: &str) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut pending = Vec::from_iter(paths.iter().map(|it| root.join(it)));
    let mut pages = Vec::new();
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            pending.extend(
                fs::read_dir(path)
                    .unwrap()
                    .map(|entry| entry.unwrap().path()),
            );
        } else if path.extension().is_some_and(|end| end == extension) {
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
fn the_guides_teach_every_listed_command() {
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

/// The string literals of the programs and their catalogs. The Chinese catalog also has the help.
fn printed_texts() -> Vec<String> {
    let mut paths = files(&["cli", "node", "ledger", "testnet/src/demo"], "rs");
    paths.retain(|path| {
        !path.iter().rev().take(4).any(|part| {
            ["tests", "tests.rs", "manual.rs", "reference.rs"]
                .iter()
                .any(|it| part == *it)
        })
    });
    paths.extend(files(&["node/words/locales"], "po"));

    let mut texts = Vec::new();
    for path in paths {
        let source = fs::read_to_string(path).unwrap().replace("'\"'", "");
        let lines = source.lines().take_while(|it| *it != "mod tests {");
        let code = Vec::from_iter(lines.filter(|it| !it.trim().starts_with("//"))).join("\n");
        let mut rest = code.as_str();
        while let Some((_, quoted)) = rest.split_once('"') {
            let (text, after) = super::translations::literal(quoted);
            texts.push(text);
            rest = after;
        }
    }
    texts
}

/// The command that follows the program's name in a sentence.
fn command_in(sentence: &str) -> &str {
    let is_end = |it: char| ",;()`\n".contains(it) || !it.is_ascii() && it != '…';
    let line = sentence.split(is_end).next().unwrap();
    line.split(". ").next().unwrap()
}

/// What is wrong with a printed command. One that the reader is told to run must be complete.
fn fault_of(sentence: &str, is_instruction: bool, root: &clap::Command) -> Option<String> {
    let line = command_in(sentence);
    if let Some(syntax) = [" '", "&&", " > "].iter().find(|it| line.contains(**it)) {
        return Some(format!("{syntax} fails in a Windows shell"));
    }

    let mut command = root;
    let mut path = Vec::new();
    let mut given = Vec::new();
    // A text that is inserted or appended may be any number of arguments.
    let mut is_open_ended = line.starts_with("help ") || line == sentence && line.ends_with(' ');
    let mut words = line.split_whitespace().skip_while(|it| *it == "help");
    while let Some(whole) = words.next() {
        let word = whole
            .split('{')
            .next()
            .unwrap()
            .trim_end_matches(['.', ':']);
        if let Some(flag) = word.strip_prefix("--").and_then(|it| it.split('=').next()) {
            let is_named = |argument: &&clap::Arg| {
                argument.get_long() == Some(flag)
                    || argument
                        .get_all_aliases()
                        .unwrap_or_default()
                        .contains(&flag)
            };
            let known = command.get_arguments().find(is_named);
            given.extend(known.map(clap::Arg::get_id));
            match known {
                Some(known) if known.get_action().takes_values() && !word.contains('=') => {
                    words.next();
                }
                None if !flag.is_empty() => return Some(format!("unknown flag {word}")),
                _ => is_open_ended |= matches!(flag, "" | "help"),
            }
        } else if let Some(child) = command.find_subcommand(word) {
            command = child;
            path.push(child.get_name());
        } else if command.is_subcommand_required_set() || path.is_empty() {
            let is_placeholder = !word.starts_with(|it: char| it.is_ascii_lowercase());
            return (!is_placeholder && !PROSE.contains(&word))
                .then(|| format!("unknown command {word}"));
        } else if PROSE.contains(&word) || path == ["meter"] {
            break;
        } else {
            let mut positionals = command.get_positionals().map(clap::Arg::get_id);
            let next = positionals.find(|id| !given.contains(id));
            is_open_ended |= word == "…" || whole.starts_with('{') && next.is_none();
            given.extend(next);
        }
    }

    let missing = missing_argument(command, &given).filter(|_| is_instruction && !is_open_ended);
    missing.map(|name| format!("missing {name}"))
}

/// The first required subcommand, argument or group of a command that was not given.
fn missing_argument(command: &clap::Command, given: &[&clap::Id]) -> Option<String> {
    if command.is_subcommand_required_set() {
        return Some("subcommand".to_owned());
    }

    let arguments = command.get_arguments();
    let is_excused = |required: &clap::Arg| {
        let conflicts = command.get_arg_conflicts_with(required);
        conflicts
            .iter()
            .any(|other| given.contains(&other.get_id()))
    };
    let required = arguments.filter(|argument| argument.is_required_set() && !is_excused(argument));
    let mut absent = required
        .map(clap::Arg::get_id)
        .filter(|id| !given.contains(id));

    let groups = command.get_groups().filter(|group| group.is_required_set());
    let mut empty = groups.filter(|group| !group.get_args().any(|id| given.contains(&id)));
    let first = absent.next().or(empty.next().map(clap::ArgGroup::get_id));
    first.map(ToString::to_string)
}

/// Whether the text before the program's name tells the reader to run what follows: it ends with a
/// colon or that verb, or the command begins a line.
fn is_instruction(before: &str) -> bool {
    let before = before.strip_suffix("sudo ").unwrap_or(before);
    let begins_line = before.trim_end_matches(' ').is_empty();
    let before = before.trim_end_matches([' ', '`']);
    let endings = [":", "：", "\n", "run", "Run", "运行", "执行"];
    begins_line || endings.iter().any(|ending| before.ends_with(ending))
}

/// A value that is inserted between hand-written quotes, in which a shell would expand it.
fn hand_quoted_value(text: &str) -> Option<&str> {
    text.split("--").skip(1).find(|option| {
        let value = option.trim_start_matches(|it: char| it.is_ascii_lowercase() || it == '-');
        ['"', '\''].into_iter().any(|quote| {
            let quoted = value
                .strip_prefix([' ', '='])
                .and_then(|it| it.strip_prefix(quote));
            quoted.is_some_and(|it| it.split(quote).next().unwrap().contains('{'))
        })
    })
}

/// The words with which a sentence continues after a command or the program's name. The tenant list
/// has a column `wattle point`.
const PROSE: [&str; 10] = [
    "and", "or", "on", "to", "is", "for", "in", "from", "command", "point",
];

#[test]
fn every_printed_command_is_current_and_complete_and_suits_every_shell() {
    let root = super::help::tree();
    for wrong in [
        "log tale",
        "bill --mnth {}",
        "--key {0} order plaice …",
        "invite '#2'",
    ] {
        assert!(fault_of(wrong, false, &root).is_some(), "{wrong}");
    }
    for incomplete in ["log", "log next-policy {}", "node promote, and wait"] {
        assert_eq!(fault_of(incomplete, false, &root), None);
        assert!(fault_of(incomplete, true, &root).is_some(), "{incomplete}");
    }
    assert!(hand_quoted_value("use --as \"skip={name}\"").is_some());

    let texts = printed_texts();
    let mut count = 0;
    let mut faults = Vec::new();
    for text in &texts {
        let joined = text.replace(" \\\n", " ");
        let parts = Vec::from_iter(joined.split("wattle "));
        // A directory and a system user have the same name.
        let commands = parts
            .windows(2)
            .filter(|it| !it[0].ends_with(['/', '-']) && !it[0].ends_with("-u "));
        for pair in commands {
            count += 1;
            let fault = fault_of(pair[1], is_instruction(pair[0]), &root);
            faults.extend(fault.map(|it| format!("{it}: {text}")));
        }
        let quoted = hand_quoted_value(text);
        faults.extend(quoted.map(|option| format!("use shown::option for --{option}")));
    }
    assert!(count > 500, "{count} commands were found");
    assert!(faults.is_empty(), "{faults:#?}");
}
