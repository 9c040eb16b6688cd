//! The recommended plan for a goal: new solar, a battery if it pays, and green power for the rest.
//!
//! The landlord builds at the main meter, so a step's gain is the fall in the utility's bill from
//! one quote to the next, without any revenue of new exports. Money is in nano-yuan and energy in
//! Wh, both per year.

use serde::Serialize;
use wattle_formats::books::narrow;
use wattle_formats::metering::LoadProfile;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::values::profile;
use wattle_reports::zero_carbon::ZeroCarbonGap;

use super::appraisal::{Appraisal, InvestmentScenario};
use super::battery::{Battery, dispatch_all};
use super::finance::Terms;
use super::investment::{Backup, Proposal};
use super::pathway::{Baseline, per_tonne};
use super::point::DAY;
use super::results::BATTERY_DAYS_MIN;
use super::sizing::{Size, Sizer};
use crate::Request;
use crate::StudyError;
use crate::progress::Progress;

/// The load profiles whose best plants span the range for monthly totals.
const PROFILES: [&str; 3] = ["flat", "day-shift", "night-shift"];

#[derive(Debug, Serialize)]
pub(super) struct Plan {
    pub(super) goal_bp: u32,
    /// Null if no limit was stated.
    pub(super) roof_w: Option<u32>,
    pub(super) solar_w: u32,
    /// The best plants under other load profiles. Null if the load's curve is known.
    pub(super) solar_range_w: Option<[u32; 2]>,
    pub(super) battery: Option<Battery>,
    /// Why there is none.
    pub(super) no_battery: Option<NoBattery>,
    /// The sizes with foresight, before the agent's backtest.
    pub(super) with_foresight: Size,
    /// The green power to buy, including any that the park already buys.
    pub(super) green_power: i128,
    /// Solar, the battery and green power, as far as the plan has them.
    pub(super) steps: Vec<PlanStep>,
    /// The sources of the consumption today and after each step. Empty without any consumption.
    pub(super) stages: Vec<ZeroCarbonGap>,
    /// The annual saving against buying green power alone, after the cost of the equipment.
    pub(super) saving: i128,
    /// What the plan's new exports would earn at the feed-in price. No other figure includes it.
    pub(super) export_revenue: i128,
    /// In CNY per kW and per kWh.
    pub(super) solar_price: u32,
    pub(super) battery_price: u32,
    pub(super) green_premium: Price,
    /// How long the battery supplies a critical load.
    pub(super) backup: Option<Backup>,
    /// The part of the gain that average-price leases would pass on, if the plan has a battery.
    pub(super) passed_on_at_average_price: Option<i128>,
    /// The quote for all of its equipment.
    #[serde(skip)]
    pub(super) quote: Option<Appraisal>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum NoBattery {
    NoCurve,
    TooFewDays,
    DoesNotPay,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Measure {
    Solar,
    Battery,
    GreenPower,
}

#[derive(Debug, Serialize)]
pub(super) struct PlanStep {
    pub(super) kind: Measure,
    pub(super) investment: i128,
    /// That of the first year, after upkeep.
    pub(super) annual_gain: i128,
    /// Null if there is no investment, or if it is not paid back within its life.
    pub(super) payback_months: Option<i128>,
    /// The part of the gain that depends on the daily spread of prices.
    pub(super) spread_gain: i128,
    /// The payback at two thirds of that spread.
    pub(super) narrow_spread_payback_months: Option<i128>,
    /// Green power lowers only the market-based CO₂. A battery's losses can make this negative.
    pub(super) avoided_kg: i128,
    /// The annual cost after the gains. It is negative if the step pays.
    pub(super) net_annual_cost: i128,
    /// Null if the step avoids nothing.
    pub(super) cost_per_tonne: Option<i128>,
}

/// Gets quotes for the sizes that the sizer chooses.
struct Planner<'a> {
    sizer: Sizer<'a>,
    request: &'a Request,
    base: &'a Baseline<'a>,
    progress: &'a Progress<'a>,
    goal_bp: u32,
    used: i128,
}

impl Plan {
    pub(super) fn new(
        goal_bp: u32,
        request: &Request,
        base: &Baseline<'_>,
        progress: &Progress<'_>,
    ) -> Result<Plan, StudyError> {
        let used = base.consumption();
        let allowed = used * i128::from(10_000 - goal_bp) / 10_000;
        let planner = Planner {
            sizer: Sizer::new(allowed, request, base),
            request,
            base,
            progress,
            goal_bp,
            used,
        };
        let size = planner.sizer.beside(0.0);
        let mut alone = planner.plan(size, planner.quote(size)?, None);

        if !base.park.has_curve {
            alone.solar_range_w = Some(planner.solar_range(alone.solar_w));
            alone.no_battery = Some(NoBattery::NoCurve);
            return Ok(alone);
        }
        if base.measured.len() < BATTERY_DAYS_MIN as usize * DAY {
            alone.no_battery = Some(NoBattery::TooFewDays);
            return Ok(alone);
        }

        let with_foresight = planner.sizer.with_battery(progress)?;
        let plan = planner.with_agent(with_foresight, &alone)?;
        Ok(Plan {
            with_foresight,
            ..plan.unwrap_or(alone)
        })
    }
}

impl Planner<'_> {
    /// The plan with a battery, if the agent makes that pay. It earns less than foresight would, so
    /// a battery that fails is tried again at half the size.
    fn with_agent(&self, best: Size, alone: &Plan) -> Result<Option<Plan>, StudyError> {
        let sizes = [best, self.sizer.beside(best.battery.0 as f64 / 2.0)];
        for size in sizes.into_iter().filter(|it| it.battery > WattHours::ZERO) {
            let solar = if size.solar_w == alone.solar_w {
                alone.quote.clone()
            } else {
                let battery = WattHours::ZERO;
                self.quote(Size { battery, ..size })?
            };

            let plan = self.plan(size, solar, self.quote(size)?);
            let pays = |it: &PlanStep| it.kind == Measure::Battery && it.net_annual_cost < 0;
            if plan.steps.iter().any(pays) && plan.saving > alone.saving {
                return Ok(Some(plan));
            }
        }
        Ok(None)
    }

