//! What the collector stores for each park. It is private until `publish` has filtered it.

use std::collections::BTreeMap;
use std::io;
use std::ops::AddAssign;

use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_analysis::green_use::Use;
use wattle_formats::books::{Observed, Restatement, Withheld, restate_park};
use wattle_formats::codec;
use wattle_formats::hash::Hash;
use wattle_formats::yearly::YearlyInput;
use wattle_market::green::ParkUse;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::WattHours;
use wattle_verdict::reports::factors::FactorSet;

use crate::claims::{Asset, Inventory};

/// The name of the part that holds a [`Summary`]. Each month's [`Interval`]s are another part.
pub(crate) const SUMMARY: &str = "summary";

/// The name of the part that holds [`WithheldMonths`]. Only versions 0.3 and 0.4 wrote one. It is
/// read until the park's next sync.
pub(crate) const WITHHELD: &str = "withheld";

/// The months with figures that notes have made unknown.
pub(crate) type WithheldMonths = BTreeMap<LocalMonth, Withheld>;

/// The name of the part that holds [`Imports`]. Version 0.4 wrote none.
pub(crate) const IMPORTS: &str = "imports";

/// The park's import from the grid in each month.
pub(crate) type Imports = BTreeMap<LocalMonth, Observed<WattHours>>;

/// The name of the part that holds [`Accounts`]. Version 0.8 wrote none.
pub(crate) const ACCOUNTS: &str = "accounts";

/// What the months' accounts say besides their sums.
#[derive(Debug, Default, Encode, Decode)]
pub(crate) struct Accounts {
    /// The months whose green energy is unknown.
    pub(crate) withheld: WithheldMonths,
    /// The park's own emission factor in its latest closed month, in mg/kWh.
    pub(crate) factor_mg: Option<i128>,
}

/// Change the version with any stored part. A store whose collector is older lacks a newer part, by
/// which a sync knows to collect its archives again.
const FORMAT: &[u8] = b"wattle/region-figures/v0\n";

/// The log that a figure was computed from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
pub(crate) struct Head {
    pub(crate) tree_size: u64,
    pub(crate) root: Hash,
}

/// A park's whole history by month.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(crate) struct Summary {
    /// The hash of the genesis.
    pub(crate) ledger: Hash,
    pub(crate) head: Head,
    pub(crate) offset: i16,
    pub(crate) settled_until: DeliveryInterval,
    /// In calendar order.
    pub(crate) months: Vec<Month>,
    pub(crate) declared: BTreeMap<(u16, YearlyInput), i64>,
    pub(crate) assets: Vec<Asset>,
    pub(crate) inventory: Inventory,
}

#[derive(Debug, Clone, Encode, Decode)]
pub(crate) struct Month {
    pub(crate) name: LocalMonth,
    /// The source of its intervals. For a closed month, this is the first seal after the close.
    pub(crate) head: Head,
    pub(crate) is_final: bool,
    pub(crate) contributors: Contributors,
    pub(crate) sums: Sums,
}

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(crate) struct Interval {
    pub(crate) interval: DeliveryInterval,
    pub(crate) is_final: bool,
    pub(crate) contributors: Contributors,
    pub(crate) sums: Sums,
}

/// The numbers of participants with nonzero consumption, purchases and generation.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
pub(crate) struct Contributors {
    pub(crate) consumers: usize,
    pub(crate) buyers: usize,
    pub(crate) producers: usize,
}

macro_rules! sums {
    ($($name:ident),*) => {
        /// Additive figures, defined in docs/reference/region-tables.md.
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
        pub(crate) struct Sums {
            $(pub(crate) $name: i128),*
        }

        impl Sums {
            pub(crate) const NAMES: &[&str] = &[$(stringify!($name)),*];

            pub(crate) fn values(&self) -> [i128; Sums::NAMES.len()] {
                [$(self.$name),*]
            }
        }

        impl AddAssign for Sums {
            fn add_assign(&mut self, other: Sums) {
                $(self.$name += other.$name;)*
            }
        }
    };
}

sums! {
    generated_wh, consumed_wh, green_wh, exported_wh, reversed_wh, purchased_wh, uncovered_wh,
    purchased_co2_ug, uncovered_co2_ug, intervals, lines, estimated_lines, corrections, notes
}

impl Sums {
    pub(super) fn park_use(&self) -> ParkUse {
        let mut park = ParkUse::default();
        (park.generated, park.used) = (self.generated_wh, self.consumed_wh);
        (park.green, park.exported) = (self.green_wh, self.exported_wh);
        park
    }

    pub(super) fn set_park_use(&mut self, park: ParkUse) {
        (self.generated_wh, self.consumed_wh) = (park.generated, park.used);
        (self.green_wh, self.exported_wh) = (park.green, park.exported);
    }

    /// Adds a month's true-ups and notes.
    pub(super) fn restate(&mut self, changes: &[Restatement]) {
        let mut park = self.park_use();
        restate_park(&mut park, changes);
        self.set_park_use(park);
        for change in changes {
            *self += Use::restated(change, 0).into();
        }
        self.uncovered_wh = self.uncovered_wh.max(0);
    }

    /// Sets the tenants' emissions at the regulator's factors. A park's own is never published.
    pub(crate) fn weigh(&mut self, factors: &FactorSet) {
        self.purchased_co2_ug = self.purchased_wh * i128::from(factors.location_mg);
        self.uncovered_co2_ug = self.uncovered_wh * i128::from(factors.market_mg);
    }
}

impl From<Use> for Sums {
    fn from(of: Use) -> Sums {
        Sums {
            purchased_wh: of.taken,
            uncovered_wh: of.rest,
            ..Sums::default()
        }
    }
}

pub(crate) fn pack(value: &impl Encode) -> Vec<u8> {
    let mut bytes = FORMAT.to_vec();
    codec::encode_onto(value, &mut bytes);
    zstd::bulk::compress(&bytes, 1).expect("compression into memory cannot fail")
}

/// Only the regulator writes these bytes, so their size is not limited.
pub(crate) fn unpack<T: Decode<()>>(bytes: &[u8]) -> io::Result<T> {
    let bytes = zstd::decode_all(bytes)?;
    let value = bytes
        .strip_prefix(FORMAT)
        .ok_or_else(|| io::Error::other("unknown format version"))?;
    codec::decode_within::<T, { usize::MAX / 2 }>(value).map_err(io::Error::other)
}
