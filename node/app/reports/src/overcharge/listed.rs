//! The changes that an inspector reads beside the verdict.

use tr::tr;
use wattle_formats::books::{ChangeKind, ListedChange, Reconciliation};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use super::Names;
use crate::reconciliation::{change_text, signer_name};

/// A table of the changes that moved money after a close, of meter replacements and of what
/// browsers changed, with their signers. `None` if there are none.
pub fn changes(months: &[Reconciliation], names: Names<'_>) -> Option<Table> {
    let mut table = Table::of([
        format!(">{}", tr!("Month")),
        tr!("Change"),
        tr!(">CNY"),
        tr!("Signed by"),
    ]);
    let mut balances = std::collections::BTreeSet::new();
    let mut listed = Vec::new();
    for own in months {
        add_listed_changes(own, names, &mut balances, &mut table);

        // A replacement is among the listed changes, with its registers.
        let changes = own
            .browser_changes
            .iter()
            .filter(|it| it.kind != ChangeKind::Replacement);
        for change in changes.filter(|it| !listed.contains(it)) {
            table.row([
                own.month.to_string(),
                change_text(change, own.utc_offset_minutes, names),
                String::new(),
                signer_name(&change.key, true),
            ]);
        }
        listed = own.browser_changes.iter().collect();
    }
    (!table.is_empty()).then_some(table)
}

/// `balances` has the changed opening balances that an earlier month has listed.
fn add_listed_changes(
    own: &Reconciliation,
    names: Names<'_>,
    balances: &mut std::collections::BTreeSet<u64>,
    table: &mut Table,
) {
    for (index, change) in own.listed_changes.iter().enumerate() {
        let signer = own.listed_signers.get(index).copied().flatten();
        let (text, amount) = match change {
            ListedChange::Note {
                number,
                participant,
                amount,
                energy,
                reason,
                ..
            } => {
                let subject = match energy.0 {
                    0 => names(*participant),
                    _ => format!("{}, {}", names(*participant), shown::energy(*energy)),
                };
                (
                    tr!("Note {0} to {1}: {2}", number, subject, reason),
                    Some(i128::from(amount.0)),
                )
            }
            ListedChange::UtilityBill { old, new, .. } => {
                let [before, after] = [Some(old), new.as_ref()].map(|bill| {
                    bill.map_or_else(
                        || tr!("not recorded"),
                        |recorded| {
                            tr!(
                                "No. {0}, {1} for {2}",
                                recorded.reference,
                                shown::amount(recorded.amount),
                                shown::energy(recorded.imported)
                            )
                        },
                    )
                });
                let amount =
                    new.as_ref().map_or(0, |it| i128::from(it.amount.0)) - i128::from(old.amount.0);
                (
                    tr!("Utility bill replaced: {0} → {1}", before, after),
                    Some(amount),
                )
            }
            ListedChange::OpeningBalance {
                sequence,
                participant,
                amount,
                reason,
                ..
            } if balances.insert(*sequence) => {
                let reason = reason.clone().unwrap_or_else(|| tr!("Unexplained."));
                (
                    tr!(
                        "Opening debt of {0} changed: {1}",
                        names(*participant),
                        reason
                    ),
                    Some(i128::from(amount.0)),
                )
            }
            ListedChange::MeterReplacement {
                meter,
                interval,
                last,
                start,
            } => {
                let time = moment::plain_text(*interval, own.utc_offset_minutes);
                (
                    tr!(
                        "Meter {0} replaced on {1}, with registers of {2} → {3}",
                        meter,
                        time,
                        shown::energy(*last),
                        shown::energy(*start)
                    ),
                    None,
                )
            }
            ListedChange::DemandLine { watts: 0, .. } => (
                tr!("Lines of the utility bill recorded after the approval"),
                None,
            ),
            ListedChange::DemandLine { watts, price, .. } => {
                let demand = shown::short_kwh((*watts).into());
                let price = shown::price(*price);
                (
                    tr!(
                        "Lines of the utility bill recorded after the approval, with {0} kW at {1} CNY/kW",
                        demand,
                        price
                    ),
                    None,
                )
            }
            ListedChange::MainMeter { old, new, .. } => {
                let [before, after] = [*old, Some(*new)].map(|totals| match totals {
                    Some((imported, exported)) => tr!(
                        "{0} imported and {1} exported",
                        shown::energy(imported),
                        shown::energy(exported)
                    ),
                    None => tr!("not recorded"),
                });
                (tr!("Main meter corrected: {0} → {1}", before, after), None)
            }
            _ => continue,
        };
        table.row([
            own.month.to_string(),
            text,
            amount.map(shown::yuan).unwrap_or_default(),
            signer.map_or("–".to_owned(), |it| signer_name(&it.key, it.is_browser)),
        ]);
    }
}
