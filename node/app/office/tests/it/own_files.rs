//! The files that an office already has: its tenant list, daily reports and bank statements.

use jiff::ToSpan as _;
use jiff::civil::{Date, date};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::units::WattHours;
use wattle_office::bank::{self, Status};
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::reading::{self, ReadingRequest};
use wattle_office::plan::tenants::COLUMNS;
use wattle_office::review::Reviewed;
use wattle_office::upload::readings::{self, Row};
use wattle_office::upload::{Kind, Parsed};
use wattle_office::{Fields, Records as _};

use super::bills::{Random, seeds};
use super::office::{MILL, Office, SHOP, SHOP_METER, accepted, at, uniform};

fn parse(kind: Kind, answers: &[&str], file: &str) -> Parsed {
    let request = format!("{}\n{file}", &fields(answers).address("")[1..]);
    Parsed::of(kind, request.as_bytes(), 480, None)
}

fn fields(answers: &[&str]) -> Fields {
    let all = answers.iter().enumerate();
    all.fold(Fields::default(), |all, (place, it)| {
        all.with(&format!("as:{place}"), it)
    })
}

/// The options of the question that a file raises.
fn question_options(kind: Kind, file: &str) -> Vec<String> {
    parse(kind, &[], file).stop.expect(file).options
}

/// The filled cells of a list's first row.
fn cells(answers: &[&str], file: &str) -> String {
    let list = parse(
        Kind::Tenants,
        &[answers, &["building=unstated"]].concat(),
        file,
    );
    assert!(list.stop.is_none(), "{file}: {:?}", list.stop);
    let named = COLUMNS.iter().zip(&list.rows[0].1);
    let filled = named.filter(|(_, cell)| !["", "unstated"].contains(&&cell[..]));
    Vec::from_iter(filled.map(|(field, cell)| format!("{}={cell}", field.name))).join(" ")
}

fn has_doubt(reviewed: &Reviewed) -> bool {
    let mut doubts = reviewed.doubts().iter();
    doubts.any(|it| it.code == DoubtCode::OpeningAtZero && it.kind == DoubtKind::Mistake)
}

/// Uploads a file, and signs it unless a row needs a decision.
fn upload(office: &mut Office, answers: &[&str], file: &str) -> Vec<Row> {
    let mut parsed = parse(Kind::Readings, answers, file);
    assert!(parsed.stop.is_none(), "{file}: {:?}", parsed.stop);
    let (rows, reviewed) = office.at_counter(|park, records| {
        let rows = readings::preview(&mut parsed, &fields(answers), park, records);
        let reviewed = wattle_office::review::review(readings::plan_of(&rows), park, records);
        (rows, reviewed.unwrap())
    });
    if !rows.iter().any(Row::needs_decision) {
        office.sign_alone(&reviewed);
    }
    rows
}

