//! Published sums, in which some months' green energy can be withheld.

use std::ops::AddAssign;

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use wattle_formats::books::Observed;
use wattle_words::shown;

use crate::collect::figures::Sums;

/// The restated sums of one or more months.
#[derive(Debug, Clone, Copy)]
pub(super) struct PublishedSums {
    /// Of all the months. Its solar figures must not be published.
    pub(super) all: Sums,
    /// Of the months whose green energy is known, if there are any.
    pub(super) green: Option<Sums>,
    /// The import from the grid in Wh, and its CO₂ in micrograms.
    pub(super) grid: [Observed<i128>; 2],
}

/// The sums of no month.
impl Default for PublishedSums {
    fn default() -> PublishedSums {
        PublishedSums {
            all: Sums::default(),
            green: None,
            grid: [Observed::Measured(0); 2],
        }
    }
}

/// The names of [`PublishedSums::grid`], and of their basis.
pub(super) const GRID_NAMES: [&str; 3] = ["grid_import_wh", "grid_co2_ug", "grid_import_basis"];

impl PublishedSums {
    pub(super) fn names() -> impl Iterator<Item = &'static str> {
        Sums::NAMES.iter().copied().chain(["green_basis_wh"])
    }

    /// In the order of [`PublishedSums::names`].
    pub(super) fn values(&self) -> impl Iterator<Item = Option<i128>> + use<> {
        let all = self.all.values();
        let green = self.green;
        let values = Sums::NAMES
            .iter()
            .zip(all)
            .map(move |(name, value)| match *name {
                "generated_wh" => green.map(|sums| sums.generated_wh),
                "green_wh" => green.map(|sums| sums.green_wh),
                "exported_wh" => green.map(|sums| sums.exported_wh),
                _ => Some(value),
            });
        values.chain([green.map(|sums| sums.consumed_wh)])
    }

    /// In basis points of the consumption whose green energy is known.
    pub(super) fn green_share(&self) -> Option<i128> {
        self.green
            .and_then(|sums| shown::share(sums.green_wh, sums.consumed_wh))
    }
}

impl AddAssign for PublishedSums {
    fn add_assign(&mut self, other: PublishedSums) {
        self.all += other.all;
        self.grid = [0, 1].map(|at| self.grid[at] + other.grid[at]);
        if let Some(green) = other.green {
            *self.green.get_or_insert_default() += green;
        }
    }
}

impl Serialize for PublishedSums {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        let [import, co2, basis] = GRID_NAMES;
        let grid = [import, co2]
            .into_iter()
            .zip(self.grid.map(Observed::value));
        for (name, value) in PublishedSums::names().zip(self.values()).chain(grid) {
            map.serialize_entry(name, &value)?;
        }
        map.serialize_entry(basis, self.grid[0].basis())?;
        map.end()
    }
}
