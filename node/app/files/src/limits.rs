//! Size limits. Each is above the size of real files. A file beyond one is rejected at once, with a
//! remedy.

/// The most bytes of a file. A year of quarter hours of 300 meters has some 550 MB with one reading
/// a line.
pub const FILE_BYTES_MAX: usize = 1 << 30;

/// The most bytes of a list: the largest park's, with every meter, has some 5 MB.
pub const LIST_BYTES_MAX: usize = 1 << 25;

/// The most bytes of a workbook's parts once they are unpacked: a small archive can hold a very
/// large file.
pub(crate) const UNPACKED_BYTES_MAX: u64 = 1 << 30;

/// The maximum ratio of a workbook's unpacked size to its file size, after an allowance of
/// [`UNPACKED_BYTES_FREE`].
pub(crate) const UNPACKED_TIMES_MAX: u64 = 100;

/// The unpacked size that any workbook may have, regardless of its file size.
pub(crate) const UNPACKED_BYTES_FREE: u64 = 1 << 26;

/// The most meters of a file.
pub const METERS_MAX: usize = 5_000;

/// The maximum number of columns, which is that of an Excel sheet.
pub const COLUMNS_MAX: usize = 16_384;

/// The most readings of a file: five times a year of 300 meters.
pub const READINGS_MAX: usize = 52_000_000;

/// The most energy of a quarter of an hour, in watt-hours: one gigawatt, far above any park.
pub(crate) const WATT_HOURS_MAX: i64 = 250_000_000;

/// The accepted years. A reading outside them suggests a meter whose clock was never set.
pub const YEARS: std::ops::RangeInclusive<i16> = 2000..=2100;

/// The maximum decoded size of one row of a workbook. A whole sheet may decode to as many bytes as
/// its workbook may unpack to.
pub(crate) const ROW_BYTES_MAX: usize = 1 << 19;

/// The maximum decoded size of cells that are held in memory together: those of a list, or the text
/// of an XLS workbook.
pub(crate) const DECODED_BYTES_MAX: usize = 1 << 26;

/// The maximum number of cells in an XLS workbook, including empty ones between them.
pub(crate) const XLS_CELLS_MAX: usize = 2_000_000;
