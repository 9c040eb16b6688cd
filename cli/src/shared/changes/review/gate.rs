//! The only way from a plan to a signature: review it, show it, ask, and sign.

use std::collections::BTreeMap;
use std::io;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::record::Record;
use wattle_formats::registration::{MeterId, Registration};
use wattle_office::plan::{Doubt, Plan, Refusal, derive};
use wattle_office::review::{self, Confirmed, Effect, Impact, Reviewed};
use wattle_words::terminal;
use wattle_words::text::printable;

use super::{Consent, remedy, warn};
use crate::shared::changes::review::missing_key;
use crate::shared::client::park::{Park, REGISTRAR_KEY, RecordedEvent};
use crate::shared::client::records::NodeRecords;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// No text that the ledger accepts is wider than this.
const PREVIEW_COLUMNS_MAX: usize = 400;

/// Reviews plans for one signer.
pub(crate) struct Gate<'a> {
    park: &'a Park<'a>,
    registry: &'a Registry,
    consent: Consent,
    /// Reads the records, and signs unless the caller does. A dry run needs none.
    key: Option<SigningKey>,
    /// The keys that read and sign the values of single meters.
    meter_keys: BTreeMap<MeterId, SigningKey>,
    question: Option<String>,
    /// Whether Enter agrees to that question.
    is_step: bool,
    /// One for each action, if a rejection of one does not hold up the others.
    labels: Option<Vec<String>>,
    is_follow_up: bool,
}

/// An action that has passed the gate.
#[derive(Debug, Clone)]
pub(crate) struct ConfirmedAction {
    action: Action,
    /// Whether other actions can follow from it, such as an average price.
    has_follow_up: bool,
}

