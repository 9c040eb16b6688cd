//! Signs readings with their meters' keys and submits them until the park records them.
//!
//! Nothing is signed while no node responds, because the clock and each reading are first checked
//! against the park. A signed event stays in the outbox until it has an outcome.

use crate::board::{ProblemBoard, Subject};
use crate::clock::{Agreement, ParkClock};
use crate::counter::ended;
use crate::meter::ledger::View;
use crate::meter::{Meter, MeterError, Registration, lock};
use crate::nodes::Nodes;
use crate::notice::Notices;
use anyhow::Context as _;
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use wattle_client::api::HELD_NOTICE;
use wattle_client::api::{ItemOutcome, Status};
use wattle_client::outbox::OutboxError;
use wattle_client::roster::Roster;
use wattle_client::sender::SendError;
use wattle_client::{Client, ClientError, Credentials, Outbox, Sender, Trust, durable};
use wattle_formats::event::{Action, Reading};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::ITEMS_MAX;
use wattle_formats::registration::MeterKind;
use wattle_formats::registration::{MeterId, Metering};
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// How often the park is tried while something waits, in park time.
const RETRY_MS: u64 = 30_000;
/// The same while the clock is unverified.
const CLOCK_RETRY_MS: u64 = 3_000;
/// How often the park is asked for its genesis before the first contact.
const FIRST_CONTACT: Duration = Duration::from_secs(10);
/// How long to wait for an event's outcome. The park may still record it afterward.
const OUTCOME_TIMEOUT: Duration = Duration::from_secs(10);
/// Intervals that are fetched on each side of the queued readings.
const NEIGHBORS: u64 = 16;
/// How long a registration is cached, in park time.
const REGISTRY_MS: u64 = 3_600_000;
/// The same in real time, which bounds how long grid power has an outdated ratio.
const REGISTRY_AGE_MAX: Duration = Duration::from_secs(300);
/// The same while a meter has a problem that the registrar may be fixing.
const REGISTRY_RETRY: Duration = Duration::from_secs(10);

/// Handles all communication with the park.
#[derive(Debug)]
struct Uplink {
    nodes: Nodes,
    client: Client,
    /// The learned addresses.
    roster: Roster,
    /// The directory that keeps them.
    folder: PathBuf,
    outbox: Outbox,
    meters: Vec<Arc<Mutex<Meter>>>,
    /// Replaced devices, whose queues are delivered once.
    retired: Vec<Mutex<Meter>>,
    board: Arc<ProblemBoard>,
    clock: Arc<ParkClock>,
    /// When the registry was last fetched.
    refreshed: Option<(Timestamp, Instant)>,
    notices: Notices,
}

/// Why readings have not been recorded yet.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UplinkError {
    /// The park does not answer or refuses the request.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The event has no outcome.
    #[error(transparent)]
    Send(#[from] SendError),
    /// The outbox cannot be used.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// The meter's state cannot be saved.
    #[error(transparent)]
    Meter(#[from] MeterError),
    /// The meter is not registered, or is registered with another key.
    #[error(
        "meter {0} is not registered with this key; ask the registrar to run: wattle metering \
         adopt, or for a meter that is not listed: wattle metering install --point POINT --kind \
         KIND --rated POWER --meter-key KEY"
    )]
    Unregistered(MeterId),
    /// A reading is held because the ledger would reject it.
    #[error(
        "reading {} does not continue the recorded readings, so it is {HELD_NOTICE}; after a reset, \
         add the device again (wattle meter add) and adopt it (wattle metering adopt). Otherwise \
         confirm the display (wattle metering read), or correct the earlier reading or the rating",
        .0.register
    )]
    Held(Reading),
    /// The park recorded the event, but rejected a reading in it.
    #[error(
        "reading {} at the end of interval {} was rejected, {} ({}): {}",
        .0.register, .0.interval, .1.name, .1.code, .1.sentence
    )]
    Refused(Reading, ItemOutcome),
}

impl UplinkError {
    /// Whether the park is unavailable, so that all other meters would fail too.
    fn is_outage(&self) -> bool {
        match self {
            UplinkError::Client(error) => error.is_outage(),
            UplinkError::Send(error) => error.is_outage(),
            _ => false,
        }
    }
}

/// The inputs of the thread that submits readings to the park.
pub(crate) struct Submitter {
    pub(crate) nodes: Vec<String>,
    pub(crate) ca: Option<Trust>,
    pub(crate) folder: PathBuf,
    pub(crate) outbox: Outbox,
    pub(crate) meters: Vec<Arc<Mutex<Meter>>>,
    pub(crate) retired: Vec<Meter>,
    pub(crate) clock: Arc<ParkClock>,
    pub(crate) board: Arc<ProblemBoard>,
}

