//! `wattle registrar import`: registers tenants, keys, points and meters from a table, up to a
//! hundred per signature.

mod changes;
mod keys;

use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ItemOutcome, MeterRegisters, Registry};
use wattle_files::ListRow;
use wattle_formats::event::Action;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_office::Period;
use wattle_office::plan::Plan;
use wattle_office::plan::replacement::Replace;
use wattle_office::plan::tenants::{
    self, COLUMNS, ListPlan, PlannedStep, ReadMode, Sources, Start,
};
use wattle_reports::account::Customer;
use wattle_words::language::translated;

use super::args::RegistryImportArgs;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::billing_rules::move_in_start;
use crate::shared::changes::credit_offer;
use crate::shared::changes::review::ConfirmedAction;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY, meter_key};
use crate::shared::client::records::if_available;
use crate::shared::files::settings::Settings;
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;
use changes::Changes;
use keys::Keys;

/// Registrations per event. An event can hold more, but a later proof that one key was registered
/// must include the whole event.
const ITEMS_PER_EVENT: usize = 100;

/// One registration and its outcome.
#[derive(Debug, Serialize)]
struct Item {
    /// The line of the file.
    line: u64,
    /// Which participant, key, point or meter.
    what: String,
    /// None with `--dry-run`.
    outcome: Option<ItemOutcome>,
    #[serde(skip)]
    action: Action,
}

#[derive(Debug, Serialize)]
struct Report {
    /// How many participants, keys, points and meters were registered already.
    known: usize,
    items: Vec<Item>,
    /// The outcome of each event, as one line of text.
    entries: Vec<String>,
    /// The key files that were generated.
    keys: Vec<PathBuf>,
    warnings: Vec<String>,
    /// The recorded values that the list replaces.
    replaced: Vec<String>,
    /// The number of actions and notes that correct the months.
    corrections: usize,
    #[serde(skip)]
    dry_run: bool,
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
    let mut start = Start::new(default, park.status.next_open());
    start.reason = args
        .reason
        .clone()
        .or(past.map(|_| tenants::move_in_reason()));
    start.stated_reason = args.reason.clone().or(args.yes.is_bare().then(String::new));
    start.read_mode = args.read;
    start.changes_from = args.from.map(|_| default);
    if let Some(key) = registry
        .billing
        .as_ref()
        .and_then(|_| office_key(park).ok())
    {
        let status = if_available(park.private_client(key).billing(None))?;
        start.observe(&status.unwrap_or_default());
    }
    let rows = read_rows(args, settings, park.office(registry))?;
    let registered = park.reader()?.keys()?.keys;
    let mut desk = ImportSources {
        park,
        registry,
        registered: registered.iter().map(|it| (it.key, it.role)).collect(),
        keys: Keys::new(settings),
        failure: None,
    };
    let mut work = desk.plan(&rows, &start)?;
    if work.lacks_read_mode {
        start.read_mode = ask_read_mode(args, settings);
        if start.read_mode.is_some() {
            work = desk.plan(&rows, &start)?;
        }
    }
    let consent = Consent::new(args.yes, args.dry_run);
    let outdated = work
        .differences
        .iter()
        .filter(|it| it.is_outdated)
        .map(|it| &it.text);
    let outdated = Vec::from_iter(outdated.chain(&work.outdated).map(String::as_str));
    start.replace = args.replace.choose(&outdated, consent, park);
    let skipped = outdated.iter().filter(|_| start.replace < Replace::All);
    let skipped = Vec::from_iter(skipped.map(|it| wattle_office::plan::replacement::outdated(it)));
    if start.replace == Replace::All && !work.outdated.is_empty() {
        work = desk.plan(&rows, &start)?;
    }
    let keys = desk.keys;
    let treasurer = (!work.balances.is_empty())
        .then(|| treasurer_key(park))
        .transpose()?;
    let changes = Changes::of(&mut work, args, start.replace, park, registry)?;
    if past == Some(default) && !work.planned.is_empty() {
        let note = tr!(
            "Rows without a date start at {}.",
            park.interval_text(default)
        );
        inform!("{}", tr!("note: {}", note));
    }
    if registry.boundary.is_empty() && !work.has_main_meter {
        work.warnings.push(super::start::without_main_meter());
    }
    meter_file::show(&work.warnings);
    work.warnings.extend(skipped);
    let steps = || work.planned.iter().chain(&work.balances);
    let mut plan = Plan::of(steps().map(|it| it.action.clone()));
    plan.doubts = work.doubts.clone();
    plan.preview.extend(work.totals());
    let count = plan.actions.len();
    plan.append(changes.plan.clone());
    let labels = steps().map(|it| format!("{}, {}", tr!("line {}", it.line), it.what));
    let key = if args.dry_run || work.planned.is_empty() {
        treasurer.clone().or_else(|| office_key(park).ok())
    } else {
        Some(park.key(REGISTRAR_KEY)?)
    };
    let shown_only = if changes.stop.is_some() {
        Consent::PREVIEW
    } else {
        Consent::new(args.yes, args.dry_run)
    };
    let mut gate = Gate::with_key(
        park,
        registry,
        shown_only,
        key.clone().or_else(|| office_key(park).ok()),
    );
    if !args.yes.is_given() && !args.dry_run && question::is_possible(settings) {
        meter_file::show(&Vec::from_iter(
            work.new_meters.iter().map(|it| it.1.clone()),
        ));
    }
    if !changes.overwritten().is_empty() {
        gate = gate.with_question(tr!("Replace these values?"));
    } else if work.new_meters.iter().any(|it| it.0 != MeterKind::Load) {
        gate = gate.with_step(tr!(
            "A meter's kind cannot be changed later. Register these meters?"
        ));
    }
    let confirmed = gate.for_items(labels.collect()).confirm(plan, output)?;
    if let Some((what, next)) = changes.stop.clone() {
        return Err(Failure::usage(what, next));
    }
    let mut report = Report {
        known: work.known,
        items: Vec::new(),
        entries: Vec::new(),
        keys: Vec::new(),
        warnings: work.warnings.clone(),
        replaced: changes.overwritten().to_vec(),
        corrections: changes.plan.actions.len(),
        dry_run: args.dry_run,
    };
    if let Some(mut confirmed) = confirmed {
        let corrections = confirmed.split_off(count);
        let (registrations, balances) = confirmed.split_at(work.planned.len());
        report.keys = keys.save(args.no_passphrase)?;
        if let Some(key) = &key {
            report.register(&work.planned, registrations, key, park)?;
        }
        if report.check().is_ok() {
            open_bands(&work, &keys, park)?;
            changes.sign(corrections, park, registry)?;
            if let Some(treasurer) = &treasurer {
                report.register(&work.balances, balances, treasurer, park)?;
            }
        }
    } else {
        report.items = steps().map(|item| Item::new(item.clone(), None)).collect();
    }
    output.print(&report, |writer| {
        for item in &report.items {
            let line = tr!("line {}", item.line);
            match &item.outcome {
                Some(outcome) if !outcome.is_accepted() => {
                    let name = &outcome.name;
                    let sentence = translated(&outcome.sentence);
                    writeln!(writer, "{line}, {}: {name}: {sentence}", item.what)?;
                }
                _ => writeln!(writer, "{line}: {}", item.what)?,
            }
        }
        writeln!(writer, "{}", report.summary())?;
        let mut entries = report.entries.last().into_iter();
        entries.try_for_each(|entry| writeln!(writer, "{entry}"))
    })?;
    report.check()?;

