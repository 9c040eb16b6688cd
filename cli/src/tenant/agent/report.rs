//! `wattle agent report`: compares the plans' actual or simulated results with the baseline
//! strategies.

use serde::Serialize;
use tr::tr;
use wattle_agent::prelude::*;
use wattle_agent::savings::Saving;
use wattle_agent::site::ServedMeter;
use wattle_efficiency::report::EfficiencyReport;
use wattle_formats::registration::CarbonFactor;
use wattle_words::date::Date;
use wattle_words::document::{Block, Document};
use wattle_words::shown;

use super::args::ReportArgs as AgentReportArgs;
use super::history::SiteHistory;
use super::journal::{Note, Notes};
use super::months::{self, StrategyResult, margin};
use super::settled::Settlements;
use crate::shared::arguments::point::point_of;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

/// The change in consumption since the first plan, against the adjusted baseline.
#[derive(Debug, Clone, Copy, Serialize)]
struct ConsumptionSavings {
    energy: WattHours,
    margin: WattHours,
    days: usize,
    baseline_from: DeliveryInterval,
    baseline_days: usize,
}

/// The battery's results, compared with the baseline strategies.
#[derive(Debug, Serialize)]
struct Report {
    point: u32,
    from: DeliveryInterval,
    until: DeliveryInterval,
    /// The number of intervals that were planned.
    planned: usize,
    ways: Vec<StrategyResult>,
    /// The savings over the better baseline strategy. `beside_nothing` compares with no battery.
    beside_rule: Saving,
    beside_nothing: Saving,
    /// The stored energy that neighbors used in place of the grid's.
    supplied_to_neighbors: WattHours,
    /// The metered energy cost, if the ledger settles the served meter.
    energy_cost: Option<Money>,
    /// The reduction in consumption, or `None` if it cannot be determined.
    unused: Option<ConsumptionSavings>,
    factor: CarbonFactor,
    log: wattle_client::api::Extent,
}

pub(super) fn report(
    args: &AgentReportArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let point = point_of(args.point.point, &args.point.who, settings)?.0;
    let notes = Notes::open(point, settings)?;
    let last = notes.all().last().cloned();
    let last = last.ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("no dispatch plan has been recorded for point {} yet", point),
            tr!(
                "wattle agent run --point {} --battery ENERGY --power POWER",
                point
            ),
        )
    })?;
    // Report only on the notes since the battery's configuration last changed.
    let same = notes.all().iter().rev();
    let same = same.take_while(|note| {
        (note.site.battery, note.site.reserve) == (last.site.battery, last.site.reserve)
            && note.site.serves == last.site.serves
    });
    let from = same.last().map_or(last.at, |note| note.at);
    let history = SiteHistory::read(
        &args.point,
        Some(last.site.serves),
        Some(from.minus(4 * DeliveryInterval::PER_WEEK)),
        false,
        settings,
    )?;
    let mut until = last.at.next().min(history.load.end());
    // The ledger settles points, and the utility bills the main meter.
    let is_settled = last.site.serves == ServedMeter::Point;
    let mut settled = Settlements::default();
    if is_settled {
        settled = Settlements::read(&args.point, &history, from, last.at, settings)?;
        until = until.min(settled.end());
    }
    if until <= from {
        return Err(Failure::new(
            Exit::Failure,
            tr!("none of the planned intervals has been settled yet"),
            tr!("try again later: intervals are settled one hour after delivery"),
        ));
    }
    let ways = strategy_results(&history, &settled, &notes, &last, from, until)?;
    let months = |name: &str| {
        ways.iter()
            .find(|way| way.way == name)
            .map(|way| &*way.months)
    };
    let own = months("metered").or(months("paper")).unwrap_or_default();
    let rule = months::rule(&ways).map_or(&[][..], |way| &way.months);
    let planned = notes.all().iter();
    let planned = planned.filter(|note| (from..until).contains(&note.at));
    let is_metered = history.stored.is_some();
    let supplied_to_neighbors = if is_metered {
        settled.supplied_to_neighbors(until)
    } else {
        let sold = |months: &[Month]| months.iter().map(|it| it.sold.0).sum::<i64>();
        WattHours((sold(own) - sold(months("nothing").unwrap_or_default())).max(0))
    };
    let costs = (from.0..until.0).filter_map(|at| settled.cost(DeliveryInterval(at)));

    let report = Report {
        supplied_to_neighbors,
        energy_cost: (is_metered && is_settled).then(|| Money(costs.map(|it| it.0).sum())),
        point,
        from,
        until,
        planned: planned.count(),
        beside_rule: Saving::between(rule, own),
        beside_nothing: Saving::between(months("nothing").unwrap_or_default(), own),
        unused: unused(args, &history, from, settings)?,
        factor: history.factor,
        log: history.log,
        ways,
    };
    let mut document = document(&report, history.offset);
    document.notes(months::partial_text(
        &last.site,
        &history.days,
        [from, until],
    ));
    document.notes(
        (last.site.sells_stored && !is_metered)
            .then(|| tr!("Simulated sales to neighbors are valued at the feed-in price.")),
    );
    output.show_times(history.offset);
    output.document(&report, &document, args.format)
}

fn unused(
    args: &AgentReportArgs,
    history: &SiteHistory,
    from: DeliveryInterval,
    settings: &Settings,
) -> Result<Option<ConsumptionSavings>, Failure> {
    // The battery's own point says nothing about the park's consumption.
    if history.meter.meter == ServedMeter::Main {
        return Ok(None);
    }
    let (client, participant) = Park::open(settings)?.private_of(&args.point.who)?;
    let since = Date::of(from.start(), history.offset).to_string();
    let analysis =
        client.efficiency::<EfficiencyReport>((participant, history.point), Some(&since))?;
    let estimate = analysis.and_then(|analysis| analysis.report.progress.combined);
    Ok(estimate.map(|estimate| ConsumptionSavings {
        energy: WattHours((estimate.kwh * 1e3) as i64),
        margin: WattHours((estimate.margin_kwh * 1e3) as i64),
        days: estimate.days,
        baseline_from: estimate.baseline_from.first(history.offset),
        baseline_days: estimate.baseline_days,
    }))
}