impl Submitter {
    /// Runs until all readers have dropped the wake-up channel.
    pub(crate) fn work(self, bell: &Receiver<()>) -> anyhow::Result<()> {
        let Some(park) = self.load_genesis(bell)? else {
            return Ok(());
        };
        let roster = Roster::read(&self.folder);
        let nodes = Nodes {
            urls: roster.replace_in(&self.nodes, &Roster::default()),
            trust: self
                .ca
                .unwrap_or_else(|| Trust::of_park(&park).stored_in(&self.folder)),
            park: park.park(),
        };
        let mut uplink = Uplink {
            client: nodes.client(&nodes.urls)?,
            nodes,
            roster,
            folder: self.folder,
            outbox: self.outbox,
            meters: self.meters,
            retired: self.retired.into_iter().map(Mutex::new).collect(),
            board: self.board,
            clock: self.clock.clone(),
            refreshed: None,
            notices: Notices::default(),
        };
        loop {
            uplink.round();
            let is_verified = self.clock.moment().agreement == Agreement::Agrees;
            let retry = self.clock.real_duration(if is_verified {
                RETRY_MS
            } else {
                CLOCK_RETRY_MS
            });
            let retry = retry.max(Duration::from_secs(1));
            match bell.recv_timeout(retry) {
                Err(RecvTimeoutError::Disconnected) => return Ok(()),
                // Coalesce simultaneous wake-ups from several readers.
                _ => while bell.try_recv().is_ok() {},
            }
        }
    }

    /// The stored genesis. On first contact, the responding node's genesis is trusted and stored.
    fn load_genesis(&self, bell: &Receiver<()>) -> anyhow::Result<Option<Genesis>> {
        let file = self.folder.join("genesis");
        let client = Client::new(&self.nodes)?.with_trust(self.ca.clone().unwrap_or_default());
        loop {
            if file.exists() {
                let genesis = Genesis::parse(&fs::read(&file)?);
                let name = file.display();
                return Ok(Some(genesis.with_context(|| {
                    format!("{name} is not a valid genesis file; copy it from a node")
                })?));
            }
            match client.discover() {
                Ok(genesis) => durable::create(&file, genesis.signed())?,
                Err(error) => {
                    let now = self.clock.now();
                    self.board.set(Subject::Park, now, Some(error));
                    if bell.recv_timeout(FIRST_CONTACT) == Err(RecvTimeoutError::Disconnected) {
                        return Ok(None);
                    }
                }
            }
        }
    }
}

impl Uplink {
    /// Learns where the nodes are, and keeps that in the directory.
    fn learn_addresses(&mut self) -> Result<(), ClientError> {
        if let Some(new) = self.roster.updated(&self.client) {
            if let Err(error) = new.write(&self.folder) {
                tracing::warn!(%error, "cannot save the nodes' addresses");
            }
            self.nodes.urls = new.replace_in(&self.nodes.urls, &self.roster);
            self.client = self.nodes.client(&self.nodes.urls)?;
            self.roster = new;
        }
        Ok(())
    }

    /// Sends what can be sent now.
    fn round(&mut self) {
        let result = self.serve_all();
        let now = self.clock.now();
        let is_outage = result.is_err();
        self.board.set(Subject::Park, now, result.err());
        if !is_outage {
            self.notices
                .publish(&self.nodes, &self.meters, &self.board, now);
        }
    }

