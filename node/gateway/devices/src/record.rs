//! The records of an MQTT message: which meter each is about, and when it was measured.

use serde_json::Value;

use crate::topics::Topics;

/// Where a profile without `serial` looks for one, so that it never mixes two meters.
const SERIAL_NAMES: [&str; 3] = ["meterSN", "deviceSN", "serial"];
/// Larger Unix times are in milliseconds.
const SECONDS_MAX: i64 = 100_000_000_000;

/// One meter's values at one time.
pub(crate) struct Record<'a> {
    pub(crate) values: &'a Value,
    pub(crate) serial: Option<String>,
    /// Unix milliseconds by the device's clock.
    pub(crate) time_ms: Option<i64>,
    pub(crate) is_valid: bool,
}

/// Parses a payload as JSON, or else as a single string.
pub(crate) fn parse(payload: &[u8]) -> Value {
    serde_json::from_slice(payload).unwrap_or_else(|_| String::from_utf8_lossy(payload).into())
}

/// The records of a message, oldest first. `zone_s` applies to times without an offset.
pub(crate) fn records<'a>(message: &'a Value, topics: &Topics, zone_s: i64) -> Vec<Record<'a>> {
    let all: Vec<(&str, &Value)> = match topics.each.as_ref().map(|path| find(message, path)) {
        None => vec![("", message)],
        Some(Some(Value::Array(items))) => items.iter().map(|item| ("", item)).collect(),
        Some(Some(Value::Object(items))) => {
            items.iter().map(|(key, item)| (&key[..], item)).collect()
        }
        Some(_) => Vec::new(),
    };
    let record = |(key, values): (&str, &'a Value)| {
        let at = |path: &str| {
            find(values, path)
                .or_else(|| find(message, path))
                .and_then(text)
        };
        Record {
            values,
            serial: match topics.serial.as_deref() {
                // A key such as `0_9001` has the gateway's port before the serial number.
                Some("$key") => key.rsplit('_').next().map(str::to_owned),
                Some(path) => at(path),
                None => SERIAL_NAMES.into_iter().find_map(at),
            },
            time_ms: topics
                .time
                .as_deref()
                .and_then(at)
                .and_then(|it| time_ms(&it, zone_s)),
            is_valid: topics.valid.as_ref().is_none_or(|valid| {
                at(&valid.path).is_none_or(|state| state.eq_ignore_ascii_case(&valid.says))
            }),
        }
    };
    let mut records: Vec<_> = all.into_iter().map(record).collect();
    records.sort_by_key(|record| record.time_ms);
    records
}

/// Follows a dotted path. An empty one leads to the value itself, and `|` separates alternatives.
pub(crate) fn find<'a>(value: &'a Value, path: &str) -> Option<&'a Value> {
    if path.contains('|') {
        return path.split('|').find_map(|it| find(value, it));
    }
    let mut steps = path.split('.').filter(|step| !step.is_empty());
    steps.try_fold(value, |value, step| match (value, step.split_once('=')) {
        (Value::Array(items), Some((name, wanted))) => items
            .iter()
            .find(|item| item.get(name).and_then(text).is_some_and(|it| it == wanted)),
        (Value::Array(items), None) => items.get(step.parse::<usize>().ok()?),
        _ => value.get(step),
    })
}

/// The paths of a message's values, as a profile would write them.
pub(crate) fn paths(value: &Value) -> Vec<String> {
    const PATHS_MAX: usize = 80;
    let step = |(index, item): (usize, &Value)| {
        item.get("id")
            .and_then(text)
            .map_or(index.to_string(), |id| format!("id={id}"))
    };
    let children: Vec<(String, &Value)> = match value {
        Value::Object(items) => items
            .iter()
            .map(|(key, item)| (key.clone(), item))
            .collect(),
        Value::Array(items) => items.iter().enumerate().map(step).zip(items).collect(),
        _ => return vec![String::new()],
    };
    let below = |(name, item): (String, &Value)| {
        let name: String = name.escape_debug().take(40).collect();
        paths(item)
            .into_iter()
            .map(move |rest| format!("{name}.{rest}").trim_end_matches('.').to_owned())
    };
    children
        .into_iter()
        .flat_map(below)
        .take(PATHS_MAX)
        .collect()
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.trim().to_owned()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Reads Unix seconds or milliseconds, `20260701121500`, or an ISO 8601 time.
fn time_ms(text: &str, zone_s: i64) -> Option<i64> {
    let local: jiff::civil::DateTime = match (text.parse::<i64>(), text.parse::<jiff::Timestamp>())
    {
        (Ok(_), _) if text.len() == 14 => format!("{}T{}", &text[..8], &text[8..]).parse().ok()?,
        (Ok(seconds @ ..SECONDS_MAX), _) => return seconds.checked_mul(1_000),
        (Ok(milliseconds), _) => return Some(milliseconds),
        (_, Ok(moment)) => return Some(moment.as_millisecond()),
        _ => text.parse().ok()?,
    };
    Some(
        jiff::tz::Offset::UTC
            .to_timestamp(local)
            .ok()?
            .as_millisecond()
            - zone_s * 1_000,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_timestamp_format_parses_to_the_same_instant() {
        let all =
            "1782879300|1782879300000|20260701121500|2026-07-01 12:15:00|2026-07-01T04:15:00Z";
        for text in all.split('|') {
            assert_eq!(time_ms(text, 8 * 3_600), Some(1_782_879_300_000), "{text}");
        }
        assert_eq!(time_ms("20261301121500", 0), None);
    }
}