    let mut new_tenants = Vec::from_iter(steps().filter_map(|step| match &step.action {
        Action::RegisterParticipant(tenant) => Some(tenant.id),
        _ => None,
    }));
    // An import that was interrupted at the offer has registered its tenants already.
    if count == 0 && !args.yes.is_given() && question::is_possible(settings) {
        new_tenants.extend(registry.participants.iter().map(|tenant| tenant.id));
    }
    match key.filter(|_| !args.dry_run) {
        Some(key) => credit_offer::offer(
            &new_tenants,
            !args.yes.is_given(),
            &key,
            &Park::open(settings)?,
        ),
        None => Ok(()),
    }
}

/// A person says which row is the main meter, if the park would have none. A script is warned.
fn read_rows(
    args: &RegistryImportArgs,
    settings: &Settings,
    park: wattle_office::Park<'_>,
) -> Result<Vec<ListRow>, Failure> {
    let read = |words: &[String]| {
        layout::list(&args.file, words, "tenants", COLUMNS, settings)
            .inspect_err(|_| suggest_own_sheet())
    };
    let rows = read(&args.words)?;
    let names = tenants::main_meter_candidates(&rows, park);
    if names.is_empty() || args.yes.is_given() || !question::is_possible(settings) {
        return Ok(rows);
    }

    let named = names.into_iter().map(|it| (it.clone(), Some(it)));
    let choices = Vec::from_iter([(tr!("None of them"), None)].into_iter().chain(named));
    let choices = Vec::from_iter(
        choices
            .iter()
            .map(|(label, name)| (label.clone(), name.as_deref())),
    );
    match question::choose(settings, &tenants::main_meter_question(), &choices).flatten() {
        Some(name) => read(&[&args.words[..], &[format!("main={name}")]].concat()),
        None => Ok(rows),
    }
}

