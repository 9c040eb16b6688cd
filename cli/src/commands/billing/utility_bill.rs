//! Checks a utility bill against the park's meters and records its items.

use tr::tr;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_office::utility_bill;

use super::Context;
use crate::args::{BillCommand, BillRecordArgs, TreasurerMonthCommand};
use crate::failure::Failure;
use crate::park::TREASURER_KEY;
use crate::review;

/// Runs before the treasurer signs `action`.
pub(crate) fn prepare(
    command: &TreasurerMonthCommand,
    action: &Action,
    context: Context<'_>,
) -> Result<(), Failure> {
    match (command, action) {
        (
            TreasurerMonthCommand::Bill(BillCommand::Record(args)),
            Action::RecordUtilityBill { bill, .. },
        ) => record(args, bill, context),
        (_, Action::SetGridLines { month, lines, .. }) => {
            if let Some(warning) =
                utility_bill::unallocated(*month, lines, context.0.office(context.1))
            {
                review::warn(&warning);
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

fn record(
    args: &BillRecordArgs,
    bill: &UtilityBill,
    (park, registry): Context<'_>,
) -> Result<(), Failure> {
    let (month, key) = (args.month, park.key(TREASURER_KEY)?);
    let client = park.private_client(key.clone())?;
    let status = client.billing(None)?.unwrap_or_default();
    let closed = client.months()?.months;
    let items = [args.power_factor, args.overrun, args.exports];
    // The ledger explains why it takes no bill.
    let Some(checked) = utility_bill::check(
        (month, bill),
        items,
        (&status, &closed),
        park.office(registry),
    ) else {
        return Ok(());
    };
    if checked.lacks_credit {
        review::warn(&tr!(
            "if the amount is net of an export credit, enter that credit with --exports"
        ));
    }
    for doubt in &checked.doubts {
        review::confirm(park, args.yes, doubt)?;
    }
    if let Some(average) = checked.average {
        eprintln!("{average}");
    }
    checked
        .warnings
        .iter()
        .for_each(|warning| review::warn(warning));
    if let Some(action) = checked.items {
        park.submit(&key, action)?.check()?;
    }
    Ok(())
}
