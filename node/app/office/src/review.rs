//! The one review before every signature.
//!
//! Doubts come from the values in the actions, and not from the command or form that built them.
//! Commands and pages can sign only a [`Reviewed`] plan, which only this module constructs.

mod confirmation;
mod demand;
mod effect;
mod feed_in;
mod money;
mod prices;
mod registers;
mod statement;
mod tenancy;
pub(crate) mod trading;

pub(crate) use confirmation::check_facts;
pub use confirmation::{Confirmed, unconfirmed};
pub use effect::{BillChange, Effect, Impact, ResultChange, Trial};
pub(crate) use statement::office;

use tr::tr;
use wattle_formats::edition::SOLAR_SHARING;
use wattle_formats::event::Action;
use wattle_market::interval::DeliveryInterval;

use crate::plan::{Doubt, DoubtCode, Plan, Refusal, derive};
use crate::{Park, Records};
use statement::Statement;

/// A plan with everything that its signer should see first.
#[derive(Debug)]
pub struct Reviewed {
    plan: Plan,
    effect: Effect,
    /// The index of the action that the obstacle concerns, if the plan was tried on a ledger.
    rejected: Option<usize>,
    is_tried: bool,
}

/// Completes a plan, compares its values with the park's records, and tries it on a copy of the
/// ledger if `records` has one. The result has all the actions that its preview shows.
///
/// # Errors
/// If a fact is missing, or the plan would record a payment twice.
///
/// # Panics
/// If readings do not name their meter, as [`Action::entered_for`] does.
pub fn review(mut plan: Plan, park: Park<'_>, records: &dyn Records) -> Result<Reviewed, Refusal> {
    let Examination {
        impact, mut effect, ..
    } = examine(&mut plan, park, records)?;
    confirmation::check_facts(&plan.doubts)?;

    plan.notes.extend(changes_for_sellers(&plan, park));

    derive::complete(&mut plan, park, records);

    let steps: Option<Vec<_>> = plan
        .actions
        .iter()
        .map(|action| Some((office(action)?, action)))
        .collect();
    let trial = steps
        .filter(|steps| !steps.is_empty())
        .and_then(|steps| records.trial(&steps, impact));

    let is_tried = trial.is_some();
    let mut rejected = None;
    if let Some(trial) = trial {
        plan.doubts.extend(upgrade_doubt(&plan, &trial.effect));
        effect.extend(trial.effect);
        // A planner that foresees the same rejection has a better remedy.
        if let Some((index, rule)) = trial.rejection {
            rejected = Some(index);
            plan.obstacle = match plan.obstacle.take() {
                Some(own) if own.rule == Some(rule) => Some(own),
                other => {
                    plan.notes.extend(other.map(|it| it.what));
                    Some(rule.into())
                }
            };
        }
    }

    let derived = std::mem::take(&mut plan.derived)
        .into_iter()
        .map(|it| it.text);
    if effect.is_drafted {
        effect.derived.splice(..0, derived);
    } else {
        plan.notes.extend(derived);
    }

    Ok(Reviewed {
        plan,
        effect,
        rejected,
        is_tried,
    })
}

/// The review of a tenant's orders, pool limits and contracts, which need none of the office's
/// records.
///
/// # Errors
/// If a fact is missing.
///
/// # Panics
/// If an action states any other value.
pub fn trade(mut plan: Plan, park: Park<'_>) -> Result<Reviewed, Refusal> {
    let statements = Vec::from_iter(plan.actions.iter().flat_map(statement::statements));
    for statement in &statements {
        let Statement::Trade(terms) = statement else {
            panic!("only a trade can be reviewed without the office's records");
        };
        plan.examine_trade(terms, park);
    }

    confirmation::check_facts(&plan.doubts)?;
    Ok(Reviewed::untried(plan))
}

/// What edition 10 changes in a park that has plants.
fn changes_for_sellers(plan: &Plan, park: Park<'_>) -> Option<String> {
    let registry = park.registry;
    let is_upgrade =
        |it: &Action| matches!(*it, Action::SetEdition(edition) if edition >= SOLAR_SHARING);
    let is_change = plan.actions.iter().any(is_upgrade)
        && registry
            .leases()
            .is_some_and(|it| it.solar_sharing_from.is_none())
        && registry.points.iter().any(|it| it.point.generation_w > 0);

    is_change.then(|| {
        tr!(
            "Tell the owners of plants what changes. From next month, the certificates for solar \
             energy that stays in the park go to the tenants who use it, unless the owner has left \
             the pool. That changes no payment. From the first month that is not approved, \
             hand-read points that stay out of the pool no longer move its price. Approved months \
             do not change."
        )
    })
}

