//! How a market's volume is spread over its participants, in ten-thousandths.

use serde::Serialize;
use std::collections::BTreeMap;
use wattle_formats::registration::ParticipantId;
use wattle_market::order::Side;
use wattle_market::units::WattHours;

/// Ten-thousandths of the whole.
const BASIS_POINTS: i128 = 10_000;

/// The market shares of a traded volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Concentration {
    /// Watt-hours sold, which is what was bought.
    pub volume: i128,
    /// Sellers.
    pub sellers: BTreeMap<ParticipantId, Share>,
    /// Buyers.
    pub buyers: BTreeMap<ParticipantId, Share>,
    /// The sellers' Herfindahl-Hirschman index: the sum of their squared shares, where 10,000 is a
    /// monopoly. It is rounded down once, at the end.
    pub sellers_hhi: i128,
    /// The same index for the buyers.
    pub buyers_hhi: i128,
}

/// One participant's part.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Share {
    /// Watt-hours.
    pub quantity: i128,
    /// Of 10,000, rounded down.
    pub basis_points: i128,
}

impl Concentration {
    /// Counts a trade's leg.
    pub(super) fn count(&mut self, participant: ParticipantId, side: Side, quantity: WattHours) {
        let side = match side {
            Side::Sell => &mut self.sellers,
            Side::Buy => &mut self.buyers,
        };
        if quantity.0 > 0 {
            side.entry(participant).or_default().quantity += i128::from(quantity.0);
        }
    }

    /// Computes the shares and indices.
    pub(super) fn finish(&mut self) {
        self.volume = self.sellers.values().map(|share| share.quantity).sum();
        self.sellers_hhi = index(&mut self.sellers);
        self.buyers_hhi = index(&mut self.buyers);
    }
}

fn index(side: &mut BTreeMap<ParticipantId, Share>) -> i128 {
    let whole: i128 = side.values().map(|share| share.quantity).sum();
    if whole == 0 {
        return 0;
    }
    let mut squares = 0;
    for share in side.values_mut() {
        share.basis_points = share.quantity * BASIS_POINTS / whole;
        squares += share.quantity * share.quantity;
    }
    squares * BASIS_POINTS / (whole * whole)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(quantities: &[i64]) -> Concentration {
        let mut concentration = Concentration::default();
        for (id, quantity) in (1..).zip(quantities) {
            concentration.count(ParticipantId(id), Side::Sell, WattHours(*quantity));
        }
        concentration.count(
            ParticipantId(9),
            Side::Buy,
            WattHours(quantities.iter().sum()),
        );
        concentration.finish();
        concentration
    }

    #[test]
    fn hhi_is_10_000_for_a_monopoly_and_falls_with_more_equal_sellers() {
        assert_eq!(
            (of(&[7]).sellers_hhi, of(&[7]).buyers_hhi),
            (10_000, 10_000)
        );
        assert_eq!(of(&[5, 5]).sellers_hhi, 5_000);
        assert_eq!(of(&[5, 5, 5]).sellers_hhi, 3_333);
        assert_eq!(of(&[]).sellers_hhi, 0);
    }

    #[test]
    fn market_shares_round_down_but_the_hhi_is_rounded_only_once() {
        let three = of(&[1, 1, 1]);
        let shares = three.sellers.values().map(|share| share.basis_points);
        assert_eq!(shares.collect::<Vec<_>>(), [3_333; 3]);
        // 0.6² + 0.3² + 0.1² = 0.46.
        assert_eq!(of(&[60, 30, 10]).sellers_hhi, 4_600);
        let great = of(&[1 << 50, 1]);
        assert_eq!(great.volume, (1 << 50) + 1);
        assert_eq!(great.sellers_hhi, 9_999);
    }
}
