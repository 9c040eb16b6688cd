//! Reads certificates that were issued earlier.

use std::net::IpAddr;
use std::path::Path;
use wattle_client::retrying;

use rcgen::{CidrSubnet, GeneralSubtree};
use x509_parser::extensions::GeneralName;
use x509_parser::pem::Pem;

/// A node's certificate.
pub(crate) struct IssuedCertificate {
    /// Host names and IP addresses.
    pub(crate) names: Vec<String>,
    /// The subject public key info, in DER.
    pub(super) key: Vec<u8>,
    /// The start of its validity, in seconds since 1970.
    pub(crate) from_s: i64,
    /// Its end.
    pub(super) until_s: i64,
    /// The common name of its CA.
    pub(super) issuer: Option<String>,
}

impl IssuedCertificate {
    /// The first certificate in a file, if there is a readable one.
    pub(crate) fn read(path: &Path) -> Option<IssuedCertificate> {
        let pem = blocks(&retrying::read_to_string(path).ok()?).next()?;
        IssuedCertificate::of_der(&pem.contents)
    }

    pub(super) fn of_der(der: &[u8]) -> Option<IssuedCertificate> {
        let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
        let names = &certificate
            .subject_alternative_name()
            .ok()??
            .value
            .general_names;
        let text = |name: &GeneralName| match name {
            GeneralName::DNSName(name) => Some((*name).to_owned()),
            GeneralName::IPAddress(bytes) => Some(address(bytes)?.to_string()),
            _ => None,
        };
        Some(IssuedCertificate {
            names: names.iter().filter_map(text).collect(),
            key: certificate.public_key().raw.to_vec(),
            from_s: certificate.validity().not_before.timestamp(),
            until_s: certificate.validity().not_after.timestamp(),
            issuer: (certificate.issuer().iter_common_name().next())
                .and_then(|it| Some(it.as_str().ok()?.to_owned())),
        })
    }
}

/// The common name of a CA certificate, and its name constraints if it has any.
pub(super) fn authority(pem: &str) -> Option<(String, Option<Vec<GeneralSubtree>>)> {
    let pem = blocks(pem).next()?;
    let certificate = pem.parse_x509().ok()?;
    let name = certificate
        .subject()
        .iter_common_name()
        .next()?
        .as_str()
        .ok()?;
    let permitted = certificate.name_constraints().ok()?.map(|constraints| {
        let trees = constraints.value.permitted_subtrees.iter().flatten();
        trees.filter_map(|tree| subtree(&tree.base)).collect()
    });
    Some((name.to_owned(), permitted))
}

pub(super) fn blocks(pem: &str) -> impl Iterator<Item = Pem> {
    Pem::iter_from_buffer(pem.as_bytes()).map_while(Result::ok)
}

fn subtree(name: &GeneralName) -> Option<GeneralSubtree> {
    match name {
        GeneralName::DNSName(name) => Some(GeneralSubtree::DnsName((*name).to_owned())),
        GeneralName::IPAddress(bytes) => {
            let (network, mask) = bytes.split_at(bytes.len() / 2);
            let prefix: u32 = mask.iter().map(|byte| byte.count_ones()).sum();
            let subnet = CidrSubnet::from_addr_prefix(address(network)?, prefix.try_into().ok()?);
            Some(GeneralSubtree::IpAddress(subnet))
        }
        _ => None,
    }
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from))
        .ok()
}
