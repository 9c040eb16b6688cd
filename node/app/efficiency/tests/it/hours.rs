//! Stated opening hours.

use wattle_efficiency::hours::{HoursSource, OpeningHours};

use super::*;

pub(super) fn stated(hours: &str) -> Inputs {
    Inputs {
        opening_hours: Some(hours.parse().unwrap()),
        ..Inputs::default()
    }
}

#[test]
fn opening_hours_are_parsed_from_common_english_and_chinese_notations() {
    for (typed, expected) in [
        ("mon-fri 8-18", "Mon-Fri 08:00-18:00"),
        ("Monday to Friday 8:30 – 17:30", "Mon-Fri 08:00-18:00"),
        (
            "weekdays 8-12,13-17, Sat 8-12",
            "Mon-Fri 08:00-12:00,13:00-17:00; Sat 08:00-12:00",
        ),
        (
            "周一至周五8：00～18：00；星期六 9点到12点",
            "Mon-Fri 08:00-18:00; Sat 09:00-12:00",
        ),
        ("Mo,We 9-17", "Mon 09:00-17:00; Wed 09:00-17:00"),
        ("Sun 22:00-06:00", "Mon 00:00-06:00; Sun 22:00-24:00"),
        (
            "daily 9-21; Mon off; holidays off",
            "Tue-Sun 09:00-21:00; holidays off",
        ),
        ("Sat-Mon 9-17", "Mon 09:00-17:00; Sat-Sun 09:00-17:00"),
        ("24/7", "Mon-Sun 00:00-24:00"),
        ("每天 全天", "Mon-Sun 00:00-24:00"),
        ("daily off", "Mon-Sun off"),
        (" Auto ", "auto"),
    ] {
        let hours: OpeningHours = typed.parse().unwrap();
        assert_eq!(hours.to_string(), expected);
        assert_eq!(expected.parse(), Ok(hours));
    }
    for typed in [
        "",
        "Mon-Fri",
        "8-18",
        "Mon 8-18; Sat",
        "Mon 9-5",
        "Mon 9am-5pm",
        "Mon 8-25",
        "Mon 24-03",
        "Mon 8:60-9",
        "Mon 8:5-9",
        "Mon +8-18",
        "Mon 8",
        "S 8-18",
        "Mon-holidays 8-18",
    ] {
        assert!(typed.parse::<OpeningHours>().is_err(), "{typed}");
    }
}

#[test]
fn stated_opening_hours_persist_until_they_are_replaced() {
    let source = |inputs: &Inputs| {
        let report = EfficiencyReport::new(site(14, office), inputs);
        report.schedule.unwrap().source
    };
    let inputs = stated("Mon-Sat 8-18").with(measures(&[3], Daily::new()));
    let inputs = inputs.unwrap();
    assert_eq!(source(&inputs), HoursSource::Stated);
    assert_eq!(
        source(&inputs.with(stated("auto")).unwrap()),
        HoursSource::Inferred
    );
}

#[test]
fn stated_opening_hours_decide_whether_saturday_load_counts_as_idle() {
    let site = site(91, |day, hour| {
        office(if day % 7 == 5 { 0 } else { day }, hour)
    });
    let report = |hours| EfficiencyReport::new(site.clone(), &stated(hours));
    for (hours, closed) in [("auto", 108.0), ("Mon-Sat 8-18", 108.0), ("24/7", 0.0)] {
        near(idle_kwh(&report(hours)), 20.0 * closed * 365.0 / 7.0, 1e-9);
    }
    let report = report("Mon-Fri 8-18");
    near(
        idle_kwh(&report),
        (20.0 * 118.0 + 800.0) * 365.0 / 7.0,
        1e-9,
    );
    assert_eq!(
        report.schedule.as_ref().unwrap().closed.to_string(),
        "Mon-Fri 00:00-08:00,18:00-24:00; Sat-Sun 00:00-24:00"
    );
    let mut text = Vec::new();
    report
        .document(&Default::default(), None, |_, _| ())
        .write_text(&mut text)
        .unwrap();
    assert!(
        String::from_utf8(text)
            .unwrap()
            .contains("00:00-08:00, 18:00-24:00")
    );
}

#[test]
fn holiday_load_counts_as_idle_only_if_stated_opening_hours_exclude_holidays() {
    let mut site = site(56, office);
    for day in &mut site.days[21..26] {
        day.is_workday = false;
    }
    let idle = |hours| idle_kwh(&EfficiencyReport::new(site.clone(), &stated(hours)));
    let usual = 20.0 * 118.0 * 365.0 / 7.0;
    near(idle("auto"), usual, 1e-9);
    near(idle("Mon-Fri, holidays 8-18"), usual, 1e-9);
    near(
        idle("Mon-Fri 8-18"),
        usual + 5.0 * 1_000.0 * 365.0 / 56.0,
        1e-9,
    );
}
