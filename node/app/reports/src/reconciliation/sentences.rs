//! The checks of a reconciliation in words.

use tr::tr;
use wattle_formats::books::{
    BillCheck, BillException, Check, CheckCode, CheckPart, ImpossibleOutput, MissingInput,
    Overcharge, OverchargeObstacle, Reconciliation,
};
use wattle_formats::record::Override;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Price, WattHours};
use wattle_words::shown;

use crate::overcharge::months_text;

/// What a check is about.
pub fn title(code: CheckCode) -> String {
    match code {
        CheckCode::Identity => tr!("balance of the books"),
        CheckCode::UtilityEnergy => tr!("utility's energy"),
        CheckCode::Losses => tr!("losses"),
        CheckCode::Exports => tr!("credited exports"),
        CheckCode::Margin => tr!("margin"),
        CheckCode::UtilityPrice => tr!("utility's price"),
        CheckCode::Tariff => tr!("price table"),
        CheckCode::Cash => tr!("payouts and write-offs"),
        CheckCode::Ratio => tr!("transformer ratios"),
        CheckCode::PlantYield => tr!("solar yield"),
        CheckCode::TenantUse => tr!("tenants' use"),
    }
}

/// What the office should look at after a failure.
pub fn remedy(code: CheckCode) -> String {
    match code {
        CheckCode::Identity => tr!("Check whether a sub-meter reads more than its parent meter."),
        CheckCode::UtilityEnergy | CheckCode::UtilityPrice => {
            tr!("Compare the recorded utility bill with the paper.")
        }
        CheckCode::Losses => tr!("Look for a wrong ratio, a wrong reading or a missing meter."),
        CheckCode::Exports => tr!("Check the readings and load profiles of hand-read meters."),
        CheckCode::Margin => tr!("Check the utility bill, the tariff and the demand price."),
        CheckCode::Tariff => tr!("Set this month's prices."),
        CheckCode::Cash => tr!("Compare it with the bank statement and the tenant's account."),
        CheckCode::PlantYield => tr!(
            "Check the meter's reading, ratio, clock and wiring. To correct the plant's rating, \
             run: wattle registrar plant-set --point POINT --power POWER"
        ),
        CheckCode::Ratio | CheckCode::TenantUse => {
            tr!("Check the meter's reading and its nameplate.")
        }
    }
}

/// The same for one month, with the command to run if that is not the check's usual one. In a
/// first period, the opening registers' date can explain a difference from the utility bill.
pub fn remedy_in(month: &Reconciliation, code: CheckCode) -> (String, Option<&'static str>) {
    let is_assumed = month.has_assumed_opening && code == CheckCode::UtilityEnergy;
    match month.reading_period.filter(|_| is_assumed) {
        None => (remedy(code), None),
        Some(period) if period.lead > 0 => (
            tr!(
                "Compare the recorded utility bill with the paper. If it is right, state when this \
                 first period's opening registers were read."
            ),
            Some("wattle registrar start --opening-date DATE"),
        ),
        // The ledger has no use for the date of registers that open a period at the month's start.
        Some(_) => (
            tr!(
                "If this first period's opening registers are from another day, keep the utility \
                 bill and give that as the approval's reason. Otherwise compare the recorded bill \
                 with the paper."
            ),
            None,
        ),
    }
}

/// What the office should look at if a bill does not follow from its registers and lease.
pub fn bill_remedy() -> String {
    tr!("Sign whatever is waiting, and compare the meter's time-of-use hours with the tariff's.")
}

