//! Common areas and losses on the bills.
//!
//! In October, the mill uses 31,000 kWh and the shop 3,100. The lobby uses 1,705 and the losses are
//! 1,023, which together make 8% of the tenants' 34,100.

use wattle_formats::books::CheckCode;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::WattHours;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_reports::reconciliation::notice;
use wattle_words::document::{Document, Report as _};

use super::office::{MILL, Office, SHOP, at, month, uploaded};

const LANDLORD: ParticipantId = ParticipantId(0);
const SHARE_ALL: &str = "form=sharing&month=2026-10&common3=on&losses=on";
const OCTOBER: [&str; 4] = ["MAIN,368.28", "MILL,4100", "SHOP,3100", "LOBBY,1705"];

fn park() -> Office {
    let mut office = Office::before_october(EDITIONS.newest());
    let lobby = "participant,building,connection,meter,asset,register,ratio,mode,profile\n\
        park-operator,3,50kW,load,LOBBY,0kWh,1,periodic,flat\n";
    office.import_list(lobby, "from=2026-10-01T00:00");
    office.advance("2026-11-02");
    office
}

fn read(office: &mut Office, day: &str, registers: &[&str]) {
    let rows = registers.iter().map(|it| format!("{it},{day} 00:00\n"));
    let file = format!("表号,本期示数(kWh),抄表时间\n{}", String::from_iter(rows));
    let desk = office.desk();
    let reviewed = desk.review(uploaded(&file, desk.park(), &mut desk.records()));
    office.sign(&reviewed);
}

/// October is read and shared, and the utility charges the tenants' own price.
fn shared() -> Office {
    let mut office = park();
    office.enter(SHARE_ALL);
    read(&mut office, "2026-11-01", &OCTOBER);
    office.enter_utility_bill("2026-10", "imported=36828&amount=29462.40");
    assert_eq!(office.share(), [""; 0]);
    office
}

fn billed(office: &Office) -> [String; 3] {
    [MILL, SHOP, LANDLORD].map(|id| office.desk().billed(id, "2026-10"))
}

