//! The words of a heading or a note that change what a column's numbers mean, such as "before VAT"
//! or "per year". Such a column is read only once the user has given it a factor.

use serde::{Deserialize, Serialize};
use tr::tr;
use unicode_normalization::UnicodeNormalization as _;

use crate::answer::Answer;
use crate::error::{Reason, truncate_value};
use crate::options::column_option;
use crate::records::amounts;
use crate::words::{self, Measure};

/// A clause excludes tax if it has one of these, or names tax beside a word for an addition.
const BEFORE_TAX: &str = "未税|税前|除税|pre tax| net price|netto";
const TAX: &str = "税| vat | tax";
const ADDITION: &str = "不含|未含|不包|未包|未计|另|加收|需加|外加|价外|额外| excl| ex | before |\
    without| net of| plus |subject to| extra | add| not incl";
/// The subjects of a note.
const FEES: &str = "固定费|服务费|管理费|物业费|租金|房租| fee| rent";
const PRICES: &str = "电价|单价|unit price|tariff";
const INCLUDING_TAX: &str = "含税|价税合计|incl vat|incl tax|including vat|including tax";
const WITH_RATIO: &str = "乘倍率|乘以倍率|乘过倍率|含倍率|already multiplied|incl ratio|\
    including ratio|include the ratio";
const REGISTERS: &str = "读数|示数|表底|底数|表码|起码|止码|抄见|reading|register";
/// The periods of an amount, with their months. A slash is read as "per".
const PERIODS: [(&str, u8); 3] = [
    ("半年", 6),
    (
        " 年 | 年费| 年服务|per 年|每年|按年|年度|全年|per year|per yr|per annum|annual|yearly",
        12,
    ),
    ("per 季|每季|按季|季度|per quarter|quarterly", 3),
];
const SCALES: [(&str, f64); 3] = [("万", 1e4), ("千元", 1e3), (" 分 ", 0.01)];
/// The rate of VAT on electricity.
const WITH_VAT: f64 = 1.13;
/// No note is longer, and long texts are slow to classify.
const NOTE_BYTES_MAX: usize = 1_024;

/// What changes a column's numbers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Qualifier {
    /// The words as the table has them.
    text: String,
    /// The factors that the user is offered, such as `1.13` or `1/12`.
    pub factors: Vec<String>,
}

/// What a table says outside its headings about its amounts of money.
#[derive(Debug, Default)]
pub(crate) struct Notes {
    /// The unit of all of them.
    pub(crate) unit: Option<String>,
    /// The statements that exclude tax, or that give a fee another period or unit.
    pub(crate) statements: Vec<String>,
}

impl Notes {
    pub(crate) fn of<'a>(cells: impl Iterator<Item = &'a String>) -> Notes {
        let mut notes = Notes::default();
        let is_prose =
            |cell: &&String| cell.len() <= NOTE_BYTES_MAX && cell.contains(char::is_alphabetic);
        for cell in cells.filter(is_prose) {
            if !has(cell, FEES) {
                notes.unit = notes.unit.or_else(|| amounts::unusual_unit(cell));
            }
            for clause in clauses(cell) {
                let has_subject = has(clause, FEES) || has(clause, PRICES);
                let statement = if has_subject { clause } else { cell };
                if is_before_tax(clause) || has(statement, FEES) && has_other_unit(clause) {
                    notes.statements.push(statement.to_owned());
                }
            }
        }
        notes
    }

    /// Counts a number format with a period or without tax as a note, whichever cells have it.
    pub(crate) fn add_formats(&mut self, formats: Vec<String>) {
        for format in formats
            .into_iter()
            .filter(|format| format.len() <= NOTE_BYTES_MAX)
        {
            let is_money = format.contains(['元', '¥', '￥']) || format.contains("/年");
            if is_before_tax(&format) {
                self.statements.push(format);
            } else if is_money && months(&format).is_some() {
                self.statements
                    .push(tr!("fees in the format {}", format.trim()));
            }
        }
    }

    /// The statements whose subject may be this column.
    fn about(&self, header: &str) -> impl Iterator<Item = &str> {
        let all = self.statements.iter().map(String::as_str);
        all.filter(move |text| match (has(text, FEES), has(text, PRICES)) {
            (true, false) => has(header, FEES),
            (false, true) => !has(header, "固定费| fee"),
            _ => true,
        })
    }
}

