//! The utility's tariff, and the bill that it prints.

use std::iter::once;
use std::ops::Range;

use super::{DAY, Truth, calendar, energy, level, peak_kw};

pub(crate) const KVA_PRICE: f64 = 26.3;

/// The quarter hours at which the price changes, starting from the valley at midnight.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PeakHours(&'static [usize]);

impl PeakHours {
    pub(crate) const DAY: PeakHours = PeakHours(&[32, 80]);
    /// The valley includes the hours from 09:00 to 16:00.
    pub(crate) const AROUND_MIDDAY: PeakHours = PeakHours(&[28, 36, 64, 92]);

    pub(crate) fn contains(self, at: usize) -> bool {
        self.0.partition_point(|it| *it <= at % DAY) % 2 == 1
    }

    /// The parts of a day, each with whether it is a peak.
    pub(crate) fn parts(self) -> impl Iterator<Item = (Range<usize>, bool)> {
        let starts = once(0).chain(self.0.iter().copied());
        let ends = self.0.iter().copied().chain([DAY]);
        starts
            .zip(ends)
            .map(move |(start, end)| (start..end, self.contains(start)))
    }

    /// The kWh of a curve in the peak and in the valley.
    pub(crate) fn divide(self, curve: &[(usize, f64)]) -> [f64; 2] {
        [true, false].map(|is_peak| {
            let band = curve.iter().filter(|it| self.contains(it.0) == is_peak);
            band.map(|it| it.1).sum()
        })
    }
}

/// A month's utility bill, in kWh and CNY.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Paper {
    /// The peak and the valley, with the added losses.
    pub(crate) energies: [f64; 2],
    pub(crate) prices: [f64; 2],
    pub(crate) added_losses: f64,
    pub(crate) peak_kw: f64,
    pub(crate) demand_price: f64,
    pub(crate) kva: f64,
    pub(crate) power_factor: f64,
    pub(crate) exported: f64,
}

impl Paper {
    pub(crate) fn imported(&self) -> f64 {
        self.energies.iter().sum()
    }

    pub(crate) fn energy_charge(&self) -> f64 {
        self.energies[0] * self.prices[0] + self.energies[1] * self.prices[1]
    }

    fn unadjusted(&self) -> f64 {
        self.energy_charge() + self.peak_kw * self.demand_price + self.kva * KVA_PRICE
    }

    pub(crate) fn adjustment(&self) -> f64 {
        self.unadjusted() * self.power_factor
    }

    pub(crate) fn charges(&self) -> f64 {
        self.unadjusted() + self.adjustment()
    }

    /// Scales the prices so that the energy costs `charge`.
    pub(crate) fn set_energy_charge(&mut self, charge: f64) {
        let factor = charge / self.energy_charge();
        self.prices = self.prices.map(|it| it * factor);
    }
}

impl Truth {
    pub(crate) fn paper(&self, month: usize) -> Paper {
        let import = self.import(calendar(month));
        let metered = self.hours.divide(&import);
        Paper {
            energies: metered.map(|it| it * (1.0 + self.added_losses)),
            prices: self.prices.map(|it| it * level(month)),
            added_losses: energy(&import) * self.added_losses,
            peak_kw: peak_kw(&import),
            demand_price: self.demand_price,
            kva: self.kva,
            power_factor: self.power_factor,
            exported: self.export(calendar(month)),
        }
    }

    /// What the utility charges for a curve's energy at a month's prices.
    pub(crate) fn energy_cost(&self, curve: &[(usize, f64)], month: usize) -> f64 {
        let [peak, valley] = self.hours.divide(curve);
        (peak * self.prices[0] + valley * self.prices[1]) * level(month)
    }

    pub(crate) fn average_price(&self, month: usize) -> f64 {
        let paper = self.paper(month);
        paper.charges() / paper.imported()
    }

    /// Each tenant's highest load, in kW.
    pub(crate) fn peaks(&self) -> Vec<f64> {
        let peak = |it: &super::Tenant| 4.0 * it.load.iter().copied().fold(0.0, f64::max);
        self.tenants.iter().map(peak).collect()
    }

    /// Divides a capacity among the tenants by those loads.
    pub(crate) fn capacities(&self, kva: f64) -> Vec<f64> {
        let peaks = self.peaks();
        let sum: f64 = peaks.iter().sum();
        peaks.iter().map(|it| (kva * it / sum).floor()).collect()
    }
}
