//! A cache of signature checks, shared by all nodes of the park.
//!
//! All nodes receive the same signatures, so each is checked once. The result is stored under the
//! exact key, message and signature, so it is checked again if the network changes a byte.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use wattle_formats::keys::judge::SharedVerifications;
use wattle_formats::keys::{PublicKey, Signature, SignatureError};

/// The cache key.
type CacheKey = (Signature, PublicKey, Vec<u8>);

/// The cached results.
#[derive(Debug, Default)]
pub(crate) struct CachedVerifications {
    verdicts: Mutex<HashMap<CacheKey, Result<(), SignatureError>>>,
}

impl SharedVerifications for CachedVerifications {
    fn verify(
        &self,
        key: &PublicKey,
        message: &[u8],
        signature: &Signature,
    ) -> Result<(), SignatureError> {
        let mut verdicts = self.verdicts.lock().unwrap_or_else(PoisonError::into_inner);
        let question = (*signature, *key, message.to_vec());
        *verdicts
            .entry(question)
            .or_insert_with(|| key.verify(message, signature))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::keys::SigningKey;

    #[test]
    fn signature_cache_misses_on_a_changed_key_message_or_signature() {
        let key = [1; 32];
        let other = [2; 32];
        let key = SigningKey::from_seed(&key);
        let other = SigningKey::from_seed(&other);
        let signature = key.sign(b"12 kWh");
        let mut changed = signature;
        changed.0[40] ^= 1;
        let cached = CachedVerifications::default();
        for _ in 0..2 {
            let asked = [
                cached.verify(&key.public(), b"12 kWh", &signature),
                cached.verify(&key.public(), b"13 kWh", &signature),
                cached.verify(&other.public(), b"12 kWh", &signature),
                cached.verify(&key.public(), b"12 kWh", &changed),
            ];
            let refused = Err(SignatureError);
            assert_eq!(asked, [Ok(()), refused, refused, refused]);
        }
        assert_eq!(cached.verdicts.lock().unwrap().len(), 4);
    }
}