pub(super) fn cause(input: Option<MissingInput>, month: &Reconciliation) -> String {
    let Some(input) = input else {
        return tr!("Meters that are read on the reading day cover another period than the month.");
    };
    let overcharge = month.overcharge.as_ref();
    let is_held =
        overcharge.is_none_or(|it| it.obstacles.contains(&OverchargeObstacle::WholeMonth));
    let is_unsettled = |check: &Check| {
        check.missing == Some(input)
            && (check.code == CheckCode::Identity || check.code == CheckCode::Losses && is_held)
    };

    match input {
        MissingInput::MainMeter => tr!("There are no main meter readings."),
        MissingInput::UtilityBill => tr!("The utility bill is not recorded."),
        MissingInput::GridImport if month.energy.imported.is_some() => {
            tr!("Neither a main meter nor the utility bill gives the park's export.")
        }
        MissingInput::GridImport => {
            tr!("There is neither a main meter reading nor a utility bill.")
        }
        MissingInput::ExportCredit => tr!("The utility's payment for exports is not recorded."),
        MissingInput::WholeMonth if month.checks.iter().any(is_unsettled) => {
            tr!("Part of the month is not finally settled.")
        }
        MissingInput::WholeMonth => tr!("One of its meters was not read."),
        MissingInput::BillingRules => tr!("Some of the charges predate the billing rules."),
        MissingInput::PreviousMonth => tr!("There is no earlier month to compare with."),
        MissingInput::TableName => tr!("The prices are not those of a published table."),
        MissingInput::Rating => tr!("A plant has no rating, or one far above its output."),
        MissingInput::Restatement => tr!("A note does not say which meter it corrects."),
        MissingInput::Pool => {
            tr!(
                "Solar energy that a neighbor uses can count as exported, if it is sold outside \
                 the pool or its timing is estimated."
            )
        }
    }
}

/// The value of a failed check against its limits.
pub(super) fn failure(check: &Check, month: &Reconciliation) -> String {
    let text = value_text(check, month);
    match check.months {
        Some((first, last)) => tr!("In {0} together: {1}", months_text(first, last), text),
        None => text,
    }
}

