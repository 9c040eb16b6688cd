//! Interactive prompts.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_words::amount::plain;
use wattle_words::text::printable;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::messages;

/// Asks a yes-or-no question. Returns `None` if there is no terminal to ask.
pub(crate) fn ask_yes_no(settings: &Settings, question: &str) -> Option<bool> {
    let answer = answer(settings, &format!("{question} [y/N]"))?;
    Some(matches!(&*answer, "y" | "Y" | "yes" | "是"))
}

/// The same for a step that should be taken, so that Enter agrees.
pub(crate) fn ask_to_proceed(settings: &Settings, question: &str) -> Option<bool> {
    until_valid(settings, &format!("{question} [Y/n]"), |answer| {
        Ok(matches!(answer, "" | "y" | "Y" | "yes" | "是"))
    })
}

/// Whether the answer to a question for a value declines to give one.
pub(crate) fn is_no(typed: &str) -> bool {
    matches!(typed, "n" | "N" | "no" | "否")
}

/// The line that the user types, if there is a terminal.
pub(crate) fn answer(settings: &Settings, question: &str) -> Option<String> {
    if !is_possible(settings) {
        return None;
    }
    eprint!("{} ", printable(question));
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).ok()?;
    Some(answer.trim().to_owned())
}

/// Repeats a question until its answer parses. Returns `None` without a terminal, or at its end.
pub(crate) fn until_valid<T>(
    settings: &Settings,
    question: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Option<T> {
    while is_possible(settings) {
        eprint!("{} ", printable(question));
        let mut answer = String::new();
        io::stdin()
            .read_line(&mut answer)
            .ok()
            .filter(|it| *it > 0)?;
        match parse(answer.trim()) {
            Ok(value) => return Some(value),
            Err(problem) => inform!("{}", printable(&problem)),
        }
    }
    None
}

/// Lists numbered answers, and returns the chosen one.
pub(crate) fn choose<T: Copy>(
    settings: &Settings,
    question: &str,
    choices: &[(String, T)],
) -> Option<T> {
    inform!("{question}");
    for (number, (label, _)) in (1..).zip(choices) {
        inform!("  {number}. {label}");
    }
    until_valid(settings, &tr!("Your choice:"), |it| numbered(it, choices))
}

/// The choice that a typed number stands for.
pub(crate) fn numbered<T: Copy>(typed: &str, choices: &[(String, T)]) -> Result<T, String> {
    let number = plain(typed).parse::<usize>().ok();
    let chosen = number.and_then(|it| choices.get(it.checked_sub(1)?));
    chosen
        .map(|it| it.1)
        .ok_or_else(|| tr!("Type a number from 1 to {}.", choices.len()))
}

/// Whether someone at a terminal can be asked, and can see what the question is about.
pub(crate) fn is_possible(settings: &Settings) -> bool {
    has_terminal(settings) && !messages::are_suppressed()
}

/// Whether someone is at a terminal, where another program can ask its own question.
pub(crate) fn has_terminal(settings: &Settings) -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal() && !settings.no_input
}

/// A path as it is typed or dragged into a terminal, where no shell removes quotes or expands `~`.
pub(crate) fn path(typed: &str) -> PathBuf {
    let typed = typed.trim_matches(['\'', '"']);
    let in_home = Path::new(typed).strip_prefix("~").ok();
    let expanded = in_home.and_then(|it| Some(std::env::home_dir()?.join(it)));
    expanded.unwrap_or_else(|| typed.into())
}
