//! `wattle receipt verify`: a promise or a proof, offline.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::log::{Checkpoint, TlogProof};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::receipt::{Promise, ReceiptError};
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_verify::promise::{Verdict, VoidReason, judge};
use wattle_words::terminal::line;
use wattle_words::text::printable;

use super::args::ReceiptVerifyArgs;
use crate::shared::client::park::Park;
use crate::shared::client::receipts;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::export::{Export, ExportArgs};
use crate::shared::exports::policy::{outdated_policy, own_policy};
use crate::shared::exports::verified::read_policy;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// How a proof begins (C2SP tlog-proof).
const PROOF: &[u8] = b"c2sp.org/tlog-proof@v1\n";

pub(super) fn run(
    args: &ReceiptVerifyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let file = receipts::resolve_receipt_path(&args.file, settings)?;
    let bytes = folder::read(&file)?;
    if bytes.starts_with(PROOF) {
        return proof(args, &bytes, settings, output);
    }
    let promise = receipts::parse(&file, &bytes)?;
    match (&args.export, &args.policy) {
        (Some(export), policy) => {
            let args = ExportArgs {
                export: export.clone(),
                policy: policy.clone(),
                trust: false,
                resume: None,
            };
            check_against_export(&promise, &Export::open(&args, settings)?, output)
        }
        (None, Some(_)) => Err(Failure::usage(
            tr!("a policy alone cannot show whether a receipt was honored"),
            tr!("also specify an export with --export DIR"),
        )),
        (None, None) => check_signatures(&promise, settings, output),
    }
}

/// What a proof shows.
#[derive(Debug, Serialize)]
struct ProofSummary {
    origin: String,
    size: u64,
    leaf: u64,
    event: Hash,
    action: &'static str,
    outcome: Vec<u16>,
}

fn proof(
    args: &ReceiptVerifyArgs,
    bytes: &[u8],
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let proof = TlogProof::parse(bytes).map_err(|error| {
        let next = tr!("create the proof again: wattle receipt prove RECEIPT --out FILE");
        Failure::of(Exit::Verification, &error, next)
    })?;
    let policy = match &args.policy {
        Some(path) => read_policy(path)?,
        None => own_policy(Some(proof.checkpoint()), settings)?,
    };
    let signatures = policy.evaluate(proof.checkpoint());
    if !signatures.satisfied && signatures.bad.is_empty() && !signatures.unknown.is_empty() {
        return Err(outdated_policy(args.policy.is_none().then_some(settings)));
    }

    let (checkpoint, leaf) = check(&proof, &policy)?;
    let Ok(Entry::Event { signed, outcome }) = Entry::decode(&leaf) else {
        return Err(Failure::new(
            Exit::Verification,
            tr!(
                "entry {} is in the ledger, but is not a submitted event",
                proof.index()
            ),
            tr!("ask the sender which event the proof should cover"),
        ));
    };
    let event = SignedEvent::parse(&signed)?;
    let shown = ProofSummary {
        origin: checkpoint.origin().to_owned(),
        size: checkpoint.size(),
        leaf: proof.index(),
        event: event.hash(),
        action: event.body().action.name(),
        outcome,
    };
    output.print(&shown, |writer| {
        let ProofSummary {
            origin,
            size,
            leaf,
            event,
            action,
            outcome,
        } = &shown;
        let origin = printable(origin);
        line(
            writer,
            &tr!(
                "ok: entry {leaf} is sealed in ledger {origin} ({size} entries)",
                leaf,
                origin,
                size
            ),
        )?;
        line(writer, &tr!("{action}, event {event}", action, event))?;
        write_outcome(writer, outcome)
    })
}

/// Verifies a proof whose extra data is the leaf, which is authenticated through its hash.
pub(super) fn check(proof: &TlogProof, policy: &Policy) -> Result<(Checkpoint, Vec<u8>), Failure> {
    let leaf = proof.extra().ok_or_else(|| {
        Failure::new(
            Exit::Verification,
            tr!("the proof does not include the entry that it refers to"),
            tr!("create the proof again: wattle receipt prove RECEIPT --out FILE"),
        )
    })?;
    let checkpoint = proof
        .verify(&leaf_hash(leaf), policy)
        .map_err(|error| Failure::of(Exit::Verification, &error, tr!("ask for another proof")))?;
    Ok((checkpoint, leaf.to_vec()))
}

fn write_outcome(writer: &mut dyn Write, outcome: &[u16]) -> io::Result<()> {
    for (place, code) in outcome.iter().enumerate() {
        let text = match (code, Rejection::from_code(*code)) {
            (0, _) => tr!("accepted"),
            (_, Some(refusal)) => tr!("rejected, {0} ({code})", refusal.name(), code),
            (_, None) => tr!("rejected with code {code}", code),
        };
        line(writer, &tr!("item {place}: {text}", place, text))?;
    }
    Ok(())
}

/// The content of a promise, checked without an export.
#[derive(Debug, Serialize)]
struct PromiseSummary {
    event: Hash,
    action: &'static str,
    receipts: Vec<ReceiptSummary>,
}

#[derive(Debug, Serialize)]
struct ReceiptSummary {
    node: NodeId,
    promised_at_ms: u64,
    deadline_ms: u64,
    /// Whether the node's key is only what a node has reported, and is not in the genesis.
    is_key_reported: bool,
}

