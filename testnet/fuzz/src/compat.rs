//! Released names of items that have been renamed.

pub(crate) mod park {
    pub use crate::park::run_actions as lived;
}

pub(crate) mod seeds {
    pub use crate::seeds::sampled_states as lived;
}

pub(crate) mod state {
    pub use crate::state::restore_and_run as go_on;
}
