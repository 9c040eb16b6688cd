//! The energy indicators of a zero-carbon park (发改环资〔2025〕910号, annexes 3 and 4).

use std::ops::AddAssign;

use serde::Serialize;
use wattle_words::shown;

/// Grams of coal equivalent per 10 kWh.
pub const COAL_EQUIVALENT: i128 = 2_856;
/// From an annual energy use in tce: the limit in tenths of a tonne of CO2 per tce.
pub const LIMITS: [(i128, i128); 2] = [(1_000_000, 3), (200_000, 2)];
/// The least share of clean energy.
pub const CLEAN_PERCENT_MIN: i128 = 90;
/// The factor of all power that is neither direct nor certified, in mg/kWh.
pub const FOSSIL_FACTOR: i128 = 832_500;

/// The numerators and the denominator, in grams of CO2 and of coal equivalent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
