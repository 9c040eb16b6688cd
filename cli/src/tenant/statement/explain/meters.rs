//! Explains each meter's energy: its registers, with their ledger entries and signing keys.

use std::io;

use tr::tr;
use wattle_analysis::explain::{Basis, MeterUsed, RegisterRead, Restart, RestartKind};
use wattle_formats::registration::Ratio;
use wattle_reports::labels::meter_name;
use wattle_words::terminal::paragraph;

use super::{Page, short};

/// Formats a ratio as on a nameplate.
fn ratio(ratio: Ratio) -> String {
    format!("{}/{}", ratio.numerator, ratio.denominator)
}

impl Page<'_, '_> {
    fn register(&mut self, read: &RegisterRead) -> io::Result<()> {
        let end = read.interval.next();
        let at = self.at(end);
        let corrects = match read.corrects {
            Some(first) => tr!(
                ", replacing {0} (entry {1}, signed by {2})",
                first.register,
                first.entry,
                short(&first.signer)
            ),
            None => String::new(),
        };
        paragraph(
            self.writer,
            &tr!(
                "      reading {0} at {at}: entry {1}, signed by {2}{corrects}",
                read.register,
                read.entry,
                short(&read.signer),
                at,
                corrects
            ),
        )
    }

    fn restart(&mut self, restart: &Restart) -> io::Result<()> {
        let at = self.at(restart.interval);
        let what = match restart.kind {
            RestartKind::Reset => tr!("register reset"),
            RestartKind::Replaced => tr!("meter replaced"),
            RestartKind::Ratio => tr!("transformer ratio changed"),
        };
        paragraph(
            self.writer,
            &tr!(
                "      {what} in the interval starting {at}: old reading {0}, new reading {1}, \
                 ratio now {2} (entry {3})",
                restart.last,
                restart.start,
                ratio(restart.ratio),
                restart.entry,
                what,
                at
            ),
        )
    }

    fn registers(
        &mut self,
        meter: &MeterUsed,
        before: &RegisterRead,
        after: &RegisterRead,
    ) -> io::Result<()> {
        self.register(before)?;
        for restart in &meter.restarts {
            self.restart(restart)?;
        }
        self.register(after)
    }

    pub(super) fn meter(&mut self, meter: &MeterUsed) -> io::Result<()> {
        let name = tr!("meter {0} ({1})", meter.meter, meter_name(meter.kind));
        match &meter.basis {
            Basis::Billing { estimated: true } => paragraph(
                self.writer,
                &tr!(
                    "  {0}: point total {1}, estimated, after deducting any sub-meters",
                    name,
                    meter.energy
                ),
            ),
            Basis::Billing { estimated: false } => paragraph(
                self.writer,
                &tr!(
                    "  {0}: point total {1}, measured, after deducting any sub-meters",
                    name,
                    meter.energy
                ),
            ),

            Basis::Readings { before, after } => {
                let high = after.register;
                let low = before.register;
                if !meter.restarts.is_empty() {
                    let energy = meter.energy;
                    paragraph(
                        self.writer,
                        &tr!(
                            "  {name}: {energy}, across a meter change or reset",
                            name,
                            energy
                        ),
                    )?;
                } else if meter.ratio == Ratio::ONE {
                    writeln!(self.writer, "  {name}: {high} − {low} = {}", meter.energy)?;
                } else {
                    let by = ratio(meter.ratio);
                    let energy = meter.energy;
                    paragraph(
                        self.writer,
                        &tr!(
                            "  {name}: ({high} − {low}) × {by} = {energy}",
                            name,
                            high,
                            low,
                            by,
                            energy
                        ),
                    )?;
                }
                self.registers(meter, before, after)
            }
            Basis::KnownGap {
                before,
                after,
                total,
                intervals,
                weight,
                weights,
            } => {
                paragraph(
                    self.writer,
                    &tr!(
                        "  {name}: ESTIMATE {0}. Readings are missing for {intervals} \
                         intervals.\n      The {total} metered across the gap is allocated by the \
                         previous week's profile, with a weight of {1} out of {2} for this \
                         interval.",
                        meter.energy,
                        weight.0,
                        weights.0,
                        name,
                        intervals,
                        total
                    ),
                )?;
                self.registers(meter, before, after)
            }
            Basis::OpenGapNothing => paragraph(
                self.writer,
                &tr!(
                    "  {name}: ESTIMATE {0}. A reading is missing, and no later one was \
                     available at settlement. Unmetered energy is not credited.",
                    meter.energy,
                    name
                ),
            ),
            Basis::OpenGapMost { of } => {
                let at = self.at(*of);
                paragraph(
                    self.writer,
                    &tr!(
                        "  {name}: ESTIMATE {0}. A reading is missing, and no later one was \
                         available at settlement. This is the highest value for this time of day \
                         in the previous seven days ({at}).",
                        meter.energy,
                        name,
                        at
                    ),
                )
            }
            Basis::Usual { of } if of.is_empty() => paragraph(
                self.writer,
                &tr!(
                    "  {name}: ESTIMATE {0}. A reading is missing, and there is no usage \
                     history. The next reading will correct the estimate.",
                    meter.energy,
                    name
                ),
            ),
            Basis::Usual { of } => {
                let times: Vec<String> = of.iter().map(|at| self.at(*at)).collect();
                paragraph(
                    self.writer,
                    &tr!(
                        "  {name}: ESTIMATE {0}. A reading is missing, so the average of {1} is \
                         used. The next reading will correct the estimate.",
                        meter.energy,
                        times.join(", "),
                        name
                    ),
                )
            }
            Basis::SettledGap {
                before,
                after,
                total,
            } => {
                paragraph(
                    self.writer,
                    &tr!(
                        "  {name}: ESTIMATE {0}, this interval's share of the {total} metered \
                         across the gap in readings.",
                        meter.energy,
                        name,
                        total
                    ),
                )?;
                if let Some(before) = before {
                    self.register(before)?;
                }
                self.register(after)
            }
            Basis::OpenGapRating { rated_w } => paragraph(
                self.writer,
                &tr!(
                    "  {name}: ESTIMATE {0}. A reading is missing, and there is no usage \
                     history. The meter's rated power of {rated_w} W is applied for 15 minutes.",
                    meter.energy,
                    name,
                    rated_w
                ),
            ),
        }
    }
}
