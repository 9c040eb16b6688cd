//! Whom an entry concerns: everyone, some participants, or the park's offices alone.
//!
//! The rule is in formats.md, section 14. It depends on the ownership of keys and meters throughout
//! the log, so [`Holders`] must have read all leaves first. The result is then independent of the
//! reader's position. A view contains every leaf needed to reproduce the result for its own leaves.

use crate::derived::{BillingFact, Fact};
use crate::entry::Entry;
use crate::event::{Action, SignedEvent};
use crate::evidence::{Evidence, Subject};
use crate::holders::Holders;
use crate::keys::PublicKey;
use crate::limits::EVIDENCE_RECORDED_BYTES_MAX;
use crate::record::{Audience, Record};
use crate::registration::{MeterId, ParticipantId, Role, TariffId};
use std::collections::BTreeSet;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

/// Whom an entry concerns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EntryAudience {
    /// It is in every view.
    Everyone,
    /// It is in the views of these participants.
    Participants(BTreeSet<ParticipantId>),
    /// It is in the views of these participants, and may be in any view that was saved earlier.
    Narrowed(BTreeSet<ParticipantId>),
}

impl EntryAudience {
    /// The park's offices alone.
    fn offices() -> EntryAudience {
        EntryAudience::Participants(BTreeSet::new())
    }

    fn one(participant: ParticipantId) -> EntryAudience {
        EntryAudience::Participants(BTreeSet::from([participant]))
    }

    fn narrowed(self) -> EntryAudience {
        self.participants()
            .map_or(EntryAudience::Everyone, EntryAudience::Narrowed)
    }

    fn union(self, other: EntryAudience) -> EntryAudience {
        match self.participants().zip(other.participants()) {
            Some((own, others)) => EntryAudience::Participants(&own | &others),
            None => EntryAudience::Everyone,
        }
    }

    /// Those whom the entry concerns, or `None` if it concerns everyone.
    pub fn participants(self) -> Option<BTreeSet<ParticipantId>> {
        match self {
            EntryAudience::Everyone => None,
            EntryAudience::Participants(all) | EntryAudience::Narrowed(all) => Some(all),
        }
    }

    /// Whether the entry belongs into a participant's view.
    pub fn includes(&self, participant: ParticipantId) -> bool {
        match self {
            EntryAudience::Everyone => true,
            EntryAudience::Participants(all) | EntryAudience::Narrowed(all) => {
                all.contains(&participant)
            }
        }
    }

    /// Whether a participant's view is valid with the entry.
    pub fn permits(&self, participant: ParticipantId) -> bool {
        matches!(self, EntryAudience::Narrowed(_)) || self.includes(participant)
    }
}

impl Holders {
    /// Whom an entry concerns. An event that cannot be read concerns the offices alone.
    pub fn audience(&self, entry: &Entry) -> EntryAudience {
        match entry {
            Entry::Genesis(_)
            | Entry::Batch { .. }
            | Entry::Seal { .. }
            | Entry::Voters { .. }
            | Entry::Recovery(_) => EntryAudience::Everyone,
            Entry::Derived {
                participant, fact, ..
            } => participant.map_or_else(|| self.of_park_fact(fact).narrowed(), EntryAudience::one),
            Entry::Event { signed, .. } => match SignedEvent::parse(signed) {
                Ok(event) => self.of_event(event.body().author, &event.body().action),
                Err(_) => EntryAudience::offices(),
            },
        }
    }

    /// Only the facts without energy or money are public, because a total can reveal one tenant.
    fn of_park_fact(&self, fact: &Fact) -> EntryAudience {
        match fact {
            Fact::Billing(BillingFact::Backdated(change)) if change.is_of_tariff() => self
                .backdated_tariff(change.event)
                .map_or_else(EntryAudience::offices, |tariff| self.of_tariff(tariff)),
            Fact::Billing(
                BillingFact::Backdated(_)
                | BillingFact::Locked { .. }
                | BillingFact::Reopened { .. },
            )
            | Fact::MonthClosed { .. }
            | Fact::SettlementHeld { .. }
            | Fact::RunHeld { .. }
            | Fact::MonthHeld { .. }
            | Fact::EstimatesStand { .. }
            | Fact::AuctionHalted { .. }
            | Fact::KeyConvicted { .. }
            | Fact::NodesConvicted { .. } => EntryAudience::Everyone,
            _ => EntryAudience::offices(),
        }
    }