/// An upgrade is not expected to move money, so one that does is probably a mistake.
fn upgrade_doubt(plan: &Plan, effect: &Effect) -> Option<Doubt> {
    let is_upgrade = plan
        .actions
        .iter()
        .any(|it| matches!(it, Action::SetEdition(_)));
    let text = tr!(
        "the new edition changes draft bills: {}",
        effect.bills.len()
    );
    (is_upgrade && !effect.bills.is_empty())
        .then(|| Doubt::mistake(DoubtCode::UpgradeChangesBills, text))
}

/// The review of actions that state no value, such as a cancellation or a new key. It needs no
/// records, and raises no doubt.
///
/// # Panics
/// If an action states a value.
pub fn plain(actions: impl IntoIterator<Item = Action>) -> Reviewed {
    let plan = Plan::of(actions);
    for action in &plan.actions {
        assert!(
            statement::statements(action).is_empty(),
            "{} states a value, so it needs a full review",
            action.name()
        );
    }
    Reviewed::untried(plan)
}

/// The doubts about some actions, for a preview that asks about each row of a file.
pub(crate) fn doubts(actions: &[Action], park: Park<'_>, records: &dyn Records) -> Vec<Doubt> {
    let mut plan = Plan::of(actions.iter().cloned());
    examine(&mut plan, park, records).map_or_else(|_| Vec::new(), |_| plan.doubts)
}

impl Reviewed {
    fn untried(plan: Plan) -> Reviewed {
        Reviewed {
            plan,
            effect: Effect::default(),
            rejected: None,
            is_tried: false,
        }
    }

    /// The actions to sign, in order.
    pub fn actions(&self) -> &[Action] {
        &self.plan.actions
    }

    /// The request as it was understood, and each value that it replaces, as `old → new`.
    pub fn preview(&self) -> &[(String, String)] {
        &self.plan.preview
    }

    /// The probable mistakes and the notes. No fact is missing.
    pub fn doubts(&self) -> &[Doubt] {
        &self.plan.doubts
    }

    /// Remarks that need no answer.
    pub fn notes(&self) -> &[String] {
        &self.plan.notes
    }

    /// The note that a trade is compared with another month's prices.
    pub fn price_note(&self) -> Option<&str> {
        self.plan.price_note.as_deref()
    }

    /// Why the ledger is expected to reject an action.
    pub fn obstacle(&self) -> Option<&Refusal> {
        self.plan.obstacle.as_ref()
    }

    /// The index of the first action that a copy of the ledger rejected.
    pub fn rejected(&self) -> Option<usize> {
        self.rejected
    }

    /// Whether the actions were tried on a copy of the ledger.
    pub fn is_tried(&self) -> bool {
        self.is_tried
    }

    /// The effect on the bills.
    pub fn effect(&self) -> &Effect {
        &self.effect
    }

    /// Keeps the first `count` actions, and ends with a record for the waiting list.
    pub(crate) fn defer(&mut self, count: usize, record: Action) {
        self.plan.actions.truncate(count);
        self.plan.actions.push(record);
    }

    /// Makes a remark of the obstacle, for work that is signed later and reviewed again then.
    pub(crate) fn postpone_obstacle(&mut self, describe: impl FnOnce(Refusal) -> String) {
        self.plan
            .notes
            .extend(self.plan.obstacle.take().map(describe));
    }
}

/// What the values of a plan showed, besides its preview and doubts.
#[derive(Debug, Default)]
pub(crate) struct Examination {
    impact: Impact,
    /// The effect of notes on closed months.
    effect: Effect,
}

