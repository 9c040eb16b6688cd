//! Compares every signed checkpoint that the regulator has seen, and keeps evidence of a fork.

use super::job::{Job, stored_genesis};
use super::{Head, Tip};
use crate::Error;
use crate::limits::UNVERIFIED_HEADS_MAX;
use crate::manifest::Choice;
use crate::status::{Condition, SourceState};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use wattle_formats::entry::Entry;
use wattle_formats::evidence::Evidence;
use wattle_formats::genesis::Genesis;
use wattle_formats::log::proof::prove_prefix;
use wattle_formats::log::tiles::parse_bundle;
use wattle_formats::log::{Policy, TileHashes, TilePath};

impl Job<'_> {
    /// Sets aside the sources that earlier runs and decisions have dealt with.
    pub(super) fn recognize_sources(&mut self) {
        let manifest = &self.transaction.manifest;
        let checked = manifest
            .sources
            .iter()
            .filter(|it| matches!(it.state, SourceState::Consistent | SourceState::Lagging));
        let known: BTreeSet<Tip> = checked.filter_map(|it| it.size.zip(it.root)).collect();
        let excluded = manifest
            .decisions
            .iter()
            .flat_map(|it| &it.accepted.excludes);
        for index in 0..self.tiles.places.len() {
            let Some(tip) = self.tiles.places[index].tip() else {
                continue;
            };
            if known.contains(&tip) {
                self.tiles.places[index].state = SourceState::Consistent;
            } else if excluded.clone().any(|it| self.tiles.contains(tip, *it)) {
                self.tiles.places[index].state = SourceState::Superseded;
            }
        }
    }

    /// The checkpoints that the park is held to, largest first.
    pub(super) fn signed_heads(&self) -> Vec<Head> {
        let places = self
            .tiles
            .places
            .iter()
            .filter(|it| matches!(it.state, SourceState::Signed | SourceState::Damaged));
        let mut offered: Vec<_> = places.collect();
        // A witness's note has a signature that an export's policy may not know.
        // Of the others, the one with most signatures is the likeliest to have the ledger's quorum.
        offered.sort_by_key(|place| {
            let signatures = place.head.as_ref().map(|head| head.note.signatures().len());
            (!place.has_entries(), Reverse(signatures))
        });
        let offered = offered
            .iter()
            .filter_map(|it| it.head.clone())
            .filter(|it| it.satisfies(&self.policy));
        let kept = self
            .manifest()
            .head
            .iter()
            .chain(&self.manifest().unverified);
        let mut heads: Vec<Head> = offered
            .chain(kept.filter_map(|note| Head::parse(note)))
            .collect();
        heads.sort_by_key(|head| Reverse(head.tip()));
        heads.dedup_by_key(|head| head.tip());
        heads
    }

    /// Returns whether the checkpoints agree, as far as the available tiles show.
    pub(super) fn compare_heads(&mut self) -> Result<bool, Error> {
        let heads = self.signed_heads();
        let mut unverified = Vec::new();
        for (index, head) in heads.iter().enumerate() {
            let mut larger = heads[..index].iter();
            match larger.find_map(|it| Some((it, self.tiles.agree(it.tip(), head.tip()).ok()?))) {
                Some((_, true)) => {}
                Some((other, false)) => {
                    return self.record_conflict([head, other], &heads).map(|()| false);
                }
                None => unverified.push(head),
            }
        }
        // While a park catches up, the verified entries end below the checkpoint that led to them.
        if let Some(verified) = self.largest_verified_tip() {
            let mut kept = self
                .manifest()
                .unverified
                .iter()
                .chain(&self.manifest().head)
                .filter_map(|note| Head::parse(note));
            let own = heads
                .iter()
                .find(|it| it.tip() == verified)
                .cloned()
                .or_else(|| kept.next());
            let other = unverified
                .iter()
                .find(|it| matches!(self.tiles.agree(it.tip(), verified), Ok(false)));
            if let Some((own, other)) = own.zip(other) {
                return self.record_conflict([&own, other], &heads).map(|()| false);
            }
            unverified.retain(|head| head.tip() != verified);
        }
        let kept = unverified.iter().rev().take(UNVERIFIED_HEADS_MAX);
        self.transaction.manifest.unverified = kept.map(|head| head.note.to_string()).collect();
        Ok(true)
    }

    /// Marks the sources and checkpoints that are now part of the verified ledger.
    pub(super) fn confirm_sources(&mut self) {
        let Some(verified) = self.largest_verified_tip() else {
            return;
        };
        let tiles = &mut self.tiles;
        for index in 0..tiles.places.len() {
            let is_open = matches!(
                tiles.places[index].state,
                SourceState::Signed | SourceState::Unsigned
            );
            if is_open
                && tiles.places[index]
                    .tip()
                    .is_some_and(|tip| tiles.contains(verified, tip))
            {
                tiles.places[index].state = SourceState::Consistent;
            }
        }
        let is_open =
            |note: &String| Head::parse(note).is_some_and(|it| !tiles.contains(verified, it.tip()));
        self.transaction.manifest.unverified.retain(is_open);
    }

    /// The choice to follow `head`.
    pub(super) fn choice(&mut self, head: &Head) -> Choice {
        let tip = head.tip();
        let places = self
            .tiles
            .places
            .iter()
            .filter(|place| place.tip() == Some(tip));
        Choice {
            id: tip.1,
            checkpoint: head.note.to_string(),
            size: tip.0,
            sources: places.map(|place| place.name.clone()).collect(),
            policy: None,
            keeps_verified: self
                .largest_verified_tip()
                .is_none_or(|it| self.tiles.agree(it, tip).unwrap_or(false)),
            excludes: Vec::new(),
        }
    }

    fn record_conflict(&mut self, mut sides: [&Head; 2], heads: &[Head]) -> Result<(), Error> {
        // If the regulator has already pinned new voters, a restore may explain the difference.
        sides.sort_by_key(|head| head.satisfies(&self.policy));
        let [old, new] = sides;
        if !old.satisfies(&self.policy)
            && new.satisfies(&self.policy)
            && self.awaits_restore(new)?
        {
            return Ok(());
        }
        sides.sort_by_key(|head| head.tip());
        if let Some(evidence) = self.evidence(sides) {
            self.transaction
                .keep_evidence(sides[0].size(), "evidence", evidence.bytes())?;
        }
        let offered = self.tiles.places.iter().filter_map(|place| place.tip());
        let tips: BTreeSet<Tip> = offered.chain(heads.iter().map(Head::tip)).collect();
        self.transaction.manifest.pending.clear();
        for (side, other) in [(sides[0], sides[1]), (sides[1], sides[0])] {
            let mut choice = self.choice(side);
            let conflicts = |tip: &Tip| {
                *tip == other.tip() || matches!(self.tiles.agree(*tip, side.tip()), Ok(false))
            };
            choice.excludes = tips.iter().copied().filter(conflicts).collect();
            self.transaction.keep_evidence(
                side.size(),
                "checkpoint",
                choice.checkpoint.as_bytes(),
            )?;
            self.transaction.manifest.pending.push(choice);
        }
        self.found.push(Condition::Fork);
        Ok(())
    }

    /// The file for `wattle evidence verify`, unless the sources withhold what it needs.
    fn evidence(&mut self, [small, large]: [&Head; 2]) -> Option<Evidence> {
        let genesis = stored_genesis(self.manifest())
            .or_else(|| self.first_entry(small))
            .or_else(|| self.first_entry(large))?;
        let mut hashes = TileHashes::new(large.size(), |path: &TilePath| {
            self.tiles.hashes(large.tip(), *path)
        });
        let path = if small.size() < large.size() {
            prove_prefix(&mut hashes, small.size(), large.size()).ok()?
        } else {
            Vec::new()
        };
        self.manifest().policies.iter().rev().find_map(|text| {
            let notes = [small.note.clone(), large.note.clone()];
            Evidence::two_heads_by(&Policy::parse(text).ok()?, &genesis, notes, path.clone()).ok()
        })
    }

    fn first_entry(&mut self, head: &Head) -> Option<Genesis> {
        let (path, bundle) = self.tiles.bundle(head.tip(), 0).ok()?;
        match Entry::decode(parse_bundle(&bundle, path.width()).ok()?.first()?).ok()? {
            Entry::Genesis(signed) => Genesis::parse(&signed).ok(),
            _ => None,
        }
    }
}
