//! A connection to the park, which signs, stores and sends actions. The park is pinned in the data
//! directory, so that no event is ever signed for another one.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::shared::client::hand_readings::HandReadings;
use crate::shared::files::settings::OUTBOX_FOLDER;
use crate::shared::terminal::question;
use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::KeyStatus;
use wattle_client::api::{EventOutcome, Registry, Status};
use wattle_client::outbox::{Damaged, OutboxError};
use wattle_client::sender::{Progress, SendError, Sent};
use wattle_client::{Client, ClientError, Credentials, Outbox, Sender, keyfile};
use wattle_formats::codec;
use wattle_formats::event::{Action, SignedEvent, rotation_message};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::limits::EVENT_BYTES_MAX;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_reports::labels::role_name;
use wattle_state::joint::BEFORE_DAY_MS;
use wattle_words::date::Date;
use wattle_words::language::translated;

use crate::shared::arguments::participant;
use crate::shared::arguments::time_argument::{Moment, Month, ParkClock};
use crate::shared::client::trust::{self, GENESIS_FILE, read_genesis};
use crate::shared::client::{addresses, receipts};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::stage::outcome_stage;

/// Whose data.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct WhoArgs {
    /// Participant's name or ID [default: the owner of your key]
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: Option<String>,
}

/// From when to when.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct PeriodArgs {
    /// First delivery interval [default: one day before the next interval to close]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last delivery interval [default: the next interval to close]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,
}

/// Whose data, from when to when.
#[derive(Debug, ClapArgs)]
pub(crate) struct RangeArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,
    #[command(flatten)]
    pub(crate) period: PeriodArgs,
}

/// The largest action that fits in an event, after its version, author, sequence number, time and
/// signature.
const ACTION_BYTES_MAX: usize = EVENT_BYTES_MAX - (1 + 32 + 8 + 8 + 64);

/// The key of a tenant.
pub(crate) const TENANT_KEY: &str = "key.pem";

/// The key of the registrar.
pub(crate) const REGISTRAR_KEY: &str = "registrar.pem";

/// The key of the treasurer.
pub(crate) const TREASURER_KEY: &str = "treasurer.pem";

/// The key of the regulator.
pub(crate) const REGULATOR_KEY: &str = "regulator.pem";

/// A node's own key, which lets commands run unattended on its host.
pub(crate) const NODE_KEY: &str = "keys/receipt.pem";

/// Keys that can read the whole ledger. An office has no regulator key if the regulator made it.
/// A regulator who ran `wattle key new` has it under a tenant's file name.
pub(crate) const EXPORT_KEYS: [&str; 5] = [
    REGULATOR_KEY,
    REGISTRAR_KEY,
    TREASURER_KEY,
    TENANT_KEY,
    REGULATOR_KEY,
];

/// The keys for reading, in the order in which they are tried.
pub(crate) const READER_KEYS: [&str; 6] = [
    TREASURER_KEY,
    REGISTRAR_KEY,
    REGULATOR_KEY,
    TENANT_KEY,
    NODE_KEY,
    TENANT_KEY,
];

/// A reachable park that matches the genesis pinned in the data directory.
#[derive(Debug)]
pub(crate) struct Park<'a> {
    pub(crate) settings: &'a Settings,
    /// An unauthenticated client that tries each node once.
    pub(crate) client: Client,
    /// The pinned genesis.
    pub(crate) genesis: Genesis,
    /// The status of the node that responded.
    pub(crate) status: Status,
    known: Mutex<Known>,
}

/// The answers that a command would otherwise request again for each of its checks.
#[derive(Debug, Default)]
pub(crate) struct Known {
    pub(crate) hand_readings: HandReadings,
    /// A key's role never changes.
    roles: BTreeMap<PublicKey, Role>,
    /// The client of the last [`Park::read_as`], which knows the park's time.
    reader: Option<Client>,
}

