//! Why a table of prices cannot be read.

use crate::error::FileError;
use thiserror::Error;
use tr::tr;

/// Why a table of prices cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum PriceError {
    /// The file cannot be read as a table.
    #[error(transparent)]
    File(#[from] FileError),
    /// No row has a time and a price.
    #[error("{}", tr!("no row has a date, a time and a price"))]
    NoPrices,
    /// Several columns hold numbers.
    #[error("{}", tr!(
        "line {line}: cannot determine the price column; use --column with one of {columns}",
        line,
        columns
    ))]
    Columns {
        /// The line.
        line: u64,
        /// Their headings.
        columns: String,
    },
    /// A cell is not a valid price.
    #[error("{}", tr!(
        "line {line}: invalid price {cell}; enter a number or leave the cell empty",
        line,
        cell = format!("{cell:?}")
    ))]
    NoPrice {
        /// The line.
        line: u64,
        /// The cell's text.
        cell: String,
    },
    /// The time between prices is not 15, 30 or 60 minutes.
    #[error("{}", tr!(
        "the prices are {minutes} minutes apart; provide one every 15, 30 or 60 minutes",
        minutes
    ))]
    Distance {
        /// The shortest time between two prices.
        minutes: i64,
    },
    /// One interval has two prices.
    #[error("{}", tr!(
        "line {line} conflicts with an earlier price for the same interval; use --as first or --as \
         last",
        line
    ))]
    Twice {
        /// The line.
        line: u64,
    },
}
