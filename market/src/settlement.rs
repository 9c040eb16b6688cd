//! Settlement of one interval: steps 1 to 8 of rules.md, section 8, for all points of a park.

mod certificates;
mod energy;
mod estimates;
mod input;
pub mod invariants;
mod metered;
mod pool;
mod posting;
mod solar_rules;
pub mod supply;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::limits;
use crate::point::PointId;
use crate::points::Points;
use crate::units::{Money, Price, WattHours};

pub use energy::GreenSplit;
pub use estimates::EstimateLimits;
pub use input::{
    ConnectionEnergy, ForwardPosition, MeteredEnergy, ParkTerms, PointInput, PointTerms,
};
pub use invariants::InvariantError;
pub use metered::valley_prices;
pub use pool::PoolRule;
pub use posting::{Account, Posting, PostingKind, differences};
pub use solar_rules::{OwnFeedIn, SolarRules};

/// Energy by tranche (step 2). Each is zero or more.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Tranches {
    /// Own generation above the contract. Receives f outside the pool.
    pub green: WattHours,
    /// Other surplus above the contract. Receives f0 outside the pool.
    pub other: WattHours,
    /// Bought forward but not used. Receives l outside the pool.
    pub long: WattHours,
    /// Net demand above the contract. Pays r outside the pool.
    pub need: WattHours,
    /// Sold forward but not delivered. Pays h outside the pool.
    pub short: WattHours,
}

/// The settlement result for one metering point.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct PointSettlement {
    /// Step 1, N: net energy, positive for a net export.
    pub net: WattHours,
    /// Step 1, L: load, metered directly or derived from the connection meter.
    pub load: WattHours,
    /// Step 1, s: net export, or zero.
    pub surplus: WattHours,
    /// Step 1, n: net demand as a positive number, or zero.
    pub need: WattHours,
    /// Step 1: allocation of the point's own generation.
    pub green: GreenSplit,
    /// Step 2, K = S − B.
    pub contracted: WattHours,
    /// Step 2, Δ = N − K.
    pub delta: WattHours,
    /// Step 2, P: the part of Δ backed by metered energy.
    pub physical: WattHours,
    /// Step 2, V = Δ − P.
    pub deviation: WattHours,
    /// Step 2: Δ by tranche.
    pub tranches: Tranches,
    /// Step 3: energy matched in the pool, by tranche.
    pub pool: Tranches,
    /// Step 4: energy left to the grid and balancing, by tranche.
    pub unmatched: Tranches,
    /// Step 5: net demand supplied within the park, by contract or pool.
    pub received: WattHours,
    /// Step 5: the wheeling charge, w × (n − unmatched need).
    pub wheeling: Money,
    /// Step 8, fi: net demand bought forward.
    pub forward_intake: WattHours,
    /// Step 8, pi = received − fi.
    pub pool_intake: WattHours,
    /// Step 8: whether all step 1 inputs were actual readings. If not, the point neither sends nor
    /// receives certificates in this settlement, and the next four fields are zero.
    pub actual: bool,
    /// Step 8, d: green surplus that stayed within the park.
    pub delivered_green: WattHours,
    /// Step 8: certificates transferred with delivered energy.
    pub sent: WattHours,
    /// Step 8, g − sent: certificates of green surplus that stay with the producer.
    pub kept: WattHours,
    /// Step 8: certificates retired against the point's net demand.
    pub cancelled: WattHours,
    /// The sum of the point's postings in this settlement.
    pub credit: Money,
    /// The grid-only baseline for the same readings: fᵢ·g + f0·(s−g) − r·n.
    pub grid_alone: Money,
}

impl PointSettlement {
    /// The energy on which wheeling is charged. Under [`PoolRule::Metered`] it exceeds `received`
    /// by what a seller failed to deliver.
    pub fn wheeled(&self) -> WattHours {
        WattHours(self.need.0.saturating_sub(self.unmatched.need.0))
    }

    /// The feed-in price that its grid-only baseline implies, which is the plant's own if it has
    /// one. `None` without a solar surplus.
    pub fn feed_in(&self, retail: Price, export: Price) -> Option<Price> {
        let green = i128::from(self.green.surplus.0);
        let other = (i128::from(self.surplus.0) - green) * i128::from(export.0);
        let cost = i128::from(self.need.0) * i128::from(retail.0);
        let revenue = i128::from(self.grid_alone.0)
            .saturating_sub(other)
            .saturating_add(cost);
        revenue.checked_div(green)?.try_into().ok().map(Price)
    }

    /// The park's prices with the feed-in price that this settlement applied.
    pub fn terms(&self, retail: Price, park: &ParkTerms) -> ParkTerms {
        ParkTerms {
            feed_in: park.feed_in_of(self.feed_in(retail, park.export)),
            ..*park
        }
    }

    /// The generation that this settlement certifies: all of it, or none if any input of step 1 was
    /// estimated.
    pub fn certified(&self) -> GreenSplit {
        if self.actual {
            self.green
        } else {
            GreenSplit::default()
        }
    }
}

