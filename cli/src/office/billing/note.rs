//! Debit and credit notes. The treasurer signs them and the registrar countersigns.

use std::io;

use serde::Serialize;
use serde_json::json;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Extent, PendingNote, Registry};
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::derived::IssuedNote;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_office::plan::note::NoteRequest;
use wattle_office::plan::{Plan, note as planner};
use wattle_reports::labels::extent_text;
use wattle_reports::notes::{append, append_all};
use wattle_words::document::Document;

use super::args::{NoteArgs, NoteCommand, NoteKind};
use crate::shared::arguments::participant;
use crate::shared::changes::billing_rules::reader;
use crate::shared::changes::review::{ConfirmedAction, Consent, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, PageFormat};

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
        let mut pending = client.billing(of)?.pending_notes;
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
    pub(super) fn unreversed_notes(&self) -> Vec<&Note> {
        let posted = self.posted.iter().map(|own| &own.note);
        planner::standing(posted.chain(self.pending.iter().map(|own| &own.note)))
    }

    fn document(&self, registry: &Registry) -> Document {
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
        let pending = self.pending.iter();
        let pending = pending.map(|own| (tr!("Pending entry {}", own.event), &own.note));
        append_all(&mut document, pending, registry);
        document.notes([extent_text(&self.log)]);
        document
    }
}

pub(super) fn run(
    command: &NoteCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        NoteCommand::Issue(args) => issue(
            &request(args, registry)?,
            args.month,
            args.consent,
            park,
            output,
        ),
        NoteCommand::Reverse {
            number,
            reason,
            consent,
        } => {
            let office = Office::open(park, registry)?;
            let posted = office
                .notes
                .posted
                .iter()
                .find(|own| own.number == *number)
                .ok_or(Rejection::UnknownNote)?;
            let notes = [planner::reversal(
                posted,
                &office.notes.unreversed_notes(),
                reason,
            )?];
            office.issue_manual(&notes, *consent, output)
        }
        NoteCommand::Cancel { entry } => {
            let key = park.first_key(&[REGISTRAR_KEY, TREASURER_KEY])?;
            park.submit_plain(&key, planner::cancel(*entry))?
                .print(output)
        }
        NoteCommand::List { who, format } => {
            output.check_format(*format != PageFormat::Text)?;
            let (client, participant) = reader(who, park)?;
            let notes = Notes::fetch(&client, participant)?;
            output.document(&notes, &notes.document(registry), *format)
        }
    }
}

/// The treasurer's computer, which may also hold the registrar's key.
pub(super) struct Office<'a> {
    park: &'a Park<'a>,
    registry: &'a Registry,
    pub(super) treasurer: SigningKey,
    pub(super) registrar: Option<SigningKey>,
    pub(super) client: Client,
    pub(super) notes: Notes,
}

impl<'a> Office<'a> {
    pub(super) fn open(park: &'a Park<'a>, registry: &'a Registry) -> Result<Office<'a>, Failure> {
        Office::with_key(park.key(TREASURER_KEY)?, park, registry)
    }

    /// A correction that needs no notes can use the registrar's key in the treasurer's place.
    pub(super) fn with_key(
        treasurer: SigningKey,
        park: &'a Park<'a>,
        registry: &'a Registry,
    ) -> Result<Office<'a>, Failure> {
        let client = park.private_client(treasurer.clone());
        let path = park.settings.data_dir()?.join(REGISTRAR_KEY);
        let registrar = path
            .is_file()
            .then(|| secret::read_key(park.settings, &path))
            .transpose()?;
        Ok(Office {
            park,
            registry,
            treasurer,
            registrar,
            notes: Notes::fetch(&client, None)?,
            client,
        })
    }

    /// Shows the lines of new notes, and confirms the plan that issues them.
    pub(super) fn confirm(
        &self,
        notes: &[Note],
        plan: Plan,
        consent: Consent,
        question: String,
        output: &mut Output<'_>,
    ) -> Result<Option<Vec<ConfirmedAction>>, Failure> {
        if !notes.is_empty() {
            let count = notes.iter().filter(|it| !it.is_side_effect()).count();
            let mut document = Document::new(tr!("Debit and credit notes: {}", count));
            let labeled = notes.iter().map(|note| (tr!("New note"), note));
            append_all(&mut document, labeled, self.registry);
            document.write_text(&mut io::stderr())?;
        }
        let gate = Gate::with_key(self.park, self.registry, consent, self.treasurer.clone());
        gate.with_question(question).confirm(plan, output)
    }

    fn issue_manual(
        &self,
        notes: &[Note],
        consent: Consent,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let plan = planner::submit(notes)?;
        match self.confirm(notes, plan, consent, tr!("Sign these notes?"), output)? {
            Some(actions) => self.issue(notes, actions, None, output),
            None => print(notes, None, &tr!("nothing was signed"), output),
        }
    }

    /// Signs notes and, with the registrar's key, posts them. That includes notes with the
    /// evidence `resumed`, which an interrupted run left pending.
    pub(super) fn issue(
        &self,
        notes: &[Note],
        actions: Vec<ConfirmedAction>,
        resumed: Option<Hash>,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let park = self.park;
        let left = self
            .notes
            .pending
            .iter()
            .filter(|own| Some(own.note.evidence) == resumed);
        let mut entries: Vec<u64> = left.map(|own| own.event).collect();
        for action in actions {
            let recorded = action.sign(&self.treasurer, park)?;
            recorded.check()?;
            entries.push(recorded.outcome.leaf);
        }
        let (outcome, pending) = match &self.registrar {
            None if !entries.is_empty() => {
                (tr!("The registrar must now run: wattle sign"), &entries[..])
            }
            None => (tr!("no notes to post"), &[][..]),
            Some(key) => {
                let plan = Plan::of(planner::countersignatures(&entries));
                match Gate::follow_up(park, self.registry, key.clone()).sign(plan, output)? {
                    Some(last) => (last.check().map(|()| last.staged_text())?, &[][..]),
                    None => (tr!("no notes to post"), &[][..]),
                }
            }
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
    struct NoteWithTotal<'a> {
        #[serde(flatten)]
        note: &'a Note,
        total: Money,
    }
    let notes: Vec<_> = notes
        .iter()
        .map(|note| NoteWithTotal {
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

/// Signs a note for a closed month, and posts it if the registrar's key is at hand.
pub(crate) fn issue(
    request: &NoteRequest,
    month: LocalMonth,
    consent: Consent,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let office = Office::open(park, &registry)?;
    let months = office.client.months()?.months;
    let closed = months.iter().find(|closed| closed.month == month);
    let note = request.note(
        closed.ok_or(Rejection::MonthNotClosed)?,
        park.office(&registry),
    )?;
    office.issue_manual(&[note], consent, output)
}

fn request(args: &NoteArgs, registry: &Registry) -> Result<NoteRequest, Failure> {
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
    Ok(request)
}
