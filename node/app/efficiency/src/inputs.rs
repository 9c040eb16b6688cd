//! What a user adds to the readings: measures, conditions and opening hours.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_words::text::is_invisible;

use crate::day::{Daily, Day};
use crate::hours::OpeningHours;
use crate::limits::{INPUT_DAYS_MAX, MEASURES_MAX, NAME_CHARS_MAX, TEMPERATURES};
use wattle_words::date::Date;

/// An energy conservation measure.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Measure {
    /// Its name, which is unique at a site.
    pub name: String,
    /// The day on which work started. The baseline ends before it.
    pub started: Date,
    /// The first day of the reporting period.
    pub effective: Date,
}

/// A site's efficiency records, or an update to them.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "schema", schemars(rename = "EfficiencyInputs"))]
pub struct Inputs {
    /// Measures. Each replaces an earlier one with the same name.
    pub measures: Vec<Measure>,
    /// The names of measures to remove.
    pub remove: Vec<String>,
    /// The mean outdoor temperature by date, in °C.
    pub temperature: Daily,
    /// The production volume by date, in any unit.
    pub production: Daily,
    /// Whether the site is closed, by date, in addition to the calendar's holidays.
    pub holidays: BTreeMap<Date, bool>,
    /// The opening hours, which replace the recorded ones. `auto` removes those.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub opening_hours: Option<OpeningHours>,
}

impl Measure {
    /// Whether this record only accepts the night load that had risen by its date.
    pub(crate) fn is_acknowledgement(&self) -> bool {
        ["acknowledged", "已确认"].contains(&self.name.to_lowercase().as_str())
    }
}

impl FromStr for Measure {
    type Err = String;

    /// Parses `NAME=DATE` or `NAME=STARTED..EFFECTIVE`.
    fn from_str(text: &str) -> Result<Measure, String> {
        let (name, dates) = text.rsplit_once('=').unwrap_or((text, text));
        let (started, effective) = dates.split_once("..").unwrap_or((dates, dates));
        Ok(Measure {
            name: name.trim().to_owned(),
            started: started.parse()?,
            effective: effective.parse()?,
        })
    }
}

impl Inputs {
    /// Returns the records with an update applied.
    ///
    /// # Errors
    /// A message for the user if the update is invalid.
    pub fn with(mut self, update: Inputs) -> Result<Inputs, String> {
        update.check()?;
        for name in &update.remove {
            let place = self
                .measures
                .iter()
                .position(|measure| measure.name == *name);
            self.measures.remove(place.ok_or_else(|| {
                tr!(
                    "no measure is named {}; use the name shown in the report",
                    format!("{name:?}")
                )
            })?);
        }
        for measure in update.measures {
            self.measures.retain(|known| known.name != measure.name);
            self.measures.push(measure);
            if self.measures.len() > MEASURES_MAX {
                return Err(tr!(
                    "at most {} measures can be recorded; remove an old one",
                    MEASURES_MAX
                ));
            }
        }
        self.measures.sort_by_key(|measure| measure.started);
        extend(&mut self.temperature, update.temperature);
        extend(&mut self.production, update.production);
        extend(&mut self.holidays, update.holidays);
        self.opening_hours = update.opening_hours.or(self.opening_hours);
        Ok(self)
    }

    fn check(&self) -> Result<(), String> {
        for Measure {
            name,
            started,
            effective,
        } in &self.measures
        {
            check_name(name)?;
            if effective < started {
                return Err(tr!(
                    "the measure takes effect before work starts; correct the dates"
                ));
            }
        }
        let outside = |series: &Daily, range: RangeInclusive<f64>| {
            series
                .iter()
                .find(|(_, value)| !range.contains(*value))
                .map(|(date, _)| *date)
        };
        if let Some(date) = outside(&self.temperature, TEMPERATURES) {
            return Err(tr!(
                "implausible mean temperature on {}; use degrees Celsius",
                date
            ));
        }
        match outside(&self.production, 0.0..=1e15) {
            Some(date) => Err(tr!(
                "invalid production volume on {}; use zero or a positive number",
                date
            )),
            None => Ok(()),
        }
    }

    /// Sets the conditions of each day.
    pub fn apply(&self, days: &mut [Day]) {
        for day in days {
            let on = |date| self.temperature.get(&date).copied();
            day.temperature = on(day.date).map(|own| [own, on(day.date.plus(-1)).unwrap_or(own)]);
            day.production = self.production.get(&day.date).copied();
            day.is_workday &= self.holidays.get(&day.date) != Some(&true);
        }
    }
}

pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if !(1..=NAME_CHARS_MAX).contains(&name.chars().count()) || name.chars().any(is_invisible) {
        return Err(tr!(
            "invalid measure name; use 1 to {} printable characters",
            NAME_CHARS_MAX
        ));
    }
    Ok(())
}

fn extend<T>(series: &mut BTreeMap<Date, T>, mut update: BTreeMap<Date, T>) {
    series.append(&mut update);
    while series.len() > INPUT_DAYS_MAX {
        series.pop_first();
    }
}
