//! A random hand-read park with its meters, its utility's bills and its office's choices. Only the
//! regions' hours and the holidays come from Wattle.
//!
//! Days are counted from the first of the park's first month, and months from that month.

use std::ops::Range;

use jiff::civil::{Date, date};
use jiff::{Span, ToSpan as _};
use wattle_client::api::RegisteredTariff;
use wattle_defaults::province::{self, Province};
use wattle_formats::metering::FLAT_BAND;
use wattle_formats::registration::TariffId;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;
use wattle_reports::bands;

use super::super::bills::Random;
use super::super::office::at;

pub(super) const MONTHS: usize = 4;
pub(super) const REGIONS: u64 = 32;

pub(super) const MILL: usize = 0;
/// It is behind the mill's meter.
pub(super) const CAFE: usize = 1;
pub(super) const COLD_STORE: usize = 2;
/// It has one register, and a price of its own.
pub(super) const SHOP: usize = 3;
/// Its tenant may leave, and another may follow.
pub(super) const DINER: usize = 4;
pub(super) const LIGHTS: usize = 5;
/// The three meters of a tenant who has a roof.
pub(super) const IMPORT: usize = 6;
pub(super) const EXPORT: usize = 7;
pub(super) const SOLAR: usize = 8;
pub(super) const MAIN: usize = 9;

/// Sharp peak, peak, flat, valley and deep valley.
pub(super) type Bands<T> = [T; 5];

pub(super) struct Meter {
    pub(super) name: &'static str,
    pub(super) ratio: i64,
    pub(super) kva: f64,
    pub(super) has_bands: bool,
    /// The day on which each month's round reads it.
    pub(super) rounds: [i32; MONTHS],
}

/// What the office passes on in a month.
#[derive(Debug, Clone, Copy)]
pub(super) struct Choices {
    pub(super) prices: bool,
    pub(super) surcharge: f64,
    pub(super) remainder: bool,
    pub(super) basic: bool,
    pub(super) common_area: bool,
    pub(super) losses: bool,
    pub(super) power_factor: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Basic {
    None,
    Capacity,
    Demand,
}

/// The utility's terms in a month.
#[derive(Debug, Clone, Copy)]
pub(super) struct Terms {
    pub(super) prices: Bands<f64>,
    /// A charge per kWh that the bill prints apart from its bands.
    pub(super) levy: f64,
    pub(super) basic: Basic,
    pub(super) power_factor: f64,
}

/// How the office keeps its billing sheet.
#[derive(Debug)]
pub(super) struct Habits {
    /// Whether it is a workbook that gains a tab each month.
    pub(super) has_tabs: bool,
    /// The number of first months in which it charges the mill a fee.
    pub(super) fee_months: usize,
    /// Whether the fee's column then stays, with empty cells.
    pub(super) keeps_fee_column: bool,
    /// Whether it has the main meter's import. Its export is there whenever the park has a roof.
    pub(super) has_main_meter: bool,
    /// Whether it has a note of units above the table, and the utility's figures below its total.
    pub(super) has_footer: bool,
}

/// What happens in a park.
#[derive(Debug)]
pub(super) struct Story {
    pub(super) first: Date,
    pub(super) reading_day: i32,
    pub(super) has_cafe: bool,
    pub(super) has_roof: bool,
    /// Whether the office has set prices of its own, to which it can return.
    pub(super) has_own_prices: bool,
    /// The transformer losses that the utility adds, as a share of its meter's import.
    pub(super) added_losses: f64,
    pub(super) bands_include_losses: bool,
    /// The diner's tenant leaves at the start, and a successor moves in at the end.
    pub(super) vacancy: Option<Range<i32>>,
    /// The day on which the cold store's meter is replaced.
    pub(super) replacement: Option<i32>,
    /// Whether the cold store's first reading is too low, and is corrected after the close.
    pub(super) has_misreading: bool,
    /// Whether the third round misses the shop.
    pub(super) misses_shop: bool,
    pub(super) shop_prices: [f64; MONTHS],
    pub(super) terms: [Terms; MONTHS],
    pub(super) choices: [Choices; MONTHS],
}

pub(super) struct Truth {
    pub(super) province: &'static Province,
    pub(super) story: Story,
    pub(super) habits: Habits,
    pub(super) meters: Vec<Meter>,
    /// The band of each quarter-hour in each calendar month, on each kind of day.
    hours: Vec<[Vec<u8>; 4]>,
    calendars: Vec<Calendar>,
    activity: Vec<i64>,
}

/// The office's own prices.
pub(super) const OWN_PRICES: Bands<f64> = [1.11, 0.93, 0.66, 0.41, 0.31];
/// The curves start this many days before the park.
const LEAD: i32 = 31;
pub(super) const NEVER: i32 = 1_000;

impl Truth {
    /// Any run of 32 seeds has each region. The 96 from a multiple of that number bill each of its
    /// twelve months, and the 384 from such a multiple start it in each.
    pub(super) fn draw(seed: u64) -> Truth {
        let region = seed % REGIONS;
        let round = seed / REGIONS;
        let delay = (region + round * MONTHS as u64 + round / 3) % 12;
        let first = date(2026, 8, 1) + (delay as i64).months();
        let province = &province::all()[region as usize];
        let random = &mut Random(seed);

        let hours = hours(province, random);
        let activity = Vec::from_iter((0..200).map(|_| random.between(9, 11) as i64));
        let story = Story::draw(first, province, random);

        let mut truth = Truth {
            province,
            hours,
            calendars: province
                .table()
                .map(|table| table.calendars())
                .unwrap_or_default(),
            activity,
            habits: Habits::draw(&story, &mut Random(!seed)),
            story,
            meters: Vec::new(),
        };
        truth.meters = truth.draw_meters(random);
        truth
    }

