//! The commands that export, verify and monitor ledgers.

pub(crate) mod carbon;
pub(crate) mod checkpoint;
pub(crate) mod evidence;
pub(crate) mod log;
pub(crate) mod region;
pub(crate) mod surveillance;
pub(crate) mod what_if;
pub(crate) mod witness;
