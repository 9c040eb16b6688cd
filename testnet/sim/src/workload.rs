//! The park's users: authors that sign events, store them, and resend the same bytes until they
//! have an outcome.

mod billing;
mod browsers;
mod certificates;
mod closing;
mod context;
mod metering;
mod pricing;
mod schedule;
mod setup;
mod trading;
mod treasury;

use crate::options::Options;
use crate::park::{PARTICIPANTS, Park};
use crate::random::Stream;
use schedule::Draft;
use setup::{Script, Step};
use std::collections::VecDeque;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::{Action, EventBody, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterId, NodeId, ParticipantId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;
use wattle_replica::input::ClientId;
use wattle_replica::output::Response;
use wattle_state::State;

/// One submission to one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Submission {
    /// A unique client ID.
    pub client: ClientId,
    /// The event's bytes.
    pub event: Vec<u8>,
}

/// All authors.
#[derive(Debug)]
pub struct Workload {
    stream: Stream,
    park: Park,
    authors: Vec<Author>,
    clients: Map<ClientId, (usize, Hash)>,
    next_client: u64,
    meter_keys: Vec<SigningKey>,
    /// Random events left to sign before `end_ms`.
    budget: u64,
    end_ms: u64,
    next_burst_ms: u64,
    is_signing: bool,
    has_pricing_key: bool,
    is_registered: bool,
    clients_trust: bool,
    /// The registrar's membership changes, each with its earliest real time in milliseconds.
    of_nodes: VecDeque<(u64, Action)>,
    /// Registrations of nodes that were signed and not yet handed over.
    registered: Vec<(NodeId, Vec<u8>)>,
}

/// What an author does.
#[derive(Debug, Clone, Copy)]
enum Job {
    Registrar,
    /// See [`Park::pricing`].
    Pricing,
    Treasurer,
    Tenant(ParticipantId),
    /// A tenant's phone, or the office browser.
    Browser(Option<ParticipantId>),
    Meter {
        id: MeterId,
        last_signed: (DeliveryInterval, WattHours),
    },
}

#[derive(Debug)]
struct Author {
    key: SigningKey,
    job: Job,
    script: Script,
    /// The next sequence to sign.
    sequence: u64,
    /// Signed events without an outcome, as the client has stored them.
    open: Map<Hash, Open>,
    /// How many may be open at once.
    open_max: usize,
}

#[derive(Debug)]
struct Open {
    event: SignedEvent,
    /// The step to repeat if the ledger rejects the event.
    retry: Option<Step>,
    /// When it is sent again, in milliseconds of real time.
    send_at_ms: u64,
    /// Whether another event of the same sequence was signed, so that one of the two is refused.
    has_rival: bool,
}

impl Workload {
    /// The authors of a park.
    pub fn new(options: &Options, park: Park) -> Workload {
        let mut stream = Stream::new(options.seed, "workload");
        let rules = setup::rules(options, &park.genesis, &mut stream);
        let deposits = setup::deposits(&mut stream);
        let mut authors = vec![
            Author::new(
                &park.registrar,
                Job::Registrar,
                setup::registrations(&park),
                6,
            ),
            Author::new(&park.treasurer, Job::Treasurer, deposits, 3),
            Author::new(&park.pricing, Job::Pricing, rules, 6),
        ];
        for (id, key) in (1..).zip(&park.tenants) {
            let job = Job::Tenant(ParticipantId(id));
            let open_max = stream.between(1, 3);
            authors.push(Author::new(key, job, Script::new(), open_max as usize));
        }
        Workload {
            stream,
            meter_keys: park.meters.iter().map(|(_, key)| key.clone()).collect(),
            park,
            authors,
            clients: Map::new(),
            next_client: 1,
            budget: options.events,
            end_ms: 0,
            next_burst_ms: 0,
            is_signing: true,
            has_pricing_key: false,
            is_registered: false,
            clients_trust: options.clients_trust,
            of_nodes: VecDeque::new(),
            registered: Vec::new(),
        }
    }

    /// Schedules the registrar's membership changes, each with its earliest time.
    pub(crate) fn schedule_membership_changes(&mut self, actions: VecDeque<(u64, Action)>) {
        self.of_nodes = actions;
    }

    /// Whether all membership changes have been signed.
    pub(crate) fn has_signed_membership_changes(&self) -> bool {
        self.of_nodes.is_empty()
    }

    /// Nodes whose registration was signed since the last call.
    pub(crate) fn take_registered(&mut self) -> Vec<(NodeId, Vec<u8>)> {
        std::mem::take(&mut self.registered)
    }

    /// What is submitted at this moment: at most one event. `is_promised` tells whether a node has
    /// stored an event and promised to carry it.
    /// Cancellations, corrections and bills refer to a node's `state`.
    pub fn next(
        &mut self,
        state: &State,
        real_ms: u64,
        park_time: Timestamp,
        is_promised: impl Fn(&Hash) -> bool,
    ) -> Option<Submission> {
        let count = self.authors.len();
        let first = self.stream.below(count as u64) as usize;
        let due = (first..count)
            .chain(0..first)
            .find_map(|place| Some((place, self.due(place, real_ms, &is_promised)?)));
        let (place, hash) = match due {
            // Retries leave room for new events, one of which may unblock them.
            Some(due) if self.stream.chance(600) => due,
            _ => {
                let draft = self.draft(state, real_ms, park_time)?;
                (draft.place, self.sign(draft, park_time))
            }
        };
        Some(self.submit(place, hash, real_ms))
    }

