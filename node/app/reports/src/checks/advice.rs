//! Compares a limit with the grid. Buyers pay wheeling on top of the trade price, so what counts
//! for them is the delivered price.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_market::order::Side;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_market::units::Price;
use wattle_words::shown::unit_price;

use crate::checks::price::grid_price;

/// A limit that compares badly with the grid: the order's price, then the grid's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Warning {
    /// The delivered price of a purchase exceeds the point's retail price.
    AboveRetail(Price, Price),
    /// The limit of a sale is below the feed-in price.
    BelowFeedIn(Price, Price),
    /// The delivered price of a sale exceeds the highest retail price in the park.
    NoBuyer(Price, Price),
}

impl Warning {
    /// Checks one order, or the legs of a one-sided bundle by their volume-weighted prices.
    pub fn of(legs: &[OrderItem], registry: &Registry, genesis: &Genesis) -> Option<Warning> {
        let side = legs.first()?.side;
        let schedule = registry.price_schedule(genesis);
        let mean = |price: &dyn Fn(&OrderItem) -> Option<Price>| {
            let mut cost = 0i128;
            let mut volume = 0;
            for leg in legs {
                let quantity = i128::from(leg.quantity.0);
                cost = cost.checked_add(quantity * i128::from(price(leg)?.0))?;
                volume += quantity;
            }
            i64::try_from(cost.checked_div(volume)?).ok().map(Price)
        };
        let limit = mean(&|leg| (leg.side == side).then_some(leg.limit))?;
        let delivered = mean(&|leg| limit.checked_add(schedule.terms(leg.interval).wheeling))?;
        if side == Side::Buy {
            let retail = mean(&|leg| grid_price(leg.point, leg.interval, (registry, genesis)))?;
            return (delivered > retail).then_some(Warning::AboveRetail(delivered, retail));
        }
        let feed_in =
            mean(&|leg| Some(registry.terms_of(leg.point, leg.interval, genesis).feed_in))?;
        if limit < feed_in {
            return Some(Warning::BelowFeedIn(limit, feed_in));
        }
        let highest = mean(&|leg| schedule.retail_prices(leg.interval).max())?;
        (delivered > highest).then_some(Warning::NoBuyer(delivered, highest))
    }

    /// Whether a sale is below a third of the feed-in price, which suggests a misplaced decimal
    /// point.
    pub fn is_likely_typo(self) -> bool {
        matches!(self, Warning::BelowFeedIn(limit, feed_in) if limit.0 < feed_in.0 / 3)
    }

    /// The warning in the current language.
    pub fn text(self) -> String {
        let (Self::AboveRetail(own, grid)
        | Self::BelowFeedIn(own, grid)
        | Self::NoBuyer(own, grid)) = self;
        let own = unit_price(own);
        let grid = unit_price(grid);
        match self {
            Self::AboveRetail(..) => tr!(
                "With wheeling you may pay {0}, more than the retail price of {1}.",
                own,
                grid
            ),
            Self::BelowFeedIn(..) => tr!(
                "You may receive only {0}, less than the feed-in price of {1}.",
                own,
                grid
            ),
            Self::NoBuyer(..) => tr!(
                "With wheeling a buyer would pay {0}, but the highest retail price is {1}.",
                own,
                grid
            ),
        }
    }
}

/// Whether a solar contract's price is plausible. Any other is probably a typing error.
pub fn is_usual_contract_price(price: SupplyPrice) -> bool {
    match price {
        SupplyPrice::Fixed(price) => (100_000..=1_500_000).contains(&price.0),
        SupplyPrice::TariffShare(basis_points) => basis_points >= 3_000,
    }
}
