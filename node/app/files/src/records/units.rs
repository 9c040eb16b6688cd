//! Keeps a list's prices and ratios from being read in another unit, or from being left out.

use tr::tr;

use super::amounts::{Basis, are_energy_prices};
use super::{Field, has_ratio};
use crate::error::{Reason, truncate_value};
use crate::options::{ReadOptions, column_option};
use crate::words;

/// The fields that take a price per kWh, the likeliest first.
const ENERGY_PRICES: [&str; 3] = ["energy price", "fixed price", "service charge"];

/// One column of a list.
pub(super) struct ListColumn<'a> {
    pub(super) headers: &'a [String],
    pub(super) at: usize,
    pub(super) cells: Vec<&'a str>,
}

impl ListColumn<'_> {
    fn name(&self) -> String {
        format!("{:?}", truncate_value(&self.headers[self.at]))
    }

    fn question(&self, text: String, roles: &[&str]) -> Reason {
        let answer = |role: &&str| column_option(self.headers, self.at, role);
        Reason::question(text, Vec::from_iter(roles.iter().map(answer)))
    }

    /// Stops at amounts whose unit is not their field's. The role `FIELD*1` overrides that.
    pub(super) fn check_unit(&self, field: &Field, fields: &[Field]) -> Result<(), Reason> {
        let Some(expected) = Basis::of_field(field.name).filter(|_| takes_prices(fields)) else {
            return Ok(());
        };
        let texts = [self.headers[self.at].as_str()].into_iter();
        let stated = texts
            .chain(self.cells.iter().copied())
            .find_map(Basis::stated);
        let is_monthly = matches!(field.name, "fee" | "demand price");
        let apparent =
            (is_monthly && are_energy_prices(self.cells.iter().copied())).then_some(Basis::Energy);

        let kept = format!("{}*1", field.name);
        let (text, roles) = match stated.or(apparent) {
            None => return Ok(()),
            Some(basis) if basis == expected => return Ok(()),
            Some(Basis::Energy) => (
                tr!("column {} holds amounts per kWh", self.name()),
                ENERGY_PRICES.to_vec(),
            ),
            Some(Basis::Power) => (
                tr!("column {} holds amounts per kW or kVA", self.name()),
                vec!["demand price"],
            ),
            // A demand price is always monthly.
            Some(Basis::Whole) if expected == Basis::Power => return Ok(()),
            Some(Basis::Whole) => (
                tr!("column {} holds amounts per month", self.name()),
                vec!["fee"],
            ),
        };
        Err(self.question(text, &[&roles[..], &["ignore", &kept]].concat()))
    }

    /// Asks about a column without a role that holds prices or ratios. Returns the warning for a
    /// script, whose prices may be the tariff's anyway.
    pub(super) fn check_unassigned(
        &self,
        fields: &[Field],
        has_ratios: bool,
        options: &ReadOptions,
    ) -> Result<Option<String>, Reason> {
        if !takes_prices(fields) {
            return Ok(None);
        }

        let is_ratio = |cell: &&str| has_ratio(&cell.replace([':', '：'], "/"));
        if !has_ratios && self.cells.iter().any(is_ratio) {
            let text = tr!("column {} seems to hold transformer ratios", self.name());
            return Err(self.question(text, &["ratio", "ignore"]));
        }

        let header = words::plain(&self.headers[self.at]);
        let names_price = header.contains('价') || header.contains("preis");
        if !names_price || !are_energy_prices(self.cells.iter().copied()) {
            return Ok(None);
        }
        let text = tr!("column {} seems to hold prices per kWh", self.name());
        let roles = [&ENERGY_PRICES[..], &["ignore"]].concat();
        let answers = Vec::from_iter(
            roles
                .iter()
                .map(|it| column_option(self.headers, self.at, it)),
        );
        options
            .ask_or_assume(text, &answers, &answers[ENERGY_PRICES.len()])
            .map(Some)
    }
}

/// Whether the list is one of tenants and their leases.
fn takes_prices(fields: &[Field]) -> bool {
    fields.iter().any(|it| it.name == ENERGY_PRICES[0])
}
