//! Released names of items that have been renamed.

pub(crate) mod billing {
    pub use crate::billing::PricedEnergy as Carried;
}

pub(crate) mod certificates_life {
    pub use crate::certificates::life::{
        CertificateProgress as CertificateCourse, LifecycleTotals as Life,
    };
}

pub(crate) mod convictions {
    pub use crate::convictions::NewConvictions as News;
}

pub(crate) mod joint {
    pub use crate::joint::DayAheadProgress as JointCourse;
}

pub(crate) mod readings {
    pub use crate::readings::ConflictingReadings as Frozen;
}

pub(crate) mod readings_registers {
    pub use crate::readings::registers::MeterBreaks as OfMeter;
}

pub(crate) mod readings_silent {
    pub use crate::readings::silent::OverdueMeter as Silent;
}

pub(crate) mod rows_groups {
    pub use crate::rows::groups::{OwnerRows as Owned, RowCursor as Place};
}

pub(crate) mod runs {
    pub use crate::runs::FinalSettlementProgress as Course;
}
