//! How the new meters of a list are read, if the list does not say.

use std::str::FromStr;

use strum::{IntoStaticStr, VariantArray};
use tr::tr;
use wattle_formats::metering::LoadProfile;
use wattle_formats::registration::MeterKind;

use super::columns::{Key, Line};
use crate::values;

/// The user's answer. A hand-read meter's hours of use decide its time-of-use charges.
#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum ReadMode {
    /// By hand, and the energy is used by day.
    DayShift,
    /// By hand, and the energy is used by night.
    NightShift,
    /// By hand, and the energy is used around the clock.
    Flat,
    /// Every 15 minutes, by a gateway or from a file.
    Interval,
}

impl ReadMode {
    /// All answers, the most usual first.
    pub const ALL: &[ReadMode] = ReadMode::VARIANTS;

    /// The question.
    pub fn question() -> String {
        tr!("The list does not say how its new meters are read. Choose one answer for all of them.")
    }

    /// The value of a flag or a field.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The answer in the user's language.
    pub fn label(self) -> String {
        match self {
            ReadMode::DayShift => tr!("By hand, and the tenants work by day"),
            ReadMode::NightShift => tr!("By hand, and the tenants work by night"),
            ReadMode::Flat => tr!("By hand, and the tenants work around the clock"),
            ReadMode::Interval => tr!("Every 15 minutes, by a gateway or from files"),
        }
    }

    /// The profile of a meter that is read by hand. A plant follows the sun, whenever people work.
    pub(super) fn profile(self, kind: Option<MeterKind>) -> Option<LoadProfile> {
        let name = match (self, kind) {
            (ReadMode::Interval, _) => return None,
            (_, Some(MeterKind::Generation | MeterKind::Export)) => "daylight",
            _ => self.name(),
        };
        values::profile(name).ok()
    }
}

impl FromStr for ReadMode {
    type Err = String;

    fn from_str(text: &str) -> Result<ReadMode, String> {
        let all = || ReadMode::ALL.iter().copied();
        all().find(|it| it.name() == text).ok_or_else(|| {
            let names = Vec::from_iter(all().map(ReadMode::name));
            tr!("expected one of {}", names.join(", "))
        })
    }
}

/// Whether a row leaves the mode open. Beside rows that are marked as read by hand, an empty cell
/// means an interval meter. So does a key, because only a gateway has one.
pub(super) fn is_unstated(line: &Line, has_hand_read_rows: bool) -> bool {
    line.is_periodic.is_none()
        && !has_hand_read_rows
        && !matches!(line.meter_key, Some(Key::Given(_)))
}
