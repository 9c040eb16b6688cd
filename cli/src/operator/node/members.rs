//! `wattle node register|promote|demote|remove`: the registrar's membership changes.

pub(super) mod building;
pub(super) mod promotion;

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs as _};

use tr::tr;
use wattle_client::api::{NodeAddress, RegisteredNode, Registry};
use wattle_client::{Client, roster};
use wattle_formats::admission::Admission;
use wattle_formats::event::Action;
use wattle_formats::event::SignedEvent;
use wattle_formats::hex;
use wattle_formats::nodes::{NodeRecord, NodeStanding, seal_quorum};
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;
use wattle_office::plan::Plan;

use super::args::{NodeIdArgs, NodeRegisterArgs};
use super::connect;
use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::addresses;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::authority::{Authority, NODE_DAYS};
use crate::shared::machines::enrollment::office::{Delivery, Office, Vacancies, is_unfinished};
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// Where the office waits for a machine, unless a flag names another port.
pub(super) const OFFICE_PORT: u16 = 8079;

/// Keeps the token and the confirmed machine until its node runs.
pub(super) const SESSION_FILE: &str = "joining.json";

/// Registers a node, and writes the registration file that the node presents to its peers.
pub(super) fn register(
    args: &NodeRegisterArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let Some(path) = &args.record else {
        let request = Vacancy {
            building: args.building,
            listen: args.listen,
        };
        return admit(request, settings, output);
    };
    let file = NodeFile::read(path)?;
    let record = file.node.record();
    let request = file.request()?;
    folder::must_be_absent(&args.out, tr!("choose another file with --out"))?;
    let park = Park::open(settings)?;
    // Load the CA before anything is recorded, because its passphrase may be unavailable.
    let authority = request
        .as_ref()
        .map(|_| Authority::load_or_create(settings));
    let authority = authority.transpose()?;
    let id = record.id;
    let members = later_members(&park)?;
    let recorded = park.submit_plain(&park.key(REGISTRAR_KEY)?, Action::RegisterNode(record))?;
    if recorded.check().is_ok() {
        let event = Box::new(recorded.event.clone());
        folder::write_new(
            &args.out,
            &Admission::Registered { event, members }.to_file(),
            false,
        )?;
        let out = args.out.display();
        let mut files = tr!("`genesis` and `network.key`");
        if let (Some(request), Some(authority)) = (&request, &authority) {
            let certified = authority.certify(request, NODE_DAYS, settings.data_dir()?)?;
            inform!("{}", tr!("signed a certificate for {}", certified.text()));
            files = tr!("`genesis`, `network.key` and {}", certified.file.display());
        }
        inform!(
            "{}",
            tr!(
                "Node {id} joins as a learner (non-voting). Copy {out}, renamed to `registration`, \
                 to the directory of its node.toml, along with {files}. Start it: wattled run \
                 --config node.toml. When `wattle node status` shows that it has caught up, run: \
                 wattle node promote {id}",
                id,
                out,
                files
            )
        );
    }
    recorded.print(output)
}

/// The machine that the office waits for.
pub(super) struct Vacancy {
    /// Without it, the machine is for the first building whose meters are not read yet.
    pub(super) building: Option<u16>,
    /// Without it, the office listens at its address on the way to the park's nodes.
    pub(super) listen: Option<SocketAddr>,
}

/// Waits for one machine. If it is a member already, it only gets its files and a new certificate.
pub(super) fn admit(
    vacancy: Vacancy,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let listen = vacancy.listen.map_or_else(|| own_address(&park), Ok)?;
    check_reachable(listen, &park)?;
    let key = park.key(REGISTRAR_KEY)?;
    let authority = Authority::load_or_create(settings)?;
    let network_key = settings.data_dir()?.join("network.key");
    folder::read(&network_key)
        .map_err(|it| it.with_next(tr!("copy network.key from the data directory of a node")))?;

    let building = match vacancy.building {
        None if question::is_possible(settings) => connect::next_building(&park)?,
        stated => stated,
    };
    if let Some(building) = building.filter(|_| !is_unfinished(SESSION_FILE, settings)) {
        offer_removal(BuildingId(building), &park)?;
    }

    let registry = park.registry()?;
    let next = registry
        .nodes
        .iter()
        .map(|node| node.id.0)
        .max()
        .unwrap_or(0)
        + 1;
    let join_flags =
        building::join_flags(building, NodeId(next), park.office(&registry), settings)?;
    let vacancies = Vacancies {
        file: SESSION_FILE,
        listen,
        nodes: next..=next,
        registered: registry.nodes,
        entries: park.status.tree_size,
        join_flags,
    };
    let office = Office::gather(vacancies, settings)?;
    let offer = building::save_offer(&office.applications[0], settings)?;

    let file = office.applications[0].record.clone();
    let record = file.node.record();
    let id = file.node.id;
    let park = Park::open(settings)?;
    park.send_waiting(&key)?;
    let mut members = later_members(&park)?;
    members.retain(|it| *it != record);
    let event = if park
        .client
        .park()?
        .nodes
        .iter()
        .all(|node| node.record() != record)
    {
        let recorded = park.submit_plain(&key, Action::RegisterNode(record))?;
        recorded.check()?;
        Some(recorded.event)
    } else {
        registration_since(
            office.first_entry(),
            record,
            &park.private_client(key.clone()),
        )?
    };
    let registration = event.map(|signed| {
        Admission::Registered {
            event: Box::new(signed),
            members,
        }
        .to_file()
    });
    let delivery = Delivery {
        roster: addresses::roster(settings)?,
        registration: registration.clone(),
        backup: None,
        reader: Some(park.private_client(key.clone())),
    };
    office.admit(delivery, &authority)?;
    addresses::announce(&office.addresses(), &park.credentials(key), settings)?;

    let is_running = office.are_running();
    let text = match registration {
        _ if !is_running => tr!(
            "Node {} has its files. Once it runs, check it with: wattle node status",
            id
        ),
        Some(_) => tr!("Node {} has joined as a learner.", id),
        None => tr!(
            "Node {} answers as a member, and has a new certificate.",
            id
        ),
    };
    drop(office);
    output.print(&file, |writer| writeln!(writer, "{text}"))?;

    let adopted = offer.map_or(Ok(()), |file| building::adopt(&file, building, settings));
    if is_running {
        promotion::offer(settings)?;
    }
    adopted
}

