//! Released names of items that have been renamed.

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}
