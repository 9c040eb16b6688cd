//! The billing office's commands.

pub(crate) mod billing;
pub(crate) mod browser_keys;
pub(crate) mod invite;
pub(crate) mod metering;
pub(crate) mod months;
pub(crate) mod sign;
pub(crate) mod treasurer;
