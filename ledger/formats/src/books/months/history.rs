//! What the books keep besides the bills: the park's load curve, the listed changes, and the data
//! that distinguishes a first entry from a correction.

use super::Books;
use super::derivation::{Derivation, Effect};
use super::sharing_records::SharingRecords;
use crate::bill::LineKind;
use crate::books::{Booking, IntervalRun, ListedChange, OfficeReadings, ReconciliationInputs};
use crate::derived::{BillingFact, Fact};
use crate::event::Action;
use crate::keys::PublicKey;
use crate::metering::{MeterValues, MeteringChange};
use crate::record::{DemandLine, Override};
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

const DAY: u64 = DeliveryInterval::PER_DAY;
/// Marks an interval of the load curve that was neither read nor supplied.
const UNKNOWN: i64 = i64::MIN;

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct History {
    /// The net import of all points in each interval, by UTC day. Neighboring months share a day.
    net_import: BTreeMap<u64, Vec<i64>>,
    pub(super) listed: Vec<ListedChange>,
    /// The key behind each listed change, if its event was read.
    pub(super) signers: Vec<Option<PublicKey>>,
    /// The author of the latest action, if that can cause a listed fact.
    author: Option<PublicKey>,
    /// The reason for the next change of each opening balance.
    reasons: BTreeMap<ParticipantId, String>,
    /// The keys that have signed interval values.
    signing_meters: BTreeSet<PublicKey>,
    /// The readings that the office entered, by meter and by the number of closes before them.
    entered: BTreeMap<(MeterId, usize), OfficeReadings>,
    pub(super) is_running: bool,
    pub(super) demands: BTreeSet<(Option<PointId>, DeliveryInterval)>,
    pub(super) demand_lines: BTreeMap<LocalMonth, DemandLine>,
    /// Each month's first demand line that was replaced after the close.
    pub(super) replaced_lines: BTreeMap<LocalMonth, DemandLine>,
    pub(super) sharing: SharingRecords,
    pub(super) closing_times: BTreeMap<LocalMonth, Timestamp>,
    /// The value date of each participant's latest payment of a debt.
    pub(super) debts_paid: BTreeMap<ParticipantId, Timestamp>,
    pub(super) derivation: Derivation,
    /// The latest action's name and effect. A reader may have skipped the events in between.
    latest: (String, Effect),
}

impl History {
    /// The effect of the latest action, if it has this name.
    fn effect_of(&self, action: &str) -> Effect {
        if self.latest.0 == action {
            self.latest.1
        } else {
            Effect::Stated
        }
    }

    /// An interval of the load curve, which is known from now on.
    fn slot(&mut self, at: DeliveryInterval) -> &mut i64 {
        let day = self
            .net_import
            .entry(at.0 / DAY)
            .or_insert_with(|| vec![UNKNOWN; DAY as usize]);
        let slot = &mut day[(at.0 % DAY) as usize];
        if *slot == UNKNOWN {
            *slot = 0;
        }
        slot
    }

    /// The interval after the last one that the load curve has.
    pub(super) fn curve_end(&self) -> DeliveryInterval {
        let last = self.net_import.last_key_value().map(|(day, values)| {
            let known = values.iter().rposition(|value| *value != UNKNOWN);
            day.saturating_mul(DAY)
                .saturating_add(known.map_or(0, |index| index as u64 + 1))
        });
        DeliveryInterval(last.unwrap_or(0))
    }

    /// The load curve of a period within one month.
    pub(super) fn curve(&self, period: IntervalRange) -> impl Iterator<Item = Option<WattHours>> {
        period
            .intervals()
            .take(32 * DAY as usize + 1)
            .map(|DeliveryInterval(at)| {
                let energy = self.net_import.get(&(at / DAY))?[(at % DAY) as usize];
                (energy != UNKNOWN).then_some(WattHours(energy))
            })
    }

    fn enter(
        &mut self,
        key @ (meter, _): (MeterId, usize),
        intervals: impl Iterator<Item = DeliveryInterval>,
    ) {
        self.is_running = true;
        for at in intervals {
            let own = self.entered.entry(key).or_insert(OfficeReadings {
                meter,
                first: at,
                last: at,
                count: 0,
            });
            (own.first, own.last, own.count) = (own.first.min(at), own.last.max(at), own.count + 1);
        }
    }
}

