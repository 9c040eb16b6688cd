//! The values of a file decide what it means, where its headers only propose it.

use wattle_files::{Field, FileError, FlagKind, MeterFile, layout_key, records};

use crate::other_tables::options;

fn read(text: &str, words: &[&str]) -> Result<MeterFile, FileError> {
    wattle_files::read(text.as_bytes(), &options(words))
}

/// Values in hundredths of a kWh, at these minutes after midnight.
fn table(header: &str, rows: impl IntoIterator<Item = (i64, i64)>) -> String {
    let rows = rows.into_iter().map(|(at, value)| {
        format!(
            "2026-11-30 {:02}:{:02},{}.{:02}\n",
            at / 60,
            at % 60,
            value / 100,
            value % 100
        )
    });
    format!("时间,{header}\n{}", rows.collect::<String>())
}

/// The minute of the day and the watt-hours of each reading.
fn readings(file: &MeterFile) -> Vec<(u64, i64)> {
    let all = file.series[0].values.readings().iter();
    all.map(|(at, value)| ((at.0 + 33) % 96 * 15, value.0))
        .collect()
}

#[test]
fn cumulative_register_is_never_summed_as_interval_energy() {
    let used = |quarter: i64| quarter * 60 + quarter * quarter % 7 * 5;
    for (rows, dip) in [(9, 99), (90, 99), (90, 40)] {
        let total = |quarter| {
            if quarter == dip {
                used(quarter - 1) - 1
            } else {
                used(quarter)
            }
        };
        let file = table(
            "正向有功总电能(kWh)",
            (0..rows).map(|at| (at * 15, 3_120 + total(at))),
        );
        let question = read(&file, &[]).unwrap_err().to_string();
        assert!(question.contains("--as register"), "{question}");
        assert_eq!(
            read(&file, &["register"]).unwrap().series[0].total().0,
            used(rows - 1) * 10
        );
    }
    let credit = table(
        "剩余电量(kWh)",
        (0..90).map(|at| (at * 15, 10_880 - used(at))),
    );
    assert!(
        read(&credit, &[])
            .unwrap_err()
            .to_string()
            .contains("--as remaining")
    );
    assert_eq!(
        read(&credit, &["remaining"]).unwrap().series[0].total().0,
        used(89) * 10
    );
}

#[test]
fn irregularly_timed_register_readings_are_mapped_to_nearby_interval_boundaries() {
    // The meter counts 1 kWh a minute.
    let at = |minutes: &[i64]| {
        let file = read(
            &table("表底(kWh)", minutes.iter().map(|at| (*at, at * 100))),
            &[],
        )
        .unwrap();
        assert!(
            file.flags
                .iter()
                .any(|flag| flag.kind == FlagKind::Interpolated)
        );
        readings(&file)
    };
    assert_eq!(
        at(&[543, 548, 553, 558, 573]),
        [(555, 555_000), (570, 570_000)]
    );
    assert_eq!(at(&[553, 558, 793, 798]), [(555, 555_000), (795, 795_000)]);
    assert_eq!(at(&[577]), [(570, 577_000)]);
}

#[test]
fn previous_and_current_readings_are_dated_at_the_periods_start_and_end() {
    let sheet =
        "表号,开始日期,结束日期,上期读数(kWh),本期读数(kWh)\nA,2026-11-02,2026-12-01,500,2300\n";
    let file = read(sheet, &[]).unwrap();
    let period = file.period();
    assert_eq!(period.end.0 - period.start.0, 29 * 96 + 1);
    assert_eq!(readings(&file), [(0, 500_000), (0, 2_300_000)]);
}

#[test]
fn tenant_name_in_a_header_is_not_mistaken_for_a_metering_term() {
    let titles = |header: &str, cells: &str| -> Vec<String> {
        let rows = format!("时间,{header}\n2026-11-30 09:00,{cells}\n2026-11-30 09:15,{cells}\n");
        read(&rows, &[])
            .unwrap()
            .series
            .iter()
            .map(|it| it.title())
            .collect()
    };
    assert_eq!(
        titles("青禾(kWh),物业自用(kWh)", "3,4"),
        ["meter of 物业自用", "meter of 青禾"]
    );
    assert_eq!(
        titles("发电量(kWh),自发自用电量(kWh),自用电量(kWh)", "3,2,2"),
        ["pv"]
    );
    assert_eq!(
        titles("逆变器1/日发电量(kWh),逆变器1/总发电量(kWh)", "3,500000"),
        ["pv of 逆变器1"]
    );
}