    fn draw_meters(&self, random: &mut Random) -> Vec<Meter> {
        // A day of a large meter would outweigh the losses.
        let is_punctual = self.story.choices.iter().any(|it| it.losses);
        let rounds: [i32; MONTHS] = std::array::from_fn(|month| self.story.round(month));

        // The cold store's 160 kVA are also what its meter can carry.
        let all = [
            ("铸件厂", 60, 400.0, true),
            ("咖啡店", 1, 30.0, true),
            ("冷库公司", 40, 160.0, true),
            ("五金店", 1, 40.0, false),
            ("快餐店", 1, 50.0, true),
            ("路灯", 1, 10.0, false),
            ("包装厂", 10, 100.0, true),
            ("包装厂", 10, 100.0, false),
            ("包装厂", 10, 100.0, false),
            ("园区总表", 200, 0.0, false),
        ];
        let meters = all.into_iter().enumerate();
        Vec::from_iter(meters.map(|(index, (name, ratio, kva, has_bands))| {
            let is_late = !is_punctual && matches!(index, SHOP | DINER);
            let late = |day: i32| day + random.between(0, 2) as i32 * i32::from(is_late);
            Meter {
                name,
                ratio,
                kva,
                has_bands,
                rounds: rounds.map(late),
            }
        }))
    }

    /// The band of each quarter-hour of a workday in a calendar month from 1 to 12.
    pub(super) fn workday(&self, month: i8) -> &[u8] {
        &self.hours[month as usize - 1][0]
    }

    /// The advance of each register over some days, in hundredths of a kWh before the ratio.
    pub(super) fn advances(&self, meter: usize, days: Range<i32>) -> Bands<i64> {
        let mut advances = [0; 5];
        for day in days {
            // Nobody knows the prices of a band that ended before the park's first month.
            let month = self.story.date(day.max(0)).month() as usize;
            let midnight = at(&self.story.date(day).to_string());
            let kind = DayKind::among(midnight, 8 * 60, &self.calendars);

            let mut own = [0; 5];
            for (quarter, band) in self.hours[month - 1][kind as usize].iter().enumerate() {
                own[usize::from(*band)] += self.watt_hours(meter, day, quarter / 4);
            }
            for (sum, energy) in advances.iter_mut().zip(own) {
                *sum += energy / 10 / self.meters[meter].ratio;
            }
        }
        advances
    }

    /// A meter's kWh over some days.
    pub(super) fn kwh(&self, meter: usize, days: Range<i32>) -> Bands<f64> {
        let ratio = self.meters[meter].ratio;
        let advances = self.advances(meter, days);
        advances.map(|advance| (advance * ratio) as f64 / 100.0)
    }

