//! Tries a plan on a copy of a ledger, and compares the drafts with and without it.

use std::collections::BTreeSet;

use wattle_formats::books::{Check, CheckCode, Reconciliation};
use wattle_formats::event::Action;
use wattle_formats::registration::{Participant, Role};
use wattle_market::interval::Timestamp;
use wattle_market::invoice::round_to_fen;
use wattle_market::units::Money;
use wattle_reports::checks::{draft, reconciliation};
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_state::State;
use wattle_state::billing::{Draft, MonthDraft};
use wattle_state::ledger::Ledger;

use super::{ParkBooks, Proposal, ProposedMonths, Rehearsed, books_of};
use crate::Park;
use crate::plan::derive;
use crate::review::{BillChange, Effect, Impact, ResultChange, Trial};

/// What a trial's drafts need, what shortens the wait for them, and what shows how long it is.
#[derive(Clone, Copy, Default)]
pub struct Drafting<'a> {
    /// The park's books, if [`ParkBooks::are_needed`].
    pub books: Option<&'a ParkBooks>,
    /// The proposal of the unchanged ledger, if the caller has calculated it.
    pub unchanged: Option<&'a ProposedMonths>,
    /// Receives the percentage that is done.
    pub progress: Option<&'a (dyn Fn(u8) + Sync)>,
}

/// Performs the steps as the ledger would at `now`. Unless they are routine or rejected, this also
/// costs a proposal with them and one without.
pub fn trial(
    ledger: &Ledger,
    park: Park<'_>,
    now: Timestamp,
    steps: &[(Role, &Action)],
    impact: Impact,
    drafting: Drafting<'_>,
) -> Trial {
    let mut before = Rehearsed::new(ledger, park, drafting.books);
    let mut after = before.clone();
    let rejection = after.submit(steps, now);

    let is_drafted =
        rejection.is_none() && impact > Impact::Routine && draft::is_available(ledger.state());
    let effect = is_drafted.then(|| {
        let mut derived = Vec::new();
        if steps
            .iter()
            .any(|(_, it)| derive::may_follow(it, park.registry))
        {
            derived = derive::due(after.park(), &after.records());
        }

        let (old, new) = drafting.both(&mut before, &mut after);
        let old = drafting
            .unchanged
            .or(old.as_ref())
            .expect("one of them is at hand");
        let effect = compare(
            Drafted::new(&old.drafts, &before),
            Drafted::new(&new.drafts, &after),
            &after.park().registry.participants,
        );
        Effect {
            derived: derived.into_iter().map(|it| it.text).collect(),
            ..effect
        }
    });

    Trial {
        rejection,
        effect: effect.unwrap_or_default(),
    }
}

impl Drafting<'_> {
    /// The proposal before the steps, unless it is at hand, and the one after them. If both need
    /// settling, they share the cores.
    fn both(
        self,
        before: &mut Rehearsed<'_>,
        after: &mut Rehearsed<'_>,
    ) -> (Option<ProposedMonths>, ProposedMonths) {
        let settled = &mut |state: &State| {
            let mut report = self.progress.unwrap_or(&|_| {});
            state.clone().into_draft_reporting(&mut report)
        };
        if let Some(old) = self.unchanged {
            before.perform(&old.assumed);
        }

        if let [Action::RecordUtilityBill { month, .. }] = after.actions[..] {
            let own = self
                .unchanged
                .is_none()
                .then(|| Proposal::of(before, settled).months);
            let old = self.unchanged.or(own.as_ref());
            // The bill can be added to the old draft only if nothing else differs from it.
            let is_plain = !ParkBooks::are_needed(after.park().registry)
                && derive::due(after.park(), &after.records()).is_empty();
            let old = old.filter(|old| is_plain && old.assumed.is_empty());
            let drafter = &mut |state: &State| {
                let months = old.and_then(|it| state.redraft_with_utility_bill(month, &it.drafts));
                months.map_or_else(
                    || settled(state),
                    |months| Draft {
                        months,
                        ..Draft::default()
                    },
                )
            };
            let new = Proposal::of(after, drafter).months;
            return (own, new);
        }
        if self.unchanged.is_some() {
            return (None, Proposal::of(after, settled).months);
        }

        std::thread::scope(|scope| {
            let old = std::thread::Builder::new()
                .name(super::TRIAL_THREAD.to_owned())
                .spawn_scoped(scope, || {
                    Proposal::of(before, &mut |it| it.clone().into_draft())
                })
                .expect("the system starts another thread");
            let new = Proposal::of(after, settled);
            let old = old
                .join()
                .unwrap_or_else(|it| std::panic::resume_unwind(it));
            (Some(old.months), new.months)
        })
    }
}

