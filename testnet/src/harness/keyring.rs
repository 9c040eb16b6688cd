//! The keys of a testnet's people, meters and nodes, all derived from one seed.
//!
//! Only a testnet holds all keys in one place. The seed is random for each run, or fixed to make a
//! recording reproducible.

use std::fmt::Debug;
use std::fs;
use std::path::Path;

use wattle_defaults::park::AdministrativeKeys;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;

use crate::harness::profile::ParkProfile;

/// The domain separator for key derivation.
const DOMAIN: &[u8] = b"wattle/testnet/key/v0\n";

/// Who signs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Signer {
    /// The park's registrar.
    Registrar,
    /// The park's treasurer.
    Treasurer,
    /// The regulator, who signs requests only.
    Regulator,
    /// A tenant, by index in the list of participants.
    Tenant(usize),
    /// A meter, by index in the list of meters.
    Meter(usize),
}

/// One of the five keys of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeKey {
    /// Names the peer on the network.
    Transport,
    /// Signs checkpoints.
    Log,
    /// Cosigns checkpoints.
    Cosigner,
    /// Signs batch headers.
    Batch,
    /// Signs receipts.
    Receipt,
}

/// All keys of one testnet.
#[derive(Clone)]
pub struct Keyring {
    seed: [u8; 32],
    /// Seeds of the first tenants, if their order is fixed.
    tenants: Vec<[u8; 32]>,
}

impl Keyring {
    /// The keys that follow from a seed.
    #[must_use]
    pub fn from_seed(seed: [u8; 32]) -> Self {
        Self {
            seed,
            tenants: Vec::new(),
        }
    }

    /// Public keys for a reproducible recording of these inputs. Other inputs, or another version,
    /// give another park, because a verifier rejects two histories of one park.
    #[must_use]
    pub(crate) fn of_sample(inputs: &dyn Debug) -> Self {
        let text = format!("{} {inputs:?}", env!("CARGO_PKG_VERSION"));
        Self::from_seed(sha256(&[text.as_bytes()]).0)
    }

    /// Assigns the tenants' keys in ascending order. Auctions break rounding ties by public key,
    /// so this makes every bill independent of the seed.
    #[must_use]
    pub fn with_sorted_tenants(self, count: usize) -> Self {
        let mut tenants: Vec<[u8; 32]> = (0..count)
            .map(|place| self.seed(&Signer::Tenant(place)))
            .collect();
        tenants.sort_by_cached_key(|seed| SigningKey::from_seed(seed).public());
        Self { tenants, ..self }
    }

    fn derived(&self, label: &str) -> [u8; 32] {
        sha256(&[DOMAIN, &self.seed, label.as_bytes()]).0
    }

    /// The seed of a signer's key.
    #[must_use]
    pub fn seed(&self, signer: &Signer) -> [u8; 32] {
        self.derived(&match signer {
            Signer::Registrar => "registrar".to_owned(),
            Signer::Treasurer => "treasurer".to_owned(),
            Signer::Regulator => "regulator".to_owned(),
            Signer::Tenant(place) if *place < self.tenants.len() => return self.tenants[*place],
            Signer::Tenant(place) => format!("tenant {place}"),
            Signer::Meter(place) => format!("meter {place}"),
        })
    }

    /// A signer's key.
    #[must_use]
    pub fn key(&self, signer: &Signer) -> SigningKey {
        SigningKey::from_seed(&self.seed(signer))
    }

    /// Any other key, derived from a unique name.
    #[must_use]
    pub(crate) fn named(&self, name: &str) -> SigningKey {
        SigningKey::from_seed(&self.derived(&format!("named {name}")))
    }

    /// One of a node's keys.
    #[must_use]
    pub(crate) fn node_key(&self, node: NodeId, key: NodeKey) -> SigningKey {
        SigningKey::from_seed(&self.derived(&format!("node {node} {key:?}")))
    }

    /// A node that leads and seals alone.
    pub(crate) fn leader(&self, node: NodeId) -> wattle_testkit::Node {
        let keys = [NodeKey::Log, NodeKey::Cosigner, NodeKey::Batch];
        wattle_testkit::Node::new(node, keys.map(|key| self.node_key(node, key)))
    }

    /// A node as a genesis lists it.
    #[must_use]
    pub(crate) fn node_record(&self, node: NodeId, building: BuildingId) -> NodeRecord {
        let public = |key| self.node_key(node, key).public();
        NodeRecord {
            id: node,
            building,
            transport: public(NodeKey::Transport),
            log: public(NodeKey::Log),
            cosigner: public(NodeKey::Cosigner),
            batch: public(NodeKey::Batch),
            receipt: public(NodeKey::Receipt),
        }
    }

    /// Writes `NAME.pem` without a passphrase for each tenant and administrative role.
    pub(crate) fn write_files(
        &self,
        profile: &ParkProfile,
        directory: &Path,
    ) -> anyhow::Result<()> {
        fs::create_dir_all(directory)?;
        let offices = [
            ("registrar", Signer::Registrar),
            ("treasurer", Signer::Treasurer),
            ("regulator", Signer::Regulator),
        ];
        let tenants = profile.participants.iter().enumerate();
        let tenants = tenants.map(|(index, tenant)| (tenant.name.as_str(), Signer::Tenant(index)));
        for (name, signer) in offices.into_iter().chain(tenants) {
            let path = directory.join(format!("{name}.pem"));
            wattle_client::keyfile::write(&path, &self.seed(&signer), None)?;
        }
        Ok(())
    }

    /// The public keys of the administrative roles.
    pub(crate) fn offices(&self) -> AdministrativeKeys {
        AdministrativeKeys {
            registrar: self.key(&Signer::Registrar).public(),
            treasurer: self.key(&Signer::Treasurer).public(),
            regulator: self.key(&Signer::Regulator).public(),
        }
    }
}

/// A new seed from the operating system.
pub(crate) fn random_seed() -> anyhow::Result<[u8; 32]> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(|error| anyhow::anyhow!("{error}"))?;
    Ok(seed)
}
