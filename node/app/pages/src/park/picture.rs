//! The picture of the park: its sources, its buildings, and the nodes that sign its ledger.

use std::collections::BTreeMap;

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_reports::checks::node;
use wattle_reports::park::Audience;
use wattle_reports::park::flows::{FlowPeriod, Flows, ParkFlows, ParkTotals};
use wattle_reports::usage::month_name;
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use super::building::{NodeMark, NodeState, Scale, Site};
use super::{Overview, Park};
use crate::ui::{Icon, Tone, badge, icon};

/// In a larger park, the buildings with a dead node or a silent meter are drawn first.
const BUILDINGS_MAX: usize = 64;
/// More buildings than this are drawn small.
const LARGE_MAX: usize = 8;
const WARNINGS_MAX: usize = 5;
/// Settlement follows an hour after delivery. An interval that is twice as old is not shown.
const SETTLED_AGE_MAX: u64 = 2 * DeliveryInterval::PER_HOUR;

pub(super) fn picture(overview: &Overview<'_>, has_market: bool) -> Html {
    let park = overview.park;
    let flows = overview.flows.as_ref();
    let period = flows.map(|it| it.period);
    let offset = park.status.utc_offset_minutes;
    let mut sites = sites(overview);
    if !has_market {
        sites
            .iter_mut()
            .filter_map(|site| site.flows.as_mut())
            .for_each(Flows::leave_market);
    }
    let omitted = sites.len().saturating_sub(BUILDINGS_MAX);
    if omitted > 0 {
        sites.sort_by_key(|it| (!it.needs_attention(), it.id));
        sites.truncate(BUILDINGS_MAX);
    }
    let totals = flows.map(|it| it.totals).unwrap_or_default();
    let scale = Scale::new(period, &sites, totals);
    let is_live = matches!(period, Some(FlowPeriod::Live(_)));
    let (title, time) = title(period, offset);
    html! { section.picture.live[is_live].dense[sites.len() > LARGE_MAX].no-market[!has_market]
        id="picture" {
        div.card-head { h2 { (title) } span.soft { (time) } }
        (sources(totals, last_traded(overview), has_market, &scale))
        ul.sites.sharing[has_market && totals.shared.is_none_or(|it| it.0 > 0)] {
            @for site in &sites { (site.draw(&scale)) }
        }
        div.ledger { (ledger(park)) }
        p.soft id="balance" {
            @if let Some(flows) = flows { (balance(flows, &scale)) }
            @else { (tr!("Figures appear here with the first live readings or the first bills.")) }
            @if let Some(it) = park.flow.filter(|it| is_live && it.reported < it.meters) {
                " " (tr!("{0} of {1} meters reported.", it.reported, it.meters))
            }
            @if omitted > 0 { " " (tr!("{} more buildings are not drawn.", omitted)) }
            @if flows.is_some() && overview.day.audience != Audience::Office {
                " " (tr!("Only the park office and a building's sole tenant see its figures."))
            }
        }
    } }
}

/// Every building that has a meter or a node, by number.
fn sites<'a>(overview: &Overview<'a>) -> Vec<Site<'a>> {
    let status = &overview.park.status;
    let registry = &overview.park.registry;
    let mut all: BTreeMap<BuildingId, Site<'a>> = BTreeMap::new();
    for building in overview.buildings {
        let site = all
            .entry(building.building)
            .or_insert_with(|| Site::new(building.building));
        (site.names, site.silent_meters) = (&building.names, building.meters - building.reporting);
    }
    let located: BTreeMap<_, _> = registry
        .points
        .iter()
        .map(|it| (it.point.id, it.point.building))
        .collect();
    for meter in &registry.meters {
        if let Some(site) = located.get(&meter.point).and_then(|id| all.get_mut(id)) {
            site.has_solar |= matches!(meter.kind, MeterKind::Generation | MeterKind::Export);
            site.has_battery |= meter.kind == MeterKind::Discharge;
        }
    }
    for node in &registry.nodes {
        let is_voter = status.voters.contains(&node.id);
        let state = match () {
            () if !is_voter && !status.learners.contains(&node.id) => continue,
            () if status.unreached.iter().any(|it| it.node == node.id) => NodeState::Offline,
            () if status.sealing.cosigners.contains(&node.id) => NodeState::Signed,
            () if is_voter => NodeState::Unsigned,
            () => NodeState::Copy,
        };
        let site = all
            .entry(node.building)
            .or_insert_with(|| Site::new(node.building));
        site.nodes.push(NodeMark {
            id: node.id,
            state,
            is_leader: status.leader == Some(node.id) && state != NodeState::Offline,
        });
    }
    for (id, flows) in overview.flows.iter().flat_map(|it| &it.buildings) {
        if let Some(site) = all.get_mut(id) {
            site.flows = Some(*flows);
        }
    }
    all.into_values().collect()
}

fn title(period: Option<FlowPeriod>, offset: i16) -> (String, String) {
    let time = |at: DeliveryInterval| moment::day_and_time(at, offset).1;
    match period {
        Some(FlowPeriod::Live(at)) => (
            tr!("The park right now"),
            tr!("Average power, {0} to {1}", time(at), time(at.next())),
        ),
        Some(FlowPeriod::Day(first, last)) => (
            tr!("The day's totals"),
            tr!(
                "{0}, settled up to {1}",
                moment::day_and_time(first, offset).0,
                time(last.next()).replace("00:00", "24:00")
            ),
        ),
        Some(FlowPeriod::Month(month)) => (tr!("The last billed month"), month_name(month)),
        _ => (tr!("The park"), String::new()),
    }
}

