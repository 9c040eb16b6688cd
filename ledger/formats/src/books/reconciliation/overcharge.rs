//! What each tenant paid above the limit on resale prices (docs/reference/overcharge.md).

use crate::books::{BandComparison, narrow};
use crate::metering::BANDS;
use crate::record::BasicCharge;
use crate::registration::ParticipantId;
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};

/// An excess counts only above this percentage of the allowed amount, and above one yuan.
const TOLERANCE_PERCENT: i128 = 1;

/// The limit that the regulator sets.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResaleLimit {
    /// The allowed markup on the utility's average price, in basis points.
    pub markup_bp: u32,
    /// Whether a tenant may pay more for using energy at peak prices, or for a high demand.
    pub is_weighted: bool,
}

impl Default for ResaleLimit {
    fn default() -> Self {
        ResaleLimit::new(1_000, true)
    }
}

impl ResaleLimit {
    /// A markup in basis points, with or without the weighting.
    pub fn new(markup_bp: u32, is_weighted: bool) -> Self {
        ResaleLimit {
            markup_bp,
            is_weighted,
        }
    }
}

/// The answer for a month or a period, from the best to the worst.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OverchargeAnswer {
    /// Nobody paid more than the limit allows.
    NoneFound,
    /// An input is missing or contradicted.
    CannotTell,
    /// Somebody did.
    Excess,
}

/// Why a month cannot be cleared.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OverchargeObstacle {
    /// No utility bill with imports is recorded.
    UtilityBill,
    /// The utility bill is net of a payment for exports that is unknown.
    ExportCredit,
    /// The month predates itemized bills.
    ItemizedBills,
    /// Part of the month is not finally settled.
    WholeMonth,
    /// The weighting needs the park's use in each interval.
    LoadCurve,
    /// The books do not balance.
    Identity,
    /// The utility bill's energy differs from the main meter.
    UtilityEnergy,
    /// The meters show more than the grid supplied.
    NegativeLosses,
    /// The utility's average price is implausible.
    UtilityPrice,
    /// The payment for exports, which raises that price, is too high for the exported energy.
    ExportPrice,
    /// A utility bill that was replaced after the close would show an excess.
    ReplacedUtilityBill,
    /// The answer depends on lines of the utility bill that are missing, or on whether fees pass on
    /// its capacity charge.
    DemandLine,
    /// The export is a cut, which later notes and true-ups may follow.
    Cut,
    /// Only in earlier verdicts: the next month had to confirm the bills' energy.
    NextMonth,
    /// There would be an excess without the energy that the grid connection does not confirm, or
    /// an expensive band has more energy than was supplied in it.
    BilledEnergy,
    /// An unusually long reading period reaches into a month without a utility bill.
    LongPeriod,
    /// Only in earlier verdicts: nothing measured the park's export.
    UnknownExport,
    /// Only in earlier verdicts: a plant reported impossible output.
    ImpossibleOutput,
    /// The meter of a tenant who pays a fee was not read, so its energy is unknown.
    UnreadMeter,
}

/// The part of a month's figures that rests on solar energy which was billed as grid energy. The
/// limit prices it like the import, although no utility supplied it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SolarResale {
    /// That energy's share of all grid energy on the bills, in basis points.
    pub share_bp: u32,
    /// The same share of the allowed amounts.
    pub allowed: Money,
    /// The same share of the excess.
    pub excess: Money,
}

/// The energy balance of a month, or of the months around it if that is more certain.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnergyComparison {
    /// The first month.
    pub first: LocalMonth,
    /// The last month.
    pub last: LocalMonth,
    /// The bills' net use, prorated to the days of the grid's figures.
    pub billed: WattHours,
    /// The import less any known export.
    pub supplied: WattHours,
    /// The parts of those two figures. Older stored copies have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flows: Option<ComparedFlows>,
}

