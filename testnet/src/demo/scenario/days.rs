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
    pub(super) fn calendar(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let mut calendar = Calendar {
            year: tokens.number("a year")?,
            holidays: Vec::new(),
            worked: Vec::new(),
        };
        if tokens.take("holidays") {
            while let Some(word) = tokens.next_with('-') {
                calendar.holidays.push(day(&word)?);
            }
        }
        if tokens.take("worked") {
            while let Some(word) = tokens.next_with('-') {
                calendar.worked.push(day(&word)?);
            }
        }
        self.as_registrar(Action::SetCalendar(calendar), tokens)
    }

    /// `tariff shanghai-2026 moved P fixed P [at T]`.
    pub(super) fn tariff(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        tokens.expect_word("shanghai-2026")?;
        let moved = tokens.after("moved")?.price("purchase and grid fee")?;
        let fixed = tokens.after("fixed")?.price("the other price components")?;
        let from = self.at(tokens)?;
        let prices = Periods::of("shanghai", TWO_PART)?.prices(moved, fixed)?;
        let action = Action::SetCalendarTariff {
            tariff: TARIFF,
            from,
            prices,
        };
        self.as_registrar(action, tokens)
    }

    /// `steady POINT KIND E until T`: the register rises by E in each interval, and is read at each
    /// one's end. Its meter must not have been read before.
    pub(super) fn steady(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let meter = self.next_meter(tokens)?;
        let step = tokens.energy("the energy of each interval")?;
        let until = tokens.after("until")?.interval(self.interval)?;
        tokens.end()?;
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
