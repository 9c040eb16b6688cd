//! The one list of a draft's problems, and the kind of each
//! (docs/reference/doubts.md).

use crate::directory;
use crate::plan::pass_on;
use tr::tr;
use wattle_client::api::{DraftMonth, Flag, FlagKind, WaitingRequest};
use wattle_formats::bill::LineKind;
use wattle_formats::books::{Check, CheckCode, LIMITS, Overcharge, Reconciliation};
use wattle_formats::record::Override;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;
use wattle_reports::checks::billing::{describe, remedy};
use wattle_reports::draft::check_of;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_words::shown;

use super::{Review, Warning, prices};
use crate::Park;
use crate::entry::task;
use crate::first_day::earns_default_feed_in;
use crate::plan::DoubtKind::{Missing, Mistake, Note};
use crate::plan::derive::{self, Derived};
use crate::plan::{
    DoubtCode, DoubtKind, adoption, demand, feed_in, hours, lease, reading_rule, shared_energy,
    utility_lines,
};

/// A loss of this many times the margin check's limit is more likely a mistake than a policy.
const LOSS_FACTOR: i64 = 3;

/// Use has vanished if it is this many times below the usual minimum.
const VANISHED_FACTOR: i64 = 20;

/// Work that nobody has signed yet.
#[derive(Debug, Clone, Copy, Default)]
pub struct Unsigned<'a> {
    /// The forms on the waiting list.
    pub requests: &'a [WaitingRequest],
    /// What is [`due`](super::due).
    pub derived: &'a [Derived],
    /// Whether the approver may sign all of [`Unsigned::derived_for`] with the approval.
    pub is_signable: bool,
}

impl Unsigned<'_> {
    /// The derived actions on which a month's bills depend.
    pub fn derived_for(self, month: LocalMonth) -> Vec<Derived> {
        let is_due = |it: &&Derived| it.month.is_some_and(|own| own <= month);
        self.derived.iter().filter(is_due).cloned().collect()
    }

    /// One sentence for each item that would change a month's bills, and how serious they are.
    fn describe(self, draft: &DraftMonth, park: Park<'_>) -> (Vec<String>, DoubtKind) {
        let month = draft.status.month;
        let last = draft.status.last;
        let requests = self
            .requests
            .iter()
            .filter(|it| task::starts_by(&it.request, last, park));
        let requests = requests.map(|request| {
            tr!(
                "item {0} changes {1}, and still waits for wattle sign",
                request.entry,
                month
            )
        });

        let mut derived = self.derived_for(month);
        derived.retain(|_| !self.is_signable);
        let kind = if derived.is_empty() { Mistake } else { Missing };
        let derived = derived.iter();
        let derived = derived.map(|it| tr!("this still waits for wattle sign: {}", it.text));
        (requests.chain(derived).collect(), kind)
    }
}