    /// Whether all tenants, points and meters of the setup are registered.
    pub(crate) fn is_registered(&self) -> bool {
        self.is_registered
    }

    /// One more event, to see that the park still works: a deposit.
    pub(crate) fn sign_last(&mut self, park_time: Timestamp) -> Hash {
        let draft = Draft::once(TREASURER, self.deposit());
        self.sign(draft, park_time)
    }

    /// An invalid event, with the rejection that a node must respond with.
    pub(crate) fn invalid_event(&mut self) -> (Submission, Rejection) {
        let key = self.park.tenants[0].clone();
        let body = self.body(
            &key,
            1,
            Action::RevokeKey { key: key.public() },
            Timestamp(0),
        );
        let mut event = SignedEvent::sign(&self.park.genesis.park(), &body, &key)
            .bytes()
            .to_vec();
        let rejection = if self.stream.chance(500) {
            event.truncate(40);
            Rejection::MalformedEvent
        } else {
            let stranger = SigningKey::from_seed(&[9; 32]);
            let body = EventBody {
                author: stranger.public(),
                ..body
            };
            let signed = SignedEvent::sign(&self.park.genesis.park(), &body, &stranger);
            event = signed.bytes().to_vec();
            Rejection::UnknownKey
        };
        let client = self.new_client();
        (Submission { client, event }, rejection)
    }

    /// Handles a node's response.
    ///
    /// # Errors
    /// If an honest author should never get this response.
    pub(crate) fn on_answer(
        &mut self,
        client: ClientId,
        response: &Response,
        real_ms: u64,
    ) -> Result<(), String> {
        let Some((place, hash)) = self.clients.remove(&client) else {
            return Ok(());
        };
        let author = &mut self.authors[place];
        let Some(open) = author.open.get_mut(&hash) else {
            return Ok(());
        };
        match response {
            Response::Committed { event, outcome, .. } => {
                if *event != hash {
                    return Err(format!(
                        "{client:?} asked for {hash} and was told of {event}"
                    ));
                }
                let open = author
                    .open
                    .remove(&hash)
                    .expect("the event was found above");
                self.on_committed(place, open, outcome);
            }
            Response::Refused(Rejection::SequenceUsed) if open.has_rival => {
                author.open.remove(&hash);
            }
            // A clock step can outlast a browser key.
            Response::Refused(Rejection::KeyExpired) if matches!(author.job, Job::Browser(_)) => {
                author.open.remove(&hash);
            }
            Response::Refused(
                Rejection::UnknownKey | Rejection::WrongSequence | Rejection::QuotaExceeded,
            )
            | Response::Busy
            | Response::TimeHeld
            | Response::NoLeader => open.send_at_ms = real_ms + 500,
            Response::Refused(other) => {
                return Err(format!(
                    "event {hash} of an honest author was refused: {other:?}"
                ));
            }
            Response::Full => return Err("the window was never meant to be full".to_owned()),
            // The editions checker verifies that the node has not heard from these peers.
            Response::TooOld { .. } if EDITIONS.of_event(&open.event) > 0 => {
                open.send_at_ms = real_ms + 1_000;
            }
            Response::TooOld { .. } => return Err("all nodes run one program".to_owned()),
        }
        Ok(())
    }

    /// A submission that reached no node.
    pub(crate) fn on_unreachable(&mut self, client: ClientId, real_ms: u64) {
        let Some((place, hash)) = self.clients.remove(&client) else {
            return;
        };
        if let Some(open) = self.authors[place].open.get_mut(&hash) {
            open.send_at_ms = real_ms + 300;
        }
    }

    /// Ends setup and random events. Membership changes and overdue spot prices are still signed.
    pub(crate) fn stop_signing(&mut self) {
        self.budget = 0;
        self.is_signing = false;
    }

    /// Makes clients resend even events that a node has promised.
    pub(crate) fn stop_trusting(&mut self) {
        self.clients_trust = false;
    }

    /// Events without an outcome.
    pub(crate) fn open_len(&self) -> usize {
        self.authors.iter().map(|author| author.open.len()).sum()
    }

    /// Whether an event is still without an outcome.
    pub fn is_open(&self, hash: &Hash) -> bool {
        self.authors
            .iter()
            .any(|author| author.open.contains_key(hash))
    }

    /// The author's open event to send next: the one that has waited longest, so that retries of
    /// later events cannot starve it.
    fn due(&self, place: usize, now: u64, is_promised: impl Fn(&Hash) -> bool) -> Option<Hash> {
        let open = self.authors[place].open.iter();
        let due = open.filter(|(hash, open)| {
            open.send_at_ms <= now && !(self.clients_trust && is_promised(hash))
        });
        let longest = due.min_by_key(|(_, open)| (open.send_at_ms, open.event.body().sequence));
        longest.map(|(hash, _)| *hash)
    }