    /// What `--solar`, `--battery` and `--cost` would show. `None` without any equipment.
    fn quote(&self, size: Size) -> Result<Option<Appraisal>, StudyError> {
        let mut request = self.request.investment.clone();
        let battery = (size.battery.0 > 0).then(|| self.sizer.battery(size.battery));
        let cost = i128::from(size.solar_w) * i128::from(request.solar_price)
            + i128::from(size.battery.0) * i128::from(request.battery_price);
        request.solar = Some(size.solar_w).filter(|it| *it > 0);
        request.battery = battery.map(|it| it.capacity);
        request.power = battery.map(|it| it.power_w);
        request.cost = (cost > 0).then(|| Money(narrow(cost * i128::from(Money::YUAN.0) / 1_000)));

        let base = self.base;
        let Baseline { park, prices, .. } = *base;
        let Some(proposal) = Proposal::of(&request, base.local, base.measured, park, prices)?
        else {
            return Ok(None);
        };
        let simulation = proposal.simulation(park, prices)?;
        let simulation =
            simulation.map(|it| it.with_new_exports_unpaid(&self.sizer.nets, prices.terms.feed_in));
        let dispatch = dispatch_all(simulation.as_slice(), prices, self.progress)?.pop();

        let scenario =
            InvestmentScenario::settle(proposal, dispatch, &request, base, self.progress)?;
        Ok(Some(Appraisal::new(&scenario, base)))
    }

    /// The plan from the quote for its `solar` plant, and from that for the `whole` with a battery.
    fn plan(&self, size: Size, solar: Option<Appraisal>, whole: Option<Appraisal>) -> Plan {
        let investment = &self.request.investment;
        let mut imports = vec![self.base.park.per_year(self.base.accounts.imported())];
        let mut steps = Vec::new();
        let mut before = None;
        for (kind, quote) in [(Measure::Solar, &solar), (Measure::Battery, &whole)] {
            let Some(quote) = quote else { continue };
            steps.push(self.step(kind, before.replace(quote), quote));
            let imported: i64 = quote.utility.iter().map(|it| it.imported).sum();
            imports.push(self.base.park.per_year(imported));
        }

        let last = imports[imports.len() - 1];
        let green_power = self.missing(last);
        let mut stages = Vec::from_iter(imports.iter().filter_map(|it| self.gap(*it, 0)));
        if green_power > 0 {
            steps.push(self.bought(green_power));
            stages.extend(self.gap(last, green_power));
        }
        let net_annual_cost: i128 = steps.iter().map(|it| it.net_annual_cost).sum();

        Plan {
            goal_bp: self.goal_bp,
            roof_w: investment.roof,
            solar_w: size.solar_w,
            solar_range_w: None,
            battery: whole.as_ref().and_then(|it| it.investment.battery),
            no_battery: whole.is_none().then_some(NoBattery::DoesNotPay),
            with_foresight: size,
            green_power,
            steps,
            stages,
            saving: self.bought(self.missing(imports[0])).net_annual_cost - net_annual_cost,
            export_revenue: before.map_or(0, |it| it.annual_new_export_revenue),
            solar_price: investment.solar_price,
            battery_price: investment.battery_price,
            green_premium: self.request.green_premium,
            backup: before.and_then(|it| it.investment.backup),
            passed_on_at_average_price: before
                .and_then(|it| Some(it.division?.passed_on_at_average_price)),
            quote: whole.or(solar),
        }
    }

