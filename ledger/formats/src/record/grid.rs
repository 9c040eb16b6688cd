//! Records about the grid connection: the utility bill's demand line, and corrected main meters.

use super::{Audience, Record};
use crate::event::Action;
use crate::metering::{BANDS, BandWindow};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Price, WattHours};

/// The most windows that readers accept, which bounds the work for a forged record.
const WINDOWS_MAX: usize = 256;

/// What the utility's bill says about the park's load curve.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct DemandLine {
    /// The month.
    pub month: LocalMonth,
    /// The park's maximum demand, in watts.
    pub watts: u32,
    /// The utility's price per kW. It is zero if the bill has no demand charge.
    pub price: Price,
    /// The import in each time-of-use band, from sharp peak to deep valley.
    pub bands: Option<[WattHours; BANDS]>,
    /// The utility's hours of those bands. All other hours are flat.
    pub windows: Vec<BandWindow>,
}

impl DemandLine {
    /// A line without band totals.
    pub fn new(month: LocalMonth, watts: u32, price: Price) -> DemandLine {
        DemandLine {
            month,
            watts,
            price,
            bands: None,
            windows: Vec::new(),
        }
    }

    /// Whether readers accept it.
    pub fn is_valid(&self) -> bool {
        let mut bands = self.bands.iter().flatten();
        self.watts > 0
            && self.price >= Price::ZERO
            && bands.all(|energy| *energy >= WattHours::ZERO)
            && are_windows_valid(&self.windows)
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::DEMAND_LINE, self)
    }
}

pub(super) fn are_windows_valid(windows: &[BandWindow]) -> bool {
    windows.len() <= WINDOWS_MAX
        && windows
            .iter()
            .all(|window| usize::from(window.band) < BANDS)
}

impl Record {
    /// A [`DemandLine`], or [`UtilityLines`](super::UtilityLines).
    pub(crate) const DEMAND_LINE: u16 = 14;
    /// The main meters' import and export in a closed month, after a correction.
    pub(crate) const MAIN_METER: u16 = 15;

    /// The demand line in this record, if it is of that kind and valid.
    pub fn demand_line(&self) -> Option<DemandLine> {
        self.read_public(Record::DEMAND_LINE)
            .filter(DemandLine::is_valid)
    }

    /// The action that restates a closed month's import and export.
    pub fn of_main_meter(month: LocalMonth, totals: (WattHours, WattHours)) -> Action {
        Record::action(Audience::Everyone, Record::MAIN_METER, &(month, totals))
    }

    pub(crate) fn main_meter(&self) -> Option<(LocalMonth, (WattHours, WattHours))> {
        let (month, totals): (_, (WattHours, WattHours)) = self.read_public(Record::MAIN_METER)?;
        (totals.0.min(totals.1) >= WattHours::ZERO).then_some((month, totals))
    }
}