impl<'a> Gate<'a> {
    /// Uses `--key`, or the key with this name in the data directory.
    pub(crate) fn new(
        park: &'a Park<'a>,
        registry: &'a Registry,
        consent: Consent,
        key_name: &str,
    ) -> Result<Gate<'a>, Failure> {
        let key = if consent.dry_run {
            park.key(key_name).ok()
        } else {
            Some(park.key(key_name)?)
        };
        Ok(Gate::with_key(park, registry, consent, key))
    }

    /// Uses a key that was read already.
    pub(crate) fn with_key(
        park: &'a Park<'a>,
        registry: &'a Registry,
        consent: Consent,
        key: impl Into<Option<SigningKey>>,
    ) -> Gate<'a> {
        Gate {
            park,
            registry,
            consent,
            key: key.into(),
            meter_keys: BTreeMap::new(),
            question: None,
            is_step: false,
            labels: None,
            is_follow_up: false,
        }
    }

    /// For actions that follow from a decision which the user has already made, such as the
    /// agent's orders. It confirms probable mistakes, asks nothing and drafts no bills.
    pub(crate) fn follow_up(
        park: &'a Park<'a>,
        registry: &'a Registry,
        key: impl Into<Option<SigningKey>>,
    ) -> Gate<'a> {
        Gate {
            is_follow_up: true,
            ..Gate::with_key(park, registry, Consent::new(Yes::ALL, false), key)
        }
    }

    /// Asks a terminal this question even if nothing is in doubt.
    pub(crate) fn with_question(self, question: String) -> Gate<'a> {
        let question = Some(question);
        Gate { question, ..self }
    }

    /// The same for a step that a park must take, so that Enter agrees. A doubt asks for itself.
    pub(crate) fn with_step(self, question: String) -> Gate<'a> {
        Gate {
            is_step: true,
            ..self.with_question(question)
        }
    }

    /// For the independent items of a file, which are signed even if others are rejected. The
    /// labels name the actions, in order.
    pub(crate) fn for_items(self, labels: Vec<String>) -> Gate<'a> {
        let labels = Some(labels);
        Gate { labels, ..self }
    }

    /// Reads each of these meters with its own key.
    pub(crate) fn with_meter_keys(self, meter_keys: BTreeMap<MeterId, SigningKey>) -> Gate<'a> {
        Gate { meter_keys, ..self }
    }

    /// Reviews a plan, shows it and asks about it. Returns `None` in a dry run.
    pub(crate) fn confirm(
        &self,
        plan: Plan,
        output: &mut Output<'_>,
    ) -> Result<Option<Vec<ConfirmedAction>>, Failure> {
        // Fetching the park's state takes seconds, which a routine script should not wait for.
        let tried_from = if self.is_follow_up {
            None
        } else if self.consent.dry_run {
            Some(Impact::Routine)
        } else if self.can_ask() {
            Some(Impact::Addition)
        } else {
            Some(Impact::Replacement)
        };
        let meter_keys = self.meter_keys.clone();
        let records = NodeRecords::of_keys(self.park, self.registry, self.key.as_ref(), meter_keys);
        let office = self.park.office(self.registry);
        let reviewed = records
            .with_trial_from(tried_from)
            .run(|records| review::review(plan, office, records))??;
        self.confirm_reviewed(&reviewed, output)
    }

    /// The same for a plan that is reviewed already.
    pub(crate) fn confirm_reviewed(
        &self,
        reviewed: &Reviewed,
        output: &mut Output<'_>,
    ) -> Result<Option<Vec<ConfirmedAction>>, Failure> {
        // A predicted rejection stops everything, except the other items of a file.
        let obstacle = reviewed.obstacle().filter(|it| it.rule.is_some());
        let stop = obstacle.filter(|_| self.consent.dry_run || self.labels.is_none());
        // A person is not asked about something that cannot be signed. A script hears first of a
        // probable mistake, which is often the cause of the rejection.
        if let Some(it) = stop.filter(|_| self.can_ask() || reviewed.rejected().is_none()) {
            return Err(self.rejection(it, reviewed));
        }
        if !self.is_follow_up {
            show(reviewed);
        }
        let is_new = |it: &&Doubt| !output.doubts.contains(it);
        let new: Vec<Doubt> = reviewed.doubts().iter().filter(is_new).cloned().collect();
        self.consent.confirm(&new, self.park.settings)?;
        if let Some(obstacle) = stop {
            return Err(self.rejection(obstacle, reviewed));
        }
        output.doubts.extend(new);
        if !self.is_follow_up && !reviewed.effect().is_empty() {
            output.effect = Some(reviewed.effect().clone());
        }
        if self.consent.dry_run {
            return Ok(None);
        }
        if Confirmed::of(reviewed.doubts()).is_empty() && !reviewed.actions().is_empty() {
            self.agree(reviewed.effect())?;
        }

        let confirmed = |action: &Action| ConfirmedAction {
            action: action.clone(),
            has_follow_up: derive::may_follow(action, self.registry),
        };
        Ok(Some(reviewed.actions().iter().map(confirmed).collect()))
    }

    /// Confirms a plan and signs it up to its first rejection. Returns the last outcome, or `None`
    /// if nothing was signed.
    pub(crate) fn sign(
        &self,
        plan: Plan,
        output: &mut Output<'_>,
    ) -> Result<Option<RecordedEvent>, Failure> {
        match self.confirm(plan, output)?.zip(self.key.as_ref()) {
            Some((actions, key)) => sign_all(actions, key, self.park),
            None => Ok(None),
        }
    }

    /// Confirms and signs a plan, and prints the outcome.
    pub(crate) fn run(&self, plan: Plan, output: &mut Output<'_>) -> Result<(), Failure> {
        match self.sign(plan, output)? {
            Some(last) => remedy::print(&last, self.park, self.registry, output),
            None => super::print_unsigned(output),
        }
    }

    /// The same, with a sentence that says what changed.
    pub(crate) fn run_saying(
        &self,
        plan: Plan,
        done: &str,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        match self.sign(plan, output)? {
            Some(last) => last.print_with_message(done, output),
            None => super::print_unsigned(output),
        }
    }

    /// Like [`Gate::run`], but prints each action's outcome with its text from `texts`.
    pub(crate) fn run_itemized(
        &self,
        plan: Plan,
        texts: Vec<String>,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let Some((actions, key)) = self.confirm(plan, output)?.zip(self.key.as_ref()) else {
            return super::print_unsigned(output);
        };

        let mut outcomes = Vec::new();
        let mut lines = Vec::new();
        for (action, text) in actions.into_iter().zip(texts) {
            let recorded = action.sign(key, self.park)?;
            recorded.check()?;
            lines.push(printable(&format!("{}: {text}", recorded.staged_text())));
            outcomes.push(recorded.outcome);
        }
        output.print(&outcomes, |writer| writeln!(writer, "{}", lines.join("\n")))
    }

    fn can_ask(&self) -> bool {
        !self.consent.yes.is_given() && question::is_possible(self.park.settings)
    }

    fn rejection(&self, obstacle: &Refusal, reviewed: &Reviewed) -> Failure {
        let failure = Failure::from(obstacle.clone());
        let Some((index, rule)) = reviewed.rejected().zip(obstacle.rule) else {
            return failure;
        };
        let action = &reviewed.actions()[index];
        let next = remedy::remedy(action, rule, self.park, self.registry);
        let failure = match next.filter(|_| obstacle.remedy.is_none()) {
            Some(next) => failure.with_next(next),
            None => failure,
        };
        match self.labels.iter().flatten().nth(index) {
            Some(label) => failure.with_subject(label),
            None => failure,
        }
    }

    /// Lets the user at a terminal decline what was just shown, if it is binding or changes a bill.
    fn agree(&self, effect: &Effect) -> Result<(), Failure> {
        let default = || (!effect.bills.is_empty()).then(|| tr!("Sign this change?"));
        let question = self.question.clone().or_else(default);
        let ask = |question: String| {
            if self.is_step {
                question::ask_to_proceed(self.park.settings, &question)
            } else {
                question::ask_yes_no(self.park.settings, &question)
            }
        };
        match question.filter(|_| self.can_ask()).map(ask) {
            Some(None | Some(false)) => Err(Failure::usage(
                tr!("nothing was signed"),
                tr!("run the command again when you are ready"),
            )),
            _ => Ok(()),
        }
    }
}

