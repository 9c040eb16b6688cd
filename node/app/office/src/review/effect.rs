//! The effect of a plan on the bills and on the landlord's result.

use serde::Serialize;
use tr::tr;
use wattle_formats::bill::Note;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_reports::notes;
use wattle_words::shown;

/// How much a plan can change the bills of open months, which decides whether it is worth a draft.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Impact {
    /// A payment, a key, one new reading, or a change in the future.
    #[default]
    Routine,
    /// New values for the past.
    Addition,
    /// Other values in place of recorded ones.
    Replacement,
}

/// What became of a plan on a copy of the ledger.
#[derive(Debug, Clone, Default)]
pub struct Trial {
    /// The index of the first rejected action, and its rejection.
    pub rejection: Option<(usize, Rejection)>,
    /// The effect on the open months. It is empty unless they were drafted.
    pub effect: Effect,
}

/// The bills and results that a plan changes. Amounts include VAT.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Effect {
    /// Whether the open months were drafted with and without the plan.
    pub is_drafted: bool,
    /// The changed bills, by month and participant.
    pub bills: Vec<BillChange>,
    /// The landlord's changed results, by month.
    pub landlord: Vec<ResultChange>,
    /// What follows from the plan, such as an average price. The amounts include it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub derived: Vec<String>,
    /// The checks of the reconciliation that would start to fail.
    pub new_failures: Vec<String>,
    /// The checks that would stop failing.
    pub resolved_failures: Vec<String>,
}

/// One participant's bill for a month, before and after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct BillChange {
    /// The participant.
    pub participant: ParticipantId,
    /// Their name.
    pub name: String,
    /// The month.
    pub month: LocalMonth,
    /// The draft, or the closed bill with its notes.
    pub old: Money,
    /// The same once the plan is signed.
    pub new: Money,
    /// Whether the month is closed, so that a note settles the difference.
    pub is_note: bool,
    /// Whether only a neighbor's correction changes it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_side_effect: bool,
}

/// The landlord's result for a month: all bills and notes but its own, less the utility bill.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ResultChange {
    /// The month.
    pub month: LocalMonth,
    /// The result before. It is unknown without a utility bill, and not shown for a closed month.
    pub old: Option<Money>,
    /// The result afterwards.
    pub new: Option<Money>,
    /// The change of those bills and notes, less that of a closed month's utility bill.
    pub billed: Money,
}

impl Effect {
    /// Whether nothing was calculated.
    pub fn is_empty(&self) -> bool {
        *self == Effect::default()
    }

    /// The heading of [`Effect::rows`].
    pub fn heading() -> String {
        tr!("Effect on the bills, CNY")
    }

    /// The effect as labeled values, such as `mill, 2026-11` and `55,800.00 → 48,600.00`.
    pub fn rows(&self) -> Vec<(String, String)> {
        let yuan = |it: Money| shown::yuan(it.0.into());
        let mut rows = Vec::new();

        let (side_effects, own): (Vec<_>, Vec<_>) =
            self.bills.iter().partition(|it| it.is_side_effect);
        for bill in own {
            let change = format!("{} → {}", yuan(bill.old), yuan(bill.new));
            let note = yuan(Money(
                bill.new
                    .0
                    .abs_diff(bill.old.0)
                    .try_into()
                    .unwrap_or(i64::MAX),
            ));
            let text = match (bill.is_note, bill.new < bill.old) {
                (false, _) => change,
                (true, true) => tr!("{0} (credit note of {1})", change, note),
                (true, false) => tr!("{0} (debit note of {1})", change, note),
            };
            rows.push((format!("{}, {}", bill.name, bill.month), text));
        }
        if !side_effects.is_empty() {
            let changes = side_effects
                .iter()
                .map(|it| i128::from(it.new.0) - i128::from(it.old.0));
            rows.push(notes::side_effects(side_effects.len(), changes.sum()));
        }
        if self.is_drafted && self.bills.is_empty() {
            rows.push((tr!("Draft bills"), tr!("unchanged")));
        }

        for result in &self.landlord {
            let text = match (result.old, result.new) {
                (None, None) if result.billed.0 < 0 => {
                    tr!("falls by {}", yuan(Money(result.billed.0.saturating_neg())))
                }
                (None, None) => tr!("rises by {}", yuan(result.billed)),
                (old, new) => {
                    let [old, new] = [old, new].map(|it| it.map_or(super::ABSENT.to_owned(), yuan));
                    format!("{old} → {new}")
                }
            };
            rows.push((tr!("Landlord's result, {}", result.month), text));
        }

        rows.extend(
            self.derived
                .iter()
                .map(|it| (tr!("Follows from this"), it.clone())),
        );
        let failing = self
            .new_failures
            .iter()
            .map(|it| (tr!("Starts to fail"), it.clone()));
        let passing = self
            .resolved_failures
            .iter()
            .map(|it| (tr!("Stops failing"), it.clone()));
        rows.extend(failing.chain(passing));
        rows
    }

    /// Adds one participant's notes. Their account has the bills that the notes correct.
    pub(super) fn add_notes(&mut self, notes: &[Note], name: &str, account: Option<&Customer>) {
        for note in notes {
            let participant = note.participant;
            let month = note.month;
            let amount = note.total().0;

            let index = self
                .bills
                .iter()
                .position(|it| (it.participant, it.month) == (participant, month));
            let index = index.unwrap_or_else(|| {
                let entries = account.into_iter().flat_map(|it| &it.entries);
                let billed: i128 = entries
                    .filter(|it| it.month == Some(month))
                    .map(|it| it.amount)
                    .sum();
                let old = Money(billed.try_into().unwrap_or(i64::MAX));
                let name = name.to_owned();
                self.bills.push(BillChange {
                    participant,
                    name,
                    month,
                    old,
                    new: old,
                    is_note: true,
                    is_side_effect: true,
                });
                self.bills.len() - 1
            });

            self.bills[index].new.0 = self.bills[index].new.0.saturating_add(amount);
            self.bills[index].is_side_effect &= note.is_side_effect();
            if !account.is_some_and(|it| it.is_landlord) {
                self.add_result(month, amount);
            }
        }

        self.bills.sort_by_key(|it| (it.month, it.participant));
    }

    /// Adds to the landlord's result for a closed month.
    pub(super) fn add_result(&mut self, month: LocalMonth, amount: i64) {
        match self.landlord.iter_mut().find(|it| it.month == month) {
            Some(result) => result.billed.0 = result.billed.0.saturating_add(amount),
            None => self.landlord.push(ResultChange {
                month,
                old: None,
                new: None,
                billed: Money(amount),
            }),
        }
        self.landlord.sort_by_key(|it| it.month);
    }

    /// Appends the effect on the open months to that on the closed ones.
    pub(super) fn extend(&mut self, open: Effect) {
        self.is_drafted = open.is_drafted;
        self.bills.extend(open.bills);
        self.landlord.extend(open.landlord);
        self.derived = open.derived;
        self.new_failures = open.new_failures;
        self.resolved_failures = open.resolved_failures;
    }
}
