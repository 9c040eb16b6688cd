//! The merchant statements of WeChat Pay and Alipay.
//!
//! They list orders rather than transfers. A refund and a fee have their order's number, and the
//! tenant has paid the order's whole amount, whatever the provider keeps of it.

use std::collections::HashMap;

use tr::tr;
use wattle_market::units::Money;
use wattle_words::shown;

use super::evidence::Entry;
use super::{Objection, Role, marks};
use crate::list::ListRow;
use crate::number;
use crate::options::DecimalSign;
use crate::records::{self, cell};

/// The headers of one kind of statement. Where several are listed, the first that it has counts.
struct Form {
    /// The order's number, by which the statement is recognized.
    order: &'static str,
    roles: &'static [(Role, &'static str)],
    /// Tells payments, refunds and fees apart.
    kind: &'static str,
    fee: &'static str,
}

const FORMS: [Form; 3] = [
    // WeChat Pay's 交易账单
    Form {
        order: "微信订单号|微信支付订单号",
        roles: &[
            (Role::Date, "退款成功时间"),
            (Role::Date, "交易时间"),
            (Role::Amount, "订单金额|应结订单金额|总金额"),
            (Role::Currency, "货币种类"),
            (Role::Account, "用户标识"),
            (Role::Memo, "商品名称"),
            (Role::Memo, "商户数据包"),
            (Role::Status, "交易状态"),
        ],
        kind: "交易状态",
        fee: "手续费",
    },
    // Alipay's 业务明细
    Form {
        order: "支付宝交易号",
        roles: &[
            (Role::Date, "完成时间|创建时间"),
            (Role::Amount, "订单金额"),
            (Role::Account, "对方账户"),
            (Role::Memo, "商品名称"),
            (Role::Memo, "备注"),
            (Role::Status, "交易状态"),
        ],
        kind: "业务类型",
        fee: "服务费",
    },
    // Alipay's 账务明细, in which a fee is a row
    Form {
        order: "业务流水号",
        roles: &[
            (Role::Date, "发生时间"),
            (Role::Credit, "收入金额"),
            (Role::Debit, "支出金额"),
            (Role::Balance, "账户余额"),
            (Role::Account, "对方账号"),
            (Role::Memo, "商品名称"),
            (Role::Memo, "备注"),
        ],
        kind: "业务类型",
        fee: "",
    },
];
/// Every form has this column, and no bank's statement does.
const MERCHANT_ORDER: &str = "商户订单号";
const REFUND_AMOUNT: &str = "申请退款金额|退款金额";
const REFUND_STATUS: &str = "退款状态";
const REFUND_KINDS: [&str; 3] = ["退款", "refund", "revoked"];
const FEE_KINDS: [&str; 4] = ["收费", "退费", "服务费", "手续费"];

/// The columns of a merchant's statement.
pub(super) struct Merchant {
    /// The best first.
    roles: Vec<(usize, Role)>,
    kind: usize,
    fee: Option<usize>,
    pub(super) refund_amount: Option<usize>,
    refund_status: Option<usize>,
}

impl Merchant {
    pub(super) fn of(headers: &[String]) -> Option<Merchant> {
        let headers = Vec::from_iter(headers.iter().map(|it| records::compact(it)));
        let find = |names: &str| {
            let mut names = names.split_terminator('|');
            names.find_map(|name| headers.iter().position(|it| it == name))
        };
        find(MERCHANT_ORDER)?;

        FORMS.iter().find_map(|form| {
            let listed = form
                .roles
                .iter()
                .filter_map(|(role, names)| Some((find(names)?, *role)));
            let mut roles = Vec::from_iter(listed);
            roles.push((find(form.order)?, Role::Serial));

            let has = |role: Role| roles.iter().any(|it| it.1 == role);
            let is_complete = has(Role::Date) && (has(Role::Amount) || has(Role::Credit));
            let merchant = Merchant {
                kind: find(form.kind)?,
                fee: find(form.fee),
                refund_amount: find(REFUND_AMOUNT),
                refund_status: find(REFUND_STATUS),
                roles,
            };
            is_complete.then_some(merchant)
        })
    }

