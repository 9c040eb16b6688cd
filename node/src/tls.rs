//! The API's TLS certificate, which is reloaded when its files change, without a restart.

mod authorities;
mod public;

pub(crate) use authorities::has_served;
pub use public::RawPublicTls;

use crate::clock::wall_ms;
use crate::event_loop::Handle;
use crate::panics::lock;
use crate::watchdog;
use authorities::Authorities;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use std::{fmt, fs, io};
use tokio::sync::watch;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use wattle_client::keyfile::{self, KeyFileError};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::saved_text;
use wattle_market::interval::Timestamp;
use wattle_words::moment::seconds_text;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer as _, X509Certificate};
use zeroize::Zeroizing;

/// How often to check the files for changes.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);
/// How long before expiry a certificate is due for renewal.
const RENEWAL_WINDOW_MS: u64 = 60 * DAY_MS;
const DAY_MS: u64 = 24 * 3_600_000;
const RETIRED: &str = "clients reject the certificate because a retired registrar key signed its \
    CA; reissue it with the active key: wattle node certificate --all";

/// `[tls]` of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawTls {
    /// The node's certificate and those that lead to its authority, in PEM.
    pub certificate: PathBuf,
    /// The certificate's private key, in PEM.
    pub key: PathBuf,
    /// Ignored, because every certificate may be installed later. A stored file can have it.
    #[serde(default, skip_serializing)]
    pub optional: bool,
}

/// The API's certificate and private key.
pub struct Tls {
    certificate: PathBuf,
    key: PathBuf,
    passphrase: Option<Zeroizing<String>>,
    served: Mutex<ServedCertificate>,
    authorities: Mutex<Authorities>,
    /// The publicly trusted certificate, which is served in addition.
    public: Option<Arc<Tls>>,
    /// The host name, if this is that certificate.
    public_host: Option<String>,
}

struct ServedCertificate {
    config: Arc<ServerConfig>,
    own: CertificateDer<'static>,
    lifetime_ms: u64,
    /// The certificates that follow the node's own.
    authorities: Vec<CertificateDer<'static>>,
    /// When the certificate becomes valid, in real time.
    starts: Timestamp,
    /// The certificate's expiry, in real time.
    ends: Timestamp,
    /// A fingerprint of the two files at the last check, even if they were invalid.
    seen: Hash,
}

/// Why the TLS certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// The certificate has not been installed.
    #[error(
        "tls.certificate: {path} is missing; get it from the park's administrator, who creates \
         it with `wattle park init`, `wattle node register` or `wattle node certificate`"
    )]
    Missing {
        /// The file.
        path: PathBuf,
    },
    /// The file cannot be read.
    #[error("cannot read the certificate {path}; check the path and its permissions")]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// The file is not a certificate.
    #[error("{path} is not a PEM certificate ({reason}); copy the file again")]
    Form {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// The public certificate is for another name.
    #[error("{path} is not valid for {host}; request a certificate for the host in public_url")]
    Host {
        /// The file.
        path: PathBuf,
        /// The host of the public URL.
        host: String,
    },
    /// The key cannot be used.
    #[error("cannot load tls.key")]
    Key(#[from] KeyFileError),
    /// The key does not match the certificate.
    #[error(
        "cannot use {certificate} with {key} ({reason}); specify the key that matches the \
         certificate"
    )]
    Pair {
        /// The file of the certificate.
        certificate: PathBuf,
        /// The file of the key.
        key: PathBuf,
        /// What is wrong.
        reason: String,
    },
}

impl fmt::Debug for Tls {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Tls(by {})", self.certificate.display())
    }
}

impl Tls {
    /// Like [`Tls::load`], but returns `None` if the certificate is missing.
    ///
    /// # Errors
    /// A [`TlsError`] that says what to do next.
    pub(crate) fn load_if_there(
        raw: &RawTls,
        folder: &Path,
        passphrase: Option<Zeroizing<String>>,
    ) -> Result<Option<Tls>, TlsError> {
        match Tls::load(raw, folder, passphrase) {
            Err(missing @ TlsError::Missing { .. }) => {
                tracing::warn!("{missing}, and restart the node");
                Ok(None)
            }
            loaded => loaded.map(Some),
        }
    }

