//! Explains what final settlement changed, and why.

use std::io;

use tr::tr;
use wattle_analysis::explain::{Amount, MeterUsed};
use wattle_formats::derived::Standing;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_ordered::Map;
use wattle_reports::labels::{kind_name, meter_name, point_name};
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use super::{Page, money};

impl Page<'_, '_> {
    /// Says whether the amounts are provisional, final or on hold, and whether they were adjusted.
    pub(super) fn write_settlement_status(&mut self) -> io::Result<()> {
        let of = self.of;
        if let Some(adjustment) = &of.adjustment {
            let text = tr!(
                "Final: the initial settlement was adjusted (entry {}). These are the final amounts.",
                adjustment.entry
            );
            return paragraph(self.writer, &text);
        }
        let sentence = match of.standing {
            Standing::Only => return Ok(()),
            Standing::Provisional => {
                tr!("Provisional: this interval awaits final settlement.")
            }
            Standing::Final => tr!("Final: final settlement made no adjustment for this point."),
            Standing::Held => {
                tr!("Final settlement is on hold, so the initial settlement still applies.")
            }
        };
        writeln!(self.writer, "{sentence}")?;
        if of.standing == Standing::Provisional {
            let text = tr!(
                "These are the posted amounts, without any readings that arrived later. For the \
                 current figures, run this command without --export."
            );
            paragraph(self.writer, &text)?;
        }
        Ok(())
    }

    /// What final settlement changed, if anything.
    pub(super) fn adjustment(&mut self) -> io::Result<()> {
        let of = self.of;
        let Some(adjustment) = &of.adjustment else {
            return Ok(());
        };
        paragraph(self.writer, &tr!("\nWhat changed"))?;
        for change in &adjustment.meters {
            match &change.before {
                Some(before) => {
                    let line = tr!("  {} at initial settlement:", name(&change.after));
                    writeln!(self.writer, "{line}")?;
                    self.meter(before)?;
                }
                None => paragraph(
                    self.writer,
                    &tr!("  {} is now included.", name(&change.after)),
                )?,
            }
        }
        if adjustment.meters.is_empty() {
            paragraph(self.writer, &tr!("  This point's readings did not change."))?;
        }
        for (point, entry) in &adjustment.others {
            paragraph(
                self.writer,
                &tr!(
                    "  The energy at {point} changed (entry {entry}), which affects the \
                     allocation in the pool and the park.",
                    point = point_name(*point),
                    entry
                ),
            )?;
        }
        let mut table = Table::new(&[
            &tr!("  posting"),
            &tr!(">initial"),
            &tr!(">final"),
            &tr!(">difference"),
        ]);
        let before = adjustment.before.as_ref();
        let earlier = before.map_or(&[][..], |before| &before.amounts);
        let posted: Map<_, _> = adjustment.postings.iter().copied().collect();
        for kind in PostingKind::ALL {
            let was = Amount::total(earlier, kind);
            let is = Amount::total(&of.amounts, kind);
            if was != 0 || is != 0 {
                let difference = posted.get(&kind).copied().unwrap_or(Money::ZERO);
                table.row(vec![
                    format!("  {}", kind_name(kind)),
                    money(-was),
                    money(-is),
                    money(-difference.0),
                ]);
            }
        }
        let all = adjustment.total();
        table.row(vec![
            tr!("  total"),
            money(before.map_or(0, |before| -before.credit.0)),
            money(-of.credit.0),
            money(-all),
        ]);
        table.write(self.writer, "")?;
        if before.is_none() {
            paragraph(
                self.writer,
                &tr!("  Initial settlement was on hold, so nothing had been posted."),
            )?;
        }
        Ok(())
    }
}

fn name(meter: &MeterUsed) -> String {
    tr!("Meter {0} ({1})", meter.meter, meter_name(meter.kind))
}
