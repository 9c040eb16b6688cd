//! A participant's bill for a month: final, draft or at move-out.

mod capitals;
mod changes;
mod document;
mod explain;
mod footprint;
mod formulas;
mod guessed_hours;
mod items;
mod legacy;
mod measure;
mod meters;
mod note_share;
mod previous;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::TradingEffects;
use wattle_client::api::{
    Day, Draft, DraftBill, DraftShare, Extent, Invoice, PointCharge, Registry, SettledLine,
};
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::billing::Party;
use wattle_formats::books::{Energy, View};
use wattle_formats::derived::Backdated;
use wattle_formats::genesis::GenesisBody;
use wattle_formats::metering::MeteringCorrection;
use wattle_formats::record::{DerivedEntry, PaymentOptions};
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_ordered::Map;
use wattle_words::document::{Document, Report};
use wattle_words::{csv, message, moment, shown};

use crate::account::{Customer, Entry, EntryKind, PAYMENT_DAYS, bill_number, fen, issue_date};
use crate::energy::{self, PurchasesAndSales};
use crate::estimates::Estimates;
use crate::footprint::Footprint;
use crate::price_basis::PriceBasis;
use crate::receivables;
use crate::sheet::{Cell, Sheet};
use crate::trading::{MonthTerms, Purchases};
pub(crate) use document::charges;
pub use document::{bundle, note_document};
pub use explain::{Basis, Breakdown, Line};
pub(crate) use guessed_hours::{has_long_estimates, is_negligible};
pub use items::Item;
pub(crate) use items::{band, vat};
pub use meters::ratio;
pub use previous::BillChange;
use wattle_words::date::Date;

/// A bill with its parties, lines and account balance. Amounts are nano-yuan in whole fen.
#[derive(Debug, Serialize)]
pub struct Bill {
    /// The month and the participant ID, such as `202612-0007`.
    pub number: String,
    park: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    park_display_name: Option<String>,
    /// The customer's ID.
    pub participant: ParticipantId,
    name: String,
    buyer: Party,
    seller: Party,
    is_own_use: bool,
    /// Whether all the customer's points ended in or before the month.
    pub is_closing: bool,
    draft: Option<Provisional>,
    view: View,
    /// Whether it is a draft whose amounts no longer depend on anything to come.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_notice: bool,
    date: Date,
    period: (DeliveryInterval, DeliveryInterval),
    utc_offset_minutes: i16,
    #[serde(flatten)]
    invoice: Invoice,
    /// The lines, which add up to the total.
    pub items: Vec<Item>,
    /// The month's charges, less sales.
    pub total: i128,
    /// `None` if the invoices come without their account.
    pub account: Option<AmountDue>,
    /// The current ledger balance, shown under rules that have no account position.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance: Option<Money>,
    corrections: Vec<MeteringCorrection>,
    backdated: Vec<Backdated>,
    /// The inputs to the formulas of an average price, the loss charge and the cap refund.
    #[serde(skip)]
    formulas: formulas::FormulaInputs,
    /// The entries among `corrections` and `backdated` that replaced a value of this bill.
    #[serde(skip)]
    changes: BTreeSet<u64>,
    /// The readings that were taken on another day than the one for which they count.
    #[serde(skip)]
    moved: Vec<DerivedEntry>,
    /// The prices of the park's connection, if it is shared by contracted power.
    #[serde(skip_serializing_if = "Option::is_none")]
    capacity: Option<CapacityPrices>,
    /// When invoicing was activated, if some of the month was settled before that.
    billed_from: Option<String>,
    #[serde(flatten)]
    settled: Option<SettlementSummary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trading: Option<TradingEffects>,
    #[serde(skip_serializing_if = "Option::is_none")]
    footprint: Option<Footprint>,
    /// The month's emission factor in mg/kWh.
    #[serde(skip)]
    factor: i128,
    /// Whether a neighbor's energy can come from a battery, and so is not certain to be solar.
    #[serde(skip)]
    has_batteries: bool,
    /// What the meters took in, if the month's intervals or days are known.
    #[serde(skip)]
    purchases: Option<Purchases>,
    /// Whether [`Bill::add_days`] was called.
    #[serde(skip)]
    has_days: bool,
    /// The current options, because an old bill must not show a withdrawn code.
    #[serde(skip)]
    payment_options: PaymentOptions,
    log: Extent,
    /// How it differs from the bill before, once its month is over.
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<BillChange>,
    /// Whether its document has the remarks on methods too.
    #[serde(skip)]
    is_verbose: bool,
    #[serde(skip)]
    form: Form,
}

