//! Resale of grid energy under the billing rules: monthly terms, and who bought how much.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::limits::PRICE_MAX;
use crate::points::Points;
use crate::settlement::{PointInput, Settlement};
use crate::share::share;
use crate::units::{Price, WattHours};

/// 100% in basis points.
pub const WHOLE_BP: u32 = 10_000;

/// The monthly terms that the billing rules add.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BillingTerms {
    /// The uplift on grid energy for distribution losses, in basis points.
    pub loss_bp: u32,
    /// The VAT rate of fixed fees in basis points, if it differs from that of energy.
    pub fee_vat_bp: Option<u32>,
    /// Resale at the utility bill's average price instead of by tariff.
    pub average: Option<AveragePricing>,
}

/// One retail price for all tenants, derived from the month's utility bill.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct AveragePricing {
    /// The price until the utility bill is recorded.
    pub provisional: Price,
    /// The markup on the average price, in basis points.
    pub uplift_bp: u32,
    /// The highest possible price, which also determines collateral.
    pub ceiling: Price,
}

impl BillingTerms {
    /// Whether all rates and prices are in range.
    pub fn is_valid(&self) -> bool {
        self.loss_bp.max(self.fee_vat_bp.unwrap_or(0)) <= WHOLE_BP
            && self.average.is_none_or(|average| {
                average.uplift_bp <= WHOLE_BP
                    && [0, average.provisional.0, average.ceiling.0, PRICE_MAX].is_sorted()
            })
    }
}

impl AveragePricing {
    /// The retail price, rounded down, for utility charges in nano-yuan before export credits.
    pub fn price(&self, charges: i128, imported: WattHours) -> Price {
        let marked_up = charges * (i128::from(WHOLE_BP) + i128::from(self.uplift_bp));
        let price = marked_up.checked_div(i128::from(imported.0) * i128::from(WHOLE_BP));
        price.map_or(self.provisional, |price| {
            Price(price.min(self.ceiling.0.into()).max(0) as i64)
        })
    }
}

/// Grid energy that a point paid for in one interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GridPurchase {
    /// The buyer, or the seller whose undelivered energy the grid replaced.
    pub point: crate::point::PointId,
    /// The basis of tiers, the power factor adjustment and the loss uplift.
    pub energy: WattHours,
    /// The part that the park imported, which counts towards the resale cap.
    pub imported: WattHours,
    /// The retail or shortfall price.
    pub price: Price,
}

/// An interval's unmatched demand, followed by its replacement energy.
pub fn grid_purchases(points: &Points<PointInput>, settled: &Settlement) -> Vec<GridPurchase> {
    let lines = &settled.points;
    let totals = &settled.totals;
    let short: Vec<_> = lines
        .iter()
        .map(|(point, line)| (*point, line.unmatched.short))
        .collect();
    let replaced = share(
        WattHours(totals.short.0 - totals.long.0).positive_part(),
        &short,
    );

    let needs = lines
        .iter()
        .zip(points.values())
        .map(|((point, line), input)| (*point, line.unmatched.need, input.terms.retail));
    let all: Vec<_> = needs
        .chain(
            replaced
                .into_iter()
                .map(|(point, energy)| (point, energy, totals.shortfall_price)),
        )
        .filter(|(_, energy, _)| energy.0 > 0)
        .collect();

    let weights: Vec<_> = all
        .iter()
        .map(|(_, energy, _)| *energy)
        .enumerate()
        .collect();
    // The energy balance keeps the net import at or below the sum of the weights.
    let net_import = WattHours(lines.values().map(|line| -line.net.0).sum());
    let parts = all
        .into_iter()
        .zip(share(net_import.positive_part(), &weights));
    parts
        .map(|((point, energy, price), (_, imported))| GridPurchase {
            point,
            energy,
            imported,
            price,
        })
        .collect()
}