#[test]
fn tenant_list_accepts_the_same_headers_units_and_options_as_a_reading_sheet() {
    let cases: [(&str, &[&str], &str); 11] = [
        (
            "tenant;表底(kWh);电价;from\nmill;1.520,5;1,05;46371",
            &[],
            "participant=mill register=1520.5kWh from=2026-12-15T00:00 fixed price=1.05",
        ),
        (
            "tenant;表底(kWh)\nmill;1.520",
            &["decimal-comma"],
            "participant=mill register=1520kWh",
        ),
        (
            "序号,楼栋,企业名称,联系电话,电表号,倍率,表底数,电价(元/度)\n\
             1,1号楼,恒达,13800000000,D1,40,1520.5,1",
            &["kWh"],
            "participant=恒达 building=1号楼 register=1520.5kWh ratio=40 asset=D1 fixed price=1",
        ),
        (
            "单位：kWh,,,\n单位名称,电表,初始读数,电价\n恒达,D1,45120,1.05",
            &[],
            "participant=恒达 register=45120kWh asset=D1 fixed price=1.05",
        ),
        (
            "公司名称,租户名称,位置,电价,上月读数(度)\n恒达公司,恒达,东侧,2,7",
            &["column:电价=tariff"],
            "participant=恒达 tariff=2 register=7kWh",
        ),
        (
            "Customer,Meter number,Meter reading (kWh),flat (kWh),Off-peak register\nmill,D1,9,5,4",
            &[],
            "participant=mill register=9kWh asset=D1 flat=5kWh valley=4kWh",
        ),
        (
            "tenant,connection,register\nmill,250,1500",
            &["Wh", "kW"],
            "participant=mill connection=250kW register=1500Wh",
        ),
        (
            "tenant,a,b,c\nmill,40,1.5,D1",
            &[
                "column:a=multiplier",
                "column:b=register,MWh",
                "column:c=meter",
            ],
            "participant=mill register=1.5MWh ratio=40 asset=D1",
        ),
        (
            "tenant,表号\nmill,D1",
            &["multiplier=400/5"],
            "participant=mill ratio=80 asset=D1",
        ),
        (
            "tenant,from\nmill,03/04/2027",
            &["day-first"],
            "participant=mill from=2027-04-03T00:00",
        ),
        (
            "tenant,from\nmill,03/04/2027\nshop,03/25/2027",
            &[],
            "participant=mill from=2027-03-04T00:00",
        ),
    ];
    for (file, answers, expected) in cases {
        assert_eq!(cells(answers, file), expected, "{file}");
    }
    for (file, option) in [
        (
            "企业名称,电表号,初始读数(kWh)\n宏远,E1,1520",
            "building=NAME",
        ),
        ("tenant,表底数\nmill,1520.5", "kWh"),
        ("tenant,接入功率\nmill,250", "kW"),
        ("tenant,from\nmill,03/04/2027", "day-first"),
        ("tenant,CT,PT\nmill,40,100", "column:PT=ignore"),
        ("tenant,峰电量(kWh)\nmill,400", "column:峰电量(kWh)=ignore"),
    ] {
        assert_eq!(question_options(Kind::Tenants, file)[0], option, "{file}");
    }
}

#[test]
fn tenant_list_with_custom_headers_is_billed_from_its_opening_readings() {
    let mut office = Office::empty(at("2026-11-01"), EDITIONS.newest());
    office.submit(uniform("0.80").action(at("2026-11-01")));
    let list = "楼栋,企业名称,电表号,倍率,初始读数(度),电价(元/度)\n1号楼,恒达,D1,40,1520.5,1.05\n";
    let reviewed = office.import_list(list, "from=2026-11-01T00:00");
    assert!(!has_doubt(&reviewed) && reviewed.notes().concat().contains("meter can carry"));
    let rating = office.at_counter(|park, _| park.registry.points[0].point.connection_w);
    assert_eq!(rating, 160_000);
    office.advance("2026-12-02");
    let sheet = "电表号,抄表日期,本月读数(kWh)\nD1,2026-12-01,1620.5\n";
    assert_eq!(upload(&mut office, &[], sheet)[0].energy, Some(4_000_000));
    let desk = office.desk();
    assert_eq!(desk.billed(desk.id("恒达"), "2026-11"), "4,200.00");
    desk.assert_unchanged_by(list, "");
}

#[test]
fn whole_numbers_under_a_price_header_are_prices_unless_they_could_be_tariffs() {
    for (file, expected) in [
        ("租户,电价\n恒达,1.00", "fixed price=1.00"),
        ("租户,电价(元)\n恒达,1", "fixed price=1"),
        ("租户,电价编号\n恒达,1", "tariff=1"),
        ("租户,tariff\n恒达,1.00", "tariff=1.00"),
        ("租户,电价,固定电价\n恒达,1,", "tariff=1"),
    ] {
        assert_eq!(cells(&[], file), format!("participant=恒达 {expected}"));
    }

    let open = "租户,电价\n恒达,1";
    let options = question_options(Kind::Tenants, open);
    assert_eq!(options, ["column:电价=fixed price", "column:电价=tariff"]);
    assert_eq!(
        cells(&[&options[0]], open),
        "participant=恒达 fixed price=1"
    );

    let unattended = wattle_files::records(open.as_bytes(), COLUMNS, &Default::default()).unwrap();
    let tariff = COLUMNS.iter().position(|it| it.name == "tariff").unwrap();
    assert_eq!(unattended.rows[0].cells[tariff], "1");
    assert!(unattended.how.concat().contains("warning"));
}

