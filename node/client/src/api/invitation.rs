//! Single-use invitations, with which a browser asks to have its key authorized.

use serde::{Deserialize, Serialize};
use wattle_formats::hash::sha256;
use wattle_formats::keys::{PublicKey, Signature};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::Timestamp;

/// An invitation. Only the issuing node stores it, and it grants nothing until it is confirmed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// The node's ID, a hyphen and 128 random bits in hex.
    pub id: String,
    /// The link for the QR code. The park's ID follows a `#`.
    pub url: String,
    /// The invited tenant; null for an office browser.
    pub participant: Option<ParticipantId>,
    /// The time by which it must be accepted and confirmed.
    pub expires_ms: Timestamp,
    /// The browser that accepted it.
    pub request: Option<JoinRequest>,
}

/// A browser's acceptance of an invitation.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRequest {
    /// The browser's new key.
    pub key: PublicKey,
    /// The key's proof of possession for `GrantBrowserKey`, in hex.
    #[cfg_attr(feature = "schema", schemars(with = "String"))]
    pub proof: Signature,
    /// The device name that the user entered.
    pub label: String,
}

/// The node's answer to a [`JoinRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinProgress {
    /// The digits that the office must be told.
    pub code: Option<String>,
    /// Whether the key is in the ledger.
    pub confirmed: bool,
}

impl JoinProgress {
    /// The progress of an invitation that a device has accepted.
    pub fn of(invitation: &Invitation, confirmed: bool) -> JoinProgress {
        let code = invitation.code();
        JoinProgress { code, confirmed }
    }
}

impl JoinRequest {
    /// The six digits with which the office confirms this request for an invitation's ID.
    pub fn code(&self, invitation: &str) -> String {
        let hash = sha256(&[b"wattle/join-code/v0\n", &self.key.0, invitation.as_bytes()]);
        let number = u64::from_be_bytes(std::array::from_fn(|place| hash.0[place]));
        format!("{:06}", number % 1_000_000)
    }
}

/// `GET /v1/invitations`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitations {
    /// The unexpired invitations that the key can confirm, oldest first.
    pub invitations: Vec<Invitation>,
}

impl Invitation {
    /// The six digits that the browser shows. They depend on the invitation and the browser's key.
    pub fn code(&self) -> Option<String> {
        Some(self.request.as_ref()?.code(&self.id))
    }

    /// The request, if `typed` is its code. Spaces, hyphens and full-width digits are accepted.
    pub fn confirmed_by(&self, typed: &str) -> Option<&JoinRequest> {
        let narrow = |typed| {
            ('０'..='９')
                .zip('0'..='9')
                .find(|(wide, _)| *wide == typed)
                .map_or(typed, |(_, digit)| digit)
        };
        let mut digits: String = typed.chars().map(narrow).collect();
        digits.retain(|digit| !digit.is_whitespace() && digit != '-');
        self.request
            .as_ref()
            .filter(|_| self.code() == Some(digits))
    }

    /// Why the invited device probably cannot use the link.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn address_warning(&self) -> Option<String> {
        use {std::net::IpAddr, tr::tr, ureq::http::Uri};

        let url: Uri = self.url.parse().ok()?;
        let host = url.host()?.trim_matches(['[', ']']).to_ascii_lowercase();
        let is_local = match host.parse::<IpAddr>() {
            Ok(address) => address.is_loopback() || address.is_unspecified(),
            Err(_) => host.rsplit('.').next() == Some("localhost"),
        };
        if is_local {
            return self.participant.map(|_| {
                tr!(
                    "A phone cannot reach {}. Set public_url in node.toml, or connect through the \
                     node's network address, and invite again.",
                    host
                )
            });
        }
        (url.scheme_str() != Some("https")).then(|| {
            tr!("Browsers can only join over HTTPS. Enable TLS on the node and invite again.")
        })
    }
}
