//! The A4 layout of bills and notes.

use std::collections::BTreeMap;

use maud::html;
use tr::tr;
use wattle_client::api::Day;
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::billing::Party;
use wattle_formats::derived::IssuedNote;
use wattle_market::units::Money;
use wattle_words::document::{Block, Document};
use wattle_words::language::{Language, current_language, translated};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use super::capitals::capitals;
use super::measure::Measure;
use super::note_share::NoteShare;
use super::{AmountDue, Bill, Item, vat};
use crate::account::{Customer, Entry, EntryKind, bill_number};
use crate::footprint::Footprint;
use crate::labels::{charge_name, line_name};
use crate::payment_code;
use crate::trading::TradedEnergy;
use wattle_words::date::Date;

/// Several bills as one document, each starting on a new sheet.
pub fn bundle<'a>(bills: impl IntoIterator<Item = &'a Bill>) -> Option<Document> {
    let mut all = bills.into_iter().map(Bill::layout);
    let mut first = all.next()?;
    for next in all {
        first.sheet(next);
    }
    Some(first)
}

/// The printable form of a debit or credit note.
pub fn note_document(customer: &Customer, entry: &Entry, issued: &IssuedNote) -> Document {
    let note = &issued.note;
    let number = issued.number;
    let mut document = Document::new(match entry.amount {
        ..0 => tr!("Credit note N{}", number),
        _ => tr!("Debit note N{}", number),
    });
    let mut figures = vec![
        (tr!("Original bill"), bill_number(note.month, customer.id)),
        (tr!("Date"), entry.date.to_string()),
    ];
    figures.extend((entry.amount > 0).then(|| (tr!("Due date"), entry.due.to_string())));
    document.push(Block::Figures(figures));
    let (buyer, seller) = customer.parties_at(entry.leaf);
    document.table(parties(&buyer, &seller));
    document.text(entry.label());
    let mut items: Vec<Item> = note.lines.iter().map(Item::of_note).collect();
    let share = NoteShare::of(customer, entry, note);
    share.iter().for_each(|it| it.name_line(&mut items));
    document.table(charges(&items, tr!("Total")));
    document.notes(share.map(|it| it.formula()).into_iter().chain([legend()]));
    document.push(seal());
    document
}

/// The place for the company seal, which only the printed document has.
fn seal() -> Block {
    Block::Html(html! { div.sign.seal { span { (tr!("Supplier's seal")) } } })
}

fn legend() -> String {
    tr!(
        "Prices include VAT. Negative amounts are credits, and ≈ marks an average \
         price. This is not a tax invoice."
    )
}

