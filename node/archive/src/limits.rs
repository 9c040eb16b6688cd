//! A ZIP file that exceeds one of these limits is rejected before anything is decompressed.

/// Files in the index: about ten years of a park with 100 tenants.
pub(crate) const FILES_MAX: u64 = 1 << 21;
/// The size of the index, which bounds the memory for names.
pub(crate) const INDEX_BYTES_MAX: u64 = 256 << 20;
/// How many times larger than the ZIP file its content may be. Ledgers reach 2 to 5.
pub(crate) const RATIO_MAX: u64 = 100;
/// Content up to this size is accepted at any ratio.
pub(crate) const SMALL_BYTES: u64 = 64 << 20;