fn value_text(check: &Check, month: &Reconciliation) -> String {
    let value = check.value.unwrap_or(0);
    let (low, high) = check.limits.unwrap_or_default();
    let all = |unit: fn(i64) -> String| [value, low, high].map(unit);
    let energy = |it| shown::energy(WattHours(it));
    let [kwh, kwh_low, kwh_high] = all(energy);
    let [share, share_low, share_high] = all(|it| shown::percent(i128::from(it)));
    let [price, price_low, price_high] = all(|it| shown::average(Price(it)));
    let [amount, _, most] = all(|it| shown::money(it.into()));
    let metered = |it: Option<WattHours>| energy(it.unwrap_or_default().0);
    let balance = month
        .overcharge
        .as_ref()
        .and_then(|it| it.energy_comparison);
    let balance = balance.filter(|compared| compared.flows.is_some_and(|it| it.exported.is_some()));
    let losses = balance.map(|it| WattHours(it.supplied.0.saturating_sub(it.billed.0)));
    let losses = losses.or(month.energy.losses);
    match (check.code, check.part) {
        (CheckCode::Identity, Some(CheckPart::MeteredEnergy)) => {
            tr!("The meters differ from the settled energy by {}.", kwh)
        }
        (CheckCode::Identity, Some(CheckPart::BilledEnergy)) => {
            tr!("The bills differ from the settled energy by {}.", kwh)
        }
        (CheckCode::Identity, Some(CheckPart::Residue)) => {
            tr!(
                "The margin differs from the landlord's account by {}.",
                discrepancy(value)
            )
        }
        (CheckCode::Identity, _) => {
            tr!(
                "The tenants' debts differ from their balances by {}.",
                discrepancy(value)
            )
        }
        (CheckCode::UtilityEnergy, Some(CheckPart::Export)) => tr!(
            "The utility bill shows exports of {0}, but the main meter {1} for the same days.",
            kwh,
            energy(low.midpoint(high))
        ),
        (CheckCode::UtilityEnergy, _) => tr!(
            "The utility bill shows imports of {0}, but the main meter {1} for the same days.",
            kwh,
            energy(low.midpoint(high))
        ),
        (CheckCode::Losses, _) if losses.is_none() && value > 0 => tr!(
            "The grid supplied more than the meters show, even if all solar energy was exported."
        ),
        (CheckCode::Losses, _) if losses.is_none() => tr!(
            "The meters show more than the grid supplied: losses are {} even without any export.",
            share
        ),
        (CheckCode::Losses, _) if value < 0 => tr!(
            "The meters show {0} more than the grid supplied: losses are {1}, and {2} to {3} \
             is usual.",
            energy(losses.unwrap_or_default().0.saturating_neg()),
            share,
            share_low,
            share_high
        ),
        (CheckCode::Losses, _) => tr!(
            "The grid supplied {0} more than the meters show: losses are {1}, and {2} to {3} \
             is usual.",
            metered(losses),
            share,
            share_low,
            share_high
        ),
        (CheckCode::Exports, Some(CheckPart::Export)) => tr!(
            "The office states that nothing was exported, but the points' curves show an export \
             of {}.",
            kwh
        ),
        (CheckCode::Exports, _) => tr!(
            "Tenants are credited for exports of {0}, but the park exported {1}.",
            kwh,
            metered(month.energy.exported)
        ),
        (CheckCode::Margin, _) => tr!(
            "The margin before cap refunds is {0} of the utility's charges, and {1} to {2} \
             is usual.",
            share,
            share_low,
            share_high
        ),
        (CheckCode::UtilityPrice, Some(CheckPart::Change)) => tr!(
            "The utility bill averages {0} CNY/kWh, against {1} in the previous month.",
            price,
            shown::average(Price(low.midpoint(high)))
        ),
        (CheckCode::UtilityPrice, _) => tr!(
            "The utility bill averages {0} CNY/kWh, and {1} to {2} is usual.",
            price,
            price_low,
            price_high
        ),
        (CheckCode::Tariff, _) => tr!(
            "The price table of {0} is applied to {1}.",
            LocalMonth(value.try_into().unwrap_or_default()),
            month.month
        ),
        (CheckCode::Cash, Some(CheckPart::WriteOff)) => {
            tr!("{0} was written off, but the debt was {1}.", amount, most)
        }
        (CheckCode::Cash, _) => tr!(
            "{} was paid to a current tenant who sells no energy.",
            amount
        ),
        (CheckCode::Ratio, _) => {
            let [new, old, _] = all(|value| {
                shown::fixed(value, 3)
                    .trim_end_matches('0')
                    .trim_end_matches('.')
                    .to_owned()
            });
            let meter = check.meter.unwrap_or_default();
            tr!(
                "The ratio of meter {0} changed from {1} to {2}.",
                meter,
                old,
                new
            )
        }
        (CheckCode::PlantYield, _) => match check.impossible_output {
            Some(ImpossibleOutput::Darkness) => {
                tr!(
                    "The plant reports {} outside the daylight of that month.",
                    kwh
                )
            }
            Some(ImpossibleOutput::Power) => tr!(
                "The plant reports up to {0} kW, and its rating allows {1} kW.",
                shown::short_kwh(value.into()),
                shown::short_kwh(high.into())
            ),
            Some(_) => tr!(
                "The plant reports {0} per rated kW and day, and that season's sun gives at most {1}.",
                kwh,
                kwh_high
            ),
            None => tr!(
                "The plant yields {0} per rated kW and day, and {1} to {2} is usual.",
                kwh,
                kwh_low,
                kwh_high
            ),
        },
        (CheckCode::TenantUse, _) => {
            let text = tr!(
                "Daily use is {0}, and {1} to {2} is usual.",
                kwh,
                kwh_low,
                kwh_high
            );
            check
                .meter
                .map_or(text.clone(), |meter| tr!("Meter {0}: {1}", meter, text))
        }
    }
}

/// A difference from the grid's energy that unequal periods can explain.
pub(super) fn shifted_difference(check: &Check) -> String {
    let subject = match check.code {
        CheckCode::UtilityEnergy => {
            tr!("The utility bill's energy differs from the main meter by more than usual.")
        }
        _ => tr!("The bills' energy differs from the grid's by more than usual."),
    };
    let cause = tr!(
        "They cover different days, so a holiday can explain that. Otherwise, check the utility bill and the readings."
    );
    format!("{subject} {cause}")
}

