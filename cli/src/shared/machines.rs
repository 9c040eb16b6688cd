//! The park's computers: their certificates, their settings and how they join.

pub(crate) mod authority;
pub(crate) mod enrollment;
pub(crate) mod exposed_keys;
pub(crate) mod gateway;
pub(crate) mod node_config;
pub(crate) mod node_file;
