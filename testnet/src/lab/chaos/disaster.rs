//! Restores the park from a random checkpoint while its old nodes keep running.

use std::fs;
use std::path::Path;

use anyhow::{Context, anyhow, ensure};
use wattle_client::api::EventState;
use wattle_client::export::{export, export_of};
use wattle_client::{Outbox, Sender};
use wattle_formats::event::Action;
use wattle_formats::limits::{NODES_MAX, SEAL_INTERVAL_MS};
use wattle_formats::registration::{NodeId, ParticipantId, Role};
use wattle_market::units::Money;
use wattle_node::config::RawPeer;
use wattle_state::ledger::Ledger;
use wattle_verify::directory::Directory;
use wattle_verify::recovery::Lineage;
use wattle_verify::{Options, verify_with};

use super::HEALED_MAX;
use super::history::Write;
use super::members::Members;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{NodeProcess, Park, wait_for};
use crate::lab::random::Random;

/// Writes on each side of the restore point that are looked up.
const WRITES_CHECKED: usize = 50;

/// Runs the restore, checks its result, and returns a summary line.
pub(super) fn run(
    park: &Park,
    members: &Members<'_>,
    writes: &[Write],
    keyring: &Keyring,
    seed: u64,
) -> anyhow::Result<String> {
    let mut random = Random::new(seed);
    let old = members.node(members.ids()[0])?;
    let id = park.genesis().park();
    let treasurer = keyring.key(&Signer::Treasurer);
    let connect = |urls: &[&NodeProcess]| {
        park.client_as(
            treasurer.clone(),
            &urls
                .iter()
                .map(|node| node.url().to_owned())
                .collect::<Vec<_>>(),
        )
    };
    let mut writes = writes.to_vec();
    writes.sort_by_key(|write| write.leaf);
    let size = draw_checkpoint(old, writes[0].leaf, &mut random)?;
    let backup = park.folder().join("backup");
    let before = connect(&[old])?;
    export_of(&before, &before.checkpoint_of(size)?, &backup, |_, _| {})?;

    // Like a gateway, the client has confirmed events, and signs more during the outage.
    let outbox = Outbox::open(&park.folder().join("outbox"))?;
    let deposit = |number: u32| Action::Deposit {
        participant: ParticipantId(1),
        amount: Money::FEN,
        reference: format!("after backup {number}"),
    };
    let confirmed = random.between(1, 5);
    let last = confirmed + random.below(3);
    for number in 0..confirmed {
        Sender::new(&before, &outbox, id)
            .with_patience(HEALED_MAX)
            .submit(&treasurer, deposit(number), park.now())?;
    }
    for number in confirmed..last {
        outbox.sign_alone((id, &treasurer), (deposit(number), park.now()))?;
    }

    let nodes = restore(park, members, keyring, &backup, 1 + 2 * random.below(2))?;
    let mut leaf = 0;
    for (number, urls) in (last..).zip([&[&nodes[0]][..], &[old, &nodes[0]]]) {
        let client = connect(urls)?;
        let sender = Sender::new(&client, &outbox, id).with_patience(HEALED_MAX);
        leaf = sender
            .submit(&treasurer, deposit(number), park.now())?
            .outcome
            .leaf;
    }
    let after = connect(&[&nodes[0]])?;
    for number in 0..last + 2 {
        let booked = after
            .references(&format!("after backup {number}"))?
            .moved
            .len();
        ensure!(booked == 1, "deposit {number} was booked {booked} times");
    }
    let point = writes.partition_point(|write| write.leaf < size);
    for write in writes
        .iter()
        .skip(point.saturating_sub(WRITES_CHECKED))
        .take(2 * WRITES_CHECKED)
    {
        let found = after.event(&write.event);
        let is_kept =
            matches!(&found, Ok(EventState::Committed(outcome)) if outcome.leaf == write.leaf);
        ensure!(
            is_kept == (write.leaf < size),
            "after a restore at {size}, {write:?} is {found:?}"
        );
    }

    park.advance_to(park.now().plus_millis(SEAL_INTERVAL_MS))?;
    wait_for("the restored park to seal", HEALED_MAX, || {
        Ok(after.status()?.sealed.filter(|sealed| sealed.size > leaf))
    })?;
    export(&after, &backup, |_, _| {})?;
    verified(&backup)?;
    ensure!(
        after.evidence_list()?.evidence.is_empty(),
        "resending counted as double-signing"
    );
    nodes.iter().try_for_each(NodeProcess::stop)?;
    Ok(format!(
        "restored {size} entries on {} nodes; {last} later deposits were resent once",
        nodes.len()
    ))
}

fn draw_checkpoint(node: &NodeProcess, after: u64, random: &mut Random) -> anyhow::Result<u64> {
    let files = fs::read_dir(node.data().join("history/checkpoints"))?.flatten();
    let mut sizes: Vec<u64> = files
        .filter_map(|file| file.file_name().to_str()?.parse().ok())
        .filter(|size| *size > after)
        .collect();
    sizes.sort_unstable();
    Ok(sizes[random.below(sizes.len().try_into()?) as usize])
}

fn restore(
    park: &Park,
    members: &Members<'_>,
    keyring: &Keyring,
    backup: &Path,
    count: u32,
) -> anyhow::Result<Vec<NodeProcess>> {
    let old = members.node(members.ids()[0])?;
    let mut nodes = Vec::new();
    let mut voters = Vec::new();
    for number in 1..=count {
        let id = NodeId(NODES_MAX as u64 + u64::from(number));
        let (node, record) = park.newcomer(id, &[old])?;
        nodes.push(node);
        voters.push(record);
    }
    let ledger = verified(backup)?;
    let mut plan = ledger.plan_restore(voters, ledger.size(), park.now());
    let registrar = ledger.state().registry.principal(Role::Registrar);
    plan.approve(
        members
            .registrars
            .iter()
            .find(|key| Some(key.public()) == registrar)
            .context("the backup has an unknown registrar")?,
    );
    plan.approve(&keyring.key(&Signer::Treasurer));
    for node in &nodes {
        let mut config = node.read_config()?;
        // Without an old node's address, nobody tells the old park to stop.
        config.peers.clear();
        for peer in nodes.iter().filter(|peer| peer.id() != node.id()) {
            config.peers.push(RawPeer {
                node: peer.id().0,
                address: peer.read_config()?.p2p_listen,
            });
        }
        wattle_node::setup::write_config(node.config(), &config)?;
        fs::write(park.registration(node.id()), plan.to_file())?;
        wattle_node::restore::run(node.config(), backup)?;
        node.start_and_wait()?;
    }
    Ok(nodes)
}

fn verified(export: &Path) -> anyhow::Result<Ledger> {
    let source = Directory::new(export);
    let lineage = Lineage::read(&source).map_err(|error| anyhow!("{error}"))?;
    let policy = lineage.policy().context("the export names no voters")?;
    let verified = verify_with(&source, &policy, Options::default(), &mut |_| {});
    verified.ledger.with_context(|| {
        format!(
            "the export failed verification: {:?}",
            verified.report.claims
        )
    })
}