    /// A battery's losses count as import, so they need green power too.
    fn gap(&self, imported: i128, bought: i128) -> Option<ZeroCarbonGap> {
        let used = self.used.max(imported);
        ZeroCarbonGap::new(used, used - imported, [bought, 0])
    }

    fn missing(&self, imported: i128) -> i128 {
        let gap = self.gap(imported, 0);
        gap.map_or(0, |it| it.missing_for(self.goal_bp.into()))
    }

    /// What a quote adds to the one `before` it.
    fn step(&self, kind: Measure, before: Option<&Appraisal>, quote: &Appraisal) -> PlanStep {
        let added = |of: fn(&Appraisal) -> i128| of(quote) - before.map_or(0, of);
        let investment = added(|it| it.investment.cost.0.into());
        let gain = added(|it| it.annual_gain - it.annual_new_export_revenue);
        let spread_gain = added(|it| it.annual_spread_gain);
        let avoided_kg = added(|it| it.annual_co2_avoided_kg);

        let terms = Terms::new(
            &self.request.investment,
            f64::from(kind == Measure::Battery),
        );
        let [result, narrowed] =
            [gain, gain - spread_gain / 3].map(|it| terms.evaluate(investment, it));
        let net_annual_cost = terms.net_annual_cost(result) as i128;
        PlanStep {
            kind,
            investment,
            annual_gain: result.first_year_gain,
            payback_months: result.payback_months,
            spread_gain,
            narrow_spread_payback_months: narrowed.payback_months,
            avoided_kg,
            net_annual_cost,
            cost_per_tonne: per_tonne(net_annual_cost, avoided_kg),
        }
    }

    fn bought(&self, energy: i128) -> PlanStep {
        let premium = energy * i128::from(self.request.green_premium.0);
        let avoided_kg = self.base.local.kilograms(energy);

        PlanStep {
            kind: Measure::GreenPower,
            investment: 0,
            annual_gain: -premium,
            payback_months: None,
            spread_gain: 0,
            narrow_spread_payback_months: None,
            avoided_kg,
            net_annual_cost: premium,
            cost_per_tonne: per_tonne(premium, avoided_kg),
        }
    }

    /// The smallest and the largest best plant, if each month's load had one of the usual shapes.
    fn solar_range(&self, own_w: u32) -> [u32; 2] {
        let sizes = PROFILES.map(|name| {
            let profile = profile(name).expect("the profile is built in");
            self.sizer.solar_alone(&self.reshaped(&profile))
        });
        let span = |[low, high]: [u32; 2], watts: u32| [low.min(watts), high.max(watts)];
        sizes.into_iter().fold([own_w; 2], span)
    }

    /// The net imports, with each month's load divided by a profile.
    fn reshaped(&self, profile: &LoadProfile) -> Vec<f64> {
        let prices = self.base.prices;
        let all = Vec::from_iter(self.base.park.intervals().zip(&self.sizer.readings));
        let mut nets = Vec::new();
        for month in all.chunk_by(|a, b| prices.days.month(a.0) == prices.days.month(b.0)) {
            let weight = |at| prices.weight(profile, at) as f64;
            let load: i64 = month.iter().map(|(_, it)| it.load).sum();
            let scale = load as f64 / month.iter().map(|(at, _)| weight(*at)).sum::<f64>();
            nets.extend(
                month
                    .iter()
                    .map(|(at, it)| scale * weight(*at) + (it.net() - it.load) as f64),
            );
        }
        nets
    }
}
