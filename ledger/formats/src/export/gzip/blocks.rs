//! Gzip files that can be read in parts.
//!
//! Such a file is one ordinary gzip member, whose compressor forgets its history after each block.
//! The header's extra field `WB` has the end of each compressed block, as a little-endian `u32`.

use std::ops::Range;

use flate2::{Compress, Compression, Crc, Decompress, FlushCompress, FlushDecompress};

/// The content of one block.
const BLOCK_BYTES: usize = 8 * 1024;
/// Deflate, with an extra field and a header checksum, and without a time or a system.
const START: [u8; 10] = [0x1f, 0x8b, 8, 6, 0, 0, 0, 0, 0, 255];
const FIELD: [u8; 2] = *b"WB";
/// Where the ends of the blocks are in the header.
const TABLE: usize = 16;
/// An empty last block.
const END: [u8; 2] = [3, 0];

fn checksum(bytes: &[u8]) -> [u8; 4] {
    let mut crc = Crc::new();
    crc.update(bytes);
    crc.sum().to_le_bytes()
}

/// The bytes in gzip format, for [`read_range`].
///
/// # Panics
/// Beyond 127 MiB. A bundle has at most 16.
pub fn compress_blocks(bytes: &[u8]) -> Vec<u8> {
    let mut compressor = Compress::new(Compression::new(super::LEVEL), false);
    let mut blocks = Vec::new();
    let mut table = Vec::new();
    for block in bytes.chunks(BLOCK_BYTES) {
        blocks.reserve(2 * BLOCK_BYTES);
        let compressed = compressor.compress_vec(block, &mut blocks, FlushCompress::Full);
        compressed.expect("compression in memory cannot fail");
        table.extend((blocks.len() as u32).to_le_bytes());
    }

    let length = |extra: usize| {
        u16::try_from(table.len() + extra)
            .expect("the table fits")
            .to_le_bytes()
    };
    let header = [&START[..], &length(4), &FIELD, &length(0), &table].concat();
    let size = (bytes.len() as u32).to_le_bytes();
    [
        &header,
        &checksum(&header)[..2],
        &blocks,
        &END,
        &checksum(bytes),
        &size,
    ]
    .concat()
}

/// A part of a file's content, which no checksum covers. `None` if the file is damaged, or is not
/// from [`compress_blocks`].
pub fn read_range(packed: &[u8], range: Range<usize>) -> Option<Vec<u8>> {
    let (header, rest) = packed.split_first_chunk::<TABLE>()?;
    if !header.starts_with(&START) || header[12..14] != FIELD {
        return None;
    }
    let (table, rest) =
        rest.split_at_checked(u16::from_le_bytes([header[14], header[15]]).into())?;

    let block = range.start / BLOCK_BYTES;
    let start = match block.checked_sub(1) {
        Some(previous) => u32::from_le_bytes(*table.get(4 * previous..)?.first_chunk()?) as usize,
        None => 0,
    };

    let skipped = range.start % BLOCK_BYTES;
    let mut bytes = vec![0; skipped + range.len()];
    let mut decompressor = Decompress::new(false);
    decompressor
        .decompress(
            rest.get(2..)?.get(start..)?,
            &mut bytes,
            FlushDecompress::Sync,
        )
        .ok()?;
    (decompressor.total_out() == bytes.len() as u64).then(|| bytes.split_off(skipped))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::export::gzip::{compress, decompress};

    #[test]
    fn any_range_and_the_whole_file_read_back() {
        let bytes = Vec::from_iter((0..40_000_u64).map(|it| (it * it % 251 * (it % 3)) as u8));
        let mut packed = compress_blocks(&bytes);
        assert_eq!(decompress(&packed, bytes.len()).unwrap(), bytes);
        for range in [0..1, 8_191..8_193, 8_192..30_000, 39_000..40_000] {
            assert_eq!(read_range(&packed, range.clone()).unwrap(), bytes[range]);
        }

        assert_eq!(read_range(&packed, 39_000..40_001), None);
        assert_eq!(read_range(&compress(&bytes), 0..1), None);
        packed[TABLE] ^= 1;
        assert!(decompress(&packed, bytes.len()).is_err());
    }
}
