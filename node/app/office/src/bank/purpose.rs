//! Whether a receipt pays for electricity. Its text proposes a purpose, and its amount decides.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_files::Transaction;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_reports::receivables::Receivable;
use wattle_words::date::Date;
use wattle_words::shown;

/// Chinese names a payment by what it is for, followed by one of these.
const PURPOSE_ENDINGS: [char; 4] = ['费', '金', '款', '租'];
/// Terms with those endings that name electricity or only the act of paying.
const NEUTRAL_TERMS: &str = "电费|电款|汇款|付款|收款|来款|入款|存款|转款|划款|缴款|还款|欠款|缴费|交费|付费|欠费|现金|资金";
const ENGLISH_PURPOSES: &str = "rent|rental|lease|deposit|bond|fee|fees|parking|water|loan";
const ELECTRICITY: [&str; 4] = ["电费", "用电", "购电", "electric"];
const BILLS: [&str; 3] = ["账单", "结算单", "bill"];
const PREPAYMENTS: [&str; 6] = ["预付", "预存", "预缴", "充值", "prepay", "advance"];
const CONJUNCTIONS: &str = "及和与加+、&";
/// Without a purpose, a payment may cover the debt and this many usual amounts in advance.
const ADVANCE_FACTOR: i128 = 3;
/// A payment that is within a twentieth of a bill is that bill, rounded.
pub(super) const ROUNDING_DIVISOR: i128 = 20;
/// Without any bill or debt to compare it with, a receipt of more than this is large.
const LARGE: i128 = 10_000 * Money::YUAN.0 as i128;

/// What a receipt is judged against, besides its payer's account.
pub(super) struct Context<'a> {
    today: Date,
    /// The date of the park's opening balances.
    opened: Option<Date>,
    /// The statement's memos for each payer and amount.
    memos: BTreeMap<(&'a str, Money), BTreeSet<&'a str>>,
}

impl<'a> Context<'a> {
    pub(super) fn new(all: &'a [Transaction], customers: &[Customer], today: Date) -> Self {
        let mut memos = BTreeMap::<_, BTreeSet<_>>::new();
        for one in all.iter().filter(|it| it.objection.is_none()) {
            memos
                .entry((&*one.payer, one.amount))
                .or_default()
                .insert(&*one.memo);
        }
        Context {
            today,
            opened: customers.iter().filter_map(opening_date).min(),
            memos,
        }
    }

    /// Whether a receipt has exactly an amount that the payer owes.
    pub(super) fn is_due(&self, one: &Transaction, payer: &Customer) -> bool {
        is_due(
            one.amount.0.into(),
            payer,
            &Receivable::of(payer, self.today),
        )
    }

    /// An amount that is due once proves nothing about two receipts with different memos.
    fn is_contested(&self, one: &Transaction) -> bool {
        self.memos
            .get(&(&*one.payer, one.amount))
            .is_some_and(|it| it.len() > 1)
    }
}

/// Why a receipt should be held.
pub(super) fn hold_reason(
    one: &Transaction,
    payer: &Customer,
    context: &Context<'_>,
) -> Option<String> {
    if let Some(opened) = opening_date(payer)
        .or(context.opened)
        .filter(|it| Date(one.date) < *it)
    {
        return Some(tr!(
            "it is older than the opening balances of {}, which already reflect it",
            opened
        ));
    }

    let amount = i128::from(one.amount.0);
    let debt = Receivable::of(payer, context.today);
    let totals = |is_draft| bill_totals(payer, is_draft);
    if is_due(amount, payer, &debt) && !context.is_contested(one) {
        return None;
    }

    let mut texts = [&one.memo].into_iter().chain(&one.other);
    let names = names(payer);
    if let Some(text) = texts.find(|text| names_other_purpose(text, &names)) {
        return Some(tr!(
            "“{0}” names another purpose, and the amount matches nothing due (unpaid: {1})",
            text,
            shown::money(debt.outstanding)
        ));
    }
    if names_electricity(one, payer) {
        return None;
    }

    let paid = payer
        .payments()
        .filter(|it| !it.reversed && it.reverses.is_none())
        .map(|it| it.amount.0.into());
    let usual = totals(false)
        .chain(totals(true))
        .chain(paid)
        .fold(0, i128::max);
    let has_history = !payer.is_prepaid && (debt.outstanding > 0 || totals(false).any(|it| it > 0));
    let most = debt.outstanding + debt.outstanding.max(ADVANCE_FACTOR * usual);
    (amount > most && (has_history || amount > LARGE)).then(|| match usual.max(debt.outstanding) {
        0 => tr!(
            "it does not mention electricity, and there is no bill or payment to compare it with"
        ),
        largest => tr!(
            "it does not mention electricity, and is far above the largest bill, payment or debt \
             of {}",
            shown::money(largest)
        ),
    })
}

