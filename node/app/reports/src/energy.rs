//! The energy bought and sold under each kind of posting, and its average price.

use serde::Serialize;
use wattle_client::api::{Posting, SettledLine};
use wattle_formats::books::traded_energy;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Price;
use wattle_ordered::Map;

/// A month's purchases or sales. The amount is positive if the participant pays.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct EnergyTotal {
    /// Watt-hours.
    pub energy: i128,
    /// Nano-yuan.
    pub amount: i128,
    /// Whether the energy was sold, in which case its price is based on the revenue.
    #[serde(skip)]
    pub is_sale: bool,
}

/// The purchases and sales under one kind of posting.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct PurchasesAndSales {
    /// Purchases.
    pub bought: EnergyTotal,
    /// Sales.
    pub sold: EnergyTotal,
    /// Additional charges for intervals that were settled earlier.
    pub corrected: i128,
}

impl EnergyTotal {
    fn add(&mut self, energy: i128, amount: i128) {
        self.energy += energy;
        self.amount += amount;
    }

    /// Whether the energy or the amount is nonzero.
    pub fn is_any(&self) -> bool {
        (self.energy, self.amount) != (0, 0)
    }

    /// The average price per kWh, or `None` without energy.
    pub fn price(&self) -> Option<Price> {
        let paid = if self.is_sale {
            -self.amount
        } else {
            self.amount
        };
        let energy = self.energy;
        let rounded = (energy > 0).then(|| (paid + energy / 2).div_euclid(energy))?;
        i64::try_from(rounded).ok().map(Price)
    }
}

/// Sums settled lines by kind of posting. Any difference from `posted` is put in `corrected`.
pub fn of(lines: &[SettledLine], posted: &[Posting]) -> Map<PostingKind, PurchasesAndSales> {
    let mut all: Map<PostingKind, PurchasesAndSales> = Map::new();
    for settled in lines {
        let Some(run) = settled.last() else { continue };
        let mut amounts: Map<PostingKind, i128> = Map::new();
        for posting in settled.postings() {
            *amounts.entry(posting.kind).or_default() -= i128::from(posting.amount.0);
        }
        for kind in PostingKind::ALL {
            let amount = amounts.get(&kind).copied().unwrap_or(0);
            let (taken, given) = traded_energy(kind, &run.line);
            if amount == 0 && taken == 0 && given == 0 {
                continue;
            }
            let ways = all.entry(kind).or_default();
            ways.sold.is_sale = true;
            // An interval with both purchases and sales has one net amount. Its sign decides which
            // side it is added to.
            if given == 0 || (taken > 0 && amount > 0) {
                ways.bought.add(taken, amount);
                ways.sold.add(given, 0);
            } else {
                ways.bought.add(taken, 0);
                ways.sold.add(given, amount);
            }
        }
    }
    for posting in posted {
        let ways = all.entry(posting.kind).or_default();
        let counted = ways.bought.amount + ways.sold.amount;
        ways.corrected = -i128::from(posting.amount.0) - counted;
    }
    all
}
