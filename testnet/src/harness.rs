//! Datasets, signed scripts, node processes and audits, shared by the demo and the lab.

pub mod audit;
pub(crate) mod command;
pub mod crowd;
pub mod datasets;
pub(crate) mod dispatch;
pub mod drive;
pub(crate) mod export;
pub mod keyring;
pub mod metered;
pub mod park;
pub mod profile;
pub mod reconcile;
pub mod record;
pub mod replay;
pub mod report;
pub mod script;
pub(crate) mod solo;
pub mod strategy;
