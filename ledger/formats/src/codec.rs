//! The one encoding of everything that is signed, hashed or stored.
//!
//! bincode 2 with `config::legacy()`: fixed-width little-endian integers, `u32` enum variants and
//! `u64` lengths, so that a value has exactly one encoding and is easy to decode in another
//! language. Every decode has a byte limit, because length prefixes are untrusted, and no trailing
//! byte is accepted. Nothing outside this file calls bincode.

use crate::limits::DECODE_BYTES_MAX;
use bincode::error::{AllowedEnumVariants, DecodeError};

/// Variant numbers at or above this indicate corruption rather than a newer release.
const VARIANTS_MAX: u32 = 1_000;

/// Why decoding failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CodecError {
    /// The bytes are not an encoding of the type: too short, a variant that does not exist, a
    /// length past the limit or text that is not UTF-8.
    #[error("invalid encoding: {reason}")]
    Malformed {
        /// What the decoder said.
        reason: String,
    },
    /// An enum variant beyond those that this program knows. Variants are only ever appended, so a
    /// newer release wrote it.
    #[error("unknown `{of}` type, written by a newer version of Wattle")]
    Newer {
        /// The enum's type name.
        of: &'static str,
    },
    /// The value ended before the bytes did.
    #[error("{extra} unexpected trailing bytes")]
    TrailingBytes {
        /// How many bytes were left over.
        extra: usize,
    },
}

/// Encodes a value.
pub fn encode<T: bincode::Encode>(value: &T) -> Vec<u8> {
    // Most values that are encoded individually are leaves of a few hundred bytes.
    let mut bytes = Vec::with_capacity(256);
    encode_onto(value, &mut bytes);
    bytes
}

/// Appends a value's encoding to a buffer, which can be reused for many values.
#[expect(clippy::disallowed_methods, reason = "this is the codec")]
pub fn encode_onto<T: bincode::Encode>(value: &T, bytes: &mut Vec<u8>) {
    bincode::encode_into_writer(value, VecWriter(bytes), bincode::config::legacy())
        .expect("encoding into memory fails for no type of this package");
}

/// Appends a value with integers of variable length, for caches in memory. Most amounts then take
/// one byte instead of eight. Nothing that is signed or stored may use this encoding.
#[expect(clippy::disallowed_methods, reason = "this is the codec")]
pub fn pack_onto<T: bincode::Encode>(value: &T, bytes: &mut Vec<u8>) {
    bincode::encode_into_writer(value, VecWriter(bytes), bincode::config::standard())
        .expect("encoding into memory fails for no type of this package");
}

/// Decodes the values that [`pack_onto`] has appended.
///
/// # Errors
/// If the bytes are not such values.
#[expect(clippy::disallowed_methods, reason = "this is the codec")]
pub fn unpack_all<T: bincode::Decode<()>>(mut bytes: &[u8]) -> Result<Vec<T>, CodecError> {
    let config = bincode::config::standard().with_limit::<DECODE_BYTES_MAX>();
    let mut values = Vec::new();
    while !bytes.is_empty() {
        let (value, used) =
            bincode::decode_from_slice(bytes, config).map_err(classify_decode_error)?;
        values.push(value);
        bytes = &bytes[used..];
    }
    Ok(values)
}

/// The one writer, so that no type's encoding is compiled twice.
struct VecWriter<'a>(&'a mut Vec<u8>);

impl bincode::enc::write::Writer for VecWriter<'_> {
    // Called for each field, from other packages too.
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<(), bincode::error::EncodeError> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }
}

/// Decodes a value that takes up all of `bytes`.
pub fn decode<T: bincode::Decode<()>>(bytes: &[u8]) -> Result<T, CodecError> {
    decode_within::<T, DECODE_BYTES_MAX>(bytes)
}

/// Decodes a value that takes up all of `bytes`, with a limit of its own: for files that hold
/// several values.
#[expect(clippy::disallowed_methods, reason = "this is the codec")]
pub fn decode_within<T: bincode::Decode<()>, const BYTES_MAX: usize>(
    bytes: &[u8],
) -> Result<T, CodecError> {
    let config = bincode::config::legacy().with_limit::<BYTES_MAX>();
    whole(bincode::decode_from_slice(bytes, config), bytes)
}

/// Like [`decode`], for a value that refers to `bytes` instead of copying them.
#[expect(clippy::disallowed_methods, reason = "this is the codec")]
pub(crate) fn decode_borrowed<'a, T: bincode::BorrowDecode<'a, ()>>(
    bytes: &'a [u8],
) -> Result<T, CodecError> {
    let config = bincode::config::legacy().with_limit::<DECODE_BYTES_MAX>();
    whole(bincode::borrow_decode_from_slice(bytes, config), bytes)
}

fn whole<T>(decoded: Result<(T, usize), DecodeError>, bytes: &[u8]) -> Result<T, CodecError> {
    let (value, used) = decoded.map_err(classify_decode_error)?;
    if used != bytes.len() {
        return Err(CodecError::TrailingBytes {
            extra: bytes.len() - used,
        });
    }
    Ok(value)
}

#[cold]
fn classify_decode_error(error: DecodeError) -> CodecError {
    match error {
        DecodeError::UnexpectedVariant {
            type_name: of,
            allowed: AllowedEnumVariants::Range { max, .. },
            found,
        } if *max < found && found < VARIANTS_MAX => CodecError::Newer { of },
        error => CodecError::Malformed {
            reason: error.to_string(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_enum_variant_below_1000_is_reported_as_a_newer_release() {
        #[derive(Debug, PartialEq, bincode::Encode, bincode::Decode)]
        enum Known {
            First,
            Second(u8),
        }
        assert_eq!(decode::<Known>(&[1, 0, 0, 0, 5]), Ok(Known::Second(5)));
        let newer = Err(CodecError::Newer { of: "Known" });
        assert_eq!(decode::<Known>(&[2, 0, 0, 0, 5, 6, 7]), newer);
        assert_eq!(decode::<Known>(&[0xe7, 3, 0, 0]), newer);
        let damaged = decode::<Known>(&[0xe8, 3, 0, 0]);
        assert!(matches!(damaged, Err(CodecError::Malformed { .. })));
    }

    #[test]
    fn a_trailing_byte_is_refused() {
        let mut bytes = encode(&7u64);
        assert_eq!(decode::<u64>(&bytes), Ok(7));
        bytes.push(0);
        assert_eq!(
            decode::<u64>(&bytes),
            Err(CodecError::TrailingBytes { extra: 1 })
        );
    }

    #[test]
    fn a_huge_length_is_refused_without_allocating() {
        let bytes = u64::MAX.to_le_bytes();
        assert!(matches!(
            decode::<Vec<u8>>(&bytes),
            Err(CodecError::Malformed { .. })
        ));
        assert!(matches!(
            decode::<Vec<u64>>(&bytes),
            Err(CodecError::Malformed { .. })
        ));
    }

    #[test]
    fn integers_are_fixed_width_little_endian() {
        assert_eq!(encode(&(1u16, 2u32)), [1, 0, 2, 0, 0, 0]);
        assert_eq!(encode(&Some(true)), [1, 1]);
        assert_eq!(encode(&vec![5u8]), [1, 0, 0, 0, 0, 0, 0, 0, 5]);
        let mut bytes = vec![9];
        encode_onto(&(1u16, 2u32), &mut bytes);
        assert_eq!(bytes, [9, 1, 0, 2, 0, 0, 0]);
    }
}
