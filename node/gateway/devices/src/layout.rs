//! Register layouts, which map a device's registers to a snapshot.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::battery::BatteryAt;
use crate::connection::ConnectionAt;
use crate::number::text;
use crate::point::{Image, Point};
use crate::snapshot::{Direction, Identity, Snapshot};
use tr::tr;

/// Registers that one request may ask for, by the Modbus specification.
pub(crate) const REQUEST_REGISTERS_MAX: u16 = 125;

/// The register locations of a snapshot's values, from a profile's tables `identity`, `power`,
/// `grid`, `register`, `battery`, `state`, `connection`, `clock`, `ratio` and `billing`.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Layout {
    #[serde(default)]
    pub(crate) identity: IdentityAt,
    pub(crate) power: Option<Point>,
    /// Power at the connection to the grid.
    pub(crate) grid: Option<Point>,
    pub(crate) battery: Option<BatteryAt>,
    #[serde(default)]
    pub(crate) register: BTreeMap<Direction, Point>,
    pub(crate) state: Option<StateAt>,
    pub(crate) connection: Option<ConnectionAt>,
    pub(crate) clock: Option<Point>,
    /// The current and voltage transformer ratios that are set in the meter.
    #[serde(default)]
    pub(crate) ratio: Vec<Point>,
    #[serde(default)]
    pub(crate) billing: BillingAt,
}

/// The time-of-use and maximum-demand registers for imported energy.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BillingAt {
    #[serde(default)]
    pub(crate) bands: Vec<Point>,
    pub(crate) demand: Option<Point>,
    /// The previous month's maximum demand.
    pub(crate) last_demand: Option<Point>,
}

impl BillingAt {
    pub(crate) fn points(&self) -> impl Iterator<Item = &Point> {
        self.bands
            .iter()
            .chain(&self.demand)
            .chain(&self.last_demand)
    }
}

/// The tables of a file that a layout is made of.
pub(crate) const TABLES: [&str; 10] = [
    "identity",
    "power",
    "grid",
    "register",
    "battery",
    "state",
    "connection",
    "clock",
    "ratio",
    "billing",
];

/// The locations of a device's manufacturer, model and serial number.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityAt {
    pub(crate) manufacturer: Option<TextAt>,
    pub(crate) model: Option<TextAt>,
    pub(crate) serial: Option<TextAt>,
}

/// A text that is fixed by the profile or read from registers.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(untagged)]
pub(crate) enum TextAt {
    Fixed(String),
    Words { at: u16, words: u16 },
}

/// The location of a device's operating state.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct StateAt {
    pub(crate) at: u16,
    /// Numbers and what they mean.
    pub(crate) names: Vec<(u16, String)>,
}

/// A run of registers that is read with one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) first: u16,
    pub(crate) words: u16,
    /// Whether a device may lack it.
    pub(crate) is_optional: bool,
}

impl TextAt {
    fn span(&self) -> Option<(u16, u16)> {
        match self {
            TextAt::Fixed(_) => None,
            TextAt::Words { at, words } => Some((*at, *words)),
        }
    }

    fn text(&self, image: &Image, base: u16) -> String {
        match self {
            TextAt::Fixed(text) => text.clone(),
            TextAt::Words { at, words } => image
                .words(base.wrapping_add(*at), *words)
                .map_or_else(String::new, text),
        }
    }
}

impl Layout {
    /// Validates the register ranges and battery writes. The error says what to change.
    pub(crate) fn check(&self) -> Result<(), String> {
        let identity = &self.identity;
        let texts = [&identity.manufacturer, &identity.model, &identity.serial];
        let texts = texts.into_iter().flatten().filter_map(TextAt::span);
        self.battery.as_ref().map_or(Ok(()), BatteryAt::check)?;
        if self.billing.bands.len() > 5 {
            return Err(tr!("a meter has at most five time-of-use bands"));
        }
        let values = self
            .points()
            .chain(self.billing.points())
            .flat_map(Point::needs);
        for (at, words) in texts.chain(values) {
            if !(1..=REQUEST_REGISTERS_MAX).contains(&words) || at.checked_add(words).is_none() {
                return Err(tr!(
                    "invalid range of {words} registers starting at {at}; read 1 to {words_max} \
                     registers below address 65535",
                    words,
                    at,
                    REQUEST_REGISTERS_MAX
                ));
            }
        }
        Ok(())
    }

