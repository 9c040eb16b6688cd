//! A tenant who builds a roof stays the same tenant.

use wattle_formats::bill::LineKind;
use wattle_formats::books::CheckOutcome;
use wattle_formats::event::Action;
use wattle_market::point::PointId;
use wattle_office::directory;
use wattle_office::plan::demand;
use wattle_office::plan::plant::{self, PlantRequest, Wiring};

use super::super::office::{MILL, Office, SHOP, at, month, uniform, yuan};
use super::{START, form, list, new_park, read};

/// The mill pays 0.90 CNY/kWh and 300 CNY a month. The shop's meter is behind the mill's.
fn park() -> Office {
    let mut office = new_park(1);
    office.submit(uniform("0.80").action(at(START)));
    let file = "participant,building,connection,meter,asset,register (kWh),mode,profile,parent,fixed price,fee\n\
        mill,1,400kW,load,MILL,0,periodic,flat,,0.90,300\n\
        shop,2,40kW,load,SHOP,0,periodic,flat,MILL,,\n";
    list(&mut office, file, START);
    office.advance("2026-09-16T10:00");
    office
}

/// The mill's September in kWh and nano-yuan, by kind of line.
fn lines(office: &Office, kind: LineKind) -> (i128, i128) {
    let bill = office.desk().bill(MILL, "2026-09");
    assert!(!bill.is_closing);
    let own = bill.items.iter().filter(|it| it.kind == kind);
    own.fold((0, 0), |sum, it| {
        (sum.0 + it.energy / 1_000, sum.1 + it.amount)
    })
}

/// Closes September, in which no meter may be due and no check may fail.
fn close(office: &mut Office) {
    let (_, reconciled) = office.oldest_draft();
    assert_eq!(reconciled.count(CheckOutcome::Failed), 0, "{reconciled:?}");
    assert_eq!(reconciled.failed_bills().count(), 0);
    let round = office.at_counter(|park, records| directory::meters(park, records));
    assert!(round.values().all(|it| !it.is_due), "{round:?}");

    office.close("2026-09");
    assert_eq!(office.desk().billed(SHOP, "2026-09"), "2,400.00");
}

#[test]
fn a_plant_behind_the_meter_keeps_the_lease_and_the_sub_meter() {
    let mut office = park();
    form(
        &mut office,
        "form=plant&point=1&from=2026-09-16&power=100&wiring=behind&register1=16500\
         &generation-asset=ROOF&generation=0&generation-ratio=1&import=16500&export=0",
    );
    office.advance("2026-10-02");
    super::upload(
        &mut office,
        "asset,date,import register (kWh),export register (kWh)\nMILL,2026-10-01,28000,1000\n",
    );
    read(&mut office, "SHOP,2026-10-01,3000\nROOF,2026-10-01,6000");
    close(&mut office);

    // The connection counted 28,000 kWh in and 1,000 out, and the shop used 3,000.
    let (bought, cost) = lines(&office, LineKind::GridEnergy);
    let (sold, _) = lines(&office, LineKind::FeedIn);
    assert_eq!(bought - sold, 24_000);
    assert!((cost - bought * 900_000_000).abs() <= i128::from(yuan("1").0));
    assert_eq!(lines(&office, LineKind::Fee).1, yuan("300").0.into());
}

#[test]
fn a_plant_on_the_parks_side_keeps_the_meter() {
    let mut office = park();
    form(
        &mut office,
        "form=plant&point=1&from=2026-09-16&power=100&wiring=before&register1=16500\
         &generation-asset=ROOF&generation=0&generation-ratio=1",
    );
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-10-01,33000\nSHOP,2026-10-01,3000\nROOF,2026-10-01,6000",
    );
    close(&mut office);

    let (bought, _) = lines(&office, LineKind::GridEnergy);
    let (sold, _) = lines(&office, LineKind::FeedIn);
    assert_eq!(bought - sold, 24_000);
    assert_eq!(lines(&office, LineKind::Fee).1, yuan("300").0.into());
}

#[test]
fn a_plant_does_not_double_the_demand_charge() {
    let mut office = park();
    form(
        &mut office,
        "form=lease&point=1&month=2026-09&demand=40&reason=agreed",
    );
    form(
        &mut office,
        "form=plant&point=1&from=2026-09-16&power=100&wiring=before&register1=16500\
         &generation-asset=ROOF&generation=0&generation-ratio=1",
    );
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-10-01,33000\nSHOP,2026-10-01,3000\nROOF,2026-10-01,6000",
    );
    for point in [1, 3].map(PointId) {
        let desk = office.desk();
        let plan = demand::plan(point, month("2026-09"), 80_000, "register", desk.park());
        office.sign(&desk.review(plan));
    }
    close(&mut office);

    assert_eq!(lines(&office, LineKind::Demand).1, yuan("3200").0.into());
}

#[test]
fn a_plant_is_registered_once_and_a_meter_that_stays_keeps_its_register() {
    let mut office = park();
    let query = "form=plant&point=1&from=2026-09-16&power=100&wiring=behind&register1=16500\
                 &generation=0&generation-ratio=1&export=0&import=0";
    let problem = office.desk().form(query).form.review.unwrap().unwrap_err();
    assert!(problem.contains("cannot show both"), "{problem}");

    form(&mut office, &format!("{query}&import-asset=NEW"));
    let again = PlantRequest::new(PointId(1), at("2026-09-16"), 100_000, Wiring::BehindMeter);
    let refusal = office.at_counter(|park, records| plant::plan(&again, park, records));
    assert!(
        format!("{refusal:?}").contains("continues as point 3"),
        "{refusal:?}"
    );
}

#[test]
fn the_preview_names_what_ends_and_a_two_way_meter_needs_both_readings() {
    let office = park();
    let query = "form=plant&point=1&from=2026-09-17&power=100&wiring=behind&generation=0\
                 &generation-ratio=1&import=0";
    let problem = office.desk().form(query).form.review.unwrap().unwrap_err();
    assert!(problem.contains("export"), "{problem}");

    let mut office = office;
    let instruction = Action::SetStandingInstruction {
        point: PointId(1),
        enrolled: true,
        ask_limit: Default::default(),
        bid_limit: None,
    };
    office.submit_as(MILL, instruction);
    let preview = format!(
        "{:?}",
        office.desk().task(&format!("{query}&export=0")).preview()
    );
    assert!(
        preview.contains("Automatic trading") && preview.contains("SHOP"),
        "{preview}"
    );
}
