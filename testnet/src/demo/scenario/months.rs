//! Statements for monthly charges and the month close.

use wattle_formats::bill::LineKind;
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::event::Action;
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::{GridLines, GridTerms, PriceStep};
use wattle_market::interval::LocalMonth;
use wattle_market::invoice::MonthPrices;
use wattle_market::units::{Money, WattHours};

use super::names::Interpreter;
use super::tokens::Tokens;
use super::{StatementError, compare};
use crate::harness::profile::PARK_UTC_OFFSET_MINUTES;

impl Interpreter {
    /// Runs a statement that sets the current month's terms. Returns `false` if `verb` is not one.
    pub(super) fn run_month_action(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<bool, StatementError> {
        let action = match verb {
            "month" => self.close_terms(tokens)?,
            "connected" => self.capacity(tokens)?,
            "contract" => self.contract(tokens)?,
            "grid-power" => self.grid_terms(tokens)?,
            "lines" => self.lines(tokens)?,
            "bill" => self.bill(tokens)?,
            _ => return Ok(false),
        };
        let key = match verb {
            "lines" | "bill" => self.treasurer(),
            _ => self.registrar(),
        };
        let verdict = tokens.verdict()?;
        self.act(&key, action, verdict)?;
        Ok(true)
    }

    /// The month of the current interval.
    fn month(&self) -> LocalMonth {
        LocalMonth::of(self.interval, PARK_UTC_OFFSET_MINUTES)
    }

    /// `month residue TENANT [demand P] [fee M] [vat N%] [at T]`.
    fn close_terms(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let owner = tokens
            .after("residue")?
            .word("the account for billing differences")?;
        let residue_owner = self.tenant(&owner)?.id;
        let mut prices = MonthPrices::default();
        loop {
            if tokens.take("demand") {
                prices.demand = tokens.price("the demand price")?.0;
            } else if tokens.take("fee") {
                prices.fee = tokens.money("the fee")?;
            } else if tokens.take("vat") {
                prices.vat_basis_points = tokens.percent("the VAT")?;
            } else {
                break;
            }
        }
        let terms = MonthCloseTerms {
            prices,
            residue_owner,
        };
        let from = self.at(tokens)?;
        Ok(Action::SetMonthClose { from, terms })
    }

    /// `connected W capacity P grid-fee P load-factor N% [at T]`.
    fn capacity(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let connected_w = tokens.power("the connected capacity")?;
        let capacity = tokens.after("capacity")?.price("the capacity price")?.0;
        let grid_fee = tokens.after("grid-fee")?.price("the grid fee")?;
        tokens.expect_word("load-factor")?;
        let prices = Some(CapacityPrices {
            connected_w,
            capacity,
            grid_fee,
            load_factor_bp: tokens.percent("the load factor")?,
        });
        let from = self.at(tokens)?;
        Ok(Action::SetCapacity { from, prices })
    }

    /// `contract POINT W [at T]`.
    fn contract(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let name = tokens.word("the point")?;
        let (point, _) = self.point(&name)?;
        let watts = tokens.power("the contracted power")?;
        let from = self.at(tokens)?;
        Ok(Action::SetContract { point, from, watts })
    }

    /// `grid-power [step E P]… [cap N%] [at T]`.
    fn grid_terms(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let mut terms = GridTerms::default();
        while tokens.take("step") {
            let above = tokens.energy("the tier threshold")?;
            let more = tokens.price("the tier surcharge")?;
            terms.steps.push(PriceStep { above, more });
        }
        if tokens.take("cap") {
            terms.resale_cap_bp = Some(tokens.percent("the cap")?);
        }
        let from = self.at(tokens)?;
        let terms = Some(terms);
        Ok(Action::SetGridTerms { from, terms })
    }

    /// `lines [power-factor M] [overrun M] [exports M]`.
    fn lines(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let mut lines = GridLines::default();
        loop {
            if tokens.take("power-factor") {
                lines.power_factor = tokens.money("the power factor charge")?;
            } else if tokens.take("overrun") {
                lines.overrun = tokens.money("the excess demand charge")?;
            } else if tokens.take("exports") {
                lines.exports = tokens.money("the export revenue")?;
            } else {
                break;
            }
        }
        Ok(Action::SetGridLines {
            month: self.month(),
            lines,
            source: "scenario".to_owned(),
        })
    }

    /// `bill E M`: the imported energy and the amount on the utility bill.
    fn bill(&mut self, tokens: &mut Tokens) -> Result<Action, StatementError> {
        let bill = UtilityBill {
            imported: tokens.energy("the imported energy")?,
            exported: WattHours::ZERO,
            amount: tokens.money("the amount")?,
            reference: "scenario".to_owned(),
        };
        let month = self.month();
        Ok(Action::RecordUtilityBill { month, bill })
    }

    /// `close`: time passes until the current month is closed.
    pub(super) fn closes(&mut self) -> Result<(), StatementError> {
        let month = self.month();
        let last = self.interval.last_of_month(PARK_UTC_OFFSET_MINUTES);
        self.checks += 1;
        let treasurer = self.treasurer();
        let park = self.park()?;
        park.finalize(last, &treasurer);
        let mut facts = park.facts().iter();
        let is_closed =
            |fact: &Fact| matches!(fact, Fact::MonthBalanced { month: of, .. } if *of == month);
        let found = if facts.any(|told| is_closed(&told.fact)) {
            "closed"
        } else {
            "not closed"
        };
        compare("closed", found)
    }

    /// `charged POINT PART M …`, `invoiced TENANT M`, `repaid TENANT M`, all of the current month.
    pub(super) fn month_cost(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<(), StatementError> {
        let name = tokens.word("a point or tenant")?;
        if verb == "charged" {
            return self.charged(&name, tokens);
        }
        let month = self.month();
        let tenant = self.tenant(&name)?.id;
        let expected = tokens.money("the amount")?;
        let facts = self.park()?.facts().iter();
        let own = facts.filter(|told| told.participant == Some(tenant));
        let found = own.filter_map(|told| match &told.fact {
            Fact::MonthInvoiced {
                month: of, gross, ..
            } if verb == "invoiced" && *of == month => Some(gross.0),
            Fact::ResaleRepaid { month: of, amount } if verb == "repaid" && *of == month => {
                Some(amount.0)
            }
            Fact::Billing(BillingFact::Billed(bill)) if bill.month == month => match verb {
                "invoiced" => Some(bill.to_residue.0),
                _ => bill
                    .lines
                    .iter()
                    .find(|line| line.kind == LineKind::CapRefund)
                    .map(|line| -line.amount.0),
            },
            Fact::Billing(BillingFact::NoteIssued(issued))
                if verb == "repaid" && issued.note.month == month =>
            {
                Some(-issued.note.total().0)
            }
            _ => None,
        });
        compare(expected, Money(found.sum()))
    }

    fn charged(&mut self, name: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let month = self.month();
        let (point, _) = self.point(name)?;
        let mut parts: Vec<(&str, Money)> = Vec::new();
        for told in self.park()?.facts() {
            match &told.fact {
                Fact::PointCharged {
                    month: of,
                    point: at,
                    demand,
                    fee,
                    ..
                } if (*of, *at) == (month, point) => {
                    parts.extend([("demand", *demand), ("fee", *fee)]);
                }
                Fact::GridCharged {
                    month: of,
                    point: at,
                    steps,
                    power_factor,
                    overrun,
                    ..
                } if (*of, *at) == (month, point) => {
                    let lines = [("power-factor", *power_factor), ("overrun", *overrun)];
                    parts.extend([("steps", *steps)].into_iter().chain(lines));
                }
                _ => {}
            }
        }
        while !tokens.is_empty() {
            let part = tokens.word("a part")?;
            let found = parts.iter().find(|(known, _)| *known == part);
            let (_, found) = found.ok_or_else(|| {
                format!(
                    "invalid charge {part:?} for {name}: expected demand, fee, steps, \
                     power-factor or overrun"
                )
            })?;
            let expected = tokens.money(&part)?;
            compare(format!("{part} {expected}"), format!("{part} {found}"))?;
        }
        Ok(())
    }
}
