//! Who was overcharged in a period, and by how much, as the office and the regulator read it.

mod grounds;
mod listed;

pub use listed::changes;

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_formats::books::{
    Overcharge, OverchargeAnswer, OverchargeObstacle, Reconciliation, ResaleLimit, TenantExcess,
    average_price, narrow,
};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;

use crate::markup::Markup;
use crate::sheet::{Cell, Sheet};

/// Gives a participant's name.
pub type Names<'a> = &'a dyn Fn(ParticipantId) -> String;

/// The sum of some months. No tenant and no month offsets another.
#[derive(Debug, Clone, Serialize)]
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
    /// The months that are judged from their drafts, because they have not closed in time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub drafted_months: Vec<LocalMonth>,
    /// The number of months.
    pub months: usize,
    /// The number of inconclusive months.
    pub cannot_tell: usize,
    /// The higher excess that the utility bills' missing lines could show, if they could.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub possible_excess: Option<Money>,
    /// The part of the allowed amounts that rests on solar energy.
    pub allowed_on_solar: Money,
    /// The part of the excess that does.
    pub excess_on_solar: Money,
    /// What the weighting excused in the months that it cleared.
    pub cleared_by_weighting: Money,
    /// What each month's answer rests on.
    #[serde(skip)]
    grounds: Vec<grounds::Grounds>,
    /// Purchases in the park, their wheeling, and late fees.
    #[serde(skip)]
    uncounted: [i128; 3],
}

/// One tenant's months with an excess. Amounts are nano-yuan.
#[derive(Debug, Clone, Default, Serialize)]
pub struct OverchargedTenant {
    /// The tenant.
    pub participant: ParticipantId,
    /// The months.
    pub months: Vec<LocalMonth>,
    /// The grid energy, in Wh.
    pub energy: i128,
    /// What that energy cost at the utility's prices.
    pub cost: i128,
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

    /// The same for a verdict, in which only an overdue month is a draft.
    pub fn of_verdict(months: &[Reconciliation]) -> Option<PeriodExcess> {
        let drafts = months.iter().filter(|it| it.is_draft);
        Some(PeriodExcess {
            drafted_months: drafts.map(|it| it.month).collect(),
            ..PeriodExcess::of(months)?
        })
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
                sum.cost += it.cost(own.utility_price.unwrap_or_default(), own.limit);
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
        let cleared = |month: &Overcharge| match month.answer {
            OverchargeAnswer::NoneFound => month.excused,
            _ => Money::ZERO,
        };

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
            drafted_months: Vec::new(),
            months: months.len(),
            cannot_tell: months
                .iter()
                .filter(|it| it.1.answer == OverchargeAnswer::CannotTell)
                .count(),
            possible_excess: has_possible.then(|| Money(narrow(possible))),
            allowed_on_solar: Money(narrow(sum(|it| it.solar.unwrap_or_default().allowed))),
            excess_on_solar: Money(narrow(sum(|it| it.solar.unwrap_or_default().excess))),
            cleared_by_weighting: Money(narrow(sum(cleared))),
            grounds: months
                .iter()
                .map(|it| grounds::Grounds::of(it.0, it.1))
                .collect(),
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

        let possible = self.possible_excess;
        let possible = possible.map(|amount| tr!("possibly {}", shown::amount(amount)));
        let drafted = self.drafted_period();
        let drafted = drafted.map(|months| tr!("judged from the draft for {}", months));
        Vec::from_iter([answer].into_iter().chain(possible).chain(drafted)).join(&tr!("; "))
    }

    /// The months that are judged from their drafts, if any.
    pub fn drafted_period(&self) -> Option<String> {
        let months = &self.drafted_months;
        Some(months_text(*months.first()?, *months.last()?))
    }

    /// One sentence for each missing or contradicted input, with its months, and the figures that
    /// are in doubt.
    pub fn doubts(&self) -> Vec<String> {
        let mut by_text = Vec::<(String, Vec<String>)>::new();
        for month in &self.grounds {
            for text in month.doubts() {
                match by_text.iter_mut().find(|it| it.0 == text) {
                    Some((_, months)) => months.push(month.month.to_string()),
                    None => by_text.push((text, vec![month.month.to_string()])),
                }
            }
        }

        let possible = self.possible_excess.map(|excess| {
            tr!(
                "With the least favorable of those figures, the excess is {}.",
                shown::amount(excess)
            )
        });
        let causes = by_text.into_iter();
        let causes = causes.map(|(text, months)| tr!("{0}: {1}", months.join(", "), text));
        let drafted = self.drafted_period().map(|months| {
            tr!(
                "{}: The office had issued no bills 31 days after the month's end, so the amounts \
                 are those of the draft, and can still change.",
                months
            )
        });
        drafted.into_iter().chain(causes).chain(possible).collect()
    }