    /// Reads a certificate and its key. Paths are relative to a folder.
    ///
    /// # Errors
    /// A [`TlsError`] that says what to do next.
    pub fn load(
        raw: &RawTls,
        folder: &Path,
        passphrase: Option<Zeroizing<String>>,
    ) -> Result<Tls, TlsError> {
        let certificate = folder.join(&raw.certificate);
        let key = folder.join(&raw.key);
        let served = read(
            &certificate,
            &key,
            passphrase.as_deref().map(String::as_str),
        )?;
        Ok(Tls {
            certificate,
            key,
            passphrase,
            served: Mutex::new(served),
            authorities: Mutex::default(),
            public: None,
            public_host: None,
        })
    }

    /// The certificate's expiry, in real time.
    pub(crate) fn ends(&self) -> Timestamp {
        self.served().ends
    }

    /// The certificate in DER.
    pub(crate) fn der(&self) -> Vec<u8> {
        self.served().own.to_vec()
    }

    /// The host names and IP addresses that the certificate covers.
    pub(crate) fn names(&self) -> Vec<String> {
        let der = self.der();
        let Ok((_, parsed)) = X509Certificate::from_der(&der) else {
            return Vec::new();
        };
        let text = |name: &GeneralName| match *name {
            GeneralName::DNSName(name) => Some(name.to_owned()),
            GeneralName::IPAddress(&[a, b, c, d]) => Some(IpAddr::from([a, b, c, d]).to_string()),
            GeneralName::IPAddress(bytes) => {
                Some(IpAddr::from(*bytes.first_chunk::<16>()?).to_string())
            }
            _ => None,
        };
        let extension = parsed.subject_alternative_name().ok().flatten();
        extension
            .iter()
            .flat_map(|it| &it.value.general_names)
            .filter_map(text)
            .collect()
    }

    /// A warning if the certificate has expired or expires soon.
    pub(crate) fn warning(&self) -> Option<String> {
        let served = self.served();
        match &self.public_host {
            Some(host) => served.public_warning(host, wall_ms()),
            None => warning(served.ends.0, wall_ms()),
        }
    }

    /// Whether clients can accept the certificate, disregarding a step of the system clock.
    pub(crate) fn check(&self, step_ms: i64) -> Result<(), String> {
        if self.has_retired_authority() {
            return Err(RETIRED.to_owned());
        }
        if self.ends().0.saturating_add_signed(step_ms) > wall_ms() {
            Ok(())
        } else {
            Err("expired; renew it: wattle node certificate --all".to_owned())
        }
    }