/// The details that depend on which rules issued the invoice. Only [`Bill::new`] checks the rules.
#[derive(Debug)]
struct Form {
    /// The bill's ledger entry.
    leaf: u64,
    /// The line that sales at the export price belong to.
    export_line: LineKind,
    /// What was charged for estimates, if the bill does not explain them by meter.
    estimated_charge: Option<i128>,
}

/// The calculation time and coverage of a draft bill.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Provisional {
    /// When it was calculated.
    pub calculated_ms: Timestamp,
    /// The last interval that it covers.
    pub last: DeliveryInterval,
    /// The total of the drafts for earlier open months.
    pub earlier: i128,
    /// The shared energy that it includes.
    #[serde(skip)]
    pub share: Option<DraftShare>,
}

/// The account from the previous bill to this one. Positive amounts are owed by the customer.
#[derive(Debug, Serialize)]
pub struct AmountDue {
    /// The amount due on the previous bill.
    pub brought_forward: i128,
    /// Notes and other adjustments since then.
    pub notes: i128,
    /// Payouts less payments received since then.
    pub payments: i128,
    /// Their sum with this bill; negative if the customer is in credit.
    pub amount_due: i128,
    /// The last day to pay this bill. A draft has none, unless it is a payment notice.
    pub due_date: Option<Date>,
    /// The parts of the amount due that earlier documents left unpaid, the oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier_debts: Vec<EarlierDebt>,
    /// What is owed now, including all later bills, notes and payments.
    pub outstanding: i128,
    /// What is still unpaid of this bill and of earlier documents.
    #[serde(skip)]
    unpaid: i128,
    #[serde(skip)]
    before: Vec<Entry>,
    /// Documents that were recorded after this bill and are on no later one, or that correct it.
    #[serde(skip)]
    after: Vec<Entry>,
}

/// An unpaid amount that keeps the due date of an earlier document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct EarlierDebt {
    /// Its last day for payment.
    pub due_date: Date,
    /// What was unpaid when this bill was issued.
    pub amount: i128,
}

/// What the month's settled intervals show.
#[derive(Debug, Serialize)]
struct SettlementSummary {
    estimates: Estimates,
    /// Points whose peak interval is an estimate.
    estimated_demand: Vec<PointId>,
    energy: Map<PostingKind, PurchasesAndSales>,
    usage: Day,
}

/// The bill total and its non-energy part, as labeled amounts.
pub fn totals(invoice: &Invoice) -> Vec<(String, String)> {
    let fixed = i128::from(invoice.demand.0) + i128::from(invoice.fees.0);
    vec![
        (tr!("Bill total"), shown::amount(invoice.total())),
        (message!("label.demand-and-fees"), shown::money(fixed)),
    ]
}

