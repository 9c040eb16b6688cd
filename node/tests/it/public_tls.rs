//! A certificate from a second CA, next to the park's own.

use std::fs;
use std::net::TcpStream;
use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use time::{Duration, OffsetDateTime};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore};
use wattle_client::{Client, Trust, keyfile};
use wattle_node::tls::RawPublicTls;

use crate::park::{Node, Park};
use crate::tls::{certify, with_tls};

/// A park whose public certificate is for `localhost`.
fn park(own_name: &str, days: i64) -> Park {
    let mut park = with_tls(Park::new(1));
    certify(&park, own_name, 800);
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca.distinguished_name.push(DnType::CommonName, "public CA");
    let ca = CertifiedIssuer::self_signed(ca, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let mut leaf = CertificateParams::new(["localhost".to_owned()]).unwrap();
    leaf.not_after = OffsetDateTime::now_utc() + Duration::days(days);
    fs::write(park.path("public-ca.crt"), ca.pem()).unwrap();
    fs::write(
        park.path("public.crt"),
        leaf.signed_by(&key, &ca).unwrap().pem(),
    )
    .unwrap();
    keyfile::write_der(&park.path("public.key"), key.serialized_der(), None).unwrap();
    park.configs[0].public_url = Some("https://LocalHost:8080/".to_owned());
    park.configs[0].public_tls = Some(RawPublicTls {
        certificate: "public.crt".into(),
        key: "public.key".into(),
    });
    park.write_config(&park.configs[0]);
    park
}

fn browser_accepts(park: &Park, node: &Node) -> bool {
    let mut roots = RootCertStore::empty();
    roots
        .add(CertificateDer::from_pem_file(park.path("public-ca.crt")).unwrap())
        .unwrap();
    #[expect(deprecated, reason = "decision 0031 keeps ring")]
    let provider = Arc::new(ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider);
    let config = config.with_safe_default_protocol_versions().unwrap();
    let mut config = config.with_root_certificates(roots).with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let mut tls = ClientConnection::new(Arc::new(config), "localhost".try_into().unwrap()).unwrap();
    tls.complete_io(&mut TcpStream::connect(node.http_addr()).unwrap())
        .is_ok()
}

#[test]
fn browsers_get_the_public_certificate_and_pinned_clients_the_park_certificate() {
    for own_name in ["127.0.0.1", "localhost"] {
        let park = park(own_name, 60);
        let node = park.start(1);
        assert!(browser_accepts(&park, &node));
        let url = format!("https://{own_name}:{}", node.http_addr().port());
        let pinned = Trust::only(&park.path("authority.crt")).unwrap();
        Client::new(&[url])
            .unwrap()
            .with_trust(pinned)
            .status()
            .unwrap();
    }
}

#[test]
fn an_expired_public_certificate_warns_but_leaves_the_node_ready() {
    let park = park("127.0.0.1", -1);
    let node = park.start(1);
    assert!(!browser_accepts(&park, &node));
    let agent = ureq::Agent::config_builder()
        .proxy(None)
        .tls_config(Trust::of_park(&park.genesis).config(""));
    let agent = agent.build().new_agent();
    let url = node.url() + "/readyz?verbose";
    let mut ready = crate::park::wait_for("readiness", || agent.get(&url).call().ok());
    assert!(
        ready
            .body_mut()
            .read_to_string()
            .unwrap()
            .contains("[!] tls")
    );
}

#[test]
fn a_public_url_that_would_not_work_is_rejected() {
    let mut park = park("127.0.0.1", 60);
    let urls = [
        "https://other.test",
        "https://127.0.0.1",
        "http://localhost",
        "https://localhost/a",
        "localhost",
    ];
    for url in urls.map(Some).into_iter().chain([None]) {
        park.configs[0].public_url = url.map(str::to_owned);
        park.write_config(&park.configs[0]);
        let (code, stderr) = park.start_failing(1);
        assert!(
            code == Some(3) && stderr.contains("public_url"),
            "{url:?}: {stderr}"
        );
    }
}
