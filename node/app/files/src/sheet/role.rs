//! What a billing sheet's columns and rows can be.

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;
use tr::tr;

use crate::error::Reason;
use crate::options::Unit;
use crate::records::amounts::Basis;

/// What a column holds. Each role has one unit.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum SheetRole {
    /// Nothing that is imported.
    Ignore,
    /// The tenant's name, or what the meter supplies.
    #[strum(serialize = "participant")]
    Name,
    /// The building or room.
    #[strum(serialize = "building")]
    Room,
    /// The meter's number.
    Meter,
    /// The number or name of the meter upstream.
    Parent,
    /// The transformer ratio.
    #[strum(serialize = "multiplier")]
    Ratio,
    /// The total register at the previous reading, in kWh.
    Previous,
    /// The total register now, in kWh.
    Register,
    /// A time-of-use register at the previous reading, from sharp peak to deep valley.
    PreviousBand(u8),
    /// A time-of-use register now.
    CurrentBand(u8),
    /// The energy used, in kWh with the ratio.
    Energy,
    /// The maximum-demand register, in kW.
    Demand,
    /// The day of the reading.
    #[strum(serialize = "time")]
    Date,
    /// The contracted capacity in kVA, or a plant's rating in kW.
    Capacity,
    /// The price per kWh.
    Price,
    /// A price per kWh that includes capacity and shared energy.
    FixedPrice,
    /// What is added to the price, per kWh.
    ServiceCharge,
    /// The month's fee. Several such columns are added.
    Fee,
    /// The total that the tenant is billed.
    Amount,
    /// A total that includes rent or water, for which the sheet has no columns.
    MixedAmount,
    /// The part of the total that is for energy.
    EnergyAmount,
    /// The part for capacity or demand.
    CapacityAmount,
    /// The part for common areas and losses.
    SharedAmount,
    /// A part that is not for electricity.
    OtherCharge,
}

const PREVIOUS_BANDS: [&str; 5] = [
    "previous-sharp",
    "previous-peak",
    "previous-flat",
    "previous-valley",
    "previous-deep-valley",
];

impl SheetRole {
    /// The roles that a terminal offers for a column without one.
    pub(super) const USUAL: [SheetRole; 9] = {
        use SheetRole::*;
        [
            Previous,
            Register,
            Ratio,
            Energy,
            Price,
            ServiceCharge,
            Fee,
            Amount,
            OtherCharge,
        ]
    };

    /// All roles, in the order of a menu.
    pub fn all() -> impl Iterator<Item = SheetRole> {
        use SheetRole::*;
        let meter = [Ignore, Name, Room, Meter, Ratio, Previous, Register, Energy];
        let money = [
            Price,
            ServiceCharge,
            FixedPrice,
            Fee,
            Capacity,
            Amount,
            MixedAmount,
        ];
        let parts = [EnergyAmount, CapacityAmount, SharedAmount, OtherCharge];
        let bands = (0..5).map(PreviousBand).chain((0..5).map(CurrentBand));
        let all = meter.into_iter().chain(money).chain(parts).chain(bands);
        all.chain([Demand, Date, Parent])
    }

