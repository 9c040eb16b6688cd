//! Server-rendered charts.
//!
//! Labels are placed by percentages in an unscaled SVG, so they keep their size on a phone. The
//! data is in a nested SVG that stretches. `assets/ui.js` shows the preformatted values of the slot
//! that is touched, hovered over or selected with the arrow keys.

pub(crate) mod scale;

use maud::{Html, html};
use tr::tr;
use wattle_formats::hash::sha256;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use scale::Scale;

/// The width of a slot in the nested SVG.
const SLOT: usize = 20;
/// With more slots, the axis is continuous and a tick marks the start of its slot.
const CATEGORIES_MAX: usize = 31;

/// The unit of a chart's values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// Watt-hours, shown as kWh.
    Energy,
    /// Watts, shown as kW.
    Power,
    /// Micro-yuan per kWh.
    Price,
    /// Nano-yuan.
    Money,
    /// Whole numbers without a unit.
    Count,
}

impl Unit {
    /// The symbol, the value that is displayed as 1, and the decimals of a value.
    fn format(self) -> (String, i128, u32) {
        match self {
            Unit::Energy => ("kWh".to_owned(), 1_000, 2),
            Unit::Power => ("kW".to_owned(), 1_000, 2),
            Unit::Price => (tr!("CNY/kWh"), 1_000_000, 4),
            Unit::Money => (tr!("CNY"), 1_000_000_000, 2),
            Unit::Count => (String::new(), 1, 0),
        }
    }
}

/// One position on the horizontal axis.
#[derive(Debug, Clone, Default)]
pub struct Slot {
    /// The heading of its tooltip.
    pub title: String,
    /// Its label on the axis.
    pub tick: Option<String>,
    /// The address of its details.
    pub link: Option<String>,
    /// An additional line in its tooltip.
    pub note: Option<String>,
    /// Whether to hatch its bars.
    pub is_estimate: bool,
    /// The color class of the strip below it.
    pub band: Option<&'static str>,
}

