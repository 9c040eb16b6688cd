//! Encodes a simulated device's values as registers, according to its profile.

use std::collections::BTreeMap;

use crate::battery::BatteryAt;
use crate::connection::{ConnectionAt, GridState, NOT_IMPLEMENTED};
use crate::error::DeviceError;
use crate::layout::{Layout, REQUEST_REGISTERS_MAX, TextAt};
use crate::number::Kind;
use crate::point::Point;
use crate::profile::Profile;
use crate::snapshot::{Direction, Snapshot};
use crate::sunspec;

/// Which registers a simulated device has.
pub(crate) enum RegisterMap {
    /// A profile, and the generation register of its `pv-input` variant.
    Profile(Box<Profile>, Option<Point>),
    SunSpec {
        /// The models in order, with their lengths.
        models: Vec<(u16, u16, Layout)>,
        no_end: bool,
    },
    Registers(RegisterBank),
}

/// Registers by address. Requests for absent ones are rejected.
#[derive(Clone, Default)]
pub(crate) struct RegisterBank(BTreeMap<u16, u16>);

/// Lengths of SunSpec models, from the standard.
const LENGTHS: [(u16, u16); 17] = [
    (1, 66),
    (101, 50),
    (102, 50),
    (103, 50),
    (111, 60),
    (112, 60),
    (113, 60),
    (122, 44),
    (124, 24),
    (201, 105),
    (202, 105),
    (203, 105),
    (204, 105),
    (211, 124),
    (212, 124),
    (213, 124),
    (214, 124),
];
/// Model 701 has its own length.
const LENGTH_701: u16 = 153;
const SUNSPEC_BASE: u16 = 40_000;
/// The simulated battery's rated power, to which percentage setpoints refer.
const SIMULATED_FULL_W: i64 = 20_000;

impl RegisterMap {
    pub(crate) fn sunspec(ids: &[u16], no_end: bool) -> Result<RegisterMap, DeviceError> {
        let mut models = Vec::new();
        for id in [1].iter().chain(ids) {
            let layout = sunspec::layout(*id).ok_or_else(|| DeviceError::Profile {
                name: format!("sunspec model {id}"),
                reason: "the simulator does not support this model; use 101 to 214 or 701"
                    .to_owned(),
            })?;
            let length = LENGTHS.iter().find(|(known, _)| known == id);
            models.push((
                *id,
                length.map_or(LENGTH_701, |(_, length)| *length),
                layout,
            ));
        }
        Ok(RegisterMap::SunSpec { models, no_end })
    }

    pub(crate) fn registers(runs: &[(u16, &[u16])]) -> RegisterMap {
        let mut bank = RegisterBank::default();
        for (first, words) in runs {
            bank.write(*first, words);
        }
        RegisterMap::Registers(bank)
    }

    /// Encodes `snapshot` as registers.
    pub(crate) fn memory(&self, snapshot: &Snapshot) -> RegisterBank {
        let mut bank = RegisterBank::default();
        match self {
            RegisterMap::Registers(bank) => return bank.clone(),
            RegisterMap::Profile(profile, pv_input) => {
                for span in profile.layout.spans(0, profile.head.gap) {
                    bank.clear(span.first, span.words);
                }
                for (first, words) in profile.layout.battery.iter().flat_map(BatteryAt::written) {
                    bank.write(first, &vec![u16::MAX; words.into()]);
                }
                let clock_ahead = if profile.head.clock_is_local {
                    8 * 3600
                } else {
                    0
                };
                bank.show(&profile.layout, 0, snapshot, clock_ahead);
                if let Some(solar) = pv_input {
                    let total = snapshot.register(Direction::Generation);
                    bank.write_point(solar, 0, total.map(|total| total.energy.0));
                }
                if let Some(recognize) = &profile.head.recognize {
                    let is_named =
                        recognize.matches_registers(&bank.words(recognize.at, recognize.words));
                    if !is_named && let Some(name) = recognize.begins.first() {
                        bank.clear(recognize.at, recognize.words);
                        bank.write_text(recognize.at, recognize.words, name);
                    }
                }
            }
            RegisterMap::SunSpec { models, no_end } => {
                bank.write(SUNSPEC_BASE, &[0x5375, 0x6E53]);
                let mut at = SUNSPEC_BASE + 2;
                for (id, length, layout) in models {
                    bank.clear(at, length + 2);
                    bank.write(at, &[*id, *length]);
                    bank.show(layout, at, snapshot, 0);
                    at += length + 2;
                }
                if !no_end {
                    bank.write(at, &[0xFFFF, 0]);
                }
            }
        }
        bank
    }

