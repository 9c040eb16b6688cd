//! Arguments of `wattle node`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_client::api::GATEWAY_OFFER;

use super::devices::Device;
use crate::shared::machines::authority::NODE_DAYS;
use crate::shared::machines::enrollment::Token;

/// `wattle node …`.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// Make this machine a node of a park, with a token from its office
    ///
    /// The office prints tokens when it initializes, extends or restores a park. The packaged
    /// service is then started and checked. After any interruption, repeat the same command.
    Join(NodeJoinArgs),
    /// Create a node's keys, public record and configuration in the data directory
    ///
    /// keys/ contains the private keys. They are encrypted only with --passphrase-file, because a
    /// node must start unattended. node.toml configures wattled. Send the public node.json to the
    /// park administrator, who returns `genesis`, `network.key`, the node's certificate and, if the
    /// park has one, `display-name`. Put these next to node.toml.
    Init(NodeInitArgs),
    /// Show the status of each configured node
    Status,
    /// Confirm the current time after an outage or a clock correction (registrar or treasurer)
    ///
    /// Without it, no month closes for a day after an outage, and ledger time stands still after an
    /// outage of more than 3 days. A node accepts a time within 5 minutes of its clock.
    ConfirmTime(ConfirmTimeArgs),
    /// Create a TLS certificate request for a node's API, initially or for new host names
    ///
    /// Run this on the node's host, with its directory as --data-dir. Creates the TLS key if it is
    /// missing and writes node-ID.csr. This file is public: send it to the registrar or your
    /// company's CA.
    Request(NodeRequestArgs),
    /// Issue TLS certificates for node APIs (registrar)
    ///
    /// Writes node-ID.crt to the data directory, replacing any older file. Copy it next to that
    /// node's node.toml; a running node loads it within a minute. If the park has no CA, one is
    /// created and endorsed with the registrar's key. With node.json, the names and addresses of
    /// the node's latest certificate are kept.
    Certificate(NodeCertificateArgs),
    /// Add a node to an existing park as a non-voting learner (registrar)
    ///
    /// Prints what the building must type, and waits for its machine. It then adopts that
    /// building's meters, and offers the promotion once three machines are always on. Repeat it to
    /// replace a meter or the machine.
    ///
    /// With a node.json from `wattle node init --join`, it writes the registration to a file. Save
    /// that as `registration` next to the node's configuration.
    Register(NodeRegisterArgs),
    /// Promote a learner to voter once it has caught up (registrar)
    Promote(NodeIdArgs),
    /// Demote a voter to learner; it keeps replicating the ledger (registrar)
    Demote(NodeIdArgs),
    /// Remove a node permanently; its ID and keys cannot be reused (registrar)
    ///
    /// To replace a failed node, remove it before registering the replacement.
    Remove {
        #[command(flatten)]
        node: NodeIdArgs,
        /// Proceed despite warnings
        #[arg(long)]
        yes: bool,
    },
    /// Record the new edition in the ledger after upgrading every node (registrar)
    ///
    /// All nodes must be online. Afterwards an offline node blocks no operation, and no node can
    /// be downgraded.
    FinishUpgrade(crate::shared::changes::review::Consent),
}

/// `wattle node join`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeJoinArgs {
    /// The token for this machine
    pub(crate) token: Token,

    /// Number of the building that houses the node [default: the node's ID]
    #[arg(long)]
    pub(crate) building: Option<u16>,

    /// Ask for the address of the device with these meters, such as import=1,export=2, and add it
    /// to the packaged gateway; repeatable. Its last address may follow after a space
    #[arg(long = "meter", value_name = "TOTAL=ID", conflicts_with = "gateway")]
    pub(crate) devices: Vec<Device>,

    /// Bring along the meters of this machine's gateway, or those in FILE, and start the packaged
    /// gateway
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true,
        default_missing_value = GATEWAY_OFFER)]
    pub(crate) gateway: Option<PathBuf>,

    /// Host name, or its router's IP address, by which the park reaches this machine [default: the
    /// address that the office sees]
    #[arg(long, value_name = "NAME")]
    pub(crate) host_name: Option<String>,

    /// Listen on this IP address only [default: all]
    #[arg(long, value_name = "IP")]
    pub(crate) listen: Option<IpAddr>,

    /// Port of the HTTP API
    #[arg(long, value_name = "PORT", default_value_t = 8080)]
    pub(crate) api_port: u16,

    /// Port for connections from other nodes
    #[arg(long, value_name = "PORT", default_value_t = 9080)]
    pub(crate) p2p_port: u16,

    /// Set aside a removed or copied node's data, and take the offered address, without asking
    #[arg(long)]
    pub(crate) yes: bool,
}

