//! Node configuration: [`RawConfig`] is the file as written, and [`Config`] its validated form.

use crate::clock::{ClockSettings, SPEED_MAX};
use crate::setup::{self, NodeSecrets, SetupError};
use crate::tls::{self, RawPublicTls, RawTls, Tls, TlsError};
use crate::webhooks::{self, Webhook};
use crate::witnesses::{NOTE_LINES_MAX, WITNESS_TIMEOUT};
use serde::{Deserialize, Serialize};
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use ureq::http::Uri;
use wattle_client::witness::WitnessClient;
use wattle_client::{Client, Trust, given, keyfile};
use wattle_formats::admission::Admission;
use wattle_formats::genesis::{Genesis, GenesisError};
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::FOLLOWED_LOGS_MAX;
use wattle_formats::log::note::{SignatureType, VerifierKey};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_formats::saved_text;
use wattle_ordered::Map;
use wattle_replica::config::SnapshotRule;
use wattle_words::display_name;

/// Size limit for the configuration file and each file that it names.
pub(crate) const FILE_BYTES_MAX: u64 = 1 << 24;

/// The TOML configuration file. Paths are relative to its directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawConfig {
    /// The node's id, in the genesis or its registration.
    pub node: u64,
    /// The data folder: store, history, keys, lock.
    pub data_dir: PathBuf,
    /// The signed genesis.
    pub genesis: PathBuf,
    /// The registrar's signed registration, of a node that is not in the genesis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registration: Option<PathBuf>,
    /// The private network's key, shared by all nodes of the park: 64 hexadecimal digits.
    pub network_key: PathBuf,
    /// A file whose first line is the passphrase of the node's keys, where they are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passphrase_file: Option<PathBuf>,
    /// A key that the registrar has added for this node, which signs the node's own events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event_key: Option<PathBuf>,
    /// Where the HTTP API listens; port 0 takes a free one.
    pub api_listen: String,
    /// The listen address for peers; port 0 picks a free port.
    pub p2p_listen: String,
    /// The API's TLS settings. Without them, it serves plain HTTP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<RawTls>,
    /// Whether a node without a certificate serves other computers, and starts although it has
    /// served TLS.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_http: bool,
    /// The address at which browsers reach this node, for invitations and alerts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_url: Option<String>,
    /// Ignored, because names are always private. A stored file can have it.
    #[serde(default, skip_serializing)]
    pub hide_names: bool,
    /// A publicly trusted certificate for that address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_tls: Option<RawPublicTls>,
    /// The file that lists the webhooks for alerts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhooks: Option<PathBuf>,
    /// Where the other nodes listen for peers.
    #[serde(default)]
    pub peers: Vec<RawPeer>,
    /// Park time settings. The default is the wall clock.
    #[serde(default)]
    pub clock: ClockSettings,
    /// Raft timing and limits.
    #[serde(default)]
    pub raft: RaftSettings,
    /// Witnesses that are asked to cosign what the park has sealed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub witness: Vec<RawWitness>,
    /// Logs whose checkpoints are recorded, with `event_key`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub follow: Vec<RawFollow>,
}

/// A witness of this park.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawWitness {
    /// The witness's submission prefix, like `http://10.0.0.9:7070`.
    pub url: String,
    /// The CAs trusted for its certificate. The default is the system's trust store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// Its verifier key, as `wattle witness init` prints it.
    pub vkey: String,
}

/// Another park's log that this node follows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawFollow {
    /// A node of the other park, like `https://10.1.0.2:8080`.
    pub url: String,
    /// The CAs trusted for its certificate. The default is the system's trust store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

/// Another node's address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawPeer {
    /// Its id.
    pub node: u64,
    /// IP address or host name, and port.
    pub address: String,
}

/// Raft timing and limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RaftSettings {
    /// Milliseconds of real time in a tick.
    pub tick_ms: u64,
    /// The election timeout in ticks, randomized up to twice this value.
    pub election_ticks: usize,
    /// Ticks between a leader's heartbeats.
    pub heartbeat_ticks: usize,
    /// How far a leader's batch time may be ahead of this node's clock, in milliseconds of real
    /// time.
    pub clock_ahead_max_ms: u64,
    /// The deadline that receipts promise for recording an event, in milliseconds of real time. It
    /// should be well above the time needed to elect a new leader.
    pub promise_ms: u64,
    /// The most bytes of Raft entries to retain. Beyond this, the park accepts no events.
    pub window_bytes_max: u64,
    /// Bytes of Raft entries that trigger a snapshot, which bounds the replay at startup. Capped at
    /// a quarter of `window_bytes_max`.
    pub snapshot_bytes: u64,
    /// The most Raft entries between two snapshots.
    pub snapshot_entries: u64,
}

