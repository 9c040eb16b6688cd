//! What is doubtful about the prices of a draft.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_defaults::park::TARIFF;
use wattle_formats::books::Reconciliation;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{IntervalRange, LocalQuarter};
use wattle_reports::bands;

use crate::plan::derive::tariff_at;
use crate::plan::{Doubt, DoubtCode, Refusal, band_check, pass_on, utility_lines};
use crate::price_basis::{self, tariffs_paid};
use crate::{Park, province};

/// The code of prices that were set for an earlier month.
pub(super) const OLD_PRICES: &str = "draft.old_prices";

/// What every draft says about its prices. The draft of one `tenant` names no remedy, because only
/// the office has one.
pub fn price_remarks(
    draft: &DraftMonth,
    reconciliation: Option<&Reconciliation>,
    tenant: Option<ParticipantId>,
    park: Park<'_>,
) -> Vec<String> {
    if tenant.is_none() {
        let all = doubts(draft, reconciliation, park).into_iter();
        return all.map(|(_, doubt)| doubt.text).collect();
    }

    let month = draft.status.month;
    let basis = price_basis::of_bills(tenant, month, park).sentence(month);
    let calendar = missing_calendar(draft, tenant, park).map(calendar_sentence);
    basis.into_iter().chain(calendar).collect()
}

/// Refuses a demand for payment, of one tenant or of all, at prices that nobody has stated.
///
/// # Errors
/// If they are a month's.
pub fn check_stated(
    draft: &DraftMonth,
    tenant: Option<ParticipantId>,
    park: Park<'_>,
) -> Result<(), Refusal> {
    let basis = price_basis::of_bills(tenant, draft.status.month, park);
    let doubt = basis_doubt(draft, park).filter(|_| basis.is_unstated());
    crate::review::check_facts(&Vec::from_iter(doubt.map(|(_, doubt)| doubt)))
}

/// Each doubt, with the code under which an approval overrides it.
pub(super) fn doubts(
    draft: &DraftMonth,
    reconciliation: Option<&Reconciliation>,
    park: Park<'_>,
) -> Vec<(&'static str, Doubt)> {
    let calendar = missing_calendar(draft, None, park).map(|year| {
        let text = format!(
            "{} {}",
            calendar_sentence(year),
            band_check::calendar_remedy(year)
        );
        (
            "draft.calendar_missing",
            Doubt::mistake(DoubtCode::OldPrices, text),
        )
    });
    let bands = reconciliation.and_then(|month| {
        band_check::doubt(month.utility_lines.as_ref()?, month.misplaced_energy, park)
    });

    let bands = bands.map(|doubt| ("draft.misplaced_energy", doubt));
    let all = [basis_doubt(draft, park), calendar, bands];
    all.into_iter().flatten().collect()
}

/// Prices that nobody has stated are a missing fact, and so are the utility's in a park that bills
/// at those. An earlier month's are probably a mistake.
fn basis_doubt(draft: &DraftMonth, park: Park<'_>) -> Option<(&'static str, Doubt)> {
    let month = draft.status.month;
    let paid = tariffs_paid(None, period(draft), park);
    let follows_bill =
        paid.iter().any(|(id, _)| *id == TARIFF) && pass_on::can_bill_at_prices(month, park);
    let basis = price_basis::of_bills(None, month, park);
    let sentence = basis.sentence(month);

    if basis.is_unstated() || follows_bill && park.registry.awaits_utility_prices(month) {
        let remedy = if follows_bill {
            tr!(
                "Enter the utility's bill with its prices, and bill at those (--price, --pass-on prices)."
            )
        } else {
            tr!(
                "Enter the month's prices with the utility's bill (--price, --pass-on prices), \
                 or with wattle registrar tariff set."
            )
        };
        let text = format!("{} {remedy}", sentence?);
        return Some((
            "draft.provisional_prices",
            Doubt::missing(DoubtCode::OldPrices, text),
        ));
    }

    let has_own_prices = follows_bill && utility_lines::recorded(month, park).surcharge.is_none();
    let other_hours = has_own_prices
        .then(|| province::foreign_hours(park.registry, draft.status.last, park.offset()));
    let (code, text) = match other_hours.flatten() {
        Some(hours) => ("draft.foreign_hours", hours),
        None => (OLD_PRICES, sentence?),
    };
    Some((code, Doubt::mistake(DoubtCode::OldPrices, text)))
}

/// The draft's year, if it has no calendar although a tariff has holiday prices in that month.
fn missing_calendar(
    draft: &DraftMonth,
    tenant: Option<ParticipantId>,
    park: Park<'_>,
) -> Option<i64> {
    let status = &draft.status;
    let year = LocalQuarter::of(status.first, park.offset()).year;
    if band_check::has_calendar(year, park) {
        return None;
    }

    let paid = tariffs_paid(tenant, period(draft), park).into_iter();
    let mut versions = paid.filter_map(|(id, _)| tariff_at(id, status.last, park.registry));
    let has_holidays = versions.any(|version| bands::has_holiday_prices(version, status.month));
    has_holidays.then_some(year)
}

fn calendar_sentence(year: i64) -> String {
    tr!(
        "The holiday calendar of {} is missing, so holidays are priced as ordinary days.",
        year
    )
}

fn period(draft: &DraftMonth) -> IntervalRange {
    IntervalRange::new(draft.status.first, draft.status.last)
}
