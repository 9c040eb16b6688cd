//! The faults that can be injected, and how each one ends.

use std::fmt;
use std::time::Instant;

use anyhow::Context;
use rustix::process::Signal;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;

use super::disk::SmallDisk;
use super::history::Write;
use super::members::Members;
use super::network::Flow;
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::park::NodeProcess;
use crate::lab::measure::quantiles;
use crate::lab::random::Random;

/// One injected fault or membership change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// `kill -9` of a node, or of the leader.
    Killed(Option<NodeId>),
    /// All nodes at once.
    AllKilled,
    /// The process is suspended with SIGSTOP.
    Paused(NodeId),
    /// The node's connections are closed, and new ones fail.
    CutOff(NodeId),
    /// Its connections stay open, but carry no data.
    Silent(NodeId),
    /// The last node's disk is full.
    FullDisk,
    /// It becomes a learner and then a voter again.
    LosesItsVote(NodeId),
    /// A node that is not in the genesis is registered, catches up and becomes a voter.
    Joins(NodeId),
    /// The registrar permanently removes a running node.
    Leaves(NodeId),
    /// `kill -9` of a node that never comes back; the registrar removes it.
    Dies(NodeId),
    /// The registrar's key is rotated.
    RegistrarRotates,
}

impl Fault {
    /// Draws a temporary fault among these nodes.
    pub(super) fn draw(random: &mut Random, nodes: &[NodeId]) -> Fault {
        let count = u32::try_from(nodes.len()).unwrap_or(u32::MAX);
        let node = nodes[random.below(count) as usize];
        match random.below(12) {
            0..=2 => Fault::Killed(None),
            3 => Fault::Killed(Some(node)),
            4 => Fault::AllKilled,
            5 | 6 => Fault::Paused(node),
            7 | 8 => Fault::CutOff(node),
            9 => Fault::Silent(node),
            10 => Fault::FullDisk,
            // The last voter keeps its vote.
            _ if count == 1 => Fault::Killed(Some(node)),
            _ => Fault::LosesItsVote(node),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Fault::Killed(None) => "leader killed",
            Fault::Killed(Some(_)) => "node killed",
            Fault::AllKilled => "all nodes killed",
            Fault::Paused(_) => "node paused",
            Fault::CutOff(_) => "node cut off",
            Fault::Silent(_) => "node silent",
            Fault::FullDisk => "disk full",
            Fault::LosesItsVote(_) => "vote taken and given back",
            Fault::Joins(_) => "node joined",
            Fault::Leaves(_) => "node removed",
            Fault::Dies(_) => "node dead for good",
            Fault::RegistrarRotates => "registrar key rotated",
        })
    }
}

/// Injects faults into a park and records them.
pub(super) struct FaultInjector<'a> {
    /// The nodes that belong to the park.
    pub(super) members: Members<'a>,
    disk: Option<&'a SmallDisk>,
    start: Instant,
    say: &'a (dyn Fn(&str) + Sync),
    /// The number of faults of each kind.
    pub(super) faults: Vec<(String, usize)>,
    /// When leaders were killed while the park could tolerate a failure, in microseconds since the
    /// start.
    leaders_gone: Vec<u64>,
    /// Nodes that are not running.
    away: Vec<NodeId>,
}

