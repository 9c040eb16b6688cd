//! Index rows. Each combines the query fields and the leaf position in one sortable key.
//!
//! ```text
//! kind u8 ‖ owner u32 ‖ time u64 ‖ extra (11 bytes) ‖ leaf u64        big-endian
//! kind u8 ‖ the first 23 bytes of a hash ‖ leaf u64
//! ```

use wattle_formats::hash::Hash;

/// Bytes of a key.
pub(super) const KEY_BYTES: usize = 32;
/// The size of a value, including its length prefix. Only results have values.
pub(super) const VALUE_BYTES: usize = 64;
/// The length of the stored hash prefix. Readers compare the full hash.
const HASH_BYTES: usize = 23;

/// A row without a value.
pub(super) type Key = [u8; KEY_BYTES];

/// The type of a row. Numbers are never reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Kind {
    /// An event, by its hash.
    Event = 1,
    /// A participant's order that was filled, by interval.
    Trade = 2,
    /// A participant's bundle, by the first interval of its day.
    Bundle = 3,
    /// A participant's settled interval.
    Settled = 4,
    /// A participant's deposit or withdrawal, by the time of its batch.
    Funds = 5,
    /// A participant's fact for a closed month, by the month's last interval.
    Month = 6,
    /// What cleared in an interval; has a value.
    Cleared = 7,
    /// A day of the price index, by its first interval; has a value.
    Day = 8,
    /// The park's leaves on closed months.
    ParkMonth = 9,
    /// A seal, by the size that ends with it; `more` begins with the time of its batch.
    Seal = 10,
    /// The last interval of a closed month. `whose` holds the month's number.
    MonthEnd = 11,
    /// A deposit or withdrawal, by the hash of its bank reference.
    Reference = 12,
    /// An event with a record of the office.
    Record = 13,
    /// An order that closed without any fill, by its participant and delivery interval.
    Lapsed = 32,
    /// An event with several orders, by the point and the delivery interval of its second.
    Range = 33,
}

/// A key by its parts.
pub(super) fn key(kind: Kind, owner: u32, time: u64, leaf: u64) -> Key {
    let mut key = [0; KEY_BYTES];
    key[0] = kind as u8;
    key[1..5].copy_from_slice(&owner.to_be_bytes());
    key[5..13].copy_from_slice(&time.to_be_bytes());
    key[24..].copy_from_slice(&leaf.to_be_bytes());
    key
}

/// A seal's key.
pub(super) fn seal_key(size: u64, time: u64, leaf: u64) -> Key {
    let mut key = key(Kind::Seal, 0, size, leaf);
    key[13..21].copy_from_slice(&time.to_be_bytes());
    key
}

/// The key of an event or a reference, which is looked up by hash.
pub(super) fn hash_key(kind: Kind, hash: &Hash, leaf: u64) -> Key {
    let mut key = [0; KEY_BYTES];
    key[0] = kind as u8;
    key[1..=HASH_BYTES].copy_from_slice(&hash.0[..HASH_BYTES]);
    key[24..].copy_from_slice(&leaf.to_be_bytes());
    key
}

fn number(key: &Key, at: usize) -> u64 {
    let bytes = key[at..at + 8].try_into();
    u64::from_be_bytes(bytes.expect("the slice has the length of a u64"))
}

/// The leaf that a key leads to.
pub(super) fn leaf_of(key: &Key) -> u64 {
    number(key, 24)
}

/// Interval, time or size that a key is sorted by.
pub(super) fn when_of(key: &Key) -> u64 {
    number(key, 5)
}

/// The time of a seal.
pub(super) fn time_of_seal(key: &Key) -> u64 {
    number(key, 13)
}

/// The month of a month's end.
pub(super) fn month_of_key(key: &Key) -> u32 {
    let bytes = key[1..5].try_into();
    u32::from_be_bytes(bytes.expect("four bytes are four bytes"))
}

/// An inclusive range of keys.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub(super) low: Key,
    pub(super) high: Key,
}

impl Span {
    /// Everything of a kind about one subject in a range, both ends included.
    pub(super) fn new(kind: Kind, owner: u32, from: u64, to: u64) -> Span {
        let mut high = key(kind, owner, to, u64::MAX);
        high[13..24].fill(u8::MAX);
        Span {
            low: key(kind, owner, from, 0),
            high,
        }
    }

    /// Everything of a kind.
    pub(super) fn all(kind: Kind) -> Span {
        Span {
            high: Span::new(kind, u32::MAX, u64::MAX, 0).high,
            ..Span::new(kind, 0, 0, 0)
        }
    }

    /// Events or references with the same hash prefix.
    pub(super) fn hash(kind: Kind, hash: &Hash) -> Span {
        Span {
            low: hash_key(kind, hash, 0),
            high: hash_key(kind, hash, u64::MAX),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.low > self.high
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn index_keys_sort_by_subject_then_range_then_log_position() {
        let span = Span::new(Kind::Settled, 7, 10, 12);
        let inside = |kind, owner, time, leaf| {
            let key = key(kind, owner, time, leaf);
            (span.low..=span.high).contains(&key)
        };
        assert!(inside(Kind::Settled, 7, 10, 0) && inside(Kind::Settled, 7, 12, u64::MAX));
        assert!(!inside(Kind::Settled, 7, 9, 5) && !inside(Kind::Settled, 7, 13, 0));
        assert!(!inside(Kind::Settled, 8, 11, 0) && !inside(Kind::Trade, 7, 11, 0));
        let seal = seal_key(300, 77, 299);
        let all = Span::all(Kind::Seal);
        assert!((all.low..=all.high).contains(&seal));
        assert_eq!(
            (when_of(&seal), time_of_seal(&seal), leaf_of(&seal)),
            (300, 77, 299)
        );
        let hash = Hash([9; 32]);
        let span = Span::hash(Kind::Event, &hash);
        let inside = |kind, hash: &Hash| (span.low..=span.high).contains(&hash_key(kind, hash, 12));
        assert!(inside(Kind::Event, &hash));
        assert!(!inside(Kind::Event, &Hash([8; 32])) && !inside(Kind::Reference, &hash));
        assert_eq!(month_of_key(&key(Kind::MonthEnd, 24_000, 5, 6)), 24_000);
        assert!(Span::new(Kind::Trade, 1, 5, 4).is_empty());
    }
}
