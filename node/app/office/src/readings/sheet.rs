//! The sheet that a meter reader fills in, and that then imports without questions.

use wattle_reports::sheet::{Cell, Sheet};
use wattle_words::date::Date;
use wattle_words::language::{self, Language};

use crate::{Park, Records, directory};

/// The importer's own terms in English and Chinese, which is why they are not in the catalog. The
/// last five are needed only for time-of-use meters.
const HEADINGS: [[&str; 2]; 11] = [
    ["Tenant", "户名"],
    ["Meter", "电表"],
    ["Asset number", "资产编号"],
    ["Reading date", "抄表日期"],
    [">Previous reading (kWh)", ">上期读数(kWh)"],
    [">Current reading (kWh)", ">本期读数(kWh)"],
    [">Sharp register (kWh)", ">尖读数(kWh)"],
    [">Peak register (kWh)", ">峰读数(kWh)"],
    [">Shoulder register (kWh)", ">平读数(kWh)"],
    [">Valley register (kWh)", ">谷读数(kWh)"],
    [">Deep valley register (kWh)", ">深谷读数(kWh)"],
];
const BANDS: usize = 5;
/// It comes last, so that the other columns keep their positions.
const DEMAND_HEADING: [&str; 2] = [">Maximum demand (kW)", ">最大需量(kW)"];

/// One row for each meter that is read by hand, dated on the nearest reading day.
pub fn blank(park: Park<'_>, records: &dyn Records) -> Sheet {
    let due = directory::nearest_reading_day(park);
    let meters = directory::hand_read(park, records);
    let setup = |id| park.setup(id, park.now);
    let has_bands = meters
        .iter()
        .any(|meter| !setup(meter.id).windows.is_empty());
    let width = HEADINGS.len() - if has_bands { 0 } else { BANDS };

    let rows = meters.into_iter().map(|meter| {
        let date = if meter.latest.interval.next() < due {
            Date::of(due.start(), park.offset())
        } else {
            park.today()
        };
        let mut row = vec![
            Cell::Text(meter.owner),
            Cell::Text(format!("#{}", meter.id)),
            Cell::Text(setup(meter.id).asset.unwrap_or_default()),
            Cell::Date(date),
            Cell::Number(meter.latest.register.0.into(), 3),
        ];
        row.resize(width + 1, Cell::Text(String::new()));
        row
    });

    let column = usize::from(language::current_language() == Language::Chinese);
    Sheet {
        title: tr::tr!("Readings"),
        header: HEADINGS[..width]
            .iter()
            .chain([&DEMAND_HEADING])
            .map(|names| names[column].to_owned())
            .collect(),
        rows: rows.collect(),
    }
}
