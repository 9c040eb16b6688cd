//! Maps order IDs to slab slots, using open addressing with a fixed hash for determinism.

use super::orders::{NONE, Orders};

/// Each run of this many consecutive IDs hashes to adjacent cells, for cache locality.
const RUN: u32 = 64;
const CELLS_MIN: usize = 1024;

/// A hash table whose cells hold only slab slots; lookups compare the ID stored in the slab.
/// Closing an order therefore needs no deletion: its stale cell points to a free or reused slot
/// until the next rebuild.
#[derive(Clone, Debug)]
pub(super) struct Ids {
    /// Slab slots, or `NONE` for empty cells. Once allocated, the length is a power of two.
    cells: Vec<u32>,
    used: usize,
    /// No open order has a greater id.
    greatest: u32,
    /// The hash shift: 32 minus log2 of the number of runs.
    shift: u32,
}

impl Ids {
    pub(super) const fn new() -> Self {
        Ids {
            cells: Vec::new(),
            used: 0,
            greatest: 0,
            shift: 32,
        }
    }

    /// The allocated memory, in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.cells.capacity() * size_of::<u32>()
    }

    /// The first cell to probe for an ID, by Fibonacci hashing of its run (Knuth, volume 3,
    /// section 6.4). The high bits of a product with 2^32 divided by the golden ratio spread
    /// consecutive runs so evenly that they rarely collide.
    #[inline]
    fn home(&self, id: u32) -> usize {
        let run = u64::from((id / RUN).wrapping_mul(0x9e37_79b9)) >> self.shift;
        run as usize * RUN as usize + (id % RUN) as usize
    }

    /// Whether an open order has this ID. An ID above all earlier ones needs no lookup.
    #[inline]
    pub(super) fn contains(&self, id: u32, orders: &Orders) -> bool {
        id <= self.greatest && self.get(id, orders).is_some()
    }

    /// The slab slot of an open order.
    #[inline]
    pub(super) fn get(&self, id: u32, orders: &Orders) -> Option<u32> {
        if self.cells.is_empty() {
            return None;
        }
        let mask = self.cells.len() - 1;
        let mut at = self.home(id);
        loop {
            let slot = self.cells[at & mask];
            if slot == NONE {
                return None;
            }
            let order = orders.get(slot);
            if order.id == id && order.quantity > 0 {
                return Some(slot);
            }
            at += 1;
        }
    }

    /// Indexes an order, which must already be in the slab.
    #[inline]
    pub(super) fn insert(&mut self, id: u32, slot: u32, orders: &Orders) {
        self.greatest = self.greatest.max(id);
        if self.used * 8 >= self.cells.len() * 5 {
            return self.rebuild(orders);
        }
        self.place(id, slot);
    }

    #[inline]
    fn place(&mut self, id: u32, slot: u32) {
        let mask = self.cells.len() - 1;
        let mut at = self.home(id) & mask;
        while self.cells[at] != NONE {
            at = (at + 1) & mask;
        }
        self.cells[at] = slot;
        self.used += 1;
    }

    /// Rebuilds the table from the open orders, with a load factor of at most one half.
    #[cold]
    fn rebuild(&mut self, orders: &Orders) {
        let count = orders.count() as usize;
        let cells = (count * 2).next_power_of_two().max(CELLS_MIN);
        if self.cells.len() == cells {
            self.cells.fill(NONE);
        } else {
            self.cells = Vec::new();
            self.cells = vec![NONE; cells];
        }
        self.used = 0;
        self.shift = 32 - (cells as u32 / RUN).trailing_zeros();
        for (slot, order) in orders.iter() {
            self.place(order.id, slot);
        }
    }
}
