//! Whom an entry concerns: everyone, some participants, or the park's offices alone.
//!
//! The rule is in formats.md, section 14. It depends on the ownership of keys and meters throughout
//! the log, so [`Holders`] must have read all leaves first. The result is then independent of the
//! reader's position. A view contains every leaf needed to reproduce the result for its own leaves.

use crate::entry::Entry;
use crate::event::{Action, SignedEvent};
use crate::evidence::{Evidence, Subject};
use crate::holders::Holders;
use crate::keys::PublicKey;
use crate::limits::EVIDENCE_RECORDED_BYTES_MAX;
use crate::record::Audience;
use crate::registration::{MeterId, ParticipantId, Role};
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
}

impl EntryAudience {
    /// The park's offices alone.
    fn offices() -> EntryAudience {
        EntryAudience::Participants(BTreeSet::new())
    }

    fn one(participant: ParticipantId) -> EntryAudience {
        EntryAudience::Participants(BTreeSet::from([participant]))
    }

    /// Whether the entry belongs into a participant's view.
    pub fn includes(&self, participant: ParticipantId) -> bool {
        match self {
            EntryAudience::Everyone => true,
            EntryAudience::Participants(participants) => participants.contains(&participant),
        }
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
            Entry::Derived { participant, .. } => match participant {
                Some(participant) => EntryAudience::one(*participant),
                None => EntryAudience::Everyone,
            },
            Entry::Event { signed, .. } => match SignedEvent::parse(signed) {
                Ok(event) => self.of_event(event.body().author, &event.body().action),
                Err(_) => EntryAudience::offices(),
            },
        }
    }

    fn of_event(&self, author: PublicKey, action: &Action) -> EntryAudience {
        match (self.role(&author), action) {
            // Everyone needs rotated keys to verify later signatures, except those of other
            // participants' delegates.
            (Some(Role::Delegate(participant)), _) => EntryAudience::one(participant),
            (_, Action::RotateKey { .. }) => EntryAudience::Everyone,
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

    /// The audience of an office's action. The registry, prices and rules are visible to everyone.
    fn of_office(&self, action: &Action) -> EntryAudience {
        match action {
            Action::Register(_)
            | Action::RegisterParticipant(_)
            | Action::RegisterPoint(_)
            | Action::RegisterMeter(_)
            | Action::InstallMeter { .. }
            | Action::AmendMeter(_)
            | Action::RegisterBoundaryMeter(_)
            | Action::RegisterNode(_)
            | Action::SetNodeStanding { .. }
            | Action::Recovery(_)
            | Action::SetEdition(_)
            | Action::SetIdentifiers(_)
            | Action::AddKey { .. }
            | Action::RotateKey { .. }
            | Action::RevokeKey { .. }
            | Action::RevokeDelegate { .. }
            | Action::LiftFreeze { .. }
            | Action::EndPoint { .. }
            | Action::AssignMeter { .. }
            | Action::SetTariff { .. }
            | Action::SetCalendar(_)
            | Action::SetCalendarTariff { .. }
            | Action::SetSpotTerms { .. }
            | Action::SetSpotPrices { .. }
            | Action::SetCapacity { .. }
            | Action::SetContract { .. }
            | Action::SetLease { .. }
            | Action::SetTrace { .. }
            | Action::SetGridTerms { .. }
            | Action::SetGridLines { .. }
            | Action::DeclareYearly { .. }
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
            | Action::Backdate { .. }
            | Action::CancelNote { .. }
            | Action::AcceptSupply { .. }
            | Action::CountersignNotes(_)
            | Action::FollowLog { .. }
            | Action::RecordUtilityBill { .. }
            | Action::ReverseUtilityBill { .. } => EntryAudience::Everyone,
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
                Audience::Everyone => EntryAudience::Everyone,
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
