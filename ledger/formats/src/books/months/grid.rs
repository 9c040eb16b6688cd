//! The park's import from the grid, and the records that describe its connection.

use super::Books;
use super::account::BilledPeriod;
use crate::books::{ListedChange, MonthClose, Observed, narrow};
use crate::metering::BandWindow;
use crate::record::{DemandLine, Record};
use std::collections::BTreeSet;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::units::{Price, WattHours};

impl Books {
    pub(super) fn read_grid_record(&mut self, record: &Record) {
        if let Some(line) = record.demand_line() {
            let month = line.month;
            let watts = line.watts;
            let price = line.price;
            let is_new = self.demand_line(month) != Some(&line);
            // A demand line that repeats the bill's lines was listed with them.
            let repeated = self
                .utility_lines(month)
                .and_then(|lines| lines.demand_line());
            if is_new && self.closes.contains_key(&month) && repeated.as_ref() != Some(&line) {
                self.history.listed.push(ListedChange::DemandLine {
                    month,
                    watts,
                    price,
                });
            }
            let replaced = self.history.demand_lines.insert(month, line);
            if let Some(old) = replaced.filter(|_| is_new && self.closes.contains_key(&month)) {
                self.history.replaced_lines.entry(month).or_insert(old);
            }
        }
        if let Some((month, new)) = record.main_meter()
            && let Some(close) = self.closes.get_mut(&month)
            && close.sums.main_meter != Some(new)
        {
            let old = close.sums.main_meter.replace(new);
            self.history
                .listed
                .push(ListedChange::MainMeter { month, old, new });
        }
    }

    /// The latest demand line that was recorded for a month.
    pub fn demand_line(&self, month: LocalMonth) -> Option<&DemandLine> {
        self.history.demand_lines.get(&month)
    }

    /// The same, unless it only repeats lines that followed the month's approval.
    pub(super) fn demand_line_at_approval(&self, month: LocalMonth) -> Option<&DemandLine> {
        let latest = self.utility_lines(month);
        let late = latest.filter(|_| latest != self.utility.approved(month));
        let repeated = late.and_then(|lines| lines.demand_line());
        self.demand_line(month)
            .filter(|line| Some(*line) != repeated.as_ref())
    }

    /// The band totals to which a month's load curve is scaled, in the form of a demand line. Lines
    /// that followed the approval count only by their prices, so that their effect can be told.
    pub fn band_totals(&self, month: LocalMonth) -> Option<DemandLine> {
        let approved = self.utility.approved(month).map(|lines| {
            let mut line = DemandLine::new(month, 0, Price::ZERO);
            (line.bands, line.windows) = (lines.energies, lines.windows.clone());
            line
        });
        let all = [self.demand_line_at_approval(month).cloned(), approved];
        all.into_iter()
            .flatten()
            .find(|demand| demand.bands.is_some())
    }

    /// The utility's hours in the latest lines of a month and in the approved ones, if they have
    /// prices.
    pub fn priced_windows(&self, month: LocalMonth) -> Vec<&[BandWindow]> {
        let all = [self.utility_lines(month), self.utility.approved(month)];
        let priced = all.into_iter().flatten().filter(|lines| lines.has_prices());
        let mut windows = Vec::from_iter(priced.map(|lines| lines.windows.as_slice()));
        windows.dedup();
        windows
    }

    /// The import in a period within one month. For a whole month it is the main meter's, or the
    /// utility bill's if the main meter covers other days or none. Otherwise it is estimated from
    /// the points, and so lacks the losses.
    pub fn grid_import(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
        utc_offset_minutes: i16,
    ) -> Observed<WattHours> {
        let range = IntervalRange::from(period);
        let close = self
            .closes
            .get(&LocalMonth::of(range.first, utc_offset_minutes));
        let close = close.filter(|closed| range.span(closed.sums.range()) == range);
        // The ledger sums no import meters to zero.
        let metered = close.and_then(|closed| Some(closed.sums.main_meter?.0));
        let metered = metered.filter(|imported| imported.0 > 0);
        let billed = close.and_then(|closed| Some(closed.utility_bill.as_ref()?.imported));
        let is_shifted = close.is_some_and(|closed| self.is_main_meter_shifted(&closed.sums));
        let measured = metered.filter(|_| !is_shifted).or(billed);

        let estimated = || {
            // Intervals that are not settled yet, or that had no point, add nothing.
            let curve = Vec::from_iter(self.history.curve(range).flatten());
            let curve = Some(curve).filter(|values| !values.is_empty())?;
            let settled: i128 = curve.iter().map(|energy| i128::from(energy.0.max(0))).sum();
            let changes = self.restatements(period, utc_offset_minutes);
            let restated: i128 = changes
                .iter()
                .map(|change| change.energy().net_import())
                .sum();
            Some(WattHours(narrow((settled + restated).max(0))))
        };
        Observed::new(measured.or(metered).or_else(estimated), measured.is_some())
    }

    /// Whether the main meter is read by hand in a round that is not on the month's ends.
    fn is_main_meter_shifted(&self, close: &MonthClose) -> bool {
        let accounts = self
            .accounts
            .iter()
            .filter(|entry| entry.0.1 == close.month);
        let rows = Vec::from_iter(accounts.flat_map(|(_, account)| &account.meters));
        let billed = BTreeSet::from_iter(rows.iter().map(|row| row.meter));

        let is_shifted =
            |row: &&&BilledPeriod| row.period.distance(close.range()) >= DeliveryInterval::PER_DAY;
        let is_late_round = 2 * rows.iter().filter(is_shifted).count() > rows.len();
        let derivation = &self.history.derivation;
        (derivation.has_reading_day || is_late_round)
            && derivation.may_read_main_meter_by_hand(&billed, close.range().last)
    }
}
