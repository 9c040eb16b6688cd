//! Pay-as-produced solar contracts, which are served before forward trades and the pool.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_ordered::Map;

use super::{
    Account, CertificateTransfer, EstimateLimits, ParkTerms, PointInput, PointSettlement, PoolRule,
    Posting, PostingKind, Settlement, SettlementError, SolarRules, differences, energy, input,
    posting, settle_limited,
};
use crate::point::PointId;
use crate::points::Points;
use crate::resale::WHOLE_BP;
use crate::share::proportion;
use crate::units::{Money, Price, WattHours};

/// The contract price. It is clamped between feed-in and the buyer's tariff less wheeling.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SupplyPrice {
    /// A fixed price.
    Fixed(Price),
    /// A share of the buyer's retail price, in basis points.
    TariffShare(u32),
}

impl SupplyPrice {
    /// The price of a delivery: at least `feed_in`, and at most the buyer's `retail` price less
    /// `wheeling`. If no such price exists, the contract delivers nothing.
    pub fn bounded(self, retail: Price, feed_in: Price, wheeling: Price) -> Option<Price> {
        let agreed = match self {
            SupplyPrice::Fixed(price) => price.0,
            SupplyPrice::TariffShare(bp) => (retail.0 * i64::from(bp)).div_euclid(WHOLE_BP.into()),
        };
        let low = feed_in.0;
        let high = retail.0 - wheeling.0;
        (low <= high).then(|| Price(agreed.clamp(low, high)))
    }
}

/// How a plant's output is divided among its buyers.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sharing {
    /// By fixed keys. Unused shares stay with the seller.
    Static,
    /// In proportion to demand in each interval.
    ByUse,
}

/// A contract as it applies in one interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Supply {
    /// The contract's ID.
    pub contract: u64,
    /// The seller's point.
    pub plant: PointId,
    /// Each buyer's point and allocation key, and whether its share is active.
    pub buyers: Vec<(PointId, u32, bool)>,
    /// How output is divided.
    pub sharing: Sharing,
    /// The agreed price.
    pub price: SupplyPrice,
    /// An upper limit on the wheeling charge.
    pub wheeling: Option<Price>,
}

/// Energy delivered under a contract in one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SupplyDelivery {
    /// The contract's ID.
    pub contract: u64,
    /// The seller's point.
    pub plant: PointId,
    /// The buyer's point.
    pub buyer: PointId,
    /// The quantity, which is positive.
    pub energy: WattHours,
    /// The price after clamping.
    pub price: Price,
    /// The wheeling charge that the buyer pays.
    pub wheeling: Price,
}

impl SupplyDelivery {
    /// The energy sold and the cash received by one party. Both are negative for the buyer.
    pub fn sold_by(&self, point: PointId) -> (i128, i128) {
        let sign = i128::from(point == self.plant) - i128::from(point == self.buyer);
        let energy = sign * i128::from(self.energy.0);
        (energy, energy * i128::from(self.price.0))
    }
}

/// The part of a plant's surplus that its contracts cannot take, however much their buyers use.
pub fn uncontracted(surplus: WattHours, plant: PointId, contracts: &[Supply]) -> WattHours {
    let whole = i128::from(surplus.0);
    let taken = |contract: &Supply| {
        let keys = |only_active: bool| -> i128 {
            let buyers = contract
                .buyers
                .iter()
                .filter(|buyer| buyer.2 || !only_active);
            buyers.map(|buyer| i128::from(buyer.1)).sum()
        };
        match contract.sharing {
            Sharing::Static => whole * keys(true) / keys(false).max(1),
            Sharing::ByUse => whole,
        }
    };

    let own = contracts.iter().filter(|contract| contract.plant == plant);
    let left = whole - own.map(taken).sum::<i128>();
    WattHours(i64::try_from(left.max(0)).unwrap_or(surplus.0))
}

/// Computes the contracts' deliveries, serving them in the given order. Returns none if the inputs
/// are invalid.
pub fn deliveries(
    rule: PoolRule,
    solar: &SolarRules,
    park: &ParkTerms,
    points: &Points<PointInput>,
    contracts: &[Supply],
) -> Vec<SupplyDelivery> {
    let mut delivered = Vec::new();
    if contracts.is_empty() || input::check(park, points).is_err() {
        return delivered;
    }

    let mut needs = points.map(|input| {
        if rule.is_metered() {
            energy::measure(input).need
        } else {
            energy::measure(input).tranches.need
        }
    });
    for supply in contracts {
        let Some(plant) = points.get(&supply.plant) else {
            continue;
        };
        let output = energy::measure(plant).green.surplus;
        let wheeling = supply.wheeling.unwrap_or(park.wheeling).min(park.wheeling);
        let feed_in = solar.terms_of(supply.plant, park).feed_in;

        let price = |buyer: &PointId| {
            let retail = points.get(buyer)?.terms.retail;
            supply.price.bounded(retail, feed_in, wheeling)
        };
        let prices: Vec<_> = supply
            .buyers
            .iter()
            .map(|(buyer, _, is_active)| if *is_active { price(buyer) } else { None })
            .collect();

        let weights =
            supply
                .buyers
                .iter()
                .zip(&prices)
                .map(|((buyer, key, _), price)| match supply.sharing {
                    Sharing::Static => (*buyer, WattHours((*key).into())),
                    Sharing::ByUse => (*buyer, price.map_or(WattHours::ZERO, |_| needs[buyer])),
                });
        for ((buyer, share), price) in proportion(output, &weights.collect::<Vec<_>>())
            .into_iter()
            .zip(prices)
        {
            let Some((price, need)) = price.zip(needs.get_mut(&buyer)) else {
                continue;
            };
            let energy = share.min(*need);
            need.0 -= energy.0;
            if energy.0 > 0 {
                delivered.push(SupplyDelivery {
                    contract: supply.contract,
                    plant: supply.plant,
                    buyer,
                    energy,
                    price,
                    wheeling,
                });
            }
        }
    }

    delivered
}