impl Bill {
    pub(super) fn layout(&self) -> Document {
        let month = self.month().0;
        let month = tr!(
            "{year}-{month}",
            year = month / 12,
            month = format!("{:02}", month % 12 + 1)
        );
        let mut document = Document::new(match (self.draft, self.is_closing_statement()) {
            _ if self.is_notice => tr!("Payment notice {}", month),
            (None, _) => tr!("Electricity bill {}", month),
            (Some(_), false) => tr!("Draft electricity bill {}", month),
            (Some(_), true) => tr!("Provisional closing statement {}", month),
        });
        let [first, last] =
            [self.period.0, self.period.1].map(|at| Date::of(at.start(), self.utc_offset_minutes));
        let park = self.park_display_name.as_ref().unwrap_or(&self.park);
        document.text(tr!(
            "No. {0} · Issued {1} · Period {2} to {3} · Park {4}",
            self.number,
            self.date,
            first,
            last,
            park
        ));
        if let Some(warning) = self.approval_warning() {
            document.push(Block::Banner(warning, false));
        }
        document.table(parties(&self.buyer, &self.seller));
        let account = self.account.as_ref().filter(|_| !self.is_own_use);
        let mut figures = vec![(tr!("Bill total"), shown::money(self.total))];
        if let Some(account) = account {
            figures.push((
                self.balance_label(account),
                shown::money(account.amount_due.abs()),
            ));
            let due = match account.own_part() {
                1.. => account.due_date,
                _ => account.first_due_date().filter(|_| account.amount_due > 0),
            };
            figures.extend(due.map(|due| (tr!("Due date"), due.to_string())));

            let debts = account.earlier_debts.iter();
            let overdue = Vec::from_iter(debts.filter(|it| it.due_date < self.date));
            figures.extend(overdue.first().map(|oldest| {
                let amount = shown::money(overdue.iter().map(|it| it.amount).sum());
                (
                    tr!("Of which overdue"),
                    tr!("{0}, since {1}", amount, oldest.due_date),
                )
            }));
        }
        document.push(Block::Figures(figures));
        if let Some(balance) = self
            .balance
            .filter(|balance| balance.0 < 0 && !self.is_own_use)
        {
            let owed = shown::money(-i128::from(balance.0));
            let text = tr!(
                "Including later usage and payments, your account is now overdrawn by {}. \
                 Please pay this amount.",
                owed
            );
            document.push(Block::Banner(text, false));
        }
        let readings = self.readings();
        if !readings.is_empty() {
            document.table(readings);
        }
        document.table(charges(&self.items, tr!("Bill total")));
        if let Some(change) = self.change {
            document.table(change.table());
        }
        let mut figures = Vec::new();
        if self.has_trades() {
            figures = [self.solar_share(), crate::daily::costs(&self.usage())].concat();
        }
        figures.extend(self.footprint().iter().flat_map(Footprint::figures));
        if !figures.is_empty() {
            document.push(Block::Figures(figures));
        }
        if let Some(account) = account {
            self.add_account(&mut document, account);
            self.add_payment_options(&mut document);
        }
        document.notes(if self.is_verbose {
            self.remarks()
        } else {
            self.notes()
        });
        if self.draft.is_none() {
            document.push(seal());
        }
        document
    }

    /// The energy that was traded with neighbors, and what that gained, as labeled values. A
    /// tenant who does not trade has none.
    pub fn trading_figures(&self) -> Vec<(String, String)> {
        if !self.has_trades() {
            return Vec::new();
        }
        let mut figures = self.solar_share();
        figures.push(crate::trading::gain(&self.usage()));
        figures
    }

    pub(super) fn has_trades(&self) -> bool {
        let traded = ["contract", "forward", "pool", "balancing"];
        let mut items = self
            .items
            .iter()
            .filter(|it| (it.energy, it.amount) != (0, 0));
        items.any(|it| traded.contains(&it.category))
    }

    /// The neighbors' share of the purchases, and any sales to them.
    fn solar_share(&self) -> Vec<(String, String)> {
        let TradedEnergy {
            bought,
            sold,
            from_grid,
            ..
        } = self.traded();
        let share = shown::share(bought, bought + from_grid).map(|share| {
            let label = if self.has_batteries {
                tr!("Neighbors' solar and battery power")
            } else {
                tr!("Neighbors' solar power")
            };
            let energy = shown::short_kwh(bought);
            let share = shown::decimal(share, 100, 1);
            (label, tr!("{0} kWh, {1}% of purchases", energy, share))
        });
        let sales = (sold > 0).then(|| {
            (
                tr!("Sold to neighbors"),
                tr!("{} kWh", shown::short_kwh(sold)),
            )
        });
        share.into_iter().chain(sales).collect()
    }

    /// The account from the previous bill to this one, as on the printed bill.
    pub fn account_document(&self) -> Option<Document> {
        let mut document = Document::new(tr!("Your account"));
        self.add_account(
            &mut document,
            self.account.as_ref().filter(|_| !self.is_own_use)?,
        );
        Some(document)
    }

    /// The nano-yuan that the bill asks for, which include unpaid earlier bills.
    pub fn amount_to_pay(&self) -> i128 {
        self.account.as_ref().map_or(0, |account| {
            if self.is_notice || self.is_closing_statement() {
                account.amount_due
            } else if self.draft.is_some() {
                0
            } else {
                account.unpaid
            }
        })
    }

