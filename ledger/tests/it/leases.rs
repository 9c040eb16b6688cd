//! The lease rules (rules.md, sections 33 and 34), with bills that were calculated by hand.

use crate::it::billed::{DAY, START, charges, fen, tariff, utility_bill};
use crate::it::park::{ALICE, BOB, Park, REGISTRAR, TREASURER, key, point};
use wattle_formats::bill::LineKind;
use wattle_formats::books::{Books, ReconciliationInputs};
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::registration::{
    BoundaryMeter, MeterId, MeterKind, ParticipantId, RuleSet, TariffId,
};
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::SupplyOffer;
use wattle_market::grid_bill::GridTerms;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};

impl Park {
    pub(crate) fn leased() -> Park {
        let mut park = Park::billing_park();
        park.accept(
            REGISTRAR,
            Action::ActivateRules {
                rules: RuleSet::Leases,
                from: START,
            },
        );
        park
    }

    /// The rejection of an action, if any.
    fn rejection(&mut self, signer: u8, action: Action) -> Option<Rejection> {
        let event = self.event(signer, action);
        let recorded = self.batch(vec![event]).outcomes.remove(0).result.unwrap();
        Rejection::from_code(recorded.outcome[0])
    }

    /// Constant power for the whole day, as Wh per interval of meters 1 to 4.
    fn steady_day(&mut self, energies: [i64; 4]) {
        self.elapse(DAY);
        for (meter, wh) in (1..).zip(energies) {
            self.registers(
                meter,
                &Vec::from_iter((1..=DAY).map(|it| (it, it as i64 * wh))),
            );
        }
    }

    fn amount(&self, participant: u32, kind: LineKind) -> i64 {
        let lines = self.lines(participant).into_iter();
        lines.filter(|line| line.0 == kind).map(|line| line.2).sum()
    }
}

/// Bob's lease at a fixed 1.10, as the tariff and the lease.
fn fixed_price() -> [Action; 2] {
    let mut lease = Lease::of(&point(2));
    (lease.tariff, lease.demand_price) = (TariffId(2), Some(0));
    let prices = Tariff::uniform(Price(1_100_000));
    [
        Action::SetTariff {
            tariff: TariffId(2),
            from: START,
            prices,
        },
        Action::SetLease {
            point: PointId(2),
            from: START,
            lease: Some(lease),
        },
    ]
}

#[test]
fn fixed_price_lease_has_no_demand_charge_even_when_backdated() {
    for is_late in [false, true] {
        let mut park = Park::leased();
        park.accept(REGISTRAR, charges(31_000_000, Money::ZERO));
        for action in fixed_price().into_iter().filter(|_| !is_late) {
            park.accept(REGISTRAR, action);
        }
        park.steady_day([10_000, 0, 10_000, 0]);
        for action in fixed_price().into_iter().filter(|_| is_late) {
            park.accept(REGISTRAR, action.backdate("lease"));
        }
        park.close_july();
        // 40 kW at 31 CNY, for one day of 31.
        let alice = [
            (LineKind::GridEnergy, 960_000, 76_800),
            (LineKind::Demand, 0, 4_000),
        ];
        assert_eq!(park.lines(1), alice);
        assert_eq!(park.lines(2), [(LineKind::GridEnergy, 960_000, 105_600)]);
        park.audit(&[(2, 5)]);
    }
}

#[test]
fn lease_requires_the_lease_rules_and_must_start_on_a_month_boundary() {
    let [prices, lease] = fixed_price();
    let mut park = Park::billing_park();
    assert_eq!(
        park.rejection(REGISTRAR, lease.clone()),
        Some(Rejection::LeasesInactive)
    );
    let mut park = Park::leased();
    assert_eq!(
        park.rejection(REGISTRAR, lease.clone()),
        Some(Rejection::UnknownTariff)
    );
    park.accept(REGISTRAR, prices);
    assert!(park.rejection(BOB, lease).is_some());
    let later = Action::SetLease {
        point: PointId(2),
        from: START.plus(9),
        lease: None,
    };
    assert_eq!(
        park.rejection(REGISTRAR, later),
        Some(Rejection::LeaseInvalid)
    );
}

#[test]
fn resale_cap_refunds_only_the_tenants_who_overpaid() {
    let mut park = Park::leased();
    let terms = Some(GridTerms {
        steps: Vec::new(),
        resale_cap_bp: Some(1_000),
    });
    let setup = [
        tariff(START, 700_000),
        Action::SetGridTerms { from: START, terms },
    ];
    for action in setup.into_iter().chain(fixed_price()) {
        park.accept(REGISTRAR, action);
    }
    park.steady_day([10_000, 0, 10_000, 0]);
    park.accept(TREASURER, utility_bill(1_920, fen(134_400)));
    park.close_july();
    // They paid 672 and 1,056, and 1,920 kWh may cost 0.77 each, or 1,478.40.
    assert_eq!(
        [1, 2].map(|id| park.amount(id, LineKind::CapRefund)),
        [0, -24_960]
    );
    park.audit(&[]);
}

