//! `wattle node join`: makes this machine a node of the park that issued a token.

pub(super) mod directory;
pub(super) mod service;

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, GatewayMeter};
use wattle_client::roster::{self, host_and_port};
use wattle_formats::genesis::Genesis;
use wattle_formats::hex;
use wattle_words::text::printable;

use super::args::{NodeInitArgs, NodeJoinArgs};
use super::devices;
use crate::shared::changes::adoption::read_offer;
use crate::shared::changes::review::warn;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::Receipt;
use crate::shared::machines::enrollment::retired::RetiredNode;
use crate::shared::machines::enrollment::{Answer, Application, Channel, transfer};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

const PROGRESS_FILE: &str = "join.json";
/// Marks the directory of an old node, until the office has compared its ledger.
const UNCOMPARED_FILE: &str = "uncompared";
/// How long a machine waits for an office that has gone away.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(2 * 3_600);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Keeps the fingerprint the same when the command is repeated.
#[derive(Serialize, Deserialize)]
struct Progress {
    application: Application,
    has_files: bool,
    #[serde(default)]
    chosen: Option<IpAddr>,
}

struct Machine<'a> {
    args: &'a NodeJoinArgs,
    settings: &'a Settings,
    data: &'a Path,
    /// The ID that its node gets, unless it has one.
    id: u64,
    /// The fingerprint on its screen.
    shown: Option<String>,
    /// The address that was chosen after the office had seen another than the machine's own.
    chosen: Option<IpAddr>,
    /// The meters of its gateway.
    meters: Vec<GatewayMeter>,
}

pub(super) fn run(
    args: &NodeJoinArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    let meters = offered_meters(args, settings)?;
    let has_meters = !meters.is_empty();
    let mut machine = Machine {
        args,
        settings,
        data,
        id: args.token.node,
        shown: None,
        chosen: None,
        meters,
    };
    directory::finish_retiring(settings)?;
    let application = match machine.progress()? {
        Some(progress) if progress.has_files => progress.application,
        earlier => {
            machine.chosen = earlier.and_then(|it| it.chosen);
            machine.obtain_files()?
        }
    };
    settings.return_files_to_owner()?;
    let id = application.record.node.id;
    let mut lines = vec![service::start(id, settings)?];
    if has_meters {
        let offer = args.gateway.as_deref().unwrap_or(Path::new(GATEWAY_OFFER));
        lines.push(service::start_gateway(offer, data)?);
    }
    output.print(&application.record, |writer| {
        writeln!(writer, "{}", lines.join("\n"))
    })
}

/// Adds the listed devices, unless this token has brought the park's files already.
fn offered_meters(args: &NodeJoinArgs, settings: &Settings) -> Result<Vec<GatewayMeter>, Failure> {
    if args.devices.is_empty() {
        return args.gateway.as_deref().map_or(Ok(Vec::new()), read_offer);
    }
    let saved: Option<Progress> = folder::read_json(&settings.data_dir()?.join(PROGRESS_FILE))?;
    if let Some(saved) = saved
        && saved.has_files
        && saved.application.secret == args.token.secret
    {
        return Ok(saved.application.meters);
    }

    let own = args.listen.filter(|address| !address.is_unspecified());
    let own = SocketAddr::new(own.unwrap_or(Ipv4Addr::LOCALHOST.into()), args.api_port);
    devices::add(&args.devices, &format!("https://{own}"), settings)?;
    devices::offered()
}

