//! A chart of actual against reference values. It needs no style sheet, so it also works in a
//! saved report.

use maud::{Html, html};
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_words::document::Block;
use wattle_words::shown;

use crate::statistics::mean;

/// The plot area within the 350 by 230 image.
const LEFT: f64 = 56.0;
const RIGHT: f64 = 344.0;
const TOP: f64 = 30.0;
const BOTTOM: f64 = 165.0;
/// The color and dash pattern of both lines.
const STROKES: [(&str, &str); 2] = [("#d97706", "none"), ("#0b9a6f", "5 3")];

/// What a chart shows.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", schemars(rename = "ChartQuantity"))]
pub enum Quantity {
    /// Mean kW outside operating hours, by time of day.
    OffHoursPower,
    /// Consumption in kWh a day.
    DailyConsumption,
    /// Generation in kWh a day.
    DailyGeneration,
    /// The demand charge in CNY a month.
    MonthlyCharge,
}

/// Two series over the same labels.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Chart {
    /// The quantity and its unit.
    pub quantity: Quantity,
    /// The times, dates or months.
    pub labels: Vec<String>,
    /// The actual values.
    pub actual: Vec<f64>,
    /// The expected or achievable values.
    pub reference: Vec<f64>,
}

impl Chart {
    pub(crate) fn new(quantity: Quantity, points: Vec<(String, f64, f64)>) -> Chart {
        let (labels, actual, reference) = points.into_iter().collect();
        Chart {
            quantity,
            labels,
            actual,
            reference,
        }
    }

    /// The titles of the vertical axis, the horizontal axis and the reference series.
    pub fn titles(&self) -> (String, String, String) {
        match self.quantity {
            Quantity::OffHoursPower => (
                tr!("Power outside operating hours (kW)"),
                tr!("Time of day"),
                tr!("Achievable"),
            ),
            Quantity::DailyConsumption => {
                (tr!("Daily consumption (kWh)"), tr!("Date"), tr!("Baseline"))
            }
            Quantity::DailyGeneration => (
                tr!("Daily generation (kWh)"),
                tr!("Date"),
                tr!("Achievable"),
            ),
            Quantity::MonthlyCharge => (
                tr!("Demand or capacity charge (CNY)"),
                tr!("Month"),
                tr!("Achievable"),
            ),
        }
    }

    /// The chart as SVG, and as sparklines for a terminal.
    pub(crate) fn blocks(&self) -> Vec<Block> {
        let [first, .., last] = &self.labels[..] else {
            return Vec::new();
        };
        let (y_title, x_title, reference) = self.titles();
        let lines = [
            (tr!("Actual"), &self.actual[..]),
            (reference, &self.reference[..]),
        ];
        let values = || self.actual.iter().chain(&self.reference).copied();
        let low = values().fold(f64::INFINITY, f64::min);
        let high = values().fold(0.1, f64::max);
        let mut rows = vec![(
            y_title.clone(),
            format!("{low:.1} – {high:.1}, {first} – {last}"),
        )];
        for (name, values) in &lines {
            let bars = values
                .chunks(values.len().div_ceil(56).max(1))
                .map(|values| {
                    let height =
                        (mean(values.iter().copied()) - low) / (high - low).max(0.05 * high);
                    ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'][((height * 8.0) as usize).min(7)]
                });
            rows.push((bars.collect(), name.clone()));
        }
        vec![
            Block::Html(self.svg(&lines, &x_title, &y_title, high)),
            Block::Terminal(Box::new(Block::Fields(rows))),
        ]
    }

    fn svg(&self, lines: &[(String, &[f64])], x_title: &str, y_title: &str, high: f64) -> Html {
        let power = 10_f64.powf((high / 4.0).log10().floor());
        let steps = [1.0, 2.0, 5.0].map(|factor| factor * power);
        let step = steps
            .into_iter()
            .find(|step| step * 5.0 >= high)
            .unwrap_or(10.0 * power);
        let ticks = (high / step).ceil();
        let last = self.labels.len() - 1;
        let x = |place: usize| (LEFT + (RIGHT - LEFT) * place as f64 / last as f64).round();
        let y = |value: f64| {
            format!(
                "{:.1}",
                BOTTOM - (BOTTOM - TOP) * value.max(0.0) / (ticks * step)
            )
        };
        let points = |values: &[f64]| {
            let points = values
                .iter()
                .enumerate()
                .map(|(place, value)| format!("{},{}", x(place), y(*value)));
            points.collect::<Vec<_>>().join(" ")
        };
        let tick = |value: f64| {
            shown::decimal(
                (value * 100.0).round() as i128,
                100,
                if step < 1.0 { 2 } else { 0 },
            )
        };
        html! { div {
            svg viewBox="0 0 350 230" width="100%" height="250" role="img" aria-label=(y_title)
                preserveAspectRatio="xMinYMid" font-size="12" fill="currentColor" {
                text y="14" { (y_title) }
                @for value in (0..=ticks as u8).map(|place| f64::from(place) * step) {
                    line x1=(LEFT) x2=(RIGHT) y1=(y(value)) y2=(y(value))
                        stroke="currentColor" opacity=".2" {}
                    text x=(LEFT - 6.0) y=(y(value)) dy="4" text-anchor="end" { (tick(value)) }
                }
                @for (place, anchor) in [(0, "middle"), (last / 2, "middle"), (last, "end")] {
                    text x=(x(place)) y="183" text-anchor=(anchor) { (self.labels[place]) }
                }
                text x="200" y="201" text-anchor="middle" { (x_title) }
                @for (place, (name, values)) in lines.iter().enumerate() {
                    @let (color, dashes) = STROKES[place];
                    @let left = 90 + 110 * place;
                    g fill="none" stroke=(color) stroke-width="2" stroke-dasharray=(dashes) {
                        polyline points=(points(values)) stroke-linejoin="round" {}
                        line x1=(left) x2=(left + 22) y1="218" y2="218" {}
                    }
                    text x=(left + 28) y="222" { (name) }
                }
            }
        } }
    }
}
