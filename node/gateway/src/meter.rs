//! A meter's key and persistent state, and every check that a value passes before it is signed.
//!
//! 1. Meaning: the serial number is unchanged, and generation excludes battery flows.
//! 2. Clock: readings are provisional until a node has verified the clock that they were taken on.
//! 3. Plausibility and confirmation: [`crate::counter`].
//! 4. Agreement with the device's own power and ratio: `contradictions`.
//! 5. Consistency with the ledger: `ledger`.

mod contradictions;
pub(crate) mod ledger;
pub(crate) mod retired;
#[cfg(test)]
mod tests;

use crate::clock::{Agreement, ClockReading, Epoch};
use crate::counter::{CONFIRM_MS, Counter, Doubt, HISTORY_INTERVALS, Limits, RegisterSample};
use crate::gateway::METERS_FOLDER;
use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use wattle_client::api::HELD_NOTICE;
use wattle_client::{checked, durable};
use wattle_devices::{Basis, BillingRegisters, Register};
use wattle_formats::event::Reading;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::WattHours;

/// Daily billing reads that are kept; older ones are dropped.
const READS_MAX: usize = 70;

/// A meter whose device is read here.
#[derive(Debug)]
pub struct Meter {
    id: MeterId,
    key: SigningKey,
    file: PathBuf,
    pub(crate) kept: MeterState,
    /// Whether the state has changes that must be saved.
    is_dirty: bool,
    /// The device address.
    pub(crate) device: String,
    pub(crate) allow_hybrid_generation: bool,
    pub(crate) confirm_ms: u64,
    /// Boundaries missed since the gateway started.
    pub(crate) missed: u64,
}

/// A meter's persistent state.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct MeterState {
    /// A new key means a new device, because the registrar assigns each its own.
    pub(crate) key: PublicKey,
    /// The device's serial number, if it reports one.
    pub(crate) serial: String,
    pub(crate) counter: Counter,
    /// In the order of their intervals.
    due: Vec<Due>,
    provisional: Option<ClockRollback>,
    pub(crate) registration: Option<Registration>,
    basis: Option<Basis>,
    /// Whether the profile now reads a different counter than the ledger has.
    #[serde(default)]
    needs_reset: bool,
    /// The first interval after a restart, jump or swap of the counter that the office has not
    /// decided on.
    #[serde(default)]
    pub(crate) held_from: Option<DeliveryInterval>,
    /// The total at which the counter stopped while its power flowed.
    #[serde(default)]
    stalled_at: Option<WattHours>,
    #[serde(default)]
    contradictions: contradictions::Contradictions,
    #[serde(default)]
    pub(crate) opening: Opening,
    #[serde(default)]
    pub(crate) reads: BTreeMap<u64, DailyRead>,
}

impl MeterState {
    fn file(data_dir: &Path, meter: MeterId) -> PathBuf {
        data_dir.join(METERS_FOLDER).join(format!("{meter}.json"))
    }

    /// What a gateway last saved about a meter, if anything.
    pub(crate) fn stored(data_dir: &Path, meter: MeterId) -> anyhow::Result<Option<MeterState>> {
        let file = MeterState::file(data_dir, meter);
        let kept = match std::fs::read(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            bytes => bytes.and_then(|bytes| checked::from_json(&bytes).map(Some)),
        };
        kept.with_context(|| tr::tr!("cannot read {}", file.display()))
    }

    /// The register from which the gateway would continue, and a time within its interval. That is
    /// the first held reading, or else the `current` one as the gateway counts it.
    pub(crate) fn offered_register(
        &self,
        current: &Register,
        now: Timestamp,
    ) -> (WattHours, Timestamp) {
        let mut queued = self.due.iter().map(|due| due.reading);
        let held =
            queued.find(|reading| self.held_from.is_some_and(|from| reading.interval > from));
        match held {
            Some(reading) => (reading.register, reading.interval.end().minus_millis(1)),
            None => {
                let shown = self.counter.steadied(current.energy, current.resolution_wh);
                (self.counter.register(shown), now)
            }
        }
    }
}

