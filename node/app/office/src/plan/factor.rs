//! Restates a year's emissions with another factor.

use tr::tr;
use wattle_formats::books::LIMITS;
use wattle_formats::event::Action;
use wattle_formats::record::RestatedFactor;
use wattle_formats::registration::CarbonFactor;
use wattle_market::interval::LocalQuarter;
use wattle_words::language::translated;
use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// The ledger accepts any record, and readers skip an invalid one, so it is checked here.
pub fn restate(year: u16, factor: &CarbonFactor, park: Park<'_>) -> Result<Plan, Refusal> {
    let action = RestatedFactor::new(year, factor.clone()).action();
    if !matches!(&action, Action::Record(it) if it.restated_factor().is_some()) {
        return Err(Refusal::new(
            tr!("the factor's name or source is empty or too long"),
            tr!("use at most 64 bytes for each"),
        ));
    }

    let value = |it: &CarbonFactor| shown::emission_factor(it.milligrams_per_kwh.into());
    let described =
        |it: &CarbonFactor| format!("{} ({}, {})", value(it), translated(&it.name), it.year);
    let mut plan = Plan::of([action]);
    plan.show(tr!("Factor on new bills"), described(&park.registry.factor));
    plan.show(tr!("Factor in the reports on {}", year), described(factor));

    let [first, last] = [park.genesis.body().first_interval, park.now]
        .map(|at| LocalQuarter::of(at, park.offset()).year);
    let doubts = [
        (!LIMITS
            .emission_factor_mg
            .contains(&factor.milligrams_per_kwh))
        .then(|| tr!("no province has an emission factor like {}", value(factor))),
        (!(first..=last.max(first)).contains(&year.into())).then(|| {
            tr!(
                "the park has no energy in {}; give the year of the energy, not of the factor",
                year
            )
        }),
    ];
    let doubts = doubts.into_iter().flatten();
    plan.doubts
        .extend(doubts.map(|text| Doubt::mistake(DoubtCode::ImplausibleFactor, text)));
    Ok(plan)
}
