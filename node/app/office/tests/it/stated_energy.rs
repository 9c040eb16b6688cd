//! What a file states is compared with what the ledger will bill.
//!
//! On November 1 the mill stands at 4,100 kWh behind a ratio of 10, and the shop at 3,100 kWh with
//! a rating of 100 kW.

use wattle_files::{Answer, ReadOptions, Zone};
use wattle_office::Fields;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_office::readings::meaning::Meanings;
use wattle_office::readings::meters::Mapping;
use wattle_office::upload::readings::{self, Row};
use wattle_office::upload::{Kind, Parsed};

use super::bills::{Random, seeds};
use super::office::Office;

pub(super) fn preview(office: &Office, file: &str, query: &str) -> Row {
    let mut parsed = Parsed::of(
        Kind::Readings,
        format!("{query}\n{file}").as_bytes(),
        480,
        None,
    );
    assert!(parsed.stop.is_none(), "{file}: {:?}", parsed.stop);
    let fields = Fields::decode(query.as_bytes());
    office
        .at_counter(|park, records| readings::preview(&mut parsed, &fields, park, records))
        .remove(0)
}

/// Whether the stated energy is doubted, and whether that stops a script.
fn doubt(row: &Row) -> Option<bool> {
    let doubt = row
        .doubts
        .iter()
        .find(|it| it.code == DoubtCode::StatedEnergy);
    doubt.map(|it| it.kind == DoubtKind::Mistake)
}

#[test]
fn one_mistyped_cell_beside_a_stated_total_is_a_question_and_a_correct_sheet_is_none() {
    let office = Office::before_readings();
    for seed in seeds(0..40) {
        let mut random = Random(seed);
        let mut pick = |low, high| random.between(low, high) as i64;
        let (asset, previous, ratio) = [("MILL", 4_100, 10), ("SHOP", 3_100, 1)][seed as usize % 2];
        let advance = pick(2_000, 4_000);
        let truth = [previous + advance, advance * ratio];
        let [header, cell] = match pick(0, 3) {
            0 => [",上月读数".to_owned(), format!(",{previous}")],
            1 => [",倍率".to_owned(), format!(",{ratio}")],
            _ => Default::default(),
        };
        let sheet = |[register, kwh]: [i64; 2]| {
            format!(
                "抄表日期,表号{header},本月读数,用电量(kWh)\n2026-12-01,{asset}{cell},{register},{kwh}"
            )
        };

        let row = preview(&office, &sheet(truth), "");
        assert!(!row.needs_decision(), "seed {seed}: {row:?}");
        assert_eq!(row.energy, Some(i128::from(truth[1]) * 1_000));

        let mut typed = truth;
        typed[pick(0, 1) as usize] += [-900, -20, 10, 300][pick(0, 3) as usize];
        let row = preview(&office, &sheet(typed), "");
        assert_eq!(doubt(&row), Some(true), "seed {seed}: {row:?}");
        assert!(row.actions.is_empty(), "seed {seed}");
    }
}

#[test]
fn question_shows_both_figures_and_the_answer_bills_the_readings() {
    let office = Office::before_readings();
    let sheet = "抄表日期,表号,本月读数,用电量(kWh)\n2026-12-01,MILL,7400,30000";
    let row = preview(&office, sheet, "");
    let text = &row.stop.unwrap().text;
    assert!(text.contains("30,000") && text.contains("33,000"), "{text}");

    let checked = Fields::default().with(&format!("checked:{}", row.title), "stated_energy");
    let row = preview(&office, sheet, &checked.address("")[1..]);
    assert_eq!(
        (row.needs_decision(), row.energy),
        (false, Some(33_000_000))
    );
}

#[test]
fn figure_that_rounding_the_ratio_or_its_period_explains_stops_no_script() {
    let office = Office::before_readings();
    for (rows, query, expected) in [
        ("2026-12-01,MILL,7100,30009", "", None),
        ("2026-12-01,MILL,7100,30010", "", Some(true)),
        ("2026-12-01,MILL,7100,3000", "", Some(false)),
        ("2026-12-01,MILL,7100,3000", "as:0=secondary", None),
        // The first row is recorded already.
        (
            "2026-11-01,SHOP,3100,7\n2026-12-01,SHOP,6100,3000",
            "",
            None,
        ),
        // The days before the report are billed too.
        (
            "2026-11-20,SHOP,5000,90\n2026-11-21,SHOP,5110,110",
            "",
            Some(false),
        ),
        // Each register opens its day.
        (
            "2026-11-01,SHOP,3100,90\n2026-11-02,SHOP,3190,110",
            "",
            None,
        ),
    ] {
        let sheet = format!("抄表日期,表号,读数(kWh),用电量(kWh)\n{rows}");
        assert_eq!(doubt(&preview(&office, &sheet, query)), expected, "{rows}");
    }
}

/// Whether a script's 总电量 is read as energy, unless the script stops.
fn is_energy(office: &Office, rows: &str, words: &[&str]) -> Option<bool> {
    let mut options = ReadOptions::default();
    options.default_zone = Some(Zone::fixed(480));
    options.accepts_totals = true;
    options.has_registry = true;
    words.iter().for_each(|it| options.add(it).unwrap());

    let file = format!("月份,表号,总电量(kWh)\n{rows}");
    let meanings = Meanings::read(file.as_bytes(), &options).unwrap();
    match office.at_counter(|park, records| meanings.decide(&Mapping::default(), park, records)) {
        Ok(file) => Some(file.series[0].totals.is_some()),
        Err(question) => {
            assert_eq!(*question.answers, [Answer::Energy, Answer::Register]);
            None
        }
    }
}

#[test]
fn total_under_a_month_takes_the_meaning_that_the_ledger_proves() {
    let dated: &[&str] = &["date=2026-12-01"];
    let office = Office::before_readings();
    for (rows, words, expected) in [
        ("2026-11,SHOP,3000", dated, Some(true)),
        ("2026-11,SHOP,3000", &[], Some(true)),
        ("2026-11,SHOP,6100", dated, None),
        ("2026-11,SHOP,6100", &[], None),
        // The rating allows 75,600 kWh in November.
        ("2026-11,SHOP,77000", dated, Some(false)),
        ("2026-11,SHOP,77000", &[], None),
        // One register that is mistyped does not make the others energy.
        ("2026-11,SHOP,610\n2026-11,MILL,7100", dated, None),
    ] {
        assert_eq!(
            is_energy(&office, rows, words),
            expected,
            "{rows} {words:?}"
        );
    }

    // A script may run again, once the shop is recorded at 6,100 kWh.
    let office = Office::new();
    assert_eq!(is_energy(&office, "2026-11,SHOP,6100", dated), Some(false));
    assert_eq!(is_energy(&office, "2026-11,SHOP,3000", dated), Some(true));
}
