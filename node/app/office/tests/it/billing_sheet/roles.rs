//! Random sheets with amounts, read with the right roles and with one wrong role.

use wattle_files::sheet::{self, SheetRole};

use super::super::bills::{Random, seeds};
use super::park;

/// The wrong roles that are tried on each sheet, among those that no question stops.
const MISTAKES: usize = 10;

/// A sheet whose amounts are the landlord's own arithmetic. Some columns are left out at random.
fn random_sheet(random: &mut Random) -> String {
    let optional = [
        "倍率",
        "用电量",
        "服务费(元/度)",
        "固定费用",
        "容量(kVA)",
        "租金",
    ];
    let present = Vec::from_iter(optional.into_iter().filter(|_| random.between(0, 2) > 0.0));
    let is_shown = |name: &str| !optional.contains(&name) || present.contains(&name);

    let mut lines = Vec::new();
    for name in ["铸件厂", "面馆", "冷库"] {
        let mut draw = |name: &str, low, high, absent: f64| {
            if is_shown(name) {
                random.between(low, high)
            } else {
                absent
            }
        };
        let ratio = draw("倍率", 2, 12, 0.2) * 5.0;
        let previous = draw("上月读数", 100, 9_000, 0.0);
        let advance = draw("本月读数", 60, 400, 0.0);
        let price = draw("单价", 60, 110, 0.0) / 100.0;
        let service = draw("服务费(元/度)", 3, 15, 0.0) / 100.0;
        let fee = draw("固定费用", 20, 300, 0.0);
        let capacity = draw("容量(kVA)", 100, 400, 0.0);
        let rent = draw("租金", 1_000, 9_000, 0.0);

        let total = advance * ratio * (price + service) + fee + rent;
        let cells = [
            ("倍率", ratio),
            ("上月读数", previous),
            ("本月读数", previous + advance),
            ("用电量", advance * ratio),
            ("单价", price),
            ("服务费(元/度)", service),
            ("固定费用", fee),
            ("容量(kVA)", capacity),
            ("租金", rent),
            ("合计金额", total),
        ];
        let shown = cells.iter().filter(|it| is_shown(it.0));
        if lines.is_empty() {
            lines.push(format!(
                "租户,{}",
                Vec::from_iter(shown.clone().map(|it| it.0)).join(",")
            ));
        }
        lines.push(format!(
            "{name},{}",
            Vec::from_iter(shown.map(|it| format!("{:.2}", it.1))).join(",")
        ));
    }
    format!("2026年10月电费表\n{}\n", lines.join("\n"))
}

/// The options that give one column another role, unless the grid asks about them at once.
fn wrong_roles(file: &str) -> Vec<String> {
    let read = |option: Option<&String>| {
        let mut options = wattle_files::ReadOptions::default();
        option.inspect(|it| options.add(it).unwrap());
        sheet::read(file.as_bytes(), &options).unwrap()
    };
    let columns = read(None).columns.into_iter().zip(1..);
    let options = columns.flat_map(|(column, at)| {
        let others = SheetRole::all().filter(move |it| Some(*it) != column.role);
        others.map(move |it| format!("column:#{at}={}", it.word()))
    });
    options
        .filter(|it| read(Some(it)).questions().is_empty())
        .collect()
}

/// The totals of October's bills, in ascending order.
fn totals(bills: &[String]) -> Vec<f64> {
    let total = |line: &String| {
        line.rsplit(' ')
            .next()
            .unwrap()
            .replace(',', "")
            .parse::<f64>()
            .unwrap()
    };
    let mut all = Vec::from_iter(bills.iter().map(total));
    all.sort_by(f64::total_cmp);
    all
}

#[test]
fn wrong_role_that_changes_a_bill_never_goes_unnoticed_and_a_right_sheet_raises_nothing() {
    let (mut changed, mut only_by_amounts) = (0, 0);
    for seed in seeds(0..4) {
        let mut random = Random(seed);
        let file = random_sheet(&mut random);
        let mut office = park();
        let uploaded = office.upload_sheet(&file, &[]);
        assert_eq!(uploaded.raised, [""; 0], "{file}");
        let compared = office.compare(&uploaded);
        assert!(
            compared.has_amounts() && compared.counts() == (3, 0),
            "{file}"
        );
        let right = totals(&office.bills("2026-10"));

        let mut all = wrong_roles(&file);
        for _ in 0..MISTAKES {
            let option = all.swap_remove(random.between(0, all.len() as u64 - 1) as usize);
            let mut office = park();
            let uploaded = office.upload_sheet(&file, &[&option]);
            let bills = totals(&office.bills("2026-10"));
            let is_near =
                |(right, own): (&f64, &f64)| (right - own).abs() <= (right / 200.0).max(1.0);
            if bills.len() == right.len() && right.iter().zip(&bills).all(is_near) {
                continue;
            }

            changed += 1;
            if uploaded.raised.is_empty() {
                only_by_amounts += 1;
                assert!(office.compare(&uploaded).counts().1 > 0, "{option}\n{file}");
            }
        }
    }
    println!("{changed} wrong roles changed a bill, and only the amounts showed {only_by_amounts}");
    assert!(only_by_amounts > 0);
}
