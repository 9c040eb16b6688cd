//! Compares a battery's monthly results under several strategies.

use serde::Serialize;
use tr::tr;
use wattle_agent::prelude::{Days, DeliveryInterval, Month, Site};
use wattle_agent::savings::Saving;
use wattle_market::units::Money;
use wattle_words::shown;
use wattle_words::table::Table;

/// The monthly results of one strategy.
#[derive(Debug, Serialize)]
pub(super) struct StrategyResult {
    /// The strategy's name in JSON output.
    pub(super) way: &'static str,
    #[serde(skip)]
    pub(super) title: String,
    pub(super) months: Vec<Month>,
}

impl StrategyResult {
    /// What all months cost, in nano-yuan.
    pub(super) fn cost(&self) -> i128 {
        let costs = self.months.iter().map(|month| i128::from(month.cost().0));
        costs.sum()
    }

    /// Energy from the grid, in watt-hours.
    pub(super) fn grid_import_wh(&self) -> i128 {
        let months = self.months.iter();
        months.map(|month| i128::from(month.bought.0)).sum()
    }

    /// The share of the critical load that would be supplied in outages, or `None` if there is
    /// none.
    fn outage_coverage(&self) -> Option<String> {
        let outages = self
            .months
            .iter()
            .filter_map(|month| month.outages.as_ref());
        let (served, critical) = outages.fold((0, 0), |(served, critical), outages| {
            (
                served + i128::from(outages.served.0),
                critical + i128::from(outages.critical.0),
            )
        });
        let share = (critical > 0).then(|| served * 1_000 / critical)?;
        Some(format!("{}.{} %", share / 10, share % 10))
    }
}

/// The percentage change from `first` to `cost`, or the cost itself if `first` is zero.
fn change(cost: i128, first: i128) -> String {
    if first == 0 {
        return format_whole_yuan(cost);
    }
    let change = (cost - first) * 1_000 / first.abs();
    let sign = if change < 0 { "-" } else { "+" };
    format!("{sign}{}.{} %", change.abs() / 10, change.abs() % 10)
}

/// Whole yuan, for tables.
fn format_whole_yuan(nano: i128) -> String {
    shown::decimal(nano, Money::YUAN.0.into(), 0)
}

/// One row per month, and a total. The first strategy is the baseline for the others.
pub(super) fn table(ways: &[StrategyResult]) -> Table {
    let titles = ways.iter().map(|way| format!(">{}", way.title));
    let mut table = Table::of([tr!("CNY")].into_iter().chain(titles));
    let row = |name: String, costs: Vec<i128>| {
        let changes = costs[1..].iter().map(|cost| change(*cost, costs[0]));
        let first = [name, format_whole_yuan(costs[0])].into_iter();
        first.chain(changes).collect::<Vec<String>>()
    };
    let count = ways.first().map_or(0, |way| way.months.len());
    let months = (0..count).map(|place| {
        let name = ways[0].months[place].month.to_string();
        let costs = ways.iter().map(|way| way.months[place].cost().0.into());
        row(name, costs.collect())
    });
    months.for_each(|month| table.row(month));
    if count > 1 {
        table.row(row(
            tr!("total"),
            ways.iter().map(StrategyResult::cost).collect(),
        ));
    }
    table
}

/// Each month's peak demand under each strategy.
pub(super) fn peaks(ways: &[StrategyResult]) -> Table {
    let titles = ways.iter().map(|way| format!(">{}", way.title));
    let mut table = Table::of([tr!("peak, kW")].into_iter().chain(titles));
    for (place, month) in ways[0].months.iter().enumerate() {
        let peak =
            |way: &StrategyResult| shown::decimal(way.months[place].greatest.0.into(), 250, 1);
        table.labeled(month.month.to_string(), ways.iter().map(peak));
    }
    table
}

pub(super) fn demand_text(site: &Site) -> String {
    match site.demand_charge {
        Some(charge) => tr!(
            "A demand charge of {} per kW applies. If you are billed by capacity, use \
             --demand-charge 0.",
            shown::amount(charge)
        ),
        None => tr!("No demand charge is counted. If you pay one, specify --demand-charge."),
    }
}

