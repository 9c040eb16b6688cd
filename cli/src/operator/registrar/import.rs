//! `wattle registrar import`: tenants, keys, points and meters from a table, a hundred at a time
//! under one signature.

mod columns;
mod keys;
mod plan;
mod terms;

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ItemOutcome, Registry};
use wattle_formats::limits::REGISTRATIONS_MAX;

use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{Registration, Role};

use super::args::RegistryImportArgs;
use crate::client::billing_rules::{move_in_reason, move_in_start};
use crate::client::failure::Failure;
use crate::client::layout;
use crate::client::output::Output;
use crate::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY, meter_key};
use crate::client::settings::Settings;
use crate::client::{meter_file, review};
use columns::{FIELDS, Line};
use keys::Keys;
use plan::{Planned, Start, Step, Work};

/// Registrations under one signature. A list can hold more, but who proves later that one of its
/// keys was registered has to show all of it.
const ITEMS_PER_EVENT: usize = 100;

/// What became of a line's registration.
#[derive(Debug, Serialize)]
struct Told {
    /// The line of the file.
    line: u64,
    /// Which participant, key, point or meter.
    what: String,
    /// None with `--dry-run`.
    outcome: Option<ItemOutcome>,
}

#[derive(Debug, Serialize)]
struct Report {
    /// How many participants, keys, points and meters were registered already.
    known: usize,
    items: Vec<Told>,
    /// The entries of the log, each in a line.
    entries: Vec<String>,
    /// The key files that were generated.
    keys: Vec<PathBuf>,
    warnings: Vec<String>,
}

pub(super) fn run(
    args: &RegistryImportArgs,
    settings: &Settings,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let past = move_in_start(park)?;
    let default = match past.filter(|_| args.from.is_none()) {
        Some(first) => first,
        None => park.next_open(args.from)?,
    };
    let reason = args.reason.clone().or(past.map(|_| move_in_reason()));
    let backdated = registry.billing.as_ref().filter(|_| reason.is_some());
    let earliest = backdated
        .map_or(park.status.next_open(), |billing| billing.from)
        .min(default);
    let start = Start {
        default,
        earliest,
        clock: park.clock(),
    };
    let rows = layout::list((&args.file, &args.words), &FIELDS, settings)?;
    if rows.len() > REGISTRATIONS_MAX {
        return Err(Failure::usage(
            tr!(
                "the list has {0} rows, but a park can have only {1} tenants and as many meters",
                rows.len(),
                REGISTRATIONS_MAX
            ),
            tr!("check that this is the right file, or split it"),
        ));
    }
    let (lines, mut keys) = (Line::all(&rows)?, Keys::new(settings));
    let mut work = plan::plan(
        &lines,
        (registry, &park.client.keys()?.keys),
        start,
        &mut |name| keys.provide(name),
    )?;
    plan_details(&mut work, park, registry)?;
    let doubts = terms::plan_leases(&mut work, park, registry)?;
    let balances = terms::plan_balances(&work, park, registry)?;
    if past == Some(default) && !work.planned.is_empty() {
        let note = tr!(
            "Rows without a date start at {}.",
            park.interval_text(default)
        );
        eprintln!("{}", tr!("note: {}", note));
    }
    if let Some(reason) = &reason {
        work.planned
            .iter_mut()
            .for_each(|item| backdate(&mut item.step, reason, park));
    }
    if registry.boundary.is_empty() && !lines.iter().any(|line| line.is_main) {
        work.warnings.push(super::start::without_main_meter());
    }
    meter_file::show(&work.warnings);
    review::doubts(&doubts, settings, args.yes || args.dry_run)?;
    output.doubts.extend(doubts);
    let mut report = Report {
        known: work.known,
        items: Vec::new(),
        entries: Vec::new(),
        keys: Vec::new(),
        warnings: work.warnings.clone(),
    };
    if args.dry_run {
        report.items = work
            .planned
            .into_iter()
            .chain(balances.into_iter().flat_map(|(_, planned)| planned))
            .map(|item| told(item, None))
            .collect();
    } else {
        report.keys = keys.save(args.no_passphrase)?;
        if !work.planned.is_empty() {
            report.register(&work.planned, &park.key(REGISTRAR_KEY)?, park)?;
        }
        if report.check().is_ok() {
            open_bands(&work, &keys, park)?;
            if let Some((treasurer, planned)) = &balances {
                report.register(planned, treasurer, park)?;
            }
        }
    }
    output.print(&report, |writer| {
        for told in &report.items {
            match &told.outcome {
                Some(outcome) if !outcome.is_accepted() => {
                    let (name, sentence) = (&outcome.name, &outcome.sentence);
                    writeln!(
                        writer,
                        "line {}, {}: {name}: {sentence}",
                        told.line, told.what
                    )?;
                }
                // Keys and meters are called by the ids that they have got.
                _ => writeln!(writer, "line {}: {}", told.line, told.what)?,
            }
        }
        writeln!(writer, "{}", report.summary())?;
        let mut entries = report.entries.last().into_iter();
        entries.try_for_each(|entry| writeln!(writer, "{entry}"))
    })?;
    report.check()
}

/// The treasurer can repeat an import in order to enter its opening balances.
fn office_key(park: &Park<'_>) -> Result<SigningKey, Failure> {
    park.first_key(&[REGISTRAR_KEY, TREASURER_KEY, REGISTRAR_KEY])
}

