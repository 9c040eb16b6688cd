//! Checks the energy in a utility bill's bands against their hours. A band that exists only on
//! holidays or hot days otherwise passes unnoticed, and tenants pay another band's price for it.

use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_formats::books::{MisplacedEnergy, narrow};
use wattle_formats::metering::{BANDS, FLAT_BAND};
use wattle_formats::record::UtilityLines;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::units::{Money, WattHours};
use wattle_reports::bands;
use wattle_words::shown;

use super::history::{History, interval_energies, total};
use super::{Doubt, DoubtCode, pass_on, utility_lines};
use crate::{Park, Period};

/// Misplaced energy matters above this share of the bill's charges for energy, in basis points.
const TOLERANCE_BP: i128 = 20;

/// Looks up a meter's values in a period.
type Registers<'a> = &'a dyn Fn(MeterId, Period) -> Option<MeterRegisters>;

/// The main meters' import in a month, in watt-hours.
#[derive(Default)]
struct MeteredImport {
    /// The measured intervals of each band.
    bands: [i128; BANDS],
    /// Whether a band has intervals without a reading.
    has_gaps: [bool; BANDS],
    /// The whole month, if the readings give it.
    total: Option<i128>,
}

/// Compares the bands with the main meters' intervals. `None` if the difference is unknown, or
/// negligible.
pub(crate) fn misplaced_energy(
    lines: &UtilityLines,
    park: Park<'_>,
    registers: Registers<'_>,
) -> Option<MisplacedEnergy> {
    let bought = lines.energies?.map(|energy| i128::from(energy.0));
    let metered = MeteredImport::of(lines, park, registers)?.fitted_to(bought)?;
    let excess = |band: usize| metered[band] - bought[band];

    let mut priced = lines.clone();
    if !lines.has_prices() {
        priced.prices = pass_on::tariff_prices(lines.month, park);
    }
    let cost = |energies: [i128; BANDS]| -> Option<i128> {
        let price = |band| Some(i128::from(priced.nearest_price(band)?.0));
        let bands = (0..).zip(energies);
        bands
            .map(|(band, energy)| Some(energy * price(band)?))
            .sum()
    };
    let charges = cost(bought)?;
    let amount = cost(metered)? - charges;
    if amount.abs() <= charges / 10_000 * TOLERANCE_BP {
        return None;
    }

    let shortest = (0..BANDS).min_by_key(|band| excess(*band))?;
    let mut misplaced = MisplacedEnergy {
        energy: WattHours(narrow((0..BANDS).map(|band| excess(band).max(0)).sum())),
        amount: Money(narrow(amount)),
        ..MisplacedEnergy::default()
    };
    misplaced.shortest.band = shortest as u8;
    misplaced.shortest.bought = WattHours(narrow(bought[shortest]));
    misplaced.shortest.metered = WattHours(narrow(metered[shortest]));
    Some(misplaced)
}

/// The doubt about misplaced energy, or else about a band that no day of the month has.
pub(crate) fn doubt(
    lines: &UtilityLines,
    misplaced: Option<MisplacedEnergy>,
    park: Park<'_>,
) -> Option<Doubt> {
    let what = misplaced
        .map(misplaced_text)
        .or_else(|| dayless_text(lines, park))?;
    let text = format!("{what} {}", remedy(lines.month, park));
    Some(Doubt::mistake(DoubtCode::MisplacedEnergy, text))
}

/// Whether the park has recorded a year's holidays.
pub(crate) fn has_calendar(year: i64, park: Park<'_>) -> bool {
    let mut calendars = park.registry.calendars.iter();
    calendars.any(|calendar| i64::from(calendar.year) == year)
}

pub(crate) fn calendar_remedy(year: i64) -> String {
    tr!(
        "Enter the holidays of {0} under Settings, or run: {1}",
        year,
        format!("wattle registrar calendar {year} --file FILE")
    )
}

fn remedy(month: LocalMonth, park: Park<'_>) -> String {
    let hours = tr!(
        "Compare the hours with the bill. If holidays have others, add those at the end, as in \
         “holidays: deep-valley 11:00-15:00” (--hours)."
    );
    let year = LocalQuarter::of(IntervalRange::of_month(month, 0).first, 0).year;
    let mut days = IntervalRange::of_month(month, park.offset()).intervals();
    let is_holiday = |at| park.registry.kind_of_day(at, park.offset()) == DayKind::Holiday;
    if has_calendar(year, park) && !days.any(is_holiday) {
        let none = tr!("The park's calendar has no holiday in {}.", month);
        format!("{hours} {none}")
    } else if has_calendar(year, park) {
        hours
    } else {
        format!("{hours} {}", calendar_remedy(year))
    }
}

