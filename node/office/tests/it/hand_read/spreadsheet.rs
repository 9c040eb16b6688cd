//! A random hand-read park, and the bills that a clerk would calculate from its registers.
//!
//! Times are intervals since 1 September.

use std::ops::Range;

use super::super::bills::Random;

pub(super) const DAY: usize = 96;
pub(super) const MONTHS: [&str; 3] = ["2026-09", "2026-10", "2026-11"];
pub(super) const MONTH_STARTS: [usize; 4] = [0, 30 * DAY, 61 * DAY, 91 * DAY];
const END: usize = 120 * DAY;
const FEED_IN: f64 = 0.4155;

pub(super) const MAIN: usize = 0;
pub(super) const MAIN_EXPORT: usize = 1;
pub(super) const MILL: usize = 2;
pub(super) const CAFE: usize = 3;
pub(super) const SHOP: usize = 4;
pub(super) const IMPORT: usize = 5;
pub(super) const EXPORT: usize = 6;
pub(super) const SOLAR: usize = 7;

pub(super) struct Meter {
    pub(super) ratio: i64,
    pub(super) has_bands: bool,
    /// When each month's round reads it.
    pub(super) rounds: [usize; 3],
    /// The register's advance in each interval, in watt-hours.
    curve: Vec<i64>,
}

impl Meter {
    /// The advances of the sharp, peak, flat and valley registers.
    pub(super) fn advances(&self, period: Range<usize>) -> [i64; 4] {
        let mut bands = [0; 4];
        for at in period {
            let band = match at % DAY / 4 {
                11 if at < MONTH_STARTS[1] => 0,
                8..18 => 1,
                18.. => 2,
                _ => 3,
            };
            bands[band] += self.curve[at];
        }
        bands
    }
}

/// What happens in a park.
#[derive(Debug)]
pub(super) struct Story {
    pub(super) day: usize,
    pub(super) has_bands: bool,
    pub(super) shares_losses: bool,
    pub(super) move_out: usize,
    pub(super) move_in: usize,
    /// This meter is replaced, and its September reading is corrected after the close.
    pub(super) troubled: usize,
    pub(super) replacement: usize,
    /// The error of that reading, in watt-hours of the register.
    pub(super) misreading: i64,
    pub(super) correction_delay: usize,
}

pub(super) struct Park {
    pub(super) story: Story,
    pub(super) meters: Vec<Meter>,
}

impl Park {
    pub(super) fn random(seed: u64) -> Park {
        let mut random = Random(seed);
        let mut between = |low, high| random.between(low, high) as usize;
        let shares_losses = seed.is_multiple_of(3);
        let move_out = between(10, 70) * DAY;
        let troubled = [MILL, CAFE, IMPORT, EXPORT][between(0, 3)];
        // A correction never debits a neighbor, so it must lower the shares.
        let is_too_high = if shares_losses {
            troubled == EXPORT
        } else {
            between(0, 1) == 0
        };
        let story = Story {
            day: between(1, 28),
            has_bands: seed.is_multiple_of(2),
            shares_losses,
            move_out,
            move_in: move_out + between(0, 1) * between(1, 15) * DAY,
            troubled,
            replacement: between(15, 70) * DAY + 56,
            misreading: if is_too_high { 700 } else { -700 },
            correction_delay: between(4, 25) * DAY,
        };

        let rounds = [0, 1, 2].map(|month| {
            let start = MONTH_STARTS[month + usize::from(story.day < 15)];
            start + (story.day - 1 + between(0, 10)) * DAY - 5 * DAY + 36
        });
        let activity = Vec::from_iter((0..END / DAY).map(|_| between(7, 12) as i64));
        let meters = (MAIN..=SOLAR).map(|index| {
            // A day of a large meter would outweigh the losses, or its sub-meter's sharp hours.
            let is_punctual =
                shares_losses && index != SHOP || story.has_bands && matches!(index, MILL | CAFE);
            let ratio = if matches!(index, CAFE | SHOP) { 1 } else { 10 };
            Meter {
                ratio,
                has_bands: story.has_bands && (MILL..=IMPORT).contains(&index),
                rounds: rounds.map(|it| it + between(0, 3) * DAY * usize::from(!is_punctual)),
                curve: (0..END)
                    .map(|at| energy(index, at, &story) * activity[at / DAY] / ratio)
                    .collect(),
            }
        });
        Park {
            meters: meters.collect(),
            story,
        }
    }

    pub(super) fn prices(&self, month: usize) -> [f64; 4] {
        let bands = if self.story.has_bands {
            [1.4, 1.1, 0.7, 0.3]
        } else {
            [0.8; 4]
        };
        bands.map(|it| it - 0.03 * month as f64)
    }

    /// A tenant's kWh on a month's bill, by band. A leaver's last bill ends with its final reading.
    fn kwh(&self, meter: usize, month: usize, stay: Range<usize>) -> [f64; 4] {
        let meter = &self.meters[meter];
        let closing = |month: usize| match MONTH_STARTS[month + 1] {
            end if stay.end <= end => stay.end,
            end if stay.start >= end => stay.start,
            _ => meter.rounds[month].clamp(stay.start, stay.end),
        };
        let opening = month.checked_sub(1).map_or(stay.start, closing);
        meter
            .advances(opening..closing(month))
            .map(|it| (it * meter.ratio) as f64 / 1e3)
    }

    /// Each tenant's bill for a month, in CNY.
    pub(super) fn bills(&self, month: usize) -> [(&'static str, f64); 5] {
        let whole = |meter| self.kwh(meter, month, 0..END);
        let total = |meter| whole(meter).iter().sum::<f64>();
        let rows = [
            (
                "mill",
                [0, 1, 2, 3].map(|band| whole(MILL)[band] - whole(CAFE)[band]),
                0.0,
            ),
            ("cafe", whole(CAFE), 0.0),
            ("shop", self.kwh(SHOP, month, 0..self.story.move_out), 0.0),
            (
                "successor",
                self.kwh(SHOP, month, self.story.move_in..END),
                0.0,
            ),
            ("roof", whole(IMPORT), total(EXPORT)),
        ];

        let bought: f64 = rows.iter().flat_map(|it| it.1).sum();
        let losses = total(MAIN) - total(MAIN_EXPORT) - bought + total(EXPORT);
        let rate = (losses / bought * 1e4).floor() / 1e4 * f64::from(self.story.shares_losses);

        rows.map(|(name, bands, sold)| {
            let cost: f64 = bands
                .iter()
                .zip(self.prices(month))
                .map(|(kwh, price)| kwh * price)
                .sum();
            (name, cost * (1.0 + rate) - sold * FEED_IN)
        })
    }
}

/// A tenth of a meter's usual watt-hours in an interval.
fn energy(meter: usize, at: usize, story: &Story) -> i64 {
    let is_sunny = i64::from((9..15).contains(&(at % DAY / 4)));
    let of = |other| energy(other, at, story);
    match meter {
        MAIN => (of(MILL) + of(SHOP) + of(IMPORT)) * 105 / 100,
        MILL => 1_500 + 1_000 * is_sunny + of(CAFE),
        CAFE => 150,
        SHOP => 70 * i64::from(!(story.move_out..story.move_in).contains(&at)),
        IMPORT => 500 - 400 * is_sunny,
        SOLAR => 1_500 * is_sunny,
        _ => 1_000 * is_sunny,
    }
}