/// What entered and left the park's lines on the days of a comparison.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedFlows {
    /// The import, without added transformer losses.
    pub imported: WattHours,
    /// The export; null if nothing gives it.
    pub exported: Option<WattHours>,
    /// What the points took.
    pub purchased: WattHours,
    /// What they delivered.
    pub delivered: WattHours,
    /// How much of that may have been exported unmeasured, or is impossible output.
    pub unknown: WattHours,
    /// The sum of all energy that is prorated or forecast.
    pub uncertain: WattHours,
}

/// A tenant's weighted energy, in watt-hours.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WeightedEnergy {
    /// With the most favorable of the utility bill's missing lines.
    pub(crate) highest: i128,
    /// With the least favorable.
    pub(crate) lowest: i128,
}

/// One tenant's month. Amounts include VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantExcess {
    /// The tenant.
    pub participant: ParticipantId,
    /// The grid energy that was sold to the tenant.
    pub energy: WattHours,
    /// The energy of the park's own mix that would cost as much under the tenant's lease; null if
    /// the park's load curve or its utility bill is unknown.
    pub weighted_energy: Option<WattHours>,
    /// Only in earlier verdicts: the same at the park's estimated peak.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weighted_energy_estimated: Option<WattHours>,
    /// The same with the least favorable of the utility bill's missing lines, or with lines that
    /// were replaced after the close; null unless that is less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weighted_energy_min: Option<WattHours>,
    /// The utility's price over the days of an unusually long reading period; null unless that is
    /// below the month's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub long_period_price: Option<Price>,
    /// The grid charges and fees, after notes, refunds and true-ups.
    pub paid: Money,
    /// What the limit allows; null if the month has no figure.
    pub allowed: Option<Money>,
    /// What was paid above that, in whole fen; null if the month has no figure.
    pub excess: Option<Money>,
    /// How much higher the excess would be without the weighting.
    pub excused: Money,
}

/// Charges that the limit does not cover.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UncountedCharges {
    /// Purchases from other participants.
    pub trades: Money,
    /// Wheeling charges on those.
    pub wheeling: Money,
    /// Late fees of tenants who were overdue.
    pub late_fees: Money,
}

/// A month's bills against a limit. It is a calculation, and no legal finding.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overcharge {
    /// The limit that was applied.
    pub limit: ResaleLimit,
    /// The answer.
    pub answer: OverchargeAnswer,
    /// The sum of the tenants' excesses; null if the answer is that it cannot tell.
    pub excess: Option<Money>,
    /// The higher sum that the utility bill's missing lines could show; null unless there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub possible_excess: Option<Money>,
    /// The sum of what the weighting excused.
    pub excused: Money,
    /// The utility's average price; null if the month has no figure.
    pub utility_price: Option<Price>,
    /// The lowest average price of the utility bills that were replaced after the close.
    pub replaced_price: Option<Price>,
    /// Whether the utility bill's lines allowed less before they were changed after the approval.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_replaced_line: bool,
    /// The utility's band prices that the weighting used; null if it assumes those of the leases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub band_prices: Option<[Option<Price>; BANDS]>,
    /// An expensive band in which tenants were billed much more than was supplied; null if none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oversold_band: Option<BandComparison>,
    /// The utility's charge for demand or capacity that it used; null if none is recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basic_charge: Option<BasicCharge>,
    /// What the office added to the utility's prices; null unless it billed at those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surcharge: Option<Price>,
    /// The share of the billed energy that the grid connection confirms, in basis points. Older
    /// stored copies have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmed_bp: Option<u32>,
    /// The balance behind that share; null if the import or the energy of a meter is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub energy_comparison: Option<EnergyComparison>,
    /// The part that rests on solar energy; null if there is none, or if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub solar: Option<SolarResale>,
    /// What is missing or contradicted. That never hides an excess.
    pub obstacles: Vec<OverchargeObstacle>,
    /// Everyone but the landlord and pure producers.
    pub tenants: Vec<TenantExcess>,
    /// What is left out.
    pub uncounted: UncountedCharges,
}

