//! The terms on which one metering point is billed (docs/reference/rules/leases.md).

use crate::registration::{Point, TariffId};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;
use wattle_market::invoice::MonthPrices;
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::Money;

/// The start of the year 2100 in UTC. The ledger cannot remove the end of a point, so a cancelled
/// move-out is moved here, and readers show it as no end.
pub const NO_END: DeliveryInterval = DeliveryInterval(47_482 * DeliveryInterval::PER_DAY);

/// A point's own terms. Where one is absent, the park's applies.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Lease {
    /// The retail tariff.
    pub tariff: TariffId,
    /// The connection rating, in watts.
    pub connection_w: u32,
    /// Micro-yuan per kW of peak demand.
    pub demand_price: Option<i64>,
    /// The fixed monthly fee.
    pub fee: Option<Money>,
    /// The loss uplift, in basis points.
    pub loss_bp: Option<u32>,
}

impl Lease {
    /// The terms of a point that has no lease.
    pub fn of(point: &Point) -> Lease {
        Lease {
            tariff: point.tariff,
            connection_w: point.connection_w,
            demand_price: None,
            fee: None,
            loss_bp: None,
        }
    }

    /// The park's monthly prices, with this lease's in their place.
    pub fn prices(&self, park: MonthPrices) -> MonthPrices {
        MonthPrices {
            demand: self.demand_price.unwrap_or(park.demand),
            fee: self.fee.unwrap_or(park.fee),
            ..park
        }
    }

    /// Whether all values are in range.
    pub fn is_valid(&self) -> bool {
        self.connection_w > 0
            && self.prices(MonthPrices::default()).is_valid()
            && self.loss_bp.is_none_or(|loss| loss <= WHOLE_BP)
    }
}
