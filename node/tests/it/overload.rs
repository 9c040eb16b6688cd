//! Clients that ask for more than they read, and compressed responses.

use crate::market::{BUYER, SELLER, register, tenant};
use crate::park::{FIRST, Node, PATIENCE, Park, wait_for};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;
use wattle_client::ClientError;
use wattle_formats::keys::SigningKey;

/// Three weeks, whose statement is larger than the buffers of a connection.
const INTERVALS: u64 = 21 * 96;

fn settled_park() -> (Park, Node) {
    let park = Park::stepped(FIRST);
    let node = park.start(1);
    register(&park, &node.client(), FIRST);
    park.advance_to(FIRST.plus(INTERVALS + 5).start());
    wait_for("settlement", || {
        (node.status().next_settlement >= FIRST.plus(INTERVALS)).then_some(())
    });
    (park, node)
}

/// Sends a signed request, and reads only the head of its response.
fn head(
    park: &Park,
    node: &Node,
    key: &SigningKey,
    target: &str,
    more: &str,
) -> (String, BufReader<TcpStream>) {
    let time = node.status().park_time_ms;
    let signed = park.credentials(key).sign("GET", target, time).headers();
    let signed = signed
        .map(|(name, value)| format!("{name}: {value}\r\n"))
        .concat();
    let mut stream = TcpStream::connect(node.http_addr()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let request =
        format!("GET {target} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{signed}{more}\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut reader = BufReader::new(stream);
    let mut head = String::new();
    while reader.read_line(&mut head).unwrap() > 2 {}
    (head, reader)
}

fn statement() -> String {
    let last = FIRST.plus(INTERVALS - 1);
    format!(
        "/v1/statement?participant={BUYER}&from={}&to={}",
        FIRST.0, last.0
    )
}

#[test]
fn unread_responses_throttle_only_the_requesting_key() {
    let (park, node) = settled_park();
    let ask = || head(&park, &node, &tenant(BUYER), &statement(), "");
    let unread: Vec<_> = (0..4).map(|_| ask()).collect();
    assert!(
        unread
            .iter()
            .all(|(head, _)| head.starts_with("HTTP/1.1 200"))
    );
    let (refusal, _) = ask();
    assert!(refusal.starts_with("HTTP/1.1 429"), "{refusal}");
    assert!(refusal.contains("retry-after: 2\r\n"), "{refusal}");

    let client = |id| {
        node.client()
            .with_credentials(park.credentials(&tenant(id)))
    };
    let lines = client(SELLER).statement(SELLER, FIRST, FIRST.plus(INTERVALS - 1));
    assert_eq!(lines.unwrap().lines.len() as u64, INTERVALS);
    let refused = client(BUYER)
        .with_retries(std::time::Duration::ZERO)
        .balance(BUYER);
    assert!(
        matches!(refused, Err(ClientError::Busy { .. })),
        "{refused:?}"
    );
    drop(unread);
    client(BUYER).with_retries(PATIENCE).balance(BUYER).unwrap();
}

#[test]
fn entries_and_statements_are_compressed_only_on_request() {
    let (park, node) = settled_park();
    for target in ["/tile/entries/003", &statement()] {
        let body = |more| {
            let (head, mut reader) = head(&park, &node, &park.regulator, target, more);
            let mut body = Vec::new();
            reader.read_to_end(&mut body).unwrap();
            assert!(head.starts_with("HTTP/1.1 200"), "{head}");
            (head.contains("content-encoding: gzip"), body)
        };
        let (is_encoded, plain) = body("");
        let (is_gzip, packed) = body("accept-encoding: br, gzip\r\n");
        assert!(
            !is_encoded && is_gzip && 3 * packed.len() < plain.len(),
            "{target}"
        );
        std::fs::write(park.path("body.gz"), packed).unwrap();
        let mut gzip = Command::new("gzip");
        let unpacked = gzip
            .arg("-dc")
            .arg(park.path("body.gz"))
            .output()
            .unwrap()
            .stdout;
        // A statement ends with the ledger's position, which may have moved on.
        let compared = plain.len() - if target.starts_with("/tile") { 0 } else { 200 };
        assert!(unpacked[..compared] == plain[..compared], "{target}");
    }
}
