//! Connections through a forward proxy.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use super::program::{command, command_output};

/// A server that reports the request lines and headers it receives, and rejects every request.
fn server() -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let (report, received) = channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map(Result::unwrap) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            for line in lines.take_while(|line| !line.is_empty()) {
                report.send(line).unwrap();
            }
            let _ = stream.write_all(b"HTTP/1.1 403 No\r\ncontent-length: 0\r\n\r\n");
        }
    });
    (address, received)
}

#[test]
fn wattle_proxy_setting_is_used_and_generic_proxy_variables_are_ignored() {
    let folder = tempfile::tempdir().unwrap();
    let (node, at_node) = server();
    let (proxy, at_proxy) = server();
    let run = |scheme: &str, variable: &str, flags: &[&str]| {
        let mut command = command(folder.path());
        command.env(variable, format!("http://user:secret@{proxy}"));
        command.args(["--url", &format!("{scheme}://{node}"), "balance"]);
        let ended = command_output(command.args(flags).output().unwrap());
        assert!(!ended.stderr.contains("secret"), "{ended:?}");
        let proxied: Vec<String> = at_proxy.try_iter().collect();
        (ended.code, at_node.try_iter().count() > 0, proxied)
    };
    for variable in ["http_proxy", "HTTPS_PROXY", "ALL_PROXY"] {
        assert_eq!(run("http", variable, &[]), (1, true, vec![]));
    }
    assert_eq!(
        run("http", "WATTLE_PROXY", &["--proxy="]),
        (1, true, vec![])
    );
    let socks = format!("--proxy=socks5://user:secret@{proxy}");
    assert_eq!(run("http", "WATTLE_PROXY", &[&socks]), (2, false, vec![]));
    for scheme in ["http", "https"] {
        let (code, is_direct, proxied) = run(scheme, "WATTLE_PROXY", &[]);
        assert_eq!((code, is_direct), (6, false));
        assert_eq!(proxied[0], format!("CONNECT {node} HTTP/1.1"));
        assert!(
            proxied
                .iter()
                .any(|line| line.ends_with("Basic dXNlcjpzZWNyZXQ="))
        );
    }
}