/// What must be undone if the clock turns out to be wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct ClockRollback {
    epoch: Epoch,
    counter: Counter,
    intervals: BTreeSet<DeliveryInterval>,
    /// Whether the meter is held only for a restart or jump that was seen on this clock.
    #[serde(default)]
    explains_hold: bool,
}

/// What the ledger says about the meter. It is stored, so that it applies during an outage too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Registration {
    pub(crate) from: DeliveryInterval,
    /// The primary rating.
    pub(crate) rated_w: u32,
    pub(crate) ratio: Ratio,
    pub(crate) is_load_metered: bool,
    #[serde(default)]
    pub(crate) is_load: bool,
    pub(crate) billing_from: Option<DeliveryInterval>,
    /// Whether the ledger knows its time-of-use program, without which bands have no meaning.
    pub(crate) has_windows: bool,
    pub(crate) utc_offset_minutes: i16,
}

impl Registration {
    fn secondary_w(&self) -> u32 {
        let scaled = u64::from(self.rated_w) * u64::from(self.ratio.denominator);
        u32::try_from(scaled.div_ceil(self.ratio.numerator.max(1).into())).unwrap_or(u32::MAX)
    }
}

/// How the register at the meter's starting boundary compares with the registered one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Opening {
    #[default]
    Unknown,
    /// The gateway has no reading for that boundary, unless the meter has stored one.
    Missed,
    Differs {
        registered: WattHours,
        measured: WattHours,
    },
    Settled,
}

/// The billing registers at the end of a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DailyRead {
    pub(crate) values: BillingRegisters,
    /// The ledger's total, once the read has been checked against it.
    pub(crate) register: Option<WattHours>,
    pub(crate) is_done: bool,
}

/// A register that the park has not recorded yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Due {
    /// The register.
    pub reading: Reading,
    /// When the park last rejected it.
    pub refused_at: Option<Timestamp>,
}

const SMARTLOGGER_METER: &str = "huawei-smartlogger-meter";

/// Whether a profile is a SmartLogger meter's without a variant that states its direction.
pub(crate) fn lacks_pairing(profile: Option<&str>) -> bool {
    profile.is_some_and(|it| it.starts_with(SMARTLOGGER_METER) && !it.contains("+positive-"))
}

