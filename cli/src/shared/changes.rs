//! Checks and confirms a change before it is signed.

pub(crate) mod adoption;
pub(crate) mod billing_rules;
pub(crate) mod credit_offer;
pub(crate) mod export_price;
pub(crate) mod failed_orders;
pub(crate) mod last_bill;
pub(crate) mod meter_setup;
pub(crate) mod replacement;
pub(crate) mod review;
pub(crate) mod start_plan;
