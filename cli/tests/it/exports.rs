//! Exports for each reader: views, tables, and copies from plain folders and file servers.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use serde_json::Value;
use wattle_formats::entry::Entry;
use wattle_formats::log::Policy;
use wattle_formats::registration::ParticipantId;
use wattle_verify::claim::Report;
use wattle_verify::directory::Directory;
use wattle_verify::verify;

use super::day::{Day, FIRST};
use super::program::{CommandOutput, wattle};
use crate::wording;

/// The day of a closed month with its export and its policy on disk.
struct Fixture {
    folder: tempfile::TempDir,
    day: Day,
}

fn closed() -> &'static Fixture {
    static DAY: OnceLock<Fixture> = OnceLock::new();
    DAY.get_or_init(|| {
        let folder = tempfile::tempdir().unwrap();
        let day = Day::closed();
        day.write(&day.leaves, &folder.path().join("export"));
        let policy = day.genesis.policy().to_string();
        fs::write(folder.path().join("policy"), policy).unwrap();
        Fixture { folder, day }
    })
}

impl Fixture {
    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs a line of words; those that begin with `@` are paths below the folder.
    fn run(&self, line: &str) -> CommandOutput {
        let word = |word: &str| match word.strip_prefix('@') {
            Some(name) => self.path(name).to_str().unwrap().to_owned(),
            None => word.to_owned(),
        };
        let words: Vec<String> = line.split_whitespace().map(word).collect();
        wattle(&self.path("unused"), &words)
    }

    fn report(&self) -> Report {
        let policy = Policy::parse(&self.day.genesis.policy().to_string()).unwrap();
        verify(&Directory::new(self.path("export")), &policy, &mut |_| {})
    }

    /// A table's rows by the names of their columns.
    fn rows(&self, path: &str) -> Vec<BTreeMap<String, String>> {
        let mut reader = csv::Reader::from_path(self.path(path)).unwrap();
        let rows = reader.deserialize::<BTreeMap<String, String>>();
        rows.map(Result::unwrap).collect()
    }
}

/// Parses a decimal as an integer count of its last decimal place.
fn parse_fixed_point(text: &str) -> i128 {
    text.replace('.', "").parse().unwrap()
}

#[test]
fn participant_view_verifies_and_converts_to_that_participants_tables() {
    let it = closed();
    let made = "log view @export --policy @policy --participant tenant-2 --out @view --json";
    let made = it.run(made).succeeded().json();
    assert_eq!(made["participant"], 2);
    assert!(made["leaves"].as_u64().unwrap() < made["size"].as_u64().unwrap());
    it.run("log view @export --policy @policy --participant 2 --out @view")
        .assert_error_snapshot(1);
    it.run("log view @export --policy @policy --participant nobody --out @no")
        .assert_error_snapshot(2);

    let ended = it.run("verify @view --policy @policy --view").succeeded();
    for claim in ["bytes to root", "sequences", "author signatures"] {
        ended.claim(claim, "ok");
    }
    wording::check(ended.claim("replay", "not checked"));
    wording::check_with(wording::lines_with(&ended.stdout, "tenant-2")[0], "2");
    wording::check(wording::last_paragraph(&ended.stdout));
    let chinese = it.run("verify @view --policy @policy --view --lang zh");
    let chinese = chinese.succeeded();
    assert!(!chinese.claim("replay", "").is_ascii(), "{chinese:?}");
    wording::check(chinese.claim("replay", ""));
    it.run("verify @view --policy @policy")
        .assert_error_snapshot(5);
    it.run("verify @export --policy @policy --view")
        .reported_with(5, "view");
    let found = it
        .run("verify @view --policy @policy --view --json")
        .succeeded()
        .json();
    let report = it.report();
    let sums = &report.summary.participants[&ParticipantId(2)];
    assert_eq!(found["sums"], serde_json::to_value(sums).unwrap());
    assert!(
        found["keys"]
            .as_array()
            .unwrap()
            .iter()
            .any(|key| key["role"] == "tenant 2")
    );

    let tail = it
        .run("log tail --export @view --policy @policy --participant tenant-2")
        .succeeded();
    assert!(tail.stdout.contains("tenant-2"), "{tail:?}");

    it.run("log tables @view --policy @policy --out @own-tables")
        .succeeded();
    it.run("log tables @export --policy @policy --out @all-tables")
        .succeeded();
    for table in ["trades", "orders", "settlements", "readings"] {
        let mut all = it.rows(&format!("all-tables/{table}.csv"));
        all.retain(|row| row["participant"] == "2");
        assert_eq!(it.rows(&format!("own-tables/{table}.csv")), all, "{table}");
        assert!(!all.is_empty(), "{table}");
    }
    it.run("what-if --export @view --policy @policy")
        .assert_error_snapshot(2);
    it.run("log view @view --policy @policy --participant 2 --out @no")
        .assert_error_snapshot(2);
}

