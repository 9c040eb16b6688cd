//! Whether a receipt pays for electricity. Its text proposes a purpose, and its amount decides.

use tr::tr;
use wattle_files::Transaction;
use wattle_reports::account::Customer;
use wattle_reports::payment::Date;
use wattle_reports::receivables::Receivable;
use wattle_words::shown;

/// Chinese names a payment by what it is for, followed by one of these.
const PURPOSE_ENDINGS: [char; 4] = ['费', '金', '款', '租'];
/// Terms with those endings that name electricity or only the act of paying.
const NEUTRAL_TERMS: &str =
    "电费|电款|汇款|付款|收款|来款|存款|转款|划款|缴款|还款|欠款|缴费|交费|付费|欠费|现金|资金";
const ENGLISH_PURPOSES: &str = "rent|rental|lease|deposit|bond|fee|fees|parking|water|loan";
const ELECTRICITY: [&str; 4] = ["电费", "用电", "购电", "electric"];
/// Without a purpose, a payment of this many times the debt is probably for something else.
const ABOVE_DEBT_FACTOR: i128 = 5;

/// Why a receipt should be held, unless its amount is one that the payer owes.
pub(super) fn objection(one: &Transaction, payer: &Customer, today: Date) -> Option<String> {
    let (amount, debt) = (i128::from(one.amount.0), Receivable::of(payer, today));
    let bills = payer
        .invoices
        .invoices
        .iter()
        .map(|bill| i128::from(bill.total().0));
    let unpaid = bills.clone().filter(|total| *total <= debt.outstanding);
    if unpaid
        .chain([debt.outstanding, debt.overdue])
        .any(|due| due == amount)
    {
        return None;
    }
    let mut texts = [&one.memo].into_iter().chain(&one.other);
    let names = [
        &payer.name,
        &payer.party.legal_name,
        &payer.landlord.legal_name,
    ];
    if let Some(text) = texts.clone().find(|text| names_other_purpose(text, &names)) {
        return Some(tr!(
            "“{0}” names another purpose, and the amount matches nothing due (unpaid: {1})",
            text,
            shown::money(debt.outstanding)
        ));
    }
    let is_named = texts.any(|text| {
        ELECTRICITY
            .iter()
            .any(|it| text.to_lowercase().contains(it))
    });
    let usual = bills.max().unwrap_or(0).max(debt.outstanding);
    (!is_named && !payer.is_prepaid && usual > 0 && amount >= usual * ABOVE_DEBT_FACTOR).then(
        || {
            tr!(
                "it does not mention electricity, and is far above the largest bill or debt of {}",
                shown::money(usual)
            )
        },
    )
}

/// The parties' own names, such as 华东五金, are no purpose.
fn names_other_purpose(text: &str, names: &[&String]) -> bool {
    let mut text = text.to_lowercase().replace("水电", "水费 电");
    let names = names
        .iter()
        .map(|name| name.to_lowercase())
        .filter(|name| name.len() > 3);
    for part in names.chain(NEUTRAL_TERMS.split('|').map(str::to_owned)) {
        text = text.replace(&part, " ");
    }
    let is_break = |sign: char| !sign.is_alphabetic() || "及和与加".contains(sign);
    let is_purpose = |word: &str| {
        let has_ending = word.ends_with(PURPOSE_ENDINGS) || word.contains('租');
        has_ending && word.chars().count() > 1 && !word.contains("公司")
            || ENGLISH_PURPOSES.split('|').any(|it| it == word)
    };
    text.split(is_break).any(is_purpose)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_purpose_is_recognized_by_its_form() {
        let name = "华东五金".to_owned();
        let other =
            "12月房租|履约保证金|物业管理费|停车费|维修款|货款|水电费|电费及押金|租赁|Rent 01/27";
        for text in other.split('|') {
            assert!(names_other_purpose(text, &[&name]), "{text}");
        }
        let neutral =
            "|电费|12月电费款|电费预付款|网银跨行汇款|转账收入|华东五金|金山支行|current bill";
        for text in neutral.split('|') {
            assert!(!names_other_purpose(text, &[&name]), "{text}");
        }
    }
}
