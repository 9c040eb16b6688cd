//! Who was overcharged in a period, and by how much, as the office and the regulator read it.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_formats::books::ChangeKind;
use wattle_formats::books::{
    EnergyComparison, ListedChange, Overcharge, OverchargeAnswer, OverchargeObstacle,
    Reconciliation, ResaleLimit, TenantExcess, average_price, narrow,
};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use crate::markup::Markup;
use crate::reconciliation::{change_text, signer_name};
use crate::sheet::{Cell, Sheet};

/// Gives a participant's name.
pub type Names<'a> = &'a dyn Fn(ParticipantId) -> String;

/// The sum of some months. No tenant and no month offsets another.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct PeriodExcess {
    /// The first month.
    pub first: LocalMonth,
    /// The last month.
    pub last: LocalMonth,
    /// The limit that was applied.
    pub limit: ResaleLimit,
    /// The worst answer of any month.
    pub answer: OverchargeAnswer,
    /// The total excess. `None` if no excess was found but some months are inconclusive.
    pub excess: Option<Money>,
    /// How much higher it would be without the weighting.
    pub excused: Money,
    /// The utility's price, averaged over the tenants' energy.
    pub utility_price: Option<Price>,
    /// The tenants with an excess, the largest first. Each sums only the months that have one.
    pub tenants: Vec<OverchargedTenant>,
    /// The months with a missing or contradicted input.
    pub doubtful_months: BTreeMap<LocalMonth, Vec<OverchargeObstacle>>,
    /// The number of months.
    pub months: usize,
    /// The number of inconclusive months.
    pub cannot_tell: usize,
    /// The higher excess that the missing demand lines could show, if they could.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub possible_excess: Option<Money>,
    /// The part of the allowed amounts that rests on solar energy.
    pub allowed_on_solar: Money,
    /// The part of the excess that does.
    pub excess_on_solar: Money,
    /// The months whose bills have more energy than the utility's.
    #[serde(skip)]
    comparisons: Vec<EnergyComparison>,
    /// Purchases in the park, their wheeling, and late fees.
    #[serde(skip)]
    uncounted: [i128; 3],
}

/// One tenant's months with an excess. Amounts are nano-yuan.
#[derive(Debug, Clone, Default, Serialize)]
#[non_exhaustive]
pub struct OverchargedTenant {
    /// The tenant.
    pub participant: ParticipantId,
    /// The months.
    pub months: Vec<LocalMonth>,
    /// The grid energy, in Wh.
    pub energy: i128,
    /// What was paid.
    pub paid: i128,
    /// What was allowed.
    pub allowed: i128,
    /// The excess.
    pub excess: i128,
}

impl PeriodExcess {
    /// Sums the months of some reconciliations, oldest first. `None` without any.
    pub fn of(months: &[Reconciliation]) -> Option<PeriodExcess> {
        PeriodExcess::new(
            months
                .iter()
                .filter_map(|it| Some((it.month, it.overcharge.as_ref()?))),
        )
    }

