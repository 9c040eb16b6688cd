//! Verifier keys, which a verifier pins and checks signature lines with.

use std::fmt;
use std::str::FromStr;

use super::{NameError, NoteSignature, check_name};
use crate::hash::sha256;
use crate::keys::judge::SignatureVerifier;
use crate::keys::{KeyError, PublicKey, Signature, SignatureError, SigningKey};
use crate::log::cosignature::{Cosignature, CosignatureError};
use crate::log::text::{decode_base64, encode_base64};

/// What a key's signatures are over and what form they have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SignatureType {
    /// 0x01: Ed25519 over the note's text, as a log signs its checkpoints.
    Ed25519,
    /// 0x04: Ed25519 over a time and the note's text, as cosigners sign (cosignature/v1).
    Cosignature,
    /// An unsupported type, such as ML-DSA-44.
    Unread(u8),
}

impl SignatureType {
    /// The type's identifier byte in key ids and verifier keys.
    pub const fn byte(self) -> u8 {
        match self {
            Self::Ed25519 => 0x01,
            Self::Cosignature => 0x04,
            Self::Unread(byte) => byte,
        }
    }
}

/// A public key with its name and type: what a verifier pins. Its text form is the `vkey` of
/// signed-note, `<name>+<id in hex>+<base64 of type and key>`. The key has passed
/// [`PublicKey::check`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VerifierKey {
    name: String,
    kind: SignatureType,
    key: PublicKey,
    id: u32,
    /// The key bytes, if the type is unsupported.
    unread: Vec<u8>,
}

/// Why a text is not a verifier key that can be used here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum VerifierKeyError {
    /// The name is invalid.
    #[error(transparent)]
    Name(#[from] NameError),
    /// It does not have three parts.
    #[error("invalid verifier key: expected <name>+<8 hex digits>+<base64>; copy the whole line")]
    Parts,
    /// The id is not eight lower-case hexadecimal digits.
    #[error("invalid key ID: expected 8 lower-case hexadecimal digits; copy the whole line")]
    Id,
    /// The last part is not base64 of at least a type and a key.
    #[error("the key data is not canonical base64; copy the whole line")]
    Base64,
    /// The signature type is unsupported.
    #[error("unsupported signature type {0:#04x}; use an Ed25519 key (type 0x01 or 0x04)")]
    UnknownType(u8),
    /// The key is not 32 bytes long.
    #[error("the Ed25519 key is {found} bytes, expected 32; copy the whole line")]
    Length {
        /// Bytes after the type.
        found: usize,
    },
    /// The id does not belong to the name and key.
    #[error(
        "the key ID does not match the name and key (expected {expected:08x}); copy the \
         original line"
    )]
    WrongId {
        /// The id that the name, type and key have.
        expected: u32,
    },
    /// The key is not acceptable.
    #[error(transparent)]
    Key(#[from] KeyError),
}