    /// What a meter counts in a quarter-hour.
    fn watt_hours(&self, meter: usize, day: i32, hour: usize) -> i64 {
        let story = &self.story;
        let of = |other| self.watt_hours(other, day, hour);
        let within = |hours: Range<usize>| i64::from(hours.contains(&hour));
        let is_vacant = story.vacancy.as_ref().is_some_and(|it| it.contains(&day));
        let roof = i64::from(story.has_roof);

        let usual = match meter {
            MAIN => {
                let bought = [MILL, COLD_STORE, SHOP, DINER, LIGHTS, IMPORT].map(of);
                return (bought.iter().sum::<i64>() - of(EXPORT)) * 102 / 100;
            }
            MILL => 700 + 600 * within(8..18),
            CAFE => (40 + 40 * within(8..18)) * i64::from(story.has_cafe),
            COLD_STORE => 600,
            SHOP => 50 + 40 * within(9..19),
            DINER => (60 + 50 * within(10..21)) * i64::from(!is_vacant),
            LIGHTS => 20 + 20 * (1 - within(6..18)),
            IMPORT => (200 - 150 * within(9..15)) * roof,
            EXPORT => 200 * within(9..15) * roof,
            _ => 400 * within(9..15) * roof,
        };
        let behind = if meter == MILL { of(CAFE) } else { 0 };
        usual * self.activity[(day + LEAD) as usize] + behind
    }
}

impl Story {
    fn draw(first: Date, province: &Province, random: &mut Random) -> Story {
        let mut one_in = |count: u64| random.between(1, count) == 1.0;
        let [has_cafe, has_roof, has_move, has_successor, is_replaced] =
            [2, 3, 2, 2, 3].map(&mut one_in);
        let [has_misreading, misses_shop, has_added_losses, is_market] =
            [4, 4, 2, 3].map(&mut one_in);
        let has_own_prices = one_in(2) && province.table().is_none();
        let bands_include_losses = one_in(2);

        let mut story = Story {
            first,
            reading_day: [1, 1, 5, 10, 15, 20, 25, 28][random.between(0, 7) as usize],
            has_cafe,
            has_roof,
            has_own_prices,
            added_losses: 0.015 * f64::from(has_added_losses),
            bands_include_losses,
            vacancy: None,
            replacement: None,
            has_misreading,
            misses_shop,
            shop_prices: std::array::from_fn(|_| random.between(62, 66) / 100.0),
            terms: std::array::from_fn(|_| Terms::draw(is_market && !has_own_prices, random)),
            choices: std::array::from_fn(|_| Choices::draw(has_own_prices, random)),
        };

        // Both happen between the first two rounds.
        let earliest = (story.round(0) + 3).max(story.start(1) + 2);
        let latest = (story.round(1) - 1).min(story.start(2) - 1);
        let mut day = || random.between(earliest as u64, latest as u64) as i32;
        let [one, other, third] = [day(), day(), day()];
        let move_in = if has_successor { one.max(other) } else { NEVER };
        story.vacancy = has_move.then_some(one.min(other)..move_in);
        story.replacement = is_replaced.then_some(third);

        story.keep_shares_calculable();
        story
    }

    /// Nobody can divide a cost by energy that is only estimated, and a correction never debits a
    /// neighbor.
    fn keep_shares_calculable(&mut self) {
        if self.misses_shop {
            let last_stated = self.shop_prices[1];
            self.shop_prices[2..].fill(last_stated);
            for choices in &mut self.choices[2..] {
                choices.common_area = false;
                choices.losses = false;
                choices.power_factor = false;
            }
        }
        if self.has_misreading {
            self.choices[0].power_factor = false;
        }
    }

    pub(super) fn date(&self, day: i32) -> Date {
        self.first + Span::new().days(day)
    }

    /// The first day of a month.
    pub(super) fn start(&self, month: usize) -> i32 {
        (self.first + (month as i64).months() - self.first).get_days()
    }

    /// The day of the round that closes a month.
    pub(super) fn round(&self, month: usize) -> i32 {
        self.start(month + usize::from(self.reading_day < 15)) + self.reading_day - 1
    }

    /// The day on which the first sheet's previous readings were taken.
    pub(super) fn opening(&self) -> i32 {
        let before = (self.first - 1.month() - self.first).get_days();
        if self.reading_day < 15 {
            self.reading_day - 1
        } else {
            before + self.reading_day - 1
        }
    }

