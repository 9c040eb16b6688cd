//! The API over TLS: a real node, real clients, and certificates as a registrar's authority signs
//! them.

use crate::park::{Park, wait_for};
use crate::wording;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, PKCS_ED25519,
    PublicKeyData, SignatureAlgorithm,
};
use std::fs;
use time::{Duration, OffsetDateTime};
use wattle_client::{Client, ClientError, Trust, keyfile};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_node::tls::RawTls;

/// The registrar's key as one that signs certificates.
struct Registrar(SigningKey, PublicKey);

impl PublicKeyData for Registrar {
    fn der_bytes(&self) -> &[u8] {
        self.1.as_bytes()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ED25519
    }
}

impl rcgen::SigningKey for Registrar {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        Ok(self.0.sign(message).0.to_vec())
    }
}

fn named(name: &str, names: &[&str]) -> CertificateParams {
    let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
    let mut params = CertificateParams::new(names).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

/// Writes a certificate for `name` that expires in `days`, and its key. The registrar's key
/// endorses the CA.
pub fn certify(park: &Park, name: &str, days: i64) {
    certify_by(park, park.registrar.clone(), name, days);
}

/// The same with a new CA that `key` endorses.
pub fn certify_by(park: &Park, key: SigningKey, name: &str, days: i64) {
    let public = key.public();
    let registrar = Issuer::new(named(&public.to_string(), &[]), Registrar(key, public));
    let mut authority = named("authority", &[]);
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    let key = KeyPair::generate().unwrap();
    let vouched = authority.signed_by(&key, &registrar).unwrap();
    fs::write(
        park.path("authority.crt"),
        authority.self_signed(&key).unwrap().pem(),
    )
    .unwrap();
    let issuer = Issuer::new(authority, key);
    let key = KeyPair::generate().unwrap();
    let mut own = named("node", &[name]);
    own.not_after = OffsetDateTime::now_utc() + Duration::days(days);
    let own = own.signed_by(&key, &issuer).unwrap();
    fs::write(park.path("api.crt"), own.pem() + &vouched.pem()).unwrap();
    let _ = fs::remove_file(park.path("api.pem"));
    keyfile::write_der(&park.path("api.pem"), key.serialized_der(), None).unwrap();
}

/// Lets the first node of a park speak TLS, once it has a certificate.
pub fn with_tls(mut park: Park) -> Park {
    park.configs[0].tls = Some(RawTls {
        certificate: "api.crt".into(),
        key: "api.pem".into(),
        optional: false,
    });
    park.write_config(&park.configs[0]);
    park
}

fn client(url: String, trust: Trust) -> Client {
    Client::new(&[url]).unwrap().with_trust(trust)
}

/// Asserts that the client rejects the node with a TLS error that mentions `name`.
#[track_caller]
fn refused(client: &Client, name: &str) {
    match client.status() {
        Err(error @ ClientError::Tls { .. }) => {
            let text = error.to_string();
            assert!(text.contains(name) && text.contains("; "), "{text}");
            wording::check(&text);
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn tls_connection_succeeds_for_clients_that_trust_the_parks_genesis_or_ca() {
    let park = with_tls(Park::new(1));
    assert!(park.start(1).terminate().success());
    let log = park.path("node-1/stderr.log");
    let said = fs::read_to_string(&log).unwrap();
    assert!(
        said.contains("api.crt") && said.contains("wattle node certificate"),
        "{said}"
    );
    fs::remove_file(log).unwrap();

    certify(&park, "127.0.0.1", 30);
    let node = park.start(1);
    let of_park = Trust::of_park(&park.genesis);
    let status = client(node.url(), of_park.clone()).status().unwrap();
    assert_eq!(status.park, park.id());
    assert!(status.certificate_ends_ms.is_some());
    let only = Trust::only(&park.path("authority.crt")).unwrap();
    client(node.url(), only).status().unwrap();
    // A client without prior trust learns the park from the node's certificate.
    let met = Client::new(&[node.url()]).unwrap().discover().unwrap();
    assert_eq!(met.park(), park.id());

    let other = Park::new(1);
    let registrar = SigningKey::from_seed(&[201; 32]);
    let mut founded = other.genesis.body().clone();
    founded.registrar = registrar.public();
    let stranger = Genesis::sign(&founded, &[], None, &registrar).unwrap();
    refused(&client(node.url(), Trust::of_park(&stranger)), "");
    certify(&other, "127.0.0.1", 30);
    let only = Trust::only(&other.path("authority.crt")).unwrap();
    refused(&client(node.url(), only), "");
    refused(&client(node.url(), Trust::default()), "--ca");
    let url = format!("http://{}", node.http_addr());
    refused(&client(url, of_park.clone()), "https://");
    let plain = other.start(1);
    let url = format!("https://{}", plain.http_addr());
    refused(&client(url, of_park), "http://");
    let said = fs::read_to_string(other.path("node-1/stderr.log")).unwrap();
    let warnings = wording::lines_with(&said, "WARN wattle_node::daemon TLS");
    assert_eq!(warnings.len(), 1, "{said}");
    wording::check(warnings[0]);
    let said = wait_for("the fault to be logged", || {
        let said = fs::read_to_string(park.path("node-1/stderr.log")).unwrap();
        said.contains("WARN").then_some(said)
    });
    let warnings: Vec<&str> = said.lines().filter(|line| line.contains("WARN")).collect();
    assert_eq!(warnings.len(), 1, "{said}");
    wording::check_with(warnings[0], "code=certificate_expiring node=1");
}

#[test]
fn expired_or_wrong_host_tls_certificate_is_rejected() {
    let park = with_tls(Park::new(1));
    for (name, days, reason) in [
        ("127.0.0.1", -1, ""),
        ("node-1.example", 30, "node-1.example"),
    ] {
        certify(&park, name, days);
        let node = park.start(1);
        let trust = Trust::of_park(&park.genesis);
        refused(&client(node.url(), trust), reason);
        assert!(node.terminate().success());
    }
}

#[test]
fn a_node_that_has_served_tls_serves_http_only_by_explicit_setting() {
    let mut park = with_tls(Park::new(1));
    certify(&park, "127.0.0.1", 30);
    park.start(1).kill();
    fs::remove_file(park.path("api.crt")).unwrap();
    for tls in [park.configs[0].tls.clone(), None] {
        park.configs[0].tls = tls;
        park.write_config(&park.configs[0]);
        let (code, stderr) = park.start_failing(1);
        assert!(code == Some(3) && stderr.contains("allow_http"), "{stderr}");
    }
    park.configs[0].allow_http = true;
    park.write_config(&park.configs[0]);
    assert_eq!(park.start(1).status().certificate_ends_ms, None);
}
