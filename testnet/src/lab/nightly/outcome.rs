//! A simulated day's results, and the invariants that they must satisfy.

use wattle_ordered::{Map, Set};

use wattle_analysis::explain::explain;
use wattle_analysis::surveillance::surveillance;
use wattle_analysis::what_if::{Change, Period, what_if};
use wattle_formats::derived::Fact;
use wattle_formats::event::OrderId;
use wattle_formats::log::Policy;
use wattle_formats::registration::ParticipantId;
use wattle_fuzz::mutate::Mutator;
use wattle_market::auction::Quote;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, PointSettlement, PostingKind};
use wattle_market::units::{Price, WattHours};
use wattle_state::journal::AccountId;
use wattle_testkit::reference::auction;
use wattle_verify::claim::Status;
use wattle_verify::verify;

use super::CampaignTotals;
use crate::harness::export::Files;
use crate::harness::solo::{LoggedFact, SoloPark, postings};

/// The last hour of July 2026 in Shanghai. All of it can be read before its first settlement is
/// due, so it can also be settled once on complete readings.
pub(super) const FIRST: DeliveryInterval = DeliveryInterval(1_980_928 + 31 * 96 - 4);

/// Point-intervals whose explanation is checked each day.
const EXPLAINED: usize = 3;

/// The key by which postings are summed.
type PostingKey = (DeliveryInterval, Account, PostingKind);

/// The month's net results after all settlements, read from the leaves alone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct NetResults {
    lines: Map<(DeliveryInterval, PointId), PointSettlement>,
    postings: Map<PostingKey, i128>,
    /// Issued, self-used, stored, lost, sent, held.
    bundles: Map<(DeliveryInterval, PointId), [i64; 6]>,
    delivered: Map<(DeliveryInterval, PointId, PointId), i64>,
    balances: Map<AccountId, i64>,
}

/// The results of a simulated day.
pub(crate) struct DayOutcome {
    files: Files,
    policy: Policy,
    standing: NetResults,
    /// What each participant's postings and funds come to.
    moved: Map<ParticipantId, i128>,
    gates: Vec<Gate>,
    /// What this day counts toward the campaign.
    pub totals: CampaignTotals,
}

/// A call auction without minimums, which the reference does not support.
#[derive(Debug, Clone)]
struct Gate {
    price: Option<Price>,
    volume: WattHours,
    is_clamped: bool,
    asks: Vec<Quote<u32>>,
    bids: Vec<Quote<u32>>,
}

impl NetResults {
    fn take(&mut self, fact: &Fact) {
        if let Some(interval) = fact.place().interval {
            for (_, account, kind, amount) in postings(fact) {
                *self.postings.entry((interval, account, kind)).or_default() +=
                    i128::from(amount.0);
            }
        }

        match fact {
            Fact::PointSettled {
                interval,
                point,
                line,
                ..
            }
            | Fact::PointAdjusted {
                interval,
                point,
                line,
                ..
            } => {
                self.lines.insert((*interval, *point), **line);
            }
            Fact::CertificateDelivered {
                interval,
                from,
                to,
                quantity,
            } => {
                self.delivered.insert((*interval, *from, *to), quantity.0);
            }
            Fact::DeliveryAdjusted {
                interval,
                from,
                to,
                after,
                ..
            } => {
                self.delivered.insert((*interval, *from, *to), after.0);
            }
            _ => self.bundle(fact),
        }
    }

    fn bundle(&mut self, fact: &Fact) {
        let (place, parts) = match fact {
            Fact::CertificateIssued {
                interval,
                point,
                quantity,
                self_used,
                stored,
                lost,
                sent,
                held,
            } => (
                (*interval, *point),
                [*quantity, *self_used, *stored, *lost, *sent, *held],
            ),
            Fact::CertificateAdjusted {
                interval,
                point,
                after,
                ..
            } => (
                (*interval, *point),
                [
                    after.issued,
                    after.self_used,
                    after.stored,
                    after.lost,
                    after.sent,
                    after.held,
                ],
            ),
            _ => return,
        };
        self.bundles.insert(place, parts.map(|part| part.0));
    }

    /// Drops zero entries, so that they compare equal to absent ones.
    fn finish(&mut self) {
        self.postings.retain(|_, amount| *amount != 0);
        self.delivered.retain(|_, quantity| *quantity != 0);
        self.bundles.retain(|_, parts| parts[0] != 0);
    }
}

