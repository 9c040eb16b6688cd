//! The utility's bill to the park, or its replacement.

use tr::tr;
use wattle_client::api::{BillingStatus, ClosedMonth, DraftMonth, FlagKind, MonthState};
use wattle_formats::bill::LineKind;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::record::UtilityLines;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::checks::billing::{bill_mismatch, describe};
use wattle_words::{moment::of_month, shown};

use super::correction::{Correction, Input, LateBill};
use super::pass_on::PassOn;
use super::reading_rule::has_import_meter;
use super::{Doubt, DoubtCode, DoubtKind, Plan, utility_lines};
use crate::utility_bill::{items, unallocated};
use crate::{Park, Records};

/// Other average prices, in micro-yuan per kWh, suggest a slipped decimal point.
const USUAL_PRICES: std::ops::RangeInclusive<i64> = 200_000..=3_000_000;
/// The usual charges in percent of the main meter's energy at tariff prices.
const USUAL_PERCENT: std::ops::RangeInclusive<i128> = 80..=120;
/// The upper limit if the landlord bears the utility's demand charge.
const PERCENT_MAX_WITHOUT_DEMAND: i128 = 140;
/// An average price this close to last month's, in percent, shows a landlord's usual markup.
const STEADY_PERCENT: std::ops::RangeInclusive<i128> = 90..=110;

/// A month's utility bill.
#[derive(Debug, Clone)]
pub struct UtilityBillRequest {
    /// The month.
    pub month: LocalMonth,
    /// Its energy, amount and number.
    pub bill: UtilityBill,
    /// The power factor adjustment, the excess demand charge and the feed-in revenue. An omitted
    /// item keeps its recorded value.
    pub items: [Option<Money>; 3],
    /// The charges for energy alone, for average prices whose tenants pay for demand separately.
    pub energy_charge: Option<Money>,
    /// Why it replaces the recorded bill.
    pub reason: Option<String>,
    /// Its other lines. Without them, the recorded ones stay. [`super::pass_on::enter`] plans them.
    pub lines: Option<UtilityLines>,
    /// What the tenants pay of it.
    pub pass_on: PassOn,
}

impl UtilityBillRequest {
    /// A first bill without separate items.
    pub fn new(month: LocalMonth, bill: UtilityBill) -> Self {
        UtilityBillRequest {
            month,
            bill,
            items: [None; 3],
            energy_charge: None,
            reason: None,
            lines: None,
            pass_on: PassOn::default(),
        }
    }

    /// The items that the month will have.
    pub(crate) fn grid_lines(&self, status: &BillingStatus) -> GridLines {
        let [power_factor, overrun, exports] = self.items;
        let old = items(status, self.month);
        GridLines {
            power_factor: power_factor.unwrap_or(old.power_factor),
            overrun: overrun.unwrap_or(old.overrun),
            exports: exports.unwrap_or(old.exports),
        }
    }

    fn lines_or_recorded(&self, park: Park<'_>) -> UtilityLines {
        let lines = self.lines.clone();
        lines.unwrap_or_else(|| utility_lines::recorded(self.month, park))
    }

    /// Whether the month already has these totals and items.
    pub fn is_recorded(&self, status: &BillingStatus, records: &dyn Records) -> bool {
        recorded(self.month, status, records).as_ref() == Some(&self.bill)
            && self.grid_lines(status) == items(status, self.month)
    }

    /// Sets the amount from the charges for purchases, as the bill prints them. An omitted payment
    /// for exports then means that there is none.
    pub fn set_purchases(&mut self, purchases: Money) {
        let exports = self.items[2].get_or_insert_default();
        self.bill.amount = Money(purchases.0.saturating_sub(exports.0));
    }

    /// The correction that settles a closed month at this bill.
    pub fn correction(&self, records: &dyn Records) -> Option<Correction> {
        let closed = records.closed_month(self.month)?;
        let late = LateBill {
            month: self.month,
            bill: self.bill.clone(),
            items: self.items,
            energy_charge: self.energy_charge,
        };
        Some(Correction::new(closed.first, None, Input::Bill(late)))
    }

    /// A closed month's adjustment and excess demand charge are replaced by its correction alone.
    fn signable(&self, status: &BillingStatus, records: &dyn Records) -> UtilityBillRequest {
        let mut request = self.clone();
        if self.reason.is_some()
            && status.months.iter().all(|it| it.month != self.month)
            && self.correction(records).is_some()
        {
            request.items = [None, None, self.items[2]];
        }
        request
    }
}

