//! Stops, restores and starts the node of a machine that joins, and checks that it is a member.

use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, Status};
use wattle_formats::registration::NodeId;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::office::is_member;
use crate::shared::machines::enrollment::transfer;
use crate::shared::machines::node_config::{CONFIG_FILE, NodeConfig};
use crate::shared::terminal::failure::{Exit, Failure};

/// The directory of the packaged service.
pub(in crate::operator) const SERVICE_DIR: &str = "/var/lib/wattle";
/// How long a node may make no progress toward membership.
const STALL_MAX: Duration = Duration::from_secs(90);

/// Starts the packaged service, and waits for it. Elsewhere the user starts the node, and the
/// office's command waits for it. Returns what to tell the user.
pub(in crate::operator) fn start(id: NodeId, settings: &Settings) -> Result<String, Failure> {
    let data = settings.data_dir()?;
    let joined = tr!("Node {} is running, and is a member of the park.", id);
    let is_running = status(settings).is_some_and(|it| is_member(&it, id));
    if !is_packaged(data) {
        return Ok(if is_running {
            joined
        } else {
            tr!(
                "Node {0} has its files, but is not running yet. Start it: wattled run --config \
                 {1}",
                id,
                wattle_words::shown::path(data.join(CONFIG_FILE))
            )
        });
    }
    systemctl("enable", "wattled")?;
    // A member restarts too, so that it uses its new certificate and addresses.
    systemctl("restart", "wattled")?;
    let mut progressed = Instant::now();
    let mut size = None;
    while progressed.elapsed() < STALL_MAX {
        match status(settings) {
            Some(it) if is_member(&it, id) => return Ok(joined),
            Some(it) if size.replace(it.tree_size) != Some(it.tree_size) => {
                progressed = Instant::now()
            }
            _ => {}
        }
        std::thread::sleep(Duration::from_millis(250));
    }
    Err(failed(tr!("node {} does not answer as a member", id)))
}

/// Starts the packaged gateway, if `offer` is its own. Returns what to tell the user.
pub(super) fn start_gateway(offer: &Path, data: &Path) -> Result<String, Failure> {
    if !is_packaged(data) || offer != Path::new(GATEWAY_OFFER) {
        return Ok(tr!(
            "Start the gateway: {}",
            "wattle-gateway run --config FILE"
        ));
    }
    systemctl("enable", "wattle-gateway")?;
    systemctl("restart", "wattle-gateway")?;
    Ok(tr!(
        "The gateway has started, and reports once the office has adopted its meters."
    ))
}

/// Stops the node and its backup.
pub(in crate::operator) fn stop(settings: &Settings) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    if is_packaged(data) {
        return systemctl("stop", "wattled");
    }
    if is_listening(data) {
        Err(Failure::usage(
            tr!("the old node is still running"),
            tr!("stop it, and repeat this command"),
        ))
    } else {
        Ok(())
    }
}

/// Whether this machine's node has started. It listens before it has loaded its data.
pub(in crate::operator) fn is_listening(data: &Path) -> bool {
    NodeConfig::read(data).is_ok_and(|it| TcpStream::connect(it.api_listen).is_ok())
}

/// Tries an address for a node. `flag` chooses its port.
pub(in crate::operator) fn listen(address: SocketAddr, flag: &str) -> Result<TcpListener, Failure> {
    TcpListener::bind(address).map_err(|error| {
        Failure::new(
            Exit::Failure,
            tr!("cannot listen on {0}: {1}", address, error),
            tr!(
                "stop the program that uses this port, or choose another with {}",
                flag
            ),
        )
    })
}

/// Builds the node's data from the received backup.
pub(super) fn restore(data: &Path) -> Result<(), Failure> {
    let backup = data.join(transfer::NAME);
    if !data.join("wal").exists() {
        restore_from(&backup, data)?;
    }
    folder::remove(&backup)
}

/// Runs `wattled restore` for the node in a directory.
pub(in crate::operator) fn restore_from(backup: &Path, data: &Path) -> Result<(), Failure> {
    let program = program();
    let mut command = Command::new(&program);
    command
        .args(["restore", "--config"])
        .arg(data.join(CONFIG_FILE))
        .arg("--from")
        .arg(backup);
    let output = command
        .output()
        .map_err(|error| Failure::file("read", &program, &error))?;
    if output.status.success() {
        return Ok(());
    }

    let what = String::from_utf8_lossy(&output.stderr);
    Err(Failure::new(
        Exit::Failure,
        what.trim(),
        tr!("remove the cause, and repeat this command"),
    ))
}

/// Has `wattled` save a stopped node's unsealed entries in its directory. Returns whether it could.
pub(in crate::operator) fn save_unsealed(data: &Path) -> bool {
    let mut command = Command::new(program());
    command.args(["run", "--save-unsealed", "--config"]);
    let output = command.arg(data.join(CONFIG_FILE)).output();
    output.is_ok_and(|output| output.status.success())
}

/// The `wattled` beside this program, or else the one on `PATH`.
pub(in crate::operator) fn program() -> PathBuf {
    let sibling = std::env::current_exe().map(|it| it.with_file_name("wattled"));
    sibling
        .ok()
        .filter(|it| it.exists())
        .unwrap_or_else(|| "wattled".into())
}

/// The status of the node in the data directory, if it answers.
pub(in crate::operator) fn status(settings: &Settings) -> Option<Status> {
    let data = settings.data_dir().ok()?;
    settings
        .client_of(&[NodeConfig::read(data).ok()?.local_url(data)])
        .ok()?
        .status()
        .ok()
}

pub(in crate::operator) fn is_packaged(data: &Path) -> bool {
    data == Path::new(SERVICE_DIR) && has_systemd()
}

pub(in crate::operator) fn has_systemd() -> bool {
    Path::new("/run/systemd/system").exists()
}

pub(in crate::operator) fn systemctl(verb: &str, unit: &str) -> Result<(), Failure> {
    match Command::new("systemctl")
        .args([verb, "--no-ask-password", unit])
        .status()
    {
        Ok(status) if status.success() => Ok(()),
        _ => Err(failed(tr!("`systemctl {0} {1}` failed", verb, unit))),
    }
}

fn failed(what: String) -> Failure {
    Failure::new(
        Exit::Failure,
        what,
        tr!("find the cause with `journalctl -u wattled`, and repeat this command with sudo"),
    )
}