impl Slot {
    /// Consecutive intervals, with a tick every four hours.
    pub fn intervals(first: DeliveryInterval, count: usize, utc_offset_minutes: i16) -> Vec<Slot> {
        let time = |interval| moment::day_and_time(interval, utc_offset_minutes).1;
        let slot = |interval: DeliveryInterval| {
            let quarter = LocalQuarter::of(interval, utc_offset_minutes).quarter_of_day;
            Slot {
                title: format!("{}–{}", time(interval), time(interval.next())),
                tick: quarter.is_multiple_of(16).then(|| time(interval)),
                ..Slot::default()
            }
        };
        (0..count as u64)
            .map(|index| slot(first.plus(index)))
            .collect()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shape {
    Bars,
    Line,
    Area,
    Steps,
    Dashed,
}

impl Shape {
    fn class(self) -> &'static str {
        match self {
            Shape::Bars => "bars",
            Shape::Line | Shape::Area | Shape::Steps => "line",
            Shape::Dashed => "line dashed",
        }
    }
}

/// A named value for each slot. A series without any value is omitted.
#[derive(Debug, Clone)]
pub struct Series {
    shape: Shape,
    color: &'static str,
    name: String,
    values: Vec<Option<i64>>,
    sign: i128,
}

macro_rules! constructors {
    ($($(#[$doc:meta])* $name:ident: $shape:ident,)*) => { $(
        $(#[$doc])*
        pub fn $name(
            color: &'static str,
            name: String,
            values: impl IntoIterator<Item = Option<i64>>,
        ) -> Series {
            let values = values.into_iter().collect();
            Series { shape: Shape::$shape, color, name, values, sign: 1 }
        }
    )* };
}

impl Series {
    constructors! {
        /// Bars, stacked on those of earlier series.
        bars: Bars,
        /// A line through the middle of each slot.
        line: Line,
        /// A line with a shaded area.
        area: Area,
        /// A line that keeps each value for its whole slot.
        steps: Steps,
        /// A dashed reference line.
        dashed: Dashed,
    }

    /// Draws positive values below zero.
    #[must_use]
    pub fn below(self) -> Series {
        Series { sign: -1, ..self }
    }

    fn points(&self) -> impl Iterator<Item = (usize, i128)> {
        let values = self.values.iter().enumerate();
        values.filter_map(|(slot, value)| Some((slot, i128::from((*value)?) * self.sign)))
    }

    /// The path of a line, or of the area below it. Missing values leave gaps.
    fn path(&self, scale: Scale, is_area: bool) -> String {
        let points: Vec<_> = self.points().collect();
        let mut path = String::new();
        for run in points.chunk_by(|left, right| left.0 + 1 == right.0) {
            let is_stepped = self.shape == Shape::Steps || run.len() == 1;
            let x = |slot: usize| slot * SLOT + if is_stepped { 0 } else { SLOT / 2 };
            for (index, (slot, value)) in run.iter().enumerate() {
                let command = if index == 0 { 'M' } else { 'L' };
                path += &format!("{command}{} {}", x(*slot), scale.y(*value));
                if is_stepped {
                    path += &format!("h{SLOT}");
                }
            }
            if is_area {
                path += &format!("V{}H{}z", scale.y(0), x(run[0].0));
            }
        }
        path
    }
}

/// A bar's slot and the values at both of its ends.
type Bar = (usize, i128, i128);

/// A chart with axes, a legend and tooltips.
#[derive(Debug, Clone)]
#[must_use]
pub struct Plot {
    label: String,
    unit: Unit,
    slots: Vec<Slot>,
    series: Vec<Series>,
    keys: Vec<(&'static str, String)>,
    marker: Option<(usize, String)>,
}

impl Plot {
    /// Creates an empty chart. `label` describes it to screen readers.
    pub fn new(label: String, unit: Unit, slots: Vec<Slot>) -> Plot {
        Plot {
            label,
            unit,
            slots,
            series: Vec::new(),
            keys: Vec::new(),
            marker: None,
        }
    }

    /// Adds a series.
    pub fn with(mut self, mut series: Series) -> Plot {
        series.values.resize(self.slots.len(), None);
        if series.points().next().is_some() {
            self.series.push(series);
        }
        self
    }

    /// Names the color of a [`Slot::band`] in the legend.
    pub fn key(mut self, color: &'static str, name: String) -> Plot {
        self.keys.push((color, name));
        self
    }

    /// Marks the current slot.
    pub fn now(self, slot: usize) -> Plot {
        self.mark(slot, tr!("Now"))
    }

    /// Marks a slot with a labeled vertical line.
    pub fn mark(mut self, slot: usize, label: String) -> Plot {
        self.marker = (slot < self.slots.len()).then_some((slot, label));
        self
    }

    /// Renders the chart.
    pub fn draw(&self) -> Html {
        let (symbol, unit, decimals) = self.unit.format();
        let stacks = self.stacks();
        let ends = stacks.iter().flat_map(|(_, bars)| bars).map(|bar| bar.2);
        let values = self.lines().flat_map(Series::points).map(|point| point.1);
        let scale = Scale::covering(ends.chain(values), unit);
        let digits = scale
            .ticks()
            .map(|tick| scale.label(tick, unit).len())
            .max();
        let per_slot = |text: fn(&Slot) -> Option<String>| list(self.slots.iter().map(text));
        let text = |value: &Option<i64>| value.map(|it| shown::decimal(it.into(), unit, decimals));
        html! { figure.plot data-digits=[digits] {
            div.canvas tabindex="0" role="group" aria-label=(self.label)
                aria-description=(tr!("Use the arrow keys to read values."))
                data-unit=(symbol) data-open=(tr!("Details"))
                data-titles=(per_slot(|slot| Some(slot.title.clone())))
                data-links=(per_slot(|slot| slot.link.clone()))
                data-notes=(per_slot(note)) {
                svg aria-hidden="true" { (self.axes(scale)) (self.data(scale, &stacks)) }
                span.unit { (symbol) }
                div.tip role="status" {}
            }
            figcaption.legend {
                @for series in &self.series {
                    span.(series.color).(series.shape.class())
                        data-values=(list(series.values.iter().map(text))) { (series.name) }
                }
                @if self.slots.iter().any(|slot| slot.is_estimate) {
                    span.hatched { (tr!("Estimated")) }
                }
                @for (color, name) in &self.keys { span.band.(color) { (name) } }
            }
        } }
    }

    fn lines(&self) -> impl Iterator<Item = &Series> {
        self.series
            .iter()
            .filter(|series| series.shape != Shape::Bars)
    }

    /// Stacks positive values upward and negative values downward from zero.
    fn stacks(&self) -> Vec<(&'static str, Vec<Bar>)> {
        let mut ends = vec![[0, 0]; self.slots.len()];
        let mut stack = |(slot, value): (usize, i128)| {
            let end = &mut ends[slot][usize::from(value < 0)];
            *end += value;
            (value != 0).then_some((slot, *end - value, *end))
        };
        let bars = self
            .series
            .iter()
            .filter(|series| series.shape == Shape::Bars);
        bars.map(|series| {
            (
                series.color,
                series.points().filter_map(&mut stack).collect(),
            )
        })
        .collect()
    }

    /// A number of half slots as a percentage of the width.
    fn x(&self, halves: usize) -> String {
        format!(
            "{}%",
            shown::decimal(halves as i128 * 50, self.slots.len().max(1) as i128, 2)
        )
    }

    /// The left edge, width and key of each run of slots with the same key.
    fn runs<K: PartialEq>(&self, key: fn(&Slot) -> Option<K>) -> Vec<(String, String, K)> {
        let mut end = 0;
        let runs = self.slots.chunk_by(|left, right| key(left) == key(right));
        runs.filter_map(|run| {
            end += run.len();
            Some((
                self.x(2 * (end - run.len())),
                self.x(2 * run.len()),
                key(&run[0])?,
            ))
        })
        .collect()
    }

    fn axes(&self, scale: Scale) -> Html {
        let middle = usize::from(self.slots.len() <= CATEGORIES_MAX);
        html! {
            @for tick in scale.ticks() {
                @let y = format!("{}%", shown::fixed(scale.y(tick), 1));
                line.zero[tick == 0] x2="100%" y1=(y) y2=(y) {}
                text.y x="-7" y=(y) dy="4" { (scale.label(tick, self.unit.format().1)) }
            }
            @for (index, slot) in self.slots.iter().enumerate() {
                @if let Some(tick) = &slot.tick {
                    text.x x=(self.x(2 * index + middle)) y="100%" dy="23" { (tick) }
                }
            }
            @for (x, width, color) in self.runs(|slot| slot.band) {
                rect.band.(color) x=(x) width=(width) y="100%" height="5" {}
            }
            @if let Some((slot, label)) = &self.marker {
                @let x = self.x(2 * slot + 1);
                @let anchor = ["start", "middle", "end"][slot * 3 / self.slots.len()];
                line.marker x1=(x) x2=(x) y1="-4" y2="100%" {}
                text.marker x=(x) y="-9" text-anchor=(anchor) { (label) }
            }
            rect.cursor height="100%" width="0" {}
        }
    }

    fn data(&self, scale: Scale, stacks: &[(&'static str, Vec<Bar>)]) -> Html {
        let view = format!("0 0 {} 1000", self.slots.len().max(1) * SLOT);
        let gap = if self.slots.len() > CATEGORIES_MAX {
            1
        } else {
            3
        };
        let bar = |(slot, from, to): &Bar| {
            let x = slot * SLOT + gap;
            let width = SLOT - 2 * gap;
            format!("M{x} {}h{width}V{}H{x}z", scale.y(*from), scale.y(*to))
        };
        let hatch = format!(
            "hatch-{}",
            &sha256(&[self.label.as_bytes()]).to_string()[..8]
        );
        html! {
            svg viewBox=(view) preserveAspectRatio="none" {
                @for series in self.lines().filter(|series| series.shape == Shape::Area) {
                    path.area.(series.color) d=(series.path(scale, true)) {}
                }
                @for (color, bars) in stacks {
                    path.bars.(color) d=(bars.iter().map(bar).collect::<String>()) {}
                }
            }
            pattern id=(hatch) width="6" height="6" patternUnits="userSpaceOnUse"
                patternTransform="rotate(45)" { rect width="2" height="6" {} }
            @for (x, width, ()) in self.runs(|slot| slot.is_estimate.then_some(())) {
                rect.estimate x=(x) width=(width) height="100%" fill={ "url(#" (hatch) ")" } {}
            }
            svg viewBox=(view) preserveAspectRatio="none" {
                @for series in self.lines() {
                    path.(series.shape.class()).(series.color) d=(series.path(scale, false)) {}
                }
            }
        }
    }
}

fn note(slot: &Slot) -> Option<String> {
    let estimate = slot.is_estimate.then(|| tr!("Estimated"));
    let notes = slot.note.iter().cloned().chain(estimate);
    notes.reduce(|left, right| format!("{left} · {right}"))
}

/// One text per slot, separated by tabs.
fn list(texts: impl Iterator<Item = Option<String>>) -> String {
    let texts = texts.map(|text| one_line(&text.unwrap_or_default()));
    texts.collect::<Vec<_>>().join("\t")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_values_leave_a_gap_in_the_plotted_line() {
        let series = Series::steps("grid", String::new(), [Some(10), Some(5), None, Some(0)]);
        let scale = Scale::covering([10].into_iter(), 1);
        assert_eq!(series.path(scale, false), "M0 0h20L20 500h20M60 1000h20");
    }

    #[test]
    fn bars_stack_away_from_zero_on_both_sides() {
        let bars = |value| Series::bars("grid", String::new(), [Some(value)]);
        let plot = Plot::new(String::new(), Unit::Energy, vec![Slot::default()]);
        let plot = plot
            .with(bars(30))
            .with(bars(20).below())
            .with(bars(70))
            .with(bars(-5));
        let stacked: Vec<Bar> = plot
            .stacks()
            .into_iter()
            .flat_map(|(_, bars)| bars)
            .collect();
        assert_eq!(
            stacked,
            [(0, 0, 30), (0, 0, -20), (0, 30, 100), (0, -20, -25)]
        );
        let extreme = plot
            .with(bars(i64::MAX))
            .with(bars(i64::MIN))
            .draw()
            .into_string();
        assert!(extreme.contains("9,223,372,036,854,775.81"));
    }
}
