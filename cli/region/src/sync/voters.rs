//! Checkpoints that the policy does not accept. They are replayed without storing anything, to
//! tell a change of voters or a restore from a forgery.

use super::Head;
use super::job::Job;
use super::replay::Stop;
use crate::Error;
use crate::limits::PROBES_MAX;
use crate::status::{Condition, SourceState};
use std::collections::BTreeMap;
use std::time::Instant;
use tr::tr;
use wattle_formats::genesis;
use wattle_formats::hash::sha256;
use wattle_formats::log::Policy;
use wattle_state::ledger::Ledger;
use wattle_verify::voters::{with_witnesses, witnesses_of};

impl Job<'_> {
    pub(super) fn examine_unknown_signers(&mut self) -> Result<(), Error> {
        let mut unknown = BTreeMap::new();
        for index in 0..self.tiles.places.len() {
            let place = &self.tiles.places[index];
            let is_unknown = place.state == SourceState::Unsigned && place.has_entries();
            let Some(head) = place.head.clone().filter(|_| is_unknown) else {
                continue;
            };
            let verdict = self.policy.evaluate(&head.note);
            let witnesses = witnesses_of(&self.policy, &self.manifest().origin);
            let is_witness = |name: &str| {
                self.policy
                    .witnesses()
                    .iter()
                    .any(|it| it.name == name && witnesses.contains(&it.key))
            };
            if !verdict.bad.is_empty() {
                continue;
            }
            if verdict.unknown.is_empty()
                && !verdict.log_signatures.is_empty()
                && self
                    .policy
                    .is_quorum(|name| verdict.cosigned.contains_key(name) || is_witness(name))
            {
                let place = &mut self.tiles.places[index];
                place.state = SourceState::Unreachable;
                place.detail = Some(tr!("no witness of the policy has cosigned the checkpoint"));
            } else if self.is_superseded(&head) {
                self.tiles.places[index].state = SourceState::Superseded;
            } else {
                unknown.insert(head.tip(), head);
            }
        }
        for head in unknown.values().rev().take(PROBES_MAX) {
            if self.found.is_empty() && !self.is_pending(head) {
                self.probe(head, false)?;
            }
        }
        Ok(())
    }

    /// Whether a restore explains why `head` contradicts the former voters, or still may.
    pub(super) fn awaits_restore(&mut self, head: &Head) -> Result<bool, Error> {
        if !self.is_pending(head) {
            self.probe(head, true)?;
        }
        Ok(!self.found.is_empty() || self.is_pending(head))
    }

    fn is_pending(&self, head: &Head) -> bool {
        let mut policies = self
            .manifest()
            .pending
            .iter()
            .filter_map(|it| Policy::parse(it.policy.as_ref()?).ok());
        policies.any(|policy| head.satisfies(&policy))
    }

    /// Whether former voters signed `head`, and the current ones have not handed back to them.
    fn is_superseded(&mut self, head: &Head) -> bool {
        let manifest = &self.transaction.manifest;
        let mut policies = manifest
            .policies
            .iter()
            .filter_map(|text| Policy::parse(text).ok());
        let last = manifest
            .head
            .as_deref()
            .and_then(Head::parse)
            .filter(|it| it.satisfies(&self.policy));
        policies.any(|policy| head.satisfies(&policy))
            && last.is_none_or(|last| !self.tiles.contains(head.tip(), last.tip()))
    }

    fn probe(&mut self, head: &Head, needs_restore: bool) -> Result<(), Error> {
        self.save_progress()?;
        match self.dry_run(head) {
            Ok(ledger) => self.propose(head, &ledger, needs_restore),
            Err(Stop::Regulator(error)) => return Err(error),
            Err(Stop::Park(Condition::Rejected { .. })) => {}
            Err(Stop::Park(condition)) => self.found.push(condition),
            Err(Stop::Unavailable(_)) if !needs_restore && self.has_current_server() => {}
            Err(Stop::Unavailable(file)) => self.found.push(file.into()),
        }
        Ok(())
    }

    fn dry_run(&mut self, head: &Head) -> Result<Ledger, Stop> {
        let mut ledger = None;
        if let Some(verified) = self
            .largest_verified_tip()
            .filter(|(size, _)| *size < head.size())
            && self
                .tiles
                .agree(verified, head.tip())
                .map_err(Stop::Unavailable)?
        {
            self.load()?;
            ledger = self.ledger.take();
        }
        loop {
            let began = Instant::now();
            let step = self.fetch(head, ledger.as_ref().map_or(0, Ledger::size))?;
            let next = self.verify(&step, ledger, head).map_err(Stop::Park)?;
            if next.size() == head.size() {
                return Ok(next);
            }
            if self.is_spent(began) {
                return Err(Stop::Park(Condition::ChangeUnchecked));
            }
            ledger = Some(next);
        }
    }

    /// Asks for approval, if the ledger's own voters sealed `head`.
    fn propose(&mut self, head: &Head, ledger: &Ledger, needs_restore: bool) {
        let own = genesis::policy(ledger.genesis(), &ledger.members().voters());
        let witnesses = witnesses_of(&self.policy, &self.manifest().origin);
        let policy = if head.satisfies(&self.policy) {
            Ok(self.policy.to_string())
        } else {
            with_witnesses(&own.to_string(), &witnesses)
        };
        let mut choice = self.choice(head);
        let verified = self.largest_verified_tip();
        let restores = ledger.state().registry.recovery().restores();
        let new: Vec<_> = restores
            .filter(|(record, _)| !self.manifest().restores.contains_key(&record.id))
            .collect();
        // A restore explains only the differences after the entries that it kept.
        let is_explained = match new.first() {
            Some((_, restore)) => verified.is_none_or(|it| {
                self.tiles
                    .agree(it, (restore.size, restore.root))
                    .unwrap_or(false)
            }),
            None => {
                choice.keeps_verified && !needs_restore && ledger.members().membership().since > 0
            }
        };
        let (Ok(policy), true) = (policy, is_explained && head.satisfies(&own)) else {
            return;
        };
        choice.id = new
            .last()
            .map_or(sha256(&[policy.as_bytes()]), |(record, _)| record.id);
        choice.policy = Some(policy);
        self.found.extend(
            new.iter()
                .map(|(_, restore)| Condition::Restored { size: restore.size }),
        );
        self.found.push(Condition::NewVoters);
        let manifest = &mut self.transaction.manifest;
        manifest
            .conditions
            .retain(|it| !matches!(it, Condition::Restored { .. }));
        manifest.pending = vec![choice];
    }
}