impl TenantExcess {
    pub(crate) fn new(
        participant: ParticipantId,
        energy: i128,
        paid: i128,
        weighted: Option<WeightedEnergy>,
    ) -> Self {
        let less = weighted.filter(|range| range.lowest < range.highest);
        TenantExcess {
            participant,
            energy: WattHours(narrow(energy)),
            weighted_energy: weighted.map(|range| WattHours(narrow(range.highest))),
            weighted_energy_estimated: None,
            weighted_energy_min: less.map(|range| WattHours(narrow(range.lowest))),
            long_period_price: None,
            paid: Money(narrow(paid)),
            allowed: None,
            excess: None,
            excused: Money::ZERO,
        }
    }

    /// The same tenant with its lowest weighted energy.
    fn at_worst(&self) -> TenantExcess {
        TenantExcess {
            weighted_energy: self.weighted_energy_min.or(self.weighted_energy),
            ..*self
        }
    }

    /// The same tenant with only a share of its energy.
    fn confirmed(&self, share_bp: u32) -> TenantExcess {
        let part = |energy: WattHours| {
            WattHours(narrow(i128::from(energy.0) * i128::from(share_bp) / 10_000))
        };
        TenantExcess {
            energy: part(self.energy),
            weighted_energy: self.weighted_energy.map(part),
            ..*self
        }
    }

    /// What the tenant's energy costs at the utility's average price, in nano-yuan. The weighting
    /// can only raise that.
    pub fn cost(&self, price: Price, limit: ResaleLimit) -> i128 {
        let price = price.min(self.long_period_price.unwrap_or(price));
        let weighted = self
            .weighted_energy
            .filter(|_| limit.is_weighted)
            .unwrap_or_default();
        i128::from(self.energy.max(weighted).0.max(0)) * i128::from(price.0.max(0))
    }

    /// The allowed amount and the excess at a price.
    fn allowed_and_excess(&self, price: Price, limit: ResaleLimit) -> (Money, Money) {
        let cost = self.cost(price, limit);
        let allowed = cost.saturating_mul(10_000 + i128::from(limit.markup_bp)) / 10_000;
        let fen = i128::from(Money::FEN.0);
        let allowed = allowed.saturating_add(fen / 2) / fen * fen;
        let excess = (i128::from(self.paid.0) - allowed + fen / 2).div_euclid(fen) * fen;
        let counts = excess > (allowed * TOLERANCE_PERCENT / 100).max(Money::YUAN.0.into());
        (
            Money(narrow(allowed)),
            Money(narrow(if counts { excess } else { 0 })),
        )
    }
}

impl Overcharge {
    /// The code under which an approval records the office's reason. No reason reduces an excess.
    pub const CODE: &str = "price.excess";

    pub(crate) fn new(
        utility_price: Option<Price>,
        replaced_price: Option<Price>,
        tenants: Vec<TenantExcess>,
        uncounted: UncountedCharges,
        obstacles: Vec<OverchargeObstacle>,
        has_replaced_line: bool,
    ) -> Overcharge {
        let mut month = Overcharge {
            limit: ResaleLimit::default(),
            answer: OverchargeAnswer::CannotTell,
            excess: None,
            possible_excess: None,
            excused: Money::ZERO,
            utility_price,
            replaced_price,
            has_replaced_line,
            band_prices: None,
            oversold_band: None,
            basic_charge: None,
            surcharge: None,
            confirmed_bp: None,
            energy_comparison: None,
            solar: None,
            obstacles,
            tenants,
            uncounted,
        };
        month.apply(month.limit);
        month
    }