    /// Its word in the option `column:NAME=ROLE`.
    #[must_use]
    pub fn word(self) -> &'static str {
        use SheetRole::*;
        match self {
            PreviousBand(band) => PREVIOUS_BANDS[usize::from(band) % 5],
            CurrentBand(band) => crate::words::BANDS[usize::from(band) % 5],
            _ => self.into(),
        }
    }

    /// Its name and unit in the user's language.
    #[must_use]
    pub fn label(self) -> String {
        use SheetRole::*;
        let band = |band: u8| crate::layout::role_name(CurrentBand(band).word());
        match self {
            Ignore => tr!("Do not import"),
            Name => tr!("Tenant or name"),
            Room => tr!("Building or room"),
            Meter => tr!("Meter number"),
            Parent => tr!("Upstream meter"),
            Ratio => tr!("Transformer ratio"),
            Previous => tr!("Previous reading"),
            Register => tr!("Current reading"),
            PreviousBand(it) => tr!("Previous reading: {}", band(it)),
            CurrentBand(it) => tr!("Current reading: {}", band(it)),
            Energy => tr!("Energy used, kWh"),
            Demand => tr!("Maximum demand, kW"),
            Date => tr!("Date of the reading"),
            Capacity => tr!("Capacity, kVA"),
            Price => tr!("Price, CNY/kWh"),
            FixedPrice => tr!("All-inclusive price, CNY/kWh"),
            ServiceCharge => tr!("Service charge, CNY/kWh"),
            Fee => tr!("Fee, billed as stated, CNY"),
            Amount => tr!("Total billed, CNY"),
            MixedAmount => tr!("Total with rent or water, CNY"),
            EnergyAmount => tr!("Part for energy, CNY"),
            CapacityAmount => tr!("Part for capacity or demand, CNY"),
            SharedAmount => tr!("Part for shared energy, CNY"),
            OtherCharge => tr!("Part for rent or water, CNY"),
        }
    }

    pub(super) fn parse(word: &str) -> Result<SheetRole, Reason> {
        SheetRole::all()
            .find(|it| it.word() == word)
            .ok_or_else(|| {
                let words = Vec::from_iter(SheetRole::all().map(SheetRole::word));
                let text = tr!("unknown column role {0}", format!("{word:?}"));
                Reason::choice(text, words.join(", "))
            })
    }

    /// Whether only one column can have it.
    pub(super) fn is_single(self) -> bool {
        use SheetRole::*;
        !matches!(
            self,
            Ignore | Fee | OtherCharge | SharedAmount | EnergyAmount
        )
    }

    pub(super) fn is_text(self) -> bool {
        use SheetRole::*;
        matches!(self, Ignore | Name | Room | Meter | Parent)
    }

    /// Whether a tenant's rows add up.
    pub(super) fn is_summed(self) -> bool {
        self == SheetRole::Capacity || self.basis() == Some(Basis::Whole)
    }

    /// Whether it counts once in a merged cell, unlike a name, a ratio or a price.
    pub(super) fn is_quantity(self) -> bool {
        self.unit().is_some() || self.is_summed()
    }

    pub(super) fn is_register(self) -> bool {
        use SheetRole::*;
        matches!(self, Previous | Register | PreviousBand(_) | CurrentBand(_))
    }

    /// The unit of a quantity, unless its heading has another.
    pub(super) fn unit(self) -> Option<Unit> {
        use SheetRole::*;
        match self {
            _ if self.is_register() || self == Energy => Some(Unit::KilowattHours),
            Demand | Capacity => Some(Unit::Kilowatts),
            _ => None,
        }
    }

    /// What an amount of money is for.
    pub(super) fn basis(self) -> Option<Basis> {
        use SheetRole::*;
        match self {
            Price | FixedPrice | ServiceCharge => Some(Basis::Energy),
            Fee | Amount | MixedAmount | EnergyAmount | CapacityAmount | SharedAmount
            | OtherCharge => Some(Basis::Whole),
            _ => None,
        }
    }
}

/// What a row's meter measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RowKind {
    /// A tenant's use.
    Tenant,
    /// The landlord's own use.
    #[strum(serialize = "common")]
    CommonArea,
    /// The output of the landlord's solar plant.
    Plant,
    /// The park's import.
    #[strum(serialize = "main")]
    MainMeter,
    /// The park's export.
    MainExport,
    /// Nothing that is billed, such as a subtotal or a water meter.
    Omitted,
}

impl RowKind {
    /// All kinds, in the order of a menu.
    pub const ALL: &[RowKind] = {
        use RowKind::*;
        &[Tenant, CommonArea, Plant, MainMeter, MainExport, Omitted]
    };

    /// Its word in the option `row:NAME=KIND`.
    #[must_use]
    pub fn word(self) -> &'static str {
        self.into()
    }

    /// Its name in the user's language.
    #[must_use]
    pub fn label(self) -> String {
        match self {
            RowKind::Tenant => tr!("Tenant"),
            RowKind::CommonArea => tr!("Common area"),
            RowKind::Plant => tr!("The landlord's solar plant"),
            RowKind::MainMeter => tr!("Main meter"),
            RowKind::MainExport => tr!("Main meter, export"),
            RowKind::Omitted => tr!("Do not import"),
        }
    }
}
