//! A park under the billing rules, with one action of each kind.

use super::actions::at;
use super::life::Step;
use crate::park::key;
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::lease::Lease;
use wattle_formats::metering::{Amendment, BillingRead, IntervalEnergy, MeterSetup, Revision};
use wattle_formats::registration::{Meter, MeterId, MeterKind, ParticipantId, Ratio, RuleSet};
use wattle_formats::registration::{Metering, Point, TariffId};
use wattle_formats::supply::SupplyOffer;
use wattle_market::interval::LocalMonth;
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::units::{Money, WattHours};

pub(super) fn lifecycle_steps() -> Vec<Step> {
    let from = at(0);
    let meter = MeterId(1);
    let point = PointId(2);
    let rated_w = 200_000;
    let prices = MonthPrices {
        demand: 1,
        fee: Money::ZERO,
        vat_basis_points: 0,
    };
    let terms = MonthCloseTerms {
        prices,
        residue_owner: ParticipantId(1),
    };
    let mut life = vec![(0, 1, Action::SetMonthClose { from, terms })];
    for rules in [
        RuleSet::FinalRuns,
        RuleSet::Fairness,
        RuleSet::MonthClose,
        RuleSet::Billing,
        RuleSet::Leases,
    ] {
        life.push((0, 1, Action::ActivateRules { rules, from }));
    }
    for lease in [None, Some(lease())] {
        life.push((0, 1, Action::SetLease { point, from, lease }));
    }
    let ratio = Ratio {
        numerator: 10,
        denominator: 3,
    };
    let register = WattHours(900);
    let reason = || "survey".to_owned();
    let setup = |parent| MeterSetup {
        parent,
        ..MeterSetup::default()
    };
    let sub_meter = Meter {
        id: MeterId(9),
        point,
        kind: MeterKind::Load,
        key: key(24).public(),
        from,
        register,
        rated_w,
    };
    let reads = vec![BillingRead {
        interval: at(2),
        register,
        bands: Some([register; 5]),
    }];
    let energies = vec![IntervalEnergy {
        interval: at(1),
        energy: register,
    }];
    life.extend([
        (
            0,
            1,
            Action::InstallMeter {
                meter: sub_meter,
                ratio,
                setup: Box::new(setup(Some(meter))),
            },
        ),
        (120, 20, Action::SubmitBillingReads(reads.clone())),
        (0, 20, Action::SubmitEnergy(energies.clone())),
        (
            0,
            1,
            Action::AmendMeter(Box::new(Amendment {
                meter,
                from,
                ratio,
                rated_w,
                setup: setup(None),
                reason: reason(),
            })),
        ),
        (
            0,
            1,
            Action::ReviseReadings(Revision {
                meter,
                first: from,
                last: at(2),
                registers: Vec::new(),
                reads,
                energies,
                reason: reason(),
            }),
        ),
        (
            0,
            1,
            Action::SetDemand {
                point,
                month: LocalMonth::of(from, 480),
                watts: 1_000,
                reason: reason(),
            },
        ),
    ]);
    life.extend(closing());
    life
}

/// A solar contract, a month close and a note.
fn closing() -> Vec<Step> {
    let month = LocalMonth::of(at(0), 480);
    let participant = ParticipantId(2);
    let point = PointId(2);
    let text = || "survey".to_owned();
    let offer = SupplyOffer {
        plant: PointId(1),
        buyers: vec![(point, 1)],
        from: at(16),
        until: at(999),
        notice_days: 1,
        sharing: Sharing::ByUse,
        price: SupplyPrice::TariffShare(8_500),
        wheeling: None,
    };
    let terms = BillingTerms {
        loss_bp: 300,
        ..BillingTerms::default()
    };
    let line = NoteLine {
        kind: LineKind::Other,
        energy: WattHours(1),
        amount: Money::FEN,
        vat_bp: 1_300,
    };
    let note = Note {
        participant,
        month,
        lines: vec![line],
        reason: text(),
        evidence: Hash::ZERO,
    };
    vec![
        (0, 10, Action::OfferSupply(offer)),
        (0, 11, Action::AcceptSupply { contract: 0 }),
        (0, 11, Action::EndSupply { contract: 0, point }),
        (
            0,
            1,
            Action::SetBillingTerms {
                from: at(48),
                terms,
            },
        ),
        (
            0,
            1,
            Action::EndPoint { point, from: at(2) }.backdate("late"),
        ),
        (
            0,
            1,
            Action::RecordParty {
                participant,
                party: Box::default(),
            },
        ),
        (
            0,
            2,
            Action::ReversePayment {
                participant,
                amount: Money::FEN,
                reference: text(),
            },
        ),
        (
            0,
            11,
            Action::Dispute {
                month,
                note: None,
                reason: text(),
            },
        ),
        (14 * 60, 2, Action::ApproveMonth { month }),
        (0, 2, Action::WithdrawApproval { month }),
        (0, 2, Action::ApproveMonth { month }),
        (73 * 60, 2, Action::IssueNote(note)),
        (0, 1, Action::CountersignNotes(vec![0])),
        (0, 1, Action::CancelNote { event: 0 }),
    ]
}

fn lease() -> Lease {
    let mut lease = Lease::of(&Point {
        id: PointId(2),
        participant: ParticipantId(2),
        building: wattle_market::point::BuildingId(1),
        tariff: TariffId(1),
        generation_w: 0,
        connection_w: 200_000,
        metering: Metering::LoadMeter,
        from: at(0),
    });
    (lease.fee, lease.loss_bp) = (Some(Money::YUAN), Some(400));
    lease
}
