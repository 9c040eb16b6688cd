//! Drafts, approval and closing statements.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_analysis::opening::Opening;
use wattle_client::api::{Draft, DraftMonth, Extent, MonthState, Registry};
use wattle_client::{Client, ClientError};
use wattle_formats::books::{Reconciliation, ResaleLimit};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::record::{Audience, Record, SharedEnergy};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::billing_sheet::add_pending_share;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::approval::{self, Review, Unsigned, Warning};
use wattle_office::plan::derive::Derived;
use wattle_office::plan::documents::Detail;
use wattle_office::plan::gap_profile::GapProfiles;
use wattle_office::plan::{pass_on, shared_energy};
use wattle_office::records::{Notices, reconcile_drafts, registry_of};
use wattle_reports::checks::billing::stage;
use wattle_reports::checks::draft;
use wattle_reports::closing::Closing;
use wattle_reports::draft::DraftReport;
use wattle_words::document::Report as _;

use super::args::DraftArgs;
use super::compare;
use super::documents::files::{read_settings, settings_file};
use crate::shared::arguments::participant;
use crate::shared::changes::billing_rules::reader;
use crate::shared::changes::review;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::derived;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, TREASURER_KEY, WhoArgs};
use crate::shared::client::records::{NodeRecords, if_available};
use crate::shared::client::restore::bills;
use crate::shared::exports::verified;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat, ReportFormat, details_hint};
use crate::shared::terminal::question;

pub(super) fn show(
    args: &DraftArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let (client, participant) = reader(&args.who, park)?;
    let draft = client.draft(participant)?.ok_or_else(no_draft)?;
    let month = select(&draft, args.month)?;
    warn_of_shared_energy(month, park, registry);
    if let Some(path) = &args.compare {
        let mut comparison = compare::run(
            path.as_path(),
            &args.words[..],
            park.settings,
            &draft,
            month,
            &client,
            park.office(registry),
        )?;
        if let Some(reconciled) = if_available(client.reconciliation(month.status.month))?.flatten()
        {
            compare::with_trials(park, registry, |records| {
                add_pending_share(
                    &mut comparison,
                    (month, &reconciled),
                    park.office(registry),
                    records,
                );
            })?;
        }
        return output.report(&comparison, args.format);
    }
    let whole = participant
        .is_none()
        .then(|| client.reconciliation(month.status.month));
    let reconciled = match whole.transpose() {
        // A tenant's key shows only its own draft.
        Err(ClientError::Problem(problem)) if problem.status == 403 => None,
        other => with_own_limit(other?.flatten(), park.settings)?,
    };
    let tenant = match &draft.positions[..] {
        [own] if reconciled.is_none() => Some(own.participant),
        _ => participant,
    };
    let office = park.office(registry);
    let mut remarks = approval::price_remarks(month, reconciled.as_ref(), tenant, office);
    if reconciled.is_some() {
        let derived = derived::missing(park, registry, &park.reader_key()?)?;
        let all = problems(
            month,
            reconciled.as_ref(),
            &derived,
            // The approval adds the shared energy.
            derived.is_empty(),
            &client,
            park,
            registry,
        )?
        .1;
        remarks = input_remarks(month, reconciled.as_ref(), &all, office);
        let findings = reconciled
            .iter()
            .flat_map(|own| pass_on::findings(own, office));
        remarks.extend(findings);
        remarks.extend(compare::with_trials(park, registry, |records| {
            GapProfiles::of(month, office, records).remarks(records)
        })?);
        warn_without_payee(&client, office)?;
    }
    // A table has no room for them.
    if args.format == ReportFormat::Csv {
        remarks.iter().for_each(|text| review::warn(text));
    }
    let report = DraftReport::new(&draft, month, &registry.participants, park.offset());
    let report = report.reconciled(reconciled.as_ref()).with_remarks(remarks);
    print(&report, args.format, output)
}

