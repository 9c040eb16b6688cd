//! The wording of weekly schedules.

use tr::tr;
use wattle_formats::event::ScheduleEntry;

/// The days and hours of an entry, such as `Mon-Wed,Sat 08:00-18:00`.
pub fn period_text(entry: &ScheduleEntry) -> String {
    let names = day_names();
    let days: Vec<usize> = (0..7)
        .filter(|day| entry.weekdays & (1 << day) != 0)
        .collect();
    let runs = days
        .chunk_by(|day, next| day + 1 == *next)
        .map(|run| match *run {
            [first, .., last] => format!("{}-{}", names[first], names[last]),
            _ => names[run[0]].clone(),
        });
    let [from, until] = [entry.from_quarter, entry.until_quarter].map(time);
    format!("{} {from}-{until}", runs.collect::<Vec<_>>().join(","))
}

/// The short names of the weekdays, from Monday.
pub fn day_names() -> [String; 7] {
    [
        tr!("Mon"),
        tr!("Tue"),
        tr!("Wed"),
        tr!("Thu"),
        tr!("Fri"),
        tr!("Sat"),
        tr!("Sun"),
    ]
}

/// The time of day after so many intervals, up to `24:00`.
pub fn time(quarter: u8) -> String {
    format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15)
}