impl DayOutcome {
    /// Collects the results from a park's log.
    pub(super) fn of(
        mut park: SoloPark,
        is_continuous: bool,
        with_minimum: &[OrderId],
    ) -> Result<Self, String> {
        let recording = park.recording();
        let mut lived = Self {
            files: Files(recording.files()),
            policy: recording.genesis().policy(),
            standing: NetResults::default(),
            moved: Map::new(),
            gates: Vec::new(),
            totals: CampaignTotals {
                entries: recording.leaves().len() as u64,
                ..CampaignTotals::default()
            },
        };
        for told in park.facts() {
            lived.fact(told)?;
        }
        lived.standing.finish();
        let accounts = park.ledger().state().accounts.iter();
        let balances = accounts.map(|(id, account)| (*id, account.balance.0));
        lived.standing.balances = balances.collect();
        if !is_continuous {
            lived.gates = gates(&park, with_minimum);
            lived.totals.auctions = lived.gates.len() as u64;
        }
        Ok(lived)
    }

    fn fact(&mut self, logged: &LoggedFact) -> Result<(), String> {
        self.standing.take(&logged.fact);
        match &logged.fact {
            Fact::SettlementHeld { interval, reason }
            | Fact::RunHeld {
                interval, reason, ..
            } => {
                return Err(format!("interval {interval} is held: {reason}"));
            }
            Fact::IntervalSettled { .. } => self.totals.settled += 1,
            Fact::PointAdjusted { .. } => self.totals.adjusted += 1,
            Fact::PointSettled { substituted, .. } => {
                self.totals.substituted += u64::from(!substituted.is_empty());
            }
            Fact::IntervalCleared { price, .. } => self.totals.traded += u64::from(price.is_some()),
            Fact::ContinuousClosed { trades, .. } => self.totals.traded += u64::from(*trades > 0),
            _ => {}
        }
        let amounts: i128 = match &logged.fact {
            Fact::PointSettled { postings, .. } | Fact::PointAdjusted { postings, .. } => postings
                .iter()
                .map(|(_, amount)| i128::from(amount.0))
                .sum(),
            Fact::Billing(fact) => -i128::from(fact.to_residue().0),
            Fact::FundsMoved { amount } => i128::from(amount.0),
            _ => 0,
        };
        if let Some(participant) = logged.participant {
            *self.moved.entry(participant).or_default() += amounts;
        }
        Ok(())
    }

    /// Makes one posting a nano-yuan greater.
    #[cfg(test)]
    pub(super) fn tamper(&mut self) {
        let first = self.standing.postings.values_mut().next();
        *first.expect("something was posted") += 1;
    }

    /// Checks everything that holds of any day.
    pub(super) fn check(&self, rng: &mut Mutator) -> Result<(), String> {
        self.verifies()?;
        self.money()?;
        self.certificates()?;
        for gate in &self.gates {
            let mut reference = auction::clear(&gate.asks, &gate.bids);
            if gate.is_clamped {
                auction::clamp(&mut reference, &gate.asks, &gate.bids);
            }
            if (reference.price, reference.volume) != (gate.price, gate.volume) {
                return Err(format!(
                    "a gate differs from the reference: {gate:?} {reference:?}"
                ));
            }
        }
        let none = Period::default();
        let watched = surveillance(&self.files, none, &mut |_| {});
        let watched = watched.map_err(|error| error.to_string())?;
        if let Some(difference) = watched.differences.first() {
            return Err(difference.clone());
        }
        let again = what_if(&self.files, &Change::default(), none, &mut |_| {});
        let again = again.map_err(|error| error.to_string())?;
        if again
            .participants
            .values()
            .any(|row| row.settled != row.what_if)
        {
            return Err(
                "recalculating with unchanged terms does not reproduce the ledger".to_owned(),
            );
        }
        self.explained(rng)
    }

    /// The verifier replays from the genesis and compares every leaf and state root.
    fn verifies(&self) -> Result<(), String> {
        let report = verify(&self.files, &self.policy, &mut |_| {});
        let failed = report
            .claims
            .iter()
            .find(|claim| claim.status != Status::Ok);
        match failed {
            Some(claim) => Err(format!("check {} failed: {}", claim.claim, claim.reason)),
            None => Ok(()),
        }
    }

    fn money(&self) -> Result<(), String> {
        let balances = &self.standing.balances;
        let sum: i128 = balances.values().map(|balance| i128::from(*balance)).sum();
        if sum != 0 {
            return Err(format!("the accounts sum to {sum}"));
        }
        for (participant, moved) in &self.moved {
            let balance = balances.get(&AccountId::Participant(*participant));
            if balance.map(|balance| i128::from(*balance)) != Some(*moved) {
                return Err(format!(
                    "{participant} has a balance of {balance:?}, but postings total {moved}"
                ));
            }
        }
        let intervals: Set<_> = self.standing.postings.keys().map(|key| key.0).collect();
        for interval in intervals {
            let of = self
                .standing
                .postings
                .iter()
                .filter(|(key, _)| key.0 == interval);
            let sum: i128 = of.map(|(_, amount)| amount).sum();
            if sum != 0 {
                return Err(format!("postings of interval {interval} sum to {sum}"));
            }
        }
        let clearing = balances.get(&AccountId::Clearing).copied();
        let balancing = balances.get(&AccountId::Balancing).copied();
        if clearing != Some(0) || balancing < Some(0) {
            return Err(format!("clearing {clearing:?}, balancing {balancing:?}"));
        }
        Ok(())
    }

