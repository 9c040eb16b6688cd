//! Debit and credit notes. The treasurer signs them and the registrar countersigns.

use std::collections::BTreeSet;
use std::io;

use serde::Serialize;
use serde_json::json;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Extent, PendingNote};
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::derived::IssuedNote;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::units::Money;
use wattle_office::plan::note::NoteRequest;
use wattle_office::plan::{Plan, note as planner};
use wattle_reports::account::Customer;
use wattle_reports::labels::extent_text;
use wattle_reports::notes::append;
use wattle_words::document::Document;

use super::Context;
use super::args::{NoteArgs, NoteCommand, NoteKind};
use crate::client::billing_rules::reader;
use crate::client::failure::Failure;
use crate::client::output::{Output, PageFormat};
use crate::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::client::{accounts, folder, participant, question, review, secret};

/// The largest supporting document.
const EVIDENCE_BYTES_MAX: u64 = 256 << 20;

/// Posted and pending notes.
#[derive(Serialize)]
pub(super) struct Notes {
    pub(super) posted: Vec<IssuedNote>,
    pub(super) pending: Vec<PendingNote>,
    log: Extent,
}

impl Notes {
    pub(super) fn fetch(client: &Client, of: Option<ParticipantId>) -> Result<Notes, Failure> {
        // In this order, a note that is countersigned in between is not missed.
        let mut pending = client.billing(of)?.unwrap_or_default().pending_notes;
        let history = client.corrections(of)?;
        pending.retain(|own| {
            history
                .notes
                .iter()
                .all(|posted| posted.event != Some(own.event))
        });
        Ok(Notes {
            posted: history.notes,
            pending,
            log: history.log,
        })
    }

    /// The notes that no opposite note has reversed, oldest first.
    pub(super) fn standing(&self) -> Vec<&Note> {
        let posted = self.posted.iter().map(|own| &own.note);
        planner::standing(posted.chain(self.pending.iter().map(|own| &own.note)))
    }

    fn document(&self, (_, registry): Context<'_>) -> Document {
        let mut document = Document::new(tr!(
            "Debit and credit notes: {}",
            self.posted.len() + self.pending.len()
        ));
        for own in &self.posted {
            append(
                &mut document,
                &tr!("Note {}", own.number),
                &own.note,
                registry,
            );
        }
        for own in &self.pending {
            append(
                &mut document,
                &tr!("Pending entry {}", own.event),
                &own.note,
                registry,
            );
        }
        document.notes([extent_text(&self.log)]);
        document
    }
}

pub(super) fn run(
    command: &NoteCommand,
    context @ (park, _): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        NoteCommand::Issue(args) => {
            let office = Office::open(context)?;
            let notes = [manual(args, &office.client, context)?];
            let plan = office.review(&notes, args.yes, output)?;
            office.issue(&notes, plan, None, output)
        }
        NoteCommand::Reverse { number, reason } => {
            let office = Office::open(context)?;
            let posted = office
                .notes
                .posted
                .iter()
                .find(|own| own.number == *number)
                .ok_or(Rejection::UnknownNote)?;
            let notes = [planner::reversal(posted, &office.notes.standing(), reason)?];
            let plan = office.review(&notes, false, output)?;
            office.issue(&notes, plan, None, output)
        }
        NoteCommand::Countersign { entries, yes } => countersign(entries, *yes, context, output),
        NoteCommand::Cancel { entry } => {
            let key = park.first_key(&[REGISTRAR_KEY, TREASURER_KEY])?;
            park.submit(&key, planner::cancel(*entry))?.print(output)
        }
        NoteCommand::List { who, format } => {
            output.check_format(*format != PageFormat::Text)?;
            let (client, participant) = reader(who, park)?;
            let notes = Notes::fetch(&client, participant)?;
            output.document(&notes, &notes.document(context), *format)
        }
    }
}

/// The treasurer's computer, which may also hold the registrar's key.
pub(super) struct Office<'a> {
    context: Context<'a>,
    pub(super) treasurer: SigningKey,
    pub(super) registrar: Option<SigningKey>,
    pub(super) client: Client,
    pub(super) notes: Notes,
}

impl<'a> Office<'a> {
    pub(super) fn open(context @ (park, _): Context<'a>) -> Result<Office<'a>, Failure> {
        Office::with_key(park.key(TREASURER_KEY)?, context)
    }

    /// A correction that needs no notes can use the registrar's key in the treasurer's place.
    pub(super) fn with_key(
        treasurer: SigningKey,
        context @ (park, _): Context<'a>,
    ) -> Result<Office<'a>, Failure> {
        let client = park.private_client(treasurer.clone())?;
        let path = park.settings.data_dir()?.join(REGISTRAR_KEY);
        let registrar = path
            .is_file()
            .then(|| secret::read_key(park.settings, &path))
            .transpose()?;
        Ok(Office {
            context,
            treasurer,
            registrar,
            notes: Notes::fetch(&client, None)?,
            client,
        })
    }

    /// Shows notes before any is signed.
    pub(super) fn review(
        &self,
        notes: &[Note],
        yes: bool,
        output: &mut Output<'_>,
    ) -> Result<Plan, Failure> {
        let (park, registry) = self.context;
        let customers = customers(notes, &self.client, self.context)?;
        let plan = planner::issue(
            notes,
            &self.notes.standing(),
            &customers,
            park.office(registry),
        )?;
        let mut document = Document::new(tr!("Debit and credit notes: {}", notes.len()));
        for note in notes {
            append(&mut document, &tr!("New note"), note, registry);
        }
        document.write_text(&mut io::stderr())?;
        review::binding_plan(
            &plan,
            park,
            (yes || notes.is_empty(), &tr!("Sign these notes?")),
            output,
        )?;
        Ok(plan)
    }

