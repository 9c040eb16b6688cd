//! Checks bills and notes against the invoices, independently of the state machine.

use super::{CheckResult, ensure, is_contained_vat, wide};
use wattle_formats::bill::{Bill, LineKind, Section};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_ordered::{Map, Set};

const FEN: i64 = Money::FEN.0;

/// The month close in progress, and the numbering of notes.
#[derive(Debug, Default)]
pub(super) struct Bills {
    /// The gross amount and VAT rate of invoices that await their bill.
    invoiced: Map<ParticipantId, (Money, u32)>,
    /// The excess over the resale cap that has not been refunded, and its rounding tolerance.
    to_refund: (i128, i128),
    /// Unknown until the first note, because a cut can start after earlier ones.
    last_note: Option<u64>,
    /// Whose bills cover days of another month, and so can have a band that no settlement priced.
    pub(super) gathered: Set<ParticipantId>,
}

impl Bills {
    pub(super) fn fact(
        &mut self,
        participant: Option<ParticipantId>,
        fact: &Fact,
        utc_offset_minutes: i16,
    ) -> CheckResult {
        match fact {
            Fact::Billing(BillingFact::MeterBilled(row))
                if row.within_month(utc_offset_minutes) != (row.first, row.last) =>
            {
                self.gathered.extend(participant);
            }
            Fact::MonthClosed { .. } => {
                self.invoiced.clear();
                self.to_refund = (0, 0);
            }
            Fact::MonthInvoiced {
                gross,
                vat_basis_points,
                ..
            } => {
                self.invoiced
                    .insert(participant.unwrap_or_default(), (*gross, *vat_basis_points));
            }
            Fact::ResaleCapped { excess, .. } => {
                self.to_refund = (
                    wide(*excess),
                    self.invoiced.len() as i128 * i128::from(FEN / 2),
                )
            }
            Fact::Billing(BillingFact::Billed(bill)) => {
                let removed = self.invoiced.remove(&bill.participant);
                let invoiced = if participant == Some(bill.participant) {
                    removed
                } else {
                    None
                };
                self.to_refund.0 += sum(bill, |kind| kind == LineKind::CapRefund);
                let is_gathered = self.gathered.contains(&bill.participant);
                return check_bill(
                    bill,
                    invoiced.ok_or("the month was invoiced twice")?,
                    is_gathered,
                );
            }
            Fact::Billing(BillingFact::Closed(_)) => {
                self.gathered = Set::new();
                ensure(
                    self.invoiced.is_empty(),
                    "a participant's invoice is missing",
                )?;
                return ensure(
                    self.to_refund.0.abs() <= self.to_refund.1,
                    "tenant refunds do not match the resale cap",
                );
            }
            Fact::Billing(BillingFact::NoteIssued(issued)) => {
                let is_next = self
                    .last_note
                    .replace(issued.number)
                    .is_none_or(|last| last.checked_add(1) == Some(issued.number));
                let is_in_fen = issued
                    .note
                    .lines
                    .iter()
                    .all(|line| line.amount.0 % FEN == 0);
                return ensure(
                    is_next && is_in_fen && participant == Some(issued.note.participant),
                    "the note has an invalid number, amount or participant",
                );
            }
            _ => {}
        }

        Ok(())
    }
}

fn sum(bill: &Bill, counts: impl Fn(LineKind) -> bool) -> i128 {
    bill.lines
        .iter()
        .filter(|line| counts(line.kind))
        .map(|line| wide(line.amount))
        .sum()
}

fn check_bill(bill: &Bill, (gross, vat_bp): (Money, u32), is_gathered: bool) -> CheckResult {
    let mut adds_up = sum(bill, |_| true) == wide(bill.total)
        && bill.lines.iter().all(|line| line.amount.0 % FEN == 0);
    for (section, part) in [
        (Section::Purchases, bill.purchases),
        (Section::Fees, bill.fees),
        (Section::Sales, bill.sales),
    ] {
        adds_up &= sum(bill, |kind| kind.section() == section) == wide(part.gross);
        let is_taxed = part.vat.0 % FEN == 0
            && (section == Section::Fees || part.vat_bp == vat_bp)
            && is_contained_vat(
                Money(part.vat.0 / FEN),
                Money(part.gross.0 / FEN),
                part.vat_bp,
            );
        ensure(is_taxed, "the VAT does not match the invoice total")?;
    }
    ensure(adds_up, "the invoice's items do not sum to its total")?;

    let rounding = sum(bill, |kind| {
        !matches!(kind, LineKind::Losses | LineKind::CapRefund)
    }) - wide(gross);
    let is_rounded = rounding.abs() <= bill.lines.len() as i128 * i128::from(FEN / 2);
    // As with the loss uplift, only the replay can confirm the price of another month's band.
    let has_bands = bill
        .lines
        .iter()
        .filter(|line| line.kind == LineKind::GridEnergy)
        .count()
        > 1;
    ensure(
        (is_rounded || is_gathered && has_bands)
            && wide(bill.total) == wide(gross) + wide(bill.to_residue),
        "the invoice does not match the settlements",
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::bill::{BillLine, Subtotal};
    use wattle_market::interval::LocalMonth;
    use wattle_market::units::WattHours;

    #[test]
    fn a_bill_must_add_up_and_stay_within_rounding_of_its_invoice() {
        let total = Money(11_300 * FEN);
        let gross = Money(11_300 * FEN + 4);
        let empty = Subtotal {
            vat_bp: 1_300,
            ..Subtotal::default()
        };
        let bill = Bill {
            month: LocalMonth(0),
            participant: ParticipantId(1),
            lines: vec![BillLine {
                kind: LineKind::Demand,
                price: None,
                energy: WattHours::ZERO,
                amount: total,
            }],
            purchases: Subtotal {
                gross: total,
                vat: Money(1_300 * FEN),
                ..empty
            },
            fees: empty,
            sales: empty,
            total,
            to_residue: Money(-4),
        };
        assert!(check_bill(&bill, (gross, 1_300), false).is_ok());
        let forgeries: [fn(&mut Bill); 5] = [
            |bill| bill.total.0 += FEN,
            |bill| bill.to_residue.0 += 1,
            |bill| bill.purchases.vat.0 += FEN,
            |bill| bill.lines[0].kind = LineKind::FeedIn,
            |bill| bill.lines[0].kind = LineKind::Losses,
        ];
        for forge in forgeries {
            let mut forged = bill.clone();
            forge(&mut forged);
            for is_gathered in [false, true] {
                assert!(
                    check_bill(&forged, (gross, 1_300), is_gathered).is_err(),
                    "{forged:?}"
                );
            }
        }
    }
}
