//! How long a bus waits for a device.

/// How long an unresponsive device may occupy its bus. An explicit `timeout_ms` always applies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Pace {
    /// The configured timeout and attempts.
    #[default]
    Configured,
    /// Two timeouts of two seconds.
    Shared,
    /// One timeout of one second, twice the response delay that DL/T 645 allows.
    Urgent,
}
