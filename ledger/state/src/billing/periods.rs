//! The reading rule, and the period that each hand-read meter's bill covers
//! (docs/reference/rules/reading-periods.md).
//!
//! A period begins where the meter's last one ended, so no interval is billed twice or never.

use super::{Billing, DAY, clear, ensure};
use crate::State;
use crate::readings::registers::{Breaks, Read};
use bincode::{Decode, Encode};
use std::cmp::Reverse;
use wattle_formats::edition::{READING_PERIODS, SOLAR_SHARING};
use wattle_formats::record::{ReadingRule, Record};
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;

/// A rule may start this many intervals ahead, which bounds the number of rules.
pub(super) const RULE_AHEAD_MAX: u64 = 62 * DAY;

/// The intervals of a hand-read meter that one month's bills cover.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct MeterPeriod {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval. It is the one before `first` if the period is empty.
    pub last: DeliveryInterval,
    /// What ends it.
    pub end: PeriodEnd,
}

/// What ends a hand-read meter's period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub enum PeriodEnd {
    /// The month's end, for lack of a closing reading.
    Month,
    /// A reading at a replacement or a change of tenant, before a round that missed the meter.
    Substitute,
    /// The month's closing reading.
    Reading,
}

/// Who is billed for a meter's interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Payers {
    pub(super) occupant: Option<PointId>,
    /// The parent meter and its occupant, if it has one.
    pub(super) parent: Option<(MeterId, PointId)>,
}

impl Billing {
    /// All reading rules, earliest first.
    pub fn reading_rules(&self) -> impl Iterator<Item = ReadingRule> {
        self.reading_rules.iter().map(|(_, rule)| *rule)
    }

    /// The reading rule of an interval's month.
    pub fn reading_rule(&self, at: DeliveryInterval) -> Option<ReadingRule> {
        self.reading_rules.at(at).copied()
    }

    /// The rule of the month before the one that starts with `first`, or else that month's own.
    pub(super) fn opening_rule(&self, first: DeliveryInterval) -> Option<ReadingRule> {
        self.reading_rule(first.minus(1))
            .or(self.reading_rule(first))
    }

    /// The first interval of a meter that no closed month has billed.
    pub(crate) fn first_unbilled(&self, meter: MeterId) -> DeliveryInterval {
        self.first_unbilled
            .get(&meter)
            .copied()
            .unwrap_or(self.open())
    }

    /// The interval after a meter's last locked or closed period, unless it follows the calendar.
    pub fn after_closing_reading(&self, meter: MeterId) -> Option<DeliveryInterval> {
        if self.locked_range().is_some() {
            self.meter_periods
                .get(&meter)
                .map(|period| period.last.next())
        } else {
            self.first_unbilled.get(&meter).copied()
        }
    }

    /// Lets each meter's next period begin after the one that the closing month has billed.
    pub(super) fn advance_periods(&mut self, last: DeliveryInterval) {
        clear(&mut self.first_unbilled);
        for (meter, period) in self
            .meter_periods
            .iter()
            .filter(|billed| billed.1.last != last)
        {
            self.first_unbilled.insert(*meter, period.last.next());
        }
    }
}

impl State {
    /// Whether the ledger applies a record. Before edition 9, it only stores every kind.
    pub(crate) fn interprets(&self, record: &Record) -> bool {
        let edition = self.registry.members().edition();
        match record.kind {
            Record::READING_RULE => edition >= READING_PERIODS,
            Record::FEED_IN_PRICE => edition >= SOLAR_SHARING,
            _ => false,
        }
    }

    pub(crate) fn set_reading_rule(&mut self, record: &Record) -> Result<(), Rejection> {
        let rule = record.reading_rule().ok_or(Rejection::RecordInvalid)?;
        let horizon = self
            .current_interval()
            .max(self.billing.open())
            .plus(RULE_AHEAD_MAX);
        ensure(
            self.registry.leases().keeps_registers(rule.from),
            Rejection::LeasesInactive,
        )?;
        ensure(rule.from <= horizon, Rejection::TooFarAhead)?;
        ensure(
            self.starts_billing_month(rule.from),
            Rejection::BillingStart,
        )?;
        self.billing.check_unlocked(rule.from)?;

        self.billing.reading_rules.set(rule.from, rule);
        Ok(())
    }

