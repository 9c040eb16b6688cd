//! Writes, verifies and reads exports and backups.

pub(crate) mod backup;
pub(crate) mod destination;
pub(crate) mod evidence;
pub(crate) mod export;
pub(crate) mod increment;
pub(crate) mod leaves;
pub(crate) mod ledger_copy;
pub(crate) mod policy;
pub(crate) mod replay;
pub(crate) mod verified;
