//! Released names of items that have been renamed.

pub(crate) mod board {
    pub use crate::board::{ActiveProblem as Trouble, ProblemBoard as Board};
}

pub(crate) mod counter {
    pub use crate::counter::RegisterSample as Seen;
}

pub(crate) mod desk {
    pub use crate::desk::{RejectedReading as Refused, Uplink as Desk, UplinkError as DeskError};
}

pub(crate) mod reader {
    pub use crate::reader::DeviceResponse as Shown;
}
