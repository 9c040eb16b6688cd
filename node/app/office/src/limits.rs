//! Limits of browser uploads. Beyond them, the user is asked to split the file.

use std::time::Duration;

/// The size of a request: the file and its form fields.
pub const UPLOAD_BYTES_MAX: usize = 16 << 20;
/// Readings in one file: a month of 15-minute values for 100 meters.
pub const READINGS_MAX: usize = 300_000;
/// Transactions in one bank statement.
pub(crate) const TRANSACTIONS_MAX: usize = 5_000;
/// Rows in one tenant list.
pub(crate) const TENANT_ROWS_MAX: usize = 1_000;
/// How long the parser process may run.
pub const PARSER_TIMEOUT: Duration = Duration::from_secs(20);
/// The memory that the parser process may allocate.
pub const PARSER_MEMORY_BYTES_MAX: u64 = 512 << 20;
/// The size of the parser's result.
pub const PARSED_BYTES_MAX: u64 = 64 << 20;
