//! Released items that have been renamed or superseded.

mod figures;

pub(crate) mod energy {
    pub use crate::energy::{EnergyTotal as Bought, PurchasesAndSales as BothWays};
}

mod invoice {
    use crate::invoice::Bill;
    use crate::price_basis::PriceBasis;

    impl Bill {
        /// Makes a draft say that its tariff, or its feed-in price, is one that nobody has stated.
        #[deprecated(note = "use `with_price_basis`")]
        #[must_use]
        pub fn with_default_prices(
            self,
            has_default_tariff: bool,
            has_default_feed_in: bool,
        ) -> Bill {
            let basis = has_default_tariff.then_some(PriceBasis::Unstated {
                has_foreign_hours: false,
            });
            self.with_price_basis(basis.unwrap_or_default(), has_default_feed_in)
        }
    }
}

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod savings {
    pub use crate::savings::ConsumptionChange as Unused;
}

pub(crate) mod surplus {
    use wattle_checks::price::PoolHistory;
    use wattle_client::api::{Registry, Surplus};
    use wattle_formats::genesis::Genesis;
    use wattle_market::interval::DeliveryInterval;
    use wattle_market::point::PointId;
    use wattle_words::document::Document;

    /// The spare hours, at the pool prices that the ratings suggest.
    #[deprecated(note = "ignores the pool's recent prices; use `spare_hours`")]
    pub fn document(
        surplus: &Surplus,
        point: PointId,
        now: DeliveryInterval,
        registry: &Registry,
        genesis: &Genesis,
    ) -> Option<Document> {
        let pool = PoolHistory::default();
        crate::surplus::spare_hours(surplus, &pool, point, now, registry, genesis)
    }
}
