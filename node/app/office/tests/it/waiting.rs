//! An item on the waiting list changes only what its author changed, and shows it.

use wattle_formats::event::Action;
use wattle_formats::record::Request;
use wattle_office::entry::task::check_request;
use wattle_office::plan::DoubtCode;
use wattle_office::review::Reviewed;

use super::office::{Office, accepted};

/// A browser sends every field of the form, including the prefilled bank account.
const NEW_ADDRESS: &str = "form=details&participant=1&address=Dock 4&bank account=1001";

fn prepare(office: &Office, query: &str) -> Request {
    let mut form = office.desk().form(query);
    form.delegate(&|_| false);
    match accepted(form).actions() {
        [Action::Record(record)] => record.request().unwrap(),
        other => panic!("{other:?}"),
    }
}

fn reopen(office: &Office, request: &Request) -> Reviewed {
    let desk = office.desk();
    accepted(check_request(request, desk.park(), &mut desk.records()))
}

fn shows(reviewed: &Reviewed, value: &str) -> bool {
    reviewed.preview().iter().any(|(_, own)| own == value)
}

#[test]
fn queued_request_does_not_revert_a_bank_account_changed_in_the_meantime() {
    let mut office = Office::new();
    let request = prepare(&office, NEW_ADDRESS);
    office.enter("form=details&participant=1&bank account=1002");
    let reviewed = reopen(&office, &request);
    assert!(
        shows(&reviewed, "– → Dock 4") && reviewed.doubts().is_empty(),
        "{reviewed:?}"
    );
    office.sign(&reviewed);
    let party = &office.desk().customers[1].party;
    assert_eq!([&party.address, &party.bank_account], ["Dock 4", "1002"]);
}

#[test]
fn queued_request_with_an_outdated_bank_account_raises_a_warning_but_can_be_signed() {
    let mut office = Office::new();
    let mut request = prepare(&office, NEW_ADDRESS);
    request
        .fields
        .push(("bank account".to_owned(), "1001".to_owned()));
    office.enter("form=details&participant=1&bank account=1002");
    let reviewed = reopen(&office, &request);
    assert!(shows(&reviewed, "1002 → 1001"), "{reviewed:?}");
    assert_eq!(reviewed.doubts()[0].code, DoubtCode::EarlierBankAccount);
    office.sign(&reviewed);
}

#[test]
fn queued_correction_shows_its_amounts_and_reason() {
    let office = Office::new();
    let request = prepare(
        &office,
        "form=ratio&meter=2&ratio=20&from=2026-10-01&reason=nameplate",
    );
    let reviewed = reopen(&office, &request);
    assert!(shows(&reviewed, "nameplate"), "{reviewed:?}");
    let (label, value) = &reviewed.effect().rows()[0];
    assert_eq!(
        [label, value],
        [
            "mill, 2026-10",
            "24,800.00 → 49,600.00 (debit note of 24,800.00)"
        ]
    );
}
