//! Events: the actions that authors sign and submit to the ledger.
//!
//! `SignedEvent = body ‖ Ed25519 signature` over `"wattle/event/v0\n" ‖ park id (32) ‖ body`, so
//! that no event can be replayed into another park. The bytes are stored and hashed exactly as
//! they came and are never encoded again.

mod backdate;
mod entered;
mod orders;
pub(crate) mod signed;

pub use orders::{OrderChange, OrderId, OrderItem, OrderWithMinimum, ScheduleEntry};
pub use signed::{SignedEvent, event_hash};

use crate::bill::Note;
use crate::billing::{MonthCloseTerms, Party, UtilityBill};
use crate::browser::{BrowserGrant, DepositId};
use crate::certificate::{CancelItem, CertificatePolicy, ExternalLink, TransferItem, Withdrawal};
use crate::hash::Hash;
use crate::identifier::Identifiers;
use crate::keys::{PublicKey, Signature};
use crate::lease::Lease;
use crate::metering::{Amendment, BillingRead, IntervalEnergy, MeterSetup, MeterValues, Revision};
use crate::nodes::{NodeRecord, NodeStanding};
use crate::record::Record;
use crate::registration::{
    AffiliateGroupId, BoundaryMeter, CarbonFactor, DelegationLimits, MarketMode, Meter, MeterId,
    NodeId, Participant, ParticipantId, Point, Ratio, Registration, Role, RuleSet, TariffId,
};
use crate::spot::SpotTerms;
use crate::supply::SupplyOffer;
use crate::trace::TraceTerms;
use crate::yearly::YearlyInput;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use strum::IntoStaticStr;
use wattle_market::calendar::Calendar;
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::{GridLines, GridTerms};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::joint::Leg;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::{Money, Price, WattHours};

/// Prefix of every event's signed message.
pub const EVENT_DOMAIN: &[u8] = b"wattle/event/v0\n";
/// Prefix of the message that a new key signs when it takes over from an old one.
pub(crate) const ROTATION_DOMAIN: &[u8] = b"wattle/rotation/v0\n";
/// Prefix of the message that a delegated key signs when a tenant's key gives it limits.
pub(crate) const DELEGATION_DOMAIN: &[u8] = b"wattle/delegation/v0\n";
/// The version of events this program reads and writes.
pub const EVENT_VERSION: u8 = 0;

/// The signed content of an event.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct EventBody {
    /// [`EVENT_VERSION`].
    pub version: u8,
    /// The key that signs the event.
    pub author: PublicKey,
    /// The key's last recorded sequence plus 1; the first is 1.
    pub sequence: u64,
    /// When the author says it was signed; only a payout during a recovery depends on it.
    pub issued_at: Timestamp,
    /// The requested action.
    pub action: Action,
}

