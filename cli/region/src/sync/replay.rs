//! Advances the stored state to the newest signed checkpoint, one stored step at a time.

use super::Head;
use super::assess::health;
use super::job::Job;
use super::step::Step;
use super::tiles::Unavailable;
use crate::Error;
use crate::collect::Collector;
use crate::collect::figures::IMPORTS;
use crate::limits::STEP_BYTES_MAX;
use crate::manifest::{Object, Segment};
use crate::status::{Condition, SourceState};
use std::io::{self, Read as _, Write as _};
use std::time::Instant;
use wattle_formats::export::Progress;
use wattle_formats::genesis;
use wattle_formats::hex;
use wattle_formats::log::tiles::TileKind;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::snapshot::Restoring;
use wattle_verdict::succession;
use wattle_verify::voters::Obstacle;

/// Why a replay ended early.
pub(super) enum Stop {
    Unavailable(Unavailable),
    Park(Condition),
    Regulator(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Stop {
        Stop::Regulator(error)
    }
}

impl Job<'_> {
    /// Follows the largest checkpoint whose files are available. Returns what blocked a larger one.
    pub(super) fn advance(&mut self) -> Result<Option<Condition>, Error> {
        self.transaction.manifest.retired.clear();
        // A store of version 0.4 or earlier lacks the imports, so its archives are collected once
        // more.
        let is_outdated =
            self.manifest().state.is_some() && !self.manifest().parts.contains_key(IMPORTS);
        if self.options.rebuild || is_outdated {
            self.transaction.manifest.rewind();
        }
        let last = self.last_head().map(|head| head.tip());
        let mut blocked = None;
        let mut reachable = u64::MAX;
        for head in self.signed_heads() {
            let tip = Some(head.tip());
            let is_offered = self
                .tiles
                .places
                .iter()
                .any(|it| it.has_entries() && it.tip() == tip);
            let is_trusted =
                tip == last || tip > last && is_offered && head.satisfies(&self.policy);
            if !is_trusted || head.size() <= self.manifest().size || head.size() >= reachable {
                continue;
            }
            match self.follow(&head) {
                Ok(()) => {}
                Err(Stop::Park(Condition::Unsigned)) => {
                    self.mark_unsealed(&head);
                    continue;
                }
                Err(Stop::Park(condition)) => self.found.push(condition),
                Err(Stop::Regulator(error)) => return Err(error),
                Err(Stop::Unavailable(file)) => {
                    if file.path.kind() == TileKind::Entries {
                        reachable = file.path.leaves().end;
                    }
                    blocked.get_or_insert(file.into());
                    continue;
                }
            }
            break;
        }
        match self
            .tiles
            .stored
            .damaged
            .first()
            .filter(|it| blocked.is_some() && it.to > self.manifest().size)
        {
            Some(segment) => Err(Error::Damaged(segment.archive.key.clone())),
            None => Ok(blocked),
        }
    }

    /// Marks the sources of a checkpoint without the ledger's own quorum. An older one may have it.
    fn mark_unsealed(&mut self, head: &Head) {
        let places = self.tiles.places.iter_mut();
        for place in places.filter(|place| place.tip() == Some(head.tip())) {
            place.state = SourceState::Unsigned;
            place.detail = Some(succession::cause(Obstacle::Unsealed));
        }
    }

    fn follow(&mut self, head: &Head) -> Result<(), Stop> {
        // `compare_heads` has reported a conflict, unless the tiles were unavailable then.
        if let Some(verified) = self.largest_verified_tip()
            && !self
                .tiles
                .agree(verified, head.tip())
                .map_err(Stop::Unavailable)?
        {
            return Err(Error::Conflict.into());
        }
        loop {
            self.save_progress()?;
            let mut collector = self.load()?;
            let began = Instant::now();
            let step = self.fetch(head, self.manifest().size)?;
            let opening = self.ledger.take();
            let mut ledger = match self.verify(&step, opening, head) {
                Ok(ledger) => ledger,
                Err(condition) => return Err(self.reject(&step, head, condition)?),
            };
            let own = genesis::policy(ledger.genesis(), &ledger.members().voters());
            if step.end.size() == head.size() && !head.satisfies(&own) {
                return Err(Stop::Park(Condition::Unsigned));
            }

            step.each_entry(|index, leaf, entry| collector.entry(index, leaf, entry));
            self.store(&step, &mut ledger, collector)?;
            self.ledger = Some(ledger);
            if step.end.size() == head.size() {
                break;
            }
            if self.is_spent(began) {
                return Err(Stop::Park(Condition::Unfinished));
            }
        }
        let manifest = &mut self.transaction.manifest;
        manifest.head = Some(head.note.to_string());
        manifest.step_bytes = manifest
            .step_bytes
            .map(|bytes| 2 * bytes)
            .filter(|it| *it < STEP_BYTES_MAX);
        Ok(())
    }

    pub(super) fn fetch(&mut self, head: &Head, from: u64) -> Result<Step, Stop> {
        self.account();
        (self.progress)(
            Progress {
                done: from,
                of: head.size(),
            },
            *self.usage,
        );
        let left = self
            .options
            .download_bytes
            .saturating_sub(self.usage.bytes_fetched);
        let budget = self
            .manifest()
            .step_bytes
            .unwrap_or(STEP_BYTES_MAX)
            .min(left);
        let deadline = Instant::now()
            + self
                .options
                .time_limit
                .saturating_sub(self.started.elapsed())
                / 3;
        Step::fetch(&mut self.tiles, head, from, budget, deadline).map_err(Stop::Unavailable)
    }