fn text(document: &Document) -> String {
    let mut text = Vec::new();
    document.write_text(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn bills_and_public_notice_itemize_the_shared_energy() {
    let mut office = shared();
    assert_eq!(billed(&office), ["26,784.00", "2,678.40", "1,364.00"]);
    office.close("2026-10");
    let desk = office.desk();
    let bill = text(&desk.bill(SHOP, "2026-10").document());
    for part in [
        "Shared energy 2,480.00 CNY 8.00 % 198.40",
        "(common areas 1,705.000 kWh + losses 1,023.000 kWh)",
        "÷ all other use 34,100.000 kWh = 8.00 %",
        "3,100.000 kWh from the grid × 8.00 % = 248.000 kWh",
    ] {
        assert!(bill.contains(part), "{part}\n{bill}");
    }
    assert!(!bill.contains("shared energy of"), "{bill}");

    // The tenants pay exactly the utility's bill, although the lobby is on two kinds of bills.
    let october = desk.reconciled("2026-10");
    let margin = october
        .checks
        .iter()
        .find(|it| it.code == CheckCode::Margin);
    assert_eq!(margin.unwrap().value, Some(0));
    let page = text(&notice(&october, "park"));
    for part in [
        "29,462.40",
        "On the tenants' bills 2,728.000",
        "landlord 0.000",
        "0.8640",
    ] {
        assert!(page.contains(part), "{part}\n{page}");
    }
    assert!(!page.contains("mill") && !page.contains("shop"), "{page}");
}

#[test]
fn approval_is_blocked_until_shared_energy_reflects_the_latest_readings() {
    let mut office = park();
    office.enter(SHARE_ALL);
    read(&mut office, "2026-11-01", &OCTOBER);
    let is_stopped = |office: &Office| {
        let desk = office.desk();
        let mut doubts = desk.doubts(desk.plan_approval("2026-10").0).into_iter();
        doubts.any(|it| it.code == DoubtCode::UnsignedChange && it.kind == DoubtKind::Missing)
    };
    assert!(is_stopped(&office));
    office.share();
    assert!(!is_stopped(&office));
    office.replace_readings("表号,本期示数(kWh),抄表时间\nSHOP,3200,2026-11-01 00:00\n");
    assert!(is_stopped(&office));
}

#[test]
fn estimated_energy_is_never_allocated_to_tenants_as_shared_energy() {
    for (unread, mill, remarks) in [("LOBBY", "24,800.00", 2), ("MAIN", "26,040.00", 1)] {
        let mut office = park();
        office.enter(SHARE_ALL);
        let others = Vec::from_iter(OCTOBER.into_iter().filter(|it| !it.starts_with(unread)));
        read(&mut office, "2026-11-01", &others);
        assert_eq!(office.share().len(), remarks, "{unread}");
        assert_eq!(billed(&office)[0], mill, "{unread}");
        let stops = office.approval_stops();
        let is_stopped = stops.iter().any(|it| it == "draft.common_area_unread");
        assert_eq!(is_stopped, unread == "LOBBY", "{stops:?}");
    }
}

#[test]
fn landlord_bears_the_shared_energy_of_a_fixed_price_tenant() {
    let mut office = shared();
    office.enter("form=lease&point=2&month=2026-10&fixed-price=0.85");
    office.share();
    assert_eq!(billed(&office)[..2], ["26,784.00", "2,635.00"]);
    let shared = office.oldest_draft().1.shared_energy.unwrap();
    assert_eq!(shared.retained(), WattHours(248_000));
}

#[test]
fn shared_energy_rate_replaces_the_fixed_loss_uplift_only_in_its_own_month() {
    let mut office = park();
    let terms = BillingTerms {
        loss_bp: 300,
        ..BillingTerms::default()
    };
    let from = at("2026-10-01");
    office.submit(Action::SetBillingTerms { from, terms }.backdate("agreed"));
    read(&mut office, "2026-11-01", &OCTOBER);
    let rates = |office: &mut Office| {
        office.share();
        let registry = &office.state().registry;
        ["2026-10-01", "2026-11-01"].map(|day| registry.billing_terms_at(at(day)).loss_bp)
    };
    assert_eq!(rates(&mut office), [300, 300]);
    office.enter(SHARE_ALL);
    assert_eq!(rates(&mut office), [800, 300]);
    office.enter("form=sharing&month=2026-10&common3=on");
    assert_eq!(rates(&mut office), [500, 300]);
    office.enter("form=sharing&month=2026-10");
    assert_eq!(rates(&mut office), [300, 300]);
    assert_eq!(office.oldest_draft().1.shared_energy, None);
}

#[test]
fn reading_correction_recomputes_the_shared_energy_rate_and_debits_no_neighbor() {
    // With 3,782 kWh for the shop, 2,046 kWh are 5.88% of 34,782. With 2,418, the rate is 10.20%.
    for (register, mill, shop) in [
        (3_782, "26,258.24", "3,203.51"),
        (2_418, "26,784.00", "2,131.71"),
    ] {
        let mut office = shared();
        office.close("2026-10");
        office.enter(&format!(
            "form=reading&meter=3&at=2026-11-01T00:00&register={register}&reason=misread"
        ));
        assert_eq!(billed(&office)[..2], [mill, shop]);
        assert_eq!(office.desk().unsettled(), []);
    }
}

#[test]
fn only_the_landlords_points_can_be_common_areas_and_only_in_unlocked_months() {
    let mut office = shared();
    let refusal = |office: &Office, point, name| {
        let rule = wattle_formats::record::SharingRule::new(month(name), vec![point], false);
        office.at_counter(|park, records| {
            let status = wattle_office::Records::billing(records).unwrap();
            wattle_office::plan::shared_energy::set_rule(&rule, &status, park).err()
        })
    };
    let [shop, lobby] = [2, 3].map(wattle_market::point::PointId);
    assert!(
        refusal(&office, shop, "2026-10")
            .unwrap()
            .what
            .contains("landlord")
    );
    assert_eq!(refusal(&office, lobby, "2026-10"), None);
    office.close("2026-10");
    assert!(refusal(&office, lobby, "2026-10").is_some());
    assert_eq!(refusal(&office, lobby, "2026-11"), None);
}
