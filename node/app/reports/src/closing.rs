//! The provisional statement of a departing tenant.

use crate::checks::billing::describe;
use crate::checks::participant::ParticipantLabel;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{Draft, DraftBill, Extent, Flag, Position, Registry};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_words::document::{Block, Document};
use wattle_words::{moment, shown};

use crate::draft::{calculated, position_figures};
use crate::invoice::{Bill, bundle};
use crate::labels::extent_text;

/// All unclosed bills of a participant, and what remains of their balance.
#[derive(Debug, Serialize)]
pub struct Closing<'a> {
    participant: ParticipantId,
    name: Option<String>,
    /// The end of the last tenancy, once every tenancy has an end date.
    moved_out: Option<DeliveryInterval>,
    /// Whether the bills reach the move-out.
    complete: bool,
    bills: Vec<&'a DraftBill>,
    flags: Vec<&'a Flag>,
    position: Position,
    refundable: Money,
    /// Unconfirmed deposits, which are not refundable.
    withheld: Money,
    log: Extent,
    #[serde(skip)]
    offset: i16,
}

/// What a departing tenant can get back.
#[derive(Debug, Clone, Copy)]
pub struct Refund {
    /// The tenant's balance and unbilled charges.
    pub position: Position,
    /// Unconfirmed deposits and credit notes.
    pub withheld: Money,
}

impl Refund {
    /// The amount to pay or to refund, after the parts of a credit that have to wait.
    pub fn figures(self) -> Vec<(String, String)> {
        let Refund { position, withheld } = self;
        let unposted = position.position.0 - position.refundable().0;
        let waiting = [
            (tr!("Held until wattle sign confirms deposits"), withheld),
            (tr!("Refundable when the month closes"), Money(unposted)),
        ];
        let waiting = waiting.into_iter().filter(|row| row.1 >= Money::FEN);
        let result = match position.position.0 {
            owed @ ..0 => (tr!("Amount to pay"), Money(owed.saturating_neg())),
            _ => (
                tr!("Refundable now"),
                position.withholding(withheld).refundable(),
            ),
        };
        let rows = waiting.chain([result]);
        rows.map(|(label, amount)| (label, shown::amount(amount)))
            .collect()
    }
}

impl<'a> Closing<'a> {
    /// Builds it from the participant's own draft.
    pub fn new(
        draft: &'a Draft,
        participant: ParticipantId,
        registry: &Registry,
        offset: i16,
    ) -> Option<Self> {
        let position = draft.position(participant)?;
        let points = registry
            .points
            .iter()
            .filter(|row| row.point.participant == participant);
        let ends: Option<Vec<_>> = points.map(|row| row.until).collect();
        let moved_out = ends.and_then(|ends| ends.into_iter().max());
        Some(Closing {
            participant,
            name: ParticipantLabel::of(registry, participant).name,
            moved_out,
            complete: moved_out
                .is_some_and(|end| end.minus(1).settlement_due() <= draft.calculated_ms),
            bills: draft.months.iter().flat_map(|month| &month.bills).collect(),
            flags: draft.months.iter().flat_map(|month| &month.flags).collect(),
            position,
            refundable: position.refundable(),
            withheld: Money::ZERO,
            log: draft.log,
            offset,
        })
    }

    /// Excludes unconfirmed deposits from the refund.
    #[must_use]
    pub fn withholding(self, withheld: Money) -> Self {
        Closing {
            withheld,
            refundable: self.position.withholding(withheld).refundable(),
            ..self
        }
    }

    /// Lays out the draft bills, followed by the refund.
    pub fn document(&self, bills: &[Bill]) -> Document {
        let name = self.name.clone().unwrap_or_default();
        let title = tr!("Provisional closing statement for {}", name);
        let mut document = bundle(bills).unwrap_or_else(|| Document::new(title));
        document.text(match self.moved_out.filter(|_| self.complete) {
            Some(end) => tr!(
                "Demand charges and fees are prorated up to the move-out at {}.",
                moment::plain_text(end, self.offset)
            ),
            None => tr!("The tenancy has not ended in the ledger, so charges are still accruing."),
        });
        let mut figures = vec![(tr!("Posted balance"), shown::amount(self.position.balance))];
        figures.extend(position_figures(&self.position));
        let refund = Refund {
            position: self.position,
            withheld: self.withheld,
        };
        figures.extend(refund.figures());
        document.push(Block::Figures(figures));
        document.notes(
            self.flags
                .iter()
                .map(|flag| tr!("warning: {}", describe(flag.kind, self.offset))),
        );
        document.notes([
            calculated(self.position.calculated_ms, self.offset),
            extent_text(&self.log),
        ]);
        document.signature(&name);
        document
    }
}

#[cfg(test)]
mod tests {
    use wattle_market::interval::Timestamp;

    use super::*;

    #[test]
    fn parts_of_a_refund_add_up_to_the_credit() {
        let fen = |count: i64| Money(count * Money::FEN.0);
        let position = Position {
            participant: ParticipantId(1),
            balance: fen(25_334),
            unbilled: fen(-18_821),
            position: fen(44_155),
            calculated_ms: Timestamp(0),
        };
        let withheld = fen(20_000);
        let figures = Refund { position, withheld }.figures();
        let amounts = Vec::from_iter(figures.into_iter().map(|row| row.1));
        assert_eq!(amounts, ["200.00 CNY", "188.21 CNY", "53.34 CNY"]);
    }
}