impl Default for RaftSettings {
    fn default() -> RaftSettings {
        RaftSettings {
            tick_ms: 50,
            election_ticks: 20,
            heartbeat_ticks: 3,
            clock_ahead_max_ms: 2_000,
            promise_ms: 60_000,
            window_bytes_max: 1024 * 1024 * 1024,
            snapshot_bytes: 16 * 1024 * 1024,
            snapshot_entries: 50_000,
        }
    }
}

impl RaftSettings {
    /// When a snapshot is taken.
    pub(crate) fn snapshot_rule(&self) -> SnapshotRule {
        SnapshotRule {
            // The window must hold two snapshot periods, a third whose snapshot is being written,
            // and the entries that arrive meanwhile.
            bytes: self.snapshot_bytes.min(self.window_bytes_max / 4),
            entries: self.snapshot_entries,
        }
    }
}

/// A remote HTTP endpoint that the node calls.
#[derive(Debug, Clone)]
pub struct RemoteEndpoint {
    /// The address.
    pub url: String,
    /// The CAs trusted for its certificate.
    pub trust: Trust,
}

impl RemoteEndpoint {
    fn new(url: &str, ca: Option<&PathBuf>, folder: &Path) -> Result<RemoteEndpoint, String> {
        let trust = ca.map_or(Ok(Trust::default()), |ca| Trust::only(&folder.join(ca)));
        Ok(RemoteEndpoint {
            url: url.to_owned(),
            trust: trust.map_err(|error| format!("{url}: {error}"))?,
        })
    }
}

/// A checked configuration.
#[derive(Debug)]
pub struct Config {
    /// The park.
    pub genesis: Genesis,
    /// The park's display name, if one is configured.
    pub display_name: Option<String>,
    /// This node's record, from the genesis or its registration.
    pub record: NodeRecord,
    /// The registrar's signed registration, of a node that is not in the genesis.
    pub registration: Option<Vec<u8>>,
    /// Its private keys.
    pub secrets: NodeSecrets,
    /// The private network's key.
    pub network_key: [u8; 32],
    /// The data folder.
    pub data_dir: PathBuf,
    /// Where the API listens.
    pub api_listen: SocketAddr,
    /// The API's TLS settings. Without them, it serves plain HTTP.
    pub tls: Option<Tls>,
    /// The address at which browsers reach this node, without a trailing slash.
    pub public_url: Option<String>,
    /// Whether other computers are served without TLS.
    pub allow_http: bool,
    /// Destinations for alerts.
    pub webhooks: Vec<Arc<Webhook>>,
    /// The listen address for peers.
    pub p2p_listen: SocketAddr,
    /// Where the other nodes listen.
    pub peers: Map<NodeId, SocketAddr>,
    /// The other nodes that have a host name instead, with their ports.
    pub peer_names: Map<NodeId, String>,
    /// Park time.
    pub clock: ClockSettings,
    /// Raft timing and limits.
    pub raft: RaftSettings,
    /// The key that signs the node's own events.
    pub event_key: Option<SigningKey>,
    /// Witnesses, each with its address and key.
    pub witnesses: Vec<(RemoteEndpoint, VerifierKey)>,
    /// Nodes of logs that are followed.
    pub follow: Vec<RemoteEndpoint>,
}

/// Why a configuration cannot be used. Nothing has been changed.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read {path}; check the path and its permissions")]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// The file is not TOML of the expected form.
    #[error("invalid node configuration {path}:\n{reason}")]
    Form {
        /// The file.
        path: PathBuf,
        /// Line, key and what is wrong.
        reason: String,
    },
    /// A value cannot be used.
    #[error("{path}: {key} {reason}")]
    Value {
        /// The file.
        path: PathBuf,
        /// The key in it.
        key: &'static str,
        /// What is wrong and what would be right.
        reason: String,
    },
    /// The genesis file is invalid.
    #[error("{path} is not a valid genesis file; get a new copy from the park's registrar")]
    Genesis {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        #[source]
        source: GenesisError,
    },
    /// The registration file is invalid.
    #[error(
        "{path} is not a valid node registration for this park; use the file created by `wattle \
         node register`"
    )]
    Registration {
        /// The file.
        path: PathBuf,
    },
    /// A key cannot be used.
    #[error(transparent)]
    Setup(#[from] SetupError),
    /// The API's certificate cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
}