/// The result of comparing a bill with the park's meters.
#[derive(Debug, Default)]
pub(crate) struct Assessment {
    pub(crate) doubts: Vec<Doubt>,
    pub(crate) warnings: Vec<String>,
    /// A sentence with the average price, if that is plausible.
    pub(crate) average: Option<String>,
    pub(crate) lacks_credit: bool,
    /// The items, if they changed.
    pub(crate) changed_items: Option<Action>,
    /// The amount before the feed-in revenue.
    charges: i128,
    main_import: Option<WattHours>,
}

/// The labels of [`UtilityBillRequest::items`].
pub(crate) fn item_labels() -> [String; 3] {
    [
        tr!("Power factor adjustment, CNY"),
        tr!("Excess demand charge, CNY"),
        tr!("Feed-in revenue, CNY"),
    ]
}

/// The labeled values of a bill.
pub(crate) fn facts(bill: &UtilityBill, lines: &UtilityLines) -> Vec<(String, String)> {
    let exported = if bill.exported.0 > 0 || lines.has_no_export {
        shown::kwh(bill.exported.0.into())
    } else {
        tr!("not stated")
    };
    vec![
        (tr!("Number of the utility bill"), bill.reference.clone()),
        (
            tr!("Imported energy, kWh"),
            shown::kwh(bill.imported.0.into()),
        ),
        (tr!("Exported energy, kWh"), exported),
        (
            tr!("Amount payable, CNY"),
            shown::yuan(bill.amount.0.into()),
        ),
    ]
}

