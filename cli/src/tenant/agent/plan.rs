//! `wattle agent plan`: what a battery should do in the next two days, and why.

use std::io::{self, Write};
use std::time::Duration;

use maud::{Html, html};
use serde::Serialize;
use tr::tr;
use wattle_agent::controller::Controller;
use wattle_agent::prelude::*;
use wattle_agent::sales::Sales;
use wattle_client::api::Extent;
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use super::args::PlanArgs;
use super::history::SiteHistory;
use super::shifting::{self, BlockBid, Loads};
use super::steer::{GatewayBattery, Observation};
use super::{site, weather};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

/// How long a plan may take before the simple rule decides.
const TIME_MOST: Duration = Duration::from_secs(2);

/// The plan with what it is for.
#[derive(Debug, Serialize)]
struct Report<'a> {
    point: u32,
    site: &'a Site,
    /// What the battery holds at its beginning. Like every charge here, it includes the floor.
    held: WattHours,
    /// The end of the time in which the battery is kept full.
    full_until: Option<DeliveryInterval>,
    warnings: Vec<String>,
    /// The sentences about the site and the time in which the battery is kept full.
    #[serde(skip)]
    notes: Vec<String>,
    peak: Peak,
    /// When the loads run that can move.
    runs: Vec<shifting::Run>,
    #[serde(flatten)]
    plan: Plan,
    /// The log that the readings were taken from.
    log: Extent,
}

/// Peak demand in watts: metered this month, and expected during the plan.
#[derive(Debug, Serialize)]
struct Peak {
    month_w: i64,
    without_battery_w: i64,
    with_battery_w: i64,
}

impl Peak {
    fn of(plan: &Plan, history: &SiteHistory) -> Peak {
        let highest = |import: fn(&Step) -> i64| {
            plan.steps
                .iter()
                .map(|step| 4 * import(step) / i64::from(step.quarters))
                .fold(0, i64::max)
        };
        Peak {
            month_w: 4 * history.peak().0,
            without_battery_w: highest(|step| {
                step.bought.0 - step.sold.0 - step.charged.0 + step.given.0
            }),
            with_battery_w: highest(|step| step.bought.0 - step.sold.0),
        }
    }

    fn text(&self, site: &Site) -> String {
        let [month, without, with] = [self.month_w, self.without_battery_w, self.with_battery_w]
            .map(|watts| shown::decimal(watts.into(), 1_000, 1));
        let peaks = tr!(
            "Peak demand so far this month: {0} kW. Expected in this period: {1} kW \
             without the battery, {2} kW with it.",
            month,
            without,
            with
        );
        format!("{peaks} {}", super::months::demand_text(site))
    }
}

/// Steps of a plan that follow each other for the same reason.
struct PlanSegment {
    from: DeliveryInterval,
    until: DeliveryInterval,
    charged: i128,
    given: i128,
    held: WattHours,
    reason: Reason,
    price: Price,
}

pub(super) fn run(
    args: &PlanArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let mut options = site::options(&args.battery)?;
    let full_until = site::full_until(&args.operation, settings)?;
    let serves = args.operation.serves.map(Into::into);
    let mut history = SiteHistory::read(&args.point, serves, None, args.trade, settings)?;
    history.weather = weather::read_from(&args.weather, history.now, history.offset)?;
    let battery = GatewayBattery::new(&args.gateway, options.capacity);
    let observed = battery.map(|it| it.observe(&mut options)).transpose()?;
    let site = &history.site(&options)?;
    let held = observed.as_ref().map(|it| it.stored).or(args.held);
    let held = held.unwrap_or(WattHours(options.capacity.0 / 2));
    let start = Start {
        held: site::usable(site, held),
        peak: history.peak(),
        full_until,
    };
    let loads = Loads::new(&args.movable, &history);
    let (mut plan, load, sun) = make(&history, site, start, &loads)?;
    let mut warnings = history.warnings.clone();
    warnings.extend(shortfall_warnings(&plan, history.offset));
    warnings.extend(
        observed
            .iter()
            .flat_map(|it| it.warnings(&history, &load, sun.as_ref())),
    );
    warnings.extend(
        observed
            .iter()
            .flat_map(|it| it.backup_warnings(&plan, site)),
    );
    warnings.iter().for_each(|text| site::warn(text));
    let mut notes = vec![site::text(site)];
    if !observed
        .as_ref()
        .is_some_and(Observation::is_out_of_control)
    {
        notes.extend(full_text(&plan, site, start, history.offset));
    }
    notes.extend((!history.deliveries.is_empty()).then(|| {
        tr!("The plan includes your sell orders. It assumes that those still open will fill.")
    }));
    include_floor(&mut plan, site);
    let wanted = loads.day_ahead_bid(&plan, &history);
    let report = Report {
        point: history.point.0,
        site,
        held,
        full_until,
        warnings,
        notes,
        peak: Peak::of(&plan, &history),
        runs: loads.runs(&plan),
        plan,
        log: history.log,
    };
    output.show_times(history.offset);
    output.print(&report, |writer| match args.format {
        PageFormat::Text => write(writer, &report, wanted.as_ref(), &history),
        PageFormat::Html => html(writer, &report, history.offset),
    })
}

