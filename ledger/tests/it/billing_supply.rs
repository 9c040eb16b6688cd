//! Solar contracts, grouped certificate rows and short sellers under the billing rules.

use crate::it::billed::{DAY, JULY, START, fen};
use crate::it::park::{ALICE, BOB, Park, REGISTRAR, TREASURER};
use wattle_analysis::green_trace::GreenTrace;
use wattle_analysis::surveillance::surveillance;
use wattle_formats::bill::LineKind::*;
use wattle_formats::bill::{Note, NoteLine};
use wattle_formats::certificate::CertificateId;
use wattle_formats::certificate::{CancelItem, CancelPurpose, TransferItem, Withdrawal};
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_formats::supply::SupplyOffer;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::units::{Money, Price, WattHours};
use wattle_verify::directory::Directory;

pub(crate) fn offer() -> SupplyOffer {
    SupplyOffer {
        plant: PointId(1),
        buyers: vec![(PointId(2), 1)],
        from: START,
        until: START.plus(365 * DAY),
        notice_days: 2,
        sharing: Sharing::ByUse,
        price: SupplyPrice::TariffShare(8_500),
        wheeling: Some(Price(10_000)),
    }
}

/// In the first two intervals Alice generates 20 kWh and Bob uses 15 kWh. The second is read late.
fn sunny_half_hour(park: &mut Park) {
    for (now, values) in [(1, &[(1, 1)][..]), (DAY, &[(2, 2), (3, 2), (DAY, 2)])] {
        park.elapse(now);
        for (meter, wh) in (1..).zip([0, 20_000, 15_000, 0]) {
            park.registers(
                meter,
                &Vec::from_iter(values.iter().map(|(at, count)| (*at, count * wh))),
            );
        }
    }
    park.close_july();
}

#[test]
fn supply_contract_covers_the_demand_left_after_forward_purchases() {
    let mut park = Park::billing_park();
    let contract = park.accept(ALICE, Action::OfferSupply(offer()));
    park.accept(BOB, Action::AcceptSupply { contract });
    assert_eq!(park.ledger.state().billing.supplies(START), []);
    park.accept(REGISTRAR, Action::AcceptSupply { contract });
    park.trade(START);
    sunny_half_hour(&mut park);
    assert_eq!(
        park.lines(1),
        [
            (FeedIn, 10_000, -400),
            (SupplySold, 20_000, -1_360),
            (ForwardSold, 10_000, -600)
        ]
    );
    assert_eq!(
        park.lines(2),
        [
            (SupplyBought, 20_000, 1_360),
            (ForwardBought, 10_000, 600),
            (Wheeling, 30_000, 70)
        ]
    );
    assert_eq!(park.balances()[2], Money(700_000_000));
    park.audit(&[(1, 0), (2, 0), (1, 1), (2, 1)]);
}

#[test]
fn supply_contract_ends_after_its_notice_period_but_an_open_offer_ends_at_once() {
    let mut park = Park::billing_park();
    let offer = Action::OfferSupply(SupplyOffer {
        wheeling: None,
        ..offer()
    });
    let end = |contract, point| Action::EndSupply {
        contract,
        point: PointId(point),
    };
    let declined = park.accept(ALICE, offer.clone());
    assert_eq!(
        [ALICE, BOB].map(|signer| park.submit(signer, offer.clone())[0]),
        [324, 203]
    );
    park.accept(BOB, end(declined, 2));
    let contract = park.accept(ALICE, offer);
    assert_eq!(
        [ALICE, REGISTRAR, BOB, BOB]
            .map(|signer| park.submit(signer, Action::AcceptSupply { contract })[0]),
        [325, 325, 0, 325]
    );
    assert_eq!(
        [1, 2].map(|point| park.submit(BOB, end(contract, point))[0]),
        [203, 0]
    );
    assert_eq!(
        [2 * DAY - 1, 2 * DAY].map(|at| park.ledger.state().billing.supplies(START.plus(at)).len()),
        [1, 0]
    );
}

