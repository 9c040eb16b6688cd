//! Turns the importer's messages into questions for a form.

use serde::{Deserialize, Serialize};
use wattle_files::{Answer, FileError, Flag, Reason};
use wattle_words::language::translated;

use super::options::label;

/// A message and the options that resolve it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Question {
    /// The message, without command-line flags.
    pub text: String,
    /// Import options, possibly with a placeholder.
    pub options: Vec<String>,
}

impl Question {
    /// A message that offers no choice.
    pub fn of(message: &str) -> Question {
        Question::offering(message, &[])
    }

    fn offering(message: &str, answers: &[Answer]) -> Question {
        // An answer's value is the file's own text, whose quoting only the answer knows.
        let labeled = |text: String, answer: &Answer| match label(&answer.option()) {
            Some(label)
                if answer.to_string().ends_with(['\'', '"']) || !answer.option().is_ascii() =>
            {
                text.replace(&answer.to_string(), &format!("“{label}”"))
            }
            _ => text,
        };
        Question {
            text: with_labels(&answers.iter().fold(message.to_owned(), labeled)),
            options: answers.iter().map(Answer::option).collect(),
        }
    }
}

impl From<&Flag> for Question {
    fn from(flag: &Flag) -> Question {
        Question::offering(&flag.to_string(), &flag.answers)
    }
}

impl From<FileError> for Question {
    fn from(error: FileError) -> Question {
        let mut asked = Question::offering(&error.to_string(), &error.answers);
        // The labels replace the advice.
        if let Reason::Choice { question, .. } = &error.reason
            && !asked.options.is_empty()
        {
            let place = error.place.map(|place| format!("{place}: "));
            asked.text = place.unwrap_or_default() + &translated(question);
        }
        asked
    }
}

/// Replaces each flag in a message with its label, because a page has no command line.
fn with_labels(message: &str) -> String {
    let mut parts = message.split("--as ");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let quoted = ['"', '\'']
            .into_iter()
            .find_map(|quote| part.strip_prefix(quote)?.split_once(quote));
        let end = part.find(|sign: char| !sign.is_ascii_alphanumeric() && !"=-+:/_".contains(sign));
        let (option, rest) = quoted.unwrap_or(part.split_at(end.unwrap_or(part.len())));
        match label(option) {
            Some(label) => text += &format!("“{label}”{rest}"),
            None => text += part,
        }
    }
    text
}
