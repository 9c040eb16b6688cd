//! Asks the park's other machines what they have, and whether they still run the ledger.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::api::{Role, Status};
use wattle_client::roster::Roster;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_state::ledger::Ledger;
use wattle_words::moment::minute_text;

use super::copies::LedgerCopy;
use crate::shared::client::addresses::PROBE_TIMEOUT;
use crate::shared::exports::backup::{self, BackupArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;
use crate::shared::terminal::output::Output;

/// How long a majority of the voters may take to elect a leader.
const ELECTION_MAX: Duration = Duration::from_secs(30);

/// What the office's files say about the park's machines.
#[derive(Default)]
pub(super) struct Known {
    /// The nodes that setup has run.
    pub(super) own_nodes: BTreeSet<NodeId>,
    pub(super) own_urls: BTreeSet<String>,
    pub(super) rosters: Vec<Roster>,
}

/// A node that answers.
pub(super) struct Member {
    pub(super) url: String,
    pub(super) status: Status,
}

pub(super) struct Survey {
    /// The most advanced comes first.
    pub(super) answering: Vec<Member>,
    /// The office's own nodes that are still members.
    pub(super) own: Vec<NodeId>,
    pub(super) other_voters: Vec<NodeId>,
    pub(super) other_learners: Vec<NodeId>,
}

impl Member {
    pub(super) fn name(&self) -> String {
        format!("node-{}", self.status.node)
    }

    /// Compares with [`LedgerCopy::age`].
    pub(super) fn age(&self) -> (usize, u64) {
        let recovery = self.status.recovery.as_ref();
        let restores = recovery.map_or(0, |recovery| recovery.restores.len());
        (restores, self.status.tree_size)
    }

    pub(super) fn line(&self) -> String {
        tr!(
            "{0}: answers at {1}, {2} entries up to {3}",
            self.name(),
            self.url,
            self.status.tree_size,
            minute_text(self.status.log_time_ms, self.status.utc_offset_minutes)
        )
    }

    /// Saves its ledger as a backup, which needs no leader.
    pub(super) fn download(
        &self,
        key: &Path,
        to: &Path,
        settings: &Settings,
    ) -> Result<(), Failure> {
        let mut settings = settings.with_urls(std::slice::from_ref(&self.url));
        settings.key = Some(key.to_owned());
        let args = BackupArgs {
            out: to.to_owned(),
            follow: false,
            uncompressed: false,
            full_round: true,
        };
        messages::suppressed(|| backup::run(&args, &settings, &mut Output::new(true, Vec::new())))
    }
}

impl Survey {
    /// Fails while the office's own node answers. `settings` have pinned the park.
    pub(super) fn take(
        known: &Known,
        newest: &LedgerCopy,
        settings: &Settings,
    ) -> Result<Survey, Failure> {
        let began = Instant::now();
        loop {
            let survey = Survey::once(known, newest, settings)?;
            if survey.leader().is_some() || !survey.can_elect() || began.elapsed() > ELECTION_MAX {
                return Ok(survey);
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn once(known: &Known, newest: &LedgerCopy, settings: &Settings) -> Result<Survey, Failure> {
        let ledger = &newest.source.ledger;
        let own_nodes = own_nodes(known, ledger);
        let mut answering = messages::suppressed(|| ask_all(known, ledger, settings));
        let is_own = |member: &&Member| {
            own_nodes.contains(&member.status.node) || known.own_urls.contains(&member.url)
        };
        if let Some(own) = answering.iter().find(is_own) {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the park's own computer still answers at {}", own.url),
                tr!("use that computer, or first run there: wattle setup --stop"),
            ));
        }

        // A registered node may have started since the copy was made.
        let members = ledger.members();
        let mut voters = members.membership().voters;
        let mut learners = Vec::from_iter(members.records().map(|record| record.id));
        learners.retain(|node| {
            !voters.contains(node) && members.wanted(*node) != Some(NodeStanding::Removed)
        });

        // A machine that was removed, or left behind by a restore, may still be running.
        answering.retain(|member| {
            let node = member.status.node;
            voters.contains(&node) || learners.contains(&node) || !is_recorded(node, ledger)
        });
        answering.sort_by_key(|member| std::cmp::Reverse(member.age()));
        if let Some(later) = answering.first().filter(|first| first.age() > newest.age()) {
            voters.clone_from(&later.status.voters);
            learners.clone_from(&later.status.learners);
        }

        let all = voters.iter().chain(&learners).copied();
        let own = Vec::from_iter(all.filter(|node| own_nodes.contains(node)));
        voters.retain(|node| !own.contains(node));
        learners.retain(|node| !own.contains(node));
        Ok(Survey {
            answering,
            own,
            other_voters: voters,
            other_learners: learners,
        })
    }

    pub(super) fn leader(&self) -> Option<&Member> {
        let mut electable = self.answering.iter().filter(|_| self.can_elect());
        electable.find(|member| member.status.role == Role::Leader)
    }

    /// Whether a majority of the voters answers.
    fn can_elect(&self) -> bool {
        self.answering.first().is_some_and(|first| {
            let voters = &first.status.voters;
            2 * voters.iter().filter(|node| self.answers(**node)).count() > voters.len()
        })
    }

    pub(super) fn answers(&self, node: NodeId) -> bool {
        let mut all = self.answering.iter();
        all.any(|member| member.status.node == node)
    }
}

/// Asks each known address, and those that the answers list.
fn ask_all(known: &Known, ledger: &Ledger, settings: &Settings) -> Vec<Member> {
    let urls_of =
        |roster: &Roster| Vec::from_iter(roster.apis().map(|(_, api)| format!("https://{api}")));
    let mut waiting = Vec::from_iter(known.rosters.iter().flat_map(urls_of));
    waiting.extend(known.own_urls.iter().cloned());

    let mut asked = BTreeSet::new();
    let mut answering = Vec::<Member>::new();
    while let Some(url) = waiting.pop() {
        if !asked.insert(url.clone()) {
            continue;
        }
        let Ok(client) = settings.client_of(std::slice::from_ref(&url)) else {
            continue;
        };
        let client = client.with_timeout(PROBE_TIMEOUT);
        if let Ok(status) = client.status()
            && status.park == ledger.genesis().park()
            && answering.iter().all(|own| own.status.node != status.node)
        {
            waiting.extend(Roster::default().updated(&client).iter().flat_map(urls_of));
            answering.push(Member { url, status });
        }
    }
    answering
}

/// If the office's files name no node of this ledger, the office's is the one that founded or last
/// restored the park alone.
fn own_nodes(known: &Known, ledger: &Ledger) -> BTreeSet<NodeId> {
    let mut own = known.own_nodes.clone();
    if own.iter().any(|node| is_recorded(*node, ledger)) {
        return own;
    }

    let restore = ledger.state().registry.recovery().restores().last();
    let founders = &ledger.genesis().body().nodes;
    if let [only] = &restore.map_or(founders, |(_, restore)| &restore.voters)[..] {
        own.insert(only.id);
    }
    own
}

fn is_recorded(node: NodeId, ledger: &Ledger) -> bool {
    ledger.members().records().any(|record| record.id == node)
}

pub(super) fn list(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", ")
}
