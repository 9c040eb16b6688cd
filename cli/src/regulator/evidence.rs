//! `wattle evidence …`: files that prove double-signing to third parties.

use std::path::{Path, PathBuf};

use clap::Subcommand;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{EvidenceSubject, GivenOutcome};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::evidence::Evidence;
use wattle_formats::export::EntriesError;
use wattle_formats::hash::{Hash, sha256};
use wattle_region::archive::Files;
use wattle_verify::view::any_entries;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::line;

use crate::shared::client::park::{Park, REGISTRAR_KEY, REGULATOR_KEY, TENANT_KEY};
use crate::shared::exports::evidence::{print_verdict, proves_nothing};
use crate::shared::exports::verified::read_policy;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// `wattle evidence …`.
#[derive(Debug, Subcommand)]
pub(crate) enum EvidenceCommand {
    /// List a node's evidence of reused sequence numbers and conflicting checkpoints
    ///
    /// Also shows whether and where each item is recorded in the ledger.
    ///
    /// Administrative roles see all evidence. Tenants see evidence about checkpoints and their own
    /// keys. Without --key, requests are signed with regulator.pem in the data directory, or else
    /// key.pem.
    List,
    /// Download evidence from a node to verify or share
    Fetch {
        /// Evidence ID from `wattle evidence list`
        #[arg(value_name = "ID")]
        id: Hash,

        /// Output file; must not already exist
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Submit evidence to a node for storage and recording in the ledger
    ///
    /// The node accepts only evidence that the ledger would record. Without --key, the request is
    /// signed with regulator.pem in the data directory, or else key.pem.
    Give {
        /// Evidence file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Extract recorded evidence from an export or view for standalone verification
    Extract {
        /// Directory or ZIP file of the export or view
        #[arg(value_name = "DIR")]
        folder: PathBuf,

        /// Entry number from `wattle verify` or `wattle evidence list`
        #[arg(value_name = "ENTRY")]
        entry: u64,

        /// Output file; must not already exist
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Verify evidence offline, and show who it implicates and what it does and does not prove
    ///
    /// Exits with 5 if the evidence is invalid.
    Verify {
        /// Evidence file
        #[arg(value_name = "FILE")]
        file: PathBuf,

        /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
        ///
        /// If omitted, the park named in the evidence is assumed, and you must check its ID
        /// yourself.
        #[arg(long, value_name = "FILE")]
        policy: Option<PathBuf>,
    },
}

pub(crate) fn run(
    command: &EvidenceCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        EvidenceCommand::List => list(settings, output),
        EvidenceCommand::Fetch { id, out } => fetch(id, out, settings, output),
        EvidenceCommand::Give { file } => give(file, settings, output),
        EvidenceCommand::Extract { folder, entry, out } => extract(folder, *entry, out, output),
        EvidenceCommand::Verify { file, policy } => verify(file, policy.as_deref(), output),
    }
}

/// Signs requests with the regulator's key, or else the tenant's or an administrative one.
fn reader(park: &Park<'_>) -> Result<wattle_client::Client, Failure> {
    let key = park.first_key(&[REGULATOR_KEY, TENANT_KEY, REGISTRAR_KEY, TENANT_KEY])?;
    Ok(park.private_client(key))
}

fn list(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let list = reader(&park)?.evidence_list()?;
    let mut table = Table::new(&[
        &tr!("evidence"),
        &tr!("subject"),
        &tr!(">bytes"),
        &tr!("recorded"),
    ]);
    for item in &list.evidence {
        let about = match &item.about {
            EvidenceSubject::Events { key, sequence } => {
                tr!("key {key} used sequence {sequence} twice", sequence, key)
            }
            EvidenceSubject::Heads { first, second } if first.size == second.size => {
                tr!("conflicting checkpoints at size {}", first.size)
            }
            EvidenceSubject::Heads { first, second } => {
                tr!(
                    "checkpoint {0} does not extend {1}",
                    second.size,
                    first.size
                )
            }
        };
        let recorded = match &item.recorded {
            Some(place) => {
                let stage = list.log.stage(place.leaf).name();
                tr!(
                    "entry {0}, {stage}, by node {1}",
                    place.leaf,
                    place.node,
                    stage
                )
            }
            None => tr!("no"),
        };
        table.row(vec![
            item.id.to_string(),
            about,
            item.bytes.to_string(),
            recorded,
        ]);
    }
    let if_empty = tr!("the node has no evidence that your key can access");
    output.listing(&list, &table, &if_empty, &list.log)
}

/// A file that was copied.
#[derive(Debug, Serialize)]
struct FetchedEvidence<'a> {
    evidence: Hash,
    bytes: usize,
    file: &'a Path,
}

fn fetch(
    id: &Hash,
    out: &Path,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let bytes = reader(&park)?.evidence(id)?;
    let evidence = parse(&bytes)?;
    if evidence.id() != *id {
        return Err(Failure::new(
            Exit::Failure,
            tr!(
                "the evidence that the node returned does not match ID {id}",
                id
            ),
            tr!("try another node with --url"),
        ));
    }
    folder::write_new(out, &bytes, true)?;
    write_copied(*id, bytes.len(), out, output)
}

fn extract(folder: &Path, entry: u64, out: &Path, output: &mut Output<'_>) -> Result<(), Failure> {
    let directory = crate::shared::exports::verified::open(folder, [])?;
    let file = evidence_at(&directory, entry).map_err(Failure::from)?;
    let file = file.ok_or_else(|| {
        Failure::usage(
            tr!("entry {entry} contains no evidence", entry),
            tr!("use an entry that `wattle verify` lists under double-signing"),
        )
    })?;
    folder::write_new(out, &file, true)?;
    write_copied(sha256(&[&file]), file.len(), out, output)
}

/// The evidence file that the event at `entry` records. `entry` may also be the derived entry after
/// that event, which names the convicted key.
fn evidence_at(directory: &Files, entry: u64) -> Result<Option<Vec<u8>>, EntriesError> {
    let mut last = None;
    for one in any_entries(directory)? {
        let one = one?;
        if one.index > entry {
            break;
        }
        match one.entry {
            Entry::Event { signed, .. } => {
                let event = SignedEvent::parse(&signed).ok();
                last = event.and_then(|event| match &event.body().action {
                    Action::RecordEvidence { file } => Some((one.index, file.clone())),
                    _ => None,
                });
            }
            Entry::Derived { .. } => {}
            _ => last = None,
        }
    }
    let near = last.filter(|(index, _)| (*index..=*index + 1).contains(&entry));
    Ok(near.map(|(_, file)| file))
}

fn write_copied(
    evidence: Hash,
    bytes: usize,
    out: &Path,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let fetched = FetchedEvidence {
        evidence,
        bytes,
        file: out,
    };
    output.print(&fetched, |writer| {
        line(
            writer,
            &tr!("copied {bytes} bytes to {0}", out.display(), bytes),
        )
    })?;
    inform!(
        "{}",
        tr!(
            "Not verified yet. Run: wattle evidence verify {} --policy FILE",
            shown::path(out)
        )
    );
    Ok(())
}

fn give(file: &Path, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let evidence = parse(&folder::read(file)?)?;
    let park = Park::open(settings)?;
    let given = reader(&park)?.give_evidence(evidence.bytes())?;
    let id = given.id;
    output.print(&given, |writer| match given.outcome {
        GivenOutcome::Kept => line(writer, &tr!("the node stored evidence {id}", id)),
        GivenOutcome::Known => line(
            writer,
            &tr!("the node or its ledger already has this evidence"),
        ),
        GivenOutcome::Full => line(
            writer,
            &tr!("the node cannot store more evidence of this type; submit it to another node"),
        ),
    })
}

fn verify(file: &Path, policy: Option<&Path>, output: &mut Output<'_>) -> Result<(), Failure> {
    let evidence = parse(&folder::read(file)?)?;
    let policy = policy.map(read_policy).transpose()?;
    print_verdict(&evidence, policy.as_ref(), output)
}

fn parse(bytes: &[u8]) -> Result<Evidence, Failure> {
    Evidence::parse(bytes).map_err(|error| proves_nothing(&error))
}
