//! Adds readable times beside the interval numbers in JSON.

use serde_json::Value;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::checks::billing::time_argument;

/// The keys under which the tenants' commands print an interval.
const KEYS: [&str; 10] = [
    "at",
    "day",
    "first",
    "from",
    "full_until",
    "interval",
    "last",
    "next_interval",
    "to",
    "until",
];

/// The years 2000 to 2100. Some of the keys also name points, whose numbers are far lower.
const INTERVALS: std::ops::Range<u64> = 1_051_872..4_558_272;

/// Gives each interval a key that ends in `_time`, with its start as `--at` accepts it.
pub(super) fn add(value: &mut Value, utc_offset_minutes: i16) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|it| add(it, utc_offset_minutes)),
        Value::Object(object) => {
            // A book's `traded.last` is a price.
            for (_, inner) in object.iter_mut().filter(|(key, _)| *key != "traded") {
                add(inner, utc_offset_minutes);
            }

            for key in KEYS {
                let number = object.get(key).and_then(Value::as_u64);
                if let Some(number) = number.filter(|it| INTERVALS.contains(it)) {
                    let time = time_argument(DeliveryInterval(number), utc_offset_minutes);
                    object.entry(format!("{key}_time")).or_insert(time.into());
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn intervals_gain_their_park_time_and_other_numbers_do_not() {
        let mut value = json!({
            "orders": [{ "interval": 1_980_928, "until": null }],
            "transfer": { "from": 1, "to": 2 },
            "traded": { "last": 1_200_000 },
        });
        let mut expected = value.clone();
        expected["orders"][0]["interval_time"] = "2026-07-01T00:00".into();

        super::add(&mut value, 480);
        assert_eq!(value, expected);
    }
}
