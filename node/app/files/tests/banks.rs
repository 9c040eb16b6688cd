//! Bank statements. The headers follow the banks' exports, and the rows are invented.

use wattle_files::{Objection, Reason, Transaction, bank_statement};
use wattle_market::units::Money;

use crate::other_tables::options;

/// Each has a receipt of 12,345.60 with value date 5 January, and a payment of 15.00.
const LAYOUTS: [&str; 6] = [
    // ICBC
    "[HISTORYDETAIL]\n凭证号,本方账号,对方账号,交易时间,借贷标志,对方单位,转入金额,转出金额,用途\n\
     0,1001,0622\t,2027-01-05 09:12:44,贷,晨光食品,\"12,345.60\",,电费\n\
     0,1001,,2027-01-06 10:00:00,借,,,15.00,\n",
    // China Construction Bank
    "账号,交易时间,借方发生额（支取）,贷方发生额（收入）,币种,对方户名,对方账号,记账日期,摘要,备注\n\
     31,20270104 23:50:01,0.00,12345.6,人民币元,晨光食品,'0622,20270105,,电费\n\
     31,20270106 10:00:00,15.00,0.00,人民币元,,,20270106,,\n合计,,15.00,12345.6\n",
    // China Merchants Bank
    "账号,7559\n期初余额,10.00\n交易日,交易时间,起息日,交易类型,借方金额,贷方金额,摘要,\
     收(付)方名称,收(付)方账号\n2027-01-04,23:50:01,2027-01-05,汇入,,12345.60,电费,晨光食品,0622\n\
     2027-01-06,10:00:00,,收费,15,,,,\n",
    // Bank of China
    "交易类型[ Transaction Type ]|付款人账号[ Debit Account No. ]|付款人名称[ Payer's Name ]|\
     交易日期[ Transaction Date ]|交易金额[ Trade Amount ]|用途[ Purpose ]|\n\
     来账|0622|晨光食品|20270105|+12,345.60|电费|\n往账|1|园区|20270106|-15.00||\n",
    // Separate columns, with totals under their own header
    "交易时间,收入金额,支出金额,账户余额,对方账号,对方户名,交易用途\n\
     2027/1/5 9:12,12345.60,,12355.60,0622,晨光食品,电费\n2027/1/6 9:12,,15,12340.60,,,\n\
     总收入笔数,总收入金额,总支出笔数,总支出金额\n1,12345.60,1,15\n",
    // An unsigned amount with a direction
    "日期,发生额(万元),借/贷,对方户名,对方账号,附言\n2027年1月5日,1.23456,贷,晨光食品,0622,电费\n\
     2027年1月6日,0.0015,借,,,\n",
];

#[test]
fn every_bank_statement_layout_gives_the_same_transactions() {
    for layout in LAYOUTS {
        let all = bank_statement(layout.as_bytes(), &options(&[]))
            .unwrap()
            .transactions;
        let amounts: Vec<i64> = all.iter().map(|one| one.amount.0).collect();
        assert_eq!(amounts, [12_345_600_000_000, -15_000_000_000], "{layout}");
        let texts = [
            &all[0].date.to_string(),
            &all[0].payer,
            &all[0].account,
            &all[0].memo,
        ];
        assert_eq!(
            texts,
            ["2027-01-05", "晨光食品", "0622", "电费"],
            "{layout}"
        );
    }
}

#[test]
fn unsigned_amount_column_must_be_declared_as_credit_or_debit() {
    let file = b"date,amount,payer\n2027-01-05,\"5,000\",mill\n";
    let error = bank_statement(file, &options(&[])).unwrap_err();
    assert!(matches!(error.reason, Reason::Choice { .. }));
    let read = bank_statement(file, &options(&["column:amount=credit"])).unwrap();
    assert_eq!(read.transactions[0].amount.0, 5_000_000_000_000);
}

