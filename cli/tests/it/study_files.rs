//! `wattle study` gives one result, however a park's readings are divided among files and columns.

use std::fs;
use std::ops::Range;

use jiff::ToSpan as _;
use jiff::civil::date;
use serde_json::Value;
use tempfile::TempDir;

use super::program::{CommandOutput, command, command_output};

const DAY: usize = 96;

struct Folder(TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    /// Writes the rows of some quarter hours of 2026, and returns the file's name.
    fn write(
        &self,
        name: &str,
        header: &str,
        rows: Range<usize>,
        cells: impl Fn(usize) -> String,
    ) -> String {
        let start = date(2026, 1, 1).at(0, 0, 0, 0);
        let rows = rows.map(|at| format!("{},{}\n", start + (15 * at as i64).minutes(), cells(at)));
        self.put(
            name,
            &format!("start,{header}\n{}", String::from_iter(rows)),
        )
    }

    fn put(&self, name: &str, text: &str) -> String {
        fs::write(self.0.path().join(name), text).unwrap();
        name.to_owned()
    }

    fn run(&self, line: &str) -> CommandOutput {
        let mut wattle = command(self.0.path());
        wattle.current_dir(self.0.path());
        wattle.args("--json study --uniform 0.8 --feed-in 0.4".split(' '));
        command_output(wattle.args(line.split_whitespace()).output().unwrap())
    }

    /// The study without the names of its files.
    fn study(&self, line: &str) -> Value {
        let mut study = self.run(line).succeeded().json();
        study.as_object_mut().unwrap().remove("file");
        study
    }

    #[track_caller]
    fn refused(&self, line: &str, text: &str) {
        let ended = self.run(line);
        assert!(ended.code == 2 && ended.stderr.contains(text), "{ended:?}");
    }
}

fn bill(study: &Value) -> f64 {
    let months = study["utility"].as_array().unwrap().iter();
    (months.map(|it| it["bill"].as_f64().unwrap()).sum::<f64>() / 1e9).round()
}

fn tenants(study: &Value) -> Vec<&str> {
    let parties = study["parties"].as_array().unwrap().iter().skip(1);
    parties.map(|it| it["name"].as_str().unwrap()).collect()
}

/// A number below `end` that depends only on the other two.
fn draw(seed: usize, place: usize, end: usize) -> usize {
    let hash = wattle_formats::hash::sha256(&[format!("{seed} {place}").as_bytes()]);
    usize::from_str_radix(&hash.to_string()[..8], 16).unwrap() % end
}

fn load(at: usize) -> usize {
    20 + at % DAY / 8 + at / DAY % 5 + at * at % 7
}

fn sun(at: usize) -> usize {
    if (40..56).contains(&(at % DAY)) {
        60 + at / DAY % 3 * 20
    } else {
        0
    }
}

#[test]
fn year_split_into_overlapping_files_gives_the_same_study_as_one_file() {
    let year = 365 * DAY;
    for (seed, header) in [(1, "load (kWh)"), (2, "mill load (kWh)")] {
        let folder = Folder::new();
        let cells = |at| load(at).to_string();
        let whole = folder.study(&folder.write("year.csv", header, 0..year, cells));
        let energy: usize = (0..year).map(load).sum();
        assert_eq!(bill(&whole), (0.8 * energy as f64).round());

        let mut files = Vec::new();
        let mut first = 0;
        while first < year {
            let end = (first + DAY + draw(seed, first, 50 * DAY)).min(year);
            let start =
                first.saturating_sub(draw(seed, first + 1, 2) * draw(seed, first + 2, 5 * DAY));
            let name = folder.write(&format!("{}.csv", files.len()), header, start..end, cells);
            files.insert(draw(seed, first + 3, files.len() + 1), name);
            first = end;
        }
        assert_eq!(folder.study(&files.join(" ")), whole, "seed {seed}");
    }
}

#[test]
fn unnamed_files_are_joined_only_if_they_can_be_one_meter() {
    let folder = Folder::new();
    for (name, factor) in [("mill", 3), ("shop", 1)] {
        for part in 0..3 {
            let rows = part * DAY..(part + 1) * DAY;
            let cells = |at| (factor * load(at + factor)).to_string();
            folder.write(&format!("{name}-{part}.csv"), "value", rows, cells);
        }
    }
    let mill = "mill-0.csv mill-1.csv mill-2.csv --as kWh";
    assert!(
        folder
            .run(mill)
            .succeeded()
            .stderr
            .contains("joined by period")
    );
    folder.refused(
        &format!("{mill} --as separate-meters"),
        "covers only 1.0 of the 3.0 days",
    );
    let both = folder.study(&format!("shop-2.csv shop-0.csv shop-1.csv {mill}"));
    assert_eq!(tenants(&both), ["mill", "shop"]);
    let energy: usize = (0..3 * DAY).map(|at| 3 * load(at + 3) + load(at + 1)).sum();
    assert_eq!(bill(&both), (0.8 * energy as f64).round());

    // Another header row suggests another source.
    folder.write("a.csv", "load (kWh)", 0..DAY, |at| load(at).to_string());
    folder.write("b.csv", "usage (kWh)", DAY..2 * DAY, |at| {
        load(at).to_string()
    });
    folder.refused("a.csv b.csv", "--as one-meter");
    assert_eq!(
        tenants(&folder.study("a.csv b.csv --as one-meter")).len(),
        1
    );
    let named = "a.csv b.csv --as a.csv:name=mill --as b.csv:name=mill";
    assert_eq!(tenants(&folder.study(named)), ["mill"]);
}

