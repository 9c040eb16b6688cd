//! JSON messages over TLS, with a server that is known only by its certificate's hash.

use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::net::{IpAddr, TcpStream, ToSocketAddrs as _};
use std::sync::Arc;
use std::time::Duration;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, CryptoProvider};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, ClientConnection, DigitallySignedStruct, ServerConfig,
    ServerConnection, SignatureScheme, StreamOwned,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tr::tr;

use super::token::{Token, pin_of};
use crate::shared::terminal::failure::{Exit, Failure};

const NAME: &str = "office.invalid";
const MESSAGE_BYTES_MAX: u64 = 4 << 20;
/// How long the office waits for a machine's next bytes, and a machine for a connection.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A machine connects again if the office is silent for this long.
const SILENCE_MAX: Duration = Duration::from_secs(300);

trait Stream: Read + Write {}

impl<T: Read + Write> Stream for T {}

/// The TLS stream, and its socket.
pub(crate) struct Channel(BufReader<Box<dyn Stream>>, TcpStream);

#[expect(deprecated, reason = "decision 0031 keeps ring")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(crypto::ring::default_provider())
}

/// The office's certificate and key for one session, in DER.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Identity {
    certificate: Vec<u8>,
    key: Vec<u8>,
}

impl Identity {
    pub(super) fn generate() -> io::Result<Identity> {
        let made =
            rcgen::generate_simple_self_signed([NAME.to_owned()]).map_err(io::Error::other)?;
        Ok(Identity {
            certificate: made.cert.der().to_vec(),
            key: made.signing_key.serialize_der(),
        })
    }

    pub(super) fn pin(&self) -> String {
        pin_of(&self.certificate)
    }

    pub(super) fn server(&self) -> io::Result<Arc<ServerConfig>> {
        let key = PrivatePkcs8KeyDer::from(self.key.clone());
        let config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .and_then(|builder| {
                builder
                    .with_no_client_auth()
                    .with_single_cert(vec![self.certificate.clone().into()], key.into())
            });
        Ok(Arc::new(config.map_err(io::Error::other)?))
    }
}

impl Channel {
    pub(super) fn accept(socket: TcpStream, config: Arc<ServerConfig>) -> io::Result<Channel> {
        socket.set_nonblocking(false)?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        socket.set_write_timeout(Some(TIMEOUT))?;
        let connection = ServerConnection::new(config).map_err(io::Error::other)?;
        Ok(Channel(
            BufReader::new(Box::new(StreamOwned::new(connection, socket.try_clone()?))),
            socket,
        ))
    }

    /// Connects to the token's office, and returns this machine's address toward it.
    pub(crate) fn connect(token: &Token) -> Result<(Channel, IpAddr), Failure> {
        let open = || {
            let address = token
                .office
                .to_socket_addrs()?
                .min_by_key(|it| it.is_ipv6());
            let mut socket =
                TcpStream::connect_timeout(&address.ok_or(io::ErrorKind::NotFound)?, TIMEOUT)?;
            socket.set_read_timeout(Some(TIMEOUT))?;
            let config = ClientConfig::builder_with_provider(provider())
                .with_protocol_versions(&[&rustls::version::TLS13])
                .map_err(io::Error::other)?
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(PinnedCertVerifier(token.pin.clone())))
                .with_no_client_auth();
            let name = ServerName::try_from(NAME).map_err(io::Error::other)?;
            let mut connection =
                ClientConnection::new(Arc::new(config), name).map_err(io::Error::other)?;
            connection.complete_io(&mut socket)?;
            socket.set_read_timeout(Some(SILENCE_MAX))?;
            let own = socket.local_addr()?.ip();
            io::Result::Ok((
                Channel(
                    BufReader::new(Box::new(StreamOwned::new(connection, socket.try_clone()?))),
                    socket,
                ),
                own,
            ))
        };
        open().map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => Failure::new(
                Exit::Refused,
                tr!("the token is not from the office at {}", token.office),
                tr!("copy the token again from the command that is running there"),
            ),
            _ => Failure::new(
                Exit::Unreachable,
                tr!("no office is waiting at {0} ({1})", token.office, error),
                tr!(
                    "repeat the office's command if it was interrupted, and check that no firewall \
                     blocks the port"
                ),
            ),
        })
    }

    /// The address of the other side.
    pub(super) fn peer(&self) -> io::Result<IpAddr> {
        Ok(self.1.peer_addr()?.ip().to_canonical())
    }

    pub(crate) fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        self.send_bytes(&mut &[&serde_json::to_vec(message)?, &b"\n"[..]].concat()[..])
    }

    /// Whether the answer has arrived. An office that needs the fingerprint first sends spaces.
    pub(crate) fn is_answered(&mut self) -> bool {
        let _ = self.1.set_read_timeout(Some(TIMEOUT / 5));
        let is_answered = self
            .0
            .fill_buf()
            .is_ok_and(|it| it.first().is_some_and(|byte| *byte != b' '));
        let _ = self.1.set_read_timeout(Some(SILENCE_MAX));
        is_answered
    }

    /// Tests the connection with a space, which JSON ignores before a message.
    pub(super) fn keep_alive(&mut self) -> io::Result<()> {
        self.send_bytes(&mut &b" "[..])
    }

    pub(super) fn send_bytes(&mut self, bytes: &mut impl Read) -> io::Result<()> {
        io::copy(bytes, self.0.get_mut())?;
        self.0.get_mut().flush()
    }

    pub(super) fn receive_bytes(&mut self, length: u64, out: &mut impl Write) -> io::Result<()> {
        if io::copy(&mut (&mut self.0).take(length), out)? == length {
            Ok(())
        } else {
            Err(io::ErrorKind::UnexpectedEof.into())
        }
    }

    pub(crate) fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = Vec::new();
        (&mut self.0)
            .take(MESSAGE_BYTES_MAX)
            .read_until(b'\n', &mut line)?;
        Ok(serde_json::from_slice(&line)?)
    }
}

/// Accepts the one certificate with this pin. The library checks that the server has its key.
#[derive(Debug)]
struct PinnedCertVerifier(String);

impl ServerCertVerifier for PinnedCertVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if pin_of(certificate) == self.0 {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(CertificateError::UnknownIssuer.into())
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(
            message,
            certificate,
            signed,
            &provider().signature_verification_algorithms,
        )
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(
            message,
            certificate,
            signed,
            &provider().signature_verification_algorithms,
        )
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider()
            .signature_verification_algorithms
            .supported_schemes()
    }
}
