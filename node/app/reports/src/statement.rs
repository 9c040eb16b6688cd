//! A statement with its sums: by day, by kind of posting, and from balance to balance.

mod csv;
mod document;

use serde::ser::Error as _;
use serde::{Serialize, Serializer};
use serde_json::Value;
use wattle_client::api::{
    ChargeKind, Day, Invoice, Position, Posting, SettledLine, Standing, Statement, TradingEffects,
};
use wattle_formats::books::{Energy, View};
use wattle_formats::registration::Meter;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_ordered::Map;

use wattle_words::moment;

use crate::estimates::Estimates;

/// Sums over settled lines, in Wh and nano-yuan.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Sums {
    /// Point-intervals.
    pub lines: u64,
    /// The number of lines with an estimated reading.
    pub substituted: u64,
    /// The part of the credit that comes from those lines.
    pub estimated: i128,
    /// Consumption.
    pub used: i128,
    surplus: i128,
    received: i128,
    /// Includes battery charging, unlike `Day::grid`.
    from_grid: i128,
    /// The amount posted by initial settlement.
    pub initial: i128,
    /// The adjustments posted by final settlement.
    pub adjusted: i128,
    /// The sum of `initial` and `adjusted`.
    pub credit: i128,
    grid_alone: i128,
    /// The number of lines with each settlement status.
    pub standings: Map<Standing, u64>,
}

/// A participant's account over a period. The sums are of the statement's lines.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Account {
    /// The node's response.
    #[serde(flatten, serialize_with = "with_movements")]
    pub statement: Statement,
    park: String,
    /// Shown instead of the park's signed name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub park_display_name: Option<String>,
    name: String,
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
    /// The closing balance less funds and settlements of the period.
    pub opening: i128,
    /// Deposits less withdrawals of the period.
    pub funds: i128,
    /// The non-energy amounts posted for months that closed in the period, by kind.
    #[serde(rename = "charges_by_kind")]
    pub charges: Map<ChargeKind, i128>,
    /// The balance after the period was settled.
    pub closing: i128,
    /// Postings of the period's initial runs by kind.
    pub initial_by_kind: Map<PostingKind, i128>,
    /// Differences that its final runs posted, by kind.
    pub adjusted_by_kind: Map<PostingKind, i128>,
    /// The postings of both settlements, by kind.
    pub by_kind: Map<PostingKind, i128>,
    /// The sums for each local day.
    pub days: Map<String, Sums>,
    /// The sums for the whole period.
    pub total: Sums,
    view: View,
    /// The energy of the true-ups on the period's bills, which the total includes.
    true_ups: Day,
    /// The part of the total that is based on estimates, by meter.
    pub estimates: Estimates,
    /// The current account position, under the billing rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<Position>,
    /// The period with all readings so far, if that differs from what is posted.
    #[serde(skip_serializing_if = "Option::is_none")]
    current: Option<DraftSettlements>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trading: Option<TradingEffects>,
}

/// A period's settlements as the draft bill has them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct DraftSettlements {
    #[serde(skip)]
    lines: Vec<SettledLine>,
    total: Day,
    /// What final settlement will add to the balance.
    unposted: i128,
    estimates: Estimates,
}

/// Whether a line's figures come from the draft, which has no ledger entries.
pub fn is_unposted(line: &SettledLine) -> bool {
    line.adjusted.as_ref().is_some_and(|run| run.leaf == 0)
}

/// Serializes a statement with `funds` renamed to `movements`, because `Account` uses `funds` for
/// their sum.
fn with_movements<S: Serializer>(statement: &Statement, serializer: S) -> Result<S::Ok, S::Error> {
    let value = serde_json::to_value(statement).map_err(S::Error::custom)?;
    let Value::Object(mut fields) = value else {
        return Err(S::Error::custom("a statement has fields"));
    };
    if let Some(movements) = fields.remove("funds") {
        fields.insert("movements".to_owned(), movements);
    }
    fields.serialize(serializer)
}

/// The sum of some postings.
fn sum_postings<'a>(postings: impl IntoIterator<Item = &'a Posting>) -> i128 {
    let amounts = postings.into_iter();
    amounts.map(|posting| i128::from(posting.amount.0)).sum()
}

impl Sums {
    /// The sums of one line. `None` unless the initial postings add up to the initial credit, and
    /// the final postings to the change in credit.
    fn of(settled: &SettledLine) -> Option<Sums> {
        let run = settled.last()?;
        let energy = Energy::of(&run.line);
        let credit = energy.credit;
        let of_initial = settled.initial.as_ref();
        let initial = of_initial.map_or(0, |run| sum_postings(&run.postings));
        let claimed = of_initial.map_or(0, |run| i128::from(run.line.credit.0));
        let adjusted = settled.adjusted.as_ref();
        let adjusted = adjusted.map_or(0, |run| sum_postings(&run.postings));
        let sums = Sums {
            lines: 1,
            substituted: u64::from(!run.substituted.is_empty()),
            estimated: if run.substituted.is_empty() {
                0
            } else {
                credit
            },
            used: energy.used,
            surplus: energy.sold,
            received: energy.received,
            from_grid: energy.purchased - energy.received,
            initial,
            adjusted,
            credit,
            grid_alone: energy.grid_alone,
            standings: Map::from([(settled.standing, 1)]),
        };
        (initial == claimed && initial + adjusted == credit).then_some(sums)
    }