#[test]
fn tampered_view_fails_verification() {
    let it = closed();
    it.run("log view @export --policy @policy --participant 1 --out @tampered")
        .succeeded();
    let part = it.path("tampered/own/0");
    let honest = fs::read(&part).unwrap();
    let mut changed = honest.clone();
    let last = changed.len() - 1;
    changed[last] ^= 1;
    fs::write(&part, &changed).unwrap();
    it.run("verify @tampered --policy @policy --view")
        .failed(5, "bytes to root");
    it.run("log tables @tampered --policy @policy --out @none")
        .assert_error_snapshot(5);
    fs::write(&part, &honest[..last]).unwrap();
    it.run("verify @tampered --policy @policy --view")
        .failed(5, "form");
    fs::write(&part, &honest).unwrap();
    let tile = it.path("tampered/tile/0/000");
    let mut hashes = fs::read(&tile).unwrap();
    hashes[77] ^= 1;
    fs::write(&tile, hashes).unwrap();
    it.run("verify @tampered --policy @policy --view")
        .failed(5, "bytes to root");
}

#[test]
fn exported_table_totals_match_the_verifier_totals() {
    let it = closed();
    let written = it.run("log tables @export --policy @policy --out @tables --json");
    let written = written.succeeded().json();
    assert_eq!(written["is_verified"], Value::Bool(true));
    it.run("log tables @export --policy @policy --format excel --out @excel")
        .succeeded();
    let read = |name: &str| fs::read(it.path(name)).unwrap();
    let marked = ["\u{feff}".as_bytes(), &read("tables/trades.csv")].concat();
    assert!(read("excel/trades.csv") == marked);
    let report = it.report();
    let summary = &report.summary;

    let postings = it.rows("tables/postings.csv");
    let mut balances: BTreeMap<String, i128> = BTreeMap::new();
    let mut intervals: BTreeMap<(String, String), i128> = BTreeMap::new();
    for row in &postings {
        let amount = parse_fixed_point(&row["amount_cny"]);
        if row["account"] == "participant" {
            *balances.entry(row["participant"].clone()).or_default() += amount;
        }
        if !row["interval"].is_empty() {
            let key = (row["interval"].clone(), row["run"].clone());
            *intervals.entry(key).or_default() += amount;
        }
    }
    for (id, sums) in &summary.participants {
        let balance = i128::from(sums.credit.0) + i128::from(sums.funds.0);
        assert_eq!(balances[&id.0.to_string()], balance, "participant {id}");
    }
    assert!(intervals.len() > 100);
    assert!(
        intervals.values().all(|sum| *sum == 0),
        "each run of each interval sums to zero"
    );

    let trades = it.rows("tables/trades.csv");
    let volume: i128 = summary
        .clearings
        .iter()
        .map(|one| i128::from(one.volume.0))
        .sum();
    for side in ["sell", "buy"] {
        let legs = trades.iter().filter(|row| row["side"] == side);
        let sum: i128 = legs
            .map(|row| parse_fixed_point(&row["quantity_kwh"]))
            .sum();
        assert_eq!(sum, volume, "{side}");
    }
    let cash: i128 = trades
        .iter()
        .map(|row| parse_fixed_point(&row["amount_cny"]))
        .sum();
    assert_eq!(cash, 0, "what buyers pay sellers get");
    for row in &trades {
        let amount =
            parse_fixed_point(&row["quantity_kwh"]) * parse_fixed_point(&row["price_cny_per_kwh"]);
        assert_eq!(parse_fixed_point(&row["amount_cny"]).abs(), amount);
    }

    let settlements = it.rows("tables/settlements.csv");
    let mut credit = 0;
    for row in &settlements {
        credit += parse_fixed_point(&row["credit_cny"]);
        if row["run"] == "final" {
            credit -= parse_fixed_point(&row["credit_before_cny"]);
        }
    }
    let expected: i128 = summary
        .participants
        .values()
        .map(|sums| i128::from(sums.credit.0))
        .sum();
    assert_eq!(credit, expected);
    let first = &settlements[0];
    assert_eq!(first["start_local"], "2026-07-01T00:00:00+08:00");
    assert_eq!(first["start_utc"], "2026-06-30T16:00:00Z");
    assert_eq!(first["interval"], FIRST.0.to_string());

    let certificates = it.rows("tables/certificates.csv");
    let issued = certificates
        .iter()
        .filter(|row| row["what"] == "certificate_issued")
        .count();
    assert_eq!(issued as u64, summary.entries["certificate_issued"]);
}