    /// The office's number, and the merchant code while something is to be paid.
    fn add_payment_options(&self, document: &mut Document) {
        let options = &self.payment_options;
        let amount = self.amount_to_pay();

        if amount > 0 && !options.code.is_empty() {
            let text = tr!(
                "Scan to pay {0}, quoting {1}.",
                shown::money(amount),
                self.number
            );
            let bank_account = &self.seller.bank_account;
            let text = if payment_code::needs_transfer(amount) && !bank_account.is_empty() {
                tr!(
                    "Transfer {0} to account {1}, quoting {2}. This code may take only small \
                     amounts.",
                    shown::money(amount),
                    bank_account,
                    self.number
                )
            } else {
                text
            };
            let caption = html! { p { (text) } };
            document.push(Block::Html(payment_code::figure(
                &options.code,
                &self.seller.legal_name,
                &caption,
            )));
        }
        if !options.phone.is_empty() {
            document.text(tr!("{0}: {1}", tr!("Office phone"), options.phone));
        }
    }

    fn balance_label(&self, account: &AmountDue) -> String {
        match (account.amount_due, self.draft.filter(|_| !self.is_notice)) {
            (..0, _) => tr!("Balance in your favor"),
            (_, None) => tr!("Amount due"),
            (_, Some(_)) => tr!("Provisional amount due"),
        }
    }

    fn add_account(&self, document: &mut Document, account: &AmountDue) {
        // A balance in the tenant's favor is positive here too, so the bill is deducted from it.
        let sign = if account.amount_due < 0 { -1 } else { 1 };
        let signed = |amount: i128| shown::yuan(sign * amount);
        let mut table = Table::of([tr!("Your account"), tr!(">CNY")]);
        table.row([tr!("Brought forward"), signed(account.brought_forward)]);
        add_entries(&mut table, &account.before, sign);
        if let Some(draft) = self.draft.filter(|draft| draft.earlier != 0) {
            table.row([tr!("Drafts for earlier months"), signed(draft.earlier)]);
        }
        let own = match (sign, self.total) {
            (..0, ..0) => tr!("Plus this bill's credit"),
            (..0, _) => tr!("Less this bill"),
            _ => tr!("Bill total"),
        };
        table.row([own, signed(self.total)]);
        table.rule();
        let mut label = self.balance_label(account);
        if current_language() == Language::Chinese {
            label += &format!(
                "（大写：{}）",
                capitals(account.amount_due.unsigned_abs() / 10_000_000)
            );
        }
        table.row([label, signed(account.amount_due)]);
        document.table(table);
        if let Some(due) = account
            .due_date
            .filter(|_| account.amount_due > 0 && (self.is_notice || account.outstanding > 0))
        {
            document.text(self.payment_request(account, due));
        }
        let mut later = Table::of([
            tr!("Recorded after this bill, and not included above"),
            tr!(">CNY"),
        ]);
        let sign = if account.outstanding < 0 { -1 } else { 1 };
        add_entries(&mut later, &account.after, sign);
        if !later.is_empty() {
            let label = match sign {
                1 => tr!("Outstanding on all bills to date"),
                _ => tr!("Balance in your favor to date"),
            };
            later.rule();
            later.row([label, shown::yuan(account.outstanding.abs())]);
            document.table(later);
        }
    }

    /// By when each part of the amount due is to be paid.
    fn payment_request(&self, account: &AmountDue, due: Date) -> String {
        if account.earlier_debts.is_empty() {
            return tr!(
                "Please pay the supplier by {0}, quoting {1}.",
                due,
                self.number
            );
        }

        let earlier = account.earlier_debts.iter();
        let parts = earlier.map(|it| (it.amount, it.due_date));
        let parts = parts
            .chain([(account.own_part(), due)])
            .filter(|it| it.0 > 0);
        let parts = parts.map(|(amount, due)| {
            if due < self.date {
                tr!("{0} now, which was due on {1}", shown::money(amount), due)
            } else {
                tr!("{0} by {1}", shown::money(amount), due)
            }
        });
        let parts = Vec::from_iter(parts).join(&tr!("; "));
        tr!(
            "Please pay the supplier, quoting {0}: {1}.",
            self.number,
            parts
        )
    }

