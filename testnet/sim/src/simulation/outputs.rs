//! Performs a replica's outputs, with a possible crash between any two.

use super::members::take_a_voter;
use super::{SimEvent, Simulation};
use crate::failure::Failure;
use crate::options::InjectedBug;
use wattle_formats::registration::NodeId;
use wattle_replica::Role;
use wattle_replica::message::PeerMessage;
use wattle_replica::output::{Alarm, Output, Response, WriteBatch};

impl Simulation {
    /// Performs a node's outputs in order, unless it crashes before one of them.
    pub(super) fn perform_outputs(
        &mut self,
        node: usize,
        outputs: Vec<Output>,
    ) -> Result<(), Failure> {
        let may_crash = !self.is_healed && !outputs.is_empty();
        if may_crash && self.draw_crash(node, &outputs) {
            let performed = self.crashes.below(outputs.len() as u64 + 1) as usize;
            for output in outputs.into_iter().take(performed) {
                self.perform(node, output)?;
            }
            self.crash(node);
            return Ok(());
        }
        for output in outputs {
            self.perform(node, output)?;
        }
        self.save_catch_up(node);
        self.observe(node)
    }

    /// Checks what a node says about its peers' versions, before it hears more from them.
    pub(super) fn check_editions(
        &mut self,
        node: usize,
        outputs: &[Output],
    ) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        outputs.iter().try_for_each(|output| match output {
            Output::Alarm(Alarm::ProgramTooOld { node }) => self.editions.on_too_old(id, &[*node]),
            Output::Reply {
                response: Response::TooOld { nodes },
                ..
            } => self.editions.on_too_old(id, nodes),
            _ => Ok(()),
        })
    }

    fn perform(&mut self, node: usize, output: Output) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        self.digest.number(id.0);
        match output {
            Output::Persist(write) => self.persist(node, write),
            Output::Send { to, bytes } => self.send(node, to, bytes),
            Output::Append { first, mut leaves } => {
                self.emit_trace(node, || format!("appends leaves {first}+{}", leaves.len()));
                self.plant_in_leaves(node, first, &mut leaves);
                for leaf in &leaves {
                    self.digest.bytes(leaf);
                }
                self.log.on_append(id, first, &leaves)?;
                self.members.read(self.log.leaves())
            }
            Output::Publish { size, note } => {
                self.emit_trace(node, || format!("publishes size {size}"));
                self.digest.bytes(note.as_bytes());
                self.statistics.published += 1;
                let note = self.plant_in_note(size, note);
                self.checkpoints.on_published(id, size, &note, &self.log)
            }
            Output::Promise { client, receipt } => {
                self.emit_trace(node, || format!("promises client {}", client.0));
                self.digest.bytes(&receipt.unwrap_or_default());
                Ok(())
            }
            Output::Reply { client, response } => self.answer(node, client, &response),
            Output::Frozen(frozen) => self.write_snapshot(node, frozen.into_snapshot().into()),
            Output::Snapshot(snapshot) => self.write_snapshot(node, snapshot),
            Output::SendLeaves { to, first, size } => self.send_leaves(node, to, first, size),
            Output::Peers(peers) => {
                self.nodes[node].peers = peers.iter().map(|peer| peer.id).collect();
                Ok(())
            }
            Output::Alarm(alarm) => self.on_alarm(node, &alarm),
            Output::Found(finding) => self.on_finding(node, finding),
            Output::Stop { reason } => {
                let what = format!("node {id} stops: {reason}");
                Err(Failure::correctness("stop", what))
            }
        }
    }

    fn persist(&mut self, node: usize, write: WriteBatch) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        self.emit_trace(node, || describe_write(&write));
        for entry in &write.entries {
            self.digest.number(entry.term);
            self.digest.bytes(&entry.data);
        }
        for pending in &write.pending_added {
            self.digest.bytes(&pending.event);
            self.promises.on_promised(id, &pending.event);
        }
        if let Some(head) = write.signed {
            self.checkpoints.on_stored(id, head, &self.log)?;
        }
        let added = write.pending_added.clone();
        self.nodes[node].disk.persist(write, self.options.plant);
        if self.options.plant == Some(InjectedBug::AnswerBeforeCommit) {
            for pending in added {
                self.answer_too_early(node, &pending.event)?;
            }
        }
        Ok(())
    }

    pub(super) fn send(&mut self, node: usize, to: NodeId, bytes: Vec<u8>) -> Result<(), Failure> {
        let from = self.nodes[node].id;
        self.digest.bytes(&bytes);
        self.statistics.messages += 1;
        if let Ok(PeerMessage::Cosignature(signed)) = PeerMessage::decode(&bytes) {
            self.checkpoints.on_sent(from, &signed, &self.log)?;
        }
        let fate = self.network.send(&self.options, from, to, bytes);
        for letter in fate.letters {
            let queued_ms = match self.thin_link.as_mut().filter(|_| !self.is_healed) {
                Some(link) => link.carry(to, letter.bytes.len(), self.now_ms),
                None => Some(0),
            };
            if let Some(queued_ms) = queued_ms {
                self.after(queued_ms + letter.delay_ms, SimEvent::Arrive(letter));
            }
        }
        if fate.is_reported {
            self.after(1, SimEvent::Broken { node, peer: to });
        }
        Ok(())
    }

    fn on_alarm(&mut self, node: usize, alarm: &Alarm) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        self.emit_trace(node, || format!("alarm: {alarm:?}"));
        let is_expected = match alarm {
            Alarm::PeerMessageRefused { .. } => {
                self.statistics.refused += 1;
                self.options.strayed > 0
            }
            Alarm::CatchingUp { .. } | Alarm::Removed => true,
            Alarm::CaughtUp { .. } => {
                self.statistics.caught_up += 1;
                true
            }
            Alarm::LeaderClockAhead { .. } => {
                self.options.clock_far_ahead || self.options.clock_steps
            }
            Alarm::BatchRefused { .. } | Alarm::RootsDiffer { .. } => false,
            Alarm::ProgramTooOld { .. } => self.options.members_change,
        };
        if !is_expected {
            let what = format!("node {id}, among honest nodes: {alarm:?}");
            return Err(Failure::correctness("alarms", what));
        }
        Ok(())
    }

    fn plant_in_leaves(&self, node: usize, first: u64, leaves: &mut [Vec<u8>]) {
        if self.options.plant == Some(InjectedBug::StepNotWanted) {
            leaves.iter_mut().for_each(take_a_voter);
        }
        let is_planted = self.options.plant == Some(InjectedBug::LeafChanged);
        if is_planted && node == 0 && first > 20 {
            let byte = leaves[0].last_mut().expect("a leaf is not empty");
            *byte ^= 1;
        }
    }

    /// Checks a node whose outputs have all been performed.
    fn observe(&mut self, node: usize) -> Result<(), Failure> {
        let Some(replica) = self.nodes[node].replica.as_ref() else {
            return Ok(());
        };
        if let Some(quarantine) = replica
            .quarantine()
            .filter(|_| self.options.plant.is_none())
        {
            let what = format!("node {}, with intact data: {quarantine:?}", replica.node());
            return Err(Failure::correctness("alarms", what));
        }
        if replica.role() == Role::Leader {
            self.leaders.observe(replica.term(), replica.node())?;
        }
        if self.options.plant == Some(InjectedBug::LeafChanged) {
            return Ok(());
        }
        self.roots.observe(replica, &self.log)
    }
}

fn describe_write(write: &WriteBatch) -> String {
    let mut told = "persists".to_owned();
    if let (Some(first), Some(last)) = (write.entries.first(), write.entries.last()) {
        told += &format!(
            " entries {}..={} (term {})",
            first.index, last.index, last.term
        );
    }
    if let Some(state) = write.hard_state {
        told += &format!(
            " term {} vote {} commit {}",
            state.term, state.vote, state.commit
        );
    }
    if let Some(head) = write.signed {
        told += &format!(" signed head {}", head.size);
    }
    if let Some(start) = write.restarted {
        told += &format!(" restarts after entry {}", start.index);
    }
    if let Some(start) = write.compacted {
        told += &format!(" compacts up to entry {}", start.index);
    }
    told + &format!(
        " promises +{} -{}",
        write.pending_added.len(),
        write.pending_removed.len()
    )
}
