//! Drafts, approval and closing statements.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_analysis::opening::Opening;
use wattle_client::api::{Draft, DraftMonth, Extent, MonthState, Registry, WaitingRequest};
use wattle_client::{Client, ClientError};
use wattle_formats::books::{Reconciliation, ResaleLimit};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::record::{Audience, Record};
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_office::bills::fingerprint;
use wattle_office::plan::approval::{self, Review, Unsigned, Warning};
use wattle_office::plan::documents::Detail;
use wattle_office::plan::gap_profile::GapProfiles;
use wattle_office::plan::{Doubt, DoubtKind};
use wattle_office::plan::{pass_on, shared_energy};
use wattle_office::records::{ParkBooks, Proposal, Rehearsed, registry_of};
use wattle_reports::checks::billing::stage;
use wattle_reports::closing::Closing;
use wattle_reports::draft::DraftReport;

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
use crate::shared::client::records::{if_available, with_records};
use crate::shared::client::restore::bills;
use crate::shared::exports::verified;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::doubts::Yes;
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
    if let Some(path) = &args.compare {
        let comparison = compare::run(
            path.as_path(),
            &args.words[..],
            park.settings,
            &draft,
            month,
            &client,
            park.office(registry),
        )?;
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
        let key = park.reader_key()?;
        let unsigned = Unsigned {
            requests: &requests(&client)?,
            derived: &derived::missing(park, registry, &key)?,
            is_signable: true,
        };
        let all = approval::problems(
            month,
            considered(reconciled.as_ref(), park),
            unsigned,
            office,
        );
        remarks = input_remarks(month, reconciled.as_ref(), &all, office);
        let findings = reconciled
            .iter()
            .flat_map(|own| pass_on::findings(own, office));
        remarks.extend(findings);
        remarks.extend(with_records(park, registry, &key, |records| {
            GapProfiles::of(std::slice::from_ref(month), &[], office, records).guesses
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

/// The limit in this computer's accounting settings, if it has any.
fn own_limit(settings: &Settings) -> Result<Option<ResaleLimit>, Failure> {
    let own = settings_file(None, settings)?.map(|path| read_settings(Some(path), settings));
    Ok(own
        .transpose()?
        .map(|it| ResaleLimit::new(it.markup_limit_bp, true)))
}

fn with_own_limit(
    mut month: Option<Reconciliation>,
    settings: &Settings,
) -> Result<Option<Reconciliation>, Failure> {
    if let Some(month) = &mut month
        && let Some(limit) = own_limit(settings)?
    {
        month.apply_limit(limit);
    }
    Ok(month)
}

fn considered<'a>(reconciliation: Option<&'a Reconciliation>, park: &Park<'_>) -> Review<'a> {
    Review {
        reconciliation,
        edition: park.status.edition.park,
    }
}

fn requests(client: &Client) -> Result<Vec<WaitingRequest>, Failure> {
    Ok(if_available(client.requests())?
        .unwrap_or_default()
        .requests)
}

pub(super) fn offline(
    args: &DraftArgs,
    export: &Path,
    policy: &PathBuf,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let directory = verified::open(export, [policy])?;
    let policy = verified::read_policy(policy)?;
    let verified = verified::verify_full_export(&directory, &policy, None, Some(settings))?;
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
    let tenant = args.who.participant.as_ref();
    let tenant = tenant
        .map(|name| participant::resolve_in(&names, name))
        .transpose()?;

    let opening = Opening::read(&directory)?;
    let mut records = Vec::new();
    for entry in opening.entries()? {
        records.extend(public_record(&entry?.entry));
    }
    let registry = registry_of(&ledger, records.iter(), log);
    let park = wattle_office::Park::of(&ledger, &registry);

    let books = ParkBooks {
        books: opening.books()?,
        limit: own_limit(settings)?.unwrap_or_default(),
    };
    let mut copy = Rehearsed::new(&ledger, park, Some(&books));
    let Proposal {
        mut draft, months, ..
    } = Proposal::of(&mut copy, &mut |it| it.clone().into_draft());
    let mut reconciled = Vec::new();
    match tenant {
        Some(tenant) => draft = draft.of_participant(tenant),
        None => reconciled = copy.reconcile(&months.drafts),
    }

    let month = select(&draft, args.month)?;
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
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    let client = park.private_client(key.clone());
    let offset = park.offset();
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
    let office = park.office(registry);
    let reconciled = client.reconciliation(month)?;
    let due = with_records(park, registry, &key, |records| {
        approval::due(&draft, reconciled.as_ref(), office, records)
    })?;
    let mut unsigned = Unsigned {
        requests: &requests(&client)?,
        derived: &due,
        is_signable: false,
    };
    let due = unsigned.derived_for(month);
    let registrar = derived::registrar_for(&due, park, &key)?;
    unsigned.is_signable = registrar.is_some();

    let reconciled = with_own_limit(reconciled, park.settings)?;
    let considered = considered(reconciled.as_ref(), park);
    let mut warnings = approval::problems(shown, considered, unsigned, office);
    let remarks = input_remarks(shown, reconciled.as_ref(), &warnings, office);
    let report = DraftReport::new(&draft, shown, &registry.participants, offset);
    let report = report.reconciled(reconciled.as_ref()).with_remarks(remarks);
    let review = &mut Output::new(false, io::stderr()).verbose(output.is_verbose());
    print(&report, ReportFormat::Text, review)?;
    // No reason can replace a missing fact.
    let is_approvable = warnings.iter().all(|it| it.kind != DoubtKind::Missing);
    let can_ask = is_approvable && !consent.yes.is_given() && !consent.dry_run;
    explain(&mut warnings, reasons, can_ask.then_some(park.settings));
    let plan = approval::approve(shown, considered, &warnings, office)?;
    let gate = Gate::with_key(park, registry, consent, key.clone());
    let gate = gate.with_question(tr!("Approve these bills?"));
    let Some(actions) = gate.confirm(plan, output)? else {
        return review::print_unsigned(output);
    };

    if let Some(registrar) = registrar {
        derived::sign(due, registrar, park, registry)?;
    }
    let recorded = review::sign_all(actions, &key, park)?.expect("an approval is an action");
    if recorded.check().is_err() {
        return recorded.print(output);
    }

    // Readings can arrive between the review and the signature.
    let draft = client.draft(None)?.ok_or_else(no_draft)?;
    let locked = select(&draft, Some(month))?;
    if fingerprint(locked) != fingerprint(shown) {
        park.submit_plain(&key, approval::withdraw(month))?
            .check()?;
        return Err(Failure::new(
            Exit::Refused,
            tr!("new data changed the bills during your review, so the approval was withdrawn"),
            "wattle billing approve",
        ));
    }

    recorded.print(output)?;
    super::correct::inputs::import_directory(&client, &key, park)?;
    bills::keep_approved(locked, park)?;
    inform!("{}", stage(&locked.status, offset));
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
    yes: Yes,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(format != PageFormat::Text)?;
    let key = park.reader_key()?;
    let is_office = [Role::Registrar, Role::Treasurer].contains(&park.role_of(&key.public())?);
    let (client, participant) = park.private_with(key, who)?;
    let draft = client.draft(Some(participant))?.ok_or_else(no_draft)?;
    let closing = Closing::new(&draft, participant, registry, park.offset())
        .ok_or_else(no_draft)?
        .withholding(accounts::withheld(&client, participant)?);
    let office = park.office(registry);
    for month in &draft.months {
        approval::check_stated(month, Some(participant), office)?;
    }
    if is_office {
        output.doubts = closing_doubts(&client, participant, park, office)?;
        yes.confirm(&output.doubts, Some(park.settings))?;
    }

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
    let bills = bills.collect::<Result<Vec<_>, _>>()?;
    output.document(&closing, &closing.document(&bills), format)
}

/// The approval's checks need the whole park's draft, which only the office can read.
fn closing_doubts(
    client: &Client,
    tenant: ParticipantId,
    park: &Park<'_>,
    office: wattle_office::Park<'_>,
) -> Result<Vec<Doubt>, Failure> {
    let mut doubts = Vec::new();
    for month in &client.draft(None)?.ok_or_else(no_draft)?.months {
        let reconciled = client.reconciliation(month.status.month)?;
        let reconciled = with_own_limit(reconciled, park.settings)?;
        doubts.extend(approval::closing_doubts(month, reconciled, tenant, office));
    }
    Ok(doubts)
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