/// `wattle node register`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeRegisterArgs {
    /// Public node.json from `wattle node init`, for a machine that cannot use a token
    #[arg(value_name = "NODE.JSON")]
    pub(crate) record: Option<PathBuf>,

    /// The machine's building, whose listed meters its gateway reads [default: the first whose
    /// meters are not read yet, or else the node's ID]
    #[arg(long, conflicts_with_all = ["record", "out"])]
    pub(crate) building: Option<u16>,

    /// Wait for the machine at this address [default: this computer's own, with port 8079]
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["record", "out"])]
    pub(crate) listen: Option<SocketAddr>,

    /// Output file for the signed registration
    #[arg(
        long,
        value_name = "FILE",
        default_value = "registration",
        requires = "record"
    )]
    pub(crate) out: PathBuf,
}

/// A node by its id.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeIdArgs {
    /// Node ID
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) id: u64,
}

/// `wattle node init`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeInitArgs {
    /// Node ID, starting at 1; never reuse an ID
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) id: u64,

    /// Number of the building that houses the node
    #[arg(long)]
    pub(crate) building: u16,

    /// Listen address of the HTTP API
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8080")]
    pub(crate) api_listen: SocketAddr,

    /// Listen address for connections from other nodes
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:9080")]
    pub(crate) p2p_listen: SocketAddr,

    /// Additional host name or IP address of the API, such as node-1.example; repeatable. The
    /// --api-listen address is included automatically
    #[arg(long = "api-name", value_name = "NAME")]
    pub(crate) api_names: Vec<String>,

    /// Join an existing park; the configuration then requires a `registration` file from the
    /// registrar
    #[arg(long)]
    pub(crate) join: bool,

    /// Peer ID and address, such as 2=10.0.0.2:9080; repeat for every other node
    #[arg(long = "peer", value_name = "ID=ADDRESS", value_parser = peer)]
    pub(crate) peers: Vec<(u64, String)>,
}

/// `wattle node request`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeRequestArgs {
    /// Additional host name or IP address of the API; repeatable. The api_listen address in
    /// node.toml is included automatically
    #[arg(long = "api-name", value_name = "NAME")]
    pub(crate) api_names: Vec<String>,

    /// Drop the other names and addresses of the installed certificate
    #[arg(long)]
    pub(crate) reset_names: bool,
}

/// `wattle node confirm-time`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ConfirmTimeArgs {
    /// Current date and time, such as 2027-01-15T16:05, in the park's time zone or with an offset.
    /// Read it from a clock that does not use the park's time server
    pub(crate) time: String,

    /// Keep months open for another day, so that readings from the outage can still be submitted
    #[arg(long)]
    pub(crate) hold_month_close: bool,
}

/// `wattle node certificate`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NodeCertificateArgs {
    /// One file per node: node.json from `wattle node init`, or node-ID.csr from `wattle node
    /// request`
    #[arg(value_name = "FILE", required_unless_present_any = ["address", "all"])]
    pub(crate) requests: Vec<PathBuf>,

    /// Renew a running node's certificate for this API address, which may be new, and install it
    /// there, as in 3=10.0.0.13:8080; repeatable
    #[arg(long, value_name = "ID=HOST:PORT", value_parser = peer, conflicts_with = "requests")]
    pub(crate) address: Vec<(u64, String)>,

    /// Renew and install the certificates of all running nodes
    #[arg(long, conflicts_with = "requests")]
    pub(crate) all: bool,

    /// Validity period in days; some browsers reject more than 825
    #[arg(long, default_value_t = NODE_DAYS,
        value_parser = clap::value_parser!(u16).range(1..=3650))]
    pub(crate) days: u16,

    /// Replace the CA first, because its key is compromised or it has no name constraints
    #[arg(long)]
    pub(crate) new_ca: bool,

    /// Install a certificate even if it is not yet valid by the node's clock
    #[arg(long, conflicts_with = "requests")]
    pub(crate) ignore_clock: bool,
}

fn peer(text: &str) -> Result<(u64, String), String> {
    let wrong = || {
        tr!(
            "invalid peer {}; use a format such as 2=10.0.0.2:9080",
            format!("{text:?}")
        )
    };
    let (id, address) = text.split_once('=').ok_or_else(wrong)?;
    Ok((
        id.parse().map_err(|_| wrong())?,
        Some(address.to_owned())
            .filter(|it| wattle_client::is_host_and_port(it))
            .ok_or_else(wrong)?,
    ))
}
