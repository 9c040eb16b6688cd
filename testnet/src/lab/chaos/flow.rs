//! The directions in which a link passes traffic.

/// What passes between a node and the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    Open,
    /// Whatever is sent is lost or held back, and nobody is told.
    Silent,
    /// Whoever sends is told at once that there is no way.
    Cut,
}
