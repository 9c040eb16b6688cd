//! Reduces each action to the values that it states. A new action does not compile until it is
//! classified here.

use wattle_formats::bill::Note;
use wattle_formats::billing::{Party, UtilityBill};
use wattle_formats::event::{Action, OrderItem, Reading, ScheduleEntry};
use wattle_formats::lease::Lease;
use wattle_formats::metering::{Amendment, MeterSetup, MeterValues};
use wattle_formats::record::Contact;
use wattle_formats::registration::{MeterId, ParticipantId, Ratio, Role};
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::joint::Leg;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::changes::NEUTRAL_REASON;

use crate::Period;
use crate::readings::Converted;

/// A value that an action states. Each kind has one preview and one set of guards.
#[derive(Debug)]
pub(super) enum Statement {
    Readings(Readings),
    Restart(Restart),
    Setup(Box<Amendment>),
    NewMeter(DeliveryInterval, Box<MeterSetup>),
    /// A month's maximum demand, in watts.
    Demand(PointId, LocalMonth, u32),
    Payment(Transfer),
    /// The payee of a payout, which is also a payment.
    Payout(ParticipantId),
    CreditLimit(ParticipantId, Money),
    Note(Note),
    /// The entry of a pending note.
    Countersignature(u64),
    UtilityBill(LocalMonth, UtilityBill),
    UtilityItems(LocalMonth, GridLines),
    UtilityLines(Box<wattle_formats::record::UtilityLines>),
    UtilityReversal(LocalMonth),
    /// An action that sets prices or terms for the park.
    Prices(Box<Action>),
    /// An uplift on the utility's average price, in basis points.
    Uplift(u32),
    PaymentOptions(wattle_formats::record::PaymentOptions),
    Lease(PointId, DeliveryInterval, Option<Lease>),
    Details(ParticipantId, Box<Party>),
    Contact(ParticipantId, Box<Contact>),
    MoveOut(PointId, DeliveryInterval),
    Handover(MeterId, PointId, DeliveryInterval),
    /// Something else that bills depend on, from an interval. It has nothing to be compared with.
    BillingInput(DeliveryInterval),
    /// An edition, which can amend the rules of the open months.
    Edition(u32),
    /// The start of a rule for hand-read meters.
    ReadingRule(DeliveryInterval),
    Trade(TradeTerms),
}

/// A value that a tenant states.
#[derive(Debug)]
pub(super) enum TradeTerms {
    Orders(Vec<OrderItem>),
    /// The planner compares them with the open orders.
    OrderChanges,
    Block(PointId, Vec<Leg>, Money),
    /// The lowest selling price and the highest buying price.
    PoolLimits(PointId, Price, Option<Price>),
    Contract(SupplyPrice),
}

/// A meter's registers or interval energy.
#[derive(Debug)]
pub(super) struct Readings {
    pub(super) meter: MeterId,
    pub(super) values: Converted,
    /// The period whose recorded values they replace.
    pub(super) replaces: Option<Period>,
}

/// A reset, a replacement or a new transformer.
#[derive(Debug)]
pub(super) struct Restart {
    pub(super) meter: MeterId,
    /// The register before it, at the end of the previous interval.
    pub(super) last: Reading,
    pub(super) ratio: Option<Ratio>,
}

/// Money that is received, paid out or reversed.
#[derive(Debug)]
pub(super) struct Transfer {
    pub(super) participant: ParticipantId,
    /// Positive if the account is credited.
    pub(super) amount: Money,
    /// The signed text, which includes any value date.
    pub(super) reference: String,
}

