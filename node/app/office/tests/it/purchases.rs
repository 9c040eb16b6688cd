//! The form that adds a purchase of green power to the year's total.

use wattle_client::api::Declarations;
use wattle_formats::event::Action;
use wattle_formats::yearly::YearlyInput::{Certificates, GreenTrade};
use wattle_office::entry::task;

use super::office::{Office, submitted};

/// The actions of a purchase after 40 MWh of certificates, or `None` if the form refuses it.
fn purchase(query: &str) -> Option<Vec<Action>> {
    let earlier = |_| {
        let mut declared = Declarations::default();
        declared.push(Certificates, 40_000_000, "G1".to_owned());
        Some(declared)
    };
    let office = Office::before_readings();
    let desk = office.desk();
    let mut records = desk.records();
    records.log.declarations = Some(&earlier);

    let fields = submitted(&format!("form=purchase&year=2026&{query}"));
    let mut form = task::check(&fields, desk.park(), &mut records).unwrap();
    Some(form.take_reviewed()?.actions().to_vec())
}

#[test]
fn purchase_adds_to_the_total_of_its_own_kind() {
    for (query, input, quantity) in [
        ("kind=certificates&energy=19", Certificates, 59_000_000),
        ("kind=certificates&energy=500kWh", Certificates, 40_500_000),
        ("kind=green-trade&energy=19", GreenTrade, 19_000_000),
    ] {
        let expected = Action::DeclareYearly {
            year: 2026,
            input,
            quantity,
            source: "G2".to_owned(),
        };
        assert_eq!(
            purchase(&format!("{query}&reference=G2")),
            Some(vec![expected])
        );
    }
}

#[test]
fn repeated_or_empty_purchase_is_refused() {
    for query in [
        "energy=19&reference=G1",
        "energy=0&reference=G2",
        "energy=19",
    ] {
        assert_eq!(
            purchase(&format!("kind=certificates&{query}")),
            None,
            "{query}"
        );
    }
}