    fn on_committed(&mut self, place: usize, open: Open, outcome: &[u16]) {
        for action in open.event.body().action.accepted(outcome) {
            self.on_accepted(&action);
        }
        if let Some(step) = open.retry.filter(|_| outcome != [0]) {
            // A retry goes after the steps that are ready, one of which it may depend on.
            let script = &mut self.authors[place].script;
            let ready = script.partition_point(|(at_ms, _)| *at_ms == 0);
            script.insert(ready, (0, step));
        }
        let registrar = &self.authors[REGISTRAR];
        self.is_registered |= registrar.script.is_empty() && registrar.open.is_empty();
    }

    /// Starts using a key once it is registered.
    fn on_accepted(&mut self, action: &Action) {
        let (id, public, from, register) = match action {
            Action::RegisterMeter(meter) => (meter.id, meter.key, meter.from, meter.register),
            Action::RegisterBoundaryMeter(meter) => {
                (meter.id, meter.key, meter.from, meter.register)
            }
            Action::ReplaceMeter {
                meter,
                key,
                interval,
                start,
                ..
            } => (*meter, *key, *interval, *start),
            Action::GrantBrowserKey(grant) => {
                if self
                    .authors
                    .iter()
                    .all(|author| author.key.public() != grant.key)
                {
                    let key = browsers::key(grant.participant);
                    let job = Job::Browser(grant.participant);
                    self.authors.push(Author::new(&key, job, Script::new(), 1));
                }
                return;
            }
            Action::AddKey { key, .. } => {
                self.has_pricing_key |= *key == self.park.pricing.public();
                return;
            }
            _ => return,
        };
        let key = self.meter_keys.iter().find(|key| key.public() == public);
        let key = key.expect("the workload created every meter key");
        let last_signed = (from.minus(1), register);
        let author = Author::new(key, Job::Meter { id, last_signed }, Script::new(), 1);
        match self.authors.iter_mut().find(|old| old.meter() == Some(id)) {
            Some(old) => *old = author,
            None => self.authors.push(author),
        }
    }

    fn submit(&mut self, place: usize, hash: Hash, real_ms: u64) -> Submission {
        let client = self.new_client();
        self.clients.insert(client, (place, hash));
        let again = self.stream.between(1_500, 5_000);
        let open = self.authors[place]
            .open
            .get_mut(&hash)
            .expect("only open events are sent");
        open.send_at_ms = real_ms + again;
        Submission {
            client,
            event: open.event.bytes().to_vec(),
        }
    }

    fn new_client(&mut self) -> ClientId {
        self.next_client += 1;
        ClientId(self.next_client)
    }

    /// Signs and stores an event, and now and then another one of the same sequence.
    fn sign(&mut self, draft: Draft, park_time: Timestamp) -> Hash {
        let is_tenant = matches!(self.authors[draft.place].job, Job::Tenant(_));
        let has_rival = is_tenant && self.stream.chance(60);
        let hash = self.store(&draft, park_time, has_rival);
        if has_rival {
            self.store(&draft, park_time.plus_millis(1), true);
        }
        self.authors[draft.place].sequence += 1;
        hash
    }

    fn store(&mut self, draft: &Draft, issued_at: Timestamp, has_rival: bool) -> Hash {
        let Author { key, sequence, .. } = &self.authors[draft.place];
        let body = self.body(key, *sequence, draft.action.clone(), issued_at);
        let event = SignedEvent::sign(&self.park.genesis.park(), &body, key);
        if let Action::RegisterNode(record) = &body.action {
            self.registered.push((record.id, event.bytes().to_vec()));
        }
        let hash = event.hash();
        let open = Open {
            event,
            retry: draft.retry.clone(),
            send_at_ms: 0,
            has_rival,
        };
        self.authors[draft.place].open.insert(hash, open);
        hash
    }

    fn body(
        &self,
        key: &SigningKey,
        sequence: u64,
        action: Action,
        issued_at: Timestamp,
    ) -> EventBody {
        EventBody {
            version: 0,
            author: key.public(),
            sequence,
            issued_at,
            action,
        }
    }

    fn deposit(&mut self) -> Action {
        let participant = self.stream.between(1, u64::from(PARTICIPANTS)) as u32;
        let yuan = self.stream.between(1, 5_000) as i64;
        Action::Deposit {
            participant: ParticipantId(participant),
            amount: Money(yuan * 1_000_000_000),
            reference: "simulated".to_owned(),
        }
    }
}

impl Author {
    fn new(key: &SigningKey, job: Job, script: Script, open_max: usize) -> Author {
        Author {
            key: key.clone(),
            job,
            script,
            sequence: 1,
            open: Map::new(),
            open_max,
        }
    }

    fn meter(&self) -> Option<MeterId> {
        match self.job {
            Job::Meter { id, .. } => Some(id),
            _ => None,
        }
    }
}

/// Indexes of the administrators among the authors.
const REGISTRAR: usize = 0;
const TREASURER: usize = 1;
const PRICING: usize = 2;
