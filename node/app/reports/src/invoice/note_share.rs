//! How a note's shared energy or loss uplift follows from the corrected bill.

use tr::tr;
use wattle_formats::bill::{LineKind, Note};
use wattle_market::interval::LocalMonth;
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::Item;
use crate::account::{Customer, Entry, EntryKind, fen};
use crate::labels::line_name;

/// A month's totals after a note, in nano-yuan.
#[derive(Debug, Clone, Copy)]
pub(super) struct NoteShare {
    /// The cost of the grid energy.
    cost: i128,
    /// What the bill and the earlier notes charged on top of that.
    billed: i128,
    /// What this note adds to it.
    added: i128,
    is_shared_energy: bool,
}

impl NoteShare {
    /// `None` if the note changes neither.
    pub(super) fn of(customer: &Customer, entry: &Entry, note: &Note) -> Option<NoteShare> {
        let mut invoices = customer.invoices.invoices.iter();
        let bill = &invoices
            .find(|it| it.month == note.month)?
            .billing
            .as_ref()?
            .bill;
        let notes = customer
            .entries
            .iter()
            .filter_map(|other| match &other.kind {
                EntryKind::Note(own)
                    if other.leaf <= entry.leaf && own.note.month == note.month =>
                {
                    Some(&own.note)
                }
                _ => None,
            });

        let noted = notes
            .flat_map(|it| &it.lines)
            .map(|it| (it.kind, it.amount));
        let lines = Vec::from_iter(
            bill.lines
                .iter()
                .map(|it| (it.kind, it.amount))
                .chain(noted),
        );
        let sum = |kinds: &[LineKind]| -> i128 {
            let own = lines.iter().filter(|it| kinds.contains(&it.0));
            own.map(|it| i128::from(it.1.0)).sum()
        };

        let own = note.lines.iter().filter(|it| it.kind == LineKind::Losses);
        let added = own.map(|it| i128::from(it.amount.0)).sum();
        let cost = sum(&[LineKind::GridEnergy, LineKind::TrueUp]);
        (added != 0 && cost > 0).then(|| NoteShare {
            cost,
            billed: sum(&[LineKind::Losses]) - added,
            added,
            is_shared_energy: is_shared_energy(customer, note.month),
        })
    }

    /// Gives the note's line the name that it has on the bill. The note records no energy for it.
    pub(super) fn name_line(&self, items: &mut [Item]) {
        for item in items.iter_mut().filter(|it| it.kind == LineKind::Losses) {
            item.shared_energy = self.is_shared_energy.then_some(WattHours::ZERO);
        }
    }

    /// A note does not record the corrected rate, so that is the one which its amount implies. It
    /// gets more digits if only some of the tenant's points bear it.
    pub(super) fn formula(&self) -> String {
        let corrected = self.billed + self.added;
        let whole = i128::from(WHOLE_BP);
        let rate_bp = (corrected * whole + self.cost / 2) / self.cost;
        let is_exact = (fen(self.cost * rate_bp / whole) - corrected).abs() <= 10_000_000;
        let rate = if is_exact {
            shown::percent(rate_bp)
        } else {
            format!("{} %", shown::decimal(corrected * 100, self.cost, 6))
        };

        tr!(
            "{0}: the corrected grid energy of {1} × {2} − {3} already billed = {4}.",
            if self.is_shared_energy {
                tr!("Shared energy")
            } else {
                line_name(LineKind::Losses)
            },
            shown::money(self.cost),
            rate,
            shown::money(self.billed),
            shown::money(self.added)
        )
    }
}

/// Whether a month's uplift was its sharing rate. The approval backdates that rate, with a reason
/// that names the month.
fn is_shared_energy(customer: &Customer, month: LocalMonth) -> bool {
    let name = month.to_string();
    let mut changes = customer.invoices.backdated.iter();
    changes.any(|it| it.action == "set_billing_terms" && it.reason.contains(&name))
}