    /// Whether a register can be written: those that a battery's profile names.
    pub(crate) fn is_writable(&self, at: u16) -> bool {
        let is_named = |layout: &Layout, base: u16| {
            let battery = layout.battery.iter();
            let mut runs = battery.flat_map(BatteryAt::written);
            runs.any(|(first, words)| (base + first..base + first + words).contains(&at))
        };
        match self {
            RegisterMap::Registers(memory) => memory.0.contains_key(&at),
            RegisterMap::Profile(profile, _) => is_named(&profile.layout, 0),
            RegisterMap::SunSpec { models, .. } => {
                let mut base = SUNSPEC_BASE + 2;
                models.iter().any(|(_, length, layout)| {
                    let own = base;
                    base += length + 2;
                    is_named(layout, own)
                })
            }
        }
    }
}

impl RegisterBank {
    /// Copies all registers from `other`, overwriting existing ones.
    pub(crate) fn put(&mut self, other: &RegisterBank) {
        self.0.extend(&other.0);
    }

    /// Registers for an answer, if the device has them all.
    pub(crate) fn read(&self, first: u16, count: u16) -> Option<Vec<u16>> {
        if !(1..=REQUEST_REGISTERS_MAX).contains(&count) {
            return None;
        }
        let end = first.checked_add(count - 1)?;
        let words: Vec<u16> = self.0.range(first..=end).map(|(_, word)| *word).collect();
        (words.len() == usize::from(count)).then_some(words)
    }

    fn words(&self, first: u16, count: u16) -> Vec<u16> {
        self.read(first, count).unwrap_or_default()
    }

    fn clear(&mut self, first: u16, count: u16) {
        for at in first..first + count {
            self.0.insert(at, 0);
        }
    }

    pub(crate) fn write(&mut self, first: u16, words: &[u16]) {
        self.0.extend((first..).zip(words.iter().copied()));
    }

    fn write_text(&mut self, first: u16, count: u16, text: &str) {
        let mut bytes = text.as_bytes().to_vec();
        bytes.resize(usize::from(count) * 2, 0);
        let (pairs, _) = bytes.as_chunks();
        let words = pairs.iter().copied().map(u16::from_be_bytes);
        self.write(first, &words.collect::<Vec<u16>>());
    }