impl<'a> FaultInjector<'a> {
    pub(super) fn new(
        members: Members<'a>,
        disk: Option<&'a SmallDisk>,
        start: Instant,
        say: &'a (dyn Fn(&str) + Sync),
    ) -> FaultInjector<'a> {
        FaultInjector {
            members,
            disk,
            start,
            say,
            faults: Vec::new(),
            leaders_gone: Vec::new(),
            away: Vec::new(),
        }
    }

    /// Counts and logs a fault.
    fn note(&mut self, fault: &Fault) {
        let name = fault.to_string();
        (self.say)(&format!(
            "{:6.1} s  {fault:?}",
            self.start.elapsed().as_secs_f32()
        ));
        match self.faults.iter_mut().find(|(known, _)| *known == name) {
            Some((_, count)) => *count += 1,
            None => self.faults.push((name, 1)),
        }
    }

    pub(super) fn begin(&mut self, fault: &Fault) -> anyhow::Result<()> {
        if matches!(fault, Fault::FullDisk) && self.disk().is_none() {
            return Ok(());
        }
        self.note(fault);
        match fault {
            Fault::Killed(None) => {
                let ids = self.members.ids();
                let leads = |id: &NodeId| self.node(*id).ok()?.status().ok()?.leader;
                // A removed node can remain leader until the others learn of its removal.
                let leader = ids.iter().find_map(leads).filter(|id| ids.contains(id));
                if let Some(leader) = leader {
                    let counts = self.members.tolerates_failure()?;
                    self.kill(leader)?;
                    if counts {
                        self.leaders_gone.push(self.now());
                    }
                }
            }
            Fault::Killed(Some(node)) => self.kill(*node)?,
            Fault::AllKilled => {
                for node in self.members.ids() {
                    self.kill(node)?;
                }
            }
            Fault::Paused(node) => self.node(*node)?.signal(Signal::STOP)?,
            Fault::CutOff(node) => self.members.network.set(*node, Flow::Cut)?,
            Fault::Silent(node) => self.members.network.set(*node, Flow::Silent)?,
            Fault::FullDisk => self.disk().context("there is a small disk")?.fill()?,
            Fault::LosesItsVote(node) => {
                self.members.set_standing(*node, NodeStanding::Learner)?;
                self.members.set_standing(*node, NodeStanding::Voter)?;
            }
            Fault::RegistrarRotates => self.members.rotate_registrar()?,
            Fault::Joins(node) => self.members.join(*node)?,
            Fault::Leaves(node) => self.members.remove(*node)?,
            Fault::Dies(node) => {
                self.node(*node)?.kill()?;
                self.members.remove(*node)?;
            }
        }
        Ok(())
    }

    pub(super) fn end(&mut self, fault: &Fault) -> anyhow::Result<()> {
        match fault {
            Fault::Paused(node) => self.node(*node)?.signal(Signal::CONT)?,
            Fault::CutOff(node) | Fault::Silent(node) => {
                self.members.network.set(*node, Flow::Open)?;
            }
            Fault::FullDisk => {
                if let Some(disk) = self.disk() {
                    disk.free()?;
                    // The node has exited, or would at its next write. Restart it either way.
                    self.kill(disk.node())?;
                }
            }
            _ => {}
        }
        self.start_again()
    }

    /// Starts a membership change, unless one is in progress. Other faults continue meanwhile.
    pub(super) fn change_members(&mut self, random: &mut Random) -> anyhow::Result<()> {
        match self.members.next_change(random)? {
            Some(change) => self.begin(&change),
            None => Ok(()),
        }
    }

    /// Ends all remaining faults, and waits until all members vote.
    pub(super) fn heal(&mut self) -> anyhow::Result<()> {
        for id in self.members.ids() {
            self.members.network.set(id, Flow::Open)?;
            let node = self.node(id)?;
            if node.is_started() {
                node.signal(Signal::CONT)?;
            }
        }
        self.start_again()?;
        self.members.settle()
    }

    fn start_again(&mut self) -> anyhow::Result<()> {
        let away = std::mem::take(&mut self.away);
        for node in &away {
            self.node(*node)?.start()?;
        }
        for node in away {
            self.node(node)?.wait_until_ready(STEP_TIMEOUT)?;
        }
        Ok(())
    }

    fn kill(&mut self, node: NodeId) -> anyhow::Result<()> {
        self.node(node)?.kill()?;
        self.away.push(node);
        Ok(())
    }

    /// The small disk, while its node belongs to the park.
    fn disk(&self) -> Option<&'a SmallDisk> {
        let ids = self.members.ids();
        self.disk.filter(|disk| ids.contains(&disk.node()))
    }

    fn node(&self, id: NodeId) -> anyhow::Result<&NodeProcess> {
        self.members.node(id)
    }

    fn now(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    /// From each death of a leader to the end of the next write that began after it, in
    /// milliseconds: the median and the longest.
    pub(super) fn leader_gone(&self, writes: &[Write]) -> (u64, u64) {
        let gaps = self.leaders_gone.iter().filter_map(|gone| {
            let after = writes.iter().filter(|write| write.begun > *gone);
            let next = after.map(|write| write.answered).min()?;
            Some((next - gone) / 1_000)
        });
        quantiles(gaps.collect(), [500, 1_000]).into()
    }
}