impl Books {
    pub(super) fn record_action_history(&mut self, author: PublicKey, action: &Action) {
        let of_papers = self.read_papers(action);
        let history = &mut self.history;
        let closes = self.closes.len();
        let causes_listed_fact = matches!(
            action,
            Action::IssueNote(_)
                | Action::CountersignNotes(_)
                | Action::ReverseUtilityBill { .. }
                | Action::Deposit { .. }
                | Action::ReversePayment { .. }
        );
        history.author = causes_listed_fact.then_some(author);

        let name = action
            .backdated()
            .map_or(action.name(), |inner| inner.name());
        name.clone_into(&mut history.latest.0);
        let derived = history.derivation.read(action);
        history.latest.1 = of_papers.unwrap_or(derived);

        match action {
            Action::SubmitReadings(_) | Action::SubmitEnergy(_) => {
                history.signing_meters.insert(author);
                history.is_running = true;
            }
            // The time-of-use registers of an opening reading are part of the setup.
            Action::SubmitBillingReads(reads) => {
                history.is_running |= reads.iter().any(|read| read.bands.is_none());
                history.derivation.read_signed(&author, reads);
            }
            Action::EnterReadings { meter, values } => {
                let was_running = history.is_running;
                match values {
                    MeterValues::Registers(all) => {
                        history.enter((*meter, closes), all.iter().map(|read| read.interval))
                    }
                    MeterValues::Energy(all) => {
                        history.enter((*meter, closes), all.iter().map(|read| read.interval))
                    }
                    MeterValues::Reads(all) => {
                        history.enter((*meter, closes), all.iter().map(|read| read.interval));
                        history.is_running =
                            was_running || all.iter().any(|read| read.bands.is_none());
                    }
                }
            }
            Action::ReviseReadings(it) => history.enter((it.meter, closes), it.intervals()),
            Action::CorrectReading {
                meter, interval, ..
            } => history.enter((*meter, closes), [*interval].into_iter()),
            &Action::ReplaceMeter {
                meter,
                interval,
                last,
                start,
                ..
            } => {
                history.listed.push(ListedChange::MeterReplacement {
                    meter,
                    interval,
                    last,
                    start,
                });
            }
            Action::RecordUtilityBill { .. }
            | Action::ApproveMonth { .. }
            | Action::PlaceOrders(_)
            | Action::PlaceOrdersWith(_) => history.is_running = true,
            Action::Record(record) => {
                let reasons = record
                    .overrides()
                    .into_iter()
                    .filter(|given| given.code == Override::OPENING_BALANCE);
                history
                    .reasons
                    .extend(reasons.filter_map(|given| Some((given.participant?, given.reason))));
            }
            _ => {}
        }
    }

    /// Updates the history. Must be called before the rest of the books read the fact.
    pub(super) fn record_fact_history(
        &mut self,
        participant: ParticipantId,
        fact: &Fact,
        booking: Booking<'_>,
    ) {
        let history = &mut self.history;
        match (booking, fact) {
            (Booking::Point(run), _) => {
                let slot = history.slot(run.interval);
                *slot = slot.saturating_add(crate::books::narrow(run.change().net_import()));
            }
            // An interval on hold is billed to nobody.
            (Booking::Interval(IntervalRun { interval, .. }), _)
            | (_, &Fact::SettlementHeld { interval, .. }) => {
                history.slot(interval);
            }
            (Booking::Close(_), _) => {
                history.is_running = true;
            }
            (_, Fact::Billing(BillingFact::Backdated(it))) => {
                if let Effect::SharingRate(month) = history.effect_of(&it.action) {
                    history
                        .derivation
                        .sharing_rates
                        .entry(month)
                        .or_default()
                        .events
                        .insert(it.event);
                }
            }
            (
                _,
                &Fact::Billing(BillingFact::Locked {
                    month, closes_at, ..
                }),
            ) => {
                history.closing_times.insert(month, closes_at);
            }
            (_, &Fact::PointCharged { month, need, .. }) => {
                self.account(participant, month).demand_w += 4 * i128::from(need.0);
            }
            (Booking::Note(issued), _) => history.listed.push(ListedChange::Note {
                month: issued.note.month,
                number: issued.number,
                participant: issued.note.participant,
                amount: issued.note.total(),
                energy: {
                    let lines = issued
                        .note
                        .lines
                        .iter()
                        .filter(|line| line.kind == LineKind::GridEnergy);
                    WattHours(lines.fold(0, |sum, it| sum.saturating_add(it.energy.0)))
                },
                reason: issued.note.reason.clone(),
            }),
            (Booking::UtilityBill(month, None), _) => {
                let old = self
                    .closes
                    .get(&month)
                    .and_then(|closed| closed.utility_bill.clone());
                history
                    .listed
                    .extend(old.map(|old| ListedChange::UtilityBill {
                        month,
                        old,
                        new: None,
                    }));
            }
            (Booking::UtilityBill(billed, Some(bill)), _) => {
                for change in &mut history.listed {
                    if let ListedChange::UtilityBill {
                        month,
                        new: new @ None,
                        ..
                    } = change
                        && *month == billed
                    {
                        *new = Some(bill.clone());
                    }
                }
            }
            (Booking::Payment(amount), _) if self.receivables.is_opening_next => {
                let reason = history.reasons.remove(&participant);
                let sequence = history.listed.len() as u64;
                let amount = Money(amount.0.saturating_neg());
                let change = |month: &LocalMonth| ListedChange::OpeningBalance {
                    month: *month,
                    sequence,
                    participant,
                    amount,
                    reason,
                };
                history
                    .listed
                    .extend(self.closes.keys().next_back().map(change));
            }
            (_, Fact::MeteringCorrected(it))
                if matches!(it.change, MeteringChange::Demand { .. }) =>
            {
                history.demands.insert((it.point, it.first));
            }
            (_, Fact::MeteringCorrected(own)) if own.states_opening() => {
                let opening = own.first.minus(1);
                let is_opening = |entered: &OfficeReadings| {
                    let is_own = matches!(own.change, MeteringChange::Readings { meter, .. }
                        if meter == entered.meter);
                    is_own && entered.last == opening
                };
                history.entered.retain(|_, entered| !is_opening(entered));
            }
            _ => {}
        }

        let history = &mut self.history;
        let is_automatic = matches!(booking, Booking::Note(issued) if issued.event.is_none());
        history.signers.resize(
            history.listed.len(),
            history.author.filter(|_| !is_automatic),
        );
        if matches!(booking, Booking::Payment(_)) {
            history.author = None;
        }
    }

