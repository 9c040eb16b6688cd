//! Statements for calendars, calendar-based tariffs and long periods of constant use.

use wattle_defaults::published::{Periods, TWO_PART};
use wattle_formats::event::{Action, Reading};
use wattle_market::calendar::{Calendar, CalendarDay};
use wattle_market::units::WattHours;

use super::StatementError;
use super::names::{Interpreter, TARIFF};
use super::tokens::{Tokens, Unreadable, Verdict};

/// A day like `10-01`.
fn day(word: &str) -> Result<CalendarDay, Unreadable> {
    let wrong = || format!("invalid date {word:?}: expected a month and day such as 10-01");
    let (month, day) = word.split_once('-').ok_or_else(wrong)?;
    Ok(CalendarDay {
        month: month.parse().map_err(|_| wrong())?,
        day: day.parse().map_err(|_| wrong())?,
    })
}

impl Interpreter {
    /// `calendar YEAR [holidays DAY…] [worked DAY…]`.
    pub(super) fn calendar(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let mut calendar = Calendar {
            year: words.number("a year")?,
            holidays: Vec::new(),
            worked: Vec::new(),
        };
        if words.take("holidays") {
            while let Some(word) = words.next_with('-') {
                calendar.holidays.push(day(&word)?);
            }
        }
        if words.take("worked") {
            while let Some(word) = words.next_with('-') {
                calendar.worked.push(day(&word)?);
            }
        }
        self.as_registrar(Action::SetCalendar(calendar), words)
    }

    /// `tariff shanghai-2026 moved P fixed P [at T]`.
    pub(super) fn tariff(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        words.expect_word("shanghai-2026")?;
        let moved = words.after("moved")?.price("purchase and grid fee")?;
        let fixed = words.after("fixed")?.price("the other price components")?;
        let from = self.at(words)?;
        let prices = Periods::of("shanghai", TWO_PART)?.prices(moved, fixed)?;
        let action = Action::SetCalendarTariff {
            tariff: TARIFF,
            from,
            prices,
        };
        self.as_registrar(action, words)
    }

    /// `steady POINT KIND E until T`: the register rises by E in each interval, and is read at each
    /// one's end. Its meter must not have been read before.
    pub(super) fn steady(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let meter = self.next_meter(words)?;
        let step = words.energy("the energy of each interval")?;
        let until = words.after("until")?.interval(self.interval)?;
        words.end()?;
        let mut register = WattHours::ZERO;
        while self.interval < until {
            let interval = self.interval;
            self.park()?.advance_to(interval.end());
            register = WattHours(register.0.saturating_add(step.0));
            let reading = Reading { interval, register };
            let action = Action::SubmitReadings(vec![reading]);
            self.act(&meter.key, action, Verdict::Accepted)?;
            self.interval = interval.next();
        }
        Ok(())
    }
}
