//! The commands that set up and maintain a park.

pub(crate) mod doctor;
pub(crate) mod gateway;
pub(crate) mod node;
pub(crate) mod park;
pub(crate) mod recovery;
pub(crate) mod registrar;
