//! The holiday gap and the switch-off tests, with which a report begins.

use tr::tr;
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;

use super::format_rounded;
use crate::evidence::Evidence;
use crate::hours::{HoursSource, Schedule, day_names};
use crate::switch_off::{MORNING_HOUR, SwitchOffTest, TestResult, TestStatus};
use wattle_words::date::Date;

/// Adds the question and the tests. `offer` says how the reader starts a test.
pub(super) fn add(
    document: &mut Document,
    evidence: &Evidence,
    schedule: Option<&Schedule>,
    offer: Block,
) {
    if let Some(schedule) = schedule {
        document.heading(tr!("What could be switched off?"));
        document.text(question(evidence, schedule));
        if schedule.ever_closes() {
            document.text(tr!(
                "A test of two weeks shows what switching some equipment off at night saves:"
            ));
            document.push(offer);
        }
    }

    for result in evidence.tests.iter().rev() {
        document.heading(result.test.title());
        add_result(document, result);
    }
}

fn question(evidence: &Evidence, schedule: &Schedule) -> String {
    let kw = |kw: f64| {
        if kw < 100.0 {
            format!("{kw:.1}")
        } else {
            format_rounded(kw)
        }
    };
    match &evidence.holiday_gap {
        Some(gap) => tr!(
            "During your break from {0} to {1}, you drew {2} kW at night, against {3} kW on \
             ordinary nights. What was off then? Over a year's closed hours, the difference takes \
             {4} kWh and costs {5} CNY. You may need some of it, so it is not a saving.",
            gap.from,
            gap.to,
            kw(gap.holiday_kw),
            kw(gap.ordinary_kw),
            format_rounded(gap.kwh_per_year),
            format_rounded(gap.cny_per_year)
        ),
        None if !schedule.ever_closes() => {
            tr!("You are never closed, so no nights can be compared.")
        }
        None if schedule.source == HoursSource::Stated => {
            tr!("These readings have no break of four days or more with clearly lower nights.")
        }
        None => tr!("State your opening hours to compare your nights with your longest holiday."),
    }
}

fn add_result(document: &mut Document, result: &TestResult) {
    if result.status == TestStatus::Pending {
        return result.test.add_nights(document);
    }
    let is_proven = result.status == TestStatus::Proven;
    document.push(Block::Banner(result.verdict(), is_proven));
    let Some(estimate) = result.estimate else {
        return;
    };

    if !is_proven {
        let nights = Vec::from_iter(result.test.nights.iter().map(|it| it.off.to_string()));
        return document.notes([tr!("The drawn evenings were {}.", nights.join(", "))]);
    }

    document.text(match result.counted_from {
        Some(date) => tr!("It counts toward your verified savings from {}.", date),
        None if result.is_contradicted => {
            tr!("It does not count, because your night load did not fall after the measure's date.")
        }
        None => tr!(
            "Once the change is permanent, record a measure named “{}”. Its latest test then \
             counts toward your 10%.",
            result.test.equipment
        ),
    });
    document.notes([tr!(
        "The load was {0} kW lower, over {1} pairs of nights. The margins have 90% confidence. \
         The annual figures assume that the equipment runs in all closed hours, and does not \
         catch up in the morning as heating and cooling do.",
        format!("{:.1}", estimate.kw),
        estimate.pairs
    )]);
}

impl TestResult {
    /// The equipment and what its test has shown, in the current language.
    pub fn summary(&self) -> String {
        tr!("{0}: {1}", self.test.equipment, self.verdict())
    }

    fn verdict(&self) -> String {
        if self.status == TestStatus::Pending {
            return tr!(
                "The result needs readings through {}.",
                self.test.last_day()
            );
        }
        let Some(estimate) = self.estimate else {
            return tr!(
                "A saving is not shown: fewer than five pairs of nights have hourly readings and \
                 three closed hours. Check your readings and opening hours."
            );
        };

        let kwh_margin = format_rounded(estimate.margin_kwh_per_year);
        if self.status != TestStatus::Proven {
            return tr!(
                "A saving is not shown: the drawn nights were not clearly lower. This test could \
                 miss a saving of about {} kWh a year.",
                kwh_margin
            );
        }
        tr!(
            "Proven: {0} ± {1} kWh and {2} ± {3} CNY a year.",
            format_rounded(estimate.kwh_per_year),
            kwh_margin,
            format_rounded(estimate.cny_per_year),
            format_rounded(estimate.margin_cny_per_year)
        )
    }
}

impl SwitchOffTest {
    /// What to do tonight, in the current language, from the day before its first night until its
    /// last night has ended.
    pub fn step(&self, today: Date, hour: usize) -> Option<String> {
        let evening = today.plus(-i32::from(hour < MORNING_HOUR));
        if today < self.start.plus(-1) || evening >= self.last_day() {
            return None;
        }

        let equipment = &self.equipment;
        let mut nights = self.nights.iter().map(|pair| pair.off);
        Some(match nights.find(|off| *off >= evening) {
            Some(off) if off < today => tr!("Keep {} off until 06:00.", equipment),
            Some(off) if off == today => tr!(
                "Tonight, switch {} off by 22:00, and keep it off until 06:00.",
                equipment
            ),
            Some(off) => tr!(
                "Tonight, let {0} run as usual. Its next night off begins on {1} at 22:00.",
                equipment,
                off
            ),
            None => tr!(
                "Tonight, let {} run as usual. It is the test's last night.",
                equipment
            ),
        })
    }

    /// Says that it has ended, for a reader who does not get its result at once.
    pub fn ended_text(&self) -> String {
        tr!(
            "The test of {} has ended. Open the report to see its result.",
            self.equipment
        )
    }

    /// The drawn nights and what to do in them, in the current language.
    pub fn document(&self) -> Document {
        let mut document = Document::new(self.title());
        self.add_nights(&mut document);
        document
    }

    fn title(&self) -> String {
        tr!(
            "Switch-off test: {0} (from {1})",
            self.equipment,
            self.start
        )
    }

    fn add_nights(&self, document: &mut Document) {
        document.text(tr!(
            "Keep the equipment off on these nights, and let it run as usual on all others. The \
             result needs readings through {}.",
            self.last_day()
        ));

        let names = day_names();
        let day = |date: Date| format!("{} {date}", names[date.weekday()]);
        let mut table = Table::of([tr!("Off by 22:00"), tr!("On after 06:00")]);
        for pair in &self.nights {
            table.row([day(pair.off), day(pair.off.plus(1))]);
        }
        document.table(table);
    }
}