/// A lost machine counts toward every majority until it is removed.
fn offer_removal(building: BuildingId, park: &Park<'_>) -> Result<(), Failure> {
    let is_silent = |node: &RegisteredNode| {
        node.building == building
            && node.wanted != Some(NodeStanding::Removed)
            && park
                .status
                .unreached
                .iter()
                .any(|peer| peer.node == node.id)
    };
    for node in park.client.park()?.nodes.into_iter().filter(is_silent) {
        let prompt = tr!(
            "Node {0} in building {1} does not answer. Does a new machine replace it permanently?",
            node.id,
            building.0
        );
        if question::ask_yes_no(park.settings, &prompt) == Some(true) {
            let output = &mut Output::new(false, std::io::stderr());
            remove(&NodeIdArgs { id: node.id.0 }, false, park.settings, output)?;
        }
    }
    Ok(())
}

/// This computer's address on the way to the park's nodes.
fn own_address(park: &Park<'_>) -> Result<SocketAddr, Failure> {
    let listed = park.client.addresses().unwrap_or_default().nodes;
    let peers = listed.into_iter().filter_map(|node| node.p2p);
    let peers = peers.filter_map(|peer| peer.to_socket_addrs().ok()?.next());
    let own = peers
        .filter_map(roster::source_toward)
        .min_by_key(IpAddr::is_loopback);

    match own {
        Some(ip) if !ip.is_loopback() => Ok(SocketAddr::new(ip, OFFICE_PORT)),
        _ => {
            check_reachable(
                SocketAddr::new(Ipv4Addr::UNSPECIFIED.into(), OFFICE_PORT),
                park,
            )?;
            let what = tr!("this computer's network address is unknown");
            Err(Failure::usage(what, tr!("specify {}", "--listen")))
        }
    }
}

/// Another machine would be admitted to a park on loopback, and then never reach it.
fn check_reachable(listen: SocketAddr, park: &Park<'_>) -> Result<(), Failure> {
    let nodes = park.client.addresses().unwrap_or_default().nodes;
    let is_loopback = |address: &NodeAddress| {
        let p2p = address
            .p2p
            .as_ref()
            .and_then(|it| it.parse::<SocketAddr>().ok());
        p2p.is_some_and(|it| it.ip().is_loopback())
    };
    if listen.ip().is_loopback() || nodes.is_empty() || !nodes.iter().all(is_loopback) {
        return Ok(());
    }

    Err(Failure::usage(
        tr!("this park is closed to other computers, so a new machine could not connect"),
        tr!(
            "open it with `wattle setup --other-computers yes` or with p2p_listen in node.toml. \
             For a node on this computer, use --listen 127.0.0.1:{}",
            listen.port()
        ),
    ))
}

/// The event with which an interrupted run registered this node.
fn registration_since(
    mut next: u64,
    record: NodeRecord,
    client: &Client,
) -> Result<Option<SignedEvent>, Failure> {
    let action = Action::RegisterNode(record);
    loop {
        let page = client.entries(next, u64::MAX)?.entries;
        let signed = page
            .iter()
            .filter_map(|it| hex::decode(it.value["signed"].as_str()?).ok());
        let found = signed
            .filter_map(|it| SignedEvent::parse(&it).ok())
            .find(|it| it.body().action == action);
        if found.is_some() || page.is_empty() {
            return Ok(found);
        }
        next += page.len() as u64;
    }
}

