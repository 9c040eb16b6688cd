//! An ordered map and an ordered set that cost little to compile for each new type.
//!
//! A ledger has some two hundred kinds of rows and sums. The standard library's `BTreeMap` is
//! instantiated for each of them in every package that uses it, which would account for half of the
//! code that the compiler optimizes. A [`Map`] keeps its rows in a list of sorted vectors
//! (*pieces*) instead, which takes a tenth of the code. It implements the subset of `BTreeMap`'s
//! interface that Wattle uses.
//!
//! ```
//! use wattle_ordered::Map;
//!
//! let mut sums: Map<u32, i64> = Map::new();
//! *sums.entry(7).or_default() += 5;
//! *sums.entry(3).or_default() += 1;
//! assert_eq!(sums.range(..5).next(), Some((&3, &1)));
//! ```
//!
//! # What this crate does not do
//!
//! It does not replace `BTreeMap` in public types, so that their users need not learn another map.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod entry;
mod finger;
mod iter;
mod map;
mod set;
mod sort;

pub use entry::Entry;
pub use iter::{IntoIter, Iter, IterMut};
pub use map::Map;
pub use set::Set;
pub use sort::sort_once;