/// Why a signature line fails verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NoteVerifyError {
    /// The line names another key; by itself that is no fault of the note.
    #[error("the signature is from a different key")]
    OtherKey,
    /// The signature has the wrong length for its type.
    #[error("the signature is {found} bytes, expected 64; download the checkpoint again")]
    Length {
        /// Bytes after the key id.
        found: usize,
    },
    /// The Ed25519 signature is invalid.
    #[error(transparent)]
    Signature(#[from] SignatureError),
    /// The cosignature is invalid.
    #[error(transparent)]
    Cosignature(#[from] CosignatureError),
}

impl VerifierKey {
    /// A verifier key from its parts.
    ///
    /// # Errors
    /// [`VerifierKeyError::Name`] and [`VerifierKeyError::Key`].
    pub fn new(
        name: impl Into<String>,
        kind: SignatureType,
        key: PublicKey,
    ) -> Result<Self, VerifierKeyError> {
        let name = name.into();
        check_name(&name)?;
        key.check()?;
        let id = key_id(&name, kind, &key);
        Ok(Self {
            name,
            kind,
            key,
            id,
            unread: Vec::new(),
        })
    }

    /// Parses a key of any type, since a valid policy may list unsupported ones. No signature line
    /// matches such a key.
    ///
    /// # Errors
    /// As [`FromStr`], except for [`VerifierKeyError::UnknownType`].
    pub(crate) fn of_any_type(text: &str) -> Result<Self, VerifierKeyError> {
        let Err(VerifierKeyError::UnknownType(kind)) = text.parse::<Self>() else {
            return text.parse();
        };
        let (name, id, payload) = parts(text)?;
        let digest = sha256(&[name.as_bytes(), b"\n", &payload]);
        let [a, b, c, d, ..] = digest.0;
        let expected = u32::from_be_bytes([a, b, c, d]);
        if id != expected {
            return Err(VerifierKeyError::WrongId { expected });
        }
        Ok(Self {
            name: name.to_owned(),
            kind: SignatureType::Unread(kind),
            key: PublicKey([0; 32]),
            id,
            unread: payload[1..].to_vec(),
        })
    }

    /// The key's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The type of the key's signatures.
    pub const fn kind(&self) -> SignatureType {
        self.kind
    }

    /// The Ed25519 key, or zeros for an unsupported type.
    pub const fn key(&self) -> &PublicKey {
        &self.key
    }

    /// The key id in signature lines.
    pub const fn id(&self) -> u32 {
        self.id
    }

    /// Whether a signature line claims to be by this key.
    pub fn is_named_by(&self, signature: &NoteSignature) -> bool {
        let is_read = self.unread.is_empty();
        is_read && self.name == signature.name && self.id == signature.key_id
    }

    /// Verifies a signature line over `text`. A cosignature's time is returned, in seconds since
    /// 1970; signatures of type 0x01 have none.
    ///
    /// # Errors
    /// Any [`NoteVerifyError`].
    pub fn verify(
        &self,
        text: &str,
        signature: &NoteSignature,
    ) -> Result<Option<u64>, NoteVerifyError> {
        self.verify_by(&SignatureVerifier::default(), text, signature)
    }

    /// Like [`verify`](Self::verify), with the given signature verifier.
    ///
    /// # Errors
    /// As [`verify`](Self::verify).
    pub fn verify_by(
        &self,
        verifier: &SignatureVerifier,
        text: &str,
        signature: &NoteSignature,
    ) -> Result<Option<u64>, NoteVerifyError> {
        if !self.is_named_by(signature) {
            return Err(NoteVerifyError::OtherKey);
        }
        match self.kind {
            SignatureType::Ed25519 => {
                let blob = <[u8; 64]>::try_from(signature.blob()).map_err(|_| {
                    NoteVerifyError::Length {
                        found: signature.blob().len(),
                    }
                })?;
                verifier.verify(&self.key, text.as_bytes(), &Signature(blob))?;
                Ok(None)
            }
            SignatureType::Cosignature => {
                let cosignature = Cosignature::from_blob(signature.blob())?;
                cosignature.verify_by(verifier, text, &self.key)?;
                Ok(Some(cosignature.time))
            }
            SignatureType::Unread(_) => Err(NoteVerifyError::OtherKey),
        }
    }
}

/// The id of a key: the first four bytes of SHA-256 over name, line feed, type and key.
pub fn key_id(name: &str, kind: SignatureType, key: &PublicKey) -> u32 {
    let digest = sha256(&[name.as_bytes(), b"\n", &[kind.byte()], &key.0]);
    let [a, b, c, d, ..] = digest.0;
    u32::from_be_bytes([a, b, c, d])
}

/// Signs `text` with a key of type 0x01 under `name`.
///
/// # Errors
/// Where `name` cannot name a key.
pub fn sign(text: &str, name: &str, key: &SigningKey) -> Result<NoteSignature, NameError> {
    check_name(name)?;
    Ok(NoteSignature {
        name: name.to_owned(),
        key_id: key_id(name, SignatureType::Ed25519, &key.public()),
        blob: key.sign(text.as_bytes()).0.to_vec(),
    })
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut payload = vec![self.kind.byte()];
        match self.kind {
            SignatureType::Unread(_) => payload.extend_from_slice(&self.unread),
            _ => payload.extend_from_slice(&self.key.0),
        }
        write!(
            f,
            "{}+{:08x}+{}",
            self.name,
            self.id,
            encode_base64(&payload)
        )
    }
}

impl fmt::Debug for VerifierKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "VerifierKey({self})")
    }
}

/// Splits a key into its name, id and payload, which is the type byte followed by the key.
fn parts(text: &str) -> Result<(&str, u32, Vec<u8>), VerifierKeyError> {
    let (name, rest) = text.split_once('+').ok_or(VerifierKeyError::Parts)?;
    // Base64 may contain a plus, so only the first two separate.
    let (id, payload) = rest.split_once('+').ok_or(VerifierKeyError::Parts)?;
    check_name(name)?;
    let id = crate::hex::decode_array::<4>(id).map_err(|_| VerifierKeyError::Id)?;
    let payload = decode_base64(payload).ok_or(VerifierKeyError::Base64)?;
    Ok((name, u32::from_be_bytes(id), payload))
}

impl FromStr for VerifierKey {
    type Err = VerifierKeyError;

    fn from_str(text: &str) -> Result<Self, VerifierKeyError> {
        let (name, id, payload) = parts(text)?;
        let (kind, key) = payload.split_first().ok_or(VerifierKeyError::Base64)?;
        let kind = match kind {
            0x01 => SignatureType::Ed25519,
            0x04 => SignatureType::Cosignature,
            other => return Err(VerifierKeyError::UnknownType(*other)),
        };
        let key =
            <[u8; 32]>::try_from(key).map_err(|_| VerifierKeyError::Length { found: key.len() })?;
        let parsed = Self::new(name, kind, PublicKey(key))?;
        if parsed.id != id {
            return Err(VerifierKeyError::WrongId {
                expected: parsed.id,
            });
        }
        Ok(parsed)
    }
}
