//! Asks the park's other machines what they have, and whether they still run the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::api::{Role, Status};
use wattle_client::is_host_and_port;
use wattle_client::roster::{Roster, host_and_port};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_state::ledger::Ledger;
use wattle_words::amount::plain;
use wattle_words::moment::minute_text;
use wattle_words::shown;

use super::copies::LedgerCopy;
use crate::operator::node::setup::answers::API_PORT;
use crate::shared::client::addresses::{self, PROBE_TIMEOUT};
use crate::shared::exports::backup::{self, BackupArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;
use crate::shared::terminal::output::Output;

/// How long a majority of the voters may take to elect a leader.
const ELECTION_MAX: Duration = Duration::from_secs(30);

/// What the office's files and the user say about the park's machines.
#[derive(Default)]
pub(super) struct Known {
    /// The nodes that setup has run.
    pub(super) own_nodes: BTreeSet<NodeId>,
    pub(super) own_urls: BTreeSet<String>,
    pub(super) rosters: Vec<Roster>,
    /// The learners that an earlier restore has left behind. They may have joined again since.
    pub(super) stranded: BTreeMap<NodeId, String>,
    /// The addresses that the user has given.
    pub(super) stated_urls: BTreeSet<String>,
}

/// An address that the user has given, and at which no node of the park has proved itself.
pub(super) struct SilentUrl {
    pub(super) url: String,
    /// The node that claims to be there, although its certificate is not valid for that address.
    uncertified: Option<NodeId>,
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
    pub(super) silent_urls: Vec<SilentUrl>,
}

impl SilentUrl {
    fn probe(url: &str, ledger: &Ledger, settings: &Settings) -> SilentUrl {
        let client = url
            .strip_prefix("https://")
            .and_then(|api| addresses::probe(api, settings));
        let status = client.and_then(|client| client.status().ok());
        let status = status.filter(|status| status.park == ledger.genesis().park());
        SilentUrl {
            url: url.to_owned(),
            uncertified: status.map(|status| status.node),
        }
    }

    pub(super) fn doubt(&self) -> String {
        match self.uncertified {
            Some(node) => tr!(
                "node {0} answers at {1}, but its certificate is not valid there",
                node,
                self.url
            ),
            None => tr!("no node of this park answers at {}", self.url),
        }
    }

    /// What lets an uncertified node be read.
    pub(super) fn remedy(&self) -> Option<String> {
        let api = self.url.strip_prefix("https://")?;
        Some(tr!(
            "renew that certificate as follows, and then repeat this command: wattle node \
             certificate --address {}",
            shown::value(format!("{}={api}", self.uncertified?))
        ))
    }
}

impl Member {
    pub(super) fn name(&self) -> String {
        format!("node-{}", self.status.node)
    }

    /// Compares with [`LedgerCopy::age`].
    pub(super) fn age(&self) -> (usize, u64) {
        (self.status.recovery.restores.len(), self.status.tree_size)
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
        let (mut answering, silent_urls) =
            messages::suppressed(|| ask_all(known, ledger, settings))?;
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
            voters.contains(&node) || learners.contains(&node) || members.node(node).is_none()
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
            silent_urls,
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

    pub(super) fn is_uncertified(&self, node: NodeId) -> bool {
        let mut all = self.silent_urls.iter();
        all.any(|silent| silent.uncertified == Some(node))
    }

    /// Where each of the other learners answers, or else was last known to be.
    pub(super) fn learner_urls(&self, known: &Known) -> BTreeMap<NodeId, String> {
        let mut urls = BTreeMap::from_iter(known.rosters.iter().flat_map(urls_of));
        for member in &self.answering {
            urls.insert(member.status.node, member.url.clone());
        }
        urls.retain(|node, _| self.other_learners.contains(node));
        urls
    }
}

fn urls_of(roster: &Roster) -> Vec<(NodeId, String)> {
    let apis = roster.apis();
    Vec::from_iter(apis.map(|(node, api)| (node, format!("https://{api}"))))
}

/// Asks each known address, and those that the answers list. Returns the nodes that answer, and
/// the user's addresses at which none does.
fn ask_all(
    known: &Known,
    ledger: &Ledger,
    settings: &Settings,
) -> Result<(Vec<Member>, Vec<SilentUrl>), Failure> {
    let saved = known.rosters.iter().flat_map(urls_of);
    let mut waiting = Vec::from_iter(saved.chain(known.stranded.clone()).map(|(_, url)| url));
    waiting.extend(known.own_urls.iter().chain(&known.stated_urls).cloned());

    let mut asked = BTreeSet::new();
    // A script may have the lost computer's own address in `WATTLE_URL`.
    let mut silent = &known.stated_urls - &known.own_urls;
    let mut answering = Vec::<Member>::new();
    while let Some(url) = waiting.pop() {
        if !asked.insert(url.clone()) {
            continue;
        }
        let Ok(client) = settings.client_of(std::slice::from_ref(&url)) else {
            continue;
        };
        let client = client.with_timeout(PROBE_TIMEOUT);
        let status = match client.status() {
            // Taking a running node for a lost one would split the park.
            Err(error) if error.needs_upgrade() => return Err(error.into()),
            status => status.ok(),
        };
        let Some(status) = status.filter(|status| status.park == ledger.genesis().park()) else {
            continue;
        };

        silent.remove(&url);
        if answering.iter().all(|own| own.status.node != status.node) {
            let listed = Roster::default().updated(&client).unwrap_or_default();
            waiting.extend(urls_of(&listed).into_iter().map(|(_, url)| url));
            answering.push(Member { url, status });
        }
    }

    let silent = silent
        .iter()
        .map(|url| SilentUrl::probe(url, ledger, settings));
    Ok((answering, silent.collect()))
}

/// The URL for a typed host, with or without its port and scheme. An empty line gives none.
pub(super) fn typed_url(typed: &str) -> Result<Option<String>, String> {
    let typed = plain(typed);
    let address = typed.trim_start_matches("https://").trim_end_matches('/');
    if address.is_empty() {
        return Ok(None);
    }

    let forms = [address.to_owned(), host_and_port(address, API_PORT)];
    let api = forms.into_iter().find(|form| is_host_and_port(form));
    let api = api.ok_or_else(|| tr!("Type an address such as 10.0.0.2 or 10.0.0.2:8080."))?;
    Ok(Some(format!("https://{api}")))
}

/// If the office's files name no node of this ledger, the office's is the one that founded or last
/// restored the park alone.
fn own_nodes(known: &Known, ledger: &Ledger) -> BTreeSet<NodeId> {
    let mut own = known.own_nodes.clone();
    if own
        .iter()
        .any(|node| ledger.members().node(*node).is_some())
    {
        return own;
    }

    let restore = ledger.state().registry.recovery().restores().last();
    let founders = &ledger.genesis().body().nodes;
    if let [only] = &restore.map_or(founders, |(_, restore)| &restore.voters)[..] {
        own.insert(only.id);
    }
    own
}
