//! Headers of portals, inverters and meters, with invented readings: what is taken of each.

use crate::tables::{read_as, reading_lines};

/// Reads two lines under a header and compares the meters and their first readings.
#[track_caller]
fn portal(header: &str, rows: [&str; 2], words: &[&str], expected: &[&str]) {
    let text = format!("{header}\n{}\n{}\n", rows[0], rows[1]);
    let words = [&["zone=Europe/Vienna"], words].concat();
    let file = match read_as(&text, &words) {
        Ok(file) => file,
        Err(error) => panic!("{error}\n{text}"),
    };
    let first = reading_lines(&file)
        .into_iter()
        .filter(|line| line.contains(" 00:00+"));
    assert_eq!(first.collect::<Vec<_>>(), expected, "{text}");
}

#[test]
fn consumption_column_is_found_in_utility_portal_exports() {
    let load = &["load 2024-06-03 00:00+02:00 250"];
    let day = ["03.06.2024 00:00", "03.06.2024 00:15"];
    let rows = |behind: [&str; 2]| {
        [
            format!("{};{}", day[0], behind[0]),
            format!("{};{}", day[1], behind[1]),
        ]
    };
    let check = |header: &str, behind: [&str; 2], words: &[&str]| {
        let rows = rows(behind);
        portal(header, [&rows[0], &rows[1]], words, load);
    };
    check(
        "Messzeitpunkt;Gemessener Verbrauch (kWh);Ersatzwert;",
        ["0,25;;", "0,3;;"],
        &[],
    );
    check(
        "Datum;kWh;kW;Status",
        ["0,25;1;OK", "0,3;1,2;OK"],
        &["load"],
    );
    check(
        "Beginn der Messreihe;Ende der Messreihe;Messwert in kWh",
        ["03.06.2024 00:15;0,25", "03.06.2024 00:30;0,3"],
        &["load"],
    );
    check(
        " Start;Ende;Zählerstand (kWh) - Verbrauch;Vorschub (kWh) - Verbrauch",
        [
            "03.06.2024 00:15;1.250,5;0,25",
            "03.06.2024 00:30;1.250,8;0,3",
        ],
        &[],
    );
    check(
        "Start;Ende;Verbrauch (kWh) - Gesamtverbrauch",
        ["03.06.2024 00:15;0,25", "03.06.2024 00:30;0,3"],
        &[],
    );
    check(
        "Ablesezeitpunkt;Zaehlerstand Einheitstarif;Zaehlerstand Hochtarif;Verbrauch Einheitstarif;Verbrauch Hochtarif",
        ["1250.5;;0.25;", "1250.8;;0.3;"],
        &["kWh"],
    );
    portal(
        "Startdatum;Startuhrzeit;Enddatum;Enduhrzeit;Verbrauch (in kWh);Status",
        [
            "03.06.2024;00:00;03.06.2024;00:15;0,25;VALID",
            "03.06.2024;00:15;03.06.2024;00:30;0,3;VALID",
        ],
        &[],
        load,
    );
    portal(
        "Datum;Zeit;kWh;Status",
        [
            "03.06.2024;00:00:00;0,25;VAL",
            "03.06.2024;00:15:00;0,3;VAL",
        ],
        &["load"],
        load,
    );
}

#[test]
fn meter_number_and_unit_are_read_from_their_own_columns() {
    portal(
        "sep=;\nAnlagennummer;Zaehlpunkt;Tarif;Verbrauchszeitraum Beginn;Verbrauchszeitraum Ende;Verbrauch;Einheit",
        [
            "4711;AT00;;03.06.2024 00:00;03.06.2024 00:15;0,013;KWH",
            "4711;AT00;;03.06.2024 00:15;03.06.2024 00:30;0,008;KWH",
        ],
        &[],
        &["load 4711 2024-06-03 00:00+02:00 13"],
    );
    portal(
        "DatumUhrzeit;Typ;OBIS-Code;Verbrauch;Einheit",
        [
            "03.06.2024 00:00;x;1-1:1.9.0;0,25;kWh",
            "03.06.2024 00:00;x;1-1:2.9.0;0,5;kWh",
        ],
        &[],
        &[
            "import 2024-06-03 00:00+02:00 250",
            "export 2024-06-03 00:00+02:00 500",
        ],
    );
}

#[test]
fn self_consumption_and_status_columns_are_not_read_as_meters() {
    portal(
        "Messzeitpunkt;Verbrauch (kWh);Qualität;Restnetzbezug (kWh);Qualität;Eigendeckung (kWh);Qualität",
        [
            "03.06.2024 00:00;0,25;L1;0,2;L1;0,05;L1",
            "03.06.2024 00:15;0,3;L1;0,3;L1;0;L1",
        ],
        &[],
        &[
            "load 2024-06-03 00:00+02:00 250",
            "import 2024-06-03 00:00+02:00 200",
        ],
    );
    portal(
        "Zeitstempel;Ladezustand [%];Solarproduktion [W];Batterie Laden [W];Batterie Entladen [W];\
         Netzeinspeisung [W];Netzbezug [W];Hausverbrauch [W];Abregelungsgrenze [W]",
        [
            "03.06.2024 00:00:00;45;0;0;200;0;100;300;5000",
            "03.06.2024 00:15:00;43;0;0;200;0;100;300;5000",
        ],
        &[],
        &[
            "load 2024-06-03 00:00+02:00 75",
            "pv 2024-06-03 00:00+02:00 0",
            "charge 2024-06-03 00:00+02:00 0",
            "discharge 2024-06-03 00:00+02:00 50",
            "import 2024-06-03 00:00+02:00 25",
            "export 2024-06-03 00:00+02:00 0",
        ],
    );
}

