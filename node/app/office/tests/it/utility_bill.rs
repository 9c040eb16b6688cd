//! The utility's bill with its lines, and what the tenants pay of it.
//!
//! In October, the mill uses 6,000 kWh at the peak and 4,000 in the valley, and the shop 1,500 and
//! 500. The main meter counts 12,240 kWh, so 240 are lost.

pub(crate) mod bands;
mod choices;
mod hours;

use wattle_formats::billing::UtilityBill;
use wattle_formats::books::{CheckCode, OverchargeAnswer, OverchargeObstacle};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::record::{BasicCharge, DemandLine, UtilityLines};
use wattle_market::units::WattHours;
use wattle_office::Records as _;
use wattle_office::plan::utility_bill::UtilityBillRequest;
use wattle_office::plan::{DoubtCode, pass_on};
use wattle_office::review::Reviewed;
use wattle_office::{entry, values};
use wattle_reports::overcharge::PeriodExcess;

use super::bills::two_band_prices;
use super::office::{Office, at, month, price, uniform, yuan};

const SHEET: &str = "\
2026年10月电费表
租户,表号,容量(kVA),上月峰,上月谷,本月峰,本月谷
mill,K1,200,0,0,6000,4000
shop,K2,50,0,0,1500,500
园区总表,K0,,0,0,7650,4590
";
/// A market buyer, whose valley costs nearly as much as its peak: 4,972.50 and 2,754.00 CNY.
const LINES: &str = "choices=1&hours=valley 20:00-8:00, peak 8:00-20:00&peak_kwh=7650&peak_price=0.65&\
    valley_kwh=4590&valley_price=0.60";

fn park(more_rows: &str) -> Office {
    let mut office = super::billing_sheet::park();
    let [table, _] = two_band_prices([1.10, 0.30], 0.0);
    office.submit(table.action(at("2026-10-01")).backdate("the table"));
    office.upload_sheet(&format!("{SHEET}{more_rows}"), &[]);
    office
}

fn entered(more_rows: &str, query: &str) -> Office {
    let mut office = park(more_rows);
    office.enter_utility_bill("2026-10", &format!("{LINES}&{query}"));
    office.share();
    office
}

#[test]
fn tenants_pay_the_bills_own_prices_and_a_surcharge_only_if_that_is_chosen() {
    for (query, bills) in [
        ("", ["mill 7,800.00", "shop 1,800.00"]),
        ("bill_at=on", ["mill 6,300.00", "shop 1,275.00"]),
        (
            "bill_at=on&surcharge=0.05",
            ["mill 6,800.00", "shop 1,375.00"],
        ),
    ] {
        assert_eq!(
            entered("", &format!("purchases=7726.50&{query}")).bills("2026-10"),
            bills
        );
    }
}

#[test]
fn remainder_needs_a_reason_above_one_percent_and_is_billed_only_if_ticked() {
    // It is 122.40 CNY, or one fen per kWh.
    let query = "purchases=7848.90&bill_at=on";
    let office = park("");
    let refused = office
        .desk()
        .utility_bill_form("2026-10", &format!("{LINES}&{query}"))
        .form
        .review;
    assert!(refused.unwrap().unwrap_err().contains("122.40"));

    let query = format!("{query}&remainder_reason=deviation");
    assert_eq!(entered("", &query).bills("2026-10")[0], "mill 6,300.00");
    assert_eq!(
        entered("", &format!("{query}&remainder=on")).bills("2026-10")[0],
        "mill 6,400.00"
    );
}

#[test]
fn band_with_hours_needs_a_price_to_bill_at() {
    let lines = LINES.replace("peak 8:00-20:00", "peak 8:00-18:00, sharp 18:00-20:00");
    let query = format!("{lines}&purchases=7726.50&bill_at=on");
    let form = park("").desk().utility_bill_form("2026-10", &query).form;
    let refusal = form.review.unwrap().unwrap_err();
    assert!(refusal.contains("has hours but no price"), "{refusal}");
}

#[test]
fn capacity_is_divided_by_kva_and_the_roof_takes_no_share() {
    let roof = "屋顶光伏,K9,100,0,0,0,0\n";
    let query = format!(
        "{LINES}&purchases=15616.50&capacity=300&basic_price=26.3&bill_at=on&pass_capacity=on"
    );
    let mut office = park(roof);
    let reviewed = office.desk().utility_bill("2026-10", &query);
    assert!(reviewed.notes().iter().any(|it| it
        == "The landlord bears 1,315.00 CNY of that charge, for the kVA that no tenant pays."));

    office.sign(&reviewed);
    assert_eq!(office.bills("2026-10"), ["mill 11,560.00", "shop 2,590.00"]);
}

