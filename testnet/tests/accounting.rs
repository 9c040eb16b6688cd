//! From a tenant list to bills, payments and vouchers, through the real binaries.
//!
//! The park opens on 30 December, so a monthly price of 31 comes to 2 on its first bills.

use std::fs;

use serde_json::{Value, json};
use wattle_market::interval::DeliveryInterval;
use wattle_testnet::park::wait_for;

use crate::founding::{FoundingFixture, local, starting_at};
use crate::patience::PATIENCE;

const TARIFF: &str = "[[days]]\nprices = { '00:00' = '0.30', '08:00' = '1.20', '12:00' = '0.70' }";
const TENANTS: &str = "\
租户,单位全称,税号,银行账号,账期,公钥,楼号,接入功率(kW),电表,倍率,资产编号,上级电表,抄表方式,\
负荷曲线,分时时段,表底(kWh),峰(kWh),平(kWh),谷(kWh)
bakery,晨光食品（上海）有限公司,91B,,,new,1,200,用电,200/5,B1,,人工,夜班,同电价,100,20,30,50
cafe,<b>拾光</b>,91C,,30,,2,50,用电,,C1,M1
mill,宝川轧钢有限公司,91M,0622 0001,,,2,200,用电,,M1,Z1
园区,临港园区管理有限公司,91P,1001234509876543211,10,,,900,总表,100,Z1
";
const SHEET: &str = "资产编号,抄表时间,总示数(kWh),峰(kWh),平(kWh),谷(kWh),最大需量(kW)\n";
const BANK: &str = "交易日期,流水号,对方户名,对方账号,贷方发生额,借方发生额,摘要\n";

struct Office {
    park: FoundingFixture,
    url: String,
}

