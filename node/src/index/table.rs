//! A table of a run: rows of one length, in blocks that each end with a checksum.
//!
//! The checksum is the CRC-32 of a block's rows, starting from its offset in the file, so that a
//! block which was written to the wrong place fails too.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt as _;

/// The rows that are read and checked together.
pub(super) const BLOCK_ROWS: u64 = 64;
const CHECKSUM_BYTES: u64 = 4;

/// Where a table of rows of `N` bytes is.
#[derive(Debug, Clone, Copy)]
pub(super) struct Table<const N: usize> {
    pub(super) start: u64,
    pub(super) rows: u64,
}

impl<const N: usize> Table<N> {
    pub(super) fn blocks(self) -> u64 {
        self.rows.div_ceil(BLOCK_ROWS)
    }

    /// The offset of the next table.
    pub(super) fn end(self) -> u64 {
        self.start + self.rows * N as u64 + self.blocks() * CHECKSUM_BYTES
    }

    pub(super) fn offset_of(self, block: u64) -> u64 {
        self.start + block * (BLOCK_ROWS * N as u64 + CHECKSUM_BYTES)
    }

    /// The rows of one block. An error of the kind `InvalidData` means that it is damaged.
    pub(super) fn read(self, file: &File, block: u64) -> io::Result<Vec<u8>> {
        let _watched = crate::watchdog::watch();
        let length = BLOCK_ROWS.min(self.rows - block * BLOCK_ROWS) as usize * N;
        let offset = self.offset_of(block);
        let mut bytes = vec![0; length + CHECKSUM_BYTES as usize];
        file.read_exact_at(&mut bytes, offset)?;

        if bytes[length..] != checksum(offset, &bytes[..length]) {
            let reason = format!("the block at byte {offset} is damaged");
            return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
        }
        bytes.truncate(length);
        Ok(bytes)
    }

    /// Writes all of its rows, at the table's start.
    pub(super) fn write(
        self,
        out: &mut impl Write,
        mut rows: impl Iterator<Item = io::Result<[u8; N]>>,
    ) -> io::Result<()> {
        for block in 0..self.blocks() {
            let _watched = crate::watchdog::watch();
            let rows: io::Result<Vec<_>> = rows.by_ref().take(BLOCK_ROWS as usize).collect();
            let bytes = rows?.into_flattened();
            out.write_all(&bytes)?;
            out.write_all(&checksum(self.offset_of(block), &bytes))?;
        }
        Ok(())
    }
}

fn checksum(offset: u64, rows: &[u8]) -> [u8; CHECKSUM_BYTES as usize] {
    let mut hasher = crc32fast::Hasher::new_with_initial(offset as u32);
    hasher.update(rows);
    hasher.finalize().to_le_bytes()
}
