//! A subscribe-only MQTT 3.1.1 session over TCP or TLS.
//!
//! rumqttc supplies only the codec, because its TLS transport needs an outdated certificate parser.

use std::convert::Infallible;
use std::error::Error;
use std::fmt::Display;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use rumqttc::{
    Connect, ConnectReturnCode, Login, Packet, Publish, QoS, Subscribe, SubscribeFilter,
    SubscribeReasonCode, mqttbytes,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};

use crate::address::{Line, ParsedAddress};
use crate::error::DeviceError;
use crate::line::Stream;
use tr::tr;

/// The time between pings, and the time allowed for any response.
const PING: Duration = Duration::from_secs(10);
const KEEP_ALIVE_S: u16 = 30;
/// A longer message ends the connection.
const MESSAGE_BYTES_MAX: usize = 64 * 1024;

pub(super) struct Broker {
    at: String,
    host: String,
    port: u16,
    login: Option<Login>,
    tls: Option<TlsConnector>,
}

impl Broker {
    /// Loads the credentials and CAs that an address names.
    pub(super) fn new(place: &ParsedAddress) -> Result<Broker, DeviceError> {
        let invalid = |reason| DeviceError::address(&place.at, reason);
        let Line::Tcp { host, port } = place.line.clone() else {
            return Err(invalid(tr!("the broker host is missing")));
        };
        let options = &place.options;
        let secret = match options.user.as_ref().and(options.password_file.as_ref()) {
            Some(file) => std::fs::read_to_string(file)
                .map_err(|error| invalid(format!("{file}: {error}")))?,
            None => String::new(),
        };
        let password = secret.lines().next().unwrap_or_default();
        let tls = options
            .tls
            .then(|| connector(options.ca_file.as_deref()))
            .transpose();
        Ok(Broker {
            at: place.at.clone(),
            host,
            port,
            login: options.user.as_ref().map(|user| Login::new(user, password)),
            tls: tls.map_err(|error| invalid(tr!("{error}; check ca_file", error)))?,
        })
    }

    /// Passes on each message until the connection fails.
    pub(super) async fn subscribe(
        &self,
        topics: &[String],
        receive: impl Fn(&Publish),
    ) -> Result<Infallible, DeviceError> {
        let denied = |what| DeviceError::BrokerDenied {
            at: self.at.clone(),
            what,
        };
        let mut stream = timeout(PING, self.connect())
            .await
            .map_err(|error| self.lost(error))??;
        // A broker disconnects a client when another uses the same ID.
        let mut connect = Connect::new(format!("wattle-{:016x}", RandomState::new().hash_one(0)));
        connect.keep_alive = KEEP_ALIVE_S;
        connect.login.clone_from(&self.login);
        self.send(&mut stream, Packet::Connect(connect)).await?;
        let mut buffer = BytesMut::new();
        let mut ping_at = Instant::now() + PING;
        let mut is_waiting = true;
        loop {
            if Instant::now() >= ping_at {
                if is_waiting {
                    return Err(self.lost(tr!("the broker stopped responding")));
                }
                self.send(&mut stream, Packet::PingReq).await?;
                (ping_at, is_waiting) = (Instant::now() + PING, true);
            }
            match Packet::read(&mut buffer, MESSAGE_BYTES_MAX) {
                Ok(Packet::ConnAck(ack)) => match ack.code {
                    ConnectReturnCode::Success => {
                        let filter = |topic| SubscribeFilter::new(topic, QoS::AtMostOnce);
                        let filters = topics.iter().cloned().map(filter).collect();
                        let request = Packet::Subscribe(Subscribe { pkid: 1, filters });
                        self.send(&mut stream, request).await?;
                    }
                    ConnectReturnCode::BadUserNamePassword | ConnectReturnCode::NotAuthorized => {
                        return Err(denied("login"));
                    }
                    code => return Err(self.lost(format!("{code:?}"))),
                },
                Ok(Packet::SubAck(ack))
                    if ack.return_codes.contains(&SubscribeReasonCode::Failure) =>
                {
                    return Err(denied("subscription"));
                }
                Ok(Packet::Publish(message)) => receive(&message),
                Ok(_) => is_waiting = false,
                Err(mqttbytes::Error::InsufficientBytes(_)) => {
                    buffer.reserve(4_096);
                    match timeout_at(ping_at, stream.read_buf(&mut buffer)).await {
                        Ok(Ok(0)) => return Err(self.lost(tr!("the broker closed the connection"))),
                        Ok(Err(error)) => return Err(self.lost(error)),
                        Ok(Ok(_)) | Err(_) => {}
                    }
                }
                Err(error) => return Err(self.lost(error)),
            }
        }
    }

    async fn connect(&self) -> Result<Box<dyn Stream>, DeviceError> {
        let stream = TcpStream::connect((self.host.as_str(), self.port)).await;
        let stream = stream.map_err(|error| self.lost(error))?;
        let Some(tls) = &self.tls else {
            return Ok(Box::new(stream));
        };
        let failed = |reason| DeviceError::Tls {
            at: self.at.clone(),
            reason,
        };
        let name = ServerName::try_from(self.host.clone());
        let name = name.map_err(|error| failed(error.to_string()))?;
        let stream = tls.connect(name, stream).await;
        Ok(Box::new(stream.map_err(|error| failed(error.to_string()))?))
    }

    async fn send(&self, stream: &mut Box<dyn Stream>, packet: Packet) -> Result<(), DeviceError> {
        let mut bytes = BytesMut::new();
        packet
            .write(&mut bytes, MESSAGE_BYTES_MAX)
            .map_err(|error| self.lost(error))?;
        stream
            .write_all(&bytes)
            .await
            .map_err(|error| self.lost(error))?;
        stream.flush().await.map_err(|error| self.lost(error))
    }

    fn lost(&self, reason: impl Display) -> DeviceError {
        DeviceError::Unreachable {
            at: self.at.clone(),
            reason: reason.to_string(),
        }
    }
}

/// Trusts the CAs in a file, or else those of the operating system.
fn connector(ca_file: Option<&str>) -> Result<TlsConnector, Box<dyn Error>> {
    let certificates = match ca_file {
        Some(file) => CertificateDer::pem_file_iter(file)?.collect::<Result<_, _>>()?,
        None => rustls_native_certs::load_native_certs().certs,
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates);
    if roots.is_empty() {
        return Err(tr!("no CA certificate was found").into());
    }
    #[expect(deprecated, reason = "decision 0031 keeps ring")]
    let provider = Arc::new(crypto::ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(config).into())
}
