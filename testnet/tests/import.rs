//! Files as parks: their days, gaps and bills.

use std::fmt::Write;

use wattle_files::{FlagKind, ReadOptions};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_testnet::audit::audit;
use wattle_testnet::import::{ImportError, Imported, read};
use wattle_testnet::keyring::Keyring;
use wattle_testnet::profile::{MeterKind, ParkProfile, first_interval_of, park_time};
use wattle_testnet::record::record;
use wattle_testnet::replay::{ParkPrices, replay};
use wattle_testnet::script::ItemsPerEvent;

use crate::wording;

/// The first line of the simplest form.
const HEADER: &str = "participant,building,meter,interval_start,watt_hours\n";

/// Start of a quarter hour of a July day, as a file writes it.
fn stamp(day: u64, quarter: u64) -> String {
    let hour = quarter / 4;
    let minute = quarter % 4 * 15;
    format!("2016-07-{day:02}T{hour:02}:{minute:02}:00+08:00")
}

/// The interval of the same quarter hour.
fn interval(day: i8, quarter: u64) -> DeliveryInterval {
    let first = first_interval_of(jiff::civil::date(2016, 7, day));
    first.unwrap().plus(quarter)
}

fn load(quarter: u64) -> u64 {
    10_000 + quarter * 37 % 1_000
}

/// The lines of whole days from 8 July on, of a mill with a roof and an office without.
fn days(count: u64) -> Vec<String> {
    let mut lines = Vec::new();
    for day in 8..8 + count {
        for quarter in 0..96 {
            let at = stamp(day, quarter);
            let sun = match quarter {
                28..68 => 30_000,
                _ => 0,
            };
            lines.push(format!("mill,North,load,{at},{}", load(quarter)));
            lines.push(format!("mill,North,pv,{at},{sun}"));
            lines.push(format!("office,South,load,{at},4000"));
        }
    }
    lines
}

fn try_import(
    lines: &[String],
    days: Option<u64>,
    words: &[&str],
) -> Result<Imported, ImportError> {
    let mut options = ReadOptions::default();
    for word in words {
        options.add(word).unwrap();
    }
    read(
        HEADER.to_owned() + &lines.join("\n"),
        "test",
        days,
        &options,
    )
}

fn import(lines: &[String]) -> Imported {
    try_import(lines, None, &[]).unwrap()
}

/// What a tenant's load meter read in all settled intervals.
fn used(profile: &ParkProfile, tenant: &str) -> i64 {
    let mut meters = profile.meters.iter();
    let meter = meters.find(|meter| meter.participant == tenant && meter.meter == MeterKind::Load);
    let energy = &meter.unwrap().energy;
    profile
        .settled_intervals()
        .map(|interval| energy[&interval].0)
        .sum()
}

fn kinds(imported: &Imported) -> Vec<FlagKind> {
    imported.flags.iter().map(|flag| flag.kind).collect()
}

#[test]
fn two_day_import_forecasts_from_the_first_day_and_settles_the_second() {
    let imported = import(&days(2));
    assert_eq!((imported.flags.len(), imported.notes.len()), (0, 0));
    assert_eq!(imported.readings_cut_off, 0);
    let profile = imported.profile;
    assert_eq!(
        (profile.first_interval, profile.days()),
        (interval(9, 0), 1)
    );
    let points = profile.points.iter().map(|point| &point.participant[..]);
    assert_eq!(points.collect::<Vec<_>>(), ["mill", "office"]);
    let net = profile.net_energy(profile.points[0].point, interval(8, 40));
    assert_eq!(net, Some(WattHours(30_000 - 10_480)));
}

#[test]
fn imported_park_places_orders_only_if_synthetic_orders_are_requested() {
    let sold = |imported: &Imported| {
        let report = replay(&imported.profile, &ParkPrices::bundled()).unwrap();
        let forward = report.total(|point| point.sold_forward);
        (forward.0 > 0, report.total(|point| point.sold_pool).0 > 0)
    };
    let mut imported = import(&days(2));
    assert_eq!(sold(&imported), (false, true));
    imported.invent_orders();
    assert_eq!(sold(&imported), (true, true));
}

#[test]
fn a_main_meter_is_not_billed_as_a_tenant() {
    let mut options = ReadOptions::default();
    options.add("main=office").unwrap();
    let file = format!("{HEADER}{}", days(1).join("\n"));
    let profile = read(file, "test", None, &options).unwrap().profile;
    let points = profile.points.iter().map(|point| &point.participant[..]);
    assert_eq!(points.collect::<Vec<_>>(), ["mill"]);
}

#[test]
fn a_participant_in_two_buildings_has_two_points() {
    let mut lines = days(1);
    lines.extend((0..96).map(|quarter| format!("mill,South,load,{},500", stamp(8, quarter))));
    let profile = import(&lines).profile;
    assert_eq!(
        (profile.participants.len(), profile.buildings.len()),
        (2, 2)
    );
    let points = profile.points.iter();
    let points: Vec<_> = points
        .map(|point| (point.point.0, &point.participant[..], point.building.0))
        .collect();
    assert_eq!(points, [(1, "mill", 1), (2, "mill", 2), (3, "office", 2)]);
}

