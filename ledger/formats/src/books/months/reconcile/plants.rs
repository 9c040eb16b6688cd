//! Finds each plant on a month's bills, and judges its output against its rating and the daylight.

use super::super::account::{AccountMonth, BilledPeriod};
use super::ClosedMonth;
use super::periods::{DAY, ROUND_SPREAD};
use crate::books::{
    Check, CheckCode, CheckOutcome, ImpossibleOutput, LIMITS, MeasuredOutput, MissingInput,
    PlantInputs,
};
use crate::registration::{MeterKind, ParticipantId};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::daylight::Daylight;
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_market::point::PointId;

/// A shorter period can consist of clear days alone.
const CLEAR_SPELL: i128 = 14 * DAY;
/// Output below this percentage of the rating is noise.
const NOISE_PERCENT: i128 = 1;

/// A point with a generation meter, or with a rating and only an export meter.
pub(super) struct Plant<'a> {
    pub(super) point: PointId,
    pub(super) participant: ParticipantId,
    pub(super) account: &'a AccountMonth,
    /// All rows of its point.
    pub(super) rows: Vec<&'a BilledPeriod>,
    pub(super) period: IntervalRange,
    pub(super) inputs: PlantInputs,
    /// In watts, after any correction.
    pub(super) rated_w: Option<u32>,
    /// The generation on the bill. `None` without a meter for it.
    pub(super) billed: Option<i128>,
    /// Its part of the generation that its owner's true-ups and notes add.
    pub(super) restated: i128,
}

impl<'a> Plant<'a> {
    /// The point's own meters of one kind.
    pub(super) fn meters(&self, kind: MeterKind) -> impl Iterator<Item = &'a BilledPeriod> {
        let rows = self.rows.iter().copied();
        rows.filter(move |row| row.kind == kind && !row.is_deducted)
    }

    /// Their energy. `None` if there are none.
    pub(super) fn metered(&self, kind: MeterKind) -> Option<i128> {
        let energies = self.meters(kind).map(|row| i128::from(row.energy.0));
        energies.reduce(|sum, it| sum + it)
    }

    pub(super) fn generated(&self) -> Option<i128> {
        Some((self.billed? + self.restated).max(0))
    }
}

