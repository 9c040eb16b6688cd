//! The inputs of a reconciliation that only the state holds.

use super::meter_total::is_main_outdated;
use super::spread::spread;
use super::{MeterTotal, MonthDraft, narrow, wide};
use crate::State;
use crate::journal::AccountId;
use std::collections::{BTreeMap, BTreeSet};
use wattle_formats::books::{
    Books, HandReadMeters, LeaseHours, LeasePrices, PricedImport, ReconciliationInputs,
    TariffInForce,
};
use wattle_formats::metering::{BANDS, BandWindow, MeterSetup};
use wattle_formats::record::DemandLine;
use wattle_formats::registration::{MeterKind, ParticipantId, Role, TariffId};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::units::{Price, WattHours};

impl State {
    /// Updates `inputs` for the closed months of `books` and for some drafts of this state.
    ///
    /// Values that the state has since pruned keep what an earlier call stored in `inputs`.
    pub fn observe(&self, inputs: &mut ReconciliationInputs, books: &Books, drafts: &[MonthDraft]) {
        let closed = books
            .closes()
            .map(|close| (close.month, close.period, close.main_meter.is_some()));
        let drafted = drafts
            .iter()
            .map(|draft| (draft.month, (draft.first, draft.last), false));
        let credits: BTreeMap<_, _> = self.months.grid().lines().collect();
        for (month, period, is_read) in closed.chain(drafted) {
            // The park's first month can begin before the billing rules do.
            let billed = (
                period.0.max(self.billing.from().unwrap_or_default()),
                period.1,
            );
            if billed.0 <= billed.1
                && let Some(read) = self.reading_period(billed)
            {
                inputs.set_reading_period(month, read);
            }
            inputs.set_hand_read_meters(month, self.hand_read_meters(period.into()));

            let draft = drafts.iter().find(|draft| draft.month == month);
            inputs.set_solar(month, self.solar_inputs(period.into(), draft));

            let hours = inputs.lease_hours(month);
            let windows = books.priced_windows(month);
            if draft.is_some() || !hours.iter().map(|hours| &hours.windows).eq(&windows) {
                *hours = Vec::from_iter(
                    windows
                        .iter()
                        .map(|program| self.lease_hours(period.into(), program)),
                );
            }

            let own = inputs.months.entry(month).or_default();
            let main = |kind| Some(MeterTotal::of_main(self, kind, period)?.energy);
            if draft.is_some_and(|draft| !draft.is_complete)
                && is_main_outdated(self, period.into())
            {
                // The difference between two forecasts says nothing about losses.
                own.main_meter = None;
            } else if !is_read {
                own.main_meter = main(MeterKind::Import)
                    .zip(main(MeterKind::Export))
                    .or(own.main_meter);
            }
            own.export_credit = credits
                .get(&month)
                .map(|lines| lines.exports)
                .or(own.export_credit);
            own.tariffs = self.tariffs_in_force(period.into());
            own.feed_in = self.registry.terms_at(period.1).feed_in;
            // Old spot prices are pruned, so a closed month keeps the value already computed.
            let line = books.band_totals(month);
            let line = line.as_ref();
            if draft.is_some()
                || own
                    .import
                    .as_ref()
                    .is_none_or(|import| import.line.as_ref() != line)
            {
                let is_vacant = |at| {
                    let mut points = self.registry.points().iter();
                    points.all(|(_, point)| !self.registry.takes_part(point, at))
                };
                let curve = draft
                    .map(|draft| draft.net_import.clone())
                    .or_else(|| books.net_import_with_vacancies(period, is_vacant));
                own.import = curve.map(|curve| {
                    let fitted =
                        line.and_then(|line| self.scale_to_band_totals(period.0, &curve, line));
                    let mut import = self.priced_import(period.into(), &fitted.unwrap_or(curve));
                    import.line = line.cloned();
                    import
                });
            }
        }
        let registry = &self.registry;
        let gate = self.clock().next_gate;
        let points = || registry.points().iter().map(|(_, point)| point);
        let has_point_before = |at: &DeliveryInterval| points().any(|point| point.from < *at);
        let plants = registry
            .meters()
            .iter()
            .filter(|(_, meter)| meter.kind == MeterKind::Generation);
        let mut active = self
            .next_instructions()
            .filter(|(point, _)| !registry.tenancy().has_ended(point.id, gate));
        inputs.utc_offset_minutes = registry.utc_offset_minutes();
        inputs.ratings = plants.map(|(id, plant)| (*id, plant.rated_w)).collect();
        let clerks = registry
            .keys()
            .iter()
            .filter(|(_, record)| record.role == Role::Clerk);
        inputs.office_browsers = clerks.map(|(key, _)| *key).collect();
        inputs.owners = points()
            .map(|point| (point.id, point.participant))
            .collect();
        let meter_keys = registry
            .keys()
            .iter()
            .filter_map(|(key, record)| match record.role {
                Role::Meter(meter) => Some((*key, meter)),
                _ => None,
            });
        inputs.meter_keys = meter_keys.collect();
        inputs.departures = self.departures();
        inputs.debts = self.invoiced_debts();
        inputs.has_uninvoiced_charges = self.months.from().as_ref().is_none_or(has_point_before);
        inputs.switch_month = self
            .billing
            .from()
            .filter(has_point_before)
            .map(|from| self.month_of(from));
        inputs.is_pooled = active.all(|(_, own)| {
            own.enrolled && own.ask_limit == Price::ZERO && own.bid_limit.is_none()
        });
    }

