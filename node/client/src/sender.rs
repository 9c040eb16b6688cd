//! Records an action: signs it, stores it, submits it and waits for its outcome.
//!
//! Tenants, meters and nodes all use this path. An event is on disk before it is sent, so that an
//! outage or a power cut loses nothing. An event whose sequence number another computer has used
//! meanwhile can never be recorded, so its action is signed again with a new number.

mod gap;

use crate::api::EventOutcome;
use crate::client::{Client, ClientError, Outcome, Refusal};
use crate::outbox::{Damaged, Outbox, OutboxError};
use crate::receipts::Receipts;
use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tr::tr;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_market::interval::Timestamp;

/// How long the first submission waits for a commit before [`Progress::Slow`] is reported.
const FIRST_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
/// The most attempts for one action while other computers keep taking its sequence number.
const SIGNING_ATTEMPTS_MAX: usize = 8;

/// Signs events and submits them to one park.
pub struct Sender<'a> {
    client: &'a Client,
    outbox: &'a Outbox,
    park: Hash,
    patience: Duration,
    receipts: Option<Receipts>,
    resumes_repeats: bool,
    tell: Option<&'a dyn Fn(&Progress<'_>)>,
}

/// A progress notification for the user during a submission.
#[derive(Debug)]
pub enum Progress<'e> {
    /// An earlier event of the key is still queued, and is sent first.
    Earlier(&'e SignedEvent),
    /// The action is still queued as this event, which is sent in place of a new one.
    Repeated(&'e SignedEvent),
    /// The earlier event was committed with this outcome.
    EarlierRecorded(&'e EventOutcome),
    /// The earlier event was permanently rejected.
    EarlierRefused(&'e Refusal),
    /// The new event is signed, and waits behind the earlier one.
    Behind(&'e SignedEvent),
    /// A restore discarded this many of the key's events, which are now resent.
    Discarded(usize),
    /// The first attempt was not confirmed, and the sender keeps trying.
    Slow(&'e SignedEvent),
    /// The event was signed again because another computer took its sequence number.
    SignedAgain(&'e SignedEvent),
    /// The node returned a receipt that is malformed or belongs to another event.
    NoReceipt(&'e SignedEvent),
    /// A stored event was damaged, and has been set aside.
    Damaged(&'e Damaged),
    /// The park has lost this event after confirming it, so it is sent again.
    Lost(&'e SignedEvent),
}

/// A committed event and its outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sent {
    /// The event.
    pub event: SignedEvent,
    /// Which of its items were accepted or rejected.
    pub outcome: EventOutcome,
}

/// Why an event has no outcome. Unless it was refused it stays in the outbox.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// It was not signed, stored or sent, or it was refused.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// The event was not confirmed in time, or another process held the key's send lock throughout.
    #[error("{}", tr!("the park did not confirm the submission within {0} s", waited.as_secs()))]
    Pending {
        /// The timeout that expired.
        waited: Duration,
    },
    /// The park has lost events that it had confirmed, and they cannot simply be sent again.
    #[error("{}", tr!("the park has lost this key's submissions {0} to {1}, although it had confirmed them", first, last))]
    Lost {
        /// The sequence number of the first lost event.
        first: u64,
        /// The sequence number of the last lost event.
        last: u64,
    },
    /// The receipt cannot be saved.
    #[error("{}", tr!("cannot save a receipt in {0}; check the directory and its permissions", folder.display()))]
    Receipt {
        /// Where receipts are kept.
        folder: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
}

impl SendError {
    /// The rule that refused the event.
    pub fn refusal(&self) -> Option<&Refusal> {
        match self {
            SendError::Outbox(OutboxError::Client(ClientError::Refused(refusal))) => Some(refusal),
            _ => None,
        }
    }

    /// Whether the park is unavailable or unreachable, so that a later retry may succeed.
    pub fn is_outage(&self) -> bool {
        match self {
            SendError::Pending { .. } => true,
            SendError::Outbox(OutboxError::Client(error)) => error.is_outage(),
            _ => false,
        }
    }
}

impl<'a> Sender<'a> {
    /// A sender that waits ten seconds for an outcome and asks for no receipts.
    pub fn new(client: &'a Client, outbox: &'a Outbox, park: Hash) -> Sender<'a> {
        client.follow_restores(park, &outbox.folder);
        Sender {
            client,
            outbox,
            park,
            patience: Duration::from_secs(10),
            receipts: None,
            resumes_repeats: false,
            tell: None,
        }
    }

    /// Sets how long to wait for the outcome of each event.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> Sender<'a> {
        self.patience = patience;
        self
    }

    /// Saves the receipts that nodes return.
    #[must_use]
    pub fn with_receipts(mut self, receipts: Receipts) -> Sender<'a> {
        self.receipts = Some(receipts);
        self
    }

    /// Takes an action that is still queued for a retry of that event, as it is when a person types
    /// a failed command again. An order that is sent for any other reason is kept in
    /// [`Outbox::unreported`].
    #[must_use]
    pub fn resuming_repeats(mut self) -> Sender<'a> {
        self.resumes_repeats = true;
        self
    }

    /// Sets a callback for progress notifications.
    #[must_use]
    pub fn on_progress(mut self, tell: &'a dyn Fn(&Progress<'_>)) -> Sender<'a> {
        self.tell = Some(tell);
        self
    }

    /// Records an action as the key's next event, after sending the key's queued events. During an
    /// outage the action is still signed, and is queued behind them.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(
        &self,
        key: &SigningKey,
        action: Action,
        issued_at: Timestamp,
    ) -> Result<Sent, SendError> {
        let turn = self
            .outbox
            .acquire_send_lock(&key.public(), self.patience)?;
        self.check_outbox(&key.public())?;
        if let Some(kept) = self.kept_event(key, &action)? {
            self.report_progress(&Progress::Repeated(&kept));
            turn.as_ref().ok_or_else(|| self.pending())?;
            return self
                .send_queue(key, Some(kept))?
                .ok_or_else(|| self.pending());
        }

        let earlier = match &turn {
            Some(_) => match self.send_earlier(key, &action) {
                Ok(Some(sent)) => return Ok(sent),
                earlier => earlier.err(),
            },
            None => Some(self.pending()),
        };
        if let Some(error) = earlier.as_ref().filter(|error| !error.is_outage()) {
            debug_assert!(error.refusal().is_none_or(|refusal| !refusal.is_final()));
            return Err(earlier.expect("it was just looked at"));
        }
        let who = (self.park, key);
        let event = self.outbox.sign(self.client, who, (action, issued_at))?;
        if let Some(error) = earlier {
            self.report_progress(&Progress::Behind(&event));
            return Err(error);
        }
        let sent = self.send_queue(key, Some(event))?;
        sent.ok_or_else(|| SendError::Outbox(self.outbox.failed(io::ErrorKind::NotFound.into())))
    }

    /// The queued event that an action repeats. A later event may have undone it, unless that one
    /// only places further orders.
    fn kept_event(
        &self,
        key: &SigningKey,
        action: &Action,
    ) -> Result<Option<SignedEvent>, SendError> {
        if !self.resumes_repeats {
            return Ok(None);
        }

        for event in self.outbox.waiting_of(&key.public())?.into_iter().rev() {
            match &event.body().action {
                kept if kept == action => return Ok(Some(event)),
                Action::PlaceOrders(_)
                | Action::PlaceOrdersWith(_)
                | Action::PlaceImmediate(_)
                | Action::PlaceBundle { .. }
                    if action.name() == event.body().action.name() => {}
                _ => break,
            }
        }
        Ok(None)
    }

    /// Sends what precedes a new action. If a restore has just discarded the same action, the user
    /// is re-entering it, and the result is that of the resent event.
    fn send_earlier(&self, key: &SigningKey, action: &Action) -> Result<Option<Sent>, SendError> {
        let discarded = self.requeue(key)?;
        // Only the last discarded event can match, because later events may have undone earlier
        // ones. Payments are the exception: any of them can match.
        let is_payment = matches!(
            action,
            Action::Deposit { .. } | Action::Withdraw { .. } | Action::ReversePayment { .. }
        );
        let mut candidates =
            discarded
                .into_iter()
                .rev()
                .take(if is_payment { usize::MAX } else { 1 });
        let sent = self.send_queue(key, candidates.find(|event| event.body().action == *action))?;
        if sent.is_some() {
            // What an outage leaves in the outbox is sent with the next event.
            let _ = self.send_queue(key, None);
        }
        Ok(sent)
    }

    /// Lists a key's events that a restore discarded in [`Outbox::discarded`], and sends none of
    /// them, so that the caller can restore several keys' events in their original order.
    ///
    /// # Errors
    /// If the key's send lock, its status or the outbox is unavailable.
    pub fn list_discarded(&self, key: &SigningKey) -> Result<(), SendError> {
        let _turn = self.take_turn(key)?;
        self.check_outbox(&key.public())?;
        self.outbox.collect(self.client, (self.park, key), false)?;
        Ok(())
    }

    /// Waits for a key's send lock, which is held until the file is dropped.
    fn take_turn(&self, key: &SigningKey) -> Result<File, SendError> {
        let turn = self.outbox.acquire_send_lock(&key.public(), self.patience);
        turn?.ok_or_else(|| self.pending())
    }

    fn check_outbox(&self, key: &PublicKey) -> Result<(), SendError> {
        for damaged in self.outbox.check(self.park, Some(key))? {
            self.report_progress(&Progress::Damaged(&damaged));
        }
        Ok(())
    }

    fn requeue(&self, key: &SigningKey) -> Result<Vec<SignedEvent>, SendError> {
        let discarded = self.outbox.collect(self.client, (self.park, key), true)?;
        if !discarded.is_empty() {
            self.report_progress(&Progress::Discarded(discarded.len()));
        }
        Ok(discarded)
    }

    /// Sends a key's queued events in sequence, including those that a restore has discarded.
    ///
    /// # Errors
    /// The [`SendError`] of the first event that gets no outcome. A permanently rejected event is
    /// removed from the outbox, and sending continues with the next.
    pub fn send_waiting(&self, key: &SigningKey) -> Result<(), SendError> {
        let _turn = self.take_turn(key)?;
        self.check_outbox(&key.public())?;
        self.send_queue(key, None).map(|_| ())
    }

    /// Sends an already signed event until it has an outcome or the timeout expires. If it must be
    /// signed again, it stays queued for [`Sender::send_waiting`]. After any other rejection, its
    /// successors may need [`Sender::fill_gap`].
    ///
    /// # Errors
    /// [`SendError`].
    pub fn send(&self, event: &SignedEvent) -> Result<Sent, SendError> {
        let turn = self
            .outbox
            .acquire_send_lock(&event.body().author, self.patience)?;
        let sent = match turn {
            Some(_) => self
                .outbox
                .store(event)
                .map_err(SendError::from)
                .and_then(|()| self.attempt_unasked(event)),
            None => Err(self.pending()),
        };
        match sent {
            Ok(outcome) => Ok(Sent {
                event: event.clone(),
                outcome,
            }),
            Err(error) => {
                let refusal = error.refusal();
                if refusal.is_some_and(|refusal| refusal.is_final() && !refusal.is_overtaken()) {
                    self.outbox.remove(event)?;
                }
                Err(error)
            }
        }
    }

    /// Sends a key's queued events in sequence, stopping after `wanted`. Only the first is ever in
    /// flight, so the others can safely be signed again.
    fn send_queue(
        &self,
        key: &SigningKey,
        mut wanted: Option<SignedEvent>,
    ) -> Result<Option<Sent>, SendError> {
        let mut overtaken = 0;
        self.requeue(key)?;
        let mut unblocked = None;
        while let Some(event) = self.outbox.first_of(&key.public())? {
            if self.follows_damage(&event)? {
                self.close_gap(key, &event)?;
            }
            let is_wanted = wanted.as_ref() == Some(&event);
            if !is_wanted && overtaken == 0 {
                self.report_progress(&Progress::Earlier(&event));
            }
            let attempt = if is_wanted {
                self.attempt(&event)
            } else {
                self.attempt_unasked(&event)
            };
            let error = match attempt {
                Ok(outcome) if is_wanted => return Ok(Some(Sent { event, outcome })),
                Ok(outcome) => {
                    self.report_progress(&Progress::EarlierRecorded(&outcome));
                    overtaken = 0;
                    continue;
                }
                Err(error) => error,
            };
            // A node keeps an event for as long as its key's earlier ones are missing.
            let may_be_early = matches!(error, SendError::Pending { .. })
                && unblocked.replace(event.hash()) != Some(event.hash());
            if may_be_early && self.close_gap(key, &event)? {
                continue;
            }
            let Some(refusal) = error.refusal().filter(|refusal| refusal.is_final()) else {
                return Err(error);
            };
            let is_overtaken = refusal.is_overtaken();
            overtaken += usize::from(is_overtaken);
            if overtaken == SIGNING_ATTEMPTS_MAX {
                return Err(error);
            }
            if is_overtaken && !self.requeue(key)?.is_empty() {
                continue;
            }
            // After a sequence conflict, re-sign this event too. Otherwise only its successors may
            // need new numbers, to close the gap.
            let from = event.body().sequence + u64::from(!is_overtaken);
            let renewed = if is_overtaken || self.has_stranded_successors(&event)? {
                self.outbox.renew(self.client, (self.park, key), from)?
            } else {
                Vec::new()
            };
            for (old, new) in &renewed {
                if *old == event.hash() && event.body().sequence > self.client.restored() {
                    self.report_progress(&Progress::SignedAgain(new));
                }
                if wanted.as_ref().is_some_and(|wanted| wanted.hash() == *old) {
                    wanted = Some(new.clone());
                }
            }
            if !is_overtaken {
                let place = event.body().sequence;
                if renewed.iter().all(|(_, new)| new.body().sequence != place) {
                    self.outbox.remove(&event)?;
                }
                if is_wanted {
                    return Err(error);
                }
                self.report_progress(&Progress::EarlierRefused(refusal));
            }
        }
        Ok(None)
    }

    fn pending(&self) -> SendError {
        SendError::Pending {
            waited: self.patience,
        }
    }

    /// Submits a stored event whose own command has ended without an outcome.
    fn attempt_unasked(&self, event: &SignedEvent) -> Result<EventOutcome, SendError> {
        if !self.resumes_repeats {
            return self.attempt(event);
        }

        self.outbox.keep_unreported(event)?;
        let result = self.attempt(event);
        let is_rejected = match &result {
            Ok(outcome) => !outcome.items.iter().any(|item| item.is_accepted()),
            Err(error) => error.refusal().is_some_and(Refusal::is_final),
        };
        if is_rejected {
            self.outbox.forget_unreported(event)?;
        }
        result
    }

    /// Submits a stored event with a short timeout. If it is still pending or there is no quorum,
    /// retries for the rest of `patience`.
    fn attempt(&self, event: &SignedEvent) -> Result<EventOutcome, SendError> {
        let start = Instant::now();
        let wants_receipt = self.receipts.is_some();
        let wait = self.patience.min(FIRST_ATTEMPT_TIMEOUT);
        let first = self.client.submit_once(event, wait, wants_receipt);
        self.keep_receipt(event, &first)?;
        let left = self.patience.saturating_sub(start.elapsed());
        let last = match first {
            Ok(Outcome::Pending(_)) | Err(ClientError::NoQuorum { .. }) if !left.is_zero() => {
                self.report_progress(&Progress::Slow(event));
                let second = self.client.submit_with_retry(event, left, wants_receipt);
                self.keep_receipt(event, &second)?;
                second
            }
            first => first,
        };
        match last.map_err(OutboxError::from)? {
            Outcome::Committed(outcome) => {
                self.outbox.confirm(event, &outcome)?;
                Ok(outcome)
            }
            Outcome::Pending(_) => Err(self.pending()),
        }
    }

    fn keep_receipt(
        &self,
        event: &SignedEvent,
        answer: &Result<Outcome, ClientError>,
    ) -> Result<(), SendError> {
        let receipt = match answer {
            Ok(Outcome::Committed(outcome)) => outcome.receipt.as_deref(),
            Ok(Outcome::Pending(pending)) => pending.receipt.as_deref(),
            Err(_) => None,
        };
        let Some((receipts, receipt)) = self.receipts.as_ref().zip(receipt) else {
            return Ok(());
        };
        match receipts.keep(event, receipt) {
            Ok(true) => {}
            Ok(false) => self.report_progress(&Progress::NoReceipt(event)),
            Err(source) => {
                let folder = receipts.folder().to_owned();
                return Err(SendError::Receipt { folder, source });
            }
        }
        Ok(())
    }

    fn report_progress(&self, progress: &Progress<'_>) {
        if let Some(tell) = self.tell {
            tell(progress);
        }
    }
}
