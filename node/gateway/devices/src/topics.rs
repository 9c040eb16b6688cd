//! MQTT profiles, which describe how a meter's values are published.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use serde_json::Value;

use crate::address::ParsedAddress;
use crate::error::DeviceError;
use crate::point::Unit;
use crate::record::find;
use crate::snapshot::Direction;
use tr::tr;

/// The files that come with this library.
pub(crate) const EMBEDDED: [(&str, &str); 7] = [
    ("acrel-flat", include_str!("../topics/acrel-flat.toml")),
    ("acrel-nested", include_str!("../topics/acrel-nested.toml")),
    ("acrel-points", include_str!("../topics/acrel-points.toml")),
    ("evcc", include_str!("../topics/evcc.toml")),
    (
        "home-assistant",
        include_str!("../topics/home-assistant.toml"),
    ),
    ("tasmota", include_str!("../topics/tasmota.toml")),
    ("zigbee2mqtt", include_str!("../topics/zigbee2mqtt.toml")),
];

/// An MQTT profile.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Topics {
    /// The publishers that the profile covers.
    title: String,
    /// The document that specifies the messages.
    source: String,
    /// How the profile was tested.
    tried: String,
    /// Whether a value is sent when it changes, so that the last one holds until the next.
    #[serde(default)]
    pub(crate) on_change: bool,
    /// The publisher's status topic.
    pub(crate) online: Option<StatusTopic>,
    #[serde(default)]
    pub(crate) total: BTreeMap<Direction, ValueAt>,
    pub(crate) power: Option<ValueAt>,
    /// The transformer ratios that are set in the meter.
    #[serde(default)]
    pub(crate) ratio: Vec<ValueAt>,
    /// The path of a list or object that holds one record for each meter or time.
    pub(crate) each: Option<String>,
    /// The path of the meter's serial number in a record, or `$key` for the record's own name.
    pub(crate) serial: Option<String>,
    /// The path of the time of measurement, in the record or else in the message.
    pub(crate) time: Option<String>,
    /// What a record says if the gateway has reached the meter.
    pub(crate) valid: Option<ValidityCondition>,
}

/// A value that a valid record has.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ValidityCondition {
    pub(crate) path: String,
    pub(crate) says: String,
}

/// A publisher's status topic.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct StatusTopic {
    pub(crate) topic: String,
    /// The payload that means online.
    pub(crate) says: String,
}

/// The location of a value in MQTT messages.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ValueAt {
    /// The subtopic below the address's topic.
    #[serde(default)]
    topic: String,
    /// The dotted path to the value in a JSON record. Each step is a name, a list index, or `id=28`
    /// for the item with that field. If the path is empty, the message itself is the number.
    #[serde(default)]
    pub(crate) path: String,
    #[serde(default)]
    unit: Unit,
    /// Whether the publisher uses the opposite sign.
    #[serde(default)]
    reversed: bool,
}

impl Topics {
    /// Loads the profile that an MQTT address names. MQTT profiles cannot be detected.
    pub(crate) fn named(place: &ParsedAddress, name: Option<&str>) -> Result<Topics, DeviceError> {
        let unnamed = || DeviceError::Unnamed {
            at: place.at.clone(),
            profiles: Topics::names(),
        };
        let mut topics = Topics::find(name.ok_or_else(unnamed)?)?;
        if let Some(direction) = place.options.counts {
            topics
                .count(direction)
                .map_err(|reason| DeviceError::address(&place.at, reason))?;
        }
        Ok(topics)
    }

    /// Looks up a profile by name, or by a file path that ends in `.toml`.
    fn find(name: &str) -> Result<Topics, DeviceError> {
        let odd = |reason: String| DeviceError::profile(name, reason);
        let embedded = EMBEDDED.iter().find(|(known, _)| *known == name);
        let text = match embedded {
            Some((_, text)) => (*text).to_owned(),
            None if name.ends_with(".toml") => crate::profile::read_text(Path::new(name))?,
            None => {
                let names = Topics::names();
                return Err(odd(tr!("the available MQTT profiles are {names}", names)));
            }
        };
        let topics: Topics = toml::from_str(&text).map_err(|error| odd(error.to_string()))?;
        if topics.total.is_empty() {
            Err(odd(tr!(
                "expected at least one energy register, such as [total.import]"
            )))
        } else {
            Ok(topics)
        }
    }

