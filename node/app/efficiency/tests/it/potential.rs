//! The identified potential follows waste, and not random variation.

use std::f64::consts::TAU;

use wattle_efficiency::switch_off::{TestRequest, TestStatus};

use super::hours::stated;
use super::*;

/// The load by day and hour.
type Load = fn(i32, i32) -> f64;

const NOISES: [Noise; 7] = [
    Noise::Relative,
    Noise::Absolute,
    Noise::Skewed,
    Noise::Spikes,
    Noise::WholeDays,
    Noise::Persistent,
    Noise::Drift,
];

/// Sites without waste, and their opening hours.
const SHAPES: [(&str, Load); 6] = [
    ("Mon-Fri 08:00-18:00", busy_base),
    ("Mon-Fri 08:00-18:00", |day, hour| 2.0 * office(day, hour)),
    ("Mon-Fri 06:00-21:00", |_, _| 100.0),
    ("Mon-Sun 10:00-22:00", |_, hour| {
        open((10..22).contains(&hour))
    }),
    ("Mon-Sun 00:00-02:00,17:00-24:00", |_, hour| {
        open(!(2..17).contains(&hour))
    }),
    ("Mon-Fri 00:00-24:00", |day, _| open(day % 7 < 5)),
];

#[derive(Debug, Clone, Copy)]
enum Noise {
    Relative,
    Absolute,
    Skewed,
    Spikes,
    WholeDays,
    Persistent,
    Drift,
}

/// The SplitMix64 generator.
struct Random(u64);

impl Random {
    fn uniform(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((bits >> 11) as f64 + 0.5) / (1_u64 << 53) as f64
    }

    fn normal(&mut self) -> f64 {
        (-2.0 * self.uniform().ln()).sqrt() * (TAU * self.uniform()).cos()
    }
}

fn open(is_open: bool) -> f64 {
    if is_open { 150.0 } else { 60.0 }
}

/// An office that draws 130 kW when it is open, and otherwise 80 kW.
fn busy_base(day: i32, hour: i32) -> f64 {
    67.5 + 0.625 * office(day, hour)
}

fn is_night(hour: i32) -> bool {
    !(6..22).contains(&hour)
}

fn noisy(days: i32, load: Load, noise: Noise, level: f64, random: &mut Random) -> Site {
    let mut site = site(days, load);
    let mut state = 0.0;
    for day in &mut site.days {
        let of_day = random.normal();
        for kwh in &mut day.kwh {
            let mut following = |memory: f64| {
                state = memory * state + (1.0 - memory * memory).sqrt() * random.normal();
                (level * state).exp()
            };
            *kwh = match noise {
                Noise::Relative => *kwh * (1.0 + level * random.normal()),
                Noise::Absolute => *kwh + 100.0 * level * random.normal(),
                Noise::Skewed => *kwh - 100.0 * level * random.uniform().ln(),
                Noise::Spikes => *kwh + 400.0 * level * f64::from(random.uniform() < 0.03),
                Noise::WholeDays => *kwh * (level * of_day).exp(),
                Noise::Persistent => *kwh * following(0.9),
                Noise::Drift => *kwh * following(0.999),
            }
            .max(0.0);
        }
    }
    site
}

#[test]
fn random_load_noise_yields_a_savings_potential_below_two_percent() {
    let mut random = Random(1);
    for (days, level) in [(14, 0.05), (28, 0.1), (91, 0.2), (365, 0.1)] {
        let shapes = &SHAPES[..if days > 91 { 1 } else { SHAPES.len() }];
        for ((hours, load), noise) in shapes.iter().flat_map(|own| NOISES.map(|n| (own, n))) {
            let site = noisy(days, *load, noise, level, &mut random);
            for hours in ["auto", hours] {
                let progress = EfficiencyReport::new(site.clone(), &stated(hours)).progress;
                let share = 0.1 * progress.identified_kwh_per_year / progress.target_kwh_per_year;
                assert!(share < 0.02, "{share} in {days} days, {noise:?}, {hours}");
            }
        }
    }
}

#[test]
fn opening_hours_are_inferred_from_a_noisy_load_curve() {
    for (hours, load) in SHAPES {
        let site = noisy(91, load, Noise::Relative, 0.1, &mut Random(2));
        let report = EfficiencyReport::new(site, &Inputs::default());
        assert_eq!(report.schedule.unwrap().open.to_string(), hours);
    }
}

#[test]
fn variation_between_nights_is_no_savings_potential() {
    let load = |day, hour| busy_base(day, hour) + 30.0 * f64::from(is_night(hour) && day % 3 == 0);
    for hours in ["auto", "Mon-Fri 8-18"] {
        let report = EfficiencyReport::new(site(91, load), &stated(hours));
        assert_eq!(report.progress.identified_kwh_per_year, 0.0);
    }
}

#[test]
fn switch_off_test_rarely_shows_a_saving_under_any_noise() {
    let mut random = Random(4);
    let mut statuses = Vec::new();
    for noise in NOISES {
        let site = noisy(365, busy_base, noise, 0.1, &mut random);
        let schedule = EfficiencyReport::new(site.clone(), &stated("Mon-Fri 8-18")).schedule;
        for start in 0..350 {
            let test = TestRequest::new("fan", FIRST.plus(start))
                .draw("mill", &[])
                .unwrap();
            statuses.push(test.result(&site.days, schedule.as_ref()).status);
        }
    }

    let proven = statuses
        .iter()
        .filter(|it| **it == TestStatus::Proven)
        .count();
    let share = proven as f64 / statuses.len() as f64;
    assert!((0.03..=0.06).contains(&share), "{share}");
}

#[test]
fn ongoing_waste_is_reported_until_it_is_acknowledged() {
    // From day 140, 60 kW stays on in the 113 closed hours of each week, at 0.50 CNY/kWh.
    let day = |number: i32| {
        let is_open = |hour| Date::from_number(number).weekday() < 5 && (8..19).contains(&hour);
        let closed = if number < 140 { 140.0 } else { 200.0 };
        let kwh = (0..24).map(|hour| if is_open(hour) { 400.0 } else { closed });
        Day {
            prices: vec![0.5; 24],
            ..Day::new(Date::from_number(number), kwh.collect())
        }
    };
    for weeks in [30, 60] {
        let site = Site {
            days: (0..140 + 7 * weeks).map(day).collect(),
            ..Site::default()
        };
        let report = EfficiencyReport::new(site.clone(), &Inputs::default());
        let share = report.progress.identified_kwh_per_year / (60.0 * 113.0 * 365.0 / 7.0);
        assert!(
            report.alerts[0].active && (share - 1.0).abs() < 0.01,
            "{share}"
        );
        let mut page = Vec::new();
        report
            .document(&Default::default(), None, |_, _| ())
            .write_html(&mut page)
            .unwrap();
        assert!(
            weeks > 30
                || String::from_utf8(page)
                    .unwrap()
                    .contains("cost 101,700 CNY")
        );

        let measures = vec![
            format!("acknowledged={}", Date::from_number(200))
                .parse()
                .unwrap(),
        ];
        let report = EfficiencyReport::new(
            site,
            &Inputs {
                measures,
                ..Inputs::default()
            },
        );
        assert!(!report.alerts[0].active && report.measures.is_empty());
        assert_eq!(report.progress.identified_kwh_per_year, 0.0);
    }
}
