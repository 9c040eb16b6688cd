//! Interactive prompts.

use std::io::{self, IsTerminal as _};

use wattle_words::text::printable;

use crate::client::settings::Settings;

/// Asks a yes-or-no question. Returns `None` if there is no terminal to ask.
pub(crate) fn ask_yes_no(settings: &Settings, question: &str) -> Option<bool> {
    let answer = answer(settings, &format!("{question} [y/N]"))?;
    Some(matches!(&*answer, "y" | "Y" | "yes" | "是"))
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

/// Whether someone at a terminal can be asked.
pub(crate) fn is_possible(settings: &Settings) -> bool {
    !settings.no_input && io::stdin().is_terminal() && io::stderr().is_terminal()
}