    /// The names of the built-in profiles.
    fn names() -> String {
        EMBEDDED.map(|(name, _)| name).join(", ")
    }

    /// Reassigns the forward total to `direction`.
    fn count(&mut self, direction: Direction) -> Result<(), String> {
        if self.total.contains_key(&Direction::Import) {
            self.total.remove(&Direction::Export);
        }
        match self.total.pop_first() {
            Some((before, total)) if self.total.is_empty() => {
                self.total.insert(direction, total);
                // Publishers report power as positive in the direction that they count.
                let is_outward =
                    |direction| !matches!(direction, Direction::Import | Direction::Charge);
                if let Some(power) = &mut self.power {
                    power.reversed ^= is_outward(direction) != is_outward(before);
                }
                Ok(())
            }
            _ => Err(tr!(
                "`counts` requires a profile with exactly one energy register"
            )),
        }
    }

    /// The profile's title, source and test status.
    #[cfg(test)]
    fn head(&self) -> [&str; 3] {
        [&self.title, &self.source, &self.tried]
    }
}

impl ValueAt {
    /// The whole topic.
    pub(crate) fn topic(&self, base: &str) -> String {
        if self.topic.is_empty() {
            base.to_owned()
        } else {
            format!("{base}/{}", self.topic)
        }
    }

    /// Whether this is a JSON record about other values on the same topic.
    pub(crate) fn is_omitted(&self, record: &Value) -> bool {
        let parent = self
            .path
            .rsplit_once('.')
            .map_or(&*self.path, |(parent, _)| parent);
        !parent.is_empty() && record.is_object() && find(record, parent).is_none()
    }

    /// The value in whole watts or watt-hours. None if the record has none.
    pub(crate) fn value(&self, record: &Value) -> Option<i64> {
        let number: f64 = match find(record, &self.path)? {
            Value::String(text) => text.trim().parse().ok()?,
            // Tasmota can report one value per phase.
            Value::Array(phases) if !phases.is_empty() => {
                phases.iter().map(Value::as_f64).sum::<Option<f64>>()?
            }
            value => value.as_f64()?,
        };
        let scaled = (number * self.unit.size() as f64).round();
        let sign = if self.reversed { -1 } else { 1 };
        // Above 2^53 a float cannot represent every watt-hour. NaN also fails this comparison.
        (scaled.abs() < 9_007_199_254_740_992.0).then_some(scaled as i64 * sign)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(at: &ValueAt, payload: &[u8]) -> Option<i64> {
        at.value(&crate::record::parse(payload))
    }

    #[test]
    fn each_mqtt_profile_parses_and_cites_its_source() {
        for (name, _) in EMBEDDED {
            let topics = Topics::find(name).unwrap();
            assert!(topics.head().iter().all(|part| part.len() > 10), "{name}");
        }
        let error = Topics::find("acme").unwrap_err().to_string();
        assert!(error.contains("zigbee2mqtt"), "{error}");
    }

    #[test]
    fn value_is_read_from_a_bare_number_or_a_json_path() {
        let tasmota = Topics::find("tasmota").unwrap();
        let total = &tasmota.total[&Direction::Import];
        let message = br#"{"Time":"x","ENERGY":{"Total":1234.567,"Power":42}}"#;
        assert_eq!(value(total, message), Some(1_234_567));
        assert_eq!(value(&tasmota.power.unwrap(), message), Some(42));
        assert_eq!(value(total, br#"{"ENERGY":{"Total":"2.5"}}"#), Some(2_500));
        assert_eq!(
            value(total, br#"{"ENERGY":{"Total":[1,2.5,3]}}"#),
            Some(6_500)
        );
        assert_eq!(value(total, br#"{"ENERGY":{"Total":[1,null,3]}}"#), None);
        for odd in [&b"{"[..], b"{}", b"\xff", br#"{"ENERGY":{"Total":1e300}}"#] {
            assert_eq!(value(total, odd), None);
        }
        let sensor = Topics::find("home-assistant").unwrap();
        let total = &sensor.total[&Direction::Import];
        assert_eq!(value(total, b" 12.34\n"), Some(12_340));
        assert_eq!(value(total, b"unavailable"), None);
        assert_eq!(value(total, b"NaN"), None);
    }
}
