//! A small tmpfs for disk-full faults, if the system allows mounting one.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use wattle_formats::registration::NodeId;

/// Large enough for a node, and quick to fill.
const MEGABYTES: usize = 160;

/// One node's file system, which is unmounted on drop.
#[derive(Debug)]
pub(super) struct SmallDisk {
    node: NodeId,
    folder: PathBuf,
}

impl SmallDisk {
    /// Mounts the file system. Returns `None` on failure, as for any user but root.
    pub(super) fn mount(node: NodeId, folder: &Path) -> Option<SmallDisk> {
        fs::create_dir_all(folder).ok()?;
        let mounted = Command::new("mount")
            .args(["-t", "tmpfs", "-o", &format!("size={MEGABYTES}m"), "tmpfs"])
            .arg(folder)
            .stderr(Stdio::null())
            .status();
        let is_mounted = mounted.is_ok_and(|status| status.success());
        is_mounted.then(|| SmallDisk {
            node,
            folder: folder.to_owned(),
        })
    }

    /// The node that uses it.
    pub(super) fn node(&self) -> NodeId {
        self.node
    }

    fn filler(&self) -> PathBuf {
        self.folder.join("filler")
    }

    /// Whether the node's data fills more than half of it.
    pub(super) fn is_short(&self) -> bool {
        let room = rustix::fs::statvfs(&self.folder);
        room.is_ok_and(|room| 2 * room.f_bavail < room.f_blocks)
    }

    /// Fills all remaining space.
    pub(super) fn fill(&self) -> anyhow::Result<()> {
        let mut file = File::create(self.filler())?;
        for length in [1024 * 1024, 512] {
            let bytes = vec![1; length];
            while file.write_all(&bytes).is_ok() {}
        }
        Ok(())
    }

    /// Frees the space that `fill` used.
    pub(super) fn free(&self) -> anyhow::Result<()> {
        Ok(fs::remove_file(self.filler())?)
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Lazily, since a node may still have files open there.
        let _ = Command::new("umount").arg("-l").arg(&self.folder).status();
    }
}