impl Bill {
    /// Builds a bill. The month's settled `lines` are optional under the billing rules. Returns
    /// `None` if the items do not add up to the total.
    pub fn new(
        (park, registry): (&GenesisBody, &Registry),
        customer: &Customer,
        (mut invoice, draft): (Invoice, Option<Provisional>),
        lines: Option<Vec<SettledLine>>,
    ) -> Option<Bill> {
        let offset = park.utc_offset_minutes;
        let all = &customer.invoices;
        // Intervals from before invoicing was activated are on no bill.
        let (first, last) = moment::of_month(invoice.month, offset)?;
        let first = first.max(registry.month_close_from.unwrap_or_default());
        let last = draft.map_or(last, |draft| draft.last);
        let is_partial = lines.iter().flatten().any(|line| line.interval < first);
        let settled =
            lines.map(|lines| SettlementSummary::of(lines, &invoice, registry, first, offset));
        let terms = MonthTerms::new(customer.id, last, Some(&invoice), registry);
        let trading = terms.billed_effects(&invoice, settled.as_ref().map(|it| &it.usage));
        let lines = |monthly: Vec<Item>| match &invoice.billing {
            Some(details) => Some(items::billed(details, &monthly)),
            None => Some(items::rounded(
                [legacy::energy(&invoice, settled.as_ref()?), monthly].concat(),
            )),
        };
        let items = items::of(&invoice, lines, registry, customer.id, first, last, offset)?;
        let (buyer, seller) = customer.parties_at(draft.map_or(invoice.leaf, |_| u64::MAX));
        let points = registry
            .points
            .iter()
            .filter(|row| row.point.participant == customer.id);
        let start = points
            .clone()
            .map(|row| row.point.from)
            .min()
            .unwrap_or(first)
            .max(first);
        let end = points
            .map(|row| row.until.map_or(last.next(), |until| until.minus(1)))
            .max();
        let end = end.filter(|end| *end <= last);
        let total = fen(invoice.total().0.into());
        let form = if let Some(details) = &invoice.billing {
            let bill = &details.bill;
            invoice.vat = bill
                .purchases
                .vat
                .checked_add(bill.fees.vat)?
                .checked_add(bill.sales.vat)?;
            invoice.gross = bill.total;
            Form {
                leaf: details.leaf,
                export_line: LineKind::Export,
                estimated_charge: None,
            }
        } else {
            Form::of_legacy(&invoice, settled.as_ref())
        };
        let applies = |event: u64, from, to| {
            (draft.is_some() || event < invoice.leaf) && from <= last && first <= to
        };
        let corrections = all
            .corrections
            .iter()
            .filter(|it| applies(it.event, it.first, it.last));
        let backdated = all
            .backdated
            .iter()
            .filter(|it| applies(it.event, it.first, it.last));
        let metering = corrections
            .clone()
            .filter(|it| changes::replaces_metering(it, all, registry));
        let terms = backdated
            .clone()
            .filter(|it| changes::replaces_terms(it, all, &invoice, registry, offset));
        let changes = metering
            .map(|it| it.event)
            .chain(terms.map(|it| it.event))
            .collect();
        let moved =
            registry.derived_entries().iter().copied().filter(|it| {
                it.read_at.is_some() && (first.minus(1)..=last).contains(&it.interval)
            });
        let is_whole = last == last.last_of_month(offset) && !customer.is_landlord;
        let mut bill = Bill {
            change: is_whole
                .then(|| BillChange::of(&invoice, customer))
                .flatten(),
            is_verbose: false,
            trading,
            footprint: None,
            factor: registry.factor_over((first, last)),
            has_batteries: registry
                .meters
                .iter()
                .any(|it| it.kind == MeterKind::Discharge)
                || registry
                    .neighborhood
                    .as_ref()
                    .is_some_and(|it| it.has_battery),
            formulas: formulas::FormulaInputs::default(),
            changes,
            moved: moved.collect(),
            number: bill_number(invoice.month, customer.id),
            park: park.name.clone(),
            park_display_name: registry.display_name.clone(),
            payment_options: registry.payment_options(),
            purchases: None,
            has_days: false,
            participant: customer.id,
            name: customer.name.clone(),
            buyer,
            seller,
            is_own_use: customer.is_landlord,
            is_closing: end.is_some(),
            draft,
            view: View::AsBilled,
            is_notice: false,
            date: draft.map_or(issue_date(&invoice, offset), |it| {
                Date::of(it.calculated_ms, offset)
            }),
            period: (start, end.filter(|end| *end >= start).unwrap_or(last)),
            utc_offset_minutes: offset,
            items,
            total,
            account: all
                .account
                .as_ref()
                .map(|_| AmountDue::of(customer, &invoice, draft)),
            balance: all
                .account
                .as_ref()
                .filter(|_| registry.billing.is_none())
                .map(|it| it.balance),
            corrections: corrections.cloned().collect(),
            backdated: backdated.cloned().collect(),
            capacity: registry
                .capacity
                .as_ref()
                .and_then(|prices| prices.at(first)),
            billed_from: is_partial.then(|| moment::plain_text(first, offset)),
            settled,
            invoice,
            log: all.log,
            form,
        };
        bill.formulas = bill.formula_inputs(registry);
        let share = bill
            .formulas
            .share
            .map(|(shared, grid)| shared.share_of(grid));
        for item in bill
            .items
            .iter_mut()
            .filter(|it| it.kind == LineKind::Losses)
        {
            item.shared_energy = share;
            item.is_provisional = share.is_some() && bill.formulas.is_share_provisional;
        }
        bill.measure_items();
        bill.calculate_footprint();
        Some(bill)
    }