    /// Its notes, and then its details.
    pub fn remarks(&self) -> Vec<String> {
        [self.notes(), self.details()].concat()
    }

    /// The remarks on methods, and the calculations that repeat its table.
    pub fn details(&self) -> Vec<String> {
        let mut all = [self.repeated_calculations(), self.timing_remarks()].concat();
        all.extend(self.footprint().and_then(|it| it.remark()));
        all.extend(self.draft.is_none().then(|| self.stage_text()));
        all
    }

    /// The remarks that explain an amount or say that it is provisional, and the one on tax.
    pub fn notes(&self) -> Vec<String> {
        let mut all = [
            self.calculations(),
            self.metering_remarks(),
            self.correction_remarks(),
        ]
        .concat();
        all.extend(
            self.is_own_use
                .then(|| tr!("This is the landlord's own use, and is not a receivable.")),
        );
        all.extend(
            self.billed_from
                .iter()
                .map(|from| tr!("This bill starts at {}, when invoicing began.", from)),
        );
        if let Some((settled, charge)) = self.settled.as_ref().zip(self.form.estimated_charge) {
            all.extend(settled.estimates.sentence(charge));
        }
        let covers = self
            .invoice
            .covers
            .iter()
            .filter(|_| self.account.is_none());
        all.extend(covers.map(|covered| {
            tr!(
                "{0}: {1} (entry {2})",
                charge_name(covered.kind),
                shown::amount(covered.amount),
                covered.leaf
            )
        }));
        let deduction = self
            .items
            .iter()
            .find(|it| it.kind == LineKind::ValleyDeduction && it.amount != 0);
        all.extend(deduction.map(|it| tr!("{0}: {1}", line_name(it.kind), it.meaning())));
        all.extend(crate::trading::remark(&self.usage()).filter(|_| self.has_trades()));
        all.extend(self.replacement_note());
        all.push(legend());
        all.extend(self.draft.map(|_| self.stage_text()));
        all
    }

    /// The month's own energy cost and baseline, which exclude true-ups.
    pub fn usage(&self) -> Day {
        if let Some(settled) = &self.settled {
            let mut usage = settled.usage;
            usage.trading = self.trading;
            return usage;
        }
        let invoice = &self.invoice;
        let mut usage = Day::default();
        let true_ups = invoice.billing.iter().flat_map(|it| &it.true_ups);
        let earlier = true_ups.map(|it| it.amount.0).fold(0, i64::saturating_add);
        let posted = invoice
            .postings
            .iter()
            .map(|it| it.amount.0)
            .fold(0, i64::saturating_add);
        usage.credit = Money(posted.saturating_sub(earlier));
        usage.grid_alone = invoice.grid_alone;
        usage.trading = self.trading;
        usage
    }

    fn stage_text(&self) -> String {
        if self.is_notice && self.formulas.is_share_provisional {
            return tr!("The bill follows when the month closes.");
        }
        if self.is_notice {
            return tr!(
                "The bill follows when the month closes. It has the same total, unless the office changes a reading, a price or a tenancy."
            );
        }
        if let Some(draft) = self.draft {
            let time = moment::minute_text(draft.calculated_ms, self.utc_offset_minutes);
            return tr!(
                "Calculated at {} from the readings so far. The final bill is issued when \
                 the month closes.",
                time
            );
        }
        let invoice = &self.invoice;
        let stage = |entry| translated(self.log.stage(entry).name());
        let leaf = self.form.leaf;
        let mut text = tr!(
            "This bill is ledger entry {0} ({1}). The month is closed and will not be resettled.",
            leaf,
            stage(leaf)
        );
        for cover in &invoice.covers {
            text += &tr!(" Entry {0} is {1}.", cover.leaf, stage(cover.leaf));
        }
        text
    }
}

