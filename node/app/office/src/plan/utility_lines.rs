//! The lines of a utility bill: its bands, its demand or capacity, and what they leave unexplained.

use tr::tr;
use wattle_defaults::hours::SeasonHours;
use wattle_defaults::park::TARIFF;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::metering::{BandWindow, FLAT_BAND};
use wattle_formats::record::{DemandLine, UtilityLines};
use wattle_market::calendar::DayKind;
use wattle_market::interval::LocalMonth;
use wattle_reports::bands::{self, Bands};
use wattle_words::language::{Language, current_language};
use wattle_words::{moment, shown};

use super::derive::tariff_at;
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;
use crate::price_basis::{self, FOREIGN_HOURS};
use crate::values::BAND_NAMES;

/// The highest plausible price, in micro-yuan per kW or kVA.
const BASIC_PRICE_MAX: i64 = 150_000_000;
/// A maximum demand above this multiple of the average load suggests a slipped digit.
const PEAK_PER_AVERAGE_MAX: i128 = 20;

/// The lines that a month has, or else empty ones with the previous month's choices.
pub fn recorded(month: LocalMonth, park: Park<'_>) -> UtilityLines {
    match latest(month, park) {
        Some(own) if own.month == month => own.clone(),
        earlier => {
            let mut lines = UtilityLines::new(month);
            lines.surcharge = earlier.and_then(|it| it.surcharge);
            lines.bills_remainder = earlier.is_some_and(|it| it.bills_remainder);
            lines
        }
    }
}

/// The lines of a month, or of the last one before it that has any.
pub(crate) fn latest(month: LocalMonth, park: Park<'_>) -> Option<&UtilityLines> {
    let mut all = park.registry.utility_lines().iter();
    all.rfind(|it| it.month <= month)
}

/// The utility's probable hours: those of its last bill, unless the park's tariff had the same.
/// The tariff also knows the next season. `None` for a region that has only Shanghai's so far.
pub fn proposed_hours(month: LocalMonth, park: Park<'_>) -> Option<SeasonHours> {
    let stated = latest(month, park).and_then(|lines| {
        let hours = workday(lines)?;
        if lines.month == month {
            let holiday = SeasonHours::of_day(day(lines, month, DayKind::Holiday))?;
            return Some(hours.with_holiday(holiday));
        }
        Some(hours).filter(|hours| tariff_hours(lines.month, park).as_ref() != Some(hours))
    });
    stated.or_else(|| tariff_hours(month, park))
}

/// Some hours as they can be typed, in the user's language.
pub fn hours_text(hours: &SeasonHours) -> String {
    let is_chinese = current_language() == Language::Chinese;
    hours.text(|band| BAND_NAMES[usize::from(band)][usize::from(is_chinese)].to_owned())
}

/// States the hours of the bands. Those of the park's tariff keep its seasons and holidays. Hours
/// for holidays apply to this month alone, because most provinces give them to some holidays only.
pub fn set_hours(lines: &mut UtilityLines, hours: &SeasonHours, park: Park<'_>) {
    let is_tariff = |it: SeasonHours| it.bands() == hours.bands();
    let of_tariff = tariff_bands(lines.month, park).filter(|bands| {
        tariff_hours(lines.month, park).is_some_and(is_tariff) && bands.windows().is_some()
    });

    let windows = bands::program(|month, kind| {
        let is_own = kind == DayKind::Holiday && month.0 % 12 == lines.month.0 % 12;
        match (hours.holiday().filter(|_| is_own), of_tariff) {
            (Some(holiday), _) => Some(holiday.to_vec()),
            (None, Some(bands)) => bands.day(month, kind),
            (None, None) => Some(hours.bands().to_vec()),
        }
    });
    lines.windows = windows.unwrap_or_default();
}

/// The band of each interval of a day under some lines.
pub(super) fn day(lines: &UtilityLines, month: LocalMonth, kind: DayKind) -> Vec<u8> {
    let applies =
        |it: &&BandWindow| it.months >> (month.0 % 12) & u16::from(it.days >> kind as u8) & 1 == 1;
    let band = |quarter: u8| {
        let mut windows = lines.windows.iter().filter(applies);
        let own = windows.find(|it| (it.from_quarter..it.until_quarter).contains(&quarter));
        own.map_or(FLAT_BAND, |it| it.band)
    };
    (0..96).map(band).collect()
}

/// The hours of a working day under some lines, if they have any bands.
fn workday(lines: &UtilityLines) -> Option<SeasonHours> {
    let has_bands = lines.energies.is_some() || lines.has_prices();
    SeasonHours::of_day(day(lines, lines.month, DayKind::Workday)).filter(|_| has_bands)
}

/// The hours of a working day under the park's tariff.
fn tariff_hours(month: LocalMonth, park: Park<'_>) -> Option<SeasonHours> {
    SeasonHours::of_day(tariff_bands(month, park)?.day(month, DayKind::Workday)?)
}

