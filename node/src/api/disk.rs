//! The free space on the node's disk.

use super::Api;
use crate::folder;

/// Free bytes where the data folder lies.
pub(super) fn free_bytes(api: &Api) -> Option<u64> {
    folder::free_bytes(&api.data_dir)
}
