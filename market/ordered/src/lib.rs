//! An ordered map and an ordered set that cost little to compile for each new type.
//!
//! A ledger has some two hundred kinds of rows and sums. The standard library's `BTreeMap` is
//! compiled anew for each of them, in each package that touches one: it was half of what the
//! compiler had to optimize. A [`Map`] keeps its rows in sorted pieces instead, which takes a tenth
//! of the code. It has the part of `BTreeMap`'s interface that is used here.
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
//! It replaces no `BTreeMap` in public types: who uses them should not have to learn another one.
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