    /// Only what is needed to read and validate these totals.
    pub(crate) fn for_totals(&self, wanted: &[Direction]) -> Layout {
        let is_solar = wanted.contains(&Direction::Generation);
        let mut register = self.register.clone();
        register.retain(|direction, _| {
            wanted.contains(direction)
                || is_solar && matches!(direction, Direction::Charge | Direction::Discharge)
        });
        let battery = self.battery.clone().filter(|_| is_solar);
        Layout {
            identity: self.identity.clone(),
            register,
            battery: battery.map(|battery| BatteryAt {
                backup_level: None,
                ..battery
            }),
            ..Layout::default()
        }
    }

    /// The requests that read all values. Values at most `gap` registers apart share a request, so
    /// that they are sampled at the same time.
    pub(crate) fn spans(&self, base: u16, gap: u16) -> Vec<Span> {
        let identity = &self.identity;
        let texts = [&identity.manufacturer, &identity.model, &identity.serial];
        let texts = texts.into_iter().flatten().filter_map(TextAt::span);
        let mut needed: Vec<(bool, u16, u16)> = texts
            .map(|(at, words)| (false, at, words))
            .chain(self.state.iter().map(|state| (false, state.at, 1)))
            .chain(self.connection.iter().flat_map(ConnectionAt::needs))
            .collect();
        for point in self.points() {
            let needs = point.needs();
            needed.extend(needs.map(|(at, words)| (point.optional, at, words)));
        }

        let flag = self.connection.iter().filter_map(ConnectionAt::flag_need);
        let mut spans = join(needed, base, gap);
        spans.extend(join(flag.collect(), base, gap));
        spans
    }

    /// Decodes the registers in `image`, or explains which value is invalid.
    pub(crate) fn snapshot(&self, image: &Image, base: u16) -> Result<Snapshot, String> {
        let text = |text: &Option<TextAt>| {
            text.as_ref()
                .map_or_else(String::new, |text| text.text(image, base))
        };
        let identity = &self.identity;
        let mut snapshot = Snapshot {
            identity: Identity {
                manufacturer: text(&identity.manufacturer),
                model: text(&identity.model),
                serial: text(&identity.serial),
            },
            ..Snapshot::default()
        };
        for (direction, point) in &self.register {
            let register = point.register(*direction, image, base)?;
            snapshot.registers.extend(register);
        }
        let value = |point: &Option<Point>| image.value(point.as_ref(), base);
        snapshot.power_w = value(&self.power)?;
        snapshot.grid_w = value(&self.grid)?;
        if let Some(battery) = &self.battery {
            snapshot.battery = battery.decode_battery(image, base)?;
        }
        let factors = self
            .ratio
            .iter()
            .map(|point| point.value(image, base).ok().flatten());
        let ratio = factors.reduce(|one, other| one?.checked_mul(other?));
        snapshot.ratio = ratio.flatten().filter(|ratio| *ratio > 0);
        snapshot.clock = value(&self.clock)?;
        snapshot.state = self
            .state
            .as_ref()
            .and_then(|state| state.name(image, base));
        let connection = self.connection.as_ref();
        snapshot.grid_state = connection.and_then(|it| it.decode(image, base));
        Ok(snapshot)
    }

