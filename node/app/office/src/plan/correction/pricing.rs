//! Recalculates closed months and derives the notes that are still owed.

use tr::tr;
use wattle_client::api::ClosedMonth;
use wattle_formats::bill::{LineKind, Note, NoteLine, Section};
use wattle_formats::books::{Booking, MainMeterTotals};
use wattle_formats::derived::Fact;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, ParticipantId};

use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::round_to_fen;
use wattle_market::units::{Money, WattHours};
use wattle_ordered::{Map, Set};
use wattle_state::State;
use wattle_state::billing::{Draft, Rehearsal};
use wattle_state::ledger::Ledger;

use super::actions::under_old_rules;
use super::input::{Correction, Input};
use super::request::Request;
use super::working_copy::{Context, WorkingCopy};
use crate::plan::{Plan, Refusal};

/// The reason of actions that are only rehearsed.
const REHEARSAL: &str = "recalculation";

/// The recalculation of closed months.
#[derive(Debug)]
pub struct Pricing {
    /// Oldest first. The last one is the new one, unless that is `request`.
    pub(super) corrections: Vec<Correction>,
    pub(super) request: Option<Request>,
    /// The number of corrections that are applied only because later ones build on them.
    settled: usize,
    months: Vec<ClosedMonth>,
    bill_lines: Vec<(LocalMonth, GridLines)>,
    /// The months that were recalculated.
    recalculated: Set<LocalMonth>,
    differences: Map<(LocalMonth, ParticipantId), Difference>,
    /// The import and export of each month whose main meters may have been corrected.
    pub(super) main_meters: Vec<(LocalMonth, MainMeterTotals)>,
    pub(super) warnings: Vec<String>,
}

/// A corrected bill less the closed one.
#[derive(Debug, Default)]
struct Difference {
    lines: Lines,
    is_liable: bool,
    /// Whether the new correction concerns only other participants' inputs.
    is_side_effect: bool,
    /// The part in a meter's last reading period of the month, which a true-up will settle.
    carried: Map<(MeterId, DeliveryInterval), Lines>,
}

/// A month with its corrections applied.
struct CorrectedMonth {
    rehearsal: Rehearsal,
    /// Who pays the full difference, through any correction.
    liable: Set<ParticipantId>,
    /// Whose own inputs the new correction changes.
    subjects: Set<ParticipantId>,
}

/// Energy and amount by kind and VAT rate.
#[derive(Debug, Clone, Default)]
struct Lines(Map<(LineKind, u32), (i64, i128)>);

impl Lines {
    fn add(&mut self, sign: i64, lines: impl IntoIterator<Item = NoteLine>) {
        for line in lines {
            let (energy, amount) = self.0.entry((line.kind, line.vat_bp)).or_default();
            *energy += sign * line.energy.0;
            *amount += i128::from(sign) * i128::from(line.amount.0);
        }
    }

    fn rounded(&self) -> impl Iterator<Item = NoteLine> {
        let lines = self
            .0
            .iter()
            .map(|(&(kind, vat_bp), &(energy, amount))| NoteLine {
                kind,
                energy: WattHours(energy),
                amount: round_to_fen(amount).unwrap_or(Money(i64::MAX)),
                vat_bp,
            });
        lines.filter(|line| line.amount != Money::ZERO)
    }
}

impl Pricing {
    /// `corrections` has the earlier ones of these months, oldest first, and then the new one.
    pub fn new(
        corrections: Vec<Correction>,
        months: Vec<ClosedMonth>,
        bill_lines: Vec<(LocalMonth, GridLines)>,
    ) -> Pricing {
        Pricing {
            settled: corrections.len().saturating_sub(1),
            recalculated: Set::new(),
            request: None,
            corrections,
            months,
            bill_lines,
            differences: Map::new(),
            main_meters: Vec::new(),
            warnings: Vec::new(),
        }
    }

    /// Plans a new correction on top of all those given.
    pub(super) fn with_request(self, request: Request) -> Pricing {
        Pricing {
            settled: self.corrections.len(),
            request: Some(request),
            ..self
        }
    }