    /// A column's field and rank.
    pub(super) fn field(&self, column: usize) -> Option<(usize, usize)> {
        let rank = self.roles.iter().position(|it| it.0 == column)?;
        Some((self.roles[rank].1 as usize, rank + 1))
    }

    /// Whether a column without a field is used for refunds or fees.
    pub(super) fn uses(&self, column: usize) -> bool {
        [
            Some(self.kind),
            self.fee,
            self.refund_amount,
            self.refund_status,
        ]
        .contains(&Some(column))
    }

    pub(super) fn is_refund(&self, row: &ListRow) -> bool {
        !self.is_fee(row) && self.has_kind(row, &REFUND_KINDS)
    }

    pub(super) fn is_failed_refund(&self, row: &ListRow) -> bool {
        let status = self.refund_status.map_or("", |at| cell(row, at));
        self.is_refund(row)
            && marks::is_failure(
                &status
                    .to_lowercase()
                    .replace("refund", "")
                    .replace("退款", ""),
            )
    }

    fn is_fee(&self, row: &ListRow) -> bool {
        self.has_kind(row, &FEE_KINDS)
    }

    fn has_kind(&self, row: &ListRow, words: &[&str]) -> bool {
        let kind = cell(row, self.kind).to_lowercase();
        words.iter().any(|it| kind.contains(it))
    }

    /// Removes the fees, which are the landlord's cost, and relates each refund to its payment.
    /// `rows` are those of the entries.
    pub(super) fn settle(
        &self,
        entries: &mut Vec<Entry>,
        rows: &[&ListRow],
        how: &mut Vec<String>,
    ) {
        let mut fees = 0_i128;
        let mut refunds = Vec::new();
        for (entry, row) in std::mem::take(entries).into_iter().zip(rows) {
            fees += self.fee_in_column(row);
            if self.is_fee(row) {
                fees += i128::from(entry.transaction.amount.0);
                continue;
            }
            refunds.extend(self.is_refund(row).then_some(entries.len()));
            entries.push(entry);
        }

        relate_refunds(entries, &refunds);
        if fees != 0 {
            how.push(tr!(
                "the provider kept fees of {}; each payment is credited in full",
                shown::money(fees.abs())
            ));
        }
    }

    /// In nano-yuan, with the provider's sign.
    fn fee_in_column(&self, row: &ListRow) -> i128 {
        let text = self.fee.map_or("", |at| cell(row, at));
        let fee = number::parse(text, Some(DecimalSign::Point)).ok();
        fee.and_then(|it| it.shifted(9)).unwrap_or(0).into()
    }
}

/// Alipay writes the payer as `name (account)`.
pub(super) fn name_and_account(party: &str) -> Option<(String, String)> {
    let (name, account) = party.strip_suffix(')')?.rsplit_once('(')?;
    Some((name.trim().to_owned(), account.to_owned()))
}

/// A payment that was refunded in full is void, and one that was refunded in part is held.
fn relate_refunds(entries: &mut [Entry], refunds: &[usize]) {
    let receipts = entries
        .iter()
        .enumerate()
        .filter(|(_, it)| it.transaction.amount.0 > 0);
    let receipts: HashMap<String, usize> = receipts
        .map(|(at, it)| (it.transaction.serial.clone(), at))
        .collect();

    let mut refunded = HashMap::<usize, i64>::new();
    for &refund in refunds {
        let own = entries[refund].transaction.clone();
        let Some(&at) = receipts.get(&own.serial).filter(|_| !own.serial.is_empty()) else {
            continue;
        };
        let sum = refunded.entry(at).or_default();
        *sum = sum.saturating_sub(own.amount.0);

        let receipt = &mut entries[at].transaction;
        let line = receipt.line;
        if *sum < receipt.amount.0 {
            receipt.objection = Some(Objection::Refunded(Money(*sum)));
        } else {
            receipt.objection = Some(Objection::Reversed(own.line));
            entries[refund].transaction.objection = Some(Objection::Reversed(line));
        }
    }
}
