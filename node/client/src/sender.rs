//! The one way to record an action: signed, stored, sent, and waited for.
//!
//! Tenants, meters and nodes go it alike. What is signed is on disk before it is sent, so that an
//! outage or a power cut loses nothing. An event whose sequence another computer has used meanwhile
//! can never be recorded: what it says is signed again.

use crate::api::EventOutcome;
use crate::client::{Client, ClientError, Outcome, Refusal};
use crate::outbox::{Outbox, OutboxError};
use crate::receipts::Receipts;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tr::tr;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_market::interval::Timestamp;

/// A park that has not recorded an event by then is one that a person should hear about.
const QUIET: Duration = Duration::from_secs(2);
/// How often an action is signed while other computers use the key's sequences.
const SIGNED_MAX: usize = 8;

/// Sends what keys sign to one park.
pub struct Sender<'a> {
    client: &'a Client,
    outbox: &'a Outbox,
    park: Hash,
    patience: Duration,
    receipts: Option<Receipts>,
    tell: Option<&'a dyn Fn(&Progress<'_>)>,
}

/// What a person would like to know while an event is on its way.
#[derive(Debug)]
#[non_exhaustive]
pub enum Progress<'e> {
    /// An earlier event of the key waits still, and is sent first.
    Earlier(&'e SignedEvent),
    /// What became of it.
    EarlierRecorded(&'e EventOutcome),
    /// It can never be recorded.
    EarlierRefused(&'e Refusal),
    /// The new event is signed, and waits behind the earlier one.
    Behind(&'e SignedEvent),
    /// A restore discarded so many of the key's events, which are now resent.
    Discarded(usize),
    /// The park takes its time.
    Slow(&'e SignedEvent),
    /// Another computer has used the key at the same moment.
    SignedAgain(&'e SignedEvent),
    /// The node's answer has no receipt of this event in the place of one.
    NoReceipt(&'e SignedEvent),
}

/// An event that is in the log, with what rules said to it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sent {
    /// The event.
    pub event: SignedEvent,
    /// What became of it.
    pub outcome: EventOutcome,
}

/// Why an event has no outcome. Unless it was refused it stays in the outbox.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// It was not signed, stored or sent, or it was refused.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// Nodes took it, and the park did not record it in time.
    #[error("{}", tr!("the park did not confirm the submission within {0} s", waited.as_secs()))]
    Pending {
        /// How long was waited.
        waited: Duration,
    },
    /// The receipt cannot be kept.
    #[error("{}", tr!("cannot save a receipt in {0}; check the directory and its permissions", folder.display()))]
    Receipt {
        /// Where receipts are kept.
        folder: PathBuf,
        /// What the system said.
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

    /// Whether the park or the way to it is out of order, so that waiting helps.
    pub fn is_outage(&self) -> bool {
        match self {
            SendError::Pending { .. } => true,
            SendError::Outbox(OutboxError::Client(error)) => error.is_outage(),
            _ => false,
        }
    }
}

impl<'a> Sender<'a> {
    /// A sender that waits ten seconds for an outcome and keeps no receipts.
    pub fn new(client: &'a Client, outbox: &'a Outbox, park: Hash) -> Sender<'a> {
        client.follow_restores(park, &outbox.folder);
        Sender {
            client,
            outbox,
            park,
            patience: Duration::from_secs(10),
            receipts: None,
            tell: None,
        }
    }

    /// How long the outcome of one event is waited for.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> Sender<'a> {
        self.patience = patience;
        self
    }

    /// Keeps what nodes promise.
    #[must_use]
    pub fn with_receipts(mut self, receipts: Receipts) -> Sender<'a> {
        self.receipts = Some(receipts);
        self
    }

    /// Tells somebody how it goes.
    #[must_use]
    pub fn telling(mut self, tell: &'a dyn Fn(&Progress<'_>)) -> Sender<'a> {
        self.tell = Some(tell);
        self
    }

    /// Records an action as the key's next event; what waits of the key goes first. During an
    /// outage it is signed all the same and waits behind the others.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(
        &self,
        key: &SigningKey,
        action: Action,
        issued_at: Timestamp,
    ) -> Result<Sent, SendError> {
        let turn = self.outbox.turn(&key.public(), self.patience)?;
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
            self.tell(&Progress::Behind(&event));
            return Err(error);
        }
        let sent = self.send_queue(key, Some(event))?;
        sent.ok_or_else(|| SendError::Outbox(self.outbox.failed(io::ErrorKind::NotFound.into())))
    }

    /// Sends what precedes a new action. If a restore has just discarded the same action, the user
    /// is re-entering it, and the result is that of the resent event.
    fn send_earlier(&self, key: &SigningKey, action: &Action) -> Result<Option<Sent>, SendError> {
        let discarded = self.requeue(key)?;
        // Later events may have undone an earlier one, except for a payment.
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

    /// Lists what a restore discarded of a key's events in [`Outbox::discarded`], and sends none of
    /// them, so that the caller can restore several keys' events in their original order.
    ///
    /// # Errors
    /// If the key's turn, its status or the outbox cannot be had.
    pub fn list_discarded(&self, key: &SigningKey) -> Result<(), SendError> {
        let _turn = self
            .outbox
            .turn(&key.public(), self.patience)?
            .ok_or_else(|| self.pending())?;
        self.outbox.collect(self.client, (self.park, key), false)?;
        Ok(())
    }

    fn requeue(&self, key: &SigningKey) -> Result<Vec<SignedEvent>, SendError> {
        let discarded = self.outbox.requeue(self.client, (self.park, key))?;
        if !discarded.is_empty() {
            self.tell(&Progress::Discarded(discarded.len()));
        }
        Ok(discarded)
    }

    /// Sends what waits of a key, in sequence, including what a restore has discarded.
    ///
    /// # Errors
    /// [`SendError`], with what has no outcome yet. What is refused for good leaves the outbox, and
    /// the next goes on.
    pub fn send_waiting(&self, key: &SigningKey) -> Result<(), SendError> {
        match self.outbox.turn(&key.public(), self.patience)? {
            Some(_turn) => self.send_queue(key, None).map(|_| ()),
            None => Err(self.pending()),
        }
    }

    /// Sends one event that is signed already, until it has an outcome or patience ends. Where it,
    /// or what waits behind it, has to be signed again, it stays for [`Sender::send_waiting`].
    /// Those behind it must not be sent before.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn send(&self, event: &SignedEvent) -> Result<Sent, SendError> {
        let turn = self.outbox.turn(&event.body().author, self.patience)?;
        let sent = match turn {
            Some(_) => self.attempt(event),
            None => Err(self.pending()),
        };
        match sent {
            Ok(outcome) => Ok(Sent {
                event: event.clone(),
                outcome,
            }),
            Err(error) => {
                let needs_key =
                    |refusal: &Refusal| refusal.is_overtaken() || refusal.leaves_a_gap();
                let refusal = error.refusal().filter(|refusal| refusal.is_final());
                if refusal.is_some_and(|refusal| !needs_key(refusal)) {
                    self.outbox.remove(event)?;
                }
                Err(error)
            }
        }
    }

    /// Sends what waits of a key, in sequence, up to the event that somebody waits for. Only the
    /// first one is ever on its way, so that those behind it can be signed again.
    fn send_queue(
        &self,
        key: &SigningKey,
        mut wanted: Option<SignedEvent>,
    ) -> Result<Option<Sent>, SendError> {
        let mut overtaken = 0;
        self.requeue(key)?;
        // This also completes a renewal that a power cut interrupted.
        self.outbox.waiting()?;
        while let Some(event) = self.outbox.first_of(&key.public())? {
            let is_wanted = wanted.as_ref() == Some(&event);
            if !is_wanted && overtaken == 0 {
                self.tell(&Progress::Earlier(&event));
            }
            let error = match self.attempt(&event) {
                Ok(outcome) if is_wanted => return Ok(Some(Sent { event, outcome })),
                Ok(outcome) => {
                    self.tell(&Progress::EarlierRecorded(&outcome));
                    overtaken = 0;
                    continue;
                }
                Err(error) => error,
            };
            let Some(refusal) = error.refusal().filter(|refusal| refusal.is_final()) else {
                return Err(error);
            };
            let is_overtaken = refusal.is_overtaken();
            overtaken += usize::from(is_overtaken);
            if overtaken == SIGNED_MAX {
                return Err(error);
            }
            if is_overtaken && !self.requeue(key)?.is_empty() {
                continue;
            }
            // What is refused makes room for those behind it.
            let from = event.body().sequence + u64::from(!is_overtaken);
            let renewed = if is_overtaken || refusal.leaves_a_gap() {
                self.outbox.renew(self.client, (self.park, key), from)?
            } else {
                Vec::new()
            };
            for (old, new) in &renewed {
                if *old == event.hash() && event.body().sequence > self.client.restored() {
                    self.tell(&Progress::SignedAgain(new));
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
                self.tell(&Progress::EarlierRefused(refusal));
            }
        }
        Ok(None)
    }

    fn pending(&self) -> SendError {
        SendError::Pending {
            waited: self.patience,
        }
    }

    /// Sends the bytes once, and once more with all patience where the park is slow.
    fn attempt(&self, event: &SignedEvent) -> Result<EventOutcome, SendError> {
        let start = Instant::now();
        self.outbox.store(event)?;
        let first = self.client.submit(event, self.patience.min(QUIET));
        self.keep_receipt(event, &first)?;
        let left = self.patience.saturating_sub(start.elapsed());
        let last = match first {
            Ok(Outcome::Pending(_)) | Err(ClientError::NoQuorum { .. }) if !left.is_zero() => {
                self.tell(&Progress::Slow(event));
                let second = self.client.submit_patiently(event, left);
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
            Ok(false) => self.tell(&Progress::NoReceipt(event)),
            Err(source) => {
                let folder = receipts.folder().to_owned();
                return Err(SendError::Receipt { folder, source });
            }
        }
        Ok(())
    }

    fn tell(&self, progress: &Progress<'_>) {
        if let Some(tell) = self.tell {
            tell(progress);
        }
    }
}
