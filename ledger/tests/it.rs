//! Integration tests that apply batches to the ledger and check the resulting leaves.
#![allow(clippy::unwrap_used)] // A failed unwrap in a test is its failure.
#![allow(clippy::disallowed_methods, reason = "tests use files")]

mod it {
    mod actions;
    mod billed;
    mod billing;
    mod billing_close;
    mod billing_properties;
    mod billing_supply;
    mod browser_deposits;
    mod browser_keys;
    mod browser_limits;
    mod browser_notes;
    mod browser_tenancies;
    mod capacity;
    pub(crate) mod certificates;
    pub(crate) mod continuous;
    mod continuous_explained;
    mod continuous_properties;
    mod convictions;
    mod corrections;
    pub(crate) mod cut;
    pub(crate) mod delegation;
    mod due;
    mod estimates;
    pub(crate) mod evidence;
    mod explained_after_outage;
    mod fairness;
    mod fills;
    mod foreign;
    mod founding;
    mod green_trace;
    mod grid_bill;
    mod holders;
    mod identifiers;
    mod index;
    pub(crate) mod joint;
    mod joint_properties;
    pub(crate) mod leases;
    mod lifecycle;
    mod membership;
    mod months;
    mod offices;
    mod own;
    pub(crate) mod park;
    mod previous;
    mod promise;
    mod recovery;
    mod registers;
    mod rejections;
    mod replay;
    mod retention;
    pub(crate) mod runs;
    mod schedule;
    mod silence;
    mod snapshot;
    mod spot;
    mod storage;
    mod succession;
    mod tenancy;
    pub(crate) mod trading;
    mod trading_properties;
    mod vectors;
    mod verification;
    mod witnessed;
}
