//! The lines of the utility's bill, which the ledger's own entry for that bill lacks.

use super::grid::are_windows_valid;
use super::{Audience, DemandLine, Record};
use crate::event::Action;
use crate::limits::TEXT_BYTES_MAX;
use crate::metering::{BANDS, BandWindow, band_with_hours};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};

/// Starts the content, which tells it from the demand line that has the same kind. An office
/// browser may sign that kind, and only an edition could let it sign another.
const TAG: [u8; 4] = *b"bill";

/// Readers accept no higher price, in micro-yuan, so that no product of a forged record overflows.
const LINE_PRICE_MAX: i64 = 1_000_000_000;

/// The lines explain a bill if they are within this percentage of its charges.
const EXPLAINED_PERCENT: i128 = 1;

/// What a month's utility bill prints besides its totals, and how the office bills by it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct UtilityLines {
    /// The month.
    pub month: LocalMonth,
    /// The billed import in each time-of-use band, from sharp peak to deep valley.
    pub energies: Option<[WattHours; BANDS]>,
    /// The price of each of those bands, with all charges per kWh.
    pub prices: [Option<Price>; BANDS],
    /// The utility's hours of those bands. All other hours are flat.
    pub windows: Vec<BandWindow>,
    /// The charge for demand or capacity.
    pub basic: Option<BasicCharge>,
    /// The power factor adjustment and the excess demand charge together.
    pub adjustments: Money,
    /// The transformer losses that the utility added to its meter's import.
    pub added_losses: WattHours,
    /// Whether the office states that nothing was exported. Otherwise a bill without exports says
    /// nothing about them.
    pub has_no_export: bool,
    /// What tenants pay per kWh on top of these prices; null unless the bill sets the tariff.
    pub surcharge: Option<Price>,
    /// Whether that tariff also includes what the lines do not explain.
    pub bills_remainder: bool,
    /// The office's explanation of that remainder. It may be empty.
    pub remainder_reason: String,
}

/// The fixed part of a two-part tariff.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BasicCharge {
    /// Whether it is for the transformers' capacity, and not for the maximum demand.
    pub is_capacity: bool,
    /// The demand in watts, or the capacity in volt-amperes.
    pub watts: u32,
    /// The price per kW or kVA.
    pub price: Price,
}

impl BasicCharge {
    /// A charge for the maximum demand.
    pub fn demand(watts: u32, price: Price) -> BasicCharge {
        BasicCharge {
            is_capacity: false,
            watts,
            price,
        }
    }

    /// A charge for the capacity.
    pub fn capacity(volt_amperes: u32, price: Price) -> BasicCharge {
        BasicCharge {
            is_capacity: true,
            ..BasicCharge::demand(volt_amperes, price)
        }
    }

    /// Its amount in nano-yuan.
    pub fn amount(self) -> i128 {
        i128::from(self.watts) * i128::from(self.price.0)
    }
}

impl UtilityLines {
    /// A bill of which only the totals are known.
    pub fn new(month: LocalMonth) -> UtilityLines {
        UtilityLines {
            month,
            energies: None,
            prices: [None; BANDS],
            windows: Vec::new(),
            basic: None,
            adjustments: Money::ZERO,
            added_losses: WattHours::ZERO,
            has_no_export: false,
            surcharge: None,
            bills_remainder: false,
            remainder_reason: String::new(),
        }
    }

    /// The lines of a month that has only a demand line.
    pub fn of_demand_line(line: &DemandLine) -> UtilityLines {
        UtilityLines {
            energies: line.bands,
            windows: line.windows.clone(),
            basic: Some(BasicCharge::demand(line.watts, line.price)),
            ..UtilityLines::new(line.month)
        }
    }

    /// Whether readers accept it.
    pub fn is_valid(&self) -> bool {
        let basic = self.basic.map(|charge| charge.price);
        let mut prices = self
            .prices
            .iter()
            .chain([&basic, &self.surcharge])
            .flatten();
        let mut energies = self.energies.iter().flatten().chain([&self.added_losses]);

        prices.all(|price| (0..=LINE_PRICE_MAX).contains(&price.0))
            && energies.all(|energy| *energy >= WattHours::ZERO)
            && self.basic.is_none_or(|charge| charge.watts > 0)
            && are_windows_valid(&self.windows)
            && self.remainder_reason.len() <= TEXT_BYTES_MAX
    }

    /// Whether any band has a price.
    pub fn has_prices(&self) -> bool {
        self.prices.iter().any(Option::is_some)
    }

    /// The charges for energy in nano-yuan, if every band that has energy also has a price.
    pub fn energy_charge(&self) -> Option<i128> {
        let bands = self.energies?.into_iter().zip(self.prices);
        bands
            .filter(|(energy, _)| energy.0 != 0)
            .map(|(energy, price)| Some(i128::from(energy.0) * i128::from(price?.0)))
            .sum()
    }

    /// The part of the bill's charges for purchases that the lines do not explain, in nano-yuan.
    /// `None` without the bands' energy and prices.
    pub fn remainder(&self, purchases: i128) -> Option<i128> {
        let basic = self.basic.map_or(0, BasicCharge::amount);
        Some(purchases - self.energy_charge()? - basic - i128::from(self.adjustments.0))
    }

    /// Whether the lines add up to those charges, within 1%.
    pub fn add_up_to(&self, purchases: i128) -> bool {
        self.remainder(purchases)
            .is_some_and(|remainder| remainder.abs() * 100 <= purchases.abs() * EXPLAINED_PERCENT)
    }

