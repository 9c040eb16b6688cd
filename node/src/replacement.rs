//! Finds out whether a restore has replaced this node while it was the only voter.
//!
//! Such a node needs nobody's vote, so it would continue a second ledger. The buildings that have
//! joined the restored park no longer connect to it, so it asks their addresses. It believes only
//! what the office has signed. The restored node never calls the old one, because a rehearsal of
//! the backup would do so too.

use std::time::Duration;

use tokio::task::JoinSet;
use wattle_client::api::SignedRestores;
use wattle_client::{Client, Trust};
use wattle_formats::hash::Hash;
use wattle_formats::recovery::Request;
use wattle_formats::registration::NodeId;

use crate::clones::marker;
use crate::config::Config;
use crate::event_loop::{Handle, View};
use crate::network::Outbound;
use crate::panics::contain;

/// How long a round waits for the members. The API opens only after the first.
const ANSWER_MAX: Duration = Duration::from_secs(3);
const PERIOD: Duration = Duration::from_secs(20);
const APPLY_PAUSE: Duration = Duration::from_millis(50);
/// Each restore registers a node, so a longer list is not a ledger's. The rest is ignored.
const PLANS_MAX: usize = wattle_formats::limits::NODES_MAX;

/// A restore that has replaced this node.
pub(crate) struct Replacement {
    pub(crate) restore: Hash,
    /// The host and port of the member that has shown it.
    pub(crate) shown_by: String,
}

pub(crate) struct Lookout {
    handle: Handle,
    network: Outbound,
    trust: Trust,
    /// The restores after which the operator has reinstated this node.
    ignored: Vec<Hash>,
}

impl Lookout {
    pub(crate) fn new(
        config: &Config,
        handle: Handle,
        network: Outbound,
    ) -> anyhow::Result<Lookout> {
        Ok(Lookout {
            handle,
            network,
            trust: Trust::of_park(&config.genesis),
            ignored: marker::ignored_restores(&config.data_dir)?,
        })
    }

    /// Repeats the round until it finds a replacement.
    pub(crate) async fn watch(self) -> Replacement {
        loop {
            tokio::time::sleep(PERIOD).await;
            if let Some(replacement) = self.round().await {
                return replacement;
            }
        }
    }

    /// Asks every member that is not connected, if this node is the only voter.
    pub(crate) async fn round(&self) -> Option<Replacement> {
        let mut members = self.ask(members_of_sole_voter).await?;
        let connected = self.network.connected();
        members.retain(|member| !connected.contains(member));

        let mut requests = JoinSet::new();
        let book = &self.network.addresses;
        for api in members
            .into_iter()
            .filter_map(|member| book.get(member).api)
        {
            let trust = self.trust.clone();
            requests.spawn_blocking(move || {
                let answer = contain(|| fetch(&api, trust)).ok()??;
                Some((api, answer))
            });
        }

        let deadline = tokio::time::Instant::now() + ANSWER_MAX;
        while let Ok(Some(result)) = tokio::time::timeout_at(deadline, requests.join_next()).await {
            if let Ok(Some((shown_by, answer))) = result
                && let Some(restore) = self.review(&answer).await
            {
                return Some(Replacement { restore, shown_by });
            }
        }
        None
    }

    /// The restore in a member's answer that replaces this node.
    async fn review(&self, answer: &SignedRestores) -> Option<Hash> {
        let plans = Vec::from_iter(answer.parsed().take(PLANS_MAX));

        // A rehearsal has only the voters of its own plans, and one may have a member's address.
        let restores = plans.iter().filter_map(|plan| plan.operation.restore());
        let mut voters = restores.flat_map(|restore| &restore.voters);
        if voters.any(|voter| voter.id == answer.node) {
            return None;
        }

        if !plans.is_empty() {
            self.await_own_log().await;
        }
        for plan in plans {
            let id = plan.id();
            if !self.ignored.contains(&id) && self.ask(move |view| replaces(&plan, view)).await? {
                return Some(id);
            }
        }
        None
    }

    /// A node that has just started applies its newest entries only once it leads again. Until
    /// then, it knows neither the history that a restore continues, nor which keys are revoked.
    async fn await_own_log(&self) {
        let is_behind =
            |view: &View| view.replica.applied_index() < view.replica.last_entry().index;
        let waiting = async {
            while self.ask(is_behind).await == Some(true) {
                tokio::time::sleep(APPLY_PAUSE).await;
            }
        };
        let _ = tokio::time::timeout(PERIOD, waiting).await;
    }

    async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Option<T> {
        let answer = self.handle.ask(|view| contain(|| question(view))).await;
        answer.ok()?.ok()
    }
}

/// The other members, unless one of them votes.
fn members_of_sole_voter(view: &View) -> Vec<NodeId> {
    let own = view.replica.node();
    let members = view.ledger().members();
    if members.membership().voters != [own] {
        return Vec::new();
    }

    let ids = members.records().map(|record| record.id);
    Vec::from_iter(ids.filter(|id| *id != own && members.is_in(*id)))
}

fn fetch(api: &str, trust: Trust) -> Option<SignedRestores> {
    let client = Client::new(&[format!("https://{api}")]).ok()?;
    let client = client.with_trust(trust).with_timeout(ANSWER_MAX);
    client.restores().ok()
}

/// Whether the office has signed a plan that continues this node's history without it.
///
/// A plan from before the node's registration is either in its ledger, or was abandoned for the
/// branch that the node is on. Every restore in its ledger precedes its registration.
fn replaces(plan: &Request, view: &View) -> bool {
    let Some(restore) = plan.operation.restore() else {
        return false;
    };
    let ledger = view.ledger();
    let registration = ledger.members().registered().get(&view.replica.node());

    restore.size > registration.map_or(0, |node| node.leaf)
        && restore.size <= view.history.size()
        && ledger.state().registry.authorize(plan).is_ok()
        && view.history.root_at(restore.size, &ledger.root()) == Some(restore.root)
}
