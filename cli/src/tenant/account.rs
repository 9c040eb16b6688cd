//! `wattle status`, `balance`, `login` and `open`.

pub(crate) mod balance;
pub(crate) mod login;
pub(crate) mod open;
pub(crate) mod status;
