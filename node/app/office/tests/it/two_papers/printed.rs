//! Recalculates a printed bill, note or closing statement from its printed numbers alone.

use std::collections::BTreeMap;

use wattle_client::api::Registry;
use wattle_reports::invoice::Bill;
use wattle_words::document::{Document, Report as _};

const BANDS: [&str; 5] = [
    "sharp peak",
    "peak period",
    "flat period",
    "valley period",
    "deep valley",
];

/// The cells of each table row, and the text outside the tables.
fn printed(document: &Document) -> (Vec<Vec<String>>, String) {
    let html = document.body().into_string();
    let text = |html: &str| {
        let parts = html
            .split('<')
            .map(|part| part.split_once('>').map_or(part, |it| it.1));
        String::from_iter(parts).trim().to_owned()
    };
    let rows = html.split("<tr").skip(1).map(|row| {
        let row = row.split("</tr>").next().unwrap().replace("<th", "<td");
        Vec::from_iter(
            row.split("<td")
                .skip(1)
                .map(|cell| text(&format!("<{cell}"))),
        )
    });
    (rows.collect(), text(&html.replace("</", " </")))
}

/// The numbers in a text, in order.
fn numbers(text: &str) -> Vec<f64> {
    let words = text.split([' ', '(', ')', '≈']);
    words
        .filter_map(|it| it.replace(',', "").trim_end_matches('.').parse().ok())
        .collect()
}

fn number(cell: &str) -> Option<f64> {
    numbers(cell).first().copied()
}

/// The numbers of the sentence that follows `start`.
fn sentence(text: &str, start: &str) -> Option<Vec<f64>> {
    let rest = text.split_once(start)?.1;
    Some(numbers(rest.split(". ").next()?))
}

/// The rows of the table with this first heading.
fn table<'a>(rows: &'a [Vec<String>], heading: &str) -> &'a [Vec<String>] {
    let Some(start) = rows.iter().position(|it| it[0] == heading) else {
        return &[];
    };
    let rest = &rows[start + 1..];
    let headings = ["Charges", "Your account", "Parties"];
    &rest[..rest
        .iter()
        .position(|it| headings.contains(&&*it[0]))
        .unwrap_or(rest.len())]
}

/// The kWh that the registers give the tenant's purchases: in total, and in each band.
/// Only a bill that follows an estimate may differ from its registers.
fn purchases_by_registers(
    rows: &[Vec<String>],
    is_estimated: bool,
) -> Result<(f64, BTreeMap<&str, f64>), String> {
    let mut total = 0.0;
    let mut bands = BTreeMap::new();
    let mut is_purchase = false;

    for row in table(rows, "Meter number")
        .iter()
        .filter(|it| it[0] != "· read at")
    {
        let kwh = number(&row[4]).ok_or(format!("no kWh in {row:?}"))?;
        if let [Some(previous), Some(current), Some(ratio)] = [1, 2, 3].map(|it| number(&row[it]))
            && ((current - previous) * ratio - kwh).abs() > 0.002
        {
            return Err(format!("the registers do not give {row:?}"));
        }

        match row[0].strip_prefix("· ") {
            Some(band) if BANDS.contains(&band) => {
                *bands.entry(band).or_default() += kwh * f64::from(is_purchase)
            }
            Some("adjustment to the period") if is_estimated => total += kwh,
            Some("billed") if is_estimated => {}
            Some(_) => return Err(format!("nothing explains {row:?}")),
            None => {
                is_purchase = !["export", "generation"]
                    .iter()
                    .any(|it| row[0].contains(it));
                total += kwh * f64::from(is_purchase);
            }
        }
    }
    Ok((total, bands))
}

/// The same for a bill, whose lines must also have the quantities and prices that a phone shows.
pub(crate) fn recalculate_bill(bill: &Bill, registry: &Registry) -> Result<(), String> {
    let document = bill.document();
    recalculate(&document)?;

    let (rows, _) = printed(&document);
    recalculate_change(&rows)?;
    for (line, row) in bill.lines(registry).iter().zip(table(&rows, "Charges")) {
        let mut on_paper = numbers(&format!("{} {}", row[1], row[2]).replace('/', " "));
        let mut on_phone = numbers(&line.formula.replace('/', " "));
        on_paper.sort_by(f64::total_cmp);
        on_phone.sort_by(f64::total_cmp);
        if on_paper != on_phone {
            return Err(format!("{row:?} is {} on a phone", line.formula));
        }
    }
    Ok(())
}

/// The comparison with the bill before leads from that total to this one. Its kWh at the earlier
/// price give one part, and this bill's kWh at the change of the price give another.
fn recalculate_change(rows: &[Vec<String>]) -> Result<(), String> {
    let Some(start) = rows
        .iter()
        .position(|row| row[0].starts_with("Previous bill"))
    else {
        return Ok(());
    };
    let parts = Vec::from_iter(rows[start..].iter().take_while(|row| row[1] != "CNY"));
    let amount = |row: &Vec<String>| number(row.last().unwrap()).unwrap();
    let total = amount(rows.iter().find(|row| row[0] == "Bill total").unwrap());
    let purchases = rows.iter().find(|row| row[0].starts_with("· purchases"));
    let kwh = purchases.and_then(|row| number(&row[1])).unwrap_or(0.0);

    let headline = &rows[start - 1][0];
    let sign = |text: &str| if text.contains(" less") { -1.0 } else { 1.0 };
    let stated = sign(headline) * number(headline).unwrap_or(0.0);
    let mut pairs = vec![
        (total, parts.iter().copied().map(amount).sum(), 0.001),
        (total, amount(parts[0]) + stated, 0.001),
    ];
    for row in &parts[1..] {
        match numbers(&row[0])[..] {
            [less, price] if row[0].contains('×') => {
                pairs.push((amount(row), sign(&row[0]) * less * price, 0.006));
            }
            [before, now] => pairs.push((amount(row), kwh * (now - before), 0.02 + kwh * 2e-6)),
            _ => {}
        }
    }

    let is_wrong =
        |(printed, own, tolerance): &&(f64, f64, f64)| (printed - own).abs() > *tolerance;
    match pairs.iter().find(is_wrong) {
        Some(pair) => Err(format!(
            "the comparison does not add up: {pair:?} in {parts:?}"
        )),
        None => Ok(()),
    }
}

