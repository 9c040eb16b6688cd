//! Describes each entry of the ledger in one line.

use tr::tr;
use wattle_client::api::LogLine;
use wattle_formats::batch::SignedHeader;
use wattle_formats::books::{Energy, narrow};
use wattle_formats::derived::{BillingFact, Fact, Run};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, OrderItem, SignedEvent};
use wattle_formats::holders::Holders;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::order::Side;
use wattle_market::settlement::Tranches;
use wattle_market::units::WattHours;
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use crate::labels::role_name;

/// Describes entries in ledger order, in the current language.
#[derive(Debug)]
pub struct LogReader<'a> {
    holders: &'a Holders,
    utc_offset_minutes: i16,
    sealed: u64,
    time: Timestamp,
}

fn kwh(energy: WattHours) -> String {
    tr!("{} kWh", shown::short_kwh(energy.0.into()))
}

/// What one point bought or sold in an interval's pool. It cannot do both.
fn pool_trade(name: &str, energy: &Energy, time: &str) -> String {
    let bought = energy.pool_bought - energy.pool_sold;
    let amount = kwh(WattHours(narrow(bought.abs())));
    if bought > 0 {
        tr!("{0} bought {1} in the pool of {2}", name, amount, time)
    } else {
        tr!("{0} sold {1} in the pool of {2}", name, amount, time)
    }
}

impl<'a> LogReader<'a> {
    /// The first `sealed` entries are sealed. Start with a batch header, which has the time.
    pub fn new(holders: &'a Holders, utc_offset_minutes: i16, sealed: u64) -> LogReader<'a> {
        LogReader {
            holders,
            utc_offset_minutes,
            sealed,
            time: Timestamp(0),
        }
    }

    /// The next entry's line.
    pub fn line(&mut self, index: u64, entry: &Entry) -> LogLine {
        if let Entry::Batch { header, .. } = entry
            && let Ok(header) = SignedHeader::parse(header)
        {
            self.time = header.body().time;
        }

        let mut line = LogLine::default();
        line.entry = index;
        line.time_ms = self.time;
        line.kind = entry.kind().to_owned();
        line.text = line.kind.clone();
        line.is_sealed = index < self.sealed;
        if let Some(all) = self.holders.audience(entry).participants() {
            line.participants.extend(all);
        }

        match entry {
            Entry::Event { signed, outcome } => {
                if let Ok(event) = SignedEvent::parse(signed) {
                    self.describe_event(&event, outcome, &mut line);
                }
            }
            Entry::Derived {
                participant, fact, ..
            } => self.describe_fact(*participant, fact, &mut line),
            Entry::Batch { .. } | Entry::Seal { .. } => line.is_routine = true,
            Entry::Genesis(_) => line.text = tr!("the park was founded"),
            Entry::Voters { voters, .. } => {
                line.text = tr!("voting nodes are now: {}", voters.len())
            }
            Entry::Recovery(_) => line.text = tr!("the park was restored from a backup"),
        }
        line.text = one_line(&line.text);
        line
    }

    fn name(&self, id: ParticipantId) -> String {
        self.holders
            .name(id)
            .map_or_else(|| format!("#{id}"), one_line)
    }

    /// An interval's start, with its date unless that is the entry's own.
    fn when(&self, at: DeliveryInterval) -> String {
        let (day, time) = moment::day_and_time(at, self.utc_offset_minutes);
        let (today, _) = moment::day_and_time(
            DeliveryInterval::containing(self.time),
            self.utc_offset_minutes,
        );
        if day == today {
            time
        } else {
            format!("{day} {time}")
        }
    }

    fn describe_event(&self, event: &SignedEvent, outcome: &[u16], line: &mut LogLine) {
        let body = event.body();
        line.signer = Some(match self.holders.role(&body.author) {
            Some(Role::Tenant(id) | Role::Delegate(id)) => self.name(id),
            Some(role) => role_name(role),
            None => body.author.to_string()[..8].to_owned(),
        });

        let backdated = body.action.backdated();
        let action = backdated.as_ref().unwrap_or(&body.action);
        action.name().clone_into(&mut line.kind);
        line.text = self.action(action);
        line.is_routine = matches!(action, Action::SubmitReadings(_) | Action::SubmitEnergy(_));
        if backdated.is_some() {
            line.text = tr!("{} (backdated)", line.text);
        }

        if let Some(rule) = outcome.iter().find_map(|code| Rejection::from_code(*code)) {
            line.is_routine = false;
            line.text = if outcome.contains(&0) {
                tr!("partly rejected ({0}): {1}", rule.name(), line.text)
            } else {
                tr!("rejected ({0}): {1}", rule.name(), line.text)
            };
        }
    }

    fn action(&self, action: &Action) -> String {
        match action {
            Action::PlaceOrders(items) => self.orders(items),
            Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
                self.orders(&Vec::from_iter(items.iter().map(|it| it.order)))
            }
            Action::CancelOrders(_) | Action::CancelAll { .. } => tr!("cancels orders"),
            Action::SetStandingInstruction { enrolled: true, .. } => tr!("trades in the pool"),
            Action::SetStandingInstruction { .. } => tr!("leaves the pool"),
            Action::OfferSupply(_) => tr!("offers a solar contract"),
            Action::AcceptSupply { contract } => tr!("accepts solar contract {}", contract),
            Action::SubmitReadings(all) if !all.is_empty() => {
                let last = all[all.len() - 1];
                tr!(
                    "reads {0} at {1}",
                    kwh(last.register),
                    self.when(last.interval.next())
                )
            }
            Action::EnterReadings { meter, .. } => tr!("enters readings of meter {}", meter),
            Action::ReviseReadings(it) => tr!("corrects readings of meter {}", it.meter),
            Action::RegisterParticipant(it) => tr!("registers {}", it.name),
            Action::SetTariff { tariff, from, .. }
            | Action::SetCalendarTariff { tariff, from, .. } => {
                tr!("sets tariff {0} from {1}", tariff, self.when(*from))
            }
            Action::Deposit {
                participant,
                amount,
                ..
            } => tr!(
                "receives {0} from {1}",
                shown::amount(*amount),
                self.name(*participant)
            ),
            Action::Withdraw {
                participant,
                amount,
                ..
            } => tr!(
                "pays {0} to {1}",
                shown::amount(*amount),
                self.name(*participant)
            ),
            Action::RecordUtilityBill { month, bill } => {
                tr!("utility bill {0}: {1}", month, shown::amount(bill.amount))
            }
            Action::ApproveMonth { month } => tr!("approves {}", month),
            Action::Dispute { month, .. } => tr!("disputes the bill for {}", month),
            other => other.name().to_owned(),
        }
    }

