//! Statements that advance time and check the scheduled work that falls due.

use wattle_formats::derived::Fact;

use super::names::Interpreter;
use super::tokens::Tokens;
use super::{StatementError, compare};

impl Interpreter {
    /// Runs a statement that advances time. Returns `false` if `verb` is not one.
    pub(super) fn run_time_step(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<bool, StatementError> {
        let interval = self.interval;
        match verb {
            "interval" => self.interval = tokens.interval(interval)?,
            "time" => {
                let time = tokens.moment(interval)?;
                if time < self.park()?.now() {
                    return Err("park time cannot move backward".to_owned().into());
                }
                self.park()?.advance_to(time);
            }
            "gate" => {
                if tokens.take("firm") {
                    self.park()?.advance_to(interval.firm_from());
                } else {
                    tokens.expect_word("closes")?;
                    self.park()?.advance_to(interval.gate_closure());
                }
            }
            "delivery" => {
                tokens.expect_word("ends")?;
                self.park()?.advance_to(interval.end());
            }
            "settle" => self.settles(tokens)?,
            "final" => self.becomes_final(tokens)?,
            "close" => self.closes()?,
            _ => return Ok(false),
        }
        tokens.end()?;
        Ok(true)
    }

    /// `settle`, `settle held`, `settle nothing`.
    fn settles(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let interval = self.interval;
        let expected = match tokens.word("held or nothing") {
            Ok(word) if ["held", "nothing"].contains(&word.as_str()) => word,
            Ok(word) => {
                return Err(format!("invalid value {word:?}: expected held or nothing").into());
            }
            Err(_) => "settled".to_owned(),
        };
        let park = self.park()?;
        park.advance_to(interval.settlement_due());
        let found = park.facts().iter().find_map(|told| match &told.fact {
            Fact::IntervalSettled { interval: of, .. } if *of == interval => Some("settled"),
            Fact::SettlementHeld { interval: of, .. } if *of == interval => Some("held"),
            _ => None,
        });
        let found = found.unwrap_or("nothing").to_owned();
        self.checks += 1;
        compare(expected, found)
    }

    /// `final`, `final unchanged`, `final adjusted`, `final held`.
    fn becomes_final(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let interval = self.interval;
        let expected = tokens.word("unchanged, adjusted or held")?;
        if !["unchanged", "adjusted", "held"].contains(&expected.as_str()) {
            return Err(format!(
                "invalid value {expected:?}: expected unchanged, adjusted or held"
            )
            .into());
        }
        let treasurer = self.treasurer();
        let park = self.park()?;
        park.finalize(interval, &treasurer);
        let is_final = park.ledger().state().runs.is_final(interval);
        let found = park.facts().iter().find_map(|told| match &told.fact {
            Fact::IntervalAdjusted { interval: of, .. } if *of == interval => Some("adjusted"),
            Fact::RunHeld { interval: of, .. } if *of == interval => Some("held"),
            _ => None,
        });
        let otherwise = if is_final {
            "unchanged"
        } else {
            "no final settlement"
        };
        self.checks += 1;
        compare(expected, found.unwrap_or(otherwise).to_owned())
    }
}
