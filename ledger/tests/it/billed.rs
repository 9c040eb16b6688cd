//! Alice and Bob under the billing rules from 31 July. Retail is 0.80, feed-in 0.40 and wheeling
//! 0.05 CNY/kWh. Meters 1 and 2 are Alice's load and roof, 3 and 4 Bob's.

use crate::it::park::{ALICE, BOB, FIRST, Park, REGISTRAR, TREASURER, key, order, point};
use std::collections::BTreeMap;
use wattle_analysis::explain::explain;
use wattle_analysis::what_if::{Change, Period, what_if};
use wattle_formats::bill::{Bill, LineKind};
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::OrderItem;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{
    MeterId, Participant, ParticipantId, Point, Ratio, Role, RuleSet, TariffId,
};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::journal::AccountId;
use wattle_verify::coverage::Coverage;
use wattle_verify::directory::Directory;

pub(crate) const DAY: u64 = 96;
pub(crate) const START: DeliveryInterval = FIRST.plus(30 * DAY);
pub(crate) const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);
pub(crate) const APPROVE: Action = Action::ApproveMonth { month: JULY };

pub(crate) fn fen(amount: i64) -> Money {
    Money(amount * Money::FEN.0)
}

/// Monthly terms with a demand price in micro-yuan per kW and 13% VAT.
pub(crate) fn charges(demand: i64, fee: Money) -> Action {
    let prices = MonthPrices {
        demand,
        fee,
        vat_basis_points: 1_300,
    };
    Action::SetMonthClose {
        from: START,
        terms: MonthCloseTerms {
            prices,
            residue_owner: ParticipantId(1),
        },
    }
}

pub(crate) fn tariff(from: DeliveryInterval, price: i64) -> Action {
    Action::SetTariff {
        tariff: TariffId(1),
        from,
        prices: Tariff::uniform(Price(price)),
    }
}

pub(crate) fn utility_bill(kwh: i64, amount: Money) -> Action {
    let bill = UtilityBill {
        imported: WattHours(kwh * 1_000),
        exported: WattHours::ZERO,
        amount,
        reference: "July".into(),
    };
    Action::RecordUtilityBill { month: JULY, bill }
}

pub(crate) fn amendment(meter: u32, numerator: u32) -> Amendment {
    Amendment {
        meter: MeterId(meter),
        from: START,
        ratio: Ratio {
            numerator,
            denominator: 1,
        },
        rated_w: 200_000,
        setup: MeterSetup::default(),
        reason: "survey".into(),
    }
}

/// Carol, participant 3, takes over Bob's load meter.
pub(crate) fn handover(from: DeliveryInterval) -> [Action; 3] {
    [
        Action::EndPoint {
            point: PointId(2),
            from,
        },
        Action::RegisterPoint(Point { from, ..point(3) }),
        Action::AssignMeter {
            meter: MeterId(3),
            point: PointId(3),
            from,
        },
    ]
}

impl Park {
    pub(crate) fn billing_park() -> Park {
        let rules = [RuleSet::FinalRuns, RuleSet::Certificates, RuleSet::Fairness];
        let mut park = Park::founded_with(START, &rules).with_people();
        let id = ParticipantId(3);
        park.accept(
            REGISTRAR,
            Action::RegisterParticipant(Participant {
                id,
                name: "carol".into(),
            }),
        );
        park.accept(
            REGISTRAR,
            Action::AddKey {
                key: key(12).public(),
                role: Role::Tenant(id),
            },
        );
        park.accept(REGISTRAR, charges(0, Money::ZERO));
        for rules in [RuleSet::MonthClose, RuleSet::Billing] {
            park.accept(REGISTRAR, Action::ActivateRules { rules, from: START });
        }
        park
    }

    /// Submits an action that must be accepted, and returns its entry.
    #[track_caller]
    pub(crate) fn accept(&mut self, signer: u8, action: Action) -> u64 {
        let event = self.event(signer, action);
        let recorded = self.batch(vec![event]).outcomes.remove(0).result.unwrap();
        assert!(
            recorded.outcome.iter().all(|code| *code == 0),
            "{:?}",
            recorded.outcome
        );
        recorded.leaf
    }

    /// Performs all work that is due within so many intervals from the start.
    pub(crate) fn elapse(&mut self, intervals: u64) {
        self.advance_to(self.now.max(START.plus(intervals).start()));
        while self.ledger.next_due() <= self.now {
            self.batch(Vec::new());
        }
    }

