//! What the collector stores for each park. It is private until `publish` has filtered it.

use std::collections::BTreeMap;
use std::io;
use std::ops::AddAssign;

use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_analysis::green_use::Use;
use wattle_formats::books::Withheld;
use wattle_formats::codec;
use wattle_formats::hash::Hash;
use wattle_formats::yearly::YearlyInput;
use wattle_market::green::ParkUse;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_verdict::reports::factors::FactorSet;

use crate::claims::{Asset, Inventory};

/// The name of the part that holds a [`Summary`]. Each month's [`Interval`]s are another part.
pub(crate) const SUMMARY: &str = "summary";

/// The name of the part that holds [`WithheldMonths`]. Version 0.2 wrote none.
pub(crate) const WITHHELD: &str = "withheld";

/// The months with figures that notes have made unknown.
pub(crate) type WithheldMonths = BTreeMap<LocalMonth, Withheld>;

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

    /// Sets the emissions from the regulator's factors. A park's own factor is never published.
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