#[test]
fn monthly_sheets_are_merged_and_conflicting_readings_need_an_option() {
    let folder = Folder::new();
    let header = "户名,上次抄表日期,抄表日期,上月读数(kWh),本月读数(kWh)";
    for (name, row) in [
        ("9.csv", "甲,2026-09-01,2026-10-01,500,1500"),
        ("10.csv", "甲,2026-10-01,2026-11-01,1500,3500"),
        ("new.csv", "甲,2026-10-01,2026-11-01,1500,4500"),
    ] {
        folder.put(name, &format!("{header}\n{row}\n"));
    }
    assert_eq!(bill(&folder.study("10.csv 9.csv")), 2_400.0);
    folder.refused("9.csv 10.csv new.csv", "--as last");
    assert_eq!(
        bill(&folder.study("9.csv 10.csv new.csv --as last")),
        3_200.0
    );
}

/// The utility's bill of a site with that load and plant.
fn site_bill(rows: Range<usize>) -> f64 {
    let nets = rows.map(|at| load(at) as f64 - sun(at) as f64);
    nets.map(|it| it * if it > 0.0 { 0.8 } else { 0.4 })
        .sum::<f64>()
        .round()
}

#[test]
fn solar_portal_energy_balance_is_read_as_one_site() {
    let folder = Folder::new();
    let cells = |at| {
        let load = load(at);
        let sun = sun(at);
        let export = sun.saturating_sub(load);
        let import = load.saturating_sub(sun);
        format!("{sun},{load},{export},{import},{}", load.min(sun))
    };
    for names in [
        "Gesamt Erzeugung,Gesamt Verbrauch,Energie ins Netz eingespeist,\
         Energie vom Netz bezogen,Direkt",
        "Production,Consumption,Feed-in,Energy purchased,Self-used",
        "发电量,用电量,卖电量,买电量,自用电量",
    ] {
        let header = Vec::from_iter(names.split(',').map(|it| format!("{it} (kWh)"))).join(",");
        let study = folder.study(&folder.write("site.csv", &header, 0..3 * DAY, cells));
        assert_eq!(
            (bill(&study), tenants(&study).len()),
            (site_bill(0..3 * DAY), 1),
            "{names}"
        );
    }
    // Without the load, nothing proves what a column is.
    let cells = |at| {
        let load = load(at);
        let sun = sun(at);
        format!(
            "{sun},{},{}",
            sun.saturating_sub(load),
            load.saturating_sub(sun)
        )
    };
    folder.write(
        "site.csv",
        "PV (kWh),Feed-in (kWh),Purchased (kWh)",
        0..3 * DAY,
        cells,
    );
    folder.refused("site.csv", "import=Purchased");
    let study = folder.study("site.csv --as import=Purchased");
    assert_eq!(
        (bill(&study), tenants(&study).len()),
        (site_bill(0..3 * DAY), 1)
    );
}

#[test]
fn bidirectional_meter_beside_a_solar_plant_is_not_assumed_to_be_a_tenant() {
    let folder = Folder::new();
    let rows = 0..3 * DAY;
    folder.write("pv.csv", "PV (kWh)", rows.clone(), |at| sun(at).to_string());
    folder.write(
        "grid.csv",
        "import (kWh),export (kWh)",
        rows.clone(),
        |at| {
            format!(
                "{},{}",
                load(at).saturating_sub(sun(at)),
                sun(at).saturating_sub(load(at))
            )
        },
    );
    let study = folder.study("grid.csv pv.csv");
    assert_eq!(bill(&study), site_bill(rows.clone()));
    assert_eq!(study, folder.study("pv.csv grid.csv --as main=grid"));
    folder.write("shop.csv", "shop load (kWh)", rows, |_| "2".to_owned());
    folder.refused("grid.csv pv.csv shop.csv", "tenant=grid");
    folder
        .run("grid.csv pv.csv shop.csv --as tenant=grid")
        .succeeded();
}

