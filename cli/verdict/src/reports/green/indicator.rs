//! Compliance indicators, judged against the thresholds in `data/indicators.toml`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_words::language::{Language, translated, within};
use wattle_words::shown;

pub(super) static RULES: LazyLock<BTreeMap<String, Rule>> = LazyLock::new(|| {
    toml::from_str(include_str!("../../../data/indicators.toml")).expect("a test reads the file")
});

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rule {
    pub(super) title: String,
    pub(super) formula: String,
    pub(super) source: String,
    pub(super) unit: Unit,
    #[serde(skip_serializing)]
    thresholds: Vec<Threshold>,
    goal: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Threshold {
    #[serde(skip_serializing)]
    from_year: u32,
    at_least: Option<u32>,
    at_most: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Unit {
    BasisPoints,
    Watts,
    /// Hundredths of a tonne of CO2 per tonne of coal equivalent.
    CarbonPerEnergy,
}

/// An indicator's value and result.
#[derive(Debug, Clone, Serialize)]
pub struct Figure {
    pub(super) name: &'static str,
    #[serde(flatten)]
    pub(super) rule: &'static Rule,
    #[serde(flatten)]
    threshold: Threshold,
    /// The requirement in English.
    asked: String,
    /// `None` if it is withheld or has no denominator.
    pub(super) value: Option<i128>,
    pub(super) is_upper_bound: bool,
    /// Whether it rests on estimated hours, so that it bounds nothing.
    is_estimate: bool,
    /// `None` if the result cannot be determined.
    pub is_met: Option<bool>,
}

impl Figure {
    /// Judges a value by the threshold of a year.
    ///
    /// # Panics
    /// If the file of indicators lacks this name.
    pub fn new(name: &'static str, year: u32, value: Option<i128>) -> Figure {
        let rule = &RULES[name];
        let threshold = rule.thresholds.iter().rfind(|it| it.from_year <= year);
        let threshold = threshold.copied().unwrap_or_default();
        let figure = Figure {
            name,
            rule,
            threshold,
            asked: String::new(),
            value,
            is_upper_bound: false,
            is_estimate: false,
            is_met: None,
        };
        figure.judged()
    }

    /// Marks a value whose true size may be lower.
    pub(super) fn upper_bound(mut self, is_upper_bound: bool) -> Figure {
        self.is_upper_bound = is_upper_bound;
        self.judged()
    }

    /// Applies a maximum that the ledger defines.
    pub(super) fn limited_to(mut self, maximum: Option<u32>) -> Figure {
        self.threshold.at_most = maximum;
        self.judged()
    }

    /// Leaves a limit undetermined, unless it is missed.
    pub(super) fn withdraw_pass(&mut self) {
        self.is_met = self.is_met.filter(|is_met| !is_met);
    }

    /// An estimate cannot show that a limit is met.
    pub(super) fn mark_as_estimate(&mut self) {
        self.is_estimate = true;
        self.withdraw_pass();
    }

    /// An upper bound can prove that a value is low, but never that it is high.
    fn judged(mut self) -> Figure {
        let is_exact = !self.is_upper_bound;
        self.is_met = match (self.value, self.threshold.at_least, self.threshold.at_most) {
            (Some(value), Some(least), _) if value < least.into() => Some(false),
            (Some(_), Some(_), _) => is_exact.then_some(true),
            (Some(value), _, Some(most)) if value <= most.into() => Some(true),
            (Some(_), _, Some(_)) => is_exact.then_some(false),
            _ => None,
        };
        self.asked = within(Language::English, || self.requirement());
        self
    }

    fn amount(&self, value: impl Into<i128>) -> String {
        let value = value.into();
        match self.rule.unit {
            Unit::BasisPoints => shown::percent(value),
            Unit::Watts => format!("{} kW", shown::kwh(value)),
            Unit::CarbonPerEnergy => format!("{} t/tce", shown::fixed(value, 2)),
        }
    }

    /// The indicator's name.
    pub fn title(&self) -> String {
        translated(&self.rule.title)
    }

    /// The value with its unit.
    pub fn text(&self) -> String {
        match self.value.map(|value| self.amount(value)) {
            Some(value) if self.is_estimate => format!("≈ {value}"),
            Some(value) if self.is_upper_bound => tr!("at most {}", value),
            value => value.unwrap_or_else(|| "–".to_owned()),
        }
    }

    /// The threshold, and any target.
    pub fn requirement(&self) -> String {
        let limit = match (self.threshold.at_least, self.threshold.at_most) {
            (Some(least), _) => format!("≥ {}", self.amount(least)),
            (_, Some(most)) => format!("≤ {}", self.amount(most)),
            _ => tr!("limit not recorded"),
        };
        match self.rule.goal {
            Some(goal) => tr!("{0} to qualify, target {1}", limit, self.amount(goal)),
            None => limit,
        }
    }

    /// The title, value and requirement in one phrase.
    pub(super) fn summary(&self) -> String {
        tr!(
            "{0} {1} ({2})",
            self.title(),
            self.text(),
            self.requirement()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_self_sufficiency_threshold_rises_in_2030() {
        let is_met = |year, value| Figure::new("self_use_of_use", year, Some(value)).is_met;
        assert_eq!(is_met(2029, 3_000), Some(true));
        assert_eq!(is_met(2030, 3_499), Some(false));
        assert_eq!(is_met(2030, 3_500), Some(true));
    }
}
