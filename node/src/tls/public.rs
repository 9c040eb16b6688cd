//! A second, publicly trusted certificate on the same port, selected by the requested host name.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::server::{Acceptor, ParsedCertificate};
use tokio_rustls::server::TlsStream;

use super::{DAY_MS, RawTls, ServedCertificate, Tls, TlsError};

/// `[public_tls]` of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawPublicTls {
    /// The certificate and its intermediates, in PEM.
    pub certificate: PathBuf,
    /// Its private key, in PEM.
    pub key: PathBuf,
}

impl Tls {
    /// Adds the certificate for `host`. Paths are relative to `folder`.
    pub(crate) fn with_public(
        mut self,
        raw: &RawPublicTls,
        folder: &Path,
        host: &str,
    ) -> Result<Tls, String> {
        if !matches!(ServerName::try_from(host), Ok(ServerName::DnsName(_))) {
            return Err(
                "cannot be selected by an IP address; use a host name in public_url".into(),
            );
        }
        let unusable = |error| match error {
            TlsError::Missing { path } => {
                format!(
                    "cannot find {}; install the certificate chain there",
                    path.display()
                )
            }
            TlsError::Key(error) => format!("is unusable: {error}"),
            error => format!("is unusable: {error}"),
        };
        let RawPublicTls { certificate, key } = raw.clone();
        let raw = RawTls {
            certificate,
            key,
            optional: false,
        };
        let mut public = Tls::load(&raw, folder, self.passphrase.clone()).map_err(unusable)?;
        public.public_host = Some(host.to_owned());
        public.check_host(&public.served()).map_err(unusable)?;
        self.public = Some(Arc::new(public));
        Ok(self)
    }

    pub(crate) fn public(&self) -> Option<&Tls> {
        self.public.as_deref()
    }

    /// This certificate, followed by the public one.
    pub(crate) fn certificates(self: &Arc<Tls>) -> impl Iterator<Item = &Arc<Tls>> {
        [self].into_iter().chain(&self.public)
    }

    /// Completes a handshake with the certificate that suits the client.
    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let start = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let hello = start.client_hello();
        let public = self
            .public()
            .zip(hello.server_name())
            .filter(|(public, name)| {
                // Unlike browsers, the CLI and gateways offer no ALPN. If they use this name,
                // they keep the certificate that they have pinned.
                let is_pinned = hello.alpn().is_none() && self.served().covers(name);
                public.public_host.as_deref() == Some(name) && !is_pinned
            });
        let config = Arc::clone(&public.map_or(self, |(public, _)| public).served().config);
        start.into_stream(config).await
    }

    pub(super) fn check_host(&self, served: &ServedCertificate) -> Result<(), TlsError> {
        match &self.public_host {
            Some(host) if !served.covers(host) => Err(TlsError::Host {
                path: self.certificate.clone(),
                host: host.clone(),
            }),
            _ => Ok(()),
        }
    }
}

impl ServedCertificate {
    fn covers(&self, host: &str) -> bool {
        let parsed = ParsedCertificate::try_from(&self.own)
            .ok()
            .zip(host.try_into().ok());
        parsed.is_some_and(|(certificate, name)| verify_server_name(&certificate, &name).is_ok())
    }

    /// ACME clients renew with a third of the lifetime left, so a fifth means that renewal failed.
    pub(super) fn public_warning(&self, host: &str, now_ms: u64) -> Option<String> {
        let state = match self.ends.0.saturating_sub(now_ms) {
            0 => "has expired".to_owned(),
            left if left < (self.lifetime_ms / 5).min(30 * DAY_MS) => {
                format!("expires in {} days", left / DAY_MS)
            }
            _ => return None,
        };
        Some(format!(
            "the public certificate for {host} {state}; check its automatic renewal"
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;

    use time::{Duration, OffsetDateTime};

    use super::*;

    /// Installs a 90-day certificate.
    fn install(folder: &Path, name: &str, days_left: i64, mode: u32) {
        let key = rcgen::KeyPair::generate().unwrap();
        let mut params = rcgen::CertificateParams::new([name.to_owned()]).unwrap();
        params.not_after = OffsetDateTime::now_utc() + Duration::days(days_left);
        params.not_before = params.not_after - Duration::days(90);
        fs::write(
            folder.join("chain"),
            params.self_signed(&key).unwrap().pem(),
        )
        .unwrap();
        fs::write(folder.join("key"), key.serialize_pem()).unwrap();
        fs::set_permissions(folder.join("key"), Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn renewed_tls_certificate_loads_once_its_host_name_and_key_permissions_are_valid() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        install(folder, "power.test", 17, 0o600);
        let raw = RawPublicTls {
            certificate: "chain".into(),
            key: "key".into(),
        };
        let tls = crate::tls::tests::example(folder)
            .with_public(&raw, folder, "power.test")
            .unwrap();
        let public = tls.public().unwrap();
        install(folder, "other.test", 90, 0o600);
        assert!(matches!(public.renew(), Err(TlsError::Host { .. })));
        install(folder, "power.test", 19, 0o644);
        assert!(matches!(public.renew(), Err(TlsError::Key(_))));
        assert!(public.warning().is_some());
        fs::set_permissions(folder.join("key"), Permissions::from_mode(0o600)).unwrap();
        assert!(public.renew().unwrap());
        assert_eq!(public.warning(), None);
    }
}