fn check_signatures(
    promise: &Promise,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let genesis = read_genesis(&settings.data_dir()?.join(GENESIS_FILE))?;
    let verify = |nodes: &[NodeRecord]| promise.verify(genesis.park(), nodes);
    let mut result = verify(&receipts::saved_nodes(&genesis, settings)?);
    if matches!(result, Err(ReceiptError::UnknownNode(_)))
        && let Ok(park) = Park::open(settings)
        && let Ok(nodes) = receipts::nodes(&park.client, &park.genesis, settings)
    {
        result = verify(&nodes);
    }
    result.map_err(|error| {
        let next = match error {
            ReceiptError::UnknownNode(_) => {
                tr!(
                    "the node may have joined later, so check against an export: --export DIR \
                     --policy FILE"
                )
            }
            _ => tr!("keep the file as it was received"),
        };
        Failure::of(Exit::Verification, &error, next)
    })?;

    let is_founder = |id| genesis.body().nodes.iter().any(|node| node.id == id);
    let offset = genesis.body().utc_offset_minutes;
    let bodies = promise.receipts.iter().map(|receipt| receipt.body());
    let said = PromiseSummary {
        event: promise.event.hash(),
        action: promise.event.body().action.name(),
        receipts: bodies
            .map(|body| ReceiptSummary {
                node: body.node,
                promised_at_ms: body.promised_at.0,
                deadline_ms: body.deadline.0,
                is_key_reported: !is_founder(body.node),
            })
            .collect(),
    };
    output.print(&said, |writer| {
        line(writer, &tr!("{0}, event {1}", said.action, said.event))?;
        for by in &said.receipts {
            let at = wattle_words::moment::time_text(Timestamp(by.promised_at_ms), offset);
            let until = wattle_words::moment::time_text(Timestamp(by.deadline_ms), offset);
            let node = by.node;
            line(
                writer,
                &tr!(
                    "ok: at {at}, node {node} promised to record the event by {until}",
                    node,
                    at,
                    until
                ),
            )?;
            if by.is_key_reported {
                let text = tr!(
                    "node {} joined later, so its key is the one last reported",
                    node
                );
                line(writer, &text)?;
            }
        }
        line(
            writer,
            &tr!("to check that it was recorded in time, add: --export DIR --policy FILE"),
        )
    })
}

/// Whether an export shows that a promise was kept.
#[derive(Debug, Serialize)]
#[serde(tag = "verdict", rename_all = "snake_case")]
enum PromiseVerdict {
    Kept {
        leaf: u64,
        outcome: Vec<u16>,
    },
    Broken {
        by: NodeId,
        entry: u64,
        recorded_late: Option<u64>,
    },
    Void {
        reason: String,
    },
    Open {
        log_ends_ms: u64,
    },
}

fn check_against_export(
    promise: &Promise,
    export: &Export,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let next = tr!("download the export again, and keep the receipt unchanged");
    let verdict = judge(&export.directory, promise)
        .map_err(|error| Failure::of(Exit::Verification, &error, next))?;
    let deadline = promise.receipts[0].body().deadline;
    let until = wattle_words::moment::time_text(deadline, export.offset());
    let shows = match verdict {
        Verdict::Kept(recorded) => PromiseVerdict::Kept {
            leaf: recorded.leaf,
            outcome: recorded.outcome,
        },
        Verdict::Broken { by, entry, late } => PromiseVerdict::Broken {
            by,
            entry,
            recorded_late: late.map(|late| late.leaf),
        },
        Verdict::Void(void) => PromiseVerdict::Void {
            reason: void_text(void),
        },
        Verdict::Open { log_ends } => PromiseVerdict::Open {
            log_ends_ms: log_ends.0,
        },
    };
    output.print(&shows, |writer| match &shows {
        PromiseVerdict::Kept { leaf, outcome } => {
            line(
                writer,
                &tr!(
                    "honored: recorded as entry {leaf} by the deadline of {until}",
                    leaf,
                    until
                ),
            )?;
            write_outcome(writer, outcome)
        }
        PromiseVerdict::Broken {
            by,
            entry,
            recorded_late,
        } => {
            line(writer, &tr!("NOT HONORED by node {by}", by))?;
            line(
                writer,
                &tr!(
                    "the event was still missing at entry {entry}, after the deadline of {until}",
                    until,
                    entry
                ),
            )?;
            match recorded_late {
                Some(leaf) => line(writer, &tr!("it was recorded later, as entry {leaf}", leaf)),
                None => line(writer, &tr!("the event is not in this export")),
            }
        }
        PromiseVerdict::Void { reason } => line(writer, &tr!("void: {reason}", reason)),
        PromiseVerdict::Open { log_ends_ms } => {
            let ends = wattle_words::moment::time_text(Timestamp(*log_ends_ms), export.offset());
            line(
                writer,
                &tr!(
                    "pending: the export ends at {ends}, before the deadline of {until}",
                    ends,
                    until
                ),
            )
        }
    })?;
    match shows {
        PromiseVerdict::Broken { by, .. } => Err(Failure::new(
            Exit::Verification,
            tr!(
                "node {by} did not record the event by the deadline on its receipt",
                by
            ),
            tr!("show this file and the export to the park's operator or to the regulator"),
        )),
        _ => Ok(()),
    }
}

fn void_text(void: VoidReason) -> String {
    match void {
        VoidReason::UnknownKey => tr!("the event's key was not registered"),
        VoidReason::KeyEnded(entry) => tr!(
            "the event's key was revoked or replaced in entry {entry}",
            entry
        ),
        VoidReason::SequenceUsed => {
            tr!("another event from the same key used this sequence number")
        }
        VoidReason::EarlierMissing => tr!("an earlier event from the same key was never recorded"),
        VoidReason::Discarded(entry) => tr!(
            "the event was discarded when the park was restored at entry {entry}",
            entry
        ),
        VoidReason::QuotaExceeded => tr!("the key had reached its hourly event limit"),
    }
}
