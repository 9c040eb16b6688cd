//! The directions in which a link passes traffic.

/// What passes between a node and the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    Open,
    /// Traffic is dropped or delayed without any error.
    Silent,
    /// Sending fails immediately.
    Cut,
}
