//! The energy indicators of a zero-carbon park (发改环资〔2025〕910号, annexes 3 and 4).

use std::ops::AddAssign;

use serde::Serialize;
use tr::tr;
use wattle_words::shown;

/// Grams of coal equivalent per 10 kWh.
pub const COAL_EQUIVALENT: i128 = 2_856;
/// From an annual energy use in tce: the limit in tenths of a tonne of CO2 per tce.
pub const LIMITS: [(i128, i128); 2] = [(1_000_000, 3), (200_000, 2)];
/// The least share of clean energy.
pub const CLEAN_PERCENT_MIN: i128 = 90;
/// The factor of all power that is neither direct nor certified, in mg/kWh.
pub const FOSSIL_FACTOR: i128 = 832_500;

/// How far a year's electricity is from the indicators of a zero-carbon park. Energy is in Wh.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ZeroCarbonGap {
    /// The consumption, which is the sum of the next three.
    pub used_wh: i128,
    /// The park's own solar energy that it used.
    pub own_wh: i128,
    /// The green power that is declared as bought, up to what the own supply leaves.
    pub bought_wh: i128,
    /// The rest.
    pub remainder_wh: i128,
    /// What is declared beyond the consumption, and does not count.
    pub excess_wh: i128,
    /// The clean share, in basis points.
    pub clean_bp: i128,
    /// The CO₂ per energy, in ten-thousandths of a tonne per tce.
    pub carbon_per_energy: i128,
    /// The further green energy that the required clean share needs.
    pub missing_wh: i128,
}

impl ZeroCarbonGap {
    /// From the consumption, its own green part, and the purchases that count, by kind. `None`
    /// without any consumption.
    pub fn new(used_wh: i128, own_wh: i128, purchases: [i128; 2]) -> Option<ZeroCarbonGap> {
        let own_wh = own_wh.min(used_wh).max(0);
        let [trade, certificates] = purchases;
        let terms = Terms::new(used_wh, own_wh, [0, 0, trade, certificates]);
        let [carbon_per_energy, _] = terms.ratios();
        let bought_wh = (trade + certificates).min(used_wh - own_wh);

        let mut gap = ZeroCarbonGap {
            used_wh,
            own_wh,
            bought_wh,
            remainder_wh: used_wh - own_wh - bought_wh,
            excess_wh: trade + certificates - bought_wh,
            clean_bp: (10_000 * (own_wh + bought_wh)).checked_div(used_wh)?,
            carbon_per_energy: carbon_per_energy?,
            missing_wh: 0,
        };
        gap.missing_wh = gap.missing_for(CLEAN_PERCENT_MIN * 100);
        Some(gap)
    }

    /// The further green energy that a clean share in basis points needs.
    pub fn missing_for(&self, goal_bp: i128) -> i128 {
        let needed = (self.used_wh * goal_bp + 9_999) / 10_000;
        (needed - self.own_wh - self.bought_wh).max(0)
    }

    /// The three parts of the consumption, each with its name.
    pub fn parts(&self) -> [(String, i128); 3] {
        [
            (tr!("Own solar"), self.own_wh),
            (tr!("Bought green, declared"), self.bought_wh),
            (tr!("Other grid power"), self.remainder_wh),
        ]
    }

    /// Says why the required clean share is not enough for the limit on CO₂.
    pub fn core_limit_text() -> String {
        let [_, (_, tenths)] = LIMITS;
        let fossil_bp = tenths * COAL_EQUIVALENT * 100_000 / FOSSIL_FACTOR;
        tr!(
            "A clean share of {0}% is only a guiding indicator. The core limit of 0.2 t of CO₂ per \
             tce needs more than that: about {1}%, even without fuels and heat.",
            CLEAN_PERCENT_MIN,
            shown::decimal(10_000 - fossil_bp, 100, 1)
        )
    }
}

/// The numerators and the denominator, in grams of CO2 and of coal equivalent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Terms {
    /// The emissions.
    pub co2_g: i128,
    /// The clean energy.
    pub clean_gce: i128,
    /// All energy.
    pub energy_gce: i128,
}

impl Terms {
    /// From the consumption and its directly supplied green part in Wh, and the declared other
    /// energy, other emissions, traded green power and certificates.
    pub fn new(
        consumed: i128,
        direct: i128,
        [energy, emissions, trade, certificates]: [i128; 4],
    ) -> Terms {
        let clean = (direct + trade + certificates).min(consumed);
        Terms {
            co2_g: (consumed - clean) * FOSSIL_FACTOR / 1_000_000 + emissions,
            clean_gce: clean * COAL_EQUIVALENT / 10_000,
            energy_gce: consumed * COAL_EQUIVALENT / 10_000 + energy,
        }
    }

    /// The three terms, in the order of the fields.
    pub fn values(self) -> [i128; 3] {
        [self.co2_g, self.clean_gce, self.energy_gce]
    }

    /// The CO2 per energy and the clean share, in ten-thousandths.
    pub fn ratios(self) -> [Option<i128>; 2] {
        [self.co2_g, self.clean_gce].map(|part| shown::share(part, self.energy_gce))
    }
}

impl AddAssign for Terms {
    fn add_assign(&mut self, other: Terms) {
        self.co2_g += other.co2_g;
        self.clean_gce += other.clean_gce;
        self.energy_gce += other.energy_gce;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MWH: i128 = 1_000_000;

    #[test]
    fn purchases_close_the_gap_up_to_the_uncovered_use() {
        let gap = |bought| ZeroCarbonGap::new(118 * MWH, 47_200_000, [0, bought * MWH]).unwrap();
        let shown = |it: ZeroCarbonGap| (it.clean_bp, it.missing_wh, it.remainder_wh, it.excess_wh);

        assert_eq!(shown(gap(0)), (4_000, 59 * MWH, 70_800_000, 0));
        assert_eq!(shown(gap(19)), (5_610, 40 * MWH, 51_800_000, 0));
        assert_eq!(shown(gap(59)), (9_000, 0, 11_800_000, 0));
        assert_eq!(shown(gap(80)), (10_000, 0, 0, 9_200_000));
        assert_eq!(
            ZeroCarbonGap::new(30_000, 27_000, [0, 0]).unwrap().clean_bp,
            9_000
        );
        assert_eq!(ZeroCarbonGap::new(0, 0, [MWH, 0]), None);
    }

    #[test]
    fn the_core_limit_needs_more_than_the_guiding_share() {
        // 0.2 t/tce × 0.2856 kgce/kWh ÷ 0.8325 kg/kWh leaves 6.86% of fossil power.
        assert!(ZeroCarbonGap::core_limit_text().contains("93.1%"));
        let at = |bought| ZeroCarbonGap::new(1_000 * MWH, 0, [bought * MWH, 0]).unwrap();
        assert!(at(931).carbon_per_energy > 2_000 && at(932).carbon_per_energy < 2_000);
    }
}
