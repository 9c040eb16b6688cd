//! Tries a plan on a copy of a ledger, and compares the drafts with and without it.

use std::borrow::Cow;
use std::collections::BTreeSet;

use wattle_client::api::{Extent, Registry};
use wattle_formats::books::{Books, Check, CheckCode, Reconciliation};
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::record::{PlantRating, SharingRule};
use wattle_formats::registration::{Participant, Role};
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_market::invoice::round_to_fen;
use wattle_market::units::Money;
use wattle_reports::checks::{draft, reconciliation};
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_state::State;
use wattle_state::billing::{MonthDraft, Rehearsal};
use wattle_state::ledger::Ledger;

use super::{LedgerRecords, LogInputs, registry_of};
use crate::Park;
use crate::plan::derive;
use crate::review::{BillChange, Effect, Impact, ResultChange, Trial};

/// What shortens the wait for a trial's drafts, or shows how long it is.
#[derive(Clone, Copy, Default)]
pub struct Drafting<'a> {
    /// The draft of the unchanged ledger, if the caller has calculated it.
    pub unchanged: Option<&'a [MonthDraft]>,
    /// Receives the percentage that is done.
    pub progress: Option<&'a (dyn Fn(u8) + Sync)>,
}

/// Performs the steps as the ledger would at `now`. Unless they are routine or rejected, this also
/// performs what follows from them, and costs two drafts.
/// `drafting` may supply a draft that is at hand, and reports the progress.
pub fn trial(
    ledger: &Ledger,
    park: Park<'_>,
    now: Timestamp,
    steps: &[(Role, &Action)],
    impact: Impact,
    drafting: Drafting<'_>,
) -> Trial {
    let mut rehearsal = Rehearsal::new(ledger.clone());
    let rejection = steps
        .iter()
        .enumerate()
        .find_map(|(index, (role, action))| {
            let result = rehearsal.submit(*role, (*action).clone(), now);
            Some((index, result.err()?))
        });

    let is_drafted =
        rejection.is_none() && impact > Impact::Routine && draft::is_available(ledger.state());
    let effect = is_drafted.then(|| {
        let mut actions: Vec<Action> = steps.iter().map(|(_, it)| (*it).clone()).collect();
        let mut derived = Vec::new();
        if actions
            .iter()
            .any(|it| derive::may_follow(it, park.registry))
        {
            let registry = &registry_after(rehearsal.ledger(), &actions, park.registry);
            let after = Park { registry, ..park };
            let records = LedgerRecords::new(rehearsal.ledger(), after, LogInputs::none());
            derived = derive::due(after, &records);
        }
        derived.retain(|pending| {
            actions.extend(pending.actions.iter().cloned());
            pending
                .actions
                .iter()
                .all(|it| rehearsal.submit(Role::Registrar, it.clone(), now).is_ok())
        });

        let after = registry_after(rehearsal.ledger(), &actions, park.registry);
        let [old, new] = drafting.both(ledger.state(), rehearsal.state(), &actions);
        let effect = compare(
            Drafted::new(&old, ledger.state(), park.registry),
            Drafted::new(&new, rehearsal.state(), &after),
            &after.participants,
            &|month| awaits_shared_energy(month, &actions, &after),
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

/// Whether a month shares energy, which only its approval calculates from the final inputs.
fn awaits_shared_energy(month: LocalMonth, actions: &[Action], registry: &Registry) -> bool {
    let calculates = |action: &Action| {
        matches!(action, Action::Record(record)
            if record.shared_energy().is_some_and(|shared| shared.month == month))
    };
    registry.sharing_rule(month).is_some_and(SharingRule::is_on) && !actions.iter().any(calculates)
}

/// The registry of a ledger on which some actions were rehearsed. A state keeps no records.
pub(crate) fn registry_after(ledger: &Ledger, actions: &[Action], before: &Registry) -> Registry {
    let mut registry = registry_of(ledger, [].into_iter(), Extent::default());
    registry.copy_records(before);
    for action in actions {
        if let Action::Record(record) = action {
            registry.add_record(record);
        }
    }
    registry
}

/// Books without any closed month, which know only the records in a registry.
pub(crate) fn books_of(registry: &Registry) -> Books {
    let mut books = Books::default();
    books.read_derived(registry.derived_entries());
    books.read_shared_energy(registry.shared_energy().iter().copied());
    books.read_loss_balances(registry.loss_balances().iter().copied());
    books.read_utility_lines(registry.utility_lines().iter().cloned());

    let ratings = registry.capacity.iter().flat_map(|it| &it.plant_ratings);
    for &(point, watts) in ratings {
        // The books keep neither the author nor the reason of a rating.
        let rating = PlantRating::new(point, watts, "corrected".to_owned());
        books.read_action(PublicKey([0; 32]), &rating.action());
    }
    books
}

impl<'a> Drafting<'a> {
    /// The drafts before and after some actions. If both need settling, they share the cores.
    fn both(self, before: &State, after: &State, actions: &[Action]) -> [Cow<'a, [MonthDraft]>; 2] {
        let settled = |state: &State| {
            let mut report = self.progress.unwrap_or(&|_| {});
            state.clone().into_draft_reporting(&mut report).months
        };

        if let [Action::RecordUtilityBill { month, .. }] = actions {
            let old = self
                .unchanged
                .map_or_else(|| Cow::Owned(settled(before)), Cow::Borrowed);
            let new = after.redraft_with_utility_bill(*month, &old);
            return [old, new.unwrap_or_else(|| settled(after)).into()];
        }
        if let Some(old) = self.unchanged {
            return [old.into(), settled(after).into()];
        }

        std::thread::scope(|scope| {
            let old = std::thread::Builder::new()
                .name(super::TRIAL_THREAD.to_owned())
                .spawn_scoped(scope, || before.clone().into_draft().months)
                .expect("the system starts another thread");
            let new = settled(after);
            let old = old
                .join()
                .unwrap_or_else(|it| std::panic::resume_unwind(it));
            [old.into(), new.into()]
        })
    }
}

/// The open months, and their reconciliations as far as they need no earlier month.
struct Drafted<'a> {
    months: &'a [MonthDraft],
    reconciled: Vec<Reconciliation>,
}

impl<'a> Drafted<'a> {
    fn new(months: &'a [MonthDraft], state: &State, registry: &Registry) -> Drafted<'a> {
        let reconciled = reconciliation::drafted(&books_of(registry), state, months);
        Drafted { months, reconciled }
    }
}

fn compare(
    before: Drafted<'_>,
    after: Drafted<'_>,
    participants: &[Participant],
    awaits_share: &dyn Fn(LocalMonth) -> bool,
) -> Effect {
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
        let is_partial = awaits_share(month);
        let is_shown = effect.bills.iter().any(|bill| bill.month == month)
            || effect.landlord.iter().any(|result| result.month == month);
        if is_partial && is_shown {
            effect.before_shared_energy.push(month);
        }
        if let Some((old, new)) = old.zip(new) {
            let only_in = |own, other| failures_only_in(own, other, is_partial, participants);
            effect.new_failures.extend(only_in(new, old));
            effect.resolved_failures.extend(only_in(old, new));
        }
    }

    effect
}

/// The margin of a month that `awaits_share` is not known yet.
fn failures_only_in(
    own: &Reconciliation,
    other: &Reconciliation,
    awaits_share: bool,
    participants: &[Participant],
) -> Vec<String> {
    let subject = |it: &Check| (it.code, it.participant, it.meter);
    let shared: BTreeSet<_> = other.failures().map(subject).collect();
    let report = ReconciliationReport::among(own, participants);
    // These books have read no payments, so they cannot be expected to balance.
    let failures = own
        .failures()
        .filter(|it| it.code != CheckCode::Identity && !shared.contains(&subject(it)))
        .filter(|check| !awaits_share || check.code != CheckCode::Margin);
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
