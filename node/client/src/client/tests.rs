use super::*;
use crate::api::Problem;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use wattle_formats::rejection::Rejection;

/// Starts a server that sends a fixed response to each request and closes the connection.
fn mock_server(answer: &str) -> String {
    let answer = answer.to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let mut request = [0; 4096];
            let _ = stream.read(&mut request).unwrap();
            let length = answer.split_once("\n\n").unwrap().1.len();
            let head = format!("\ncontent-length: {length}\nconnection: close\n\n");
            let answer = answer.replacen("\n\n", &head, 1);
            stream.write_all(answer.as_bytes()).unwrap();
        }
    });
    url
}

fn problem(status: u16, refusal: Option<Rejection>) -> String {
    let problem = Problem {
        code: refusal.map(Rejection::code),
        ..Problem::new(status, "name", "detail")
    };
    let text = serde_json::to_string(&problem).unwrap();
    format!("HTTP/1.1 {status} Status\n\n{text}")
}

#[test]
fn a_request_that_fails_at_one_node_goes_to_the_next() {
    let good = &format!("HTTP/1.1 200 OK\n\nnote\n\n— log {}\n", "A".repeat(92));
    for (bad, is_final) in [
        ("HTTP/1.1 502 Bad Gateway\n\n<html>", false),
        ("HTTP/1.1 503 Unavailable\n\n", false),
        ("HTTP/1.1 404 Not Found\n\n", false),
        (&problem(500, None), false),
        (&problem(404, None), false),
        // A node that has not seen the key's last events yet.
        (&problem(409, Some(Rejection::WrongSequence)), false),
        (&problem(409, Some(Rejection::SequenceUsed)), true),
        (&problem(400, None), true),
        ("HTTP/1.1 400 Bad Request\n\n", false),
    ] {
        let client = Client::new(&[mock_server(bad), mock_server(good)]).unwrap();
        let checkpoint = client.checkpoint();
        assert_eq!(checkpoint.is_err(), is_final, "{bad}: {checkpoint:?}");
    }
}

#[test]
fn old_checkpoint_missing_on_all_nodes_fails_without_retries() {
    let without = || mock_server(&problem(404, None));
    let client = Client::new(&[without(), without()]).unwrap();
    // Far longer than any test runs.
    let client = client.with_retries(Duration::from_secs(3_600));
    assert!(client.checkpoint_of(7).unwrap_err().is_not_found());
}

#[test]
fn base_url_must_be_a_valid_http_or_https_url() {
    for url in ["http://127.0.0.1:8080", "https://node-1.example"] {
        assert_eq!(base_url(&format!("{url}/")).unwrap(), url);
    }
    for url in [
        "",
        "127.0.0.1:80",
        "https://",
        "http://",
        "ftp://a",
        "http://a?b",
        "http:// ",
    ] {
        assert!(
            matches!(base_url(url), Err(ClientError::BadUrl { .. })),
            "{url:?}"
        );
    }
    assert!(Client::new(&[]).is_err());
}

/// A node whose key list reflects `committed` entries.
fn node(committed: u64, stale_ms: Option<u64>) -> String {
    let header = stale_ms.map_or_else(String::new, |age| format!("\nwattle-stale-ms: {age}"));
    let body = serde_json::json!({ "keys": [], "log": { "committed": committed, "sealed": 0 } });
    mock_server(&format!("HTTP/1.1 200 OK{header}\n\n{body}"))
}

#[test]
fn response_from_a_non_wattle_server_fails_over_to_the_next_node() {
    let tile = |kind| TilePath::new(kind, 0, 1).unwrap();
    for foreign in [
        "HTTP/1.1 200 OK\n\n",
        "HTTP/1.1 200 OK\n\n{}",
        "HTTP/1.1 200 OK\n\n<html>down for scheduled maintenance</html>",
        "HTTP/1.1 302 Found\nlocation: /login\n\n",
        "HTTP/1.1 401 Unauthorized\n\n",
        "HTTP/1.1 403 Forbidden\n\nx",
        &problem(403, None).replace("urn:wattle", "urn:other"),
    ] {
        let urls = [mock_server(foreign), node(7, None)];
        let client = Client::new(&urls).unwrap();
        assert_eq!(client.keys().unwrap().log.committed, 7, "{foreign}");
        assert_eq!(client.url(), urls[1]);

        // Every kind of request skips the foreign server, and the real node's error is the one
        // reported.
        let client =
            Client::new(&[mock_server(foreign), mock_server(&problem(503, None))]).unwrap();
        for error in [
            client.status().err(),
            client.genesis().err(),
            client.checkpoint().err(),
            client.evidence(&Hash::ZERO).err(),
            client.tile(&tile(TileKind::Entries)).err(),
            client.tile(&"tile/0/000.p/1".parse().unwrap()).err(),
            client.session().err(),
            client.report_meter_fault(MeterId(1), "").err(),
        ] {
            assert!(
                matches!(error, Some(ClientError::NoQuorum { .. })),
                "{foreign}: {error:?}"
            );
        }
    }
}

#[test]
fn a_stale_response_is_used_only_when_no_node_is_current() {
    let read = |urls: &[String]| {
        let client = Client::new(urls).unwrap();
        (
            client.keys().ok().map(|keys| keys.log.committed),
            client.stale_ms(),
        )
    };
    assert_eq!(read(&[node(1, Some(0)), node(2, None)]), (Some(2), None));
    let stale = [node(1, Some(90)), node(3, Some(10)), node(2, Some(50))];
    assert_eq!(read(&stale), (Some(3), Some(10)));
    // A current node's response wins, whether the key has since been revoked or added.
    let rejection = problem(403, None);
    assert_eq!(
        read(&[node(1, Some(9)), mock_server(&rejection)]),
        (None, None)
    );
    let outdated = rejection.replacen('\n', "\nwattle-stale-ms: 9\n", 1);
    assert_eq!(
        read(&[mock_server(&outdated), node(2, None)]),
        (Some(2), None)
    );
}

#[test]
fn lagging_node_cannot_cause_reuse_of_a_recorded_sequence_number() {
    use crate::outbox::OutboxError;
    use crate::{Author, Outbox};
    use wattle_formats::event::Action;
    use wattle_formats::keys::SigningKey;
    use wattle_formats::registration::Role;
    use wattle_market::interval::Timestamp;

    let folder = tempfile::tempdir().unwrap();
    let key = SigningKey::from_seed(&[9; 32]);
    let outbox = Outbox::open(folder.path()).unwrap();
    let signer = (Hash::ZERO, &key);
    let action = || (Action::PlaceImmediate(Vec::new()), Timestamp(0));
    let recorded = Author::new(Hash::ZERO, key.clone(), 7).sign(action().0, Timestamp(0));
    outbox
        .confirm(
            &recorded,
            &EventOutcome::from_codes(recorded.hash(), 1, &[0]),
        )
        .unwrap();

    let status = serde_json::json!({
        "key": key.public(), "role": Role::Treasurer, "next_sequence": 7, "added": 0,
    });
    let behind = Client::new(&[mock_server(&format!("HTTP/1.1 200 OK\n\n{status}"))]).unwrap();
    let event = outbox.sign(&behind, signer, action()).unwrap();
    assert_eq!(event.body().sequence, 8);
    // That node rejects the event as too far ahead, which is no reason to renumber it.
    let error = outbox.renew(&behind, signer, 8).unwrap_err();
    assert!(
        matches!(error, OutboxError::Client(ClientError::NoQuorum { .. })),
        "{error}"
    );
    assert_eq!(outbox.waiting().unwrap(), [event]);
}