/// The receipts that name no purpose, and come from a postpaid tenant whose bills are paid, either
/// in the ledger or by the others. `receipts` are all that the statement would credit to the payer.
/// Returns their lines.
pub(super) fn after_payment(receipts: &[&Transaction], payer: &Customer, today: Date) -> Vec<u64> {
    let debt = Receivable::of(payer, today);
    let opening_debts = payer.payments().filter(|it| it.is_opening());
    let billed = bill_totals(payer, false)
        .chain(opening_debts.map(|it| -i128::from(it.amount.0)))
        .fold(0, i128::max);
    if payer.is_prepaid || billed == 0 {
        return Vec::new();
    }

    let amount = |one: &Transaction| i128::from(one.amount.0);
    let rounding = billed.min(debt.outstanding) / ROUNDING_DIVISOR;
    // Wherever the bill's own payment is in the statement, it counts first.
    let mut ordered = receipts.to_vec();
    ordered.sort_by_cached_key(|one| {
        (
            !names_electricity(one, payer),
            !is_due(amount(one), payer, &debt),
            (amount(one) - debt.outstanding).abs() > rounding,
        )
    });

    let mut credited = Vec::new();
    let mut held = Vec::new();
    for one in ordered {
        let unpaid = debt.outstanding - credited.iter().sum::<i128>();
        // An earlier import may have credited a rounded payment.
        let is_paid =
            unpaid <= rounding || unpaid <= billed / ROUNDING_DIVISOR && amount(one) > 2 * unpaid;
        let is_explained = names_electricity(one, payer)
            || is_due(amount(one), payer, &debt) && !credited.contains(&amount(one));
        if is_paid && !is_explained {
            held.push(one.line)
        } else {
            credited.push(amount(one))
        }
    }
    held
}

/// What a tenant will owe once its drafts are issued.
pub(super) fn debt_and_drafts(payer: &Customer, today: Date) -> i128 {
    let debt = Receivable::of(payer, today);
    debt.outstanding - debt.prepaid + bill_totals(payer, true).sum::<i128>()
}

/// The part of [`debt_and_drafts`] that is still an estimate, because its month has not ended.
pub(super) fn running_draft(payer: &Customer, today: Date) -> i128 {
    let bills = payer.invoices.invoices.iter();
    bills
        .filter(|bill| bill.leaf == 0 && bill.month >= today.month())
        .map(|bill| i128::from(bill.total().0))
        .sum()
}

fn bill_totals(payer: &Customer, is_draft: bool) -> impl Iterator<Item = i128> {
    let bills = payer.invoices.invoices.iter();
    bills
        .filter(move |it| (it.leaf == 0) == is_draft)
        .map(|bill| i128::from(bill.total().0))
}

/// Whether an amount is exactly that of an unpaid bill, a draft or the debt.
fn is_due(amount: i128, payer: &Customer, debt: &Receivable) -> bool {
    let unpaid = bill_totals(payer, false).filter(|total| *total <= debt.outstanding);
    // A few yuan of credit leave a draft due, but an advance that covers it does not.
    let drafted = bill_totals(payer, true)
        .filter(|it| debt.prepaid < *it)
        .flat_map(|it| [it, it + debt.outstanding - debt.prepaid]);
    unpaid
        .chain(drafted)
        .chain([debt.outstanding, debt.overdue])
        .any(|due| due == amount)
}

/// Whether a receipt says itself that it pays for electricity in advance.
pub(super) fn is_prepayment(one: &Transaction, payer: &Customer) -> bool {
    let mut texts = [&one.memo]
        .into_iter()
        .chain(&one.other)
        .map(|text| without(text, &names(payer)));
    names_electricity(one, payer)
        && texts.any(|text| PREPAYMENTS.iter().any(|it| text.contains(it)))
}

/// Whether any of a receipt's texts mentions electricity or a bill.
fn names_electricity(one: &Transaction, payer: &Customer) -> bool {
    let bills = payer.invoices.invoices.iter();
    let numbers = bills.map(|it| super::bill_number(it.month, payer.id));
    let words = ELECTRICITY.into_iter().chain(BILLS).map(str::to_owned);
    let terms = Vec::from_iter(words.chain(numbers));
    let texts = [&one.memo].into_iter().chain(&one.other);
    texts
        .map(|text| without(text, &names(payer)))
        .any(|text| terms.iter().any(|it| text.contains(it)))
}