/// A script gets interval meters, and is told so.
fn ask_read_mode(args: &RegistryImportArgs, settings: &Settings) -> Option<ReadMode> {
    if args.yes.is_given() || !question::is_possible(settings) {
        let note = tr!(
            "The list has no mode, so its new meters report every 15 minutes. If they are read by \
             hand, add --read day-shift."
        );
        inform!("{}", tr!("note: {}", note));
        return None;
    }

    let choices = Vec::from_iter(ReadMode::ALL.iter().map(|it| (it.label(), *it)));
    question::choose(settings, &ReadMode::question(), &choices)
}

fn suggest_own_sheet() {
    meter_file::show(&[tr!(
        "Wattle's own list needs no answers about its layout: wattle park list --sheet tenants.xlsx"
    )]);
}

/// The treasurer can repeat an import in order to enter its opening balances.
fn office_key(park: &Park<'_>) -> Result<SigningKey, Failure> {
    park.first_key(&[REGISTRAR_KEY, TREASURER_KEY, REGISTRAR_KEY])
}

fn treasurer_key(park: &Park<'_>) -> Result<SigningKey, Failure> {
    park.own_key(TREASURER_KEY).map_err(|failure| {
        failure.with_next(tr!(
            "opening balances need treasurer.pem. Copy it here, or import the list without them \
             and have the treasurer import it again"
        ))
    })
}

/// Answers the planner's lookups. A failed lookup fails the whole plan.
struct ImportSources<'a> {
    park: &'a Park<'a>,
    registry: &'a Registry,
    registered: Vec<(PublicKey, Role)>,
    keys: Keys<'a>,
    failure: Option<Failure>,
}

impl ImportSources<'_> {
    fn plan(&mut self, rows: &[ListRow], start: &Start) -> Result<ListPlan, Failure> {
        let work = tenants::plan(rows, start, self.park.office(self.registry), self);
        self.failure.take().map_or_else(|| Ok(work?), Err)
    }

    fn attempt<T>(&mut self, work: impl FnOnce(&mut Self) -> Result<T, Failure>) -> Option<T> {
        let result = self.failure.is_none().then(|| work(self))?;
        result.map_err(|failure| self.failure = Some(failure)).ok()
    }
}

impl Sources for ImportSources<'_> {
    fn time(&self, text: &str) -> Result<DeliveryInterval, String> {
        let first = text.parse::<Moment>()?.first(self.park.clock());
        first.map_err(|_| tr!("expected a date such as 2027-01-05"))
    }

    fn keys(&self) -> Vec<(PublicKey, Role)> {
        self.registered.clone()
    }

    fn generate(&mut self, role: Role) -> Option<PublicKey> {
        let name = match role {
            Role::Meter(meter) => meter_key(meter),
            Role::Tenant(tenant) => format!("{}{tenant}.pem", keys::TENANT_PREFIX),
            _ => return None,
        };
        self.attempt(|desk| desk.keys.provide(&name))
    }

    fn registers(&mut self, meter: MeterId, (first, last): Period) -> Option<MeterRegisters> {
        let key = office_key(self.park).ok()?;
        self.attempt(|desk| {
            Ok(if_available(
                desk.park.private_client(key).registers(meter, first, last),
            )?)
        })?
    }

    fn account(&mut self, id: ParticipantId) -> Option<Customer> {
        self.attempt(|ImportSources { park, registry, .. }| {
            let client = park.private_client(office_key(park)?);
            Ok(accounts::customer(&client, id, park.office(registry))?)
        })
    }
}

/// Adds the time-of-use registers to each opening reading that has none yet.
fn open_bands(work: &ListPlan, keys: &Keys<'_>, park: &Park<'_>) -> Result<(), Failure> {
    for (meter, read) in &work.opening {
        let known = park.private_client(office_key(park)?).registers(
            *meter,
            read.interval,
            read.interval,
        )?;
        if !tenants::needs_bands(&known, read) {
            continue;
        }
        let is_own = |key: &SigningKey| {
            park.role_of(&key.public())
                .is_ok_and(|role| role == Role::Meter(*meter))
        };
        let own = keys.find(&meter_key(*meter))?.filter(is_own);
        let key = own.map_or_else(|| park.key(REGISTRAR_KEY), Ok)?;
        let action = wattle_office::plan::reading::opening(*read);
        park.submit_follow_up(&key, action.entered_for(*meter))?
            .check()?;
    }
    Ok(())
}