/// Omits a payment whose reversal is in the same list, and sums the effects of other corrections.
fn add_entries(table: &mut Table, entries: &[Entry], sign: i128) {
    let pairs = entries.iter().filter_map(|entry| match &entry.kind {
        EntryKind::Payment(it) => Some([it.reverses?, entry.leaf]),
        _ => None,
    });
    let void: Vec<u64> = pairs
        .filter(|[original, _]| entries[0].leaf <= *original)
        .flatten()
        .collect();
    let valid = entries.iter().filter(|entry| !void.contains(&entry.leaf));
    let (side_effects, own): (Vec<_>, Vec<_>) = valid.partition(|it| it.is_side_effect());
    for entry in own {
        table.row([entry.label(), shown::yuan(sign * entry.amount)]);
    }
    if !side_effects.is_empty() {
        let amount = side_effects.iter().map(|it| it.amount).sum::<i128>();
        table.row([
            tr!("Effect of neighbors' corrections"),
            shown::yuan(sign * amount),
        ]);
    }
}

fn parties(buyer: &Party, seller: &Party) -> Table {
    let mut table = Table::of([tr!("Parties"), tr!("Customer"), tr!("Supplier")]);
    for (label, buyer, seller) in [
        (tr!("Legal name"), &buyer.legal_name, &seller.legal_name),
        (tr!("Tax ID"), &buyer.tax_id, &seller.tax_id),
        (tr!("Address"), &buyer.address, &seller.address),
        (tr!("Bank"), &buyer.bank, &seller.bank),
        (
            tr!("Bank account"),
            &buyer.bank_account,
            &seller.bank_account,
        ),
    ] {
        if !buyer.is_empty() || !seller.is_empty() {
            table.row([label, buyer.clone(), seller.clone()]);
        }
    }
    table
}

pub(crate) fn charges(items: &[Item], total: String) -> Table {
    let mut table = Table::of([
        tr!("Charges"),
        tr!(">Quantity"),
        tr!(">Unit price"),
        tr!(">CNY"),
    ]);
    let mut sections: BTreeMap<(Section, u32), Vec<&Item>> = BTreeMap::new();
    for item in items
        .iter()
        .filter(|item| (item.energy, item.amount) != (0, 0))
    {
        sections
            .entry((item.kind.section(), item.vat_basis_points))
            .or_default()
            .push(item);
    }
    for item in sections.values().flatten() {
        let measure = item.measure.or_else(|| Measure::of_item(item));
        table.row([
            item.label(),
            measure.map(Measure::quantity_text).unwrap_or_default(),
            measure.map(Measure::price_text).unwrap_or_default(),
            shown::yuan(item.amount),
        ]);
    }
    table.rule();
    table.row([
        total,
        String::new(),
        String::new(),
        shown::yuan(items.iter().map(|item| item.amount).sum()),
    ]);
    for ((section, rate), items) in sections {
        let name = match section {
            Section::Purchases => tr!("purchases"),
            Section::Fees => tr!("fees and other items"),
            Section::Sales => tr!("sales"),
        };
        let (energy, gross) = items.iter().fold((0, 0), |sum, it| {
            (sum.0 + it.delivered(), sum.1 + it.amount)
        });
        let percent = shown::fixed(rate, 2).trim_end_matches(".00").to_owned();
        let label = tr!(
            "· {0}, including {1}% VAT of {2}",
            name,
            percent,
            shown::yuan(vat(gross, rate))
        );
        let energy = if energy == 0 {
            String::new()
        } else {
            format!("{} kWh", shown::kwh(energy))
        };
        table.row([label, energy, String::new(), shown::yuan(gross)]);
    }
    table
}