    /// Also recalculates the months that only earlier corrections reach.
    #[must_use]
    pub fn of_all(self) -> Pricing {
        Pricing { settled: 0, ..self }
    }

    /// The closed months that `add_month` needs, in order.
    pub fn months(&self) -> Vec<LocalMonth> {
        let requested = || self.request.iter().map(|it| &it.whole);
        let is_needed = |correction: &&ClosedMonth| {
            let mut all = self.corrections.iter().chain(requested());
            all.any(|own| own.concerns(correction.month, correction.last))
        };
        let is_subject = |correction: &&ClosedMonth| {
            let mut new = self.corrections[self.settled..].iter().chain(requested());
            new.any(|own| own.concerns(correction.month, correction.last))
        };
        let last = self.months.iter().rfind(is_subject).map(|it| it.month);
        let needed = self.months.iter().filter(is_needed).map(|it| it.month);
        needed.filter(|month| Some(*month) <= last).collect()
    }

    /// The months that were recalculated.
    pub fn recalculated(&self) -> impl Iterator<Item = LocalMonth> {
        self.recalculated.iter().copied()
    }

    /// Drafts a month twice from the ledger in which it was locked: as it was, and corrected.
    pub fn add_month(&mut self, month: LocalMonth, locked: Ledger) -> Result<(), Refusal> {
        let state = locked.state();
        let Some(closed) = self
            .months
            .iter()
            .find(|closed| closed.month == month)
            .cloned()
        else {
            return Ok(());
        };
        let last = closed.last;
        let Some(CorrectedMonth {
            rehearsal,
            liable,
            subjects,
        }) = self.rehearse(&closed, &locked)?
        else {
            return Ok(());
        };

        self.recalculated.insert(month);
        let corrected = rehearsal.draft_through(month);
        let billed = Rehearsal::new(locked.clone()).draft_through(month);
        for (sign, draft) in [(1, &corrected), (-1, &billed)] {
            for (participant, line) in lines_of(draft, month).ok_or_else(under_old_rules)? {
                let difference = self.differences.entry((month, participant)).or_default();
                difference.is_liable = liable.contains(&participant);
                difference.is_side_effect =
                    !subjects.is_empty() && !subjects.contains(&participant);
                difference.lines.add(sign, [line]);
            }
        }

        // A correction that concerns no tenant may take back an earlier one of a main meter.
        let [new, old] = [&corrected, &billed].map(|it| main_meter(it, month));
        if new != old || subjects.is_empty() && !self.corrections.is_empty() {
            self.main_meters.extend(new.map(|it| (month, it)));
        }

        self.warnings
            .extend(true_up_warning(month, [&billed, &corrected]));
        if closed.resale.is_some() && !state.rules_at(last).is_billing() {
            self.warnings.push(tr!(
                "the resale cap of {} predates the billing rules and is not recalculated",
                month
            ));
        }

        self.add_carried_energy(&closed, state, &billed, &corrected);
        Ok(())
    }

    /// Records the changes to the estimated energy that later months true up.
    fn add_carried_energy(
        &mut self,
        closed: &ClosedMonth,
        state: &State,
        billed: &Draft,
        corrected: &Draft,
    ) {
        let month = closed.month;
        let vat_bp = closed.terms.prices.vat_basis_points;

        // No later month takes up a correction that ends here.
        let all = self
            .corrections
            .iter()
            .chain(self.request.iter().map(|it| &it.whole));
        let ending = Vec::from_iter(all.flat_map(|it| it.meters_ending_in(month)));
        let continues = |meter| !ending.contains(&meter);
        for (key @ (meter, _, point), (before, price)) in
            billed.carried.iter().filter(|(key, _)| continues(key.0))
        {
            if let Some(((after, _), point)) = corrected
                .carried
                .get(key)
                .zip(state.registry.points().get(point))
            {
                let change = after.0 - before.0;
                let is_sale = state
                    .registry
                    .meters()
                    .get(meter)
                    .is_some_and(|row| row.kind.is_credit())
                    && before.0 + after.0 < 0;
                let (kind, energy) = if is_sale {
                    (LineKind::SalesTrueUp, -change)
                } else {
                    (LineKind::TrueUp, change)
                };
                let line = NoteLine {
                    kind,
                    energy: WattHours(energy),
                    amount: Money(change.saturating_mul(price.0)),
                    vat_bp,
                };
                let difference = self
                    .differences
                    .entry((month, point.participant))
                    .or_default();
                difference
                    .carried
                    .entry((*meter, closed.last))
                    .or_default()
                    .add(1, [line]);
            }
        }
    }