#[test]
fn invalid_or_ambiguous_bank_row_fails_the_import_with_its_line_number() {
    for row in [
        "2027-02-30,1,CNY,mill,5",
        ",1,CNY,mill,5",
        "2027-01-05,1,CNY,mill,n/a",
        "01/02/2027,1,CNY,mill,5",
        "2027-01-05,3.1E+21,CNY,mill,5",
        "2027-01-05,1,USD,mill,5",
        "2027-01-05,1,CNY,mill,5.001",
        "2027-01-05,1,CNY,mill,5,000.00",
    ] {
        let file = format!("debit,date,reference,currency,payer,credit\n,{row}\n");
        let error = bank_statement(file.as_bytes(), &options(&[])).expect_err(row);
        assert_eq!(error.place.unwrap().line, 2, "{row}");
    }
}

/// Each row's amount in yuan, or `None` if something speaks against it as a receipt.
fn credited(file: &str) -> Vec<Option<i64>> {
    let all = bank_statement(file.as_bytes(), &options(&[]))
        .unwrap()
        .transactions;
    let yuan = |one: &Transaction| {
        (one.objection.is_none() || one.amount.0 < 0).then_some(one.amount.0 / 1_000_000_000)
    };
    all.iter().map(yuan).collect()
}

/// Rows of one day and payer, under the given further headers.
fn statement(header: &str, rows: &[&str]) -> String {
    let rows = rows.iter().map(|row| format!("2027-01-05,mill,{row}\n"));
    format!("日期,对方户名,{header}\n{}", rows.collect::<String>())
}

#[test]
fn incoming_payments_are_identified_by_direction_status_and_running_balance() {
    type Case<'a> = (&'a str, &'a [&'a str], &'a [Option<i64>]);
    let cases: [Case<'_>; 9] = [
        // A reversal cancels the receipt before it, and not the repeated one.
        ("贷方", &["70", "-70", "70"], &[None, Some(-70), Some(70)]),
        // In a cash book, a debit is a receipt.
        (
            "借方,贷方,余额",
            &["52,,152", ",27,125"],
            &[Some(52), Some(-27)],
        ),
        (
            "金额,甲,余额",
            &["41,收入,141", "30,支出,111"],
            &[Some(41), Some(-30)],
        ),
        // With unknown marks, only the first row cannot be decided.
        (
            "金额,甲,余额",
            &["41,进,141", "30,出,111", "9,进,120"],
            &[None, Some(-30), Some(9)],
        ),
        (
            "金额,借贷",
            &["15,贷 Cr", "3,借Dr", "8,不计收支"],
            &[Some(15), Some(-3), None],
        ),
        (
            "贷方,甲",
            &["23,交易成功", "5,付款成功", "83,等待付款"],
            &[Some(23), Some(5), None],
        ),
        (
            "贷方,状态",
            &["23,已存入零钱", "83,已全额退款"],
            &[Some(23), None],
        ),
        (
            "贷方,余额",
            &["10,110", "200,130", "5,135"],
            &[Some(10), None, Some(5)],
        ),
        // An export of receipts alone has gaps in its balance.
        (
            "贷方,余额",
            &["10,110", "20,97", "5,102"],
            &[Some(10), Some(20), Some(5)],
        ),
    ];
    for (header, rows, expected) in cases {
        assert_eq!(
            credited(&statement(header, rows)),
            expected,
            "{header} {rows:?}"
        );
        if header.ends_with("余额") && rows.len() > 2 && expected[0].is_none() {
            let newest_first: Vec<_> = rows.iter().rev().copied().collect();
            let mut read = credited(&statement(header, &newest_first));
            read.reverse();
            assert_eq!(read, expected, "{header} {newest_first:?}");
        }
    }
}

#[test]
fn tabs_that_pad_long_numbers_are_not_taken_for_the_delimiter() {
    for row in [
        "0622\t,14000\t,7",
        "\"0622\t\",\"\t14000\",\"7\"",
        "\t0622,\t14000,7\t",
    ] {
        let file = statement("对方账号,流水号,贷方", &[row; 50]);
        assert_eq!(credited(&file), [Some(7); 50], "{row}");
    }
}

#[test]
fn duplicate_credit_and_debit_columns_are_accepted_unless_they_conflict() {
    let file = "交易日期,交易金额(收入),交易金额(支出),记账金额(收入),记账金额(支出),对方户名\n\
        2026-11-20,-,-,700.00,,甲\n2026-11-21,,50.00,,50.00,乙\n";
    let read = |file: &str| wattle_files::bank_statement(file.as_bytes(), &Default::default());
    let amounts = read(file)
        .unwrap()
        .transactions
        .into_iter()
        .map(|it| it.amount.0 / 1_000_000_000);
    assert_eq!(Vec::from_iter(amounts), [700, -50]);
    assert!(read(&file.replace("-,-", "100.00,")).is_err());
}

