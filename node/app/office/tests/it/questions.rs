//! The importer's questions can all be answered through form fields.
use wattle_office::Fields;
use wattle_office::upload::{Kind, Parsed, options};
use wattle_words::language::{Language, within};

fn parse(kind: Kind, fields: &Fields, file: &str) -> Parsed {
    Parsed::of(
        kind,
        format!("{}\n{file}", &fields.address("")[1..]).as_bytes(),
        480,
        None,
    )
}

/// Checks that both languages offer an option, and answers with it.
fn answer(kind: Kind, file: &str, option: &str, value: &str) -> Parsed {
    wattle_office::enable_translation();
    for language in [Language::English, Language::Chinese] {
        let stop = within(language, || parse(kind, &Fields::default(), file))
            .stop
            .unwrap();
        assert!(
            stop.options.iter().any(|it| it == option) && !stop.text.contains("--"),
            "{stop:?}"
        );
    }
    let fields = match value {
        "" => Fields::default().with("as:file", option),
        _ => Fields::default().with(&format!("fill:{option}"), value),
    };
    let parsed = parse(kind, &fields, file);
    assert!(parsed.stop.is_none(), "{parsed:?}");
    parsed
}

#[test]
fn answer_to_an_import_question_determines_the_imported_energy() {
    let curve = |header: &str, more: &str| {
        format!("{header}\n2027-01-04 10:00,8{more}\n2027-01-04 10:15,4{more}\n")
    };
    for (file, option, value, total_wh) in [
        (curve("start,value", ""), "kW", "", 3_000),
        (curve("start,kWh,倍率", ",80"), "secondary", "", 960_000),
        (
            curve("start,kWh", "") + "2027-01-04 10:15,5\n",
            "last",
            "",
            13_000,
        ),
        (
            "表号,上期示数(kWh),本期示数(kWh)\nA,10,25\n".to_owned(),
            "date=YYYY-MM-DD",
            "2027-01-01",
            15_000,
        ),
    ] {
        assert_eq!(
            answer(Kind::Readings, &file, option, value).series[0]
                .total()
                .0,
            total_wh,
            "{file}"
        );
    }
}

#[test]
fn unrecognized_bank_credit_column_can_be_named_in_the_import_form() {
    let parsed = answer(
        Kind::Bank,
        "交易日期,对方户名,进账\n2027-01-05,食堂,12.50\n",
        "column:NAME=credit",
        "进账",
    );
    let parsed: Parsed = serde_json::from_slice(&serde_json::to_vec(&parsed).unwrap()).unwrap();
    let payment = &parsed.transactions[0];
    assert_eq!(
        (payment.date, payment.amount.0),
        (jiff::civil::date(2027, 1, 5), 12_500_000_000)
    );
}

#[test]
fn cell_that_looks_like_a_flag_adds_no_choice() {
    let file = "start,kWh\n2027-01-04 10:00,8\n2027-01-04 10:15,--as MWh\n";
    let stop = parse(Kind::Readings, &Fields::default(), file)
        .stop
        .unwrap();
    assert!(stop.options.is_empty(), "{stop:?}");
}

#[test]
fn every_option_of_the_importer_has_a_label() {
    for option in wattle_files::WORDS.replace(" or ", ", ").split(", ") {
        assert!(options::label(option).is_some(), "{option}");
    }
}

#[test]
fn import_form_cannot_load_an_options_profile_from_the_nodes_disk() {
    let file = "start,kWh\n2027-01-04 10:00,8\n2027-01-04 10:15,4\n";
    assert!(
        parse(Kind::Readings, &Fields::default(), file)
            .stop
            .is_none()
    );
    assert!(
        parse(
            Kind::Readings,
            &Fields::default().with("as:file", "profile=saved.txt"),
            file
        )
        .stop
        .is_some()
    );
}
