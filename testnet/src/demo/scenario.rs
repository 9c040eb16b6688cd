//! A small text language for market scenarios and their expected results, which a market operator
//! can read and write (docs/internals/scenarios.md).
//!
//! Each line is a statement. It submits an action (with the expected outcome in the last column),
//! advances time, or asserts on the ledger. Everything goes through the real ledger, as signed
//! events in batches, in park time. At the end, the park's export is verified.
//!
//! The interpreter implements no market rules. Authors calculate the expected figures
//! independently, so that a wrong rule cannot be copied into its own test.

mod actions;
mod checks;
mod days;
mod months;
mod names;
mod passing;
mod spot;
mod tokens;

use std::fmt;

use thiserror::Error;
use wattle_market::units::{Money, Price, WattHours};
use wattle_verify::claim::Status;

use names::Interpreter;
use tokens::Tokens;

use crate::harness::solo::SoloPark;

/// Counts for a scenario that passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScenarioCounts {
    /// Statements.
    pub statements: usize,
    /// Outcomes and figures that were compared.
    pub checks: usize,
    /// Log entries produced and verified.
    pub entries: u64,
}

/// Where and why a scenario did not pass.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{line}: {}: {wrong}", statement.trim())]
pub struct ScenarioFailure {
    /// The line number, from 1. It is the last statement's if the final verification failed.
    pub line: usize,
    /// The text of that line.
    pub statement: String,
    /// What is wrong.
    pub wrong: StatementError,
}

/// What is wrong with a statement.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum StatementError {
    /// The statement is invalid.
    #[error("cannot be read: {0}")]
    Unreadable(String),
    /// The result differs from the expected one.
    #[error("expected {expected}, found {found}")]
    Unexpected {
        /// What the scenario says.
        expected: String,
        /// What the ledger says.
        found: String,
    },
}

impl From<String> for StatementError {
    fn from(reason: String) -> Self {
        Self::Unreadable(reason)
    }
}

/// Compares an expected value with the actual one.
fn compare<T: PartialEq + fmt::Display>(expected: T, found: T) -> Result<(), StatementError> {
    if expected == found {
        return Ok(());
    }
    Err(StatementError::Unexpected {
        expected: expected.to_string(),
        found: found.to_string(),
    })
}

/// `10.000 kWh at 0.575 CNY/kWh`.
fn at_price(quantity: WattHours, price: Option<Price>) -> String {
    match price {
        Some(price) => format!("{quantity} at {price}"),
        None => "nothing".to_owned(),
    }
}

/// Runs a scenario.
///
/// # Errors
/// [`ScenarioFailure`] for the first statement that is invalid or has an unexpected result.
pub fn run(text: &str) -> Result<ScenarioCounts, ScenarioFailure> {
    play(text).map(|(passed, _)| passed)
}

/// Runs a scenario, and also returns the resulting park.
///
/// # Errors
/// As [`run`].
pub fn play(text: &str) -> Result<(ScenarioCounts, SoloPark), ScenarioFailure> {
    let mut stage = Interpreter::default();
    let mut statements = 0;
    let mut last = (1, String::new());
    for (place, line) in text.lines().enumerate() {
        let mut tokens = Tokens::of(line);
        if tokens.is_empty() {
            continue;
        }
        statements += 1;
        last = (place + 1, line.to_owned());
        stage
            .statement(&mut tokens)
            .map_err(|wrong| ScenarioFailure {
                line: place + 1,
                statement: line.to_owned(),
                wrong,
            })?;
    }
    let whole = |wrong| ScenarioFailure {
        line: last.0,
        statement: last.1.clone(),
        wrong,
    };
    let entries = stage.verify().map_err(whole)?;
    let counts = ScenarioCounts {
        statements,
        checks: stage.checks,
        entries,
    };
    Ok((counts, stage.into_park().map_err(whole)?))
}

impl Interpreter {
    fn statement(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let verb = tokens.word("a statement")?;
        if verb == "park" {
            return self.settings(tokens);
        }
        let known = self.run_action(&verb, tokens)? || self.run_time_step(&verb, tokens)?;
        if known || self.checks(&verb, tokens)? {
            return Ok(());
        }
        Err(StatementError::Unreadable(format!(
            "unknown statement {verb:?}; see docs/internals/scenarios.md"
        )))
    }

    /// Checks that all accounts sum to zero and that the export passes every verifier check.
    /// Returns the number of log entries.
    fn verify(&mut self) -> Result<u64, StatementError> {
        let accounts = self.park()?.ledger().state().accounts.iter();
        let sum: i128 = accounts
            .map(|(_, account)| i128::from(account.balance.0))
            .sum();
        let zero = Money::ZERO.to_string();
        if sum != 0 {
            return Err(StatementError::Unexpected {
                expected: format!("accounts that sum to {zero}"),
                found: format!("{sum} nano-yuan"),
            });
        }
        let report = self.park()?.verified();
        let failed = report
            .claims
            .iter()
            .find(|claim| claim.status != Status::Ok);
        match failed {
            None => Ok(report.size),
            Some(claim) => Err(StatementError::Unexpected {
                expected: "an export that verifies".to_owned(),
                found: format!("{}: {}", claim.claim, claim.reason),
            }),
        }
    }
}