impl Qualifier {
    /// The qualifier of a column of numbers. Only a column of money has `notes`.
    pub(crate) fn of(header: &str, notes: Option<&Notes>) -> Option<Qualifier> {
        let header: String = header.nfkc().collect();
        let brackets = header.split(['(', '[', '【']).skip(1);
        let mut brackets = brackets.filter_map(|rest| rest.split([')', ']', '】']).next());
        let bracket = brackets.find(|bracket| !is_harmless(bracket));

        let unit_note = notes.and_then(|notes| {
            let own = notes
                .about(&header)
                .find(|text| has(text, FEES) && has_other_unit(text));
            own.or(notes.unit.as_deref())
        });
        let tax = notes.and_then(|notes| Qualifier::before_tax(&header, notes));
        let unit = format!("{header} {}", unit_note.unwrap_or_default());

        let mut times = SCALES.iter().filter(|(words, _)| has(&unit, words));
        let mut times = times.next().map_or(1.0, |(_, scale)| *scale);
        if tax.is_some() {
            times *= WITH_VAT;
        }
        let mut factor = decimal_text(times, 6);
        if let Some(months) = months(&unit).filter(|_| notes.is_some()) {
            factor += &format!("/{months}");
        }

        let factors = match &*factor {
            "1" => bracket.or(unit_note).map(|_| vec!["10000", "1.13", "1"])?,
            factor => vec![factor, "1"],
        };
        let tax_text = tax.as_ref().map(|tax| tax.text.as_str());
        Some(Qualifier {
            text: truncate_value(bracket.or(unit_note).or(tax_text).unwrap_or(&header)),
            factors: factors.into_iter().map(str::to_owned).collect(),
        })
    }

    /// The qualifier of a column of money whose heading, or else a note, excludes VAT.
    pub(crate) fn before_tax(header: &str, notes: &Notes) -> Option<Qualifier> {
        let note = notes.about(header).find(|text| is_before_tax(text));
        let note = note.filter(|_| !has(header, INCLUDING_TAX));
        let text = is_before_tax(header).then_some(header).or(note)?;
        Some(Qualifier {
            text: truncate_value(text),
            factors: vec![WITH_VAT.to_string(), "1".to_owned()],
        })
    }

    /// Asks by how much it changes the numbers of a column with this role.
    pub(crate) fn question(&self, headers: &[String], at: usize, role: &str) -> Reason {
        let answer = |factor: &String| column_option(headers, at, &format!("{role}*{factor}"));
        let explain = |factor: &String| match factor.as_str() {
            "1" => tr!("{} to take them as they are", answer(factor)),
            "1.13" => tr!("{} to add 13% VAT", answer(factor)),
            _ => tr!("{0} to multiply them by {1}", answer(factor), factor),
        };
        let text = tr!(
            "the numbers in column {0} are qualified by {1}",
            format!("{:?}", truncate_value(&headers[at])),
            format!("{:?}", self.text)
        );
        let choices = Vec::from_iter(self.factors.iter().map(explain));
        Reason::choice(text, choices.join(&tr!(" or "))).offering(self.factors.iter().map(answer))
    }
}

/// Asks about a column of ratios if a heading or a note says that the registers include them.
pub(crate) fn check_ratio<'a>(
    mut texts: impl Iterator<Item = &'a String>,
    answers: [Answer; 2],
) -> Result<(), Reason> {
    let says_so = |text: &&String| {
        text.len() <= NOTE_BYTES_MAX
            && clauses(text).any(|clause| mentions_applied_ratio(clause) && has(clause, REGISTERS))
    };
    texts.find(says_so).map_or(Ok(()), |text| {
        let question = tr!(
            "{} says that the readings already include their ratio",
            format!("{:?}", truncate_value(text))
        );
        let choices = tr!("{0} if they do, or {1} if not", answers[0], answers[1]);
        Err(Reason::choice(question, choices).offering(answers))
    })
}