impl Config {
    /// The parsed registration.
    pub(crate) fn admission(&self) -> Option<Admission> {
        Admission::parse(self.registration.as_ref()?, &self.genesis.park())
    }

    /// A file beside the keys that says whether a node has run with them.
    pub(crate) fn used_mark(&self) -> PathBuf {
        self.data_dir.join("keys/used")
    }

    /// Reads a configuration file and everything that it names.
    ///
    /// # Errors
    /// A [`ConfigError`] that names the file, the key in it and the reason.
    pub fn load(path: &Path) -> Result<Config, ConfigError> {
        let text = saved_text::lossy(&read(path)?);
        let raw: RawConfig = toml::from_str(&text).map_err(|error| ConfigError::Form {
            path: path.to_owned(),
            reason: error.to_string(),
        })?;
        raw.check(path)
    }
}

impl RawConfig {
    fn check(self, path: &Path) -> Result<Config, ConfigError> {
        let value = |key, reason: String| ConfigError::Value {
            path: path.to_owned(),
            key,
            reason,
        };
        let folder = path.parent().unwrap_or(Path::new("."));
        let genesis_path = folder.join(&self.genesis);
        let genesis =
            Genesis::parse(&read(&genesis_path)?).map_err(|source| ConfigError::Genesis {
                path: genesis_path,
                source,
            })?;
        let registration = match &self.registration {
            Some(file) => Some(read_registration(&folder.join(file), &genesis)?),
            None => None,
        };
        let registered = registration
            .iter()
            .flat_map(|(admission, _)| admission.nodes());
        let records: Vec<&NodeRecord> = genesis.body().nodes.iter().chain(registered).collect();
        let record = records.iter().find(|record| record.id.0 == self.node);
        let record = record
            .map(|record| NodeRecord::clone(record))
            .ok_or_else(|| {
                let ids: Vec<String> = records.iter().map(|record| record.id.to_string()).collect();
                let reason = format!(
                    "{} is not in the genesis file or a registration (known nodes: {})",
                    self.node,
                    ids.join(", ")
                );
                value("node", reason)
            })?;
        let is_alone = matches!(
            &registration,
            Some((plan @ Admission::Restored(_), _)) if plan.nodes().len() == 1
        );
        let registration = registration.map(|(_, bytes)| bytes);
        self.check_numbers()
            .map_err(|(key, reason)| value(key, reason))?;
        let peers = self
            .check_peers(&genesis, is_alone)
            .map_err(|reason| value("peers", reason))?;
        let address = |key, text: &str| {
            text.parse::<SocketAddr>().map_err(|_| {
                value(
                    key,
                    format!("{text:?} is not an address like 127.0.0.1:8080"),
                )
            })
        };
        let api_listen = address("api_listen", &self.api_listen)?;
        let p2p_listen = address("p2p_listen", &self.p2p_listen)?;
        let data_dir = folder.join(&self.data_dir);
        let passphrase = match &self.passphrase_file {
            Some(file) => Some(setup::read_passphrase(&folder.join(file))?),
            None => None,
        };
        let secrets = NodeSecrets::load(&data_dir, passphrase.as_ref().map(|text| text.as_str()))?;
        secrets.check(&record)?;
        let network_key = setup::read_network_key(&folder.join(&self.network_key))?;
        let event_key = match &self.event_key {
            Some(file) => {
                let passphrase = passphrase.as_ref().map(|text| text.as_str());
                let key = keyfile::read(&folder.join(file), passphrase);
                Some(key.map_err(SetupError::from)?)
            }
            None => None,
        };
        let witnesses = self
            .check_witnesses(&genesis, folder)
            .map_err(|reason| value("witness", reason))?;
        let follow = self
            .check_follow(folder)
            .map_err(|reason| value("follow", reason))?;
        let tls = match &self.tls {
            Some(raw) => Tls::load_if_there(raw, folder, passphrase)?,
            None => None,
        };
        if tls.is_none() && !self.allow_http && tls::has_served(&data_dir) {
            let reason = "is missing, but this node has served TLS; restore the certificate and \
                 [tls], or add allow_http = true at the top of the file to serve plain HTTP";
            return Err(value("tls.certificate", reason.to_owned()));
        }
        let (public_url, host) = self
            .check_public_url(tls.is_some())
            .map_err(|reason| value("public_url", reason))?
            .unzip();
        let tls = match (tls, &self.public_tls, host) {
            (tls, None, _) => Ok(tls),
            (Some(tls), Some(raw), Some(host)) => tls.with_public(raw, folder, &host).map(Some),
            _ => Err("requires public_url and the park's certificate in [tls]".to_owned()),
        };
        let tls = tls.map_err(|reason| value("public_tls", reason))?;
        let webhooks = self.webhooks.as_ref().map_or(Ok(Vec::new()), |file| {
            let path = folder.join(file);
            webhooks::load(&path).map_err(|reason| ConfigError::Value {
                path,
                key: "the webhook file",
                reason,
            })
        })?;
        let clock = self.clock;
        let raft = self.raft;
        Ok(Config {
            display_name: read_display_name(&folder.join(&self.genesis))?,
            event_key,
            witnesses,
            follow,
            genesis,
            record,
            registration,
            secrets,
            network_key,
            data_dir,
            api_listen,
            tls,
            public_url,
            allow_http: self.allow_http,
            webhooks,
            p2p_listen,
            peers: peers
                .iter()
                .filter_map(|(id, text)| Some((*id, text.parse().ok()?)))
                .collect(),
            peer_names: peers
                .into_iter()
                .filter(|(_, text)| text.parse::<SocketAddr>().is_err())
                .collect(),
            clock,
            raft,
        })
    }