/// The values in an action.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn statements(action: &Action) -> Vec<Statement> {
    use Action::*;
    let statement = match action.clone() {
        Backdate { .. } => return action.backdated().iter().flat_map(statements).collect(),

        SubmitReadings(_) | SubmitBillingReads(_) | SubmitEnergy(_) => {
            panic!("readings are reviewed as entered for their meter")
        }
        EnterReadings { meter, values } => {
            let mut all = Converted::default();
            match values {
                MeterValues::Registers(items) => all.registers = items,
                MeterValues::Reads(items) => all.reads = items,
                MeterValues::Energy(items) => all.energies = items,
            }
            readings(meter, all, None)
        }
        CorrectReading { meter, interval, register, .. } => {
            let values = Converted {
                registers: vec![Reading { interval, register }],
                ..Converted::default()
            };
            readings(meter, values, Some((interval, interval)))
        }
        ReviseReadings(it) => {
            let values = Converted {
                registers: it.registers,
                reads: it.reads,
                energies: it.energies,
            };
            readings(it.meter, values, Some((it.first, it.last)))
        }
        ResetRegister { meter, interval, last, .. } => restart(meter, interval, last, None),
        ReplaceMeter { meter, interval, last, ratio, .. } => {
            restart(meter, interval, last, Some(ratio))
        }
        SetRatio { meter, from, register, ratio } => restart(meter, from, register, Some(ratio)),
        AmendMeter(amendment) => Statement::Setup(amendment),
        InstallMeter { meter, setup, .. } => Statement::NewMeter(meter.from, setup),
        SetDemand { point, month, watts, .. } => Statement::Demand(point, month, watts),

        Deposit { participant, amount, reference } => transfer(participant, amount.0, reference),
        Withdraw { participant, amount, reference } => {
            let payment = transfer(participant, amount.0.saturating_neg(), reference);
            return vec![payment, Statement::Payout(participant)];
        }
        ReversePayment { participant, amount, reference } => {
            transfer(participant, amount.0.saturating_neg(), reference)
        }
        SetCreditLimit { participant, limit } => Statement::CreditLimit(participant, limit),
        IssueNote(note) => Statement::Note(note),
        CountersignNotes(all) => return all.into_iter().map(Statement::Countersignature).collect(),
        RecordUtilityBill { month, bill } => Statement::UtilityBill(month, bill),
        SetGridLines { month, lines, .. } => Statement::UtilityItems(month, lines),
        ReverseUtilityBill { month, .. } => Statement::UtilityReversal(month),

        SetTariff { .. } | SetCalendarTariff { .. } | SetTerms { .. } | SetSpotTerms { .. }
        | SetMonthClose { .. } | SetCapacity { .. } | SetGridTerms { .. }
        | SetBillingTerms { .. } => Statement::Prices(Box::new(action.clone())),
        Record(record) if record.contact().is_some() => {
            let all = record.contact().into_iter();
            return all.map(|(id, it)| Statement::Contact(id, Box::new(it))).collect();
        }
        Record(record) if record.payment_options(Role::Registrar).is_some() => {
            let options = record.payment_options(Role::Registrar);
            return Vec::from_iter(options.map(Statement::PaymentOptions));
        }
        Record(record) if record.utility_lines().is_some() => {
            let lines = record.utility_lines().map(Box::new);
            return Vec::from_iter(lines.map(Statement::UtilityLines));
        }
        Record(record) => match record.average_price() {
            // A record with inputs only applies the uplift of an earlier one to a month.
            Some(it) if it.inputs.is_none() => Statement::Uplift(it.uplift_bp),
            _ => {
                let rule = record.reading_rule();
                return Vec::from_iter(rule.map(|it| Statement::ReadingRule(it.from)));
            }
        },
        SetLease { point, from, lease } => Statement::Lease(point, from, lease),

        RecordParty { participant, party } => Statement::Details(participant, party),
        EndPoint { point, from } => Statement::MoveOut(point, from),
        AssignMeter { meter, point, from } => Statement::Handover(meter, point, from),
        SetEdition(edition) => Statement::Edition(edition),
        RegisterPoint(point) => Statement::BillingInput(point.from),
        RegisterMeter(meter) => Statement::BillingInput(meter.from),
        RegisterBoundaryMeter(meter) => Statement::BillingInput(meter.from),
        SetContract { from, .. } | ExcuseGap { from, .. } | SetSpotPrices { first: from, .. } => {
            Statement::BillingInput(from)
        }
        // A calendar covers a whole year.
        SetCalendar(_) => Statement::BillingInput(DeliveryInterval(0)),
        Register(items) => {
            let actions = items.into_iter().map(Action::from);
            return actions.flat_map(|it| statements(&it)).collect();
        }

        PlaceOrders(items) => Statement::Trade(TradeTerms::Orders(items)),
        PlaceOrdersWith(items) | PlaceImmediate(items) => {
            Statement::Trade(TradeTerms::Orders(items.iter().map(|it| it.order).collect()))
        }
        ChangeOrders(_) => Statement::Trade(TradeTerms::OrderChanges),
        PlaceBundle { point, legs, limit } => {
            Statement::Trade(TradeTerms::Block(point, legs, limit))
        }
        SetStandingInstruction { point, enrolled, ask_limit, bid_limit } if enrolled => {
            Statement::Trade(TradeTerms::PoolLimits(point, ask_limit, bid_limit))
        }
        SetSchedule { point, entries } => {
            let limits = |it: &ScheduleEntry| {
                Statement::Trade(TradeTerms::PoolLimits(point, it.ask_limit, it.bid_limit))
            };
            return entries.iter().filter(|it| it.enrolled).map(limits).collect();
        }
        OfferSupply(offer) => Statement::Trade(TradeTerms::Contract(offer.price)),

        // Keys and nodes.
        RegisterParticipant(_) | AddKey { .. } | RotateKey { .. } | RevokeKey { .. }
        | LiftFreeze { .. } | Delegate { .. } | RevokeDelegate { .. } | GrantBrowserKey(_)
        | Recovery(_) | RegisterNode(_) | SetNodeStanding { .. }
        | FollowLog { .. } | RecordCheckpoint { .. } | RecordEvidence { .. }
        // Cancellations, and decisions about something that was reviewed when it was entered.
        | CancelOrders(_) | CancelAll { .. } | CancelBundle { .. } | SetStandingInstruction { .. }
        | AcceptSupply { .. } | EndSupply { .. } | CancelNote { .. } | ConfirmDeposits(_)
        | ApproveMonth { .. } | WithdrawApproval { .. } | DeclareDefault { .. }
        | ClearDefault { .. } | Dispute { .. }
        // The ledger limits this to the amount that the closed months have left.
        | MoveResidue { .. }
        // Rules of the market, which start in the future.
        | ActivateRules { .. } | SetAffiliates { .. } | HaltMarket { .. } | ResumeMarket { .. }
        | SetPriceBounds { .. } | SetMarketMode { .. }
        // Certificates and carbon figures, which no bill depends on.
        | SetFactor { .. } | SetTrace { .. } | DeclareYearly { .. } | SetIdentifiers(_)
        | TransferCertificates(_) | CancelCertificates(_) | WithdrawCertificate(_)
        | LinkCertificates(_) | SetCertificatePolicy { .. } => return Vec::new(),
    };
    vec![statement]
}