/// Adds the preview, doubts and notes that follow from a plan's values.
pub(crate) fn examine(
    plan: &mut Plan,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Examination, Refusal> {
    // Derived actions state no value of their own.
    let is_stated = |action: &&Action| plan.derived.iter().all(|it| !it.actions.contains(action));
    let actions = || {
        plan.corrected_inputs
            .iter()
            .chain(&plan.actions)
            .filter(is_stated)
    };
    let statements: Vec<Statement> = actions().flat_map(statement::statements).collect();
    let reasons: Vec<String> = actions().filter_map(statement::reason).collect();
    let mut examiner = Examiner {
        park,
        records,
        statements: &statements,
        described: plan.preview.len(),
        plan,
        result: Examination::default(),
    };

    examiner.registers();
    for statement in &statements {
        examiner.statement(statement)?;
    }
    examiner.feed_in_prices();
    examiner.notes();
    for reason in reasons {
        examiner.show(tr!("Reason"), reason);
    }
    Ok(examiner.result)
}

/// The guards, which add what they find to a plan. Its statements are examined together, so that a
/// reversal and its replacement are not a duplicate.
struct Examiner<'a> {
    park: Park<'a>,
    records: &'a dyn Records,
    statements: &'a [Statement],
    plan: &'a mut Plan,
    /// The number of preview rows that the planner wrote.
    described: usize,
    result: Examination,
}

impl Examiner<'_> {
    #[deny(clippy::wildcard_enum_match_arm)]
    fn statement(&mut self, statement: &Statement) -> Result<(), Refusal> {
        match statement {
            // These are examined together, for each meter and for each account.
            Statement::Readings(_) | Statement::Note(_) | Statement::Countersignature(_) => {}
            Statement::Restart(restart) => self.restart(restart),
            Statement::Setup(amendment) => self.setup(amendment),
            Statement::Demand(point, month, watts) => self.demand(*point, *month, *watts),
            Statement::Payment(payment) => self.payment(payment)?,
            Statement::PaymentOptions(options) => self.payment_options(options),
            Statement::Payout(payee) => self.payout(*payee),
            Statement::CreditLimit(id, limit) => self.credit_limit(*id, *limit),
            Statement::UtilityBill(month, bill) => self.utility_bill(*month, bill),
            Statement::UtilityItems(month, lines) => self.utility_items(*month, lines),
            // The planner compares the lines with the bill that they belong to.
            Statement::UtilityLines(_) => {}
            Statement::UtilityReversal(month) => self.utility_reversal(*month),
            Statement::Prices(action) => self.prices(action),
            Statement::Uplift(basis_points) => self.uplift(*basis_points),
            Statement::Lease(point, from, lease) => self.lease(*point, *from, *lease),
            Statement::Details(id, party) => self.details(*id, party),
            Statement::Contact(id, contact) => self.contact(*id, contact),
            Statement::MoveOut(point, from) => self.move_out(*point, *from),
            Statement::Handover(meter, point, from) => self.handover(*meter, *point, *from),
            Statement::NewMeter(from, setup) => self.new_meter(*from, setup),
            Statement::BillingInput(from) => self.affects(*from, Impact::Addition),
            Statement::ReadingRule(from) => self.reading_rule(*from),
            Statement::Edition(edition) => self.edition(*edition),
            Statement::Trade(terms) => self.plan.examine_trade(terms, self.park),
        }

        Ok(())
    }

    /// Records that the bills may change from an interval on. The future has no draft.
    fn affects(&mut self, from: DeliveryInterval, impact: Impact) {
        if from < self.park.now {
            self.result.impact = self.result.impact.max(impact);
        }
    }

    fn show(&mut self, label: String, value: impl ToString) {
        let row = (label, value.to_string());
        if !self.plan.preview.contains(&row) {
            self.plan.preview.push(row);
        }
    }

    /// Shows `old → new`, unless they are equal or the planner has labeled that change itself.
    fn change(&mut self, label: String, old: impl ToString, new: impl ToString) {
        let old = old.to_string();
        let new = new.to_string();
        let text = format!("{old} → {new}");
        let described = &self.plan.preview[..self.described];
        if old != new && described.iter().all(|(_, value)| *value != text) {
            self.show(label, text);
        }
    }

    fn note(&mut self, text: String) {
        self.plan.note(text);
    }

    fn raise(&mut self, doubts: impl IntoIterator<Item = Doubt>) {
        self.plan.raise(doubts);
    }

    fn is_answered(&self, code: DoubtCode) -> bool {
        self.plan.answered.contains(&code)
    }
}

/// Stands for a value that is not set.
const ABSENT: &str = "–";
