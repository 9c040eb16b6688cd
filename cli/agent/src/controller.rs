//! The controller that both backtests and live operation run.
//!
//! Its settings are a function of the readings and the date, so a restart does not change them.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::clock::{Clock, Timer};
use crate::days::Days;
use crate::forecast::{Forecast, ForecastError, SimilarDays, Weather};
use crate::optimum::{MeasuredInterval, Period};
use crate::plan::Situation;
use crate::prices::{Prices, yuan_of};
use crate::sales::Sales;
use crate::series::{Series, watt_hours};
use crate::site::Site;

const DAY: u64 = DeliveryInterval::PER_DAY;
const WEEK: u64 = DeliveryInterval::PER_WEEK;
/// Search steps for a week's best import limit, which locate it within 0.5% of the range.
const SEARCH_STEPS: usize = 10;

/// What the controller knows. It never looks at readings from the planned interval onward.
#[derive(Clone, Copy, Debug)]
pub struct History<'a> {
    /// Measured load.
    pub load: &'a Series,
    /// Measured generation.
    pub sun: Option<&'a Series>,
    /// Past and current irradiance forecasts.
    pub weather: Option<&'a Weather>,
    /// Past and expected prices.
    pub prices: &'a Prices,
    /// The local clock and calendar.
    pub days: &'a Days,
}

impl History<'_> {
    /// An interval's load less its generation, in Wh. It is NaN if either was not measured.
    pub(crate) fn net(&self, at: DeliveryInterval) -> f64 {
        self.load.value(at) - self.sun.map_or(0.0, |sun| sun.value(at))
    }

    /// An interval's net load and prices, if it has both.
    pub(crate) fn measured_interval(&self, at: DeliveryInterval) -> Option<MeasuredInterval> {
        let net = self.net(at);
        Some(MeasuredInterval {
            rate: self.prices.at(at).filter(|_| net.is_finite())?,
            net,
            reserve: 0.0,
            saleable: f64::INFINITY,
        })
    }
}

/// Turns a site's history into the inputs of a plan.
#[derive(Clone, Debug)]
pub struct Controller<'a> {
    site: &'a Site,
    history: History<'a>,
    sales: Option<&'a Sales>,
    /// Where a backtest starts. Like live operation, it does not know where its readings end.
    pub(crate) from: DeliveryInterval,
    /// Cached settings, with the interval for which they were fitted.
    timer: Option<(DeliveryInterval, Timer)>,
    target: Option<(DeliveryInterval, WattHours)>,
    similar_days: SimilarDays,
}

/// The forecasts and settings for one plan.
#[derive(Clone, Debug)]
pub struct Outlook<'a> {
    /// The load forecast.
    pub load: Forecast,
    /// The generation forecast.
    pub sun: Option<Forecast>,
    prices: &'a Prices,
    clock: Clock,
    target: WattHours,
}

impl Outlook<'_> {
    /// The planning inputs, given the stored energy and the month's highest interval import.
    #[must_use]
    pub fn situation(&self, held: WattHours, month_peak: WattHours) -> Situation<'_> {
        let mut situation = Situation::new(&self.load, self.prices, held);
        situation.sun = self.sun.as_ref();
        situation.clock = self.clock;
        situation.peak = month_peak.max(self.target);
        situation
    }
}

/// The first interval of the billing month that contains `now`.
#[must_use]
pub fn month_start(days: &Days, now: DeliveryInterval) -> DeliveryInterval {
    let today = now.minus(days.quarter(now) as u64);
    let earlier = (0..31).map(|back| today.minus(back * DAY));
    let same = earlier.take_while(|day| days.month(*day) == days.month(now));
    same.last().unwrap_or(today)
}

/// The earliest reading that can affect a plan made at `now`.
#[must_use]
pub fn history_start(days: &Days, now: DeliveryInterval) -> DeliveryInterval {
    month_start(days, now)
        .minus(4 * WEEK)
        .min(now.minus(44 * DAY))
}

impl<'a> Controller<'a> {
    /// Creates a controller.
    #[must_use]
    pub fn new(site: &'a Site, history: History<'a>) -> Controller<'a> {
        Controller {
            site,
            history,
            sales: None,
            from: DeliveryInterval(0),
            timer: None,
            target: None,
            similar_days: SimilarDays::default(),
        }
    }

    /// Makes the peak target count what these sales earn. The timer is still fitted without them.
    #[must_use]
    pub fn with_sales(self, sales: Option<&'a Sales>) -> Controller<'a> {
        Controller { sales, ..self }
    }

    /// Forecasts from `now` onward, and refits the settings that are due.
    ///
    /// # Errors
    /// [`ForecastError`] if there are no recent readings.
    pub fn outlook(&mut self, now: DeliveryInterval) -> Result<Outlook<'a>, ForecastError> {
        let History {
            load,
            sun,
            weather,
            prices,
            days,
        } = self.history;
        let today = now.minus(days.quarter(now) as u64);
        let timer = self.timer(now);
        let target = match self.target {
            Some((at, target)) if at == today => target,
            _ => self.peak_target(today),
        };
        self.target = Some((today, target));
        Ok(Outlook {
            load: Forecast::load_with(load, now, days, &mut self.similar_days)?,
            sun: sun
                .map(|sun| Forecast::sun(sun, weather, now))
                .transpose()?,
            prices,
            clock: timer.clock,
            target,
        })
    }

    /// The timer's settings at `now`.
    pub(crate) fn timer(&mut self, now: DeliveryInterval) -> Timer {
        let fitted = self.last_fit_time(now);
        let timer = match self.timer {
            Some((at, timer)) if at == fitted => timer,
            _ => Timer::fit(self.site, &self.history, fitted),
        };
        self.timer = Some((fitted, timer));
        timer
    }

    /// When the timer was last fitted: monthly, and daily during a site's first four weeks.
    fn last_fit_time(&self, now: DeliveryInterval) -> DeliveryInterval {
        let load = self.history.load;
        let days = self.history.days;
        let today = now.minus(days.quarter(now) as u64);
        month_start(days, now)
            .max(self.from)
            .max(load.first().plus(4 * WEEK).min(today))
    }

    /// The import limit worth paying for if the rest of the month resembles the last measured week.
    fn peak_target(&self, today: DeliveryInterval) -> WattHours {
        let mut site = self.site.clone();
        site.sells_stored |= self.sales.is_some();
        let site = &site;
        let days = self.history.days;
        let Some(charge) = site.demand_charge else {
            return WattHours::ZERO;
        };
        let later = (1..31).map(|day| today.plus(day * DAY));
        let later = later.filter(|day| days.month(*day) == days.month(today));
        let remaining = (later.count() + 1) as f64 * DAY as f64;
        let of_week = |back: u64| {
            let week = (0..WEEK).map(|later| today.minus(back * WEEK).plus(later));
            let intervals = Vec::from_iter(week.filter_map(|at| {
                let mut measured = self.history.measured_interval(at)?;
                if let Some(sales) = self.sales {
                    measured.saleable = sales.apply(at, &mut measured.rate);
                }
                Some(measured)
            }));
            let held = site.battery.capacity.0 as f64 / 2.0;
            let price = yuan_of(charge) * intervals.len() as f64 / remaining;
            let period = Period {
                site,
                intervals: &intervals,
                held,
            };
            (intervals.len() >= DAY as usize).then(|| period.best_limit(price, SEARCH_STEPS))
        };
        watt_hours((1..=4).find_map(of_week).unwrap_or(0.0))
    }
}
