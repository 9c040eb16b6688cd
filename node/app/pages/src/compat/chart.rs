//! A proportional bar, and the chart types of version 0.1, which `plot` replaces.

use maud::{Markup, html};

use crate::plot::{Plot, Series, Slot, Unit};

/// One line of a chart.
#[derive(Debug, Clone)]
pub struct Line {
    /// Its color in the style: `sun`, `storage`, `park`, `grid`, `price`.
    pub class: &'static str,
    /// What it shows.
    pub name: String,
    /// A value for each step, or `None` for a gap.
    pub values: Vec<Option<i64>>,
}

/// Lines over equal steps of time.
#[derive(Debug, Clone, Default)]
pub struct Chart {
    /// Its description for screen readers.
    pub label: String,
    /// The lines, the last on top.
    pub lines: Vec<Line>,
    /// What the highest value is, in words.
    pub top: String,
    /// Evenly spaced labels of the horizontal axis.
    pub marks: Vec<String>,
    /// The index of the current step.
    pub now: Option<usize>,
}

/// The extent of a bar in SVG units.
const HEIGHT: i64 = 1_000;

impl Chart {
    /// The highest value; 1 where there is none above zero.
    pub fn highest(&self) -> i64 {
        let values = self.lines.iter().flat_map(|line| &line.values);
        values.flatten().copied().max().unwrap_or(0).max(1)
    }

    /// The chart with its legend.
    #[deprecated(note = "use `plot::Plot`")]
    pub fn draw(&self) -> Markup {
        let steps = self.lines.iter().map(|line| line.values.len()).max();
        let mut slots = vec![Slot::default(); steps.unwrap_or(0)];
        let distance = (slots.len() / (self.marks.len().max(2) - 1)).max(1);
        for (slot, mark) in slots.iter_mut().step_by(distance).zip(&self.marks) {
            slot.tick = Some(mark.clone());
        }
        let lines = self.lines.iter().cloned();
        let lines = lines.map(|line| Series::steps(line.class, line.name, line.values));
        let plot = Plot::new(self.label.clone(), Unit::Count, slots);
        lines
            .fold(plot, Plot::with)
            .now(self.now.unwrap_or(usize::MAX))
            .draw()
    }
}

/// One part of a bar.
#[derive(Debug, Clone)]
pub struct Part {
    /// Its color in the style.
    pub class: &'static str,
    /// What it is.
    pub name: String,
    /// How much, in words.
    pub text: String,
    /// How much.
    pub value: i64,
}

/// Parts of a whole, side by side, with their words below.
pub fn bar(label: &str, parts: &[Part]) -> Markup {
    let whole: i64 = parts.iter().map(|part| part.value.max(0)).sum();
    let share = |value: i64| value.max(0).saturating_mul(HEIGHT) / whole.max(1);
    let mut begin = 0;
    let placed = parts.iter().map(|part| {
        let width = share(part.value);
        begin += width;
        (part, begin - width, width)
    });
    let placed: Vec<_> = placed.filter(|(_, _, width)| *width > 0).collect();
    html! {
        figure.bar {
            svg viewBox={ "0 0 " (HEIGHT) " 10" } preserveAspectRatio="none" aria-hidden="true" {
                @for (part, x, width) in &placed {
                    rect class=(part.class) x=(x) y="0" width=(width) height="10" {}
                }
            }
            figcaption.legend {
                span.whole { (label) } " "
                @for part in parts.iter().filter(|part| part.value > 0) {
                    span class=(part.class) { b { (part.text) } " " (part.name) } " "
                }
            }
        }
    }
}

/// A stacked column with a link.
#[derive(Debug, Clone)]
pub struct Column {
    /// The link's address.
    pub address: String,
    /// Its axis label.
    pub mark: String,
    /// All that it shows, in words.
    pub text: String,
    /// Its segments from the bottom up, each with its color class and value.
    pub parts: Vec<(&'static str, i64)>,
}

/// Columns side by side, as high as the highest.
#[deprecated(note = "use `plot::Plot`")]
pub fn columns(all: &[Column]) -> Markup {
    let slots = all.iter().cloned().map(|column| Slot {
        title: column.text,
        tick: Some(column.mark),
        link: Some(column.address),
        ..Slot::default()
    });
    let parts = all.iter().take(1).flat_map(|column| &column.parts);
    let series = parts.enumerate().map(|(index, (color, _))| {
        let values = all.iter().map(|column| Some(column.parts.get(index)?.1));
        Series::bars(color, (*color).to_owned(), values)
    });
    series
        .fold(
            Plot::new(String::new(), Unit::Count, slots.collect()),
            Plot::with,
        )
        .draw()
}