impl Office {
    #[track_caller]
    fn exits(&self, code: i32, line: &str) -> Value {
        let output = self.park.run(
            "desk",
            &format!("{line} --json --timeout 120 --url {}", self.url),
        );
        assert_eq!(
            output.status.code(),
            Some(code),
            "{line}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }

    #[track_caller]
    fn run(&self, line: &str) -> Value {
        self.exits(0, line)
    }

    /// Repeats a command until the node has caught up with its clock.
    fn eventually(&self, line: &str) -> Value {
        let attempt = || {
            let output = self
                .park
                .run("desk", &format!("{line} --json --url {}", self.url));
            anyhow::ensure!(output.status.success(), "{output:?}");
            Ok(Some(serde_json::from_slice(&output.stdout)?))
        };
        wait_for(line, PATIENCE, attempt).unwrap()
    }

    /// The text that a command prints.
    #[track_caller]
    fn text(&self, line: &str) -> String {
        let output = self.park.run("desk", &format!("{line} --url {}", self.url));
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.park.path(name), text).unwrap();
    }

    fn wait_until_settled(&self, time: &str) {
        let end = DeliveryInterval::containing(local(time)).0;
        let attempt = || {
            let next = self.run("node status")[0]["status"]["next_settlement"].as_u64();
            Ok((next >= Some(end)).then_some(()))
        };
        wait_for("settlement", PATIENCE, attempt).unwrap();
    }

    /// Imports a statement and returns each row's status.
    #[track_caller]
    fn bank(&self, code: i32, rows: &str, flags: &str) -> Value {
        self.write("bank.csv", &format!("{BANK}{rows}"));
        column(
            &self.exits(code, &format!("billing bank bank.csv {flags}"))["rows"],
            "/status",
        )
    }
}

fn column(rows: &Value, path: &str) -> Value {
    rows.as_array()
        .unwrap()
        .iter()
        .map(|row| row.pointer(path).unwrap().clone())
        .collect()
}

fn yuan(rows: &Value, path: &str) -> Vec<f64> {
    column(rows, path)
        .as_array()
        .unwrap()
        .iter()
        .map(|nano| nano.as_f64().unwrap() / 1e9)
        .collect()
}

#[test]
fn imported_tenants_are_billed_and_their_payments_are_booked_in_balanced_vouchers() {
    let (mut park, advance, _) = starting_at("2026-12-30T00:00", "2026-12-29T23:00");
    let office = Office {
        url: format!("http://{}", park.start()),
        park,
    };
    office.write("tariff.toml", TARIFF);
    office.write("tenants.csv", TENANTS);
    office.run("registrar start --demand 31 --fee 31");
    office.run("registrar tariff set 1 --days tariff.toml");
    office.run("registrar import tenants.csv --dry-run");
    assert!(!office.park.path("desk/meter-1.pem").exists());
    office.run("registrar import tenants.csv");
    assert_eq!(
        office.run("registrar import tenants.csv")["items"],
        json!([])
    );

    advance("2027-01-01T02:00");
    // Readings that arrive during initial settlement would be charged at once.
    office.wait_until_settled("2027-01-01T01:00");
    enter_december(&office);
    let drafts = office.run("billing bills --draft");
    advance("2027-01-04T03:00");
    let december = office.eventually("billing bills --month 2026-12");
    assert_eq!(
        column(&drafts["bills"], "/items"),
        column(&december["bills"], "/items")
    );
    check_december(&office, &december);

    collect_payments(&office);
    office.run("billing note issue --participant mill --month 2026-12 --credit 113 --reason leak");
    check_january(&office);
    assert_eq!(
        office.run("billing vouchers")["vouchers"],
        december["vouchers"]
    );
    change_tenants(&office);
}

fn change_tenants(office: &Office) {
    office.run("registrar point-end --point 1 --from 2027-01-02T00:00 --reason left");
    assert_eq!(
        office.run("bill --draft --participant bakery")["is_closing"],
        true
    );
    assert_eq!(
        office.run("registrar import tenants.csv")["items"],
        json!([])
    );
    office.write(
        "new.csv",
        "租户,楼号,接入功率,电表,起租日期\nshop,7,9kW,用电,2027/1/2\nshop,7,,用电,\n",
    );
    office.exits(2, "registrar import new.csv");
    office.run("registrar import new.csv --reason late");
    let starts = column(&office.run("park list")["meters"], "/from");
    let move_in = json!(starts[0].as_u64().unwrap() + 3 * 96);
    assert_eq!([&starts[3], &starts[4]], [&move_in; 2]);
}

fn enter_december(office: &Office) {
    office.write(
        "sheet.csv",
        &format!("{SHEET}B1,2027-01-01 00:00,160,30,50,80,2.5\n"),
    );
    let mut curve = "资产编号,开始时间,电量(kWh)\n".to_owned();
    for (meter, kwh) in [("C1", 2), ("M1", 10)] {
        for at in (0..192).filter(|at| (meter, *at) != ("M1", 5)) {
            let day = 30 + at / 96;
            let hour = at % 96 / 4;
            let minute = at % 4 * 15;
            curve += &format!("{meter},2026-12-{day} {hour:02}:{minute:02},{kwh}\n");
        }
    }
    office.write("curve.csv", &curve);
    let imported = office.run("reading import sheet.csv curve.csv --as gaps=interpolate");
    assert_eq!(
        column(&imported[1]["meters"], "/recorded"),
        json!([192, 191])
    );
    assert_eq!(
        office.run("reading import sheet.csv")["demands"][0]["status"],
        "known"
    );
    office.run(
        "treasurer bill record --month 2026-12 --imported 4400kWh --amount 2640 --reference U",
    );
    office.eventually("billing approve --yes");
    office.run(
        "treasurer deposit --participant bakery --amount 2000 --reference T1 --date 2026-12-30 \
         --yes=payment_above_debt",
    );
    // The balance is untouched, but 1,602 are unbilled.
    assert_overdrawn(office, false);
    let refund = "treasurer withdraw --participant bakery --amount 1000 --reference R1";
    office.exits(2, refund);
    office.run(&format!("{refund} --allow-unbilled"));
}

fn check_december(office: &Office, december: &Value) {
    let bills = &december["bills"];
    // 400, 800 and 1,200 kWh by band, then 2.5 kW × 40 and the fee.
    assert_eq!(
        yuan(&bills[0]["items"], "/amount"),
        [480.0, 560.0, 360.0, 200.0, 2.0]
    );
    assert_eq!(
        column(&bills[0]["items"], "/band"),
        json!([1, 2, 3, null, null])
    );
    // One kWh per interval costs 124.80. The mill uses 8, less one valley interval.
    assert_eq!(yuan(bills, "/total"), [1602.0, 267.6, 1062.0]);
    assert_eq!(yuan(bills, "/account/amount_due"), [602.0, 267.6, 1062.0]);
    assert_eq!(
        column(bills, "/account/due_date"),
        json!(["2027-01-14", "2027-02-03", "2027-01-14"])
    );
    assert_eq!(
        office.run("bill --key desk/tenant-1.pem")["account"],
        bills[0]["account"]
    );
    // 1,600 ÷ 2,400 kWh against 0.60.
    assert_eq!(december["markup"]["tenants"][0]["markup_bp"], 1111);
    let voucher = &december["vouchers"][1]["lines"];
    assert_eq!(yuan(voucher, "/debit")[0], 1602.0);
    assert_eq!(yuan(voucher, "/credit"), [0.0, 1415.93, 184.07, 1.77, 0.23]);
    let page = fs::read_to_string(office.park.path("bills-2026-12/bills.html")).unwrap();
    for part in [
        "202612-0003",
        "1001234509876543211",
        "160.000",
        "&lt;b&gt;拾光",
    ] {
        assert!(page.contains(part), "{part}");
    }
    // Time-of-use registers give the hours, so only the JSON names the meter's profile.
    assert!(december.to_string().contains("night-shift") && !page.contains("night-shift"));
}

fn collect_payments(office: &Office) {
    let first = "20261230,T1,晨光食品(上海)有限公司,,2000,,\n20261231,S2,王某,06220001,500,,\n";
    assert_eq!(
        office.bank(0, first, "--dry-run"),
        json!(["duplicate", "new"])
    );
    assert_eq!(office.bank(0, first, ""), json!(["duplicate", "recorded"]));
    let overlap = "20261231,S2,王某,06220001,500,,\n20270104,,李某,,100,,电费202612-0002\n\
        20270104,,李某,,100,,电费202612-0002\n20270104,S202701040000000005,赵某,,62,,\n\
        20270104,S6,mill,,9000,,一月房租\n20270104,S7,mill,,7,,202612-0001\n\
        20261230,X1,bakery,,2000,,\n20270104,S8,,,,15,手续费\n";
    assert_eq!(
        office.bank(1, overlap, ""),
        json!([
            "duplicate",
            "conflict",
            "conflict",
            "unmatched",
            "conflict",
            "conflict",
            "conflict",
            "outgoing"
        ])
    );
    let ignore = "--assign 6=ignore --assign 7=ignore --assign 8=ignore";
    let payers = "--assign 3=#2 --assign 4=#2 --assign 5=bakery";
    let rows = office.bank(0, overlap, &format!("{ignore} {payers}"));
    assert_eq!([&rows[1], &rows[2], &rows[3]], ["recorded"; 3]);
    // The bakery is in arrears, so a withdrawal could not undo this.
    assert_overdrawn(office, true);
    let wrong = &office.run("billing payment list --participant bakery")[2]["leaf"];
    let correct = format!("billing payment correct {wrong} --participant mill");
    office.run(&correct);
    office.exits(2, &correct);
    assert_eq!(office.bank(0, overlap, ignore)[3], "duplicate");
}

/// The bakery is either warned or shown its funds for orders.
fn assert_overdrawn(office: &Office, expected: bool) {
    let key = office.park.path("desk/tenant-1.pem");
    let [status, balance] = ["status --verbose", "balance"]
        .map(|name| office.text(&format!("{name} --key {}", key.display())));
    assert_eq!(
        status.contains("Available for orders"),
        !expected,
        "{status}"
    );
    for text in [status, balance] {
        let is_warned = ["Orders need an advance payment", "exceed your funds"]
            .iter()
            .any(|it| text.contains(it));
        assert_eq!(is_warned, expected, "{text}");
    }
}

fn check_january(office: &Office) {
    let accounts = &office.run("billing receivables --on 2027-02-14")["accounts"];
    assert_eq!(column(accounts, "/participant"), json!([1, 3, 2]));
    assert_eq!(yuan(accounts, "/ageing/2"), [602.0, 387.0, 0.0]);
    assert_eq!(yuan(accounts, "/ageing/1"), [0.0, 0.0, 67.6]);
    let on_due_date = office.run("billing receivables --on 2027-01-14");
    assert_eq!(yuan(&on_due_date["accounts"], "/overdue"), [0.0; 3]);

    let january = office.run("billing vouchers --month 2027-01");
    let vouchers = january["vouchers"].as_array().unwrap();
    // The refund, four receipts (one dated December), a correction's two entries and the note.
    assert_eq!(vouchers.len(), 8);
    for voucher in vouchers {
        let sum = |side| yuan(&voucher["lines"], side).iter().sum::<f64>();
        assert_eq!(sum("/debit"), sum("/credit"));
    }
    let red = &january["vat_invoices"];
    assert_eq!([yuan(red, "/net"), yuan(red, "/vat")], [[-100.0], [-13.0]]);
    assert_eq!(
        (&red[0]["is_red"], &red[0]["original"]),
        (&json!(true), &json!("202612-0003"))
    );

    let next = json!([office.run("bill --draft --participant mill")["account"]]);
    assert_eq!(
        ["/brought_forward", "/payments", "/notes"].map(|it| yuan(&next, it)[0]),
        [1062.0, -562.0, -113.0]
    );
    let statement = json!([office.run("statement --month 2026-12 --participant mill")]);
    assert_eq!(
        ["/opening", "/closing"].map(|it| yuan(&statement, it)[0]),
        [0.0, -949.0]
    );
}