    /// Returns the normalized URL and its host.
    fn check_public_url(&self, has_tls: bool) -> Result<Option<(String, String)>, String> {
        let Some(text) = &self.public_url else {
            return Ok(None);
        };
        let url = text.trim_end_matches('/').to_ascii_lowercase();
        let host = url.parse::<Uri>().ok().and_then(|uri| {
            let scheme = uri.scheme_str()?;
            let host = uri.host()?;
            let port = uri
                .port()
                .map(|port| format!(":{port}"))
                .unwrap_or_default();
            let is_served = scheme == "https" || scheme == "http" && !has_tls;
            let is_origin =
                (1..=253).contains(&host.len()) && url == format!("{scheme}://{host}{port}");
            (is_served && is_origin).then(|| host.to_owned())
        });
        let invalid = || format!("{text:?} is invalid; use https://HOST:PORT without a path");
        Ok(Some((url, host.ok_or_else(invalid)?)))
    }

    /// Requires distinct cosigner keys, and few enough witnesses that a checkpoint stays within the
    /// number of signature lines that every note reader must accept.
    fn check_witnesses(
        &self,
        genesis: &Genesis,
        folder: &Path,
    ) -> Result<Vec<(RemoteEndpoint, VerifierKey)>, String> {
        let nodes = genesis.body().nodes.len();
        let most = NOTE_LINES_MAX.saturating_sub(2 * nodes);
        if self.witness.len() > most {
            return Err(format!(
                "has {} entries, but a checkpoint signed by {nodes} nodes allows at most {most}",
                self.witness.len()
            ));
        }
        let mut witnesses: Vec<(RemoteEndpoint, VerifierKey)> = Vec::new();
        for raw in &self.witness {
            let vkey: VerifierKey = raw.vkey.parse().map_err(|error| format!("vkey: {error}"))?;
            if vkey.kind() != SignatureType::Cosignature {
                return Err(
                    "vkey must be a witness key (type 0x04), not a log key (type 0x01)".to_owned(),
                );
            }
            if witnesses.iter().any(|(_, other)| other.key() == vkey.key()) {
                return Err(format!("lists the key of {} twice", vkey.name()));
            }
            WitnessClient::new(&raw.url, WITNESS_TIMEOUT, &Default::default(), None)
                .map_err(|error| error.to_string())?;
            witnesses.push((
                RemoteEndpoint::new(&raw.url, raw.ca.as_ref(), folder)?,
                vkey,
            ));
        }
        Ok(witnesses)
    }

    fn check_follow(&self, folder: &Path) -> Result<Vec<RemoteEndpoint>, String> {
        if self.follow.len() > FOLLOWED_LOGS_MAX {
            return Err(format!(
                "has {} entries, but a park can follow at most {FOLLOWED_LOGS_MAX} ledgers",
                self.follow.len()
            ));
        }
        if !self.follow.is_empty() && self.event_key.is_none() {
            let reason = "requires event_key; create one with `wattle key new` and ask the \
                 registrar to run: wattle registrar key add PUBLIC --node ID";
            return Err(reason.to_owned());
        }
        let place = |raw: &RawFollow| {
            Client::new(std::slice::from_ref(&raw.url)).map_err(|error| error.to_string())?;
            RemoteEndpoint::new(&raw.url, raw.ca.as_ref(), folder)
        };
        self.follow.iter().map(place).collect()
    }