    /// Turns a draft into a payment notice, whose payment term starts with its date.
    #[must_use]
    pub fn into_notice(mut self) -> Bill {
        let days = self.buyer.payment_days.or(self.seller.payment_days);
        let due = self.date.plus(days.unwrap_or(PAYMENT_DAYS));
        self.account
            .iter_mut()
            .for_each(|it| it.due_date = Some(due));

        Bill {
            is_notice: true,
            ..self
        }
    }

    /// Makes a draft say where its retail prices come from, and whether nobody has stated its
    /// feed-in price.
    #[must_use]
    pub fn with_price_basis(mut self, basis: PriceBasis, has_default_feed_in: bool) -> Bill {
        let has = |kind| self.draft.is_some() && self.items.iter().any(|it| it.kind == kind);
        if self.draft.is_some() {
            self.formulas.price_basis = basis;
        }
        self.formulas.has_default_feed_in = has_default_feed_in && has(LineKind::FeedIn);
        self
    }

    /// Adds the remarks on methods to its document.
    pub fn set_verbose(&mut self, is_verbose: bool) {
        self.is_verbose = is_verbose;
    }

    /// How it differs from the bill of the month before.
    pub fn change(&self) -> Option<BillChange> {
        self.change
    }

    /// The warning on a bill whose month closed without an approval.
    pub fn approval_warning(&self) -> Option<String> {
        let details = self.invoice.billing.as_ref()?;
        details.is_unapproved.then(|| {
            tr!(
                "Nobody approved this bill. The ledger issued it when the time for an approval \
                 ran out, so ask the park office to check it."
            )
        })
    }

    /// Whether it is the draft with which a tenant who has left settles its account.
    fn is_closing_statement(&self) -> bool {
        self.draft.is_some() && self.is_closing && !self.formulas.price_basis.is_unstated()
    }

    /// Whether it is the landlord's bill to itself.
    pub fn is_own_use(&self) -> bool {
        self.is_own_use
    }

    /// The billing month.
    pub fn month(&self) -> LocalMonth {
        self.invoice.month
    }
}

