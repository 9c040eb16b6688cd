//! Makes this computer a learner of a park that has outlived the office's node.

use std::collections::BTreeMap;
use std::path::Path;

use tr::tr;
use wattle_client::Client;
use wattle_client::roster::Roster;
use wattle_formats::admission::Admission;
use wattle_formats::event::Action;
use wattle_formats::hex;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_words::shown;

use super::copies::LedgerCopy;
use super::members::{Member, Survey};
use super::{NETWORK_KEY, Restore, STAGING};
use crate::operator::node::init::RECORD_FILE;
use crate::operator::node::members::later_members;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::exports::ledger_copy;
use crate::shared::files::folder;
use crate::shared::machines::enrollment::retired::RetiredNode;
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;

impl Restore<'_> {
    pub(super) fn rejoin(
        &self,
        leader: &Member,
        survey: &Survey,
        newest: &LedgerCopy,
    ) -> Result<(), Failure> {
        let text = tr!(
            "The park is still running at {}, so nothing needs restoring. This computer joins it, \
             and the office's old node is removed.",
            leader.url
        );
        inform!("{text}");
        self.check_passphrase_is_known(leader)?;
        self.confirm()?;

        let urls = [leader.url.clone()];
        let settings = self.probe_settings().with_urls(&urls);
        let park = messages::suppressed(|| Park::open(&settings))?;
        let is_active = |key: &PublicKey| park.client.key(key).is_ok_and(|it| it.revoked.is_none());
        let keys = [REGISTRAR_KEY, TREASURER_KEY].map(|name| self.find_key(name, &is_active));
        let keys: Vec<_> = keys.into_iter().collect::<Result<_, _>>()?;
        let registrar = &keys[0].key;
        // No backup has the network key.
        let network_key = park.private_client(registrar.clone()).network_key()?;
        let network_key = format!("{}\n", hex::encode(&network_key));

        let nodes = park.client.park()?.nodes;
        let progress = self.progress(&park.genesis, nodes.iter().map(|node| node.id))?;
        if progress.address.host.is_none() {
            let what = tr!("the park's other nodes could not reach this computer");
            return Err(Failure::usage(what, tr!("omit {}", "--other-computers no")));
        }
        self.fetch_files(newest, false, &keys)?;
        folder::replace(&self.office.join(NETWORK_KEY), network_key.as_bytes())?;

        let settings = self.office_settings().with_urls(&urls);
        let park = messages::suppressed(|| Park::open(&settings))?;
        let old = self.local().map(|local| &local.node);
        if let Some(old) = old.and_then(|node| RetiredNode::open(node, park.genesis.park())) {
            let running =
                ledger_copy::LedgerCopy::Running(Box::new(park.private_client(registrar.clone())));
            old.compare(&running, self.office)?;
        }
        let lost = self.remove_lost_nodes(&survey.own, registrar, &park)?;
        let mut peers = BTreeMap::from_iter(self.update_roster(&park.client)?.peers());
        peers.retain(|node, _| !lost.contains(&NodeId(*node)));
        self.build_node(&progress, Vec::from_iter(peers), |record| {
            let members = later_members(&park)?;
            let recorded = park.submit_plain(registrar, Action::RegisterNode(record))?;
            recorded.check()?;
            let event = Box::new(recorded.event);
            Ok(Admission::Registered { event, members }.to_file())
        })?;

        self.put_in_place(&progress, &park.genesis)
    }

    /// Only the registrar's key can register a node.
    fn check_passphrase_is_known(&self, leader: &Member) -> Result<(), Failure> {
        let Some(file) = &self.args.forgot_passphrase else {
            return Ok(());
        };
        Err(Failure::new(
            Exit::Failure,
            tr!("a running park needs the office's new keys first"),
            tr!(
                "run the following, which fails at the lost node's certificate. Then restore \
                 without --forgot-passphrase, and run it again: wattle recovery replace computer \
                 --url {0} --with {1}",
                shown::value(&leader.url),
                shown::path(file)
            ),
        ))
    }

    /// An interrupted attempt may have registered a node that never ran.
    fn remove_lost_nodes(
        &self,
        own: &[NodeId],
        registrar: &SigningKey,
        park: &Park<'_>,
    ) -> Result<Vec<NodeId>, Failure> {
        let staged = staged_node(&self.office.join(STAGING));
        let mut lost = Vec::new();
        for node in park.client.park()?.nodes {
            let is_staged = staged
                .as_ref()
                .is_some_and(|it| it.node.record() == node.record());
            if !own.contains(&node.id) && !is_staged {
                continue;
            }
            if node.wanted != Some(NodeStanding::Removed) {
                let action = Action::SetNodeStanding {
                    node: node.id,
                    standing: NodeStanding::Removed,
                };
                park.submit_plain(registrar, action)?.check()?;
            }
            lost.push(node.id);
        }
        Ok(lost)
    }

    /// Saves the leader's addresses, which the backup may lack and the next restore will need.
    fn update_roster(&self, client: &Client) -> Result<Roster, Failure> {
        let saved = Roster::read(self.office);
        let roster = saved.updated(client).unwrap_or(saved);
        let written = roster.write(self.office);
        written.map_err(|error| Failure::file("write", self.office, &error))?;
        Ok(roster)
    }
}

fn staged_node(staging: &Path) -> Option<NodeFile> {
    NodeFile::read(&staging.join(RECORD_FILE)).ok()
}
