//! A *point*: the location, type and scaling of one value in a device's registers.

use serde::Deserialize;
use wattle_market::units::WattHours;

use crate::number::{Kind, Number, Order};
use crate::snapshot::{Basis, Direction, Register};
use tr::tr;

/// Registers as they were read, by the address of the first one of each block.
#[derive(Debug, Default)]
pub(crate) struct Image {
    blocks: Vec<(u16, Vec<u16>)>,
}

impl Image {
    pub(crate) fn add(&mut self, first: u16, words: Vec<u16>) {
        self.blocks.push((first, words));
    }

    /// The registers from `first` on, if one block has them all.
    pub(crate) fn words(&self, first: u16, count: u16) -> Option<&[u16]> {
        self.blocks.iter().find_map(|(start, words)| {
            let from = usize::from(first.checked_sub(*start)?);
            words.get(from..from + usize::from(count))
        })
    }

    /// The value of a point that a profile may omit.
    pub(crate) fn value(&self, point: Option<&Point>, base: u16) -> Result<Option<i64>, String> {
        point.map_or(Ok(None), |point| point.value(self, base))
    }
}

/// A value in registers, as a profile describes it.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Point {
    /// The address of the first register or, in a SunSpec model, its offset from the model's start.
    pub(crate) at: u16,
    #[serde(rename = "type")]
    pub(crate) kind: Kind,
    #[serde(default)]
    pub(crate) order: Order,
    #[serde(default)]
    pub(crate) unit: Unit,
    /// The raw number is this many times the value.
    #[serde(default = "one")]
    pub(crate) gain: u32,
    /// The register that has the power of ten by which the raw number is multiplied.
    pub(crate) scale: Option<u16>,
    /// Raw values that mean "not available".
    #[serde(default)]
    pub(crate) nothing: Vec<i64>,
    /// Whether the device uses the opposite sign.
    #[serde(default)]
    pub(crate) reversed: bool,
    /// Whether to take the absolute value.
    #[serde(default)]
    pub(crate) absolute: bool,
    /// The value, in the point's unit, at which the register wraps to 0, if that is not the limit
    /// of its type.
    pub(crate) wraps: Option<i64>,
    /// Whether a device may lack these registers.
    #[serde(default)]
    pub(crate) optional: bool,
    /// A condition on another register, without which this value is invalid.
    pub(crate) only_if: Option<Condition>,
    /// Where a generation register measures.
    #[serde(default)]
    pub(crate) basis: Basis,
    /// Where other models keep this total. It counts if this one is absent or zero.
    pub(crate) fallback: Option<Box<Point>>,
}

/// The value that another register must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Condition {
    pub(crate) at: u16,
    pub(crate) is: u16,
}

/// A value's unit, as a multiple of the base unit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
pub(crate) enum Unit {
    /// Watts, watt-hours or seconds.
    #[default]
    #[serde(alias = "W", alias = "Wh", alias = "s")]
    One,
    #[serde(alias = "kW", alias = "kWh")]
    Thousand,
    #[serde(alias = "MW", alias = "MWh")]
    Million,
}

fn one() -> u32 {
    1
}

/// The largest absolute exponent in a scale factor register.
const SCALE_EXPONENT_MAX: i16 = 10;

