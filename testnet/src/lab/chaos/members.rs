//! Changes the park's membership while it runs, following the operator's procedure in
//! docs/guides/operator/cluster.md.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use wattle_client::api::Status;
use wattle_client::author::Author;
use wattle_formats::admission::Admission;
use wattle_formats::event::{Action, rotation_message};
use wattle_formats::genesis::policy;
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::{NODES_MAX, VOTERS_MAX};
use wattle_formats::log::Policy;
use wattle_formats::nodes::{NodeRecord, NodeStanding};
use wattle_formats::registration::NodeId;
use wattle_market::Timestamp;
use wattle_market::point::BuildingId;

use super::HEALED_MAX;
use super::caller::{Addresses, Caller};
use super::disk::SmallDisk;
use super::fault::Fault;
use super::network::Network;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{NodeProcess, Park, client, wait_for};
use crate::lab::random::Random;

/// The members, and what is needed to change them.
pub(super) struct Members<'a> {
    park: &'a Park,
    pub(super) network: Box<dyn Network>,
    newcomers: Vec<NodeProcess>,
    /// Current and prospective voters, in the order in which they joined.
    present: Vec<NodeRecord>,
    /// A founding node's small disk. That node stays until its log outgrows the disk.
    disk: Option<&'a SmallDisk>,
    removed: Vec<RemovedNode>,
    addresses: &'a Addresses,
    registrar: Author,
    /// Every key that the registrar has had.
    pub(super) registrars: Vec<SigningKey>,
    caller: Caller<'a>,
    start: Instant,
}

/// A removed node, which runs on until a seal follows its removal.
struct RemovedNode {
    node: NodeId,
    /// The log size when the node was first seen to be unlisted.
    gone_at: Option<u64>,
}