    /// Whether they add up to those charges, or the tenants' prices include the remainder.
    pub fn explain(&self, purchases: i128) -> bool {
        let is_billed = self.bills_remainder && self.surcharge.is_some();
        self.add_up_to(purchases) || is_billed && self.remainder(purchases).is_some()
    }

    /// The charge for the added losses at the bands' mean price, in nano-yuan. It is zero if the
    /// bands include those losses, because they add up to the bill's `imported` energy.
    pub fn unlisted_losses(&self, imported: WattHours) -> i128 {
        let added = i128::from(self.added_losses.0);
        let in_bands = self.band_energy();
        if 2 * (i128::from(imported.0) - in_bands) < added {
            return 0;
        }

        let charge = self.energy_charge().unwrap_or(0).saturating_mul(added);
        charge.checked_div(in_bands).unwrap_or(0)
    }

    /// The remainder per kWh that the tenants' prices include. Shared losses are billed as further
    /// kWh at those prices, so the charge for the added losses is then left out. `None` if the
    /// remainder is billed but unknown.
    pub fn billed_remainder(
        &self,
        purchases: i128,
        imported: WattHours,
        shares_losses: bool,
    ) -> Option<Price> {
        if !self.bills_remainder {
            return Some(Price::ZERO);
        }

        let mut remainder = self.remainder(purchases)?;
        let mut energy = self.band_energy();
        let losses = self.unlisted_losses(imported);
        if shares_losses && losses > 0 {
            remainder -= losses;
            energy += i128::from(self.added_losses.0);
        }
        Some(Price(remainder.checked_div(energy)?.try_into().ok()?))
    }

    /// A band's price, or that of the nearest band if the bill prints none.
    pub fn nearest_price(&self, band: u8) -> Option<Price> {
        let has_price = self.prices.map(|price| price.is_some());
        self.prices[band_with_hours(usize::from(band).min(BANDS - 1), has_price)]
    }

    fn band_energy(&self) -> i128 {
        let energies = self.energies.iter().flatten();
        energies.map(|energy| i128::from(energy.0)).sum()
    }

    /// The same in the form that version 0.8 and earlier read, if the bill has a demand.
    pub fn demand_line(&self) -> Option<DemandLine> {
        let demand = self.basic.filter(|charge| !charge.is_capacity)?;
        let mut line = DemandLine::new(self.month, demand.watts, demand.price);
        line.bands = self.energies;
        if self.energies.is_some() {
            line.windows.clone_from(&self.windows);
        }
        Some(line)
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::DEMAND_LINE, &(TAG, self))
    }
}

impl Record {
    /// The lines in this record, if it has valid ones.
    pub fn utility_lines(&self) -> Option<UtilityLines> {
        let (tag, lines): ([u8; 4], UtilityLines) = self.read_public(Record::DEMAND_LINE)?;
        (tag == TAG && lines.is_valid()).then_some(lines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(action: Action) -> Record {
        match action {
            Action::Record(record) => record,
            other => panic!("{other:?}"),
        }
    }

    /// A market buyer's bill in Hubei for December 2025, of 5,485,893.77 CNY.
    fn lines() -> UtilityLines {
        let mut lines = UtilityLines::new(LocalMonth::new(2025, 12).unwrap());
        let kwh = [710_280, 2_240_962, 2_927_017, 2_202_420, 0];
        lines.energies = Some(kwh.map(|amount| WattHours(amount * 1_000)));
        for (band, price) in [651_940, 641_489, 560_008, 568_279].into_iter().enumerate() {
            lines.prices[band] = Some(Price(price));
        }
        lines.basic = Some(BasicCharge::demand(18_794_000, Price(39_000_000)));
        lines.adjustments = Money(-3_842_568 * Money::FEN.0);
        lines
    }

    #[test]
    fn lines_explain_a_real_bill_within_a_yuan_but_not_without_its_demand() {
        let purchases = 548_589_377 * i128::from(Money::FEN.0);
        let mut lines = lines();
        assert!(lines.remainder(purchases).unwrap().abs() < Money::YUAN.0.into());
        assert!(lines.explain(purchases));

        lines.basic = None;
        assert!(!lines.explain(purchases));
        lines.prices[1] = None;
        assert_eq!(lines.remainder(purchases), None);
    }

    #[test]
    fn added_losses_are_left_out_of_the_remainder_only_if_they_are_shared() {
        // The bill charges 0.60 CNY for 1,000 kWh and 50 kWh of losses, and a levy of 0.02 on both.
        let mut lines = UtilityLines::new(LocalMonth(0));
        lines.energies = Some([0, 0, 1_000_000, 0, 0].map(WattHours));
        lines.prices[2] = Some(Price(600_000));
        lines.added_losses = WattHours(50_000);
        lines.bills_remainder = true;

        let purchases = 651 * i128::from(Money::YUAN.0);
        let billed = |is_shared| lines.billed_remainder(purchases, WattHours(1_050_000), is_shared);
        assert_eq!(billed(true), Some(Price(20_000)));
        assert_eq!(billed(false), Some(Price(51_000)));
    }

    #[test]
    fn neither_form_of_the_record_is_read_as_the_other() {
        let new = record(lines().action());
        assert_eq!(new.utility_lines(), Some(lines()));
        assert_eq!(new.demand_line(), None);

        let old = record(lines().demand_line().unwrap().action());
        assert_eq!(old.utility_lines(), None);
    }
}
