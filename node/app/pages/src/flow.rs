//! The energy flow diagram: the sources and the load, joined at one bus.

use maud::{Html, html};
use tr::tr;
use wattle_words::shown;

use crate::ui::Icon;

/// The vertical distance between sources.
const ROW: usize = 60;

/// Mean power in an interval. A source without a value is omitted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Flows {
    /// Solar generation.
    pub solar_w: Option<i64>,
    /// Battery discharge; negative while charging.
    pub battery_w: Option<i64>,
    /// Grid import; negative for export.
    pub grid_w: Option<i64>,
    /// Purchases from neighbors; negative for sales.
    pub park_w: Option<i64>,
    /// The load.
    pub load_w: Option<i64>,
}

/// Renders the diagram.
pub(crate) fn diagram(flows: &Flows) -> Html {
    let grid = [tr!("To the grid"), tr!("Grid"), tr!("From the grid")];
    draw(flows, grid)
}

/// Renders an interval before settlement, when `grid_w` still includes trades with neighbors.
pub fn unsettled(flows: &Flows) -> Html {
    draw(flows, [tr!("Exporting"), tr!("Grid"), tr!("Importing")])
}

/// Each source has labels for outflow, no flow and inflow.
fn draw(flows: &Flows, grid: [String; 3]) -> Html {
    let solar = [(); 3].map(|()| tr!("Solar"));
    let battery = [tr!("Charging"), tr!("Battery"), tr!("Discharging")];
    let park = [tr!("To neighbors"), tr!("Neighbors"), tr!("From neighbors")];
    let sources = [
        ("sun", Icon::Sun, flows.solar_w, &solar),
        ("storage", Icon::Battery, flows.battery_w, &battery),
        ("park", Icon::Park, flows.park_w, &park),
        ("grid", Icon::Grid, flows.grid_w, &grid),
    ];
    let sources = sources
        .into_iter()
        .filter_map(|(color, icon, watts, labels)| {
            Some((color, icon, watts?, &labels[(watts?.signum() + 1) as usize]))
        });
    let sources: Vec<_> = sources.collect();
    let height = (sources.len() * ROW).max(140);
    let middle = height / 2;
    let load = (
        tr!("Load"),
        flows.load_w.map_or_else(|| "–".to_owned(), power),
    );
    let spoken = sources
        .iter()
        .map(|(.., watts, label)| format!("{label} {}, ", power(*watts)));
    let spoken = format!("{}{} {}", spoken.collect::<String>(), load.0, load.1);
    html! { svg.flow viewBox={ "0 0 340 " (height) } role="img" aria-label=(spoken) {
        @for (row, (color, icon, watts, label)) in sources.iter().enumerate() {
            @let y = (2 * row + 1) * height / (2 * sources.len());
            g.(color).idle[*watts == 0].outward[*watts < 0] {
                (wire(&format!("M142 {y}h24C206 {y} 196 {middle} 236 {middle}")))
                @let arrow = if *watts < 0 { "m5-6-10 6 10 6z" } else { "m-5-6 10 6-10 6z" };
                path.arrow d={ "M156 " (y) (arrow) } {}
                (node(*icon, 120, y, 22))
                text x="90" y=(y - 6) text-anchor="end" { (label) }
                text.value x="90" y=(y + 14) text-anchor="end" { (power(*watts)) }
            }
        }
        g.("use").idle[flows.load_w.is_none_or(|watts| watts == 0)] {
            (wire(&format!("M236 {middle}h30")))
            circle.bus cx="236" cy=(middle) r="5" {}
            (node(Icon::Building, 295, middle, 29))
            text x="295" y=(middle - 39) text-anchor="middle" { (load.0) }
            text.value x="295" y=(middle + 51) text-anchor="middle" { (load.1) }
        }
    } }
}

fn wire(path: &str) -> Html {
    html! { path.wire d=(path) {} path.current d=(path) {} }
}

fn node(icon: Icon, x: usize, y: usize, radius: usize) -> Html {
    html! {
        circle cx=(x) cy=(y) r=(radius) {}
        path.symbol d=(icon.path()) transform={ "translate(" (x - 12) " " (y - 12) ")" } {}
    }
}

fn power(watts: i64) -> String {
    let watts = i128::from(watts).abs();
    format!(
        "{} kW",
        shown::decimal(watts, 1_000, u32::from(watts < 1_000_000))
    )
}
