//! Released names of items that have been renamed, and superseded items.

mod figures;

pub(crate) mod energy {
    pub use crate::energy::{EnergyTotal as Bought, PurchasesAndSales as BothWays};
}

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod savings {
    pub use crate::savings::ConsumptionChange as Unused;
}