    fn points(&self) -> impl Iterator<Item = &Point> {
        let battery = self.battery.iter().flat_map(BatteryAt::points);
        let fallbacks = self
            .register
            .values()
            .filter_map(|it| it.fallback.as_deref());
        let values = self.register.values().chain(fallbacks).chain(battery);
        values
            .chain(&self.power)
            .chain(&self.grid)
            .chain(&self.clock)
            .chain(&self.ratio)
            .chain(self.connection.iter().flat_map(|it| &it.frequency))
    }
}

/// Merges register ranges, given as `(is_optional, address, length)`, into as few requests as `gap`
/// and the request size limit allow.
pub(crate) fn join(mut needed: Vec<(bool, u16, u16)>, base: u16, gap: u16) -> Vec<Span> {
    needed.sort_unstable();
    let mut spans: Vec<Span> = Vec::new();
    for (is_optional, at, words) in needed {
        let end = at.saturating_add(words);
        if let Some(last) = spans.last_mut() {
            let last_end = last.first.saturating_add(last.words);
            let is_near = at <= last_end.saturating_add(gap);
            let joined = end.max(last_end) - last.first;
            if last.is_optional == is_optional && is_near && joined <= REQUEST_REGISTERS_MAX {
                last.words = joined;
                continue;
            }
        }
        spans.push(Span {
            first: at,
            words,
            is_optional,
        });
    }
    spans
        .iter_mut()
        .for_each(|span| span.first = span.first.wrapping_add(base));
    spans
}

impl StateAt {
    fn name(&self, image: &Image, base: u16) -> Option<String> {
        let number = *image.words(base.wrapping_add(self.at), 1)?.first()?;
        let named = self.names.iter().find(|(known, _)| *known == number);
        Some(named.map_or_else(|| format!("state {number:#06x}"), |(_, name)| name.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::profile::Profiles;
    use crate::sunspec;
    use proptest::prelude::*;
    use wattle_testkit::properties;
    use wattle_testkit::property::occurs;

    /// All layouts that come with this package.
    fn layouts() -> Vec<Layout> {
        let profiles = Profiles::embedded().unwrap();
        let found = profiles
            .names()
            .map(|name| profiles.find(name).unwrap().layout);
        let models = [1, 103, 113, 122, 124, 203, 213, 701].map(|id| sunspec::layout(id).unwrap());
        found.chain(models).collect()
    }

    #[test]
    fn nearby_registers_are_read_in_one_request() {
        let profiles = Profiles::embedded().unwrap();
        let layout = profiles.find("huawei-sun2000").unwrap().layout;
        let spans = layout.spans(0, 20);
        let meter = spans.iter().find(|span| span.first == 37_100).unwrap();
        assert_eq!((meter.words, meter.is_optional), (23, true));
        for span in layout.spans(0, u16::MAX) {
            assert!(span.words <= REQUEST_REGISTERS_MAX, "{span:?}");
        }
        // With a gap of 0, each needed register is read once and no others are read.
        let alone: u16 = layout.spans(0, 0).iter().map(|span| span.words).sum();
        assert_eq!(alone, 25 + 1 + 2 + 1 + 2 + 1 + 2 + 4 + 5 + 4 + 2 + 1 + 1);
    }

    properties! {
        #[test]
        fn arbitrary_registers_cause_no_panic(
            base in prop_oneof![Just(0), Just(40_002), any::<u16>()],
            words in proptest::collection::vec(
                prop_oneof![
                    Just(0), Just(1), Just(0x7FFF), Just(0x8000), Just(0xFFFF), any::<u16>(),
                ],
                REQUEST_REGISTERS_MAX as usize,
            ),
        ) {
            for layout in layouts() {
                let mut image = Image::default();
                for span in layout.spans(base, 20) {
                    image.add(span.first, words[..usize::from(span.words)].to_vec());
                }
                let Ok(snapshot) = layout.snapshot(&image, base) else { continue };
                occurs("a register", !snapshot.registers.is_empty());
                for register in snapshot.registers {
                    prop_assert!(register.energy.0 >= 0 && register.resolution_wh >= 1);
                }
            }
        }
    }
}