    /// Sums some months under one limit, oldest first. `None` without any.
    pub fn new<'a>(
        months: impl IntoIterator<Item = (LocalMonth, &'a Overcharge)>,
    ) -> Option<PeriodExcess> {
        let months = Vec::from_iter(months);
        let mut tenants = BTreeMap::<_, OverchargedTenant>::new();
        let mut cost = 0;
        let mut energy = 0;
        for (month, own) in &months {
            for (it, excess) in own.overcharged() {
                let sum = tenants.entry(it.participant).or_default();
                sum.participant = it.participant;
                sum.months.push(*month);
                sum.energy += i128::from(it.energy.0);
                sum.paid += i128::from(it.paid.0);
                sum.allowed += i128::from(it.allowed.unwrap_or_default().0);
                sum.excess += i128::from(excess.0);
            }
            if let Some(price) = own.utility_price {
                let sold = own
                    .tenants
                    .iter()
                    .map(|it| i128::from(it.energy.0))
                    .sum::<i128>()
                    .max(1);
                (cost, energy) = (
                    sold.saturating_mul(price.0.into()).saturating_add(cost),
                    energy + sold,
                );
            }
        }
        let mut tenants = Vec::from_iter(tenants.into_values());
        tenants.sort_by_key(|it| -it.excess);
        let sum = |of: fn(&Overcharge) -> Money| {
            months.iter().map(|it| i128::from(of(it.1).0)).sum::<i128>()
        };
        let doubtful = months.iter().filter(|it| !it.1.obstacles.is_empty());
        let answer = months.iter().map(|it| it.1.answer).max()?;
        let possible = sum(|it| it.possible_excess.or(it.excess).unwrap_or_default());
        let has_possible = months.iter().any(|it| it.1.possible_excess.is_some());
        let comparisons = months.iter().filter_map(|it| unconfirmed_energy(it.1));
        let mut comparisons = Vec::from_iter(comparisons);
        comparisons.dedup();

        Some(PeriodExcess {
            first: months.first()?.0,
            last: months.last()?.0,
            limit: months.first()?.1.limit,
            answer,
            excess: (answer != OverchargeAnswer::CannotTell)
                .then(|| Money(narrow(sum(|it| it.excess.unwrap_or_default())))),
            excused: Money(narrow(sum(|it| it.excused))),
            utility_price: average_price(cost, energy).map(|it| Price(narrow(it))),
            tenants,
            doubtful_months: doubtful.map(|it| (it.0, it.1.obstacles.clone())).collect(),
            months: months.len(),
            cannot_tell: months
                .iter()
                .filter(|it| it.1.answer == OverchargeAnswer::CannotTell)
                .count(),
            possible_excess: has_possible.then(|| Money(narrow(possible))),
            allowed_on_solar: Money(narrow(sum(|it| it.solar.unwrap_or_default().allowed))),
            excess_on_solar: Money(narrow(sum(|it| it.solar.unwrap_or_default().excess))),
            comparisons,
            uncounted: [
                sum(|it| it.uncounted.trades),
                sum(|it| it.uncounted.wheeling),
                sum(|it| it.uncounted.late_fees),
            ],
        })
    }

    /// The month, or the first and the last one.
    pub fn period(&self) -> String {
        months_text(self.first, self.last)
    }

    /// The answer in one sentence.
    pub fn sentence(&self) -> String {
        let period = self.period();
        match self.excess {
            None => tr!("Cannot tell whether anyone was overcharged in {}.", period),
            Some(Money::ZERO) => tr!("No overcharge was found in {}.", period),
            Some(excess) => tr!(
                "{n} tenant paid {0} above the limit in {1}."
                    | "{n} tenants paid {0} above the limit in {1}." % self.tenants.len(),
                shown::amount(excess),
                period
            ),
        }
    }

    /// The answer to whether anyone was overcharged, with the amounts that qualify it.
    pub fn answer_text(&self) -> String {
        let period = self.period();
        let answer = match self.excess {
            None => tr!("cannot tell for {}", period),
            Some(Money::ZERO) => tr!("none found in {}", period),
            Some(excess) => tr!("YES, by {0} in {1}", shown::amount(excess), period),
        };

        let possible = self
            .possible_excess
            .map(|it| tr!("possibly {}", shown::amount(it)));
        let parts = [Some(answer), possible];
        Vec::from_iter(parts.into_iter().flatten()).join(&tr!("; "))
    }

    /// One sentence for each missing or contradicted input, with its months, and the figures that
    /// are in doubt.
    pub fn doubts(&self) -> Vec<String> {
        let mut by_cause = BTreeMap::<_, Vec<String>>::new();
        for (month, obstacles) in &self.doubtful_months {
            obstacles
                .iter()
                .for_each(|it| by_cause.entry(*it).or_default().push(month.to_string()));
        }
        let causes = by_cause
            .into_iter()
            .map(|(cause, months)| tr!("{0}: {1}", months.join(", "), obstacle_text(cause)));

        let possible = self.possible_excess.map(|it| {
            tr!(
                "The demand line could show an excess of {}.",
                shown::amount(it)
            )
        });
        let comparisons = self.comparisons.iter().map(|it| {
            tr!(
                "For the days of {0}, the bills have about {1} kWh, and the utility supplied {2} kWh.",
                months_text(it.first, it.last),
                shown::decimal(it.billed.0.into(), 1_000, 0),
                shown::decimal(it.supplied.0.into(), 1_000, 0)
            )
        });
        causes.chain(possible).chain(comparisons).collect()
    }

