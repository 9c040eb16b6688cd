//! Restores this computer's discarded events in their original order, and lists what remains.

use std::collections::BTreeSet;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{MonthState, UnclosedMonth};
use wattle_client::outbox::Discarded;
use wattle_client::{Client, Outbox};
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::keys::SigningKey;
use wattle_formats::recovery::Operation;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_office::plan;
use wattle_words::language::translated;
use wattle_words::text::printable;
use wattle_words::{moment, shown};

use super::bills;
use crate::shared::changes::review;
use crate::shared::client::park::{Park, damage_text};
use crate::shared::files::{meter_file, secret};
use crate::shared::terminal::failure::{Exit, Failure};

/// What tenants and the regulator see beside a change whose time has passed meanwhile.
const BACKDATING_REASON: &str = "re-entered after a restore";

/// A discarded event that is not back in the ledger.
#[derive(Debug, Serialize)]
pub(crate) struct Outstanding {
    /// Its date, kind and main values.
    pub(crate) event: String,
    pub(crate) reason: String,
    /// Whether it only waits for its month to close again.
    pub(crate) awaits_close: bool,
}

/// What a run achieved.
#[derive(Debug, Default)]
pub(crate) struct ReplaySummary {
    pub(crate) restored: usize,
    pub(crate) outstanding: Vec<Outstanding>,
}

/// Why an event was not restored.
enum RestoreBlocker {
    Close(LocalMonth),
    Other(String),
}

struct Replay<'a> {
    park: &'a Park<'a>,
    outbox: Outbox,
    keys: Vec<SigningKey>,
    /// An office key's client and the locked month, if this computer can see them.
    office: Option<Client>,
    locked: Option<UnclosedMonth>,
    /// The entries that the backup kept.
    kept: u64,
}

/// Restores what it can, with every key in the data directory. With `dismiss`, what it cannot is
/// listed for the last time, unless it only waits for a close.
pub(crate) fn run(park: &Park<'_>, dismiss: bool) -> Result<ReplaySummary, Failure> {
    let mut done = restore_all(park, dismiss)?;
    let outbox = park.outbox()?;
    for damaged in outbox.damaged()? {
        let event = tr!("submission {}", damaged.sequence);
        let reason = damage_text(&damaged);
        if dismiss {
            meter_file::show(&[tr!("dismissed: {0}: {1}", event, reason)]);
        } else if damaged.is_discarded {
            done.outstanding.push(Outstanding {
                event,
                reason,
                awaits_close: false,
            });
        }
    }
    if dismiss {
        outbox.dismiss_damaged()?;
    }
    Ok(done)
}

fn restore_all(park: &Park<'_>, dismiss: bool) -> Result<ReplaySummary, Failure> {
    let outbox = park.outbox()?;
    let mut done = ReplaySummary::default();
    let mut unlisted = outbox.keys_to_recover(&park.client)?;
    if unlisted.is_empty() && outbox.discarded()?.is_empty() {
        return Ok(done);
    }
    let restores = &park.status.recovery.restores;
    let kept = restores.last().map_or(0, |restore| restore.size);
    let mut replay = Replay {
        park,
        outbox,
        keys: keys(park)?,
        office: None,
        locked: None,
        kept,
    };
    replay.open_office();
    let mut tried = BTreeSet::new();
    let mut queue = Vec::new();
    let mut is_stale = true;
    loop {
        if std::mem::take(&mut is_stale) {
            // A restored event can register a key, whose own events follow it.
            for key in replay
                .keys
                .iter()
                .filter(|key| park.client.key(&key.public()).is_ok())
            {
                park.list_discarded(key)?;
                park.send_waiting(key)?;
                unlisted.retain(|other| *other != key.public());
            }
            queue = replay.without_obsolete()?;
            queue.retain(|it| !tried.contains(&it.event.hash()));
            queue.reverse();
        }
        let Some(next) = queue.pop() else { break };
        tried.insert(next.event.hash());
        let is_complete = done.outstanding.iter().all(|it| it.awaits_close);
        match replay.restore(&next, is_complete)? {
            None => done.restored += 1,
            Some(obstacle @ RestoreBlocker::Other(_)) if dismiss => {
                let Outstanding { event, reason, .. } = Outstanding::of(&next, obstacle, park);
                meter_file::show(&[tr!("dismissed: {0}: {1}", event, reason)]);
                replay.outbox.dismiss(&next)?;
            }
            Some(obstacle) => done
                .outstanding
                .push(Outstanding::of(&next, obstacle, park)),
        }
        is_stale = replay
            .keys
            .iter()
            .any(|key| unlisted.contains(&key.public()) && park.client.key(&key.public()).is_ok());
    }
    done.outstanding
        .extend(unlisted.iter().filter(|_| !dismiss).map(|key| Outstanding {
            event: tr!("the events of key {}", key),
            reason: tr!(
                "the key is unregistered or unavailable; once it is registered, add --key FILE"
            ),
            awaits_close: false,
        }));
    Ok(done)
}