#[test]
fn month_that_loses_money_says_how_much_without_advice() {
    let mut office = entered(
        "",
        "purchases=15616.50&capacity=300&basic_price=26.3&bill_at=on",
    );
    let reconciled = office.oldest_draft().1;
    let findings = office.at_counter(|park, _| pass_on::findings(&reconciled, park));
    assert_eq!(findings, ["The landlord loses 8,041.50 CNY in this month."]);
}

#[test]
fn demand_charge_is_refused_while_no_tenant_has_a_kva() {
    let mut office = super::billing_sheet::park();
    let sheet = "2026年10月电费表\n租户,表号,上月读数,本月读数\nmill,K1,0,12000\n";
    office.upload_sheet(sheet, &[]);

    // The form does not offer the choice, but the command has it.
    let bill = UtilityBill {
        imported: WattHours(12_240_000),
        exported: WattHours::ZERO,
        amount: yuan("9000"),
        reference: "U1".to_owned(),
    };
    let mut lines = UtilityLines::new(month("2026-10"));
    lines.basic = Some(BasicCharge::demand(40_000, price("40")));
    let mut request = UtilityBillRequest::new(lines.month, bill);
    request.lines = Some(lines);
    request.pass_on.capacity = Some(true);

    let refusal = office.at_counter(|park, records| {
        pass_on::enter(&request, &records.billing().unwrap(), park, records).err()
    });
    assert!(refusal.unwrap().what.contains("kVA, which is missing"));
}

#[test]
fn preview_includes_the_shared_energy() {
    let rows = |choice: &str| {
        let query = format!("{LINES}&purchases=7726.50&bill_at=on&{choice}");
        let office = park("");
        let desk = office.desk();
        let effect = desk.utility_bill("2026-10", &query).effect().clone();
        format!("{:?}", effect.rows())
    };
    let [plain, sharing] = ["", "losses=on"].map(rows);
    assert!(plain.contains("151.50"), "{plain}");
    // With the losses, the two bills add up to the utility's 7,726.50.
    for amount in ["→ 6,426.00", "→ 1,300.50", "→ 0.00"] {
        assert!(sharing.contains(amount), "{sharing}");
    }
}

#[test]
fn month_that_sold_more_peak_energy_than_it_bought_is_not_cleared_on_any_reading_day() {
    let verdict = |date: &str, peak: u32| {
        let mut office = super::billing_sheet::park();
        let [table, _] = two_band_prices([1.10, 0.30], 0.0);
        office.submit(table.action(at("2026-10-01")).backdate("the table"));
        let valley = 12_000 - peak;
        office.upload_sheet(
            &format!(
                "2026年10月电费表\n抄表日期：{date}\n租户,表号,上月峰,上月谷,本月峰,本月谷\n\
                 mill,K1,0,0,{peak},{valley}\n总表,K0,0,0,6120,6120\n"
            ),
            &[],
        );
        office.enter_utility_bill(
            "2026-10",
            "choices=1&hours=valley 20:00-8:00, peak 8:00-20:00&peak_kwh=6120&peak_price=1.10&\
             valley_kwh=6120&valley_price=0.30&purchases=8568&bill_at=on",
        );

        let month = office.oldest_draft().1;
        let doubts = PeriodExcess::of(std::slice::from_ref(&month))
            .unwrap()
            .doubts();
        (month.overcharge.unwrap().answer, doubts.concat())
    };

    for (date, answer) in [
        ("2026-11-01", OverchargeAnswer::Excess),
        ("2026-10-15", OverchargeAnswer::CannotTell),
    ] {
        assert_eq!(
            verdict(date, 6_000),
            (OverchargeAnswer::NoneFound, String::new())
        );
        let (found, doubts) = verdict(date, 8_800);
        assert_eq!(found, answer, "{date}");
        assert!(
            doubts.contains("8,800 kWh") && doubts.contains("6,120 kWh"),
            "{doubts}"
        );
    }
}

#[test]
fn power_factor_penalty_reaches_the_tenants_only_if_it_is_passed_on() {
    let total = |query: &str| {
        let mut office = entered(
            "",
            &format!("purchases=8326.50&power_factor=600&bill_at=on&{query}"),
        );
        office.oldest_draft().1.money.bills
    };
    assert_eq!(total(""), yuan("7575"));
    assert_eq!(total("pass_power_factor=on"), yuan("8175"));
}

#[test]
fn added_transformer_losses_are_shared_and_fail_no_check() {
    // The utility adds 600 kWh to the peak, so 840 kWh are 7% of the tenants' energy.
    let lines = LINES.replace("peak_kwh=7650", "peak_kwh=8250");
    let mut office = park("");
    let query = format!("{lines}&purchases=8116.50&added_losses=600&bill_at=on&losses=on");
    let reviewed = office.desk().utility_bill("2026-10", &query);
    assert!(
        reviewed
            .doubts()
            .iter()
            .all(|it| it.code != DoubtCode::UtilityEnergy)
    );
    office.sign(&reviewed);
    office.share();

    assert_eq!(office.bills("2026-10"), ["mill 6,741.00", "shop 1,364.25"]);
    let reconciled = office.oldest_draft().1;
    assert!(reconciled.failure(CheckCode::UtilityEnergy).is_none());
    assert_eq!(
        reconciled.overcharge.unwrap().answer,
        OverchargeAnswer::NoneFound
    );
}