impl Point {
    /// The runs of registers that the value needs: itself, its scale and its condition.
    pub(crate) fn needs(&self) -> impl Iterator<Item = (u16, u16)> + '_ {
        let scale = self.scale.map(|at| (at, 1));
        let condition = self.only_if.map(|condition| (condition.at, 1));
        [Some((self.at, self.kind.words())), scale, condition]
            .into_iter()
            .flatten()
    }

    /// The value in whole watts, watt-hours or seconds, or `None` if it is not available. The error
    /// explains an invalid value.
    pub(crate) fn value(&self, image: &Image, base: u16) -> Result<Option<i64>, String> {
        Ok(self.measure(image, base)?.map(|(value, _, _)| value))
    }

    /// Decodes this point as an energy register, or its fallback if it is absent or zero.
    pub(crate) fn register(
        &self,
        direction: Direction,
        image: &Image,
        base: u16,
    ) -> Result<Option<Register>, String> {
        let counts = |register: &Register| register.energy.0 > 0;
        let own = self.own_register(direction, image, base)?;
        let Some(fallback) = self
            .fallback
            .as_ref()
            .filter(|_| !own.as_ref().is_some_and(counts))
        else {
            return Ok(own);
        };
        Ok(fallback
            .own_register(direction, image, base)?
            .filter(counts)
            .or(own))
    }

    fn own_register(
        &self,
        direction: Direction,
        image: &Image,
        base: u16,
    ) -> Result<Option<Register>, String> {
        let Some((energy, step, factor)) = self.measure(image, base)? else {
            return Ok(None);
        };
        if energy < 0 {
            return Err(tr!(
                "implausible reading of {energy} Wh in register {0}",
                self.start(base),
                energy
            ));
        }
        let mut register = Register::new(direction, WattHours(energy));
        register.resolution_wh = step;
        register.basis = self.basis;
        register.wraps_at = match self.wraps {
            Some(wraps) => wraps.checked_mul(self.unit.size()),
            None => self
                .kind
                .values()
                .and_then(|values| factor.scale_integer(values)),
        };
        Ok(Some(register))
    }

    fn start(&self, base: u16) -> u16 {
        base.wrapping_add(self.at)
    }

    /// The value, its step and its factor.
    fn measure(&self, image: &Image, base: u16) -> Result<Option<(i64, i64, ScaleFactor)>, String> {
        if let Some(condition) = self.only_if {
            let words = image.words(base.wrapping_add(condition.at), 1);
            if words != Some(&[condition.is]) {
                return Ok(None);
            }
        }
        let at = self.start(base);
        let Some(words) = image.words(at, self.kind.words()) else {
            return Ok(None);
        };
        let bits = self.kind.bits(self.order, words);
        if self
            .nothing
            .iter()
            .any(|pattern| self.kind.is_pattern(bits, *pattern))
        {
            return Ok(None);
        }
        let Some(factor) = self.factor(image, base)? else {
            return Ok(None);
        };
        let Some(number) = self.kind.number(bits) else {
            return Ok(None);
        };
        let (value, step) = match number {
            Number::Whole(raw) => (factor.scale_integer(raw), factor.scale_integer(1)),
            Number::Real { value, step } => (factor.scale_float(value), factor.scale_float(step)),
        };
        let odd = || {
            tr!(
                "value {number} in register {at} is out of range",
                number = format!("{number:?}"),
                at
            )
        };
        let sign = |value: i64| match (self.absolute, self.reversed) {
            (true, _) => value.checked_abs(),
            (false, true) => value.checked_neg(),
            (false, false) => Some(value),
        };
        let value = value.and_then(sign).ok_or_else(odd)?;
        Ok(Some((value, step.unwrap_or(1).max(1), factor)))
    }

    /// The combined multiplier, or `None` if the scale factor, and so the value, is not available.
    fn factor(&self, image: &Image, base: u16) -> Result<Option<ScaleFactor>, String> {
        let ten = match self.scale {
            Some(scale) => ScaleFactor::read(image, base.wrapping_add(scale))?,
            None => Some(ScaleFactor::NONE),
        };
        Ok(ten.map(|ten| ScaleFactor {
            times: i128::from(self.unit.size()) * ten.times,
            by: i128::from(self.gain.max(1)) * ten.by,
        }))
    }
}

/// A multiplier, such as the power of ten in a scale factor register, as a fraction of integers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ScaleFactor {
    pub(crate) times: i128,
    pub(crate) by: i128,
}

impl ScaleFactor {
    /// The factor of an unscaled value.
    pub(crate) const NONE: ScaleFactor = ScaleFactor { times: 1, by: 1 };

    /// Reads a scale factor, or returns `None` if it is not available.
    pub(crate) fn read(image: &Image, at: u16) -> Result<Option<ScaleFactor>, String> {
        let power = match image.words(at, 1) {
            Some(&[0x8000]) | None => return Ok(None),
            Some(words) => words[0] as i16,
        };
        if power.abs() > SCALE_EXPONENT_MAX {
            return Err(tr!(
                "invalid scale factor 10^{power} in register {at}",
                power,
                at
            ));
        }
        let ten = 10_i128.pow(u32::from(power.unsigned_abs()));
        Ok(Some(match power {
            0.. => ScaleFactor { times: ten, by: 1 },
            _ => ScaleFactor { times: 1, by: ten },
        }))
    }

    fn scale_integer(self, raw: i128) -> Option<i64> {
        let scaled = raw.checked_mul(self.times)?.div_euclid(self.by);
        i64::try_from(scaled).ok()
    }

    fn scale_float(self, raw: f64) -> Option<i64> {
        let scaled = (raw * self.times as f64 / self.by as f64).round();
        // Above 2^53 a float cannot represent every watt-hour.
        (scaled.abs() < 9_007_199_254_740_992.0).then_some(scaled as i64)
    }
}

impl Unit {
    pub(crate) fn size(self) -> i64 {
        match self {
            Unit::One => 1,
            Unit::Thousand => 1_000,
            Unit::Million => 1_000_000,
        }
    }
}