fn approved_month(action: &Action) -> Option<LocalMonth> {
    match *action {
        Action::ApproveMonth { month } => Some(month),
        _ => None,
    }
}

/// Every key in the data directory that can be unlocked.
pub(crate) fn keys(park: &Park<'_>) -> Result<Vec<SigningKey>, Failure> {
    let files = std::fs::read_dir(park.settings.data_dir()?)
        .into_iter()
        .flatten()
        .flatten();
    let is_key = |name: &str| name.contains(".pem") && !name.starts_with("authority");
    let files = files
        .filter(|file| is_key(&file.file_name().to_string_lossy()))
        .map(|file| file.path());
    let paths = park.settings.key.clone().into_iter().chain(files);
    Ok(paths
        .filter_map(|path| secret::read_key(park.settings, &path).ok())
        .collect())
}

impl Replay<'_> {
    fn key_of(&self, role: Role) -> Option<&SigningKey> {
        let has_role = |key: &&SigningKey| {
            let status = self.park.client.key(&key.public());
            status.is_ok_and(|status| status.role == role && status.revoked.is_none())
        };
        self.keys.iter().find(has_role)
    }

    fn open_office(&mut self) {
        let key = self
            .key_of(Role::Treasurer)
            .or_else(|| self.key_of(Role::Registrar));
        self.office = key.map(|key| self.park.private_client(key.clone()));
        self.find_locked_month();
    }

    /// Until the recovery is finished, only the office's main keys can read this.
    fn find_locked_month(&mut self) {
        let status = self
            .office
            .as_ref()
            .and_then(|office| office.billing(None).ok());
        let mut months = status.into_iter().flat_map(|status| status.months);
        self.locked = months.find(|month| month.state == MonthState::Locked);
    }

    /// The list, less each approval that was withdrawn again. Its figures were never final. The end
    /// of an earlier restore is dismissed too, because that restore is discarded with it.
    fn without_obsolete(&self) -> Result<Vec<Discarded>, Failure> {
        let mut all: Vec<Discarded> = Vec::new();
        for next in self.outbox.discarded()? {
            if let Action::Recovery(request) = &next.event.body().action
                && request.operation == Operation::Finish
            {
                self.outbox.dismiss(&next)?;
                continue;
            }

            let approval = match next.event.body().action {
                Action::WithdrawApproval { month } => all
                    .iter()
                    .rposition(|it| approved_month(&it.event.body().action) == Some(month)),
                _ => None,
            };
            match approval {
                Some(at) => [all.remove(at), next]
                    .iter()
                    .try_for_each(|it| self.outbox.dismiss(it))?,
                None => all.push(next),
            }
        }
        Ok(all)
    }

    /// `is_complete` says that every earlier event was restored.
    fn restore(
        &mut self,
        discarded: &Discarded,
        is_complete: bool,
    ) -> Result<Option<RestoreBlocker>, Failure> {
        let body = discarded.event.body();
        let other = |text| Ok(Some(RestoreBlocker::Other(text)));
        let Some(key) = self
            .keys
            .iter()
            .find(|key| key.public() == body.author)
            .cloned()
        else {
            return other(tr!("its key is not available; add --key FILE"));
        };
        if !discarded.is_repeatable {
            return other(tr!(
                "it cannot be repeated as it was; enter it again if it is still needed"
            ));
        }
        let locked = self.locked.as_ref().map(|it| (it.month, it.closes_ms));
        let replacement = self.outbox.replacement(discarded, self.kept);
        let needs_close = match &body.action {
            Action::IssueNote(note) => locked.is_some_and(|(month, _)| month == note.month),
            Action::Dispute { month, .. } => locked.is_some_and(|(locked, _)| locked == *month),
            Action::CountersignNotes(_) | Action::CancelNote { .. } => replacement.is_none(),
            _ => false,
        };
        if let Some((month, _)) =
            locked.filter(|(_, closes)| needs_close || *closes <= body.issued_at)
        {
            return Ok(Some(RestoreBlocker::Close(month)));
        }
        let Some((action, date)) = replacement else {
            return other(tr!(
                "the note or contract that it names has a new number; enter it again"
            ));
        };
        if let Some(month) = approved_month(&action)
            && let Some(reason) = self.objection_to_approval(month, is_complete)?
        {
            return other(reason);
        }
        let action = match action.effective_from() {
            Some(_) if !matches!(action, Action::Backdate { .. }) => {
                review::backdated(action, BACKDATING_REASON, self.park, &self.park.registry()?)
            }
            _ => action,
        };
        let outcome = match self.park.submit_dated(&key, action.clone(), date) {
            Ok(recorded) => recorded.outcome,
            Err(Failure::Described(told)) if told.exit == Exit::Refused => {
                return other(told.chain.join(": "));
            }
            Err(failure) => return Err(failure),
        };
        if matches!(
            action,
            Action::ApproveMonth { .. } | Action::WithdrawApproval { .. }
        ) {
            self.find_locked_month();
        }
        let is_revision = matches!(&action, Action::OfferSupply(offer)
            if offer.from < self.park.status.next_open());
        match (outcome.first_refusal(), &action, locked) {
            (None, ..) if is_revision => self.accept_as_registrar(outcome.leaf),
            (None, ..) => Ok(None),
            (Some((_, item)), ..) if item.code == Rejection::DepositRepeated.code() => self
                .outbox
                .dismiss(discarded)
                .map(|()| None)
                .map_err(Failure::from),
            // The month's credits may have paid for it.
            (Some(_), Action::Withdraw { .. }, Some((month, _))) => {
                Ok(Some(RestoreBlocker::Close(month)))
            }
            (Some((_, item)), ..) => other(translated(&item.sentence)),
        }
    }

    /// An approval is repeated only if the bills are identical to those that were approved.
    fn objection_to_approval(
        &self,
        month: LocalMonth,
        is_complete: bool,
    ) -> Result<Option<String>, Failure> {
        let draft = self
            .office
            .as_ref()
            .map(|office| office.draft(None))
            .transpose()?
            .flatten();
        let mut months = draft.iter().flat_map(|draft| &draft.months);
        let draft = months.find(|it| it.status.month == month);
        Ok(
            match draft
                .map(|draft| bills::differences(draft, self.park))
                .transpose()?
                .flatten()
            {
                Some(changes) if !changes.is_empty() => Some(changes.join("; ")),
                Some(_) if is_complete => None,
                _ => Some(tr!(
                    "review the draft, and approve it again with wattle billing approve"
                )),
            },
        )
    }

    /// An offer whose start has passed is a revision, which the registrar must accept too.
    fn accept_as_registrar(&self, contract: u64) -> Result<Option<RestoreBlocker>, Failure> {
        let Some(key) = self.key_of(Role::Registrar) else {
            let text = tr!(
                "its buyers and the registrar must run: wattle contract accept {}",
                contract
            );
            return Ok(Some(RestoreBlocker::Other(text)));
        };
        self.park
            .submit_plain(key, plan::contract::accept(contract))?
            .check()?;
        Ok(None)
    }
}

