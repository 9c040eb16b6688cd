//! Why a table of prices cannot be read.

use crate::error::FileError;
use thiserror::Error;

/// Why a table of prices cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum PriceError {
    /// It is no table.
    #[error(transparent)]
    File(#[from] FileError),
    /// No row has a time and a price.
    #[error("no row has a date, a time and a price")]
    NoPrices,
    /// Several columns hold numbers.
    #[error("line {line}: cannot determine the price column; use --column with one of {columns}")]
    Columns {
        /// The line.
        line: u64,
        /// Their headings.
        columns: String,
    },
    /// A cell is no price.
    #[error("line {line}: invalid price {cell:?}; enter a number or leave the cell empty")]
    NoPrice {
        /// The line.
        line: u64,
        /// What stands there.
        cell: String,
    },
    /// Times lie at no distance that prices have.
    #[error("the prices are {minutes} minutes apart; provide one every 15, 30 or 60 minutes")]
    Distance {
        /// The least distance.
        minutes: i64,
    },
    /// One interval has two prices.
    #[error(
        "line {line} conflicts with an earlier price for the same interval; \
         use --as first or --as last"
    )]
    Twice {
        /// The line.
        line: u64,
    },
}
