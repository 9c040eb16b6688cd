//! Through the operator's commands, a second node joins a running park, the first one leaves, and a
//! third one joins.

use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::time::Instant;

use serde_json::Value;
use wattle_client::keyfile;
use wattle_testnet::keyring::Signer;

use crate::closed_port;
use crate::patience::PATIENCE;
use crate::small_park::{NODE, SmallPark};
use crate::wording;

struct MembershipFixture {
    park: SmallPark,
    processes: Vec<Child>,
}

impl Drop for MembershipFixture {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

impl MembershipFixture {
    fn path(&self, name: &str) -> PathBuf {
        self.park.folder.path().join(name)
    }

    /// Runs a `wattle` command with a data directory, against one node.
    fn run(&self, data: &str, url: &str, line: &str) -> Output {
        Command::new(&self.park.wattle)
            .args(["--url", url, "--no-input", "--data-dir", data])
            .args(line.split_whitespace())
            .current_dir(self.park.folder.path())
            .env_remove("WATTLE_URL")
            .output()
            .unwrap()
    }

    #[track_caller]
    fn done(&self, data: &str, url: &str, line: &str) -> (String, String) {
        let output = self.run(data, url, line);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let told = text(&output.stdout);
        let noted = text(&output.stderr);
        assert!(output.status.success(), "{line}: {told}{noted}");
        (told, noted)
    }

    /// Verifies the first tenant's view of an export.
    fn verify_view(&self, export: &str, policy: &str) -> Output {
        // Both commands work offline.
        let url = "http://127.0.0.1:1";
        let view = format!("{export}-view");
        if !self.path(&view).exists() {
            let make = format!("log view {export} --trust --participant #1 --out {view}");
            self.done("office", url, &make);
        }
        self.run("office", url, &format!("verify {view} --view {policy}"))
    }

    /// Configures a new node with the clock and peer address of the node that it will join.
    fn configure(&self, id: u64, data: &str, other: u64, config: PathBuf) {
        let first = fs::read_to_string(config).unwrap();
        let value = |key: &str| first.lines().find_map(|line| line.strip_prefix(key));
        let address = value("p2p_listen = ").unwrap().trim_matches('"');
        let clock = first.split("[clock]").nth(1).unwrap().split("\n[").next();
        let port = wattle_node::ports::free_port().unwrap();
        let line = format!(
            "node init --join --id {id} --building 2 --api-listen 127.0.0.1:0 --p2p-listen \
             127.0.0.1:{port} --peer {other}={address}"
        );
        let (_, noted) = self.done(data, &closed_port::url(), &line);
        assert!(noted.contains("wattle node register"), "{noted}");
        for file in ["genesis", "network.key"] {
            fs::copy(
                self.park.park.folder().join(file),
                self.path(data).join(file),
            )
            .unwrap();
        }
        let config = self.path(data).join("node.toml");
        let text = fs::read_to_string(&config).unwrap();
        fs::write(config, format!("{text}\n[clock]{}", clock.unwrap())).unwrap();
    }

    /// Registers a node through the node at `url` and starts it. Returns its address.
    fn register(&mut self, id: u64, data: &str, url: &str) -> String {
        let register = format!("node register {data}/node.json --out {data}/registration");
        let (_, noted) = self.done("office", url, &register);
        let next = format!("wattle node promote {id}");
        assert!(noted.contains(&next), "{noted}");
        let again = self.run("office", url, &register);
        assert!(String::from_utf8_lossy(&again.stderr).contains("--out"));
        let certificate = format!("node-{id}.crt");
        fs::copy(
            self.path("office").join(&certificate),
            self.path(data).join(certificate),
        )
        .unwrap();
        self.start(data)
    }

