//! A regulator's working directory, with a file server for mirrors.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, LazyLock, Mutex};
use std::{fs, thread};

use serde_json::Value;
use wattle_formats::entry::Entry;
use wattle_region::manifest::Manifest;
use wattle_region::store::Store;

use crate::it::day::Day;
use crate::it::program::{CommandOutput, command, command_output};

pub(super) static DAY: LazyLock<Day> = LazyLock::new(Day::recorded);
pub(super) const SYNC: &str = "region sync --json --now 2026-07-02T08:00+08:00";

/// The first seal at or after this size.
pub(super) fn seal(day: &Day, size: usize) -> usize {
    (size..)
        .find(|size| matches!(Entry::decode(&day.leaves[size - 1]), Ok(Entry::Seal { .. })))
        .unwrap()
}

pub(super) struct Monitor {
    home: tempfile::TempDir,
    url: String,
    pub(super) requests: Arc<Mutex<Vec<String>>>,
    /// Paths that are each answered once with a status instead of the file.
    pub(super) refusals: Arc<Mutex<Vec<(String, u16)>>>,
}

impl Monitor {
    /// Monitors park `a`. In `sources`, `@` stands for the file server.
    pub(super) fn new(day: &Day, sources: &str) -> Monitor {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let monitor = Monitor {
            home: tempfile::tempdir().unwrap(),
            url: format!("http://{}/", listener.local_addr().unwrap()),
            requests: Arc::default(),
            refusals: Arc::default(),
        };
        let root = monitor.path("");
        let requests = Arc::clone(&monitor.requests);
        let refusals = Arc::clone(&monitor.refusals);
        thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: String = lines.take_while(|line| !line.is_empty()).collect();
                let path = head
                    .split(' ')
                    .nth(1)
                    .unwrap_or_default()
                    .trim_start_matches('/');
                requests.lock().unwrap().push(path.to_owned());
                let mut refusals = refusals.lock().unwrap();
                let (status, body) = match refusals.iter().position(|(it, _)| it == path) {
                    Some(at) => (refusals.remove(at).1, Vec::new()),
                    None => fs::read(root.join(path)).map_or((404, Vec::new()), |it| (200, it)),
                };
                let head = format!(
                    "HTTP/1.0 {status} -\r\nconnection: close\r\ncontent-length: {}\r\n\r\n",
                    body.len()
                );
                let _ = stream.write_all(&[head.into_bytes(), body].concat());
            }
        });
        fs::write(monitor.path("policy"), day.genesis.policy().to_string()).unwrap();
        monitor.roster(&[("a", sources)]);
        monitor
    }

    pub(super) fn roster(&self, parks: &[(&str, &str)]) {
        let entry = |(id, sources): &(&str, &str)| {
            format!("[[park]]\nid = '{id}'\ndistrict = 'd'\npolicy = 'policy'\n{sources}\n")
        };
        let text: String = parks.iter().map(entry).collect();
        fs::write(self.path("roster"), text.replace('@', &self.url)).unwrap();
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    pub(super) fn export(&self, name: &str, day: &Day, size: usize) {
        let _ = fs::remove_dir_all(self.path(name));
        day.write(&day.leaves[..size], &self.path(name));
    }

    pub(super) fn edit(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = fs::read(self.path(name)).unwrap();
        change(&mut bytes);
        fs::write(self.path(name), bytes).unwrap();
    }

    pub(super) fn command(&self, line: &str) -> Command {
        let mut command = command(&self.path("data"));
        command
            .current_dir(self.path(""))
            .envs([("WATTLE_ROSTER", "roster"), ("WATTLE_STORE", "store")])
            .args(line.split_whitespace());
        command
    }

    pub(super) fn run(&self, line: &str) -> CommandOutput {
        command_output(self.command(line).output().unwrap())
    }

    /// Syncs, checks the exit code and `STATUS CONDITION`, and returns the first park's result.
    #[track_caller]
    pub(super) fn sync(&self, flags: &str, code: i32, expected: &str) -> Value {
        let line = if flags.contains("--now") {
            "region sync --json"
        } else {
            SYNC
        };
        let ended = self.run(&format!("{line} {flags}"));
        assert_eq!(ended.code, code, "{ended:?}");
        let park = ended.json()["parks"][0].clone();
        let found = [&park["status"], &park["conditions"][0]["code"]]
            .map(|it| it.as_str().unwrap_or_default());
        assert_eq!(found.join(" ").trim(), expected, "{park:#}");
        park
    }

    pub(super) fn manifest(&self, id: &str) -> Manifest {
        Manifest::load(
            &Store::open(self.path("store").to_str().unwrap()).unwrap(),
            id,
        )
        .unwrap()
        .unwrap()
    }

    /// The hashes of the state and of every result.
    pub(super) fn totals(&self, id: &str) -> Vec<String> {
        let manifest = self.manifest(id);
        assert!(!manifest.parts.is_empty());
        manifest
            .parts
            .values()
            .chain(&manifest.state)
            .map(|it| it.sha256.to_string())
            .collect()
    }

    /// Checks that the archives of park `a` form a valid export.
    pub(super) fn reverify(&self) {
        let _ = fs::remove_dir_all(self.path("out"));
        self.run("region extract --park a --out out").succeeded();
        self.run("verify out/export --policy policy").succeeded();
        assert_eq!(
            fs::read_to_string(self.path("out/export/checkpoint")).ok(),
            self.manifest("a").head
        );
    }
}
