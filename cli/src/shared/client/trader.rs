//! Fetches everything that the guards of an order need.

use wattle_client::Client;
use wattle_client::api::{MeasuredInterval, Registry};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_formats::supply::SupplyContract;
use wattle_market::point::PointId;
use wattle_office::plan::order::{Trader, output_period};
use wattle_reports::checks::order::CheckTime;

use crate::shared::changes::failed_orders;
use crate::shared::client::accounts;
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;

/// Runs a planner with what a key may read. `seller` is the point of an offer. A read that fails
/// leaves its guard to the ledger, so that an order can still be queued during an outage.
pub(crate) fn with_trader<T>(
    key: Option<&SigningKey>,
    seller: Option<PointId>,
    park: &Park<'_>,
    registry: &Registry,
    plan: impl FnOnce(Trader<'_>) -> T,
) -> Result<T, Failure> {
    let now = CheckTime {
        first: park.genesis.body().first_interval,
        time: park.status.park_time_ms,
        next_open: park.status.next_open(),
        utc_offset_minutes: park.offset(),
    };
    let participant = key.map(|key| park.holder(&key.public())).transpose()?;
    let client = key.map(|key| park.private_client(key.clone()));
    let own = client.as_ref().zip(participant);

    let open = key.and_then(|key| failed_orders::open_orders(park, key).ok());
    let available = own.and_then(|(client, id)| Some(client.balance(id).ok()?.available));
    let past = own
        .zip(seller)
        .and_then(|((client, id), point)| output(client, id, point, &now));
    let unconfirmed = key
        .map(|key| failed_orders::counting(key, park))
        .transpose()?;
    let account = || {
        let (client, id) = own?;
        Some(accounts::summary(client, id, park.office(registry)).ok()?.0)
    };

    Ok(plan(Trader {
        now: &now,
        participant,
        funds: open.as_deref().zip(available),
        account: &account,
        output: past
            .as_ref()
            .map(|(recent, contracts)| (&recent[..], &contracts[..])),
        unconfirmed: &unconfirmed.unwrap_or_default(),
    }))
}

/// A selling point's last week, and its holder's contracts.
fn output(
    client: &Client,
    holder: ParticipantId,
    point: PointId,
    now: &CheckTime,
) -> Option<(Vec<MeasuredInterval>, Vec<SupplyContract>)> {
    let (from, to) = output_period(now);
    let recent = client.load_profile((holder, point), from, to).ok()??;
    Some((
        recent.intervals,
        client.billing(Some(holder)).ok()?.contracts,
    ))
}