#[test]
fn table_rows_cite_their_ledger_entries() {
    let it = closed();
    it.run("log tables @export --policy @policy --out @named")
        .succeeded();
    let text = fs::read_to_string(it.path("named/readings.csv")).unwrap();
    let header = "entry,item,recorded_utc,interval,end_local,end_utc,meter,meter_kind,point,\
                  participant,participant_name,register_kwh,by,outcome,reason\r\n";
    assert!(text.starts_with(header), "{}", &text[..300]);
    assert_eq!(text.matches("entry,").count(), 1, "one header line");
    for (table, kinds) in [
        ("readings", &["event"][..]),
        ("orders", &["event"]),
        ("trades", &["order_closed"]),
        ("settlements", &["point_settled", "point_adjusted"]),
    ] {
        for row in it.rows(&format!("named/{table}.csv")) {
            let place: usize = row["entry"].parse().unwrap();
            let kind = Entry::decode(&it.day.leaves[place]).unwrap().kind();
            assert!(kinds.contains(&kind), "{table} {place}: {kind}");
        }
    }
    let readings = it.rows("named/readings.csv");
    let corrected: Vec<_> = readings
        .iter()
        .filter(|row| row["by"] == "registrar")
        .collect();
    let [corrected] = corrected[..] else {
        panic!("{corrected:?}")
    };
    assert_eq!(corrected["reason"], "read by hand");
    assert_eq!(
        (&*corrected["meter"], &*corrected["meter_kind"]),
        ("4", "generation")
    );
    let orders = it.rows("named/orders.csv");
    let zero = orders
        .iter()
        .find(|row| row["quantity_kwh"] == "0.000")
        .unwrap();
    assert_eq!(zero["outcome"], "quantity_zero");
    assert!(
        orders
            .iter()
            .any(|row| row["action"] == "cancel" && row["outcome"] == "done")
    );
}

#[test]
fn tables_of_an_invalid_export_need_the_trust_flag() {
    let it = closed();
    let mut leaves = it.day.leaves.clone();
    let last = leaves.len() - 1;
    leaves[last][5] ^= 1;
    it.day.write(&leaves, &it.path("forged"));
    it.run("log tables @forged --policy @policy --out @forged-tables")
        .assert_error_snapshot(5);
    assert!(!it.path("forged-tables").exists());
    let ended = it
        .run("log tables @forged --trust --out @forged-tables")
        .succeeded();
    ended.warned_unverified();
}

