//! The tenants' commands.

pub(crate) mod account;
pub(crate) mod agent;
pub(crate) mod bill;
pub(crate) mod bundle;
pub(crate) mod certificate;
pub(crate) mod delegate;
pub(crate) mod efficiency;
pub(crate) mod key;
pub(crate) mod market;
pub(crate) mod order;
pub(crate) mod outbox;
pub(crate) mod pool;
pub(crate) mod receipt;
pub(crate) mod statement;
pub(crate) mod usage;
