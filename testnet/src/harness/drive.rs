//! Signs a script's events and sends them to real nodes.
//!
//! Park time advances only when every event of the current step has been committed, so the speed
//! of the machine cannot change a result. Each building sends to its own node and fails over to
//! the others. An event is resent unchanged until it has an outcome.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use wattle_ordered::Map;

use anyhow::{Context, bail};
use wattle_client::author::Author;
use wattle_client::client::{Client, Outcome};
use wattle_formats::event::Action;
use wattle_market::point::BuildingId;

use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, client, wait_for};
use crate::harness::profile::ParkProfile;
use crate::harness::script::{Script, Step, may_be_rejected};

/// How long one step, such as the start of a node, may take before the run fails.
pub(crate) const STEP_TIMEOUT: Duration = Duration::from_secs(120);
/// An event without an outcome is resent after this time.
const RESEND_AFTER: Duration = Duration::from_secs(5);

/// Counters for displaying a script's progress.
#[derive(Debug, Default)]
pub struct Tally {
    /// Events with an outcome.
    pub events: AtomicU64,
}

/// One building's connection and signers.
pub(crate) struct Submitter<'a> {
    park: &'a Park,
    keyring: &'a Keyring,
    client: Client,
    authors: Map<Signer, Author>,
}

impl<'a> Submitter<'a> {
    pub(crate) fn new(
        park: &'a Park,
        keyring: &'a Keyring,
        building: BuildingId,
    ) -> anyhow::Result<Self> {
        let client = client(&park.urls_from(building))?;
        Ok(Self {
            park,
            keyring,
            client,
            authors: Map::new(),
        })
    }

    pub(crate) fn submit(
        &mut self,
        signer: Signer,
        action: Action,
        tally: &Tally,
    ) -> anyhow::Result<()> {
        let mut author = match self.authors.remove(&signer) {
            Some(author) => author,
            None => wait_for("a key's sequence number", STEP_TIMEOUT, || {
                let key = self.keyring.key(&signer);
                Ok(Some(Author::fetch(
                    &self.client,
                    self.park.genesis().park(),
                    key,
                )?))
            })?,
        };
        let event = author.sign(action, self.park.now());
        self.authors.insert(signer, author);
        let action = &event.body().action;
        let outcome = wait_for("an outcome", STEP_TIMEOUT, || {
            Ok(match self.client.submit(&event, RESEND_AFTER)? {
                Outcome::Committed(outcome) => Some(outcome),
                Outcome::Pending(_) => None,
            })
        });
        let outcome = outcome.with_context(|| format!("{} was not recorded", action.name()))?;
        tally.events.fetch_add(1, Ordering::Relaxed);
        for item in outcome.items.iter().filter(|item| !item.is_accepted()) {
            if !may_be_rejected(action) {
                bail!("{} was rejected: {}", action.name(), item.sentence);
            }
        }
        Ok(())
    }
}

/// Sends the steps of [`Script::timeline`], with all buildings in parallel.
pub struct Driver<'a> {
    park: &'a Park,
    profile: &'a ParkProfile,
    keyring: &'a Keyring,
    buildings: Map<BuildingId, Submitter<'a>>,
}

impl<'a> Driver<'a> {
    /// A driver for a park in which everyone is registered.
    #[must_use]
    pub fn new(park: &'a Park, profile: &'a ParkProfile, keyring: &'a Keyring) -> Self {
        Self {
            park,
            profile,
            keyring,
            buildings: Map::new(),
        }
    }

    /// Advances park time to the latest of the steps and returns when all are committed.
    ///
    /// # Errors
    /// If an event is not recorded or a reading is rejected.
    pub fn submit(&mut self, steps: Vec<Step>, tally: &Tally) -> anyhow::Result<()> {
        let mut by_building: Map<BuildingId, Vec<Step>> = Map::new();
        for step in steps {
            self.park.advance_to(step.at)?;
            let building = building_of(self.profile, &step.signer);
            if !self.buildings.contains_key(&building) {
                let submitter = Submitter::new(self.park, self.keyring, building)?;
                self.buildings.insert(building, submitter);
            }
            by_building.entry(building).or_default().push(step);
        }
        let buildings = self.buildings.iter_mut();
        let busy =
            buildings.filter_map(|(id, submitter)| Some((submitter, by_building.remove(id)?)));
        let sent = in_parallel(busy, |(submitter, steps)| {
            steps
                .into_iter()
                .try_for_each(|step| submitter.submit(step.signer, step.action, tally))
        });
        sent.into_iter().collect()
    }
}

/// Sets up the park and registers everyone before the first gate closes.
///
/// # Errors
/// If an event is not recorded or is rejected.
pub fn register(
    park: &Park,
    script: &Script<'_>,
    keyring: &Keyring,
    tally: &Tally,
) -> anyhow::Result<()> {
    let mut submitter = Submitter::new(park, keyring, BuildingId(1))?;
    for step in script.setup() {
        park.advance_to(step.at)?;
        submitter.submit(step.signer, step.action, tally)?;
    }
    // A lagging node would report outdated sequence numbers to the signers.
    let size = submitter.client.status()?.tree_size;
    wait_for("all nodes to apply the setup", STEP_TIMEOUT, || {
        let statuses = park.statuses()?;
        Ok(statuses
            .iter()
            .all(|status| status.tree_size >= size)
            .then_some(()))
    })
}

/// A signer's building. Signers without a meter or point use the first building.
fn building_of(profile: &ParkProfile, signer: &Signer) -> BuildingId {
    let found = match signer {
        Signer::Meter(place) => profile.meters.get(*place).map(|meter| meter.building),
        Signer::Tenant(place) => profile.participants.get(*place).and_then(|participant| {
            let mut points = profile.points.iter();
            let own = points.find(|point| point.participant == participant.name);
            own.map(|point| point.building)
        }),
        Signer::Registrar | Signer::Treasurer | Signer::Regulator => None,
    };
    found.unwrap_or(BuildingId(1))
}

/// Runs `work` on one thread per item and returns the results in order.
pub(crate) fn in_parallel<I: Send, T: Send>(
    items: impl IntoIterator<Item = I>,
    work: impl Fn(I) -> T + Sync,
) -> Vec<T> {
    std::thread::scope(|scope| {
        let spawn = |item| scope.spawn(|| work(item));
        let threads: Vec<_> = items.into_iter().map(spawn).collect();
        let results = threads
            .into_iter()
            .map(|thread| thread.join().expect("a worker does not panic"));
        results.collect()
    })
}
