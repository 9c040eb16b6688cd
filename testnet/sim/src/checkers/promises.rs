//! A promised event is eventually recorded without its author's help, because nodes forward it to a
//! leader. Only another event with the same sequence number can take its place.

use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_ordered::{Map, Set};

/// Promises that nodes have stored, and what the log has recorded of them.
#[derive(Debug, Default)]
pub(crate) struct Promises {
    promised: Map<Hash, (PublicKey, u64)>,
    /// Who has promised each event.
    by: Map<Hash, Set<NodeId>>,
    recorded: Map<PublicKey, u64>,
    read: usize,
}

impl Promises {
    /// A node stores a promise.
    pub(crate) fn on_promised(&mut self, node: NodeId, event: &[u8]) {
        let event = SignedEvent::parse(event).expect("only events that decode are promised");
        let body = event.body();
        self.promised
            .insert(event.hash(), (body.author, body.sequence));
        self.by.entry(event.hash()).or_default().insert(node);
    }

    /// Whether some node has promised an event that is not in the log as read so far.
    pub(crate) fn is_open(&self, event: &Hash) -> bool {
        self.promised
            .get(event)
            .is_some_and(|place| !self.is_recorded(place))
    }

    /// Reads the leaves that were appended since the last time.
    pub(crate) fn read(&mut self, leaves: &[Vec<u8>]) {
        for leaf in &leaves[self.read..] {
            if let Ok(Entry::Event { signed, .. }) = Entry::decode(leaf) {
                let event = SignedEvent::parse(&signed).expect("the log records what decodes");
                self.recorded
                    .insert(event.body().author, event.body().sequence);
            }
        }
        self.read = leaves.len();
    }

    /// An event promised by one of `nodes` whose sequence number is not recorded yet. Promises by
    /// removed nodes do not count, because they cannot forward events.
    pub(crate) fn any_open(&self, nodes: &Set<NodeId>) -> Option<Hash> {
        let mut open = self.promised.iter().filter(|(event, place)| {
            let stays = !self.by[*event].is_disjoint(nodes);
            stays && !self.is_recorded(place)
        });
        open.next().map(|(event, _)| *event)
    }

    fn is_recorded(&self, (author, sequence): &(PublicKey, u64)) -> bool {
        self.recorded
            .get(author)
            .is_some_and(|recorded| recorded >= sequence)
    }
}
