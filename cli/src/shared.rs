//! What command groups share, by subject. Nothing here imports a command.

pub(crate) mod arguments;
pub(crate) mod changes;
pub(crate) mod client;
pub(crate) mod exports;
pub(crate) mod files;
pub(crate) mod machines;
pub(crate) mod terminal;
