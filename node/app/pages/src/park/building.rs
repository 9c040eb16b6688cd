//! One building in the picture of the park, with its flows, tenants and nodes.
//!
//! The drawing is 200 by 208 units. The lines of the neighbors and of the grid run through all
//! buildings, so `park.css` draws them, at the heights below.

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_reports::labels::shown_name;
use wattle_reports::park::flows::{FlowPeriod, Flows, ParkTotals};
use wattle_words::shown;

use super::power;
use crate::ui::{Icon, icon};

const ROOF: i64 = 52;
const GROUND: i64 = 138;
const NEIGHBORS_LINE: i64 = 180;
const GRID_LINE: i64 = 202;

/// The outline of each of three kinds of building, and that of its solar panels.
const SHAPES: [(&str, &str); 3] = [
    (
        "M28 138V80l48-20v20l48-20v20l48-20v78z",
        "M32 73l40-17M80 73l40-17M128 73l40-17",
    ),
    ("M28 138V80l72-18 72 18v58z", "M34 73l60-15M106 58l60 15"),
    ("M28 138V70h144v68z", "M36 65l34-9M83 65l34-9M130 65l34-9"),
];

/// What a building's node has done with the latest checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeState {
    Signed,
    Unsigned,
    /// It does not vote, and so never signs.
    Copy,
    Offline,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct NodeMark {
    pub(super) id: NodeId,
    pub(super) state: NodeState,
    pub(super) is_leader: bool,
}

/// A building as the reader may see it.
#[derive(Debug)]
pub(super) struct Site<'a> {
    pub(super) id: BuildingId,
    pub(super) names: &'a [String],
    pub(super) silent_meters: usize,
    pub(super) has_solar: bool,
    pub(super) has_battery: bool,
    pub(super) nodes: Vec<NodeMark>,
    pub(super) flows: Option<Flows>,
}

/// The unit of the picture's figures, and the width of its lines.
#[derive(Debug)]
pub(super) struct Scale {
    period: Option<FlowPeriod>,
    largest: i64,
    /// Whether the park's plants may be generating.
    has_sun: bool,
}

impl Scale {
    pub(super) fn new(period: Option<FlowPeriod>, sites: &[Site<'_>], totals: ParkTotals) -> Scale {
        let flows = sites.iter().filter_map(|it| it.flows);
        let lines = flows.flat_map(|it| [it.solar, it.to_neighbors, it.from_neighbors, it.grid]);
        Scale {
            period,
            largest: lines.map(|it| it.0.abs()).max().unwrap_or(0).max(1),
            has_sun: period.is_some() && totals.solar.is_none_or(|it| it.0 > 0),
        }
    }

    pub(super) fn has_figures(&self) -> bool {
        self.period.is_some()
    }

    /// Power for an interval, and energy for a longer period, without a sign.
    pub(super) fn text(&self, energy: WattHours) -> String {
        let size = energy.0.abs();
        match self.period {
            Some(FlowPeriod::Live(_)) => power(WattHours(size)),
            _ => tr!(
                "{} kWh",
                shown::decimal(size.into(), 1_000, u32::from(size < 10_000))
            ),
        }
    }

    pub(super) fn is_month(&self) -> bool {
        matches!(self.period, Some(FlowPeriod::Month(_)))
    }

    /// A vertical line with an arrow from one height to another. It has none without energy.
    fn arrow(&self, color: &str, x: i64, from: i64, to: i64, energy: WattHours) -> Html {
        let width = 3 + i128::from(energy.0.abs()) * 11 / i128::from(self.largest);
        let half = width / 2 + 5;
        let length = 11 * (to - from).signum();
        let line = format!("M{x} {from}V{}", to - length);
        html! { @if energy.0 != 0 { g.(color) {
            path.wire d=(line) stroke-width=(width) {}
            path.current d=(line) stroke-width=(width) {}
            path.head d={ "M" (x) " " (to) "l" (half) " " (-length) "h" (-2 * half) "z" } {}
        } } }
    }
}

impl Site<'_> {
    pub(super) fn new(id: BuildingId) -> Self {
        Site {
            id,
            names: &[],
            silent_meters: 0,
            has_solar: false,
            has_battery: false,
            nodes: Vec::new(),
            flows: None,
        }
    }

    pub(super) fn needs_attention(&self) -> bool {
        self.silent_meters > 0 || self.nodes.iter().any(|it| it.state == NodeState::Offline)
    }

    pub(super) fn draw(&self, scale: &Scale) -> Html {
        let names = Vec::from_iter(self.names.iter().map(|it| shown_name(it))).join(", ");
        html! { li.site data-building=(self.id.0) {
            (self.drawing(scale))
            div.about {
                @if !names.is_empty() { p.tenants title=(names) { bdi { (names) } } }
                @for (color, [short, label], energy) in self.exchanges() { p.exchange.(color) {
                    span.short { (short) " " } span.long { (label) " " } b { (scale.text(energy)) }
                } }
                @if self.silent_meters > 0 {
                    p.text-warn { (tr!("Meters not reporting: {}", self.silent_meters)) }
                }
            }
            div.nodes {
                @for node in &self.nodes { (node.draw()) }
            }
        } }
    }

