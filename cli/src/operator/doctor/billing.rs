//! Missing billing rules, approvals, failed checks, arrears and browser keys. All are warnings.

use tr::tr;
use wattle_client::api::{BillingStatus, MonthState, Registry};
use wattle_client::{Client, keyfile};
use wattle_reports::checks::billing::{inactive, tasks, without_leases};
use wattle_reports::checks::node::Problem;
use wattle_reports::receivables::Receivables;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_words::shown;

use super::tariffs::unstated_in_ended_months;
use super::{Check, Observations};
use crate::shared::client::accounts::customers;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

pub(super) fn check(seen: &Observations, settings: &Settings) -> Option<Check> {
    let registry = seen.registry.as_ref()?;
    let mut warnings = Vec::from_iter(inactive(registry));
    if seen.pinned == Some(registry.park) {
        let park = Park::open(settings).ok();
        warnings.extend(
            park.and_then(|park| without_leases(registry, &park.genesis, park.status.next_gate)),
        );
        warnings.extend(office_work(registry, settings).ok().flatten().unwrap_or_else(|| {
            vec![Problem::new(
                tr!("arrears and approvals were not checked, which needs an unlocked office key"),
                tr!("add --passphrase-file, or run: wattle billing receivables"),
            )]
        }));
    }
    Some(Check {
        name: "billing is up to date",
        checked: true,
        problems: Vec::new(),
        warnings: warnings.into_iter().map(Into::into).collect(),
        note: None,
    })
}

/// `None` if the office's key is locked: `doctor` never asks for a passphrase.
fn office_work(registry: &Registry, settings: &Settings) -> Result<Option<Vec<Problem>>, Failure> {
    let paths = [
        settings.key_path(TREASURER_KEY)?,
        settings.key_path(REGISTRAR_KEY)?,
    ];
    let Some(path) = paths.iter().find(|path| path.is_file()) else {
        return Ok(Some(Vec::new()));
    };
    let park = Park::open(settings)?;
    let has_ended_month = registry
        .month_close_from
        .is_some_and(|first| park.status.park_time_ms >= first.last_of_month(park.offset()).end());
    if settings.passphrase_file.is_none() && keyfile::is_encrypted(path)? {
        return Ok((!has_ended_month).then(Vec::new));
    }
    let key = match park.reader_key() {
        Err(_) if !has_ended_month => return Ok(Some(Vec::new())),
        key => key?,
    };
    if park.holder(&key.public()).is_ok() {
        return Ok(Some(Vec::new()));
    }
    let client = park.private_client(key);
    let browsers = browser_work(&client);
    if !has_ended_month {
        return Ok(Some(browsers));
    }
    let status = client.billing(None)?;
    let all = Receivables::of(&customers(&client, park.office(registry))?, park.today());
    let arrears = all
        .accounts
        .iter()
        .filter(|account| account.overdue > 0)
        .map(|account| {
            Problem::new(
                tr!(
                    "{0} is {1} in arrears",
                    account.name,
                    shown::money(account.overdue)
                ),
                "wattle billing receivables",
            )
        });
    Ok(Some(
        tasks(&status, park.offset())
            .into_iter()
            .chain(unstated_in_ended_months(&status, park.office(registry)))
            .chain(failed_checks(&client, &status, registry)?)
            .chain(arrears)
            .chain(browsers)
            .collect(),
    ))
}

/// The unexplained failures of the latest closed month, and of the ended months after it.
fn failed_checks(
    client: &Client,
    status: &BillingStatus,
    registry: &Registry,
) -> Result<Vec<Problem>, Failure> {
    let ended = status
        .months
        .iter()
        .filter(|it| it.state != MonthState::Running);
    let closed = client.months()?.months.pop().map(|it| it.month);
    let mut problems = Vec::new();
    for month in closed.into_iter().chain(ended.map(|it| it.month)) {
        let Some(reconciled) = client.reconciliation(month)? else {
            continue;
        };
        let report = ReconciliationReport::among(&reconciled, &registry.participants);
        problems.extend(
            reconciled
                .failures()
                .filter(|it| it.reason.is_none())
                .map(|check| {
                    let what =
                        format!("{month} ({}): {}", check.code.name(), report.failure(check));
                    Problem::new(what, format!("wattle months --month {month}"))
                }),
        );
    }
    Ok(problems)
}

/// Unconfirmed deposits hold up only payouts, until there are too many to enter another.
fn browser_work(client: &Client) -> Vec<Problem> {
    let mut problems = Vec::new();
    let unconfirmed = crate::shared::client::accounts::unconfirmed(client).unwrap_or_default();
    if unconfirmed.len() > wattle_formats::limits::UNCONFIRMED_DEPOSITS_MAX / 2 {
        let total = shown::amount(wattle_office::plan::payout::total(&unconfirmed));
        problems.push(Problem::new(
            tr!(
                "deposits of {} were entered in a browser and await confirmation",
                total
            ),
            "wattle sign",
        ));
    }
    problems
}