    /// Such as `2026-12`.
    pub(super) fn month(&self, month: usize) -> String {
        self.date(self.start(month)).strftime("%Y-%m").to_string()
    }
}

impl Habits {
    fn draw(story: &Story, random: &mut Random) -> Habits {
        let fee_months = random.between(0, MONTHS as u64 - 1) as usize;
        let mut one_in = |count: u64| random.between(1, count) == 1.0;

        Habits {
            has_tabs: one_in(2),
            fee_months,
            keeps_fee_column: one_in(2),
            // On the 28th, the utility's bill would be prorated, which no clerk calculates.
            has_main_meter: !one_in(3) || story.reading_day == 28,
            has_footer: one_in(2),
        }
    }

    /// The mill's fee in a month, in CNY.
    pub(super) fn fee(&self, month: usize) -> Option<f64> {
        (month < self.fee_months).then_some(36.5 + month as f64)
    }
}

impl Terms {
    /// A market buyer's valley can cost more than its flat hours.
    fn draw(is_market: bool, random: &mut Random) -> Terms {
        let shape = if is_market {
            [1.12, 1.08, 0.98, 1.0, 0.9]
        } else {
            [1.68, 1.41, 1.0, 0.62, 0.47]
        };
        let level = random.between(6_500, 6_800);

        Terms {
            prices: shape.map(|it| (it * level).round() / 1e4),
            levy: [0.0, 0.0, 0.0276][random.between(0, 2) as usize],
            basic: [Basic::None, Basic::Capacity, Basic::Demand][random.between(0, 2) as usize],
            power_factor: [0.0, -0.0075, 0.005][random.between(0, 2) as usize],
        }
    }
}

impl Choices {
    fn draw(has_own_prices: bool, random: &mut Random) -> Choices {
        let mut is_chosen = || random.between(0, 1) == 1.0;
        let prices = is_chosen() || !has_own_prices;

        Choices {
            prices,
            surcharge: 0.01 * f64::from(is_chosen() && prices),
            remainder: is_chosen() && prices,
            basic: is_chosen(),
            common_area: is_chosen(),
            losses: is_chosen(),
            power_factor: is_chosen(),
        }
    }
}

fn hours(province: &Province, random: &mut Random) -> Vec<[Vec<u8>; 4]> {
    if let Some(table) = province.table() {
        let tariff = RegisteredTariff {
            id: TariffId(1),
            from: DeliveryInterval(0),
            price: Price::ZERO,
            lowest: None,
            prices: None,
            by_calendar: Some(table.prices.clone()),
        };
        let windows = bands::windows(&tariff).unwrap();
        let band = |month: u8, kind: u8, quarter: u8| {
            let own = windows.iter().find(|window| {
                (window.months >> month) & u16::from(window.days >> kind) & 1 == 1
                    && (window.from_quarter..window.until_quarter).contains(&quarter)
            });
            own.map_or(FLAT_BAND, |it| it.band)
        };
        let day = |month, kind| Vec::from_iter((0..96).map(|quarter| band(month, kind, quarter)));
        return Vec::from_iter((0..12).map(|month| [0, 1, 2, 3].map(|kind| day(month, kind))));
    }

    let [usual, summer] = [false, true].map(|has_sharp| random_day(has_sharp, random));
    Vec::from_iter((1..=12).map(|month| {
        let own = match &province.hours {
            Some(hours) => hours.day(month),
            None if matches!(month, 1 | 7 | 8) => &summer,
            None => &usual,
        };
        DayKind::ALL.map(|_| own.to_vec())
    }))
}

fn random_day(has_sharp: bool, random: &mut Random) -> Vec<u8> {
    let morning = random.between(6, 8) as usize;
    let evening = random.between(14, 17) as usize;
    let noon = [2, 2, 3, 4][random.between(0, 3) as usize];

    let band = |hour: usize| match hour {
        _ if hour < morning => 3,
        11 | 12 => noon,
        _ if has_sharp && (evening + 2..evening + 4).contains(&hour) => 0,
        _ if (evening..evening + 6).contains(&hour) => 1,
        _ => 2,
    };
    Vec::from_iter((0..96).map(|quarter| band(quarter / 4)))
}
