//! How a client authenticates the park's nodes at `https://` URLs.
//!
//! A data folder pins its park's genesis, which names the registrar's key. That key is the trust
//! anchor: it signs the park's CA certificate, the CA signs the nodes' certificates, and a node
//! presents both. A client with the genesis therefore needs no further file
//! (docs/internals/decisions/0031-tls.md). The operating system's CAs are trusted too, for nodes
//! with an externally issued certificate. Trust follows changes of the registrar's key (`roots`).

mod roots;
mod succession;

use crate::api::TrustUpdate;
use crate::retrying;
use roots::Roots;
use rustls::{CertificateError, InvalidMessage};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use tr::tr;
use ureq::tls::{Certificate, PemItem, RootCerts, TlsConfig, TlsProvider, parse_pem};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::{PublicKey, Signature};

/// The certificate authorities that a client trusts; by default the operating system's.
#[derive(Debug, Clone, Default)]
pub struct Trust(Kind);

#[derive(Debug, Clone, Default)]
enum Kind {
    #[default]
    System,
    /// A park's roots, which clones share, and the operating system's authorities.
    Park(Arc<Mutex<Roots>>),
    /// These authorities and no others.
    Only(Arc<Vec<Certificate<'static>>>),
    /// No certificate verification.
    Anyone,
}

/// Why CA certificates cannot be loaded from a file.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TrustError {
    /// The file cannot be read.
    #[error("{}", tr!("cannot read the certificates in {0}; check the path and its permissions", path.display()))]
    Read {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// There is no certificate in it.
    #[error("{}", tr!("{0} contains no PEM certificate; use the authority.crt created by `wattle \
         park init`, or another CA certificate", path.display()))]
    None {
        /// The file.
        path: PathBuf,
    },
}

impl Trust {
    /// Trusts this park's CA and those of the operating system.
    pub fn of_park(genesis: &Genesis) -> Trust {
        Trust(Kind::Park(Arc::new(Mutex::new(Roots::new(genesis)))))
    }

    /// Remembers changes of the park's registrar keys in `directory`. Otherwise a new process
    /// trusts the founding key again until it has reached a node.
    #[must_use]
    pub fn stored_in(self, directory: &Path) -> Trust {
        if let Some(mut roots) = self.roots() {
            roots.store_in(directory);
        }
        self
    }

    pub(crate) fn follows_park(&self) -> bool {
        matches!(self.0, Kind::Park(_))
    }

    /// Applies an update from an authenticated node. Returns whether its roots changed.
    pub(crate) fn learn(&self, url: &str, update: &TrustUpdate) -> bool {
        self.roots().is_some_and(|mut roots| {
            let before = roots.certificates(url);
            roots.learn(url, update);
            roots.certificates(url) != before
        })
    }

    /// A separate copy with an update from a server that is not authenticated yet.
    pub(crate) fn with_unverified_update(&self, url: &str, update: &TrustUpdate) -> Option<Trust> {
        let copy = Trust(Kind::Park(Arc::new(Mutex::new(
            self.roots()?.in_memory_copy(),
        ))));
        copy.learn(url, update).then_some(copy)
    }

    fn roots(&self) -> Option<MutexGuard<'_, Roots>> {
        match &self.0 {
            Kind::Park(roots) => Some(roots.lock().unwrap_or_else(PoisonError::into_inner)),
            _ => None,
        }
    }

    /// The authorities of a file and no others.
    ///
    /// # Errors
    /// Where the file has no certificate in PEM.
    pub fn only(path: &Path) -> Result<Trust, TrustError> {
        let path = path.to_owned();
        let pem = match retrying::read(&path) {
            Ok(pem) => wattle_formats::saved_text::lossy(&pem).into_bytes(),
            Err(source) => return Err(TrustError::Read { path, source }),
        };
        let certificates = parse_pem(&pem).filter_map(|item| match item {
            Ok(PemItem::Certificate(certificate)) => Some(certificate),
            _ => None,
        });
        let certificates: Vec<Certificate<'static>> = certificates.collect();
        if certificates.is_empty() {
            Err(TrustError::None { path })
        } else {
            Ok(Trust(Kind::Only(Arc::new(certificates))))
        }
    }

    /// Disables certificate verification. This is safe only for a socket of this same process, or
    /// for self-authenticating data.
    pub fn unverified() -> Trust {
        Trust(Kind::Anyone)
    }

    /// Whether an unknown park's own CA may be trusted on first use.
    pub(crate) fn is_open(&self) -> bool {
        matches!(self.0, Kind::System)
    }

    /// The TLS settings of a `ureq` agent for this URL.
    pub fn config(&self, url: &str) -> TlsConfig {
        let roots = match &self.0 {
            Kind::System => RootCerts::Specific(system()),
            Kind::Park(_) => {
                let own = self.roots().map(|roots| roots.certificates(url));
                let mut all = system().to_vec();
                all.extend(
                    own.iter()
                        .flatten()
                        .map(|der| Certificate::from_der(der).to_owned()),
                );
                RootCerts::Specific(Arc::new(all))
            }
            Kind::Only(certificates) => RootCerts::Specific(Arc::clone(certificates)),
            Kind::Anyone => RootCerts::Specific(Arc::default()),
        };
        #[expect(deprecated, reason = "decision 0031 keeps ring")]
        let provider = rustls::crypto::ring::default_provider();
        TlsConfig::builder()
            .provider(TlsProvider::Rustls)
            .unversioned_rustls_crypto_provider(Arc::new(provider))
            .root_certs(roots)
            .disable_verification(matches!(self.0, Kind::Anyone))
            .build()
    }
}

/// Whether a registrar key signed a CA certificate, given in DER.
pub fn is_signed_by(certificate: &[u8], key: &PublicKey) -> bool {
    // RFC 5280, 4.1: a sequence whose first element is signed, and whose last is the signature.
    let parts = || {
        let [0x30, 0x82, _, _, content @ ..] = certificate else {
            return None;
        };
        let length = match *content {
            [0x30, 0x81, low, ..] => 3 + usize::from(low),
            [0x30, 0x82, high, low, ..] => 4 + usize::from(u16::from_be_bytes([high, low])),
            _ => return None,
        };
        Some((content.get(..length)?, Signature(*content.last_chunk()?)))
    };
    parts().is_some_and(|(signed, signature)| key.verify(signed, &signature).is_ok())
}

/// The operating system's authorities, read once. Where there are none, nobody is trusted.
fn system() -> Arc<Vec<Certificate<'static>>> {
    static SYSTEM: OnceLock<Arc<Vec<Certificate<'static>>>> = OnceLock::new();
    let read = || {
        let found = rustls_native_certs::load_native_certs().certs;
        let certificates = found
            .iter()
            .map(|der| Certificate::from_der(der).to_owned());
        Arc::new(certificates.collect())
    };
    Arc::clone(SYSTEM.get_or_init(read))
}

/// Wraps the registrar's key in an unsigned certificate (RFC 5280), the form in which TLS libraries
/// take trust anchors. They read only its subject and key. The subject is the key in hexadecimal,
/// which the park's CA certificate names as its issuer.
fn root(registrar: &PublicKey) -> Vec<u8> {
    const ED25519: [u8; 5] = [0x06, 3, 0x2b, 0x65, 0x70];
    const COMMON_NAME: [u8; 5] = [0x06, 3, 0x55, 0x04, 0x03];
    let algorithm = der(0x30, &[&ED25519]);
    let text = der(0x0c, &[registrar.to_string().as_bytes()]);
    let name = der(0x30, &[&der(0x31, &[&der(0x30, &[&COMMON_NAME, &text])])]);
    let from = der(0x17, &[b"700101000000Z"]);
    let to = der(0x18, &[b"99991231235959Z"]);
    let key = der(0x03, &[&[0], registrar.as_bytes()]);
    let content = [
        der(0xa0, &[&[0x02, 1, 2]]),
        der(0x02, &[&[1]]),
        algorithm.clone(),
        name.clone(),
        der(0x30, &[&from, &to]),
        name,
        der(0x30, &[&algorithm, &key]),
    ];
    let nothing = der(0x03, &[&[0]]);
    der(
        0x30,
        &[&der(0x30, &[&content.concat()]), &algorithm, &nothing],
    )
}

/// A value of DER: tag, length, content.
fn der(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    let length = u16::try_from(content.len()).expect("a certificate of one key is short");
    let [high, low] = length.to_be_bytes();
    let head: &[u8] = match length {
        ..0x80 => &[tag, low],
        0x80..0x100 => &[tag, 0x81, low],
        _ => &[tag, 0x82, high, low],
    };
    [head, &content].concat()
}

/// Describes a TLS error and its remedy. Returns `None` for other errors.
pub(crate) fn describe_tls_error(error: &ureq::Error) -> Option<String> {
    let error = match error {
        ureq::Error::Rustls(error) => error,
        ureq::Error::Io(error) => error.get_ref()?.downcast_ref::<rustls::Error>()?,
        _ => return None,
    };
    let text = match error {
        rustls::Error::InvalidCertificate(error) => describe_certificate_error(error),
        rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType) => {
            tr!(
                "the server does not use TLS; check that the port matches api_listen, or use \
                 http://"
            )
        }
        error => tr!(
            "TLS error: {error}; ask the operator to check the node's log",
            error
        ),
    };
    Some(text)
}

fn describe_certificate_error(error: &CertificateError) -> String {
    match error {
        // A bad signature indicates a different CA with the same name.
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            tr!(
                "the certificate was issued by an untrusted certificate authority (CA); check the \
                 URL, or supply the CA certificate with --ca FILE"
            )
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            tr!(
                "the certificate has expired; ask the operator to renew it: wattle node \
                 certificate --all"
            )
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            tr!("the certificate is not valid yet; check this machine's clock")
        }
        CertificateError::NotValidForName => {
            tr!(
                "the certificate is for a different address; use that address, or ask the operator \
                 to add this one: wattle node request --api-name"
            )
        }
        CertificateError::NotValidForNameContext { presented, .. } => {
            let names: Vec<&str> = presented.iter().map(|name| unwrap_dns_name(name)).collect();
            return tr!(
                "the certificate is only valid for {}; use a listed address, or ask the operator \
                 to add this one: wattle node request --api-name",
                names.join(", ")
            );
        }
        error => {
            return tr!(
                "invalid certificate: {error}; contact the node's operator",
                error
            );
        }
    }
    .to_owned()
}

/// Extracts the name from a form such as `DnsName("node-1.example")`.
fn unwrap_dns_name(name: &str) -> &str {
    let inner = name.split_once('(').map_or(name, |(_, inner)| inner);
    inner.trim_end_matches(')').trim_matches('"')
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::RootCertStore;
    use wattle_formats::keys::SigningKey;

    #[test]
    fn registrar_key_is_accepted_as_a_tls_trust_anchor() {
        let registrar = SigningKey::from_seed(&[7; 32]).public();
        let mut store = RootCertStore::empty();
        store.add(root(&registrar).into()).unwrap();
        let anchor = &store.roots[0];
        assert!(
            anchor
                .subject_public_key_info
                .ends_with(registrar.as_bytes())
        );
        assert!(anchor.subject.ends_with(registrar.to_string().as_bytes()));
    }

    #[test]
    fn ca_file_that_is_missing_or_has_no_certificate_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ca");
        assert!(matches!(Trust::only(&path), Err(TrustError::Read { .. })));
        std::fs::write(&path, "hello").unwrap();
        assert!(matches!(Trust::only(&path), Err(TrustError::None { .. })));
    }
}
