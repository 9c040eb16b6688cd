//! Statements for spot prices.

use wattle_formats::event::Action;
use wattle_formats::spot::SpotTerms;
use wattle_market::spot::{FACTOR_ONE, SpotFormula};

use super::StatementError;
use super::names::Interpreter;
use super::tokens::Tokens;

impl Interpreter {
    /// `spot floor P cap P retail P feed-in P [at T]`: retail and feed-in are the spot price plus
    /// P.
    pub(super) fn set_spot_terms(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let mut price = |name: &str| words.after(name)?.price(name);
        let floor = price("floor")?;
        let cap = price("cap")?;
        let line = |add| SpotFormula {
            factor: FACTOR_ONE,
            add,
        };
        let retail = line(price("retail")?);
        let paid = line(price("feed-in")?);
        let terms = SpotTerms {
            floor,
            cap,
            feed_in: paid,
            export: paid,
            retail,
            tariffs: Vec::new(),
        };
        let from = self.at(words)?;
        let terms = Some(terms);
        self.as_registrar(Action::SetSpotTerms { from, terms }, words)
    }

    /// `market expected|was P… [at T]`: one price for each interval from T on.
    pub(super) fn market(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let is_estimate = words.take("expected");
        if !is_estimate {
            words.expect_word("was")?;
        }
        let mut prices = vec![words.price("the market")?];
        while let Some(word) = words.next_with('.') {
            prices.push(Tokens::of(&word).price("the market")?);
        }
        let action = Action::SetSpotPrices {
            first: self.at(words)?,
            prices,
            is_estimate,
            source: "the exchange".to_owned(),
        };
        self.as_registrar(action, words)
    }
}