#[test]
fn solar_and_water_meters_in_a_tenant_list_are_not_billed_as_consumption() {
    for header in ["表类型", "电表类型", "类别", "电表名称", "备注"] {
        let mut office = Office::empty(at("2026-11-01"), EDITIONS.newest());
        office.submit(uniform("0.80").action(at("2026-11-01")));
        let list = format!(
            "企业名称,楼栋,{header},表号,初始读数(kWh),抄表方式,负荷曲线,电价\n\
             恒达,1,电表,D1,50,人工,全天,1.50\n恒达,1,水表,S1,50,人工,全天,\n\
             恒达,1,光伏表,G1,50,人工,全天,\n"
        );
        office.import_list(&list, "from=2026-11-01T00:00");
        office.advance("2026-12-02");

        let sheet = "表号,抄表日期,本月读数(kWh)\nD1,2026-12-01,2930\nG1,2026-12-01,50";
        upload(&mut office, &[], sheet);
        let desk = office.desk();
        let kinds = desk.park().registry.meters.iter().map(|it| it.kind);
        assert_eq!(
            Vec::from_iter(kinds),
            [MeterKind::Load, MeterKind::Generation],
            "{header}"
        );
        assert_eq!(desk.billed(desk.id("恒达"), "2026-11"), "4,320.00");
        desk.assert_unchanged_by(&list, "");
    }

    // A remark may describe the tenant rather than its meter, and a stated kind settles that.
    let remarked = "租户,表号,备注\n恒达,D1,屋顶有光伏";
    let options = question_options(Kind::Tenants, remarked);
    assert_eq!(options, ["kind:屋顶有光伏=load", "kind:屋顶有光伏=pv"]);
    assert!(cells(&[&options[1]], remarked).contains("meter=pv"));
    assert!(cells(&[], "租户,电表,表号\n屋顶光伏,用电,D1").contains("meter=用电"));
}

#[test]
fn trade_place_or_name_does_not_decide_a_meters_kind() {
    let list = |header: &str, [first, second, third]: [&str; 3]| {
        format!("企业名称,楼栋,表号,{header}\n甲,1,N1,{first}\n乙,2,N2,{second}\n丙,3,N3,{third}")
    };
    let kind = COLUMNS.iter().position(|it| it.name == "meter").unwrap();
    for (header, cells) in [
        ("所属行业", ["机械", "光伏", "电力"]),
        ("类别", ["机械", "光伏", "电力"]),
        ("类别", ["机械", "燃气", "电力"]),
        ("安装位置", ["东侧", "光伏车间", "西侧"]),
    ] {
        let file = list(header, cells);
        let answer = format!("kind:{}=load", cells[1]);
        assert_eq!(question_options(Kind::Tenants, &file)[0], answer);

        let script = wattle_files::records(file.as_bytes(), COLUMNS, &Default::default()).unwrap();
        assert_eq!(
            Vec::from_iter(script.rows.iter().map(|it| &it.cells[kind])),
            [""; 3]
        );
        assert!(script.how.concat().contains(&answer), "{:?}", script.how);
    }

    // This is probably a plant, so a script does not register it as a load either.
    let named = "企业名称,楼栋,表号\n屋顶光伏,1,G1";
    assert!(wattle_files::records(named.as_bytes(), COLUMNS, &Default::default()).is_err());
    assert!(cells(&["kind:屋顶光伏=pv"], named).contains("meter=pv"));
}