    fn serve_all(&mut self) -> Result<(), UplinkError> {
        let status = self.check_clock()?;
        let now = self.clock.moment();
        for meter in &self.meters {
            lock(meter).check_clock(&now);
        }
        if now.agreement != Agreement::Agrees {
            return Ok(());
        }
        let is_troubled = self
            .board
            .all()
            .iter()
            .any(|one| matches!(one.subject, Subject::Refused(_)));
        let is_stale = self.refreshed.is_none_or(|(at, real)| {
            now.at.0.abs_diff(at.0) >= REGISTRY_MS
                || real.elapsed() >= REGISTRY_AGE_MAX
                || is_troubled && real.elapsed() >= REGISTRY_RETRY
        });
        if is_stale {
            self.learn_addresses()?;
        }
        for damaged in self.outbox.check(self.nodes.park, None)? {
            tracing::warn!(
                key = %damaged.key,
                sequence = damaged.sequence,
                "set a damaged queued event aside; check the disk"
            );
        }
        let waiting = self.outbox.waiting()?;
        let mut waiting: BTreeSet<PublicKey> = waiting.iter().map(|e| e.body().author).collect();
        // New readings are validated against the ledger, so discarded ones must return first.
        waiting.extend(self.outbox.keys_to_recover(&self.client)?);
        self.deliver_retired(&waiting, status.park_time_ms)?;
        for meter in &self.meters {
            let refreshed = if is_stale {
                self.refresh(meter, &status)
            } else {
                Ok(())
            };
            let result = refreshed.and_then(|()| self.serve(meter, &waiting, status.park_time_ms));
            let meter = lock(meter);
            match result {
                Err(error) if error.is_outage() => return Err(error),
                Ok(()) if meter.rejected_at().is_some() => {}
                result => self
                    .board
                    .set(Subject::Refused(meter.id()), now.at, result.err()),
            }
            let advice = meter.kept.opening_command(meter.id()).map(|command| {
                format!("the registered value is not the one at the meter's start; run: {command}")
            });
            self.board.set(Subject::Opening(meter.id()), now.at, advice);
        }
        if is_stale {
            self.refreshed = Some((now.at, Instant::now()));
        }
        Ok(())
    }

    /// What the park does not take now is covered by the replaced device's last register.
    fn deliver_retired(
        &mut self,
        waiting: &BTreeSet<PublicKey>,
        now: Timestamp,
    ) -> Result<(), UplinkError> {
        while let Some(meter) = self.retired.last() {
            match self.serve(meter, waiting, now) {
                Err(error) if error.is_outage() => return Err(error),
                Err(error) => tracing::info!(%error, "a replaced device's readings were not taken"),
                Ok(()) => {}
            }
            self.retired.pop();
        }
        Ok(())
    }

    /// Compares the clock with the park's. One node with a wrong clock does not stop the gateway.
    fn check_clock(&self) -> Result<Status, ClientError> {
        let asked = self.clock.moment();
        let mut status = self.client.status()?;
        let mut agreement = self.clock.compare(&asked, &status);
        for url in self
            .nodes
            .urls
            .chunks(1)
            .filter(|_| self.nodes.urls.len() > 1)
        {
            if agreement != Agreement::Agrees
                && let Ok(other) = self.nodes.client(url)?.status()
                && self.clock.compare(&asked, &other) == Agreement::Agrees
            {
                (status, agreement) = (other, Agreement::Agrees);
            }
        }
        self.clock.record(asked.epoch, agreement);
        let problem = match agreement {
            Agreement::Agrees => None,
            Agreement::Unknown => Some(
                "the ledger's time does not confirm this clock, so readings are held; run wattle \
                 doctor"
                    .to_owned(),
            ),
            Agreement::Differs(seconds) => Some(format!(
                "the clock is about {} min {} the park's, so no readings are taken; synchronize \
                 both (timedatectl set-ntp true)",
                (seconds.abs() + 30) / 60,
                if seconds > 0 { "ahead of" } else { "behind" },
            )),
        };
        self.board.set(Subject::GatewayClock, asked.at, problem);
        Ok(status)
    }

    /// A client that signs with a meter's key.
    fn client_of(&self, meter: &Mutex<Meter>) -> Result<Client, ClientError> {
        let credentials = Credentials {
            park: self.nodes.park,
            key: lock(meter).key().clone(),
        };
        Ok(self
            .nodes
            .client(&self.nodes.urls)?
            .with_credentials(credentials))
    }

    /// Reads a meter's registration, which only its own key may.
    fn refresh(&self, meter: &Mutex<Meter>, status: &Status) -> Result<(), UplinkError> {
        let id = lock(meter).id();
        let registry = match self.client_of(meter)?.registry() {
            Err(ClientError::Problem(problem)) if problem.status == 403 => {
                return Err(UplinkError::Unregistered(id));
            }
            answer => answer?,
        };
        let own = registry.meters.iter().find(|one| one.id == id);
        let main = registry.boundary.iter().find(|one| one.id == id);
        let found = own
            .map(|one| (one.from, one.rated_w))
            .or(main.map(|one| (one.from, one.rated_w)));
        let (from, rated_w) = found.ok_or(UplinkError::Unregistered(id))?;
        let point =
            own.and_then(|own| registry.points.iter().find(|one| one.point.id == own.point));
        let at = DeliveryInterval::containing(status.park_time_ms).max(from);
        let mut installed = registry.billing.iter().flat_map(|billing| &billing.meters);
        let registration = Registration {
            has_windows: installed.any(|one| one.meter == id && !one.setup(at).windows.is_empty()),
            from,
            rated_w,
            ratio: self.view(meter, at.minus(2), at)?.ratio(at),
            is_load: own.is_some_and(|one| one.kind == MeterKind::Load),
            is_load_metered: point.is_some_and(|one| one.point.metering == Metering::LoadMeter),
            billing_from: registry.billing.as_ref().map(|billing| billing.from),
            utc_offset_minutes: status.utc_offset_minutes,
        };
        lock(meter).register(registration);
        Ok(())
    }