    fn of_event(&self, author: PublicKey, action: &Action) -> EntryAudience {
        match (self.role(&author), action) {
            (Some(Role::Delegate(participant)), _) => EntryAudience::one(participant),
            (role @ Some(_), Action::RotateKey { .. }) => self.of_role(role).narrowed(),
            (Some(Role::Tenant(participant)), _) => EntryAudience::one(participant),
            (Some(Role::Meter(meter)), Action::SubmitReadings(readings)) => {
                self.of_readings(meter, readings.iter().map(|item| item.interval))
            }
            (Some(Role::Meter(meter)), Action::SubmitBillingReads(reads)) => {
                self.of_readings(meter, reads.iter().map(|item| item.interval))
            }
            (Some(Role::Meter(meter)), Action::SubmitEnergy(energies)) => {
                self.of_readings(meter, energies.iter().map(|item| item.interval))
            }
            (Some(Role::Meter(meter)), _) => self.of_all_meter_owners(meter),
            (Some(Role::Registrar | Role::Treasurer | Role::Regulator | Role::Clerk), action) => {
                self.of_office(action)
            }
            // Checkpoints of other logs are no secret.
            (Some(Role::Node(_)), Action::RecordCheckpoint { .. }) => EntryAudience::Everyone,
            (Some(Role::Node(_)), Action::RecordEvidence { file }) => self.of_evidence(file),
            (Some(Role::Node(_)) | None, _) => EntryAudience::offices(),
        }
    }

