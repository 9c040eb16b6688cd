//! Enters random parks day by day. `WATTLE_BILL_SEEDS=0..200` runs others than the usual ones.

use std::fmt::Write as _;

use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_office::plan::Doubt;
use wattle_reports::account::EntryKind;
use wattle_reports::invoice::note_document;
use wattle_words::document::Report as _;
use wattle_words::moment::plain_text;

use super::super::bills::seeds;
use super::super::office::{Office, at, uniform};
use super::papers::recalculate;
use super::spreadsheet::{DAY, MONTH_STARTS, MONTHS, Park, SHOP};
use super::{START, approve, banded, form, list, new_park, read, sheet};

/// Each of a bill's lines is rounded to the fen, and so is each line of a note.
const TOLERANCE: f64 = 0.05;

const COLUMNS: &str = "participant,building,connection,generation,metering,meter,parent,profile,\
    asset,ratio,mode,register (kWh),windows,sharp (kWh),peak (kWh),flat (kWh),valley (kWh)";
const ROWS: [&str; 8] = [
    "park-operator,,1MW,,,main-import,,flat",
    "park-operator,,1MW,,,main-export,,daylight",
    "mill,1,160kW,,,load,,day-shift",
    "cafe,2,10kW,,,load,M2,flat",
    "shop,3,5kW,,,load,,day-shift",
    "roof,4,80kW,80kW,connection,import,,day-shift",
    "roof,4,80kW,80kW,connection,export,,daylight",
    "roof,4,80kW,80kW,connection,generation,,daylight",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Read { meter: usize, error: i64 },
    MoveOut,
    MoveIn,
    Replace,
    Correct,
    Close(usize),
}

#[test]
fn hand_read_bills_equal_the_spreadsheet() {
    let failed = seeds(0..4).filter(|seed| std::panic::catch_unwind(|| run(*seed)).is_err());
    assert_eq!(Vec::from_iter(failed), [0_u64; 0], "these seeds failed");
}

fn run(seed: u64) {
    let park = Park::random(seed);
    println!("seed {seed}: {:?}", park.story);

    let mut office = set_up(&park);
    for (when, step) in steps(&park) {
        office.advance(&time(when + 2));
        let mut doubts = perform(&mut office, &park, when, step);
        doubts.retain(|it| it.is_probably_wrong);
        assert_eq!(doubts, [], "{step:?} at {}", time(when));
    }

    let desk = office.desk();
    for (index, month) in MONTHS.into_iter().enumerate() {
        for (name, expected) in park.bills(index) {
            let billed: f64 = desk
                .billed(desk.id(name), month)
                .replace(',', "")
                .parse()
                .unwrap();
            assert!(
                (billed - expected).abs() < TOLERANCE,
                "{name}, {month}: {billed}, not {expected:.2}"
            );
        }
    }

    for customer in desk.customers.iter().filter(|it| !it.is_landlord) {
        for invoice in &customer.invoices.invoices {
            let bill = desk.bill(customer.id, &invoice.month.to_string());
            assert_eq!(recalculate(&bill.document()), Ok(()), "{}", bill.number);
        }
        for entry in &customer.entries {
            if let EntryKind::Note(issued) = &entry.kind {
                let note = note_document(customer, entry, issued);
                assert_eq!(recalculate(&note), Ok(()), "{issued:?}");
            }
        }
    }
}

fn time(interval: usize) -> String {
    plain_text(at(START).plus(interval as u64), UTC_OFFSET_MINUTES)
}

fn set_up(park: &Park) -> Office {
    let mut office = new_park(park.story.day as u8);
    for (month, start) in MONTH_STARTS[..3].iter().enumerate() {
        let prices = park.prices(month);
        let tariff = if park.story.has_bands {
            banded(prices)
        } else {
            uniform(&format!("{:.2}", prices[0]))
        };
        office.submit(tariff.action(at(&time(*start))));
    }

    let mut file = format!("{COLUMNS}\n");
    for (index, (row, meter)) in ROWS.iter().zip(&park.meters).enumerate() {
        let bands = if meter.has_bands {
            "tariff,0,0,0,0"
        } else {
            ",,,,"
        };
        writeln!(file, "{row},M{index},{},periodic,0,{bands}", meter.ratio).unwrap();
    }
    list(&mut office, &file, START);

    if park.story.shares_losses {
        form(&mut office, "form=sharing&month=2026-09&losses=on");
    }
    office
}

