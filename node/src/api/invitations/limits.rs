//! Bounds on invitations.

/// Stored invitations per tenant, or for the office. When the limit is reached, expired and
/// confirmed ones are forgotten. If there are none, the request fails with 409.
pub(super) const PER_HOLDER_MAX: usize = 8;
/// Stored invitations per node, with the same consequence. Each takes about 500 bytes.
pub(super) const PER_NODE_MAX: usize = 4_096;
/// The longest validity. A longer one fails with 400.
pub(super) const HOURS_MAX: u16 = 30 * 24;
/// The size of a browser's acceptance. A larger one fails with 400.
pub(super) const REQUEST_BYTES_MAX: usize = 1_024;