impl<'a> Park<'a> {
    /// Connects to the park and checks it against the pinned genesis, or pins it on first contact.
    pub(crate) fn open(settings: &'a Settings) -> Result<Park<'a>, Failure> {
        let client = settings.client()?;
        let path = settings.data_dir()?.join(GENESIS_FILE);
        let status = client.status()?;
        let genesis = if path.exists() {
            read_genesis(&path)?
        } else {
            trust::pin(&path, client.genesis()?)?
        };
        if status.park != genesis.park() {
            return Err(Failure::new(
                Exit::Failure,
                tr!(
                    "the node belongs to park {0} ({1}), but {2} is for park {3} ({4})",
                    status.name,
                    status.park,
                    path.display(),
                    genesis.body().name,
                    genesis.park()
                ),
                tr!("check --url, or use that park's --data-dir"),
            ));
        }
        addresses::learn(&client, settings);
        Ok(Park {
            settings,
            client,
            genesis,
            status,
            known: Mutex::default(),
        })
    }

    pub(crate) fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The park as the office's checks need it.
    pub(crate) fn office<'b>(&'b self, registry: &'b Registry) -> wattle_office::Park<'b> {
        wattle_office::Park {
            genesis: &self.genesis,
            registry,
            now: DeliveryInterval::containing(self.status.park_time_ms),
        }
    }

    /// A client that signs with the key for reading.
    pub(crate) fn reader(&self) -> Result<Client, Failure> {
        Ok(self.private_client(self.reader_key()?))
    }

    /// The current day in park time.
    pub(crate) fn today(&self) -> Date {
        Date::of(self.status.park_time_ms, self.offset())
    }

    /// The park's UTC offset in minutes.
    pub(crate) fn offset(&self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    /// The park's UTC offset and current time.
    pub(crate) fn clock(&self) -> ParkClock {
        ParkClock {
            offset_minutes: self.offset(),
            now: Some(self.status.park_time_ms),
        }
    }

    /// Formats an interval as its start in park time.
    pub(crate) fn interval_text(&self, interval: DeliveryInterval) -> String {
        wattle_words::moment::plain_text(interval, self.offset())
    }

    /// The named interval, or the next one whose gate will still be open when an event arrives.
    pub(crate) fn next_open(&self, named: Option<Moment>) -> Result<DeliveryInterval, Failure> {
        if let Some(moment) = named {
            return moment.interval(self.clock());
        }
        Ok(self.status.next_open())
    }

    /// The first interval of the first local day whose day-ahead auction will still be open when an
    /// event arrives.
    pub(crate) fn next_joint_day(&self) -> DeliveryInterval {
        let minute = 60_000 * self.status.speed();
        let arrival = self.status.park_time_ms.plus_millis(minute);
        let soon = DeliveryInterval::containing(arrival.plus_millis(BEFORE_DAY_MS)).next();
        let quarter = LocalQuarter::of(soon, self.offset()).quarter_of_day;
        let per_day = DeliveryInterval::PER_DAY;
        soon.plus((per_day - u64::from(quarter)) % per_day)
    }

    /// First and last interval of a period; by default the day up to the next gate.
    pub(crate) fn period(
        &self,
        args: &PeriodArgs,
    ) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
        if let Some(month) = args.month {
            return month.intervals(self.offset());
        }
        let clock = self.clock();
        let next = self.status.next_gate;
        let day = next.minus(DeliveryInterval::PER_DAY);
        let from = args.from.map_or(Ok(day), |from| from.first(clock))?;
        let to = args.to.map_or(Ok(next.max(from)), |to| to.last(clock))?;
        if to < from {
            return Err(Failure::usage(
                tr!("the period ends before it begins"),
                tr!("set --to no earlier than --from"),
            ));
        }
        // A period of several years is cut to the park's life and a year on either side.
        let year = 366 * DeliveryInterval::PER_DAY;
        let earliest = self.genesis.body().first_interval.minus(year);
        let from = from.max(earliest.min(to.minus(year)));
        Ok((from, to.min(next.max(from).plus(year))))
    }

    /// Reads the key given with `--key`, or else the file with this name in the data directory.
    pub(crate) fn key(&self, default_name: &str) -> Result<SigningKey, Failure> {
        secret::read_key(self.settings, &self.settings.key_path(default_name)?)
    }

    /// The key for reading: `--key`, an administrative key in the data directory, the tenant's or
    /// the node's. A script may be able to unlock only a later one.
    pub(crate) fn reader_key(&self) -> Result<SigningKey, Failure> {
        self.first_key(&READER_KEYS).or_else(|failure| {
            let mut others = READER_KEYS
                .iter()
                .filter(|_| !question::is_possible(self.settings));
            others.find_map(|name| self.key(name).ok()).ok_or(failure)
        })
    }

    /// `--key`, or the first of these keys that exists. The last one is reported as missing.
    pub(crate) fn first_key(&self, names: &[&str]) -> Result<SigningKey, Failure> {
        let present = names.iter().find(|name| self.has_key(name));
        self.key(present.or(names.last()).unwrap_or(&TENANT_KEY))
    }

    /// The key of this name in the data directory, whatever `--key` names.
    pub(crate) fn own_key(&self, name: &str) -> Result<SigningKey, Failure> {
        crate::shared::files::secret::read_key(self.settings, &self.settings.data_dir()?.join(name))
    }

    /// The key that signs a meter's readings: its own or, if that is missing or revoked, the
    /// registrar's.
    pub(crate) fn reading_key(&self, meter: MeterId) -> Result<SigningKey, Failure> {
        let own = meter_key(meter);
        let key = self.first_key(&[&own, REGISTRAR_KEY, &own])?;
        let status = self.key_status(&key.public());
        if status.is_ok_and(|it| it.revoked.is_some()) {
            self.first_key(&[REGISTRAR_KEY, &own])
        } else {
            Ok(key)
        }
    }

    /// A client that signs its requests, in order to read private data. It shares the connection.
    pub(crate) fn private_client(&self, key: SigningKey) -> Client {
        self.client.clone().with_credentials(self.credentials(key))
    }

    /// What signs requests to this park with `key`.
    pub(crate) fn credentials(&self, key: SigningKey) -> Credentials {
        let park = self.genesis.park();
        Credentials { park, key }
    }

    /// The action with which `old` hands its role to `new`.
    pub(crate) fn rotation(&self, old: &SigningKey, new: &SigningKey) -> Action {
        let message = rotation_message(&self.genesis.park(), &old.public(), &new.public());
        Action::RotateKey {
            new: new.public(),
            proof: new.sign(&message),
        }
    }

    /// Reads with one of many keys. A new client would first ask for the park's time.
    pub(crate) fn read_as<T>(&self, key: SigningKey, read: impl FnOnce(&Client) -> T) -> T {
        let last = self.known().reader.take();
        let client = last.unwrap_or_else(|| self.client.clone());
        let client = client.with_credentials(self.credentials(key));

        let answer = read(&client);
        self.known().reader = Some(client);
        answer
    }

    /// A client for private data, and the participant whose data is requested.
    pub(crate) fn private_of(&self, who: &WhoArgs) -> Result<(Client, ParticipantId), Failure> {
        self.private_with(self.key_for(who)?, who)
    }

    /// The tenant's key. Without one, an administrative key reads a named participant.
    pub(crate) fn key_for(&self, who: &WhoArgs) -> Result<SigningKey, Failure> {
        let has_own = self.settings.key_path(TENANT_KEY)?.exists();
        if who.participant.is_some() && !has_own {
            return self.reader_key();
        }

        let key = self.key(TENANT_KEY);
        if !has_own && self.settings.key_path(REGISTRAR_KEY)?.exists() {
            let next = tr!("specify a participant with --participant");
            return key.map_err(|failure| failure.with_next(next));
        }
        key
    }

    /// The same with a key that was read already.
    pub(crate) fn private_with(
        &self,
        key: SigningKey,
        who: &WhoArgs,
    ) -> Result<(Client, ParticipantId), Failure> {
        let public = key.public();
        let client = self.private_client(key);
        let participant = match &who.participant {
            Some(name) => participant::find(&client.registry()?, name)?,
            None => self.holder(&public)?,
        };
        Ok((client, participant))
    }

    /// The participant for whom a key signs.
    pub(crate) fn holder(&self, key: &PublicKey) -> Result<ParticipantId, Failure> {
        match self.role_of(key)? {
            Role::Tenant(participant) | Role::Delegate(participant) => Ok(participant),
            role => Err(Failure::usage(
                tr!("this key's role ({}) has no account", role_name(role)),
                tr!("specify a participant with --participant"),
            )),
        }
    }

    /// Reads the key in a file, unless that needs a passphrase prompt.
    pub(crate) fn key_unasked(&self, path: &Path) -> Result<Option<SigningKey>, Failure> {
        let is_open = path.is_file()
            && (self.settings.passphrase_file.is_some() || !keyfile::is_encrypted(path)?);
        is_open
            .then(|| secret::read_key(self.settings, path))
            .transpose()
    }

    /// Whether a key enters readings on a meter's behalf, as the office and its readers do.
    pub(crate) fn enters_readings(&self, key: &PublicKey) -> bool {
        matches!(self.role_of(key), Ok(Role::Registrar | Role::Clerk))
    }

    /// A key's registered role.
    pub(crate) fn role_of(&self, key: &PublicKey) -> Result<Role, Failure> {
        if let Some(role) = self.known().roles.get(key) {
            return Ok(*role);
        }
        self.key_status(key)
            .map(|status| status.role)
            .map_err(|error| unknown_key(key, error, self.settings))
    }

    fn key_status(&self, key: &PublicKey) -> Result<KeyStatus, ClientError> {
        let status = self.client.key(key)?;
        self.known().roles.insert(*key, status.role);
        Ok(status)
    }

    /// Signs an action, stores it, sends it, and waits for its outcome. Commands go through the
    /// review, and only a restore signs earlier events again, with their dates.
    pub(crate) fn submit_dated(
        &self,
        key: &SigningKey,
        action: Action,
        now: wattle_market::interval::Timestamp,
    ) -> Result<RecordedEvent, Failure> {
        let bytes = codec::encode(&action).len();
        if bytes > ACTION_BYTES_MAX {
            return Err(Failure::usage(
                tr!(
                    "the request is {0} bytes, but the limit is {1}",
                    bytes,
                    ACTION_BYTES_MAX
                ),
                tr!("shorten the text, or split the request"),
            ));
        }
        let sent = self.with_sender(|sender| match sender.submit(key, action.clone(), now) {
            Err(SendError::Outbox(OutboxError::Client(ClientError::Problem(problem))))
                if problem.status == 404 =>
            {
                Err(unknown_key(
                    &key.public(),
                    ClientError::Problem(problem),
                    self.settings,
                ))
            }
            Err(error) if error.refusal().is_none() && !self.holds(key, &action) => {
                Err(unsaved(error))
            }
            sent => self.map_send_error(sent),
        })?;
        let Sent { event, outcome, .. } = sent;
        Ok(RecordedEvent { event, outcome })
    }

    /// Whether the outbox has this action. An error's type cannot tell, because a write can fail
    /// before the event is stored, or after it is recorded.
    fn holds(&self, key: &SigningKey, action: &Action) -> bool {
        let queued = |outbox: Outbox| outbox.queued(&key.public()).ok();
        let events = self.outbox().ok().and_then(queued).unwrap_or_default();
        events.iter().any(|event| event.body().action == *action)
    }

    /// Sends this key's pending events, because the ledger accepts a key's events only in sequence.
    pub(crate) fn send_waiting(&self, key: &SigningKey) -> Result<(), Failure> {
        self.with_sender(|sender| self.map_send_error(sender.send_waiting(key)))
    }

    /// Lets a key's queued events follow its recorded ones, after one between them was lost.
    pub(crate) fn fill_gap(&self, key: &SigningKey) -> Result<(), Failure> {
        self.with_sender(|sender| self.map_send_error(sender.fill_gap(key)))
    }

    /// Lists a key's events that a restore discarded, without sending them.
    pub(crate) fn list_discarded(&self, key: &SigningKey) -> Result<(), Failure> {
        self.with_sender(|sender| self.map_send_error(sender.list_discarded(key)))
    }

    /// Sends an event from the outbox until it has an outcome or the timeout expires.
    pub(crate) fn send(&self, event: &SignedEvent) -> Result<EventOutcome, Failure> {
        self.with_sender(|sender| self.map_send_error(sender.send(event)))
            .map(|sent| sent.outcome)
    }

    fn with_sender<T>(
        &self,
        send: impl FnOnce(&Sender<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.known().hand_readings.clear();
        let outbox = self.outbox()?;
        let again = self.resend_hint()?;
        let tell = |progress: &Progress<'_>| print_progress(progress, &again);
        let sender = Sender::new(&self.client, &outbox, self.genesis.park())
            .with_patience(self.settings.timeout)
            .with_receipts(receipts::receipts(self.settings)?)
            .resuming_repeats()
            .on_progress(&tell);
        send(&sender)
    }

    /// The hint that tells the user how to resend a pending event.
    fn resend_hint(&self) -> Result<String, Failure> {
        let folder = self.settings.data_dir()?;
        Ok(tr!(
            "wattle --data-dir {} outbox resend (the submission is saved, and is never applied \
             twice)",
            wattle_words::shown::path(folder)
        ))
    }

    fn map_send_error<T>(&self, sent: Result<T, SendError>) -> Result<T, Failure> {
        let again = self.resend_hint()?;
        sent.map_err(|error| match error {
            SendError::Outbox(OutboxError::Client(ClientError::Refused(refusal))) => {
                let is_overtaken = refusal.is_overtaken();
                let failure = Failure::from(ClientError::Refused(refusal));
                if is_overtaken {
                    failure.with_next(tr!(
                        "run any command that signs with this key, which first sends this \
                         submission again"
                    ))
                } else {
                    failure
                }
            }
            SendError::Outbox(error) => Failure::from(error).with_next(again),
            SendError::Pending { .. } => Failure::of(Exit::NoQuorum, &error, &again),
            SendError::Lost { .. } => Failure::of(
                Exit::Failure,
                &error,
                tr!(
                    "have the operator restore the park from its newest copy, and then run: {}",
                    again
                ),
            ),
            error => Failure::of(Exit::Failure, &error, &again),
        })
    }

    /// The data directory's outbox.
    pub(crate) fn outbox(&self) -> Result<Outbox, Failure> {
        open_outbox(self.settings)
    }
}

/// The failure of a submission that never reached the outbox.
fn unsaved(error: SendError) -> Failure {
    let failure = match error {
        SendError::Outbox(error) => Failure::from(error),
        SendError::Pending { .. } => Failure::of(Exit::NoQuorum, &error, ""),
        error => Failure::of(Exit::Failure, &error, ""),
    };
    failure.with_next(tr!(
        "correct this, and repeat the command (the submission was neither saved nor sent)"
    ))
}

/// The number of intervals per request, which stays within a node's limit.
const INTERVALS_AT_ONCE: u64 = 32 * DeliveryInterval::PER_DAY;

/// Requests a long period in parts, and joins the responses.
pub(crate) fn parts<T, E>(
    (from, to): (DeliveryInterval, DeliveryInterval),
    ask: impl Fn(DeliveryInterval, DeliveryInterval) -> Result<T, E>,
    join: impl Fn(&mut T, T),
) -> Result<T, E> {
    let end = |from: DeliveryInterval| from.plus(INTERVALS_AT_ONCE - 1).min(to);
    let mut all = ask(from, end(from))?;
    let mut next = end(from).next();
    while next <= to {
        join(&mut all, ask(next, end(next))?);
        next = end(next).next();
    }
    Ok(all)
}

/// Opens the data directory's outbox, creating it if necessary, and sets damaged events aside.
pub(crate) fn open_outbox(settings: &Settings) -> Result<Outbox, Failure> {
    let data_dir = settings.data_dir()?;
    folder::create(data_dir)?;
    let outbox = Outbox::open(&data_dir.join(OUTBOX_FOLDER))?;
    if let Ok(genesis) = read_genesis(&data_dir.join(GENESIS_FILE)) {
        outbox.check(genesis.park(), None)?.iter().for_each(warn_of);
    }
    Ok(outbox)
}

/// Says which event is damaged, and what its signer has to check.
pub(crate) fn damage_text(damaged: &Damaged) -> String {
    let key = &damaged.key.to_string()[..8];
    if damaged.is_discarded {
        tr!(
            "a restore discarded submission {0} of key {1}, whose saved copy is damaged; find it in \
             your own papers, and enter it again",
            damaged.sequence,
            key
        )
    } else {
        tr!(
            "the saved submission {0} of key {1} is damaged, and is not sent; check whether the \
             park has it before you enter it again",
            damaged.sequence,
            key
        )
    }
}

fn warn_of(damaged: &Damaged) {
    inform!("{}", tr!("warning: {}", damage_text(damaged)));
}

/// A recorded event and its outcome.
#[derive(Debug)]
pub(crate) struct RecordedEvent {
    /// The event.
    pub(crate) event: SignedEvent,
    /// Whether each item was accepted or rejected.
    pub(crate) outcome: EventOutcome,
}

impl RecordedEvent {
    /// Prints the outcome, and then fails if the event or any item was rejected.
    pub(crate) fn print(&self, output: &mut Output<'_>) -> Result<(), Failure> {
        let outcome = &self.outcome;
        output.print(outcome, |writer| writeln!(writer, "{}", self.staged_text()))?;
        self.check()
    }

    /// Like [`RecordedEvent::print`], but the text says what an accepted event changed.
    pub(crate) fn print_with_message(
        &self,
        done: &str,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        if self.check().is_err() {
            return self.print(output);
        }
        output.print(&self.outcome, |writer| writeln!(writer, "{done}"))
    }

    /// The outcome in one line, including whether its entry is sealed.
    pub(crate) fn staged_text(&self) -> String {
        let outcome = &self.outcome;
        format!("{} ({})", outcome_text(outcome), outcome_stage(outcome))
    }

    /// Fails if the event or any of its items was rejected.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        match self.outcome.first_refusal() {
            Some((_, item)) => Err(Failure::refusal(item.code, &item.name, &item.sentence)),
            None => Ok(()),
        }
    }
}