    /// Sentences on the limit, and on what the weighting and solar energy contribute to the answer.
    pub fn limits(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.surcharges());
        if !all.is_empty() {
            all.push(tr!(
                "A markup can be lower than the surcharge, because no cost is counted below the \
                 utility's average price, which includes its basic charge."
            ));
        }
        all.push(if self.tenants.is_empty() {
            limit_text(self.limit)
        } else {
            table_legend(self.limit)
        });
        all.extend(grounds::weighting_sentences(&self.grounds));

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

    /// One sentence for each month with an excess whose prices had a surcharge.
    fn surcharges(&self) -> impl Iterator<Item = String> {
        let has_excess = |month| {
            self.tenants
                .iter()
                .any(|tenant| tenant.months.contains(&month))
        };
        let months = self
            .grounds
            .iter()
            .filter(move |grounds| has_excess(grounds.month));
        months.filter_map(|grounds| {
            let surcharge = grounds.surcharge.filter(|price| *price > Price::ZERO)?;
            Some(tr!(
                "{0}: The office added a surcharge of {1} to the utility's prices.",
                grounds.month,
                shown::unit_price(surcharge)
            ))
        })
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
            ">kWh".to_owned(),
            tr!(">Cost"),
            tr!(">Limit"),
            tr!(">Charged"),
            tr!(">Excess"),
            tr!(">Markup/kWh"),
        ]);
        for tenant in &self.tenants {
            let energy = shown::decimal(tenant.energy, 1_000, 0);
            let amounts =
                [tenant.cost, tenant.allowed, tenant.paid, tenant.excess].map(shown::yuan);
            let markup = average_price(tenant.paid - tenant.cost, tenant.energy)
                .map_or("–".to_owned(), |price| {
                    shown::average(Price(narrow(price)))
                });
            let cells = [energy].into_iter().chain(amounts).chain([markup]);
            table.labeled(names(tenant.participant), cells);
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
        let price = self.utility_price.map(|average| {
            tr!(
                "The utility's average price was {} CNY/kWh.",
                shown::average(average)
            )
        });
        document.notes(self.statement().into_iter().chain(price));
    }
}

pub(crate) fn months_text(first: LocalMonth, last: LocalMonth) -> String {
    if first == last {
        first.to_string()
    } else {
        format!("{first} – {last}")
    }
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

/// How the columns of [`PeriodExcess::table`] follow from each other.
fn table_legend(limit: ResaleLimit) -> String {
    let cost = if limit.is_weighted {
        tr!(
            "The cost is that of the tenant's kWh at the utility's prices for its hours and its \
             demand, and at least at the average price."
        )
    } else {
        tr!("The cost is that of the tenant's kWh at the utility's average price.")
    };
    tr!(
        "{0} The limit is the cost plus {1}, and the excess is what was charged above it, including \
         fees. Amounts are in CNY.",
        cost,
        shown::percent(i128::from(limit.markup_bp))
    )
}

/// One tenant's excess in a sentence, without the name.
pub(crate) fn excess_text(tenant: &TenantExcess, excess: Money) -> String {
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
            "Lower the price or fee in the billing sheet, the tenant's lease or the tariff, after \
             withdrawing any approval. A reason does not reduce the excess, and the ledger's \
             resale cap limits only the park's total."
        )
    } else {
        tr!(
            "Refund it with a credit note for that month. The ledger's resale cap limits only \
             the park's total."
        )
    }
}

/// Says what a draft without an excess has not counted yet.
pub fn draft_caveat(month: &Reconciliation) -> Option<String> {
    let is_cleared = month.overcharge.as_ref()?.answer == OverchargeAnswer::NoneFound;
    (is_cleared && month.is_draft && month.shared_energy.is_none()).then(|| {
        tr!("If tenants share losses or common areas, the approval adds them and checks again.")
    })
}

/// The commands that refund a closed month's excesses.
pub fn refund_commands(month: LocalMonth, overcharge: &Overcharge) -> Vec<String> {
    let command = |(tenant, excess): (&TenantExcess, Money)| {
        let amount = shown::fixed(excess.0 / Money::FEN.0, 2);
        format!(
            "wattle billing note issue {} --month {month} --credit {amount} --reason TEXT",
            shown::option("participant", format!("#{}", tenant.participant))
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
        row.extend(
            amounts.map(|amount| amount.map_or(Cell::text(""), |it| Cell::yuan(it.0.into()))),
        );
    }
    sheet
}