    fn orders(&self, items: &[OrderItem]) -> String {
        let [order] = items else {
            return tr!("places {} orders", items.len());
        };
        let [energy, price, time] = [
            kwh(order.quantity),
            shown::price(order.limit),
            self.when(order.interval),
        ];
        match order.side {
            Side::Buy => tr!("bids for {0} at {1} for {2}", energy, price, time),
            Side::Sell => tr!("offers {0} at {1} for {2}", energy, price, time),
        }
    }

    fn describe_fact(&self, participant: Option<ParticipantId>, fact: &Fact, line: &mut LogLine) {
        let name = participant.map(|id| self.name(id)).unwrap_or_default();
        line.text = match fact {
            Fact::OrderClosed {
                item,
                filled,
                price: Some(price),
                ..
            } if filled.0 > 0 => match item.side {
                Side::Buy => tr!(
                    "{0} bought {1} at {2}",
                    name,
                    kwh(*filled),
                    shown::price(*price)
                ),
                Side::Sell => tr!(
                    "{0} sold {1} at {2}",
                    name,
                    kwh(*filled),
                    shown::price(*price)
                ),
            },
            Fact::OrderClosed { .. } => tr!("an order of {} ended unfilled", name),
            Fact::Billing(BillingFact::Billed(bill)) => {
                tr!("{0} is billed {1}", name, shown::amount(bill.total))
            }
            Fact::Billing(BillingFact::NoteIssued(it)) => tr!(
                "{0} gets a note of {1}",
                name,
                shown::amount(it.note.total())
            ),
            Fact::Billing(BillingFact::Locked { month, .. }) => tr!("{} is locked", month),
            Fact::Billing(BillingFact::Closed(it)) => tr!("{} is closed", it.month),
            Fact::IntervalSettled {
                interval,
                pool_volume,
                ..
            } => {
                line.is_routine = true;
                line.pool = Some((*interval, *pool_volume));
                tr!(
                    "{0} is settled, with {1} in the pool",
                    self.when(*interval),
                    kwh(*pool_volume)
                )
            }
            Fact::PointSettled {
                interval,
                run: Run::Initial,
                line: settled,
                ..
            } if settled.pool != Tranches::default() => {
                line.is_routine = true;
                line.is_pool_trade = true;
                pool_trade(&name, &Energy::of(settled), &self.when(*interval))
            }
            other => {
                line.is_routine = !matches!(
                    other,
                    Fact::OrderMatched { .. }
                        | Fact::JointFilled { .. }
                        | Fact::BundleClosed { .. }
                        | Fact::SettlementHeld { .. }
                        | Fact::RunHeld { .. }
                );
                let time = other
                    .place()
                    .interval
                    .map(|it| self.when(it))
                    .unwrap_or_default();
                format!("{} {name} {time}", other.name())
                    .trim_end()
                    .replace("  ", " ")
            }
        };
    }
}