#[test]
fn tenant_list_recognizes_the_same_ratio_headers_as_a_reading_file() {
    let field = |name, is_numeric| Field {
        name,
        aliases: "",
        is_numeric,
    };
    let fields = [field("tenant", false), field("ratio", true)];
    let ratio = |header: &str, cell: &str| {
        let text = format!("tenant,{header}\nmill,{cell}\n");
        records(text.as_bytes(), &fields, &options(&[]))
            .map(|it| it.rows[0].cells[1].clone())
            .ok()
    };
    assert_eq!(ratio("变比", "\"1,200\"").as_deref(), Some("1200"));
    assert_eq!(ratio("互感器", "CT 200/5").as_deref(), Some("CT 200/5"));
    assert_eq!(ratio("设备型号", "LMZ 200/5"), None);
}

/// The debt in a list's one row, or `None` if the list raises a question.
fn debt(text: &str, words: &[&str]) -> Option<String> {
    let field = |name, aliases, is_numeric| Field {
        name,
        aliases,
        is_numeric,
    };
    let fields = [
        field("tenant", "租户", false),
        field("debt", "期初欠费", true),
    ];
    let list = records(text.as_bytes(), &fields, &options(words)).ok()?;
    Some(list.rows[0].cells[1].clone())
}

#[test]
fn tenant_list_with_an_ambiguous_or_unexplained_amount_is_rejected() {
    for text in [
        "租户,期初欠费金额\n青禾,3500\n",
        "租户,期初欠费,押金\n青禾,3500,\"¥12,000.00\"\n",
        "租户,期初欠费,其他\n青禾,3500,3.5万元\n",
        "租户,期初欠费,其他\n青禾,3500,x40\n",
        "租户,期初欠费,方向\n青禾,3500,借\n",
        "租户,期初欠费,金额单位\n青禾,3.5,万元\n",
        "租户,期初欠费(万元)\n青禾,3.5\n",
        "租户,期初欠费（不含税）\n青禾,3500\n",
        "租户,期初欠费(USD)\n青禾,3500\n",
        "租户,期初欠费\n青禾,3.5\n注：金额单位为万元。,\n",
        "单位：万元,\n租户,期初欠费\n青禾,3.5\n",
    ] {
        assert_eq!(debt(text, &[]), None, "{text}");
    }
    let answer = ["column:期初欠费(万元)=debt*10000"];
    assert_eq!(
        debt("租户,期初欠费(万元)\n青禾,3.5\n", &answer).as_deref(),
        Some("35000")
    );
}

#[test]
fn contact_and_remark_columns_do_not_block_a_tenant_list() {
    for (header, cell) in [
        ("联系电话", "13800138000"),
        ("负责人手机", "138-0013-8000"),
        ("传真", "021-58881234"),
        ("备注", "2026年3月续签，押金5000元"),
        ("签约日", "2026-03-01"),
    ] {
        let text = format!("租户,期初欠费(元),{header}\n青禾,3500,{cell}\n");
        assert_eq!(debt(&text, &[]).as_deref(), Some("3500"), "{text}");
    }
}

#[test]
fn layout_key_depends_on_the_headers_and_not_on_the_title() {
    let key = |title: &str, header: &str| {
        layout_key(format!("{title}\n户名,日期,{header}\n青禾,2026-11-30,5\n").as_bytes()).unwrap()
    };
    assert_eq!(key("11月抄表", "读数"), key("12月抄表", "读数"));
    assert_ne!(key("11月抄表", "读数"), key("11月抄表", "电量"));
}

#[test]
fn sheet_with_unknown_headers_is_read_with_the_suggested_column_options() {
    let typed_later = "表ID,上期度数,本期度数,上期读表时间,本期读表时间,创建时间\n\
        DB-1,5120,5420,2026-11-01 00:00:00,2026-12-01 00:00:00,2026-12-02 09:11:00";
    let with_start = "名称,电表ID,起始电表数,终止电表数,起始日期,截至日期,结算用电量\n\
        青禾,DB-1,5120,5420,2026-11-01,2026-12-01,300";
    let truth = readings(&read("表号,抄表日期,读数(kWh)\nDB-1,2026-12-01,5420", &[]).unwrap());
    for (file, answers) in [
        (typed_later, "本期读表时间=time"),
        (
            with_start,
            "截至日期=time 电表ID=meter 终止电表数=register 起始电表数=ignore",
        ),
    ] {
        let answers = Vec::from_iter(answers.split(' ').map(|it| format!("column:{it}")));
        let mut words = vec!["kWh"];
        for answer in &answers {
            let question = read(file, &words)
                .and_then(|it| it.check())
                .unwrap_err()
                .to_string();
            assert!(question.contains(answer), "{answer}: {question}");
            words.push(answer);
        }
        let file = read(file, &words).unwrap();
        assert_eq!(
            (file.check(), file.series.len(), readings(&file)),
            (Ok(()), 1, truth.clone())
        );
    }
}
