//! The inputs for a utility bill's bands, its demand or capacity, and its added losses.

use tr::tr;
use wattle_defaults::hours::SeasonHours;
use wattle_formats::metering::BANDS;
use wattle_formats::record::{BasicCharge, UtilityLines};
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::amount;
use wattle_words::language::{Language, current_language};

use crate::Park;
use crate::entry::{Form, Input, InputKind, input_text, kw, kwh, text};
use crate::plan::utility_lines;
use crate::values::BAND_NAMES;

/// The inputs with the month's recorded lines, or with what the last bill suggests.
pub(super) fn inputs(month: LocalMonth, park: Park<'_>) -> Vec<Input> {
    let lines = utility_lines::recorded(month, park);
    let number = |name: &str, label, value: Option<i64>, decimals| {
        let input = Input::new(name, InputKind::Number, label).optional();
        input.value(value.map(|it| input_text(it, decimals)))
    };

    let is_chinese = current_language() == Language::Chinese;
    let name = |band: u8| BAND_NAMES[usize::from(band)][usize::from(is_chinese)].to_owned();
    let hours = Input::new("hours", InputKind::Text, tr!("The utility's hours"))
        .optional()
        .value(utility_lines::proposed_hours(month, park).map(|it| it.text(name)))
        .hint(Some(tr!(
            "Compare them with the bill. All other hours are flat."
        )));

    let mut all = vec![Input::heading(tr!("Time of use")), hours];
    for band in 0..BANDS {
        let [energy_name, price_name] = field_names(band);
        let title = bands::name(band as u8);
        let energy = lines.energies.map(|it| it[band].0).filter(|it| *it > 0);
        let price = lines.prices[band].map(|it| it.0);
        all.push(number(&energy_name, tr!("{}, kWh", title), energy, 3));
        all.push(number(&price_name, tr!("{}, CNY/kWh", title), price, 6));
    }

    // The capacity is the same on every bill, but the maximum demand is not.
    let last = utility_lines::latest(month, park);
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
        let [energy_name, price_name] = field_names(band);
        if let Some(energy) = form.optional(&energy_name, kwh)? {
            lines.energies.get_or_insert([WattHours::ZERO; BANDS])[band] = energy;
        }
        lines.prices[band] = form.optional(&price_name, amount::printed_price)?;
    }
    if lines.energies.is_some() || lines.has_prices() {
        let typed: Option<SeasonHours> = form.optional("hours", str::parse)?;
        if let Some(hours) = typed.or_else(|| utility_lines::proposed_hours(month, park)) {
            utility_lines::set_hours(&mut lines, &hours, park);
        }
    }

    let price = || form.required("basic_price", amount::price);
    lines.basic = match (form.optional("demand", kw)?, form.optional("capacity", kw)?) {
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
fn field_names(band: usize) -> [String; 2] {
    ["kwh", "price"].map(|it| format!("{}_{it}", BAND_NAMES[band][0]))
}