    fn check_numbers(&self) -> Result<(), (&'static str, String)> {
        let raft = &self.raft;
        let ranges: [(&'static str, u64, u64, u64); 7] = [
            (
                "clock.speed",
                u64::from(self.clock.speed),
                u64::from(self.clock.speed_min()),
                u64::from(SPEED_MAX),
            ),
            ("raft.tick_ms", raft.tick_ms, 1, 10_000),
            ("raft.election_ticks", raft.election_ticks as u64, 5, 10_000),
            (
                "raft.heartbeat_ticks",
                raft.heartbeat_ticks as u64,
                1,
                1_000,
            ),
            (
                "raft.window_bytes_max",
                raft.window_bytes_max,
                1024 * 1024,
                1 << 40,
            ),
            (
                "raft.snapshot_bytes",
                raft.snapshot_bytes,
                64 * 1024,
                1 << 40,
            ),
            ("raft.snapshot_entries", raft.snapshot_entries, 10, 1 << 40),
        ];
        for (key, found, least, most) in ranges {
            if !(least..=most).contains(&found) {
                return Err((
                    key,
                    format!("is {found}; it must be between {least} and {most}"),
                ));
            }
        }
        if raft.election_ticks <= 2 * raft.heartbeat_ticks {
            let reason = "must be more than twice raft.heartbeat_ticks".to_owned();
            return Err(("raft.election_ticks", reason));
        }
        Ok(())
    }

    /// Each node may be listed once, and a founding node must list all other genesis nodes. Nodes
    /// that joined later are optional, because they dial in.
    fn check_peers(
        &self,
        genesis: &Genesis,
        is_alone: bool,
    ) -> Result<Map<NodeId, String>, String> {
        let mut peers = Map::new();
        for peer in &self.peers {
            let address = peer.address.clone();
            if !wattle_client::is_host_and_port(&address) {
                return Err(format!(
                    "has {address:?}, which is not an address like 127.0.0.1:9080"
                ));
            }
            if peer.node == self.node {
                return Err(format!("must not list this node's own ID, {}", peer.node));
            }
            if peers.insert(NodeId(peer.node), address).is_some() {
                return Err(format!("lists node {} twice", peer.node));
            }
        }
        let others = genesis.body().nodes.iter().map(|record| record.id);
        let others: Vec<NodeId> = others.filter(|id| id.0 != self.node).collect();
        let is_founding = others.len() < genesis.body().nodes.len();
        let missing = others.iter().find(|id| !peers.contains_key(id));
        if let Some(missing) = missing.filter(|_| is_founding) {
            return Err(format!("is missing the address of node {missing}"));
        }
        if !is_founding && !is_alone && peers.is_empty() {
            return Err("is empty; add the address of at least one node".to_owned());
        }
        Ok(peers)
    }
}

fn read_display_name(genesis: &Path) -> Result<Option<String>, ConfigError> {
    let path = genesis.with_file_name(display_name::FILE);
    if !path.exists() {
        return Ok(None);
    }
    match saved_text::decode(read(&path)?)
        .as_deref()
        .ok()
        .and_then(display_name::parse)
    {
        Some(name) => Ok(Some(name.to_owned())),
        None => Err(ConfigError::Value {
            path,
            key: "the display name",
            reason: format!(
                "must be one line of 1 to {} characters in UTF-8; correct or delete the file",
                display_name::CHARS_MAX
            ),
        }),
    }
}

fn read_registration(path: &Path, genesis: &Genesis) -> Result<(Admission, Vec<u8>), ConfigError> {
    let bytes = read(path)?;
    match Admission::parse(&bytes, &genesis.park()) {
        Some(admission) => Ok((admission, bytes)),
        _ => Err(ConfigError::Registration {
            path: path.to_owned(),
        }),
    }
}

fn read(path: &Path) -> Result<Vec<u8>, ConfigError> {
    given::read(path, FILE_BYTES_MAX).map_err(|source| ConfigError::Read {
        path: path.to_owned(),
        source,
    })
}
