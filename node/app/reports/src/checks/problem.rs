//! What a check finds, with its remedy.

use serde::Serialize;

/// A problem and its remedy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// What is wrong.
    pub what: String,
    /// The command or step that fixes it.
    pub mend: String,
}

impl Problem {
    /// A problem with its remedy.
    pub fn new(what: impl Into<String>, mend: impl Into<String>) -> Problem {
        Problem {
            what: what.into(),
            mend: mend.into(),
        }
    }
}