/// A heading without a last bracket such as (已乘倍率), which does not name its column.
pub(crate) fn without_applied_ratio(heading: &str) -> &str {
    let parts = heading.rsplit_once(['(', '（']);
    let parts = parts.filter(|(_, bracket)| mentions_applied_ratio(bracket));
    parts.map_or(heading, |(name, _)| name)
}

/// Whether a text says that some numbers have been multiplied by their transformer ratio.
fn mentions_applied_ratio(text: &str) -> bool {
    has(text, WITH_RATIO) && !has(text, "未乘|不含|未含|需乘|须乘|差") && !text.contains('=')
}

/// The months of the period that a unit such as 元/年 names, unless it is one month.
pub(crate) fn months(unit: &str) -> Option<u8> {
    let period = PERIODS.iter().find(|(words, _)| has(unit, words));
    period.map(|(_, months)| *months)
}

/// Splits a role such as `fee*1/12` from its factor.
pub(crate) fn split_factor(role: &str) -> (&str, Option<&str>) {
    role.rsplit_once('*')
        .map_or((role, None), |(role, factor)| (role, Some(factor)))
}

/// The value of a factor such as `1.13` or `1/12`.
pub(crate) fn parse_factor(text: &str) -> Result<f64, Reason> {
    let (times, divisor) = text.split_once('/').unwrap_or((text, "1"));
    let parts = times.parse::<f64>().ok().zip(divisor.parse::<f64>().ok());
    let factor = parts.map(|(times, divisor)| times / divisor);
    factor
        .filter(|factor| (1e-9..=1e9).contains(factor))
        .ok_or_else(|| {
            let text = tr!("invalid factor {}", truncate_value(text));
            Reason::choice(text, tr!("a factor such as 1.13 or 1/12"))
        })
}

/// A number that is rounded to some decimals, without trailing zeros.
pub(crate) fn decimal_text(number: f64, decimals: u8) -> String {
    // Multiplying decimal fractions leaves a half just below its true value.
    let text = format!("{:.*}", usize::from(decimals), number * (1.0 + 1e-14));
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Whether a bracket leaves the numbers as they are. It then has their usual unit, says what they
/// include, names a date, a band or a register, or numbers the column for a formula.
fn is_harmless(bracket: &str) -> bool {
    let has_digit = bracket.contains(|sign: char| sign.is_ascii_digit());
    let is_date =
        has_digit && bracket.contains(['月', '日']) || crate::local_time(bracket).is_some();
    let is_formula =
        bracket.contains('=') || matches!(bracket.as_bytes(), [b'1'..=b'9' | b'A'..=b'J']);
    let is_inclusion = bracket.starts_with('含')
        || has(bracket, WITH_RATIO)
        || bracket.to_lowercase().starts_with("incl");
    let is_register = !has_digit && Measure::of(bracket).1.is_empty();
    amounts::is_plain(bracket) || is_date || is_formula || is_inclusion || is_register
}

fn is_before_tax(text: &str) -> bool {
    clauses(text).any(|clause| has(clause, BEFORE_TAX) || has(clause, TAX) && has(clause, ADDITION))
}

/// Whether a sentence has a period or a scale. A date's year is neither.
fn has_other_unit(text: &str) -> bool {
    let words = text
        .replace(char::is_numeric, "0")
        .replace("0年", "")
        .replace("0 年", "");
    months(&words).is_some() || has(text, "万元|千元")
}

fn clauses(text: &str) -> impl Iterator<Item = &str> {
    text.split(['，', '。', '；', ',', ';'])
}

fn has(text: &str, phrases: &str) -> bool {
    let text = format!(" {} ", words::plain(&text.replace(['/', '／'], " per ")));
    phrases.split('|').any(|phrase| text.contains(phrase))
}