fn warn_without_payee(client: &Client, park: wattle_office::Park<'_>) -> Result<(), Failure> {
    let Some(terms) = park.registry.month_terms.last() else {
        return Ok(());
    };
    let landlord = accounts::customer(client, terms.terms.residue_owner, park)?;
    if let Some(text) = landlord.payee_warning() {
        review::warn(&text);
    }
    Ok(())
}

/// The problems that no flag or check reports, and what could not be measured and so is left out
/// of the month's shared energy.
fn input_remarks(
    draft: &DraftMonth,
    reconciled: Option<&Reconciliation>,
    problems: &[Warning],
    park: wattle_office::Park<'_>,
) -> Vec<String> {
    let mut remarks = approval::input_remarks(draft, reconciled, problems, park);
    let measured = reconciled.and_then(|month| shared_energy::measure(draft, month, park));
    remarks.extend(measured.into_iter().flat_map(|(_, unmeasured)| unmeasured));
    remarks
}

fn print(
    report: &DraftReport<'_>,
    format: ReportFormat,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if format != ReportFormat::Text || output.is_verbose() {
        return output.report(report, format);
    }
    output.print(report, |writer| {
        report.summary().write_text(writer)?;
        writeln!(writer, "{}", details_hint())
    })
}

/// Applies the limit in this computer's accounting settings, if it has any.
fn with_own_limit(
    mut month: Option<Reconciliation>,
    settings: &Settings,
) -> Result<Option<Reconciliation>, Failure> {
    if let Some((month, path)) = month.as_mut().zip(settings_file(None, settings)?) {
        let own = read_settings(Some(path), settings)?;
        month.apply_limit(ResaleLimit::new(own.markup_limit_bp, true));
    }
    Ok(month)
}

/// What an approval considers, and the problems that it would override.
fn problems<'a>(
    month: &DraftMonth,
    reconciliation: Option<&'a Reconciliation>,
    derived: &[Derived],
    is_signable: bool,
    client: &Client,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(Review<'a>, Vec<Warning>), Failure> {
    let edition = park.status.edition.park;
    let considered = Review {
        reconciliation,
        edition,
    };
    let requests = if_available(client.requests())?
        .unwrap_or_default()
        .requests;
    let unsigned = Unsigned::new(&requests, derived).signable(is_signable);
    Ok((
        considered,
        approval::problems(month, considered, unsigned, park.office(registry)),
    ))
}

pub(super) fn offline(
    args: &DraftArgs,
    export: &Path,
    policy: &PathBuf,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let directory = verified::open(export, [policy])?;
    let verified = verified::verify_full_export(&directory, &verified::read_policy(policy)?, None)?;
    let ledger = verified.ledger.ok_or_else(no_draft)?;
    let state = ledger.state();
    let size = ledger.size();
    let names: Vec<_> = state
        .registry
        .participants()
        .iter()
        .map(|(_, row)| row.clone())
        .collect();
    let log = Extent {
        committed: size,
        sealed: size,
    };
    let drafted = state.clone().into_draft();
    let mut draft = draft::review(state, &drafted, log);
    let tenant = args.who.participant.as_ref();
    let tenant = tenant
        .map(|name| participant::resolve_in(&names, name))
        .transpose()?;
    if let Some(tenant) = tenant {
        draft = draft.of_participant(tenant);
    }
    let month = select(&draft, args.month)?;

    let opening = Opening::read(&directory)?;
    let mut records = Vec::new();
    for entry in opening.entries()? {
        records.extend(public_record(&entry?.entry));
    }
    let registry = registry_of(&ledger, records.iter(), log);
    let park = wattle_office::Park {
        genesis: ledger.genesis(),
        registry: &registry,
        now: DeliveryInterval::containing(state.clock().time),
    };

    let mut reconciled = Vec::new();
    if tenant.is_none() {
        reconciled = reconcile_drafts(&opening.books()?, (state, park), &drafted.months);
    }
    let own = reconciled.iter().find(|it| it.month == month.status.month);
    let mut remarks = approval::price_remarks(month, own, tenant, park);
    remarks.extend(own.into_iter().flat_map(|own| pass_on::findings(own, park)));

    let report = DraftReport::new(&draft, month, &names, state.registry.utc_offset_minutes());
    print(
        &report.reconciled(own).with_remarks(remarks),
        args.format,
        output,
    )
}

