//! The rows of one group, packed while they are not in use.
//!
//! Most of the state waits weeks for final settlement, and most of its bytes are zero. A committed
//! group therefore keeps its encoding without the zeros, and its decoded rows are only a cache.
//! Copies of the state share the packed bytes, which makes snapshots and drafts cheap to start.
//! None of this affects roots or stored files.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use wattle_formats::codec;
use wattle_formats::limits::DECODE_BYTES_MAX;

/// Rows with their positions in the group, in ascending order.
pub(super) type DecodedRows<V> = Vec<(u8, V)>;

/// At least one of `decoded` and `packed` is present.
pub(super) struct Members<V> {
    decoded: OnceLock<DecodedRows<V>>,
    packed: Option<PackedRows<V>>,
    /// Whether the rows were accessed since the last call of [`Members::age`].
    is_used: AtomicBool,
}

#[derive(Clone)]
struct PackedRows<V> {
    bytes: Arc<[u8]>,
    /// Stored here so that readers need no `Decode` bound.
    decode: fn(&[u8]) -> DecodedRows<V>,
}

impl<V: bincode::Decode<()>> PackedRows<V> {
    fn of(encoded: &[u8]) -> PackedRows<V> {
        PackedRows {
            bytes: pack(encoded).into(),
            decode: |bytes| codec::decode(&unpack(bytes)).expect("a group's own encoding decodes"),
        }
    }
}

impl<V> Members<V> {
    pub(super) fn new(rows: DecodedRows<V>) -> Members<V> {
        Members {
            decoded: rows.into(),
            packed: None,
            is_used: true.into(),
        }
    }

    fn cold(packed: PackedRows<V>) -> Members<V> {
        Members {
            decoded: OnceLock::new(),
            packed: Some(packed),
            is_used: false.into(),
        }
    }

    fn decode(&self) -> DecodedRows<V> {
        let packed = self.packed.as_ref().expect("evicted rows are packed");
        (packed.decode)(&packed.bytes)
    }

    /// The rows, if they are decoded.
    pub(super) fn cached(&self) -> Option<&DecodedRows<V>> {
        self.decoded.get()
    }

    /// A copy of the rows, without caching them.
    pub(super) fn copy(&self) -> DecodedRows<V>
    where
        V: Clone,
    {
        self.cached().cloned().unwrap_or_else(|| self.decode())
    }

    /// Evicts the decoded rows unless they were accessed since the previous call.
    pub(super) fn age(&mut self) {
        if !std::mem::take(self.is_used.get_mut()) && self.packed.is_some() {
            self.decoded.take();
        }
    }
}

impl<V: bincode::Encode + bincode::Decode<()>> Members<V> {
    /// Rows from an encoding that the caller has validated.
    pub(super) fn from_encoded(encoded: &[u8]) -> Members<V> {
        Members::cold(PackedRows::of(encoded))
    }

    /// The canonical encoding.
    pub(super) fn encoded(&self) -> Vec<u8> {
        match &self.packed {
            Some(packed) => unpack(&packed.bytes),
            None => codec::encode(&**self),
        }
    }

    /// Packs the rows, so that they can be evicted, and returns their canonical encoding.
    pub(super) fn commit(&mut self) -> Vec<u8> {
        let encoded = self.encoded();
        // The decoder's limit counts memory, which can exceed the encoded size.
        if encoded.len() + self.len() * size_of::<(u8, V)>() <= DECODE_BYTES_MAX / 2 {
            self.packed = Some(PackedRows::of(&encoded));
        }
        encoded
    }
}

impl<V> Deref for Members<V> {
    type Target = DecodedRows<V>;

    fn deref(&self) -> &DecodedRows<V> {
        self.is_used.store(true, Ordering::Relaxed);
        self.decoded.get_or_init(|| self.decode())
    }
}

impl<V> DerefMut for Members<V> {
    fn deref_mut(&mut self) -> &mut DecodedRows<V> {
        self.decoded.get_or_init(|| self.decode());
        self.packed = None;
        self.decoded.get_mut().expect("the rows were just decoded")
    }
}

impl<V: Clone> Clone for Members<V> {
    fn clone(&self) -> Members<V> {
        match &self.packed {
            Some(packed) => Members::cold(packed.clone()),
            None => Members::new(self.copy()),
        }
    }
}

impl<V: PartialEq> PartialEq for Members<V> {
    fn eq(&self, other: &Members<V>) -> bool {
        **self == **other
    }
}

impl<V: std::fmt::Debug> std::fmt::Debug for Members<V> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        (**self).fmt(formatter)
    }
}

/// Compresses by omitting zero bytes. The output is the length and then, for every eight input
/// bytes, a bit mask followed by the nonzero bytes.
fn pack(bytes: &[u8]) -> Vec<u8> {
    let mut packed = vec![0; size_of::<usize>() + bytes.len().div_ceil(8) * 9];
    let mut end = size_of::<usize>();
    packed[..end].copy_from_slice(&bytes.len().to_le_bytes());
    for word in bytes.chunks(8) {
        let start = end;
        let mut mask = 0;
        end += 1;
        for (bit, byte) in word.iter().enumerate() {
            packed[end] = *byte;
            mask |= u8::from(*byte != 0) << bit;
            end += usize::from(*byte != 0);
        }
        packed[start] = mask;
    }
    packed.truncate(end);
    packed
}

fn unpack(packed: &[u8]) -> Vec<u8> {
    let (length, packed) = packed.split_first_chunk().expect("the length comes first");
    let mut bytes = vec![0; usize::from_le_bytes(*length)];
    let mut next = 0;
    for word in bytes.chunks_mut(8) {
        let mut mask = packed[next];
        next += 1;
        while mask != 0 {
            word[mask.trailing_zeros() as usize] = packed[next];
            next += 1;
            mask &= mask - 1;
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn packing_is_lossless(
            bytes in prop::collection::vec(prop_oneof![Just(0), any::<u8>()], 0..70),
        ) {
            prop_assert_eq!(unpack(&pack(&bytes)), bytes);
        }
    }

    #[test]
    fn only_committed_rows_are_evicted_and_copies_are_independent() {
        let mut members = Members::new(vec![(1, -5_i64)]);
        members.commit();
        let copy = members.clone();
        members.push((2, 7));
        members.age();
        members.age();
        assert!(members.cached().is_some());

        members.commit();
        members.age();
        members.age();
        assert!(members.cached().is_none());
        assert_eq!(*members, [(1, -5), (2, 7)]);
        assert_eq!(*copy, [(1, -5)]);
    }

    #[test]
    fn row_over_the_decoding_size_limit_is_still_readable_after_commit() {
        let mut members = Members::new(vec![(0, vec![1_u8; DECODE_BYTES_MAX])]);
        members.commit();
        assert_eq!(members.clone()[0].1.len(), DECODE_BYTES_MAX);
    }
}