impl Provisional {
    /// A customer's invoice for one month of a draft.
    pub fn of(
        draft: &Draft,
        customer: &Customer,
        month: LocalMonth,
        (registry, utc_offset_minutes): (&Registry, i16),
    ) -> Option<(Invoice, Provisional)> {
        let all = draft.months.iter().flat_map(|month| &month.bills);
        let own = all.filter(|it| it.bill.participant == customer.id);
        let invoice = own
            .clone()
            .find(|it| it.bill.month == month)?
            .invoice
            .clone()?;
        let total = |it: &DraftBill| i128::from(it.bill.total.0);
        let mut earlier = own
            .clone()
            .filter(|it| it.bill.month < month)
            .map(total)
            .sum();
        // The last month before a switch to billing has no draft, but is part of the position.
        let last_old = registry.billing.as_ref()?.from.minus(1);
        let old_month = LocalMonth::of(last_old, utc_offset_minutes);
        if registry.month_close_from? <= last_old
            && customer
                .invoices
                .invoices
                .iter()
                .all(|it| it.month < old_month)
        {
            let posted = customer.invoices.account.as_ref()?.open_months;
            let open = i128::from(draft.position(customer.id)?.unbilled.0) - i128::from(posted.0);
            earlier += open - own.map(total).sum::<i128>();
        }
        // Intervals are settled an hour after they end.
        let settled =
            DeliveryInterval::containing(draft.calculated_ms).minus(DeliveryInterval::PER_HOUR + 1);
        let last = moment::of_month(month, utc_offset_minutes)?.1.min(settled);
        Some((
            invoice,
            Provisional {
                calculated_ms: draft.calculated_ms,
                last,
                earlier,
                share: draft
                    .months
                    .iter()
                    .find(|it| it.status.month == month)?
                    .share,
            },
        ))
    }
}

impl AmountDue {
    fn of(customer: &Customer, invoice: &Invoice, draft: Option<Provisional>) -> AmountDue {
        let all = &customer.entries;
        let leaf = draft.map_or(invoice.leaf, |_| u64::MAX);
        let is_bill = |entry: &Entry| matches!(entry.kind, EntryKind::Bill);
        let (earlier, rest) = all.split_at(all.partition_point(|entry| entry.leaf < leaf));
        let (settled, before) =
            earlier.split_at(earlier.iter().rposition(is_bill).map_or(0, |at| at + 1));
        let is_latest = !rest.iter().skip(1).any(is_bill);
        let after = rest
            .iter()
            .skip(1)
            .filter(|entry| is_latest || entry.month == Some(invoice.month));
        let sum = |entries: &[Entry]| entries.iter().map(|entry| entry.amount).sum::<i128>();
        let is_opening = |it: &Entry| matches!(&it.kind, EntryKind::Payment(it) if it.is_opening());
        // Only the first bill brings an opening balance forward. Later bills list its change.
        let is_brought_forward = |it: &Entry| settled.is_empty() && is_opening(it);
        let (opening, before): (Vec<_>, Vec<_>) =
            before.iter().cloned().partition(is_brought_forward);
        let payments = before
            .iter()
            .filter(|entry| matches!(entry.kind, EntryKind::Payment(_)) && !is_opening(entry));
        let payments = payments.map(|entry| entry.amount).sum();
        let latest = all.iter().map(|entry| entry.date).max();
        let debts = latest
            .into_iter()
            .flat_map(|date| receivables::unpaid(all, date).0);
        let amount_due =
            sum(earlier) + draft.map_or(0, |it| fen(it.earlier)) + fen(invoice.total().0.into());

        AmountDue {
            unpaid: debts
                .filter(|(entry, _)| entry.leaf <= leaf)
                .map(|(_, amount)| amount)
                .sum(),
            brought_forward: sum(settled) + sum(&opening),
            notes: sum(&before) - payments,
            payments,
            amount_due,
            earlier_debts: earlier_debts(earlier, amount_due),
            due_date: rest.first().map(|bill| bill.due),
            outstanding: sum(all),
            before,
            after: after.cloned().collect(),
        }
    }

    /// The part of the amount due that has this bill's own due date.
    fn own_part(&self) -> i128 {
        self.amount_due - self.earlier_debts.iter().map(|it| it.amount).sum::<i128>()
    }

    /// The earliest day by which some of the amount due must be paid.
    fn first_due_date(&self) -> Option<Date> {
        let earlier = self.earlier_debts.first().map(|it| it.due_date);
        self.due_date.map(|own| earlier.unwrap_or(own).min(own))
    }
}