/// An operation on the ledger. Each variant names the role that may sign it. Variants are only ever
/// appended.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Action {
    /// Registrar: a new participant with an empty account.
    RegisterParticipant(Participant),
    /// Registrar: a new point of a participant.
    RegisterPoint(Point),
    /// Registrar: a new meter at a point, with its key.
    RegisterMeter(Meter),
    /// Registrar: adds a key with a role. Meter keys are registered with their meters.
    AddKey {
        /// The new key.
        key: PublicKey,
        /// What it may sign.
        role: Role,
    },
    /// Any key: transfers the author's role to a new key, and revokes the author's key.
    RotateKey {
        /// The new key.
        new: PublicKey,
        /// The new key's signature over [`rotation_message`].
        proof: Signature,
    },
    /// Registrar: revokes a key.
    RevokeKey {
        /// The key.
        key: PublicKey,
    },
    /// Registrar: a retail tariff from an interval on.
    SetTariff {
        /// Which tariff.
        tariff: TariffId,
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// Its prices.
        prices: Tariff,
    },
    /// Registrar: feed-in, export and wheeling prices from an interval on.
    SetTerms {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The prices.
        terms: ParkTerms,
    },
    /// Registrar: an emission factor from an interval on.
    SetFactor {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The factor.
        factor: CarbonFactor,
    },
    /// Treasurer: records a payment received from a participant.
    Deposit {
        /// Whose account.
        participant: ParticipantId,
        /// Nano-yuan, above zero.
        amount: Money,
        /// The bank's reference.
        reference: String,
    },
    /// Treasurer: money paid out to a participant.
    Withdraw {
        /// Whose account.
        participant: ParticipantId,
        /// Nano-yuan, above zero.
        amount: Money,
        /// The bank's reference.
        reference: String,
    },
    /// Treasurer: sets how far below zero a participant's balance may go through trading.
    SetCreditLimit {
        /// Whose account.
        participant: ParticipantId,
        /// Nano-yuan, zero or above.
        limit: Money,
    },
    /// Meter: submits register readings taken at the ends of intervals.
    SubmitReadings(Vec<Reading>),
    /// Tenant: orders for delivery intervals.
    PlaceOrders(Vec<OrderItem>),
    /// Tenant: cancels open orders.
    CancelOrders(Vec<OrderId>),
    /// Tenant: how a point takes part in the surplus pool from the next open gate on.
    SetStandingInstruction {
        /// The point.
        point: PointId,
        /// Whether it takes part in the pool.
        enrolled: bool,
        /// The lowest price at which it sells its surplus.
        ask_limit: Price,
        /// The highest price at which it buys, or `None` for any price that saves money.
        bid_limit: Option<Price>,
    },
    /// Registrar: a set of rules is in force from an interval on.
    ActivateRules {
        /// Which rules.
        rules: RuleSet,
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
    },
    /// Registrar: replaces a wrong register reading.
    CorrectReading {
        /// The meter.
        meter: MeterId,
        /// The interval at whose end the register was read.
        interval: DeliveryInterval,
        /// The corrected reading.
        register: WattHours,
        /// Why: 1 to 64 bytes.
        reason: String,
    },
    /// Registrar: a frozen meter key may sign again.
    LiftFreeze {
        /// The key.
        key: PublicKey,
    },
    /// Tenant: places orders, each with a minimum fill quantity.
    PlaceOrdersWith(Vec<OrderWithMinimum>),
    /// Tenant: changes the quantity and limit price of open orders.
    ChangeOrders(Vec<OrderChange>),
    /// Tenant: cancels all open orders, optionally only those of one point or interval.
    CancelAll {
        /// Only orders of this point.
        point: Option<PointId>,
        /// Only orders for this interval.
        interval: Option<DeliveryInterval>,
    },
    /// Registrar: groups participants that count as one party for self-trade prevention.
    SetAffiliates {
        /// Which group.
        group: AffiliateGroupId,
        /// All members, in ascending order of id. An empty list dissolves the group.
        members: Vec<ParticipantId>,
    },
    /// Registrar: suspends orders and auctions from an interval on.
    HaltMarket {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The first interval after the halt, or `None` to halt until the market is resumed.
        until: Option<DeliveryInterval>,
    },
    /// Registrar: ends all market halts.
    ResumeMarket {
        /// The first interval that is not halted, whose gate must still be open.
        from: DeliveryInterval,
    },
    /// Registrar: sets the allowed range of limit prices from an interval on.
    SetPriceBounds {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The lowest limit price.
        floor: Price,
        /// The highest limit price.
        cap: Price,
    },
    /// Registrar: records that a meter's register was reset during an interval.
    ResetRegister {
        /// The meter.
        meter: MeterId,
        /// The interval.
        interval: DeliveryInterval,
        /// The register just before.
        last: WattHours,
        /// The register just after.
        start: WattHours,
    },
    /// Registrar: records that a meter's device was replaced during an interval.
    ReplaceMeter {
        /// The meter, whose id, point, kind and rating stay.
        meter: MeterId,
        /// The interval.
        interval: DeliveryInterval,
        /// The old device's last register.
        last: WattHours,
        /// The new device's first register.
        start: WattHours,
        /// The transformer ratio from there on.
        ratio: Ratio,
        /// The key that signs future readings. The meter's earlier keys are revoked.
        key: PublicKey,
    },
    /// Registrar: changes a meter's transformer ratio from the start of an interval.
    SetRatio {
        /// The meter.
        meter: MeterId,
        /// The first interval.
        from: DeliveryInterval,
        /// The register at its start.
        register: WattHours,
        /// The ratio from there on.
        ratio: Ratio,
    },
    /// Registrar: deactivates a metering point from an interval on.
    EndPoint {
        /// The point.
        point: PointId,
        /// The first interval without it, whose gate must still be open.
        from: DeliveryInterval,
    },
    /// Registrar: a meter measures another point from an interval on.
    AssignMeter {
        /// The meter.
        meter: MeterId,
        /// The other point.
        point: PointId,
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
    },
    /// Tenant: authorizes a key to trade on their behalf, within limits.
    Delegate {
        /// The new key.
        key: PublicKey,
        /// What it may do.
        limits: DelegationLimits,
        /// The new key's signature over [`delegation_message`].
        proof: Signature,
    },
    /// Revokes a delegate key or a browser key: a tenant their own, the registrar any.
    RevokeDelegate {
        /// The key.
        key: PublicKey,
    },
    /// Tenant: how a point takes part in the surplus pool by weekday and time of day.
    SetSchedule {
        /// The point.
        point: PointId,
        /// The first matching entry applies. If none matches, the standing instruction does.
        entries: Vec<ScheduleEntry>,
    },
    /// Tenant: transfers certificates to other participants.
    TransferCertificates(Vec<TransferItem>),
    /// Tenant: cancels certificates to claim their energy.
    CancelCertificates(Vec<CancelItem>),
    /// Registrar: withdraws a certificate that was issued in error.
    WithdrawCertificate(Withdrawal),
    /// Registrar: units of certificates that are registered elsewhere.
    LinkCertificates(ExternalLink),
    /// Registrar: sets the certificate policy for stored generation from an interval on.
    SetCertificatePolicy {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The policy.
        policy: CertificatePolicy,
    },
    /// Registrar: sets how orders are matched from an interval on.
    SetMarketMode {
        /// The first interval, whose gate must still be open and which nobody has traded for.
        from: DeliveryInterval,
        /// The mode.
        mode: MarketMode,
    },
    /// Tenant: places immediate-or-cancel orders, each with a minimum fill quantity. Only for
    /// intervals with continuous trading.
    PlaceImmediate(Vec<OrderWithMinimum>),
    /// Registrar: a meter at a connection of the park to the utility, with its key.
    RegisterBoundaryMeter(BoundaryMeter),
    /// Registrar: sets the closing terms of months whose accounting starts at or after an interval.
    SetMonthClose {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// Prices, and the residue's owner.
        terms: MonthCloseTerms,
    },
    /// Treasurer: the utility's bill for a closed month was paid.
    RecordUtilityBill {
        /// Which month.
        month: LocalMonth,
        /// What the bill says.
        bill: UtilityBill,
    },
    /// Treasurer: reverses the postings of a utility bill that was recorded wrongly.
    ReverseUtilityBill {
        /// Which month.
        month: LocalMonth,
        /// Why: 1 to 64 bytes.
        reason: String,
    },
    /// Treasurer: transfers money between the residue account and its owner.
    MoveResidue {
        /// Nano-yuan. A positive amount goes to the owner.
        amount: Money,
        /// The purpose of the transfer.
        reference: String,
    },
    /// Treasurer: declares that a participant cannot pay their debt for a closed month.
    DeclareDefault {
        /// The participant in default.
        participant: ParticipantId,
        /// For which month.
        month: LocalMonth,
    },
    /// Treasurer: a participant in default may trade again.
    ClearDefault {
        /// The participant in default.
        participant: ParticipantId,
    },
    /// Tenant: places a block order in the day-ahead auction. Its legs cover several intervals of
    /// one day, and either all are filled or none.
    PlaceBundle {
        /// The author's point.
        point: PointId,
        /// At most one leg per interval, in ascending order of interval.
        legs: Vec<Leg>,
        /// The minimum net proceeds of all legs, sales less purchases. A negative limit is the
        /// maximum net payment.
        limit: Money,
    },
    /// Tenant: cancels an open block order.
    CancelBundle {
        /// The bundle.
        bundle: OrderId,
    },
    /// Registrar: adds a node, which replicates the log as a learner until it is promoted to voter.
    RegisterNode(NodeRecord),
    /// Registrar: sets a node's target membership status.
    SetNodeStanding {
        /// Which node.
        node: NodeId,
        /// Voter, learner or removed for good.
        standing: NodeStanding,
    },
    /// Registrar: the park follows another log, whose checkpoints its nodes record.
    FollowLog {
        /// The other log's policy (C2SP tlog-policy), against which its checkpoints are verified.
        policy: String,
    },
    /// Node: a checkpoint of a log that the park follows.
    RecordCheckpoint {
        /// The signed note, as it was found.
        note: Vec<u8>,
        /// Consistency proof from the checkpoint that is recorded; empty for the first.
        proof: Vec<Hash>,
    },
    /// Node: records evidence of double-signing.
    RecordEvidence {
        /// The evidence file (formats.md, section 15), whole.
        file: Vec<u8>,
    },
    /// Registrar: declares that missing readings are not the tenant's fault, so that final
    /// settlement estimates them from the previous week's profile (rules.md, section 24).
    ExcuseGap {
        /// Which meter.
        meter: MeterId,
        /// The first interval.
        from: DeliveryInterval,
        /// The first interval after them.
        until: DeliveryInterval,
        /// Why; 1 to 64 bytes.
        reason: String,
    },
    /// Registrar: applies several registrations in order. Each is accepted or rejected separately.
    Register(Vec<Registration>),
    /// Registrar: sets or replaces a year's holidays and working weekends.
    SetCalendar(Calendar),
    /// Registrar: a retail tariff that differs between kinds of days, from an interval on.
    SetCalendarTariff {
        /// Which tariff.
        tariff: TariffId,
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// Its prices.
        prices: CalendarTariff,
    },
    /// Registrar: starts or ends spot-indexed pricing from an interval on.
    SetSpotTerms {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The pricing terms, or `None` to return to the fixed tariffs and terms.
        terms: Option<SpotTerms>,
    },
    /// Registrar: records the spot prices of consecutive intervals.
    SetSpotPrices {
        /// The first interval.
        first: DeliveryInterval,
        /// One for each interval.
        prices: Vec<Price>,
        /// Whether these are forecasts made before gate closure rather than actual prices.
        is_estimate: bool,
        /// Where they were published, and why they replace others.
        source: String,
    },
    /// Registrar: sets the capacity prices of the park's grid connection, for months whose
    /// accounting starts at or after an interval.
    SetCapacity {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The prices, or `None` to return to a demand charge per point.
        prices: Option<CapacityPrices>,
    },
    /// Registrar: the power that a point has contracted.
    SetContract {
        /// The point.
        point: PointId,
        /// The first interval of a month, or the point's own; its gate must still be open.
        from: DeliveryInterval,
        /// Watts.
        watts: u32,
    },
    /// Registrar: sets how green energy is attributed to consumers from an interval on.
    SetTrace {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The settings.
        terms: TraceTerms,
    },
    /// Registrar: sets the grid charges beyond the tariff and the park's resale cap, for months
    /// whose accounting starts at or after an interval.
    SetGridTerms {
        /// The first interval, whose gate must still be open.
        from: DeliveryInterval,
        /// The terms, or `None` if only the tariff applies.
        terms: Option<GridTerms>,
    },
    /// Treasurer: sets or replaces the line items of the utility bill for an unclosed month.
    SetGridLines {
        /// The month.
        month: LocalMonth,
        /// The lines.
        lines: GridLines,
        /// The bill that they come from; 1 to 64 bytes.
        source: String,
    },
    /// Tenant or registrar: declares an annual figure that the park does not meter. The latest
    /// declaration of each input applies.
    DeclareYearly {
        /// The year.
        year: u16,
        /// The kind of figure.
        input: YearlyInput,
        /// How much, in the input's unit.
        quantity: i64,
        /// The source of the figure; 1 to 64 bytes.
        source: String,
    },
    /// Registrar: registers a meter with its billing attributes.
    InstallMeter {
        /// The meter. Its register is as displayed, and its rating is primary power.
        meter: Meter,
        /// The transformer ratio.
        ratio: Ratio,
        /// How it is wired and read.
        setup: Box<MeterSetup>,
    },
    /// Registrar: corrects a meter's attributes in an open month.
    AmendMeter(Box<Amendment>),
    /// Meter: total and time-of-use registers that were read from the display.
    SubmitBillingReads(Vec<BillingRead>),
    /// Meter: interval energy, which may have gaps.
    SubmitEnergy(Vec<IntervalEnergy>),
    /// Registrar: replaces a range of readings atomically.
    ReviseReadings(Revision),
    /// Registrar: enters the maximum demand of a point that has estimates.
    SetDemand {
        /// The point.
        point: PointId,
        /// An open month.
        month: LocalMonth,
        /// Primary power, at most the connection rating.
        watts: u32,
        /// The source of the value.
        reason: String,
    },
    /// Registrar: sets the loss uplift, the VAT rate of fees and average-price resale.
    SetBillingTerms {
        /// The first interval of a month, or of the billing rules.
        from: DeliveryInterval,
        /// The terms.
        terms: BillingTerms,
    },
    /// Treasurer: locks the oldest open month, which closes 72 hours later.
    ApproveMonth {
        /// The month.
        month: LocalMonth,
    },
    /// Treasurer: reopens the locked month.
    WithdrawApproval {
        /// The month.
        month: LocalMonth,
    },
    /// Registrar: applies a change of prices, terms or tenancy from a past, open interval.
    Backdate {
        /// The encoded action. Keeping it as bytes prevents unbounded nesting in decoders.
        action: Vec<u8>,
        /// The reason shown to tenants and the regulator.
        reason: String,
    },
    /// Treasurer: submits a note for the registrar's countersignature.
    IssueNote(Note),
    /// Registrar: posts pending notes, each named by the entry of its event.
    CountersignNotes(Vec<u64>),
    /// Treasurer or registrar: discards a pending note.
    CancelNote {
        /// The entry of its event.
        event: u64,
    },
    /// Tenant: records an objection.
    Dispute {
        /// The disputed month.
        month: LocalMonth,
        /// The number of the disputed note, if any.
        note: Option<u64>,
        /// The reason.
        reason: String,
    },
    /// Tenant: offers a plant's output under a pay-as-produced contract.
    OfferSupply(SupplyOffer),
    /// Tenant: accepts an offer for all their points in it. Registrar: accepts reduced wheeling.
    AcceptSupply {
        /// The entry of the offer.
        contract: u64,
    },
    /// Tenant: gives notice, or withdraws or declines an offer.
    EndSupply {
        /// The entry of the offer.
        contract: u64,
        /// The buyer whose share ends, or the plant to end all shares.
        point: PointId,
    },
    /// Treasurer: undoes a mistaken deposit, even if the balance becomes negative.
    ReversePayment {
        /// The participant.
        participant: ParticipantId,
        /// Nano-yuan, above zero.
        amount: Money,
        /// The bank's reference.
        reference: String,
    },
    /// Registrar: records a participant's details. The latest record applies.
    RecordParty {
        /// The participant.
        participant: ParticipantId,
        /// The details.
        party: Box<Party>,
    },
    /// Any office: submits a request that the recovery key, or two offices, have signed.
    Recovery(Box<crate::recovery::Request>),
    /// Registrar: raises the edition that every node must support.
    SetEdition(u32),
    /// Tenant, registrar or treasurer: lets a browser sign some actions, within limits.
    GrantBrowserKey(Box<BrowserGrant>),
    /// Registrar: enters readings without the meter's key.
    EnterReadings {
        /// The meter.
        meter: MeterId,
        /// The values.
        values: MeterValues,
    },
    /// Treasurer: confirms deposits that were entered in a browser.
    ConfirmDeposits(Vec<DepositId>),
    /// Registrar: binds a meter or its plant to externally issued identifiers.
    SetIdentifiers(Box<Identifiers>),
    /// Registrar or treasurer: a typed statement, which stores nothing and moves no money.
    Record(Record),
    /// Registrar: sets a point's own terms.
    SetLease {
        /// The point.
        point: PointId,
        /// The first interval of a month, of the point or of the lease rules.
        from: DeliveryInterval,
        /// The terms, or `None` to return to the registered ones.
        lease: Option<Lease>,
    },
}

