//! The commands of a park's owner, who decides what to build.

pub(crate) mod study;
