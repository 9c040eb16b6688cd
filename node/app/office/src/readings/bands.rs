//! The energy of time-of-use bands, added to the meter's recorded band registers.

use tr::tr;
use wattle_client::api::InstalledMeter;
use wattle_files::{Series, Total};
use wattle_formats::metering::{BANDS, BillingRead};
use wattle_formats::registration::MeterKind;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::WattHours;
use wattle_ordered::Map;

use super::convert::check_windows;
use super::{Cause, Import, Problem, RegisterHistory};
use crate::directory::kind_of;

/// The stated energy of each band, by the interval that ends its period.
pub(super) type BandEnergies = Map<DeliveryInterval, [WattHours; BANDS]>;

/// A display without decimals drops up to 1 kWh from each register.
const ROUNDING_WH: i128 = 5_000;

impl Import<'_> {
    /// Whether its bands cannot change a bill, as those in the report of a plant without hours.
    pub(super) fn needs_no_bands(&self, meter: &InstalledMeter) -> bool {
        check_windows(meter).is_err()
            && kind_of(self.meter, self.park) == Some(MeterKind::Generation)
    }

    /// The series with its days summed where a day's band has no hours. No sum crosses the end of a
    /// month, a handover or a recorded reading.
    pub(super) fn summed_for_bands(&self, history: &RegisterHistory) -> Option<Series> {
        let (_, meter) = self
            .billing
            .filter(|(_, meter)| check_windows(meter).is_ok())?;
        let offset = self.park.offset();
        let band_at = |at| {
            meter.setup(at).band(
                LocalQuarter::of(at, offset),
                self.park.registry.kind_of_day(at, offset),
            )
        };
        let continues = |total: &Total| {
            let before = total.first.minus(1);
            before != before.last_of_month(offset)
                && history.is_open(total.last)
                && history.at(before).is_none()
                && meter.point(before) == meter.point(total.first)
        };
        self.series.summed_for_bands(band_at, continues)
    }

    /// Gives chronological reads the band registers that their periods' energy leads to.
    pub(super) fn continue_bands(
        &self,
        reads: &mut [BillingRead],
        stated: &BandEnergies,
        meter: &InstalledMeter,
        history: &RegisterHistory,
    ) -> Result<(), Problem> {
        let mut carried: Option<BillingRead> = None;
        for read in reads {
            if let Some(energy) = stated.get(&read.interval).filter(|_| read.bands.is_none()) {
                let recorded = history
                    .band_reads
                    .iter()
                    .rfind(|it| it.interval < read.interval);
                let mut openings = carried.iter().chain(recorded);
                read.bands = openings.find_map(|opening| continued(opening, read, energy, meter));

                // What is recorded or closed has been billed without them.
                let is_new = history.is_open(read.interval) && history.at(read.interval).is_none();
                if read.bands.is_none() && is_new {
                    check_windows(meter)?;
                    let what = tr!(
                        "meter {0}: the time-of-use energy until {1} continues no recorded \
                         time-of-use registers",
                        self.meter,
                        self.park.time(read.interval.next())
                    );
                    return Err(Problem::new(what, Cause::NoWindows));
                }
            }
            carried = Some(*read).filter(|it| it.bands.is_some()).or(carried);
        }
        Ok(())
    }
}

/// Divides the total's advance as the energy is divided, so that no rounding accumulates between
/// the bands and their total. `None` unless the energy, with or without the ratio, is that advance.
fn continued(
    opening: &BillingRead,
    read: &BillingRead,
    energy: &[WattHours; BANDS],
    meter: &InstalledMeter,
) -> Option<[WattHours; BANDS]> {
    let advance = read.register.0.checked_sub(opening.register.0)?;
    let sum: i128 = energy.iter().map(|it| i128::from(it.0)).sum();
    let totals = [
        advance.into(),
        meter.ratio(read.interval).primary(WattHours(advance)),
    ];
    let fits = totals
        .iter()
        .any(|it| (it - sum).abs() <= ROUNDING_WH.max(it / 100));
    if !fits || advance < 0 || energy.iter().any(|it| it.0 < 0) {
        return None;
    }

    let mut bands = opening.bands?;
    let share = |energy: i128| (i128::from(advance) * energy / sum.max(1)) as i64;
    let mut before = 0;
    for (register, energy) in bands.iter_mut().zip(energy) {
        let after = before + i128::from(energy.0);
        register.0 = register.0.saturating_add(share(after) - share(before));
        before = after;
    }
    Some(bands)
}
