//! What the office passes on to its tenants from a month's utility bill.

mod capacity;
mod findings;
mod prices;

use tr::tr;
use wattle_client::api::{BillingStatus, MonthState};
use wattle_formats::event::Action;
use wattle_formats::record::{SharingRule, UtilityLines};
use wattle_formats::registration::Point;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_words::{moment, shown};

use super::tenants::dated;
use super::utility_bill::{self, UtilityBillRequest};
use super::{Plan, Refusal, shared_energy, utility_lines};
use crate::{Park, Records};
pub(crate) use capacity::has_stated_ratings;
pub use findings::findings;
pub use prices::{can_bill_at_prices, has_trades};

/// The office's choices from a month on. An omitted one stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PassOn {
    /// Whether tenants pay the bill's own prices, with this surcharge per kWh.
    pub prices: Option<Option<Price>>,
    /// Whether those prices include what the bill's lines do not explain.
    pub remainder: Option<bool>,
    /// Whether tenants share the capacity charge.
    pub capacity: Option<bool>,
    /// The landlord's points whose use tenants share.
    pub common_areas: Option<Vec<PointId>>,
    /// Whether tenants share the losses.
    pub losses: Option<bool>,
    /// Whether tenants share the power factor adjustment and the excess demand charge.
    pub power_factor: Option<bool>,
}

impl PassOn {
    /// The choices that apply to a month.
    pub fn of(month: LocalMonth, park: Park<'_>) -> PassOn {
        let registry = park.registry;
        let first = billed_period(month, park).first;
        let lines = utility_lines::recorded(month, park);
        let rule = registry.sharing_rule(month);

        PassOn {
            prices: Some(lines.surcharge),
            remainder: Some(lines.bills_remainder),
            capacity: Some(capacity::prices_at(first, park).is_some()),
            common_areas: Some(rule.map(|it| it.common_points.clone()).unwrap_or_default()),
            losses: Some(rule.is_some_and(|it| it.shares_losses)),
            power_factor: Some(grid_terms(first, park).is_some()),
        }
    }
}

/// A utility bill with all that follows from it.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct BillPlan {
    /// The whole plan.
    pub plan: Plan,
    /// The number of its first actions that an office browser usually signs.
    pub(crate) routine: usize,
    /// Whether the others change the prices under which tenants have already traded.
    pub(crate) reprices_trades: bool,
}