impl Outstanding {
    fn of(discarded: &Discarded, blocker: RestoreBlocker, park: &Park<'_>) -> Outstanding {
        Outstanding {
            event: describe(&discarded.event, park.offset()),
            awaits_close: matches!(blocker, RestoreBlocker::Close(_)),
            reason: match blocker {
                RestoreBlocker::Close(month) => tr!("it follows the close of {}", month),
                RestoreBlocker::Other(text) => text,
            },
        }
    }
}

impl ReplaySummary {
    /// Prints the result, and fails unless everything is restored.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        if self.restored > 0 {
            inform!(
                "{}",
                tr!(
                    "Restored {} discarded event(s) in their original order.",
                    self.restored
                )
            );
        }
        let lines = self
            .outstanding
            .iter()
            .map(|it| tr!("not restored: {0}: {1}", it.event, it.reason));
        meter_file::show(&lines.collect::<Vec<_>>());
        let next = if self.outstanding.is_empty() {
            return Ok(());
        } else if self.outstanding.iter().all(|it| it.awaits_close) {
            tr!("run wattle recovery finish, and wattle outbox resend once the month has closed")
        } else {
            tr!(
                "enter each again or repeat this command, or dismiss them with: wattle \
                 outbox resend --dismiss"
            )
        };
        let what = tr!(
            "{} discarded event(s) are not restored",
            self.outstanding.len()
        );
        Err(Failure::new(Exit::Failure, what, next))
    }
}

/// An event in one line, with the values by which the office knows it.
pub(crate) fn describe(event: &SignedEvent, offset: i16) -> String {
    let body = event.body();
    let values = match &body.action {
        Action::Deposit {
            participant,
            amount,
            reference,
        }
        | Action::Withdraw {
            participant,
            amount,
            reference,
        }
        | Action::ReversePayment {
            participant,
            amount,
            reference,
        } => {
            format!(" #{participant} {} {reference}", shown::amount(*amount))
        }
        Action::ApproveMonth { month } | Action::WithdrawApproval { month } => {
            format!(" {month}")
        }
        Action::IssueNote(note) => {
            format!(" #{} {} {}", note.participant, note.month, note.reason)
        }
        Action::Dispute { month, reason, .. } => format!(" {month} {reason}"),
        _ => String::new(),
    };
    let time = moment::minute_text(body.issued_at, offset);
    printable(&format!("{time} {}{values}", body.action.name()))
}
