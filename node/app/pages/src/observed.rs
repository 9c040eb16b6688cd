//! Figures that say whether they are measured, estimated or unknown.

use maud::Html;
use tr::tr;
use wattle_formats::books::Observed;
use wattle_words::shown;

use crate::ui::{Icon, stat};

/// A value that is marked if it is an estimate, or a dash if it is unknown.
pub(crate) fn text(value: Observed<i128>, format: fn(i128) -> String) -> String {
    match value {
        Observed::Measured(it) => format(it),
        Observed::Estimated(it) => format!("≈\u{a0}{}", format(it)),
        _ => "–".to_owned(),
    }
}

/// Watt-hours as whole kWh.
pub(crate) fn whole_kwh(energy: i128) -> String {
    shown::decimal(energy, 1_000, 0)
}

/// The key figure of the park's emissions, which are in micrograms.
pub(crate) fn co2_stat(co2: Observed<i128>, note: &str) -> Html {
    let value = text(co2, shown::tonnes);
    stat(Icon::Leaf, "grid", &tr!("CO₂ emissions"), &value, "t", note)
}
