//! A meter's energy for the interval, with the readings or the estimation rule behind it.

use crate::explain::gather::{ExplanationInputs, MeterData};
use crate::explain::{Basis, MeterUsed};
use wattle_formats::derived::Run;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::units::WattHours;
use wattle_state::billing::PointEnergy;
use wattle_state::readings::Span;
use wattle_state::readings::estimates::Estimated;

impl ExplanationInputs {
    /// The meter data that a settlement would use in the current state. `None` if a value has no
    /// signed event, which means that the recorded outcomes disagree with the replay.
    pub(super) fn meter_data(&self, run: Run) -> Option<MeterData> {
        let state = self.state();
        let (energy, meters) = match run {
            Run::Initial => state.metered(self.of, self.interval),
            Run::Final => state.metered_in_final_run(self.of, self.interval),
        };
        let billed = state
            .point_energies(self.interval)
            .map(|mut all| all.remove(&self.of).unwrap_or_default());
        let used = meters.into_iter().map(|meter| match &billed {
            Some(billed) => self.billed_meter_usage(meter, billed, run),
            None => self.meter_usage(meter, run),
        });
        Some((energy, used.collect::<Option<Vec<_>>>()?))
    }

    /// Shows the two signed registers where they alone explain the point's energy.
    fn billed_meter_usage(
        &self,
        meter: &Meter,
        billed: &PointEnergy,
        run: Run,
    ) -> Option<MeterUsed> {
        let readings = &self.state().readings;
        let own = billed.energy;
        let energy = match meter.kind {
            MeterKind::Generation => own.generation,
            MeterKind::Load => own.load,
            MeterKind::Charge => own.charge,
            MeterKind::Discharge => own.discharge,
            MeterKind::Import => own.connection.unwrap_or_default().import,
            MeterKind::Export => own.connection.unwrap_or_default().export,
        };
        let estimated = billed.estimated.contains(&meter.id);
        if !estimated
            && readings.actual(meter.id, self.interval) == Some(energy)
            && let Some(used) = self.meter_usage(meter, run)
        {
            return Some(used);
        }
        Some(MeterUsed {
            meter: meter.id,
            kind: meter.kind,
            registered: self.signed.meter(meter.id)?,
            energy,
            ratio: readings.breaks().of(meter.id).at(self.interval).ratio,
            restarts: Vec::new(),
            basis: Basis::Billing { estimated },
        })
    }

    fn meter_usage(&self, meter: &Meter, run: Run) -> Option<MeterUsed> {
        let readings = &self.state().readings;
        let energy = match run {
            Run::Initial => self.state().energies(self.interval).of(meter),
            Run::Final => self.state().energy_in_final_run(meter, self.interval),
        };
        let energy = energy.energy;
        let restarts = match readings.span(meter.id, self.interval) {
            Span::Interval(low, high) | Span::Gap(low, high) => {
                self.signed.restarts(meter.id, low.0, high.0)
            }
            Span::Open => Vec::new(),
        };
        Some(MeterUsed {
            meter: meter.id,
            kind: meter.kind,
            registered: self.signed.meter(meter.id)?,
            energy,
            ratio: readings.breaks().of(meter.id).at(self.interval).ratio,
            restarts,
            basis: self.basis(meter, energy)?,
        })
    }

    fn basis(&self, meter: &Meter, energy: WattHours) -> Option<Basis> {
        let readings = &self.state().readings;
        let signed = |read| self.signed.register(meter.id, read);

        match self.state().estimated(meter, self.interval) {
            Some(Estimated::Usual { of }) => return Some(Basis::Usual { of }),
            Some(Estimated::Gap { low, high }) => {
                let rise = readings.breaks().of(meter.id).rise(low, high);
                return Some(Basis::SettledGap {
                    before: signed(low),
                    after: signed(high)?,
                    total: WattHours(i64::try_from(rise).ok()?),
                });
            }
            None => {}
        }

        let (low, high) = match readings.span(meter.id, self.interval) {
            Span::Interval(low, high) => {
                let before = signed(low)?;
                let after = signed(high)?;
                return Some(Basis::Readings { before, after });
            }
            Span::Open if meter.kind.is_credit() => return Some(Basis::OpenGapNothing),
            Span::Open => {
                let mut history = readings.history(meter.id, self.interval);
                let most = history.find(|(_, most)| *most == energy);
                let rated_w = meter.rated_w;
                let rating = Basis::OpenGapRating { rated_w };
                return Some(most.map_or(rating, |(of, _)| Basis::OpenGapMost { of }));
            }
            Span::Gap(low, high) => (low, high),
        };

        let total = readings.total(meter.id, (low.0.next(), high.0))?;
        let week_earlier = readings.week_earlier(meter.id, (low.0, high.0));
        let intervals = high.0.0 - low.0.0;
        let place = usize::try_from(self.interval.0 - low.0.next().0).ok()?;
        let sum = week_earlier
            .iter()
            .try_fold(WattHours::ZERO, |sum, energy| sum.checked_add(*energy))?;
        let (weight, weights) = match sum {
            WattHours::ZERO => (WattHours(1), WattHours(i64::try_from(intervals).ok()?)),
            sum => (*week_earlier.get(place)?, sum),
        };

        Some(Basis::KnownGap {
            before: signed(low)?,
            after: signed(high)?,
            total: WattHours(i64::try_from(total).ok()?),
            intervals,
            weight,
            weights,
        })
    }
}