    /// Submits a meter's readings that pass validation, and then its billing reads.
    fn serve(
        &self,
        meter: &Mutex<Meter>,
        waiting: &BTreeSet<PublicKey>,
        now: Timestamp,
    ) -> Result<(), UplinkError> {
        let (key, known) = {
            let meter = lock(meter);
            (
                meter.key().clone(),
                meter
                    .kept
                    .registration
                    .ok_or(UplinkError::Unregistered(meter.id()))?,
            )
        };
        let sender =
            Sender::new(&self.client, &self.outbox, self.nodes.park).with_patience(OUTCOME_TIMEOUT);
        if waiting.contains(&key.public()) {
            sender.send_waiting(&key)?;
        }
        // Readings that arrive from here on wait for the next round.
        let mut queued: Vec<_> = lock(meter)
            .due()
            .iter()
            .map(|due| due.reading.interval)
            .collect();
        queued.retain(|interval| *interval <= ended(now));
        if lock(meter).has_open_start(known.from) {
            let view = self.view(meter, known.from.minus(1), known.from)?;
            lock(meter).check_opening(&view);
        }
        let mut problem = None;
        for chunk in
            queued.chunk_by(|one, next| one.0 / ITEMS_MAX as u64 == next.0 / ITEMS_MAX as u64)
        {
            let first = chunk[0];
            let last = chunk[chunk.len() - 1];
            let view = self.view(meter, first.minus(NEIGHBORS), last.plus(NEIGHBORS))?;
            let batch = lock(meter).signable(&view, first..=last, &self.clock.moment());
            lock(meter).save()?;
            problem = problem.or(batch.held.map(UplinkError::Held));
            if batch.readings.is_empty() {
                continue;
            }
            let sent = sender.submit(&key, Action::SubmitReadings(batch.readings.clone()), now)?;
            // A list that is rejected as a whole has a single outcome.
            let mut outcomes = batch
                .readings
                .iter()
                .copied()
                .zip(sent.outcome.items.iter().cycle());
            let codes = outcomes
                .clone()
                .map(|(reading, outcome)| (reading, outcome.code));
            lock(meter).record_outcome(codes, &view, now);
            if let Some((reading, outcome)) = outcomes.find(|(_, outcome)| !outcome.is_accepted()) {
                problem = Some(UplinkError::Refused(reading, outcome.clone()));
            }
        }
        let reads = lock(meter).open_reads();
        for interval in reads {
            let view = self.view(meter, interval, interval)?;
            let read = lock(meter).check_read(interval, &view);
            if let Some(read) = read {
                let sent = sender.submit(&key, Action::SubmitBillingReads(vec![read]), now)?;
                let reading = Reading {
                    interval,
                    register: read.register,
                };
                let rejected = sent
                    .outcome
                    .items
                    .into_iter()
                    .find(|item| !item.is_accepted());
                problem =
                    problem.or(rejected.map(|outcome| UplinkError::Refused(reading, outcome)));
            }
            lock(meter).close_read(interval);
        }
        lock(meter).save()?;
        problem.map_or(Ok(()), Err)
    }

    /// Fetches a range of the meter's registers, and the segment of its latest one.
    fn view(
        &self,
        meter: &Mutex<Meter>,
        first: DeliveryInterval,
        last: DeliveryInterval,
    ) -> Result<View, UplinkError> {
        let id = lock(meter).id();
        let client = self.client_of(meter)?;
        let fetch = |first, last| {
            client
                .registers(id, first, last)
                .map_err(|error| match error {
                    ClientError::Problem(problem) if matches!(problem.status, 403 | 404) => {
                        UplinkError::Unregistered(id)
                    }
                    error => error.into(),
                })
        };
        let mut view = View::default();
        view.add(fetch(first, last)?);
        let latest = view.latest();
        if !(first..=last).contains(&latest) {
            view.add(fetch(latest.minus(1), latest)?);
        }
        Ok(view)
    }
}
