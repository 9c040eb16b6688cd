//! A landlord's own billing sheet, uploaded in a browser to a park that starts with October. Its
//! tariff is 0.80 CNY/kWh.

mod fees;
mod later;
mod layouts;
mod papers;
mod payers;
pub(crate) mod reading_day;
mod roles;
pub(crate) mod surroundings;
pub(crate) mod workbook;

use std::sync::{LazyLock, Mutex};

use wattle_formats::edition::EDITIONS;
use wattle_office::Fields;
use wattle_office::billing_sheet::{Conversion, SheetAmounts};
use wattle_office::entry::task;
use wattle_office::review::review;
use wattle_office::upload::Upload;
use wattle_reports::comparison::Comparison;

use super::office::{Office, at, uniform};

/// The park on 3 November, without any tenant.
pub(crate) fn park() -> Office {
    static PARK: LazyLock<Mutex<Office>> = LazyLock::new(|| {
        let mut office = Office::empty(at("2026-10-01"), EDITIONS.newest());
        office.submit(uniform("0.80").action(at("2026-10-01")));
        office.advance("2026-11-03");
        office.use_browser();
        Mutex::new(office)
    });
    PARK.lock().unwrap().clone()
}

/// What the page said while a sheet was signed.
#[derive(Debug, Default)]
pub(crate) struct Uploaded {
    /// The questions, doubts and rows that needed the clerk's attention.
    pub(crate) raised: Vec<String>,
    pub(crate) notes: Vec<String>,
    missing: usize,
    signatures: usize,
    /// The steps that waited for the terminal.
    requests: usize,
    amounts: Option<SheetAmounts>,
    /// What a command says about the unclear rows and columns.
    missing_facts: Vec<String>,
    /// The form that each row offers for its meter's replacement.
    replacements: Vec<Fields>,
}

impl Office {
    /// Uploads a sheet with some answers, confirms every doubt, and leaves open rows for later.
    pub(crate) fn upload_sheet(&mut self, file: &str, answers: &[&str]) -> Uploaded {
        self.import_sheet(file.as_bytes(), answers)
    }

    pub(crate) fn import_sheet(&mut self, file: &[u8], answers: &[&str]) -> Uploaded {
        let fields = answers
            .iter()
            .zip(0..)
            .fold(Fields::default(), |all, (it, index)| {
                all.with(&format!("as:{index:03}"), it)
            });
        let request = format!("{}\n", fields.address("").trim_start_matches('?'));
        let upload = Upload::of_sheet(&[request.as_bytes(), file].concat());
        let mut result = Uploaded::default();
        if let Some(stop) = upload.file.stop {
            result.raised.push(stop.text);
            return result;
        }

        while self.sign_sheet(upload.sheet.as_ref().unwrap(), &mut result) {
            assert!(result.signatures < 3, "the same rows are registered again");
        }
        result.raised.dedup();
        result
    }

