//! What a check finds, with its remedy.

use serde::Serialize;

/// A mistake.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// What is wrong.
    pub what: String,
    /// The command or the step that mends it.
    pub mend: String,
}

impl Problem {
    /// A mistake with what mends it.
    pub fn new(what: impl Into<String>, mend: impl Into<String>) -> Problem {
        Problem {
            what: what.into(),
            mend: mend.into(),
        }
    }
}
