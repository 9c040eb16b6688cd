//! The HTTP client of a Wattle node, and the types of its API.
//!
//! # Layout
//! - [`api`]: request and response bodies, shared by client and server
//! - [`client`]: [`Client`], blocking, over several nodes with failover
//! - [`trust`]: TLS authentication of the park's nodes
//! - [`clock`]: park time
//! - [`request`]: signed requests for private data
//! - [`author`]: a key that signs actions, in sequence
//! - [`local`]: a node's own records, and the owner of its files
//! - [`outbox`]: signed events on disk until each has its outcome
//! - [`sender`]: signs an action, stores it, sends it, and waits for its outcome
//! - [`receipts`]: nodes' receipts for submitted events, on disk
//! - [`keyfile`]: private keys as PKCS#8 files
//! - [`export`]: a copy of the log as a directory, over HTTP
//! - [`follow`]: new checkpoints of a log that the park follows
//! - [`witness`]: requests a witness's cosignature
//! - [`battery`]: battery status and control
//! - [`durable`]: atomic, crash-safe file writes
//! - [`system`]: what differs between Linux, macOS and Windows
//!
//! # Example
//! `examples/place_order.rs` submits an order to a running park. This one only signs an event:
//! ```
//! use wattle_client::author::Author;
//! use wattle_formats::event::Action;
//! use wattle_formats::hash::Hash;
//! use wattle_formats::keys::SigningKey;
//! use wattle_formats::registration::ParticipantId;
//! use wattle_market::interval::Timestamp;
//! use wattle_market::units::Money;
//!
//! let park = Hash([1; 32]);
//! let mut treasurer = Author::new(park, SigningKey::from_seed(&[7; 32]), 1);
//! let deposit = Action::Deposit {
//!     participant: ParticipantId(1),
//!     amount: Money::YUAN,
//!     reference: "BANK-1".to_owned(),
//! };
//! let event = treasurer.sign(deposit, Timestamp(0));
//! assert_eq!(event.verify(&park), Ok(()));
//! assert_eq!(event.body().sequence, 1);
//! assert_eq!(treasurer.next_sequence(), 2);
//! ```
//!
//! # What this crate does not do
//! It verifies no log (that is `wattle_verify`), it signs no certificate (that is the command
//! line), and it decides no rule of the market.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod api;
#[cfg(not(target_arch = "wasm32"))]
pub mod author;
#[cfg(not(target_arch = "wasm32"))]
pub mod battery;
#[cfg(not(target_arch = "wasm32"))]
pub mod checked;
#[cfg(not(target_arch = "wasm32"))]
pub mod client;
#[cfg(not(target_arch = "wasm32"))]
pub mod clock;
#[cfg(not(target_arch = "wasm32"))]
pub mod durable;
#[cfg(not(target_arch = "wasm32"))]
pub mod export;
#[cfg(not(target_arch = "wasm32"))]
pub mod follow;
#[cfg(not(target_arch = "wasm32"))]
pub mod given;
#[cfg(not(target_arch = "wasm32"))]
pub mod keyfile;
#[cfg(not(target_arch = "wasm32"))]
pub mod local;
#[cfg(not(target_arch = "wasm32"))]
pub mod outbox;
#[cfg(not(target_arch = "wasm32"))]
pub mod receipts;
#[cfg(not(target_arch = "wasm32"))]
pub mod request;
#[cfg(not(target_arch = "wasm32"))]
pub mod retry_after;
#[cfg(not(target_arch = "wasm32"))]
pub mod retrying;
#[cfg(not(target_arch = "wasm32"))]
pub mod roster;
#[cfg(not(target_arch = "wasm32"))]
pub mod sender;
#[cfg(not(target_arch = "wasm32"))]
pub mod system;
#[cfg(not(target_arch = "wasm32"))]
pub mod trust;
pub mod version;
#[cfg(not(target_arch = "wasm32"))]
pub mod witness;

#[cfg(not(target_arch = "wasm32"))]
pub use author::Author;
#[cfg(not(target_arch = "wasm32"))]
pub use client::{Client, ClientError, Outcome, Proxy};
#[cfg(not(target_arch = "wasm32"))]
pub use outbox::Outbox;
#[cfg(not(target_arch = "wasm32"))]
pub use receipts::Receipts;
#[cfg(not(target_arch = "wasm32"))]
pub use request::Credentials;
#[cfg(not(target_arch = "wasm32"))]
pub use sender::Sender;
#[cfg(not(target_arch = "wasm32"))]
pub use trust::Trust;

/// Translates the messages of this package's errors, which are English by default.
pub fn set_translator(translator: impl tr::Translator + 'static) {
    tr::set_translator!(translator);
}

/// Whether a text is an IP address or a host name, followed by a port.
pub fn is_host_and_port(text: &str) -> bool {
    let is_name = |host: &str| {
        host.contains(|sign: char| sign.is_ascii_alphabetic())
            && host
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
    };
    let named = text
        .rsplit_once(':')
        .filter(|(host, port)| is_name(host) && port.parse::<u16>().is_ok());
    named.is_some() || text.parse::<std::net::SocketAddr>().is_ok()
}