impl<'a> Members<'a> {
    pub(super) fn new(
        park: &'a Park,
        network: Box<dyn Network>,
        disk: Option<&'a SmallDisk>,
        addresses: &'a Addresses,
        keyring: &Keyring,
    ) -> anyhow::Result<Members<'a>> {
        let first = client(&park.urls_from(BuildingId(1)))?;
        let key = keyring.key(&Signer::Registrar);
        Ok(Members {
            park,
            network,
            newcomers: Vec::new(),
            present: park.genesis().body().nodes.clone(),
            disk,
            removed: Vec::new(),
            addresses,
            registrars: vec![key.clone()],
            registrar: Author::fetch(&first, park.genesis().park(), key)?,
            caller: Caller::new(addresses, 0)?,
            start: Instant::now(),
        })
    }

    pub(super) fn ids(&self) -> Vec<NodeId> {
        self.present.iter().map(|record| record.id).collect()
    }

    pub(super) fn node(&self, id: NodeId) -> anyhow::Result<&NodeProcess> {
        let mut nodes = self.park.nodes().iter().chain(&self.newcomers);
        nodes
            .find(|node| node.id() == id)
            .context("a node of the park")
    }

    /// The status of each member.
    pub(super) fn statuses(&self) -> anyhow::Result<Vec<Status>> {
        let ids = self.ids().into_iter();
        ids.map(|id| self.node(id)?.status()).collect()
    }

    /// The next change, which keeps the number of voters at the initial number or one above. `None`
    /// while a change is in progress, or once no more nodes can be registered.
    pub(super) fn next_change(&mut self, random: &mut Random) -> anyhow::Result<Option<Fault>> {
        let founders = self.park.nodes().len();
        let now = self.present.len();
        let is_full = founders + self.newcomers.len() >= NODES_MAX;
        if is_full || !self.is_settled()? {
            return Ok(None);
        }
        if now <= founders && now < VOTERS_MAX {
            let next = founders + self.newcomers.len() + 1;
            return Ok(Some(Fault::Joins(NodeId(next as u64))));
        }
        let mut ids = self.ids();
        if let Some(disk) = self.disk.filter(|disk| ids.contains(&disk.node())) {
            if disk.is_short() {
                return Ok(Some(Fault::Leaves(disk.node())));
            }
            ids.retain(|id| *id != disk.node());
        }
        let place = random.below(u32::try_from(ids.len())?);
        let node = ids[usize::try_from(place)?];
        Ok(Some(match random.below(2) {
            // The others are a majority.
            0 if now >= 4 => Fault::Dies(node),
            _ => Fault::Leaves(node),
        }))
    }

    /// Registers a new node, starts it with only its keys, and requests its promotion to voter.
    pub(super) fn join(&mut self, id: NodeId) -> anyhow::Result<()> {
        let ids = self.ids().into_iter();
        let others: Vec<&NodeProcess> = ids.map(|id| self.node(id)).collect::<Result<_, _>>()?;
        let (mut node, record) = self.park.newcomer(id, &others)?;
        let event = self
            .registrar
            .sign(Action::RegisterNode(record.clone()), Timestamp(0));
        self.caller.submit(&event)?;
        let event = Box::new(event);
        let members = self.present.clone();
        fs::write(
            self.park.registration(id),
            Admission::Registered { event, members }.to_file(),
        )?;
        self.network.connect(&mut node)?;
        node.start_and_wait()?;
        self.newcomers.push(node);
        self.present.push(record);
        self.set_standing(id, NodeStanding::Voter)
    }

    pub(super) fn rotate_registrar(&mut self) -> anyhow::Result<()> {
        let park = self.registrar.park();
        let old = self.registrar.public();
        let key = SigningKey::from_seed(&old.0);
        let new = key.public();
        let proof = key.sign(&rotation_message(&park, &old, &key.public()));
        self.caller.submit(
            &self
                .registrar
                .sign(Action::RotateKey { new, proof }, Timestamp(0)),
        )?;
        self.registrar = Author::new(park, key.clone(), 1);
        self.registrars.push(key);
        // A node that has not applied the rotation would reject the new key.
        wait_for(
            "all members to know the new key",
            HEALED_MAX + self.start.elapsed(),
            || {
                for id in self.ids() {
                    client(&[self.node(id)?.url().to_owned()])?.key(&new)?;
                }
                Ok(Some(()))
            },
        )
    }

    /// The registrar removes a node. It is stopped once that is sealed, if it still runs.
    pub(super) fn remove(&mut self, node: NodeId) -> anyhow::Result<()> {
        self.set_standing(node, NodeStanding::Removed)?;
        self.present.retain(|record| record.id != node);
        let gone_at = None;
        self.removed.push(RemovedNode { node, gone_at });
        Ok(())
    }

    pub(super) fn set_standing(
        &mut self,
        node: NodeId,
        standing: NodeStanding,
    ) -> anyhow::Result<()> {
        let action = Action::SetNodeStanding { node, standing };
        let event = self.registrar.sign(action, Timestamp(0));
        self.caller.submit(&event).map(drop)
    }

    /// Whether every member votes and no removed node still runs. If so, clients get the members'
    /// addresses.
    fn is_settled(&mut self) -> anyhow::Result<bool> {
        let ids = self.ids();
        let statuses = ids
            .iter()
            .filter_map(|id| self.node(*id).ok()?.status().ok());
        // Use the status of the node with the longest log.
        let Some(status) = statuses.max_by_key(|status| status.tree_size) else {
            return Ok(false);
        };
        for leaving in std::mem::take(&mut self.removed) {
            let left = self.stop_if_sealed(leaving, &status)?;
            self.removed.extend(left);
        }
        let mut voters = ids.clone();
        voters.sort_unstable();
        let is_settled = self.removed.is_empty() && status.voters == voters;
        if is_settled {
            let urls = ids
                .into_iter()
                .map(|id| Ok(self.node(id)?.url().to_owned()));
            self.addresses.set(urls.collect::<anyhow::Result<_>>()?);
        }
        Ok(is_settled)
    }

    /// Whether no dead node still counts as a voter, so that the park can tolerate another failure.
    pub(super) fn tolerates_failure(&mut self) -> anyhow::Result<bool> {
        self.is_settled()?;
        let mut removed = self.removed.iter();
        let is_gone = |removed: &RemovedNode| {
            let runs = self.node(removed.node).is_ok_and(NodeProcess::is_started);
            runs || removed.gone_at.is_some()
        };
        Ok(removed.all(is_gone))
    }

    /// Stops a removed node if a seal follows its removal; otherwise it is still leaving.
    fn stop_if_sealed(
        &mut self,
        removed: RemovedNode,
        status: &Status,
    ) -> anyhow::Result<Option<RemovedNode>> {
        let RemovedNode { node, gone_at } = removed;
        let is_listed = status.voters.contains(&node) || status.learners.contains(&node);
        let gone_at = gone_at.or((!is_listed).then_some(status.tree_size));
        let sealed = status.sealed.as_ref().map_or(0, |sealed| sealed.size);
        if gone_at.is_none_or(|size| sealed < size) {
            return Ok(Some(RemovedNode { node, gone_at }));
        }
        let process = self.node(node)?;
        process.stop()?;
        // A run of hours has hundreds of them, each with the whole log. The small disk is a mount
        // point, which cannot be deleted, and is released at the end.
        if self.disk.is_none_or(|disk| disk.node() != node) {
            let data = process.data();
            fs::remove_dir_all(data).with_context(|| format!("deleting {}", data.display()))?;
        }
        self.network.remove(node);
        Ok(None)
    }

    /// Waits until all members vote and all removed nodes have stopped. A new node may have to
    /// fetch the whole log, so the timeout includes the time spent writing it.
    pub(super) fn settle(&mut self) -> anyhow::Result<()> {
        let start = Instant::now();
        let time_max = HEALED_MAX + self.start.elapsed();
        while !self.is_settled()? {
            if start.elapsed() > time_max {
                let ids = self.ids();
                bail!("timed out after {time_max:?} waiting for the votes of {ids:?}");
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Ok(())
    }

    /// The policy that trusts those who vote at the end.
    pub(super) fn policy(&self) -> Policy {
        let mut voters = self.present.clone();
        voters.sort_unstable_by_key(|record| record.id);
        policy(self.park.genesis(), &voters)
    }

    /// Asks all members to stop and waits for them.
    pub(super) fn stop(&self) -> anyhow::Result<()> {
        let stopped: Vec<_> = self
            .ids()
            .into_iter()
            .map(|id| self.node(id)?.stop())
            .collect();
        stopped.into_iter().collect()
    }
}