#[test]
fn rated_power_is_the_peak_interval_power_rounded_up_to_kilowatts() {
    let profile = import(&days(2)).profile;
    let rated = profile.points[0].rated;
    // The greatest quarter hours are 10,996 Wh, which is 43,984 W, and 30,000 Wh, exactly 120 kW.
    assert_eq!((rated.load_watts, rated.pv_watts), (44_000, 120_000));
    assert_eq!((rated.charge_watts, rated.discharge_watts), (0, 0));
}

#[test]
fn a_mostly_empty_last_day_is_dropped() {
    let mut lines = days(2);
    lines.push(format!("mill,North,load,{},1", stamp(10, 0)));
    let imported = import(&lines);
    assert_eq!((imported.readings_cut_off, imported.profile.days()), (1, 1));
    assert_eq!(imported.flags, []);
}

#[test]
fn half_complete_last_day_is_kept_and_its_gap_is_flagged() {
    let mut lines = days(2);
    lines.extend((0..48).map(|quarter| format!("office,South,load,{},4000", stamp(10, quarter))));
    let imported = import(&lines);
    assert_eq!(imported.profile.days(), 2);
    let gaps: Vec<_> = imported
        .flags
        .iter()
        .map(|flag| (flag.kind, flag.intervals))
        .collect();
    assert_eq!(
        gaps,
        [
            (FlagKind::Gap, 96),
            (FlagKind::Gap, 96),
            (FlagKind::Gap, 48)
        ]
    );
    assert_eq!(used(&imported.profile, "office"), 192 * 4_000);
}

#[test]
fn a_single_day_is_settled_without_forecasts() {
    let profile = import(&days(1)).profile;
    assert_eq!(
        (profile.first_interval, profile.days()),
        (interval(8, 0), 1)
    );
}

#[test]
fn import_rejects_zero_days_and_more_days_than_are_available_or_allowed() {
    let error = try_import(&days(2), Some(2), &[]).unwrap_err();
    assert!(
        matches!(
            error,
            ImportError::TooFewDays {
                available: 1,
                wanted: 2
            }
        ),
        "{error}"
    );
    assert!(error.to_string().contains("--days 1"), "{error}");
    assert!(matches!(
        try_import(&days(2), Some(0), &[]),
        Err(ImportError::NoDays)
    ));
    let far = ["2015-01-01", "2016-02-05"].map(|day| format!("mill,North,load,{day}T00:00Z,1"));
    let error = try_import(&far, None, &[]).unwrap_err();
    assert!(
        matches!(error, ImportError::TooLong { days: 401 }),
        "{error}"
    );
    wording::check_with(&error.to_string(), "401");
}

/// October and March of Vienna: a lone day, and one behind another.
#[test]
fn daylight_saving_days_are_imported_with_92_or_100_intervals() {
    for (month, day, change, length) in [(10, 27, (12, 2, 1), 100), (3, 31, (8, 1, 2), 92)] {
        let (at, before, after) = change;
        let lines = |first_day: u64| -> Vec<String> {
            let mut lines = Vec::new();
            for date in first_day..=day {
                let quarters = if date == day { length } else { 96 };
                for place in 0..quarters {
                    let has_changed = date == day && place >= at;
                    // The local time jumps when the offset changes.
                    let quarter = if has_changed {
                        place + 96 - length
                    } else {
                        place
                    };
                    let offset = if has_changed { after } else { before };
                    let hour = quarter / 4;
                    let minute = quarter % 4 * 15;
                    lines.push(format!(
                        "bakery,Hall,load,2024-{month:02}-{date:02}T{hour:02}:{minute:02}+0{offset}:00,{}",
                        load(place)
                    ));
                }
            }
            lines
        };
        let expected: u64 = (0..length).map(load).sum();
        for first_day in [day, day - 1] {
            let imported = import(&lines(first_day));
            assert_eq!(imported.flags, [], "{month}");
            let profile = imported.profile;
            assert_eq!((profile.intervals, profile.days()), (length, 1), "{month}");
            assert_eq!(used(&profile, "bakery"), expected as i64, "{month}");
        }
        // The same instants in UTC make whole days too, which begin with the first reading.
        let in_utc = |line: &String| {
            let fields: Vec<&str> = line.split(',').collect();
            let instant: jiff::Timestamp = fields[3].parse().unwrap();
            format!("bakery,Hall,load,{instant},{}", fields[4])
        };
        let lines: Vec<String> = lines(day - 1).iter().map(in_utc).collect();
        let imported = import(&lines);
        assert_eq!(
            (imported.readings_cut_off, imported.profile.intervals),
            (0, length),
            "{month}"
        );
        assert_eq!(
            used(&imported.profile, "bakery"),
            expected as i64,
            "{month}"
        );
    }
}

