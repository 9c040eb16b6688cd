//! Resource limits of the monitor.

/// Sums over fewer participants are withheld.
pub(crate) const PARTICIPANTS_MIN: usize = 3;
/// A month's intervals are withheld unless the measured load of all but the two most variable
/// participants varies by at least this share of the largest variation among them.
pub(crate) const COVER_PERCENT_MIN: i128 = 10;
/// Older generation curves are no longer compared.
pub(crate) const CURVE_DAYS: u64 = 45;
/// An older status or settlement is not published as current.
pub(crate) const CURRENT_MS_MAX: u64 = 48 * 3_600_000;
/// A larger district's intervals continue in another file.
pub(crate) const PARKS_PER_FILE_MAX: usize = 100;
/// Parks times periods in the page and summary. Older periods have only their totals there.
pub(crate) const PARK_PERIODS_MAX: usize = 90_000;
/// Objects that a publication reads or writes at once.
pub(crate) const TRANSFERS_MAX: usize = 8;

/// A longer roster is rejected.
pub(crate) const ROSTER_BYTES_MAX: u64 = 64 << 20;
/// A step ends at the first seal after this many bytes of entries, and is then stored.
pub(crate) const STEP_BYTES_MAX: u64 = 64 << 20;
/// Steps shrink after a job was stopped at a limit, but not below this size.
pub(crate) const STEP_BYTES_MIN: u64 = 64 << 10;
/// Signed checkpoints kept until their entries arrive. Beyond this, the largest are dropped.
pub(crate) const UNVERIFIED_HEADS_MAX: usize = 16;
/// Checkpoints with unknown signers that one run replays. The others count as unsigned.
pub(crate) const PROBES_MAX: usize = 3;
/// Delivered exports that are open at once. Beyond this, they are reopened on demand.
pub(crate) const OPEN_DELIVERIES_MAX: usize = 16;
/// A request that fails this often is given up.
pub(crate) const ATTEMPTS_MAX: u32 = 3;
/// The same for answers of 429 or 5xx. The pauses add up to 15.5 seconds.
pub(crate) const OVERLOADED_ATTEMPTS_MAX: u32 = 6;
/// Error text from a source is truncated to this many columns.
pub(crate) const DETAIL_COLUMNS_MAX: usize = 400;
