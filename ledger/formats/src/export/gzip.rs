//! Compressed entry bundles, in HTTP responses, in backups and in a node's history.

mod blocks;

pub use blocks::{RangeReader, compress_blocks};

use std::io::{self, Read as _, Write as _};

use flate2::Compression;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;

use crate::log::tiles::{TileKind, TilePath};

/// The end of a compressed file's name.
pub const SUFFIX: &str = ".gz";
const LEVEL: u32 = 5;

/// Where a backup keeps the file at `path` compressed. Hashes do not compress, and partial
/// bundles are soon replaced.
pub fn path_of(path: &TilePath) -> Option<String> {
    (path.kind() == TileKind::Entries && path.is_full()).then(|| format!("{path}{SUFFIX}"))
}

/// The bytes in gzip format.
///
/// # Panics
/// Never, because writing to memory cannot fail.
pub fn compress(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::new(LEVEL));
    let written = encoder.write_all(bytes).and_then(|()| encoder.finish());
    written.expect("writing to memory cannot fail")
}

/// The content of a gzip file.
///
/// # Errors
/// `InvalidData` if it is damaged, has trailing bytes or expands to more than `bytes_max`.
pub fn decompress(packed: &[u8], bytes_max: usize) -> io::Result<Vec<u8>> {
    let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);
    let mut decoder = GzDecoder::new(packed);
    let mut bytes = Vec::new();
    let mut limited = (&mut decoder).take((bytes_max as u64).saturating_add(1));
    limited
        .read_to_end(&mut bytes)
        .map_err(|error| invalid(error.to_string()))?;
    if bytes.len() > bytes_max {
        return Err(invalid(format!("exceeds the limit of {bytes_max} bytes")));
    }
    match decoder.into_inner() {
        [] => Ok(bytes),
        _ => Err(invalid("data follows the gzip stream".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decompression_rejects_damaged_truncated_or_oversized_gzip_data() {
        let content = [7; 10_000];
        let packed = compress(&content);
        assert!(packed.len() < 100);
        assert_eq!(decompress(&packed, 10_000).unwrap(), content);
        let mut flipped = packed.clone();
        flipped[packed.len() - 6] ^= 1;
        let longer = [&packed[..], &[0]].concat();
        for (bytes, limit) in [
            (&packed[..], 9_999),
            (&packed[..packed.len() - 1], 10_000),
            (&flipped, 10_000),
            (&longer, 10_000),
            (&[], 10_000),
        ] {
            let error = decompress(bytes, limit).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        }
    }
}