    /// Whether the month that is closing has a reading rule.
    pub(super) fn closes_by_periods(&self) -> bool {
        self.billing.reading_rule(self.billing.open()).is_some()
    }

    /// Whether a locked or closed month has billed a meter's interval.
    pub(crate) fn is_billed(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        let next = self.billing.after_closing_reading(meter);
        next.map_or_else(|| self.is_past_last_run(at), |next| at < next)
    }

    /// The intervals from the previous reading day to `first`, if that starts a month.
    pub(super) fn month_lead(&self, first: DeliveryInterval) -> u64 {
        let rule = if self.is_month_start(first) {
            self.billing.opening_rule(first)
        } else {
            None
        };
        let day =
            rule.map(|rule| rule.closing_day(first.minus(1), self.registry.utc_offset_minutes()));
        day.map_or(0, |day| first.0.saturating_sub(day.0))
    }

    /// How much earlier a register may have been read. One at a month's start can be the opening
    /// register of a tenant list, or a reading that an earlier version moved there.
    pub(crate) fn possible_lead(&self, meter: MeterId, at: DeliveryInterval) -> u64 {
        self.month_lead(at.next()) * u64::from(self.billing.is_periodic(meter, at.next()))
    }

    /// The same for the register before a period, unless a move-in explains its time, or the period
    /// also ends with a month.
    pub(super) fn likely_lead(&self, meter: &Meter, period: IntervalRange) -> u64 {
        let opening = period.first.minus(1);
        let is_continued = self.billing.from() == Some(period.first)
            || meter.from <= opening && !self.changes_payers(meter, opening);
        let is_likely = is_continued
            && !self.is_month_start(period.last.next())
            && self.readings.register(meter.id, opening).is_some();
        self.possible_lead(meter.id, opening) * u64::from(is_likely)
    }

    /// Checks consecutive registers against a meter's breaks and rating.
    pub(super) fn check_chain(
        &self,
        breaks: &Breaks,
        meter: &Meter,
        chain: &[Read],
    ) -> Result<(), Rejection> {
        breaks.check_chain(meter, chain, &|at| self.possible_lead(meter.id, at))
    }

    /// The points' meters and the main meters.
    pub(super) fn devices(&self) -> impl Iterator<Item = Meter> {
        let main = self.registry.boundary().iter();
        let main = main.filter_map(|main| self.registry.device(main.id));
        self.registry
            .meters()
            .iter()
            .map(|(_, meter)| meter.clone())
            .chain(main)
    }

    /// Stores the hand-read meters' periods, and what follows from them, as a month is locked.
    pub(super) fn lock_periods(&mut self, month: IntervalRange) {
        let periods = self
            .devices()
            .filter_map(|meter| Some((meter.id, self.meter_period(&meter, month.into())?)));
        for (meter, period) in Vec::from_iter(periods) {
            self.billing.meter_periods.insert(meter, period);
        }

        if let Some(period) = self.reading_period(month.into()) {
            self.billing
                .reading_periods
                .insert(self.month_of(month.first), period);
        }
        self.lock_pool(month);
    }

    /// A meter's period in an unclosed month, which is given as far as it is settled. `None` unless
    /// the month has a reading rule and the meter is read by hand.
    pub fn meter_period(
        &self,
        meter: &Meter,
        month: (DeliveryInterval, DeliveryInterval),
    ) -> Option<MeterPeriod> {
        let month = IntervalRange::from(month);
        let rule = self.billing.reading_rule(month.first)?;
        let locked = self.billing.meter_periods.get(&meter.id).copied();
        if month.first == self.billing.open()
            && (locked.is_some() || self.billing.locked_range().is_some())
        {
            return locked;
        }
        if month.first < self.billing.open() || !self.is_hand_read(meter, month) {
            return None;
        }

        let first = self.period_start(meter, month.first).max(meter.from);
        let closing = self.closing_reading(meter, rule, first, month.last);
        let (last, end) = closing.unwrap_or((month.last.max(first.minus(1)), PeriodEnd::Month));
        Some(MeterPeriod { first, last, end })
    }