    fn show(&mut self, layout: &Layout, base: u16, snapshot: &Snapshot, clock_ahead: i64) {
        let identity = &snapshot.identity;
        let places = &layout.identity;
        let texts = [
            (&places.manufacturer, &identity.manufacturer),
            (&places.model, &identity.model),
            (&places.serial, &identity.serial),
        ];
        for (place, text) in texts {
            if let Some(TextAt::Words { at, words }) = place {
                self.write_text(base + at, *words, text);
            }
        }
        for (direction, point) in &layout.register {
            let energy = snapshot
                .register(*direction)
                .map(|register| register.energy.0);
            self.write_point(point, base, energy);
        }
        if let Some(point) = &layout.power {
            self.write_point(point, base, snapshot.power_w);
        }
        if let Some(point) = layout.grid.as_ref().filter(|_| layout.grid != layout.power) {
            self.write_point(point, base, snapshot.grid_w);
        }
        if let Some(places) = &layout.battery {
            let battery = snapshot.battery.as_ref();
            let level = battery.map(|battery| i64::from(battery.level));
            self.write_point(&places.level, base, level);
            for scale in places.scales() {
                self.write(base + scale, &[-2_i16 as u16]);
            }
            let capacity = battery.and_then(|battery| battery.capacity);
            let power = battery.and_then(|battery| battery.power_w);
            let backup_level = battery.and_then(|battery| battery.backup_level);
            let values = [
                (&places.backup_level, backup_level.map(i64::from)),
                (&places.capacity, capacity.map(|capacity| capacity.0)),
                (&places.power, power),
                (&places.full, battery.map(|_| SIMULATED_FULL_W)),
            ];
            for (point, value) in values {
                if let Some(point) = point {
                    self.write_point(point, base, value);
                }
            }
        }
        if let Some(point) = &layout.clock {
            let clock = snapshot.clock.map(|clock| clock + clock_ahead);
            self.write_point(point, base, clock);
        }
        if let Some(places) = &layout.connection {
            self.show_connection(places, base, snapshot.grid_state, layout.state.is_some());
        }
        if let (Some(place), Some(state)) = (&layout.state, &snapshot.state) {
            let number = place.names.iter().find(|(_, name)| name == state);
            self.write(base + place.at, &[number.map_or(0, |(number, _)| *number)]);
        }
    }

    /// A register that also holds the operating state is always implemented.
    fn show_connection(
        &mut self,
        places: &ConnectionAt,
        base: u16,
        state: Option<GridState>,
        has_operating_state: bool,
    ) {
        let number = match state {
            Some(GridState::Connected) => places.on_grid.first(),
            Some(GridState::OffGrid) => places.off_grid.first().or(places.disconnected.first()),
            Some(GridState::Disconnected) => places.disconnected.first(),
            _ if has_operating_state => None,
            _ => Some(&NOT_IMPLEMENTED),
        };
        if let Some((at, number)) = places.at.zip(number) {
            self.write(base + at, &[*number]);
        }
    }

    /// Encodes a value, or the point's "not available" marker if there is none.
    fn write_point(&mut self, point: &Point, base: u16, value: Option<i64>) {
        let at = base + point.at;
        let Some(value) = value else {
            let nothing = match (point.kind, point.nothing.first()) {
                (_, Some(pattern)) => *pattern as u64,
                (Kind::F32, None) => 0x7FC0_0000,
                (Kind::F64, None) => f64::NAN.to_bits(),
                (_, None) => 0,
            };
            self.write(at, &point.raw_words(nothing));
            return;
        };
        if let Some(condition) = point.only_if {
            self.write(base + condition.at, &[condition.is]);
        }
        let value = if point.reversed { -value } else { value };
        let (bits, power) = point.bits_of(value);
        if let Some(scale) = point.scale {
            self.write(base + scale, &[power as u16]);
        }
        self.write(at, &point.raw_words(bits));
    }
}

impl Point {
    /// The registers of a number with these bits.
    fn raw_words(&self, bits: u64) -> Vec<u16> {
        self.kind.words_of(self.order, bits)
    }

    /// The bits of a value, and the power of ten by which it is to be multiplied.
    fn bits_of(&self, value: i64) -> (u64, i16) {
        let gain = i64::from(self.gain);
        let unit = self.unit.size();
        match self.kind {
            Kind::F32 => {
                let raw = value as f64 * gain as f64 / unit as f64;
                (u64::from((raw as f32).to_bits()), 0)
            }
            Kind::F64 => ((value as f64 * gain as f64 / unit as f64).to_bits(), 0),
            Kind::I16 if self.scale.is_some() => {
                let mut raw = value;
                let mut power = 0;
                while i16::try_from(raw).is_err() {
                    raw /= 10;
                    power += 1;
                }
                (raw as u64, power)
            }
            // A counter wraps to 0 when it overflows.
            _ => (
                (i128::from(value) * i128::from(gain) / i128::from(unit)) as u64,
                0,
            ),
        }
    }
}