/// The state from which a plan starts.
#[derive(Debug, Clone, Copy)]
pub(super) struct Start {
    /// The usable charge.
    pub(super) held: WattHours,
    /// The month's highest interval import.
    pub(super) peak: WattHours,
    pub(super) full_until: Option<DeliveryInterval>,
}

/// Says what was sold ahead and cannot be delivered.
pub(super) fn shortfall_warnings(plan: &Plan, offset: i16) -> impl Iterator<Item = String> {
    plan.shortfalls.iter().map(move |shortfall| {
        tr!(
            "the battery cannot deliver {0} kWh of your sell orders from {1} to {2}, and you pay \
             for what you do not deliver; reduce those that are still open: wattle orders",
            shown::short_kwh(shortfall.missing.0.into()),
            wattle_words::moment::plain_text(shortfall.first, offset),
            wattle_words::moment::day_and_time(shortfall.last.next(), offset).1
        )
    })
}

/// Says when a battery that is kept full will be full.
pub(super) fn full_text(plan: &Plan, site: &Site, start: Start, offset: i16) -> Option<String> {
    let first = plan.steps.first()?.from;
    let end = start.full_until.filter(|end| first < *end)?;
    let time = |at| wattle_words::moment::plain_text(at, offset);
    let is_full =
        |held: WattHours| 100 * i128::from(held.0) >= 99 * i128::from(site.battery.capacity.0);
    let mut steps = plan.steps.iter().take_while(|step| step.from < end);
    let filled = steps.find(|step| is_full(step.held));
    Some(match filled {
        _ if is_full(start.held) => tr!("The battery is kept full until {}.", time(end)),
        Some(step) => tr!(
            "The battery should be full by {0}, and is kept full until {1}.",
            time(step.from.plus(step.quarters.into())),
            time(end)
        ),
        None => tr!(
            "The battery keeps its charge until {}, but its power or the connection limit does \
             not let it fill by then.",
            time(end)
        ),
    })
}

/// Turns usable charges into those that the battery's own display shows.
fn include_floor(plan: &mut Plan, site: &Site) {
    for step in &mut plan.steps {
        let setpoint = &mut step.setpoint;
        for charge in [
            &mut step.held,
            &mut setpoint.store_up_to,
            &mut setpoint.fill_up_to,
            &mut setpoint.give_down_to,
            &mut setpoint.sell_down_to,
            &mut setpoint.keep,
        ] {
            *charge = site::stored(site, *charge);
        }
    }
}

/// Plans from what is known now; also gives the forecasts of load and sun.
pub(super) fn make(
    history: &SiteHistory,
    site: &Site,
    start: Start,
    loads: &Loads,
) -> Result<(Plan, Forecast, Option<Forecast>), Failure> {
    // The timer is fitted to the past at the grid's prices.
    let mut without_sales = site.clone();
    without_sales.sells_stored = false;
    let controller = Controller::new(&without_sales, history.history());
    let outlook = controller
        .with_sales(history.sales.as_ref())
        .outlook(history.now);
    let outlook = outlook.map_err(|error| super::agent_failure(&error))?;
    let mut fixed = outlook.load.clone();
    loads.existing.iter().for_each(|load| fixed.exclude(load));
    let mut situation = outlook.situation(start.held, start.peak);
    situation.full_until = start.full_until;
    // Without --trade, stored energy leaves the point only for an order.
    let none = Sales::default();
    situation.sales = history
        .sales
        .as_ref()
        .or(site.sells_stored.then_some(&none));
    situation.deliveries = Some(&history.deliveries);
    situation.load = &fixed;
    situation.movable = &loads.windows;
    situation.time_most = Some(TIME_MOST);
    let plan = Plan::make(site, &situation);
    let plan = plan
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("check the planning options")))?;
    Ok((plan, outlook.load, outlook.sun))
}

/// A reason in a few words.
pub(super) fn reason_text(reason: Reason) -> String {
    match reason {
        Reason::StoresSun => tr!("store solar"),
        Reason::FillsInCheapHours => tr!("charge off-peak"),
        Reason::FillsReserve => tr!("refill reserve"),
        Reason::ServesDearHours => tr!("supply at peak"),
        Reason::SellsInDearHours => tr!("sell at peak"),
        Reason::DeliversOrder => tr!("deliver order"),
        Reason::FillsForOrder => tr!("charge for order"),
        Reason::CutsPeak => tr!("peak shaving"),
        Reason::KeepsReserve => tr!("keep reserve"),
        Reason::WaitsForDearerHours => tr!("wait for peak"),
        Reason::Full => tr!("full"),
        Reason::Empty => tr!("empty"),
    }
}