    /// Signs notes and, with the registrar's key, posts them. That includes notes with the
    /// evidence `resumed`, which an interrupted run left pending.
    pub(super) fn issue(
        &self,
        notes: &[Note],
        plan: Plan,
        resumed: Option<Hash>,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let (park, _) = self.context;
        let left = self
            .notes
            .pending
            .iter()
            .filter(|own| Some(own.note.evidence) == resumed);
        let mut entries: Vec<u64> = left.map(|own| own.event).collect();
        for action in plan.actions {
            let recorded = park.submit(&self.treasurer, action)?;
            recorded.check()?;
            entries.push(recorded.outcome.leaf);
        }
        let (outcome, pending) = match &self.registrar {
            None if !entries.is_empty() => (
                tr!("The registrar must now run: wattle billing note countersign"),
                &entries[..],
            ),
            None => (tr!("no notes to post"), &[][..]),
            Some(key) => (post(&entries, key, park)?, &[][..]),
        };
        print(notes, Some(pending), &outcome, output)
    }
}

/// Prints new notes. `pending` lists those that await the registrar, and is absent in a dry run.
pub(super) fn print(
    notes: &[Note],
    pending: Option<&[u64]>,
    outcome: &str,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Totaled<'a> {
        #[serde(flatten)]
        note: &'a Note,
        total: Money,
    }
    let notes: Vec<_> = notes
        .iter()
        .map(|note| Totaled {
            note,
            total: note.total(),
        })
        .collect();
    let value = json!({
        "notes": notes,
        "issued": pending.is_some(),
        "pending": pending.unwrap_or_default(),
    });
    output.print(&value, |writer| writeln!(writer, "{outcome}"))
}

fn countersign(
    entries: &[u64],
    yes: bool,
    context @ (park, registry): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(REGISTRAR_KEY)?;
    let client = park.private_client(key.clone())?;
    let mut notes = Notes::fetch(&client, None)?;
    notes.posted.clear();
    notes
        .pending
        .retain(|own| entries.is_empty() || entries.contains(&own.event));
    let found: Vec<u64> = notes.pending.iter().map(|own| own.event).collect();
    if !entries.iter().all(|entry| found.contains(entry)) {
        return Err(Rejection::UnknownNote.into());
    }
    notes.document(context).write_text(&mut io::stderr())?;
    let notes: Vec<Note> = notes.pending.into_iter().map(|own| own.note).collect();
    let plan = planner::review(
        &notes,
        &customers(&notes, &client, context)?,
        park.office(registry),
    );
    review::plan(&plan, park, yes, output)?;
    let what = tr!("this posts all the notes above");
    if entries.is_empty()
        && !found.is_empty()
        && !yes
        && question::confirmed(park.settings, &tr!("{}. Continue?", what)) != Some(true)
    {
        return Err(Failure::usage(
            what,
            tr!("check this, and add --yes if it is correct"),
        ));
    }
    let outcome = post(&found, &key, park)?;
    print(&notes, Some(&[]), &outcome, output)
}

/// Countersigns pending notes and describes the outcome.
fn post(entries: &[u64], key: &SigningKey, park: &Park<'_>) -> Result<String, Failure> {
    let mut outcome = tr!("no notes to post");
    for action in planner::countersignatures(entries) {
        let recorded = park.submit(key, action)?;
        recorded.check()?;
        outcome = recorded.staged_text();
    }
    Ok(outcome)
}

/// The accounts that some notes concern.
fn customers(
    notes: &[Note],
    client: &Client,
    (park, registry): Context<'_>,
) -> Result<Vec<Customer>, Failure> {
    let ids: BTreeSet<_> = notes.iter().map(|note| note.participant).collect();
    let all = ids
        .into_iter()
        .map(|id| accounts::customer(client, id, park.office(registry)));
    Ok(all.collect::<Result<_, _>>()?)
}

fn manual(
    args: &NoteArgs,
    client: &Client,
    (park, registry): Context<'_>,
) -> Result<Note, Failure> {
    let month = client
        .months()?
        .months
        .into_iter()
        .find(|own| own.month == args.month);
    let month = month.ok_or(Rejection::MonthNotClosed)?;
    let amount = args.debit.or(args.credit).ok_or(Rejection::AmountInvalid)?;
    let kind = match args.kind {
        NoteKind::Adjustment => LineKind::Other,
        NoteKind::Fee => LineKind::Fee,
        NoteKind::LateFee => LineKind::LateFee,
        NoteKind::WriteOff => LineKind::WriteOff,
    };
    let document = args
        .evidence
        .as_ref()
        .map(|path| folder::read_at_most(path, EVIDENCE_BYTES_MAX))
        .transpose()?;
    let evidence = sha256(&[document.as_deref().unwrap_or(args.reason.as_bytes())]);
    let participant = participant::find(registry, &args.participant)?;
    let mut request = NoteRequest::new(participant, (kind, amount), &args.reason, evidence);
    (request.is_credit, request.energy, request.vat_bp) =
        (args.credit.is_some(), args.energy, args.vat);
    Ok(request.note(&month, park.office(registry))?)
}
