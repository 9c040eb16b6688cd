//! The months in which meters kept other hours than their tariff's, and their correction.

use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_words::moment;

use super::Plan;
use super::correction::{Correction, Input, SetupChange};
use super::derive::left_behind;
use crate::{Park, directory};

/// The command that previews the correction.
pub(crate) const COMMAND: &str = "wattle correct utility-bill --hours --reason TEXT --dry-run";

/// The correction that gives all such meters their tariff's hours from a month on, with a preview
/// that names them. It has no parts if there are none.
pub fn correction(since: Option<LocalMonth>, park: Park<'_>) -> (Correction, Plan) {
    let start = park.billed_from().unwrap_or(park.now);
    let [first_month, current] = [start, park.now].map(|at| LocalMonth::of(at, park.offset()));
    let mut parts = Vec::new();
    let mut preview = Plan::default();

    for month in (since.unwrap_or(first_month).0..=current.0).map(LocalMonth) {
        let (first, last) = moment::of_month(month, park.offset()).unwrap_or_default();
        let meters = left_behind(last, park);
        let labels = Vec::from_iter(meters.keys().map(|it| directory::label(*it, last, park)));
        if !labels.is_empty() {
            let label = tr!("Meters with wrong hours in {}", month);
            preview.show(label, labels.join(&tr!(", ")));
        }

        parts.extend(meters.into_iter().map(|(meter, windows)| {
            let change = SetupChange {
                windows: Some(windows),
                ..SetupChange::default()
            };
            Correction::new(first.max(start), Some(month), Input::Setup(meter, change))
        }));
    }

    let from = parts.iter().map(Correction::from).min();
    let whole = Correction::new(from.unwrap_or(park.now), None, Input::Several(parts));
    (whole, preview)
}
