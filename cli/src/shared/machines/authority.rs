//! The park's certificate authority (CA), which issues the TLS certificates of the nodes' APIs.
//!
//! The CA has its own key (P-256, since browsers do not accept Ed25519) and two certificates: a
//! self-signed one for browsers and `--ca`, and one signed by the registrar. Nodes present the
//! second along with their own, so any client with the genesis can verify the chain up to the
//! registrar's key (docs/internals/decisions/0031-tls.md).

pub(crate) mod expiring;
pub(crate) mod issued;
pub(crate) mod renewal;
pub(crate) mod request;

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CidrSubnet, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    NameConstraints, PKCS_ECDSA_P256_SHA256, PKCS_ED25519, PublicKeyData, SerialNumber,
    SignatureAlgorithm,
};
use serde::Serialize;
use time::{Duration, OffsetDateTime};
use tr::tr;
use wattle_client::keyfile;
use wattle_client::trust::is_signed_by;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::sha256;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::{NodeId, Role};

use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::{Exit, Failure};
pub(crate) use request::{Request, certificate_file};

/// The default lifetime of a node's certificate, which is the longest that Apple's browsers accept.
pub(crate) const NODE_DAYS: u16 = 825;

/// The authority's private key.
const KEY_FILE: &str = "authority.pem";

/// Its certificate for browsers and `--ca`.
const CERTIFICATE_FILE: &str = "authority.crt";

/// Its registrar-signed certificate, which nodes present along with their own.
const CHAIN_FILE: &str = "authority-chain.crt";

/// All of the CA's files.
pub(crate) const FILES: [&str; 3] = [KEY_FILE, CERTIFICATE_FILE, CHAIN_FILE];

/// How long the authority lasts.
const AUTHORITY_DAYS: i64 = 30 * 365;

/// Certificates are backdated by this much, so that clients with slow clocks accept them.
const BEFORE: Duration = Duration::DAY;

/// A CA whose private key is loaded.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// The certificates that follow a node's own in its chain.
    chain: String,
    /// Where its files are.
    folder: PathBuf,
    /// Whether it was just created, so that nobody has imported it yet.
    is_new: bool,
}

/// A newly issued node certificate.
#[derive(Debug, Serialize)]
pub(crate) struct NewCertificate {
    /// The node that it was issued to.
    pub(crate) node: NodeId,
    /// Where it is written.
    pub(crate) file: PathBuf,
    /// The host names and IP addresses that it is valid for.
    pub(crate) names: Vec<String>,
    /// Its last day, in UTC.
    pub(crate) until: String,
}