/// The roof's 600 kWh raise the losses to 840 kWh, if none of them left the park.
const ROOF: &str = "屋顶光伏,K9,10,0,0,600,0\n";

#[test]
fn losses_of_a_park_with_a_roof_are_shared_only_once_its_export_is_stated() {
    let query = "purchases=7726.50&bill_at=on&losses=on";
    for unknown in ["", "exported=0"] {
        let mut office = entered(ROOF, &format!("{query}&{unknown}"));
        assert_eq!(office.oldest_draft().1.billed_export(), None);
        assert_eq!(office.bills("2026-10")[0], "mill 6,300.00");
    }

    let mut office = entered(ROOF, &format!("{query}&no_export=on"));
    assert_eq!(
        office.oldest_draft().1.billed_export(),
        Some(WattHours::ZERO)
    );
    assert_eq!(office.bills("2026-10")[0], "mill 6,741.00");
}

#[test]
fn stated_zero_does_not_override_an_export_meter_that_advanced() {
    let rows = format!("{ROOF}总表反向,K8,,0,0,240,0\n");
    let mut office = entered(&rows, "purchases=7726.50&bill_at=on&losses=on&no_export=on");
    assert_eq!(
        office.oldest_draft().1.energy.exported,
        Some(WattHours(240_000))
    );
    assert_eq!(office.bills("2026-10")[0], "mill 6,615.00");
}

#[test]
fn utilitys_export_replaces_an_export_register_that_did_not_advance() {
    let rows = format!("{ROOF}总表反向,K8,,0,0,0,0\n");
    let query = "purchases=7726.50&bill_at=on&losses=on&exported=240&exports=96";
    let mut office = entered(&rows, query);

    let reconciled = office.oldest_draft().1;
    assert_eq!(reconciled.energy.exported, Some(WattHours(240_000)));
    assert_eq!(office.bills("2026-10")[0], "mill 6,615.00");
}

#[test]
fn fee_can_pass_on_a_demand_charge() {
    // The utility charges 50 kW at 40 CNY, and the fees are 1,600 and 400 CNY.
    let sheet = SHEET
        .replace("容量(kVA)", "固定费用")
        .replace("K1,200", "K1,1600")
        .replace("K2,50", "K2,400");
    let mut office = super::billing_sheet::park();
    let [table, _] = two_band_prices([0.65, 0.60], 0.0);
    office.submit(table.action(at("2026-10-01")).backdate("the table"));
    office.upload_sheet(&sheet, &["column:固定费用=fee"]);
    let query = format!("{LINES}&purchases=9726.50&demand=50&basic_price=40");
    office.enter_utility_bill("2026-10", &query);

    assert_eq!(office.bills("2026-10"), ["mill 7,900.00", "shop 1,675.00"]);
    let verdict = office.oldest_draft().1.overcharge.unwrap();
    assert_ne!(verdict.answer, OverchargeAnswer::Excess);
}

#[test]
fn peak_energy_that_the_utility_never_supplied_gets_no_weight() {
    let answer = |tenant: &str| {
        let sheet = format!(
            "2026年10月电费表\n租户,表号,上月峰,上月谷,本月峰,本月谷\nmill,K1,0,0,{tenant}\n\
             园区总表,K0,0,0,3000,9000\n"
        );
        let mut office = super::billing_sheet::park();
        let [table, _] = two_band_prices([1.10, 0.30], 0.0);
        office.submit(table.action(at("2026-10-01")).backdate("the table"));
        office.upload_sheet(&sheet, &[]);
        let bill = "choices=1&hours=valley 20:00-8:00, peak 8:00-20:00&peak_kwh=3000&\
            peak_price=1.10&valley_kwh=9000&valley_price=0.30&purchases=6000";
        office.enter_utility_bill("2026-10", bill);
        office.oldest_draft().1.overcharge.unwrap().answer
    };

    assert_eq!(answer("3000,9000"), OverchargeAnswer::NoneFound);
    assert_eq!(answer("9000,3000"), OverchargeAnswer::Excess);
}