/// Adds the legal details that differ from those recorded.
fn plan_details(work: &mut Work, park: &Park<'_>, registry: &Registry) -> Result<(), Failure> {
    for (&participant, (line, listed)) in &work.details {
        let mut old = None;
        if registry
            .participants
            .iter()
            .any(|known| known.id == participant)
        {
            let account = park
                .private_client(office_key(park)?)?
                .invoices(participant)?
                .account;
            old = account.and_then(|mut account| account.details.pop());
        }
        let (_, old) = old.unwrap_or_default();
        let party = Box::new(plan::updated(&old, listed));
        if *party != old {
            let what = format!(
                "details of #{participant}: {} {} {}",
                party.legal_name, party.tax_id, party.bank_account
            );
            work.planned.push(Planned {
                line: *line,
                what,
                step: Step::Alone(Action::RecordParty { participant, party }),
            });
        }
    }
    Ok(())
}

fn backdate(step: &mut Step, reason: &str, park: &Park<'_>) {
    let action = match step.clone() {
        Step::Listed(Registration::Point(point)) => Action::RegisterPoint(point),
        Step::Listed(Registration::Meter(meter)) => Action::RegisterMeter(meter),
        Step::Listed(_) => return,
        Step::Alone(action) => action,
    };
    if action
        .effective_from()
        .is_some_and(|from| from < park.status.next_open())
    {
        *step = Step::Alone(action.backdate(reason));
    }
}

/// Adds the time-of-use registers to each opening reading that has none yet.
fn open_bands(work: &Work, keys: &Keys<'_>, park: &Park<'_>) -> Result<(), Failure> {
    for (meter, read) in &work.opening {
        let known = park.private_client(office_key(park)?)?.registers(
            *meter,
            read.interval,
            read.interval,
        )?;
        let has_bands = known
            .billing
            .iter()
            .flat_map(|it| &it.reads)
            .any(|it| it.bands.is_some());
        if has_bands
            || known
                .registers
                .iter()
                .all(|it| it.register != read.register)
        {
            continue;
        }
        let is_own = |key: &SigningKey| {
            park.role_of(&key.public())
                .is_ok_and(|role| role == Role::Meter(*meter))
        };
        let own = keys.find(&meter_key(*meter))?.filter(is_own);
        let key = own.map_or_else(|| park.key(REGISTRAR_KEY), Ok)?;
        let action = wattle_office::plan::reading::opening(*read);
        park.submit_readings((*meter, &key), action)?.check()?;
    }
    Ok(())
}

fn at(line: u64, (what, next): (String, String)) -> Failure {
    Failure::usage(what, next).on_line(line)
}

fn told(planned: Planned, outcome: Option<ItemOutcome>) -> Told {
    Told {
        line: planned.line,
        what: planned.what,
        outcome,
    }
}

impl Report {
    fn register(
        &mut self,
        planned: &[Planned],
        key: &SigningKey,
        park: &Park<'_>,
    ) -> Result<(), Failure> {
        let listed = |item: &Planned| match &item.step {
            Step::Listed(registration) => Some(registration.clone()),
            Step::Alone(_) => None,
        };
        let lists = planned.chunk_by(|a, b| listed(a).and(listed(b)).is_some());
        for part in lists.flat_map(|list| list.chunks(ITEMS_PER_EVENT)) {
            let action = match &part[0].step {
                Step::Alone(action) => action.clone(),
                Step::Listed(_) => Action::Register(part.iter().filter_map(listed).collect()),
            };
            let recorded = park.submit(key, action);
            let recorded = recorded.map_err(|failure| match self.items.is_empty() {
                true => failure,
                false => {
                    failure.with_next("repeat the command, which skips existing registrations")
                }
            })?;
            let outcomes = &recorded.outcome.items;
            if outcomes.len() != part.len() {
                recorded.check()?;
            }
            let outcomes = part.iter().cloned().zip(outcomes.iter().cloned());
            let items = outcomes.map(|(item, outcome)| told(item, Some(outcome)));
            self.items.extend(items);
            self.entries.push(recorded.staged_text());
        }
        Ok(())
    }

    fn refused(&self) -> impl Iterator<Item = &ItemOutcome> {
        let outcomes = self.items.iter().filter_map(|told| told.outcome.as_ref());
        outcomes.filter(|outcome| !outcome.is_accepted())
    }

    /// How many of each kind, in the order in which they are registered.
    fn summary(&self) -> String {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        let done = |told: &&Told| told.outcome.as_ref().is_none_or(ItemOutcome::is_accepted);
        for told in self.items.iter().filter(done) {
            let kind = told.what.split(' ').next().unwrap_or_default();
            *counts.entry(kind).or_default() += 1;
        }
        let mut parts: Vec<String> = ["participant", "key", "point", "meter", "lease", "balance"]
            .iter()
            .filter_map(|kind| Some((kind, counts.get(kind)?)))
            .map(|(kind, count)| format!("{count} {kind}{}", if *count == 1 { "" } else { "s" }))
            .collect();
        parts.extend(
            counts
                .get("details")
                .map(|count| format!("legal details of {count}")),
        );
        if parts.is_empty() {
            parts.push("nothing".to_owned());
        }
        let is_planned = self
            .items
            .first()
            .is_some_and(|told| told.outcome.is_none());
        let done = match is_planned {
            true => "would be registered",
            false => "registered",
        };
        let known = match self.known {
            0 => String::new(),
            known => format!("; {known} already registered"),
        };
        let refused = match self.refused().count() {
            0 => String::new(),
            refused => format!("; {refused} rejected"),
        };
        format!("{} {done}{known}{refused}", parts.join(", "))
    }

    fn check(&self) -> Result<(), Failure> {
        match self.refused().next() {
            Some(item) => Err(Failure::refusal(item.code, &item.name, &item.sentence)
                .with_next("correct the lines above and repeat the command")),
            None => Ok(()),
        }
    }
}