/// Plans a bill with its lines and the office's choices. A bill that is recorded as it stands is
/// left alone if anything else is new.
///
/// # Errors
/// If the lines contradict the bill, or if a choice is not open to the park or the month.
pub fn enter(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<BillPlan, Refusal> {
    let mut plan = utility_bill::record(request, status, park, records);
    let mut rest = follow_up(request, status, park, records)?;

    if !rest.plan.actions.is_empty() && request.is_recorded(status, records) {
        plan.actions.retain(|it| {
            !matches!(
                it,
                Action::RecordUtilityBill { .. } | Action::ReverseUtilityBill { .. }
            )
        });
    }
    rest.routine += plan.actions.len();
    plan.append(rest.plan);
    Ok(BillPlan { plan, ..rest })
}

/// Plans only the lines and the choices.
pub(crate) fn follow_up(
    request: &UtilityBillRequest,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<BillPlan, Refusal> {
    let month = request.month;
    let choices = &request.pass_on;
    let mut months = status.months.iter();
    let is_open = months.any(|it| it.month == month && it.state != MonthState::Locked);
    if !is_open && *choices != PassOn::default() {
        return Err(Refusal::new(
            tr!(
                "what tenants pay for {} can change only before its approval",
                month
            ),
            tr!("withdraw the approval, or leave out those choices"),
        ));
    }

    let items = request.grid_lines(status);
    let purchases = i128::from(request.bill.amount.0) + i128::from(items.exports.0);
    let recorded = utility_lines::recorded(month, park);
    let mut lines = request.lines.clone().unwrap_or_else(|| recorded.clone());
    lines.has_no_export &= request.lines.is_some() || request.bill.exported.0 == 0;
    if lines.energies.is_some() {
        lines.adjustments = Money(items.power_factor.0.saturating_add(items.overrun.0));
    }
    lines.surcharge = recorded.surcharge;
    lines.bills_remainder = recorded.bills_remainder;

    let mut chosen = lines.clone();
    chosen.surcharge = choices.prices.unwrap_or(lines.surcharge);
    chosen.bills_remainder =
        chosen.surcharge.is_some() && choices.remainder.unwrap_or(lines.bills_remainder);
    let mut repricing = Plan::default();
    if is_open {
        repricing = prices::plan(&chosen, purchases, park)?;
    }
    let reprices_trades = !repricing.actions.is_empty()
        && recorded.surcharge.is_none()
        && records.draft(month).is_none_or(|it| has_trades(&it));

    // The choice is recorded together with the prices, which may have to wait for the terminal.
    let first_lines = if reprices_trades { &lines } else { &chosen };
    let mut plan = utility_lines::plan(first_lines, &request.bill, purchases, park)?;
    let mut later = Plan::default();
    if reprices_trades {
        later.actions.push(chosen.action());
        later.append(repricing);
    } else {
        plan.append(repricing);
    }

    if is_open {
        plan.append(sharing(month, choices, status, park)?);
        later.append(capacity::plan(&chosen, choices.capacity, park, records)?);
        later.append(power_factor(month, choices.power_factor, park)?);
        plan.notes.extend(unshared_losses(&chosen, choices, park));
    }

    let routine = plan.actions.len();
    plan.append(later);
    Ok(BillPlan {
        plan,
        routine,
        reprices_trades,
    })
}

/// The landlord's points that use energy in a month, and can therefore be common areas.
pub fn common_areas(month: LocalMonth, park: Park<'_>) -> Vec<&Point> {
    let mut all = shared_energy::candidates(month, park);
    all.retain(|it| !capacity::only_generates(it, park));
    all
}

fn sharing(
    month: LocalMonth,
    choices: &PassOn,
    status: &BillingStatus,
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let current = PassOn::of(month, park);
    let rule = |points: Option<&Vec<PointId>>, losses: Option<bool>| {
        let points = points.or(current.common_areas.as_ref()).cloned();
        let losses = losses.or(current.losses);
        SharingRule::new(month, points.unwrap_or_default(), losses == Some(true))
    };

    let chosen = rule(choices.common_areas.as_ref(), choices.losses);
    if chosen == rule(None, None) {
        return Ok(Plan::default());
    }
    let mut plan = shared_energy::set_rule(&chosen, status, park)?;
    plan.preview.remove(0);
    plan.notes.extend(
        chosen.is_on().then(|| {
            tr!("The bills below do not include shared energy yet. The approval adds it.")
        }),
    );
    Ok(plan)
}

fn unshared_losses(lines: &UtilityLines, choices: &PassOn, park: Park<'_>) -> Option<String> {
    let is_shared = choices.losses.or(PassOn::of(lines.month, park).losses) == Some(true);
    (lines.added_losses.0 > 0 && !is_shared).then(|| {
        tr!(
            "The landlord bears the transformer losses of {}, because losses are not passed on.",
            shown::energy(lines.added_losses)
        )
    })
}

/// The ledger allocates the adjustment under any grid terms, even those without tiers or a cap.
fn power_factor(month: LocalMonth, choice: Option<bool>, park: Park<'_>) -> Result<Plan, Refusal> {
    let from = billed_period(month, park).first;
    let current = grid_terms(from, park);
    let Some(is_on) = choice.filter(|it| *it != current.is_some()) else {
        return Ok(Plan::default());
    };

    let bare = GridTerms {
        steps: Vec::new(),
        resale_cap_bp: None,
    };
    if current.is_some_and(|it| *it != bare) {
        return Err(Refusal::new(
            tr!("a park with price tiers or a resale cap always passes on the power factor"),
            "wattle registrar grid end".to_owned(),
        ));
    }

    let terms = is_on.then_some(bare);
    let mut plan = Plan::of([backdated(Action::SetGridTerms { from, terms }, month, park)]);
    plan.show(tr!("Power factor adjustment"), bearer(is_on));
    Ok(plan)
}

fn grid_terms(at: DeliveryInterval, park: Park<'_>) -> Option<&GridTerms> {
    let row = park.registry.grid.iter().rfind(|it| it.from <= at);
    row?.terms.as_ref()
}

fn bearer(is_passed_on: bool) -> String {
    if is_passed_on {
        tr!("passed on to the tenants")
    } else {
        tr!("borne by the landlord")
    }
}

/// The part of a month that the billing rules cover.
fn billed_period(month: LocalMonth, park: Park<'_>) -> IntervalRange {
    let (first, last) = moment::of_month(month, park.offset()).unwrap_or_default();
    let start = park.registry.billing.as_ref().map_or(first, |it| it.from);
    IntervalRange::new(first.max(start), last)
}

fn backdated(action: Action, month: LocalMonth, park: Park<'_>) -> Action {
    dated(
        action,
        &tr!("the utility bill for {}", month),
        park.next_open(),
    )
}
