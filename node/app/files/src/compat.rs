//! Released names of items that have been renamed.

pub(crate) mod root {
    pub use crate::{DuplicatePolicy as Repeated, FileLocation as Place};
}