fn stretches(plan: &Plan) -> Vec<PlanSegment> {
    let mut stretches: Vec<PlanSegment> = Vec::new();
    for step in &plan.steps {
        let until = step.from.plus(u64::from(step.quarters));
        match stretches.last_mut() {
            Some(last) if last.reason == step.reason && last.price == step.price => {
                last.until = until;
                last.charged += i128::from(step.charged.0);
                last.given += i128::from(step.given.0);
                last.held = step.held;
            }
            _ => stretches.push(PlanSegment {
                from: step.from,
                until,
                charged: step.charged.0.into(),
                given: step.given.0.into(),
                held: step.held,
                reason: step.reason,
                price: step.price,
            }),
        }
    }
    stretches
}

fn table(plan: &Plan, offset: i16) -> Table {
    let numbers = [
        tr!("charge"),
        tr!("discharge"),
        tr!("stored"),
        tr!("CNY/kWh"),
    ]
    .map(|head| format!(">{head}"));
    let mut table = Table::of(
        [tr!("from"), tr!("until")]
            .into_iter()
            .chain(numbers)
            .chain([tr!("reason")]),
    );
    for row in stretches(plan) {
        let (_, until) = wattle_words::moment::day_and_time(row.until, offset);
        table.row([
            wattle_words::moment::plain_text(row.from, offset),
            until,
            shown::short_kwh(row.charged),
            shown::short_kwh(row.given),
            shown::short_kwh(row.held.0.into()),
            shown::price(row.price),
            reason_text(row.reason),
        ]);
    }
    table
}

fn expected(plan: &Plan, site: &Site) -> String {
    let bill = shown::money(plan.bill.0.into());
    let without = shown::money(plan.bill_without.0.into());
    if site.sells_stored {
        return tr!(
            "Energy is in kWh. Expected energy cost for this period: {0}, compared with {1} \
             without the battery. This includes expected sales to neighbors, but not purchases \
             from them or the value of the remaining charge.",
            bill,
            without
        );
    }

    tr!(
        "Energy is in kWh. Expected energy cost for this period: {0}, compared with {1} without \
         the battery. This excludes trading within the park and the value of the remaining \
         charge.",
        bill,
        without
    )
}

fn write(
    writer: &mut dyn Write,
    report: &Report<'_>,
    bid: Option<&BlockBid>,
    history: &SiteHistory,
) -> io::Result<()> {
    table(&report.plan, history.offset).write(writer, "")?;
    writeln!(writer)?;
    shifting::write(writer, &report.runs, bid, report.point, history)?;
    if let Some(trouble) = &report.plan.trouble {
        paragraph(writer, &trouble.to_string())?;
    }
    for note in &report.notes {
        paragraph(writer, note)?;
    }
    paragraph(writer, &expected(&report.plan, report.site))?;
    paragraph(writer, &report.peak.text(report.site))
}

/// What the battery holds, as a line over the two days.
fn chart(plan: &Plan, capacity: WattHours) -> Html {
    let first = plan.steps.first().map_or(0, |step| step.from.0);
    let points = plan.steps.iter().map(|step| {
        let later = step.from.0 + u64::from(step.quarters) - first;
        let height = step.held.0 * 100 / capacity.0.max(1);
        format!("{},{}", later * 4, 100 - height)
    });
    let points: Vec<String> = points.collect();
    html! { svg viewBox="0 -4 768 108" role="img" width="100%" {
        title { (tr!("state of charge")) }
        path d="M0 0H768M0 100H768" stroke="currentColor" opacity=".3" {}
        polyline points=(points.join(" ")) fill="none" stroke="#0b8f68" stroke-width="2" {}
    } }
}

fn html(writer: &mut dyn Write, report: &Report<'_>, offset: i16) -> io::Result<()> {
    let mut document = Document::new(tr!("Battery dispatch plan for point {}", report.point));
    if let Some(trouble) = &report.plan.trouble {
        document.text(trouble.to_string());
    }
    for text in report.warnings.iter().chain(&report.notes) {
        document.text(text.clone());
    }
    document.text(expected(&report.plan, report.site));
    document.text(report.peak.text(report.site));
    let capacity = site::stored(report.site, report.site.battery.capacity);
    document.push(Block::Html(chart(&report.plan, capacity)));
    let capacity = shown::short_kwh(capacity.0.into());
    document.notes([tr!("State of charge, 0 to {} kWh", capacity)]);
    document.table(table(&report.plan, offset));
    document.notes(report.runs.iter().map(|run| run.text(offset)));
    document.write_html(writer)
}