    /// What crosses the building's connection, with its color, a phone's label and the full one.
    fn exchanges(&self) -> impl Iterator<Item = (&'static str, [String; 2], WattHours)> {
        let flows = self.flows.unwrap_or_default();
        let grid = match flows.grid.0 {
            ..0 => [tr!("building" => "Exports"), tr!("To the grid")],
            _ => [tr!("building" => "Imports"), tr!("From the grid")],
        };
        let sent = [tr!("building" => "Sends"), tr!("To neighbors")];
        let received = [tr!("building" => "Receives"), tr!("From neighbors")];
        let all = [
            ("park", sent, flows.to_neighbors),
            ("park", received, flows.from_neighbors),
            ("grid", grid, flows.grid),
        ];
        all.into_iter().filter(|(.., energy)| energy.0 != 0)
    }

    fn drawing(&self, scale: &Scale) -> Html {
        let (walls, panels) = SHAPES[usize::from(self.id.0) % SHAPES.len()];
        let title = tr!("Building {}", self.id.0);
        let inside = self.flows.map(|flows| {
            let battery = match flows.battery.0 {
                0 => None,
                ..0 => Some(tr!("Charging")),
                _ => Some(tr!("Discharging")),
            };
            let battery = battery.map(|label| format!("{label} {}", scale.text(flows.battery)));
            let solar = format!("{} {}", tr!("Solar"), scale.text(flows.solar));
            let used = format!("{} {}", tr!("Load"), scale.text(flows.used));
            ((flows.solar.0 != 0).then_some(solar), used, battery)
        });
        let spoken = inside.iter().flat_map(|(solar, used, battery)| {
            [solar.as_deref(), Some(used.as_str()), battery.as_deref()]
        });
        let spoken = Vec::from_iter([title.as_str()].into_iter().chain(spoken.flatten()));
        html! { svg viewBox="0 0 200 208" role="img" aria-label=(spoken.join(", ")) {
            (self.lines(scale))
            path.walls d=(walls) {}
            @if self.has_solar { path.panels d=(panels) {} }
            @if self.has_battery { path.battery d="M176 138v-24h4v-3h8v3h4v24z" {} }
            text.number x="100" y="124" { (self.id.0) }
            text.name x="100" y=(if inside.is_some() { 99 } else { 114 }) { (title) }
            @if let Some((_, used, battery)) = &inside {
                text x="100" y="116" { (used) }
                @if let Some(battery) = battery { text x="100" y="131" { (battery) } }
            }
            @if let Some(solar) = self.flows.map(|it| it.solar).filter(|it| it.0 != 0) {
                text.solar x="100" y="12" { (scale.text(solar)) }
            }
        } }
    }

    /// Arrows for a building whose figures the reader may see, and plain connections otherwise.
    fn lines(&self, scale: &Scale) -> Html {
        let Some(flows) = self.flows else {
            return html! {
                @if self.has_solar && scale.has_sun { path.rays.sun d="M70 8v38M100 2v44M130 8v38" {} }
                path.idle.park d={ "M80 " (GROUND) "V" (NEIGHBORS_LINE) } {}
                path.idle.grid d={ "M120 " (GROUND) "V" (GRID_LINE) } {}
            };
        };
        let (from, to) = match flows.grid.0 {
            ..0 => (GROUND, GRID_LINE - 2),
            _ => (GRID_LINE, GROUND + 2),
        };
        html! {
            (scale.arrow("sun", 100, 18, ROOF, flows.solar))
            (scale.arrow("park", 58, GROUND, NEIGHBORS_LINE - 3, flows.to_neighbors))
            (scale.arrow("park", 96, NEIGHBORS_LINE, GROUND + 2, flows.from_neighbors))
            (scale.arrow("grid", 140, from, to, flows.grid))
        }
    }
}

impl NodeMark {
    fn draw(&self) -> Html {
        let (class, symbol, state) = match self.state {
            NodeState::Signed => ("signed", Icon::Check, tr!("node" => "signed")),
            NodeState::Unsigned => ("unsigned", Icon::Clock, tr!("node" => "not signed yet")),
            NodeState::Copy => ("unsigned", Icon::Info, tr!("node" => "keeps a copy")),
            NodeState::Offline => ("offline", Icon::Alert, tr!("node" => "offline")),
        };
        let name = if self.is_leader {
            tr!("Node {} (leader)", self.id)
        } else {
            tr!("Node {}", self.id)
        };
        html! { span.node.(class) data-node=(self.id.0) title={ (name) " " (state) } {
            (icon(symbol)) span { (name) " " b { (state) } }
        } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_in_the_building_diagram_are_html_escaped() {
        let names = ["<b>\"mill\"</b>".to_owned()];
        let site = Site {
            names: &names,
            ..Site::new(BuildingId(1))
        };
        let scale = Scale::new(None, &[], ParkTotals::default());
        let page = site.draw(&scale).into_string();
        assert_eq!(page.matches("&lt;b&gt;&quot;mill").count(), 2, "{page}");
    }
}