    fn served(&self) -> MutexGuard<'_, ServedCertificate> {
        // The value is replaced atomically, so a poisoned lock is safe to use.
        lock(&self.served)
    }

    /// Reloads the certificate if its files have changed, and returns whether they had.
    ///
    /// # Errors
    /// Once for each invalid change. The previous certificate stays in use.
    fn renew(&self) -> Result<bool, TlsError> {
        let _watched = watchdog::watch();
        let seen = files_fingerprint(&self.certificate, &self.key);
        if seen == self.served().seen {
            return Ok(false);
        }
        self.served().seen = seen;
        let passphrase = self.passphrase.as_deref().map(String::as_str);
        let served = read(&self.certificate, &self.key, passphrase)?;
        self.check_host(&served)?;
        *self.served() = served;
        Ok(true)
    }

    /// Replaces the certificate file, if the new one fits the key, and serves it. With `now`, the
    /// certificate must also be valid already, or clients would reject it.
    pub(crate) fn install(&self, pem: &[u8], now: Option<Timestamp>) -> anyhow::Result<()> {
        let staged = self.certificate.with_extension("offered");
        fs::write(&staged, pem)?;
        let passphrase = self.passphrase.as_deref().map(String::as_str);
        let checked = read(&staged, &self.key, passphrase);
        fs::remove_file(&staged)?;

        let starts = checked?.starts;
        if let Some(now) = now.filter(|now| *now < starts) {
            anyhow::bail!(
                "the certificate is not valid before {}, but the node's clock shows {}; correct \
                 the clock that is wrong, or add --ignore-clock to wattle node certificate",
                seconds_text(starts.0 / 1_000),
                seconds_text(now.0 / 1_000)
            );
        }

        wattle_client::durable::replace(&self.certificate, pem)?;
        self.renew()?;
        Ok(())
    }

    /// Reloads changed certificates until the node stops.
    pub(crate) async fn watch_for_renewal(
        self: Arc<Tls>,
        handle: Handle,
        data_dir: PathBuf,
        mut stop: watch::Receiver<bool>,
    ) {
        loop {
            tokio::select! {
                () = tokio::time::sleep(RELOAD_INTERVAL) => {}
                _ = stop.changed() => return,
            }
            let tls = Arc::clone(&self);
            match tokio::task::spawn_blocking(move || tls.renew()).await {
                Ok(Ok(true)) if self.public_host.is_some() => {
                    tracing::info!("public certificate reloaded")
                }
                Ok(Ok(true)) => {
                    tracing::info!("API certificate reloaded");
                    if let Err(error) = self.review_authority(&handle, &data_dir).await {
                        tracing::warn!("{error:#}");
                    }
                }
                Ok(Err(error)) => {
                    let error = anyhow::Error::from(error);
                    tracing::warn!("still using the previous certificate: {error:#}");
                }
                _ => {}
            }
        }
    }
}

fn warning(ends_ms: u64, now_ms: u64) -> Option<String> {
    let mend = "ask the park's operator to renew it: wattle node certificate --all";
    match ends_ms.saturating_sub(now_ms) {
        0 => Some(format!(
            "the certificate has expired and clients will reject it; {mend}"
        )),
        left if left < RENEWAL_WINDOW_MS => {
            let days = left / DAY_MS;
            Some(format!("the certificate expires in {days} days; {mend}"))
        }
        _ => None,
    }
}

fn files_fingerprint(certificate: &Path, key: &Path) -> Hash {
    let hash = |path| sha256(&[&Zeroizing::new(fs::read(path).unwrap_or_default())]);
    // A key that was rejected for its permissions is read again once they are fixed.
    let mode = fs::metadata(key).map_or(0, |it| it.mode()).to_le_bytes();
    sha256(&[&hash(certificate).0, &hash(key).0, &mode])
}