#[test]
fn opening_register_must_be_stated_and_a_first_reading_from_zero_confirmed() {
    for (columns, cells) in [("", ""), (",meter,mode,profile", ",load,periodic,flat")] {
        let head = format!("租户,楼号,表号,表底(kWh){columns}");
        let office = Office::empty(at("2026-11-01"), EDITIONS.newest());
        let blank = office.desk().list(
            &format!("{head}\n晨光,2,D2,{cells}\n"),
            "from=2026-11-01T00:00",
        );
        assert_eq!(blank.form.missing[0].code, DoubtCode::OpeningAtZero);

        for (opening, is_doubted) in [("0", true), ("45120", false)] {
            let mut office = office.clone();
            let list = format!("{head}\n晨光,2,D2,{opening}{cells}\n");
            let reviewed = accepted(office.desk().list(&list, "from=2026-11-01T00:00"));
            assert_eq!(reviewed.doubts(), [], "{list}");
            office.sign(&reviewed);
            office.advance("2026-12-02");
            let sheet = "表号,抄表日期,本月读数(kWh)\nD2,2026-12-01,45310";
            let row = &upload(&mut office.clone(), &[], sheet)[0];
            let codes = Vec::from_iter(row.doubts.iter().map(|it| it.code));
            assert_eq!(
                codes,
                Vec::from_iter(is_doubted.then_some(DoubtCode::OpeningAtZero))
            );
            assert_eq!(row.needs_decision(), is_doubted, "{list}");
            let register = Some(WattHours(45_310_000));
            let typed = ReadingRequest::new(MeterId(1), at("2026-12-01"), register);
            let desk = office.desk();
            let plan = reading::enter(&typed, desk.park(), &desk.records()).unwrap();
            assert_eq!(has_doubt(&desk.review(plan)), is_doubted, "{list}");
        }
    }
}

fn daily_report(asset: &str, days: &[(Date, f64)]) -> String {
    let rows = days
        .iter()
        .map(|(day, kwh)| format!("{asset},{day},{kwh:.1}\n"));
    format!("表号,日期,当日用电量(kWh)\n{}", String::from_iter(rows))
}

fn november(kwh: f64) -> Vec<(Date, f64)> {
    Vec::from_iter((1..=30).map(|day| (date(2026, 11, day), kwh + f64::from(day % 2))))
}

#[test]
fn daily_and_monthly_energy_totals_are_imported_and_billed() {
    // The mill has a ratio of 10, and pays 0.80 CNY for each of 30,015 kWh.
    let cases: [(String, &[&str]); 6] = [
        (daily_report("MILL", &november(1_000.0)), &["primary"]),
        (
            "表号,月份,用电量(kWh)\nMILL,2026年11月,3001.5".to_owned(),
            &["secondary"],
        ),
        (
            "表号,月份,倍率,用电量(kWh)\nMILL,2026-11,10,3001.5".to_owned(),
            &["secondary"],
        ),
        (
            "表号,抄表日期,用电量(kWh)\nMILL,2026-12-01,30015".to_owned(),
            &["primary", "per-month"],
        ),
        (
            "表号,抄表日期,用电量(kWh)\nMILL,2026-11-01,31000\nMILL,2026-12-01,30015".to_owned(),
            &["primary"],
        ),
        (
            "表号,日期,用电量(kWh)\nMILL,2026-11-01,30015\nMILL,2026-12-01,900".to_owned(),
            &["primary"],
        ),
    ];
    for (file, answers) in cases {
        let mut office = Office::before_readings();
        let rows = upload(&mut office, answers, &file);
        assert!(!rows[0].needs_decision(), "{file}: {rows:?}");
        assert_eq!(office.desk().billed(MILL, "2026-11"), "24,012.00", "{file}");
        assert_eq!(upload(&mut office, answers, &file)[0].actions, [], "{file}");
    }
}

#[test]
fn a_portals_daily_yield_is_preferred_to_its_lifetime_yield() {
    for header in [
        "当日发电量(kWh),累计发电量(kWh)",
        "Yield (kWh),Cumulative yield (kWh)",
    ] {
        let file = format!("Date,{header}\n2026-11-01,90,5090\n2026-11-02,70,5160\n");
        let series = parse(Kind::Readings, &[], &file).series;
        assert_eq!(
            Vec::from_iter(series.iter().map(|it| it.total().0)),
            [160_000]
        );
    }
}

