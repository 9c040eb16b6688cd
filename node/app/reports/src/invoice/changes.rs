//! Which of the office's entries a bill mentions: those that replaced a value which it uses.
//! A first entry is no change, and neither is a value that followed from other inputs, or that the
//! month's billing sheet or utility bill first stated.

use wattle_client::api::{Invoice, Invoices, Registry};
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::derived::Backdated;
use wattle_formats::metering::{MeteringChange, MeteringCorrection};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

use crate::changes::{is_sheet_reason, is_utility_bill_reason};

/// Whether an entry only moved a reading to the end of its month, or set a tariff's new hours.
fn is_derived(correction: &MeteringCorrection, registry: &Registry) -> bool {
    let mut entries = registry.derived_entries().iter();
    match correction.change {
        MeteringChange::Readings {
            meter,
            before,
            after,
            ..
        } => {
            let period = correction.first..=correction.last;
            before == after
                && entries.any(|it| {
                    it.meter == meter && it.read_at.is_some() && period.contains(&it.interval)
                })
        }
        MeteringChange::Meter {
            meter,
            before,
            after,
        } => {
            before == after
                && entries.any(|it| {
                    (it.meter, it.interval, it.read_at) == (meter, correction.first, None)
                })
        }
        MeteringChange::Demand { .. } | MeteringChange::Restart { .. } => false,
    }
}

pub(super) fn replaces_metering(
    own: &MeteringCorrection,
    all: &Invoices,
    registry: &Registry,
) -> bool {
    match own.change {
        MeteringChange::Readings { removed: 0, .. } => false,
        MeteringChange::Demand { .. } => all.corrections.iter().any(|correction| {
            matches!(correction.change, MeteringChange::Demand { .. })
                && (correction.point, correction.first) == (own.point, own.first)
                && correction.event < own.event
        }),
        _ => !is_derived(own, registry),
    }
}

pub(super) fn replaces_terms(
    own: &Backdated,
    all: &Invoices,
    invoice: &Invoice,
    registry: &Registry,
    utc_offset_minutes: i16,
) -> bool {
    let month = LocalMonth::of(own.first, utc_offset_minutes);
    let points = registry
        .points
        .iter()
        .filter(|it| it.point.participant == all.participant);
    let registered = |it: &&Backdated| it.action == "register_point";
    let registrations = || all.backdated.iter().filter(registered);
    let is_repeated = all.backdated.iter().any(|other| {
        (&other.action, other.point) == (&own.action, own.point)
            && other.event < own.event
            && (other.first == own.first || other.action == "end_point")
    });
    // Terms set before any of the tenant's points was registered are initial terms, not a change.
    if registrations().count() == points.clone().count()
        && registrations().all(|it| it.event > own.event)
    {
        return false;
    }
    // So is the park's first tariff, if it was entered before the tenant moved in.
    let mut earlier = all.backdated.iter().filter(|other| other.event < own.event);
    let is_first_tariff = own.is_of_tariff() && !earlier.any(Backdated::is_of_tariff);
    if is_first_tariff && points.clone().all(|row| row.point.from > own.last) {
        return false;
    }
    if is_set_by_utility_bill(own, month, all) {
        return false;
    }

    let row = points.clone().find(|it| Some(it.point.id) == own.point);
    let is_moving_in = registrations().any(|it| it.first == own.first && it.point == own.point);
    let has_earlier = |starts: Vec<DeliveryInterval>| starts.iter().any(|at| *at < own.first);
    match own.action.as_str() {
        "register_point" | "register_meter" | "install_meter" | "register_boundary_meter" => false,
        "end_point" => is_repeated,
        "assign_meter" => row.is_some_and(|it| {
            it.point.from != own.first && it.until.is_none_or(|end| end > own.first)
        }),
        "set_lease" => is_repeated || !is_moving_in && !is_sheet_reason(&own.reason, month),
        "set_contract" => is_repeated || !is_moving_in,
        "set_capacity" => {
            let versions = registry.capacity.iter().flat_map(|it| &it.prices);
            has(invoice, |it| it == LineKind::Capacity)
                && (is_repeated || has_earlier(versions.map(|it| it.from).collect()))
        }
        "set_grid_terms" => {
            is_repeated || has_earlier(registry.grid.iter().map(|it| it.from).collect())
        }
        "set_billing_terms" => {
            // Shared energy sets its month's loss uplift, and restores that of the next month.
            let mut shared = registry.shared_energy().iter();
            let is_derived =
                shared.any(|it| it.month <= invoice.month && invoice.month.0 <= it.month.0 + 1);
            let versions = registry.billing.iter().flat_map(|it| &it.terms);
            !is_derived && (is_repeated || has_earlier(versions.map(|it| it.0).collect()))
        }
        // Only trades and sales have the feed-in, export and wheeling prices.
        "set_terms" => has(invoice, |line| {
            line.section() == Section::Sales
                || (LineKind::SupplyBought..=LineKind::Wheeling).contains(&line)
        }),
        "set_month_close" => {
            has(invoice, |it| matches!(it, LineKind::Demand | LineKind::Fee)) || is_repeated
        }
        "set_tariff" if !is_repeated && is_sheet_reason(&own.reason, month) => false,
        "set_tariff" | "set_calendar_tariff" => has(invoice, |it| {
            !matches!(it, LineKind::FeedIn | LineKind::Export | LineKind::Fee)
        }),
        _ => true,
    }
}

/// Whether an entry is the last to set something that follows from its month's utility bill. Any
/// earlier one for that month was replaced, and is mentioned.
fn is_set_by_utility_bill(own: &Backdated, month: LocalMonth, all: &Invoices) -> bool {
    let is_same_item = |other: &Backdated| {
        other.first == own.first
            && (other.action == own.action || other.is_of_tariff() && own.is_of_tariff())
    };
    let is_last = !all
        .backdated
        .iter()
        .any(|it| it.event > own.event && is_same_item(it));
    is_last && is_utility_bill_reason(&own.reason, month)
}

pub(super) fn has(invoice: &Invoice, is_wanted: impl Fn(LineKind) -> bool) -> bool {
    let mut lines = invoice.billing.iter().flat_map(|it| &it.bill.lines);
    lines.any(|it| is_wanted(it.kind))
}
