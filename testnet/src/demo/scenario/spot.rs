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
    pub(super) fn set_spot_terms(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let mut price = |name: &str| tokens.after(name)?.price(name);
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
        let from = self.at(tokens)?;
        let terms = Some(terms);
        self.as_registrar(Action::SetSpotTerms { from, terms }, tokens)
    }

    /// `market expected|was P… [at T]`: one price for each interval from T on.
    pub(super) fn market(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let is_estimate = tokens.take("expected");
        if !is_estimate {
            tokens.expect_word("was")?;
        }
        let mut prices = vec![tokens.price("the market")?];
        while let Some(word) = tokens.next_with('.') {
            prices.push(Tokens::of(&word).price("the market")?);
        }
        let action = Action::SetSpotPrices {
            first: self.at(tokens)?,
            prices,
            is_estimate,
            source: "the exchange".to_owned(),
        };
        self.as_registrar(action, tokens)
    }
}
