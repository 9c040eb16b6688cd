//! `wattle reading import`: signs and sends those readings in a file that the ledger lacks.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, MeterRegisters, Registry};
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{FileError, MeterFile, Reason, Series, Zone};
use wattle_formats::export::Progress;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_office::layout::Attempt;
use wattle_office::plan::import as planner;
use wattle_office::plan::import::ImportPreview;
use wattle_office::plan::replacement::Difference;
use wattle_office::plan::{DoubtCode, Plan};
use wattle_office::readings::demand::{Demand, registers};
use wattle_office::readings::meaning::Meanings;
use wattle_office::readings::meters::{Mapping, Prepared, check_identity};
use wattle_office::readings::meters::{inverter_note, kinds, prepare};
use wattle_office::readings::{self, Cause, Counts, Import};
use wattle_office::review::Effect;
use wattle_reports::labels::meter_name;
use wattle_words::table::Table;

use super::args::ImportArgs;
use super::demand::Demands;
use super::profile::Profile;
use super::remedy::remedy;
use super::{differences, meters};
use crate::office::metering::typed_reading::waiting;
use crate::shared::changes::review::ConfirmedAction;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::{self, NodeRecords, with_records};
use crate::shared::exports::verified::progress;
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::stage::outcome_stage;

/// The result of importing one series.
#[derive(Debug, Serialize)]
struct SeriesImport {
    meter: MeterId,
    /// Its title in the file.
    series: String,
    #[serde(skip)]
    shown_title: String,
    /// Its total energy, with the file's multiplier applied.
    total_wh: i64,
    #[serde(flatten)]
    preview: ImportPreview,
    #[serde(flatten)]
    counts: Counts,
    /// New readings that the park recorded.
    recorded: usize,
    /// New readings that were rejected.
    refused: usize,
}

/// The result of importing one file.
#[derive(Debug, Serialize)]
struct Report {
    dry_run: bool,
    /// How the file was interpreted.
    how: Vec<String>,
    /// Warnings about its content.
    flags: Vec<String>,
    meters: Vec<SeriesImport>,
    demands: Vec<Demand>,
    /// The recorded values that it replaces.
    replaced: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    effect: Option<Effect>,
    /// The outcome of the last event that was sent.
    last: Option<EventOutcome>,
    #[serde(skip)]
    problems: Vec<Problem>,
}

/// A problem that the user must resolve.
#[derive(Debug)]
struct Problem {
    exit: Exit,
    what: String,
    next: String,
}

pub(super) fn run(
    args: &ImportArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let profile = Profile::load(args)?;
    if args.more.is_empty() {
        return send(read(args, &profile, park)?, args, park, output);
    }
    // One bad file does not hold back the others.
    let mut reports = Vec::new();
    let mut failures = Vec::new();
    let mut import = |args: &ImportArgs, read: Result<(MeterFile, Profile), Failure>| {
        let done = read.and_then(|(file, profile)| {
            let mut report = record(file, args, &profile, park)?;
            let checked = report.check();
            reports.push(report);
            checked
        });
        if let Err(failure @ Failure::Described(_)) = done {
            failures.push(failure.with_subject(&args.file.display().to_string()));
        }
    };
    // Daily and monthly energy continues a register, so those files are imported in order of time.
    let mut totals = Vec::new();
    for file in [&args.file].into_iter().chain(&args.more) {
        inform!("{}", file.display());
        let args = ImportArgs {
            file: file.clone(),
            ..args.clone()
        };
        match read(&args, &profile, park) {
            Ok((file, profile)) if file.series.iter().any(|it| it.totals.is_some()) => {
                totals.push((args, file, profile));
            }
            read => import(&args, read),
        }
    }
    totals.sort_by_key(|(_, file, _)| file.period().start);
    for (args, file, profile) in merge_files(totals) {
        inform!("{}", args.file.display());
        import(&args, Ok((file, profile)));
    }
    output.print(&reports, |writer| {
        reports.iter().try_for_each(|report| report.write(writer))
    })?;
    let last = failures.pop();
    failures.iter().for_each(|failure| eprint!("{failure}"));
    last.map_or(Ok(()), Err)
}