    /// The audience of an office's action. Everyone gets the park's nodes, rules and terms.
    fn of_office(&self, action: &Action) -> EntryAudience {
        match action {
            Action::RegisterNode(_)
            | Action::SetNodeStanding { .. }
            | Action::Recovery(_)
            | Action::SetEdition(_)
            | Action::RotateKey { .. }
            | Action::SetCalendar(_)
            | Action::SetSpotTerms { .. }
            | Action::SetSpotPrices { .. }
            | Action::SetCapacity { .. }
            | Action::SetTrace { .. }
            | Action::SetGridTerms { .. }
            | Action::SetTerms { .. }
            | Action::SetFactor { .. }
            | Action::ActivateRules { .. }
            | Action::HaltMarket { .. }
            | Action::ResumeMarket { .. }
            | Action::SetPriceBounds { .. }
            | Action::SetCertificatePolicy { .. }
            | Action::SetMarketMode { .. }
            | Action::SetMonthClose { .. }
            | Action::SetBillingTerms { .. }
            | Action::ApproveMonth { .. }
            | Action::WithdrawApproval { .. }
            | Action::FollowLog { .. } => EntryAudience::Everyone,
            Action::Register(items) => items
                .iter()
                .map(|item| self.of_office(&item.clone().into()))
                .fold(EntryAudience::offices(), EntryAudience::union)
                .narrowed(),
            Action::Backdate { .. } => action
                .backdated()
                .map_or_else(EntryAudience::offices, |inner| self.of_office(&inner))
                .narrowed(),
            // Every bill names the landlord.
            Action::RegisterParticipant(it) if self.is_landlord(it.id) => EntryAudience::Everyone,
            Action::RegisterParticipant(it) => EntryAudience::one(it.id).narrowed(),
            Action::RegisterPoint(point) => EntryAudience::one(point.participant).narrowed(),
            Action::EndPoint { point, .. }
            | Action::SetContract { point, .. }
            | Action::SetLease { point, .. } => self.of_point(*point).narrowed(),
            Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => {
                self.of_all_meter_owners(meter.id).narrowed()
            }
            Action::AssignMeter { meter, .. } => self.of_all_meter_owners(*meter).narrowed(),
            Action::AmendMeter(it) => self.of_all_meter_owners(it.meter).narrowed(),
            Action::SetIdentifiers(it) => self.of_all_meter_owners(it.meter).narrowed(),
            Action::AddKey { role, .. } => self.of_role(Some(*role)).narrowed(),
            Action::RevokeKey { key }
            | Action::RevokeDelegate { key }
            | Action::LiftFreeze { key } => self.of_role(self.role(key)).narrowed(),
            Action::SetTariff { tariff, .. } | Action::SetCalendarTariff { tariff, .. } => {
                self.of_tariff(*tariff).narrowed()
            }
            // These have the park's quantities, or lead to facts that go to those concerned.
            Action::RegisterBoundaryMeter(_)
            | Action::SetGridLines { .. }
            | Action::DeclareYearly { .. }
            | Action::RecordUtilityBill { .. }
            | Action::ReverseUtilityBill { .. }
            | Action::CancelNote { .. }
            | Action::CountersignNotes(_)
            | Action::AcceptSupply { .. } => EntryAudience::offices().narrowed(),
            Action::Deposit { participant, .. }
            | Action::Withdraw { participant, .. }
            | Action::ReversePayment { participant, .. }
            | Action::RecordParty { participant, .. }
            | Action::SetCreditLimit { participant, .. }
            | Action::DeclareDefault { participant, .. }
            | Action::ClearDefault { participant } => EntryAudience::one(*participant),
            Action::CorrectReading { meter, .. }
            | Action::ExcuseGap { meter, .. }
            | Action::ResetRegister { meter, .. }
            | Action::ReplaceMeter { meter, .. }
            | Action::SetRatio { meter, .. } => self.of_all_meter_owners(*meter),
            Action::ReviseReadings(revision) => {
                self.of_readings(revision.meter, revision.intervals())
            }
            Action::EnterReadings { meter, values } => {
                self.of_readings(*meter, values.intervals().into_iter())
            }
            Action::GrantBrowserKey(grant) => grant
                .participant
                .map_or(EntryAudience::Everyone, EntryAudience::one),
            Action::Record(record) => match record.audience {
                Audience::Office => EntryAudience::offices(),
                Audience::Participant(participant) => EntryAudience::one(participant),
                Audience::Everyone => self.of_public_record(record).narrowed(),
            },
            // One list names the payments of many tenants.
            Action::ConfirmDeposits(_) => EntryAudience::offices(),
            Action::IssueNote(note) => EntryAudience::one(note.participant),
            Action::SetDemand { point, .. } => self.of_point(*point),
            Action::SetAffiliates { members, .. } => {
                EntryAudience::Participants(members.iter().copied().collect())
            }
            Action::WithdrawCertificate(withdrawal) => EntryAudience::one(withdrawal.holder),
            Action::LinkCertificates(link) => self.of_point(link.point),
            // The residue's owner gets a separate derived leaf.
            Action::MoveResidue { .. } => EntryAudience::offices(),
            // An office may not sign the actions of tenants, meters and nodes.
            Action::SubmitReadings(_)
            | Action::SubmitBillingReads(_)
            | Action::SubmitEnergy(_)
            | Action::PlaceOrders(_)
            | Action::CancelOrders(_)
            | Action::SetStandingInstruction { .. }
            | Action::PlaceOrdersWith(_)
            | Action::ChangeOrders(_)
            | Action::CancelAll { .. }
            | Action::Delegate { .. }
            | Action::SetSchedule { .. }
            | Action::TransferCertificates(_)
            | Action::CancelCertificates(_)
            | Action::PlaceImmediate(_)
            | Action::Dispute { .. }
            | Action::OfferSupply(_)
            | Action::EndSupply { .. }
            | Action::PlaceBundle { .. }
            | Action::CancelBundle { .. }
            | Action::RecordCheckpoint { .. }
            | Action::RecordEvidence { .. } => EntryAudience::offices(),
        }
    }

