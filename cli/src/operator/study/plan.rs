//! The recommended plan for a goal: new solar, a battery if it pays, and green power for the rest.
//!
//! The landlord builds at the main meter, so a step's gain is the fall in the utility's bill. Money
//! is in nano-yuan and energy in Wh, both per year.

use serde::Serialize;
use wattle_formats::metering::LoadProfile;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::values::profile;
use wattle_reports::zero_carbon::ZeroCarbonGap;

use super::args::StudyArgs;
use super::battery::{Battery, dispatch_all};
use super::finance::Terms;
use super::pathway::{Baseline, Scenario, per_tonne, with_plant};
use super::point::DAY;
use super::results::BATTERY_DAYS_MIN;
use super::sizing::{Size, Sizer};
use crate::client::failure::Failure;
use crate::client::progress::Progress;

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
    /// What the plan's new exports earn. The gains include it, and the sizes do not rely on it.
    pub(super) export_revenue: i128,
    /// In CNY per kW and per kWh.
    pub(super) solar_price: u32,
    pub(super) battery_price: u32,
    pub(super) green_premium: Price,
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
    /// Green power lowers only the market-based CO₂. A battery's losses can make this negative.
    pub(super) avoided_kg: i128,
    /// The annual cost after the gains. It is negative if the step pays.
    pub(super) net_annual_cost: i128,
    /// Null if the step avoids nothing.
    pub(super) cost_per_tonne: Option<i128>,
}

/// Appraises sizes at the park's real prices.
struct Appraiser<'a> {
    sizer: Sizer<'a>,
    args: &'a StudyArgs,
    base: &'a Baseline<'a>,
    goal_bp: u32,
    used: i128,
}

impl Plan {
    pub(super) fn new(
        goal_bp: u32,
        args: &StudyArgs,
        base: &Baseline<'_>,
        progress: &Progress,
    ) -> Result<Plan, Failure> {
        let used = base.consumption();
        let allowed = used * i128::from(10_000 - goal_bp) / 10_000;
        let appraiser = Appraiser {
            sizer: Sizer::new(allowed, args, base),
            args,
            base,
            goal_bp,
            used,
        };
        let sizer = &appraiser.sizer;
        let mut alone = appraiser.plan(sizer.beside(0.0), None);

        if !base.park.has_curve {
            alone.solar_range_w = Some(appraiser.solar_range(alone.solar_w));
            alone.no_battery = Some(NoBattery::NoCurve);
            return Ok(alone);
        }
        if base.measured.len() < BATTERY_DAYS_MIN as usize * DAY {
            alone.no_battery = Some(NoBattery::TooFewDays);
            return Ok(alone);
        }

        let with_foresight = sizer.with_battery(progress)?;
        let plan = appraiser.with_agent(with_foresight, &alone, progress)?;
        Ok(Plan {
            with_foresight,
            ..plan.unwrap_or(alone)
        })
    }
}

impl Appraiser<'_> {
    /// The plan with a battery, if the agent makes that pay. It earns less than foresight would, so
    /// a battery that fails is tried again at half the size.
    fn with_agent(
        &self,
        best: Size,
        alone: &Plan,
        progress: &Progress,
    ) -> Result<Option<Plan>, Failure> {
        let sizer = &self.sizer;
        let Baseline { park, prices, .. } = *self.base;
        let sizes = [best, sizer.beside(best.battery.0 as f64 / 2.0)];

        for size in sizes.into_iter().filter(|it| it.battery > WattHours::ZERO) {
            let served = with_plant(&sizer.readings, sizer.plant.of(size.solar_w));
            let battery = sizer.battery(size.battery);
            let simulation = battery.behind(&sizer.connection, &served, park, prices)?;
            let dispatches = dispatch_all(&[simulation], prices, progress)?;

            let plan = self.plan(size, Some(&dispatches[0].flows));
            let pays = |it: &PlanStep| it.kind == Measure::Battery && it.net_annual_cost < 0;
            if plan.steps.iter().any(pays) && plan.saving > alone.saving {
                return Ok(Some(plan));
            }
        }
        Ok(None)
    }

    /// `flows` are those of its battery, if it has one.
    fn plan(&self, size: Size, flows: Option<&[i64]>) -> Plan {
        let investment = &self.args.investment;
        let year = |watts, flows| {
            let outputs = Vec::from_iter(self.sizer.plant.of(watts));
            self.base
                .scenario(watts, &outputs, flows, &self.sizer.connection)
        };
        let cost =
            |amount: i128, yuan: u32| amount * i128::from(yuan) * i128::from(Money::YUAN.0) / 1_000;

        let mut years = vec![year(0, None)];
        let mut steps = Vec::new();
        let mut build = |kind, cost, after: Scenario| {
            steps.push(self.built(kind, cost, &years[years.len() - 1], &after));
            years.push(after);
        };
        if size.solar_w > 0 {
            let cost = cost(size.solar_w.into(), investment.solar_price);
            build(Measure::Solar, cost, year(size.solar_w, None));
        }
        if flows.is_some() {
            let cost = cost(size.battery.0.into(), investment.battery_price);
            build(Measure::Battery, cost, year(size.solar_w, flows));
        }

        let today = &years[0];
        let last = &years[years.len() - 1];
        let green_power = self.missing(last);
        let mut stages = Vec::from_iter(years.iter().filter_map(|it| self.gap(it, 0)));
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
            battery: flows.map(|_| self.sizer.battery(size.battery)),
            no_battery: flows.is_none().then_some(NoBattery::DoesNotPay),
            with_foresight: size,
            green_power,
            steps,
            stages,
            saving: self.bought(self.missing(today)).net_annual_cost - net_annual_cost,
            export_revenue: last.export_revenue - today.export_revenue,
            solar_price: investment.solar_price,
            battery_price: investment.battery_price,
            green_premium: self.args.green_premium,
        }
    }

    /// A battery's losses count as import, so they need green power too.
    fn gap(&self, year: &Scenario, bought: i128) -> Option<ZeroCarbonGap> {
        let used = self.used.max(year.imported);
        ZeroCarbonGap::new(used, used - year.imported, [bought, 0])
    }

    fn missing(&self, year: &Scenario) -> i128 {
        let gap = self.gap(year, 0);
        gap.map_or(0, |it| it.missing_for(self.goal_bp.into()))
    }

    fn built(&self, kind: Measure, cost: i128, before: &Scenario, after: &Scenario) -> PlanStep {
        let battery_share = if kind == Measure::Battery { 1.0 } else { 0.0 };
        let terms = Terms::new(&self.args.investment, battery_share);
        let result = terms.evaluate(cost, before.bill - after.bill);
        let net_annual_cost = terms.net_annual_cost(result) as i128;
        let avoided_kg = before.co2_kg - after.co2_kg;

        PlanStep {
            kind,
            investment: cost,
            annual_gain: result.first_year_gain,
            payback_months: result.payback_months,
            avoided_kg,
            net_annual_cost,
            cost_per_tonne: per_tonne(net_annual_cost, avoided_kg),
        }
    }

    fn bought(&self, energy: i128) -> PlanStep {
        let premium = energy * i128::from(self.args.green_premium.0);
        let avoided_kg = self.base.local.kilograms(energy);

        PlanStep {
            kind: Measure::GreenPower,
            investment: 0,
            annual_gain: -premium,
            payback_months: None,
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
