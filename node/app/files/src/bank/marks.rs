//! The marks by which a statement's cells show a direction or an outcome.

use super::Role;
use crate::words;

const INCOMING: &str = "贷|贷方|收|收入|转入|汇入|来账|入账|c|cr|credit";
const OUTGOING: &str = "借|借方|付|支|支出|转出|汇出|往账|出账|d|dr|debit";
const SUCCESS: &str = "成功|完成|正常|success|complete|posted|booked|settled|cleared";
const FAILURE: &str = "失败|关闭|退款|退还|退回|退汇|冲正|冲账|撤销|作废|取消|\
    fail|closed|revers|cancel|refund|return|reject|unsuccess";

/// The role that the cells of a column with an unknown header propose.
pub(super) fn role<'a>(cells: impl Iterator<Item = &'a str> + Clone) -> Option<Role> {
    let filled = cells.filter(|cell| !cell.is_empty());
    let mostly = |test: fn(&str) -> bool| {
        filled.clone().filter(|cell| test(cell)).count() * 2 > filled.clone().count()
    };
    // A single Latin letter is too weak, as it may as well be a building or a grade.
    if mostly(|cell| cell.len() > 1 && is_incoming(cell).is_some()) {
        return Some(Role::Direction);
    }
    mostly(|cell| contains(cell, SUCCESS)).then_some(Role::Status)
}

/// The bank credits (贷) the account when money arrives. A mark may be bilingual, as in `贷 Cr`.
pub(crate) fn is_incoming(direction: &str) -> Option<bool> {
    let mark = words::plain(direction);
    let parts = mark.split(' ').flat_map(|word| {
        let latin = word.trim_matches(|sign: char| !sign.is_ascii());
        [latin, word.trim_matches(|sign: char| sign.is_ascii())]
    });
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    let is_in = |list: &str| {
        // A longer Chinese term ends with its direction, as in 转账支出.
        let is_mark = |part: &str, mark: &str| {
            part == mark || mark.ends_with(['入', '出']) && part.ends_with(mark)
        };
        parts
            .iter()
            .all(|part| list.split('|').any(|mark| is_mark(part, mark)))
    };
    (is_in(INCOMING) != is_in(OUTGOING)).then(|| is_in(INCOMING))
}

/// Whether a status says that the money has arrived. Any other status holds the receipt.
pub(super) fn is_success(status: &str) -> bool {
    let is_done =
        contains(status, SUCCESS) || status.contains('已') || status.eq_ignore_ascii_case("ok");
    is_done && !is_negated(status) && !contains(status, FAILURE)
}

pub(super) fn is_failure(text: &str) -> bool {
    contains(text, FAILURE) && !is_negated(text)
}

/// Whether a memo begins by saying that money is given back.
pub(super) fn is_refund(memo: &str) -> bool {
    memo.starts_with('退') && !memo.starts_with("退租") || memo.to_lowercase().starts_with("refund")
}

fn is_negated(text: &str) -> bool {
    text.contains(['未', '非', '不']) || text.to_lowercase().starts_with("not ")
}

fn contains(text: &str, parts: &str) -> bool {
    let text = text.to_lowercase();
    parts.split('|').any(|part| text.contains(part))
}
