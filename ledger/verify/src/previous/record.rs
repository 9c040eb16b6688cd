//! The file that a passing verification leaves for later ones.
//!
//! ```text
//! "wattle/verified-checkpoint/v0\n" ‖ SHA-256 of the record ‖ the record
//! ```

use bincode::{Decode, Encode};
use wattle_formats::codec;
use wattle_formats::hash::{Hash, sha256};

const DOMAIN: &[u8] = b"wattle/verified-checkpoint/v0\n";
/// Enough for the fingerprints of a seal a minute for a century.
pub const RECORD_BYTES_MAX: usize = 1 << 28;

/// A random number that the park does not know. Without it, the park could search for another
/// history that has a remembered fingerprint.
pub type Salt = [u8; 16];
pub(super) type Fingerprint = [u8; 5];

/// A checkpoint that has passed verification.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub(super) struct VerifiedCheckpoint {
    pub(super) size: u64,
    pub(super) root: Hash,
    /// The signed checkpoint. It is empty if a later one has proved this one.
    pub(super) note: Vec<u8>,
    /// The number of entries at the start of the log that have never been replayed.
    pub(super) unchecked: u64,
    /// The history's last restore.
    pub(super) restore: Option<LastRestore>,
    /// How many accepted restores have replaced an earlier history. Only the highest count binds.
    pub(super) generation: u32,
    pub(super) seals: Option<Seals>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub(super) struct LastRestore {
    pub(super) id: Hash,
    /// It grows with the time at which the restore was planned.
    pub(super) sequence: u64,
}

/// The fingerprint of every seal that ends beyond `after`, up to the record's size.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub(super) struct Seals {
    pub(super) after: u64,
    pub(super) salt: Salt,
    pub(super) fingerprints: Vec<Fingerprint>,
}

pub(super) fn fingerprint(salt: &Salt, size: u64, root: &Hash) -> Fingerprint {
    let hash = sha256(&[salt, &size.to_le_bytes(), &root.0]);
    *hash.0.first_chunk().expect("a hash has 32 bytes")
}

/// The size and the root in a record's file name.
pub(super) fn parse_name(name: &str) -> Option<(u64, Hash)> {
    let (size, root) = name.split_once('-')?;
    size.parse().ok().zip(root.parse().ok())
}

impl VerifiedCheckpoint {
    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.size, self.root)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let record = codec::encode(self);
        [DOMAIN, &sha256(&[&record]).0, &record].concat()
    }

    /// Returns `None` if the file is damaged.
    pub(super) fn decode(bytes: &[u8]) -> Option<VerifiedCheckpoint> {
        let (digest, record) = bytes.strip_prefix(DOMAIN)?.split_first_chunk()?;
        if sha256(&[record]) != Hash(*digest) {
            return None;
        }
        codec::decode_within::<_, RECORD_BYTES_MAX>(record).ok()
    }

    /// Whether its history has this root at this size, if the record can tell. The absence of a
    /// fingerprint means something only at a seal.
    pub(super) fn contains(&self, size: u64, root: &Hash, is_at_seal: bool) -> Option<bool> {
        if size == self.size {
            return Some(*root == self.root);
        }
        let seals = self.seals.as_ref()?;
        if size <= seals.after || size > self.size {
            return None;
        }
        let wanted = fingerprint(&seals.salt, size, root);
        let is_known = seals.fingerprints.contains(&wanted);
        (is_known || is_at_seal).then_some(is_known)
    }
}
