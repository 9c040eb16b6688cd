//! `wattle evidence …`: what was signed twice, as files that convince others.

mod told;

use std::path::Path;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EvidenceSubject, GivenOutcome};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::evidence::Evidence;
use wattle_formats::export::EntriesError;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::policy::Policy;
use wattle_region::archive::Files;

use crate::args::EvidenceCommand;
use crate::failure::{Exit, Failure};
use crate::folder;
use crate::leaves;
use crate::output::{Output, Table, line};
use crate::park::{Park, REGISTRAR_KEY, REGULATOR_KEY, TENANT_KEY};
use crate::settings::Settings;
use crate::stage::extent_text;
use crate::verified::read_policy;

pub(super) fn run(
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
    park.private_client(park.first_key(&[REGULATOR_KEY, TENANT_KEY, REGISTRAR_KEY, TENANT_KEY])?)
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
    output.print(&list, |writer| {
        table.write(
            writer,
            &tr!("the node has no evidence that your key can access"),
        )?;
        writeln!(writer, "{}", extent_text(&list.log))
    })
}

/// A file that was copied.
#[derive(Debug, Serialize)]
struct Fetched<'a> {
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
    folder::write_new(out, &bytes, false)?;
    write_copied(*id, bytes.len(), out, output)
}

fn extract(folder: &Path, entry: u64, out: &Path, output: &mut Output<'_>) -> Result<(), Failure> {
    let directory = crate::verified::open(folder, [])?;
    let file = recorded(&directory, entry).map_err(Failure::from)?;
    let file = file.ok_or_else(|| {
        Failure::usage(
            tr!("entry {entry} contains no evidence", entry),
            tr!("use an entry that `wattle log verify` lists under double-signing"),
        )
    })?;
    folder::write_new(out, &file, false)?;
    write_copied(sha256(&[&file]), file.len(), out, output)
}

/// The file that an event records, or the event before the leaf that says whom it convicts.
fn recorded(directory: &Files, entry: u64) -> Result<Option<Vec<u8>>, EntriesError> {
    let mut last = None;
    for one in leaves::all(directory)? {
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
    let fetched = Fetched {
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
    eprintln!(
        "{}",
        tr!(
            "Not verified yet. Run: wattle evidence verify {} --policy FILE",
            out.display()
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
    tell(&evidence, policy.as_ref(), output)
}

fn parse(bytes: &[u8]) -> Result<Evidence, Failure> {
    Evidence::parse(bytes).map_err(|error| proves_nothing(&error))
}

pub(super) fn proves_nothing(error: &wattle_formats::evidence::EvidenceError) -> Failure {
    let next = &tr!("this file is not valid evidence, so ask the sender for the original");
    Failure::of(Exit::Verification, error, next)
}

/// Says what a piece of evidence proves.
pub(super) fn tell(
    evidence: &Evidence,
    policy: Option<&Policy>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let verdict = evidence
        .judge(policy)
        .map_err(|error| proves_nothing(&error))?;
    let told = told::Told::of(evidence.id(), &verdict);
    output.print(&told, |writer| told.write(writer))
}
