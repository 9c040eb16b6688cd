//! Compares a month's bills with the utility bill.

use super::ClosedMonth;
use crate::books::{
    Check, CheckCode, CheckPart, EnergyBalance, GridPurchases, LIMITS, MissingInput, MoneyBalance,
    ResalePrices, TariffInForce, average_price, narrow,
};
use crate::registration::MeterKind;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};

impl ClosedMonth<'_> {
    pub(super) fn money(&self) -> MoneyBalance {
        let bills = self.sum(|it| it.billed.unwrap_or(0));
        let notes = self.sum(|it| it.noted);
        let own = self
            .accounts
            .iter()
            .filter(|(id, _)| *id == self.close.sums.landlord);
        let offset = self.all.inputs.utc_offset_minutes;
        let carried = self.all.books.true_ups.iter().map(|(_, it)| it);
        let carried = carried.filter(|it| LocalMonth::of(it.last, offset) == self.month);
        let credited: i128 = carried.map(|it| i128::from(it.amount.0)).sum();
        let money = |value| Money(narrow(value));
        let utility = self.close.utility_bill.as_ref();
        MoneyBalance {
            bills: money(bills),
            notes: money(notes),
            own_use: money(own.map(|(_, it)| it.billed.unwrap_or(0) + it.noted).sum()),
            margin: utility.map(|it| money(bills + notes - i128::from(it.amount.0))),
            true_ups: money(self.restated_sum(|it| it.true_up_cost) + credited),
            cap_refunds: money(self.sum(|it| it.refunded)),
        }
    }

    pub(super) fn export_credit(&self) -> Money {
        self.inputs
            .and_then(|it| it.export_credit)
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

    fn export_price(&self) -> Option<i128> {
        let exported = self.close.utility_bill.as_ref()?.exported;
        let credit = Some(self.export_credit()).filter(|it| *it != Money::ZERO)?;
        average_price(credit.0.into(), exported.0.into())
    }

    /// Whether large exports may have lowered the bill by an amount that nobody entered.
    fn may_be_net(&self) -> bool {
        let bill = self.close.utility_bill.as_ref();
        self.export_credit() == Money::ZERO
            && bill.is_some_and(|it| it.exported.0 > it.imported.0 / 4)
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
            utility: utility.map(|it| Price(narrow(it))),
            exports: self.export_price().map(|it| Price(narrow(it))),
            charged: all.price().map(|it| Price(narrow(it))),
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
            paid: i128::from(paid.0) - self.sum(|it| it.refunded),
            fees: 0,
        })
    }

    pub(super) fn money_checks(&self, money: &MoneyBalance, energy: &EnergyBalance) -> Vec<Check> {
        let mut checks = vec![self.margin_check(money, energy)];
        checks.extend(self.price_checks());
        checks.extend(self.tariff_checks());
        checks
    }

    /// The landlord's solar energy that stayed in the park saved the utility's price, but its own
    /// bill credits only the feed-in price. That gain is no markup.
    fn solar_gain(&self, energy: &EnergyBalance) -> Option<i128> {
        let (_, own) = self
            .accounts
            .iter()
            .find(|(id, _)| *id == self.close.sums.landlord)?;
        let retained = i128::from(energy.credited_exports?.0) - i128::from(energy.exported?.0);
        let saving = self.utility_price()? - i128::from(self.inputs?.feed_in.0);
        Some(
            retained
                .min(own.exported)
                .max(0)
                .saturating_mul(saving.max(0)),
        )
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

    fn margin_check(&self, money: &MoneyBalance, energy: &EnergyBalance) -> Check {
        let Some((margin, charges)) = money.margin.zip(self.utility_charges()) else {
            return Check::missing_input(CheckCode::Margin, MissingInput::UtilityBill);
        };
        if charges <= 0 && self.may_be_net() {
            return Check::missing_input(CheckCode::Margin, MissingInput::ExportCredit);
        }
        let parts = [margin, money.cap_refunds, money.true_ups];
        let restated: i128 = parts.iter().map(|it| i128::from(it.0)).sum();
        let markup = restated
            .saturating_sub(self.solar_gain(energy).unwrap_or(0))
            .saturating_sub(self.shared_common_use(money).unwrap_or(0));
        let share =
            |amount: i128| amount.saturating_mul(10_000) / charges.max(Money::YUAN.0.into());
        let lowest = LIMITS.margin_bp.start() - share(self.battery_loss().unwrap_or(0));
        Check::compare(
            CheckCode::Margin,
            share(markup),
            lowest..=*LIMITS.margin_bp.end(),
        )
    }

    fn price_checks(&self) -> Vec<Check> {
        let code = CheckCode::UtilityPrice;
        let Some(price) = self.utility_price() else {
            return vec![Check::missing_input(code, MissingInput::UtilityBill)];
        };
        let level = Check::compare(code, price, LIMITS.utility_price);
        if self.may_be_net() && price < *LIMITS.utility_price.start() {
            return vec![level.without(MissingInput::ExportCredit)];
        }
        let previous = self
            .earlier(1)
            .filter(|it| !it.may_be_net() && !self.may_be_net());
        // A previous price that was itself implausible has failed its own month.
        let previous = previous.and_then(|it| it.utility_price());
        let change = previous
            .filter(|it| LIMITS.utility_price.contains(it))
            .map(|before| {
                let step = before * LIMITS.utility_price_change_percent / 100;
                Check::compare(code, price, before - step..=before + step)
                    .of_part(CheckPart::Change)
            });
        [level].into_iter().chain(change).collect()
    }

    fn tariff_checks(&self) -> Vec<Check> {
        let own = i128::from(self.month.0);
        let tariffs = self.inputs.iter().flat_map(|it| &it.tariffs);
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