impl ClosedMonth<'_> {
    /// Whether a hand-read meter was billed at zero for want of a reading.
    pub(super) fn is_unread_zero(&self, participant: ParticipantId, row: &BilledPeriod) -> bool {
        row.energy.0 == 0
            && row.period.length() > ROUND_SPREAD
            && self.is_hand_read(row.meter)
            && !self.has_total(participant, row)
    }

    /// Whether that is true of a meter that counts what leaves a point.
    fn is_unread_outlet(
        &self,
        participant: ParticipantId,
        account: &AccountMonth,
        row: &BilledPeriod,
    ) -> bool {
        let is_export =
            |other: &BilledPeriod| other.kind == MeterKind::Export && other.point == row.point;
        let is_outlet = match row.kind {
            MeterKind::Generation => !account.meters.iter().any(is_export),
            kind => kind == MeterKind::Export,
        };
        is_outlet && !row.is_deducted && self.is_unread_zero(participant, row)
    }

    /// The participants who have such a meter.
    pub(super) fn unread_sellers(&self) -> impl Iterator<Item = ParticipantId> {
        self.accounts.iter().filter_map(|&(id, account)| {
            let mut rows = account.meters.iter();
            rows.any(|row| self.is_unread_outlet(id, account, row))
                .then_some(id)
        })
    }

    /// Whether one of them still lacks the true-up or note that gives its energy.
    pub(super) fn has_unknown_output(&self) -> bool {
        self.unread_sellers()
            .any(|id| self.all.restated(id, self.month).generated == 0)
    }

    /// Whether a plant ran on the bills' days, but is on no bill. If it misses its first round, an
    /// opening register near the reading day closes the month, and gives its meter no days.
    pub(super) fn has_unbilled_plant(&self) -> bool {
        let Some(meters) = self.hand_read_meters() else {
            return false;
        };

        let rows = self.accounts.iter().flat_map(|(_, it)| &it.meters);
        let billed = BTreeSet::from_iter(rows.map(|row| row.meter));
        let days = self
            .reading_period()
            .map_or(self.period(), |reading| reading.tenants.into());
        let mut unbilled = meters.of_plants.difference(&billed);
        unbilled.any(|meter| {
            let in_use = meters.in_use.get(meter);
            in_use.is_some_and(|period| days.overlap((*period).into()) > ROUND_SPREAD)
        })
    }

    /// Whether it is still unknown what left a plant's point.
    pub(super) fn has_unknown_surplus(&self, plant: &Plant<'_>) -> bool {
        let is_unread = |row| self.is_unread_outlet(plant.participant, plant.account, row);
        self.all.restated(plant.participant, self.month).generated == 0
            && plant.rows.iter().copied().any(is_unread)
    }

    /// A generation meter behind an export meter is not billed, and so gets no true-up.
    pub(super) fn has_unknown_generation(&self, plant: &Plant<'_>) -> bool {
        if plant.metered(MeterKind::Export).is_none() {
            return self.has_unknown_surplus(plant);
        }
        plant
            .meters(MeterKind::Generation)
            .any(|row| self.is_unread_zero(plant.participant, row))
    }

    pub(super) fn plants(&self) -> Vec<Plant<'_>> {
        let accounts = self.accounts.iter();
        accounts
            .flat_map(|(id, it)| self.plants_of(*id, it))
            .collect()
    }

    fn plants_of<'a>(
        &self,
        participant: ParticipantId,
        account: &'a AccountMonth,
    ) -> Vec<Plant<'a>> {
        if !account.meters.iter().any(|row| row.kind.is_credit()) {
            return Vec::new();
        }

        let mut by_point = BTreeMap::<_, Vec<_>>::new();
        for row in &account.meters {
            by_point.entry(row.point).or_default().push(row);
        }

        let restated = self.all.restated(participant, self.month).generated;
        let whole = account.metered(MeterKind::Generation);
        let plant = |(point, rows): (PointId, Vec<&'a BilledPeriod>)| {
            let inputs = self
                .solar_inputs()
                .and_then(|solar| solar.plants.get(&point));
            let inputs = inputs.copied().unwrap_or_default();
            let corrected = self.all.books.supplement.ratings.get(&point).copied();
            let mut plant = Plant {
                point,
                participant,
                account,
                rows,
                period: self.period(),
                inputs,
                rated_w: corrected.or(Some(inputs.rated_w).filter(|watts| *watts > 0)),
                billed: None,
                restated: 0,
            };

            plant.billed = plant.metered(MeterKind::Generation);
            let kind = match plant.billed {
                Some(_) => MeterKind::Generation,
                None => plant.rated_w.and(Some(MeterKind::Export))?,
            };
            plant.period = plant
                .meters(kind)
                .map(|row| row.period)
                .reduce(IntervalRange::span)?;
            let part = restated.saturating_mul(plant.billed.unwrap_or(0));
            plant.restated = part.checked_div(whole).unwrap_or(restated);
            Some(plant)
        };
        by_point.into_iter().filter_map(plant).collect()
    }

    /// The intervals in which a plant may have generated its energy, in whole days.
    fn generating_time(&self, plant: &Plant<'_>) -> i128 {
        let length = plant.period.length() + i128::from(self.lead(plant.period));
        (length + DAY - 1).max(DAY) / DAY * DAY
    }

    /// Watt-hours per rated kW and day.
    pub(super) fn daily_yield(&self, plant: &Plant<'_>) -> Result<i128, MissingInput> {
        let (generated, rated_w) = plant
            .generated()
            .zip(plant.rated_w)
            .ok_or(MissingInput::Rating)?;
        if self.all.restated(plant.participant, self.month).is_withheld {
            return Err(MissingInput::Restatement);
        }
        Ok(generated.saturating_mul(1_000 * DAY)
            / (i128::from(rated_w) * self.generating_time(plant)))
    }

    /// The highest yield of a period. Each month counts by its days in it.
    fn highest_yield(&self, plant: &Plant<'_>) -> i128 {
        let offset = self.all.inputs.utc_offset_minutes;
        let is_short = self.generating_time(plant) < CLEAR_SPELL;
        let mut sum = 0;
        let mut intervals = 0;

        for month in
            (self.month.0.saturating_sub(1)..=self.month.0.saturating_add(1)).map(LocalMonth)
        {
            let daylight = Daylight::of(month, offset);
            let ceiling = if is_short {
                daylight.clear_day_wh
            } else {
                daylight.average_day_wh
            };
            let shared = plant.period.overlap(IntervalRange::of_month(month, offset));
            sum += shared * i128::from(ceiling);
            intervals += shared;
        }
        sum.checked_div(intervals)
            .unwrap_or(*LIMITS.plant_yield_wh.end())
    }

    /// One check for each plant. It names a meter only if the owner has several plants.
    pub(super) fn plant_checks(&self) -> Vec<Check> {
        let mut plants = self.plants();
        plants.retain(|plant| plant.billed.is_some());
        let earlier = Vec::from_iter(self.history());
        let earlier = earlier.iter().flat_map(|month| {
            let plants = month.plants().into_iter();
            plants.filter_map(|plant| Some((plant.point, month.daily_yield(&plant).ok()?)))
        });
        let earlier = Vec::from_iter(earlier);

        let check = |plant: &Plant<'_>| {
            let has_reached_rating = earlier
                .iter()
                .any(|(point, it)| *point == plant.point && it >= LIMITS.plant_yield_wh.start());
            let check = self
                .interval_failure(plant)
                .unwrap_or_else(|| self.yield_check(plant, has_reached_rating));

            let mut others = plants.iter().filter(|other| other.point != plant.point);
            let has_several = others.any(|other| other.participant == plant.participant);
            let meter = plant
                .meters(MeterKind::Generation)
                .next()
                .filter(|_| has_several);
            check.with_subject(plant.participant, meter.map(|row| row.meter))
        };
        plants.iter().map(check).collect()
    }

    fn yield_check(&self, plant: &Plant<'_>, has_reached_rating: bool) -> Check {
        let code = CheckCode::PlantYield;
        let value = match self.daily_yield(plant) {
            Ok(value) => value,
            Err(input) => return Check::missing_input(code, input),
        };

        // A meter that has never been read is billed at zero, which says nothing of its plant.
        if value == 0 && plant.meters(MeterKind::Generation).all(|row| !row.is_read) {
            return Check::missing_input(code, MissingInput::WholeMonth);
        }

        let lowest = *LIMITS.plant_yield_wh.start();
        let highest = self.highest_yield(plant);
        let mut check = Check::compare(code, value, lowest..=highest);
        check.impossible_output = (value > highest).then_some(ImpossibleOutput::Yield);

        // A rating may include panels that are not connected yet.
        if (1..lowest).contains(&value) && !has_reached_rating {
            check.without(MissingInput::Rating)
        } else {
            check
        }
    }

    fn measured_output(&self) -> Option<&MeasuredOutput> {
        let drafted = self
            .solar_inputs()
            .and_then(|inputs| inputs.drafted_output.as_ref());
        drafted.or_else(|| self.all.books.supplement.output.get(&self.month))
    }

    /// Output in the dark, or above the rating. A note that restates the generation does not say
    /// in which intervals, so the power is then not judged.
    fn interval_failure(&self, plant: &Plant<'_>) -> Option<Check> {
        let output = self.measured_output()?;
        let offset = self.all.inputs.utc_offset_minutes;
        let rated_w = plant.rated_w.map(i128::from);
        let peak_w = output.peak_w(plant.point);
        let failure = |kind, value, highest| {
            let mut check = Check::compare(CheckCode::PlantYield, value, 0..=highest);
            check.impossible_output = Some(kind);
            Some(check).filter(|result| result.outcome == CheckOutcome::Failed)
        };

        let noise_w = rated_w.unwrap_or(peak_w) * NOISE_PERCENT / 100;
        let daylight = Daylight::of(self.month, offset);
        let dark = output.in_darkness(plant.point, daylight, offset, noise_w);
        let unexplained = dark + plant.restated.min(0);

        failure(
            ImpossibleOutput::Darkness,
            unexplained.max(0),
            LIMITS.energy_tolerance_wh,
        )
        .or_else(|| {
            let rated_w = rated_w.filter(|_| plant.restated >= 0)?;
            failure(
                ImpossibleOutput::Power,
                peak_w,
                rated_w * LIMITS.plant_power_percent / 100,
            )
        })
    }

    /// The generation that lowers the park's net use, and whose plant reports impossible output.
    pub(super) fn impossible_generation(&self) -> i128 {
        let checks = self.plant_checks();
        let is_doubtful = |plant: &Plant<'_>| {
            let is_behind_meter = plant.metered(MeterKind::Import).is_some();
            let mut failures = checks
                .iter()
                .filter(|check| check.impossible_output.is_some());
            !is_behind_meter && failures.any(|check| check.participant == Some(plant.participant))
        };
        let plants = self.plants();
        plants
            .iter()
            .filter(|plant| is_doubtful(plant))
            .filter_map(Plant::generated)
            .sum()
    }
}