/// What some documents leave unpaid, by due date. A bill that is a credit pays the oldest debts.
fn earlier_debts(entries: &[Entry], amount_due: i128) -> Vec<EarlierDebt> {
    let latest = entries.iter().map(|entry| entry.date).max();
    let mut by_date = BTreeMap::<_, i128>::new();
    for (entry, unpaid) in receivables::unpaid(entries, latest.unwrap_or_default()).0 {
        *by_date.entry(entry.due).or_default() += unpaid;
    }

    let credit = (by_date.values().sum::<i128>() - amount_due).max(0);
    receivables::settle(by_date.values_mut(), credit);
    let debts = by_date.into_iter().filter(|(_, amount)| *amount > 0);
    Vec::from_iter(debts.map(|(due_date, amount)| EarlierDebt { due_date, amount }))
}

impl SettlementSummary {
    fn of(
        mut lines: Vec<SettledLine>,
        invoice: &Invoice,
        registry: &Registry,
        first: DeliveryInterval,
        offset: i16,
    ) -> SettlementSummary {
        lines.retain(|line| line.interval >= first);
        let is_estimate = |point: &&PointCharge| {
            lines.iter().any(|line| {
                (line.point, line.interval) == (point.point, point.at)
                    && line.last().is_some_and(|run| !run.substituted.is_empty())
            })
        };
        let mut usage = Day::of_lines(first, &lines);
        if let Some(details) = &invoice.billing {
            usage.restate(&Energy::of_true_ups(&details.bill), None);
        }
        SettlementSummary {
            estimates: Estimates::of(&lines, &registry.meters, offset),
            estimated_demand: invoice
                .points
                .iter()
                .filter(is_estimate)
                .map(|it| it.point)
                .collect(),
            energy: energy::of(&lines, &invoice.postings),
            usage,
        }
    }
}

/// One row for each bill.
pub fn summary(bills: &[Bill]) -> Sheet {
    let row = |bill: &Bill| {
        let of = |section| {
            bill.items
                .iter()
                .filter(move |item| item.kind.section() == section)
        };
        let amount = |section| Cell::yuan(of(section).map(|item| item.amount).sum());
        let account = bill.account.as_ref().filter(|_| !bill.is_own_use);
        vec![
            Cell::text(&bill.number),
            Cell::text(&bill.buyer.legal_name),
            Cell::Number(of(Section::Purchases).map(Item::delivered).sum(), 3),
            amount(Section::Purchases),
            amount(Section::Fees),
            amount(Section::Sales),
            Cell::yuan(bill.total),
            account.map_or(Cell::text(""), |it| Cell::yuan(it.amount_due)),
            account
                .and_then(AmountDue::first_due_date)
                .map_or(Cell::text(""), Cell::Date),
        ]
    };
    Sheet {
        title: tr!("Bill summary"),
        header: vec![
            tr!("Bill number"),
            tr!("Customer"),
            tr!(">kWh bought"),
            tr!(">Purchases"),
            tr!(">Fees"),
            tr!(">Sales"),
            format!(">{}", tr!("Bill total")),
            format!(">{}", tr!("Amount due")),
            tr!("Due date"),
        ],
        rows: bills.iter().map(row).collect(),
    }
}

impl Report for Bill {
    fn document(&self) -> Document {
        self.layout()
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::lf(writer);
        let header = "entry,month,participant,item,point,need_wh,amount_ncny,stage,\
                      number,name,description,kwh,amount_cny,vat_percent";
        csv.row(header.split(','))?;
        for item in &self.items {
            let stage = self
                .draft
                .map_or(self.log.stage(item.entry).name(), |_| "draft");
            csv.row([
                item.entry.to_string(),
                self.invoice.month.to_string(),
                self.participant.to_string(),
                item.category.to_owned(),
                csv::optional(item.point.map(|point| point.0)),
                csv::optional(item.demand_w.map(|watts| watts / 4)),
                item.posted.to_string(),
                stage.to_owned(),
                self.number.clone(),
                csv::text(&self.buyer.legal_name),
                item.label(),
                shown::fixed(item.energy, 3),
                shown::fixed(item.amount / 10_000_000, 2),
                shown::fixed(item.vat_basis_points, 2),
            ])?;
        }
        csv.finish().map(drop)
    }
}