fn public_record(entry: &Entry) -> Option<Record> {
    let Entry::Event { signed, outcome } = entry else {
        return None;
    };
    match &SignedEvent::parse(signed).ok()?.body().action {
        Action::Record(it) if outcome[..] == [0] && it.audience == Audience::Everyone => {
            Some(it.clone())
        }
        _ => None,
    }
}

pub(super) fn approve(
    month: Option<LocalMonth>,
    reasons: &[String],
    consent: Consent,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    let client = park.private_client(key.clone());
    let offset = park.offset();
    let derived = if consent.dry_run {
        derived::missing(park, registry, &key)?
    } else {
        derived::complete_month(park, &key)?
    };
    let registry = &client.registry()?;
    let draft = client.draft(None)?.ok_or_else(no_draft)?;
    let shown = select(&draft, month)?;
    let month = shown.status.month;
    if shown.status.state != MonthState::Open {
        return Err(Failure::new(
            Exit::Refused,
            stage(&shown.status, offset),
            "wattle billing status",
        ));
    }
    let reconciled = with_own_limit(client.reconciliation(month)?, park.settings)?;
    let (considered, mut warnings) = problems(
        shown,
        reconciled.as_ref(),
        &derived,
        false,
        &client,
        park,
        registry,
    )?;
    let remarks = input_remarks(shown, reconciled.as_ref(), &warnings, park.office(registry));
    DraftReport::new(&draft, shown, &registry.participants, offset)
        .reconciled(reconciled.as_ref())
        .with_remarks(remarks)
        .document()
        .write_text(&mut io::stderr())?;
    // No reason can replace a missing fact.
    let is_approvable = warnings.iter().all(|it| it.kind != DoubtKind::Missing);
    let can_ask = is_approvable && !consent.yes.is_given() && !consent.dry_run;
    explain(&mut warnings, reasons, can_ask.then_some(park.settings));
    let plan = approval::approve(shown, considered, &warnings, park.office(registry))?;
    let gate = Gate::with_key(park, registry, consent, key.clone());
    let Some(recorded) = gate
        .with_question(tr!("Approve these bills?"))
        .sign(plan, output)?
    else {
        return review::print_unsigned(output);
    };
    recorded.print(output)?;
    super::correct::inputs::import_directory(&client, &key, park)?;

    // Readings can arrive between the review and the signature.
    let draft = client.draft(None)?.ok_or_else(no_draft)?;
    let locked = select(&draft, Some(month))?;
    bills::keep_approved(locked, park)?;
    inform!("{}", stage(&locked.status, offset));
    if locked
        .bills
        .iter()
        .map(|own| &own.bill)
        .ne(shown.bills.iter().map(|own| &own.bill))
    {
        review::warn(&tr!(
            "new data changed the bills during your review; check them with wattle billing draft"
        ));
    }
    Ok(())
}

