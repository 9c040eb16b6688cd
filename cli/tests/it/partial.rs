//! Reports on cut, resumed and rolled-back exports agree with the full export, or withhold a total.

mod packed;

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use serde_json::Value;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::hash::sha256;
use wattle_market::interval::LocalMonth;
use wattle_verdict::figures;
use wattle_verify::coverage::Stage;
use wattle_verify::directory::Directory;
use wattle_verify::resume::Resumed;
use wattle_verify::summary::Summary;
use wattle_verify::{Options, Verified, verify_month};

use super::day::{Day, FIRST, months};
use super::program::{CommandOutput, command, command_output};

static LOG: LazyLock<Day> = LazyLock::new(|| months::record(true));

/// A regulator's directory, with `policy` and the `full` export.
struct Fixture(tempfile::TempDir);

impl Fixture {
    fn new() -> Fixture {
        let desk = Fixture(tempfile::tempdir().unwrap());
        fs::write(desk.path("policy"), LOG.genesis.policy().to_string()).unwrap();
        desk.export("full", LOG.leaves.len());
        desk
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn export(&self, name: &str, size: usize) {
        LOG.write(&LOG.leaves[..size], &self.path(name));
    }

    /// Lets another history of the same park be verified, as on another computer.
    fn forget(&self) {
        let _ = fs::remove_dir_all(self.path("verified"));
    }

    fn run(&self, line: &str) -> CommandOutput {
        let mut command = command(self.0.path());
        command.current_dir(self.0.path()).args(line.split(' '));
        if !line.starts_with("export ") && !line.contains("--policy") && !line.contains("--trust") {
            command.args(["--policy", "policy"]);
        }
        command_output(command.output().unwrap())
    }

    /// A report as JSON, without the identity of its export.
    fn report(&self, line: &str) -> Value {
        let mut json = self.run(&format!("{line} --json")).succeeded().json();
        json["about"].take();
        json["coverage"]["complete_up_to"].take();
        json
    }

    fn verdict(&self, line: &str, code: i32) -> Value {
        let ended = self.run(&format!("verify {line} --json"));
        assert_eq!(ended.code, code, "{ended:?}");
        ended.json().as_array_mut().unwrap().pop().unwrap()
    }

    fn verify(&self, name: &str, resumed: Option<Resumed>, month: Option<LocalMonth>) -> Verified {
        let options = Options {
            resumed,
            ..Options::default()
        };
        let source = Directory::new(self.path(name));
        let policy = LOG.genesis.policy();
        let verified = verify_month(&source, &policy, options, month, &mut |_| {});
        assert!(verified.report.is_ok(), "{:?}", verified.report.claims);
        verified
    }
}

/// The size of the log at the first seal from an entry on.
fn seal_after(entry: usize) -> usize {
    let is_seal = |leaf: &Vec<u8>| matches!(Entry::decode(leaf), Ok(Entry::Seal { .. }));
    entry + 1 + LOG.leaves[entry..].iter().position(is_seal).unwrap()
}

fn seal_after_fact(is_wanted: impl Fn(&Fact) -> bool) -> usize {
    let has = |leaf: &Vec<u8>| match Entry::decode(leaf) {
        Ok(Entry::Derived { fact, .. }) => is_wanted(&fact),
        _ => false,
    };
    seal_after(LOG.leaves.iter().position(has).unwrap())
}

fn july_settled() -> usize {
    let at = FIRST.plus(31 * 96 + 4);
    seal_after_fact(
        |fact| matches!(fact, Fact::IntervalSettled { interval, .. } if *interval == at),
    )
}

fn july_closed() -> usize {
    seal_after_fact(|fact| matches!(fact, Fact::MonthClosed { .. }))
}

/// Asserts that each printed total is the reference's or has no number. Returns how many had one.
fn agreeing_totals(part: &Summary, reference: &Summary) -> usize {
    if figures::withheld(part).is_some() {
        assert_eq!(
            (figures::rows(part).len(), figures::carbon(part).len()),
            (1, 0)
        );
        return 0;
    }
    assert_eq!(figures::carbon(part), figures::carbon(reference));
    let rows = figures::rows(part);
    let expected = figures::rows(reference);
    assert_eq!(rows.len(), expected.len());
    let printed = rows
        .iter()
        .zip(&expected)
        .filter(|(row, _)| row.1.contains(char::is_numeric));
    printed
        .inspect(|(row, expected)| assert_eq!(row, expected))
        .count()
}

#[test]
fn partial_export_totals_are_correct_for_their_period_or_withheld() {
    let desk = Fixture::new();
    let size = LOG.leaves.len();
    let seed = std::env::var("PROPTEST_RNG_SEED").unwrap_or_default();
    let draw = |number: u8| {
        let bytes = sha256(&[seed.as_bytes(), &[number]]).0;
        seal_after(usize::from(u16::from_le_bytes([bytes[0], bytes[1]])) * july_closed() / 65_536)
    };
    let cases = wattle_testkit::campaign::cases(3) as u8;
    let drawn = (0..cases).map(|case| (draw(case), draw(case + 100)));
    let fixed = [
        (july_settled(), size),
        (seal_after(900), july_closed()),
        (seal_after(1), july_settled()),
    ];
    let periods = [LocalMonth::new(2026, 7), LocalMonth::new(2026, 8), None];
    let full = periods.map(|month| desk.verify("full", None, month).report.summary);
    let mut compared = 0;
    for (case, (one, other)) in drawn.chain(fixed).enumerate() {
        let start = one.min(other);
        let end = one.max(other);
        println!("entries {start} to {end}");
        let [kept, rolled, cut] = ["kept", "rolled", "cut"].map(|name| format!("{name}{case}"));
        desk.export(&kept, start);
        desk.export(&rolled, end);
        desk.run(&format!("log cut {rolled} --after {start} --out {cut}"))
            .succeeded();
        let ledger = Box::new(desk.verify(&kept, None, None).ledger.unwrap());
        let resumed = Resumed {
            ledger,
            unchecked: 0,
        };
        for (month, full) in periods.into_iter().zip(&full) {
            let ways = [
                (&rolled, None),
                (&cut, None),
                (&rolled, Some(resumed.clone())),
            ];
            let all = ways.map(|(name, resumed)| desk.verify(name, resumed, month).report.summary);
            for part in &all {
                let coverage = &part.coverage;
                if let Some((first, last)) =
                    coverage.settled.filter(|_| coverage.estimated_lines == 0)
                {
                    assert_eq!(
                        part.total(|row| row.used.0),
                        months::consumption(first.0, last.0)
                    );
                    compared += 1;
                }
                if month.is_some() {
                    compared += agreeing_totals(part, &all[0]);
                }
                if month.is_some() && coverage.stage == Stage::Final {
                    compared += agreeing_totals(part, full);
                }
            }
        }
    }
    assert!(compared > 50 * usize::from(cases), "{compared}");
}

#[test]
fn verification_report_states_its_settlement_stage_and_withholds_partial_totals() {
    let desk = Fixture::new();
    desk.export("early", july_settled());
    let early = desk.verdict("early --month 2026-07 --resume kept", 0);
    assert_eq!(early["coverage"]["stage"], "provisional");
    // One of four points for one of eleven days.
    assert_eq!(early["coverage"]["estimated_lines"], 96);
    assert_eq!(early["coverage"]["lines"], 4 * 11 * 96);
    assert_eq!(
        desk.verdict("early --month 2026-08", 0)["coverage"]["stage"],
        "incomplete"
    );
    assert_eq!(
        desk.verdict("full --month 2026-07", 0)["coverage"]["stage"],
        "final"
    );

    let resumed = desk.verdict("full --month 2026-07 --resume kept --report july.html", 0);
    assert!(resumed["figures"].is_null());
    let page = fs::read_to_string(desk.path("july.html")).unwrap();
    assert!(
        page.contains(resumed["withheld"].as_str().unwrap()) && page.contains("--resume 'kept'")
    );
    // The emission factor is an input, and no total.
    let page = page.replace("kg/kWh", "");
    assert!(!page.contains("kWh") && !page.contains("CNY"), "{page}");
}

#[test]
fn overcharge_is_unchanged_by_resuming_but_flagged_as_doubtful_in_a_partial_export() {
    let desk = Fixture::new();
    desk.export("early", july_settled());
    desk.export("july", july_closed());
    let full = desk.verdict("full", 0);
    assert_eq!(full["overcharge"]["first"], "2026-07");
    desk.verdict("early --resume kept", 0);
    // Every command that moves the resume point takes the months along.
    desk.report("carbon report --export july --resume kept");
    for _ in 0..2 {
        let resumed = desk.verdict("full --resume kept", 0);
        assert_eq!(resumed["overcharge"], full["overcharge"]);
        assert_eq!(resumed["reconciliations"], full["reconciliations"]);
    }
    desk.run("log cut full --month 2026-08 --out august")
        .succeeded();
    let cut = desk.verdict("august --month 2026-08", 0);
    let obstacles = &cut["overcharge"]["doubtful_months"]["2026-08"];
    assert_eq!(obstacles.as_array().unwrap().last().unwrap(), "cut");
}

#[test]
fn older_or_noncontiguous_export_is_reported_as_unchecked_not_as_a_fork() {
    let desk = Fixture::new();
    desk.export("first", seal_after(900));
    desk.export("older", july_settled());
    desk.run("log cut older --after 3000 --out cut").succeeded();
    desk.verdict("full --resume new", 0);
    desk.verdict("first --resume old", 0);
    for (line, why) in [
        ("older --resume new", "older"),
        ("cut --resume new", "older"),
        ("older --earlier full/checkpoint", "older"),
        ("cut --earlier full/checkpoint", "older"),
        ("cut --resume old", "gap"),
        ("cut --earlier first/checkpoint", "gap"),
    ] {
        let verdict = desk.verdict(line, 5);
        assert_eq!(
            [&verdict["status"], &verdict["unlinked"]],
            ["not checked", why],
            "{line}"
        );
    }
    // A different history of the same ledger still fails.
    let fork = months::record(false);
    fork.write(&fork.leaves, &desk.path("fork"));
    assert_eq!(desk.verdict("fork --resume old", 5)["status"], "FAILED");
}

#[test]
fn export_cut_to_one_month_gives_the_same_reports_as_the_full_export() {
    let desk = Fixture::new();
    let cut = desk
        .run("log cut full --month 2026-08 --out august --json")
        .succeeded();
    assert!(cut.json()["from"].as_u64().unwrap() > 1_000);
    desk.run(&format!(
        "log cut full --after {} --out late",
        july_settled()
    ))
    .succeeded();
    for name in [
        "carbon report",
        "surveillance",
        "certificate match --point 1",
        "certificate deliveries",
    ] {
        let line = |export: &str| format!("{name} --month 2026-08 --export {export}");
        assert_eq!(
            desk.report(&line("august")),
            desk.report(&line("full")),
            "{name}"
        );
        let withheld = desk.run(&line("late"));
        assert_eq!((withheld.code, withheld.stdout.as_str()), (1, ""), "{name}");
        let page = desk
            .run(&line("august --trust --format html"))
            .succeeded()
            .stdout;
        assert!(
            page.contains("<p class=\"verdict\">") && page.contains("class=\"sign\""),
            "{page}"
        );
    }
    // Both orders were placed in July.
    let market = desk.report("surveillance --month 2026-08 --export august");
    assert_eq!(market["conduct"]["1"]["placed"], 2);
    assert_eq!(market["traded"]["volume"], 10_000);
}

#[test]
fn green_report_of_a_partial_export_needs_previously_verified_battery_contents() {
    let desk = Fixture::new();
    desk.run("log cut full --month 2026-08 --out august")
        .succeeded();
    desk.export("provisional", july_settled());
    desk.export("july", july_closed());
    let green =
        |export: &str| desk.report(&format!("carbon green --month 2026-08 --export {export}"));
    let full = green("full");
    assert!(full["park"]["returned"].as_i64().unwrap() > 0);

    desk.report("carbon green --export provisional --resume early");
    for part in [green("august"), green("august --resume early")] {
        assert_eq!(part["park"]["used"], full["park"]["used"]);
        assert!(part["park"]["green"].is_null() && part["participants"][0]["green"].is_null());
        assert!(part["figures"][1]["value"].is_null() && part["withheld"][0].is_string());
    }
    assert_eq!(desk.run("carbon green --export august --check").code, 1);

    desk.report("carbon green --month 2026-07 --export july --resume kept");
    assert_eq!(green("august --resume kept"), full);
    fs::remove_file(desk.path("kept")).unwrap();
    assert!(green("august --resume kept")["park"]["green"].is_null());
}

#[test]
fn a_compliance_check_passes_only_on_measured_data() {
    let desk = Fixture::new();
    let check = |export: &str| {
        desk.forget();
        desk.run(&format!(
            "carbon green --year 2026 --check --export {export}"
        ))
        .code
    };
    let silent = months::record(false);
    silent.write(&silent.leaves, &desk.path("silent"));
    desk.export("early", july_settled());
    assert_eq!(
        ["full", "silent", "early", "early --max-estimated 1%"].map(check),
        [0, 1, 0, 1]
    );
}

#[test]
fn policy_checkpoint_and_resume_files_inside_an_export_are_not_trusted() {
    let desk = Fixture::new();
    desk.verdict("full --resume kept", 0);
    fs::copy(desk.path("policy"), desk.path("full/tile/policy")).unwrap();
    fs::copy(desk.path("kept"), desk.path("full/kept")).unwrap();
    std::os::unix::fs::symlink("../policy", desk.path("full/link")).unwrap();
    for line in [
        "verify full --policy full/tile/policy",
        "verify full --policy full/link",
        "verify full --resume full/kept",
        "verify full --earlier full/checkpoint",
        "log cut full --after 900 --out cut --policy full/tile/policy",
        "log tables full --out tables --policy full/tile/policy",
        "log next-policy full --policy full/tile/policy",
        "log compare full full --policy full/tile/policy",
        "carbon report --export full --policy ./full/../full/tile/policy",
    ] {
        desk.run(line).failed(5, "WATTLE_TRUST_EXPORT_FILES");
    }
    desk.verdict("full --resume kept --policy full/../policy", 0);
    let mut overridden = command(desk.0.path());
    overridden
        .current_dir(desk.0.path())
        .env("WATTLE_TRUST_EXPORT_FILES", "1");
    let words = "verify full --policy full/tile/policy --resume kept".split(' ');
    command_output(overridden.args(words).output().unwrap()).succeeded();

    // A resumed verification must not leave a cut's opening state unchecked.
    desk.run("log cut full --month 2026-08 --out august")
        .succeeded();
    desk.run("log cut full --after 900 --out other").succeeded();
    fs::copy(
        desk.path("other/state/00000"),
        desk.path("august/state/00000"),
    )
    .unwrap();
    assert_eq!(
        desk.run("carbon report --export august --resume kept").code,
        5
    );
}