impl From<Registration> for Action {
    fn from(registration: Registration) -> Action {
        match registration {
            Registration::Participant(participant) => Action::RegisterParticipant(participant),
            Registration::Key { key, role } => Action::AddKey { key, role },
            Registration::Point(point) => Action::RegisterPoint(point),
            Registration::Meter(meter) => Action::RegisterMeter(meter),
        }
    }
}

impl Action {
    /// The actions that took effect, given the outcome codes in the event's leaf. Each accepted
    /// item of a registration list is a separate action. A backdated action is unwrapped, and a
    /// meter installation appears as its registration.
    pub fn accepted(&self, outcome: &[u16]) -> impl Iterator<Item = Cow<'_, Action>> {
        let (whole, items): (_, &[Registration]) = match self {
            Action::Register(items) => (None, items),
            // Readers of the registry see an installation as the registration that it includes.
            Action::InstallMeter { meter, .. } if outcome == [0] => {
                (Some(Cow::Owned(Action::RegisterMeter(meter.clone()))), &[])
            }
            Action::Backdate { .. } if outcome == [0] => match self.backdated() {
                Some(Action::InstallMeter { meter, .. }) => {
                    (Some(Cow::Owned(Action::RegisterMeter(meter))), &[])
                }
                inner => (inner.map(Cow::Owned), &[]),
            },
            action => ((outcome == [0]).then_some(Cow::Borrowed(action)), &[]),
        };
        let judged = items.iter().zip(outcome);
        let accepted = judged.filter(|(_, code)| **code == 0);
        let items = accepted.map(|(item, _)| Cow::Owned(item.clone().into()));
        whole.into_iter().chain(items)
    }

    /// The action's name in snake case, as the API and the audit trail print it.
    pub fn name(&self) -> &'static str {
        self.into()
    }
}

/// A register reading at the end of an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Reading {
    /// The interval at whose end the register was read.
    pub interval: DeliveryInterval,
    /// The cumulative register reading.
    pub register: WattHours,
}

/// What a new key signs to take over from `old`.
pub fn rotation_message(park: &Hash, old: &PublicKey, new: &PublicKey) -> Vec<u8> {
    [ROTATION_DOMAIN, &park.0, &old.0, &new.0].concat()
}

/// The message that a delegate key signs to accept a delegation. It proves possession, so that a
/// tenant cannot claim someone else's key.
pub fn delegation_message(park: &Hash, tenant: &PublicKey, key: &PublicKey) -> Vec<u8> {
    [DELEGATION_DOMAIN, &park.0, &tenant.0, &key.0].concat()
}