    fn start(&mut self, data: &str) -> String {
        let log = fs::File::create(self.path(data).with_extension("log")).unwrap();
        let child = Command::new(NODE)
            .args(["node", "run", "--config"])
            .arg(self.path(data).join("node.toml"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .unwrap();
        self.processes.push(child);
        let ready = self.path(data).join("ready.json");
        let address = wait_for("a node to listen", || {
            let ready: Value = serde_json::from_slice(&fs::read(&ready).ok()?).ok()?;
            Some(ready["api_addr"].as_str()?.to_owned())
        });
        format!("https://{address}")
    }

    fn status(&self, url: &str) -> Value {
        let output = self.run("office", url, "node status --json");
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }

    /// Waits until a new node reports itself as a learner.
    fn learns(&self, id: u64, url: &str) {
        wait_for("a node to learn", || {
            let status = &self.status(url)[0]["status"];
            (status["learners"] == serde_json::json!([id])).then_some(())
        });
    }

    /// Waits until a node reports these voters, and a seal by all of them.
    fn sealed_by(&self, url: &str, voters: &[u64]) {
        let voters = serde_json::json!(voters);
        wait_for("a seal by the voters", || {
            let park = &self.park.park;
            park.advance_to(park.now().plus_millis(60_000)).unwrap();
            let status = &self.status(url)[0]["status"];
            let is_there = status["voters"] == voters && status["sealed"]["cosigners"] == voters;
            is_there.then_some(())
        });
    }
}

#[track_caller]
fn wait_for<T>(what: &str, mut ask: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(answer) = ask() {
            return answer;
        }
        assert!(start.elapsed() < PATIENCE, "waited in vain for {what}");
    }
}

fn started() -> MembershipFixture {
    let park = SmallPark::started(21);
    fs::create_dir_all(park.folder.path().join("office")).unwrap();
    for (name, signer) in [
        ("office/registrar.pem", Signer::Registrar),
        ("office/regulator.pem", Signer::Regulator),
    ] {
        let path = park.folder.path().join(name);
        keyfile::write(&path, &park.keyring.seed(&signer), None).unwrap();
    }
    MembershipFixture {
        park,
        processes: Vec::new(),
    }
}

#[test]
fn second_node_joins_and_the_founding_node_is_removed() {
    let mut second = started();
    let first_url = second.park.park.nodes()[0].url().to_owned();
    let first = second.park.park.folder().join("node-1.toml");
    second.configure(2, "second", 1, first);
    let url = second.register(2, "second", &first_url);
    second.learns(2, &url);

    let (_, noted) = second.done("office", &first_url, "node promote 2");
    // The promotion may or may not have completed when the command reports.
    let (standing, advice) = noted.trim_end().rsplit_once('\n').unwrap();
    let standing = standing.split_whitespace().collect::<Vec<_>>().join(" ");
    let is_pending = standing.contains("learners 2") && standing.contains("node 2 will be a voter");
    assert!(is_pending || standing.contains("voters 1, 2"), "{noted}");
    wording::check_with(advice, "2");
    second.sealed_by(&url, &[1, 2]);
    let twice = second.run("office", &first_url, "node promote 2");
    assert_eq!(twice.status.code(), Some(4));
    let (told, _) = second.done("office", &first_url, "node status");
    let voters = told.lines().rfind(|line| line.contains("1, 2"));
    wording::check_with(voters.unwrap(), "1 2");

    // While the founder votes, its policy still proves a tenant's view.
    let policy = second.park.park.folder().join("policy");
    let founders = format!("--policy {}", policy.display());
    second.done("office", &url, "export --out earlier");
    assert_eq!(
        second.verify_view("earlier", &founders).status.code(),
        Some(0)
    );

    second.done("office", &first_url, "node remove 1");
    second.sealed_by(&url, &[2]);
    second.park.park.nodes()[0].kill().unwrap();

    // The pinned policy trusts only node 1, but the next policy can be derived from it.
    second.done("office", &url, "export --out export");
    let verify = format!("verify export --verbose --policy {}", policy.display());
    let refused = second.run("office", &url, &verify);
    let told = String::from_utf8_lossy(&refused.stdout).into_owned();
    assert_eq!(refused.status.code(), Some(5), "{told}");
    assert!(
        wording::unwrapped(&told).contains("quorum not checked"),
        "{told}"
    );
    // After the verdict, the checks and the checkpoint, the voters are compared with the policy.
    wording::check_with(told.split("\n\n").nth(4).unwrap(), "1 2");
    let next = format!("log next-policy export --policy {}", policy.display());
    let (told, _) = second.done("office", &url, &next);
    fs::write(second.path("next"), told).unwrap();
    second.done(
        "office",
        &url,
        "verify export --policy next --earlier earlier",
    );

    // A view is then neither proved nor called forged, until its reader has that policy too.
    let undecided = second.verify_view("export", &founders);
    assert_eq!(undecided.status.code(), Some(5));
    assert!(undecided.stdout.starts_with(b"Ledger intact: cannot tell"));
    assert_eq!(
        second.verify_view("export", "--policy next").status.code(),
        Some(0)
    );

    // A receipt from node 1 can still be proved through its successor.
    let (listed, _) = second.done("office", &url, "receipt list --json");
    let promises: Value = serde_json::from_str(&listed).unwrap();
    let promise = promises[0]["file"].as_str().unwrap();
    let prove = format!("receipt prove {promise} --out proof");
    second.done("office", &url, &prove);
    second.done("office", &url, "receipt verify proof --policy next");

    // No genesis node is left, so the third node knows the second only by its address.
    let config = second.path("second/node.toml");
    second.configure(3, "third", 2, config);
    let third_url = second.register(3, "third", &url);
    second.learns(3, &third_url);

    // It has no checkpoint that node 1 signed, yet its export leads to the same policy. Only the
    // pinned checkpoint may be a later one.
    second.sealed_by(&third_url, &[2]);
    second.done("office", &third_url, "export --out late");
    let (late, _) = second.done("office", &third_url, &next.replacen("export", "late", 1));
    let earlier = fs::read_to_string(second.path("next")).unwrap();
    let [late, earlier] = [&late, &earlier].map(|policy| policy.split_once("# verified ").unwrap());
    assert_eq!(late.0, earlier.0);
}