/// The label and energy of the latest settled trading, which can be public when the live figure
/// is not.
fn last_traded(overview: &Overview<'_>) -> Option<(String, WattHours)> {
    let FlowPeriod::Live(now) = overview.flows.as_ref()?.period else {
        return None;
    };
    let (at, totals) = overview.day.intervals.iter().next_back()?;
    let time = moment::day_and_time(*at, overview.park.status.utc_offset_minutes).1;
    let energy = WattHours(totals.traded?);
    (now < at.plus(SETTLED_AGE_MAX)).then(|| (tr!("Sold to neighbors at {}", time), energy))
}

/// The three figures above the buildings, each in the color of its lines.
fn sources(
    totals: ParkTotals,
    traded: Option<(String, WattHours)>,
    has_market: bool,
    scale: &Scale,
) -> Html {
    let (sharing, shared) = match traded.filter(|_| totals.shared.is_none()) {
        Some((label, energy)) => (label, Some(energy)),
        None => (tr!("Shared between neighbors"), totals.shared),
    };
    let grid = match totals.grid.map(|it| it.0) {
        None | Some(0) => tr!("Grid"),
        Some(..0) => tr!("To the grid"),
        Some(1..) => tr!("From the grid"),
    };
    let sources = [
        ("park", Icon::Trade, sharing, shared),
        ("sun", Icon::Sun, tr!("Solar"), totals.solar),
        ("grid", Icon::Grid, grid, totals.grid),
    ];
    let sources = sources.into_iter().skip(usize::from(!has_market));
    html! { div.sources { @for (color, symbol, label, energy) in sources { p.(color) {
        (icon(symbol))
        span {
            @match energy {
                Some(energy) => b { @if totals.is_rounded { "≈ " } (scale.text(energy)) },
                None if totals.is_incomplete => b.soft { (tr!("Unknown")) },
                None if scale.has_figures() => b.soft { (tr!("Withheld")) },
                None => b.soft { "–" },
            }
            (label)
        }
    } } } }
}

/// The sum that the picture shows, or what is missing from it.
fn balance(flows: &ParkFlows, scale: &Scale) -> String {
    let ParkTotals {
        solar,
        battery,
        grid,
        used,
        ..
    } = flows.totals;
    let terms = [
        (tr!("Solar"), solar),
        (tr!("Batteries"), battery),
        (tr!("Grid"), grid),
    ];
    let Some(used) = used.filter(|_| terms.iter().all(|(_, it)| it.is_some())) else {
        let all = terms.into_iter().chain([(tr!("Load"), used)]);
        let withheld = all.filter(|(_, it)| it.is_none()).map(|(label, _)| label);
        let withheld = Vec::from_iter(withheld).join(&tr!(", "));
        return if let Some(least) = flows.totals.reported_use.filter(|_| used.is_none()) {
            tr!(
                "Unknown, because a meter did not report: {0}. The load is at least {1}.",
                withheld,
                scale.text(least)
            )
        } else if flows.totals.is_incomplete {
            tr!("Unknown, because a meter did not report: {}.", withheld)
        } else {
            tr!(
                "Withheld, because they would reveal a tenant's meter: {}.",
                withheld
            )
        };
    };
    // A month's import is no net figure, and includes the lines' losses.
    if scale.is_month() {
        return String::new();
    }

    let mut sum = String::new();
    for (label, energy) in terms {
        let energy = energy.unwrap_or(WattHours::ZERO);
        let sign = match energy.0 {
            _ if sum.is_empty() => "",
            0 => continue,
            ..0 => " − ",
            _ => " + ",
        };
        sum += &format!("{sign}{label} {}", scale.text(energy));
    }
    tr!("{0} = {1} {2}.", sum, tr!("Load"), scale.text(used))
}

/// The latest checkpoint's signatures, and the operator's warnings.
fn ledger(park: &Park) -> Html {
    let status = &park.status;
    let offset = park.status.utc_offset_minutes;
    let problems = node::all(status, &park.registry, park.now);
    let faults = [
        node::leader(status),
        node::sealing(status),
        node::contradiction(status),
    ];
    // The other checks notice only later that too few nodes are left to sign.
    let voters = status.voters.iter();
    let reachable = voters.filter(|id| status.unreached.iter().all(|it| it.node != **id));
    let can_sign = reachable.count() >= status.sealing.needed;
    let more = problems.len().saturating_sub(WARNINGS_MAX);
    html! {
        p {
            @if can_sign && park.stale_since.is_none() && faults.iter().all(Option::is_none) {
                (badge(Tone::Good, &tr!("Ledger healthy")))
            } @else {
                (badge(Tone::Bad, &tr!("Ledger needs attention")))
            }
            @if let Some((size, time)) = park.seals.first() {
                " " (tr!(
                    "{0} of {1} nodes signed its {2} entries at {3} ({4} required).",
                    status.sealing.cosigners.len(),
                    status.sealing.voters,
                    shown::grouped((*size).into()),
                    moment::minute_text(*time, offset),
                    status.sealing.needed
                ))
            }
            " " a href="/verify" { (tr!("How to verify the ledger")) }
        }
        @if !problems.is_empty() { details {
            summary { (badge(Tone::Warn, &tr!("Warnings: {}", problems.len()))) }
            ul { @for problem in problems.iter().take(WARNINGS_MAX) {
                li { (one_line(&problem.what)) }
            } }
            @if more > 0 { p { (tr!("{} more. To see all, run: wattle doctor", more)) } }
            @else { p { (tr!("The operator finds each remedy with wattle doctor.")) } }
        } }
    }
}
