//! Initializes a park by hand, following docs/guides/operator/setup.md, and connects over TLS.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use wattle_client::clock::ClockSettings;
use wattle_market::interval::Timestamp;
use wattle_testnet::park::wait_for;

use crate::patience::PATIENCE;
use crate::small_park::{NODE, passed_checks, wattle};
use crate::wording;

/// A node's machine and the operator's desk.
pub(crate) struct FoundingFixture {
    folder: tempfile::TempDir,
    wattle: PathBuf,
    node: Option<Child>,
}

impl Drop for FoundingFixture {
    fn drop(&mut self) {
        self.stop();
    }
}

impl FoundingFixture {
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn run(&self, data: &str, line: &str) -> Output {
        Command::new(&self.wattle)
            .args(["--no-input", "--data-dir", data])
            .args(line.split_whitespace())
            .current_dir(self.folder.path())
            .env_remove("WATTLE_URL")
            .env_remove("WATTLE_CA")
            .output()
            .unwrap()
    }

    /// A program that runs beside the data directories, and finds `wattle` by its name.
    pub(crate) fn beside(&self, program: &str) -> Command {
        let programs = self.wattle.parent().unwrap().display();
        let mut command = Command::new(program);
        command
            .current_dir(self.folder.path())
            .env(
                "PATH",
                format!("{programs}:{}", std::env::var("PATH").unwrap()),
            )
            .env("SHELL", "/bin/sh")
            .env_remove("WATTLE_URL")
            .env_remove("WATTLE_CA");
        command
    }

    #[track_caller]
    pub(crate) fn done(&self, data: &str, line: &str) -> (String, String) {
        let output = self.run(data, line);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let told = text(&output.stdout);
        let noted = text(&output.stderr);
        assert!(output.status.success(), "{line}: {told}{noted}");
        (told, noted)
    }

    pub(crate) fn copy(&self, files: &[&str]) {
        for file in files {
            fs::copy(self.path("desk").join(file), self.path("node").join(file)).unwrap();
        }
    }