    /// Applies all corrections and the current utility bill, unless the month does not have the
    /// error.
    fn rehearse(
        &mut self,
        closed: &ClosedMonth,
        locked: &Ledger,
    ) -> Result<Option<CorrectedMonth>, Refusal> {
        let state = locked.state();
        let period @ (first, last) = (closed.first, closed.last);
        let unknown = Context::default();
        let context = self.request.as_ref().map_or(&unknown, |it| &it.context);
        let mut copy = WorkingCopy::of_closed(locked, closed.month, REHEARSAL, context);

        let mut liable = Set::new();
        let mut is_reached = false;
        for index in 0..self.corrections.len() {
            let (earlier, rest) = self.corrections.split_at_mut(index);
            let correction = &mut rest[0];
            let is_new = index >= self.settled;
            let current = |input: &Input, at| input.current(copy.state(), at);
            if !correction.affects_month(copy.state(), &current, first, earlier) {
                continue;
            }

            is_reached |= is_new;
            if let Input::Actions(recorded) = &correction.input
                && let Some(own) = recorded.of(closed.month)
            {
                liable.extend(own.liable.iter().copied());
                copy.perform(
                    own.decoded()
                        .ok_or_else(|| tr!("a recorded correction is damaged"))?,
                )?;
                continue;
            }

            correction.check_closing_read(state, last)?;
            liable.extend(correction.liable(copy.state(), period));
            let plan = correction.plan(copy.state(), first, REHEARSAL)?;
            copy.perform(plan.actions)?;
            liable.extend(correction.liable(copy.state(), period));
            self.warnings
                .extend(plan.notes.into_iter().filter(|_| is_new));
        }

        if state.rules_at(last).is_billing() {
            copy.perform(self.utility_bill(closed, copy.state()))?;
        }

        let mut subjects = liable.clone();
        if let Some(request) = &mut self.request {
            let average = copy.state().average_price(last);
            copy.plan = Plan::default();
            let own = request.correct_closed(&mut copy, state, closed, &self.corrections)?;
            is_reached = own.is_some();
            subjects = own.unwrap_or_default();
            liable.extend(subjects.iter().copied());
            if copy.state().average_price(last) != average {
                subjects = Set::new();
            }
        }
        if copy.state().average_price(last) != state.average_price(last) {
            liable.extend(state.registry.participants().iter().map(|(id, _)| *id));
        }

        Ok(is_reached.then_some(CorrectedMonth {
            rehearsal: copy.rehearsal,
            liable,
            subjects,
        }))
    }

    /// Replaces the utility bill that the month was locked with by the one recorded now. The ledger
    /// keeps a closed month's adjustment and excess demand charge, so only a correction changes
    /// them.
    fn utility_bill(&self, closed: &ClosedMonth, locked: &State) -> Vec<Action> {
        let month = closed.month;
        let text = || REHEARSAL.to_owned();
        let lines = self.bill_lines.iter().find(|(own, _)| *own == month);
        let charged = locked
            .months
            .grid()
            .lines()
            .find(|it| *it.0 == month)
            .map(|it| *it.1);

        let actions = [
            locked
                .billing
                .utility_bill(month)
                .map(|_| Action::ReverseUtilityBill {
                    month,
                    reason: text(),
                }),
            lines.map(|(_, lines)| Action::SetGridLines {
                month,
                lines: GridLines {
                    exports: lines.exports,
                    ..charged.unwrap_or_default()
                },
                source: text(),
            }),
            closed
                .bill
                .clone()
                .map(|bill| Action::RecordUtilityBill { month, bill }),
        ];
        actions.into_iter().flatten().collect()
    }

