//! A deprecated method, kept for programs written against earlier releases.

use wattle_client::api::Day;

use super::Account;

impl Account {
    /// The same as [`Account::add_trading_effects`].
    #[deprecated(note = "a statement shows no gain from orders; use `add_trading_effects`")]
    pub fn add_order_gain(&mut self, days: &[Day]) {
        self.add_trading_effects(days);
    }
}
