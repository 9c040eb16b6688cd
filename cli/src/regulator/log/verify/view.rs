//! `wattle verify --view`: runs the checks that a participant's view supports, and shows the
//! participant's totals.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_formats::hex;
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_region::archive::Files;
use wattle_reports::labels::role_name;
use wattle_verdict::previous;
use wattle_verify::claim::Finding;
use wattle_verify::previous::Previous;
use wattle_verify::summary::ParticipantSummary;
use wattle_verify::view::{ViewReport, verify_view_after};
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::{line, paragraph};
use wattle_words::text::printable;

use super::{write_claims, write_not_covered};
use crate::regulator::log::args::VerifyArgs;
use crate::shared::exports::policy::outdated_policy;
use crate::shared::exports::verified::{Records, progress, verdict};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// What is printed with `--json`.
#[derive(Serialize)]
struct ViewResult<'a> {
    claims: &'a [Finding],
    participant: Option<ParticipantId>,
    /// Leaves in the view.
    leaves: u64,
    /// Leaves of the log.
    size: u64,
    keys: Vec<Key>,
    trades: u64,
    recovery: &'a [wattle_formats::recovery::Record],
    sums: Option<&'a ParticipantSummary>,
    previous: Option<&'a Previous>,
    /// Whether this computer has a record of the verification.
    remembered: bool,
}

#[derive(Serialize)]
struct Key {
    key: String,
    role: String,
    #[serde(skip)]
    shown_role: String,
    sequence: u64,
}

pub(super) fn run(
    args: &VerifyArgs,
    directory: &Files,
    policy: &Policy,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let records = Records::of(directory, settings);
    let history = records.read()?;
    let view = verify_view_after(&history, directory, policy, &mut progress("verified"));
    let own = view.header.map(|header| header.participant);
    let key = |key: &wattle_verify::view::OwnKey| Key {
        key: hex::encode(&key.key.0),
        role: key.role.to_string(),
        shown_role: role_name(key.role),
        sequence: key.sequence,
    };
    let found = ViewResult {
        claims: &view.report.claims,
        participant: own,
        leaves: view.header.map_or(0, |header| header.leaves),
        size: view.report.size,
        keys: view.keys.iter().map(key).collect(),
        trades: view.trades,
        recovery: if view.report.is_credible() {
            &view.report.summary.recovery
        } else {
            &[]
        },
        previous: view.report.previous.as_ref(),
        remembered: view.holds() && records.save(&view.report),
        sums: own
            .filter(|_| view.holds())
            .and_then(|own| view.report.summary.participants.get(&own)),
    };
    output.print(&found, |writer| write(writer, &view, &found))?;
    if view.needs_other_policy() {
        return Err(outdated_policy(args.policy.is_none().then_some(settings)));
    }
    if !view.holds() {
        return Err(verdict(&view.report));
    }
    if args.view {
        Ok(())
    } else {
        Err(Failure::new(
            Exit::Verification,
            tr!(
                "this is a participant view: its entries passed, but the rest of the ledger was \
                 not checked"
            ),
            tr!("use the full export, or add --view to accept a participant view"),
        ))
    }
}

fn write(writer: &mut dyn Write, view: &ViewReport, found: &ViewResult<'_>) -> io::Result<()> {
    let integrity = if view.holds() {
        tr!("yes, but only this participant's entries were checked")
    } else if view.report.is_altered() {
        tr!("NO")
    } else {
        tr!("cannot tell")
    };
    let answers = wattle_verdict::verdict::answer_lines(
        &integrity,
        &tr!("cannot tell from one participant's view"),
    );
    paragraph(writer, &(answers.join("\n") + "\n"))?;

    write_claims(writer, &view.report)?;
    if let Some(objection) = previous::objection(&view.report) {
        return paragraph(writer, &objection);
    }
    if view.report.seal_doubt().is_some() || view.report.unlinked.is_some() {
        return Ok(());
    }
    let Some(participant) = found.participant.filter(|_| view.holds()) else {
        return paragraph(
            writer,
            &tr!(
                "Verification failed: this view is altered or damaged. Keep it, and request another."
            ),
        );
    };
    let name = found.sums.map_or("", |sums| sums.name.as_str());
    line(
        writer,
        &tr!(
            "view of {0} (participant {participant}): {1} of {2} entries\n",
            printable(name),
            found.leaves,
            found.size,
            participant
        ),
    )?;
    if let Some(sums) = found.sums {
        write_sums(writer, sums, found.trades)?;
    }
    let mut keys = Table::new(&[
        &tr!("participant's key"),
        &tr!("role"),
        &tr!(">last sequence"),
    ]);
    for key in &found.keys {
        keys.row(vec![
            key.key.clone(),
            key.shown_role.clone(),
            key.sequence.to_string(),
        ]);
    }
    writeln!(writer)?;
    keys.write(
        writer,
        &tr!("this view has no events signed by the participant"),
    )?;
    paragraph(
        writer,
        &tr!(
            "\nThe sequence numbers have no gaps. Only the key's owner can confirm that no later \
             events were omitted: wattle key show"
        ),
    )?;
    for case in &view.report.summary.convictions {
        line(writer, &wattle_verdict::coverage::double_signing(case))?;
    }
    for record in found.recovery {
        paragraph(
            writer,
            &wattle_verdict::recovery::describe(record, view.report.summary.utc_offset_minutes),
        )?;
    }
    write_not_covered(writer, &view.report.not_covered)?;
    writeln!(writer)?;
    paragraph(
        writer,
        &tr!(
            "Verification passed: {0} entries of {1} are in the signed ledger and are consistent. Other participants' entries were not checked.",
            found.leaves,
            printable(name)
        ),
    )?;
    let unsaved = (!found.remembered).then(previous::unsaved);
    let mut notices = previous::notice(&view.report).into_iter().chain(unsaved);
    notices.try_for_each(|notice| paragraph(writer, &notice))
}

fn write_sums(writer: &mut dyn Write, sums: &ParticipantSummary, trades: u64) -> io::Result<()> {
    let mut table = Table::new(&[&tr!("participant's entries"), &tr!(">total")]);
    let balance = sums.balance();
    let energy = shown::energy;
    let money = |money: Money| shown::amount(money);
    let rows = [
        (tr!("order fills"), trades.to_string()),
        (tr!("sold forward"), energy(sums.sold_forward)),
        (tr!("bought forward"), energy(sums.bought_forward)),
        (tr!("sold in the pool"), energy(sums.pool_sold)),
        (tr!("bought in the pool"), energy(sums.pool_bought)),
        (tr!("generated"), energy(sums.generated)),
        (tr!("used"), energy(sums.used)),
        (tr!("settled"), money(sums.credit)),
        (tr!("at grid prices only"), money(sums.grid_alone)),
        (tr!("deposits and withdrawals"), money(sums.funds)),
        (tr!("balance of all postings"), shown::money(balance)),
    ];
    for (name, value) in rows {
        table.row(vec![name, value]);
    }
    table.write(writer, "")
}
