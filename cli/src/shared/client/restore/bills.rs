//! The bills that this computer approved or wrote, so that none changes unnoticed in a restore.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_client::retrying;
use wattle_client::{checked, durable};
use wattle_market::interval::LocalMonth;
use wattle_reports::account::bill_number;
use wattle_reports::invoice::Bill;
use wattle_words::shown;

use crate::shared::client::park::Park;
use crate::shared::files::meter_file;
use crate::shared::files::settings::OUTBOX_FOLDER;
use crate::shared::terminal::failure::{Exit, Failure};

/// One month's bills by their numbers.
#[derive(Debug, Default, Serialize, Deserialize)]
struct SavedBillTotals {
    /// How many restores the park had had.
    restores: usize,
    /// In nano-yuan.
    totals: BTreeMap<String, i128>,
    /// The amount due and the due date of each issued bill.
    demands: BTreeMap<String, String>,
}

fn path(month: LocalMonth, park: &Park<'_>) -> Result<PathBuf, Failure> {
    Ok(park
        .settings
        .data_dir()?
        .join(OUTBOX_FOLDER)
        .join(format!("bills/{month}.json")))
}

fn load(month: LocalMonth, park: &Park<'_>) -> Result<Option<SavedBillTotals>, Failure> {
    let bytes = retrying::read(path(month, park)?).ok();
    Ok(bytes.and_then(|bytes| checked::from_json(&bytes).ok()))
}

fn store(month: LocalMonth, saved: &SavedBillTotals, park: &Park<'_>) -> Result<(), Failure> {
    let path = path(month, park)?;
    let write = || {
        path.parent().map_or(Ok(()), durable::create_folder)?;
        durable::replace(&path, &checked::to_json(saved)?)
    };
    write().map_err(|error| Failure::file("write", &path, &error))
}

fn restores(park: &Park<'_>) -> usize {
    park.status.recovery.restores.len()
}

fn totals(draft: &DraftMonth) -> BTreeMap<String, i128> {
    let bills = draft.bills.iter().map(|own| &own.bill);
    bills
        .map(|bill| {
            (
                bill_number(bill.month, bill.participant),
                bill.total.0.into(),
            )
        })
        .collect()
}

/// Keeps the totals that were just approved, unless the month's bills were already written.
pub(crate) fn keep_approved(draft: &DraftMonth, park: &Park<'_>) -> Result<(), Failure> {
    let month = draft.status.month;
    if load(month, park)?.is_some_and(|saved| !saved.demands.is_empty()) {
        return Ok(());
    }
    let saved = SavedBillTotals {
        restores: restores(park),
        totals: totals(draft),
        ..SavedBillTotals::default()
    };
    store(month, &saved, park)
}

/// Forgets the totals of an approval that was withdrawn.
pub(crate) fn forget_approved(month: LocalMonth, park: &Park<'_>) -> Result<(), Failure> {
    match load(month, park)? {
        Some(saved) if saved.demands.is_empty() => {
            let path = path(month, park)?;
            retrying::remove_file(&path).map_err(|error| Failure::file("remove", &path, &error))
        }
        _ => Ok(()),
    }
}

/// How a draft differs from the bills before the restore. `None` if this computer has none.
pub(crate) fn differences(
    draft: &DraftMonth,
    park: &Park<'_>,
) -> Result<Option<Vec<String>>, Failure> {
    let saved = load(draft.status.month, park)?.filter(|saved| saved.restores < restores(park));
    Ok(saved.map(|saved| changed_totals(&saved.totals, &totals(draft))))
}

fn changed_totals(old: &BTreeMap<String, i128>, new: &BTreeMap<String, i128>) -> Vec<String> {
    let numbers = old
        .keys()
        .chain(new.keys().filter(|number| !old.contains_key(*number)));
    let change = |number: &String| {
        let [old, new] = [old, new].map(|totals| totals.get(number).copied().unwrap_or(0));
        let text = || {
            tr!(
                "bill {0} was {1}, and is now {2}",
                number,
                shown::money(old),
                shown::money(new)
            )
        };
        (old != new).then(text)
    };
    numbers.filter_map(change).collect()
}

/// Keeps the bills that were just written. Fails once if a restore has changed any of them.
pub(crate) fn keep_issued(
    month: LocalMonth,
    bills: &[Bill],
    park: &Park<'_>,
) -> Result<(), Failure> {
    let demand = |bill: &Bill| {
        let account = bill.account.as_ref()?;
        let date = account
            .due_date
            .map(|date| format!(", {date}"))
            .unwrap_or_default();
        Some((
            bill.number.clone(),
            shown::money(account.amount_due) + &date,
        ))
    };
    let new = SavedBillTotals {
        restores: restores(park),
        totals: bills
            .iter()
            .map(|bill| (bill.number.clone(), bill.total))
            .collect(),
        demands: bills.iter().filter_map(demand).collect(),
    };
    let old =
        load(month, park)?.filter(|old| old.restores < new.restores && !old.demands.is_empty());
    store(month, &new, park)?;
    let Some(old) = old else {
        return Ok(());
    };
    let mut changes = changed_totals(&old.totals, &new.totals);
    for (number, now) in &new.demands {
        let before = old.demands.get(number).filter(|before| *before != now);
        changes.extend(before.map(|before| {
            tr!(
                "bill {0} asked for {1}, and now asks for {2}",
                number,
                before,
                now
            )
        }));
    }
    meter_file::show(&changes);
    if changes.is_empty() {
        Ok(())
    } else {
        Err(Failure::new(
            Exit::Failure,
            tr!("a restore has changed bills that were already issued"),
            tr!("the new bills are written; tell these tenants that they replace the earlier ones"),
        ))
    }
}
