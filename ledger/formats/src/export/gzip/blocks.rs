//! Gzip files that can be read in parts.
//!
//! Such a file is one ordinary gzip member, whose compressor forgets its history after each block.
//! The header's extra field has the end of each compressed block, as a little-endian `u32`.

use std::ops::Range;

use flate2::{Compress, Compression, Crc, Decompress, FlushCompress, FlushDecompress};

/// The name of the extra field says how much content a block has.
struct Layout {
    field: [u8; 2],
    block_bytes: usize,
}

const CURRENT: Layout = Layout {
    field: *b"W2",
    block_bytes: 2 * 1024,
};
/// Version 0.6 wrote this layout. It unpacks files of any other layout whole.
const LEGACY: Layout = Layout {
    field: *b"WB",
    block_bytes: 8 * 1024,
};
/// Deflate, with an extra field and a header checksum, and without a time or a system.
const START: [u8; 10] = [0x1f, 0x8b, 8, 6, 0, 0, 0, 0, 0, 255];
/// Where the ends of the blocks are in the header.
const TABLE: usize = 16;
/// An empty last block.
const END: [u8; 2] = [3, 0];

fn checksum(bytes: &[u8]) -> [u8; 4] {
    let mut crc = Crc::new();
    crc.update(bytes);
    crc.sum().to_le_bytes()
}

/// The bytes in gzip format, in blocks that can be read one by one.
///
/// # Panics
/// Beyond 31 MiB. A bundle has at most 16.
pub fn compress_blocks(bytes: &[u8]) -> Vec<u8> {
    compress_as(&CURRENT, bytes)
}

fn compress_as(layout: &Layout, bytes: &[u8]) -> Vec<u8> {
    let mut compressor = Compress::new(Compression::new(super::LEVEL), false);
    let mut blocks = Vec::new();
    let mut table = Vec::new();
    for block in bytes.chunks(layout.block_bytes) {
        blocks.reserve(2 * layout.block_bytes);
        let compressed = compressor.compress_vec(block, &mut blocks, FlushCompress::Full);
        compressed.expect("compression in memory cannot fail");
        table.extend((blocks.len() as u32).to_le_bytes());
    }

    let length = |extra: usize| {
        u16::try_from(table.len() + extra)
            .expect("the table fits")
            .to_le_bytes()
    };
    let header = [&START[..], &length(4), &layout.field, &length(0), &table].concat();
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

/// Keeps its decompressor between reads, because creating one costs more than a block.
#[derive(Debug)]
pub struct RangeReader(Decompress);

impl Default for RangeReader {
    fn default() -> RangeReader {
        RangeReader(Decompress::new(false))
    }
}

impl RangeReader {
    /// A part of a file's content, which no checksum covers. `None` if the file is damaged, or is
    /// not from [`compress_blocks`].
    pub fn read(&mut self, packed: &[u8], range: Range<usize>) -> Option<Vec<u8>> {
        let (header, rest) = packed.split_first_chunk::<TABLE>()?;
        let layout = [CURRENT, LEGACY]
            .into_iter()
            .find(|known| header.starts_with(&START) && header[12..14] == known.field)?;
        let (table, rest) =
            rest.split_at_checked(u16::from_le_bytes([header[14], header[15]]).into())?;

        let block = range.start / layout.block_bytes;
        let start = match block.checked_sub(1) {
            Some(previous) => {
                u32::from_le_bytes(*table.get(4 * previous..)?.first_chunk()?) as usize
            }
            None => 0,
        };

        let skipped = range.start % layout.block_bytes;
        let mut bytes = vec![0; skipped + range.len()];
        let decompressor = &mut self.0;
        decompressor.reset(false);
        decompressor
            .decompress(
                rest.get(2..)?.get(start..)?,
                &mut bytes,
                FlushDecompress::Sync,
            )
            .ok()?;
        (decompressor.total_out() == bytes.len() as u64).then(|| bytes.split_off(skipped))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::export::gzip::{compress, decompress};

    #[test]
    fn any_range_and_the_whole_file_read_back() {
        let bytes =
            Vec::from_iter((0..40_000_u64).map(|index| (index * index % 251 * (index % 3)) as u8));
        let mut packed = compress_blocks(&bytes);
        assert_eq!(decompress(&packed, bytes.len()).unwrap(), bytes);
        let mut reader = RangeReader::default();
        for file in [&packed, &compress_as(&LEGACY, &bytes)] {
            for range in [
                0..1,
                2_047..2_049,
                8_191..8_193,
                8_192..30_000,
                39_000..40_000,
            ] {
                assert_eq!(reader.read(file, range.clone()).unwrap(), bytes[range]);
            }
        }

        assert_eq!(RangeReader::default().read(&packed, 39_000..40_001), None);
        assert_eq!(RangeReader::default().read(&compress(&bytes), 0..1), None);
        packed[TABLE] ^= 1;
        assert!(decompress(&packed, bytes.len()).is_err());
    }
}
