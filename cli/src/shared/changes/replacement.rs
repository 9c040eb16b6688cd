//! Decides whether an input that is entered again replaces recorded values, and signs that.

use std::io;

use clap::{Args as ClapArgs, ValueEnum};
use tr::tr;
use wattle_client::Client;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::record::{CORRECTION_BYTES_MAX, RECORD_EDITION, Record};
use wattle_formats::registration::Role;
use wattle_office::plan::correction::{Correction, CorrectionPlan};
use wattle_office::plan::replacement::{self, Difference, Replace, Replacement};
use wattle_office::plan::{Plan, note};
use wattle_words::text::printable;

use crate::shared::changes::review::{self, ConfirmedAction, Consent, Gate, missing_key};
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::records::{corrections_directory, with_records};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// The option of every command that can be repeated with corrected values.
#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct ReplaceArgs {
    /// Replace recorded values that differ, and issue notes for closed months. With =all, also
    /// return to values that were corrected before
    #[arg(long, value_enum, value_name = "WHICH", num_args = 0..=1)]
    #[arg(require_equals = true, default_missing_value = "new")]
    pub(crate) replace: Option<Extent>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Extent {
    New,
    All,
}

impl ReplaceArgs {
    /// Whether the user has asked for a replacement, or will be asked.
    pub(crate) fn is_allowed(self, consent: Consent, park: &Park<'_>) -> bool {
        self.replace.is_some() || !consent.yes.is_given() && question::is_possible(park.settings)
    }

    /// Warns of the values that were corrected before, and lets a person restore them.
    pub(crate) fn choose(self, outdated: &[&str], consent: Consent, park: &Park<'_>) -> Replace {
        if self.replace == Some(Extent::All) {
            return Replace::All;
        }
        outdated
            .iter()
            .for_each(|it| review::warn(&replacement::outdated(it)));
        let asked = || question::ask_yes_no(park.settings, &tr!("Apply these values anyway?"));
        if !outdated.is_empty()
            && !consent.yes.is_given()
            && !consent.dry_run
            && asked() == Some(true)
        {
            return Replace::All;
        }
        if !outdated.is_empty() {
            inform!(
                "{}",
                tr!("note: {}", tr!("to apply them anyway, add --replace=all"))
            );
        }
        Replace::New
    }
}

/// The office keys that are at hand.
pub(crate) struct AvailableKeys {
    registrar: Option<SigningKey>,
    treasurer: Option<SigningKey>,
}

impl AvailableKeys {
    pub(crate) fn at_hand(park: &Park<'_>) -> AvailableKeys {
        let key = |name, role| {
            let has_role =
                |key: &SigningKey| park.role_of(&key.public()).is_ok_and(|it| it == role);
            park.key(name)
                .ok()
                .filter(has_role)
                .or_else(|| park.own_key(name).ok().filter(has_role))
        };
        AvailableKeys {
            registrar: key(REGISTRAR_KEY, Role::Registrar),
            treasurer: key(TREASURER_KEY, Role::Treasurer),
        }
    }

    /// A key that may read the closed months.
    pub(crate) fn reader(&self) -> Option<&SigningKey> {
        self.treasurer.as_ref().or(self.registrar.as_ref())
    }