/// Writes two months of a park that generates 19,200 kWh in each, uses 46,800, exports 7,200 and
/// imports 34,800. Each letter selects a column, and `t` those of three tenants who use it all.
fn monthly(folder: &Folder, columns: &str) -> String {
    let column = |letter| match letter {
        'g' => ("发电量(kWh)", "19200"),
        'l' => ("用电量(kWh)", "46800"),
        'x' => ("上网电量(kWh)", "7200"),
        'i' => ("购电量(kWh)", "34800"),
        't' => ("甲(kWh),乙(kWh),丙(kWh)", "20000,15000,11800"),
        'm' => ("总表正向有功(kWh),总表反向有功(kWh)", "34800,7200"),
        _ => panic!("no column {letter}"),
    };
    let (header, row): (Vec<_>, Vec<_>) = columns.chars().map(column).unzip();
    let header = header.join(",");
    let row = row.join(",");
    let text = format!("月份,{header}\n2026-05,{row}\n2026-06,{row}\n");
    folder.put(&format!("{columns}.csv"), &text)
}

fn monthly_files(folder: &Folder, files: &str) -> String {
    Vec::from_iter(files.split(' ').map(|it| monthly(folder, it))).join(" ")
}

#[test]
fn monthly_energy_flows_give_the_same_totals_however_they_are_split_into_files() {
    let folder = Folder::new();
    let unanswered = [
        "gxi", "glxi", "glx", "gli", "lxi", "g xi", "gx i", "gx l", "g i x", "g m",
    ];
    let answered = [
        ("t m g", "总表"),
        ("t m gx", "总表"),
        ("t glxi", "glxi"),
        ("t gx", "gx"),
        ("gx i", "i"),
    ];
    let lines = unanswered.map(|files| monthly_files(&folder, files));
    let answered =
        answered.map(|(it, main)| format!("{} --as main={main}", monthly_files(&folder, it)));
    for line in lines.iter().chain(&answered) {
        let study = folder.study(line);
        for month in study["utility"].as_array().unwrap() {
            for (key, kwh) in [("imported", 34_800.0), ("exported", 7_200.0)] {
                let billed = month[key].as_f64().unwrap() / 1e3;
                assert!((billed - kwh).abs() < 1.0, "{line}: {key} {billed}");
            }
        }
        assert!(
            (bill(&study) - 2.0 * (27_840.0 - 2_880.0)).abs() < 2.0,
            "{line}"
        );
        let parties = study["parties"].as_array().unwrap().iter();
        let generated: f64 = parties
            .map(|it| it["energy"]["generated"].as_f64().unwrap())
            .sum();
        assert!(
            (generated / 38_400_000.0 - 1.0).abs() < 0.001,
            "{line}: {generated}"
        );
        assert!(study["notes"].to_string().contains("shaped"), "{line}");
    }
}

#[test]
fn study_with_monthly_tenant_totals_requires_a_flag_naming_the_main_meter() {
    let folder = Folder::new();
    for (files, main) in [
        ("t m", "总表"),
        ("t xi", "xi"),
        ("t glxi", "glxi"),
        ("t gx", "gx"),
    ] {
        folder.refused(&monthly_files(&folder, files), &format!("main={main}"));
    }
}

#[test]
fn energy_balance_error_names_the_inconsistent_month() {
    let folder = Folder::new();
    let header = "月份,发电量(kWh),用电量(kWh),上网电量(kWh),购电量(kWh)";
    for july in [
        "100,400,20,--",
        "--,400,20,320",
        "100,400,20,400",
        "20,400,100,480",
    ] {
        let row = |month| if month == 7 { july } else { "100,400,20,320" };
        let rows = (1..=11).map(|it| format!("2026-{it:02},{}\n", row(it)));
        let file = folder.put(
            "site.csv",
            &format!("{header}\n{}", String::from_iter(rows)),
        );
        folder.refused(&file, "in 2026-07");
    }
}

#[test]
fn inconsistent_energy_balance_is_rejected_until_a_column_is_skipped() {
    let folder = Folder::new();
    let rows = 0..3 * DAY;
    let write = |load_factor: usize, import_factor: usize| {
        let header = "发电量(kWh),用电量(kWh),上网电量(kWh),购电量(kWh)";
        folder.write("site.csv", header, rows.clone(), |at| {
            let load = load(at);
            let sun = sun(at);
            let export = sun.saturating_sub(load);
            let import = load.saturating_sub(sun);
            let load = load_factor * load;
            let import = import_factor * import;
            format!("{sun},{load},{export},{import}")
        })
    };
    let faultless = folder.study(&write(1, 1));
    assert!(!faultless.to_string().contains("may be missing"));
    assert_eq!(bill(&folder.study(&write(0, 1))), site_bill(rows.clone()));
    folder.refused(&write(1, 2), "skip=import");
    let study = folder.study("site.csv --as skip=import");
    assert_eq!(bill(&study), site_bill(rows.clone()));
    folder.refused(&write(2, 1), "skip=load");
    let study = folder.study("site.csv --as skip=load");
    assert_eq!(bill(&study), site_bill(rows.clone()));
}

#[test]
fn solar_report_without_grid_imports_needs_confirmation() {
    let folder = Folder::new();
    folder.refused(&monthly(&folder, "gx"), "its imports");
    folder.study("gx.csv --yes");
}