    /// A record that is addressed to everyone can still be about one point, meter or tariff.
    fn of_public_record(&self, record: &Record) -> EntryAudience {
        let point = (record.replaced_lease().map(|(point, _)| point))
            .or_else(|| Some(record.plant_rating()?.point))
            .or_else(|| Some(record.feed_in_price()?.point));
        let tariff = (record.band_names().map(|names| names.tariff))
            .or_else(|| Some(record.average_price()?.tariff));

        match record.kind {
            Record::REPLACED_LEASE | Record::PLANT_RATING | Record::FEED_IN_PRICE => {
                point.map_or_else(EntryAudience::offices, |point| self.of_point(point))
            }
            Record::BAND_NAMES | Record::AVERAGE_PRICE => {
                tariff.map_or_else(EntryAudience::offices, |tariff| self.of_tariff(tariff))
            }
            Record::DERIVED_ENTRIES => record
                .derived_entries()
                .iter()
                .map(|entry| self.of_all_meter_owners(entry.meter))
                .fold(EntryAudience::offices(), EntryAudience::union),
            Record::DEMAND_LINE | Record::MAIN_METER => EntryAudience::offices(),
            _ => EntryAudience::Everyone,
        }
    }

    /// Everyone needs the offices' and the nodes' keys to verify their signatures.
    fn of_role(&self, role: Option<Role>) -> EntryAudience {
        match role {
            Some(Role::Tenant(own) | Role::Delegate(own)) => EntryAudience::one(own),
            Some(Role::Meter(meter)) => self.of_all_meter_owners(meter),
            Some(
                Role::Registrar | Role::Treasurer | Role::Regulator | Role::Clerk | Role::Node(_),
            ) => EntryAudience::Everyone,
            None => EntryAudience::offices(),
        }
    }

    fn of_tariff(&self, tariff: TariffId) -> EntryAudience {
        self.payers(tariff)
            .map_or(EntryAudience::Everyone, EntryAudience::Participants)
    }

    /// Conflicting tree heads concern everyone. Conflicting events are as private as the events.
    fn of_evidence(&self, file: &[u8]) -> EntryAudience {
        let evidence = if file.len() > EVIDENCE_RECORDED_BYTES_MAX {
            return EntryAudience::offices();
        } else {
            Evidence::parse(file)
        };
        let own = evidence
            .ok()
            .filter(|parsed| Some(parsed.genesis().park()) == self.park);
        match own.map(|evidence| evidence.subject()) {
            Some(Subject::Heads { .. }) => EntryAudience::Everyone,
            Some(Subject::Events { key, .. }) => match self.role(&key) {
                Some(Role::Tenant(participant) | Role::Delegate(participant)) => {
                    EntryAudience::one(participant)
                }
                Some(Role::Meter(meter)) => self.of_all_meter_owners(meter),
                _ => EntryAudience::offices(),
            },
            None => EntryAudience::offices(),
        }
    }

    fn of_point(&self, point: PointId) -> EntryAudience {
        self.participant_of(point)
            .map_or_else(EntryAudience::offices, EntryAudience::one)
    }

    fn of_all_meter_owners(&self, meter: MeterId) -> EntryAudience {
        EntryAudience::Participants(self.owners(meter))
    }

    /// The owners of a meter's points in the given intervals. If no interval has an owner, it is
    /// everyone whose point the meter ever measures.
    fn of_readings(
        &self,
        meter: MeterId,
        intervals: impl Iterator<Item = DeliveryInterval>,
    ) -> EntryAudience {
        let all = self.owners(meter);
        let of_list: BTreeSet<ParticipantId> = intervals
            .filter_map(|interval| self.owner(meter, interval))
            .collect();
        if all.len() < 2 || of_list.is_empty() {
            EntryAudience::Participants(all)
        } else {
            EntryAudience::Participants(of_list)
        }
    }
}