/// A line's quantity times its price, and how far the rounding of that price can move it.
fn product(row: &[String]) -> Option<(f64, f64)> {
    let (mut quantity, mut price) = number(&row[1]).zip(number(&row[2]))?;
    if let Some((_, days)) = row[1].split_once(" × ") {
        let days = numbers(&days.replace('/', " "));
        quantity *= days[0] / days[1];
    }

    let digits = row[2]
        .trim_end_matches([' ', '%'])
        .rsplit('.')
        .next()?
        .len();
    let mut rounding = 0.1_f64.powi(digits as i32) * f64::from(row[2].starts_with('≈'));
    if row[2].ends_with('%') {
        price /= 100.0;
        rounding /= 100.0;
    }
    Some(((quantity * price).abs(), (quantity * rounding).abs()))
}

/// The first printed figure that does not follow from the others.
pub(crate) fn recalculate(document: &Document) -> Result<(), String> {
    let (rows, text) = printed(document);
    let charges = table(&rows, "Charges");
    let end = charges
        .iter()
        .position(|it| matches!(&*it[0], "Bill total" | "Total"))
        .ok_or("no total")?;
    let lines = &charges[..end];
    let amount = |row: &Vec<String>| number(&row[3]).unwrap();
    let agree = |what: &str, printed: f64, calculated: f64, tolerance: f64| {
        let difference = (printed - calculated).abs();
        (difference <= tolerance)
            .then_some(())
            .ok_or(format!("{what}: {printed}, not {calculated}\n{rows:?}"))
    };

    agree(
        "total",
        amount(&charges[end]),
        lines.iter().map(amount).sum(),
        0.001,
    )?;
    let is_note = charges[end][0] == "Total";
    for row in lines {
        match product(row) {
            Some((product, rounding)) => {
                agree(&row[0], amount(row).abs(), product, 0.021 + rounding)?;
            }
            // A note's share is the difference of two products, which its formula gives.
            None if is_note => {}
            None => return Err(format!("{row:?} has no quantity or price")),
        }
    }

    let grid = Vec::from_iter(lines.iter().filter(|it| it[0].starts_with("Grid energy")));
    let quantity = |row: &&Vec<String>| number(&row[1]).unwrap();
    if !is_note {
        let (total, mut bands) = purchases_by_registers(&rows, text.contains("estimate"))?;

        // A band that only the next month has is billed in the nearest.
        for (band, nearest) in [(BANDS[0], BANDS[1]), (BANDS[4], BANDS[3])] {
            if grid.iter().all(|it| !it[0].contains(band)) {
                let moved = bands.remove(band).filter(|kwh| *kwh != 0.0);
                moved.inspect(|kwh| *bands.entry(nearest).or_default() += kwh);
            }
        }
        agree("kWh", grid.iter().map(quantity).sum(), total, 0.002)?;
        for (band, kwh) in bands {
            let label = format!("Grid energy, {band}");
            let own = grid.iter().filter(|it| it[0].starts_with(&label));
            agree(&label, own.map(quantity).sum(), kwh, 0.002)?;
        }
    }

    let Some(share) = lines
        .iter()
        .find(|it| it[0].starts_with("Shared energy"))
        .map(amount)
    else {
        let has_uplift = lines.iter().any(|it| it[0].starts_with("Loss"));
        return (!has_uplift)
            .then_some(())
            .ok_or("shared energy is called a loss uplift".to_owned());
    };
    let cost: f64 = grid.iter().copied().map(amount).sum();
    let calculated = if is_note {
        let it = sentence(&text, "the corrected grid energy of").ok_or("no formula")?;
        it[0] * it[1] / 100.0 - it[2]
    } else if let Some(it) = sentence(&text, "Sharing rate:") {
        let [shared @ .., basis, percent] = &it[..] else {
            return Err("no sharing rate".to_owned());
        };
        let rate = shared.iter().sum::<f64>() / basis;
        agree("rate", *percent, (rate * 1e4).floor() / 100.0, 0.001)?;
        cost * percent / 100.0
    } else {
        sentence(&text, "The shared energy is provisional,").ok_or("not provisional")?;
        let it = sentence(&text, "Your share:").ok_or("no formula")?;
        agree("kWh", it[0], grid.iter().map(quantity).sum(), 0.002)?;
        cost * it[1] / 100.0
    };
    agree("share", share, calculated, 0.021)
}

/// A bill's tables, for the message of a failure.
pub(super) fn text(bill: &Bill) -> String {
    let (rows, _) = printed(&bill.document());
    Vec::from_iter(rows.iter().map(|row| row.join(" | "))).join("\n")
}
