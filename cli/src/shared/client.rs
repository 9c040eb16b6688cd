//! The HTTP client: connects to a park's nodes, asks them, and sends them events.

pub(crate) mod accounts;
pub(crate) mod addresses;
pub(crate) mod hand_readings;
pub(crate) mod market;
pub(crate) mod park;
pub(crate) mod receipts;
pub(crate) mod records;
pub(crate) mod registry;
#[cfg(test)]
pub(crate) mod registry_fixture;
pub(crate) mod restore;
pub(crate) mod trader;
pub(crate) mod trust;
