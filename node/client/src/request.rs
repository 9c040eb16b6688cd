//! Signed requests for private data.
//!
//! Three headers go with a `GET`: `wattle-key` (the public key), `wattle-time` (milliseconds of
//! park time) and `wattle-signature`, the key's Ed25519 signature over
//! `"wattle/request/v0\n" ‖ park id (32 bytes) ‖ method ‖ " " ‖ path and query ‖ "\n" ‖ time as
//! decimal digits`. A node accepts times within `WINDOW_MS` of real time before or after its own
//! clock: on a park clock that runs n times as fast, n times as many milliseconds of park time.
//! Anyone who sees the headers can replay the same request within the window. The headers authorize
//! no other request.

use std::fmt;
use tr::tr;
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, Signature, SigningKey};
use wattle_market::interval::Timestamp;

/// Prefix of the signed message.
pub const REQUEST_DOMAIN: &[u8] = b"wattle/request/v0\n";
/// Header with the public key, in hexadecimal.
pub const KEY_HEADER: &str = "wattle-key";
/// Header with the time, in decimal milliseconds of park time.
pub const TIME_HEADER: &str = "wattle-time";
/// Header with the signature, in hexadecimal.
pub const SIGNATURE_HEADER: &str = "wattle-signature";
/// How far the time may be from the node's clock: ten minutes of real time, in milliseconds.
pub(crate) const WINDOW_MS: u64 = 600_000;

/// A key for reading a park's private data.
#[derive(Clone)]
pub struct Credentials {
    /// The park; a signature is good for no other.
    pub park: Hash,
    /// The key of a tenant, registrar, treasurer, regulator or node.
    pub key: SigningKey,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Credentials(of {})", self.key.public())
    }
}

impl Credentials {
    /// Signs a request for `target` (path and query) at a park time.
    pub fn sign(&self, method: &str, target: &str, time: Timestamp) -> SignedRequest {
        let signature = self.key.sign(&message(&self.park, method, target, time));
        SignedRequest {
            key: self.key.public(),
            time,
            signature,
        }
    }
}

/// The values of the three authentication headers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SignedRequest {
    /// The requester's key.
    pub key: PublicKey,
    /// When, in park time.
    pub time: Timestamp,
    /// The signature over the request's message.
    pub signature: Signature,
}

/// Why a request failed authentication. The messages are addressed to the requester.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// A header is missing.
    #[error("{}", tr!("authentication required: send the headers wattle-key, wattle-time and wattle-signature"))]
    Unsigned,
    /// A header is malformed.
    #[error("{}", tr!("invalid {0} header; upgrade the client", _0))]
    Malformed(&'static str),
    /// The signature does not verify.
    #[error("{}", tr!("invalid request signature; check the park ID, the key and the clock"))]
    BadSignature,
    /// The time is too far from the node's clock.
    #[error("{}", tr!("the request time is more than ten minutes off; the node's park time is {0} ms", now))]
    OutsideWindow {
        /// The node's clock.
        now: u64,
    },
}

impl SignedRequest {
    /// The headers, in the order of this module's constants.
    pub fn headers(&self) -> [(&'static str, String); 3] {
        [
            (KEY_HEADER, self.key.to_string()),
            (TIME_HEADER, self.time.0.to_string()),
            (SIGNATURE_HEADER, self.signature.to_string()),
        ]
    }

    /// Reads the headers; `header` looks one up by its name.
    pub fn from_headers<'a>(
        header: impl Fn(&'static str) -> Option<&'a str>,
    ) -> Result<SignedRequest, RequestError> {
        let value = |name| header(name).ok_or(RequestError::Unsigned);
        let key = value(KEY_HEADER)?;
        let time = value(TIME_HEADER)?;
        let signature = value(SIGNATURE_HEADER)?;
        Ok(SignedRequest {
            key: key
                .parse()
                .map_err(|_| RequestError::Malformed(KEY_HEADER))?,
            time: Timestamp(
                time.parse()
                    .map_err(|_| RequestError::Malformed(TIME_HEADER))?,
            ),
            signature: signature
                .parse()
                .map_err(|_| RequestError::Malformed(SIGNATURE_HEADER))?,
        })
    }

    /// Checks signature and time; `now` is the node's park time, `speed` its clock's.
    pub fn verify(
        &self,
        park: &Hash,
        method: &str,
        target: &str,
        now: Timestamp,
        speed: u32,
    ) -> Result<(), RequestError> {
        let window = WINDOW_MS.saturating_mul(u64::from(speed));
        if self.time.0.abs_diff(now.0) > window {
            return Err(RequestError::OutsideWindow { now: now.0 });
        }
        self.key
            .verify(&message(park, method, target, self.time), &self.signature)
            .map_err(|_| RequestError::BadSignature)
    }
}

/// The bytes that are signed.
pub fn message(park: &Hash, method: &str, target: &str, time: Timestamp) -> Vec<u8> {
    let text = format!("{method} {target}\n{}", time.0);
    [REQUEST_DOMAIN, &park.0, text.as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_700_000_000_000);

    fn credentials() -> Credentials {
        Credentials {
            park: Hash([3; 32]),
            key: SigningKey::from_seed(&[5; 32]),
        }
    }

    #[test]
    fn signed_request_message_matches_the_expected_bytes() {
        let mut expected = b"wattle/request/v0\n".to_vec();
        expected.extend([3; 32]);
        expected.extend(b"GET /v1/balance?participant=7\n1700000000000");
        let target = "/v1/balance?participant=7";
        assert_eq!(message(&Hash([3; 32]), "GET", target, NOW), expected);
    }

    #[test]
    fn signed_request_round_trips_through_its_headers() {
        let signed = credentials().sign("GET", "/v1/balance", NOW);
        let headers = signed.headers();
        let find = |name| {
            headers
                .iter()
                .find(|(n, _)| *n == name)
                .map(|(_, v)| v.as_str())
        };
        assert_eq!(SignedRequest::from_headers(find), Ok(signed));
        assert_eq!(
            SignedRequest::from_headers(|_| None),
            Err(RequestError::Unsigned)
        );
    }

    #[test]
    fn request_signature_fails_for_a_different_target_park_or_method() {
        let park = Hash([3; 32]);
        let signed = credentials().sign("GET", "/v1/balance", NOW);
        assert_eq!(signed.verify(&park, "GET", "/v1/balance", NOW, 1), Ok(()));
        let bad = Err(RequestError::BadSignature);
        assert_eq!(signed.verify(&park, "GET", "/v1/balance?", NOW, 1), bad);
        assert_eq!(signed.verify(&park, "POST", "/v1/balance", NOW, 1), bad);
        assert_eq!(
            signed.verify(&Hash([4; 32]), "GET", "/v1/balance", NOW, 1),
            bad
        );
    }

    #[test]
    fn signed_request_is_valid_for_ten_minutes_of_real_time() {
        let park = Hash([3; 32]);
        let signed = credentials().sign("GET", "/", NOW);
        let late = NOW.plus_millis(WINDOW_MS + 1);
        let outside = Err(RequestError::OutsideWindow { now: late.0 });
        assert_eq!(signed.verify(&park, "GET", "/", late, 1), outside);
        assert_eq!(signed.verify(&park, "GET", "/", late, 2), Ok(()));
        assert_eq!(
            signed.verify(&park, "GET", "/", NOW.minus_millis(WINDOW_MS), 1),
            Ok(())
        );
    }
}
