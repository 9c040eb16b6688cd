//! Compares a month's bills with the utility bill.

use super::super::supplement::BillDetails;
use super::ClosedMonth;
use super::energy::supply;
use super::weighting::{DEMAND_PRICE_MAX, PEAK_TO_MEAN_MAX};
use crate::books::{
    Check, CheckCode, CheckPart, EnergyBalance, GridPurchases, LIMITS, MissingInput, MoneyBalance,
    ResalePrices, SolarAccount, TariffInForce, average_price, narrow,
};
use crate::registration::MeterKind;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};

/// A load profile can put this percentage of the energy into the wrong time-of-use band.
const MISTIMED_PERCENT: i128 = 20;

/// Exports below this share of the import move the average price by less than the tolerance.
pub(super) const NEGLIGIBLE_EXPORTS_PERCENT: i128 = 2;

/// What solar energy adds to the margin without being a markup, in nano-yuan.
#[derive(Default)]
struct SolarGain {
    /// At the tenants' average price.
    expected: i128,
    /// How much lower it can be, because the hours of that energy are unknown.
    below: i128,
    /// How much higher it can be.
    above: i128,
    /// What the tenants would have paid the grid for the solar energy of their neighbors.
    turnover: i128,
}

impl ClosedMonth<'_> {
    pub(super) fn money(&self, energy: &EnergyBalance) -> MoneyBalance {
        let bills = self.sum(|account| account.billed.unwrap_or(0));
        let notes = self.sum(|account| account.noted);
        let own = self
            .accounts
            .iter()
            .filter(|(id, _)| *id == self.close.sums.landlord);
        let offset = self.all.inputs.utc_offset_minutes;
        let carried = self.all.books.true_ups.iter().map(|(_, it)| it);
        let carried = carried.filter(|credit| LocalMonth::of(credit.last, offset) == self.month);
        let credited: i128 = carried.map(|credit| i128::from(credit.amount.0)).sum();
        let money = |value| Money(narrow(value));
        let utility = self.close.utility_bill.as_ref();
        let others = self
            .accounts
            .iter()
            .filter(|(id, _)| *id != self.close.sums.landlord);
        let totals = others.map(|(_, it)| it.total());
        MoneyBalance {
            bills: money(bills),
            notes: money(notes),
            own_use: money(own.map(|(_, it)| it.total()).sum()),
            margin: utility.map(|bill| money(bills + notes - i128::from(bill.amount.0))),
            true_ups: money(self.restated_sum(|restated| restated.true_up_cost) + credited),
            cap_refunds: money(self.sum(|account| account.refunded)),
            owed_by_tenants: Some(money(totals.clone().map(|total| total.max(0)).sum())),
            owed_to_sellers: Some(money(totals.map(|total| -total.min(0)).sum())),
            lacks_export_payment: self.lacks_export_payment(energy),
        }
    }

    /// Whether the utility may have paid for exports that its bill does not have.
    fn lacks_export_payment(&self, energy: &EnergyBalance) -> bool {
        let Some(bill) = &self.close.utility_bill else {
            return false;
        };

        let exported = energy.exported.map(|amount| i128::from(amount.0));
        let exported = exported.or_else(|| self.unmeasured_export());
        let negligible = i128::from(bill.imported.0) * NEGLIGIBLE_EXPORTS_PERCENT / 100;
        bill.exported.0 == 0
            && self.export_credit() == Money::ZERO
            && exported.is_none_or(|amount| amount > negligible)
    }

    pub(super) fn export_credit(&self) -> Money {
        self.inputs
            .and_then(|inputs| inputs.export_credit)
            .or(self
                .all
                .books
                .history
                .derivation
                .export_credits
                .get(&self.month)
                .copied())
            .unwrap_or_default()
    }

    /// The utility's charges before its payment for exports.
    pub(super) fn utility_charges(&self) -> Option<i128> {
        let bill = self.close.utility_bill.as_ref()?;
        Some(i128::from(bill.amount.0) + i128::from(self.export_credit().0))
    }

    pub(super) fn utility_price(&self) -> Option<i128> {
        let imported = self.close.utility_bill.as_ref()?.imported;
        average_price(self.utility_charges()?, imported.0.into())
    }

    pub(super) fn export_price(&self) -> Option<i128> {
        let exported = self.close.utility_bill.as_ref()?.exported;
        let credit = Some(self.export_credit()).filter(|amount| *amount != Money::ZERO)?;
        average_price(credit.0.into(), exported.0.into())
    }

    /// Whether large exports may have lowered the bill by an amount that nobody entered.
    fn may_be_net(&self) -> bool {
        let bill = self.close.utility_bill.as_ref();
        self.export_credit() == Money::ZERO
            && bill.is_some_and(|utility| utility.exported.0 > utility.imported.0 / 4)
    }

    pub(super) fn prices(&self) -> ResalePrices {
        let utility = self.utility_price();
        let markup = |of: &GridPurchases| of.markup_bp(utility?).map(narrow);
        let tenants = self
            .accounts
            .iter()
            .filter(|(id, _)| *id != self.close.sums.landlord);
        let mut all = GridPurchases::default();
        if self.is_itemized() {
            tenants.clone().for_each(|(_, it)| all += it.grid);
        } else {
            all = self.invoiced_purchases().unwrap_or_default();
        }
        let markups = tenants.filter_map(|(id, it)| Some((*id, markup(&it.grid)?)));
        ResalePrices {
            utility: utility.map(|price| Price(narrow(price))),
            exports: self.export_price().map(|price| Price(narrow(price))),
            charged: all.price().map(|price| Price(narrow(price))),
            markup_bp: markup(&all),
            highest_markup_bp: markups
                .filter(|_| self.is_itemized())
                .max_by_key(|(_, it)| *it),
        }
    }

    /// Invoices before the billing rules do not separate purchases from exports, unless a cap did.
    fn invoiced_purchases(&self) -> Option<GridPurchases> {
        let sums = &self.close.sums;
        let bill = self.close.utility_bill.as_ref()?;
        let net = (-i128::from(sums.net.0), sums.collected);
        let resale = self.close.resale.map(|(sold, paid)| (sold.0.into(), paid));
        let (energy, paid) = resale.or((bill.exported.0 == 0).then_some(net))?;
        Some(GridPurchases {
            energy,
            paid: i128::from(paid.0) - self.sum(|account| account.refunded),
            fees: 0,
        })
    }

    pub(super) fn money_checks(
        &self,
        money: &MoneyBalance,
        energy: &EnergyBalance,
        solar: Option<&SolarAccount>,
    ) -> Vec<Check> {
        let mut checks = vec![self.margin_check(money, energy, solar)];
        checks.extend(self.price_checks(energy));
        checks.extend(self.tariff_checks());
        checks
    }

    /// Solar energy that stays in the park without a trade is bought at its feed-in price, and
    /// billed at retail prices. It also lowers the park's peak, but not the tenants' own.
    fn solar_gain(&self, solar: &SolarAccount) -> Option<SolarGain> {
        let shared = i128::from(solar.total.used_elsewhere.value()?.0);
        let resold = i128::from(solar.resold?.0);
        let feed_in = i128::from(solar.feed_in.unwrap_or(self.inputs?.feed_in).0);
        let average = average_price(
            self.sum(|account| account.grid_energy.1),
            self.sum(|account| account.grid_energy.0),
        )?;

        let bills = self
            .accounts
            .iter()
            .filter_map(|(id, _)| self.bill_details(*id));
        let prices = bills
            .flat_map(|details| &details.prices)
            .map(|price| i128::from(price.0));
        let lowest = prices.clone().fold(average, i128::min);
        let highest = prices.fold(average, i128::max);

        // About half of a day's energy flows while the sun can shine.
        let purchased = self.sum(|account| account.purchased).max(1);
        let saved_demand = self
            .sum(|account| account.demand)
            .saturating_mul((2 * shared).min(purchased))
            / purchased;
        Some(SolarGain {
            expected: resold.saturating_mul(average - feed_in),
            below: resold.saturating_mul(average - lowest),
            above: resold
                .saturating_mul(highest - average)
                .saturating_add(saved_demand),
            turnover: shared.saturating_mul(average),
        })
    }

    /// Common areas are on the landlord's own bill, and again in the tenants' shares. The office
    /// declares those shares, so the deduction for them is capped at the landlord's bill.
    fn shared_common_use(&self, money: &MoneyBalance) -> Option<i128> {
        let shared = self.shared_energy()?;
        let charged = i128::from(shared.charged.0);
        let total = i128::from(shared.total().0);
        let common = i128::from(shared.common_use.0).min(total);
        let value = (charged * common)
            .checked_div(total)?
            .saturating_mul(self.utility_price()?);
        Some(value.min(money.own_use.0.into()).max(0))
    }

    /// What the landlord's battery can have cost it, which is at most the value of its output.
    fn battery_loss(&self) -> Option<i128> {
        let (_, own) = self
            .accounts
            .iter()
            .find(|(id, _)| *id == self.close.sums.landlord)?;
        Some(
            own.metered(MeterKind::Discharge)
                .saturating_mul(self.utility_price()?)
                .max(0),
        )
    }

    fn margin_check(
        &self,
        money: &MoneyBalance,
        energy: &EnergyBalance,
        solar: Option<&SolarAccount>,
    ) -> Check {
        let Some((margin, charges)) = money.margin.zip(self.utility_charges()) else {
            return Check::missing_input(CheckCode::Margin, MissingInput::UtilityBill);
        };
        if charges <= 0 && self.may_be_net() {
            return Check::missing_input(CheckCode::Margin, MissingInput::ExportCredit);
        }
        if self.has_unknown_output() {
            return Check::missing_input(CheckCode::Margin, MissingInput::WholeMonth);
        }
        if energy.exported.is_none() && solar.is_some_and(|resale| resale.resold.is_none()) {
            return Check::missing_input(CheckCode::Margin, MissingInput::GridImport);
        }

        let gain = solar
            .and_then(|resale| self.solar_gain(resale))
            .unwrap_or_default();
        let parts = [margin, money.cap_refunds, money.true_ups];
        let restated: i128 = parts.iter().map(|part| i128::from(part.0)).sum();
        let markup = restated
            .saturating_sub(gain.expected)
            .saturating_sub(self.shared_common_use(money).unwrap_or(0));

        let whole = charges
            .saturating_add(gain.turnover)
            .max(Money::YUAN.0.into());
        let share = |amount: i128| amount.saturating_mul(10_000) / whole;
        let timing = self.timing_error();
        let below = [self.battery_loss().unwrap_or(0), gain.below, timing].map(share);
        let lowest = LIMITS.margin_bp.start() - below.iter().sum::<i128>();
        let highest = LIMITS.margin_bp.end() + share(gain.above) + share(timing);
        // A payment for exports could only raise the margin.
        if money.lacks_export_payment && share(markup) <= highest {
            return Check::missing_input(CheckCode::Margin, MissingInput::ExportCredit);
        }
        Check::compare(CheckCode::Margin, share(markup), lowest..=highest)
    }

    /// How far the bills can miss their true value, where a load profile gives the hours.
    fn timing_error(&self) -> i128 {
        let error = |details: &BillDetails| {
            let spread = details.prices.last()?.0 - details.prices.first()?.0;
            Some(details.untimed * i128::from(spread) * MISTIMED_PERCENT / 100)
        };
        self.accounts
            .iter()
            .filter_map(|(id, _)| error(self.bill_details(*id)?))
            .sum()
    }

    /// The utility's average price without the charge for demand or capacity, which weighs more on
    /// each kWh the less a park imports. That charge counts only as far as the tenants' peaks make
    /// it possible.
    fn energy_price(&self) -> Option<i128> {
        let charge = self.utility_inputs().basic?;
        let imported = i128::from(self.close.utility_bill.as_ref()?.imported.0);
        let reserve = if charge.is_capacity {
            PEAK_TO_MEAN_MAX
        } else {
            1
        };
        let watts = i128::from(charge.watts).min(reserve * self.sum_of_peaks());
        let amount = watts * i128::from(charge.price.0).min(DEMAND_PRICE_MAX);
        average_price(self.utility_charges()? - amount, imported)
    }

    fn price_checks(&self, energy: &EnergyBalance) -> Vec<Check> {
        let code = CheckCode::UtilityPrice;
        let Some(price) = self.utility_price() else {
            return vec![Check::missing_input(code, MissingInput::UtilityBill)];
        };

        let usual = LIMITS.utility_price;
        let demand = self
            .energy_price()
            .map_or(0, |energy_price| price - energy_price);
        let level = Check::compare(code, price, *usual.start()..=usual.end() + demand);
        if self.may_be_net() && price < *usual.start() {
            return vec![level.without(MissingInput::ExportCredit)];
        }

        let previous = self
            .earlier(1)
            .filter(|month| !month.may_be_net() && !self.may_be_net());
        let before = previous.and_then(|month| match month.energy_price() {
            Some(before) if demand > 0 => Some((before, demand)),
            _ => Some((month.utility_price()?, 0)),
        });

        // The sun decides in which hours a green park imports.
        let generated = energy
            .generated
            .map_or(0, |amount| i128::from(amount.0).max(0));
        let solar_percent = 100 * generated / supply(energy).max(generated).max(1);
        let percent = LIMITS.utility_price_change_percent + solar_percent / 2;

        // A previous price that was itself implausible has failed its own month.
        let change = before
            .filter(|(before, _)| usual.contains(before))
            .map(|(before, demand)| {
                let step = before * percent / 100;
                let expected = before + demand;
                Check::compare(code, price, expected - step..=expected + step)
                    .of_part(CheckPart::Change)
            });
        [level].into_iter().chain(change).collect()
    }

    fn tariff_checks(&self) -> Vec<Check> {
        let own = i128::from(self.month.0);
        let tariffs = self.inputs.iter().flat_map(|inputs| &inputs.tariffs);
        // The park's own table is this month's if it took effect in it.
        let month_of = |tariff: &TariffInForce| match ((self.all.table_month)(tariff), tariff) {
            (None, TariffInForce::ByCalendar(_, since)) if *since == self.month => Some(*since),
            (month, _) => month,
        };
        let mut months: Vec<_> = tariffs.map(month_of).collect();
        months.sort_unstable();
        months.dedup();
        let check = |month: Option<LocalMonth>| match month {
            Some(month) => Check::compare(CheckCode::Tariff, month.0.into(), own..=own),
            None => Check::missing_input(CheckCode::Tariff, MissingInput::TableName),
        };
        months.into_iter().map(check).collect()
    }
}