/// Everything that an approval would override, with any reason that still applies.
pub fn problems(
    draft: &DraftMonth,
    review: Review<'_>,
    unsigned: Unsigned<'_>,
    park: Park<'_>,
) -> Vec<Warning> {
    let month = draft.status.month;
    let mut all = review
        .reconciliation
        .map_or_else(Vec::new, |it| failures(it, draft, park));
    let mut add = |one: Override, text, (doubt, kind): (DoubtCode, DoubtKind)| match all
        .iter_mut()
        .find(|it| it.key == one.code)
    {
        Some(same) => {
            if kind > same.kind {
                same.text = text;
                same.kind = kind;
            }
            if !same.overrides.contains(&one) {
                same.overrides.push(one);
            }
        }
        None => {
            all.push(Warning {
                key: one.code.clone(),
                ..warning(one, text, doubt, kind)
            });
        }
    };
    let of_park = |name: &str| Override::new(month, name, (None, None), None);

    for flag in draft
        .flags
        .iter()
        .filter(|it| it.is_warning() && !is_checked(it, review))
    {
        let mut text = describe(flag.kind, park.offset());
        let severity = if let FlagKind::HandoverUnread { .. } = flag.kind {
            let command = remedy(flag.kind, &draft.status, park.offset());
            text = tr!("{0}; enter it, or else a prorated one: {1}", text, command);
            (DoubtCode::HandoverUnread, Missing)
        } else {
            let kind = DoubtKind::mistake_if(!draft.has_registers_around(flag));
            (DoubtCode::DraftWarnings, kind)
        };
        add(flag_override(month, flag), text, severity);
    }

    let (waiting, kind) = unsigned.describe(draft, park);
    if !waiting.is_empty() {
        add(
            of_park("draft.unsigned"),
            waiting.join(&tr!("; ")),
            (DoubtCode::UnsignedChange, kind),
        );
    }

    if let Some(text) = unapplied_reading_day(draft, park) {
        add(
            of_park("draft.reading_day"),
            text,
            (DoubtCode::UnsignedChange, Mistake),
        );
    }
    if let Some(day) = other_reading_day(draft, review, park) {
        add(
            of_park("draft.other_reading_day"),
            reading_rule::wrong_day_text(day),
            (DoubtCode::UtilityEnergy, Note),
        );
    }
    if let Some(text) = wrong_hours(draft, review, park) {
        add(
            of_park("draft.meter_hours"),
            text,
            (DoubtCode::BandWithoutHours, Mistake),
        );
    }
    if let Some(text) = assumed_capacity(draft, park) {
        add(
            of_park("draft.assumed_capacity"),
            text,
            (DoubtCode::AssumedCapacity, Missing),
        );
    }
    for (meter, text) in adoption::billed_from_zero(draft, park) {
        add(
            Override::new(month, "draft.opening_at_zero", (None, Some(meter)), None),
            text,
            (DoubtCode::OpeningAtZero, Mistake),
        );
    }
    for doubt in demand::below_billed_means(draft, park) {
        add(
            of_park("draft.demand_below_mean"),
            doubt.text,
            (doubt.code, doubt.kind),
        );
    }

    let unread = review
        .reconciliation
        .map(|it| demand::proposals(draft, it, park));
    if let Some(proposals) = unread.filter(|it| !it.is_empty()) {
        add(
            of_park("draft.demand_unread"),
            proposals.join(&tr!("; ")),
            (DoubtCode::DemandBelowMean, Note),
        );
    }

    let report = review
        .reconciliation
        .map(|it| ReconciliationReport::among(it, &park.registry.participants));
    if let Some(text) = report.and_then(|it| it.shifted_difference()) {
        add(
            of_park("draft.shifted_periods"),
            text,
            (DoubtCode::UtilityEnergy, Note),
        );
    }

    if let Some(text) = review
        .reconciliation
        .and_then(|it| feed_in::mismatch(draft, it, park))
    {
        add(
            of_park("draft.feed_in_price"),
            text,
            (
                DoubtCode::FeedInPrice,
                DoubtKind::mistake_if(has_default_feed_in(draft, park)),
            ),
        );
    }

    let unread = shared_energy::unread_common_areas(draft, park);
    if !unread.is_empty() {
        add(
            of_park("draft.common_area_unread"),
            unread.join(" "),
            (DoubtCode::DraftWarnings, Mistake),
        );
    }

    if let Some(text) = lease::unpriced(&draft.status, unsigned.derived, park) {
        add(
            of_park("draft.average_not_priced"),
            text,
            (DoubtCode::AverageNotPriced, Missing),
        );
    }
    let is_reported = review
        .reconciliation
        .and_then(|it| it.failure(CheckCode::Tariff))
        .is_some();
    for (code, doubt) in prices::doubts(draft, review.reconciliation, park) {
        if code != prices::OLD_PRICES || !is_reported {
            add(of_park(code), doubt.text, (doubt.code, doubt.kind));
        }
    }

    for group in all.iter_mut().filter(|it| it.overrides.len() > 1) {
        group.text = tr!(
            "{0}, and {1} more like it",
            group.text.trim_end_matches(['.', '。']),
            group.overrides.len() - 1
        );
    }
    all
}

/// Whether a tenant is paid the feed-in price that setup has assumed.
fn has_default_feed_in(draft: &DraftMonth, park: Park<'_>) -> bool {
    let mut tenants = draft.bills.iter().map(|drafted| drafted.bill.participant);
    tenants.any(|tenant| earns_default_feed_in(tenant, draft.status.month, park))
}