/// Fills in the reasons from `--reason`, and asks a terminal for the others.
fn explain(warnings: &mut [Warning], reasons: &[String], terminal: Option<&Settings>) {
    let is_code = |text: &str| {
        text.contains('.')
            && text
                .bytes()
                .all(|it| it.is_ascii_lowercase() || b"._".contains(&it))
    };
    let split = |reason: &'_ String| match reason.split_once('=') {
        Some((code, text)) if is_code(code) => (Some(code.to_owned()), text.to_owned()),
        _ => (None, reason.clone()),
    };
    let given: BTreeMap<Option<String>, String> = reasons.iter().map(split).collect();
    for code in given
        .keys()
        .flatten()
        .filter(|code| warnings.iter().all(|it| it.code != **code))
    {
        review::warn(&tr!(
            "no warning has the code {}, so that reason is not recorded",
            code
        ));
    }
    for warning in warnings.iter_mut() {
        let own = given.get(&Some(warning.code.clone())).or(given.get(&None));
        let prompt = || tr!("{0} [{1}] Your reason:", warning.text, warning.code);
        let needs_reason = warning.takes_reason() && warning.reason.is_empty();
        let asked = || question::answer(terminal.filter(|_| needs_reason)?, &prompt());
        if let Some(reason) = own.cloned().or_else(asked) {
            warning.reason = reason;
        }
    }
    let unexplained = warnings
        .iter()
        .filter(|it| it.takes_reason() && it.reason.trim().is_empty());
    let codes: BTreeSet<&str> = unexplained.map(|it| it.code.as_str()).collect();
    if !codes.is_empty() {
        let codes = Vec::from_iter(codes).join(", ");
        let text = tr!(
            "without --reason, the regulator sees these as unexplained: {}",
            codes
        );
        inform!("{}", tr!("note: {}", text));
    }
}

pub(super) fn withdraw(
    month: Option<LocalMonth>,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    let status = park.private_client(key.clone()).billing(None)?;
    let month = month.or(status.months.first().map(|oldest| oldest.month));
    let month = month.ok_or(Rejection::MonthNotLocked)?;
    park.submit_plain(&key, approval::withdraw(month))?
        .print(output)?;
    bills::forget_approved(month, park)
}

pub(super) fn closing(
    who: &WhoArgs,
    format: PageFormat,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(format != PageFormat::Text)?;
    let (client, participant) = park.private_with(park.reader_key()?, who)?;
    let draft = client.draft(Some(participant))?.ok_or_else(no_draft)?;
    let closing = Closing::new(&draft, participant, registry, park.offset())
        .ok_or_else(no_draft)?
        .withholding(accounts::withheld(&client, participant)?);
    let office = park.office(registry);
    let customer = accounts::customer(&client, participant, office)?;
    let months = draft.months.iter().map(|month| month.status.month);
    let bills = months.filter_map(|month| {
        accounts::bill(
            &client,
            &customer,
            month,
            Some(&draft),
            Detail::Days,
            office,
        )
        .transpose()
    });
    let mut bills = bills.collect::<Result<Vec<_>, _>>()?;

    let mut months = draft.months.iter();
    let measured = months
        .any(|it| shared_energy::awaits_approval(it, office))
        .then(|| measured_share(park, registry));
    let closing = closing.sharing(&mut bills, measured.transpose()?.flatten(), registry);
    output.document(&closing, &closing.document(&bills), format)
}

/// The shared energy of a round that is complete, if this computer may read all meters.
fn measured_share(park: &Park<'_>, registry: &Registry) -> Result<Option<SharedEnergy>, Failure> {
    let records =
        NodeRecords::of_keys(park, registry, Some(&park.reader_key()?), &BTreeMap::new())?;
    let notices = records
        .ledger()?
        .and_then(|it| Notices::of(&it, park.office(registry)).ok());
    Ok(notices.and_then(|it| it.shared_energy))
}

fn warn_of_shared_energy(month: &DraftMonth, park: &Park<'_>, registry: &Registry) {
    if shared_energy::awaits_approval(month, park.office(registry)) {
        review::warn(&tr!(
            "these drafts do not include the shared energy yet; wattle billing approve adds it, \
             and shows them again before you confirm"
        ));
    }
}

fn select(draft: &Draft, month: Option<LocalMonth>) -> Result<&DraftMonth, Failure> {
    let mut months = draft.months.iter();
    months
        .find(|own| month.is_none_or(|month| own.status.month == month))
        .ok_or_else(no_draft)
}

fn no_draft() -> Failure {
    Failure::new(
        Exit::Failure,
        tr!("there is no draft: the month is closed, has not begun or predates the billing rules"),
        tr!(
            "list unclosed months with `wattle billing status`, and closed ones with \
             `wattle months`"
        ),
    )
}