fn main_meter() -> Action {
    Action::RegisterBoundaryMeter(BoundaryMeter {
        id: MeterId(9),
        kind: MeterKind::Import,
        key: key(28).public(),
        from: START,
        register: WattHours::ZERO,
        rated_w: 900_000,
    })
}

#[test]
fn a_month_in_progress_is_reconciled_only_with_a_recent_main_meter_reading() {
    let mut park = Park::leased();
    park.elapse(DAY);
    park.accept(REGISTRAR, main_meter().backdate("forgotten"));
    // August starts after one day. The meter counts 1 kWh in each interval.
    park.elapse(5 * DAY + 4);
    let whole = Some((WattHours(384_000), WattHours::ZERO));
    for (read, expected) in [
        (DAY, None),
        (DAY + 36, None),
        (4 * DAY - 1, None),
        (4 * DAY, whole),
        (5 * DAY, whole),
    ] {
        park.registers(9, &[(read, 1_000 * read.cast_signed())]);
        let state = park.ledger.state();
        let mut inputs = ReconciliationInputs::default();
        let months = state.clone().into_draft().months;
        state.observe(&mut inputs, &Books::default(), &months);
        assert_eq!(
            inputs.months[&months[1].month].main_meter, expected,
            "{read}"
        );
    }
}

#[test]
fn the_valley_deduction_is_a_line_of_the_sellers_bill() {
    let mut park = Park::leased();
    park.accept(REGISTRAR, tariff(START, 330_000));
    park.steady_day([0, 10_000, 3_000, 0]);
    park.accept(REGISTRAR, main_meter().backdate("forgotten"));
    park.close_july();
    // 288 kWh stayed in the park, where they saved 0.07 less than the feed-in price.
    let sales = [
        (LineKind::FeedIn, 960_000, -38_400),
        (LineKind::ValleyDeduction, 0, 2_016),
    ];
    assert_eq!(park.lines(1), sales);
    assert_eq!(park.lines(2), [(LineKind::GridEnergy, 288_000, 9_504)]);
    park.audit(&[(1, 5), (2, 5)]);
}

#[test]
fn supply_contract_correction_needs_both_parties_and_the_registrar() {
    let offer = |price| {
        Action::OfferSupply(SupplyOffer {
            plant: PointId(1),
            buyers: vec![(PointId(2), 1)],
            from: START,
            until: START.plus(900 * DAY),
            notice_days: 30,
            sharing: Sharing::ByUse,
            price: SupplyPrice::Fixed(Price(price)),
            wheeling: None,
        })
    };
    for (signers, price) in [
        (&[BOB][..], 74),
        (&[REGISTRAR], 74),
        (&[REGISTRAR, BOB], 47),
    ] {
        let mut park = Park::leased();
        let contract = park.accept(ALICE, offer(740_000));
        park.accept(BOB, Action::AcceptSupply { contract });
        park.elapse(20);
        for meter in [2, 3] {
            park.registers(
                meter,
                &Vec::from_iter((1..=20).map(|it| (it, it as i64 * 10_000))),
            );
        }
        park.steady_day([0, 10_000, 10_000, 0]);
        let contract = park.accept(ALICE, offer(470_000));
        for signer in signers {
            park.accept(*signer, Action::AcceptSupply { contract });
        }
        park.close_july();
        assert_eq!(park.amount(2, LineKind::SupplyBought), 960 * price);
        assert_eq!(park.amount(1, LineKind::SupplySold), -960 * price);
        park.audit(&[(2, 18), (2, 95)]);
    }
}

#[test]
fn duplicate_deposit_is_rejected_unless_the_original_was_reversed() {
    let deposit = |id, reference: &str| Action::Deposit {
        participant: ParticipantId(id),
        amount: fen(500),
        reference: reference.to_owned(),
    };
    let mut park = Park::leased();
    let first = "17 @2026-07-30";
    let entry = park.accept(TREASURER, deposit(1, first)) + 1;
    assert_eq!(
        park.rejection(TREASURER, deposit(1, first)),
        Some(Rejection::DepositRepeated)
    );
    for other in [
        deposit(2, first),
        deposit(1, "17 @2026-07-29"),
        deposit(1, "17 #again1 @2026-07-30"),
    ] {
        park.accept(TREASURER, other);
    }
    let reference = format!("reversal of entry {entry}");
    park.accept(
        TREASURER,
        Action::ReversePayment {
            participant: ParticipantId(1),
            amount: fen(500),
            reference,
        },
    );
    park.accept(TREASURER, deposit(1, first));

    let mut earlier = Park::billing_park();
    earlier.accept(TREASURER, deposit(1, first));
    earlier.accept(TREASURER, deposit(1, first));
}