/// Without edition 9, the days after the reading day would be estimated. A month whose readings an
/// earlier version has moved needs nothing.
fn unapplied_reading_day(draft: &DraftMonth, park: Park<'_>) -> Option<String> {
    let day = park
        .registry
        .reading_day()
        .filter(|_| park.registry.reading_rules().is_none())?;
    let mut meters = draft.bills.iter().flat_map(|it| &it.meters);
    meters.any(|it| it.estimated > 0 && !it.is_deducted && !it.is_read_at_ends())
.then(|| tr!("the readings of day {} close a month only under edition 9; run wattle registrar start", day))
}

/// The day on which most meters were read, if that misses the park's reading day and so leaves
/// estimates or fails a check of the energy.
fn other_reading_day(draft: &DraftMonth, review: Review<'_>, park: Park<'_>) -> Option<u8> {
    let rule = park.registry.reading_rule(draft.status.last)?;
    let fails = |code| {
        review
            .reconciliation
            .is_some_and(|it| it.failure(code).is_some())
    };
    let has_failure = fails(CheckCode::UtilityEnergy) || fails(CheckCode::Losses);

    let is_hand_read = |id| park.setup(id, draft.status.last).periodic;
    let meters = draft.bills.iter().flat_map(|it| &it.meters);
    let meters = Vec::from_iter(meters.filter(|it| is_hand_read(it.meter)));
    let needed = meters.iter().filter_map(|meter| {
        let read_at = meter.closing?.interval.next();
        let day = reading_rule::needed_day(read_at, rule, park)?;
        (read_at > draft.status.first && (has_failure || !meter.is_read_at_ends())).then_some(day)
    });

    let mut days = Vec::from_iter(needed);
    days.sort_unstable();
    (2 * days.len() > meters.len()).then(|| days[days.len() / 2])
}

/// Names the correction for meters whose registers would be billed in other bands.
fn wrong_hours(draft: &DraftMonth, review: Review<'_>, park: Park<'_>) -> Option<String> {
    review.reconciliation?.failed_bills().next()?;
    let count = derive::left_behind(draft.status.last, park).len();
    (count > 0).then(|| {
        tr!(
            "meters that have other hours than their tariff, so that their registers are billed in \
             other bands: {0}; to see the correction, run: {1}",
            count,
            hours::COMMAND
        )
    })
}

/// A tenant or a kVA can be registered after the utility's bill has divided its basic charge.
fn assumed_capacity(draft: &DraftMonth, park: Park<'_>) -> Option<String> {
    let month = draft.status.month;
    let prices = park.capacity_prices(draft.status.first)?;

    let lines = draft.bills.iter().flat_map(|it| &it.bill.lines);
    let shares = lines.filter(|it| it.kind == LineKind::Capacity);
    let collected: i128 = shares.map(|it| i128::from(it.amount.0)).sum();
    let charged = utility_lines::recorded(month, park)
        .basic
        .map(|it| it.amount());
    let has_grid_fee = prices.grid_fee != Price::ZERO;
    if let Some(charged) = charged.filter(|it| !has_grid_fee && collected > it + it / 1_000) {
        return Some(tr!(
            "the tenants' shares are {0}, but the utility's capacity or demand charge is {1}; enter \
             its bill again, so that it is divided by today's kVA",
            shown::money(collected),
            shown::money(charged)
        ));
    }

    let points = pass_on::paying_for_assumed(month, park).into_iter();
    let names = Vec::from_iter(points.map(|(point, _)| directory::point_label(point, park)));
    (!names.is_empty()).then(|| {
        tr!(
            "these points would pay for kVA that nobody stated: {}; state it in the billing sheet \
             or the tenant list, or enter the utility's bill again",
            names.join(&tr!(", "))
        )
    })
}

fn warning(one: Override, text: String, doubt: DoubtCode, kind: DoubtKind) -> Warning {
    let participant = one.participant.unwrap_or_default();
    let meter = one.meter.unwrap_or_default();
    Warning {
        code: one.code.clone(),
        key: format!(
            "{}.{participant}.{meter}.{}",
            one.code,
            one.value.unwrap_or(0)
        ),
        text,
        reason: one.reason.clone(),
        kind,
        doubt,
        overrides: vec![one],
    }
}