fn outcome_text(outcome: &EventOutcome) -> String {
    let all = outcome.items.len();
    let accepted = outcome
        .items
        .iter()
        .filter(|item| item.is_accepted())
        .count();
    let leaf = outcome.leaf;
    match (accepted, all) {
        (1, 1) => tr!("accepted, entry {} of the ledger", leaf),
        (0, 1) => tr!("rejected, entry {} of the ledger", leaf),
        _ => tr!(
            "entry {0} of the ledger: {1} of {2} items accepted",
            leaf,
            accepted,
            all
        ),
    }
}

/// Prints a submission's progress to standard error.
fn print_progress(progress: &Progress<'_>, again: &str) {
    match progress {
        Progress::Earlier(event) => {
            let name = translated(event.body().action.name());
            let sequence = event.body().sequence;
            let text = tr!(
                "resending an earlier unconfirmed submission (number {0}, {1})",
                sequence,
                name
            );
            inform!("{text}");
        }
        Progress::EarlierRecorded(outcome) => {
            inform!("  {} ({})", outcome_text(outcome), outcome_stage(outcome));
            if let Some((_, item)) = outcome.first_refusal() {
                inform!("  {}", translated(&item.sentence));
            }
        }
        Progress::Repeated(_) => {
            let text = tr!(
                "The same submission was saved by an earlier attempt, and is sent only once. For a \
                 second one, repeat the command after this one is confirmed."
            );
            inform!("{text}");
        }
        Progress::EarlierRefused(refusal) => inform!("  {refusal}"),
        Progress::Discarded(count) => {
            inform!(
                "{}",
                tr!(
                    "the park was restored from a backup; submissions to resend: {}",
                    count
                )
            );
        }
        Progress::Behind(_) => {
            inform!(
                "{}",
                tr!("this submission is signed and queued behind the earlier one")
            );
        }
        Progress::Slow(_) => {
            let text = tr!(
                "waiting for confirmation; if you interrupt, resume with: {}",
                again
            );
            inform!("{text}");
        }
        Progress::SignedAgain(_) => {
            let text = tr!(
                "Signing again because another computer also uses this key. For a key of its \
                 own, each computer needs an invitation from the park office: wattle login LINK"
            );
            inform!("{text}");
        }
        Progress::Damaged(damaged) => warn_of(damaged),
        Progress::Lost(event) => {
            let text = tr!(
                "the park has lost a submission that it had confirmed (number {0}, {1}), so it is \
                 sent again; tell the operator to check the node's disk",
                event.body().sequence,
                translated(event.body().action.name())
            );
            inform!("{}", tr!("warning: {}", text));
        }
        Progress::NoReceipt(_) => {
            inform!(
                "{}",
                tr!(
                    "the node returned an invalid receipt for this submission, so it was not saved"
                )
            );
        }
    }
}

pub(super) fn unknown_key(key: &PublicKey, error: ClientError, settings: &Settings) -> Failure {
    match error {
        ClientError::Problem(problem) if problem.status == 404 => {
            let mut next = tr!("ask the park's registrar to add the key {}", key);
            if let Some(repair) = settings.data_dir().ok().and_then(secret::repair_remedy) {
                next = tr!("{0}; {1}", next, repair);
            }
            Failure::from(Rejection::UnknownKey).with_next(next)
        }
        other => other.into(),
    }
}

/// The name of the key file for a hand-read meter.
pub(crate) fn meter_key(meter: MeterId) -> String {
    format!("meter-{meter}.pem")
}

/// The given ID, or else one more than the highest in use.
pub(crate) fn free_id(typed: Option<u32>, used: impl Iterator<Item = u32>) -> u32 {
    typed.unwrap_or_else(|| wattle_office::plan::tenants::next_id(used))
}