/// Why a device's sample is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum MeterError {
    /// The total is implausible after the previous one.
    #[error(
        "{0}; if that lasts, add the device again (wattle meter add), and let the office adopt it \
         (wattle metering adopt)"
    )]
    Doubt(#[from] Doubt),
    /// The counter does not follow the device's power.
    #[error(
        "the energy counter has stopped although the device reports power; check its link to the \
         meter and its profile, or set check_power = false"
    )]
    Stalled,
    /// The counter advances while the power flows the other way, or a load exports.
    #[error(
        "the power flows against the meter's direction, so readings are {HELD_NOTICE}; check for \
         reversed transformers or swapped import and export, or set power_multiplier = -1 if only \
         the sign is wrong"
    )]
    Swapped,
    /// The counter stands still while power flows in its direction and the opposite one advances.
    #[error(
        "the energy counter stands still while the opposite one advances, so no readings are \
         signed; compare both with the display, and swap import and export in the profile or \
         with its variant, or set power_multiplier = -1 if only the sign is wrong"
    )]
    OppositeCounter,
    /// A SmartLogger's meter is read with a variant that contradicts it.
    #[error(
        "the profile pairs the power with the wrong energy counter, so no readings are signed; \
         use {SMARTLOGGER_METER}+positive-import if the logger shows positive power while the \
         site buys energy, and otherwise {SMARTLOGGER_METER}+positive-export"
    )]
    Pairing,
    /// The counter advances much faster or slower than its power.
    #[error(
        "the energy counter runs much faster or slower than its power, so readings are \
         {HELD_NOTICE}; compare both with the display and correct the profile, or set check_power \
         = false if the counter is right"
    )]
    Scale,
    /// The device is set to another transformer ratio than the registered one.
    #[error(
        "the device has ratio {device}, but {registered} is registered, so readings are \
         {HELD_NOTICE}; correct the ratio in the tenant list, or set check_ratio = false if the \
         device's is wrong or already applied"
    )]
    Ratio {
        /// The device's setting.
        device: i64,
        /// The ledger's.
        registered: f64,
    },
    /// The generation register is not solar generation.
    #[error("{}", tr::tr!(
        "this inverter's generation register includes battery flows and cannot be billed as solar; \
         use a separate solar meter, or see \"Hybrid inverters\" in docs/reference/devices.md"
    ))]
    IncludesBattery,
    /// DC generation would be credited with the inverter's losses.
    #[error(
        "generation is measured before conversion losses, which load metering would credit to the \
         tenant; use a point with --metering connection"
    )]
    NeedsConnectionMeter,
    /// A device with another serial number responds.
    #[error(
        "found device {there}, expected {known}; if it was replaced, add it (wattle meter add), and \
         let the office adopt it (wattle metering adopt)"
    )]
    Exchanged {
        /// The stored serial number.
        known: String,
        /// The responding device's serial number.
        there: String,
    },
    /// The file cannot be used.
    #[error("cannot access {}: {source}; check the directory's permissions and free disk space", file.display())]
    File {
        /// The file.
        file: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

impl Meter {
    /// Loads a meter's state from `folder`, or starts a new state if there is none for this key.
    ///
    /// # Errors
    /// [`MeterError::File`], even if the file is merely malformed, because a meter that forgot what
    /// it signed could contradict itself.
    pub fn open(
        folder: &Path,
        (id, device): (MeterId, &str),
        key: SigningKey,
    ) -> Result<Meter, MeterError> {
        let file = folder.join(format!("{id}.json"));
        let failed = |source| MeterError::File {
            file: file.clone(),
            source,
        };
        let new = || MeterState {
            key: key.public(),
            serial: String::new(),
            counter: Counter::default(),
            due: Vec::new(),
            provisional: None,
            registration: None,
            basis: None,
            needs_reset: false,
            held_from: None,
            stalled_at: None,
            contradictions: contradictions::Contradictions::default(),
            opening: Opening::Unknown,
            reads: BTreeMap::new(),
        };
        let kept = match std::fs::read(&file) {
            Ok(bytes) => match checked::from_json::<MeterState>(&bytes) {
                Ok(kept) if kept.key == key.public() => kept,
                Ok(_) => new(),
                // The device's register is cumulative, so only the timing of its energy is lost.
                Err(error) => {
                    std::fs::rename(&file, file.with_extension("damaged")).map_err(failed)?;
                    tracing::error!(
                        file = %file.display(),
                        %error,
                        "a meter's state is damaged, so its unsent intervals are estimated; check the disk"
                    );
                    new()
                }
            },
            Err(error) if error.kind() == io::ErrorKind::NotFound => new(),
            Err(error) => return Err(failed(error)),
        };
        Ok(Meter {
            id,
            key,
            file,
            kept,
            device: device.to_owned(),
            is_dirty: false,
            allow_hybrid_generation: false,
            confirm_ms: CONFIRM_MS,
            missed: 0,
        })
    }

    /// Its id in the park.
    pub fn id(&self) -> MeterId {
        self.id
    }

    /// The key that signs its registers.
    pub fn key(&self) -> &SigningKey {
        &self.key
    }

    /// Records what the device's register measures, and checks that it can be billed.
    pub(crate) fn check_basis(&mut self, basis: Basis) -> Result<(), MeterError> {
        let kept = &mut self.kept;
        let is_pv = |basis| matches!(basis, Basis::PvInput | Basis::PvYield);
        let before = kept.basis.replace(basis);
        // State without a basis comes from a release that had no DC registers.
        if before.map_or(basis == Basis::PvInput, |before| {
            is_pv(before) != is_pv(basis)
        }) {
            // A second change before the reset is reported returns to the ledger's basis.
            kept.needs_reset =
                !kept.needs_reset && (before.is_some() || kept.counter.has_started());
            kept.counter = Counter::default();
            kept.provisional = None;
            kept.due.clear();
        }
        self.is_dirty |= before != Some(basis);
        let is_load_metered = kept.registration.is_some_and(|known| known.is_load_metered);
        let error = match basis {
            _ if self.allow_hybrid_generation => return Ok(()),
            Basis::IncludesBattery => MeterError::IncludesBattery,
            Basis::PvInput if is_load_metered => MeterError::NeedsConnectionMeter,
            _ => return Ok(()),
        };
        self.discard(|_| true);
        self.save()?;
        Err(error)
    }

    /// Keeps or undoes provisional readings. Returns whether samples may be taken on this clock.
    pub(crate) fn check_clock(&mut self, now: &ClockReading) -> bool {
        let is_wrong = matches!(now.agreement, Agreement::Differs(_));
        let is_void = |held: &mut ClockRollback| is_wrong || !held.epoch.matches(&now.epoch);
        if let Some(held) = self.kept.provisional.take_if(is_void) {
            let count = held.intervals.len();
            if count > 0 {
                tracing::warn!(meter = %self.id, count, "unverified clock; readings discarded");
            }
            self.kept.counter = held.counter;
            self.kept.held_from.take_if(|_| held.explains_hold);
            self.discard(|reading| held.intervals.contains(&reading.interval));
            self.is_dirty = true;
        }
        if now.agreement == Agreement::Agrees {
            self.is_dirty |= self.kept.provisional.take().is_some();
            // Earlier releases copied an unchanged total into every interval up to a future time.
            let running = DeliveryInterval::containing(now.at);
            while let Some(future) = self.kept.due.pop_if(|due| due.reading.interval > running) {
                self.discard(|reading| reading.register == future.reading.register);
                self.is_dirty = true;
            }
        } else if !is_wrong && self.kept.provisional.is_none() {
            self.kept.provisional = Some(ClockRollback {
                epoch: now.epoch.clone(),
                counter: self.kept.counter.clone(),
                intervals: BTreeSet::new(),
                explains_hold: false,
            });
        }
        !is_wrong
    }

    /// Validates a sample, and returns how many registers it confirms.
    pub(crate) fn sample(
        &mut self,
        sample: &RegisterSample,
        serial: &str,
        resolution_wh: i64,
    ) -> Result<usize, MeterError> {
        let known = &self.kept.serial;
        if !known.is_empty() && !serial.is_empty() && known != serial {
            return Err(MeterError::Exchanged {
                known: known.clone(),
                there: serial.to_owned(),
            });
        }
        let rated_w = self.kept.registration.map(|known| known.secondary_w());
        let limits = Limits {
            rated_w,
            resolution_wh,
            confirm_ms: self.confirm_ms,
        };
        let awaited = self.kept.counter.unconfirmed_since();
        let total = self.kept.counter.steadied(sample.total, resolution_wh);
        let sample = RegisterSample { total, ..*sample };
        let taken = self.kept.counter.sample(&sample, limits);
        self.is_dirty |= self.kept.counter.unconfirmed_since() != awaited;
        if let Some(since) = self.kept.counter.broken_at.take() {
            self.hold_for_jump(since);
        }
        if let Ok(readings) = &taken {
            if self.kept.serial.is_empty() && !serial.is_empty() {
                serial.clone_into(&mut self.kept.serial);
                self.is_dirty = true;
            }
            readings.iter().for_each(|reading| self.enqueue(*reading));
        }
        self.save()?;
        Ok(taken?.len())
    }

    /// Holds every reading from this time on. Readings from an earlier hold are discarded, because
    /// the counter has broken from their level too.
    pub(crate) fn hold(&mut self, since: Timestamp) {
        let from = *self
            .kept
            .held_from
            .get_or_insert(DeliveryInterval::containing(since).minus(1));
        self.discard(|reading| reading.interval > from && reading.interval.end() <= since);
        if let Some(clock) = &mut self.kept.provisional {
            clock.explains_hold = false;
        }
        self.is_dirty = true;
    }

    /// A clock that is set back makes ordinary use look like a jump, so this hold is undone with
    /// the clock's samples.
    fn hold_for_jump(&mut self, since: Timestamp) {
        let clock = self.kept.provisional.as_ref();
        let is_only_cause =
            self.kept.held_from.is_none() || clock.is_some_and(|it| it.explains_hold);

        self.hold(since);
        if let Some(clock) = &mut self.kept.provisional {
            clock.explains_hold = is_only_cause;
        }
    }

    /// Whether a total is one at which the counter has stopped. It stays so, even if the power
    /// falls to zero or the gateway restarts, until the counter moves.
    pub(crate) fn is_stalled(&mut self, total: WattHours, has_stopped: bool) -> bool {
        let stalled_at = (has_stopped || self.kept.stalled_at == Some(total)).then_some(total);
        self.is_dirty |= std::mem::replace(&mut self.kept.stalled_at, stalled_at) != stalled_at;
        stalled_at.is_some()
    }

    /// Fills a gap with a total that the device stored.
    pub(crate) fn backfill(&mut self, interval: DeliveryInterval, total: WattHours) {
        if self.kept.contradictions.stale_total != Some(total)
            && let Some(reading) = self.kept.counter.fill(interval, total)
        {
            self.enqueue(reading);
        }
    }

    pub(crate) fn add_read(&mut self, interval: DeliveryInterval, values: BillingRegisters) {
        let earlier = self.kept.reads.get(&interval.0).map(|read| &read.values);
        let values = match earlier {
            Some(earlier)
                if values
                    .demand_w
                    .is_none_or(|it| Some(it) == earlier.demand_w)
                    && earlier.bands.is_some() =>
            {
                return;
            }
            Some(earlier) => {
                let mut merged = values;
                merged.bands = merged.bands.or(earlier.bands);
                merged.demand_w = merged.demand_w.or(earlier.demand_w);
                merged
            }
            None => values,
        };
        if values.bands.is_some() || values.demand_w.is_some() {
            let read = DailyRead {
                values,
                register: None,
                is_done: false,
            };
            self.kept.reads.insert(interval.0, read);
            if self.kept.reads.len() > READS_MAX {
                self.kept.reads.pop_first();
            }
            self.is_dirty = true;
        }
    }

    pub(crate) fn register(&mut self, registration: Registration) {
        self.is_dirty |= self.kept.registration.replace(registration) != Some(registration);
    }

    /// Queues a reading. A full queue keeps its older readings.
    fn enqueue(&mut self, reading: Reading) {
        let due = &mut self.kept.due;
        if let Err(index) = due.binary_search_by_key(&reading.interval, |due| due.reading.interval)
            && (due.len() as u64) < HISTORY_INTERVALS
            && self.kept.contradictions.pace.admits(reading.interval)
        {
            due.insert(
                index,
                Due {
                    reading,
                    refused_at: None,
                },
            );
            if let Some(held) = &mut self.kept.provisional {
                held.intervals.insert(reading.interval);
            }
            self.is_dirty = true;
        }
    }

    fn discard(&mut self, is_void: impl Fn(&Reading) -> bool) {
        let count = self.kept.due.len();
        self.kept.due.retain(|due| !is_void(&due.reading));
        self.is_dirty |= self.kept.due.len() != count;
    }

    /// The registers that the park has not recorded yet.
    pub fn due(&self) -> &[Due] {
        &self.kept.due
    }

    /// The first interval whose end has no register here yet.
    pub fn next(&self) -> DeliveryInterval {
        self.kept.counter.next()
    }

    pub(crate) fn save(&mut self) -> Result<(), MeterError> {
        if self.is_dirty {
            let text = checked::to_json(&self.kept);
            let written = text.and_then(|text| durable::replace(&self.file, &text));
            written.map_err(|source| MeterError::File {
                file: self.file.clone(),
                source,
            })?;
            self.is_dirty = false;
        }
        Ok(())
    }
}

/// Locks a shared value. A panic in another task ends the gateway anyway.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