fn read(
    certificate: &Path,
    key: &Path,
    passphrase: Option<&str>,
) -> Result<ServedCertificate, TlsError> {
    // Take the fingerprint first, so that a concurrent change triggers another reload.
    let seen = files_fingerprint(certificate, key);
    let path = certificate.to_owned();
    let pem = match fs::read(certificate).map(|bytes| saved_text::lossy(&bytes).into_bytes()) {
        Ok(pem) => pem,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return Err(TlsError::Missing { path });
        }
        Err(source) => return Err(TlsError::Read { path, source }),
    };
    let odd = |reason: String| TlsError::Form {
        path: path.clone(),
        reason,
    };
    let chain: Result<Vec<CertificateDer<'static>>, _> =
        CertificateDer::pem_slice_iter(&pem).collect();
    let chain = chain.map_err(|error| odd(error.to_string()))?;
    let own = chain
        .first()
        .ok_or_else(|| odd("no certificate found".to_owned()))?;
    let (_, parsed) = X509Certificate::from_der(own).map_err(|error| odd(error.to_string()))?;
    let ends_s = u64::try_from(parsed.validity().not_after.timestamp()).unwrap_or(0);
    let starts_s = u64::try_from(parsed.validity().not_before.timestamp()).unwrap_or(0);
    let own = own.clone();
    let authorities = chain[1..].to_vec();
    let pair = |reason: String| TlsError::Pair {
        certificate: certificate.to_owned(),
        key: key.to_owned(),
        reason,
    };
    let text = keyfile::read_pem(key, passphrase)?;
    let secret = PrivateKeyDer::from_pem_slice(text.as_bytes());
    let secret = secret.map_err(|error| pair(error.to_string()))?;
    #[expect(deprecated, reason = "decision 0031 keeps ring")]
    let provider = Arc::new(ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| pair(error.to_string()))?
        .with_no_client_auth()
        .with_single_cert(chain, secret);
    let mut config = config.map_err(|error| pair(error.to_string()))?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(ServedCertificate {
        config: Arc::new(config),
        own,
        lifetime_ms: ends_s.saturating_sub(starts_s).saturating_mul(1_000),
        authorities,
        starts: Timestamp(starts_s.saturating_mul(1_000)),
        ends: Timestamp(ends_s.saturating_mul(1_000)),
        seen,
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use rcgen::{CertificateParams, KeyPair};
    use time::OffsetDateTime;

    fn write(folder: &Path, days: i64) {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
        params.not_after = OffsetDateTime::now_utc() + time::Duration::days(days);
        let certificate = params.self_signed(&key).unwrap();
        fs::write(folder.join("crt"), certificate.pem()).unwrap();
        let _ = fs::remove_file(folder.join("pem"));
        keyfile::write_der(&folder.join("pem"), key.serialized_der(), Some("secret")).unwrap();
    }

    /// A certificate of ten days.
    pub(crate) fn example(folder: &Path) -> Tls {
        let raw = RawTls {
            certificate: "crt".into(),
            key: "pem".into(),
            optional: true,
        };
        let none = Tls::load_if_there(&raw, folder, None).unwrap();
        assert!(none.is_none(), "a founder has not copied it yet");
        write(folder, 10);
        Tls::load(&raw, folder, Some(Zeroizing::new("secret".to_owned()))).unwrap()
    }

    #[test]
    fn tls_renewal_loads_a_valid_certificate_and_ignores_an_invalid_one() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let tls = example(folder);
        assert!(tls.warning().unwrap().contains("in 9 days"));
        assert!(!tls.renew().unwrap());
        write(folder, 100);
        assert!(tls.renew().unwrap());
        assert_eq!(tls.warning(), None);
        let ends = tls.ends();
        fs::write(folder.join("crt"), "nothing").unwrap();
        assert!(matches!(tls.renew(), Err(TlsError::Form { .. })));
        assert!(!tls.renew().unwrap(), "one change is told once");
        assert_eq!(tls.ends(), ends);
    }

    #[test]
    fn future_certificate_is_installed_only_on_request_and_never_prevents_a_start() {
        let folder = tempfile::tempdir().unwrap();
        let tls = example(folder.path());
        let key = keyfile::read_pem(&tls.key, Some("secret")).unwrap();
        let mut params = CertificateParams::new(vec!["later".to_owned()]).unwrap();
        params.not_before = OffsetDateTime::now_utc() + time::Duration::days(2);
        let future = params.self_signed(&KeyPair::from_pem(&key).unwrap());
        let pem = future.unwrap().pem();

        let refused = tls.install(pem.as_bytes(), Some(Timestamp(wall_ms())));
        assert!(refused.unwrap_err().to_string().contains("--ignore-clock"));
        assert!(!tls.renew().unwrap());

        tls.install(pem.as_bytes(), None).unwrap();
        assert_eq!(tls.names(), ["later"]);
        read(&tls.certificate, &tls.key, Some("secret")).unwrap();
    }

    #[test]
    fn tls_key_that_does_not_match_the_certificate_is_rejected() {
        let one = tempfile::tempdir().unwrap();
        let other = tempfile::tempdir().unwrap();
        write(one.path(), 10);
        write(other.path(), 10);
        let raw = RawTls {
            certificate: one.path().join("crt"),
            key: other.path().join("pem"),
            optional: false,
        };
        let passphrase = Some(Zeroizing::new("secret".to_owned()));
        let error = Tls::load(&raw, one.path(), passphrase).unwrap_err();
        assert!(matches!(error, TlsError::Pair { .. }), "{error}");
    }
}