impl ConfirmedAction {
    pub(crate) fn action(&self) -> &Action {
        &self.action
    }

    /// Joins confirmed registrations, so that one signature covers them.
    pub(crate) fn joined(all: &[ConfirmedAction], items: Vec<Registration>) -> ConfirmedAction {
        let actions = items.iter().cloned().map(Action::from);
        assert!(actions.eq(all.iter().map(|it| it.action.clone())));
        ConfirmedAction {
            action: Action::Register(items),
            has_follow_up: all.iter().any(|it| it.has_follow_up),
        }
    }

    /// Signs and sends the action, and waits for its outcome.
    pub(crate) fn sign(self, key: &SigningKey, park: &Park<'_>) -> Result<RecordedEvent, Failure> {
        // The ledger would also accept the treasurer's key, but no bill would show the change.
        if let Action::Record(record) = &self.action
            && record.kind == Record::PAYMENT_OPTIONS
            && record
                .payment_options(park.role_of(&key.public())?)
                .is_none()
        {
            let what = tr!("only the registrar's own key can set the payment code");
            return Err(missing_key(what, REGISTRAR_KEY));
        }

        if self.has_follow_up {
            park.settings.signer.get_or_init(|| key.clone());
        }
        let action = match self.action.as_submitted() {
            Some((_, own)) if !park.enters_readings(&key.public()) => own,
            _ => self.action,
        };
        park.submit_dated(key, action, park.status.park_time_ms)
    }
}

impl Park<'_> {
    /// Signs and sends an action that states no value, such as a cancellation or a new key.
    pub(crate) fn submit_plain(
        &self,
        key: &SigningKey,
        action: Action,
    ) -> Result<RecordedEvent, Failure> {
        let confirmed = ConfirmedAction {
            action: review::plain([action]).actions()[0].clone(),
            has_follow_up: false,
        };
        confirmed.sign(key, self)
    }

    /// Reviews, signs and sends one action as [`Gate::follow_up`] does, from the registry alone.
    pub(crate) fn submit_follow_up(
        &self,
        key: &SigningKey,
        action: Action,
    ) -> Result<RecordedEvent, Failure> {
        let registry = self.private_client(key.clone()).registry()?;
        let output = &mut Output::new(false, io::sink());
        let confirmed =
            Gate::follow_up(self, &registry, None).confirm(Plan::of([action]), output)?;
        let action = confirmed.into_iter().flatten().next();
        action.expect("a follow-up is no dry run").sign(key, self)
    }
}

/// Signs actions in order, up to the first that is rejected. Returns the last outcome.
pub(crate) fn sign_all(
    actions: impl IntoIterator<Item = ConfirmedAction>,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<Option<RecordedEvent>, Failure> {
    let mut last = None;
    for action in actions {
        if last.insert(action.sign(key, park)?).check().is_err() {
            break;
        }
    }
    Ok(last)
}

fn show(reviewed: &Reviewed) {
    show_rows(reviewed.preview(), "");
    let effect = reviewed.effect().rows();
    if !effect.is_empty() {
        inform!("{}", Effect::heading());
        show_rows(&effect, "  ");
    }
    let notes = reviewed.notes().iter().map(String::as_str);
    for note in notes.chain(reviewed.price_note()) {
        inform!("{}", tr!("note: {}", printable(note)));
    }
    if let Some(refusal) = reviewed.obstacle().filter(|it| it.rule.is_none()) {
        warn(&refusal.what);
    }
}

fn show_rows(rows: &[(String, String)], indent: &str) {
    let width = rows.iter().map(|(label, _)| terminal::width(label)).max();
    for (label, value) in rows {
        let padding = " ".repeat(width.unwrap_or(0) - terminal::width(label));
        let value = terminal::shortened(&printable(value), PREVIEW_COLUMNS_MAX);
        inform!("{indent}{}{padding}  {value}", printable(label));
    }
}
