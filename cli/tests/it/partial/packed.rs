//! ZIP files, increments and extended tables give the same results as a full export.

use std::collections::BTreeMap;

use super::*;

impl Fixture {
    fn json(&self, line: &str) -> Value {
        self.run(&format!("{line} --json")).succeeded().json()
    }

    /// The rows of each table, from all its files in order.
    fn rows(&self, directory: &str) -> BTreeMap<&'static str, Vec<String>> {
        let files = fs::read_dir(self.path(directory)).unwrap();
        let mut names: Vec<_> = files
            .map(|it| it.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        let read = |name: &String| {
            let text = fs::read_to_string(self.path(directory).join(name)).unwrap();
            text.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()
        };
        let rows = |table| {
            names
                .iter()
                .filter(|name| name.starts_with(table))
                .flat_map(read)
                .collect()
        };
        wattle_region::tables::TABLES
            .map(|table| (table.name, rows(table.name)))
            .into()
    }
}

#[test]
fn commands_read_a_zip_file_like_its_directory() {
    let desk = Fixture::new();
    let made = desk.json("export --from full --out full.zip");
    let bytes = fs::read(desk.path("full.zip")).unwrap();
    assert_eq!(made["bytes"], bytes.len());
    assert!(made["bytes"].as_u64() < made["transferred"].as_u64());
    let of_zip = desk.verdict("full.zip", 0);
    desk.forget();
    assert_eq!(of_zip, desk.verdict("full", 0));
    assert_eq!(desk.json("log compare full full.zip")["agree"], true);
    desk.json("log cut full.zip --month 2026-08 --out august.zip");
    let carbon =
        |export: &str| desk.report(&format!("carbon report --month 2026-08 --export {export}"));
    assert_eq!(carbon("august.zip"), carbon("full"));
    desk.json("log view full.zip --trust --participant 1 --out view.zip");
    desk.json("verify view.zip --view");

    fs::write(desk.path("short.zip"), &bytes[..bytes.len() / 2]).unwrap();
    desk.run("verify short.zip").failed(5, "short.zip");
    desk.run("export --from full --out full.zip")
        .failed(1, "--out");
}

#[test]
fn incremental_exports_give_the_full_tables_across_late_readings_and_month_closes() {
    let desk = Fixture::new();
    desk.json("log tables full --trust --out whole");
    let whole = desk.rows("whole");
    let adjusting = seal_after_fact(|fact| matches!(fact, Fact::PointAdjusted { .. }));
    let mut sizes = [
        seal_after(1),
        seal_after(900),
        july_settled(),
        adjusting,
        july_closed(),
        LOG.leaves.len(),
    ];
    sizes.sort_unstable();
    let mut previous = 0;
    for (day, size) in sizes.into_iter().enumerate() {
        desk.export(&format!("node{day}"), size);
        let since = if day == 0 { "0" } else { "kept" };
        desk.json(&format!(
            "export --from node{day} --since {since} --out {day}.zip"
        ));
        let zip = zip::ZipArchive::new(fs::File::open(desk.path(&format!("{day}.zip"))).unwrap())
            .unwrap();
        let bundles = zip
            .file_names_raw()
            .filter(|name| name.starts_with(b"tile/entries"));
        assert_eq!(bundles.count(), size.div_ceil(256) - previous / 256);
        if day % 2 == 0 {
            assert_eq!(
                desk.verdict(&format!("{day}.zip --resume kept"), 0)["from"],
                previous
            );
        }
        let line = format!("log tables {day}.zip --resume kept --out daily");
        let position = fs::read(desk.path("daily/.position"));
        assert_eq!(desk.json(&line)["from"], previous);
        // The same run again, on one day as if the first had been killed before its last step.
        if day == 1 {
            fs::write(desk.path("daily/.position"), position.unwrap()).unwrap();
        }
        desk.json(&line);
        desk.json(&format!("export --from {day}.zip --out joined"));
        previous = size;
    }
    assert!(desk.rows("daily") == whole);
    assert!(whole["settlements"].len() > 4 * 13 * 96);
    assert_eq!(desk.verdict("joined", 0)["size"], LOG.leaves.len());

    desk.json("log cut full --month 2026-08 --out august");
    desk.json("log tables august --out part");
    let part = desk.rows("part");
    assert!(!part["readings"].is_empty());
    assert!(
        part.iter()
            .all(|(table, rows)| whole[table].ends_with(rows))
    );
}