    /// The differences less true-ups and `earlier` notes. Whoever is not liable is only credited.
    pub fn notes(
        &self,
        now: &State,
        earlier: &[&Note],
        (reason, evidence): (&str, Hash),
    ) -> Vec<Note> {
        let notes = self
            .differences
            .iter()
            .map(|(&(month, participant), difference)| {
                let noted = |is_automatic: bool| {
                    let own = earlier.iter().filter(move |note| {
                        (note.month, note.participant, note.evidence == Hash::ZERO)
                            == (month, participant, is_automatic)
                    });
                    own.flat_map(|note| note.lines.iter().copied())
                };
                let mut owed = difference.lines.clone();
                owed.add(-1, noted(true));

                for (&(meter, last), lines) in difference.carried.iter() {
                    // A meter that reports only interval energy never gets a true-up.
                    if now.billing.is_periodic(meter, last)
                        || now.readings.since(meter, last).next().is_some()
                    {
                        owed.add(-1, lines.rounded());
                    }
                }

                if !difference.is_liable
                    && owed
                        .rounded()
                        .map(|line| i128::from(line.amount.0))
                        .sum::<i128>()
                        >= 0
                {
                    owed = Lines::default();
                }
                owed.add(-1, noted(false));

                Note {
                    participant,
                    month,
                    lines: owed.rounded().collect(),
                    reason: if difference.is_side_effect {
                        Note::NEIGHBOR_REASON.to_owned()
                    } else {
                        reason.to_owned()
                    },
                    evidence,
                }
            });

        notes.filter(|note| !note.lines.is_empty()).collect()
    }
}

fn main_meter(draft: &Draft, month: LocalMonth) -> Option<MainMeterTotals> {
    let mut facts = draft
        .months
        .iter()
        .find(|it| it.month == month)?
        .facts
        .iter();
    facts.find_map(|(_, fact)| match Booking::of(fact) {
        Booking::Close(close) => close.main_meter,
        _ => None,
    })
}

/// The ledger keeps the original price for a true-up, whose energy may not be known yet.
fn true_up_warning(month: LocalMonth, [billed, corrected]: [&Draft; 2]) -> Option<String> {
    let repriced = billed.carried.iter().filter(|(key, (_, old))| {
        corrected
            .carried
            .get(key)
            .is_some_and(|(_, new)| new != old)
    });
    let meters: Set<MeterId> = repriced.map(|(key, _)| key.0).collect();
    let meters: Vec<String> = meters.iter().map(ToString::to_string).collect();
    (!meters.is_empty()).then(|| {
        tr!(
            "any true-up of {0} for meters {1} keeps the old price; settle that difference with \
             wattle billing note issue",
            month,
            meters.join(", ")
        )
    })
}

/// All bill lines of a month. Under the old rules, an invoice has only energy and demand totals.
fn lines_of(draft: &Draft, month: LocalMonth) -> Option<Vec<(ParticipantId, NoteLine)>> {
    let month = draft
        .months
        .iter()
        .find(|own| own.month == month && own.is_complete)?;

    let mut all = Vec::new();
    for bill in month.bills.values() {
        all.extend(bill.lines.iter().map(|line| {
            let section = match line.kind.section() {
                Section::Purchases => bill.purchases,
                Section::Fees => bill.fees,
                Section::Sales => bill.sales,
            };
            (
                bill.participant,
                NoteLine {
                    kind: line.kind,
                    energy: line.energy,
                    amount: line.amount,
                    vat_bp: section.vat_bp,
                },
            )
        }));
    }

    for (participant, fact) in month.facts.iter().filter(|_| month.bills.is_empty()) {
        if let (
            Some(id),
            &Fact::MonthInvoiced {
                gross,
                demand,
                vat_basis_points: vat_bp,
                ..
            },
        ) = (participant, fact)
        {
            let parts = [
                (LineKind::Other, Money(gross.0 - demand.0)),
                (LineKind::Demand, demand),
            ];
            all.extend(parts.map(|(kind, amount)| {
                (
                    *id,
                    NoteLine {
                        kind,
                        energy: WattHours::ZERO,
                        amount,
                        vat_bp,
                    },
                )
            }));
        }
    }
    Some(all)
}