fn misplaced_text(misplaced: MisplacedEnergy) -> String {
    let shortest = misplaced.shortest;
    tr!(
        "Under these hours, the main meter has {0} kWh in other bands than the utility's bill, \
         which makes a difference of {1}. The bill has {2} kWh in the {3}, and the meter {4} kWh.",
        shown::short_kwh(misplaced.energy.0.into()),
        shown::money(i128::from(misplaced.amount.0).abs()),
        shown::short_kwh(shortest.bought.0.into()),
        bands::name(shortest.band),
        shown::short_kwh(shortest.metered.0.into())
    )
}

fn dayless_text(lines: &UtilityLines, park: Park<'_>) -> Option<String> {
    let with_hours = interval_bands(lines, park);
    let (band, energy) = (0..)
        .zip(lines.energies?)
        .find(|(band, energy)| energy.0 > 0 && *band != FLAT_BAND && !with_hours.contains(band))?;
    Some(tr!(
        "The utility's bill has {0} kWh in the {1}, but no day of {2} has hours in that band.",
        shown::short_kwh(energy.0.into()),
        bands::name(band),
        lines.month
    ))
}

/// The band of each of the month's intervals.
fn interval_bands(lines: &UtilityLines, park: Park<'_>) -> Vec<u8> {
    let days = DayKind::ALL.map(|kind| utility_lines::day(lines, lines.month, kind));
    let month = IntervalRange::of_month(lines.month, park.offset());
    let midnights = month.intervals().step_by(days[0].len());
    let kinds = midnights.map(|midnight| park.registry.kind_of_day(midnight, park.offset()));
    kinds.flat_map(|kind| days[kind as usize].clone()).collect()
}

impl MeteredImport {
    fn of(lines: &UtilityLines, park: Park<'_>, registers: Registers<'_>) -> Option<MeteredImport> {
        let month = IntervalRange::of_month(lines.month, park.offset());
        let bands = interval_bands(lines, park);
        let mut import = MeteredImport {
            total: Some(0),
            ..MeteredImport::default()
        };

        let mains = park.registry.boundary.iter();
        for main in mains.filter(|main| main.kind == MeterKind::Import && main.from <= month.last) {
            let known = registers(main.id, (month.first.minus(1), month.last))?;
            let energies = interval_energies(&known);
            let mut sum = Some(0);
            for (at, band) in month.intervals().zip(&bands) {
                let energy = energies.get(&at).map(|energy| i128::from(*energy));
                import.bands[usize::from(*band)] += energy.unwrap_or(0);
                import.has_gaps[usize::from(*band)] |= energy.is_none();
                sum = sum.zip(energy).map(|(sum, energy)| sum + energy);
            }

            let own = sum.or_else(|| between_registers(&History { known }, month));
            import.total = import.total.zip(own).map(|(others, own)| others + own);
        }
        Some(import)
    }

    /// The bands, scaled to the bill's total. The energy of the gaps goes where the bill has more,
    /// so that an estimate never causes a doubt. `None` if no interval has any energy.
    fn fitted_to(&self, bought: [i128; BANDS]) -> Option<[i128; BANDS]> {
        let measured = Some(self.bands.iter().sum::<i128>()).filter(|sum| *sum > 0)?;
        let billed: i128 = bought.iter().sum();
        let total = self.total.unwrap_or(billed).max(measured);
        let scaled = self
            .bands
            .map(|energy| energy.saturating_mul(billed) / total);

        let room: [i128; BANDS] = std::array::from_fn(|band| {
            let is_open = self.has_gaps[band] || self.total.is_none();
            // One more, so that the gaps' energy has a place even if no band lacks any.
            ((bought[band] - scaled[band]).max(0) + 1) * i128::from(is_open)
        });
        let unmeasured = billed - scaled.iter().sum::<i128>();
        let all_room = room.iter().sum::<i128>().max(1);
        Some(std::array::from_fn(|band| {
            scaled[band] + unmeasured.saturating_mul(room[band]) / all_room
        }))
    }
}

/// A month's energy, if the meter was read at both of its ends.
fn between_registers(history: &History, month: IntervalRange) -> Option<i128> {
    let opening = history.recorded(month.first.minus(1))?;
    let closing = history.recorded(month.last)?;
    Some(history.usage(total(&opening), total(&closing))?.energy_wh)
}
