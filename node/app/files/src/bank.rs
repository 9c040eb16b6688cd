//! Bank statements as corporate online banking and payment providers export them.

use jiff::civil::Date;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tr::tr;
use unicode_normalization::UnicodeNormalization;
use wattle_market::units::Money;

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::list::ListRow;
use crate::number::{self, NumberError};
use crate::options::{DecimalSign, ReadOptions, column_option};
use crate::records::{self, Body, Field};
use crate::{cell, stamp, words};

mod evidence;
pub(crate) mod marks;
mod merchant;

pub use evidence::Objection;
use evidence::{Entry, Source};
use merchant::Merchant;

/// The transactions of a statement, in the order of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BankStatement {
    /// Incoming and outgoing transactions.
    pub transactions: Vec<Transaction>,
    /// How each sheet and column was used, and which rows were skipped.
    pub how: Vec<String>,
}

/// One row of a statement. Texts that the bank does not provide are empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transaction {
    /// The line of the file.
    pub line: u64,
    /// The value date, or else the booking date.
    #[serde(serialize_with = "write_date", deserialize_with = "read_date")]
    pub date: Date,
    /// Whole fen; positive for money received.
    pub amount: Money,
    /// The account's balance afterwards.
    pub balance: Option<Money>,
    /// The other party's name.
    pub payer: String,
    /// The other party's account number.
    pub account: String,
    /// The bank's transaction number.
    pub serial: String,
    /// All descriptive columns, joined.
    pub memo: String,
    /// The texts of the columns without a role, which may name the payer or the purpose.
    #[serde(default)]
    pub other: Vec<String>,
    /// What in the statement speaks against crediting it.
    #[serde(default)]
    pub objection: Option<Objection>,
}

fn write_date<S: Serializer>(date: &Date, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(date)
}

fn read_date<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Date, D::Error> {
    String::deserialize(deserializer)?
        .parse()
        .map_err(serde::de::Error::custom)
}

/// Indexes into [`FIELDS`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Date,
    Credit,
    Debit,
    Amount,
    Direction,
    Balance,
    Currency,
    Payer,
    Account,
    Serial,
    Memo,
    Status,
}

const MONEY_ROLES: [Role; 4] = [Role::Credit, Role::Debit, Role::Amount, Role::Balance];

/// Where several columns have one role, earlier aliases take precedence.
pub(crate) const FIELDS: [Field; 12] = [
    field(
        "date",
        "起息日|起息日期|value date|入账日期|记账日期|记账日|会计日期|交易日期|交易日|\
        到账日期|日期|booking date|transaction date|date|入账时间|交易时间",
    ),
    field(
        "credit",
        "贷方发生额|贷方发生额元|贷方金额|贷方|收入金额|收入|转入金额|入账金额|存入金额|\
        收款金额|credit amount|money in",
    ),
    field(
        "debit",
        "借方发生额|借方发生额元|借方金额|借方|支出金额|支出|转出金额|出账金额|支取金额|\
        付款金额|debit amount|money out",
    ),
    field("amount", "交易金额|发生额|发生额元|金额"),
    field(
        "direction",
        "借贷标志|借贷方向|借贷|收支|收支标志|收支方向|收付标志|direction|交易类型",
    ),
    field("balance", "余额|余额元|账户余额|交易后余额|本次余额"),
    field("currency", "币种|币别|交易货币"),
    field(
        "payer",
        "对方户名|对方单位|对方单位名称|对方名称|对方账户名称|对方账户名|收付方名称|\
        交易对手名称|付款人名称|付款人户名|付款方名称|付款人|付款方|counterparty|payer name|\
        交易对方",
    ),
    field(
        "account",
        "对方账号|对方帐号|对方账户|收付方账号|付款人账号|付款方账号|payer account",
    ),
    field(
        "reference",
        "唯一流水编号|账户明细编号交易流水号|交易流水号|银行流水号|核心流水号|流水号|\
        transaction id|交易订单号|交易单号|交易号",
    ),
    field(
        "memo",
        "摘要|用途|交易用途|附言|交易附言|备注|交易摘要|业务摘要|description|purpose",
    ),
    field("status", "交易状态|当前状态|状态"),
];

const fn field(name: &'static str, aliases: &'static str) -> Field {
    Field {
        name,
        aliases,
        is_numeric: false,
    }
}

