//! The office's side of joining: it issues tokens, has each machine confirmed, and delivers files.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::durable;
use wattle_formats::hash::sha256;
use wattle_formats::hex;
use wattle_formats::registration::NodeId;
use wattle_words::text::printable;

use super::token::SECRET_DIGITS;
use super::{Answer, Application, Channel, Token, channel};
use crate::client::authority::request::certificate_file;
use crate::client::failure::{Exit, Failure};
use crate::client::folder;
use crate::client::settings::Settings;

/// How long tokens are valid.
pub(super) const LIFETIME: Duration = Duration::from_secs(30 * 60);
const ATTEMPTS_MAX: usize = 3;
/// Where the office keeps the addresses of the machines that joined.
const ROSTER_FILE: &str = "nodes.json";
/// What every node gets, if the park has it.
const PARK_FILES: [&str; 3] = ["genesis", "network.key", "display-name"];
const P2P_PORT: u16 = 9080;

/// A confirmed machine that waits for its files.
pub(crate) struct Applicant {
    pub(crate) application: Application,
    channel: Channel,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Addresses {
    api: String,
    p2p: String,
}

/// Prints a token for each node ID, and returns when a confirmed machine has used each.
pub(crate) fn gather(
    listen: SocketAddr,
    nodes: impl Iterator<Item = u64>,
) -> Result<Vec<Applicant>, Failure> {
    if listen.ip().is_unspecified() {
        let what = tr!("the machines cannot reach {}", listen);
        return Err(Failure::usage(
            what,
            tr!("give this computer's own address, such as 10.0.0.9:8079"),
        ));
    }
    let failed = |error: io::Error| {
        let what = tr!("cannot listen on {0}: {1}", listen, error);
        Failure::new(
            Exit::Failure,
            what,
            tr!("give this computer's own address, such as 10.0.0.9:8079"),
        )
    };
    let listener = TcpListener::bind(listen).map_err(failed)?;
    listener.set_nonblocking(true).map_err(failed)?;
    let ((config, pin), office) = (
        channel::identity().map_err(failed)?,
        listener.local_addr().map_err(failed)?,
    );
    eprintln!(
        "{}",
        tr!("Within 30 minutes, run one of these commands on each machine:")
    );
    let issue = |node| issue(node, &pin, office).map_err(failed);
    let mut open = nodes.map(issue).collect::<Result<Vec<Token>, _>>()?;
    let (start, mut used, mut confirmed) = (Instant::now(), Vec::new(), Vec::new());
    while !open.is_empty() {
        if start.elapsed() > LIFETIME {
            let next = tr!("run the command again when you are ready");
            return Err(Failure::new(
                Exit::Failure,
                tr!("the tokens have expired"),
                next,
            ));
        }
        let Ok((socket, _)) = listener.accept() else {
            std::thread::sleep(Duration::from_millis(50));
            continue;
        };
        let Ok(mut channel) = Channel::accept(socket, config.clone()) else {
            continue;
        };
        let Ok(application) = channel.receive::<Application>() else {
            continue;
        };
        // Comparing hashes reveals nothing about a secret by its timing.
        let secret = sha256(&[application.secret.as_bytes()]);
        let Some(at) = open
            .iter()
            .position(|token| sha256(&[token.secret.as_bytes()]) == secret)
        else {
            let _ = channel.send(if used.contains(&secret) {
                &Answer::UsedToken
            } else {
                &Answer::UnknownToken
            });
            continue;
        };
        let token = open.remove(at);
        used.push(secret);
        if is_confirmed(&application, token.node)? {
            confirmed.push(Applicant {
                application,
                channel,
            });
        } else {
            let _ = channel.send(&Answer::NotConfirmed);
            eprintln!(
                "{}",
                tr!("That machine was turned away, and its token is void. Use this one:")
            );
            open.push(issue(token.node)?);
        }
    }
    confirmed.sort_by_key(|it| it.application.record.node.id);
    Ok(confirmed)
}

fn issue(node: u64, pin: &str, office: SocketAddr) -> io::Result<Token> {
    let mut secret = [0; SECRET_DIGITS / 2];
    getrandom::fill(&mut secret).map_err(io::Error::other)?;
    let token = Token {
        node,
        secret: hex::encode(&secret),
        pin: pin.to_owned(),
        office: office.to_string(),
    };
    eprintln!("  sudo wattle --data-dir /var/lib/wattle node join {token}");
    Ok(token)
}

/// The fingerprint is typed and not shown, so that it has to be read from the machine itself.
fn is_confirmed(application: &Application, node: u64) -> Result<bool, Failure> {
    let addresses = [&application.api, &application.p2p];
    if !addresses
        .iter()
        .all(|it| wattle_client::is_host_and_port(it))
    {
        return Ok(false);
    }
    let digits = |text: &str| {
        text.to_lowercase()
            .replace(|sign: char| !sign.is_ascii_hexdigit(), "")
    };
    for _ in 0..ATTEMPTS_MAX {
        let asked = tr!(
            "Token {0} was used by {1}. Type the fingerprint on its screen:",
            node,
            printable(&application.api)
        );
        eprintln!("{asked}");
        let mut typed = String::new();
        if io::stdin()
            .read_line(&mut typed)
            .is_ok_and(|length| length == 0)
        {
            let what = tr!("nobody confirmed the machine");
            return Err(Failure::usage(what, tr!("run the command at a terminal")));
        }
        if digits(&typed) == digits(&application.fingerprint()) {
            return Ok(true);
        }
        eprintln!(
            "{}",
            tr!("That is not the fingerprint of the machine that connected.")
        );
    }
    Ok(false)
}

/// Sends each machine its files, and makes the nodes this computer's default.
pub(crate) fn admit(
    applicants: Vec<Applicant>,
    registration: Option<&[u8]>,
    settings: &Settings,
) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    let mut roster = roster(data, settings);
    for Applicant { application, .. } in &applicants {
        let (api, p2p) = (application.api.clone(), application.p2p.clone());
        roster.insert(application.record.node.id.0, Addresses { api, p2p });
    }
    save_roster(&roster, settings)?;
    for Applicant {
        application,
        mut channel,
    } in applicants
    {
        let id = application.record.node.id;
        let mut files = files_of(id, data)?;
        files.extend(registration.map(|bytes| ("registration".to_owned(), hex::encode(bytes))));
        let others = roster.iter().filter(|(other, _)| **other != id.0);
        let peers = others.map(|(other, it)| (*other, it.p2p.clone())).collect();
        if channel.send(&Answer::Admitted { files, peers }).is_err() {
            let text = tr!(
                "node {} has disconnected; let it join again with: wattle node register \
                 --listen ADDRESS",
                id
            );
            crate::client::review::warn(&text);
        }
    }
    Ok(())
}