#[test]
fn deliveries_match_the_carbon_report_and_carry_the_plant_code() {
    let it = closed();
    let read = "--export @export --policy @policy";
    let deliveries = format!("certificate deliveries {read} --month 2026-07 --contract @policy");
    let list = it.run(&format!("{deliveries} --json")).succeeded().json();
    let carbon = it.run(&format!(
        "carbon report {read} --factors shanghai-2023 --json"
    ));
    let carbon = carbon.succeeded().json();
    assert_eq!(list["is_final"], true);
    let rows = list["deliveries"].as_array().unwrap();
    assert!(!rows.is_empty());
    let number = |value: &Value| i128::from(value.as_i64().unwrap());
    for participant in carbon["participants"].as_array().unwrap() {
        let own = rows
            .iter()
            .filter(|row| row["user"] == participant["participant"]);
        let used: i128 = own.map(|row| number(&row["energy"])).sum();
        assert_eq!(used, number(&participant["use"]["received"]));
    }
    // Milligrams per kilowatt-hour times watt-hours gives micrograms.
    let weight = number(&carbon["park_weight"]["location_ug"]);
    assert_eq!(weight, number(&carbon["park"]["taken"]) * 573_700);

    let point = rows[0]["point"].as_u64().unwrap();
    let line = format!("{deliveries} --format csv --project {point}=A,1");
    fs::write(it.path("deliveries.csv"), it.run(&line).succeeded().stdout).unwrap();
    let written = it.rows("deliveries.csv");
    assert_eq!(written.len(), rows.len());
    assert_eq!(written[0]["project"], "A,1");
    assert_eq!(written[0]["contract_sha256"].len(), 64);
    it.run(&format!("{deliveries} --project A"))
        .failed(2, "3=A1234");
}

#[test]
fn green_report_allocates_by_consumption_in_every_format() {
    let it = closed();
    let run = |rest: &str| it.run(&format!("carbon {rest} --export @export --policy @policy"));
    let report = run("green --json").succeeded().json();
    let carbon = run("report --json").succeeded().json();
    let number = |value: &Value| i128::from(value.as_i64().unwrap());
    assert_eq!(report["park"]["used"], carbon["park"]["used"]);
    let participants = report["participants"].as_array().unwrap();
    let green: i128 = participants.iter().map(|row| number(&row["green"])).sum();
    assert!(green > 0);
    assert_eq!(green, number(&report["park"]["green"]));
    assert!(green <= number(&report["park"]["generated"]));
    for row in participants {
        assert!(number(&row["green"]) <= number(&row["used"]), "{row}");
        assert!(number(&row["green_not_measured"]) <= number(&row["green"]));
    }
    assert_eq!(report["provisional_intervals"], 0, "the month is closed");

    fs::write(
        it.path("green.csv"),
        run("green --format csv").succeeded().stdout,
    )
    .unwrap();
    let rows = it.rows("green.csv");
    let of = |participant: &str, figure: &str| {
        let mut rows = rows.iter();
        let row = rows.find(|row| row["participant"] == participant && row["figure"] == figure);
        row.unwrap_or_else(|| panic!("{participant} {figure}"))
            .clone()
    };
    assert_eq!(of("", "green")["value"], green.to_string());
    assert_eq!(of("2", "physical_share")["name"], "tenant-2");
    let share = number(&report["figures"][0]["value"]).to_string();
    let row = of("", "self_use_of_generation");
    assert_eq!((&row["value"], &*row["bound"]), (&share, "upper"));
    let page = run("green --format html").succeeded().stdout;
    for part in [
        "<!doctype html>",
        "tenant-2",
        "688号",
        "class=\"sign\"",
        "</html>",
    ] {
        assert!(page.contains(part), "{part}");
    }

    let year = run("green --json --year 2026").succeeded().json();
    assert_eq!(year["park"], report["park"]);
    run("green --year 2024").assert_error_snapshot(1);
    run("green --json --format csv").assert_error_snapshot(2);
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// The log's size at each seal, newest first.
fn seals(leaves: &[Vec<u8>]) -> Vec<usize> {
    let is_seal = |leaf: &Vec<u8>| matches!(Entry::decode(leaf), Ok(Entry::Seal { .. }));
    let places = (0..leaves.len())
        .rev()
        .filter(|place| is_seal(&leaves[*place]));
    places.map(|place| place + 1).collect()
}

#[test]
fn inconsistent_ledger_copy_exports_its_newest_complete_checkpoint() {
    let it = closed();
    let sizes = seals(&it.day.leaves);
    let newest = sizes[0];
    let older = sizes[1];
    // As a node's folder: files of the older size, the newer full ones, and kept checkpoints.
    it.day.write(&it.day.leaves[..older], &it.path("older"));
    copy(&it.path("older"), &it.path("mixed"));
    let kept = it.path("mixed/checkpoints");
    fs::create_dir_all(&kept).unwrap();
    fs::copy(it.path("older/checkpoint"), kept.join(older.to_string())).unwrap();
    fs::copy(it.path("export/checkpoint"), it.path("mixed/checkpoint")).unwrap();
    fs::copy(it.path("export/checkpoint"), kept.join(newest.to_string())).unwrap();
    it.run("verify @mixed --policy @policy")
        .assert_error_snapshot(5);
    let copied = it
        .run("export --from @mixed --out @whole --json")
        .succeeded()
        .json();
    assert_eq!(copied["size"], older);
    it.run("verify @whole --policy @policy").succeeded();

    // Once all files of the newer size are present, the older ones do no harm.
    copy(&it.path("export"), &it.path("mixed"));
    fs::write(it.path("mixed/checkpoint.tmp"), "half").unwrap();
    let ended = it
        .run("verify @mixed --policy @policy --verbose")
        .succeeded();
    let exact = it
        .run("verify @export --policy @policy --verbose")
        .succeeded();
    wording::check_with(
        &wording::added(&ended.stdout, &exact.stdout),
        "checkpoint.tmp",
    );
    let copied = it
        .run("export --from @mixed --out @newest --json")
        .succeeded()
        .json();
    assert_eq!(copied["size"], newest);
    it.run("export --from @mixed --out @whole").succeeded();
    it.run("verify @whole --policy @policy --earlier @newest/checkpoint")
        .succeeded();
    it.run("export --from @nothing --out @none")
        .reported_with(1, "checkpoint");
}

/// A minimal file server for a directory, which answers one request per connection.
fn serve(folder: PathBuf) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            let _ = answer(&folder, stream);
        }
    });
    url
}