    /// Signs the sheet's next step. Returns whether another follows.
    fn sign_sheet(
        &mut self,
        sheet: &wattle_files::sheet::BillingSheet,
        result: &mut Uploaded,
    ) -> bool {
        let desk = self.desk();
        let park = desk.park();
        let conversion = match Conversion::of(sheet, park, &desk.records()) {
            Ok(conversion) => conversion,
            Err(refusal) => {
                result.raised.push(refusal.what);
                return false;
            }
        };
        let records = || {
            let mut records = desk.records();
            records.log.omits_effect = true;
            records
        };
        let check = &mut |list: &Fields| {
            let mut form = task::check(list, park, &mut records())?;
            form.delegate(&|it| self.permits(it));
            Some(form)
        };
        let step = conversion.next_step(&Fields::default(), &[], check, &mut records());
        let reviewed = review(step.plan.clone(), park, &records()).unwrap();
        assert_eq!(reviewed.obstacle(), None);

        let rows = conversion.rows.iter();
        result
            .raised
            .extend(rows.clone().filter_map(|it| it.problem.clone()));
        result.raised.extend(
            step.readings
                .iter()
                .filter_map(|it| Some(it.1.stop.clone()?.text)),
        );
        result
            .raised
            .extend(reviewed.doubts().iter().map(|it| it.text.clone()));
        result.raised.extend(step.problem.clone());
        result.missing_facts.extend(
            conversion
                .missing_facts()
                .into_iter()
                .map(|doubt| doubt.text),
        );
        result.replacements =
            Vec::from_iter(rows.clone().filter_map(|row| row.replacement.clone()));
        result.notes.extend(
            rows.flat_map(|it| it.notes.clone())
                .chain(conversion.notes.clone()),
        );
        result.missing = conversion.missing.len();
        result.amounts = conversion.amounts();
        result.signatures += usize::from(!reviewed.actions().is_empty());
        result.requests += usize::from(step.waits);
        assert!(reviewed.actions().iter().all(|it| self.permits(it)));

        let continues = step.registers && step.problem.is_none();
        self.sign(&reviewed);
        self.sign_requests(reviewed.actions());
        continues
    }

    pub(crate) fn compare(&self, uploaded: &Uploaded) -> Comparison {
        let desk = self.desk();
        let amounts = uploaded.amounts.as_ref().unwrap();
        amounts.compare(&desk.proposal().0, &desk.customers, desk.park())
    }

    /// Each tenant's bill for a month, in the order of registration.
    pub(crate) fn bills(&self, month: &str) -> Vec<String> {
        let desk = self.desk();
        let tenants = desk.customers.iter().filter(|it| !it.is_landlord);
        Vec::from_iter(tenants.map(|it| format!("{} {}", it.name, desk.billed(it.id, month))))
    }
}

/// The missing facts, given the heading of a last column and the second row's tenant.
pub(crate) fn missing_facts(heading: &str, tenant: &str) -> Vec<wattle_office::plan::Doubt> {
    let file = format!(
        "房号,租户,表号,上期读数,本期读数,电费,{heading}\n\
         A101,铸件厂,K1,0,1000,800,35\nA102,{tenant},K2,0,300,240,20\n"
    );
    let sheet = wattle_files::sheet::read(file.as_bytes(), &Default::default()).unwrap();
    let office = park();
    let desk = office.desk();
    let conversion = Conversion::of(&sheet, desk.park(), &desk.records()).unwrap();
    conversion.missing_facts()
}

/// The bills of a sheet that needs no attention.
fn billed(file: &str, answers: &[&str]) -> Vec<String> {
    let mut office = park();
    assert_eq!(office.upload_sheet(file, answers).raised, [""; 0], "{file}");
    office.bills("2026-10")
}

fn table(comparison: &Comparison) -> String {
    Vec::from_iter(comparison.table().to_string().split_whitespace()).join(" ")
}

const OCTOBER: &str = "\
2026年10月电费表
租户,表号,互感器,上月读数,本月读数,用电量,电价(元/度),服务费(元/度),金额
铸件厂,K1,200:5,100,350,10000,0.80,0.15,9500
包装厂,K2,直通,500,2500,2000,,,1600
路灯,K3,1,0,300,300,,,
屋顶光伏,K4,10,20,320,3000,,,
园区总表,K0,100,7,101,9400,,,
";
const ROOF: &str = "row:K4=50kW";

