//! The energy indicators of a zero-carbon park (发改环资〔2025〕910号, annexes 3 and 4).

use serde::Serialize;
use wattle_formats::yearly::YearlyInput;
pub(super) use wattle_reports::zero_carbon::Terms;
use wattle_reports::zero_carbon::{CLEAN_PERCENT_MIN, LIMITS, ZeroCarbonGap};

use crate::collect::figures::Sums;

/// The registrar's declarations that the indicators need.
pub(super) const DECLARED: [YearlyInput; 4] = [
    YearlyInput::OtherEnergy,
    YearlyInput::OtherEmissions,
    YearlyInput::GreenTrade,
    YearlyInput::Certificates,
];
/// The names of electricity and of those declarations.
pub(super) const INPUTS: [&str; 5] = [
    "electricity",
    "other_energy",
    "other_emissions",
    "green_trade",
    "certificates",
];

/// The default of `carbon green --max-estimated`.
const ESTIMATED_PERCENT_MAX: i128 = 50;

/// Electricity alone, with all grid power counted as fossil.
pub(super) fn electricity_terms(sums: &Sums) -> Terms {
    terms_of(sums, [0; 4])
}

fn terms_of(sums: &Sums, declared: [i128; 4]) -> Terms {
    Terms::new(sums.consumed_wh, own_supply(sums), declared)
}

fn own_supply(sums: &Sums) -> i128 {
    (sums.green_wh - sums.reversed_wh).max(0)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Source {
    Metered,
    Declared,
    Missing,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    Met,
    NotMet,
    MissingInput,
    DoubleClaim,
    Incomplete,
    Estimated,
    BelowScale,
    Undetermined,
}

/// A park's indicators for one year.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Indicators {
    #[serde(serialize_with = "by_name")]
    pub(super) inputs: [Source; 5],
    /// `None` while an input is missing.
    pub(super) terms: Option<Terms>,
    pub(super) carbon_per_energy: Outcome,
    pub(super) clean_share: Outcome,
    /// The gap of electricity alone, as the park's own pages show it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) gap: Option<ZeroCarbonGap>,
}

fn by_name<S: serde::Serializer>(inputs: &[Source; 5], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(INPUTS.iter().zip(inputs))
}

impl Indicators {
    /// `obstacle` is why the year cannot be judged even with all inputs. Energy that `is_read` at
    /// the ends of months is metered, although its timing is estimated.
    pub(super) fn new(
        sums: &Sums,
        is_read: bool,
        declared: [Option<i64>; 4],
        obstacle: Option<Outcome>,
    ) -> Indicators {
        let inputs = std::array::from_fn(|at| match at {
            0 if is_read || sums.estimated_lines < sums.lines => Source::Metered,
            1.. if declared[at - 1].is_some() => Source::Declared,
            _ => Source::Missing,
        });
        let declared = declared.map(|value| i128::from(value.unwrap_or(0)));
        let terms = (!inputs.contains(&Source::Missing)).then(|| terms_of(sums, declared));
        let is_estimated = sums.estimated_lines * 100 > sums.lines * ESTIMATED_PERCENT_MAX;
        let [carbon_per_energy, clean_share] = match (terms, obstacle) {
            (None, _) => [Outcome::MissingInput; 2],
            (_, Some(obstacle)) => [obstacle; 2],
            _ if is_estimated => [Outcome::Estimated; 2],
            (Some(terms), None) => evaluate_indicators(terms, declared[0]),
        };
        let [_, _, trade, certificates] = declared;
        let gap = ZeroCarbonGap::new(sums.consumed_wh, own_supply(sums), [trade, certificates]);
        Indicators {
            gap: gap.filter(|_| inputs[0] == Source::Metered),
            inputs,
            terms,
            carbon_per_energy,
            clean_share,
        }
    }
}

/// Compares exact products, so rounding cannot turn a miss into a pass.
fn evaluate_indicators(terms: Terms, other_gce: i128) -> [Outcome; 2] {
    let carbon = match LIMITS
        .iter()
        .find(|(tce, _)| terms.energy_gce >= tce * 1_000_000)
    {
        Some((_, tenths)) if terms.co2_g * 10 <= terms.energy_gce * tenths => Outcome::Met,
        Some(_) => Outcome::NotMet,
        None => Outcome::BelowScale,
    };
    let suffices = |clean: i128| clean * 100 >= terms.energy_gce * CLEAN_PERCENT_MIN;
    // A declaration does not say how much of the fuel and heat is clean.
    let clean = match (
        suffices(terms.clean_gce),
        suffices(terms.clean_gce + other_gce),
    ) {
        (true, _) => Outcome::Met,
        (_, true) => Outcome::Undetermined,
        _ => Outcome::NotMet,
    };
    [carbon, clean]
}

#[cfg(test)]
mod tests {
    use super::Outcome::*;
    use super::*;

    const GWH: i64 = 1_000_000_000;
    const TONNE: i64 = 1_000_000;

    fn year(consumed: i64, green: i64) -> Sums {
        Sums {
            consumed_wh: (consumed * GWH).into(),
            green_wh: (green * GWH).into(),
            lines: 100,
            ..Sums::default()
        }
    }

    fn outcomes(sums: Sums, declared: [Option<i64>; 4]) -> [Outcome; 2] {
        let found = Indicators::new(&sums, false, declared, None);
        [found.carbon_per_energy, found.clean_share]
    }

    #[test]
    fn fossil_power_weighs_the_same_as_in_the_published_factor_set() {
        let set = wattle_verdict::reports::factors::FactorSet::named("zero-carbon-park").unwrap();
        let terms = Terms::new(1_000_000, 0, [0; 4]);
        assert_eq!(terms.co2_g, i128::from(set.market_mg));
    }

    #[test]
    fn zero_carbon_thresholds_are_exact_and_depend_on_the_parks_energy_use() {
        // 285,600 + 14,400 tce. 50 GWh of fossil power emit 41,625 t, and the limit is 60,000 t.
        let declared = |grams| [14_400 * TONNE, grams, 300 * GWH, 50 * GWH].map(Some);
        assert_eq!(
            outcomes(year(1_000, 600), declared(18_375 * TONNE)),
            [Met, Met]
        );
        assert_eq!(
            outcomes(year(1_000, 600), declared(18_375 * TONNE + 1)),
            [NotMet, Met]
        );
        assert_eq!(outcomes(year(1_000, 580), declared(0)), [Met, Undetermined]);
        // 0.2915 t/tce in three sizes.
        assert_eq!(outcomes(year(4_000, 3_600), [Some(0); 4]), [Met, Met]);
        assert_eq!(outcomes(year(1_000, 900), [Some(0); 4]), [NotMet, Met]);
        assert_eq!(outcomes(year(100, 90), [Some(0); 4]), [BelowScale, Met]);
    }

    #[test]
    fn zero_carbon_indicators_are_not_met_with_missing_estimated_or_reversed_energy() {
        let green = year(1_000, 1_000);
        for missing in 0..4 {
            let declared = std::array::from_fn(|at| (at != missing).then_some(0));
            assert_eq!(outcomes(green, declared), [MissingInput; 2]);
        }
        for (sums, expected) in [
            (green, Met),
            (
                Sums {
                    estimated_lines: 51,
                    ..green
                },
                Estimated,
            ),
            (
                Sums {
                    estimated_lines: 100,
                    ..green
                },
                MissingInput,
            ),
            (
                Sums {
                    reversed_wh: (200 * GWH).into(),
                    ..green
                },
                NotMet,
            ),
        ] {
            assert_eq!(outcomes(sums, [Some(0); 4]), [expected; 2]);
        }
    }
}