impl Machine<'_> {
    /// What an earlier run with this token, these meters and these ports has done.
    fn progress(&self) -> Result<Option<Progress>, Failure> {
        let saved: Option<Progress> = folder::read_json(&self.data.join(PROGRESS_FILE))?;
        Ok(saved.filter(|Progress { application, .. }| {
            application.secret == self.args.token.secret
                && application.meters == self.meters
                && application
                    .api
                    .ends_with(&format!(":{}", self.args.api_port))
                && application
                    .p2p
                    .ends_with(&format!(":{}", self.args.p2p_port))
        }))
    }

    /// Applies until the office answers, also across a restart of the office's command.
    fn obtain_files(&mut self) -> Result<Application, Failure> {
        let mut lost_since: Option<Instant> = None;
        loop {
            match self.attempt() {
                Ok(Some(application)) => return Ok(application),
                Ok(None) => {}
                Err(Failure::Described(told))
                    if told.exit == Exit::Unreachable
                        && self.shown.is_some()
                        && lost_since.is_none_or(|it| it.elapsed() < RECONNECT_TIMEOUT) =>
                {
                    lost_since.get_or_insert_with(|| {
                        inform!(
                            "{}",
                            tr!("The office's command has stopped. Waiting until it is repeated.")
                        );
                        Instant::now()
                    });
                    std::thread::sleep(RETRY_PAUSE);
                }
                Err(failure) => return Err(failure),
            }
        }
    }

    /// Returns `None` if the machine must apply again with other keys or another ID.
    fn attempt(&mut self) -> Result<Option<Application>, Failure> {
        let (mut channel, own) = Channel::connect(&self.args.token)?;
        let mut node = self.node(own);
        let mut progress = Progress {
            application: self.application(&node)?,
            has_files: false,
            chosen: self.chosen,
        };
        progress.application.source = self.stated_host().is_none().then_some(own);
        progress.application.is_stopped =
            progress.application.has_run && !service::is_listening(self.data);
        folder::write_json(&self.data.join(PROGRESS_FILE), &progress)?;
        let next = || tr!("check the office's screen, and ask for a new token");
        let lost = |error: std::io::Error| match error.kind() {
            ErrorKind::StorageFull | ErrorKind::PermissionDenied => {
                Failure::file("write", self.data, &error)
            }
            _ => Failure::new(
                Exit::Unreachable,
                tr!("the office ended the connection ({})", error),
                next(),
            ),
        };
        channel.send(&progress.application).map_err(lost)?;
        let fingerprint = progress.application.fingerprint();
        // A refusal comes at once, and the fingerprint would then be of no use.
        if !channel.is_answered()
            && self.shown.replace(fingerprint.clone()).as_ref() != Some(&fingerprint)
        {
            inform!(
                "{}",
                tr!("Give the registrar this fingerprint: {}", fingerprint)
            );
            inform!(
                "{}",
                tr!("Leave this command running. You can go on to the next machine.")
            );
        }
        let refused = |what| Err(Failure::new(Exit::Refused, what, next()));
        match channel.receive().map_err(lost)? {
            Answer::UnknownToken => {
                return refused(tr!(
                    "the office did not issue this token, or it has expired"
                ));
            }
            Answer::UsedToken => {
                return refused(tr!(
                    "this token has already been used, or this machine has used another"
                ));
            }
            Answer::NotConfirmed => {
                return refused(tr!("the registrar did not confirm this machine"));
            }
            Answer::AddressInUse(address) => {
                return Err(Failure::new(
                    Exit::Refused,
                    tr!(
                        "another node already has the address {}",
                        printable(&address)
                    ),
                    tr!("repeat this command with another --api-port and --p2p-port"),
                ));
            }
            Answer::SeenAt(seen) => {
                let listen = self.args.listen.filter(|it| !it.is_unspecified());
                self.chosen = Some(self.choose_address(listen.unwrap_or(own), seen));
            }
            Answer::Retired => self.retire(tr!(
                "{} holds a node that was removed, is being replaced, or belongs to another park",
                self.data.display()
            ))?,
            // This machine's own node may have started since, and have answered the office.
            Answer::RunsElsewhere(_) if service::is_listening(self.data) => {}
            Answer::RunsElsewhere(address) => self.retire(tr!(
                "{0} holds a copy of node {1}, which is running at {2}",
                self.data.display(),
                progress.application.record.node.id,
                printable(&address)
            ))?,
            Answer::RegisteredAs(id) if id != self.id => self.id = id,
            Answer::RegisteredAs(_) => {
                return refused(tr!("the registrar did not confirm this machine"));
            }
            Answer::Admitted {
                files,
                peers,
                has_backup,
            } => {
                self.shown.get_or_insert(fingerprint);
                if has_backup {
                    folder::remove(&self.data.join(transfer::NAME))?;
                    transfer::receive(&mut channel, self.data).map_err(lost)?;
                }
                self.report_retired(&files, &mut channel)?;
                (node.id, node.peers) = (progress.application.record.node.id.0, peers);
                directory::install(&files, node, self.settings)?;
                roster::state_address(self.data, &progress.application.address())
                    .map_err(|error| Failure::file("write", self.data, &error))?;
                if has_backup {
                    service::restore(self.data)?;
                }
                progress.has_files = true;
                folder::write_json(&self.data.join(PROGRESS_FILE), &progress)?;
                // The node is installed, even if the office has closed the connection by now.
                let _ = channel.send(&Receipt {
                    has_service: service::is_packaged(self.data),
                });
                return Ok(Some(progress.application));
            }
        }
        folder::remove(&self.data.join(PROGRESS_FILE)).map(|()| None)
    }

    /// Has the office compare each ledger that this machine has set aside.
    fn report_retired(
        &self,
        files: &BTreeMap<String, String>,
        channel: &mut Channel,
    ) -> Result<(), Failure> {
        let genesis = files
            .get(GENESIS_FILE)
            .and_then(|text| hex::decode(text).ok());
        let park = genesis.and_then(|bytes| Some(Genesis::parse(&bytes).ok()?.park()));
        for entry in std::fs::read_dir(self.data)? {
            let directory = entry?.path();
            let marker = directory.join(UNCOMPARED_FILE);
            if !marker.exists() {
                continue;
            }

            let retired = park.and_then(|park| RetiredNode::open(&directory, park));
            let sent = retired.map_or(Ok(()), |retired| retired.send(channel));
            sent.map_err(|error| {
                Failure::new(
                    Exit::Unreachable,
                    tr!(
                        "the office has not compared the old node's ledger ({})",
                        error
                    ),
                    tr!("check the office's screen, and repeat this command"),
                )
            })?;
            folder::remove(&marker)?;
        }
        Ok(())
    }

    /// Offers the address that the office sees. A script takes it, because the machine's own is
    /// rarely reachable from outside its router.
    fn choose_address(&self, own: IpAddr, seen: IpAddr) -> IpAddr {
        let what = tr!(
            "The office sees this machine at {0} instead of {1}, so a router is between them. It \
             must forward the ports {2} and {3} to this machine.",
            seen,
            own,
            self.args.api_port,
            self.args.p2p_port
        );
        inform!("{what}");

        let question = tr!("Should the park reach this node at {}?", seen);
        if !self.args.yes && question::ask_yes_no(self.settings, &question) == Some(false) {
            return own;
        }
        inform!(
            "{}",
            tr!(
                "The node's address is {}. To use another, add --host-name.",
                seen
            )
        );
        seen
    }

    /// The host by which the park reaches this machine, unless that is simply its own address.
    fn stated_host(&self) -> Option<String> {
        let chosen = self.chosen.map(|it| it.to_string());
        self.args.host_name.clone().or(chosen)
    }

    /// The node's settings. `own` is this machine's address toward the office.
    fn node(&self, own: IpAddr) -> NodeInitArgs {
        let args = self.args;
        let listen = args.listen.unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED));
        let own = if listen.is_unspecified() { own } else { listen };
        NodeInitArgs {
            id: self.id,
            building: args
                .building
                .unwrap_or(u16::try_from(self.id).unwrap_or(u16::MAX)),
            api_listen: SocketAddr::new(listen, args.api_port),
            p2p_listen: SocketAddr::new(listen, args.p2p_port),
            api_names: self
                .stated_host()
                .into_iter()
                .chain([own.to_string()])
                .collect(),
            join: false,
            peers: Vec::new(),
        }
    }

    fn application(&self, node: &NodeInitArgs) -> Result<Application, Failure> {
        let [api, p2p] = [node.api_listen, node.p2p_listen]
            .map(|it| host_and_port(&node.api_names[0], it.port()));
        if let Some(saved) = self.progress()?.filter(|it| it.application.api == api) {
            return Ok(saved.application);
        }
        let has_run = self.data.join(CONFIG_FILE).exists();
        // A member's own node may hold its ports.
        for (address, flag) in [
            (node.api_listen, "--api-port"),
            (node.p2p_listen, "--p2p-port"),
        ] {
            if !has_run {
                service::listen(address, flag)?;
            }
        }
        let secret = self.args.token.secret.clone();
        let record = directory::record(node, self.settings)?;
        Ok(Application {
            secret,
            record,
            api,
            p2p,
            meters: self.meters.clone(),
            has_run,
            source: None,
            is_stopped: false,
        })
    }

    /// Offers to set this machine's node aside, for the reason in `what`.
    fn retire(&self, what: String) -> Result<(), Failure> {
        let question = tr!(
            "{}. Stop it, set its data aside, and join as a new node?",
            what
        );
        if !self.args.yes && question::ask_yes_no(self.settings, &question) != Some(true) {
            return Err(Failure::usage(
                what,
                tr!("add --yes to stop it, set its data aside, and join as a new node"),
            ));
        }
        service::stop(self.settings)?;
        if !service::save_unsealed(self.data) {
            warn(&tr!(
                "the old node's last entries cannot be read, so the park may lack some of them"
            ));
        }
        folder::replace(&self.data.join(UNCOMPARED_FILE), b"")?;
        directory::retire(self.settings)
    }
}
