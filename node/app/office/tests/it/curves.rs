//! Parks that are read on a reading day, with true load curves: shifts, seasons, the Spring
//! Festival and monthly tariffs. `Truth` uses no Wattle code, and `Clerk` enters what it would see.
//!
//! Times are intervals since 1 July 2026, and months are counted from that July.

mod clerk;
mod solar;
mod utility;

pub(crate) use clerk::{Clerk, Entered, Terms, interval};
pub(crate) use solar::{FEED_IN, Owner, Plant};
pub(crate) use utility::{KVA_PRICE, Paper, PeakHours};

use std::ops::Range;

use super::bills::Random;

pub(crate) const DAY: usize = 96;
pub(crate) const DEMAND_PRICE: f64 = 40.0;
pub(crate) const JULY: usize = 12;
const LENGTHS: [usize; 12] = [31, 31, 30, 31, 30, 31, 31, 28, 31, 30, 31, 30];
/// The utility's price level in each month, from July on.
const LEVELS: [f64; 12] = [
    1.19, 1.0, 0.98, 1.0, 1.02, 1.12, 1.15, 1.08, 1.04, 1.02, 0.97, 1.0,
];

/// When the main meter is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MainMeter {
    WithRound,
    OnTheFirst,
    Never,
}

pub(crate) struct Tenant {
    /// The kWh of each interval since the month before the park's first.
    load: Vec<f64>,
    pub(crate) profile: &'static str,
    pub(crate) has_bands: bool,
    pub(crate) has_interval_meter: bool,
    /// When the opening reading and each month's were taken. A missed one is `None`.
    pub(crate) readings: Vec<Option<usize>>,
}

pub(crate) struct Truth {
    pub(crate) months: Range<usize>,
    /// The first interval of the curves.
    origin: usize,
    pub(crate) reading_day: usize,
    pub(crate) main: MainMeter,
    /// When each round starts, from that of the opening readings on.
    pub(crate) rounds: Vec<usize>,
    pub(crate) tenants: Vec<Tenant>,
    pub(crate) plants: Vec<Plant>,
    pub(crate) has_export_meter: bool,
    /// A round in which nobody read the main meters.
    pub(crate) missed_main_round: Option<usize>,
    pub(crate) losses: f64,
    /// The utility's peak and valley prices at a level of 1.
    pub(crate) prices: [f64; 2],
    pub(crate) hours: PeakHours,
    pub(crate) demand_price: f64,
    /// The capacity that the utility charges for, or zero.
    pub(crate) kva: f64,
    /// The transformer losses that it adds, as a share of its meter's import.
    pub(crate) added_losses: f64,
    /// Its power factor adjustment, as a share of the other charges.
    pub(crate) power_factor: f64,
}

pub(crate) fn start_of(month: usize) -> usize {
    (0..month).map(|it| LENGTHS[it % 12] * DAY).sum()
}

pub(crate) fn calendar(month: usize) -> Range<usize> {
    start_of(month)..start_of(month + 1)
}

pub(crate) fn month_of(at: usize) -> usize {
    (0..).find(|month| at < start_of(month + 1)).unwrap()
}

pub(crate) fn level(month: usize) -> f64 {
    LEVELS[month % 12]
}

impl Truth {
    /// Three to five tenants, of whom one misses a reading in every second park. A round takes up
    /// to `round_days` more days than one.
    pub(crate) fn random(
        random: &mut Random,
        months: Range<usize>,
        main: MainMeter,
        round_days: u64,
    ) -> Truth {
        let mut between = |low, high| random.between(low, high) as usize;
        let reading_day = [5, 10, 15, 20, 25, 28][between(0, 5)];
        let closing_day =
            |month| start_of(month + usize::from(reading_day < 15)) + (reading_day - 1) * DAY;
        let mut rounds = vec![closing_day(months.start - 1)];
        rounds.extend(
            months
                .clone()
                .map(|it| closing_day(it) + between(0, 3) * DAY - DAY),
        );
        // A park whose round follows the month's start opens with readings of its first day.
        rounds[0] = rounds[0].min(start_of(months.start));

        let festival = start_of(7) + between(0, 8) * DAY - 4 * DAY;
        let festival = festival..festival + between(8, 17) * DAY;
        let heat = between(0, 55) as f64 / 100.0;
        let losses = between(10, 40) as f64 / 1_000.0;
        let count = between(3, 5);
        let missed = (
            between(0, 2 * count as u64 - 1),
            between(1, months.len() as u64 - 1),
        );

        let tenants = (0..count).map(|index| {
            let mut tenant = Tenant::random(random, &months, &festival, heat);
            let late = |(place, round): (usize, &usize)| {
                let delay = random.between(0, round_days) as usize * DAY * usize::from(place > 0);
                ((index, place) != missed).then_some(round + delay)
            };
            tenant.readings = rounds.iter().enumerate().map(late).collect();
            tenant
        });
        Truth {
            tenants: tenants.collect(),
            origin: start_of(months.start - 1),
            months,
            reading_day,
            main,
            rounds,
            plants: Vec::new(),
            has_export_meter: false,
            missed_main_round: None,
            losses,
            prices: [1.00, 0.40],
            hours: PeakHours::DAY,
            demand_price: DEMAND_PRICE,
            kva: 0.0,
            added_losses: 0.0,
            power_factor: 0.0,
        }
    }

