//! Released names of items that have been renamed.

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod park {
    pub use crate::park::AdministrativeKeys as Offices;
}