impl Authority {
    /// Creates a CA that `registrar` endorses, replacing any other in `folder`.
    pub(crate) fn found(
        folder: &Path,
        genesis: &Genesis,
        registrar: &SigningKey,
        passphrase: Option<&str>,
    ) -> Result<Authority, Failure> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(certificate_error)?;
        let park = genesis.park().to_string();
        // Browsers confuse CAs that have the same name and different keys.
        let id = sha256(&[key.der_bytes()]).to_string();
        let name = format!("Wattle {} {} {}", genesis.body().name, &park[..8], &id[..4]);
        // A type of name that is not listed would be unconstrained (RFC 5280, 4.2.1.10).
        let own = self_signed(
            &name,
            ["localhost", "127.0.0.1", "::1"].map(subtree).into(),
            &key,
        )?;
        let chain = endorsement(&name, &key, registrar)?;
        for file in FILES.iter().filter(|file| folder.join(file).exists()) {
            folder::rename(&folder.join(file), &folder.join(format!("{file}.old")))?;
        }
        for (name, text) in [(CERTIFICATE_FILE, &own), (CHAIN_FILE, &chain)] {
            folder::replace(&folder.join(name), text.as_bytes())?;
        }
        // The key is written last, so that its presence implies that the other files exist.
        keyfile::write_der(&folder.join(KEY_FILE), key.serialized_der(), passphrase)?;
        crate::shared::files::secret::warn_if_exposed(&folder.join(KEY_FILE));
        let issuer = Issuer::from_ca_cert_pem(&own, key).map_err(certificate_error)?;
        Ok(Authority {
            issuer,
            chain,
            folder: folder.to_owned(),
            is_new: true,
        })
    }

    /// Creates a CA in the registrar's data directory.
    pub(crate) fn create(settings: &Settings) -> Result<Authority, Failure> {
        let folder = settings.data_dir()?;
        let genesis = read_genesis(&folder.join(GENESIS_FILE))?;
        let registrar = settings.key_path(REGISTRAR_KEY)?;
        let passphrase = secret::of_key(settings, &registrar)?;
        let passphrase = passphrase.as_ref().map(|text| text.as_str());
        let key = keyfile::read(&registrar, passphrase)?;
        if active_registrars(settings).is_some_and(|active| !active.contains(&key.public())) {
            return Err(Failure::new(
                Exit::Failure,
                tr!(
                    "{} is not an active registrar key, so clients would reject its CA",
                    registrar.display()
                ),
                tr!("specify the active registrar key with --key"),
            ));
        }
        let path = folder.join(KEY_FILE);
        inform!(
            "{}",
            tr!(
                "Creating the park's TLS certificate authority. Back up {}",
                path.display()
            )
        );
        Authority::found(folder, &genesis, &key, passphrase)
    }

    /// Loads the CA from the registrar's data directory, or creates it if any of its files is
    /// missing. After a key rotation, the new registrar key endorses it too.
    pub(crate) fn load_or_create(settings: &Settings) -> Result<Authority, Failure> {
        let folder = settings.data_dir()?;
        let path = folder.join(KEY_FILE);
        if FILES.iter().any(|name| !folder.join(name).exists()) {
            return Authority::create(settings);
        }
        let passphrase = secret::of_key(settings, &path)?;
        let passphrase = passphrase.as_ref().map(|text| text.as_str());
        let key =
            KeyPair::from_pem(&keyfile::read_pem(&path, passphrase)?).map_err(certificate_error)?;
        let own = folder::read_text(&folder.join(CERTIFICATE_FILE))?;
        let mut chain = folder::read_text(&folder.join(CHAIN_FILE))?;
        if let Some(registrar) = new_endorser(settings, &chain, passphrase)
            && let Some((name, _)) = issued::authority(&own)
        {
            // The first endorsement stays, for clients that know only the founding key.
            let first = chain.split_inclusive("-----END CERTIFICATE-----\n").next();
            chain = first.unwrap_or_default().to_owned() + &endorsement(&name, &key, &registrar)?;
            folder::replace(&folder.join(CHAIN_FILE), chain.as_bytes())?;
        }
        let issuer = Issuer::from_ca_cert_pem(&own, key).map_err(certificate_error)?;
        Ok(Authority {
            issuer,
            chain,
            folder: folder.to_owned(),
            is_new: false,
        })
    }

    /// Extends the name constraints of `authority.crt`. Imported copies keep their own.
    fn permit(&self, request: &Request) -> Result<(), Failure> {
        let path = self.folder.join(CERTIFICATE_FILE);
        let Some((name, Some(mut permitted))) = issued::authority(&folder::read_text(&path)?)
        else {
            inform!(
                "{}",
                tr!(
                    "{} has no name constraints, so a browser that imports it trusts it for any \
                 website. Replace it: wattle node certificate --new-ca",
                    path.display()
                )
            );
            return Ok(());
        };
        let count = permitted.len();
        for tree in request.names_text().iter().map(|name| subtree(name)) {
            if !permitted.contains(&tree) {
                permitted.push(tree);
            }
        }
        if permitted.len() == count {
            return Ok(());
        }
        if !self.is_new {
            inform!(
                "{}",
                tr!(
                    "{0} now covers the new addresses of node {1}. Browsers and clients that \
                     use --ca need the updated file to reach that node.",
                    path.display(),
                    request.node()
                )
            );
        }
        let own = self_signed(&name, permitted, self.issuer.key())?;
        folder::replace(&path, own.as_bytes())
    }

    /// Issues a certificate for a node's API and writes it to `folder`, replacing any older one.
    /// Only the node ID, names and public key are taken from the request.
    pub(crate) fn certify(
        &self,
        request: &Request,
        days: u16,
        folder: &Path,
    ) -> Result<NewCertificate, Failure> {
        self.permit(request)?;
        let node = request.node();
        let mut params = params(&format!("node {node}"), i64::from(days))?;
        params.subject_alt_names = request.names.clone();
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.use_authority_key_identifier_extension = true;
        let until = params.not_after.date().to_string();
        let signed: Certificate = params
            .signed_by(&request.key, &self.issuer)
            .map_err(certificate_error)?;
        let file = folder.join(certificate_file(node));
        folder::replace(&file, (signed.pem() + &self.chain).as_bytes())?;
        Ok(NewCertificate {
            node,
            file,
            names: request.names_text(),
            until,
        })
    }
}