    /// Submits registers as pairs of elapsed intervals and Wh.
    #[track_caller]
    pub(crate) fn registers(&mut self, meter: u8, values: &[(u64, i64)]) {
        let readings = values.iter().map(|(elapsed, wh)| Reading {
            interval: START.plus(*elapsed).minus(1),
            register: WattHours(*wh),
        });
        self.accept(19 + meter, Action::SubmitReadings(readings.collect()));
    }

    /// Alice sells 10 kWh to Bob at 0.60.
    pub(crate) fn trade(&mut self, interval: DeliveryInterval) {
        for (signer, point, side) in [(ALICE, 1, Side::Sell), (BOB, 2, Side::Buy)] {
            self.accept(
                signer,
                Action::PlaceOrders(vec![OrderItem {
                    interval,
                    ..order(point, side, 10_000, 600_000)
                }]),
            );
        }
    }

    pub(crate) fn close_july(&mut self) {
        self.elapse(DAY + 4);
        self.accept(TREASURER, APPROVE);
        self.now = self.now.plus_millis(72 * 3_600_000);
        self.elapse(0);
    }

    pub(crate) fn billing_facts(&self) -> impl Iterator<Item = BillingFact> {
        self.leaves
            .iter()
            .filter_map(|leaf| match Entry::decode(leaf).unwrap() {
                Entry::Derived {
                    fact: Fact::Billing(fact),
                    ..
                } => Some(fact),
                _ => None,
            })
    }

    /// Each participant's latest bill.
    pub(crate) fn bills(&self) -> BTreeMap<ParticipantId, Bill> {
        self.billing_facts()
            .filter_map(|fact| match fact {
                BillingFact::Billed(bill) => Some((bill.participant, *bill)),
                _ => None,
            })
            .collect()
    }

    /// The lines of that bill, in Wh and fen.
    pub(crate) fn lines(&self, participant: u32) -> Vec<(LineKind, i64, i64)> {
        self.bills()[&ParticipantId(participant)]
            .lines
            .iter()
            .map(|line| (line.kind, line.energy.0, line.amount.0 / Money::FEN.0))
            .collect()
    }

    pub(crate) fn balances(&self) -> [Money; 3] {
        let accounts = [
            AccountId::Participant(ParticipantId(1)),
            AccountId::Participant(ParticipantId(2)),
            AccountId::Residue,
        ];
        accounts.map(|id| self.ledger.state().accounts.get(id).balance)
    }

    /// Verifies the export and each tenant's view, and recomputes all settlements.
    pub(crate) fn audit(&mut self, explained: &[(u32, u64)]) -> Coverage {
        self.advance_to(self.now.plus_millis(900_000));
        let folder = tempfile::tempdir().unwrap();
        self.export(folder.path());
        let export = Directory::new(folder.path());
        let policy = self.ledger.genesis().policy();
        let report = wattle_verify::verify(&export, &policy, &mut |_| {});
        assert!(report.is_ok(), "{:#?}", report.claims);
        assert!(report.summary.held.is_empty());
        assert_eq!(
            report.summary.park_accounts["residue"],
            self.balances()[2].0.into()
        );
        for (id, sums) in &report.summary.participants {
            let balance = self
                .ledger
                .state()
                .accounts
                .get(AccountId::Participant(*id))
                .balance;
            assert_eq!(sums.funds.0 + sums.credit.0 - sums.charges.0, balance.0);
            let view = tempfile::tempdir().unwrap();
            let mut write = |path: &str, bytes: &[u8]| {
                let path = view.path().join(path);
                std::fs::create_dir_all(path.parent().unwrap())?;
                std::fs::write(path, bytes)
            };
            wattle_formats::view::make(&export, *id, &mut |_| {}, &mut write).unwrap();
            let view = wattle_verify::view::verify_view(
                &Directory::new(view.path()),
                &policy,
                &mut |_| {},
            );
            assert!(view.holds(), "{id}: {:#?}", view.report.claims);
        }
        let again = what_if(&export, &Change::default(), Period::default(), &mut |_| {}).unwrap();
        assert!(
            again
                .participants
                .values()
                .all(|row| row.settled == row.what_if)
        );
        for (point, elapsed) in explained {
            let explanation = explain(&export, PointId(*point), START.plus(*elapsed)).unwrap();
            assert_eq!(explanation.differences, [""; 0], "{point} {elapsed}");
        }
        report.summary.coverage
    }
}
