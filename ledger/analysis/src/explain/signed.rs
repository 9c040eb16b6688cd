//! Finds the entry and signer of the events behind a state's values.

use crate::explain::{Correction, RegisterRead, Restart, RestartKind};
use wattle_formats::event::{Action, EventBody, Reading};
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::MeterValues;
use wattle_formats::registration::{MeterId, Role, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::{ParkTerms, PointTerms};
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;
use wattle_state::State;
use wattle_state::ledger::Ledger;
use wattle_state::readings::registers::{Break, Read};

/// What a gate pins for the point, and the entries that set it.
#[derive(Debug, Clone, Copy)]
pub(super) struct PinnedTerms {
    pub(super) point: PointTerms,
    /// The prices as set. Adjusting them for a fair interval requires all of its points.
    pub(super) park: ParkTerms,
    pub(super) tariff: TariffId,
    pub(super) tariff_entry: u64,
    pub(super) park_entry: u64,
    pub(super) instruction_entry: Option<u64>,
    pub(super) schedule_entry: Option<u64>,
    /// The spot price used at gate closure, if prices follow the spot market.
    pub(super) market: Option<(Price, MarketEntries)>,
}

/// The entries that set the spot formulas and the spot price.
#[derive(Debug, Clone, Copy)]
pub(super) struct MarketEntries {
    pub(super) formulas: u64,
    /// `None` if no event recorded the price.
    pub(super) price: Option<u64>,
}

/// Entries of accepted events that matter for one point and interval.
#[derive(Default)]
pub(super) struct SignedEntries {
    of: PointId,
    interval: DeliveryInterval,
    /// The genesis or a cut's opening seal, which stands for everything that precedes the export.
    opening: u64,
    meters: Map<MeterId, u64>,
    /// Each meter's last reading before the interval's end, and its first at or after the end.
    registers: Map<(MeterId, bool), RegisterRead>,
    restarts: Map<(MeterId, DeliveryInterval), Restart>,
    tariffs: Map<(TariffId, DeliveryInterval), u64>,
    terms: Map<DeliveryInterval, u64>,
    spot_terms: Map<DeliveryInterval, u64>,
    spot_estimate: Option<u64>,
    spot_price: Option<u64>,
    instruction: Option<u64>,
    schedule: Option<u64>,
}

impl SignedEntries {
    pub(super) fn new(of: PointId, interval: DeliveryInterval, ledger: &Ledger) -> SignedEntries {
        let registry = &ledger.state().registry;
        let opening = ledger.size() - 1;
        SignedEntries {
            of,
            interval,
            opening,
            meters: registry
                .meters()
                .iter()
                .map(|(id, _)| (*id, opening))
                .collect(),
            instruction: registry.instructions().contains(&of).then_some(opening),
            schedule: Some(opening),
            ..SignedEntries::default()
        }
    }

    /// What the interval's gate would pin now; none if the point is not registered.
    pub(super) fn terms_at_gate(&self, state: &State) -> Option<PinnedTerms> {
        let point = state.registry.points().get(&self.of)?;
        let tariff = state.registry.lease_of(point, self.interval).tariff;
        let tariffs = (tariff, DeliveryInterval(0))..=(tariff, self.interval);
        let tariff_entry = self.tariffs.range(tariffs).next_back();
        let park_entry = self.terms.range(..=self.interval).next_back();
        let offset = state.registry.utc_offset_minutes();
        let schedules = &state.trading.schedules;
        let is_scheduled = schedules.entry(self.of, self.interval, offset).is_some();
        Some(PinnedTerms {
            point: state
                .terms_to_pin(self.of, self.interval)
                .unwrap_or_else(|| state.default_terms(point, self.interval)),
            park: state.registry.terms_at(self.interval),
            tariff,
            tariff_entry: tariff_entry.map_or(self.opening, |(_, entry)| *entry),
            park_entry: park_entry.map_or(self.opening, |(_, entry)| *entry),
            instruction_entry: self.instruction,
            schedule_entry: self.schedule.filter(|_| is_scheduled),
            market: state
                .registry
                .spot()
                .expected(self.interval)
                .map(|(_, price)| {
                    let entries = self.market_entries(self.spot_estimate);
                    (price, entries)
                }),
        })
    }

    /// The terms of a final settlement under the billing rules, which keeps only the instructions.
    pub(super) fn repriced(&self, state: &State, gate: Option<PinnedTerms>) -> Option<PinnedTerms> {
        let (_, terms) = state.final_terms(self.interval);
        Some(PinnedTerms {
            point: terms.into_iter().find(|(point, _)| *point == self.of)?.1,
            park: state.final_park_terms(self.interval),
            instruction_entry: gate.and_then(|gate| gate.instruction_entry),
            schedule_entry: gate.and_then(|gate| gate.schedule_entry),
            ..self.terms_at_gate(state)?
        })
    }

    fn market_entries(&self, price: Option<u64>) -> MarketEntries {
        let formulas = self.spot_terms.range(..=self.interval).next_back();
        MarketEntries {
            formulas: formulas.map_or(self.opening, |(_, entry)| *entry),
            price,
        }
    }

    /// The entries for the actual spot price, which is signed after delivery.
    pub(super) fn final_market_entries(&self) -> MarketEntries {
        self.market_entries(self.spot_price)
    }

    /// The entry that registered a meter.
    pub(super) fn meter(&self, meter: MeterId) -> Option<u64> {
        self.meters.get(&meter).copied()
    }

    /// The signed event for a reading, if it is one of the two nearest to the interval's end.
    pub(super) fn register(
        &self,
        meter: MeterId,
        (interval, register): Read,
    ) -> Option<RegisterRead> {
        let read = self.registers.get(&(meter, interval >= self.interval))?;
        let is_it = (read.interval, read.register) == (interval, register);
        is_it.then_some(*read)
    }

    /// A register's breaks in the intervals `(after, until]`.
    pub(super) fn restarts(
        &self,
        meter: MeterId,
        after: DeliveryInterval,
        until: DeliveryInterval,
    ) -> Vec<Restart> {
        let between = (meter, after.next())..=(meter, until);
        let restarts = self.restarts.range(between);
        restarts.map(|(_, restart)| *restart).collect()
    }

    /// Processes an event. `state` is the state after its batch.
    pub(super) fn event(&mut self, entry: u64, body: &EventBody, outcome: &[u16], state: &State) {
        let registers = match &body.action {
            Action::SubmitReadings(readings) => match state
                .registry
                .keys()
                .get(&body.author)
                .map(|record| record.role)
            {
                Some(Role::Meter(meter)) => Some((meter, readings)),
                _ => None,
            },
            Action::EnterReadings {
                meter,
                values: MeterValues::Registers(readings),
            } => Some((*meter, readings)),
            _ => None,
        };
        if let Some((meter, readings)) = registers {
            let accepted = readings.iter().zip(outcome);
            for (reading, _) in accepted.filter(|(_, code)| **code == 0) {
                self.read((entry, body.author), meter, *reading);
            }
        } else {
            for action in body.action.accepted(outcome) {
                self.accepted((entry, body.author), &action, state);
            }
        }
    }

    fn accepted(&mut self, signed: (u64, PublicKey), action: &Action, state: &State) {
        let (entry, _) = signed;

        match action {
            Action::RegisterMeter(meter) => {
                self.meters.insert(meter.id, entry);
                let start = Reading {
                    interval: meter.from.minus(1),
                    register: meter.register,
                };
                self.read(signed, meter.id, start);
            }
            Action::CorrectReading {
                meter,
                interval,
                register,
                ..
            } => self.corrected(signed, *meter, *interval, *register),
            Action::ResetRegister {
                meter, interval, ..
            } => self.restarted(entry, *meter, *interval, RestartKind::Reset, state),
            Action::ReplaceMeter {
                meter, interval, ..
            } => self.restarted(entry, *meter, *interval, RestartKind::Replaced, state),
            Action::SetRatio { meter, from, .. } => {
                self.restarted(entry, *meter, *from, RestartKind::Ratio, state);
            }
            Action::SetTariff { tariff, from, .. }
            | Action::SetCalendarTariff { tariff, from, .. } => {
                self.tariffs.insert((*tariff, *from), entry);
            }
            Action::SetTerms { from, .. } => {
                self.terms.insert(*from, entry);
            }
            Action::SetSpotTerms { from, .. } => {
                self.spot_terms.insert(*from, entry);
            }
            Action::SetSpotPrices {
                first,
                prices,
                is_estimate,
                ..
            } => {
                let place = self.interval.0.checked_sub(first.0);
                if place.is_some_and(|place| place < prices.len() as u64) {
                    if *is_estimate {
                        self.spot_estimate = Some(entry);
                    } else {
                        self.spot_price = Some(entry);
                    }
                }
            }
            Action::SetStandingInstruction { point, .. } if *point == self.of => {
                self.instruction = Some(entry);
            }
            Action::SetSchedule { point, .. } if *point == self.of => {
                self.schedule = Some(entry);
            }
            _ => {}
        }
    }

    fn read(&mut self, (entry, signer): (u64, PublicKey), meter: MeterId, reading: Reading) {
        let Reading { interval, register } = reading;
        let place = (meter, interval >= self.interval);
        // A repeated reading keeps the entry of the first.
        let is_nearer = |known: &RegisterRead| {
            if place.1 {
                interval < known.interval
            } else {
                interval > known.interval
            }
        };
        if self.registers.get(&place).is_none_or(is_nearer) {
            let read = RegisterRead {
                interval,
                register,
                entry,
                signer,
                corrects: None,
            };
            self.registers.insert(place, read);
        }
    }

    fn corrected(
        &mut self,
        (entry, signer): (u64, PublicKey),
        meter: MeterId,
        interval: DeliveryInterval,
        register: WattHours,
    ) {
        let read = self.registers.get_mut(&(meter, interval >= self.interval));
        let read = read.filter(|read| read.interval == interval && read.register != register);
        if let Some(read) = read {
            let first = Correction {
                register: read.register,
                entry: read.entry,
                signer: read.signer,
            };
            read.corrects.get_or_insert(first);
            (read.register, read.entry, read.signer) = (register, entry, signer);
        }
    }

    fn restarted(
        &mut self,
        entry: u64,
        meter: MeterId,
        interval: DeliveryInterval,
        kind: RestartKind,
        state: &State,
    ) {
        let Break { last, start, ratio } = state.readings.breaks().of(meter).at(interval);
        let restart = Restart {
            kind,
            interval,
            last,
            start,
            ratio,
            entry,
        };
        self.restarts.insert((meter, interval), restart);
    }
}
