//! Fetches participants' accounts and bills.

use futures::FutureExt as _;
use tr::tr;
use wattle_client::api::{Balance, Position};
use wattle_client::api::{Days, Draft, SettledLine, Statement};
use wattle_client::{Client, ClientError};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Money;
use wattle_office::plan::documents::{self, Detail, UnbalancedBill, Usage};
use wattle_office::plan::payout;
use wattle_office::records::Notices;
use wattle_office::{Park, Period};
use wattle_reports::account::Customer;
use wattle_reports::balance::AccountSummary;
use wattle_reports::draft::calculated;
use wattle_reports::invoice::Bill;
use wattle_reports::usage::{Settled, Totals};

use crate::shared::client::park::{self, parts};
use crate::shared::terminal::failure::{Exit, Failure};

/// Intervals per request, which bounds the response for participants with many points.
const INTERVALS_AT_ONCE: u64 = DeliveryInterval::PER_DAY;

/// One participant's account.
pub(crate) fn customer(
    client: &Client,
    id: ParticipantId,
    park: Park<'_>,
) -> Result<Customer, ClientError> {
    Ok(Customer::new(
        client.invoices(id)?,
        park.registry,
        (park.today(), park.offset()),
    ))
}

/// Every participant's account, which needs an administrative key.
pub(crate) fn customers(client: &Client, park: Park<'_>) -> Result<Vec<Customer>, Failure> {
    let participants = park.registry.participants.iter();
    participants
        .map(|participant| Ok(customer(client, participant.id, park)?))
        .collect()
}

/// The draft of one participant, or of all.
pub(crate) fn draft(client: &Client, participant: Option<ParticipantId>) -> Result<Draft, Failure> {
    client.draft(participant)?.ok_or_else(|| {
        Failure::usage(
            tr!("draft bills need the billing rules"),
            tr!("for charges so far, run: wattle statement"),
        )
    })
}

/// Reads a bill's usage from a node.
struct NodeUsage<'a>(&'a Client);

impl Usage for NodeUsage<'_> {
    type Error = Failure;

    async fn lines(&self, id: ParticipantId, period: Period) -> Result<Vec<SettledLine>, Failure> {
        lines(self.0, id, period)
    }

    async fn days(&self, id: ParticipantId, period: Period) -> Result<Days, Failure> {
        Ok(daily_totals(self.0, id, period)?)
    }
}

impl From<UnbalancedBill> for Failure {
    fn from(_: UnbalancedBill) -> Failure {
        Failure::new(
            Exit::Failure,
            tr!("the node returned a bill whose items do not add up to its total"),
            tr!(
                "try another node with --url, and save an export as evidence: wattle export --out \
                 PATH"
            ),
        )
    }
}

/// See [`documents::bills`].
pub(crate) fn bills(
    client: &Client,
    customers: &[Customer],
    month: LocalMonth,
    draft: Option<&Draft>,
    detail: Detail,
    park: Park<'_>,
) -> Result<Vec<Bill>, Failure> {
    completed(documents::bills(
        customers,
        month,
        draft,
        detail,
        &NodeUsage(client),
        park,
    ))
}

/// A customer's bill or draft, unless it has no charges in that month.
pub(crate) fn bill(
    client: &Client,
    customer: &Customer,
    month: LocalMonth,
    draft: Option<&Draft>,
    detail: Detail,
    park: Park<'_>,
) -> Result<Option<Bill>, Failure> {
    Ok(bills(
        client,
        std::slice::from_ref(customer),
        month,
        draft,
        detail,
        park,
    )?
    .pop())
}

/// See [`documents::notices`].
pub(crate) fn notices(
    client: &Client,
    notices: &Notices,
    customers: &[Customer],
    park: Park<'_>,
) -> Result<Vec<Bill>, Failure> {
    completed(documents::notices(
        notices,
        customers,
        &NodeUsage(client),
        park,
    ))
}

fn completed<T>(work: impl Future<Output = T>) -> T {
    work.now_or_never()
        .expect("a client blocks until it has an answer")
}

/// A participant's daily totals for a period of any length.
pub(crate) fn daily_totals(
    client: &Client,
    participant: ParticipantId,
    period: Period,
) -> Result<Days, ClientError> {
    parts(
        period,
        |from, to| client.days(participant, from, to),
        |all, mut more| {
            all.days.append(&mut more.days);
            more.restatements
                .retain(|change| !all.restatements.contains(change));
            all.restatements.append(&mut more.restatements);
            all.is_drafted |= more.is_drafted;
            all.log = more.log;
        },
    )
}

/// A participant's settled lines for a period of any length.
pub(crate) fn lines(
    client: &Client,
    participant: ParticipantId,
    period: Period,
) -> Result<Vec<SettledLine>, Failure> {
    let mut lines = Vec::new();
    statements(client, participant, period, |one| lines.extend(one.lines))?;
    Ok(lines)
}