/// Plans a bill. If the month takes none, the ledger explains why when it is submitted.
pub fn record(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Plan {
    let month = request.month;
    let bill = request.bill.clone();
    let mut plan = Plan {
        preview: facts(&bill, &request.lines_or_recorded(park)),
        ..Plan::default()
    };
    for (label, amount) in item_labels().into_iter().zip(request.items) {
        let amount = amount.filter(|it| it.0 != 0);
        plan.preview
            .extend(amount.map(|it| (label, shown::yuan(it.0.into()))));
    }

    let exports = request.items[2].unwrap_or(items(status, month).exports);
    if exports != Money::ZERO {
        let purchases = i128::from(bill.amount.0) + i128::from(exports.0);
        plan.show(tr!("Purchases, CNY"), shown::yuan(purchases));
    }

    let request = &request.signable(status, records);
    let reason = request
        .reason
        .as_ref()
        .filter(|_| recorded(month, status, records).is_some());
    plan.actions
        .extend(reason.map(|reason| reversal(month, reason)));
    let assessed = assess(request, status, &records.closed_months(), park);
    plan.actions
        .extend(assessed.unwrap_or_default().changed_items);
    plan.actions.push(Action::RecordUtilityBill { month, bill });

    let unclosed = status.months.iter().find(|it| it.month == month);
    if let Some(unclosed) = unclosed {
        plan.append(super::lease::energy_charge(
            unclosed,
            &request.bill,
            exports,
            request.energy_charge,
            park,
        ));
    }
    plan
}

/// The reason that is recorded if the user gives none.
pub fn late_reason() -> String {
    tr!("the utility bill was entered again")
}

/// The bill that a month has.
pub fn recorded(
    month: LocalMonth,
    status: &BillingStatus,
    records: &dyn Records,
) -> Option<UtilityBill> {
    match status.months.iter().find(|it| it.month == month) {
        Some(unclosed) => unclosed.utility_bill.clone(),
        None => records.closed_month(month)?.bill,
    }
}

/// Compares a bill with the park's meters and with the previous bill. The result has no actions.
pub(crate) fn compare(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Plan {
    let month = request.month;
    let bill = &request.bill;
    let closed = records.closed_months();
    let previous = closed.iter().find(|it| it.month.0 + 1 == month.0).cloned();
    let assessed = assess(request, status, &closed, park).unwrap_or_default();
    let mut plan = Plan::default();

    // Under average-price resale, a recorded bill has already set the draft's prices.
    let has_tariff_prices = |it: &DraftMonth| it.average_price.is_none();
    let draft = assessed
        .main_import
        .and_then(|_| records.draft(month))
        .filter(has_tariff_prices);
    let expected = draft
        .zip(assessed.main_import)
        .and_then(|(draft, import)| at_tariff(&draft, import));

    plan.preview.extend(
        assessed
            .main_import
            .map(|it| (tr!("Main meter, kWh"), shown::kwh(it.0.into()))),
    );
    plan.preview.extend(expected.map(|(cost, _)| {
        (
            tr!("Main meter at the tenants' average price, CNY"),
            shown::yuan(cost),
        )
    }));
    if let Some((month, bill)) = previous
        .as_ref()
        .and_then(|it| Some((it.month, it.bill.as_ref()?)))
    {
        let text = tr!(
            "{0} for {1}",
            shown::amount(bill.amount),
            shown::energy(bill.imported)
        );
        plan.show(tr!("Utility bill for {}", month), text);
    }

    plan.doubts = assessed.doubts;
    let lines = request.lines_or_recorded(park);
    let is_plausible = lines.add_up_to(assessed.charges - lines.unlisted_losses(bill.imported))
        || is_steady(assessed.charges, bill.imported, previous.as_ref());
    if plan.doubts.is_empty() && !is_plausible {
        plan.doubts
            .extend(expected.and_then(|expected| amount_doubt(assessed.charges, expected)));
    }
    plan.notes
        .extend(assessed.average.into_iter().chain(assessed.warnings));
    if assessed.lacks_credit {
        plan.notes.push(tr!(
            "The park exported energy. If the utility pays for that, enter the payment too."
        ));
    }
    plan
}

/// Takes back a month's bill.
pub fn reversal(month: LocalMonth, reason: &str) -> Action {
    Action::ReverseUtilityBill {
        month,
        reason: reason.to_owned(),
    }
}

/// Plans a bill's items alone.
pub fn set_items(month: LocalMonth, lines: GridLines, reference: &str, park: Park<'_>) -> Plan {
    Plan {
        notes: Vec::from_iter(unallocated(month, &lines, park)),
        actions: vec![Action::SetGridLines {
            month,
            lines,
            source: reference.to_owned(),
        }],
        ..Plan::default()
    }
}

/// The main meter's import at the average price of the tenants' grid energy, plus their demand
/// charges, and whether there are any of those.
fn at_tariff(draft: &DraftMonth, import: WattHours) -> Option<(i128, bool)> {
    let mut energy = 0;
    let mut cost = 0;
    let mut demand = 0;
    for line in draft.bills.iter().flat_map(|it| &it.bill.lines) {
        match line.kind {
            LineKind::GridEnergy => {
                energy += i128::from(line.energy.0);
                cost += i128::from(line.amount.0);
            }
            LineKind::Demand | LineKind::Capacity => demand += i128::from(line.amount.0),
            _ => {}
        }
    }
    // With most readings missing, the tenants' average says little about the park's.
    let is_representative = energy > 0 && 2 * energy >= i128::from(import.0);
    is_representative.then(|| (cost * i128::from(import.0) / energy + demand, demand > 0))
}

fn amount_doubt(charges: i128, (expected, has_demand): (i128, bool)) -> Option<Doubt> {
    let percent = (charges * 100)
        .checked_div(expected)
        .filter(|_| expected > 0)?;
    let highest = if has_demand {
        *USUAL_PERCENT.end()
    } else {
        PERCENT_MAX_WITHOUT_DEMAND
    };
    (!(*USUAL_PERCENT.start()..=highest).contains(&percent)).then(|| {
        let text = tr!(
            "the utility charges {0}, but the main meter's energy costs {1} at tariff prices",
            shown::money(charges),
            shown::money(expected)
        );
        Doubt::mistake(DoubtCode::UtilityAmount, text)
    })
}

fn is_steady(charges: i128, imported: WattHours, previous: Option<&ClosedMonth>) -> bool {
    let percent = previous.and_then(|month| {
        let bill = month.bill.as_ref()?;
        let before = i128::from(bill.amount.0) + i128::from(month.exports.unwrap_or_default().0);
        let usual = before.checked_div(bill.imported.0.into())?;
        (charges.checked_div(imported.0.into())? * 100).checked_div(usual)
    });
    percent.is_some_and(|percent| STEADY_PERCENT.contains(&percent))
}

/// Assesses a bill as if the one that it replaces were already reversed. `None` if the ledger would
/// reject the bill.
fn assess(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    closed: &[ClosedMonth],
    park: Park<'_>,
) -> Option<Assessment> {
    let month = request.month;
    let bill = &request.bill;
    let is_vacant = |old: &Option<UtilityBill>| old.is_none() || request.reason.is_some();
    let open = status.months.iter().find(|own| {
        own.month == month && is_vacant(&own.utility_bill) && own.state != MonthState::Locked
    });
    let closed = closed
        .iter()
        .find(|own| own.month == month && is_vacant(&own.bill));
    let (first, last) = of_month(month, park.offset())?;
    let (main, consumed) = match (open, closed) {
        _ if bill.check().is_err() || last >= park.now => return None,
        (None, None) => return None,
        (Some(open), _) => ([open.imported, open.exported], None),
        (_, Some(closed)) => (
            // The ledger sums no import meters to zero.
            [
                closed.imported.filter(|_| has_import_meter(park.registry)),
                closed.exported,
            ],
            Some(WattHours(-closed.net.0)),
        ),
    };

    // A main meter that is read on the reading day measures another period than the utility does.
    let is_hand_read = |id| park.setup(id, last).periodic;
    let is_shifted = park.registry.reading_day().is_some()
        && park.registry.boundary.iter().any(|it| is_hand_read(it.id));
    let (main, consumed) = match main {
        [Some(import), export] if is_shifted => {
            // The first period's length is unknown, so only the reconciliation can judge it.
            let is_first = park.registry.reading_rule(first.minus(1)).is_none();
            let net = WattHours(import.0.saturating_sub(export.unwrap_or_default().0));
            ([None; 2], (!is_first).then_some(net))
        }
        _ => (main, consumed),
    };

    let mut assessed = Assessment {
        main_import: main[0],
        ..Assessment::default()
    };
    // The utility's meter did not count the losses that it added.
    let mut as_read = bill.clone();
    if let Some(metered) = main[0] {
        let added = request.lines_or_recorded(park).added_losses;
        as_read.imported = WattHours(bill.imported.0 - added.0).max(metered.min(bill.imported));
    }
    if let Some((billed, metered)) = bill_mismatch(&as_read, main, consumed) {
        let text = describe(
            FlagKind::UtilityBillMismatch { billed, metered },
            park.offset(),
        );
        // The days between the reading day and the month's end can have no use at all.
        let day = i64::from(park.registry.reading_day().unwrap_or(1));
        let unshared_days = (day - 1).min(32 - day) + 1;
        let explained = billed.0.max(metered.0) / 28 * unshared_days;
        let is_explained = day > 1
            && main[0].is_none()
            && billed.0.abs_diff(metered.0) <= explained.unsigned_abs();
        assessed.doubts.push(Doubt::new(
            DoubtKind::mistake_if(!is_explained),
            DoubtCode::UtilityEnergy,
            text,
        ));
    }

    let old = items(status, month);
    let lines = request.grid_lines(status);
    assessed.charges = i128::from(bill.amount.0) + i128::from(lines.exports.0);
    assessed.lacks_credit = bill.exported.0 > 0 && lines.exports == Money::ZERO;
    if let Some(price) = bill
        .amount
        .0
        .saturating_add(lines.exports.0)
        .checked_div(bill.imported.0)
    {
        let average = tr!(
            "the utility bill averages {} CNY/kWh",
            shown::average(Price(price))
        );
        let may_be_net = assessed.lacks_credit
            && bill.exported.0 > bill.imported.0 / 4
            && price < *USUAL_PRICES.start();
        if USUAL_PRICES.contains(&price) || may_be_net {
            assessed.average = Some(average);
        } else {
            assessed
                .doubts
                .push(Doubt::mistake(DoubtCode::UtilityPrice, average))
        }
    }

    if lines != old {
        if request.pass_on.power_factor != Some(true) {
            assessed.warnings.extend(unallocated(month, &lines, park));
        }
        assessed.changed_items = Some(Action::SetGridLines {
            month,
            lines,
            source: bill.reference.clone(),
        });
    }
    let billing = park.registry.billing.as_ref();
    if closed.is_some()
        && billing.is_some_and(|it| it.terms_at(first.max(it.from).min(last)).average.is_some())
    {
        let command = format!("wattle correct utility-bill --month {month} --reason TEXT");
        assessed.warnings.push(tr!(
            "the month closed without this bill; the treasurer must settle the difference ({})",
            command
        ));
    }
    Some(assessed)
}
