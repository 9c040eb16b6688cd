//! `wattle receipt …`: nodes' receipts, and inclusion proofs for events.

pub(crate) mod args;
mod verify;

use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::{EventOutcome, EventState};
use wattle_formats::entry::Entry;
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::prove_inclusion;
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::log::{Checkpoint, Note, TlogProof};
use wattle_formats::nodes::{NodeStanding, seal_quorum};
use wattle_formats::receipt::{Promise, Receipt};
use wattle_formats::registration::NodeId;
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::terminal::line;

use crate::shared::client::park::Park;
use crate::shared::client::receipts;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use args::ReceiptCommand;

pub(crate) fn run(
    command: &ReceiptCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        ReceiptCommand::List => list(settings, output),
        ReceiptCommand::Fetch { file } => fetch(
            &receipts::resolve_receipt_path(file, settings)?,
            settings,
            output,
        ),
        ReceiptCommand::Prove { file, out } => prove(
            &receipts::resolve_receipt_path(file, settings)?,
            out,
            settings,
            output,
        ),
        ReceiptCommand::Verify(args) => verify::run(args, settings, output),
    }
}

/// An event, and the nodes that issued receipts for it.
#[derive(Debug, Serialize)]
struct ReceiptSummary {
    action: &'static str,
    sequence: u64,
    event: Hash,
    nodes: Vec<NodeId>,
    /// The deadline of the node that first accepted it, in milliseconds of park time.
    deadline_ms: u64,
    file: PathBuf,
}

impl ReceiptSummary {
    fn of(file: PathBuf, promise: &Promise) -> ReceiptSummary {
        let body = promise.event.body();
        let of = |receipt: &Receipt| receipt.body().node;
        ReceiptSummary {
            action: body.action.name(),
            sequence: body.sequence,
            event: promise.event.hash(),
            nodes: promise.receipts.iter().map(of).collect(),
            deadline_ms: promise.receipts[0].body().deadline.0,
            file,
        }
    }
}

fn list(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let mut promises = receipts::all(settings)?;
    promises.sort_by_key(|(_, promise)| {
        let body = promise.event.body();
        (body.author, body.sequence)
    });
    let offset = if promises.is_empty() {
        0
    } else {
        let path = settings.data_dir()?.join(GENESIS_FILE);
        read_genesis(&path)?.body().utc_offset_minutes
    };
    let mut table = Table::new(&[
        &tr!("action"),
        &tr!(">sequence"),
        &tr!("issued by"),
        &tr!("until"),
    ]);
    let mut rows = Vec::new();
    for (file, promise) in promises {
        let row = ReceiptSummary::of(file, &promise);
        table.row(vec![
            translated(row.action),
            row.sequence.to_string(),
            nodes_text(&row.nodes),
            wattle_words::moment::minute_text(promise.receipts[0].body().deadline, offset),
        ]);
        rows.push(row);
    }
    let folder = receipts::receipts(settings)?.folder().display().to_string();
    output.print(&rows, |writer| {
        table.write(writer, &tr!("no saved receipts"))?;
        line(
            writer,
            &tr!("To verify one, use its sequence number: wattle receipt verify 12"),
        )?;
        line(writer, &tr!("Receipts are stored in {}", folder))
    })
}

fn nodes_text(nodes: &[NodeId]) -> String {
    let names: Vec<String> = nodes.iter().map(|node| tr!("node {node}", node)).collect();
    names.join(&tr!(", then "))
}

fn fetch(file: &Path, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let mut promise = receipts::read(file)?;
    let park = Park::open(settings)?;
    let event = promise.event.hash();
    let found = park.client.receipts(&event).map_err(|error| match error {
        ClientError::Problem(problem) if problem.status == 404 => Failure::new(
            Exit::Failure,
            problem.detail,
            tr!("use --url to query the node that issued the receipt, before the event is sealed"),
        ),
        other => other.into(),
    })?;
    let nodes = receipts::nodes(&park.client, &park.genesis, settings)?;
    let id = park.genesis.park();
    for text in &found.receipts {
        let receipt = hex::decode(text).ok();
        let receipt = receipt.and_then(|bytes| Receipt::parse(&bytes).ok());
        let Some(receipt) = receipt.filter(|it| it.verify(id, &nodes, &promise.event).is_ok())
        else {
            inform!(
                "{}",
                tr!(
                    "the node returned an invalid receipt for this submission, so it was not saved"
                )
            );
            continue;
        };
        let node = receipt.body().node;
        if promise
            .receipts
            .iter()
            .all(|known| known.body().node != node)
        {
            promise.receipts.push(receipt);
        }
    }
    receipts::replace(file, &promise)?;
    let row = ReceiptSummary::of(file.to_owned(), &promise);
    output.print(&row, |writer| {
        line(writer, &tr!("receipt issued by {}", nodes_text(&row.nodes)))
    })
}

