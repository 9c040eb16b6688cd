//! An entry is no correction only if it can be recalculated, whatever its label says.

use std::collections::BTreeMap;

use wattle_formats::books::{Books, ReconciliationInputs};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, BandWindow, BillingRead, Revision};
use wattle_formats::record::{AveragePrice, DerivedEntry, Record, SharedEnergy, SharingRule};
use wattle_market::resale::BillingTerms;
use wattle_market::tariff::{Tariff, TariffId};
use wattle_market::units::WattHours;

use super::office::{MILL_METER, Office, at, month, price, uniform};

/// The reason of each correction in the log.
pub(crate) fn corrections(office: &Office) -> Vec<String> {
    let mut books = Books::default();
    let mut events = BTreeMap::new();
    for entry in office.entries() {
        if let Entry::Derived { fact, .. } = &entry {
            let is_first = books.first_entry(fact).is_some();
            events.extend(match fact {
                Fact::MeteringCorrected(it) => Some((it.event, (is_first, it.reason.clone()))),
                Fact::Billing(BillingFact::Backdated(it)) => {
                    Some((it.event, (is_first, it.reason.clone())))
                }
                _ => None,
            });
        }
        books.read_entry(&entry);
    }

    let drafts = office.state().clone().into_draft().months;
    let mut inputs = ReconciliationInputs::default();
    office.state().observe(&mut inputs, &books, &drafts);
    for (participant, fact) in drafts.iter().flat_map(|it| &it.facts) {
        books.read(*participant, fact);
    }

    let unexplained = books.unexplained_entries(&inputs);
    events.retain(|event, (is_first, _)| !*is_first || unexplained.contains_key(event));
    events.into_values().map(|(_, reason)| reason).collect()
}

#[test]
fn a_sharing_rate_is_a_correction_unless_the_bills_give_it() {
    // The main meter counted 34,000 kWh, and the tenants 33,000.
    for (losses, expected) in [(1_000, 0), (3_000, 1)] {
        let mut office = Office::before_readings();
        office.sign(&office.desk().sheet("2026-12-01", [681, 7_100, 6_100]));
        office.submit(SharingRule::new(month("2026-11"), Vec::new(), true).action());

        let mut shared = SharedEnergy::new(month("2026-11"), 0);
        shared.losses = Some(WattHours(losses * 1_000));
        shared.basis = WattHours(33_000_000);
        for (day, loss_bp) in [("2026-12-01", 0), ("2026-11-01", shared.rate_bp())] {
            let terms = BillingTerms {
                loss_bp,
                ..BillingTerms::default()
            };
            office.submit(
                Action::SetBillingTerms {
                    from: at(day),
                    terms,
                }
                .backdate("shared energy of 2026-11"),
            );
        }
        office.submit(shared.action());

        assert_eq!(corrections(&office).len(), expected, "{losses}");
    }
}

#[test]
fn an_average_price_is_a_correction_unless_its_first_formula_gives_it() {
    let mut office = Office::new();
    office.enter("form=lease&point=1&month=2026-11&average-uplift=5&reason=agreed");
    office.enter_utility_bill("2026-11", "imported=33000&amount=26400");
    office.submit(
        uniform("0.80")
            .action(at("2026-11-01"))
            .backdate("unchanged"),
    );
    assert_eq!(corrections(&office), ["lease terms"]);

    let leased =
        office.at_counter(|park, _| park.registry.leases().unwrap().average_prices[0].tariff);
    for tariff in [leased, TariffId(1)] {
        office.submit(AveragePrice::new(tariff, 1_000, false).action());
        let prices = Tariff::uniform(price("0.88"));
        office.submit(
            Action::SetTariff {
                tariff,
                from: at("2026-11-01"),
                prices,
            }
            .backdate("average"),
        );
    }
    assert_eq!(corrections(&office), ["lease terms", "average", "average"]);
}

#[test]
fn announcing_new_hours_or_a_moved_reading_does_not_hide_a_change() {
    let mut office = Office::new();
    let from = at("2026-11-01");
    let last = at("2026-12-01").minus(1);
    let announced = [
        DerivedEntry::new(MILL_METER, (from, 480), None),
        DerivedEntry::new(MILL_METER, (last, 480), Some(last)),
    ];
    office.submit(Record::of_derived_entries(&announced).remove(0));

    let meter = office.at_counter(|park, _| park.installed(MILL_METER).unwrap().clone());
    let mut setup = meter.setup(from);
    setup.windows = vec![BandWindow {
        band: 1,
        months: 0xfff,
        days: 0xf,
        from_quarter: 0,
        until_quarter: 90,
    }];
    office.submit(Action::AmendMeter(Box::new(Amendment {
        meter: MILL_METER,
        from,
        ratio: meter.ratio(from),
        rated_w: meter.rated_w,
        setup,
        reason: "hours".to_owned(),
    })));
    office.submit(Action::ReviseReadings(Revision {
        meter: MILL_METER,
        first: last,
        last,
        registers: Vec::new(),
        reads: vec![BillingRead {
            interval: last,
            register: WattHours(7_500_000),
            bands: None,
        }],
        energies: Vec::new(),
        reason: "moved".to_owned(),
    }));

    assert_eq!(corrections(&office), ["hours", "moved"]);
}
