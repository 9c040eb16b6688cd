//! Random parks of every region enter four months through the billing sheet and the utility bill's
//! form. `WATTLE_PAPER_SEEDS=0..96` bills each region in each month.

mod arithmetic;
mod clerk;
pub(crate) mod printed;
mod shapes;
mod truth;

use std::collections::BTreeMap;
use std::sync::Mutex;

use wattle_formats::books::OverchargeAnswer;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_reports::account::EntryKind;
use wattle_reports::invoice::note_document;
use wattle_words::document::Report as _;

use super::derived_entries::corrections;
use super::office::{Office, accepted, month};
use clerk::Clerk;
use printed::recalculate;
use shapes::Shape;
use truth::{COLD_STORE, DINER, MONTHS, REGIONS, SHOP, Truth};

/// Each line of a bill or note is rounded to the fen, and each price to a millionth of a yuan.
const TOLERANCE: f64 = 0.12;

#[test]
fn correct_papers_give_the_previewed_and_true_bills_in_every_region() {
    assert_eq!(wattle_defaults::province::all().len() as u64, REGIONS);
    let seeds = Mutex::new(seeds());
    let next = || seeds.lock().unwrap().next();
    let failures = || {
        let all = std::iter::from_fn(next);
        Vec::from_iter(all.filter(|seed| std::panic::catch_unwind(|| run(*seed)).is_err()))
    };

    let failed = std::thread::scope(|scope| {
        let threads = [scope.spawn(failures), scope.spawn(failures)];
        threads.map(|it| it.join().unwrap()).concat()
    });
    assert_eq!(failed, [0_u64; 0], "these seeds failed");
}

/// Every region once. `.ci/night` runs the other months.
fn seeds() -> std::ops::Range<u64> {
    if let Ok(chosen) = std::env::var("WATTLE_PAPER_SEEDS") {
        let (first, end) = chosen.split_once("..").expect("FIRST..END");
        return first.parse().unwrap()..end.parse().unwrap();
    }

    wattle_testkit::campaign::seeds(0..REGIONS)
}

fn run(seed: u64) {
    let truth = Truth::draw(seed);
    let story = &truth.story;
    let place = |month| {
        let region = &truth.province.name;
        format!("seed {seed}, {region}, {}", story.month(month))
    };
    println!("{}: {story:?} {:?}", place(0), truth.habits);

    let mut clerk = Clerk::new(&truth, Shape::of(seed));
    for month in 0..MONTHS {
        if month == 1 {
            enter_events(&truth, &mut clerk);
        }
        clerk.wait_until(story.round(month).max(story.start(month + 1)) + 3);
        if month.is_multiple_of(2) {
            clerk.office.use_browser();
        }

        let raised = clerk.upload_sheet(month);
        assert_eq!(raised, [""; 0], "{}", place(month));
        enter_utility_bill(&mut clerk, &truth, month, &place(month));
        approve(&mut clerk.office, &truth, month, &place(month));
        if month == 0 && story.has_misreading {
            clerk.read(COLD_STORE, truth.meters[COLD_STORE].rounds[0]);
        }
    }

    assert_bills_are_true(&clerk.office, &truth, &place);
    assert_papers_add_up(&clerk.office, &truth, &place(0));
}

/// The move-out and the replacement, in their order.
fn enter_events(truth: &Truth, clerk: &mut Clerk<'_>) {
    let move_out = truth.story.vacancy.as_ref().map(|it| (it.start, true));
    let replacement = truth.story.replacement.map(|day| (day, false));
    let mut events = Vec::from_iter(move_out.into_iter().chain(replacement));
    events.sort();

    for (day, is_move_out) in events {
        clerk.wait_until(day);
        if !is_move_out {
            clerk.replace_meter(day);
            continue;
        }

        clerk.move_out(day);
        let name = truth.meters[DINER].name;
        let (_, bills) = clerk.office.desk().closing_statement(name);
        assert_eq!(recalculate(&bills.last().unwrap().document()), Ok(()));
    }
}

fn drafted(office: &Office) -> BTreeMap<ParticipantId, Money> {
    let (draft, _) = office.desk().proposal();
    let bills = draft.months[0].bills.iter().map(|it| &it.bill);
    bills.map(|it| (it.participant, it.total)).collect()
}

/// Whether the office chooses a new rule that shares losses, although nothing measures them.
fn starts_unmeasured(truth: &Truth, index: usize) -> bool {
    let rule = |month: usize| {
        let choices = truth.story.choices[month];
        (choices.common_area, choices.losses)
    };
    let is_new = index.checked_sub(1).map(rule) != Some(rule(index));
    is_new && truth.story.choices[index].losses && !truth.measures_losses()
}