    /// Starts the node and returns its address.
    pub(crate) fn start(&mut self) -> String {
        let ready = self.path("node/ready.json");
        let _ = fs::remove_file(&ready);
        let log = self.path("node.log");
        let child = Command::new(NODE)
            .args(["node", "run", "--config"])
            .arg(self.path("node/node.toml"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(fs::File::create(&log).unwrap())
            .spawn()
            .unwrap();
        self.node = Some(child);
        let start = Instant::now();
        loop {
            let read = fs::read(&ready).ok();
            let read = read.and_then(|bytes| serde_json::from_slice::<Value>(&bytes).ok());
            if let Some(ready) = read {
                return ready["api_addr"].as_str().unwrap().to_owned();
            }
            let said = fs::read_to_string(&log).unwrap();
            assert!(
                start.elapsed() < PATIENCE,
                "the node does not listen: {said}"
            );
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    pub(crate) fn stop(&mut self) {
        if let Some(mut node) = self.node.take() {
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn manually_initialized_park_serves_its_api_over_tls() {
    let mut park = FoundingFixture {
        folder: tempfile::tempdir().unwrap(),
        wattle: wattle(),
        node: None,
    };
    let line = "node init --id 1 --building 1 --api-listen 127.0.0.1:0 --p2p-listen 127.0.0.1:0";
    park.done("node", line);
    assert_eq!(mode(&park.path("node/keys/api.pem")), 0o600);
    fs::write(park.path("pass"), "correct horse\n").unwrap();
    fs::set_permissions(park.path("pass"), fs::Permissions::from_mode(0o600)).unwrap();
    let found = "park init --node node/node.json --passphrase-file pass";
    let (told, noted) = park.done("desk", found);
    assert!(told.contains("localhost, 127.0.0.1, ::1"), "{told}");
    assert!(noted.contains("node-ID.crt"), "{noted}");
    let key = fs::read_to_string(park.path("desk/authority.pem")).unwrap();
    assert!(key.contains("ENCRYPTED") && mode(&park.path("desk/authority.pem")) == 0o600);

    park.copy(&["genesis", "network.key", "node-1.crt"]);
    let address = park.start();
    // The operator has the genesis, a tenant trusts on first use, and a third user has a CA file.
    let genesis = fs::read(park.path("desk/genesis")).unwrap();
    let id = wattle_formats::genesis::Genesis::parse(&genesis)
        .unwrap()
        .park()
        .to_string();
    let status = format!("node status --json --url https://{address}");
    let start = Instant::now();
    while !park.run("desk", &status).status.success() {
        assert!(start.elapsed() < PATIENCE, "the node does not lead");
    }
    for (data, flags) in [
        ("desk", ""),
        ("tenant", ""),
        ("third", "--ca desk/authority.crt"),
    ] {
        let (told, noted) = park.done(data, &format!("{status} {flags}"));
        let told: Value = serde_json::from_str(&told).unwrap();
        assert!(told[0]["status"]["certificate_ends_ms"].is_u64(), "{told}");
        assert_eq!(noted.contains(&id), data == "tenant", "{noted}");
    }
    let plain = park.run("desk", &format!("node status --url http://{address}"));
    let said = String::from_utf8_lossy(&plain.stderr).into_owned();
    assert_eq!(plain.status.code(), Some(6), "{said}");
    assert!(wording::last_line(&said).contains("https://"), "{said}");

    // A second certificate names another address too.
    park.stop();
    park.done("node", "node request --api-name node-1.example");
    let sign = "node certificate node/node-1.csr --passphrase-file pass --days 30";
    let (told, _) = park.done("desk", sign);
    assert!(told.contains("::1, node-1.example"), "{told}");
    park.copy(&["node-1.crt"]);
    let address = park.start();
    let doctor = park.run("tenant", &format!("doctor --url https://{address}"));
    let told = wording::unwrapped_rows(&String::from_utf8_lossy(&doctor.stdout));
    wording::assert_values(&told, "wattle node certificate --all");
    // Fewer than the 30 days remain, rounded down.
    let days = ["1 28", "1 29"].map(|values| wording::lines_with(&told, values));
    wording::check_with(days.concat()[0], "1");
}

pub(crate) fn local(time: &str) -> Timestamp {
    let time: jiff::Timestamp = format!("{time}+08:00").parse().unwrap();
    Timestamp(time.as_millisecond().cast_unsigned())
}

/// The default tariff, the month that it is valid for, and the month that it is applied to.
const STALE: &str = "shanghai-2026-10/10kV 2026-10 2027-02";

/// A park that starts with the last two intervals of a month, and a function that sets its clock.
pub(crate) fn at_month_end() -> (FoundingFixture, impl Fn(&str)) {
    let (park, advance, notes) = starting_at("2027-02-28T23:30", "2027-02-28T23:00");
    wording::check_with(wording::lines_with(&notes, STALE)[0], STALE);
    (park, advance)
}

/// A new park, a function that sets its clock, and the warnings of `park init`.
pub(crate) fn starting_at(
    first: &str,
    now: &str,
) -> (FoundingFixture, impl Fn(&str) + use<>, String) {
    starting_with(&format!("--first-interval {first}"), now)
}

/// The same with any options of `park init`.
pub(crate) fn starting_with(
    options: &str,
    now: &str,
) -> (FoundingFixture, impl Fn(&str) + use<>, String) {
    let park = FoundingFixture {
        folder: tempfile::tempdir().unwrap(),
        wattle: wattle(),
        node: None,
    };
    let line = "node init --id 1 --building 1 --api-listen 127.0.0.1:0 --p2p-listen 127.0.0.1:0";
    park.done("node", line);
    let line = format!("park init --node node/node.json --no-passphrase {options}");
    let (_, notes) = park.done("desk", &line);
    park.copy(&["genesis", "network.key"]);
    let clock = ClockSettings::stepped(&park.path("clock"), local(now), 2).unwrap();
    let advance = move |time: &str| clock.step_file.unwrap().set(local(time)).unwrap();
    let config = fs::read_to_string(park.path("node/node.toml")).unwrap();
    let config = format!("{config}\n[clock]\n{}", toml::to_string(&clock).unwrap());
    fs::write(park.path("node/node.toml"), config).unwrap();
    (park, advance, notes)
}

/// Sunday, 28 February 2027 has a deep valley from 22:00, which only the full table has.
#[test]
fn a_park_set_up_by_the_manual_issues_an_invoice() {
    let (mut park, advance) = at_month_end();
    park.copy(&["node-1.crt"]);
    let url = format!("--url https://{}", park.start());
    let run = |line: &str| park.run("desk", &format!("{line} {url}"));
    let done = |line: &str| park.done("desk", &format!("{line} {url}"));

    done("registrar start --demand 40 --fee 10");
    assert_eq!(run("registrar start --demand 41").status.code(), Some(2));
    let (findings, _) = done("doctor");
    let findings = wording::unwrapped_rows(&findings);
    let months = "2027-02 2026-10";
    wording::check_with(wording::lines_with(&findings, months)[0], months);
    wording::check(&passed_checks(&done("doctor --json").0).join("\n\n"));
    wording::check_with(&done("registrar participant mill").1, "1 mill");
    done("registrar point --participant mill --building 1 --generation 0W --connection 1MW");
    let (key, _) = done("key new --meter 1 --no-passphrase");
    done(&format!(
        "metering install --point 1 --kind load --rated 1MW --register 0Wh --meter-key {key}"
    ));
    advance("2027-03-01T00:01");
    done("metering read --automatic --meter 1 --register 100kWh --at 2027-02-28T23:45");
    done("metering read --automatic --meter 1 --register 150kWh --at 2027-03-01T00:00");

    // A script for version 0.1 sets terms and activates month close itself.
    let terms = "registrar month-close set --demand 99 --fee 0 --vat 13% --residue-owner mill";
    wording::check_with(wording::lines_with(&done(terms).1, "note:")[0], "2027-03");
    done("registrar rules activate month-close");

    advance("2027-03-01T02:00");
    let is_approved = || run("billing approve --yes").status.success();
    wait_for("approval", PATIENCE, || Ok(is_approved().then_some(()))).unwrap();
    advance("2027-03-08T00:01");
    let invoice = wait_for("the invoice", PATIENCE, || {
        let output = run("bill --participant mill --key desk/treasurer.pem");
        anyhow::ensure!(output.status.success(), "{output:?}");
        Ok(Some(String::from_utf8(output.stdout)?))
    });
    let invoice = invoice.unwrap();
    // 150 kWh × 0.173107 + (400 kW × 40 + 10) × 2/2,688 intervals = 25.97 + 11.90 + 0.01.
    assert!(
        invoice.contains("37.88") && invoice.contains("4.36"),
        "{invoice}"
    );
}

/// 1 January 2027 is a Friday, so only the calendar gives its night the deep-valley price.
#[test]
fn holiday_price_applies_whether_the_tariff_is_set_before_or_after_registrar_start() {
    let tariff = "registrar tariff set 1 --published shanghai-2026-10/10kV";
    for lines in [[tariff, "registrar start"], ["registrar start", tariff]] {
        let (mut park, _, _) = starting_at("2027-01-01T01:00", "2027-01-01T00:00");
        park.copy(&["node-1.crt"]);
        let url = format!("--url https://{}", park.start());
        for line in lines {
            park.done("desk", &format!("{line} {url}"));
        }
        let (listed, _) = park.done("desk", &format!("park list tariffs --json {url}"));
        let listed: serde_json::Value = serde_json::from_str(&listed).unwrap();
        let tariffs = listed["tariffs"].as_array().unwrap();
        assert_eq!(tariffs.last().unwrap()["price"], 173_107, "{lines:?}");
    }
}

/// The key figures of a page, by label.
fn figures(page: &str) -> Vec<(&str, &str)> {
    let figures = page.split("<div><b>").skip(1).filter_map(|rest| {
        let (value, rest) = rest.split_once("</b><span>")?;
        Some((rest.split_once('<')?.0, value))
    });
    figures.collect()
}

#[test]
fn pages_commands_and_the_bill_show_the_same_amount_for_each_label() {
    let (mut park, advance) = at_month_end();
    let url = format!("http://{}", park.start());
    let done = |line: &str| park.done("desk", &format!("{line} --url {url}")).0;
    done("registrar start --no-month-close");
    done("registrar participant park-operator --id 0");
    done("registrar month-close set --demand 40 --fee 10 --vat 13% --residue-owner park-operator");
    done("registrar rules activate month-close");
    done("registrar participant mill");
    done(&format!(
        "registrar key add {} --tenant mill",
        done("key new --no-passphrase")
    ));
    done("registrar point --participant mill --building 1 --generation 1MW --connection 1MW");
    let meters = [
        ("load", [100, 150]),
        ("generation", [20, 20]),
        ("charge", [0, 30]),
        ("discharge", [0, 0]),
    ];
    for (id, (kind, _)) in (1..).zip(meters) {
        let key = done(&format!("key new --meter {id} --no-passphrase"));
        done(&format!(
            "metering install --point 1 --kind {kind} --rated 1MW --register 0Wh --meter-key {key}"
        ));
    }
    advance("2027-03-01T00:01");
    for (id, (_, registers)) in (1..).zip(meters) {
        for (kwh, at) in registers
            .into_iter()
            .zip(["2027-02-28T23:45", "2027-03-01T00:00"])
        {
            done(&format!(
                "metering read --automatic --meter {id} --register {kwh}kWh --at {at}"
            ));
        }
    }
    advance("2027-03-08T00:01");
    let is_billed = || {
        park.run("desk", &format!("bill --url {url}"))
            .status
            .success()
    };
    wait_for("the invoice", PATIENCE, || Ok(is_billed().then_some(()))).unwrap();

    let get = |url: &str, cookie: &str| {
        let request = ureq::get(url).header("cookie", cookie).config();
        request.proxy(None).max_redirects(0).build().call().unwrap()
    };
    let login = get(done("open --print").trim(), "");
    let cookie = login.headers()["set-cookie"]
        .to_str()
        .unwrap()
        .split(';')
        .next()
        .unwrap();
    let page = |path| {
        get(&format!("{url}/participants/1{path}"), cookie)
            .body_mut()
            .read_to_string()
            .unwrap()
    };
    let [month, day, web_bill] = [
        "/energy?period=2027-02",
        "/days/2027-02-28",
        "/bills/2027-02?format=print",
    ]
    .map(page);
    let [statement, days, bill] = ["statement", "usage", "bill"].map(|command| {
        let [html, text] = ["html", "text"]
            .map(|format| done(&format!("{command} --month 2027-02 --format {format}")));
        for (label, value) in figures(&html) {
            assert!(text.contains(&format!("{label}: {value}\n")), "{text}");
        }
        html
    });
    let mut values = std::collections::BTreeMap::new();
    for page in [&month, &day, &web_bill, &statement, &days, &bill] {
        for (label, value) in figures(page) {
            assert_eq!(*values.entry(label).or_insert(value), value, "{label}");
        }
    }
    // 80 kWh were imported in each interval, at 0.173107 CNY/kWh.
    for page in [&month, &day, &statement, &days] {
        assert!(
            figures(page).iter().any(|(_, value)| *value == "27.70 CNY"),
            "{page}"
        );
    }
    // The mill does not trade, so its bill has that cost only as a line.
    for page in [&web_bill, &bill] {
        assert!(page.contains(">27.70</td>"), "{page}");
    }
    for page in [&month, &web_bill, &bill] {
        // 27.70 + 320 kW × 40 + 10.
        assert_eq!(figures(page)[0].1, "12,837.70 CNY");
    }
    assert_eq!(figures(&bill)[1].1, "12,837.70 CNY", "the amount due");
    // Used, on-site, from the park, from the grid, to the battery.
    let row = ["150.00", "20.00", "0.00", "130.00", "30.00"].join("</td><td class=\"number\">");
    assert!(
        [&month, &statement, &days]
            .iter()
            .all(|page| page.contains(&row))
    );
    assert!([&month, &days].iter().all(|page| page.contains("13.33 %")));
}