#[test]
fn export_directory_is_extended_and_converted_to_tables_without_its_old_tiles() {
    let desk = Fixture::new();
    let size = seal_after(900);
    desk.export("copy", size);
    desk.export("node", seal_after(1_500));
    desk.json("log tables copy --resume kept --out tables");
    fs::remove_dir_all(desk.path("copy/tile")).unwrap();
    desk.json("export --from node --out copy");
    assert!(!desk.path("copy/tile/entries/002").exists());
    desk.verdict("copy --resume kept", 0);

    // Entries that were verified, but not yet converted, must still be unchanged.
    let bundle = desk.path("copy/tile/entries/004");
    let mut bytes = fs::read(&bundle).unwrap();
    for code in [5, 0] {
        *bytes.last_mut().unwrap() ^= 1;
        fs::write(&bundle, &bytes).unwrap();
        assert_eq!(
            desk.run("log tables copy --resume kept --out tables").code,
            code
        );
    }
    // A new directory gets all rows, whatever was verified before.
    desk.json("log tables node --resume kept --out whole");
    assert!(desk.rows("tables") == desk.rows("whole"));
}

#[test]
fn gaps_and_forks_between_increments_are_rejected() {
    let desk = Fixture::new();
    for (name, entry) in [("a", 300), ("b", 900), ("c", 1_500)] {
        desk.export(name, seal_after(entry));
    }
    desk.json("log cut b --since a/checkpoint --out b.zip");
    desk.json("log cut c --since b.zip --out c.zip");
    desk.json("log tables a --resume kept --out tables");
    let gap = format!("--since {}", seal_after(300));
    desk.run("verify b.zip").failed(5, "--resume");
    desk.run("carbon report --export b.zip --resume kept")
        .failed(5, "--from");
    desk.run("verify c.zip --resume kept").failed(5, &gap);
    desk.run("export --from c.zip --out a").failed(5, &gap);
    assert_eq!(
        desk.json("log tables b.zip --resume kept --out b-only")["from"],
        seal_after(300)
    );
    desk.run("log tables b.zip --resume kept --out empty")
        .failed(1, "--out");
    desk.run("log tables c.zip --resume kept --out tables")
        .failed(5, &gap);
    desk.run("log tables c --resume kept --out tables --format parquet")
        .failed(2, "csv");
    desk.run("export --from a --since b --out x.zip")
        .failed(1, "--since");

    let fork = months::record(false);
    fork.write(&fork.leaves, &desk.path("fork"));
    desk.run("export --from fork --since b --out x.zip")
        .failed(5, "wattle log compare");
    desk.json("export --from fork --since 300 --out x.zip");
    assert_eq!(desk.verdict("x.zip --resume kept", 5)["status"], "FAILED");
    let tables = "log tables fork --resume other --out tables";
    desk.run(tables).failed(5, "wattle log compare");
    desk.forget();
    desk.run(tables).failed(5, "--out");
}

#[test]
fn settlement_explanation_is_the_same_from_a_cached_state_or_a_partial_export() {
    let desk = Fixture::new();
    desk.json("log cut full --month 2026-08 --out august.zip");
    let explain = |export: &str, day: u64| {
        let interval = FIRST.plus(day * 96 + 47);
        desk.json(&format!(
            "statement explain --point 1 --interval {interval} --export {export}"
        ))
    };
    let early = explain("full --resume kept", 26);
    assert!(desk.path("kept.explain").exists());
    let late = explain("full", 32);
    assert_eq!(explain("full --resume kept", 32), late);
    assert_eq!(explain("full --resume kept", 26), early);
    let cut = explain("august.zip", 32);
    for key in ["credit", "amounts", "orders", "entry"] {
        assert!(!late[key].is_null() && cut[key] == late[key], "{key}");
    }
    assert_eq!(cut["meters"][0]["registered"], cut["opening_seal"]);
}

#[test]
fn browser_verifier_reports_match_the_cli_and_need_a_verified_export() {
    let desk = Fixture::new();
    desk.json("log cut full --month 2026-08 --out august.zip");
    let inspect = |name: &str| {
        let source = wattle_region::archive::Files::open(&desk.path(name)).unwrap();
        let policy = fs::read(desk.path("policy")).unwrap();
        wattle_verifier::Inspection::of(Box::new(source), &policy, "", &mut |_| {})
    };
    fs::write(desk.path("full/tile/0/000"), [0; 8_192]).unwrap();
    let cut = inspect("august.zip");
    let damaged = inspect("full");
    for (name, command) in [
        ("green", "carbon green"),
        ("carbon", "carbon report"),
        ("surveillance", "surveillance"),
    ] {
        let page = desk.run(&format!(
            "{command} --export august.zip --month 2026-08 --format html"
        ));
        assert_eq!(
            cut.printable(&format!("{name}/2026-08")),
            page.succeeded().stdout
        );
        assert_eq!(cut.printable(&format!("{name}/2026-07")), "");
        assert_eq!(damaged.printable(&format!("{name}/2026-08")), "");
    }
}