    /// Sentences on the limit, and on what the weighting and solar energy contribute to the answer.
    pub fn limits(&self) -> Vec<String> {
        let mut all = vec![limit_text(self.limit)];
        if self.excused > Money::ZERO {
            all.push(tr!(
                "Tenants paid {} more than the average price allows, because of their peak hours \
                 and demand. That is no excess if the park's prices for those follow the utility's.",
                shown::amount(self.excused)
            ));
        }

        let [allowed, excess] = [self.allowed_on_solar, self.excess_on_solar].map(shown::amount);
        if self.excess_on_solar > Money::ZERO {
            all.push(tr!(
                "{0} of the excess and {1} of the allowed amount rest on the park's own solar \
                 energy, which the limit prices like the utility's.",
                excess,
                allowed
            ));
        } else if self.allowed_on_solar > Money::ZERO {
            all.push(tr!(
                "{} of the allowed amount rests on the park's own solar energy, which the limit \
                 prices like the utility's.",
                allowed
            ));
        }
        all
    }

    /// Those sentences, and others on the excluded charges and the figure's reliability.
    pub fn statement(&self) -> Vec<String> {
        let mut all = self.limits();
        if self.uncounted != [0; 3] {
            let [trades, wheeling, late_fees] = self.uncounted.map(shown::money);
            all.push(tr!(
                "Not counted: purchases in the park of {0}, wheeling of {1} and late fees of {2}.",
                trades,
                wheeling,
                late_fees
            ));
        }
        all.push(tr!(
            "This is a calculation from the ledger, and not a legal finding. Rent is not in \
                 the ledger."
        ));
        all
    }

    /// The tenants concerned.
    pub fn table(&self, names: Names<'_>) -> Table {
        let mut table = Table::of([
            tr!("Tenant"),
            tr!(">Months"),
            tr!(">Price, CNY/kWh"),
            tr!(">Paid, CNY"),
            tr!(">Allowed, CNY"),
            tr!(">Excess, CNY"),
        ]);
        for it in &self.tenants {
            let price = average_price(it.paid, it.energy)
                .map_or("–".to_owned(), |it| shown::average(Price(narrow(it))));
            let amounts = [it.paid, it.allowed, it.excess].map(shown::yuan);
            table.labeled(
                names(it.participant),
                [it.months.len().to_string(), price]
                    .into_iter()
                    .chain(amounts),
            );
        }
        table
    }

    /// Appends the answer, the tenants and the statement.
    pub fn add_to(&self, document: &mut Document, names: Names<'_>) {
        document.push(Block::Banner(
            self.sentence(),
            self.answer == OverchargeAnswer::NoneFound,
        ));
        if !self.tenants.is_empty() {
            document.table(self.table(names));
        }
        self.doubts().into_iter().for_each(|it| document.text(it));
        let price = self.utility_price.map(|it| {
            tr!(
                "The utility's average price was {} CNY/kWh.",
                shown::average(it)
            )
        });
        document.notes(price.into_iter().chain(self.statement()));
    }
}

pub(crate) fn months_text(first: LocalMonth, last: LocalMonth) -> String {
    if first == last {
        first.to_string()
    } else {
        format!("{first} – {last}")
    }
}

/// A month's comparison with the utility, if it keeps the month from being cleared.
fn unconfirmed_energy(month: &Overcharge) -> Option<EnergyComparison> {
    use OverchargeObstacle::{BilledEnergy, NextMonth};
    let is_unconfirmed = month
        .obstacles
        .iter()
        .any(|it| matches!(it, BilledEnergy | NextMonth));
    month
        .energy_comparison
        .filter(|it| is_unconfirmed && it.billed > it.supplied)
}

/// The limit in one sentence.
pub fn limit_text(limit: ResaleLimit) -> String {
    let markup = shown::percent(i128::from(limit.markup_bp));
    if limit.is_weighted {
        tr!(
            "The limit is the utility's average price plus {}, including fees, and weighted by \
             each tenant's time of use and demand.",
            markup
        )
    } else {
        tr!(
            "The limit is the utility's average price plus {}, including fees, without any \
             weighting.",
            markup
        )
    }
}