/// Completes "Partly checked, because".
pub(super) fn bill_exception(exception: BillException) -> String {
    match exception {
        BillException::MissingInput => tr!("a reading or the utility bill is missing"),
        BillException::Held => tr!("some intervals are on hold"),
        BillException::SelfUse => tr!("their use of their own solar or battery power is estimated"),
        BillException::SubMeters => tr!("timing decides how their sub-meters offset their energy"),
        BillException::BothDirections => tr!("import and export in one interval are netted"),
        BillException::Orders => tr!("their orders need not match their meters"),
        BillException::MarketPrices => tr!("their prices follow a market or the park's average"),
        BillException::Demand => tr!("their maximum demand is estimated"),
        BillException::TrueUp => tr!("their bills correct earlier estimates"),
        _ => tr!("their registers do not show at which price the energy flowed"),
    }
}

pub(super) fn bill_failure(check: &BillCheck) -> String {
    if check.has_wrong_energy() {
        let difference = shown::energy(check.energy_difference);
        return tr!(
            "The bill's energy differs from its registers by {}.",
            difference
        );
    }
    let nearest = i128::from(check.billed.0) - i128::from(check.excess().0);
    let [billed, expected] = [check.billed.0.into(), nearest].map(shown::money);
    if check
        .expected
        .is_some_and(|(low, high)| high.0.abs_diff(low.0) > 10_000_000)
    {
        tr!(
            "The bill is {0}, but the nearest total that its registers and lease allow is {1}.",
            billed,
            expected
        )
    } else {
        tr!(
            "The bill is {0}, but its registers and lease give {1}.",
            billed,
            expected
        )
    }
}

/// A warning of the draft that an approval overrode.
pub(super) fn overridden(warning: &Override) -> String {
    let text = match warning.code.as_str() {
        "draft.gap" => tr!("Missing readings were estimated."),
        "draft.missing_read" => tr!("The closing reading was missing."),
        "draft.night_generation" => tr!("Generation was counted at night."),
        "draft.price_jump" => tr!("A price was unusual."),
        "draft.utility_bill_missing" => tr!("The utility bill was not recorded."),
        "draft.spot_prices_missing" => tr!("Some spot prices were estimates."),
        "draft.held" => tr!("An interval could not be finally settled."),
        "draft.utility_bill_mismatch" => tr!("The utility bill differed from the meters."),
        "draft.unsigned" => tr!("A change to the month was not signed."),
        "draft.average_not_priced" => tr!("An average price was provisional."),
        "draft.common_area_unread" => tr!("A common area's use was not shared."),
        "draft.shifted_periods" => {
            tr!("The energy differed from the utility's, which covers other days.")
        }
        "draft.feed_in_price" => {
            tr!("The utility paid another price for exports than the feed-in price.")
        }
        "draft.opening_at_zero" => tr!("The meter was billed from an opening register of 0."),
        "draft.demand_unread" => tr!("A maximum demand was not read."),
        "draft.old_prices" => tr!("The prices of an earlier month applied."),
        "draft.assumed_prices" => tr!("The prices were only assumed."),
        "draft.foreign_hours" => tr!("The tariff had the hours of another province."),
        "draft.calendar_missing" => tr!("The year's holiday calendar was missing."),
        "draft.misplaced_energy" => tr!("The utility's bands did not fit the recorded hours."),
        "draft.provisional_prices" => tr!("The utility's prices were not entered yet."),
        BillCheck::CODE => tr!("The bill did not follow from its registers and lease."),
        Overcharge::CODE => tr!("The charges were above the limit on resale prices."),
        other => format!("{other}."),
    };
    warning
        .meter
        .map_or(text.clone(), |meter| tr!("Meter {0}: {1}", meter, text))
}

/// An amount that must not be rounded to zero. The JSON report has its exact value.
fn discrepancy(nano: i64) -> String {
    const FEN: i64 = 10_000_000;
    if nano.saturating_abs() < FEN {
        tr!("less than {}", shown::money(FEN.into()))
    } else {
        shown::money(nano.into())
    }
}
