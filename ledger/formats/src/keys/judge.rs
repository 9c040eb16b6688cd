//! Signature verification with an optional shared cache.
//!
//! The result depends only on the key, the message and the signature. A process that runs a whole
//! park, such as the simulator, would repeat each verification on every node, so it can give its
//! nodes a shared [`SharedVerifications`]. Standalone nodes and verifiers use
//! [`SignatureVerifier::default`], which calls [`PublicKey::verify`] each time.

use std::fmt;
use std::sync::Arc;

use super::{PublicKey, Signature, SignatureError};

/// A cache of verification results, shared by the nodes of one process.
pub trait SharedVerifications: fmt::Debug + Send + Sync {
    /// The result of [`PublicKey::verify`] for exactly these bytes, computed or cached.
    ///
    /// # Errors
    /// As [`PublicKey::verify`].
    fn verify(
        &self,
        key: &PublicKey,
        message: &[u8],
        signature: &Signature,
    ) -> Result<(), SignatureError>;
}

/// Verifies signatures directly or through a shared cache.
#[derive(Clone, Debug, Default)]
pub struct SignatureVerifier(Option<Arc<dyn SharedVerifications>>);

impl SignatureVerifier {
    /// A verifier that uses `recall` as its cache.
    pub fn sharing(recall: Arc<dyn SharedVerifications>) -> SignatureVerifier {
        SignatureVerifier(Some(recall))
    }

    /// Whether results are cached, in which case verifying signatures together saves nothing.
    pub fn is_sharing(&self) -> bool {
        self.0.is_some()
    }

    /// Verifies a signature.
    ///
    /// # Errors
    /// As [`PublicKey::verify`].
    pub fn verify(
        &self,
        key: &PublicKey,
        message: &[u8],
        signature: &Signature,
    ) -> Result<(), SignatureError> {
        match &self.0 {
            Some(recall) => recall.verify(key, message, signature),
            None => key.verify(message, signature),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::SigningKey;
    use super::*;

    /// Refuses everything.
    #[derive(Debug)]
    struct RejectAll;

    impl SharedVerifications for RejectAll {
        fn verify(&self, _: &PublicKey, _: &[u8], _: &Signature) -> Result<(), SignatureError> {
            Err(SignatureError)
        }
    }

    #[test]
    fn signature_is_verified_directly_unless_a_shared_cache_is_set() {
        let key = SigningKey::from_seed(&[7; 32]);
        let signature = key.sign(b"12 kWh");
        let asked = |verifier: SignatureVerifier, message| {
            verifier.verify(&key.public(), message, &signature)
        };
        assert_eq!(asked(SignatureVerifier::default(), b"12 kWh"), Ok(()));
        assert_eq!(
            asked(SignatureVerifier::default(), b"13 kWh"),
            Err(SignatureError)
        );
        let never = SignatureVerifier::sharing(Arc::new(RejectAll));
        assert!(never.is_sharing());
        assert_eq!(asked(never, b"12 kWh"), Err(SignatureError));
    }
}
