//! The inputs for a utility bill's bands, its demand or capacity, and its added losses.

use tr::tr;
use wattle_defaults::hours::SeasonHours;
use wattle_formats::metering::{BANDS, FLAT_BAND};
use wattle_formats::record::{BasicCharge, UtilityLines};
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::amount;

use crate::Park;
use crate::entry::{Form, Input, InputKind, input_text, kw, kwh, text};
use crate::plan::utility_lines;
use crate::values::{self, BAND_NAMES};

/// The inputs with the month's recorded lines, and with the basic charge of the lines `last`.
pub(super) fn inputs(month: LocalMonth, last: Option<&UtilityLines>, park: Park<'_>) -> Vec<Input> {
    let lines = utility_lines::recorded(month, park);
    let number = |name: &str, label, value: Option<i64>, decimals| {
        let input = Input::new(name, InputKind::Number, label).optional();
        input.value(value.map(|it| input_text(it, decimals)))
    };

    let proposed = utility_lines::proposed_hours(month, park);
    let hint = match proposed {
        Some(_) => tr!(
            "Compare them with the bill. All other hours are flat. If holidays differ, add: \
             holidays: deep-valley 11:00-15:00"
        ),
        None => tr!(
            "Your region's hours are not built in. Copy them from the bill, such as: peak \
             8:00-11:00 17:00-22:00, valley 0:00-8:00"
        ),
    };
    let hours = Input::new("hours", InputKind::Text, tr!("The utility's hours"))
        .optional()
        .value(proposed.as_ref().map(utility_lines::hours_text))
        .hint(Some(hint));

    let heading = Input::heading(tr!("Time of use")).hint(Some(tr!(
        "Fill in only the bands that this bill has. If it prints several prices for a band, enter \
         their sum, such as 0.4517+0.1263."
    )));
    let mut all = vec![heading, hours];
    for band in 0..BANDS {
        let [energy_name, price_name] = band_fields(band);
        let title = bands::name(band as u8);
        let energy = lines.energies.map(|it| it[band].0).filter(|it| *it > 0);
        let price = lines.prices[band].map(|it| it.0);
        all.push(number(&energy_name, tr!("{}, kWh", title), energy, 3));
        // A phone's numeric keypad has no plus sign.
        all.push(Input {
            kind: InputKind::Signed,
            ..number(&price_name, tr!("{}, CNY/kWh", title), price, 6)
        });
    }

    // The capacity is the same on every bill, but the maximum demand is not.
    let basic = last.and_then(|it| it.basic.filter(|own| own.is_capacity || it.month == month));
    let size = |is_capacity| {
        let own = basic.filter(|it| it.is_capacity == is_capacity);
        own.map(|it| i64::from(it.watts))
    };
    let losses = Some(lines.added_losses.0).filter(|it| *it > 0);
    all.extend([
        Input::heading(tr!("Other charges")),
        number("demand", tr!("Maximum demand, kW"), size(false), 3),
        number("capacity", tr!("Or capacity, kVA"), size(true), 3),
        number(
            "basic_price",
            tr!("Its price, CNY per kW or kVA"),
            basic.map(|it| it.price.0),
            6,
        ),
        number(
            "added_losses",
            tr!("Added transformer losses, kWh"),
            losses,
            3,
        )
        .hint(Some(tr!("The imported energy includes them."))),
    ]);
    all
}

pub(super) fn remainder_input(month: LocalMonth, park: Park<'_>) -> Input {
    let label = tr!("Reason for the remainder");
    Input::new("remainder_reason", InputKind::Text, label)
        .optional()
        .value(Some(utility_lines::recorded(month, park).remainder_reason))
        .hint(Some(tr!(
            "Only if the lines leave more than 1% of the purchases unexplained."
        )))
}

/// Only the month's own record ticks it.
pub(super) fn no_export_input(month: LocalMonth, park: Park<'_>) -> Input {
    let label = tr!("The park exported nothing in this month");
    let is_stated = utility_lines::recorded(month, park).has_no_export;
    Input::check("no_export", label, is_stated)
}

/// The lines that a form states.
pub(super) fn of(form: &Form, month: LocalMonth, park: Park<'_>) -> Result<UtilityLines, String> {
    let mut lines = UtilityLines::new(month);
    for band in 0..BANDS {
        let [energy_name, price_name] = band_fields(band);
        if let Some(energy) = form.optional(&energy_name, kwh)? {
            lines.energies.get_or_insert([WattHours::ZERO; BANDS])[band] = energy;
        }
        lines.prices[band] = form.optional(&price_name, amount::printed_price)?;
    }
    if lines.energies.is_some() || lines.has_prices() {
        let typed: Option<SeasonHours> = form.optional("hours", str::parse)?;
        let is_used = |band: usize| {
            lines.prices[band].is_some() || lines.energies.is_some_and(|it| it[band].0 > 0)
        };
        let has_bands = (0..BANDS).any(|band| band != usize::from(FLAT_BAND) && is_used(band));

        // The same hours can be stored as other windows, which would then count as a change.
        let recorded = utility_lines::recorded(month, park);
        let proposed = utility_lines::proposed_hours(month, park);
        let keeps_windows = recorded.energies.is_some()
            && !recorded.has_prices()
            && !lines.has_prices()
            && (typed.is_none() || typed == proposed);

        match typed.or(proposed) {
            _ if keeps_windows => lines.windows = recorded.windows,
            Some(hours) => utility_lines::set_hours(&mut lines, &hours, park),
            None if has_bands => {
                return Err(tr!(
                    "Your region's hours are not built in. Enter them as the bill prints them \
                     (--hours), such as: peak 8:00-11:00 17:00-22:00, valley 0:00-8:00"
                ));
            }
            None => {}
        }
    }

    let price = || form.required("basic_price", amount::price);
    let kva = |text: &str| values::rating(text).or_else(|_| kw(text));
    lines.basic = match (
        form.optional("demand", kw)?,
        form.optional("capacity", kva)?,
    ) {
        (Some(_), Some(_)) => {
            return Err(tr!(
                "Enter either the maximum demand or the capacity, whichever the bill charges for."
            ));
        }
        (Some(watts), None) => Some(BasicCharge::demand(watts, price()?)),
        (None, Some(watts)) => Some(BasicCharge::capacity(watts, price()?)),
        (None, None) if form.optional("basic_price", text)?.is_some() => {
            return Err(tr!(
                "Enter the maximum demand or the capacity that has this price."
            ));
        }
        (None, None) => None,
    };

    lines.added_losses = form.optional("added_losses", kwh)?.unwrap_or_default();
    lines.has_no_export = form.is_ticked("no_export") == Some(true);
    lines.remainder_reason = form.optional("remainder_reason", text)?.unwrap_or_default();
    Ok(lines)
}

/// The fields of a band's energy and price.
pub fn band_fields(band: usize) -> [String; 2] {
    ["kwh", "price"].map(|it| format!("{}_{it}", BAND_NAMES[band][0]))
}
