//! Released names of items that have been renamed.

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod node {
    pub use crate::node::stalled_sealing as nothing_seals;
}

pub(crate) mod order {
    pub use crate::order::{
        CheckTime as Now, OrderRefusal as Refused, high_limit_warning as too_dear,
        validate as possible,
    };
}

pub(crate) mod participant {
    pub use crate::participant::ParticipantLabel as Whose;
}

pub(crate) mod price {
    pub use crate::price::highest_grid_price as dearest_grid_price;
}