/// Joins each file of daily or monthly energy to an earlier one of the same meters, unless they
/// conflict. A replaced value moves all later registers, which must be replaced in the same step.
fn merge_files(
    files: Vec<(ImportArgs, MeterFile, Profile)>,
) -> Vec<(ImportArgs, MeterFile, Profile)> {
    let mut all: Vec<(ImportArgs, MeterFile, Profile)> = Vec::new();
    for (args, file, profile) in files {
        let multipliers =
            |it: &MeterFile| Vec::from_iter(it.series.iter().map(Series::stated_multiplier));
        let continued = all.iter_mut().rev().find_map(|(_, earlier, own)| {
            let mut whole = earlier.clone();
            let is_alike = own.options.side == profile.options.side
                && multipliers(earlier) == multipliers(&file)
                && whole.join(&file, &profile.options).is_ok()
                && whole.series.len() == earlier.series.len();
            is_alike.then_some((earlier, whole))
        });
        match continued {
            Some((earlier, whole)) => *earlier = whole,
            None => all.push((args, file, profile)),
        }
    }
    all
}

/// Imports one file and prints the result.
pub(super) fn send(
    (file, profile): (MeterFile, Profile),
    args: &ImportArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut report = record(file, args, &profile, park)?;
    output.print(&report, |writer| report.write(writer))?;
    report.check()
}

/// Checks every meter of a file, and only then signs its readings.
fn record(
    mut file: MeterFile,
    args: &ImportArgs,
    profile: &Profile,
    park: &Park<'_>,
) -> Result<Report, Failure> {
    let mut mapping = mapping(args, profile);
    let registry = park.registry()?;
    let zeros = file.take_zeros();
    let mut flags = file.warnings();
    let Prepared {
        zeros,
        notes,
        inverters,
    } = prepare(&mut file.series, &zeros, &mapping, &registry);
    flags.extend(zeros.iter().map(ToString::to_string));
    meter_file::show(&flags);
    meter_file::show(&notes);
    for (series, meter) in &inverters {
        meter_file::show(&[inverter_note(series, *meter)]);
        mapping.map.retain(|(name, _)| {
            !series.is_named(name) || file.series.iter().any(|it| it.is_named(name))
        });
    }

    let mut all = Vec::new();
    for (meter, series) in meters::meters(&file, &mapping, &registry)?
        .into_iter()
        .zip(&file.series)
    {
        check_identity(series, meter, &mapping, park.office(&registry))?;
        let key = park.reading_key(meter)?;
        all.push((
            Import::new(meter, series, &profile.options, park.office(&registry))?,
            key,
        ));
    }
    let mut comparison = check(&all, args, profile, park, &registry)?;
    // These remarks may explain a refusal, and are gone once the values agree with the ledger.
    for plan in comparison
        .plans
        .iter_mut()
        .filter(|it| it.counts.differing > 0)
    {
        meter_file::show(&std::mem::take(&mut plan.notes));
    }
    // Replacing values is signed before the review, so these doubts come first.
    let contradictions = comparison
        .previews
        .iter()
        .flat_map(|it| it.contradictions.clone());
    let contradictions = Vec::from_iter(contradictions);
    let consent = Consent::new(args.yes, args.dry_run);
    consent.confirm(&contradictions, park.settings)?;

    let outcome = differences::settle(&comparison.differences, args, park, &registry)?;
    if !outcome.replaced.is_empty() && !args.dry_run {
        // Check again, because the problems with the replaced values no longer apply.
        let compared = comparison.compared;
        comparison = LedgerComparison {
            compared,
            ..check(&all, args, profile, park, &registry)?
        };
    }
    let LedgerComparison {
        previews,
        mut plans,
        compared,
        ..
    } = comparison;
    for ((import, _), plan) in all.iter().zip(&mut plans) {
        let is_settled = outcome.is_settled && compared.contains(&import.meter);
        plan.problems.retain(|it| {
            !is_settled || !matches!(it.cause, Cause::Differing(_) | Cause::OutsideOpenMonths)
        });
    }
    show_usage(
        all.iter().map(|(import, _)| import.meter).zip(&previews),
        &registry,
    )?;
    let agreeing = all
        .iter()
        .zip(&plans)
        .filter(|(_, plan)| plan.counts.differing == 0);
    let agreeing = agreeing.map(|((import, key), _)| (import.meter, import.series, key));
    let demands = Demands::plan(agreeing, park, &registry)?;

    let readings = all.iter().zip(&plans).flat_map(|((import, _), plan)| {
        plan.events
            .iter()
            .map(|(action, _)| (import.meter, action.clone().entered_for(import.meter)))
    });
    let steps = readings.chain(demands.actions());
    let (labels, actions): (Vec<_>, Vec<_>) = steps
        .map(|(meter, action)| (tr!("meter {}", meter), action))
        .unzip();
    let keys = all.iter().map(|(import, key)| (import.meter, key.clone()));
    let gate = Gate::with_key(park, &registry, consent, demands.registrar.clone());
    let gate = gate.with_meter_keys(keys.collect()).for_items(labels);
    // The report has each meter's doubts, and the JSON of several files is a list of reports.
    let mut shown = Output::new(false, io::sink());
    shown.doubts = contradictions;
    let mut plan = Plan::of(actions);
    if file.series.iter().all(|it| it.totals.is_some()) {
        // Stated energy does not depend on the opening register.
        plan.answered.push(DoubtCode::OpeningAtZero);
    }
    let confirmed = gate.confirm(plan, &mut shown).map_err(with_resume_hint)?;
    let mut confirmed = confirmed.into_iter().flatten();
    if let Some(path) = &args.save_profile {
        let imported = all.iter().map(|(import, _)| (import.series, import.meter));
        profile.save(
            path,
            imported.chain(inverters.iter().map(|(series, meter)| (series, *meter))),
        )?;
    }

    let mut report = Report {
        dry_run: args.dry_run,
        how: file.how.clone(),
        flags,
        meters: Vec::new(),
        demands: Vec::new(),
        effect: outcome.effect.or(shown.effect.take()),
        replaced: outcome.replaced,
        last: None,
        problems: Vec::new(),
    };
    let mut advance = progress(if args.dry_run { "compared" } else { "imported" });
    for (((import, key), mut preview), plan) in all.iter().zip(previews).zip(plans) {
        preview.doubts.clone_from(&shown.doubts);
        preview.doubts.retain(|it| it.meter == Some(import.meter));
        let imported = report.import(import, preview, plan, &mut confirmed, key, park);
        report.meters.push(imported.map_err(with_resume_hint)?);
        let done = report.meters.len() as u64;
        let of = all.len() as u64;
        advance(Progress { done, of });
    }
    let is_rejected = |id| {
        report
            .meters
            .iter()
            .any(|it| it.meter == id && it.refused > 0)
    };
    report.demands = demands.enter(&mut confirmed, is_rejected, park)?;
    if let Some((what, next)) = outcome.stop.filter(|_| report.problems.is_empty()) {
        report.problem(Exit::Usage, what, next);
    }
    Ok(report)
}

