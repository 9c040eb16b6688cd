//! What a list of orders on one side costs or earns at its limit, compared with the grid.

use crate::checks::price::{grid_price, worst_case};
use wattle_client::api::Registry;
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Money, Price};

/// The comparison.
#[derive(Debug, Default)]
pub struct Quote {
    /// Consecutive intervals with the same prices.
    pub periods: Vec<Period>,
    /// The value at the limit, including a buyer's wheeling charge.
    pub at_limit: Money,
    /// The value of the same energy at grid prices.
    pub at_grid: Money,
    /// What the ledger reserves.
    pub collateral: Money,
}

/// The prices from `first` to `last`.
#[derive(Debug)]
pub struct Period {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
    /// The limit, plus wheeling for a buyer.
    pub delivered: Price,
    /// A buyer's retail price, or the feed-in price.
    pub grid: Price,
}

impl Quote {
    /// Prices orders for consecutive intervals. `None` if a price is missing or a sum overflows.
    pub fn of(items: &[OrderItem], registry: &Registry, genesis: &Genesis) -> Option<Quote> {
        let mut quote = Quote::default();
        for item in items {
            let at = item.interval;
            let terms = registry.terms_of(item.point, at, genesis);
            let (delivered, grid) = match item.side {
                Side::Buy => (
                    item.limit.checked_add(terms.wheeling)?,
                    grid_price(item.point, at, (registry, genesis))?,
                ),
                Side::Sell => (item.limit, terms.feed_in),
            };
            quote.at_limit = quote.at_limit.checked_add(item.quantity.cost(delivered)?)?;
            quote.at_grid = quote.at_grid.checked_add(item.quantity.cost(grid)?)?;
            quote.collateral = quote
                .collateral
                .checked_add(worst_case(item, registry, genesis)?)?;
            match quote.periods.last_mut() {
                Some(same) if (same.delivered, same.grid) == (delivered, grid) => same.last = at,
                _ => quote.periods.push(Period {
                    first: at,
                    last: at,
                    delivered,
                    grid,
                }),
            }
        }
        Some(quote)
    }
}