fn failures(own: &Reconciliation, draft: &DraftMonth, park: Park<'_>) -> Vec<Warning> {
    let report = ReconciliationReport::among(own, &park.registry.participants);
    let bills = own.failed_bills().map(|bill| {
        warning(
            bill.to_override(own.month),
            report.bill_failure(bill),
            DoubtCode::FailedChecks,
            Mistake,
        )
    });

    let checks = own.failures().map(|check| {
        let is_flagged = draft
            .flags
            .iter()
            .any(|it| check_of(it) == Some(check.code) && it.participant == check.participant);
        let mut one = check.to_override(own.month);
        one.reason = check.reason.clone().unwrap_or_default();
        warning(
            one,
            report.failure(check),
            DoubtCode::FailedChecks,
            DoubtKind::mistake_if(is_flagged || is_probably_misbilled(check)),
        )
    });
    let excesses = report.excesses().into_iter().map(|(tenant, excess, text)| {
        let one = Override::new(
            own.month,
            Overcharge::CODE,
            (Some(tenant), None),
            Some(excess.0),
        );
        warning(one, text, DoubtCode::FailedChecks, Note)
    });

    let mut kinds: Vec<Warning> = Vec::new();
    for new in bills.chain(checks).chain(excesses) {
        let Some(same) = kinds.iter_mut().find(|it| it.code == new.code) else {
            kinds.push(new);
            continue;
        };
        if new.kind > same.kind {
            same.text = new.text;
            same.kind = new.kind;
        }
        if new.reason != same.reason {
            same.reason.clear();
        }
        same.overrides.extend(new.overrides);
    }
    kinds
}

/// An honest park fails a few checks each month, so most failures stop no script.
fn is_probably_misbilled(check: &Check) -> bool {
    let value = check.value.unwrap_or(0);
    let (low, high) = check.limits.unwrap_or_default();
    match check.code {
        CheckCode::Identity | CheckCode::Tariff => true,
        CheckCode::Margin => value < low.saturating_mul(LOSS_FACTOR),
        CheckCode::TenantUse => {
            let factor = LIMITS.short_period_use_factor;
            let (over, under) = LIMITS.usual_use_factor;
            let value = i128::from(value);
            let low = i128::from(low);
            let high = i128::from(high);
            // The limits of a short period or of a single meter are fivefold already.
            let is_wide = check.meter.is_some() || low > 0 && high >= low * factor * factor;
            let fivefold = if is_wide {
                high
            } else {
                high * under * factor / over
            };
            // A unit that stood empty has no usual use.
            let was_in_use = high > factor * LIMITS.negligible_use_wh;
            was_in_use && value >= fivefold || value * i128::from(VANISHED_FACTOR) < low
        }
        _ => false,
    }
}

/// Whether the reconciliation has the last word on what a flag says.
fn is_checked(flag: &Flag, review: Review<'_>) -> bool {
    let checks = review.reconciliation.into_iter().flat_map(|it| &it.checks);
    checks
        .filter(|it| Some(it.code) == check_of(flag))
        .any(|it| it.missing.is_none())
}

fn flag_override(month: LocalMonth, flag: &Flag) -> Override {
    let (name, meter) = match flag.kind {
        FlagKind::Gap { meter, .. } => ("gap", Some(meter)),
        FlagKind::OtherGaps { meter, .. } => ("other_gaps", Some(meter)),
        FlagKind::MissingRead { meter, .. } => ("missing_read", Some(meter)),
        FlagKind::HandoverUnread { meter, .. } => ("handover_unread", Some(meter)),
        FlagKind::NightGeneration { meter, .. } => ("night_generation", Some(meter)),
        FlagKind::DemandEstimated { .. } => ("demand_estimated", None),
        FlagKind::Losses { .. } => ("losses", None),
        FlagKind::PriceJump { .. } => ("price_jump", None),
        FlagKind::UtilityBillMissing => ("utility_bill_missing", None),
        FlagKind::UtilityBillMismatch { .. } => ("utility_bill_mismatch", None),
        FlagKind::SpotPricesMissing { .. } => ("spot_prices_missing", None),
        FlagKind::NoMainMeter => ("no_main_meter", None),
        FlagKind::Held { .. } => ("held", None),
    };
    Override::new(
        month,
        &format!("draft.{name}"),
        (flag.participant, meter),
        None,
    )
}
