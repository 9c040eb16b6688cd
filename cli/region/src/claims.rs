//! Double claims: one meter, plant or national certificate in several parks.

pub(crate) mod identifier;
pub(crate) mod join;
mod report;

pub use report::Report;

use std::ops::{AddAssign, Range};

use bincode::{Decode, Encode};
use serde::Serialize;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_words::moment;
use wattle_words::table::Table;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    Plant,
    Meter,
    Certificate,
    MeterKey,
    GenerationCurve,
    /// A plant code that the park took back for a past period.
    RetractedPlant,
    /// A meter asset number that the park took back for a past period.
    RetractedMeter,
    /// A plant code on several meters of one park, which one plant may well have.
    RepeatedPlant,
}

impl Kind {
    pub(crate) fn label(self) -> String {
        match self {
            Kind::Plant => tr!("Same plant code"),
            Kind::Meter => tr!("Same meter asset number"),
            Kind::Certificate => tr!("Same national certificate"),
            Kind::MeterKey => tr!("Same meter key"),
            Kind::GenerationCurve => tr!("Identical generation curve (lead only)"),
            Kind::RetractedPlant => tr!("Same plant code, later withdrawn (lead only)"),
            Kind::RetractedMeter => tr!("Same meter asset number, later withdrawn (lead only)"),
            Kind::RepeatedPlant => tr!("Same plant code on several meters of a park (lead only)"),
        }
    }

    /// A lead deserves a look, but accuses nobody and changes no total.
    pub(crate) fn is_lead(self) -> bool {
        !matches!(
            self,
            Kind::Plant | Kind::Meter | Kind::Certificate | Kind::MeterKey
        )
    }

    /// The kind that a retracted identifier had. Other kinds stay as they are.
    pub(crate) fn original(self) -> Kind {
        match self {
            Kind::RetractedPlant => Kind::Plant,
            Kind::RetractedMeter => Kind::Meter,
            other => other,
        }
    }
}

/// Something that a park claims during a period.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub(crate) struct Asset {
    pub(crate) kind: Kind,
    /// As recorded. It is never published, not even hashed, because serials can be enumerated.
    pub(crate) identifier: String,
    /// The point of a certificate or curve, and otherwise the meter.
    pub(crate) local_id: u32,
    pub(crate) period: Range<DeliveryInterval>,
    /// Whether a double claim counts generation twice.
    pub(crate) is_generation: bool,
}

/// The assets of one kind that a set of parks have in common.
#[derive(Debug)]
pub(crate) struct Finding {
    pub(crate) number: usize,
    pub(crate) kind: Kind,
    /// Positions among the parks, sorted by ID.
    pub(crate) parks: Vec<usize>,
    /// Sorted by park.
    pub(crate) parties: Vec<Party>,
}

/// One side of a finding. The asset's period is narrowed to the overlap.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Party {
    pub(crate) park: usize,
    pub(crate) asset: Asset,
}

/// The first and last local day of some parties' periods.
pub(crate) fn days(parties: &[Party], offset: i16) -> [String; 2] {
    let first = parties.iter().map(|party| party.asset.period.start).min();
    let last = parties
        .iter()
        .map(|party| party.asset.period.end.minus(1))
        .max();
    [first, last].map(|at| moment::day_and_time(at.unwrap_or_default(), offset).0)
}

/// Meters and generation meters in service, and all certificate links.
#[derive(Debug, Clone, Copy, Default, Encode, Decode, Serialize)]
pub(crate) struct Inventory {
    pub(crate) meter: Count,
    pub(crate) plant: Count,
    pub(crate) certificate: Count,
}

#[derive(Debug, Clone, Copy, Default, Encode, Decode, Serialize)]
pub(crate) struct Count {
    pub(crate) assets: u64,
    pub(crate) unidentified: u64,
}

impl Count {
    pub(crate) fn count(&mut self, is_identified: bool) {
        self.assets += 1;
        self.unidentified += u64::from(!is_identified);
    }
}

impl Inventory {
    pub(crate) fn rows(&self) -> [(Kind, Count); 3] {
        [
            (Kind::Meter, self.meter),
            (Kind::Plant, self.plant),
            (Kind::Certificate, self.certificate),
        ]
    }

    pub(crate) fn table(&self) -> Table {
        let mut table = Table::of([tr!("Asset type"), tr!(">Recorded"), tr!(">No identifier")]);
        let labels = [tr!("Meters"), tr!("Plants"), tr!("Certificate links")];
        for (label, (_, count)) in labels.into_iter().zip(self.rows()) {
            table.labeled(
                label,
                [count.assets, count.unidentified]
                    .map(|it| wattle_words::shown::grouped(it.into())),
            );
        }
        table
    }
}

impl AddAssign for Inventory {
    fn add_assign(&mut self, other: Inventory) {
        let own = [&mut self.meter, &mut self.plant, &mut self.certificate];
        for (sum, (_, count)) in own.into_iter().zip(other.rows()) {
            sum.assets += count.assets;
            sum.unidentified += count.unidentified;
        }
    }
}

/// What the comparison cannot detect.
pub(crate) fn blind_spots() -> [String; 5] {
    [
        tr!(
            "Assets with a missing, mistyped or invented identifier. Only the grid company and the national registry can confirm identifiers."
        ),
        tr!("Claims made outside the listed parks, or in entries that have not been verified."),
        tr!("Copied readings that were altered and signed with another key."),
        tr!("Green power and certificates in yearly declarations, which have no serial numbers."),
        tr!("Which park is right. A match can also be a registration error."),
    ]
}