fn steps(park: &Park) -> Vec<(usize, Step)> {
    let story = &park.story;
    let at_move = Step::Read {
        meter: SHOP,
        error: 0,
    };
    let mut steps = vec![
        (story.move_out, at_move),
        (story.move_in, at_move),
        (story.move_out, Step::MoveOut),
        (story.move_in, Step::MoveIn),
        (story.replacement, Step::Replace),
    ];

    for month in 0..MONTHS.len() {
        let mut close = MONTH_STARTS[month + 1] + 12;
        for (meter, own) in park.meters.iter().enumerate() {
            let error = story.misreading * i64::from(month == 0 && meter == story.troubled);
            steps.push((own.rounds[month], Step::Read { meter, error }));
            close = close.max(own.rounds[month]);
        }
        steps.push((close, Step::Close(month)));
    }
    steps.sort();
    steps.dedup();

    // A locked month takes no correction, so this one precedes October's approval.
    let close = |month| {
        steps
            .iter()
            .find(|it| it.1 == Step::Close(month))
            .unwrap()
            .0
    };
    let corrected = (close(0) + story.correction_delay).min(close(1) - DAY / 4);
    steps.push((corrected, Step::Correct));
    steps.sort();
    steps
}

/// The total register in kWh, followed by any time-of-use registers.
fn registers(park: &Park, meter: usize, when: usize, error: i64) -> Vec<String> {
    let is_new = meter == park.story.troubled && when > park.story.replacement;
    let installed = if is_new { park.story.replacement } else { 0 };
    let mut bands = park.meters[meter].advances(installed..when);
    bands[1] += error;

    let shown = bands.into_iter().filter(|_| park.meters[meter].has_bands);
    let all = [bands.iter().sum()].into_iter().chain(shown);
    all.map(|it: i64| format!("{:.3}", it as f64 / 1e3))
        .collect()
}

fn row(park: &Park, meter: usize, when: usize, error: i64) -> String {
    format!(
        "M{meter},{},{}",
        time(when),
        registers(park, meter, when, error).join(",")
    )
}

fn replacement_form(park: &Park, when: usize) -> String {
    let meter = park.story.troubled;
    let mut query = format!(
        "form=replacement&meter={}&at={}&ratio={}",
        meter + 1,
        time(when),
        park.meters[meter].ratio
    );
    for (band, register) in ["", "0", "1", "2", "3"]
        .iter()
        .zip(registers(park, meter, when, 0))
    {
        write!(query, "&last{band}={register}&start{band}=0").unwrap();
    }
    query
}

fn perform(office: &mut Office, park: &Park, when: usize, step: Step) -> Vec<Doubt> {
    let day = &time(when)[..10];
    match step {
        Step::Read { meter, error } => read(office, &row(park, meter, when, error)),
        Step::MoveOut => {
            let doubts = form(office, &format!("form=move-out&point=3&from={day}"));
            office.advance(&time(when + 8));
            let (_, bills) = office.desk().closing_statement("shop");
            assert_eq!(recalculate(&bills.last().unwrap().document()), Ok(()));
            doubts
        }
        Step::MoveIn => {
            let file = format!(
                "participant,building,connection,meter,asset,from\nsuccessor,3,5kW,load,M4,{day}\n"
            );
            list(office, &file, day)
        }
        Step::Replace => form(office, &replacement_form(park, when)),
        Step::Correct => {
            let meter = park.story.troubled;
            office.replace_readings(&sheet(&row(park, meter, park.meters[meter].rounds[0], 0)));
            Vec::new()
        }
        Step::Close(month) => {
            if park.story.shares_losses {
                assert_eq!(office.share(), [""; 0], "{}", MONTHS[month]);
            }
            approve(office, MONTHS[month]);
            Vec::new()
        }
    }
}