    /// The event of a fact that the ledger records as a correction, although it corrects nothing: a
    /// registration, an opening register, a month's first demand, what its sheet and utility bill
    /// first state, an unchanged or recalculated value, or the terms of a park that has no readings
    /// or orders yet.
    /// Call this before the books read the fact, and deduct [`Books::unexplained_entries`] at the
    /// end.
    pub fn first_entry(&self, fact: &Fact) -> Option<u64> {
        let is_setup = !self.history.is_running;
        let is_explained = |action| self.history.effect_of(action) != Effect::Stated;
        match fact {
            Fact::Billing(BillingFact::Backdated(it)) => {
                let registers = it.action.starts_with("register_") || it.action == "install_meter";
                (is_setup || registers || is_explained(&it.action)).then_some(it.event)
            }
            Fact::MeteringCorrected(own) if own.states_opening() => Some(own.event),
            Fact::MeteringCorrected(it) => match it.change {
                MeteringChange::Demand { .. } => {
                    !self.history.demands.contains(&(it.point, it.first))
                }
                MeteringChange::Meter { before, after, .. } => {
                    is_setup
                        || self.history.effect_of("amend_meter") == Effect::MainMeterSetup
                        || is_explained("amend_meter") && before == after
                }
                MeteringChange::Readings {
                    removed: 0 | 1,
                    added: 1,
                    before,
                    after,
                    ..
                } => is_explained("revise_readings") && before == after,
                _ => false,
            }
            .then_some(it.event),
            _ => None,
        }
    }

    /// The net import of all points in each interval of a period, if every one of them was read or
    /// supplied.
    pub fn net_import(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
    ) -> Option<Vec<WattHours>> {
        self.history.curve(period.into()).collect()
    }

    /// The same for a park that had no active point in some intervals. Those have no settlement.
    pub fn net_import_with_vacancies(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
        is_vacant: impl Fn(DeliveryInterval) -> bool,
    ) -> Option<Vec<WattHours>> {
        let period = IntervalRange::from(period);
        let curve = self.history.curve(period).zip(period.intervals());
        curve
            .map(|(known, at)| known.or_else(|| is_vacant(at).then_some(WattHours::ZERO)))
            .collect()
    }

    /// Supplies a closed month's net import, for a caller who does not pass its settlements.
    pub fn set_net_import(&mut self, first: DeliveryInterval, curve: &[WattHours]) {
        for (offset, energy) in (0..).zip(curve) {
            *self.history.slot(first.plus(offset)) = energy.0;
        }
    }

    /// The values that the office entered for meters which sign their own.
    pub fn office_readings(&self, inputs: &ReconciliationInputs) -> Vec<OfficeReadings> {
        let signing = self
            .history
            .signing_meters
            .iter()
            .filter_map(|key| inputs.meter_keys.get(key));
        let signing = BTreeSet::from_iter(signing);
        self.history
            .entered
            .values()
            .filter(|entered| signing.contains(&entered.meter))
            .copied()
            .collect()
    }
}