    /// Calculates the month again under another limit. No tenant offsets another.
    pub fn apply(&mut self, limit: ResaleLimit) {
        use OverchargeObstacle::{BilledEnergy, DemandLine, LoadCurve, ReplacedUtilityBill};
        self.obstacles.retain(|obstacle| match obstacle {
            DemandLine | LoadCurve | ReplacedUtilityBill => false,
            BilledEnergy => self.confirmed_bp.is_none(),
            _ => true,
        });

        let plain = ResaleLimit::new(limit.markup_bp, false);
        let mut excess = 0;
        let mut excused = 0;
        let mut at_worst = 0;
        for (tenant, price) in self
            .tenants
            .iter_mut()
            .zip(self.utility_price.into_iter().cycle())
        {
            let (allowed, own) = tenant.allowed_and_excess(price, limit);
            let (_, unweighted) = tenant.allowed_and_excess(price, plain);
            if limit.is_weighted && tenant.weighted_energy.is_none() && own > Money::ZERO {
                (tenant.allowed, tenant.excess, tenant.excused) = (None, None, Money::ZERO);
                self.obstacles.push(LoadCurve);
                continue;
            }

            (tenant.allowed, tenant.excess) = (Some(allowed), Some(own));
            tenant.excused = Money(unweighted.0.saturating_sub(own.0));
            excess += i128::from(own.0);
            excused += i128::from(tenant.excused.0);

            if self
                .replaced_price
                .is_some_and(|earlier| tenant.allowed_and_excess(earlier, limit).1 > own)
            {
                self.obstacles.push(ReplacedUtilityBill);
            }
            let (_, worst) = tenant.at_worst().allowed_and_excess(price, limit);
            at_worst += i128::from(worst.0);
            if worst > own {
                self.obstacles.push(if self.has_replaced_line {
                    ReplacedUtilityBill
                } else {
                    DemandLine
                });
            }

            let confirmed = self
                .confirmed_bp
                .map(|share_bp| tenant.at_worst().confirmed(share_bp));
            let has_excess =
                |case: TenantExcess| case.allowed_and_excess(price, limit).1 > Money::ZERO;
            if worst == Money::ZERO && confirmed.is_some_and(has_excess) {
                self.obstacles.push(BilledEnergy);
            }
        }

        let oversold = self.oversold_band.filter(|_| limit.is_weighted);
        self.obstacles.extend(oversold.map(|_| BilledEnergy));
        self.obstacles.sort();
        self.obstacles.dedup();

        self.answer = match (excess, self.obstacles.is_empty()) {
            (1.., _) => OverchargeAnswer::Excess,
            (_, true) => OverchargeAnswer::NoneFound,
            (_, false) => OverchargeAnswer::CannotTell,
        };
        self.excess = (self.answer != OverchargeAnswer::CannotTell).then(|| Money(narrow(excess)));
        let is_possible = at_worst > excess && !self.has_replaced_line;
        self.possible_excess = is_possible.then(|| Money(narrow(at_worst)));
        (self.limit, self.excused) = (limit, Money(narrow(excused)));

        let allowed = self.tenants.iter().filter_map(|tenant| tenant.allowed);
        let allowed: i128 = allowed.map(|amount| i128::from(amount.0)).sum();
        if let Some(solar) = &mut self.solar {
            let part = |amount: i128| Money(narrow(amount * i128::from(solar.share_bp) / 10_000));
            solar.allowed = part(allowed);
            solar.excess = part(excess);
        }
    }

    /// Adds a reason why the month cannot be cleared.
    pub fn add_obstacle(&mut self, obstacle: OverchargeObstacle) {
        self.obstacles.push(obstacle);
        self.apply(self.limit);
    }

    /// The most that a tenant may pay whatever the utility bill's missing lines turn out to be.
    /// `None` if the month has no figure.
    pub fn lowest_allowed(&self, tenant: &TenantExcess) -> Option<Money> {
        let least = tenant.at_worst();
        Some(least.allowed_and_excess(self.utility_price?, self.limit).0)
    }

    /// The tenants who paid too much, each with the excess.
    pub fn overcharged(&self) -> impl Iterator<Item = (&TenantExcess, Money)> {
        self.tenants.iter().filter_map(|tenant| {
            Some((
                tenant,
                tenant.excess.filter(|excess| *excess > Money::ZERO)?,
            ))
        })
    }
}
