//! Schedules flexible loads, and bids for their energy with a day-ahead block order.

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_agent::prelude::*;
use wattle_formats::registration::{Role, RuleSet};
use wattle_market::interval::{LocalQuarter, Timestamp};
use wattle_market::joint::Leg;
use wattle_market::limits::BUNDLE_LEGS_MAX;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_office::plan::order::block_placement;
use wattle_state::joint::joint_auction_due;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::{line, paragraph};

use super::history::SiteHistory;
use super::movable::MovableLoad;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// A hundredth of a yuan.
const CENT: i64 = Money::YUAN.0 / 100;

/// A part of a plan in which a load runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Run {
    name: String,
    from: DeliveryInterval,
    until: DeliveryInterval,
    energy: WattHours,
}

impl Run {
    /// Describes the run in one sentence.
    pub(super) fn text(&self, offset: i16) -> String {
        tr!(
            "{0} runs from {1} until {2} and uses {3} kWh.",
            self.name,
            wattle_words::moment::plain_text(self.from, offset),
            wattle_words::moment::plain_text(self.until, offset),
            shown::short_kwh(self.energy.0.into())
        )
    }
}

/// The flexible loads' windows, as input to the planner.
#[derive(Default)]
pub(super) struct Loads {
    names: Vec<String>,
    pub(super) windows: Vec<FlexibleLoad>,
    /// The windows of loads that past readings include.
    pub(super) existing: Vec<FlexibleLoad>,
}

impl Loads {
    pub(super) fn new(loads: &[MovableLoad], history: &SiteHistory) -> Loads {
        let mut all = Loads::default();
        for load in loads {
            for window in load.windows(history.now, history.offset) {
                all.names.push(load.name.clone());
                all.windows.push(window);
                all.existing.extend((!load.is_new).then_some(window));
            }
        }
        all
    }

    /// The runs of the loads whose window starts at `now`, which later plans no longer cover. A
    /// load that is part of a day-ahead bid runs as it was bid.
    pub(super) fn runs_starting_at(
        &self,
        plan: &Plan,
        now: DeliveryInterval,
        asked: &[&BidEnergy],
    ) -> Vec<Run> {
        let mut runs = Vec::new();
        for (place, window) in self.windows.iter().enumerate() {
            if window.earliest != now {
                continue;
            }
            let is_within = |run: &&Run| {
                run.name == self.names[place]
                    && run.from >= window.earliest
                    && run.until <= window.latest.next()
            };
            let known = asked.iter().flat_map(|asked| &asked.runs);
            let known: Vec<Run> = known.filter(is_within).cloned().collect();
            if known.is_empty() {
                runs.extend(self.runs_of(&[place], plan))
            } else {
                runs.extend(known)
            }
        }
        runs
    }

    /// The day-ahead bid for the loads whose window ends tomorrow, so that each is bid for once.
    /// `None` if the park has no day-ahead auction, the auction has passed, or no load runs.
    pub(super) fn day_ahead_bid(&self, plan: &Plan, history: &SiteHistory) -> Option<BlockBid> {
        let day = tomorrow(history);
        let ends = |place: &usize| {
            let latest = self.windows[*place].latest;
            (day..day.plus(DeliveryInterval::PER_DAY)).contains(&latest)
        };
        let places: Vec<usize> = (0..self.names.len()).filter(ends).collect();
        BlockBid::of(self.runs_of(&places, plan), history)
    }

    /// The runs of all loads. Consecutive intervals with the same power form one run.
    pub(super) fn runs(&self, plan: &Plan) -> Vec<Run> {
        let places: Vec<usize> = (0..self.names.len()).collect();
        self.runs_of(&places, plan)
    }

    fn runs_of(&self, places: &[usize], plan: &Plan) -> Vec<Run> {
        let mut runs: Vec<Run> = Vec::new();
        for place in places {
            let name = &self.names[*place];
            let first = runs.len();
            for step in &plan.steps {
                let energy = step.moved.get(*place).copied().unwrap_or(WattHours::ZERO);
                if energy <= WattHours::ZERO {
                    continue;
                }
                let until = step.from.plus(u64::from(step.quarters));
                let power = |run: &Run| run.energy.0 / (run.until.0 - run.from.0) as i64;
                let own = energy.0 / i64::from(step.quarters);
                match runs[first..].last_mut() {
                    Some(last) if last.until == step.from && (power(last) - own).abs() <= 1 => {
                        last.until = until;
                        last.energy.0 += energy.0;
                    }
                    _ => runs.push(Run {
                        name: name.clone(),
                        from: step.from,
                        until,
                        energy,
                    }),
                }
            }
        }
        runs
    }
}