/// A warning if a period starts or ends within a billing month.
pub(super) fn partial_text(
    site: &Site,
    days: &Days,
    ends: [DeliveryInterval; 2],
) -> Option<String> {
    let is_partial = ends
        .iter()
        .any(|at| days.month(*at) == days.month(at.minus(1)));
    (is_partial && site.demand_charge.is_some())
        .then(|| tr!("Partly covered months bear a full month's demand charge."))
}

/// Formats a saving as "… less", or a negative one as "… more", with any margin.
fn format_saving(nano: i128, chance: Option<Money>) -> String {
    let chance = margin(chance.map(|money| shown::yuan(money.0.into())));
    let money = shown::money(nano.abs()) + &chance;
    match nano {
        ..0 => tr!("{} more", money),
        _ => tr!("{} less", money),
    }
}

/// Formats the margin of a 90% confidence interval, if there is one.
pub(super) fn margin(margin: Option<String>) -> String {
    margin.map_or_else(String::new, |margin| format!(" (± {margin})"))
}

/// The cheaper of the two baseline strategies.
pub(super) fn rule(ways: &[StrategyResult]) -> Option<&StrategyResult> {
    let rules = ways
        .iter()
        .filter(|way| ["greedy", "clock"].contains(&way.way));
    rules.min_by_key(|way| way.cost())
}

/// Sentences on a strategy's savings and its effect on grid import, each with its own baseline.
pub(super) fn sums(ways: &[StrategyResult], own: &str) -> Vec<String> {
    let of = |name: &str| ways.iter().find(|way| way.way == name);
    let (Some(nothing), Some(own), Some(rule)) = (of("nothing"), of(own), rule(ways)) else {
        return Vec::new();
    };
    let saved = |way: &StrategyResult| {
        let saving = Saving::between(&way.months, &own.months);
        format_saving(saving.money.0.into(), saving.money_margin)
    };
    let mut sentences = vec![tr!(
        "Cost: {0} than without a battery, and {1} than the best baseline strategy.",
        saved(nothing),
        saved(rule)
    )];
    if let Some(foresight) = of("foresight") {
        let most = format_saving(rule.cost() - foresight.cost(), None);
        sentences.push(tr!("With perfect foresight: {} than that baseline.", most));
    }
    let saving = Saving::between(&nothing.months, &own.months);
    let bought = saving.bought_margin;
    sentences.push(tr!(
        "Grid import including battery losses: {0} kWh, compared with {1} kWh{2} without a \
         battery.",
        shown::kwh(own.grid_import_wh()),
        shown::kwh(nothing.grid_import_wh()),
        margin(bought.map(|energy| shown::short_kwh(energy.0.into())))
    ));
    if let Some((reserve, served)) =
        of("reserve").and_then(|way| Some((way, way.outage_coverage()?)))
    {
        sentences.push(tr!(
            "A backup reserve costs {0} than no reserve. In an 8-hour outage, {1} of the \
             critical load would be supplied, compared with {2} without it.",
            format_saving(own.cost() - reserve.cost(), None),
            served,
            own.outage_coverage().unwrap_or_default()
        ));
        sentences.push(tr!(
            "Backup needs an inverter and switchgear that can run as an island."
        ));
    }
    if saving.money_margin.is_some() {
        sentences.push(tr!("± marks the 90% confidence interval."));
    }
    let gaps: u32 = own.months.iter().map(|month| month.gaps).sum();
    if gaps > 0 {
        let text = tr!(
            "{} intervals were excluded because readings are missing.",
            gaps
        );
        sentences.push(text);
    }
    sentences
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backtest_costs_are_shown_as_a_change_from_the_baseline() {
        let yuan = i128::from(Money::YUAN.0);
        assert_eq!(change(925 * yuan, 1_000 * yuan), "-7.5 %");
        assert_eq!(change(-20 * yuan, -10 * yuan), "-100.0 %");
        assert_eq!(change(5 * yuan, 0), "5");
        assert_eq!(format_saving(-2 * yuan, None), "2.00 CNY more");
    }
}