    /// Calculates the differences that apply under a choice, after the `pending` registrations.
    pub(crate) fn calculate(
        &self,
        differences: &[Difference],
        choice: Replace,
        pending: &[Action],
        reason: &str,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<Option<Replacement>, Failure> {
        let mut applied = differences
            .iter()
            .filter(|it| it.is_applied(choice))
            .peekable();
        if applied.peek().is_none() {
            return Ok(None);
        }
        let key = self.reader().ok_or_else(missing_office_key)?;
        Ok(with_records(park, registry, key, |records| {
            replacement::calculate(applied, (pending, reason), records)
        })??)
    }

    /// The part of a correction that these keys can sign. It fails rather than be left half done.
    pub(crate) fn signable(
        &self,
        correction: &CorrectionPlan,
        consent: Consent,
    ) -> Result<Plan, Failure> {
        let mut plan = correction.plan.clone();
        if consent.dry_run {
            return Ok(plan);
        }
        if !correction.notes.is_empty() && self.treasurer.is_none() {
            return Err(missing_key(
                tr!("notes for closed months need the treasurer's key"),
                TREASURER_KEY,
            ));
        }
        if self.registrar.is_none() && correction.open_from.is_some() {
            if correction.notes.is_empty() {
                return Err(missing_key(
                    tr!("open months need the registrar's key"),
                    REGISTRAR_KEY,
                ));
            }
            plan.actions.retain(is_note);
            plan.obstacle = None;
            plan.notes.push(tr!(
                "the registrar must then repeat this command for the open months"
            ));
        }
        plan.obstacle.take().map_or(Ok(plan), |it| Err(it.into()))
    }

    /// Signs the notes before the open months, because an interrupted import finds the notes that
    /// are missing only while the open months still differ.
    pub(crate) fn sign(
        &self,
        correction: &CorrectionPlan,
        actions: Vec<ConfirmedAction>,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<(), Failure> {
        let (notes, open): (Vec<_>, Vec<_>) =
            actions.into_iter().partition(|it| is_note(it.action()));
        if let Some(key) = self.reader() {
            record(correction, key, park)?;
        }
        let mut entries = Vec::new();
        for (action, key) in notes.into_iter().zip(self.treasurer.iter().cycle()) {
            let recorded = action.sign(key, park)?;
            recorded.check()?;
            entries.push(recorded.outcome.leaf);
        }
        match &self.registrar {
            Some(key) => {
                countersign(&entries, key, park, registry)?;
                review::sign_all(open, key, park)?.map_or(Ok(()), |last| last.check())?;
            }
            None if entries.is_empty() => {}
            None => inform!("{}", tr!("The registrar must now run: wattle sign")),
        }
        Ok(())
    }
}

fn is_note(action: &Action) -> bool {
    matches!(action, Action::IssueNote(_))
}

fn missing_office_key() -> Failure {
    let what = tr!("recorded values can be replaced only with an office key");
    missing_key(what, REGISTRAR_KEY)
}

/// Countersigns the notes at these log entries, without asking again about their amounts.
pub(crate) fn countersign(
    entries: &[u64],
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(), Failure> {
    let plan = Plan::of(note::countersignatures(entries));
    let last = Gate::follow_up(park, registry, key.clone())
        .sign(plan, &mut Output::new(false, io::sink()))?;
    last.map_or(Ok(()), |it| it.check())
}

/// Lists the values that are about to be overwritten.
pub(crate) fn show(replacement: &Replacement) {
    for text in &replacement.overwritten {
        inform!("{}", tr!("differs: {}", printable(text)));
    }
}

/// The error and the next step for a script whose file differs from recorded values.
pub(crate) fn confirmation_error(replacement: &Replacement) -> (String, String) {
    (
        tr!(
            "the file differs from recorded values: {}",
            replacement.overwritten.len()
        ),
        tr!("if the file is right, add --replace. To keep the recorded values, add --yes"),
    )
}

/// Signs the record of a correction. It must precede the notes, which refer to it.
pub(crate) fn record(
    correction: &CorrectionPlan,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    if correction.needs_evidence() {
        store(
            &correction.evidence,
            &park.private_client(key.clone()),
            key,
            park,
        )?;
    }
    let marker = correction.marker.clone();
    marker.map_or(Ok(()), |it| park.submit_plain(key, it)?.check())
}

pub(crate) fn takes_records(park: &Park<'_>) -> bool {
    park.status.edition.park >= RECORD_EDITION
}

/// Records the inputs of a correction, or keeps them in a file until the ledger takes them.
pub(crate) fn store(
    inputs: &[u8],
    client: &Client,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    let hash = sha256(&[inputs]);
    if takes_records(park) && inputs.len() <= CORRECTION_BYTES_MAX {
        if client.correction_inputs(hash)?.is_some() {
            return Ok(());
        }
        for part in Record::of_correction(inputs) {
            park.submit_plain(key, part)?.check()?;
        }
        return Ok(());
    }
    let path = corrections_directory(park)?.join(format!("{hash}.json"));
    review::warn(&if takes_records(park) {
        tr!(
            "the inputs are too large for the ledger, so back up {}",
            path.display()
        )
    } else {
        tr!(
            "the ledger takes the inputs only after wattle node finish-upgrade, so back up {}",
            path.display()
        )
    });
    if !path.exists() {
        folder::create(&corrections_directory(park)?)?;
        folder::write_new(&path, inputs, true)?;
    }
    Ok(())
}

/// Signs the correction of a typed value that is recorded already. `preview` describes it.
pub(crate) fn enter_again(
    correction: &Correction,
    mut preview: Plan,
    reason: &str,
    consent: Consent,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let keys = AvailableKeys::at_hand(park);
    let key = keys.reader().ok_or_else(missing_office_key)?;
    let calculated = with_records(park, registry, key, |records| {
        records.correction(correction, reason)
    })?;
    let calculated = calculated.ok_or_else(missing_office_key)??;
    preview.actions.clear();
    preview.append(keys.signable(&calculated, consent)?);
    let gate = Gate::with_key(park, registry, consent, key.clone())
        .with_question(tr!("Sign this change?"));
    let is_new = !preview.actions.is_empty() || calculated.marker.is_some();
    let Some(actions) = gate.confirm(preview, output)? else {
        return review::print_unsigned(output);
    };
    keys.sign(&calculated, actions, park, registry)?;
    let count = calculated
        .notes
        .iter()
        .filter(|it| !it.is_side_effect())
        .count();
    let outcome = if is_new {
        tr!("The recorded values are corrected. Notes: {}", count)
    } else {
        tr!("the ledger already has these values")
    };
    let value = serde_json::json!({ "notes": calculated.notes });
    output.print(&value, |writer| writeln!(writer, "{outcome}"))
}

/// Signs each action with the key of its office, and countersigns the notes.
pub(crate) fn sign_as_offices(
    confirmed: &[ConfirmedAction],
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(), Failure> {
    let office = |it: &ConfirmedAction| wattle_office::entry::task::signer(it.action());
    let key = |role| {
        park.key(if role == Role::Treasurer {
            TREASURER_KEY
        } else {
            REGISTRAR_KEY
        })
    };

    // A missing key must stop the item before its first signature.
    let parts = confirmed.chunk_by(|a, b| office(a) == office(b));
    let parts: Vec<_> = parts
        .map(|it| Ok((it, key(office(&it[0]))?)))
        .collect::<Result<_, Failure>>()?;
    for (actions, signer) in parts {
        let mut notes = Vec::new();
        for action in actions {
            let recorded = action.clone().sign(&signer, park)?;
            recorded.check()?;
            notes.extend(
                matches!(action.action(), Action::IssueNote(_)).then_some(recorded.outcome.leaf),
            );
        }
        if !notes.is_empty() {
            countersign(&notes, &key(Role::Registrar)?, park, registry)?;
        }
    }
    Ok(())
}
