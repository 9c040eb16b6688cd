//! Initial settlement of one interval: converts pinned terms, trades and metered energy into
//! postings and certificates. The arithmetic is in `wattle_market::settlement`.

mod covers;
mod holders;
mod inputs;
mod run;

use crate::certificates::LastRun;
use crate::registry::Registry;
use crate::rows::groups::Groups;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::trading::price_index::Venue;
use crate::{Facts, State, table_number};
pub(crate) use holders::Holders;
pub use run::SettlementRun;
pub(crate) use run::{RunObserver, RunRules};
use std::iter::Peekable;
use wattle_formats::certificate::PointCertificates;
use wattle_formats::derived::{Fact, Run};
use wattle_formats::registration::{MeterKind, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{
    Account, ParkTerms, PointInput, PointTerms, Posting, PostingKind, Settlement,
};
use wattle_market::units::{Money, WattHours};

/// Terms pinned at gate closure and kept until the interval's last settlement. Final settlement can
/// replace these prices with spot, average or backdated ones.
#[derive(Debug, Clone)]
pub struct Pins {
    park: Table<DeliveryInterval, ParkTerms>,
    points: Groups<(DeliveryInterval, PointId), PointTerms>,
}

parts!(Pins { park, points });

impl Default for Pins {
    fn default() -> Pins {
        Pins {
            park: Table::new(table_number::PARK_PINS),
            points: Groups::new(table_number::POINT_PINS),
        }
    }
}

impl Pins {
    /// Whether each pinned point is registered.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let points = registry.points();
        let holds = self
            .points
            .scan()
            .all(|((_, point), _)| points.contains(&point));
        let what = "refers to an unregistered point";
        require(table_number::POINT_PINS, holds, what)
    }

    pub(crate) fn of_interval(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (PointId, &PointTerms)> {
        let range = (interval, PointId(0))..=(interval, PointId(u32::MAX));
        self.points
            .range(range)
            .map(|((_, point), terms)| (point, terms))
    }

    /// The park's pinned terms for an interval, if any point takes part in it.
    pub fn park(&self, interval: DeliveryInterval) -> Option<ParkTerms> {
        self.park.get(&interval).copied()
    }

    /// A point's pinned terms for an interval, if it takes part.
    pub fn point(&self, interval: DeliveryInterval, point: PointId) -> Option<PointTerms> {
        self.points.get(&(interval, point)).copied()
    }

    /// Whether no point takes part in any of these intervals.
    pub(crate) fn is_empty(&self, range: std::ops::Range<DeliveryInterval>) -> bool {
        self.park.range(range).next().is_none()
    }

    /// Removes an interval's pinned terms.
    pub(crate) fn forget(&mut self, interval: DeliveryInterval) {
        let all = (interval, 0)..=(interval, u64::MAX);
        self.points.remove_groups(all);
        self.park.remove(&interval);
    }
}

/// The inputs and results of an interval's initial settlement.
struct InitialRun {
    park: ParkTerms,
    inputs: Points<PointInput>,
    rules: RunRules,
    substituted: Points<Vec<MeterKind>>,
    holders: Holders,
    settled: Settlement,
    deliveries: Vec<SupplyDelivery>,
}

impl State {
    /// The terms that would be pinned for a point if the interval's gate closed now, or `None` if
    /// the point is inactive.
    pub fn terms_to_pin(&self, point: PointId, interval: DeliveryInterval) -> Option<PointTerms> {
        let row = self.registry.points().get(&point)?;
        let mut terms = self.registry.point_terms(row, interval)?;
        terms.enrolled = self.instruction(point, interval).enrolled;
        let offset = self.registry.utc_offset_minutes();
        let schedules = &self.trading.schedules;
        Some(schedules.apply(point, interval, offset, terms))
    }

    /// The number of intervals whose initial or final settlement is on hold for the registrar.
    pub fn held_intervals(&self) -> usize {
        let pinned = self.pins.park.range(..self.clock().next_settlement);
        // A successful last settlement removes the pins. A successful initial settlement that
        // awaits a final one stores its inputs.
        let is_held = |(interval, _): &(&DeliveryInterval, &ParkTerms)| {
            let is_last_to_come =
                self.rules_at(**interval).has_final_run() && !self.runs.is_final(**interval);
            !is_last_to_come || self.runs.of_interval(**interval).next().is_none()
        };
        pinned.filter(is_held).count()
    }

    /// Pins the terms of the park and of all points that are active in an interval.
    pub(crate) fn pin_terms(&mut self, interval: DeliveryInterval) {
        let offset = self.registry.utc_offset_minutes();
        let mut terms = self.registry.terms_of_points(interval);
        let is_fair = self.is_fair(interval);
        let excluded = wattle_ordered::Set::from_iter(self.excluded_points(interval));
        for (id, terms) in &mut terms {
            if is_fair {
                let instruction = self.instruction_or_default(*id, interval, excluded.contains(id));
                terms.enrolled = instruction.enrolled;
            }
            let schedules = &self.trading.schedules;
            *terms = schedules.apply(*id, interval, offset, *terms);
        }
        if terms.is_empty() {
            return;
        }
        self.pin_solar_rules(interval, &terms, excluded.iter().copied());
        let retail = terms.iter().map(|(_, terms)| terms.retail);
        let park = self.pinned_prices(interval, self.registry.terms_at(interval), retail);
        self.pins.park.insert(interval, park);
        let pins = terms.into_iter();
        let pins = pins.map(|(point, terms)| ((interval, point), terms));
        self.pins.points.insert_all(pins);
    }

    /// Pins points that still have trades after a backdated move-out.
    pub(crate) fn pin_departed(&mut self, interval: DeliveryInterval) {
        if !self.rules_at(interval).is_billing() {
            return;
        }
        let traders = self.orders.positions_of(interval).map(|(point, _)| point);
        for point in traders
            .filter(|point| self.pins.point(interval, *point).is_none())
            .collect::<Vec<_>>()
        {
            let terms = self.default_terms(self.point(point), interval);
            self.pins.points.insert((interval, point), terms);
            if self.pins.park(interval).is_none() {
                self.pins
                    .park
                    .insert(interval, self.registry.terms_at(interval));
            }
        }
    }

    /// Runs an interval's initial settlement. Returns whether it was settled or put on hold, which
    /// is false for an interval without points.
    pub(crate) fn settle(
        &mut self,
        interval: DeliveryInterval,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> bool {
        let (left_something, run) = self.run_initial(interval, observer, facts);
        let is_last = !self.rules_at(interval).has_final_run();
        if is_last && self.certificates.holdings.covers(interval) {
            self.finish_certificates(interval, run.as_ref(), facts);
        }
        if is_last && run.is_some() {
            self.pins.forget(interval);
        }
        self.forget_past();
        left_something
    }

    fn run_initial(
        &mut self,
        interval: DeliveryInterval,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> (bool, Option<LastRun>) {
        let Some(park) = self.pins.park(interval) else {
            return (false, None);
        };
        match self.post_initial(interval, park) {
            Ok(run) => {
                self.runs.keep(interval, &run.inputs);
                let lines = run.settled.points.values();
                let grid_alone = lines.map(|line| i128::from(line.grid_alone.0));
                self.count_postings(interval, &run.holders, &run.settled.postings, grid_alone);
                self.count_grid_use(interval, &run.inputs, &run.settled.points, 1);
                self.release_collateral(interval, &run.holders);
                self.hold_for_price(interval, &run);
                self.supplied_facts(interval, [&[], &run.deliveries], facts);
                self.settled_facts(interval, &run, facts);
                self.issue_certificates(interval, &run, facts);
                let price = run.settled.pool_price;
                let volume = run.settled.pool_volume;
                self.count_turnover(Venue::Pool, interval, price, volume);
                let inputs = run.inputs;
                observer.observe(|| {
                    Some(self.describe_run(interval, Run::Initial, park, inputs.clone(), run.rules))
                });
                let lines = run.settled.points;
                (true, Some(LastRun { inputs, lines }))
            }
            // Positions, pins and collateral stay for the registrar to resolve.
            Err(reason) => {
                facts.push((None, Fact::SettlementHeld { interval, reason }));
                (true, None)
            }
        }
    }

    /// Settles an interval and posts its journal entry. An error is the reason for holding it.
    fn post_initial(
        &mut self,
        interval: DeliveryInterval,
        park: ParkTerms,
    ) -> Result<InitialRun, String> {
        let (inputs, substituted) = self.settlement_inputs(interval);
        let rules = self.run_rules(interval, Run::Initial);
        let (settled, deliveries) = rules.settle(&park, &inputs)?;
        let holders = self.holders(&inputs);
        let entry = holders.journal_entry(&settled.postings)?;
        self.accounts
            .post(&entry)
            .map_err(|refusal| refusal.sentence().to_owned())?;
        Ok(InitialRun {
            park,
            inputs,
            rules,
            substituted,
            holders,
            settled,
            deliveries,
        })
    }

    pub(crate) fn point(&self, point: PointId) -> &Point {
        self.registry
            .points()
            .get(&point)
            .expect("a pinned point stays registered")
    }

    /// Removes the positions of an interval's settled points and releases their collateral.
    pub(crate) fn release_collateral(&mut self, interval: DeliveryInterval, holders: &Holders) {
        let mut near = 0;
        for (point, position) in self.orders.take_positions(interval) {
            match holders.points().place(point, &mut near) {
                Some(place) => {
                    let holder = *holders.points().at(place);
                    self.accounts.release(holder, position.reserved);
                }
                // A point without pinned terms was not settled. No valid log produces this state.
                None => self.orders.restore_position(interval, point, position),
            }
        }
    }

    fn settled_facts(&self, interval: DeliveryInterval, run: &InitialRun, facts: &mut Facts) {
        facts.extend(run.point_facts(interval));
        let postings = run.settled.postings.iter();
        let of_the_park = postings
            .filter(|posting| !matches!(posting.account, Account::Point(_)))
            .map(|posting| (posting.account, posting.kind, posting.amount));
        let fact = Fact::IntervalSettled {
            interval,
            run: Run::Initial,
            terms: run.park,
            factor: self.registry.factor_at(interval).clone(),
            pool_price: run.settled.pool_price,
            pool_volume: run.settled.pool_volume,
            postings: of_the_park.collect(),
        };
        facts.push((None, fact));
    }

    fn issue_certificates(
        &mut self,
        interval: DeliveryInterval,
        run: &InitialRun,
        facts: &mut Facts,
    ) {
        let InitialRun {
            settled, holders, ..
        } = run;
        let lines = settled.points.iter();
        let bundles = lines.map(|(point, line)| (*point, PointCertificates::of(line)));
        let bundles: Vec<(PointId, PointCertificates)> = bundles
            .filter(|(_, bundle)| bundle.issued != WattHours::ZERO)
            .collect();
        self.certificates.issue_all(interval, &bundles);

        for (point, bundle) in bundles {
            let fact = Fact::CertificateIssued {
                interval,
                point,
                quantity: bundle.issued,
                self_used: bundle.self_used,
                stored: bundle.stored,
                lost: bundle.lost,
                sent: bundle.sent,
                held: bundle.held,
            };
            facts.push((Some(holders.of(point)), fact));
        }

        for transfer in &settled.transfers {
            for end in [transfer.from, transfer.to] {
                let fact = Fact::CertificateDelivered {
                    interval,
                    from: transfer.from,
                    to: transfer.to,
                    quantity: transfer.quantity,
                };
                facts.push((Some(holders.of(end)), fact));
            }
        }
    }
}

/// Postings of one point, in their order.
pub(crate) type PointPostings = Vec<(PostingKind, Money)>;

/// An interval's postings by point, without the park's own.
pub(crate) fn by_point(postings: &[Posting], holders: &Holders) -> Points<PointPostings> {
    let mut by_point = holders.points().map(|_| PointPostings::new());
    let mut near = 0;
    for posting in postings {
        if let Account::Point(point) = posting.account {
            let place = holders.place(point, &mut near);
            by_point.at_mut(place).push((posting.kind, posting.amount));
        }
    }
    by_point
}

impl InitialRun {
    /// Builds one settlement fact for each point.
    fn point_facts(&self, interval: DeliveryInterval) -> Vec<(Option<ParticipantId>, Fact)> {
        let by_point = by_point(&self.settled.postings, &self.holders).into_iter();
        let lines = self.settled.points.values().zip(self.inputs.values());
        let mut facts = Vec::with_capacity(self.inputs.len());
        for ((point, postings), (line, input)) in by_point.zip(lines) {
            let fact = Fact::PointSettled {
                interval,
                point,
                run: Run::Initial,
                terms: input.terms,
                substituted: self.substituted.get(&point).cloned().unwrap_or_default(),
                line: Box::new(*line),
                postings,
            };
            facts.push((Some(self.holders.of(point)), fact));
        }
        facts
    }
}

/// One step of a merge join: advances `rows` to `point` and returns its row, if any. Both the rows
/// and successive calls must be in ascending point order.
pub(crate) fn advance_to_point<T>(
    rows: &mut Peekable<impl Iterator<Item = (PointId, T)>>,
    point: PointId,
) -> Option<T> {
    while rows.next_if(|(at, _)| *at < point).is_some() {}
    let row = rows.next_if(|(at, _)| *at == point);
    row.map(|(_, row)| row)
}