fn names(payer: &Customer) -> [&String; 3] {
    [
        &payer.name,
        &payer.party.legal_name,
        &payer.landlord.legal_name,
    ]
}

fn opening_date(customer: &Customer) -> Option<Date> {
    customer
        .payments()
        .filter(|it| it.is_opening())
        .map(|it| it.date)
        .min()
}

/// A purpose shows by its form: it has a charge's ending, follows a month, or is listed beside
/// electricity. The parties' own names, such as 华东五金, are no purpose.
fn names_other_purpose(text: &str, names: &[&String]) -> bool {
    let text = without(text, names).replace("水电", "水费 电");
    let is_conjunction = |sign: char| CONJUNCTIONS.contains(sign);
    let is_listing = |part: &&str| part.contains(is_conjunction) && electricity_at(part).is_some();
    let listed = text
        .split_whitespace()
        .filter(is_listing)
        .flat_map(|it| it.split(is_conjunction));
    let monthly = text
        .match_indices('月')
        .filter(|(at, _)| text[..*at].ends_with(char::is_numeric));
    listed
        .chain(monthly.map(|(at, _)| &text[at..]))
        .any(is_other_subject)
        || text
            .split(|sign: char| !sign.is_alphabetic() || is_conjunction(sign))
            .any(has_charge_ending)
}

fn without(text: &str, names: &[&String]) -> String {
    let mut names = Vec::from_iter(names.iter().filter(|name| name.len() > 3));
    // A short name may be part of the legal one.
    names.sort_by_key(|name| std::cmp::Reverse(name.len()));
    names.iter().fold(text.to_lowercase(), |text, name| {
        text.replace(&name.to_lowercase(), " ")
    })
}

fn electricity_at(text: &str) -> Option<usize> {
    ELECTRICITY.iter().find_map(|it| text.find(it))
}

/// Whether a phrase starts with a Chinese word that has nothing to do with electricity or paying.
fn is_other_subject(phrase: &str) -> bool {
    let rest =
        phrase.trim_start_matches(|sign: char| sign.is_numeric() || "年月日份度的".contains(sign));
    let word = Vec::from_iter(
        rest.chars()
            .take_while(|it| it.is_alphabetic() && !it.is_ascii()),
    );
    let is_familiar = |sign: &char| {
        NEUTRAL_TERMS.contains(*sign) || BILLS.concat().contains(*sign) || *sign == '充'
    };
    word.len() > 1 && !word.iter().any(is_familiar)
}

fn has_charge_ending(word: &str) -> bool {
    // After electricity, 款 only says which of its payments this is.
    let electricity = electricity_at(word);
    let mut word = match electricity {
        Some(_) => word.trim_end_matches('款'),
        None => word,
    }
    .to_owned();
    for term in NEUTRAL_TERMS.split('|') {
        word = word.replace(term, " ");
    }
    word.split(' ').any(|part| {
        // A verb of two characters may follow, as in 保证金补缴.
        let has_ending = |skip| {
            part.chars()
                .rev()
                .nth(skip)
                .is_some_and(|it| PURPOSE_ENDINGS.contains(&it))
                && part.chars().count() > skip + 1
        };
        (has_ending(0)
            || has_ending(2) && !part.ends_with('行')
            || part.contains('租') && part.len() > 3 && electricity.is_none())
            && !part.contains("公司")
            || ENGLISH_PURPOSES.split('|').any(|it| it == part)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn payment_memos_for_rent_and_other_non_electricity_charges_are_recognized() {
        let name = "华东五金".to_owned();
        let other = "12月房租|履约保证金|物业管理费|停车费|维修款|货款|水电费|电费及押金|租赁|Rent 01/27|\
            11月物业|保证金补缴|3月份保洁|电费+宽带|电费押金|押金退补|房租电费";
        for text in other.split('|') {
            assert!(names_other_purpose(text, &[&name]), "{text}");
        }
        let neutral = "|电费|12月电费款|电费预付款|网银跨行汇款|转账收入|华东五金|金山支行|current bill|\
            电费充值款|电费尾款|11月账单|11月充值|10月和11月电费|11月5日转账|上海金桥支行|\
            租户电费|租赁厂房电费";
        for text in neutral.split('|') {
            assert!(!names_other_purpose(text, &[&name]), "{text}");
        }
    }
}
