//! What a command prints and asks.

pub(crate) mod deliveries;
pub(crate) mod doubts;
pub(crate) mod failure;
pub(crate) mod language;
pub(crate) mod messages;
pub(crate) mod output;
pub(crate) mod progress;
pub(crate) mod qr;
pub(crate) mod question;
pub(crate) mod roles;
pub(crate) mod stage;
pub(crate) mod trade_table;
