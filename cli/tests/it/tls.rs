//! Node certificates, checked with OpenSSL.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use super::parks::Park;
use super::program::{command, command_output};

fn run(park: &Park, directory: &str, line: &str) -> Value {
    let mut command = command(&park.path(directory));
    command
        .current_dir(park.path(""))
        .arg("--json")
        .args(line.split(' '));
    command_output(command.output().unwrap()).succeeded().json()
}

fn openssl(park: &Park, line: &str) -> bool {
    let mut command = Command::new("openssl");
    command.current_dir(park.path("park")).args(line.split(' '));
    command.output().unwrap().status.success()
}

#[test]
fn previously_imported_ca_does_not_validate_certificates_for_new_names() {
    let park = Park::founded();
    fs::copy(
        park.path("park/authority.crt"),
        park.path("park/imported.crt"),
    )
    .unwrap();
    let verifies = |ca| {
        openssl(
            &park,
            &format!("verify -purpose sslserver -CAfile {ca} node-1.crt"),
        )
    };
    assert!(verifies("imported.crt"));
    for name in ["bank.example", "192.0.2.7", "10.0.0.7", "2001:db8::7"] {
        run(&park, "node", &format!("node request --api-name {name}"));
        run(&park, "park", "node certificate node/node-1.csr");
        assert!(
            verifies("authority.crt") && !verifies("imported.crt"),
            "{name}"
        );
    }
    run(&park, "park", "node certificate --new-ca node/node.json");
    assert!(verifies("authority.crt") && !verifies("authority.crt.old"));
}

#[test]
fn renewal_keeps_the_current_names() {
    let park = Park::founded();
    let issue = |file| run(&park, "park", &format!("node certificate {file}"))[0]["names"].clone();
    run(&park, "node", "node request --api-name a.example");
    let names = json!(["localhost", "127.0.0.1", "::1", "a.example"]);
    assert_eq!(issue("node/node-1.csr"), names);
    fs::remove_file(park.path("park/node-1.crt")).unwrap();
    assert_eq!(issue("node/node.json"), names);
    fs::rename(park.path("park/node-1.crt"), park.path("node/node-1.crt")).unwrap();
    run(&park, "node", "node request");
    assert_eq!(issue("node/node-1.csr"), names);
    run(&park, "node", "node request --reset-names");
    assert_eq!(
        issue("node/node-1.csr"),
        json!(["localhost", "127.0.0.1", "::1"])
    );
}

#[test]
fn a_certificate_for_one_day_lasts_one_day() {
    let park = Park::founded();
    run(&park, "park", "node certificate --days 1 node/node.json");
    assert!(openssl(&park, "x509 -in node-1.crt -checkend 82800"));
    assert!(!openssl(&park, "x509 -in node-1.crt -checkend 90000"));
}
