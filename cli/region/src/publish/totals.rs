//! Published sums, in which some months' green energy can be withheld.

use std::ops::AddAssign;

use serde::{Serialize, Serializer};
use wattle_words::shown;

use crate::collect::figures::Sums;

/// The restated sums of one or more months.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct PublishedSums {
    /// Of all the months. Its green energy figures must not be published.
    pub(super) all: Sums,
    /// Of the months whose green energy is known, if there are any.
    pub(super) green: Option<Sums>,
}

impl PublishedSums {
    pub(super) fn names() -> impl Iterator<Item = &'static str> {
        Sums::NAMES.iter().copied().chain(["green_basis_wh"])
    }

    /// In the order of [`PublishedSums::names`].
    pub(super) fn values(&self) -> impl Iterator<Item = Option<i128>> + use<> {
        let (all, green) = (self.all.values(), self.green);
        let values = Sums::NAMES
            .iter()
            .zip(all)
            .map(move |(name, value)| match *name {
                "green_wh" => green.map(|sums| sums.green_wh),
                "exported_wh" => green.map(|sums| sums.exported_wh),
                _ => Some(value),
            });
        values.chain([green.map(|sums| sums.consumed_wh)])
    }

    /// In basis points of the consumption whose green energy is known.
    pub(super) fn green_share(&self) -> Option<i128> {
        self.green
            .map(|sums| shown::share(sums.green_wh, sums.consumed_wh).unwrap_or(0))
    }
}

impl AddAssign for PublishedSums {
    fn add_assign(&mut self, other: PublishedSums) {
        self.all += other.all;
        if let Some(green) = other.green {
            *self.green.get_or_insert_default() += green;
        }
    }
}

impl Serialize for PublishedSums {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(PublishedSums::names().zip(self.values()))
    }
}