    fn hand_read_meters(&self, range: IntervalRange) -> HandReadMeters {
        let registry = &self.registry;
        let tenancy = registry.tenancy();
        let mut all = HandReadMeters::default();

        for (id, meter) in registry.meters().iter() {
            if self.billing.is_periodic(*id, range.last) {
                let opening = registry.points().get(&tenancy.point_of(meter, range.first));
                let start = opening.map_or(meter.from, |stretch| stretch.from.max(meter.from));
                let end = tenancy.end(tenancy.point_of(meter, range.last));
                let end = end.map_or(DeliveryInterval(u64::MAX), |end| end.minus(1));
                all.in_use.insert(*id, (start, end));
                if matches!(meter.kind, MeterKind::Generation | MeterKind::Export) {
                    all.of_plants.insert(*id);
                }
            }
        }

        let previous = range.first.minus(1);
        all.is_first_period = self.billing.reading_rule(previous).is_none()
            || self.billing.from().is_none_or(|from| previous < from);
        all
    }

    /// What each participant owes, in nano-yuan, without the charges of open months.
    pub fn invoiced_debts(&self) -> BTreeMap<ParticipantId, i128> {
        let debt = |id| -i128::from(self.accounts.get(AccountId::Participant(id)).balance.0);
        let participants = self.registry.participants().iter();
        let mut debts: BTreeMap<_, _> = participants.map(|(id, _)| (*id, debt(*id))).collect();
        for ((_, participant), open) in self.months.accounts() {
            *debts.entry(*participant).or_default() += open.postings.iter().sum::<i128>();
        }
        debts
    }

    fn departures(&self) -> BTreeMap<ParticipantId, DeliveryInterval> {
        let mut ends = BTreeMap::new();
        for (id, point) in self.registry.points().iter() {
            let end = self.registry.tenancy().end(*id);
            let latest = ends.entry(point.participant).or_insert(end);
            *latest = latest.zip(end).map(|(one, other)| one.max(other));
        }
        ends.into_iter()
            .filter_map(|(id, end)| Some((id, end?)))
            .collect()
    }

    /// Scales the park's import to the utility's total of each band, after spreading the unmetered
    /// energy evenly. `None` if the line has no totals.
    fn scale_to_band_totals(
        &self,
        first: DeliveryInterval,
        curve: &[WattHours],
        line: &DemandLine,
    ) -> Option<Vec<WattHours>> {
        let totals = line.bands?.map(wide);
        let imported = Vec::from_iter(curve.iter().map(|energy| wide(*energy).max(0)));
        let unmetered = (totals.iter().sum::<i128>() - imported.iter().sum::<i128>()).max(0);
        let even = unmetered.checked_div(curve.len() as i128)?;
        let mut places = [const { Vec::new() }; BANDS];
        let period = IntervalRange::new(first, first.plus(curve.len() as u64).minus(1));
        for (index, (_, band)) in self.bands(period, &line.windows).enumerate() {
            places[band].push(index);
        }
        let mut fitted = vec![WattHours::ZERO; curve.len()];
        for (total, places) in totals
            .into_iter()
            .zip(places)
            .filter(|band| !band.1.is_empty())
        {
            let weights = Vec::from_iter(
                places
                    .iter()
                    .map(|place| wide(narrow(imported[*place] + even))),
            );
            for (index, part) in places
                .into_iter()
                .zip(spread(wide(narrow(total)), &weights))
            {
                fitted[index] = narrow(part);
            }
        }
        Some(fitted)
    }

    /// The intervals of a period, each with its band under the utility's hours.
    fn bands(
        &self,
        period: IntervalRange,
        windows: &[BandWindow],
    ) -> impl Iterator<Item = (DeliveryInterval, usize)> {
        let hours = MeterSetup {
            windows: windows.to_vec(),
            ..MeterSetup::default()
        };
        period.intervals().map(move |at| {
            let local = LocalQuarter::of(at, self.registry.utc_offset_minutes());
            (at, hours.band(local, self.day_kind(at)).into())
        })
    }