    /// Whether a meter is periodic, and has less than a day of interval data in a month.
    fn is_hand_read(&self, meter: &Meter, month: IntervalRange) -> bool {
        let registers = self
            .readings
            .since(meter.id, month.first)
            .map(|reading| reading.0);
        let energies = self
            .billing
            .energies(meter.id, month.into())
            .map(|entered| entered.interval);
        let mut values = registers.take_while(|at| *at <= month.last).chain(energies);
        self.billing.is_periodic(meter.id, month.last) && values.nth(DAY as usize - 1).is_none()
    }

    /// Where the period of the unclosed month that starts with `first` begins.
    fn period_start(&self, meter: &Meter, first: DeliveryInterval) -> DeliveryInterval {
        let open = self.billing.open();
        if first == open {
            return self.billing.first_unbilled(meter.id);
        }

        let before = first
            .minus(45 * DAY)
            .last_of_month(self.registry.utc_offset_minutes());
        let previous = self.meter_period(meter, (before.next().max(open), first.minus(1)));
        previous.map_or(first, |period| period.last.next())
    }

    /// The reading that ends the period from `first`, in the month of `within`.
    fn closing_reading(
        &self,
        meter: &Meter,
        rule: ReadingRule,
        first: DeliveryInterval,
        within: DeliveryInterval,
    ) -> Option<(DeliveryInterval, PeriodEnd)> {
        let offset = self.registry.utc_offset_minutes();
        let day = rule.closing_day(within, offset);
        let (early, late) = rule.closing_window(within, offset);

        let is_incidental =
            |at| at < first || self.changes_payers(meter, at) || self.is_replaced(meter.id, at);
        let rank = |at: &DeliveryInterval| {
            let since_day = i128::from(at.next().0) - i128::from(day.0);
            let days = since_day.div_euclid(DAY.into()).abs();
            (is_incidental(*at), days, since_day != 0, Reverse(*at))
        };
        let candidates = self.readings.since(meter.id, early.max(first.minus(1)));
        let nearest = candidates
            .map(|reading| reading.0)
            .take_while(|at| *at <= late)
            .min_by_key(rank)?;

        let closing = self.fit_to_payers(meter, nearest, within.last_of_month(offset))?;
        let end = if is_incidental(nearest) && closing.next() < day {
            PeriodEnd::Substitute
        } else {
            PeriodEnd::Reading
        };
        Some((closing, end))
    }

    /// A leaver has no later bill, and a successor no earlier one. So a change of payers between a
    /// reading and the month's `last` interval ends the period instead, if the meter was read then.
    fn fit_to_payers(
        &self,
        meter: &Meter,
        read: DeliveryInterval,
        last: DeliveryInterval,
    ) -> Option<DeliveryInterval> {
        let is_change = |at: &DeliveryInterval| self.changes_payers(meter, *at);
        let change = if read > last {
            IntervalRange::new(last, read.minus(1))
                .intervals()
                .find(is_change)
        } else {
            IntervalRange::new(read.next(), last)
                .intervals()
                .filter(is_change)
                .filter(|at| self.occupant(meter, *at).is_some())
                .last()
        };
        let Some(change) = change else {
            return Some(read);
        };

        let (next, _) = self.readings.since(meter.id, change).next()?;
        (next <= last.max(change)).then_some(next)
    }

    /// Whether a register is a device's last one, or its successor's first.
    fn is_replaced(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        let mut breaks = self.readings.breaks().since(meter, at);
        breaks.any(|(from, row)| from <= at.next() && row.last != row.start)
    }

    fn changes_payers(&self, meter: &Meter, after: DeliveryInterval) -> bool {
        self.payers(meter, after) != self.payers(meter, after.next())
    }

    /// A main meter has no payers.
    pub(super) fn payers(&self, meter: &Meter, at: DeliveryInterval) -> Payers {
        if !self.registry.meters().contains(&meter.id) {
            return Payers::default();
        }
        let parent = self.parent_meter(meter, at);
        Payers {
            occupant: self.occupant(meter, at),
            parent: parent.and_then(|parent| Some((parent.id, self.occupant(parent, at)?))),
        }
    }
}