/// Three orders of 1,000 CNY with a fee of 0.6%. The second is refunded after a month, and the
/// third in part. An amount is negative for a refund.
const ORDERS: [(&str, &str, i64); 5] = [
    ("2027-01-05 09:00:00", "4200000001", 1_000),
    ("2027-01-05 10:00:00", "4200000002", 1_000),
    ("2027-01-06 11:00:00", "4200000003", 1_000),
    ("2027-02-06 12:00:00", "4200000002", -1_000),
    ("2027-02-07 13:00:00", "4200000003", -500),
];

fn wechat_trades() -> String {
    let mut text = "交易时间,公众账号ID,商户号,特约商户号,设备号,微信订单号,商户订单号,用户标识,\
        交易类型,交易状态,付款银行,货币种类,应结订单金额,代金券金额,微信退款单号,商户退款单号,\
        退款金额,充值券退款金额,退款类型,退款状态,商品名称,商户数据包,手续费,费率,订单金额,\
        申请退款金额,费率备注\r\n"
        .to_owned();
    let failed = ("2027-02-08 08:00:00", "4200000001", -1_000);
    for (time, order, yuan) in ORDERS.into_iter().chain([failed]) {
        let paid = yuan.max(0);
        let refunded = (-yuan).max(0);
        let [status, outcome] = match yuan {
            0.. => ["SUCCESS", ""],
            _ if time == failed.0 => ["REFUND", "FAIL"],
            _ => ["REFUND", "SUCCESS"],
        };
        let row = format!(
            "{time},wx01,1900,0,,{order},M{order},oUser,NATIVE,{status},OTHERS,CNY,{paid}.00,0.00,\
             0,0,{refunded}.00,0.00,,{outcome},电费,,{}.00000,0.60%,{paid}.00,{refunded}.00,",
            yuan * 6 / 1_000
        );
        text += &format!("`{}\r\n", row.replace(',', ",`"));
    }
    text + "总交易单数,应结订单总金额,退款总金额,充值券退款总金额,手续费总金额,订单总金额,\
        申请退款总金额\r\n`6,`3000.00,`1500.00,`0.00,`9.00000,`3000.00,`1500.00\r\n"
}

fn alipay(header: &str, rows: impl Iterator<Item = String>) -> String {
    format!(
        "#支付宝明细查询\n#账号：[20880000]\n#起始日期：[2027年01月01日 00:00:00]   \
         终止日期：[2027年03月01日 00:00:00]\n#-----明细列表-----\n{header}\n{}\
         #-----明细列表结束-----\n#合计：3笔，共3000.00元\n#导出时间：[2027年03月02日 08:00:00]\n",
        String::from_iter(rows)
    )
}

fn alipay_trades() -> String {
    let header = "支付宝交易号,商户订单号,业务类型,商品名称,创建时间,完成时间,门店编号,门店名称,\
        操作员,终端号,对方账户,订单金额（元）,商家实收（元）,支付宝红包（元）,退款批次号/请求号,\
        服务费（元）,分润（元）,备注";
    let rows = ORDERS.iter().map(|(time, order, yuan)| {
        let kind = if *yuan > 0 { "交易" } else { "退款" };
        format!(
            "{order}\t,M{order}\t,{kind}\t,电费\t,2027-01-05 08:00:00,{time},\t,\t,\t,\t,\
             晨光食品(138****0000)\t,{yuan}.00,{yuan}.00,0.00,\t,{}.00,0.00,\n",
            -yuan * 6 / 1_000
        )
    });
    alipay(header, rows)
}

