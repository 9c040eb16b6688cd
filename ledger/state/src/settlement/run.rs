//! Everything that one settlement of an interval depends on, and how a replay hands it to a reader.

use crate::State;
use crate::billing::PoolBound;
use wattle_formats::derived::Run;
use wattle_market::interval::DeliveryInterval;
use wattle_market::points::Points;
use wattle_market::settlement::supply::{Supply, SupplyDelivery, deliveries, settle_supplied};
use wattle_market::settlement::{
    EstimateLimits, ParkTerms, PointInput, PoolRule, Settlement, SettlementError,
};
use wattle_market::units::Money;

/// The inputs of one settlement, as the ledger used them. A reader may change the prices and the
/// points, and settle again under the same rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettlementRun {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Whether this is the initial or the final settlement.
    pub run: Run,
    /// Whether no later settlement can replace this one.
    pub is_last: bool,
    /// The park's prices.
    pub park: ParkTerms,
    /// The prices from which the fairness cap derives `park`.
    pub uncapped: ParkTerms,
    /// Each point's terms, trades and energy.
    pub points: Points<PointInput>,
    rules: RunRules,
}

impl SettlementRun {
    /// What the solar contracts deliver.
    pub fn deliveries(&self) -> Vec<SupplyDelivery> {
        self.rules.deliveries(&self.park, &self.points)
    }

    /// Settles the points after these deliveries.
    ///
    /// # Errors
    /// [`SettlementError`], if a changed input is out of range.
    pub fn settle(&self, deliveries: &[SupplyDelivery]) -> Result<Settlement, SettlementError> {
        self.rules
            .settle_after(&self.park, &self.points, deliveries)
    }

    /// Each point's part of a settlement's valley deduction, in order. `None` if there is none.
    pub fn valley_deductions(&self, settlement: &Settlement) -> Option<Vec<Money>> {
        let RunRules { pool, limits, .. } = &self.rules;
        limits.valley_deductions(*pool, &self.park, &self.points, settlement)
    }
}

/// What a settlement depends on besides prices and energy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RunRules {
    pool: PoolRule,
    supplies: Vec<Supply>,
    /// Only final settlement limits what estimates decide.
    pub(crate) limits: EstimateLimits,
    pub(crate) pool_bound: Option<PoolBound>,
}

impl RunRules {
    /// The rules of a settlement that has neither contracts nor limits.
    pub(crate) fn of_pool(pool: PoolRule) -> RunRules {
        RunRules {
            pool,
            supplies: Vec::new(),
            limits: EstimateLimits::default(),
            pool_bound: None,
        }
    }

    pub(crate) fn settle(
        &self,
        park: &ParkTerms,
        inputs: &Points<PointInput>,
    ) -> Result<(Settlement, Vec<SupplyDelivery>), String> {
        let deliveries = self.deliveries(park, inputs);
        let settled = self.settle_after(park, inputs, &deliveries);
        Ok((settled.map_err(|error| error.to_string())?, deliveries))
    }

    fn deliveries(&self, park: &ParkTerms, inputs: &Points<PointInput>) -> Vec<SupplyDelivery> {
        deliveries(self.pool, &self.limits.solar, park, inputs, &self.supplies)
    }

    fn settle_after(
        &self,
        park: &ParkTerms,
        inputs: &Points<PointInput>,
        deliveries: &[SupplyDelivery],
    ) -> Result<Settlement, SettlementError> {
        let mut limits = self.limits.clone();
        limits.pool_max = self
            .pool_bound
            .map(|bound| bound.pool_max(inputs, deliveries));
        settle_supplied(self.pool, park, inputs, deliveries, &limits)
    }
}

/// Collects the settlements of a batch for a reader. The default, which nodes use, copies nothing.
#[derive(Debug, Clone, Default)]
pub(crate) struct RunObserver(Option<Vec<SettlementRun>>);

impl RunObserver {
    pub(crate) fn collecting() -> RunObserver {
        RunObserver(Some(Vec::new()))
    }

    /// Calls `run` only if a reader is waiting for it.
    pub(crate) fn observe(&mut self, run: impl FnOnce() -> Option<SettlementRun>) {
        if let Some(runs) = &mut self.0 {
            runs.extend(run());
        }
    }

    pub(crate) fn into_runs(self) -> Vec<SettlementRun> {
        self.0.unwrap_or_default()
    }
}

impl State {
    /// An interval's initial settlement, while its final one is pending.
    pub fn provisional_run(&self, interval: DeliveryInterval) -> Option<SettlementRun> {
        let park = self.pins.park(interval)?;
        let points = self.initial_inputs(interval);
        let rules = self.run_rules(interval, Run::Initial);
        (!points.is_empty()).then(|| self.describe_run(interval, Run::Initial, park, points, rules))
    }

    pub(crate) fn describe_run(
        &self,
        interval: DeliveryInterval,
        run: Run,
        park: ParkTerms,
        points: Points<PointInput>,
        rules: RunRules,
    ) -> SettlementRun {
        let configured = match run {
            Run::Initial => self.registry.terms_at(interval),
            Run::Final => self.final_park_terms(interval),
        };
        // Prices that were backdated after gate closure are not those of this settlement.
        let retail = points.values().map(|input| input.terms.retail);
        let is_current = self.pinned_prices(interval, configured, retail) == park;

        SettlementRun {
            interval,
            run,
            is_last: run == Run::Final || !self.rules_at(interval).has_final_run(),
            park,
            uncapped: if is_current { configured } else { park },
            points,
            rules,
        }
    }

    /// The pool rule and solar contracts of one of an interval's settlements.
    pub(crate) fn run_rules(&self, interval: DeliveryInterval, run: Run) -> RunRules {
        let (pool, supplies) = match run {
            Run::Initial => (
                self.initial_pool_rule(interval),
                self.billing.initial_supplies(interval),
            ),
            _ => (self.pool_rule(interval), self.billing.supplies(interval)),
        };
        let limits = EstimateLimits {
            solar: match run {
                Run::Initial => self.billing.solar.pinned(interval),
                _ => self.final_solar_rules(interval),
            },
            ..EstimateLimits::default()
        };

        RunRules {
            pool,
            supplies,
            limits,
            pool_bound: None,
        }
    }
}
