//! Whether an inverter is connected to the grid.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::point::{Image, Point};

/// What an inverter reports about the grid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GridState {
    /// It is connected to a live grid.
    Connected,
    /// It has lost the grid.
    OffGrid,
    /// It is disconnected and delivers nothing, which some inverters also report while they sleep.
    Disconnected,
    /// Its current state, such as a standby or a fault, says nothing about the grid.
    Unknown,
}

/// The table `connection` of a profile.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConnectionAt {
    /// The register whose values the three lists classify.
    pub(crate) at: Option<u16>,
    #[serde(default)]
    pub(crate) on_grid: Vec<u16>,
    #[serde(default)]
    pub(crate) off_grid: Vec<u16>,
    #[serde(default)]
    pub(crate) disconnected: Vec<u16>,
    /// An alarm for the loss of the grid. A device may lack its register.
    alarm: Option<Alarm>,
    /// A flag that the device sets while it runs without the grid. It may lack this register too.
    off_grid_flag: Option<Alarm>,
    /// The frequency at the inverter's terminals, in hertz.
    pub(crate) frequency: Option<Point>,
}

/// The bits of a register that raise an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Alarm {
    at: u16,
    mask: u16,
}

/// The value of a register that the device does not implement.
pub(crate) const NOT_IMPLEMENTED: u16 = 0xFFFF;
/// No public grid runs at these frequencies. Fronius runs an island 3 Hz above the nominal one.
const ISLAND_HZ: [RangeInclusive<i64>; 2] = [52..=55, 62..=65];

impl ConnectionAt {
    /// The registers to read besides the frequency, as `(is_optional, address, length)`.
    pub(crate) fn needs(&self) -> impl Iterator<Item = (bool, u16, u16)> {
        let state = self.at.map(|at| (false, at, 1));
        let alarm = self.alarm.map(|alarm| (true, alarm.at, 1));
        state.into_iter().chain(alarm)
    }

    /// The flag's register in the same form. It gets its own request, so that a device that lacks
    /// it still reports its alarm.
    pub(crate) fn flag_need(&self) -> Option<(bool, u16, u16)> {
        self.off_grid_flag.map(|flag| (true, flag.at, 1))
    }

    /// The state, or `None` if the device cannot tell.
    pub(crate) fn decode(&self, image: &Image, base: u16) -> Option<GridState> {
        let word = |at: u16| {
            let words = image.words(base.wrapping_add(at), 1)?;
            Some(words[0]).filter(|word| *word != NOT_IMPLEMENTED)
        };

        let is_raised = |alarm: Alarm| word(alarm.at).is_some_and(|bits| bits & alarm.mask != 0);
        let frequency = self.frequency.as_ref();
        let hertz = frequency.and_then(|point| point.value(image, base).ok()?);
        let is_island = |hertz| ISLAND_HZ.iter().any(|range| range.contains(&hertz));
        let mut alarms = self.alarm.into_iter().chain(self.off_grid_flag);
        if alarms.any(is_raised) || hertz.is_some_and(is_island) {
            return Some(GridState::OffGrid);
        }

        let number = word(self.at?)?;
        let classes = [
            (&self.off_grid, GridState::OffGrid),
            (&self.disconnected, GridState::Disconnected),
            (&self.on_grid, GridState::Connected),
        ];
        let class = classes.iter().find(|(list, _)| list.contains(&number));
        Some(class.map_or(GridState::Unknown, |(_, state)| *state))
    }
}