#[test]
fn ambiguous_energy_totals_need_an_option_and_missing_days_are_not_read_as_zero() {
    let single = "表号,抄表日期,电量(kWh)\nSHOP,2026-12-01,6100";
    assert_eq!(
        question_options(Kind::Readings, single),
        ["register", "per-month", "per-day"]
    );
    let by_month = "表号,月份,本期读数(kWh)\nSHOP,2026年11月,6100";
    assert!(parse(Kind::Readings, &[], by_month).stop.is_some());
    let mut office = Office::before_readings();
    let rows = upload(&mut office, &[], &daily_report("MILL", &november(1_000.0)));
    assert_eq!(
        rows[0].stop.as_ref().unwrap().options,
        ["primary", "secondary"]
    );

    // A missing day is no day without consumption.
    let mut days = november(100.0);
    days.remove(10);
    let rows = upload(&mut office, &[], &daily_report("SHOP", &days));
    assert_eq!((rows[0].counts.new, rows[0].counts.unconnected), (10, 19));
    assert_eq!(
        latest(&office, SHOP_METER),
        (at("2026-11-11").0, 3_100_000 + 1_005_000)
    );
}

/// The time and the register of a meter's latest reading.
fn latest(office: &Office, meter: MeterId) -> (u64, i64) {
    let known = office.at_counter(|park, records| records.registers(meter, (park.now, park.now)));
    let latest = known.unwrap().latest;
    (latest.interval.next().0, latest.register.0)
}

#[test]
fn year_imported_in_overlapping_files_gives_the_same_bills_as_one_file() {
    let mut before = Office::empty(at("2026-01-01"), EDITIONS.newest());
    before.submit(uniform("0.80").action(at("2026-01-01")));
    let list = "participant,building,connection,meter,asset,register,ratio,mode,profile\n\
        mill,1,600kW,load,MILL,77kWh,40,periodic,day-shift\n";
    before.import_list(list, "from=2026-01-01T00:00");
    before.advance("2027-01-02");
    let bills = |office: &Office| {
        let months = office
            .state()
            .clone()
            .into_draft()
            .months
            .into_iter()
            .take(12);
        Vec::from_iter(
            months.map(|month| Vec::from_iter(month.bills.into_iter().map(|it| it.1.total.0))),
        )
    };
    for seed in seeds(0..1) {
        let mut random = Random(seed);
        let days = date(2026, 1, 1).series(1.day()).take(365);
        let days = Vec::from_iter(days.map(|it| (it, random.between(8_000, 12_000) / 10.0)));
        let mut whole = before.clone();
        upload(&mut whole, &["primary"], &daily_report("MILL", &days));

        let mut files = Vec::new();
        let mut first = 0;
        while first < days.len() {
            let end = (first + random.between(2, 45) as usize).min(days.len());
            let start = first.saturating_sub(random.between(1, 5) as usize);
            let place = random.between(0, files.len() as u64) as usize;
            files.insert(place, daily_report("MILL", &days[start..end]));
            first = end;
        }
        // A file that continues no register is refused, and is uploaded again later.
        let mut parts = before.clone();
        while !files.is_empty() {
            let count = files.len();
            files.retain(|it| upload(&mut parts, &["primary"], it)[0].needs_decision());
            assert!(files.len() < count, "seed {seed}: {files:?}");
        }
        let billed = bills(&parts);
        assert_eq!(billed, bills(&whole), "seed {seed}");
        let months = days.chunk_by(|a, b| a.0.month() == b.0.month());
        assert_eq!(billed.len(), 12);
        for (month, bills) in months.zip(billed) {
            let owed = 0.80 * month.iter().map(|it| it.1).sum::<f64>();
            let billed = bills.into_iter().max().unwrap() as f64 / 1e9;
            assert!(
                (billed - owed).abs() < 0.6,
                "seed {seed}: {billed} for {owed}"
            );
        }
    }
}

