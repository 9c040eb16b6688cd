//! One interval of a participant: its readings, trades and charges.

use std::collections::BTreeMap;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{Day, SettledLine, Trade};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::units::WattHours;
use wattle_reports::daily::Measure;
use wattle_reports::invoice::{Bill, ratio};
use wattle_reports::labels::{line_name, meter_name};
use wattle_reports::usage::{Period, Settled, Span};
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::frame::Content;
use crate::tenant::{Links, Stage, back_link, bills, content};
use crate::ui::{Icon, Tone, badge, empty, heading};

/// What a meter's register showed at both ends of the interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Registers {
    /// The meter.
    pub meter: MeterId,
    /// What it counts.
    pub kind: MeterKind,
    /// The register at the start, if it was read then.
    pub begin: Option<WattHours>,
    /// The register at the end, if it was read then.
    pub end: Option<WattHours>,
    /// The metered energy, accounting for the transformer ratio and any replacement.
    pub energy: Option<WattHours>,
    /// Whether the settlement rests on an estimate instead.
    pub is_estimate: bool,
}

/// A point in this interval.
#[derive(Debug)]
pub struct Point {
    /// Its settlement.
    pub line: SettledLine,
    /// Its orders that were filled.
    pub trades: Vec<Trade>,
    /// Its meters.
    pub meters: Vec<Registers>,
}

/// Everything on the page.
#[derive(Debug)]
pub struct Explained {
    /// The participant.
    pub participant: ParticipantId,
    /// Which interval.
    pub interval: DeliveryInterval,
    /// The participant's points.
    pub points: Vec<Point>,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
}

/// What the billing rules add to the page.
#[derive(Debug, Default)]
pub struct Billing {
    /// Each point's deliveries under solar contracts.
    pub deliveries: BTreeMap<PointId, Vec<SupplyDelivery>>,
    /// Each meter's asset number and transformer ratio, and whether it has sub-meters.
    pub meters: BTreeMap<MeterId, (Option<String>, Ratio, bool)>,
    /// The month's bill, whose readings also cover hand-read meters.
    pub bill: Option<Bill>,
    /// How final the figures are.
    pub stage: Stage,
}

/// Renders the page.
pub fn explained(page: &Explained, billing: &Billing) -> Content {
    let period = Period::of(Span::Interval, page.interval, page.utc_offset_minutes);
    let day = period.within(Span::Day);
    let body = html! {
        (back_link(&Links(page.participant).energy(day), &day.name()))
        (heading(&period.name(), "", html! {}))
        @if page.points.is_empty() {
            section { (empty(Icon::Clock, &tr!("This interval has not been settled."))) }
        }
        @for point in &page.points { (of_point(point, billing)) }
        @if let Some(bill) = &billing.bill { (bills::readings(bill)) }
        (billing.stage.remark())
    };
    content(period.to_string(), &body)
}

fn of_point(point: &Point, billing: &Billing) -> Html {
    let line = &point.line;
    let sums = Day::of_lines(line.interval, std::slice::from_ref(line));
    let deliveries = billing
        .deliveries
        .get(&line.point)
        .cloned()
        .unwrap_or_default();
    let settled = Settled::new(line.clone(), deliveries, None);
    let name = tr!("Point {}", line.point.0);
    html! { div.cards {
        section.charges {
            div.card-head { h2 { (tr!("Itemized charges")) } (badge(Tone::Neutral, &name)) }
            (amounts(&settled, &sums))
            (trades(&point.trades))
            // A drafted result has no ledger entry yet.
            @if let Some(run) = line.last().filter(|run| run.leaf > 0) { details {
                summary { (tr!("Ledger entry {}.", run.leaf)) }
                p.soft { (tr!("The command line shows the full calculation and its signed sources:")) }
                code { "wattle help statement explain" }
                } }
        }
        section.meters {
            h2 { (tr!("Meter readings")) }
            ul.rows { @for one in &point.meters { (meter(one, billing)) } }
            dl.facts.savings { @for measure in Measure::columns(&sums) {
                @if measure != Measure::Charges {
                    dt { (measure.label()) } dd { (shown::kwh(measure.value(&sums))) " kWh" }
                }
            } }
        }
    } }
}

fn meter(meter: &Registers, billing: &Billing) -> Html {
    let setup = billing.meters.get(&meter.meter).cloned();
    let (asset, factor, is_parent) = setup.unwrap_or((None, Ratio::ONE, false));
    let number = asset.map_or_else(|| format!("#{}", meter.meter), |asset| one_line(&asset));
    let kwh = |energy: WattHours| shown::kwh(energy.0.into());
    html! { li {
        div {
            (tr!("{name}, {0}", meter_name(meter.kind), name = number))
            span.soft { @match (meter.begin.zip(meter.end), meter.energy) {
                (Some((begin, end)), _) => {
                    (kwh(begin)) " → " (kwh(end))
                    @if factor != Ratio::ONE { " · " (tr!("ratio {}", ratio(factor))) }
                }
                (None, Some(_)) => (tr!("interval data")),
                (None, None) if meter.is_estimate => (tr!("not read")),
                (None, None) => (tr!("This reading is archived in the ledger.")),
            } }
            @if is_parent { span.soft { (tr!("Sub-meters are deducted from this meter.")) } }
        }
        span.trailing {
            @if let Some(energy) = meter.energy { b { (shown::energy(energy)) } }
            @if meter.is_estimate { (badge(Tone::Warn, &tr!("Estimated"))) }
        }
    } }
}

fn trades(all: &[Trade]) -> Html {
    html! {
        @if !all.is_empty() {
            ul.soft { @for trade in all { li {
                (tr!(
                    "Filled {0} order: {1} at {2}, total {3}",
                    side(trade.side),
                    shown::energy(trade.filled),
                    shown::unit_price(trade.price),
                    shown::money(-i128::from(trade.amount.0))
                ))
                " " span.soft { (tr!("(entry {})", trade.leaf)) }
            } } }
        }
    }
}

fn amounts(settled: &Settled, sums: &Day) -> Html {
    let line = &settled.line;
    let yuan = |nano| shown::decimal(nano, 1_000_000_000, 4);
    html! {
        ul.rows { @for charge in settled.charges() { li {
            div { (line_name(charge.kind)) span.soft { (charge.formula()) } }
            b.number { (yuan(charge.amount)) }
        } } }
        dl.facts.savings { @for measure in [Measure::Charges, Measure::GridOnly, Measure::Savings] {
            dt { (measure.label()) } dd { (yuan(measure.value(sums))) " " (tr!("CNY")) }
        } }
        p.soft {
            (tr!("Retail price: {}.", shown::unit_price(line.retail))) " "
            @if let Some(price) = line.feed_in { (tr!("Feed-in price: {}.", shown::unit_price(price))) " " }
            (tr!("A negative cost is a credit."))
        }
    }
}

/// The translated name of a side.
fn side(side: Side) -> String {
    match side {
        Side::Buy => tr!("buy"),
        Side::Sell => tr!("sell"),
    }
}