/// Certificates transferred with a producer's energy and cancelled against a consumer's demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct CertificateTransfer {
    /// The producing point.
    pub from: PointId,
    /// The consuming point.
    pub to: PointId,
    /// The transferred quantity, which is positive.
    pub quantity: WattHours,
}

/// Sums over the park.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct ParkTotals {
    /// `in` of step 5: received within the park.
    pub received: WattHours,
    /// `out` of step 5: delivered within the park.
    pub delivered: WattHours,
    /// DL of step 5: long imbalance left unmatched by the pool.
    pub long: WattHours,
    /// DS of step 5: short imbalance left unmatched by the pool.
    pub short: WattHours,
    /// T of step 8: certificates sent, which equals those cancelled against net demand.
    pub certificates: WattHours,
    /// h: the price of a shortfall, max(f, all r).
    pub shortfall_price: Price,
    /// l: the price of an excess, min(f0, all r).
    pub excess_price: Price,
}

/// The settlement of one interval in one run.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Settlement {
    /// The surplus pool's clearing price, or `None` if nothing traded.
    pub pool_price: Option<Price>,
    /// The energy traded in the pool.
    pub pool_volume: WattHours,
    /// The result for each point.
    pub points: Points<PointSettlement>,
    /// The journal: by kind, within a kind the points in order, then the park's accounts.
    pub postings: Vec<Posting>,
    /// The certificates that moved, sorted by sender and receiver, each pair once.
    pub transfers: Vec<CertificateTransfer>,
    /// Sums over the park.
    pub totals: ParkTotals,
}

/// Why an interval cannot be settled as it stands.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum SettlementError {
    /// There are more points than the overflow analysis covers.
    #[error(
        "{count} points are more than the {} that one park may have; split the park",
        limits::POINTS_MAX
    )]
    TooManyPoints {
        /// How many.
        count: usize,
    },
    /// A price of the park lies beyond its bounds.
    #[error("the park's {term} price of {price} is out of range; correct the park's terms")]
    ParkPriceOutOfRange {
        /// Which of its prices.
        term: &'static str,
        /// The price.
        price: Price,
    },
    /// f0 > f.
    #[error("the export price of {export} is above the feed-in price of {feed_in}; lower it")]
    ExportAboveFeedIn {
        /// f0.
        export: Price,
        /// f.
        feed_in: Price,
    },
    /// A price of a point lies beyond its bounds.
    #[error("the {term} price of {price} at {point} is out of range; correct the point's terms")]
    PointPriceOutOfRange {
        /// The point.
        point: PointId,
        /// Which of its prices.
        term: &'static str,
        /// The price.
        price: Price,
    },
    /// An energy is negative or beyond its bound.
    #[error("{energy} of {register} at {point} is out of range; correct the reading or position")]
    EnergyOutOfRange {
        /// The point.
        point: PointId,
        /// The name of the quantity.
        register: &'static str,
        /// Its value.
        energy: WattHours,
    },
    /// ΣK ≠ 0.
    #[error("forward sales exceed purchases by {excess}; every trade needs both its legs")]
    ForwardEnergyUnbalanced {
        /// Σ sold − Σ bought.
        excess: WattHours,
    },
    /// ΣT ≠ 0.
    #[error(
        "the cash of forward trades sums to {excess_ncny} nCNY and not to zero; \
         every trade needs both its legs"
    )]
    ForwardCashUnbalanced {
        /// ΣT in nano-yuan.
        excess_ncny: i128,
    },
    /// An amount does not fit its account.
    #[error(
        "an amount for {account:?} does not fit 64 bits; check prices and energies of the interval"
    )]
    AmountOutOfRange {
        /// The account whose amount overflows.
        account: Account,
    },
    /// The result violates an invariant, which indicates a bug in the code or the rules.
    #[error("the settlement breaks an invariant and must be held for the registrar")]
    Invariant(#[from] InvariantError),
}

/// Settles one interval by steps 1 to 8 of rules.md, section 8, and checks the result against every
/// invariant that applies to a single run.
///
/// # Errors
/// If an input is out of range, forward trades do not balance, or an invariant is violated.
pub fn settle(
    rule: PoolRule,
    park: &ParkTerms,
    points: &Points<PointInput>,
) -> Result<Settlement, SettlementError> {
    settle_limited(rule, park, points, &EstimateLimits::default())
}

fn settle_limited(
    rule: PoolRule,
    park: &ParkTerms,
    points: &Points<PointInput>,
    limits: &EstimateLimits,
) -> Result<Settlement, SettlementError> {
    input::check(park, points)?;
    let mut settlement = pool::run(rule, park, points, limits);
    posting::post(rule, park, points, limits, &mut settlement)?;
    if rule.is_metered() {
        metered::remove_unmetered(&mut settlement);
    }
    certificates::assign(rule, points, &limits.solar, &mut settlement);
    invariants::check(rule, &limits.solar, park, points, &settlement)?;
    Ok(settlement)
}