#[test]
fn grouped_certificates_can_be_transferred_and_cancelled_and_are_pruned_on_expiry() {
    let mut park = Park::billing_park();
    park.accept(
        BOB,
        Action::SetStandingInstruction {
            point: PointId(2),
            enrolled: false,
            ask_limit: Price(0),
            bid_limit: None,
        },
    );
    for point in [1, 2].map(PointId) {
        park.accept(
            REGISTRAR,
            Action::EndPoint {
                point,
                from: START.plus(DAY),
            },
        );
    }
    sunny_half_hour(&mut park);
    let rows = |park: &Park| {
        [46, 47, 48, 115, 116].map(|table| park.ledger.state().by_number()[&table].count())
    };
    assert_eq!(rows(&park), [0, 0, 0, 2, 2]);
    let certificate = CertificateId::direct(START, PointId(1));
    let transfer = TransferItem {
        certificate,
        to: ParticipantId(2),
        quantity: WattHours(18_000),
    };
    assert_eq!(
        park.submit(ALICE, Action::TransferCertificates(vec![transfer; 2])),
        [0, 502]
    );
    let cancel = |wh| CancelItem {
        certificate,
        quantity: WattHours(wh),
        purpose: CancelPurpose::Use(PointId(2)),
    };
    assert_eq!(
        park.submit(
            BOB,
            Action::CancelCertificates([14_000, 1_001, 1_000].map(cancel).into())
        ),
        [0, 505, 0]
    );
    assert_eq!(rows(&park), [1, 2, 0, 1, 1]);
    park.audit(&[]);
    park.elapse(740 * DAY);
    assert_eq!(rows(&park), [0; 5]);
}

#[test]
fn surveillance_flags_a_short_seller_unless_late_readings_show_delivery() {
    for (generated, expected) in [(4_000, vec![(1, 48_000)]), (6_000, vec![])] {
        let mut park = Park::billing_park();
        (0..8).for_each(|at| park.trade(START.plus(at)));
        park.elapse(DAY);
        park.registers(2, &[(8, 8 * generated)]);
        park.close_july();
        let folder = tempfile::tempdir().unwrap();
        park.export(folder.path());
        let report = surveillance(
            &Directory::new(folder.path()),
            Default::default(),
            &mut |_| {},
        )
        .unwrap();
        assert!(
            report
                .short_sellers
                .iter()
                .map(|one| (one.participant.0, one.short_wh))
                .eq(expected)
        );
    }
}

#[test]
fn over_issued_certificates_are_reported_as_outstanding_until_withdrawn() {
    let mut park = Park::billing_park();
    sunny_half_hour(&mut park);
    let holder = ParticipantId(1);
    let reason = "ratio".to_owned();
    let line = NoteLine {
        kind: FeedIn,
        energy: WattHours(-8_000),
        amount: fen(320),
        vat_bp: 1_300,
    };
    let event = park.accept(
        TREASURER,
        Action::IssueNote(Note {
            participant: holder,
            month: JULY,
            lines: vec![line],
            reason: reason.clone(),
            evidence: Hash::ZERO,
        }),
    );
    park.accept(REGISTRAR, Action::CountersignNotes(vec![event]));
    park.accept(
        REGISTRAR,
        Action::WithdrawCertificate(Withdrawal {
            certificate: CertificateId::direct(START, PointId(1)),
            holder,
            quantity: WattHours(5_000),
            reason,
        }),
    );
    park.elapse(5 * DAY);
    let folder = tempfile::tempdir().unwrap();
    park.export(folder.path());
    let outstanding = |first| {
        GreenTrace::read(&Directory::new(folder.path()), (first, START.plus(2 * DAY)))
            .unwrap()
            .over_issued_wh
    };
    assert_eq!([START, START.plus(DAY)].map(outstanding), [3_000, 0]);
}
