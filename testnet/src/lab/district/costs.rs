//! What the visits cost per park, beside a full replay, and the extrapolation to all of China.

use anyhow::Context;

use super::checks::list;
use super::regulator::Outcome;
use crate::table::ruled_table;

const NATIONAL_PARKS: f64 = 15_000.0;

/// Sums over the park visits that found new entries. CPU time includes all other parks' jobs.
#[derive(Default)]
struct Cost {
    visits: f64,
    entries: f64,
    cpu_s: f64,
    fetched: f64,
    stored: f64,
    peak_memory: f64,
}

impl Cost {
    fn add(&mut self, outcome: &Outcome) -> anyhow::Result<()> {
        self.cpu_s += outcome.cpu_s;
        for park in list(&outcome.json, "parks")?
            .iter()
            .filter(|park| park["new_entries"] != 0)
        {
            let number = |key: &str| {
                park[key]
                    .as_f64()
                    .with_context(|| format!("no {key} in {park}"))
            };
            self.visits += 1.0;
            self.entries += number("new_entries")?;
            self.fetched += number("bytes_fetched")?;
            self.stored += number("bytes_stored")?;
            self.peak_memory = self.peak_memory.max(number("peak_memory_bytes")?);
        }
        Ok(())
    }

    fn row(&self, label: &str) -> Vec<String> {
        vec![
            label.to_owned(),
            format!("{:.0}", self.entries / self.visits),
            format!("{:.3}", self.cpu_s / self.visits),
            format!("{:.0}", self.peak_memory / 1e6),
            format!("{:.2}", self.fetched / self.visits / 1e6),
            format!("{:.2}", self.stored / self.visits / 1e6),
        ]
    }
}

#[derive(Default)]
pub(super) struct Costs {
    ordinary: Cost,
    last: Cost,
    close: Cost,
    baseline: Cost,
    /// Per park, to update the previous day's site.
    pub(super) publish_cpu_s: f64,
    /// Per park, after the last visit.
    pub(super) store_bytes: f64,
}

impl Costs {
    pub(super) fn add_visit(&mut self, is_close: bool, outcome: &Outcome) -> anyhow::Result<()> {
        self.last = Cost::default();
        self.last.add(outcome)?;
        if is_close {
            self.close.add(outcome)
        } else {
            self.ordinary.add(outcome)
        }
    }

    pub(super) fn set_baseline(&mut self, outcome: &Outcome) -> anyhow::Result<()> {
        self.baseline.add(outcome)
    }

    pub(super) fn text(&self, tenants: u16) -> String {
        let mut table = ruled_table(&[
            "Per park",
            ">Entries",
            ">CPU s",
            ">Peak MB",
            ">Fetched MB",
            ">Written MB",
        ]);
        table.row(self.ordinary.row("Ordinary day, mean"));
        table.row(self.close.row("Day of the month close"));
        table.row(self.last.row("Last day"));
        table.row(self.baseline.row("Last day by full replay"));
        let hours = |cost: &Cost| {
            (cost.cpu_s / cost.visits + self.publish_cpu_s) * NATIONAL_PARKS / 3_600.0
        };
        let build = if cfg!(debug_assertions) {
            "This is a debug build; measure with --release.\n"
        } else {
            ""
        };
        format!(
            "{table}Per park, publishing took {:.3} CPU s and the store holds {:.1} MB.\n\
             Extrapolated to 15,000 parks of {tenants} tenants: {:.1} core-hours on the last day,\n\
             and {:.1} if all of them close their month on the same day.\n{build}",
            self.publish_cpu_s,
            self.store_bytes / 1e6,
            hours(&self.last),
            hours(&self.close),
        )
    }
}