    pub(super) fn verify(
        &mut self,
        step: &Step,
        opening: Option<Ledger>,
        head: &Head,
    ) -> Result<Ledger, Condition> {
        self.account();
        step.verify(opening, &mut |at| {
            (self.progress)(
                Progress {
                    of: head.size(),
                    ..at
                },
                *self.usage,
            )
        })
    }

    /// Whether a limit is reached, or would be by another step as long as the one that started at
    /// `began`.
    pub(super) fn is_spent(&self, began: Instant) -> bool {
        self.usage.bytes_fetched >= self.options.download_bytes
            || self.started.elapsed() + 2 * began.elapsed() >= self.options.time_limit
    }

    /// Loads the state, and returns its collector. If either is damaged, starts again at entry 0.
    pub(super) fn load(&mut self) -> Result<Collector, Stop> {
        let store = self.transaction.store;
        let manifest = &self.transaction.manifest;
        let read = |object: &Option<Object>| match object.as_ref().map(|it| it.read(store)) {
            Some(Err(Error::Damaged(_))) if !self.transaction.is_overtaken() => Ok(None),
            result => result.transpose(),
        };
        if self.ledger.is_none()
            && let Some(bytes) = read(&manifest.state)?
        {
            // The hash matches, so only a newer version can have written an unreadable state.
            self.ledger = Some(decode_state(&bytes).ok_or(Stop::Park(Condition::NewerFormat))?);
        }
        let collector = read(&manifest.collector)?.and_then(|bytes| Collector::resume(&bytes).ok());
        Ok(collector
            .filter(|_| self.ledger.is_some())
            .unwrap_or_else(|| {
                self.ledger = None;
                self.transaction.manifest.rewind();
                Collector::new()
            }))
    }

    fn reject(&mut self, step: &Step, head: &Head, condition: Condition) -> Result<Stop, Error> {
        if condition != Condition::NewerFormat && !self.manifest().conditions.contains(&condition) {
            let archive = step
                .pack()
                .map_err(|error| Error::access(&self.park.id, error))?;
            self.transaction
                .keep_evidence(step.end.size(), "zip", &archive)?;
            self.transaction.keep_evidence(
                head.size(),
                "checkpoint",
                head.note.to_string().as_bytes(),
            )?;
        }
        Ok(Stop::Park(condition))
    }

    fn store(
        &mut self,
        step: &Step,
        ledger: &mut Ledger,
        collector: Collector,
    ) -> Result<(), Error> {
        let failed = |error| Error::access(&self.park.id, error);
        let from = step.from;
        let to = step.end.size();
        let root = *step.end.root();
        let increment = collector.finish(ledger).map_err(failed)?;
        let is_new = self
            .largest_verified_tip()
            .is_none_or(|(size, _)| size < to);
        let transaction = &mut self.transaction;
        let damaged = &self.tiles.stored.damaged;
        let stem = transaction.stem(from, to);
        let state = encode_state(ledger).map_err(failed)?;
        transaction.manifest.state =
            Some(transaction.put(&format!("state/{stem}.ledger.zst"), &state)?);
        for (name, bytes) in increment.parts {
            let part = transaction.put(&format!("parts/{stem}.{name}.zst"), &bytes)?;
            let replaced = transaction.manifest.parts.insert(name, part);
            transaction
                .manifest
                .retired
                .extend(replaced.map(|part| part.key));
        }
        if is_new || damaged.iter().any(|it| it.from < to && from < it.to) {
            let archive = transaction.put(
                &format!("archive/{stem}.zip"),
                &step.pack().map_err(failed)?,
            )?;
            let segments = &mut transaction.manifest.segments;
            segments.retain(|it| it.to > to || !damaged.contains(it));
            segments.push(Segment {
                from,
                to,
                root,
                archive,
            });
            segments.sort_by_key(|segment| segment.to);
        }
        // A sweep recognizes a leftover archive by its state files. This one is written last,
        // because a job that has overtaken this one may already have deleted the first.
        transaction.manifest.collector =
            Some(transaction.put(&format!("state/{stem}.collector.zst"), &increment.carry)?);
        let manifest = &mut transaction.manifest;
        (manifest.size, manifest.root) = (to, Some(root));
        manifest.health = Some(health(ledger, increment.recent));
        manifest.genesis = Some(hex::encode(ledger.genesis().signed()));
        for (record, restore) in ledger.state().registry.recovery().restores() {
            manifest
                .restores
                .entry(record.id)
                .or_insert((restore.size, self.options.now));
        }
        if is_new {
            // Both were relative to the previous state.
            manifest.pending.clear();
            manifest
                .conditions
                .retain(|it| matches!(it, Condition::Rejected { entry, .. } if *entry >= Some(to)));
        }
        self.uncommitted = to - from;
        Ok(())
    }
}

fn encode_state(ledger: &mut Ledger) -> io::Result<Vec<u8>> {
    let mut encoder = zstd::Encoder::new(Vec::new(), 1)?;
    ledger
        .snapshot()
        .write(&mut |bytes| encoder.write_all(bytes))?;
    encoder.finish()
}

fn decode_state(bytes: &[u8]) -> Option<Ledger> {
    let mut decoder = zstd::Decoder::with_buffer(bytes).ok()?;
    // The verifier checks author signatures separately, on other threads.
    let mut restoring = Restoring::new(SignatureCheck::AlreadyVerified);
    let mut piece = vec![0; 1 << 17];
    loop {
        match decoder.read(&mut piece).ok()? {
            0 => return restoring.finish().ok(),
            length => restoring.push(&piece[..length]).ok()?,
        }
    }
}