    /// Checks that issued certificates are conserved, and that deliveries were cancelled against
    /// received energy.
    fn certificates(&self) -> Result<(), String> {
        let standing = &self.standing;
        for ((interval, point), parts) in &standing.bundles {
            let [issued, rest @ ..] = parts;
            let sent = standing
                .delivered
                .iter()
                .filter(|((of, from, _), _)| (of, from) == (interval, point));
            let sent: i64 = sent.map(|(_, quantity)| quantity).sum();
            if rest.iter().sum::<i64>() != *issued || sent != parts[4] {
                return Err(format!(
                    "the bundle {point} {interval} is {parts:?}, sent {sent}"
                ));
            }
        }
        for ((interval, point), line) in &standing.lines {
            let received = standing
                .delivered
                .iter()
                .filter(|((of, _, to), _)| (of, to) == (interval, point));
            let received: i64 = received.map(|(_, quantity)| quantity).sum();
            if received != line.cancelled.0 || received > line.need.0 {
                return Err(format!(
                    "{point} {interval} got certificates for {received} Wh"
                ));
            }
        }
        Ok(())
    }

    fn explained(&self, rng: &mut Mutator) -> Result<(), String> {
        let lines: Vec<_> = self.standing.lines.keys().copied().collect();
        for _ in 0..EXPLAINED.min(lines.len()) {
            let (interval, point) = lines[rng.below(lines.len())];
            let of = explain(&self.files, point, interval).map_err(|error| error.to_string())?;
            if let Some(difference) = of.differences.first() {
                return Err(format!("{point} {interval}: {difference}"));
            }
        }
        Ok(())
    }

    /// Initial settlement plus adjustments must equal a single settlement on the final readings.
    pub(super) fn compare(&self, at_once: &Self) -> Result<(), String> {
        if self.standing == at_once.standing {
            return Ok(());
        }
        let one = &self.standing;
        let other = &at_once.standing;
        let line = one
            .lines
            .iter()
            .find(|(place, line)| other.lines.get(place) != Some(line));
        let what = match line {
            Some(((interval, point), _)) => {
                let step = interval.0.saturating_sub(FIRST.0);
                format!("the line of {point}, interval {step} of the day, differs")
            }
            None if one.postings != other.postings => "postings differ".to_owned(),
            None if one.balances != other.balances => "balances differ".to_owned(),
            None => "certificates differ".to_owned(),
        };
        Err(format!(
            "initial plus final settlement differs from a single settlement on the final \
             readings: {what}"
        ))
    }
}

/// The call auctions none of whose orders was left out for a minimum, from their leaves. An order
/// that was filled has reached its minimum, so the auction is the one without it.
fn gates(park: &SoloPark, with_minimum: &[OrderId]) -> Vec<Gate> {
    let mut gates: Map<DeliveryInterval, (bool, Gate)> = Map::new();
    for told in park.facts() {
        match &told.fact {
            Fact::IntervalCleared {
                interval,
                price,
                volume,
                ..
            } => {
                let gate = Gate {
                    price: *price,
                    volume: *volume,
                    is_clamped: park.ledger().state().pool_rule(*interval).is_metered(),
                    asks: Vec::new(),
                    bids: Vec::new(),
                };
                gates.insert(*interval, (true, gate));
            }
            Fact::MinimumMissed { interval, .. } => {
                if let Some((is_plain, _)) = gates.get_mut(interval) {
                    *is_plain = false;
                }
            }
            // An order that has a minimum and no fill does not bound the price.
            Fact::OrderClosed { order, filled, .. }
                if *filled == WattHours::ZERO && with_minimum.contains(order) => {}
            Fact::OrderClosed { item, .. } => {
                if let Some((_, gate)) = gates.get_mut(&item.interval) {
                    let side = match item.side {
                        Side::Sell => &mut gate.asks,
                        Side::Buy => &mut gate.bids,
                    };
                    side.push(Quote {
                        key: u32::try_from(side.len()).unwrap_or(u32::MAX),
                        quantity: item.quantity,
                        limit: item.limit,
                    });
                }
            }
            _ => {}
        }
    }
    let plain = gates.into_values().filter(|(is_plain, _)| *is_plain);
    plain.map(|(_, gate)| gate).collect()
}