/// The first interval of tomorrow.
fn tomorrow(history: &SiteHistory) -> DeliveryInterval {
    let today = LocalQuarter::of(history.now, history.offset).quarter_of_day;
    history
        .now
        .plus(DeliveryInterval::PER_DAY - u64::from(today))
}

/// The energy in a day-ahead bid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BidEnergy {
    /// The first interval of the day.
    pub(super) day: DeliveryInterval,
    /// The runs that need it.
    runs: Vec<Run>,
    /// Watt-hours by interval.
    needed: BTreeMap<u64, i64>,
}

impl BidEnergy {
    /// The energy bid for one interval.
    pub(super) fn at(&self, interval: DeliveryInterval) -> WattHours {
        WattHours(self.needed.get(&interval.0).copied().unwrap_or(0))
    }
}

/// An all-or-nothing day-ahead bid for tomorrow's runs, limited to their cost at grid prices.
pub(super) struct BlockBid {
    pub(super) asked: BidEnergy,
    /// When the auction is held.
    pub(super) due: Timestamp,
    /// The most that all of it may cost, in hundredths of a yuan, so that it is never above the
    /// grid's price.
    cents: i64,
}

impl BlockBid {
    fn of(runs: Vec<Run>, history: &SiteHistory) -> Option<BlockBid> {
        if !history.rules.contains(&RuleSet::JointAuction) {
            return None;
        }
        let day = tomorrow(history);
        let due = joint_auction_due(day);
        if history.park_time >= due {
            return None;
        }
        let hours = day.0..day.0 + DeliveryInterval::PER_DAY;
        // Concurrent loads share a leg, because the ledger accepts only one leg per interval.
        let mut needed: BTreeMap<u64, i64> = BTreeMap::new();
        for run in &runs {
            let energy = run.energy.0 / (run.until.0 - run.from.0) as i64;
            for at in run.from.0.max(hours.start)..run.until.0.min(hours.end) {
                *needed.entry(at).or_default() += energy;
            }
        }
        needed.retain(|_, energy| *energy > 0);
        if !(1..=BUNDLE_LEGS_MAX).contains(&needed.len()) {
            return None;
        }
        let mut most = 0;
        for (at, energy) in &needed {
            let at = DeliveryInterval(*at);
            let price = history.prices.at(at)?.buy.0 - history.wheeling.get(&at)?.0;
            most += i128::from(price.max(0)) * i128::from(*energy);
        }
        Some(BlockBid {
            asked: BidEnergy { day, runs, needed },
            due,
            cents: i64::try_from(most / i128::from(CENT)).ok()?,
        })
    }

    /// The command that places this bid.
    fn command(&self, point: u32, offset: i16) -> String {
        let mut legs = Vec::new();
        for (first, length, energy) in stretches(&self.asked.needed) {
            let at =
                wattle_words::moment::plain_text(DeliveryInterval(first), offset).replace(' ', "T");
            legs.push(format!("--leg {at}/{length}=buy:{energy}Wh"));
        }
        let yuan = self.cents / 100;
        let rest = self.cents % 100;
        let legs = legs.join(" ");
        format!("wattle bundle place --point {point} --limit -{yuan}.{rest:02} {legs}")
    }

