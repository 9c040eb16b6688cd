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
use wattle_formats::hash::sha256;
use wattle_formats::log::Policy;
use wattle_state::ledger::Ledger;
use wattle_verdict::succession;
use wattle_verify::voters::{Obstacle, PinnedEntries, Succession, VoterHistory, accepts_nodes};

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
            if !verdict.bad.is_empty() || verdict.satisfied {
                continue;
            }
            if verdict.unknown.is_empty()
                && accepts_nodes(&self.policy, &self.manifest().origin, &verdict)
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
        let last = self.last_head().filter(|last| last.satisfies(&self.policy));
        policies.any(|policy| head.satisfies(&policy))
            && last.is_none_or(|last| !self.tiles.contains(head.tip(), last.tip()))
    }

    fn probe(&mut self, head: &Head, needs_restore: bool) -> Result<(), Error> {
        self.save_progress()?;
        match self.dry_run(head) {
            Ok((ledger, history)) => self.propose(head, &ledger, &history, needs_restore),
            Err(Stop::Regulator(error)) => return Err(error),
            Err(Stop::Park(Condition::Rejected { .. })) => {}
            Err(Stop::Park(condition)) => self.found.push(condition),
            Err(Stop::Unavailable(_)) if !needs_restore && self.has_current_server() => {}
            Err(Stop::Unavailable(file)) => self.found.push(file.into()),
        }
        Ok(())
    }

    fn dry_run(&mut self, head: &Head) -> Result<(Ledger, VoterHistory), Stop> {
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
        let mut history = VoterHistory::default();
        ledger.iter().for_each(|ledger| history.skip_to(ledger));

        loop {
            let began = Instant::now();
            let step = self.fetch(head, ledger.as_ref().map_or(0, Ledger::size))?;
            let next = self.verify(&step, ledger, head).map_err(Stop::Park)?;
            step.each_entry(|index, _, entry| history.take(index, entry));
            if next.size() == head.size() {
                return Ok((next, history));
            }
            if self.is_spent(began) {
                return Err(Stop::Park(Condition::ChangeUnchecked));
            }
            ledger = Some(next);
        }
    }

    /// Applies the rule of `wattle log next-policy`. The stored state takes the place of a resume
    /// file.
    fn succession(
        &mut self,
        head: &Head,
        ledger: &Ledger,
        history: &VoterHistory,
    ) -> Result<Succession, Obstacle> {
        let last = self.last_head();
        let signed = last.iter().chain([head]);
        let signed = signed.filter(|signed| signed.satisfies(&self.policy));
        let kept = signed.filter(|signed| self.tiles.contains(head.tip(), signed.tip()));
        let vouched = kept.map(Head::size).max();

        let pinned = PinnedEntries::of(&self.policy, |size, root| {
            let is_verified =
                |last: &Head| last.size() >= size && self.tiles.contains(head.tip(), last.tip());
            last.as_ref().is_some_and(is_verified) || self.tiles.contains(head.tip(), (size, root))
        });
        Succession::of(&self.policy, &head.note, ledger, history, vouched, pinned)
    }

    /// Adds a remark to the report of each source that offers `head`.
    fn remark(&mut self, head: &Head, text: &str) {
        let places = self.tiles.places.iter_mut();
        for place in places.filter(|place| place.tip() == Some(head.tip())) {
            place.detail = Some(text.to_owned());
        }
    }

    /// Asks for approval, if trust can move to the voters that sealed `head`.
    fn propose(
        &mut self,
        head: &Head,
        ledger: &Ledger,
        history: &VoterHistory,
        needs_restore: bool,
    ) {
        let offer = match self.succession(head, ledger, history) {
            Ok(offer) => offer,
            Err(obstacle) => return self.remark(head, &succession::cause(obstacle)),
        };
        let last_restore = offer.restores.last().map(|restore| restore.id);
        let policy = match offer.policy(last_restore) {
            Ok(next) if !head.satisfies(&self.policy) => next.to_string(),
            _ => self.policy.to_string(),
        };

        let mut choice = self.choice(head);
        let verified = self.largest_verified_tip();
        let restores = ledger.state().registry.recovery().restores();
        let new: Vec<_> = restores
            .filter(|(record, _)| !self.manifest().restores.contains_key(&record.id))
            .collect();
        // A restore explains only the differences after the entries that it kept.
        let is_explained = match new.first() {
            Some((_, restore)) => verified.is_none_or(|checkpoint| {
                self.tiles
                    .agree(checkpoint, (restore.size, restore.root))
                    .unwrap_or(false)
            }),
            None => {
                choice.keeps_verified && !needs_restore && ledger.members().membership().since > 0
            }
        };
        if !is_explained {
            return;
        }

        choice.id = new
            .last()
            .map_or(sha256(&[policy.as_bytes()]), |(record, _)| record.id);
        choice.policy = Some(policy);
        self.found.extend(
            new.iter()
                .map(|(_, restore)| Condition::Restored { size: restore.size }),
        );
        self.found.push(Condition::NewVoters);
        let mut remarks = succession::changes(&offer);
        remarks.extend(last_restore.map(|_| succession::loss(&offer)));
        if !remarks.is_empty() {
            self.remark(head, &remarks.join(" "));
        }

        let manifest = &mut self.transaction.manifest;
        manifest
            .conditions
            .retain(|it| !matches!(it, Condition::Restored { .. }));
        manifest.pending = vec![choice];
    }
}