    fn lease_hours(&self, period: IntervalRange, windows: &[BandWindow]) -> LeaseHours {
        let registry = &self.registry;
        let mut hours = LeaseHours {
            windows: windows.to_vec(),
            ..LeaseHours::default()
        };

        let points = registry.points().iter().map(|(_, point)| point);
        let occupied = points.filter(|point| self.occupancy(point, period).is_some());
        hours.points = BTreeMap::from_iter(
            occupied.map(|point| (point.id, registry.lease_of(point, period.last).tariff)),
        );

        let tariffs = BTreeSet::from_iter(hours.points.values().copied());
        for (at, band) in self.bands(period, windows) {
            hours.bands[band] += 1;
            for tariff in &tariffs {
                if let Some(price) = registry.retail_at(*tariff, at) {
                    hours.prices.entry((*tariff, price)).or_default()[band] += 1;
                }
            }
        }
        hours
    }

    /// Applies each lease to the park's net import. Under average pricing, none applies.
    fn priced_import(&self, period: IntervalRange, curve: &[WattHours]) -> PricedImport {
        let registry = &self.registry;
        let mut import = PricedImport::default();
        let imports = || {
            (0..)
                .zip(curve)
                .map(|(offset, energy)| (period.first.plus(offset), i128::from(energy.0.max(0))))
        };
        import.energy = imports().map(|import| import.1).sum();
        import.peak = imports().map(|import| import.1).max().unwrap_or(0);
        import.intervals = curve.len() as i128;

        let terms = if registry.billing_terms_at(period.first).average.is_none() {
            self.months.terms_at(period.first)
        } else {
            None
        };
        let (Some(terms), capacity) = (terms, self.months.capacity().prices_at(period.first))
        else {
            return import;
        };

        // A park's first month can be short, and its monthly charges are then prorated.
        let end_of_month = |at: DeliveryInterval| at.last_of_month(registry.utc_offset_minutes());
        let end = end_of_month(period.first);
        let length = end.0 - end_of_month(end.minus(32 * DeliveryInterval::PER_DAY)).0;
        import.calendar_intervals = length.into();
        let prorated = |charge: i128| charge * curve.len() as i128 / i128::from(length.max(1));

        let mut by_tariff = BTreeMap::new();
        let points = registry.points().iter().map(|(_, point)| point);
        for point in points.filter(|point| self.occupancy(point, period).is_some()) {
            let lease = registry.lease_of(point, period.last);
            let mut prices = *by_tariff.entry(lease.tariff).or_insert_with(|| {
                let mut prices = LeasePrices::default();
                let tariff = |at| {
                    registry
                        .retail_at(lease.tariff, at)
                        .or_else(|| registry.retail_at(lease.tariff, period.last))
                };
                for (at, energy) in imports() {
                    let spot = registry
                        .spot()
                        .at(at)
                        .and_then(|_| registry.point_terms(point, at));
                    let price = i128::from(
                        spot.map(|terms| terms.retail)
                            .or_else(|| tariff(at))
                            .unwrap_or_default()
                            .0,
                    );
                    prices.energy_cost += energy * price;
                    prices.price_sum += price;
                }
                prices
            });

            match capacity {
                Some(_) if self.is_inclusive(point.id, period.last) => {}
                Some(it) => {
                    prices.capacity_charge =
                        prorated(i128::from(it.connected_w) * i128::from(it.rate()))
                }
                None => prices.demand_price = prorated(lease.prices(terms.prices).demand.into()),
            }
            import.leases.insert(point.id, prices);
        }

        import
    }

    /// The tariffs of the points occupied in a period. Empty under average pricing.
    fn tariffs_in_force(&self, period: IntervalRange) -> Vec<TariffInForce> {
        let registry = &self.registry;
        if registry.billing_terms_at(period.first).average.is_some() {
            return Vec::new();
        }
        let points = registry.points().iter().map(|(_, point)| point);
        let occupied = points.filter(|point| self.occupancy(point, period).is_some());
        let in_force = |id: TariffId| {
            let versions = (id, DeliveryInterval(0))..=(id, period.last);
            let plain = registry.tariffs().range(versions.clone()).next_back();
            match registry.calendars().tariffs().range(versions).next_back() {
                Some((key, prices)) if plain.is_none_or(|(other, _)| other < key) => {
                    let since = LocalMonth::of(key.1, registry.utc_offset_minutes());
                    Some(TariffInForce::ByCalendar(prices.clone(), since))
                }
                _ => Some(TariffInForce::Plain(plain?.1.clone())),
            }
        };
        let used: BTreeSet<TariffId> = occupied
            .map(|point| registry.lease_of(point, period.last).tariff)
            .collect();
        used.into_iter().filter_map(in_force).collect()
    }
}