/// Reads a bank statement in CNY.
///
/// # Errors
/// [`FileError`], also if the file does not show which amounts were received.
pub fn bank_statement(bytes: &[u8], options: &ReadOptions) -> Result<BankStatement, FileError> {
    records::with_body(bytes, &FIELDS, options, |mut body| {
        let mut layout =
            Layout::of(&mut body, options).map_err(|reason| reason.at(body.header_line))?;
        // A bank may quote numbers with a decimal comma in a comma-separated file.
        body.usual_sign = body.usual_sign.filter(|sign| *sign == DecimalSign::Comma);
        layout.decimals = body.decimal_sign(options, &layout.columns_of(&MONEY_ROLES), &[])?;

        let mut entries = Vec::new();
        let mut rows = Vec::new();
        for row in body.data {
            match layout.entry(row).map_err(|reason| reason.at(row.line))? {
                Some(entry) => {
                    entries.push(entry);
                    rows.push(row);
                }
                None => body.how.push(tr!("line {0}: ignored", row.line)),
            }
        }

        evidence::check(&mut entries, layout.merchant.is_some(), &mut body.how);
        if let Some(merchant) = &layout.merchant {
            merchant.settle(&mut entries, &rows, &mut body.how);
        }
        if let Some(first) = entries.first()
            && entries.iter().all(|entry| entry.source == Source::Unknown)
        {
            return Err(layout.direction_question().at(first.transaction.line));
        }
        let transactions = entries.into_iter().map(|entry| entry.transaction).collect();
        Ok(BankStatement {
            transactions,
            how: body.how,
        })
    })
}

struct Layout<'a> {
    /// The columns of each role, best first.
    columns: [Vec<usize>; FIELDS.len()],
    /// The columns without a role, unless the user has left them out.
    unknown: Vec<usize>,
    headers: Vec<String>,
    decimals: DecimalSign,
    /// Whether a note gives all amounts in units of ten thousand.
    is_in_myriads: bool,
    /// Whether the amount column shows the direction by its sign.
    is_signed: bool,
    merchant: Option<Merchant>,
    options: &'a ReadOptions,
}

impl<'a> Layout<'a> {
    fn of(body: &mut Body<'_>, options: &'a ReadOptions) -> Result<Layout<'a>, Reason> {
        let headers = &body.headers;
        let known = |text: &str| {
            // A bracket can say which way an amount went: 记账金额(收入).
            let side = records::ranked_field(&words::split_brackets(text).1, &FIELDS);
            let side =
                side.filter(|it| [Role::Credit as usize, Role::Debit as usize].contains(&it.0));
            side.or_else(|| records::ranked_field(text, &FIELDS))
        };
        let assigned = options.assigned(headers, |at| known(&headers[at]).is_none())?;
        let merchant = Merchant::of(headers);
        let mut ranked = Vec::new();
        let mut unknown = Vec::new();
        for (at, header) in headers.iter().enumerate() {
            let cells = body.data.iter().map(|row| records::cell(row, at));
            let found = match assigned[at] {
                Some("ignore") => None,
                Some(role) => Some((known(role).ok_or_else(|| unknown_role(role))?.0, 0)),
                None if merchant.is_some() => merchant.as_ref().and_then(|it| it.field(at)),
                None => known(header)
                    .map(|(field, rank)| (field, rank + 1))
                    .or_else(|| {
                        let proposed = marks::role(cells).map(|role| (role as usize, usize::MAX));
                        unknown.extend(proposed.is_none().then_some(at));
                        proposed
                    }),
            };
            ranked.extend(found.map(|(field, rank)| (rank, at, field)));
            let role = match found {
                Some((field, _)) => {
                    let name = FIELDS[field].name;
                    tr!("bank column" => name)
                }
                None if unknown.last() == Some(&at) => {
                    tr!("checked only for a payer, purpose or status")
                }
                None if merchant.as_ref().is_some_and(|it| it.uses(at)) => tr!("refunds and fees"),
                None => tr!("ignored"),
            };
            body.how.push(tr!(
                "column {0}: {1}",
                format!("{:?}", truncate_value(header)),
                role
            ));
        }
        ranked.sort_unstable();
        let mut layout = Layout {
            columns: Default::default(),
            unknown,
            headers: headers.clone(),
            decimals: DecimalSign::Point,
            is_in_myriads: body.notes.unit.as_deref() == Some("万元"),
            is_signed: false,
            merchant,
            options,
        };
        for (_, at, field) in ranked {
            layout.columns[field].push(at);
        }
        // Naming an amount's column replaces those that its headers propose.
        for role in [Role::Credit, Role::Debit, Role::Amount] {
            let columns = &mut layout.columns[role as usize];
            if columns.iter().any(|at| assigned[*at].is_some()) {
                columns.retain(|at| assigned[*at].is_some());
            }
        }
        // A direction column decides, whatever the user calls a single column of amounts.
        let credits = &layout.columns[Role::Credit as usize];
        if layout.has(Role::Direction)
            && !layout.has(Role::Debit)
            && credits.iter().any(|at| assigned[*at].is_some())
        {
            layout.columns[Role::Amount as usize] =
                std::mem::take(&mut layout.columns[Role::Credit as usize]);
        }
        layout.check(&body.data)?;