/// Waits until the node's draft is current, if an open month starts by `last`. Returns whether one
/// does.
pub(crate) fn await_draft(
    client: &Client,
    participant: Option<ParticipantId>,
    last: DeliveryInterval,
) -> Result<bool, ClientError> {
    Ok(open_draft(client, participant, last)?.is_some())
}

fn open_draft(
    client: &Client,
    participant: Option<ParticipantId>,
    last: DeliveryInterval,
) -> Result<Option<Draft>, ClientError> {
    let months = client.billing(participant)?.months;
    if months.iter().any(|open| open.first <= last) {
        client.draft(participant)
    } else {
        Ok(None)
    }
}

/// Like [`await_draft`], and states the draft's time if that is not the present minute.
pub(crate) fn await_dated_draft(
    client: &Client,
    participant: ParticipantId,
    last: DeliveryInterval,
    park: &park::Park<'_>,
) -> Result<(), ClientError> {
    let minute = |time: Timestamp| time.0 / 60_000;
    if let Some(draft) = open_draft(client, Some(participant), last)?
        && minute(draft.calculated_ms) < minute(park.status.log_time_ms)
    {
        inform!("{}", calculated(draft.calculated_ms, park.offset()));
    }
    Ok(())
}

/// A participant's settled lines with all readings so far, as the draft bill has them.
pub(crate) fn current_lines(
    client: &Client,
    participant: ParticipantId,
    (from, to): Period,
) -> Result<Vec<SettledLine>, Failure> {
    if !await_draft(client, Some(participant), to)? {
        return lines(client, participant, (from, to));
    }
    let mut lines = Vec::new();
    for (first, last) in days((from, to)) {
        lines.extend(client.current_statement(participant, first, last)?.lines);
    }
    Ok(lines)
}

/// A participant's totals of a period within one month, with the days' figures of `wattle usage`.
pub(crate) fn totals(
    client: &Client,
    participant: ParticipantId,
    (from, to): Period,
) -> Result<Totals, Failure> {
    let lines = current_lines(client, participant, (from, to))?.into_iter();
    let settled = Vec::from_iter(lines.map(|line| Settled::new(line, Vec::new(), None)));
    Ok(Totals {
        day: client.days(participant, from, to)?.days.iter().sum(),
        ..Totals::by_interval(&settled).iter().sum()
    })
}

/// An account after the draft, with the position and the posted balance behind it.
pub(crate) fn summary(
    client: &Client,
    id: ParticipantId,
    park: Park<'_>,
) -> Result<(AccountSummary, Option<Position>, Balance), ClientError> {
    let position = client.position(id)?;
    let customer = customer(client, id, park)?;
    let mut posted = client.balance(id)?;
    let summary = documents::balance(&customer, position, &mut posted, park);
    Ok((summary, position, posted))
}

/// The unconfirmed deposits that a client may see.
pub(crate) fn unconfirmed(client: &Client) -> Result<Vec<UnconfirmedDeposit>, Failure> {
    Ok(client.unconfirmed_deposits()?.deposits)
}

/// The same for the credit notes that a browser signed.
pub(crate) fn unconfirmed_notes(client: &Client) -> Result<Vec<UnconfirmedDeposit>, Failure> {
    Ok(client.unconfirmed_notes()?.deposits)
}

/// What a payout must leave in an account until the treasurer has checked the deposits and notes.
pub(crate) fn withheld(client: &Client, payee: ParticipantId) -> Result<Money, Failure> {
    let all = [unconfirmed(client)?, unconfirmed_notes(client)?].concat();
    Ok(payout::withheld(&all, payee))
}

/// Fetches a period's statements one day at a time.
pub(crate) fn statements(
    client: &Client,
    participant: ParticipantId,
    (from, to): (DeliveryInterval, DeliveryInterval),
    mut take: impl FnMut(Statement),
) -> Result<(), Failure> {
    for (first, last) in days((from, to)) {
        take(client.statement(participant, first, last)?);
    }
    Ok(())
}

fn days((from, to): Period) -> impl Iterator<Item = Period> {
    let starts = (from.0..=to.0)
        .step_by(INTERVALS_AT_ONCE as usize)
        .map(DeliveryInterval);
    starts.map(move |first| (first, to.min(first.plus(INTERVALS_AT_ONCE - 1))))
}

/// The deposits with these entries, all of which must be among them.
pub(crate) fn select_deposits(
    mut deposits: Vec<UnconfirmedDeposit>,
    entries: &[u64],
) -> Result<Vec<UnconfirmedDeposit>, Failure> {
    deposits.retain(|it| entries.contains(&it.entry));
    match entries
        .iter()
        .find(|entry| deposits.iter().all(|it| it.entry != **entry))
    {
        Some(entry) => Err(Failure::usage(
            tr!("entry {} is not an unconfirmed deposit", entry),
            "wattle treasurer deposits list",
        )),
        None => Ok(deposits),
    }
}