/// The comparison of each meter's values with the ledger.
#[derive(Default)]
struct LedgerComparison {
    previews: Vec<ImportPreview>,
    plans: Vec<readings::SeriesPlan>,
    differences: Vec<Difference>,
    /// The meters that have differences.
    compared: Vec<MeterId>,
}

fn check(
    all: &[(Import<'_>, SigningKey)],
    args: &ImportArgs,
    profile: &Profile,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<LedgerComparison, Failure> {
    let mut comparison = LedgerComparison::default();
    for (import, key) in all {
        if !args.dry_run {
            park.send_waiting(key).map_err(with_resume_hint)?;
        }
        let known = reported(import, key, park).map_err(with_resume_hint)?;
        let pending = waiting(park, import.meter, key)?;
        let preview = with_records(park, registry, key, |records| {
            planner::review(
                import,
                &profile.options,
                (&known, &pending),
                park.office(registry),
                records,
            )
        });
        comparison
            .previews
            .push(preview.map_err(with_resume_hint)??);
        let plan = import.plan(&known, &pending)?;
        let unsent = plan.counts.differing + plan.counts.too_old;
        comparison.plans.push(plan);
        if unsent > 0 || registers(import.series).next().is_some() {
            // A meter's own key may not read its tenant's earlier corrections.
            let office = park
                .key_unasked(&park.settings.data_dir()?.join(REGISTRAR_KEY))
                .ok()
                .flatten();
            let differences =
                with_records(park, registry, office.as_ref().unwrap_or(key), |records| {
                    import.differences(&known, args.replace.replace.is_some(), records)
                })?;
            comparison
                .compared
                .extend(differences.first().map(|_| import.meter));
            comparison.differences.extend(differences);
        }
    }
    Ok(comparison)
}

/// Shows the energy that each meter's values will bill, beside the period before.
fn show_usage<'a>(
    previews: impl Iterator<Item = (MeterId, &'a ImportPreview)>,
    registry: &Registry,
) -> io::Result<()> {
    let kinds = kinds(registry);
    let mut table = Table::of([
        tr!("meter"),
        tr!("Tenant"),
        tr!("measures"),
        tr!(">Energy to bill"),
        tr!(">Previous period"),
    ]);
    for (meter, preview) in previews {
        let [usage, previous] = [preview.usage, preview.previous]
            .map(|energy| energy.map_or_else(|| "-".to_owned(), |it| it.text()));
        let kind = kinds
            .get(&meter)
            .copied()
            .map(meter_name)
            .unwrap_or_default();
        table.row([
            meter.to_string(),
            preview.owner.clone(),
            kind,
            usage,
            previous,
        ]);
    }
    table.write(&mut io::stderr(), "")
}

/// Reads the file, and adds the answers about its layout to the profile. Times without a zone are
/// park time.
pub(super) fn read(
    args: &ImportArgs,
    profile: &Profile,
    park: &Park<'_>,
) -> Result<(MeterFile, Profile), Failure> {
    let bytes = meter_file::bytes(&args.file, FILE_BYTES_MAX)?;
    let failure = Cell::new(None);
    let read = layout::read(
        &bytes,
        &profile.words,
        "readings",
        &[],
        park.settings,
        |options| {
            let mut options = options.clone();
            options.default_zone = Some(Zone::fixed(park.offset()));
            options.accepts_totals = true;
            options.has_registry = true;
            options.now = Some(DeliveryInterval::containing(park.status.park_time_ms));
            let file = wattle_files::read(&bytes, &options);

            // A person is asked what the totals of months are, and for a script the ledger decides.
            let has_totals = |it: &MeterFile| it.series.iter().any(|own| own.totals.is_some());
            let may_be_open = !options.can_ask && file.as_ref().map_or(true, has_totals);
            let meanings = may_be_open
                .then(|| Meanings::read(&bytes, &options))
                .flatten();
            match meanings.map(|it| decide(it, &mapping(args, profile), park)) {
                Some(Ok(decided)) => decided.map(Attempt::from),
                Some(Err(unreachable)) => {
                    failure.set(Some(unreachable));
                    Err(Reason::Empty.into())
                }
                None => file.map(Attempt::from),
            }
        },
    );
    if let Some(failure) = failure.take() {
        return Err(with_resume_hint(failure));
    }

    let (file, words) = read.inspect_err(|_| {
        meter_file::show(&[tr!(
            "Wattle's own sheet needs no answers about its layout: wattle metering list --sheet \
             readings.xlsx"
        )]);
    })?;
    let options = meter_file::options(&words)?;
    let map = profile.map.clone();
    Ok((
        file,
        Profile {
            words,
            options,
            map,
        },
    ))
}

/// Chooses a file's meaning by the records of its meters.
fn decide(
    meanings: Meanings,
    mapping: &Mapping,
    park: &Park<'_>,
) -> Result<Result<MeterFile, FileError>, Failure> {
    let registry = park.registry()?;
    let mut keys = BTreeMap::new();
    for meter in meanings.meters(mapping, &registry) {
        keys.insert(meter, park.reading_key(meter)?);
    }
    NodeRecords::of_keys(park, &registry, None, keys)
        .run(|records| meanings.decide(mapping, park.office(&registry), records))
}

fn mapping(args: &ImportArgs, profile: &Profile) -> Mapping {
    Mapping {
        meter: args.meter,
        map: args.map.clone(),
        saved: profile.map.clone(),
    }
}

/// After an outage, advises repeating the command. That is safe, because everything sent so far is
/// either recorded or in the outbox.
fn with_resume_hint(failure: Failure) -> Failure {
    if !failure.is_outage() {
        return failure;
    }
    failure.with_next(tr!(
        "repeat the command when the park is reachable to resume the import"
    ))
}

impl Report {
    /// Sends one meter's new readings.
    fn import(
        &mut self,
        import: &Import<'_>,
        preview: ImportPreview,
        plan: readings::SeriesPlan,
        confirmed: &mut dyn Iterator<Item = ConfirmedAction>,
        key: &SigningKey,
        park: &Park<'_>,
    ) -> Result<SeriesImport, Failure> {
        meter_file::show(&plan.notes);
        for problem in plan.problems {
            let next = match problem.cause {
                Cause::Unconnected(meter, at) if import.series.totals.is_some() => tr!(
                    "add or import the missing days, or submit the reading and repeat the import: \
                     wattle metering read --meter {meter} --at {at} --register …",
                    meter,
                    at = wattle_words::shown::value(at)
                ),
                cause => remedy(cause),
            };
            self.problem(Exit::Failure, problem.what, next);
        }
        let mut series_import = SeriesImport {
            meter: import.meter,
            series: import.series.title(),
            shown_title: import.series.shown_title(),
            total_wh: import.series.total().0,
            preview,
            counts: plan.counts,
            recorded: 0,
            refused: 0,
        };
        for ((_, list), action) in plan.events.into_iter().zip(confirmed) {
            let recorded = action.sign(key, park)?;
            let items = recorded.outcome.items.iter();
            let accepted = items.filter(|item| item.is_accepted()).count();
            series_import.recorded += accepted;
            series_import.refused += list.len() - accepted;
            if let Some((place, item)) = recorded.outcome.first_refusal() {
                let at = list.get(place).map(|at| park.interval_text(at.next()));
                let at = at.map_or_else(String::new, |at| tr!(" at {at}", at));
                let refusal = Failure::refusal(item.code, &item.name, &item.sentence);
                if let Failure::Described(told) = refusal {
                    let refused = list.len() - accepted;
                    let what = tr!(
                        "meter {0}: {refused} readings {1}, the first{at}",
                        import.meter,
                        told.chain.join(": "),
                        refused,
                        at
                    );
                    let is_lower = item.code == Rejection::RegisterRunsBackwards.code();
                    let rollover = list.get(place).filter(|_| is_lower).and_then(|at| {
                        let client = park.private_client(key.clone());
                        let registers = client
                            .registers(import.meter, *at, at.plus(DeliveryInterval::PER_DAY))
                            .ok()?;
                        super::remedy::rollover(&registers, *at, park.offset())
                    });
                    self.problem(Exit::Refused, what, rollover.unwrap_or(told.next));
                }
            }
            self.last = Some(recorded.outcome);
        }
        Ok(series_import)
    }

    fn problem(&mut self, exit: Exit, what: String, next: String) {
        self.problems.push(Problem { exit, what, next });
    }

    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let new = if self.dry_run {
            tr!(">to send")
        } else {
            tr!(">recorded")
        };
        let mut table = Table::of([
            tr!("meter"),
            tr!("in the file"),
            tr!(">readings"),
            new,
            tr!(">already recorded"),
            tr!(">too old"),
            tr!(">future"),
        ]);
        for one in &self.meters {
            let counts = &one.counts;
            let new = if self.dry_run {
                counts.new
            } else {
                one.recorded
            };
            let numbers = [
                counts.read,
                new,
                counts.known,
                counts.too_old,
                counts.to_come,
            ];
            let names = [one.meter.to_string(), one.shown_title.clone()].into_iter();
            table.row(
                names
                    .chain(numbers.map(|number| number.to_string()))
                    .collect::<Vec<_>>(),
            );
        }
        table.write(writer, &tr!("the file has no meters"))?;
        let last = match &self.last {
            Some(last) => tr!("up to entry {0} ({1})", last.leaf, outcome_stage(last)),
            None if self.dry_run || self.replaced.is_empty() => tr!("nothing was sent"),
            None => tr!("the bills are corrected"),
        };
        writeln!(writer, "{last}")
    }

    /// Prints all problems but the last, which it returns as the failure.
    fn check(&mut self) -> Result<(), Failure> {
        // Rejections go last, so that they determine the exit code.
        self.problems
            .sort_by_key(|problem| problem.exit == Exit::Refused);
        let Some(last) = self.problems.pop() else {
            return Ok(());
        };
        for Problem { what, next, .. } in &self.problems {
            inform!("{what}\n{}{next}", tr!("  next: "));
        }
        Err(Failure::new(last.exit, last.what, last.next))
    }
}

fn reported(
    import: &Import<'_>,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<MeterRegisters, Failure> {
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    park.read_as(key.clone(), |client| {
        let open_from = || {
            client
                .registers(import.meter, now, now)
                .map(|known| known.open_from)
        };
        let period = import.period(open_from)?;
        Ok(records::registers(client, import.meter, period)?)
    })
}
