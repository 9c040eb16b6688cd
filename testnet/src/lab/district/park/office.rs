//! What a park's office records besides the script: identifiers, corrections and declarations.

use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::certificate::ExternalLink;
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::sha256;
use wattle_formats::identifier::{IdentifierKind, IdentifierPeriod, Identifiers};
use wattle_formats::metering::Revision;
use wattle_formats::yearly::YearlyInput;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, WattHours};
use wattle_state::ledger::Ledger;

use super::Park;
use crate::harness::keyring::Signer;
use crate::harness::profile::{MeterKind, ParkProfile};
use crate::harness::script::{Step, meter_id, participant_id};
use crate::lab::district::plan::{Calendar, Case, DAY};

/// The first tenant's generation meter, which is the subject of every case.
const SOLAR: usize = 1;
const NOON: u64 = DAY / 2;

pub(super) struct Office<'a> {
    park: &'a Park,
    profile: &'a ParkProfile,
    calendar: &'a Calendar,
    is_second_copy: bool,
    /// The next interval whose office work is not done yet.
    next: DeliveryInterval,
    /// Readings lost on 31 July, which are estimated at first and entered on 2 August.
    lost: Vec<Reading>,
}

impl<'a> Office<'a> {
    pub(super) fn new(
        park: &'a Park,
        profile: &'a ParkProfile,
        calendar: &'a Calendar,
        is_second_copy: bool,
    ) -> Self {
        Self {
            park,
            profile,
            calendar,
            is_second_copy,
            next: calendar.first(),
            lost: Vec::new(),
        }
    }

    /// The office work that is due, followed by the step unless its meter is offline.
    pub(super) fn actions(&mut self, step: Step, ledger: &Ledger) -> Vec<(Signer, Action)> {
        let mut actions = Vec::new();
        while self.next.start() <= step.at {
            let registrar = self.registrar(ledger).into_iter();
            actions.extend(registrar.map(|action| (Signer::Registrar, action)));
            actions.extend(self.treasurer().map(|action| (Signer::Treasurer, action)));
            self.next = self.next.next();
        }
        let outage = self.calendar.august(0).plus(32)..self.calendar.august(0).plus(64);
        let is_offline = self.park.case == Case::Estimates && self.next > self.calendar.august(8);
        match (step.signer, step.action) {
            (Signer::Meter(SOLAR), Action::SubmitReadings(readings))
                if outage.contains(&self.next) =>
            {
                self.lost.extend(readings)
            }
            (Signer::Meter(_), _) if is_offline => {}
            other => actions.push(other),
        }
        actions
    }

    fn is_noon_on(&self, date: u64) -> bool {
        self.next == self.calendar.august(date).plus(NOON)
    }

    fn registrar(&mut self, ledger: &Ledger) -> Vec<Action> {
        let first = self.calendar.first();
        let claims_twice = self.park.case == Case::DoubleClaim;
        let mut actions = Vec::new();
        if self.next == first {
            actions.extend(self.identifiers());
        }
        if self.is_noon_on(2) {
            actions.push(self.revision());
        }
        if self.is_noon_on(9) {
            let notes = ledger
                .state()
                .billing
                .pending_notes()
                .map(|(entry, _)| entry);
            actions.push(Action::CountersignNotes(notes.collect()));
            actions.extend(self.declarations());
            actions.extend(claims_twice.then(|| {
                Action::LinkCertificates(ExternalLink {
                    point: self.profile.meters[SOLAR].point,
                    month: self.calendar.july(),
                    units: 1,
                    tradable: false,
                    number: "GEC-201607-000101".to_owned(),
                })
            }));
        }
        actions
    }

    fn treasurer(&self) -> Option<Action> {
        let participant = participant_id(0);
        if self.is_noon_on(8) {
            return Some(Action::IssueNote(Note {
                participant,
                month: self.calendar.july(),
                lines: vec![NoteLine {
                    kind: LineKind::Wheeling,
                    energy: WattHours::ZERO,
                    amount: Money(-Money::YUAN.0),
                    vat_bp: 1_300,
                }],
                reason: "agreed discount".to_owned(),
                evidence: sha256(&[b"agreement"]),
            }));
        }
        // The two sides of a fork disagree about this deposit.
        let yuan = if self.park.case == Case::Fork && self.is_second_copy {
            9_000
        } else {
            1_000
        };
        self.is_noon_on(9).then(|| Action::Deposit {
            participant,
            amount: Money(yuan * Money::YUAN.0),
            reference: "top-up".to_owned(),
        })
    }

    fn revision(&mut self) -> Action {
        let registers = std::mem::take(&mut self.lost);
        Action::ReviseReadings(Revision {
            meter: meter_id(SOLAR),
            first: registers[0].interval,
            last: registers[registers.len() - 1].interval,
            registers,
            reads: Vec::new(),
            energies: Vec::new(),
            reason: "read from the meter's memory after an outage".to_owned(),
        })
    }

    /// Every other park declares that it uses no fuel and buys no green power.
    fn declarations(&self) -> impl Iterator<Item = Action> {
        let inputs = [
            YearlyInput::OtherEnergy,
            YearlyInput::OtherEmissions,
            YearlyInput::GreenTrade,
            YearlyInput::Certificates,
        ];
        inputs
            .into_iter()
            .filter(|_| self.park.number.is_multiple_of(2))
            .map(|input| Action::DeclareYearly {
                year: 2016,
                input,
                quantity: 0,
                source: "annual energy return".to_owned(),
            })
    }

    /// A serial number for each meter, and a code for each plant.
    fn identifiers(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        for (place, meter) in self.profile.meters.iter().enumerate() {
            let plant = (meter.meter == MeterKind::Pv).then_some(IdentifierKind::Plant);
            for kind in [IdentifierKind::Meter].into_iter().chain(plant) {
                actions.push(Action::SetIdentifiers(Box::new(Identifiers {
                    meter: meter_id(place),
                    kind,
                    periods: self.periods(place, kind),
                    reason: "asset register".to_owned(),
                })));
            }
        }
        actions
    }

    fn periods(&self, place: usize, kind: IdentifierKind) -> Vec<IdentifierPeriod> {
        let first = self.calendar.first();
        let moved = self.calendar.august(3).plus(NOON);
        let own = format!("31{:03}{place:05}", self.park.number);
        let period = |identifier: &str, from, until| IdentifierPeriod {
            identifier: identifier.to_owned(),
            from,
            until,
        };
        let exchange = |old, new| vec![period(old, first, Some(moved)), period(new, moved, None)];
        match (self.park.case, place, kind) {
            (Case::MeterRemoved, SOLAR, IdentifierKind::Meter) => exchange("SH-770001", &own),
            (Case::MeterInstalled, SOLAR, IdentifierKind::Meter) => exchange(&own, "SH-770001"),
            // The two offices type the same number differently.
            (Case::DoubleClaim, SOLAR, _) => {
                let typed = ["SH-880002", "sh 880002"][usize::from(self.park.number % 2)];
                vec![period(typed, first, None)]
            }
            _ => vec![period(&own, first, None)],
        }
    }
}
