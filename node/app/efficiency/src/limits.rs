//! Resource limits.

/// Measures per site. Further ones are rejected.
pub(crate) const MEASURES_MAX: usize = 50;
/// Characters in a measure's name. A longer name is rejected.
pub const NAME_CHARS_MAX: usize = 100;
/// Days in each stored series. The oldest are dropped.
pub(crate) const INPUT_DAYS_MAX: usize = 3_660;
/// The size of an update sent to a node. A larger one is rejected.
pub const UPDATE_BYTES_MAX: usize = 512 * 1024;
/// Days of readings that a node analyzes. Older ones are ignored.
pub const HISTORY_DAYS_MAX: i32 = 1_130;
/// Neighboring plants that a node compares. It picks those with the closest point IDs.
pub const NEIGHBORS_MAX: usize = 7;
/// Days over which a node compares plants. A loss that began earlier is no longer detected.
pub const NEIGHBOR_DAYS_MAX: i32 = 180;

/// Plausible daily mean temperatures in °C. An update with any other is rejected.
pub const TEMPERATURES: std::ops::RangeInclusive<f64> = -60.0..=50.0;
/// Switch-off tests per site, more than the analyzed days can hold. The oldest are dropped.
pub(crate) const TESTS_MAX: usize = 100;
/// Days from now within which a test must start. A later one is rejected.
pub(crate) const TEST_LEAD_DAYS_MAX: i32 = 90;
/// Days within which a site must have a 15-minute reading to start a test. Two months allow for
/// monthly uploads.
pub const TEST_READING_DAYS_MAX: i32 = 62;
/// Days after a test's end on which a tenant is reminded of its result. The report keeps it.
pub const TEST_RESULT_DAYS_MAX: i32 = 45;
