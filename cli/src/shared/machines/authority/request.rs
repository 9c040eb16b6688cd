//! A node's certificate signing request (PKCS#10, RFC 2986, in PEM): its API's public key and the
//! names under which clients reach it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use rcgen::{
    CertificateParams, CertificateSigningRequestParams, DnType, DnValue, KeyPair,
    PKCS_ECDSA_P256_SHA256, PublicKeyData as _, SanType, SubjectPublicKeyInfo,
};
use tr::tr;
use wattle_client::keyfile;
use wattle_formats::registration::NodeId;

use super::issued::IssuedCertificate;
use super::{certificate_error, named};
use crate::shared::terminal::failure::Failure;

/// The prefix of the node ID in a request's common name.
const NODE: &str = "node-";

/// The file name of a node's certificate, on both the registrar's computer and the node.
pub(crate) fn certificate_file(node: NodeId) -> String {
    format!("{NODE}{node}.crt")
}

/// Reads the TLS key of a node's API, or generates it if the file does not exist.
pub(crate) fn api_key(path: &Path, passphrase: Option<&str>) -> Result<KeyPair, Failure> {
    if path.exists() {
        return KeyPair::from_pem(&keyfile::read_pem(path, passphrase)?).map_err(certificate_error);
    }
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(certificate_error)?;
    keyfile::write_der(path, key.serialized_der(), passphrase)?;
    crate::shared::files::secret::warn_if_exposed(path);
    Ok(key)
}

/// A request with a valid signature.
pub(crate) struct Request {
    node: NodeId,
    pub(super) names: Vec<SanType>,
    pub(super) key: SubjectPublicKeyInfo,
}

impl Request {
    /// Creates a request for the API's listen address and any `further` names.
    pub(crate) fn make(
        node: NodeId,
        listen: SocketAddr,
        further: &[String],
        key: &KeyPair,
    ) -> Result<String, Failure> {
        let mut names = own_names(listen);
        for name in further {
            check_name(name)?;
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        let mut params = CertificateParams::new(names).map_err(certificate_error)?;
        params.distinguished_name = named(&format!("{NODE}{node}"));
        let request = params.serialize_request(key).map_err(certificate_error)?;
        request.pem().map_err(certificate_error)
    }

    /// Reads a request.
    pub(crate) fn parse(pem: &str) -> Result<Request, Failure> {
        let wrong = |reason: &str| {
            Failure::usage(
                tr!("invalid certificate request: {reason}", reason),
                tr!("create a new request on the node's host: wattle --data-dir DATA node request"),
            )
        };
        let request = CertificateSigningRequestParams::from_pem(pem)
            .map_err(|error| wrong(&error.to_string()))?;
        let name = match request.params.distinguished_name.get(&DnType::CommonName) {
            Some(DnValue::Utf8String(name)) => name.as_str(),
            Some(DnValue::PrintableString(name)) => name.as_str(),
            _ => "",
        };
        let node = name.strip_prefix(NODE).and_then(|id| id.parse().ok());
        let node = node.ok_or_else(|| wrong(&tr!("it has no node ID")))?;
        let names = &request.params.subject_alt_names;
        let is_name = |name: &SanType| matches!(name, SanType::DnsName(_) | SanType::IpAddress(_));
        if names.is_empty() || !names.iter().all(is_name) {
            return Err(wrong(&tr!(
                "it must list one or more host names or IP addresses, and nothing else"
            )));
        }
        let key = request.public_key.subject_public_key_info();
        Ok(Request {
            node: NodeId(node),
            names: names.clone(),
            key: SubjectPublicKeyInfo::from_der(&key).map_err(certificate_error)?,
        })
    }

    /// A request for the same names and key as an earlier certificate.
    pub(crate) fn renewing(node: NodeId, issued: IssuedCertificate) -> Result<Request, Failure> {
        Ok(Request {
            node,
            names: CertificateParams::new(issued.names)
                .map_err(certificate_error)?
                .subject_alt_names,
            key: SubjectPublicKeyInfo::from_der(&issued.key).map_err(certificate_error)?,
        })
    }

    /// The node that requests the certificate.
    pub(crate) fn node(&self) -> NodeId {
        self.node
    }

    pub(crate) fn names_text(&self) -> Vec<String> {
        let text = |name: &SanType| match name {
            SanType::DnsName(name) => name.as_str().to_owned(),
            SanType::IpAddress(address) => address.to_string(),
            other => format!("{other:?}"),
        };
        self.names.iter().map(text).collect()
    }
}

/// The names for a listen address. A wildcard or loopback address gets `localhost` and both
/// loopback addresses.
fn own_names(listen: SocketAddr) -> Vec<String> {
    let ip = listen.ip();
    if !ip.is_unspecified() && !ip.is_loopback() {
        return vec![ip.to_string()];
    }
    let loopback = [
        IpAddr::V4(Ipv4Addr::LOCALHOST).to_string(),
        IpAddr::V6(Ipv6Addr::LOCALHOST).to_string(),
    ];
    [vec!["localhost".to_owned()], loopback.to_vec()].concat()
}

fn check_name(name: &str) -> Result<(), Failure> {
    let is_part = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    let is_name = !name.is_empty() && name.bytes().all(is_part);
    if is_name || name.parse::<IpAddr>().is_ok() {
        return Ok(());
    }
    Err(Failure::usage(
        tr!(
            "invalid host name or IP address {name}",
            name = format!("{name:?}")
        ),
        tr!("omit https:// and the port, as in node-1.example"),
    ))
}