impl NewCertificate {
    /// A one-line description.
    pub(crate) fn text(&self) -> String {
        let NewCertificate {
            node, names, until, ..
        } = self;
        tr!(
            "node {node} ({0}), valid until {until}",
            names.join(", "),
            node,
            until
        )
    }
}

/// The active registrar keys, if a node can be reached. Certificates can also be issued offline.
fn active_registrars(settings: &Settings) -> Option<Vec<PublicKey>> {
    let keys = settings.client().ok()?.keys().ok()?.keys.into_iter();
    let active = keys.filter(|key| key.role == Role::Registrar && key.revoked.is_none());
    Some(active.map(|key| key.key).collect())
}

/// The registrar's key, if it is available and has not endorsed the CA yet.
fn new_endorser(settings: &Settings, chain: &str, passphrase: Option<&str>) -> Option<SigningKey> {
    let path = settings.key_path(REGISTRAR_KEY).ok()?;
    let key = keyfile::read(&path, passphrase)
        .or_else(|_| secret::read_key(settings, &path))
        .ok()?;
    let public = key.public();
    let is_new = !issued::blocks(chain).any(|pem| is_signed_by(&pem.contents, &public))
        && active_registrars(settings).is_none_or(|active| active.contains(&public));
    is_new.then_some(key)
}

/// The constraint that permits a name. A private IPv4 address brings its /24 network, so that
/// replacing a node rarely requires another import.
fn subtree(name: &str) -> GeneralSubtree {
    let (address, prefix) = match name.parse() {
        Ok(IpAddr::V4(ip)) if ip.is_private() || ip.is_loopback() => {
            let [a, b, c, _] = ip.octets();
            (IpAddr::from([a, b, c, 0]), 24)
        }
        Ok(ip @ IpAddr::V4(_)) => (ip, 32),
        Ok(ip @ IpAddr::V6(_)) => (ip, 128),
        Err(_) => return GeneralSubtree::DnsName(name.to_ascii_lowercase()),
    };
    GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, prefix))
}

/// The CA certificate that people import. It is valid only for the park's web servers.
fn self_signed(
    name: &str,
    permitted_subtrees: Vec<GeneralSubtree>,
    key: &KeyPair,
) -> Result<String, Failure> {
    let mut params = authority_params(name)?;
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.name_constraints = Some(NameConstraints {
        permitted_subtrees,
        excluded_subtrees: Vec::new(),
    });
    Ok(params.self_signed(key).map_err(certificate_error)?.pem())
}

/// The CA certificate that Wattle's clients verify. They trust it for this park only.
fn endorsement(name: &str, key: &KeyPair, registrar: &SigningKey) -> Result<String, Failure> {
    let public = registrar.public();
    let root = params(&public.to_string(), AUTHORITY_DAYS)?;
    let issuer = Issuer::new(
        root,
        Registrar {
            key: registrar,
            public,
        },
    );
    Ok(authority_params(name)?
        .signed_by(key, &issuer)
        .map_err(certificate_error)?
        .pem())
}

fn authority_params(name: &str) -> Result<CertificateParams, Failure> {
    let mut params = params(name, AUTHORITY_DAYS)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

/// The parameters common to all certificates: name, validity period and a random serial number.
fn params(name: &str, days: i64) -> Result<CertificateParams, Failure> {
    let mut params = CertificateParams::default();
    params.distinguished_name = named(name);
    let now = OffsetDateTime::now_utc();
    params.not_before = now - BEFORE;
    params.not_after = now + Duration::days(days);
    if days == i64::from(NODE_DAYS) {
        // Browsers count the backdated day toward their limit.
        params.not_after -= BEFORE;
    }
    let mut number = [0; 16];
    getrandom::fill(&mut number).map_err(certificate_error)?;
    number[0] &= 0x7f;
    params.serial_number = Some(SerialNumber::from_slice(&number));
    Ok(params)
}

fn named(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

fn certificate_error(error: impl std::fmt::Display) -> Failure {
    Failure::new(
        Exit::Failure,
        tr!("cannot create the TLS certificate: {error}", error),
        tr!("try again, and check the authority.* files if it still fails"),
    )
}

/// Signs certificates with the registrar's key. A certificate starts with a different byte than any
/// ledger message, so its signature cannot be reused there.
struct Registrar<'a> {
    key: &'a SigningKey,
    public: PublicKey,
}

impl PublicKeyData for Registrar<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.public.as_bytes()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ED25519
    }
}

impl rcgen::SigningKey for Registrar<'_> {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        Ok(self.key.sign(message).0.to_vec())
    }
}
