//! Time-versioned values: each applies from its start interval until the next one starts.

use crate::rows::table::Table;
use crate::rows::{Part, Rows};
use wattle_market::interval::DeliveryInterval;

/// Values keyed by the interval in which they take effect.
#[derive(Debug, Clone)]
pub(crate) struct InForce<V> {
    rows: Table<DeliveryInterval, V>,
}

impl<V: bincode::Encode> InForce<V> {
    /// Creates an empty table with the given table number.
    pub(crate) fn new(number: u8) -> InForce<V> {
        InForce {
            rows: Table::new(number),
        }
    }

    /// The value in force in an interval, or `None` before the first one starts.
    pub(crate) fn at(&self, interval: DeliveryInterval) -> Option<&V> {
        self.rows.floor(&interval).map(|(_, value)| value)
    }

    /// All values, earliest first.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &V)> {
        self.rows.iter()
    }

    /// Whether setting a value at `from` keeps the count within `most`. Replacing a value is always
    /// allowed.
    pub(crate) fn has_room(&self, from: DeliveryInterval, most: usize) -> bool {
        self.rows.len() < most || self.rows.contains(&from)
    }

    /// Sets the value from an interval on. Values that begin later stay.
    pub(crate) fn set(&mut self, from: DeliveryInterval, value: V) {
        self.rows.insert(from, value);
    }

    /// Drops values that are superseded at or before `next`.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval) {
        let begun = self.rows.range(..=next).map(|(from, _)| *from);
        // The last one is in force at `next`.
        let replaced: Vec<DeliveryInterval> = begun.rev().skip(1).collect();
        for from in replaced {
            self.rows.remove(&from);
        }
    }
}

impl<V: bincode::Encode + bincode::Decode<()>> Part for InForce<V> {
    fn tables<'a>(&'a self, found: &mut Vec<&'a dyn Rows>) {
        found.push(&self.rows);
    }

    fn tables_mut<'a>(&'a mut self, found: &mut Vec<&'a mut dyn Rows>) {
        found.push(&mut self.rows);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(values: &InForce<u8>) -> Vec<(u64, u8)> {
        let rows = values.iter();
        rows.map(|(from, value)| (from.0, *value)).collect()
    }

    #[test]
    fn scheduled_value_applies_until_the_next_value_starts() {
        let mut values = InForce::new(0);
        values.set(DeliveryInterval(20), 2);
        values.set(DeliveryInterval(10), 1);
        let at = |interval| values.at(DeliveryInterval(interval)).copied();
        assert_eq!(
            [9, 10, 19, 20, 99].map(at),
            [None, Some(1), Some(1), Some(2), Some(2)]
        );
    }

    #[test]
    fn pruning_drops_only_superseded_values() {
        let mut values = InForce::new(0);
        for (from, value) in [(10, 1), (20, 2), (30, 3)] {
            values.set(DeliveryInterval(from), value);
        }
        values.forget_before(DeliveryInterval(19));
        assert_eq!(kept(&values), [(10, 1), (20, 2), (30, 3)]);
        values.forget_before(DeliveryInterval(20));
        assert_eq!(kept(&values), [(20, 2), (30, 3)]);
        values.forget_before(DeliveryInterval(99));
        assert_eq!(kept(&values), [(30, 3)]);
    }

    #[test]
    fn full_table_accepts_a_replacement_but_no_new_row() {
        let mut values = InForce::new(0);
        values.set(DeliveryInterval(10), 1);
        assert!(values.has_room(DeliveryInterval(11), 2));
        assert!(!values.has_room(DeliveryInterval(11), 1));
        assert!(values.has_room(DeliveryInterval(10), 1));
    }
}