#[test]
fn sheet_with_two_conflicting_date_columns_needs_the_column_option() {
    let sheet = |collected: &str| {
        format!(
            "表号,数据时间,正向有功总示数(kWh),采集时间\nA,2026-12-01,5,2026-12-01\n\
             B,2026-12-01,9,{collected}\n"
        )
    };
    let late = sheet("2026-12-03 09:34:33");
    let options = question_options(Kind::Readings, &late);
    assert_eq!(options, ["column:数据时间=time", "column:采集时间=time"]);
    for (option, time) in options.iter().zip(["2026-12-01", "2026-12-03T09:30"]) {
        let series = &parse(Kind::Readings, &[option], &late).series[1];
        assert_eq!(series.values.readings().last(), Some(at(time).minus(1)));
    }
    assert!(
        parse(Kind::Readings, &[], &sheet("2026-12-01 00:03:10"))
            .stop
            .is_none()
    );
}

#[test]
fn english_and_chinese_time_of_use_headers_give_the_same_readings() {
    let reads = [
        "总示数(kWh),峰(kWh),平(kWh),谷(kWh)",
        "register (kWh),peak (kWh),flat (kWh),valley (kWh)",
    ]
    .map(|header| {
        let parsed = parse(
            Kind::Readings,
            &[],
            &format!("meter,date,{header}\nA,2026-12-01,9,2,3,4\n"),
        );
        assert!(parsed.stop.is_none(), "{:?}", parsed.stop);
        parsed.series[0].reads.clone()
    });
    assert_eq!(reads[0], reads[1]);
    assert_eq!(reads[0][0].bands[2].unwrap().0, 3_000);
}

/// The amounts that a statement of the shop credits. Its bill is 2,480 CNY.
fn credited(office: &Office, receipts: &[&str]) -> Vec<i64> {
    let rows = receipts.iter().map(|it| format!("2026-11-20,shop,{it}\n"));
    let file = format!("date,payer,credit,memo\n{}", String::from_iter(rows));
    let desk = office.desk();
    let all = parse(Kind::Bank, &[], &file).transactions;
    let rows = bank::rows(
        &all,
        &desk.customers,
        &Default::default(),
        desk.park().today(),
    );
    assert!(
        rows.iter().all(|it| it.held || it.status == Status::New),
        "{rows:?}"
    );
    Vec::from_iter(
        rows.iter()
            .filter(|it| !it.held)
            .map(|it| it.amount.0 / 1_000_000_000),
    )
}

#[test]
fn bank_payment_without_a_memo_is_not_credited_once_the_bill_is_paid() {
    let mut office = Office::before_readings();
    let cases: [(&[&str], &[i64]); 7] = [
        (&["1000,对公提回贷记入款"], &[1_000]),
        (&["2480,", "6000,"], &[2_480]),
        (&["6000,往来款", "2400,"], &[2_400]),
        (&["900,", "2500,电费"], &[2_500]),
        (&["2480,", "2480,"], &[2_480]),
        (&["1000,", "1480,"], &[1_000, 1_480]),
        (&["2480,", "6000,预付电费"], &[2_480, 6_000]),
    ];
    for (receipts, expected) in cases {
        assert_eq!(credited(&office, receipts), expected, "{receipts:?}");
    }
    let paid = "participant=2&amount=2400&date=2026-11-10&reference=R-1";
    office.sign(&office.desk().payment(paid));
    assert_eq!(credited(&office, &["6000,"]), [0; 0]);
    assert_eq!(credited(&office, &["80,"]), [80]);
    let party = wattle_formats::billing::Party {
        payment_days: Some(0),
        ..Default::default()
    };
    office.submit(Action::RecordParty {
        participant: SHOP,
        party: Box::new(party),
    });
    assert_eq!(
        credited(&office, &["6000,"]),
        [6_000],
        "a prepaid account is topped up"
    );
}
