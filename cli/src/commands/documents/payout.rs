//! Checks before money leaves the park.

use tr::tr;
use wattle_client::ClientError;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_reports::receivables::Receivables;
use wattle_words::shown;

use super::{Books, today};
use crate::commands::deposits;
use crate::failure::Failure;
use crate::park::Park;

/// Stops a refund that the tenant's unbilled energy and accrued charges would turn into a debt.
pub(crate) fn check_unbilled(
    park: &Park<'_>,
    key: &SigningKey,
    (payee, amount): (ParticipantId, Money),
) -> Result<(), Failure> {
    let client = park.private_client(key.clone())?;
    let position = match client.position(payee) {
        // The ledger rejects both a wrong key and an amount above the balance.
        Err(ClientError::Problem(problem)) if problem.status == 403 => return Ok(()),
        other => other?,
    };
    let withheld = deposits::withheld(&client, payee)?;
    match position.map(|it| it.with_balance(Money(it.balance.0.saturating_sub(withheld.0)))) {
        Some(it) if it.position < amount && amount <= it.balance => Err(Failure::usage(
            tr!(
                "only {0} is refundable, because charges of {1} are not yet posted",
                shown::amount(it.refundable()),
                shown::amount(it.unbilled)
            ),
            tr!("refund at most that amount, or add --allow-unbilled"),
        )),
        Some(_) => Ok(()),
        None => {
            eprintln!(
                "{}",
                tr!(
                    "note: late readings and monthly charges reach the balance only when the \
                     month closes"
                )
            );
            Ok(())
        }
    }
}

/// Warns if the cash left after a payout would not cover what is owed to other tenants.
pub(crate) fn warn_of_prepayments(
    park: &Park<'_>,
    key: &SigningKey,
    (payee, amount): (ParticipantId, Money),
) {
    // An older node cannot report this, and the payout does not depend on it.
    let Ok(books) = Books::fetch(park, key.clone()) else {
        return;
    };
    let Ok(closed) = books.client.months() else {
        return;
    };
    let payments = books
        .customers
        .iter()
        .flat_map(|customer| customer.payments());
    let received: i128 = payments.map(|payment| i128::from(payment.amount.0)).sum();
    let utility = closed.months.iter().map(|month| {
        month
            .bill
            .as_ref()
            .map_or(month.collected, |bill| bill.amount)
    });
    let spent: i128 = utility.chain([amount]).map(|paid| i128::from(paid.0)).sum();
    let others = Receivables::of(&books.customers, today(park))
        .accounts
        .into_iter();
    let prepaid: i128 = others
        .filter(|it| it.participant != payee)
        .map(|it| it.prepaid)
        .sum();
    let used = (prepaid - (received - spent))
        .min(prepaid)
        .min(amount.0.into());
    if used > 0 {
        eprintln!(
            "{}",
            tr!(
                "warning: paying this out uses {} of other tenants' prepayments; see \
                 wattle billing receivables",
                shown::money(used)
            )
        );
    }
}