/// The members that the genesis does not name.
pub(super) fn later_members(park: &Park<'_>) -> Result<Vec<NodeRecord>, Failure> {
    let nodes = park.client.park()?.nodes.into_iter();
    let members =
        nodes.filter(|node| node.standing.is_some() || node.wanted != Some(NodeStanding::Removed));
    Ok(members
        .map(|node| node.record())
        .filter(|node| !park.genesis.body().nodes.contains(node))
        .collect())
}

/// Records the edition of the responding node, which checks that all others support it.
pub(super) fn finish_upgrade(
    consent: Consent,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let edition = park.status.edition;
    if edition.park >= edition.node {
        // The exit code is that of the rejection which the ledger would record.
        return Err(Failure::new(
            Exit::Refused,
            tr!(
                "the park already has edition {}, so nothing was recorded",
                edition.park
            ),
            tr!("skip this step, because these nodes support no newer edition"),
        ));
    }

    let registry = park.registry()?;
    let plan = Plan::of([Action::SetEdition(edition.node)]);
    Gate::new(&park, &registry, consent, REGISTRAR_KEY)?.run(plan, output)
}

/// Requests a node's membership status: voter, learner or removed.
pub(super) fn set(
    args: &NodeIdArgs,
    standing: NodeStanding,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let node = NodeId(args.id);
    let action = Action::SetNodeStanding { node, standing };
    let recorded = park.submit_plain(&park.key(REGISTRAR_KEY)?, action)?;
    if recorded.check().is_ok() {
        addresses::learn(&park.client, settings);
        let registry = park.client.park()?;
        for line in lines(&registry) {
            inform!("{line}");
        }
        if standing == NodeStanding::Removed {
            inform!(
                "{}",
                tr!(
                    "if node {node} is running, do not stop it until its removal is sealed",
                    node
                )
            );
        }
    }
    recorded.print(output)
}

/// Describes the voters, the learners and any pending changes, and warns of an even voter count.
pub(super) fn lines(registry: &Registry) -> Vec<String> {
    let ids = |standing| {
        let nodes = registry.nodes.iter();
        let of = nodes.filter(|node| node.standing == Some(standing));
        of.map(|node| node.id.to_string()).collect::<Vec<String>>()
    };
    let voters = ids(NodeStanding::Voter);
    let learners = ids(NodeStanding::Learner);
    let mut lines = vec![tr!(
        "voters {0}; a seal needs {1} of {2}",
        voters.join(", "),
        seal_quorum(voters.len()),
        voters.len()
    )];
    if !learners.is_empty() {
        lines.push(tr!("learners {}", learners.join(", ")));
    }
    lines.extend(registry.nodes.iter().filter_map(pending_change));
    let shall_vote = |node: &&RegisteredNode| node.wanted == Some(NodeStanding::Voter);
    let count = registry.nodes.iter().filter(shall_vote).count();
    if count > 1 && count.is_multiple_of(2) {
        lines.push(tr!(
            "{count} voters tolerate no more failures than {0}; use an odd number",
            count - 1,
            count
        ));
    }
    lines
}

/// Asks first if the other voters would have no majority, because a removal cannot be undone.
pub(super) fn remove(
    args: &NodeIdArgs,
    yes: bool,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let node = NodeId(args.id);
    let nodes = park.client.park()?.nodes;
    let others = nodes
        .iter()
        .filter(|it| it.id != node && it.wanted == Some(NodeStanding::Voter));
    let (offline, online): (Vec<_>, Vec<_>) =
        others.partition(|it| park.status.unreached.iter().any(|peer| peer.node == it.id));

    let loses_majority =
        park.status.voters.contains(&node) && !offline.is_empty() && online.len() <= offline.len();
    if loses_majority && !yes {
        let offline = Vec::from_iter(offline.iter().map(|it| it.id.to_string())).join(", ");
        let what = tr!(
            "node {0} is offline, so the park would have no majority without node {1}. A removal \
             cannot be undone.",
            offline,
            node
        );
        if question::ask_yes_no(settings, &format!("{what} {}", tr!("Continue?"))) != Some(true) {
            return Err(Failure::usage(
                what,
                tr!("check the ID, and add --yes to remove that node"),
            ));
        }
    }
    set(args, NodeStanding::Removed, settings, output)
}

fn pending_change(node: &RegisteredNode) -> Option<String> {
    let id = node.id;
    let wanted = node.wanted?;
    let is_there = node.standing == Some(wanted)
        || (wanted == NodeStanding::Removed && node.standing.is_none());
    if is_there {
        return None;
    }
    Some(match wanted {
        NodeStanding::Voter => tr!(
            "node {id} will be a voter, once it is online and has caught up",
            id
        ),
        NodeStanding::Learner => tr!("node {id} will be a learner", id),
        NodeStanding::Removed => tr!(
            "node {id} will be removed, once a majority of the other nodes is online",
            id
        ),
    })
}