#[test]
fn first_sheet_bills_a_price_with_its_service_charge_and_takes_the_terminal_once() {
    let mut office = park();
    let uploaded = office.upload_sheet(OCTOBER, &[ROOF]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!((uploaded.signatures, uploaded.requests), (2, 1));
    assert_eq!(
        office.bills("2026-10"),
        ["铸件厂 9,500.00", "包装厂 1,600.00"]
    );
    assert_eq!(office.compare(&uploaded).counts(), (2, 0));

    let energy = office.oldest_draft().1.energy;
    let kwh = [energy.imported, energy.generated].map(|it| it.unwrap().0 / 1_000);
    assert_eq!(
        kwh,
        [9_400, 3_000],
        "the main meter and the roof have their closing readings"
    );
    assert_eq!(office.upload_sheet(OCTOBER, &[]).signatures, 0);
}

#[test]
fn prices_before_vat_merged_readings_and_ditto_marks_give_the_landlords_bills() {
    let untaxed =
        "2026年10月电费表\n租户,表号,上期读数,本期读数,单价（不含税）\n甲,K1,0,10000,0.8\n";
    let raised = park().upload_sheet(untaxed, &[]).raised;
    assert!(raised[0].contains("qualified by"), "{raised:?}");
    assert_eq!(billed(untaxed, &["column:#5=price*1.13"]), ["甲 9,040.00"]);

    let dittos = "2026年10月电费表\n租户,表号,倍率,上期读数,本期读数,单价\n\
        甲,K1,40,100,200,1.2\n乙,K2,〃,50,500,〃\n";
    assert_eq!(billed(dittos, &[]), ["甲 4,800.00", "乙 21,600.00"]);

    let rooms = "2026年10月电费表\n租户,房号,用电量,单价\n甲,101,1000,1.2\n甲,102,,1.2\n";
    let mut office = park();
    office.import_sheet(&workbook::workbook(&[rooms.to_owned()], Some("C3:C4")), &[]);
    assert_eq!(office.bills("2026-10"), ["甲 1,200.00"]);
}

#[test]
fn plant_without_a_rating_is_left_for_later() {
    let mut office = park();
    assert_eq!(
        office.upload_sheet(OCTOBER, &[]).raised,
        ["the plant's rating in kW is missing"]
    );
    assert_eq!(office.upload_sheet(OCTOBER, &[ROOF]).raised, [""; 0]);
    assert_eq!(
        office.oldest_draft().1.energy.generated.unwrap().0,
        3_000_000
    );
}

#[test]
fn comparison_includes_shared_energy_and_names_the_part_that_differs() {
    let mut office = park();
    let uploaded = office.upload_sheet(OCTOBER, &[ROOF]);
    // The street lights' 300 kWh are 2.5% of the tenants' energy.
    office.enter("form=sharing&month=2026-10&common3=on");

    let compared = office.compare(&uploaded);
    assert_eq!(compared.counts(), (2, 2));
    let expected = "包装厂 1,600.00 1,640.00 40.00 Shared energy: 40.00, which the sheet seems not";
    assert!(table(&compared).contains(expected), "{}", table(&compared));
}

#[test]
fn tenant_with_several_meters_gets_one_bill_and_rent_is_not_compared() {
    let file = "\
        名称,表号,上月,本月,单价,电费,租金,合计金额\n\
        铸件厂,A1,0,1000,0.9,900,3000,3900\n\
        ,A2,0,500,0.9,450,,450\n\
        ,A3,0,200,1.2,240,,240\n";
    let mut office = park();
    let answers = ["column:#1=participant", "row:A2=tenant", "row:A3=tenant"];
    let uploaded = office.upload_sheet(file, &answers);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!(office.bills("2026-10"), ["铸件厂 1,590.00"]);
    assert_eq!(office.compare(&uploaded).counts(), (1, 0));
    assert_eq!(
        office.desk().park().registry.points.len(),
        2,
        "one for each price"
    );
}

#[test]
fn current_register_of_a_band_is_not_taken_for_rent() {
    let file = "October 2026\nTenant,Previous peak,Current peak,Previous valley,Current valley\n\
        mill,100,700,100,500\n";
    let mut office = park();
    let [table, _] = super::bills::two_band_prices([1.10, 0.30], 0.0);
    office.submit(table.action(at("2026-10-01")).backdate("the table"));

    let uploaded = office.upload_sheet(file, &["date=2026-10-31"]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!(office.bills("2026-10"), ["mill 780.00"]);
}

#[test]
fn sheet_without_amounts_says_that_the_money_was_not_compared() {
    let mut office = park();
    let uploaded = office.upload_sheet("租户,上月读数,本月读数\n铸件厂,10,1010\n", &[]);
    let verdict = office.compare(&uploaded).verdict();
    assert!(
        verdict.contains("money was not compared. The kWh agree for 1 of 1"),
        "{verdict}"
    );
}

#[test]
fn stated_energy_that_the_registers_do_not_give_is_doubted_before_anything_is_signed() {
    let file = "租户,上月读数,本月读数,用电量\n铸件厂,100,350,10000\n";
    let raised = park().upload_sheet(file, &[]).raised;
    assert!(
        raised[0].contains("states 10,000.00 kWh, but the readings and the ratio give 250.00"),
        "{raised:?}"
    );
}

#[test]
fn price_per_kwh_is_no_monthly_fee() {
    for (header, answer) in [
        ("服务费(元/度)", "column:#4=fee"),
        ("附加", "column:#4=fee"),
    ] {
        let file = format!("租户,上月读数,本月读数,{header}\n铸件厂,0,1000,0.15\n");
        let raised = park().upload_sheet(&file, &[answer]).raised;
        assert!(raised[0].contains("holds amounts per kWh"), "{raised:?}");
    }
}

#[test]
fn tenant_list_adds_a_service_charge_to_its_price_or_asks() {
    let list = |columns: &str, cells: &str| {
        format!(
            "租户,楼号,表号,表底(kWh),抄表方式,负荷曲线,{columns}\n铸件厂,1,K1,100,人工,白班,{cells}\n"
        )
    };
    let mut office = park();
    office.import_list(
        &list("电价(元/度),服务费(元/度)", "0.80,0.15"),
        "from=2026-10-01",
    );
    office.upload_sheet("表号,本月读数\nK1,10100\n", &[]);
    assert_eq!(office.bills("2026-10"), ["铸件厂 9,500.00"]);

    for (columns, cells, question) in [
        ("基本电价(元/度)", "0.95", "holds amounts per kWh"),
        ("固定费用", "0.15", "holds amounts per kWh"),
        ("固定电价(元/月)", "300", "holds amounts per month"),
        ("价格", "0.95", "seems to hold prices per kWh"),
        ("互感器", "200:5", "seems to hold transformer ratios"),
    ] {
        let request = format!("\n{}", list(columns, cells));
        let parsed = wattle_office::upload::Parsed::of(
            wattle_office::upload::Kind::Tenants,
            request.as_bytes(),
            480,
            None,
        );
        let asked = parsed.stop.map(|it| it.text).unwrap_or_default();
        assert!(asked.contains(question), "{columns}: {asked}");
    }
}

#[test]
fn round_in_the_middle_of_the_first_month_sets_the_reading_day() {
    let mut office = park();
    let file = "租户,抄表日期,上月读数,本月读数\n铸件厂,2026-10-18,0,1000\n";
    assert_eq!(office.upload_sheet(file, &[]).requests, 1);
    assert_eq!(
        office
            .desk()
            .park()
            .registry
            .reading_rule(at("2026-10-01"))
            .unwrap()
            .day,
        18
    );
    assert_eq!(office.desk().park().registry.reading_day(), Some(18));
    assert_eq!(office.bills("2026-10"), ["铸件厂 800.00"]);
}

#[test]
fn sheet_of_the_month_before_the_first_only_opens_the_meters() {
    let mut office = park();
    let september = office.upload_sheet(
        "2026年9月电费\n租户,上月读数,本月读数,金额\n铸件厂,0,700,560\n",
        &[],
    );
    assert!(
        september.amounts.is_none() && september.raised.is_empty(),
        "{september:?}"
    );
    office.upload_sheet(
        "2026年10月电费\n租户,上月读数,本月读数\n铸件厂,700,1700\n",
        &[],
    );
    assert_eq!(office.bills("2026-10"), ["铸件厂 800.00"]);
}
