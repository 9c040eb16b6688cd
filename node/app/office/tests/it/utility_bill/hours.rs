//! Meters follow the hours of the utility's bill, and those that did not are found and corrected.

use wattle_formats::event::Action;
use wattle_office::plan::hours;

use super::super::office::Office;
use super::{LINES, park};

/// The bills at the utility's prices: the registers times 0.65 and 0.60 CNY.
const TRUE_BILLS: [&str; 2] = ["mill 6,300.00", "shop 1,275.00"];

/// The utility's peak is two hours later than that of the park's table.
fn query() -> String {
    let later = "valley 22:00-10:00, peak 10:00-22:00";
    let lines = LINES.replace("valley 20:00-8:00, peak 8:00-20:00", later);
    format!("{lines}&purchases=7726.50&bill_at=on")
}

/// Signs the bill as the page of version 0.9.0 did, without the meters' amendments.
fn left_behind() -> Office {
    let mut office = park("");
    let reviewed = office.desk().utility_bill("2026-10", &query());
    let actions = reviewed.actions().iter().cloned();
    for action in actions.filter(|it| !matches!(it, Action::AmendMeter(_))) {
        office.submit(action);
    }
    office
}

#[test]
fn reviewed_actions_alone_give_the_bills_of_the_registers() {
    let mut office = park("");
    office.sign_alone(&office.desk().utility_bill("2026-10", &query()));
    assert_eq!(office.bills("2026-10"), TRUE_BILLS);

    let (_, preview) = office.at_counter(|park, _| hours::correction(None, park));
    assert_eq!(preview.preview, []);
}

#[test]
fn bill_in_other_bands_than_its_registers_fails_a_check_that_names_the_correction() {
    let mut office = left_behind();
    assert_ne!(office.bills("2026-10"), TRUE_BILLS);
    assert_eq!(office.oldest_draft().1.failed_bills().count(), 2);

    let warnings = office.desk().warnings("2026-10");
    let mut texts = warnings.iter().map(|it| &it.text);
    assert!(texts.any(|it| it.contains("wattle correct utility-bill --hours")));
}

#[test]
fn month_that_closed_in_the_wrong_bands_is_found_and_corrected() {
    let mut office = left_behind();
    office.close("2026-10");
    assert_ne!(office.bills("2026-10"), TRUE_BILLS);

    let (correction, preview) = office.at_counter(|park, _| hours::correction(None, park));
    assert!(preview.preview[0].0.contains("2026-10"), "{preview:?}");
    office.correct(&correction);
    assert_eq!(office.bills("2026-10"), TRUE_BILLS);
}