    pub(crate) fn load(&self, tenant: usize, at: usize) -> f64 {
        self.tenants[tenant].load[at - self.origin]
    }

    /// What a tenant's meter counts.
    pub(crate) fn curve(&self, tenant: usize, period: Range<usize>) -> Vec<(usize, f64)> {
        let own = |at| {
            self.plant_of(tenant)
                .map_or(0.0, |it| self.generation(it, at))
        };
        Vec::from_iter(period.map(|at| (at, (self.load(tenant, at) - own(at)).max(0.0))))
    }

    /// The import less the export.
    fn exchange(&self, at: usize) -> f64 {
        let used: f64 = (0..self.tenants.len()).map(|it| self.load(it, at)).sum();
        let generated: f64 = self.plants.iter().map(|it| self.generation(it, at)).sum();
        used * (1.0 + self.losses) - generated
    }

    /// What the main meter counts.
    pub(crate) fn import(&self, period: Range<usize>) -> Vec<(usize, f64)> {
        Vec::from_iter(period.map(|at| (at, self.exchange(at).max(0.0))))
    }

    /// The days on a tenant's bill. Without a reading, they end with the month.
    pub(crate) fn period(&self, tenant: usize, month: usize) -> Range<usize> {
        let own = &self.tenants[tenant];
        if own.has_interval_meter {
            return calendar(month);
        }
        let place = month - self.months.start;
        let start = own.readings[place].unwrap_or(start_of(month));
        start..own.readings[place + 1].unwrap_or(start_of(month + 1))
    }
}

impl Tenant {
    fn random(
        random: &mut Random,
        months: &Range<usize>,
        festival: &Range<usize>,
        heat: f64,
    ) -> Tenant {
        let shifts = [
            ("flat", 0, 96),
            ("day-shift", 32, 40),
            ("night-shift", 88, 32),
        ];
        let (profile, start, length) = shifts[random.between(0, 2) as usize];
        let start = start + random.between(0, 8) as usize;
        let working_days = random.between(5, 7) as usize;
        let size = random.between(2, 30);
        let base = random.between(5, 40) / 100.0;
        let closes_for_festival = random.between(0, 3) > 0.0;

        let mut activity = 1.0;
        let span = start_of(months.start - 1)..start_of(months.end + 1);
        let load = span.map(|at| {
            if at % DAY == 0 {
                let from_summer = ((at / DAY + 155) % 365) as f64 - 182.0;
                let season = 1.0 + heat * (-(from_summer / 32.0).powi(2)).exp();
                let is_closed = closes_for_festival && festival.contains(&at);
                activity =
                    season * random.between(85, 115) / 100.0 * if is_closed { 0.05 } else { 1.0 };
            }
            let is_working = (at + DAY - start) % DAY < length && at / DAY % 7 < working_days;
            let share = base + (1.0 - base) * activity * f64::from(is_working);
            (size * share * random.between(900, 1_100)).round() / 1e3
        });
        Tenant {
            load: load.collect(),
            profile,
            has_bands: random.between(0, 1) == 0.0,
            has_interval_meter: false,
            readings: Vec::new(),
        }
    }
}

pub(crate) fn energy(curve: &[(usize, f64)]) -> f64 {
    curve.iter().map(|it| it.1).sum()
}

pub(crate) fn peak_kw(curve: &[(usize, f64)]) -> f64 {
    4.0 * curve.iter().map(|it| it.1).fold(0.0, f64::max)
}
