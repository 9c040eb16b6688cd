//! Solar plants with true output curves, under a sun that can run three hours behind the clock.

use std::f64::consts::PI;
use std::ops::Range;

use super::super::bills::Random;
use super::{DAY, MainMeter, Truth, calendar, energy, start_of};

/// What the utility pays for exports, which is also the default feed-in price.
pub(crate) const FEED_IN: f64 = 0.4155;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    Landlord,
    Investor,
    /// The last tenant, behind a two-way meter.
    Tenant,
}

pub(crate) struct Plant {
    pub(crate) owner: Owner,
    pub(crate) kw: f64,
    pub(crate) has_interval_meter: bool,
    /// A round in which nobody went to its meters.
    pub(crate) missed_round: Option<usize>,
    /// The kWh of each interval since the month before the park's first.
    output: Vec<f64>,
}

impl Truth {
    /// Moves every round to the first of the month.
    pub(crate) fn read_on_the_first(&mut self) {
        self.reading_day = 1;
        self.rounds = (self.months.start..=self.months.end)
            .map(start_of)
            .collect();
        for tenant in &mut self.tenants {
            for (reading, round) in tenant.readings.iter_mut().zip(&self.rounds) {
                *reading = reading.and(Some(*round));
            }
        }
        if self.main == MainMeter::WithRound {
            self.main = MainMeter::OnTheFirst;
        }
    }

    /// Leaves the tenants a tenth of their load outside the day shift.
    pub(crate) fn work_by_day(&mut self) {
        for tenant in &mut self.tenants {
            let by_day = tenant.load.iter().copied().fold(0.0, f64::max);
            for (at, load) in tenant.load.iter_mut().enumerate() {
                let is_working = (32..68).contains(&(at % DAY));
                *load = (by_day * f64::from(is_working) * 700.0 + *load * 100.0).round() / 1e3;
            }
            tenant.profile = "day-shift";
        }
    }

    /// Adds plants that are together rated at `size` times the park's mean load.
    pub(crate) fn add_plants(&mut self, random: &mut Random, owners: &[(Owner, bool)], size: f64) {
        let month = calendar(self.months.start);
        let mean_kw = 4.0 * energy(&self.import(month.clone())) / month.len() as f64;
        let kw = (size * mean_kw / owners.len() as f64).ceil();
        let noon = random.between(45, 59);

        let mut clearness = 1.0;
        let span = self.origin..start_of(self.months.end + 1);
        let sun = Vec::from_iter(span.map(|at| {
            if at % DAY == 0 {
                clearness = random.between(15, 100) / 100.0;
            }
            let summer = (2.0 * PI * (at / DAY + 10) as f64 / 365.0).cos();
            let half_day = 24.0 + 4.0 * summer;
            let from_noon = ((at % DAY) as f64 + 0.5 - noon) / half_day;
            let height = (from_noon.clamp(-1.0, 1.0) * PI / 2.0).cos();
            height * clearness * (0.78 + 0.07 * summer)
        }));

        for &(owner, has_interval_meter) in owners {
            let output = sun
                .iter()
                .map(|it| (it * kw * 250.0).round() / 1e3)
                .collect();
            self.plants.push(Plant {
                owner,
                kw,
                has_interval_meter,
                missed_round: None,
                output,
            });
            if owner == Owner::Tenant {
                let tenant = self.tenants.last_mut().unwrap();
                tenant.has_interval_meter = has_interval_meter;
                tenant.has_bands &= !has_interval_meter;
            }
        }
    }

    pub(crate) fn generation(&self, plant: &Plant, at: usize) -> f64 {
        plant.output[at - self.origin]
    }

    /// When a hand-read plant was read in a round, unless it was missed.
    pub(crate) fn plant_reading(&self, plant: &Plant, round: usize) -> Option<usize> {
        let time = match plant.owner {
            Owner::Tenant => self.tenants.last().unwrap().readings[round],
            _ => Some(self.rounds[round]),
        };
        time.filter(|_| !plant.has_interval_meter && plant.missed_round != Some(round))
    }

    /// The plant behind a tenant's meter.
    pub(crate) fn plant_of(&self, tenant: usize) -> Option<&Plant> {
        let mut own = self
            .plants
            .iter()
            .filter(|_| tenant + 1 == self.tenants.len());
        own.find(|it| it.owner == Owner::Tenant)
    }

    /// What leaves a plant's point.
    pub(crate) fn surplus(&self, plant: &Plant, at: usize) -> f64 {
        let own_load =
            self.load(self.tenants.len() - 1, at) * f64::from(plant.owner == Owner::Tenant);
        (self.generation(plant, at) - own_load).max(0.0)
    }

    /// The kWh that leave the park.
    pub(crate) fn export(&self, period: Range<usize>) -> f64 {
        period.map(|at| (-self.exchange(at)).max(0.0)).sum()
    }
}
