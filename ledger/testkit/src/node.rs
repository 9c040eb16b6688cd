//! The signatures of a park's node.

use std::collections::BTreeMap;

use wattle_formats::batch::Batch;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::cosignature::Cosignature;
use wattle_formats::log::note::Note;
use wattle_formats::log::tiles::TileBuilder;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// A node that leads in term 1, and whose signature alone seals the log.
#[derive(Debug, Clone)]
pub struct Node {
    id: NodeId,
    log: SigningKey,
    cosigner: SigningKey,
    batch: SigningKey,
}

impl Node {
    /// The node with these log, cosigner and batch keys.
    pub fn new(id: NodeId, [log, cosigner, batch]: [SigningKey; 3]) -> Node {
        Node {
            id,
            log,
            cosigner,
            batch,
        }
    }

    /// Signs a batch of events for a park.
    pub fn batch(&self, park: Hash, time: Timestamp, events: Vec<Vec<u8>>) -> Batch {
        Batch::sign(park, (self.id, &self.batch), 1, time, events)
    }

    /// A checkpoint that is signed, and cosigned at a time in seconds.
    pub fn checkpoint(&self, genesis: &Genesis, (size, root): (u64, Hash), seconds: u64) -> Note {
        let checkpoint =
            Checkpoint::new(genesis.origin(), size, root).expect("the origin is valid");
        let mut note = checkpoint.to_note();
        let cosignature = Cosignature::sign(&checkpoint.text(), seconds, &self.cosigner);
        let cosignature = cosignature.expect("the time is valid");
        let name = genesis.cosigner_name(self.id);
        let line = cosignature.to_note_signature(&name, &self.cosigner.public());
        for line in [checkpoint.sign(&self.log), line.expect("the name is valid")] {
            note.add(line).expect("a note has room for two signatures");
        }
        note
    }

    /// The files of a sealed export, by path. The leaves need not be a valid log.
    pub fn export(
        &self,
        genesis: &Genesis,
        leaves: &[Vec<u8>],
        seconds: u64,
    ) -> BTreeMap<String, Vec<u8>> {
        let mut builder = TileBuilder::new();
        for leaf in leaves {
            builder.push(leaf);
        }
        let note = self.checkpoint(genesis, (leaves.len() as u64, builder.root()), seconds);
        let tiles = builder.take_full().into_iter().chain(builder.partials());
        let files = tiles.map(|file| (file.path.to_string(), file.bytes));
        files
            .chain([("checkpoint".to_owned(), note.to_string().into_bytes())])
            .collect()
    }
}