    fn add(&mut self, other: &Sums) {
        self.lines += other.lines;
        self.substituted += other.substituted;
        self.estimated += other.estimated;
        self.used += other.used;
        self.surplus += other.surplus;
        self.received += other.received;
        self.from_grid += other.from_grid;
        self.initial += other.initial;
        self.adjusted += other.adjusted;
        self.credit += other.credit;
        self.grid_alone += other.grid_alone;
        for (standing, lines) in &other.standings {
            *self.standings.entry(*standing).or_default() += lines;
        }
    }
}

impl Account {
    /// Totals a statement. `None` if a line's postings do not add up to its credit.
    pub fn sum(
        mut statement: Statement,
        (park, name): (String, String),
        utc_offset_minutes: i16,
        closing: i128,
    ) -> Option<Account> {
        let mut kinds = [(); 3].map(|()| Map::new());
        let mut days: Map<String, Sums> = Map::new();
        let mut total = Sums::default();
        for settled in &statement.lines {
            for (run, places) in [(&settled.initial, [0, 2]), (&settled.adjusted, [1, 2])] {
                for posting in run.iter().flat_map(|run| &run.postings) {
                    for place in places {
                        let sum: &mut i128 = kinds[place].entry(posting.kind).or_default();
                        *sum += i128::from(posting.amount.0);
                    }
                }
            }
            let (day, _) = moment::day_and_time(settled.interval, utc_offset_minutes);
            let sums = Sums::of(settled)?;
            days.entry(day).or_default().add(&sums);
            total.add(&sums);
        }
        let [initial_by_kind, adjusted_by_kind, by_kind] = kinds;
        let funds = statement.funds.iter();
        let funds: i128 = funds.map(|funds| i128::from(funds.amount.0)).sum();
        let mut charges: Map<ChargeKind, i128> = Map::new();
        for charge in &statement.charges {
            *charges.entry(charge.kind).or_default() += i128::from(charge.amount.0);
        }
        statement.credit = Money(i64::try_from(total.credit).ok()?);
        statement.grid_alone = Money(i64::try_from(total.grid_alone).ok()?);
        let estimates = Estimates::of(&statement.lines, &[], utc_offset_minutes);
        Some(Account {
            opening: closing
                - funds
                - by_kind.values().sum::<i128>()
                - charges.values().sum::<i128>(),
            charges,
            statement,
            park,
            park_display_name: None,
            name,
            utc_offset_minutes,
            closing,
            funds,
            initial_by_kind,
            adjusted_by_kind,
            by_kind,
            days,
            total,
            view: View::AsBilled,
            true_ups: Day::default(),
            estimates,
            position: None,
            current: None,
            trading: None,
        })
    }

    /// Adds the energy of the true-ups on the bills for months that end in the period.
    pub fn add_true_ups(&mut self, invoices: &[Invoice]) {
        let period = self.statement.from..=self.statement.to;
        let offset = self.utc_offset_minutes;
        let ends_here = |it: &&Invoice| {
            moment::of_month(it.month, offset).is_some_and(|(_, last)| period.contains(&last))
        };
        let bills = invoices.iter().filter(ends_here).flat_map(|it| &it.billing);
        let energy: Energy = bills.map(|it| Energy::of_true_ups(&it.bill)).sum();
        self.true_ups.restate(&energy, None);
        self.total.used += energy.used;
        self.total.from_grid += energy.imported;
        self.total.surplus += energy.sold;
    }

    /// Shows the period's lines as the draft has them. The account movements stay as posted.
    pub fn add_draft(&mut self, lines: Vec<SettledLine>, meters: &[Meter]) {
        let drafted = lines
            .iter()
            .filter(|it| is_unposted(it))
            .flat_map(|it| &it.adjusted);
        let unposted = sum_postings(drafted.flat_map(|run| &run.postings));
        self.current = lines.iter().any(is_unposted).then(|| DraftSettlements {
            total: Day::of_lines(self.statement.from, &lines),
            unposted,
            estimates: Estimates::of(&lines, meters, self.utc_offset_minutes),
            lines,
        });
    }

    /// Adds how trading on the period's days changes the rest of the bill.
    pub fn add_trading_effects(&mut self, days: &[Day]) {
        self.trading = days.iter().sum::<Day>().trading;
    }

    /// The lines with all readings so far.
    fn current_lines(&self) -> &[SettledLine] {
        self.current
            .as_ref()
            .map_or(&self.statement.lines, |it| &it.lines)
    }
}