/// The open months, and their reconciliations as far as they need no earlier month.
struct Drafted<'a> {
    months: &'a [MonthDraft],
    reconciled: Vec<Reconciliation>,
}

impl<'a> Drafted<'a> {
    fn new(months: &'a [MonthDraft], copy: &Rehearsed<'_>) -> Drafted<'a> {
        let books = books_of(copy.park().registry);
        let reconciled = reconciliation::drafted(&books, copy.state(), months);
        Drafted { months, reconciled }
    }
}

fn compare(before: Drafted<'_>, after: Drafted<'_>, participants: &[Participant]) -> Effect {
    let mut effect = Effect {
        is_drafted: !after.months.is_empty(),
        ..Effect::default()
    };

    for (old, new) in before.months.iter().zip(after.months) {
        let month = new.month;
        let mut billed = 0_i64;
        for Participant { id, name } in participants {
            let total = |draft: &MonthDraft| draft.bills.get(id).map_or(Money::ZERO, |it| it.total);
            let old = total(old);
            let new = total(new);
            billed = billed.saturating_add(new.0.saturating_sub(old.0));
            if old != new {
                let participant = *id;
                let name = name.clone();
                effect.bills.push(BillChange {
                    participant,
                    name,
                    month,
                    old,
                    new,
                    is_note: false,
                    is_side_effect: false,
                });
            }
        }

        let [old, new] =
            [&before, &after].map(|all| all.reconciled.iter().find(|it| it.month == month));
        let [old_margin, new_margin] =
            [old, new].map(|it| round_to_fen(it?.money.kept()?.0.into()));
        let [old_own, new_own] = [old, new].map(|month| month.map_or(0, |it| it.money.own_use.0));
        let billed = billed.saturating_sub(new_own.saturating_sub(old_own));
        if old_margin != new_margin || new_margin.is_none() && billed != 0 {
            effect.landlord.push(ResultChange {
                month,
                old: old_margin,
                new: new_margin,
                billed: Money(billed),
            });
        }
        if let Some((old, new)) = old.zip(new) {
            let only_in = |own, other| failures_only_in(own, other, participants);
            effect.new_failures.extend(only_in(new, old));
            effect.resolved_failures.extend(only_in(old, new));
        }
    }

    effect
}

fn failures_only_in(
    own: &Reconciliation,
    other: &Reconciliation,
    participants: &[Participant],
) -> Vec<String> {
    let subject = |it: &Check| (it.code, it.participant, it.meter);
    let shared: BTreeSet<_> = other.failures().map(subject).collect();
    let report = ReconciliationReport::among(own, participants);
    // These books have read no payments, so they cannot be expected to balance.
    let failures = own
        .failures()
        .filter(|it| it.code != CheckCode::Identity && !shared.contains(&subject(it)));
    let others = ReconciliationReport::among(other, participants).excesses();
    let excesses = report
        .excesses()
        .into_iter()
        .filter(|it| others.iter().all(|other| other.0 != it.0));
    let texts = failures
        .map(|it| report.failure(it))
        .chain(excesses.map(|it| it.2));
    texts.map(|text| format!("{}: {text}", own.month)).collect()
}
