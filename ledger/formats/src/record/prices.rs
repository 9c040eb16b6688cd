//! Records that explain a tariff to everyone: the names of its bands, and how it is averaged.

use super::{Audience, Record};
use crate::billing::UtilityBill;
use crate::codec;
use crate::event::Action;
use crate::hash::{Hash, sha256};
use crate::metering::BandWindow;
use crate::registration::TariffId;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::limits::PRICE_MAX;
use wattle_market::resale::AveragePricing;
use wattle_market::tariff::CalendarTariff;
use wattle_market::units::{Money, Price, WattHours};

/// The hours of each time-of-use band in one price table.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BandNames {
    /// The tariff.
    pub tariff: TariffId,
    /// The SHA-256 of the encoded prices.
    pub prices: Hash,
    /// The first window that contains an hour names it. All other hours are flat.
    pub windows: Vec<BandWindow>,
}

impl BandNames {
    /// Names the bands of a tariff's prices.
    pub fn new(tariff: TariffId, prices: &CalendarTariff, windows: Vec<BandWindow>) -> BandNames {
        BandNames {
            tariff,
            prices: sha256(&[&codec::encode(prices)]),
            windows,
        }
    }

    /// The latest of these names that belong to a tariff's prices.
    pub fn find<'a>(
        all: &'a [BandNames],
        tariff: TariffId,
        prices: &CalendarTariff,
    ) -> Option<&'a BandNames> {
        let own = BandNames::new(tariff, prices, Vec::new());
        all.iter()
            .rfind(|average| (average.tariff, average.prices) == (tariff, own.prices))
    }

    /// The action that records them.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::BAND_NAMES, self)
    }
}

/// The formula of a uniform tariff that follows the utility's average price.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct AveragePrice {
    /// The tariff.
    pub tariff: TariffId,
    /// The markup, in basis points.
    pub uplift_bp: u32,
    /// Whether it averages only the energy charge, because its tenants pay for demand separately.
    pub is_energy_only: bool,
    /// One month's calculation. The record that introduces the tariff has none.
    pub inputs: Option<AverageInputs>,
}

/// The figures of a utility bill from which an average price was calculated.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct AverageInputs {
    /// The month.
    pub month: LocalMonth,
    /// The bill's amount payable.
    pub amount: Money,
    /// Its imported energy.
    pub imported: WattHours,
    /// The charges that are averaged.
    pub charges: Money,
}

impl AveragePrice {
    /// A formula that has not been applied to any month.
    pub fn new(tariff: TariffId, uplift_bp: u32, is_energy_only: bool) -> AveragePrice {
        AveragePrice {
            tariff,
            uplift_bp,
            is_energy_only,
            inputs: None,
        }
    }

    /// The same formula applied to some of the charges on a month's bill.
    #[must_use]
    pub fn applied(self, month: LocalMonth, bill: &UtilityBill, charges: Money) -> AveragePrice {
        let inputs = AverageInputs {
            month,
            amount: bill.amount,
            imported: bill.imported,
            charges,
        };
        AveragePrice {
            inputs: Some(inputs),
            ..self
        }
    }

    /// The resulting price, rounded down.
    pub fn price(&self) -> Option<Price> {
        let inputs = self.inputs.filter(|stated| stated.imported.0 > 0)?;
        let pricing = AveragePricing {
            provisional: Price::ZERO,
            uplift_bp: self.uplift_bp,
            ceiling: Price(PRICE_MAX),
        };
        Some(pricing.price(inputs.charges.0.into(), inputs.imported))
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::AVERAGE_PRICE, self)
    }
}

impl Record {
    /// The band names in this record, if it is of that kind.
    pub fn band_names(&self) -> Option<BandNames> {
        self.read(Record::BAND_NAMES)
    }

    /// The average price in this record, if it is of that kind.
    pub fn average_price(&self) -> Option<AveragePrice> {
        self.read(Record::AVERAGE_PRICE)
    }
}