        let is_signed =
            |row: &&ListRow| layout.text(row, Role::Amount).starts_with(['-', '+', '−']);
        layout.is_signed = body.data.iter().any(is_signed);
        Ok(layout)
    }

    fn has(&self, role: Role) -> bool {
        !self.columns[role as usize].is_empty()
    }

    fn columns_of(&self, roles: &[Role]) -> Vec<usize> {
        let columns = roles.iter().flat_map(|role| &self.columns[*role as usize]);
        columns.copied().collect()
    }

    fn check(&self, rows: &[&ListRow]) -> Result<(), Reason> {
        for (role, other) in [(Role::Date, Role::Date), (Role::Amount, Role::Credit)] {
            if !self.has(role) && !self.has(other) {
                let name = FIELDS[role as usize].name;
                let headers = format!("{:?}", truncate_value(&self.headers.join(",")));
                let question = tr!("there is no {0} column in {1}", name, headers);
                let credit = (other == Role::Credit).then(|| Answer::any_column("credit"));
                let answers = [Answer::any_column(name)].into_iter().chain(credit);
                return Err(Reason::question(question, answers));
            }
        }
        for role in [Role::Credit, Role::Debit, Role::Amount] {
            let differs = |row| self.cells(row, role).any(|it| it != self.text(row, role));
            let is_ambiguous = || match role {
                Role::Amount => !self.has(Role::Credit),
                _ => rows.iter().any(|row| differs(row)),
            };
            if let [first, second, ..] = self.columns[role as usize][..]
                && is_ambiguous()
            {
                let header = format!("{:?}", self.headers[second]);
                let name = FIELDS[role as usize].name;
                let question = tr!("column {0} is a second {1} column", header, name);
                return Err(Reason::question(
                    question,
                    [second, first].map(|at| column_option(&self.headers, at, "ignore")),
                ));
            }
        }
        Ok(())
    }

    /// The filled cells of a role.
    fn cells(&self, row: &ListRow, role: Role) -> impl Iterator<Item = String> {
        // A payer may write 同上, which says nothing about the row above.
        let columns = self.columns[role as usize].iter();
        let columns = columns.filter(move |at| role != Role::Memo || !row.mark(**at).is_ditto);
        let cells = columns.map(|at| records::cell(row, *at).nfkc().collect::<String>());
        cells.filter(|cell| number::parse(cell, None) != Err(NumberError::Missing))
    }

    fn text(&self, row: &ListRow, role: Role) -> String {
        self.cells(row, role).next().unwrap_or_default()
    }

    fn header(&self, role: Role) -> &str {
        self.columns[role as usize]
            .first()
            .map_or("", |at| &self.headers[*at])
    }

    fn invalid(&self, row: &ListRow, role: Role, problem: String) -> Reason {
        Reason::value(self.header(role), &self.text(row, role), problem)
    }

    /// An amount in nano-yuan.
    fn money(&self, row: &ListRow, role: Role) -> Result<Option<i64>, Reason> {
        let text = self.text(row, role);
        let mut marks = self.columns[role as usize].iter().map(|at| row.mark(*at));
        if marks.any(|mark| mark.is_merged) && role != Role::Balance {
            return Err(cell::merged_quantity(self.header(role), &text));
        }
        self.money_in(&text, self.header(role))
    }

    fn money_in(&self, cell: &str, header: &str) -> Result<Option<i64>, Reason> {
        let text = wattle_words::amount::without_currency_sign(cell);
        let text = text.replace("CNY", "").replace(['¥', '元'], "");
        let shift = match header {
            _ if header.contains("万元") || self.is_in_myriads => 4,
            _ if words::split_brackets(header).1 == "分" => -2,
            _ => 0,
        };
        let micro = match number::parse(&text, Some(self.decimals)) {
            Err(NumberError::Missing) => return Ok(None),
            // Rounding to micro-yuan removes a spreadsheet's floating-point noise.
            parsed => parsed.ok().and_then(|number| number.shifted(6 + shift)),
        };
        let nano = micro
            .filter(|micro| micro % 10_000 == 0)
            .and_then(|it| it.checked_mul(1_000));
        let problem = || tr!("is not an amount in yuan and fen; write it like 1250.50");
        nano.map(Some)
            .ok_or_else(|| Reason::value(header, cell, problem()))
    }

    /// The signed amount, and what its sign rests on.
    fn amount(&self, row: &ListRow) -> Result<Option<(i64, Source)>, Reason> {
        let paid = |debit: i64| match debit {
            ..0 => (debit, Source::ReversedDebit),
            _ => (-debit, Source::Words),
        };
        let mut directions = self.cells(row, Role::Direction);
        let direction = directions.find_map(|cell| marks::is_incoming(&cell));
        if self.has(Role::Credit) {
            let source = if direction == Some(false) {
                Source::Unknown
            } else {
                Source::Words
            };
            return match (
                self.money(row, Role::Credit)?,
                self.money(row, Role::Debit)?,
            ) {
                (None | Some(0), Some(debit)) => Ok(Some(paid(debit))),
                (credit, None | Some(0)) => Ok(credit.map(|credit| (credit, source))),
                _ => Err(self.invalid(
                    row,
                    Role::Credit,
                    tr!("is in a row that also has a debit; correct or remove the row"),
                )),
            };
        }
        if let Some(merchant) = &self.merchant {
            let amount = match merchant.refund_amount.filter(|_| merchant.is_refund(row)) {
                Some(at) => self.money_in(records::cell(row, at), &self.headers[at])?,
                None => self.money(row, Role::Amount)?,
            };
            let signed = |amount: i64| {
                if merchant.is_refund(row) {
                    -amount.saturating_abs()
                } else {
                    amount
                }
            };
            return Ok(amount.map(|it| (signed(it), Source::Words)));
        }

        let has_signs = self.is_signed && !self.has(Role::Direction);
        Ok(self
            .money(row, Role::Amount)?
            .map(|amount| match direction {
                Some(false) => paid(amount),
                None if amount > 0 && !has_signs => (amount, Source::Unknown),
                _ => (amount, Source::Words),
            }))
    }

    fn direction_question(&self) -> Reason {
        let amount = self.columns[Role::Amount as usize]
            .first()
            .copied()
            .unwrap_or(0);
        let question = tr!("the file does not show whether this amount was received or paid");
        // Crediting everything is offered only where no column could say otherwise.
        let direction = Answer::any_column("direction");
        if self.has(Role::Direction) {
            let words = tr!("a column of 收入 and 支出 with --as column:NAME=direction");
            return Reason::choice(question, words).offering([direction]);
        }

        let credit = column_option(&self.headers, amount, "credit");
        let words = tr!(
            "--as column:NAME=direction, or {} if all were received",
            credit
        );
        Reason::choice(question, words).offering([direction, credit])
    }

    /// `None` for a summary row, a failed refund or an amount of zero.
    fn entry(&self, row: &ListRow) -> Result<Option<Entry>, Reason> {
        if self
            .merchant
            .as_ref()
            .is_some_and(|it| it.is_failed_refund(row))
        {
            return Ok(None);
        }

        let date = self.text(row, Role::Date);
        let stamp = stamp::parse_cell(&date, self.options.dates);
        let day = stamp
            .ok()
            .and_then(|stamp| jiff::Span::new().try_days(stamp.day?).ok());
        let has_party = [Role::Payer, Role::Account]
            .iter()
            .any(|role| !self.text(row, *role).is_empty());
        let Some(day) = day else {
            let problem = match stamp {
                Err(stamp::StampError::Ambiguous) => {
                    let problem =
                        tr!("is not a clear local date; use --as day-first or --as month-first");
                    let reason = self.invalid(row, Role::Date, problem);
                    return Err(reason.offering([Answer::DayFirst, Answer::MonthFirst]));
                }
                _ if !has_party && date.matches(['-', '/', '.']).count() != 2 => return Ok(None),
                _ if !matches!(self.amount(row), Ok(Some(_))) => return Ok(None),
                _ => tr!("is not a local date; write it like 2026-07-01"),
            };
            return Err(self.invalid(row, Role::Date, problem));
        };
        if row
            .cells
            .iter()
            .take(self.headers.len())
            .skip(self.named_columns())
            .any(|cell| !cell.is_empty())
        {
            let hint = "give every column a header, and quote values that contain a comma";
            return Err(Reason::Fields {
                found: row.cells.len(),
                expected: self.named_columns(),
                hint,
            });
        }
        let (amount, source) = match self.amount(row)? {
            None if has_party && self.has(Role::Debit) == self.has(Role::Credit) => {
                return Err(self
                    .invalid(
                        row,
                        Role::Payer,
                        tr!(
                            "has no amount; correct the row, or name the columns with --as \
                             column:NAME=credit and --as column:NAME=debit"
                        ),
                    )
                    .offering(["credit", "debit"].map(Answer::any_column)));
            }
            None | Some((0, _)) => return Ok(None),
            Some(amount) => amount,
        };
        let currency = self.text(row, Role::Currency).to_uppercase();
        if !currency.is_empty()
            && !["人民币", "CNY", "RMB", "156"]
                .iter()
                .any(|it| currency.contains(it))
        {
            return Err(self.invalid(
                row,
                Role::Currency,
                tr!("is not CNY; export only the CNY account"),
            ));
        }
        let serial = self.text(row, Role::Serial);
        if serial.to_uppercase().contains("E+") || serial == crate::cell::UNCALCULATED {
            return Err(self.invalid(
                row,
                Role::Serial,
                tr!("was rounded by a spreadsheet; import the bank's original file"),
            ));
        }
        let other = self.unknown.iter().filter(|at| !row.mark(**at).is_ditto);
        let other = other.map(|at| records::cell(row, *at));
        let other = other.filter(|cell| cell.contains(char::is_alphabetic));
        let other: Vec<String> = other
            .map(|cell| truncate_value(cell).nfkc().collect())
            .collect();
        let failure = self
            .cells(row, Role::Status)
            .find(|status| !marks::is_success(status));
        let failure =
            failure.or_else(|| other.iter().find(|cell| marks::is_failure(cell)).cloned());
        // A cash book shows a refund on the side on which a bank shows a receipt.
        let memo = Vec::from_iter(self.cells(row, Role::Memo)).join(" ");
        let is_refund = amount > 0 && self.merchant.is_none() && marks::is_refund(&memo);
        let objection = failure.map(Objection::Status);

        let payer = self.text(row, Role::Payer);
        let account = self.text(row, Role::Account);
        let joined = self.merchant.as_ref().filter(|_| payer.is_empty());
        let (payer, account) = joined
            .and_then(|_| merchant::name_and_account(&account))
            .unwrap_or((payer, account));
        let transaction = Transaction {
            line: row.line,
            date: Date::constant(1970, 1, 1).saturating_add(day),
            amount: Money(amount),
            balance: self.money(row, Role::Balance)?.map(Money),
            payer,
            account,
            serial,
            memo,
            other,
            objection: objection.or(is_refund.then_some(Objection::Direction)),
        };
        Ok(Some(Entry {
            transaction,
            source,
        }))
    }

    /// A value beyond the last header means that an unquoted comma has shifted the row.
    fn named_columns(&self) -> usize {
        self.headers
            .iter()
            .rposition(|header| !header.is_empty())
            .map_or(0, |at| at + 1)
    }
}

fn unknown_role(role: &str) -> Reason {
    let question = tr!("unknown column role {0}", format!("{role:?}"));
    Reason::choice(question, FIELDS.map(|field| field.name).join(", "))
}
