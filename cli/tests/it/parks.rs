//! A park of one node, founded by the command itself; its log and export are made by the ledger.

use std::fs;
use std::path::{Path, PathBuf};

use wattle_client::keyfile;
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::note::Note;
use wattle_formats::log::tiles::TileBuilder;
use wattle_formats::registration::{NodeId, Participant, ParticipantId};
use wattle_testkit::{Driver, Node};

use super::program::wattle;

const COSIGNED_AT: u64 = 1_782_000_000;

/// A founded park of one node.
pub(crate) struct Park {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) genesis: Genesis,
}

impl Park {
    /// `wattle node init`, then `wattle park init`.
    pub(crate) fn founded() -> Park {
        let folder = tempfile::tempdir().unwrap();
        let node = folder.path().join("node");
        wattle(&node, &["node", "init", "--id", "1", "--building", "1"]).succeeded();
        let record = node.join("node.json");
        let words = [
            "park",
            "init",
            "--no-passphrase",
            "--node",
            record.to_str().unwrap(),
        ];
        wattle(&folder.path().join("park"), &words).succeeded();
        let genesis = fs::read(folder.path().join("park/genesis")).unwrap();
        let genesis = Genesis::parse(&genesis).unwrap();
        Park { folder, genesis }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Genesis, a batch header, one registration and the seal that ends the batch.
    pub(crate) fn leaves(&self) -> Vec<Vec<u8>> {
        let registrar = keyfile::read(&self.path("park/registrar.pem"), None).unwrap();
        let mill = Participant {
            id: ParticipantId(1),
            name: "mill".to_owned(),
        };
        let event = self
            .driver()
            .sign(&registrar, Action::RegisterParticipant(mill));
        self.leaves_of(vec![event])
    }

    fn driver(&self) -> Driver {
        let keys = ["log", "cosigner", "batch"].map(|name| self.node_key(name));
        Driver::from_genesis(&self.genesis, Node::new(NodeId(1), keys))
    }

    /// Genesis, a batch of some events and the seal that ends it.
    pub(crate) fn leaves_of(&self, events: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        let mut driver = self.driver();
        let applied = driver.batch(events);
        assert!(
            applied.sealed.is_some(),
            "the first event is sealed with its batch"
        );
        driver.leaves
    }

    pub(crate) fn node_key(&self, name: &str) -> SigningKey {
        keyfile::read(&self.path("node/keys").join(format!("{name}.pem")), None).unwrap()
    }

    /// Writes the log as an export that the node's keys sign and cosign.
    pub(crate) fn export(&self, name: &str) -> PathBuf {
        self.export_of(name, &self.leaves())
    }

    /// The same, with the leaf at index `at` replaced.
    pub(crate) fn export_with(&self, name: &str, at: usize, leaf: &[u8]) -> PathBuf {
        let mut leaves = self.leaves();
        leaves[at] = leaf.to_vec();
        self.export_of(name, &leaves)
    }

    /// The signed checkpoint of the first leaves.
    pub(crate) fn checkpoint_of_first(&self, size: usize) -> String {
        let mut builder = TileBuilder::new();
        for leaf in &self.leaves()[..size] {
            builder.push(leaf);
        }
        self.signed(size as u64, builder.root()).to_string()
    }

    pub(crate) fn export_of(&self, name: &str, leaves: &[Vec<u8>]) -> PathBuf {
        let directory = self.path(name);
        for (path, bytes) in self
            .driver()
            .node
            .export(&self.genesis, leaves, COSIGNED_AT)
        {
            write(&directory.join(path), &bytes);
        }
        directory
    }

    /// A head that the node's keys sign and cosign.
    pub(crate) fn signed(&self, size: u64, root: Hash) -> Note {
        self.driver()
            .node
            .checkpoint(&self.genesis, (size, root), COSIGNED_AT)
    }
}

fn write(path: &Path, bytes: &[u8]) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, bytes).unwrap();
}
