//! The user's own files: settings, keys, tables and tariffs.

pub(crate) mod folder;
pub(crate) mod layout;
pub(crate) mod meter_file;
pub(crate) mod published;
pub(crate) mod secret;
pub(crate) mod settings;
pub(crate) mod tariff_file;