#[test]
fn pv_yield_column_is_preferred_to_inverter_yield() {
    portal(
        "Anlagenbericht\nStatistikzeitraum;PV-Ertrag (kWh);Wechselrichter-Ertrag (kWh);Eigenverbrauch (kWh)",
        ["2024-06-03 00:00;0;0,5;0,5", "2024-06-03 00:15;0;0,5;0,5"],
        &[],
        &["pv 2024-06-03 00:00+02:00 0"],
    );
}

/// Prices and numbers of contracts and devices stand beside what was used.
#[test]
fn cost_and_identifier_columns_are_not_read_as_meters() {
    portal(
        "Consumption (kwh), Estimated Cost Inc. Tax (p), Start, End",
        [
            "0.25, 3.2, 2024-06-03T00:00+02:00, 2024-06-03T00:15+02:00",
            "0.3, 3.4, 2024-06-03T00:15+02:00, 2024-06-03T00:30+02:00",
        ],
        &[],
        &["load 2024-06-03 00:00+02:00 250"],
    );
    portal(
        "MPRN,Meter Serial Number,Read Value,Read Date and End Time",
        [
            "10001234567,000071,0.25,03-06-2024 00:15",
            "10001234567,000071,0.3,03-06-2024 00:30",
        ],
        &["kWh", "load", "day-first"],
        &["load 10001234567 2024-06-03 00:00+02:00 250"],
    );
    portal(
        "Kundennummer;Zeit;Wirkarbeit kWh",
        [
            "10001234567;2024-06-03 00:00;0,25",
            "10001234567;2024-06-03 00:15;0,3",
        ],
        &["load"],
        &["load of Wirkarbeit 2024-06-03 00:00+02:00 250"],
    );
    // What stands above another table is no name.
    portal(
        "Contract;Kind of data\n71;Load curve\nTimestamp;Value",
        ["2024-06-03T00:00+02:00;1000", "2024-06-03T00:15+02:00;1200"],
        &["W", "load"],
        &["load 2024-06-03 00:00+02:00 250"],
    );
}

#[test]
fn time_ranges_and_unix_timestamps_are_accepted_in_the_time_column() {
    let load = &["load 2024-06-03 00:00+02:00 250"];
    portal(
        "Energy consumption time period,Usage (kWh)",
        [
            "2024-06-03 00:00:00 to 2024-06-03 00:15:00,0.25",
            "2024-06-03 00:15:00 to 2024-06-03 00:30:00,0.3",
        ],
        &["load"],
        load,
    );
    portal(
        "timestamp,load_kwh",
        ["1717365600,0.25", "1717366500,0.3"],
        &[],
        load,
    );
}

/// The readings that `wattle log tables` writes.
#[test]
fn readings_table_exported_from_the_ledger_can_be_imported() {
    portal(
        "entry,item,recorded_utc,interval,end_local,end_utc,meter,meter_kind,point,participant,\
         participant_name,register_kwh,by,outcome,reason",
        [
            "93,0,2024-06-02T22:31:00Z,1908184,2024-06-03T00:15:00+02:00,2024-06-02T22:15:00Z,1,load,1,1,\
             rolling-mill,172.328,meter,done,",
            "93,1,2024-06-02T22:31:00Z,1908185,2024-06-03T00:30:00+02:00,2024-06-02T22:30:00Z,1,load,1,1,\
             rolling-mill,342.559,meter,done,",
        ],
        &["energy", "decimal-point"],
        &["load 1 of rolling-mill 2024-06-03 00:00+02:00 172328"],
    );
}

/// Chinese and British load curves number the parts of a day.
#[test]
fn numbered_period_columns_are_read_as_times_of_day() {
    let parts = |word: &str, count: u32| -> String {
        (1..=count).map(|part| format!(",{word}{part}")).collect()
    };
    let values = |count: u32| -> String { (1..=count).map(|part| format!(",{part}")).collect() };
    let row = |day: &str, count: u32| format!("{day},71{}", values(count));
    portal(
        &format!("日期,户号{}", parts("P", 96)),
        [&row("2024-06-03", 96), &row("2024-06-04", 96)],
        &["kW", "load"],
        &[
            "load 71 2024-06-03 00:00+02:00 250",
            "load 71 2024-06-04 00:00+02:00 250",
        ],
    );
    portal(
        &format!("Date,MPAN{}", parts("HH", 48)),
        [&row("2024-06-03", 48), &row("2024-06-04", 48)],
        &["kWh", "load", "spread"],
        &[
            "load 71 2024-06-03 00:00+02:00 500",
            "load 71 2024-06-04 00:00+02:00 500",
        ],
    );
}

#[test]
fn time_columns_that_end_at_24_00_are_read_as_interval_ends() {
    let text = "电表编号,日期,0:15,0:30,24:00\n0071,2024-06-03,1,2,3\n0071,2024-06-04,4,5,6\n";
    let file = read_as(text, &["kWh"]).unwrap();
    let lines = reading_lines(&file);
    assert_eq!(lines[0], "meter 0071 2024-06-03 00:00+08:00 1000");
    assert_eq!(lines[2], "meter 0071 2024-06-03 23:45+08:00 3000");
    assert_eq!(lines[3], "meter 0071 2024-06-04 00:00+08:00 4000");
}
