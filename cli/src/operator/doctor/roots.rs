//! Compares the ledgers of the nodes by their root hashes.

use wattle_client::api::{Fault, FaultCode, Status};
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_reports::checks::fault::describe;
use wattle_reports::checks::node::Problem;

use super::{Observations, ObservedNode};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// Fetches each node's root at the sizes where other nodes last sealed.
pub(super) fn fetch(nodes: &mut [ObservedNode], settings: &Settings) -> Result<(), Failure> {
    let sealed = |node: &ObservedNode| Some(node.status.as_ref().ok()?.sealed.as_ref()?.size);
    let sizes: Vec<u64> = nodes.iter().filter_map(sealed).collect();
    for node in nodes {
        let own = sealed(node);
        for size in sizes.iter().filter(|size| Some(**size) < own) {
            let client = settings.client_of(std::slice::from_ref(&node.url))?;
            let root = client.checkpoint_of(*size).ok().and_then(|text| {
                let note = Note::parse(text.as_bytes()).ok()?;
                Some((*size, *Checkpoint::parse(note.text()).ok()?.root()))
            });
            node.earlier_roots.extend(root);
        }
    }
    Ok(())
}

/// The conflicts that the nodes do not list themselves.
pub(super) fn compare(seen: &Observations) -> Vec<Problem> {
    let nodes: Vec<_> = seen.nodes.iter().filter_map(known_roots).collect();
    let mut problems = Vec::new();
    for (place, (one, roots)) in nodes.iter().enumerate() {
        let differing = nodes[..place].iter().find(|(other, others)| {
            let conflicts = |(size, root): &(u64, Hash)| {
                others
                    .iter()
                    .any(|other| other.0 == *size && other.1 != *root)
            };
            // Equal Raft indexes imply equal ledgers, except while entries are being fetched.
            let is_level =
                one.applied == other.applied && one.catches_up_to.or(other.catches_up_to).is_none();
            one.park == other.park
                && (roots.iter().any(conflicts) || (is_level && one.root != other.root))
        });
        let fault = differing.map(|(other, _)| {
            let lower = Some(one.node.min(other.node));
            Fault::new(FaultCode::LedgerForked, lower).about(one.node.max(other.node))
        });
        let unlisted = fault.filter(|it| !seen.faults.contains(it));
        problems.extend(unlisted.as_ref().map(describe));
    }
    problems
}

fn known_roots(node: &ObservedNode) -> Option<(&Status, Vec<(u64, Hash)>)> {
    let status = node.status.as_ref().ok()?;
    let mut roots = node.earlier_roots.clone();
    roots.push((status.tree_size, status.root));
    roots.extend(
        status
            .sealed
            .as_ref()
            .map(|sealed| (sealed.size, sealed.root)),
    );
    Some((status, roots))
}