/// The office on whose behalf an action can be tried without its signature. Tenants' actions have
/// none, and neither have those that depend on the signing key.
#[deny(clippy::wildcard_enum_match_arm)]
pub(crate) fn office(action: &Action) -> Option<Role> {
    use Action::*;
    match action {
        Deposit { .. }
        | Withdraw { .. }
        | ReversePayment { .. }
        | SetCreditLimit { .. }
        | ConfirmDeposits(_)
        | RecordUtilityBill { .. }
        | ReverseUtilityBill { .. }
        | SetGridLines { .. }
        | MoveResidue { .. }
        | DeclareDefault { .. }
        | ClearDefault { .. }
        | ApproveMonth { .. }
        | WithdrawApproval { .. }
        | IssueNote(_) => Some(Role::Treasurer),

        RegisterParticipant(_)
        | RegisterPoint(_)
        | RegisterMeter(_)
        | RegisterBoundaryMeter(_)
        | Register(_)
        | InstallMeter { .. }
        | AmendMeter(_)
        | AssignMeter { .. }
        | EndPoint { .. }
        | RecordParty { .. }
        | SetIdentifiers(_)
        | AddKey { .. }
        | RevokeKey { .. }
        | LiftFreeze { .. }
        | EnterReadings { .. }
        | CorrectReading { .. }
        | ReviseReadings(_)
        | ResetRegister { .. }
        | ReplaceMeter { .. }
        | SetRatio { .. }
        | ExcuseGap { .. }
        | SetDemand { .. }
        | SetTariff { .. }
        | SetCalendarTariff { .. }
        | SetCalendar(_)
        | SetTerms { .. }
        | SetSpotTerms { .. }
        | SetSpotPrices { .. }
        | SetMonthClose { .. }
        | SetCapacity { .. }
        | SetContract { .. }
        | SetGridTerms { .. }
        | SetBillingTerms { .. }
        | SetLease { .. }
        | Backdate { .. }
        | CountersignNotes(_)
        | CancelNote { .. }
        | Record(_)
        | ActivateRules { .. }
        | SetAffiliates { .. }
        | HaltMarket { .. }
        | ResumeMarket { .. }
        | SetPriceBounds { .. }
        | SetMarketMode { .. }
        | SetFactor { .. }
        | SetTrace { .. }
        | WithdrawCertificate(_)
        | LinkCertificates(_)
        | SetCertificatePolicy { .. }
        | RegisterNode(_)
        | SetNodeStanding { .. }
        | SetEdition(_)
        | FollowLog { .. } => Some(Role::Registrar),

        PlaceOrders(_)
        | PlaceOrdersWith(_)
        | PlaceImmediate(_)
        | ChangeOrders(_)
        | CancelOrders(_)
        | CancelAll { .. }
        | PlaceBundle { .. }
        | CancelBundle { .. }
        | SetStandingInstruction { .. }
        | SetSchedule { .. }
        | OfferSupply(_)
        | AcceptSupply { .. }
        | EndSupply { .. }
        | Dispute { .. }
        | DeclareYearly { .. }
        | TransferCertificates(_)
        | CancelCertificates(_)
        | RotateKey { .. }
        | Delegate { .. }
        | RevokeDelegate { .. }
        | GrantBrowserKey(_)
        | Recovery(_)
        | SubmitReadings(_)
        | SubmitBillingReads(_)
        | SubmitEnergy(_)
        | RecordCheckpoint { .. }
        | RecordEvidence { .. } => None,
    }
}