impl Item {
    fn new(planned: PlannedStep, outcome: Option<ItemOutcome>) -> Item {
        let PlannedStep {
            line, what, action, ..
        } = planned;
        Item {
            line,
            what,
            outcome,
            action,
        }
    }

    /// Its index in the summary, if it is counted there.
    fn kind(&self) -> Option<usize> {
        Some(
            match self.action.backdated().as_ref().unwrap_or(&self.action) {
                Action::RegisterParticipant(_) => 0,
                Action::AddKey { .. } => 1,
                Action::RegisterPoint(_) => 2,
                Action::RegisterMeter(_)
                | Action::InstallMeter { .. }
                | Action::RegisterBoundaryMeter(_) => 3,
                Action::SetLease { .. } => 4,
                Action::Deposit { .. } | Action::ReversePayment { .. } => 5,
                Action::RecordParty { .. } => 6,
                _ => return None,
            },
        )
    }
}

impl Report {
    fn register(
        &mut self,
        planned: &[PlannedStep],
        mut confirmed: &[ConfirmedAction],
        key: &SigningKey,
        park: &Park<'_>,
    ) -> Result<(), Failure> {
        // An event is in the view of everybody whom it names, so it names only one tenant.
        let lists = planned
            .chunk_by(|a, b| a.line == b.line && a.registration().and(b.registration()).is_some());
        for part in lists.flat_map(|list| list.chunks(ITEMS_PER_EVENT)) {
            let own = confirmed
                .split_off(..part.len())
                .expect("every step is confirmed");
            let action = match Vec::from_iter(part.iter().filter_map(PlannedStep::registration)) {
                items if items.is_empty() => own[0].clone(),
                items => ConfirmedAction::joined(own, items),
            };
            let recorded = action.sign(key, park);
            let recorded = recorded.map_err(|failure| {
                if self.items.is_empty() {
                    failure
                } else {
                    failure.with_next(tr!(
                        "repeat the command, which skips existing registrations"
                    ))
                }
            })?;
            let outcomes = &recorded.outcome.items;
            if outcomes.len() != part.len() {
                recorded.check()?;
            }
            let outcomes = part.iter().cloned().zip(outcomes.iter().cloned());
            let items = outcomes.map(|(item, outcome)| Item::new(item, Some(outcome)));
            self.items.extend(items);
            self.entries.push(recorded.staged_text());
        }
        Ok(())
    }

    fn refused(&self) -> impl Iterator<Item = &ItemOutcome> {
        let outcomes = self.items.iter().filter_map(|item| item.outcome.as_ref());
        outcomes.filter(|outcome| !outcome.is_accepted())
    }

    /// The count of each kind, in the order in which they are registered.
    fn summary(&self) -> String {
        let is_done = |item: &&Item| item.outcome.as_ref().is_none_or(ItemOutcome::is_accepted);
        let count = |kind| {
            self.items
                .iter()
                .filter(is_done)
                .filter(|it| it.kind() == Some(kind))
                .count()
        };
        let texts = [
            tr!("{n} participant" | "{n} participants" % count(0)),
            tr!("{n} key" | "{n} keys" % count(1)),
            tr!("{n} point" | "{n} points" % count(2)),
            tr!("{n} meter" | "{n} meters" % count(3)),
            tr!("{n} lease" | "{n} leases" % count(4)),
            tr!("{n} balance" | "{n} balances" % count(5)),
            tr!("legal details of {}", count(6)),
        ];
        let counted = (0..).zip(texts).filter(|(kind, _)| count(*kind) > 0);
        let list = Vec::from_iter(counted.map(|(_, text)| text)).join(&tr!(", "));
        let mut parts = vec![match self.items.first() {
            _ if list.is_empty() => tr!("nothing registered"),
            Some(Item { outcome: None, .. }) => tr!("{} would be registered", list),
            _ => tr!("{} registered", list),
        }];
        let refused = self.refused().count();
        if self.corrections + self.replaced.len() > 0 {
            parts.retain(|_| !list.is_empty());
            parts.push(if self.dry_run {
                tr!("the bills would be corrected")
            } else {
                tr!("the bills are corrected")
            });
        }
        parts.extend((self.known > 0).then(|| tr!("{} already registered", self.known)));
        parts.extend((refused > 0).then(|| tr!("{} rejected", refused)));
        parts.join(&tr!("; "))
    }

    fn check(&self) -> Result<(), Failure> {
        match self.refused().next() {
            Some(item) => Err(Failure::refusal(item.code, &item.name, &item.sentence)
                .with_next(tr!("correct the lines above and repeat the command"))),
            None => Ok(()),
        }
    }
}