/// What is missing or contradicted, and which input would settle it.
fn obstacle_text(obstacle: OverchargeObstacle) -> String {
    use OverchargeObstacle::*;
    match obstacle {
        UtilityBill => tr!(
            "No utility bill with imported energy is recorded. The office can record it: wattle \
             treasurer bill record"
        ),
        ExportCredit => tr!(
            "The utility's payment for exports is not recorded. The office can record the utility \
             bill again with that payment."
        ),
        ItemizedBills => tr!(
            "The invoices predate the billing rules, and do not itemize grid energy. Only the \
             tenants' paper bills can settle this."
        ),
        WholeMonth => tr!(
            "Part of the month is not finally settled. The readings of the intervals on hold \
             would settle this."
        ),
        LoadCurve => tr!(
            "This node is still rebuilding the month's load curve. After 13 months, only an \
             export has it."
        ),
        Identity => tr!(
            "The meters, bills and balances do not add up. Ask for the readings of each sub-meter \
             and its parent."
        ),
        UtilityEnergy => tr!(
            "The utility bill's energy differs from the main meter. Ask for the paper bill, and \
             for the main meter's readings and ratio."
        ),
        NegativeLosses => tr!(
            "The tenants' meters show more than the grid supplied. Ask for the paper bill, and \
             for the meters' readings and ratios."
        ),
        UtilityPrice => tr!(
            "The utility bill's average price is implausible. Ask for the paper bill. If a demand \
             charge explains it, the office can record that: wattle treasurer bill record"
        ),
        UnknownExport => tr!(
            "Nothing measured the park's export, so inflated bills could hide in it. The office \
             can record the utility bill again with its exports, \
             or read a main export meter."
        ),
        ImpossibleOutput => tr!(
            "A plant reports impossible output, so inflated bills could hide in it. Ask for its \
             meter's readings and ratio, and for the rating of its panels."
        ),
        UnreadMeter => tr!(
            "The meter of a plant, or of a tenant who pays a fee, was not read. The close of the \
             month that has its next reading settles this."
        ),
        ExportPrice => tr!(
            "The utility's payment for exports is too high for the exported energy. Ask for its \
             statement of exports."
        ),
        NextMonth => tr!(
            "The bills cover other days than the utility's, so their energy is not confirmed \
             yet. The next month's close, with its utility bill, settles this."
        ),
        BilledEnergy => tr!(
            "The bills have more energy than the utility's, also together with the neighboring \
             months. Ask for the paper bills, and for a reading of all meters on the day on which \
             the utility reads."
        ),
        LongPeriod => tr!(
            "A reading period is over a week too long, and reaches into a month whose price is \
             unknown. That month's close, with its utility bill, settles this."
        ),
        ReplacedUtilityBill => tr!(
            "The utility bill was replaced after the close, and the earlier one shows a higher \
             excess. Ask for the paper bill."
        ),
        DemandLine => tr!(
            "The result depends on the park's maximum demand and its price. The office can record \
             them from the utility bill: wattle treasurer bill record"
        ),
        Cut => tr!(
            "This export may lack later notes and refunds. Verify a full export that continues \
             beyond the month's close."
        ),
        _ => tr!("An input is missing."),
    }
}

/// One tenant's excess in a sentence, without the name.
pub fn excess_text(tenant: &TenantExcess, excess: Money) -> String {
    let [paid, allowed, excess] =
        [tenant.paid, tenant.allowed.unwrap_or_default(), excess].map(shown::amount);
    tr!(
        "The charges are {0} and the limit allows {1}, so {2} is too much.",
        paid,
        allowed,
        excess
    )
}

/// What the office can do about an excess, on a page or in a command's output.
pub fn remedy(is_draft: bool) -> String {
    if is_draft {
        tr!(
            "Lower the price or fee in the tenant's lease before you approve. A reason does not \
             reduce the excess, and the ledger's resale cap limits only the park's total."
        )
    } else {
        tr!(
            "Refund it with a credit note for that month. The ledger's resale cap limits only \
             the park's total."
        )
    }
}

/// The commands that refund a closed month's excesses.
pub fn refund_commands(month: LocalMonth, overcharge: &Overcharge) -> Vec<String> {
    let command = |(tenant, excess): (&TenantExcess, Money)| {
        let amount = shown::fixed(excess.0 / Money::FEN.0, 2);
        format!(
            "wattle billing note issue --participant \"#{}\" --month {month} --credit {amount} \
             --reason TEXT",
            tenant.participant
        )
    };
    overcharge.overcharged().map(command).collect()
}

/// The markup table, with the allowed amount and the excess as two more columns.
pub fn markup_sheet(markup: &Markup, overcharge: Option<&Overcharge>) -> Sheet {
    let mut sheet = markup.sheet();
    sheet
        .header
        .extend([tr!(">Allowed, CNY"), tr!(">Excess, CNY")]);
    for (row, tenant) in sheet.rows.iter_mut().zip(&markup.tenants) {
        let own = overcharge
            .iter()
            .flat_map(|it| &it.tenants)
            .find(|it| it.participant == tenant.participant);
        let amounts = [own.and_then(|it| it.allowed), own.and_then(|it| it.excess)];
        row.extend(amounts.map(|it| it.map_or(Cell::text(""), |it| Cell::yuan(it.0.into()))));
    }
    sheet
}

