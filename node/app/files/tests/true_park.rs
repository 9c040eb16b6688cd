//! One true park, written in the forms that offices use. Whoever answers each question truthfully
//! gets exactly that park.

mod forms;

use std::collections::BTreeMap;

use jiff::ToSpan as _;
use jiff::civil::{Date, date};
use wattle_files::{MeterFile, Series};
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;

use crate::other_tables::options;
use forms::Form;

const SEEDS: u64 = 300;

/// A SplitMix64 generator.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % end
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    fn pick(&mut self, list: &'static str) -> &'static str {
        let all = Vec::from_iter(list.split('|'));
        all[self.below(all.len() as u64) as usize]
    }
}

/// What a meter did in one day or month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Period {
    start: Date,
    end: Date,
    kwh: i64,
    /// Sharp, peak, flat and valley.
    bands: Option<[i64; 4]>,
    demand_kw: Option<i64>,
}

#[derive(Debug, Clone)]
struct Meter {
    name: &'static str,
    is_plant: bool,
    opening_kwh: i64,
    periods: Vec<Period>,
}

impl Meter {
    /// Its use is steady, grows with the season, or varies at random.
    fn new(name: &'static str, is_plant: bool, bounds: &[Date], random: &mut Random) -> Meter {
        let usual = 2_000 + random.below(8_000);
        let growth = random.below(3) * usual / 20;
        let noise = [1, usual / 50, usual / 2][random.below(3) as usize];
        let periods = bounds.windows(2).zip(0..).map(|(ends, place)| {
            let kwh = (usual + place * growth + random.below(noise)) as i64;
            let bands = [kwh / 10, kwh / 5, kwh / 4];
            Period {
                start: ends[0],
                end: ends[1],
                kwh,
                bands: Some([
                    bands[0],
                    bands[1],
                    bands[2],
                    kwh - bands.iter().sum::<i64>(),
                ]),
                demand_kw: Some(20 + random.below(400) as i64),
            }
        });
        Meter {
            name,
            is_plant,
            periods: periods.collect(),
            opening_kwh: 1 + random.below(500_000) as i64,
        }
    }
}

/// Two to fourteen months or days, of up to three tenants.
fn park(is_daily: bool, random: &mut Random) -> Vec<Meter> {
    let month = date(2026, 1 + random.below(12) as i8, 1);
    let (first, step) = if is_daily {
        (month + (random.below(28) as i64).days(), 1.day())
    } else {
        (month, 1.month())
    };
    let bounds = Vec::from_iter(first.series(step).take(3 + random.below(13) as usize));

    let names = ["模具厂", "华峰包装", "清水电子"];
    let names = &names[..1 + random.below(3) as usize];
    let mut meters = Vec::from_iter(
        names
            .iter()
            .map(|it| Meter::new(it, false, &bounds, random)),
    );
    if random.one_in(3) {
        meters.push(Meter::new("屋顶光伏", true, &bounds, random));
    }
    meters
}

/// Reads a file, and returns it with the number of questions.
fn interview(form: &Form, is_study: bool) -> (MeterFile, usize) {
    let mut answers: Vec<&str> = Vec::new();
    loop {
        let mut options = options(&answers);
        options.accepts_totals = true;
        options.can_ask = true;
        options.assumes_months = is_study;
        options.has_registry = !is_study;
        let read = wattle_files::read(&form.bytes(), &options);
        let question = match read.and_then(|file| file.check().map(|()| file)) {
            Ok(file) => return (file, answers.len()),
            Err(question) => question,
        };

        let answer = question.answers.iter().find_map(|answer| {
            let option = answer.option();
            let option = option.trim_end_matches("YYYY");
            let is_offered =
                |it: &&String| *it == option || option.ends_with('=') && it.starts_with(option);
            form.truths.iter().find(is_offered)
        });
        match answer.filter(|it| !answers.contains(&it.as_str())) {
            Some(answer) => answers.push(answer),
            None => panic!("no true answer after {answers:?}: {question}\n{form}"),
        }
    }
}

fn day(at: DeliveryInterval) -> Date {
    let local = at.0 + 32;
    assert_eq!(local % 96, 0, "a period starts at midnight");
    date(1970, 1, 1) + ((local / 96) as i64).days()
}

fn periods(series: &Series) -> Vec<Period> {
    let periods = series.periods().into_iter().map(|period| Period {
        start: day(period.first),
        end: day(period.last.next()),
        kwh: period.energy.0 / 1_000,
        bands: period
            .bands
            .map(|all| [0, 1, 2, 3].map(|at| all[at].0 / 1_000)),
        demand_kw: period.demand_w.map(|it| it / 1_000),
    });
    periods.collect()
}

#[test]
fn truthful_answers_give_the_true_park_in_every_form() {
    let mut counts = BTreeMap::<(bool, usize), u64>::new();
    for seed in wattle_testkit::campaign::seeds(0..SEEDS) {
        let mut random = Random(seed);
        let is_study = random.one_in(2);
        let is_daily = random.one_in(4);
        let form = Form::new(park(is_daily, &mut random), is_study, &mut random);

        let (file, questions) = interview(&form, is_study);
        *counts.entry((form.has_clear_word, questions)).or_default() += 1;
        assert!(
            questions <= form.questions_max,
            "seed {seed}: {questions} questions\n{form}"
        );

        assert_eq!(
            file.series.len(),
            form.meters.len(),
            "seed {seed}: {:?}\n{form}",
            file.how
        );
        for meter in &form.meters {
            let is_own = |other: &&Series| {
                let name = other.participant.as_deref();
                name.is_none_or(|name| meter.name.starts_with(name))
            };
            let series = file.series.iter().find(is_own).expect(meter.name);
            assert_eq!(periods(series), meter.periods, "seed {seed}\n{form}");

            // In an import, a tenant's name says nothing: the registered meter has the kind.
            let is_plant = series.kind == Some(MeterKind::Generation);
            if is_study || form.has_types {
                assert_eq!(is_plant, meter.is_plant, "seed {seed}\n{form}");
            }
        }

        let is_named = file.how.iter().any(|it| it.contains("beside the table"));
        assert_eq!(is_named, form.has_margin, "seed {seed}\n{form}");
    }

    println!("files by whether their header is clear, and by their questions: {counts:?}");
    let with_clear_words = counts
        .iter()
        .filter(|it| it.0.0)
        .map(|it| it.1)
        .sum::<u64>();
    if wattle_testkit::campaign::is_full() {
        assert!(2 * counts[&(true, 0)] > with_clear_words, "{counts:?}");
    }
}