/// `None` while the tariff has another province's hours.
fn tariff_bands(month: LocalMonth, park: Park<'_>) -> Option<Bands<'_>> {
    let (_, last) = moment::of_month(month, park.offset())?;
    let tariff = tariff_at(TARIFF, last, park.registry)?;
    let basis = price_basis::of_tariff(TARIFF, last, park.registry, park.offset());
    (basis != FOREIGN_HOURS).then(|| Bands::of(tariff, park.registry))
}

/// The preview and doubts of a bill whose charges for purchases are `purchases`, in nano-yuan.
pub(super) fn examine(
    lines: &UtilityLines,
    bill: &UtilityBill,
    purchases: i128,
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    check(lines, bill)?;
    let purchases = purchases - lines.unlisted_losses(bill.imported);
    if let Some(remainder) = lines.remainder(purchases)
        && !lines.explain(purchases)
        && lines.remainder_reason.is_empty()
    {
        return Err(tr!(
            "the lines leave {} of the bill unexplained, which is more than 1%. If a band has \
             several prices, enter their sum, such as 0.4517+0.1263. Otherwise bill the remainder, \
             or give a reason for it (--remainder-reason)",
            shown::money(remainder)
        )
        .into());
    }

    let mut plan = Plan::default();
    describe(lines, &mut plan);
    if let Some(remainder) = lines.remainder(purchases) {
        plan.show(tr!("Unexplained remainder, CNY"), shown::yuan(remainder));
    }
    plan.doubts.extend(doubts(lines, bill, park));
    Ok(plan)
}

/// The actions that record some lines, unless the month has them.
pub(super) fn actions(lines: &UtilityLines, park: Park<'_>) -> Vec<Action> {
    if *lines == recorded(lines.month, park) {
        return Vec::new();
    }
    let demand = lines.demand_line().as_ref().map(DemandLine::action);
    [lines.action()].into_iter().chain(demand).collect()
}

/// Refuses lines that contradict themselves or the bill's totals.
pub(super) fn check(lines: &UtilityLines, bill: &UtilityBill) -> Result<(), Refusal> {
    let copy = || tr!("copy the values from the utility bill");
    if !lines.is_valid() {
        let what = tr!("the demand must be positive, and no value may be negative");
        return Err(Refusal::new(what, copy()));
    }
    if lines.has_no_export && bill.exported.0 > 0 {
        let what = tr!("the bill has exports, but is also said to have none");
        return Err(Refusal::new(what, copy()));
    }
    if lines.added_losses > bill.imported {
        let what = tr!("the added losses exceed the imported energy, which includes them");
        return Err(Refusal::new(what, copy()));
    }

    let energies = (0..).zip(lines.energies.into_iter().flatten());
    let mut used = energies.filter(|(band, energy)| energy.0 != 0 && *band != FLAT_BAND);
    match used.find(|(band, _)| lines.windows.iter().all(|it| it.band != *band)) {
        Some((band, _)) => Err(Refusal::new(
            tr!("the {} has a total but no hours", bands::name(band)),
            tr!(
                "give the utility's hours as its bill prints them. If only holidays have that \
                 band, add it at the end, as in “holidays: deep-valley 11:00-15:00”"
            ),
        )),
        None => Ok(()),
    }
}

/// Adds the lines to a preview.
pub(super) fn describe(lines: &UtilityLines, plan: &mut Plan) {
    for (band, price) in (0..).zip(lines.prices) {
        let energy = lines.energies.map(|it| it[usize::from(band)]);
        let energy = energy.filter(|it| it.0 != 0).map(shown::energy);
        let parts = Vec::from_iter(energy.into_iter().chain(price.map(shown::unit_price)));
        if !parts.is_empty() {
            plan.show(bands::name(band), parts.join(" × "));
        }
    }

    if let Some(basic) = lines.basic {
        let [size_label, price_label] = if basic.is_capacity {
            [tr!("Capacity, kVA"), tr!("Capacity price, CNY/kVA")]
        } else {
            [
                tr!("Maximum demand, kW"),
                tr!("The utility's demand price, CNY/kW"),
            ]
        };
        plan.show(size_label, shown::short_kwh(basic.watts.into()));
        plan.show(price_label, shown::price(basic.price));
    }
    if lines.added_losses.0 > 0 {
        let losses = shown::kwh(lines.added_losses.0.into());
        plan.show(tr!("Added transformer losses, kWh"), losses);
    }
}

/// The values that do not fit the bill's totals.
pub(super) fn doubts(
    lines: &UtilityLines,
    bill: &UtilityBill,
    park: Park<'_>,
) -> impl Iterator<Item = Doubt> + use<> {
    let (first, last) = moment::of_month(lines.month, park.offset()).unwrap_or_default();
    let imported = i128::from(bill.imported.0);

    // A half-empty park can have any multiple of its load as capacity.
    let average = 4 * imported / i128::from(last.next().0 - first.0);
    let size = lines.basic.filter(|charge| {
        let watts = i128::from(charge.watts);
        watts < average || !charge.is_capacity && watts > PEAK_PER_AVERAGE_MAX * average
    });
    let size = size.map(|charge| {
        let [size, average] = [charge.watts.into(), average].map(shown::short_kwh);
        let text = if charge.is_capacity {
            tr!(
                "a capacity of {0} kVA is below the bill's average load of {1} kW",
                size,
                average
            )
        } else {
            tr!(
                "a maximum demand of {0} kW does not fit the bill's average load of {1} kW",
                size,
                average
            )
        };
        Doubt::mistake(DoubtCode::UtilityEnergy, text)
    });

    // A bill may print its bands with or without the added losses.
    let totals = [imported, imported - i128::from(lines.added_losses.0)];
    let total = lines
        .energies
        .map(|all| all.iter().map(|it| i128::from(it.0)).sum::<i128>());
    let bands = total
        .filter(|total| totals.iter().all(|it| (total - it).abs() * 100 > imported))
        .map(|total| {
            let text = tr!(
                "the bands add up to {0} kWh, but the bill has {1} kWh",
                shown::short_kwh(total),
                shown::short_kwh(imported)
            );
            Doubt::mistake(DoubtCode::UtilityEnergy, text)
        });

    let price = lines.basic.filter(|it| it.price.0 > BASIC_PRICE_MAX);
    let price = price.map(|stated| {
        let text = tr!(
            "a demand price of {} CNY/kW is implausibly high",
            shown::price(stated.price)
        );
        Doubt::mistake(DoubtCode::UtilityPrice, text)
    });

    [size, bands, price].into_iter().flatten()
}