/// A correct paper raises nothing else, and the signatures give the bills that the review showed.
fn enter_utility_bill(clerk: &mut Clerk<'_>, truth: &Truth, index: usize, place: &str) {
    let form = clerk.submit_utility_bill(index);
    let review = form.form.review.as_ref().unwrap();
    let doubts = review.as_ref().map(|review| review.doubts.len());
    assert_eq!(
        doubts,
        Ok(usize::from(starts_unmeasured(truth, index))),
        "{place}: {review:?}"
    );

    let reviewed = accepted(form);
    let mut previewed = drafted(&clerk.office);
    let changes = reviewed.effect().bills.iter();
    let changes = changes.filter(|it| it.month == month(&truth.story.month(index)));
    previewed.extend(changes.map(|it| (it.participant, it.new)));

    clerk.office.sign_alone(&reviewed);
    clerk.office.sign_requests(reviewed.actions());
    assert_eq!(drafted(&clerk.office), previewed, "{place}");
}

/// Whether the utility's average price truly moves by over a fifth. It can if a basic charge ends
/// in a month of holidays.
fn has_price_jump(truth: &Truth, index: usize) -> bool {
    let average = |month| {
        let bill = truth.utility_bill(month);
        bill.total / bill.imported
    };
    index > 0 && (average(index) / average(index - 1) - 1.0).abs() > 0.2
}

/// A faultless month has no warning, apart from such a jump, a loss that the office has chosen to
/// bear, or prices of its own that it has not renewed.
fn approve(office: &mut Office, truth: &Truth, index: usize, place: &str) {
    let name = truth.story.month(index);
    office.share();
    let (draft, reconciled) = office.oldest_draft();

    let collected: f64 = truth.bills(index).values().sum();
    let is_loss = collected < truth.utility_bill(index).total;
    let mut warnings = office.desk().warnings(&name);
    warnings.retain(|warning| match &*warning.code {
        "money.margin" => !is_loss,
        "money.price" => !has_price_jump(truth, index),
        "draft.old_prices" => truth.story.choices[index].prices,
        _ => true,
    });
    if !(truth.story.misses_shop && index >= 2) {
        let texts = Vec::from_iter(warnings.iter().map(|it| (&it.code, &it.text)));
        assert!(texts.is_empty(), "{place}: {texts:?}");
    }
    let answer = reconciled.overcharge.unwrap().answer;
    assert_ne!(answer, OverchargeAnswer::Excess, "{place}");

    office.close(&name);
    let desk = office.desk();
    for (id, bill) in draft.bills.iter() {
        let customer = desk.customers.iter().find(|it| it.id == *id).unwrap();
        let closed = customer.invoices.invoices.last().unwrap().total();
        assert_eq!(closed, bill.total, "{place}");
    }
}

/// The bills with their notes are the truth's, so each cost is borne once, and by its payer.
fn assert_bills_are_true(office: &Office, truth: &Truth, place: &dyn Fn(usize) -> String) {
    let desk = office.desk();
    let mut carried = 0.0;

    for month in 0..MONTHS {
        for (name, mut expected) in truth.bills(month) {
            let billed = desk.billed(desk.id(name), &truth.story.month(month));
            let billed: f64 = billed.replace(',', "").parse().unwrap();

            // The last bill corrects the estimate of an unread meter.
            if truth.story.misses_shop && name == truth.meters[SHOP].name && month >= 2 {
                expected += carried;
                carried = expected - billed;
                if month == 2 {
                    continue;
                }
            }
            assert!(
                (billed - expected).abs() < TOLERANCE,
                "{}: {name} pays {billed}, not {expected:.2}, with {:?}\n{}",
                place(month),
                truth.story.choices[month],
                printed::text(&desk.bill(desk.id(name), &truth.story.month(month)))
            );
        }
    }
}

/// Every printed figure follows from the others, and only a true correction is called one.
fn assert_papers_add_up(office: &Office, truth: &Truth, place: &str) {
    let story = &truth.story;
    let desk = office.desk();

    for customer in desk.customers.iter().filter(|it| !it.is_landlord) {
        for invoice in &customer.invoices.invoices {
            let bill = desk.bill(customer.id, &invoice.month.to_string());
            let context = format!("{place}: {}", bill.number);
            let checked = printed::recalculate_bill(&bill, desk.park().registry);
            assert_eq!(checked, Ok(()), "{context}");

            let is_first = customer.invoices.invoices[0].month == invoice.month;
            let text = printed::text(&bill);
            assert_eq!(
                text.contains("Previous bill |") || text.contains("Previous bill, as corrected |"),
                !is_first,
                "{context}"
            );

            let mut remarks = bill.remarks();
            let is_change =
                |text: &str| text.contains("details changed") && story.replacement.is_none();
            remarks.retain(|it| it.contains("retroactively") || is_change(it));
            assert_eq!(remarks, [""; 0], "{context}");
        }
        for entry in &customer.entries {
            if let EntryKind::Note(issued) = &entry.kind {
                let note = note_document(customer, entry, issued);
                assert_eq!(recalculate(&note), Ok(()), "{place}: {issued:?}");
            }
        }
    }

    if !story.has_misreading {
        // A move-out or a replacement at midnight is entered in the morning, on its own form.
        let mut listed = corrections(office);
        listed.retain(|reason| match &**reason {
            "recorded after the event" => story.vacancy.is_none(),
            "" => story.replacement.is_none(),
            _ => true,
        });
        assert_eq!(listed, [""; 0], "{place}");
    }
}