    /// Signs and sends the bid. If it gets no outcome, it stays in the outbox and is resent first.
    pub(super) fn place(&self, point: u32, settings: &Settings) -> Result<(), Failure> {
        let park = Park::open(settings)?;
        let key = park.key(TENANT_KEY)?;
        if !matches!(park.role_of(&key.public())?, Role::Tenant(_)) {
            inform!(
                "{}",
                tr!("no day-ahead bid was placed: block orders require the tenant's own key")
            );
            return Ok(());
        }
        let leg = |(at, energy): (&u64, &i64)| Leg {
            interval: DeliveryInterval(*at),
            side: Side::Buy,
            quantity: WattHours(*energy),
        };
        let legs: Vec<_> = self.asked.needed.iter().map(leg).collect();
        let action = block_placement(PointId(point), &legs, Money(-self.cents * CENT));
        let recorded = park.submit_follow_up(&key, action)?;
        let energy: i64 = self.asked.needed.values().sum();
        let text = tr!(
            "day-ahead bid for {0} kWh, costing at most {1}",
            shown::short_kwh(energy.into()),
            shown::amount(Money(self.cents * CENT))
        );
        recorded.check().map_err(|it| it.with_subject(&text))?;
        inform!("{}", tr!("Placed: {}", text));
        Ok(())
    }
}

/// Groups consecutive intervals with equal energy into (first interval, count, energy of each).
fn stretches(needed: &BTreeMap<u64, i64>) -> Vec<(u64, u64, i64)> {
    let mut stretches: Vec<(u64, u64, i64)> = Vec::new();
    for (at, energy) in needed {
        match stretches.last_mut() {
            Some((first, length, of)) if *first + *length == *at && of == energy => *length += 1,
            _ => stretches.push((*at, 1, *energy)),
        }
    }
    stretches
}

/// The runs as a table, and the bundle for them.
pub(super) fn write(
    writer: &mut dyn Write,
    runs: &[Run],
    bid: Option<&BlockBid>,
    point: u32,
    history: &SiteHistory,
) -> io::Result<()> {
    if runs.is_empty() {
        return Ok(());
    }
    let mut table = Table::of([tr!("load"), tr!("from"), tr!("until"), ">kWh".to_owned()]);
    for run in runs {
        table.row(vec![
            run.name.clone(),
            wattle_words::moment::plain_text(run.from, history.offset),
            wattle_words::moment::plain_text(run.until, history.offset),
            shown::short_kwh(run.energy.0.into()),
        ]);
    }
    table.write(writer, "")?;
    writeln!(writer)?;
    if let Some(bid) = bid {
        let command = bid.command(point, history.offset);
        paragraph(
            writer,
            &tr!(
                "Tomorrow's energy may be cheaper within the park. To place an all-or-nothing \
                 bid, run:"
            ),
        )?;
        line(writer, &command)?;
        writeln!(writer)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-07-01 00:00 in Shanghai.
    const JULY: DeliveryInterval = DeliveryInterval(1_980_928);

    #[test]
    fn day_ahead_bid_is_made_before_noon_and_capped_at_the_grid_price() {
        let run = |from: u64, until: u64, energy| Run {
            name: "chargers".to_owned(),
            from: JULY.plus(from),
            until: JULY.plus(until),
            energy: WattHours(energy),
        };
        // Only the part of the first run after midnight counts.
        let runs = vec![run(92, 100, 80_000), run(98, 102, 20_000)];
        let wanted = |quarter, rules| {
            let history = SiteHistory::example(JULY.plus(quarter), rules);
            BlockBid::of(runs.clone(), &history)
        };
        let joint = vec![RuleSet::JointAuction];
        let found = wanted(40, joint.clone()).unwrap();
        assert_eq!(
            (found.asked.day, found.due),
            (JULY.plus(96), JULY.plus(48).start())
        );
        assert_eq!(found.asked.at(JULY.plus(98)), WattHours(15_000));
        // 60 kWh at 0.75, which is 0.80 less the wheeling charge.
        assert_eq!(
            found.command(3, 480),
            "wattle bundle place --point 3 --limit -45.00 --leg 2026-07-02T00:00/2=buy:10000Wh --leg \
             2026-07-02T00:30/2=buy:15000Wh --leg 2026-07-02T01:00/2=buy:5000Wh"
        );
        assert!(wanted(48, joint).is_none());
        assert!(wanted(40, Vec::new()).is_none());
    }

    #[test]
    fn consecutive_intervals_with_equal_demand_are_merged_into_one_range() {
        let needed = BTreeMap::from([(4, 10), (5, 10), (6, 30), (8, 30), (9, 30)]);
        assert_eq!(stretches(&needed), [(4, 2, 10), (6, 1, 30), (8, 2, 30)]);
    }
}