fn alipay_funds() -> String {
    let header = "账务流水号,业务流水号,商户订单号,商品名称,发生时间,对方账号,收入金额（+元）,\
        支出金额（-元）,账户余额（元）,交易渠道,业务类型,备注";
    let moves = ORDERS.iter().flat_map(|&(time, order, yuan)| {
        let [kind, fee] = if yuan > 0 {
            ["在线支付", "收费"]
        } else {
            ["交易退款", "退费"]
        };
        [
            (time, order, kind, yuan),
            (time, order, fee, -yuan * 6 / 1_000),
        ]
    });
    let mut balance = 0;
    let rows = moves.zip(1..).map(|((time, order, kind, yuan), number)| {
        balance += yuan;
        format!(
            "77{number}\t,{order}\t,M{order}\t,电费\t,{time},晨光食品 (138****0000)\t,{}.00,{}.00,\
             {balance}.00,支付宝,{kind},\n",
            yuan.max(0),
            yuan.min(0)
        )
    });
    alipay(header, rows)
}

#[test]
fn merchant_statements_give_gross_payments_with_their_refunds_and_fees() {
    for (text, payer) in [
        (wechat_trades(), ""),
        (alipay_trades(), "晨光食品"),
        (alipay_funds(), "晨光食品"),
    ] {
        let statement =
            bank_statement(&encoding_rs::GB18030.encode(&text).0, &options(&[])).unwrap();
        let all = &statement.transactions;
        let read = all.iter().map(|transfer| {
            (
                transfer.date.to_string(),
                &transfer.serial[..],
                transfer.amount.0 / Money::YUAN.0,
            )
        });
        let truth = ORDERS.map(|(time, order, yuan)| (time[..10].to_owned(), order, yuan));
        assert_eq!(Vec::from_iter(read), truth, "{text}");
        assert_eq!([&all[0].payer, &all[0].memo], [payer, "电费"]);

        let objections = [
            None,
            Some(Objection::Reversed(all[3].line)),
            Some(Objection::Refunded(Money(500 * Money::YUAN.0))),
        ];
        assert_eq!(
            [0, 1, 2].map(|at| all[at].objection.clone()),
            objections,
            "{text}"
        );
        assert!(
            statement.how.concat().contains("fees of 9.00"),
            "{:?}",
            statement.how
        );
    }
}

#[test]
fn direction_column_decides_and_an_unknown_word_holds_its_row() {
    let read = |header: &str, direction: &str, words: &[&str]| {
        let text = format!(
            "交易日期,交易类型,{header},对方户名\n2027-01-03,{direction},1200.00,甲\n\
             2027-01-04,冲正,-15.00,银行\n"
        );
        let all = bank_statement(text.as_bytes(), &options(words))?.transactions;
        Ok::<_, wattle_files::FileError>((all[0].amount.0 > 0, all[0].objection.clone()))
    };
    let advice = read("实付金额", "支出", &[]).unwrap_err().answers[0].option();
    assert_eq!(advice, "column:NAME=amount");

    let held = (true, Some(Objection::Direction));
    for (direction, expected) in [
        ("转账收入", (true, None)),
        ("汇入", (true, None)),
        ("支出", (false, None)),
        ("转账支出", (false, None)),
        ("汇出", (false, None)),
        ("代发", held.clone()),
        ("", held.clone()),
    ] {
        for role in ["amount", "credit"] {
            let option = format!("column:实付金额={role}");
            assert_eq!(
                read("实付金额", direction, &[&option]),
                Ok(expected.clone()),
                "{direction}"
            );
        }
    }
    assert_eq!(read("收入金额", "网银", &[]), Ok((true, None)));
    assert_eq!(read("收入金额", "支出", &[]), Ok(held));
}

#[test]
fn receipt_is_held_if_a_later_row_may_reverse_it_or_its_memo_names_a_refund() {
    let header = "交易日期,流水号,对方户名,借贷标志,金额,摘要\n2027-01-05,A1,甲厂,贷,80,电费";
    for (row, expected) in [
        ("2027-01-06,A2,,借,80,冲正A1", [None, Some(-80)]),
        ("2027-01-06,A2,甲厂,冲正,80,电费", [None, None]),
        ("2027-01-06,A2,乙店,冲正,80,电费", [Some(80), None]),
        ("2027-01-06,A2,乙店,贷,30,退电费", [Some(80), None]),
    ] {
        assert_eq!(credited(&format!("{header}\n{row}\n")), expected, "{row}");
    }
}