/// The reason that an action records for tenants and the regulator.
pub(super) fn reason(action: &Action) -> Option<String> {
    let reason = match action {
        Action::Backdate { reason, .. }
        | Action::CorrectReading { reason, .. }
        | Action::ExcuseGap { reason, .. }
        | Action::ReverseUtilityBill { reason, .. } => reason,
        Action::ReviseReadings(revision) => &revision.reason,
        Action::AmendMeter(amendment) => &amendment.reason,
        Action::IssueNote(note) if !note.is_side_effect() => &note.reason,
        Action::Record(record) => return record.lease_reason().map(|(_, it)| it.text),
        _ => return None,
    };
    Some(reason.clone()).filter(|it| it != NEUTRAL_REASON)
}

fn readings(meter: MeterId, values: Converted, replaces: Option<Period>) -> Statement {
    Statement::Readings(Readings {
        meter,
        values,
        replaces,
    })
}

fn restart(
    meter: MeterId,
    at: DeliveryInterval,
    register: WattHours,
    ratio: Option<Ratio>,
) -> Statement {
    let interval = at.minus(1);
    let last = Reading { interval, register };
    Statement::Restart(Restart { meter, last, ratio })
}

fn transfer(participant: ParticipantId, amount: i64, reference: String) -> Statement {
    Statement::Payment(Transfer {
        participant,
        amount: Money(amount),
        reference,
    })
}
