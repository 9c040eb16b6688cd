//! Reads opening hours, typed in English or Chinese.

use wattle_words::moment;

use super::{ALL_DAY, HOLIDAY, OpeningHours, SUNDAY, Week};

const WEEKDAYS: [(&str, &str); 7] = [
    ("monday", "一"),
    ("tuesday", "二"),
    ("wednesday", "三"),
    ("thursday", "四"),
    ("friday", "五"),
    ("saturday", "六"),
    ("sunday", "日"),
];
const SYNONYMS: [(&str, &str); 18] = [
    ("星期", "周"),
    ("周天", "周日"),
    ("节假日", " holidays "),
    ("工作日", " mon-fri "),
    ("weekdays", "mon-fri"),
    ("周末", " sat-sun "),
    ("weekends", "sat-sun"),
    ("每天", " mon-sun "),
    ("daily", "mon-sun"),
    ("全天", " 0-24 "),
    ("24/7", "mon-sun 0-24"),
    ("休息", " off "),
    ("closed", "off"),
    ("至", "-"),
    ("到", "-"),
    ("～", "-"),
    ("~", "-"),
    (" to ", "-"),
];

/// Times apply to the days before them and add up. `off` clears those days.
pub(super) fn parse(text: &str) -> Option<OpeningHours> {
    let words = words(text);
    if words == ["auto"] || words == ["自动"] {
        return Some(OpeningHours(None));
    }
    // Shifts that pass midnight are kept apart, so that `off` does not cut one short.
    let mut open = [0_u64; 8];
    let mut lists_holidays = false;
    let mut days = Vec::new();
    let mut has_times = false;
    for word in &words {
        if let Some(more) = day_range(word) {
            if std::mem::take(&mut has_times) {
                days.clear();
            }
            lists_holidays |= more == [HOLIDAY];
            days.extend(more);
            continue;
        }
        days.first()?;
        has_times = true;
        for day in &days {
            open[*day] = match word.as_str() {
                "off" => 0,
                times => open[*day] | time_range(times)?,
            };
        }
    }
    let mut week: [u32; 8] = std::array::from_fn(|day| {
        let previous = if day == HOLIDAY { day } else { (day + 6) % 7 };
        (open[day] | open[previous] >> 24) as u32 & ALL_DAY
    });
    if !lists_holidays {
        week[HOLIDAY] = week[SUNDAY];
    }
    has_times.then_some(OpeningHours(Some(Week(week))))
}

/// Lowercase English words, each of which is a range of days, a range of times or a keyword.
fn words(text: &str) -> Vec<String> {
    let mut text = text.to_lowercase();
    for (synonym, word) in SYNONYMS {
        text = text.replace(synonym, word);
    }
    for (english, chinese) in WEEKDAYS {
        text = text.replace(&format!("周{chinese}"), &format!(" {english} "));
    }
    let text = moment::simplified(&text).replace([',', ';', '、'], " ");
    let parts: Vec<&str> = text.split('-').map(str::trim).collect();
    let text = parts.join("-");
    text.split_whitespace().map(str::to_owned).collect()
}

/// `mon`, `mon-fri`, `sat-mon` or `holidays`.
fn day_range(word: &str) -> Option<Vec<usize>> {
    if ["holiday", "holidays"].contains(&word) {
        return Some(vec![HOLIDAY]);
    }
    let day = |name: &str| {
        let mut names = WEEKDAYS.iter();
        names.position(|(english, _)| name.len() >= 2 && english.starts_with(name))
    };
    let (first, last) = word.split_once('-').unwrap_or((word, word));
    let first = day(first)?;
    let last = day(last)?;
    let later = 0..=(last + 7 - first) % 7;
    Some(later.map(|later| (first + later) % 7).collect())
}

/// One bit for each hour that `8-18` or `22:30-06:00` touches, counted from the day's start.
fn time_range(word: &str) -> Option<u64> {
    let (start, end) = word.split_once('-')?;
    let from = minutes(start)?;
    let mut until = minutes(end)?;
    if until <= from {
        // `9-5` more likely ends in the afternoon than on the next morning.
        if from <= 12 * 60 && !end.starts_with('0') {
            return None;
        }
        until += 24 * 60;
    }
    (from < 24 * 60).then(|| (1 << until.div_ceil(60)) - (1 << (from / 60)))
}

fn minutes(time: &str) -> Option<u32> {
    let time = time.strip_suffix(':').unwrap_or(time);
    let (hour, minute) = time.split_once(':').unwrap_or((time, "00"));
    let number = |digits: &str| {
        let is_plain = digits.len() <= 2 && digits.bytes().all(|byte| byte.is_ascii_digit());
        digits.parse::<u32>().ok().filter(|_| is_plain)
    };
    let minute = number(minute).filter(|value| minute.len() == 2 && *value < 60)?;
    Some(60 * number(hour)? + minute).filter(|minutes| *minutes <= 24 * 60)
}