#[test]
fn band_prices_reveal_a_spread_that_the_utility_lacks_unless_they_come_late() {
    // The shop pays 1,800 CNY. Its kWh cost 1,275 at the utility's prices, plus 10%.
    let mut office = entered("", "purchases=7726.50");
    let verdict = office.oldest_draft().1.overcharge.unwrap();
    assert_eq!(verdict.tenants[1].excess, Some(yuan("397.50")));

    // The table's prices, scaled to the same total, would excuse a part of that.
    office.close("2026-10");
    let mut lines = office.desk().park().registry.utility_lines()[0].clone();
    lines.prices[1] = Some(price("0.92"));
    lines.prices[3] = Some(price("0.15"));
    office.submit(lines.action());
    let later = office.desk().reconciled("2026-10").overcharge.unwrap();
    assert!(later.excess < verdict.excess);
    assert!(
        later
            .obstacles
            .contains(&OverchargeObstacle::ReplacedUtilityBill)
    );
}

#[test]
fn record_after_the_approval_changes_no_shared_losses_and_is_listed() {
    let mut office = entered(ROOF, "purchases=7726.50&bill_at=on&losses=on&no_export=on");
    office.close("2026-10");
    let mut lines = office.desk().park().registry.utility_lines()[0].clone();
    lines.has_no_export = false;
    office.submit(lines.action());

    assert!(
        !office
            .desk()
            .reconciled("2026-10")
            .listed_changes
            .is_empty()
    );
    // With an unknown export, this correction would refund all shared losses.
    office.enter("form=reading&meter=4&at=2026-11-01T00:00&register=610&reason=misread");
    assert_eq!(office.bills("2026-10")[0], "mill 6,741.00");
    assert_eq!(office.desk().unsettled(), []);
}

#[test]
fn demand_line_that_stood_alone_is_no_change_when_it_is_entered_with_its_bill() {
    let mut office = park("");
    office.enter_utility_bill("2026-10", "imported=12240&purchases=10126.50");
    let mut line = DemandLine::new(month("2026-10"), 60_000, price("40"));
    line.bands = Some([0, 7_650_000, 0, 4_590_000, 0].map(WattHours));
    let windows = ["peak=08:00-20:00", "valley=00:00-24:00"];
    line.windows = windows.map(|text| values::window(text).unwrap()).to_vec();
    office.submit(line.action());
    office.close("2026-10");

    // These are the demand lines that `treasurer bill record --replace` would sign.
    let entered = |fields: &[(&str, &str)]| {
        let desk = office.desk();
        let park = desk.park();
        let records = &mut desk.records();
        let status = records.billing().unwrap();
        let bill = records.closed_months().remove(0).bill.unwrap();
        let mut request = UtilityBillRequest::new(line.month, bill);
        request.reason = Some("again".to_owned());
        let given = fields
            .iter()
            .map(|&(name, text)| (name.into(), text.into()));
        entry::utility_bill::fill(&mut request, &given.collect(), park).unwrap();

        let planned = pass_on::enter(&request, &status, park, records).unwrap();
        let lines = planned.plan.actions.into_iter().map(|action| match action {
            Action::Record(record) => record.demand_line(),
            _ => None,
        });
        Vec::from_iter(lines.flatten())
    };
    let same = [
        ("demand", "60"),
        ("basic_price", "40"),
        ("peak_kwh", "7650"),
        ("valley_kwh", "4590"),
        ("hours", "valley 20:00-8:00, peak 8:00-20:00"),
    ];
    assert_eq!(entered(&same), []);
    assert_eq!(entered(&same[..2]), []);

    let [changed] = &entered(&[("demand", "70")])[..] else {
        panic!("another demand must be recorded");
    };
    assert_eq!(changed.watts, 70_000);
    assert_eq!(changed.bands, line.bands);
    assert_eq!(changed.windows, line.windows);
}

#[test]
fn next_months_prices_are_provisional_until_its_bill_is_entered() {
    let office = entered("", "purchases=7726.50&bill_at=on");
    let desk = office.desk();
    let awaits =
        ["2026-10", "2026-11"].map(|it| desk.park().registry.awaits_utility_prices(month(it)));
    assert_eq!(awaits, [false, true]);
}

/// Passes on the capacity charge in a park whose list gave two of three tenants this rating.
pub(crate) fn capacity_for_ratings(rating: &str) -> Reviewed {
    let mut office = Office::empty(at("2026-11-01"), EDITIONS.newest());
    office.submit(uniform("0.80").action(at("2026-11-01")));
    let list = format!(
        "participant,building,connection,meter,asset,register\nmill,1,90kW,load,A,0kWh\n\
         shop,2,{rating},load,B,0kWh\ncafe,3,{rating},load,C,0kWh\n"
    );
    office.import_list(&list, "from=2026-11-01T00:00");
    office.advance("2026-12-02");
    let bill = "choices=1&imported=30000&purchases=25000&capacity=300&basic_price=26.3&\
        pass_capacity=on";
    office.desk().utility_bill("2026-11", bill)
}
