//! Released names of items that have been renamed.

pub(crate) mod explain {
    pub use crate::explain::{InitialSettlement as Before, OrderOutcome as Fate};
}

pub(crate) mod green_use {
    pub use crate::green_use::OtherCertificates as Elsewhere;
}

pub(crate) mod named {
    pub use crate::named::{
        AttributedEntry as Named, EntryParty as Whom, attribute_entry as named,
    };
}

pub(crate) mod surveillance {
    pub use crate::surveillance::{RepeatedWithdrawals as Repeated, WithdrawnOrder as TakenBack};
}

pub(crate) mod what_if {
    pub use crate::what_if::AccountComparison as Compared;
}
