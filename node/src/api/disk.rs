//! The free space on the node's disk.

use super::Api;
use crate::folder;

/// Free bytes on the data directory's file system.
pub(super) fn free_bytes(api: &Api) -> Option<u64> {
    folder::free_bytes(&api.data_dir)
}
