//! The ways in which a run can fail.

use std::fmt;

/// A violated invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// A safety violation, with the checker's name and its finding.
    Correctness {
        /// Which checker.
        checker: &'static str,
        /// What it saw.
        what: String,
    },
    /// The park did not converge in time after the faults ended.
    Liveness {
        /// What had not happened in time.
        what: String,
    },
}

impl Failure {
    /// The safety violation that a checker saw.
    pub(crate) fn correctness(checker: &'static str, what: String) -> Failure {
        Failure::Correctness { checker, what }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Correctness { checker, what } => {
                write!(formatter, "correctness ({checker}): {what}")
            }
            Failure::Liveness { what } => write!(formatter, "liveness: {what}"),
        }
    }
}