/// Checks a proof against the founding nodes' policy, or else against the current voters as the
/// responding node reports them. The proof's recipient verifies it with their own policy.
fn check(proof: &TlogProof, park: &Park<'_>) -> Result<(), Failure> {
    let Err(refused) = verify::check(proof, &park.genesis.policy()) else {
        return Ok(());
    };
    let mut nodes = park.client.park()?.nodes;
    nodes.retain(|node| node.standing == Some(NodeStanding::Voter));
    let log_keys: Vec<PublicKey> = nodes.iter().map(|node| node.log).collect();
    let cosigners: Vec<(String, PublicKey)> = nodes
        .iter()
        .map(|node| (park.genesis.cosigner_name(node.id), node.cosigner))
        .collect();
    let origin = park.genesis.origin();
    let quorum = seal_quorum(nodes.len()) as u64;
    match Policy::for_park(&origin, &log_keys, &cosigners, quorum) {
        Ok(present) => verify::check(proof, &present).map(|_| ()),
        Err(_) => Err(refused),
    }
}

/// A proof that was made.
#[derive(Debug, Serialize)]
struct ProofSummary<'a> {
    event: Hash,
    leaf: u64,
    size: u64,
    file: &'a Path,
}

fn prove(
    file: &Path,
    out: &Path,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let promise = receipts::read(file)?;
    let park = Park::open(settings)?;
    let event = promise.event.hash();
    let outcome = match park.client.event(&event)? {
        EventState::Committed(outcome) => outcome,
        EventState::Pending(_) => {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the event is not in the ledger yet"),
                tr!("wait, or resend it: wattle outbox resend"),
            ));
        }
    };
    let leaf = leaf_of(&promise, &outcome);
    let (note, checkpoint) = sealed(&park)?;
    if outcome.leaf >= checkpoint.size() {
        return Err(Failure::new(
            Exit::Failure,
            tr!(
                "entry {0} is committed but not sealed: the last checkpoint has {1} entries",
                outcome.leaf,
                checkpoint.size()
            ),
            tr!("try again in a minute. Sealing requires enough voting nodes to be online"),
        ));
    }
    let mut hashes = TileHashes::new(checkpoint.size(), |path| park.client.tile(path));
    let path = prove_inclusion(&mut hashes, outcome.leaf, checkpoint.size())
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("try another node with --url")))?;
    let proof = TlogProof::new(outcome.leaf, path, note)
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("try another node with --url")))?
        .with_extra(leaf);
    check(&proof, &park)?;
    folder::write_new(out, proof.to_string().as_bytes(), true)?;
    let summary = ProofSummary {
        event,
        leaf: outcome.leaf,
        size: checkpoint.size(),
        file: out,
    };
    output.print(&summary, |writer| {
        let leaf = summary.leaf;
        let size = summary.size;
        line(
            writer,
            &tr!(
                "saved the proof for entry {leaf} of {size} sealed entries: {0}",
                out.display(),
                leaf,
                size
            ),
        )
    })
}

/// Rebuilds the event's leaf from its bytes and its outcome, so that it need not be fetched.
fn leaf_of(promise: &Promise, outcome: &EventOutcome) -> Vec<u8> {
    let entry = Entry::Event {
        signed: promise.event.bytes().to_vec(),
        outcome: outcome.items.iter().map(|item| item.code).collect(),
    };
    entry.encode()
}

fn sealed(park: &Park<'_>) -> Result<(Note, Checkpoint), Failure> {
    let text = park.client.checkpoint()?;
    let wrong = |error: &dyn std::error::Error| {
        Failure::of(Exit::Failure, error, tr!("try another node with --url"))
    };
    let note = Note::parse(text.as_bytes()).map_err(|error| wrong(&error))?;
    let checkpoint = Checkpoint::parse(note.text()).map_err(|error| wrong(&error))?;
    Ok((note, checkpoint))
}