/// The period's results without a battery, under the baseline strategies, as planned and, for a
/// real battery, as metered.
fn strategy_results(
    history: &SiteHistory,
    settled: &Settlements,
    notes: &Notes,
    last: &Note,
    from: DeliveryInterval,
    until: DeliveryInterval,
) -> Result<Vec<StrategyResult>, Failure> {
    let rate = |at| Some(settled.rate(at, history.prices.at(at)?));
    let prices = Prices::by(from, until, rate).map_err(|error| super::agent_failure(&error))?;
    let backtest = |site| {
        let mut test = Backtest::new(site, &history.load, &prices, &history.days, from..until);
        test.expected = Some(&history.prices);
        test.sun = history.sun.as_ref();
        test.critical = last.site.reserve;
        test
    };
    let mut without_sales = last.site.clone();
    without_sales.sells_stored = false;
    let test = backtest(&without_sales);
    let planned = backtest(&last.site);

    let told = |interval| notes.at(interval).map(|note| note.setpoint);
    let runs = [
        ("nothing", tr!("no battery"), test.run(Strategy::Nothing)),
        ("greedy", tr!("self-use"), test.run(Strategy::Greedy)),
        ("clock", tr!("timer"), test.run(Strategy::Clock)),
        ("paper", tr!("simulated"), planned.run_recorded(&told)),
    ];
    let metered = history.stored.as_ref().map(|stored| {
        let mut test = test.clone();
        test.held = test.plausible_charge(stored);
        let months = test.run_settled(stored, &|at| settled.cost(at));
        ("metered", tr!("metered"), months)
    });
    let ways = runs.into_iter().chain(metered).map(|(way, title, months)| {
        let months = months.map_err(|error| super::agent_failure(&error))?;
        Ok(StrategyResult { way, title, months })
    });
    ways.collect()
}

impl Report {
    /// The strategy to report on: the metered results if there are any, or else the simulated ones.
    fn own(&self) -> &'static str {
        let is_metered = self.ways.iter().any(|way| way.way == "metered");
        if is_metered { "metered" } else { "paper" }
    }

    /// The sentences that follow the monthly tables.
    fn sentences(&self, offset: i16) -> Vec<String> {
        let factor = self.factor.milligrams_per_kwh;
        let displaced = i128::from(self.supplied_to_neighbors.0) * i128::from(factor);
        let avoided = self.beside_nothing.avoided_ug(factor) + displaced;
        let weight = shown::kilograms(avoided.abs());
        let carbon = match avoided {
            ..0 => tr!(
                "{} kg more than without a battery, due to battery losses",
                weight
            ),
            _ => tr!("{} kg less than without a battery", weight),
        };
        let factor = &self.factor;
        let unused = tr!("For consumption savings, see `wattle efficiency report`.");
        let planned = tr!(
            "Planned: {0} of {1} intervals since {2}.",
            self.planned,
            self.until.0 - self.from.0,
            wattle_words::moment::plain_text(self.from, offset)
        );
        let carbon = tr!(
            "CO2 emissions: {0} (emission factor: {1}, {2}).",
            carbon,
            factor.name,
            factor.year
        );
        let mut sentences = months::sums(&self.ways, self.own());
        sentences.extend(self.energy_cost.map(|cost| {
            tr!(
                "The metered result includes the settled energy cost of {}, as in `wattle usage`.",
                shown::amount(cost)
            )
        }));
        if self.supplied_to_neighbors.0 > 0 {
            sentences.push(tr!(
                "Neighbors used {} kWh from the battery, which they did not import.",
                shown::short_kwh(self.supplied_to_neighbors.0.into())
            ));
        }
        sentences.extend([carbon, unused, planned]);
        sentences
    }
}

fn document(report: &Report, offset: i16) -> Document {
    let mut document = Document::new(tr!("Battery savings at point {}", report.point));
    let period = format!(
        "{} – {}",
        wattle_words::moment::plain_text(report.from, offset),
        wattle_words::moment::plain_text(report.until, offset)
    );
    document.notes([period]);
    let money = report.beside_rule;
    let grid = report.beside_nothing;
    let avoided_import = grid.bought.0 + report.supplied_to_neighbors.0;
    let verified = report
        .unused
        .filter(|unused| unused.energy.0.abs() > unused.margin.0);
    let figures = [
        (
            tr!("savings over the best baseline strategy"),
            shown::money(money.money.0.into()),
            money.money_margin.map(|money| shown::money(money.0.into())),
        ),
        (
            tr!("grid import avoided by the battery"),
            format!("{} kWh", shown::short_kwh(avoided_import.into())),
            grid.bought_margin
                .map(|energy| shown::short_kwh(energy.0.into())),
        ),
        (
            tr!("reduction in consumption"),
            verified.map_or_else(
                || tr!("cannot be determined"),
                |unused| format!("{} kWh", shown::short_kwh(unused.energy.0.into())),
            ),
            verified.map(|unused| shown::short_kwh(unused.margin.0.into())),
        ),
    ];
    let figures = figures.map(|(name, value, chance)| (name, value + &margin(chance)));
    document.push(Block::Figures(figures.into()));
    document.table(months::table(&report.ways));
    document.table(months::peaks(&report.ways));
    document.notes(report.sentences(offset));
    document
}