/// A table of the changes that moved money after a close, of meter replacements and of what
/// browsers changed, with their signers. `None` if there are none.
pub fn changes(months: &[Reconciliation], names: Names<'_>) -> Option<Table> {
    let mut table = Table::of([
        format!(">{}", tr!("Month")),
        tr!("Change"),
        tr!(">CNY"),
        tr!("Signed by"),
    ]);
    let mut balances = std::collections::BTreeSet::new();
    let mut listed = Vec::new();
    for own in months {
        add_listed_changes(own, names, &mut balances, &mut table);

        // A replacement is among the listed changes, with its registers.
        let changes = own
            .browser_changes
            .iter()
            .filter(|it| it.kind != ChangeKind::Replacement);
        for change in changes.filter(|it| !listed.contains(it)) {
            table.row([
                own.month.to_string(),
                change_text(change, own.utc_offset_minutes, names),
                String::new(),
                signer_name(&change.key, true),
            ]);
        }
        listed = own.browser_changes.iter().collect();
    }
    (!table.is_empty()).then_some(table)
}

/// `balances` has the changed opening balances that an earlier month has listed.
fn add_listed_changes(
    own: &Reconciliation,
    names: Names<'_>,
    balances: &mut std::collections::BTreeSet<u64>,
    table: &mut Table,
) {
    for (index, change) in own.listed_changes.iter().enumerate() {
        let signer = own.listed_signers.get(index).copied().flatten();
        let (text, amount) = match change {
            ListedChange::Note {
                number,
                participant,
                amount,
                energy,
                reason,
                ..
            } => {
                let subject = match energy.0 {
                    0 => names(*participant),
                    _ => format!("{}, {}", names(*participant), shown::energy(*energy)),
                };
                (
                    tr!("Note {0} to {1}: {2}", number, subject, reason),
                    Some(i128::from(amount.0)),
                )
            }
            ListedChange::UtilityBill { old, new, .. } => {
                let [before, after] = [Some(old), new.as_ref()].map(|bill| {
                    bill.map_or_else(
                        || tr!("not recorded"),
                        |it| {
                            tr!(
                                "No. {0}, {1} for {2}",
                                it.reference,
                                shown::amount(it.amount),
                                shown::energy(it.imported)
                            )
                        },
                    )
                });
                let amount =
                    new.as_ref().map_or(0, |it| i128::from(it.amount.0)) - i128::from(old.amount.0);
                (
                    tr!("Utility bill replaced: {0} → {1}", before, after),
                    Some(amount),
                )
            }
            ListedChange::OpeningBalance {
                sequence,
                participant,
                amount,
                reason,
                ..
            } if balances.insert(*sequence) => {
                let reason = reason.clone().unwrap_or_else(|| tr!("Unexplained."));
                (
                    tr!(
                        "Opening debt of {0} changed: {1}",
                        names(*participant),
                        reason
                    ),
                    Some(i128::from(amount.0)),
                )
            }
            ListedChange::MeterReplacement {
                meter,
                interval,
                last,
                start,
            } => {
                let time = moment::plain_text(*interval, own.utc_offset_minutes);
                (
                    tr!(
                        "Meter {0} replaced on {1}, with registers of {2} → {3}",
                        meter,
                        time,
                        shown::energy(*last),
                        shown::energy(*start)
                    ),
                    None,
                )
            }
            ListedChange::DemandLine { watts: 0, .. } => (
                tr!("Lines of the utility bill recorded after the approval"),
                None,
            ),
            ListedChange::DemandLine { watts, price, .. } => {
                let demand = shown::short_kwh((*watts).into());
                let price = shown::price(*price);
                (
                    tr!(
                        "Lines of the utility bill recorded after the approval, with {0} kW at {1} CNY/kW",
                        demand,
                        price
                    ),
                    None,
                )
            }
            ListedChange::MainMeter { old, new, .. } => {
                let [before, after] = [*old, Some(*new)].map(|totals| match totals {
                    Some((imported, exported)) => tr!(
                        "{0} imported and {1} exported",
                        shown::energy(imported),
                        shown::energy(exported)
                    ),
                    None => tr!("not recorded"),
                });
                (tr!("Main meter corrected: {0} → {1}", before, after), None)
            }
            _ => continue,
        };
        table.row([
            own.month.to_string(),
            text,
            amount.map(shown::yuan).unwrap_or_default(),
            signer.map_or("–".to_owned(), |it| signer_name(&it.key, it.is_browser)),
        ]);
    }
}
