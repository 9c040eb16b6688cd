//! `wattle recovery finish`: ends a restore, unless something would be lost or changed unnoticed.

use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::Client;
use wattle_client::api::MonthState;
use wattle_formats::recovery::Operation;
use wattle_formats::registration::Role;

use super::args::RequestArgs;
use super::{propose, signers};
use crate::shared::client::park::Park;
use crate::shared::client::restore::{bills, replay};
use crate::shared::files::meter_file;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// How long an overdue month may take to close.
const CLOSE_MAX: Duration = Duration::from_secs(600);

pub(super) fn run(
    request: &RequestArgs,
    yes: bool,
    with_browsers: bool,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let signer = signers(&request.signers, settings)?.pop();
    let office = signer.map(|key| park.private_client(key));
    let mut awaits_close = false;
    if park.status.recovery.pending {
        let replayed = replay::run(&park, false)?;
        awaits_close = replayed.outstanding.iter().any(|it| it.awaits_close);
        let is_complete = replayed.outstanding.iter().all(|it| it.awaits_close);
        let listed = if is_complete {
            Ok(())
        } else {
            replayed.check()
        };
        let changes = office
            .as_ref()
            .map_or(Ok(Vec::new()), |office| changes(office, &park))?;
        meter_file::show(&changes);
        let browsers = office.as_ref().map_or(Ok(0), office_browsers)?;
        if !yes {
            listed?;
            if !changes.is_empty() {
                return Err(Failure::new(
                    Exit::Failure,
                    tr!("the bills would differ from those before the restore"),
                    tr!(
                        "restore what is missing, on other computers too, or accept them with --yes"
                    ),
                ));
            }
            if browsers > 0 && !with_browsers {
                return Err(Failure::new(
                    Exit::Failure,
                    tr!(
                        "payments and readings that were entered in the office's browsers after \
                         the backup are not restored"
                    ),
                    tr!(
                        "finish with --yes, then enter again what each browser's checklist shows, \
                         or import the bank statement and the reading sheet again"
                    ),
                ));
            }
        }
    }
    propose(&park, Operation::Finish, None, request, output)?;
    let Some(office) = office.filter(|_| awaits_close && request.out.is_none()) else {
        return Ok(());
    };
    let start = Instant::now();
    while is_closing(&office)? && start.elapsed() < CLOSE_MAX {
        std::thread::sleep(Duration::from_millis(250));
    }
    replay::run(&Park::open(settings)?, false)?.check()
}

/// How the drafts differ from the bills that this computer approved or wrote. A key that cannot
/// read them cannot finish the recovery either, which the ledger then says.
fn changes(office: &Client, park: &Park<'_>) -> Result<Vec<String>, Failure> {
    let draft = match office.draft(None) {
        Err(error) if error.is_outage() => return Err(error.into()),
        draft => draft.ok().flatten(),
    };
    let mut all = Vec::new();
    for month in draft.iter().flat_map(|draft| &draft.months) {
        all.extend(bills::differences(month, park)?.into_iter().flatten());
    }
    Ok(all)
}

/// The number of office browsers. Their journals cannot be read from this computer.
fn office_browsers(office: &Client) -> Result<usize, Failure> {
    let keys = office.keys()?.keys.into_iter();
    Ok(keys
        .filter(|it| it.role == Role::Clerk && it.revoked.is_none())
        .count())
}

fn is_closing(office: &Client) -> Result<bool, Failure> {
    let now = office.status()?.park_time_ms;
    let mut months = office.billing(None)?.months.into_iter();
    Ok(months.any(|month| month.state == MonthState::Locked && month.closes_ms <= now))
}