/// Settles what remains after the deliveries, then adds them to the result as forward trades.
/// Estimated energy stays within `limits`.
///
/// # Errors
/// As [`super::settle`], or if a delivery exceeds a party's energy or has an invalid price.
pub fn settle_supplied(
    rule: PoolRule,
    park: &ParkTerms,
    points: &Points<PointInput>,
    deliveries: &[SupplyDelivery],
    limits: &EstimateLimits,
) -> Result<Settlement, SettlementError> {
    if deliveries.is_empty() {
        return settle_limited(rule, park, points, limits);
    }

    input::check(park, points)?;
    let mut rest = points.clone();
    for delivery in deliveries {
        subtract(&mut rest, delivery).ok_or(SettlementError::EnergyOutOfRange {
            point: delivery.buyer,
            register: "contract supply",
            energy: delivery.energy,
        })?;
    }
    let mut settled = settle_limited(rule, park, &rest, limits)?;

    let mut transfers: Map<_, _> = settled
        .transfers
        .iter()
        .map(|moved| ((moved.from, moved.to), moved.quantity.0))
        .collect();
    let overflow = || SettlementError::AmountOutOfRange {
        account: Account::Clearing,
    };
    for delivery in deliveries {
        let certified = add(&mut settled, delivery).ok_or_else(overflow)?;
        if certified > 0 {
            *transfers
                .entry((delivery.plant, delivery.buyer))
                .or_default() += certified;
        }
    }

    for (line, (point, input)) in settled.points.values_mut().zip(points.iter()) {
        let PointSettlement {
            net,
            load,
            surplus,
            need,
            green,
            ..
        } = energy::measure(input);
        *line = PointSettlement {
            net,
            load,
            surplus,
            need,
            green,
            ..*line
        };
        let terms = limits.solar.terms_of(*point, park);
        // The input bounds keep this far below 2^63.
        line.grid_alone = Money(posting::grid_alone(&terms, input.terms.retail, line) as i64);
    }

    settled.postings = differences(&[], &settled.postings).ok_or_else(overflow)?;
    settled.transfers = transfers
        .into_iter()
        .map(|((from, to), quantity)| CertificateTransfer {
            from,
            to,
            quantity: WattHours(quantity),
        })
        .collect();
    Ok(settled)
}

/// Removes a delivery from both parties' net energy without changing their load.
fn subtract(points: &mut Points<PointInput>, delivery: &SupplyDelivery) -> Option<()> {
    let output = energy::measure(points.get(&delivery.plant)?).green.surplus;
    let need = energy::measure(points.get(&delivery.buyer)?).need;
    let quantity = delivery.energy.0;
    if !(1..=output.min(need).0).contains(&quantity)
        || !input::is_grid_price(delivery.price)
        || !input::is_limit(delivery.wheeling)
    {
        return None;
    }
    let plant = &mut points.get_mut(&delivery.plant)?.energy;
    plant.generation.0 -= quantity;
    if let Some(connection) = &mut plant.connection {
        connection.export.0 -= quantity;
    }
    let buyer = &mut points.get_mut(&delivery.buyer)?.energy;
    buyer.discharge.0 += quantity;
    if let Some(connection) = &mut buyer.connection {
        connection.import.0 -= quantity;
    }
    Some(())
}

/// Adds a delivery to lines, totals and postings. Returns the certificates that move with it.
fn add(settled: &mut Settlement, delivery: &SupplyDelivery) -> Option<i64> {
    let lines = &mut settled.points;
    let quantity = delivery.energy.0;
    let cash = quantity * delivery.price.0;
    let wheeling = quantity * delivery.wheeling.0;
    let issued = quantity * i64::from(lines.get(&delivery.plant)?.actual);
    let certified = issued * i64::from(lines.get(&delivery.buyer)?.actual);

    let plant = lines.get_mut(&delivery.plant)?;
    plant.contracted.0 += quantity;
    plant.delivered_green.0 += issued;
    plant.sent.0 += certified;
    plant.kept.0 += issued - certified;
    plant.credit = plant.credit.checked_add(Money(cash))?;

    let buyer = lines.get_mut(&delivery.buyer)?;
    buyer.contracted.0 -= quantity;
    buyer.received.0 += quantity;
    buyer.forward_intake.0 += quantity;
    buyer.cancelled.0 += certified;
    buyer.wheeling.0 += wheeling;
    buyer.credit = buyer.credit.checked_sub(Money(cash + wheeling))?;

    settled.totals.received.0 += quantity;
    settled.totals.delivered.0 += quantity;
    settled.totals.certificates.0 += certified;
    let postings = [
        (Account::Point(delivery.plant), PostingKind::Forward, cash),
        (Account::Point(delivery.buyer), PostingKind::Forward, -cash),
        (
            Account::Point(delivery.buyer),
            PostingKind::Wheeling,
            -wheeling,
        ),
        (Account::Network, PostingKind::Wheeling, wheeling),
    ];
    settled
        .postings
        .extend(postings.map(|(account, kind, amount)| Posting {
            account,
            kind,
            amount: Money(amount),
        }));
    Some(certified)
}