#[test]
fn imported_days_start_at_midnight_in_the_time_zone_of_the_file() {
    let lines = days(2);
    let lines: Vec<String> = lines
        .iter()
        .map(|line| line.replace("+08:00", "+02:00"))
        .collect();
    let imported = import(&lines);
    assert_eq!(imported.flags, []);
    assert_eq!(
        park_time(imported.profile.first_interval),
        "2016-07-09 06:00"
    );
}

/// The printed report and the recorded ledger agree on the total, despite gaps in load and
/// generation, and a spike.
#[test]
fn replay_report_matches_the_recorded_ledger_despite_gaps_and_spikes() {
    let mut whole = import(&days(3));
    whole.invent_orders();
    let mut lines = days(3);
    let is_lost = |line: &String| {
        let load = (32..56).any(|quarter| line.contains(&format!("load,{}", stamp(10, quarter))));
        load && line.starts_with("mill") || line.contains(&format!("pv,{}", stamp(9, 3)))
    };
    lines.retain(|line| !is_lost(line));
    let spike = format!("office,South,load,{}", stamp(9, 50));
    let line = lines
        .iter_mut()
        .find(|line| line.starts_with(&spike))
        .unwrap();
    *line = format!("{spike},64000000");
    let mut imported = import(&lines);
    imported.invent_orders();
    let expected = [FlagKind::Gap, FlagKind::Gap, FlagKind::Gap, FlagKind::Spike];
    assert_eq!(kinds(&imported), expected);
    let profile = imported.profile;
    assert_eq!(
        profile.points[1].rated.load_watts, 16_000,
        "a spike rates no meter"
    );

    let prices = ParkPrices::bundled();
    let printed = replay(&profile, &prices).unwrap();
    let out = tempfile::tempdir().unwrap();
    let keyring = Keyring::from_seed([3; 32]);
    record(
        &profile,
        &prices,
        &keyring,
        ItemsPerEvent::default(),
        out.path(),
    )
    .unwrap();
    let export = out.path().join("export");
    let policy = out.path().join("policy");
    let recorded = audit(&export, &policy, &mut |_| {}).unwrap();
    assert!(recorded.verified, "{:#?}", recorded.claims);
    let paid = printed.total_money(|point| point.paid);
    assert_eq!(recorded.total_money(|tenant| tenant.paid_ncny), paid);
    // All days are identical, so the estimates equal the missing readings.
    let expected = replay(&whole.profile, &prices).unwrap();
    assert_eq!(paid, expected.total_money(|point| point.paid));
}

#[test]
fn register_half_hourly_and_kwh_files_import_the_same_consumption() {
    let expected = import(&days(2)).profile;
    let mut registers = [5_000_000_u64, 700_000, 9_000_000];
    let counted = days(2).into_iter().enumerate().map(|(place, line)| {
        let (start, energy) = line.rsplit_once(',').unwrap();
        registers[place % 3] += energy.parse::<u64>().unwrap();
        format!("{start},{}", registers[place % 3])
    });
    let counted: Vec<String> = counted.collect();
    let error = try_import(&counted, None, &[]).unwrap_err().to_string();
    wording::check_with(&error, "--as register");
    let imported = try_import(&counted, None, &["register"]).unwrap().profile;
    for tenant in ["mill", "office"] {
        assert_eq!(used(&imported, tenant), used(&expected, tenant));
    }

    let halves: Vec<String> = days(2)
        .iter()
        .filter(|line| line.contains(":00:00+") || line.contains(":30:00+"))
        .map(|line| line.replace(",4000", ",8000"))
        .collect();
    let error = try_import(&halves, None, &[]).unwrap_err().to_string();
    wording::check_with(&error, "30 --as spread");
    let imported = try_import(&halves, None, &["spread"]).unwrap().profile;
    assert_eq!(used(&imported, "office"), used(&expected, "office"));
}

#[test]
fn import_meter_is_used_as_load_unless_a_load_meter_exists() {
    let mut text = "Zeit;Netzbezug (kWh);Einspeisung (kWh)\n".to_owned();
    for quarter in 0..96 {
        writeln!(
            text,
            "{};2,5;{}",
            stamp(8, quarter),
            u64::from(quarter % 96 == 48)
        )
        .unwrap();
    }
    let imported = read(text, "test", None, &ReadOptions::default()).unwrap();
    assert_eq!(used(&imported.profile, "tenant"), 96 * 2_500);
    wording::check(&imported.notes[0]);
    let mut lines = days(1);
    lines.extend((0..96).map(|quarter| format!("mill,North,import,{},999", stamp(8, quarter))));
    let imported = import(&lines);
    let expected: u64 = (0..96).map(load).sum();
    assert_eq!(used(&imported.profile, "mill"), expected as i64);
    assert_eq!(imported.notes.len(), 1);
    wording::check_with(&imported.notes[0], "import mill North");
}