fn answer(folder: &Path, mut stream: TcpStream) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let request = lines.next().unwrap_or(Ok(String::new()))?;
    for line in lines {
        if line?.is_empty() {
            break;
        }
    }
    let path = request.split(' ').nth(1).unwrap_or("/");
    let (status, body) = match fs::read(folder.join(path.trim_start_matches('/'))) {
        Ok(body) => ("200 OK", body),
        Err(_) => ("404 Not Found", b"no such file".to_vec()),
    };
    let length = body.len();
    let head =
        format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n");
    stream.write_all(head.as_bytes())?;
    stream.write_all(&body)
}

#[test]
fn export_can_be_fetched_from_a_static_file_server() {
    let it = closed();
    copy(&it.path("export"), &it.path("served"));
    // A partial bundle may be gone once the full one is there.
    let url = serve(it.path("served"));
    let line = format!("export --from {url} --out @fetched");
    it.run(&line).succeeded();
    it.run("verify @fetched --policy @policy").succeeded();
    fs::remove_file(it.path("served/tile/entries/000")).unwrap();
    let line = format!("export --from {url} --out @lacking");
    it.run(&line).failed(1, "tile/entries/000");
    let line = format!("export --from {url}/elsewhere --out @lacking");
    it.run(&line).assert_error_snapshot(1);
    let line = format!("export --from {url} --url {url} --out @lacking");
    it.run(&line).reported_with(2, "--from --url");
}

#[test]
fn parquet_tables_are_written() {
    let it = closed();
    let line = "log tables @export --policy @policy --format parquet --out @parquet --json";
    let written = it.run(line).succeeded().json();
    for (table, rows) in written["rows"].as_object().unwrap() {
        let bytes = fs::read(it.path(&format!("parquet/{table}.parquet"))).unwrap();
        assert!(
            bytes.starts_with(b"PAR1") && bytes.ends_with(b"PAR1"),
            "{table}"
        );
        // This park does not use the billing rules.
        let is_empty = ["interval_energy", "bills", "notes"].contains(&table.as_str());
        assert_eq!(rows.as_u64().unwrap() == 0, is_empty, "{table}");
    }
}