/// Records a node's new API address, for this computer's commands and for machines that join.
pub(crate) fn save_address(node: NodeId, api: &str, settings: &Settings) -> Result<(), Failure> {
    let mut roster = roster(settings.data_dir()?, settings);
    let port = roster.get(&node.0).and_then(|it| it.p2p.rsplit_once(':'));
    let port = port.map_or(P2P_PORT.to_string(), |(_, port)| port.to_owned());
    let (api, p2p) = (api.to_owned(), format!("{}:{port}", host(api)));
    roster.insert(node.0, Addresses { api, p2p });
    save_roster(&roster, settings)
}

fn save_roster(roster: &BTreeMap<u64, Addresses>, settings: &Settings) -> Result<(), Failure> {
    let path = settings.data_dir()?.join(ROSTER_FILE);
    let json = serde_json::to_vec_pretty(roster).expect("addresses are JSON");
    durable::replace(&path, &json).map_err(|error| Failure::file("write", &path, &error))?;
    let urls = roster.values().map(|it| format!("https://{}", it.api));
    settings.with_urls(&urls.collect::<Vec<_>>()).save_login()
}

/// An address without its port.
pub(crate) fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

fn files_of(node: NodeId, data: &Path) -> Result<BTreeMap<String, String>, Failure> {
    let names = PARK_FILES
        .map(str::to_owned)
        .into_iter()
        .chain([certificate_file(node)]);
    let names = names.filter(|name| data.join(name).exists());
    names
        .map(|name| Ok((name.clone(), hex::encode(&folder::read(&data.join(name))?))))
        .collect()
}

/// The saved addresses. A park that was set up with files has none, so its nodes are asked.
fn roster(data: &Path, settings: &Settings) -> BTreeMap<u64, Addresses> {
    let saved = std::fs::read(data.join(ROSTER_FILE)).ok();
    let ask = |url: &String| {
        let node = settings
            .client_of(std::slice::from_ref(url))
            .ok()?
            .status()
            .ok()?
            .node;
        let api = url.split_once("://")?.1.trim_end_matches('/').to_owned();
        let p2p = format!("{}:{P2P_PORT}", host(&api));
        Some((node.0, Addresses { api, p2p }))
    };
    let saved = saved.and_then(|bytes| serde_json::from_slice(&bytes).ok());
    saved.unwrap_or_else(|| {
        settings
            .urls()
            .unwrap_or_default()
            .iter()
            .filter_map(ask)
            .collect()
    })
}
