//! What the office passes on to its tenants from a month's utility bill.

mod capacity;
mod costs;
mod findings;
pub mod last_bill;
mod prices;

use strum::VariantArray;
use tr::tr;
use wattle_client::api::{BillingStatus, MonthState};
use wattle_formats::event::Action;
use wattle_formats::record::SharingRule;
use wattle_formats::registration::Point;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_words::moment;

use super::tenants::dated;
use super::utility_bill::{self, UtilityBillRequest};
use super::{Plan, Refusal, band_check, shared_energy, utility_lines};
use crate::{Park, Records};
pub(crate) use capacity::{has_stated_ratings, is_exempt, paying_for_assumed};
use costs::{Bearer, ChosenBill, Cost};
pub use findings::findings;
pub(crate) use prices::can_bill_at_prices;
pub use prices::has_trades;
pub(crate) use prices::tariff_prices;

/// The office's choices from a month on. An omitted one stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PassOn {
    /// Whether tenants pay the bill's own prices, with this surcharge per kWh.
    pub prices: Option<Option<Price>>,
    /// Whether those prices include what the bill's lines do not explain.
    pub remainder: Option<bool>,
    /// Whether tenants share the capacity or demand charge, by their kVA.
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
            capacity: Some(park.capacity_prices(first).is_some()),
            common_areas: Some(rule.map(|it| it.common_points.clone()).unwrap_or_default()),
            losses: Some(rule.is_some_and(|it| it.shares_losses)),
            power_factor: Some(park.grid_terms(first).is_some()),
        }
    }

    /// These choices, with those of `current` wherever they leave one open.
    fn or(&self, current: PassOn) -> PassOn {
        PassOn {
            prices: self.prices.or(current.prices),
            remainder: self.remainder.or(current.remainder),
            capacity: self.capacity.or(current.capacity),
            common_areas: self.common_areas.clone().or(current.common_areas),
            losses: self.losses.or(current.losses),
            power_factor: self.power_factor.or(current.power_factor),
        }
    }
}

/// A utility bill with all that follows from it.
#[derive(Debug, Default)]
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
        plan.actions.retain(|action| {
            !matches!(
                action,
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
    // Once the month is approved, the adjustments only serve to check the prices.
    if lines.energies.is_some() && (is_open || lines.has_prices()) {
        lines.adjustments = Money(items.power_factor.0.saturating_add(items.overrun.0));
    }
    lines.surcharge = recorded.surcharge;
    lines.bills_remainder = recorded.bills_remainder;

    let choices = choices.or(PassOn::of(month, park));
    let mut chosen = lines.clone();
    chosen.surcharge = choices.prices.flatten();
    chosen.bills_remainder = chosen.surcharge.is_some() && choices.remainder == Some(true);
    let bill = ChosenBill {
        lines: &chosen,
        purchases,
        imported: request.bill.imported,
        choices,
    };
    let mut plan = utility_lines::examine(&chosen, &request.bill, purchases, park)?;
    let registers = |meter, period| records.registers(meter, period);
    let misplaced = band_check::misplaced_energy(&chosen, park, &registers);
    plan.doubts
        .extend(band_check::doubt(&chosen, misplaced, park));
    if !is_open {
        plan.actions = utility_lines::actions(&chosen, park);
        return Ok(BillPlan {
            routine: plan.actions.len(),
            plan,
            reprices_trades: false,
        });
    }

    let repricing = prices::plan(&bill, park, records)?;
    let reprices_trades = !repricing.actions.is_empty()
        && recorded.surcharge.is_none()
        && records.draft(month).is_none_or(|it| has_trades(&it));

    // The choice is recorded together with the prices, which may have to wait for the terminal.
    let mut later = Plan::default();
    if reprices_trades {
        plan.actions = utility_lines::actions(&lines, park);
        later.actions.push(chosen.action());
        later.append(repricing);
    } else {
        plan.actions = utility_lines::actions(&chosen, park);
        plan.append(repricing);
    }

    let choices = &bill.choices;
    plan.append(sharing(month, choices, status, park)?);
    later.append(capacity::plan(
        &chosen,
        choices.capacity == Some(true),
        park,
        records,
    )?);
    later.append(power_factor(
        month,
        choices.power_factor == Some(true),
        park,
    )?);
    show_bearers(&bill, &mut later, park);
    if chosen
        .surcharge
        .is_some_and(|it| it.0 > 0 && Some(it) != recorded.surcharge)
    {
        later.notes.push(legal_notice());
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
pub(crate) fn common_areas(month: LocalMonth, park: Park<'_>) -> Vec<&Point> {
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
    let rule = |choices: &PassOn| {
        let points = choices.common_areas.clone().unwrap_or_default();
        SharingRule::new(month, points, choices.losses == Some(true))
    };

    let chosen = rule(choices);
    if chosen == rule(&PassOn::of(month, park)) {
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

/// Adds a row for each bearer. A bill of which only the totals are known has no costs to list.
fn show_bearers(bill: &ChosenBill<'_>, plan: &mut Plan, park: Park<'_>) {
    let lines = bill.lines;
    if lines.energies.is_none() && lines.basic.is_none() && lines.added_losses.0 == 0 {
        return;
    }

    let costs = bill.costs(park);
    for &bearer in Bearer::VARIANTS {
        let own = costs.iter().filter(|(_, own)| *own == bearer);
        let texts = Vec::from_iter(own.map(|(cost, _)| cost.text()));
        if !texts.is_empty() {
            plan.show(bearer.label(), texts.join(&tr!(", ")));
        }
    }

    let rule = park
        .registry
        .reading_rule(billed_period(lines.month, park).last);
    let is_shared = costs.contains(&(Cost::TransformerLosses(lines.added_losses), Bearer::Shares));
    if is_shared && rule.is_some_and(|it| it.day != 1) {
        plan.notes.push(tr!(
            "Transformer losses are shared only as far as the bill exceeds the main meter, whose \
             days are scaled to the month. The landlord bears the rest."
        ));
    }
}

/// What the office must know before it adds anything to the price of electricity.
pub(crate) fn legal_notice() -> String {
    tr!(
        "A national notice (发改价格〔2022〕1116号) forbids adding common areas or services to the \
         price of electricity. Check your province's rules, which may require a separate charge."
    )
}

/// The ledger allocates the adjustment under any grid terms, even those without tiers or a cap.
fn power_factor(month: LocalMonth, is_on: bool, park: Park<'_>) -> Result<Plan, Refusal> {
    let from = billed_period(month, park).first;
    let current = park.grid_terms(from);
    if is_on == current.is_some() {
        return Ok(Plan::default());
    }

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
    let bearer = if is_on {
        tr!("passed on to the tenants")
    } else {
        tr!("borne by the landlord")
    };
    plan.show(tr!("Power factor adjustment"), bearer);
    Ok(plan)
}

/// The part of a month that the billing rules cover.
fn billed_period(month: LocalMonth, park: Park<'_>) -> IntervalRange {
    let (first, last) = moment::of_month(month, park.offset()).unwrap_or_default();
    let start = park.billed_from().unwrap_or(first);
    IntervalRange::new(first.max(start), last)
}

fn backdated(action: Action, month: LocalMonth, park: Park<'_>) -> Action {
    dated(
        action,
        &wattle_reports::changes::utility_bill_reason(month),
        park.next_open(),
    )
}
