//! One side's price levels, sorted by rank with the best last. Each is a FIFO queue of orders.
//!
//! The price range is too large for an array indexed by price, so levels are stored in sorted
//! blocks under a sorted index. An emptied level stays in place, because its price is likely to be
//! quoted again. Empty levels are removed in one sweep when there are too many.

use super::orders::{NONE, Orders};

/// Levels in a block, one for each bit of its `occupied`.
const BLOCK: usize = 64;
/// The minimum size of the level cache.
const CACHE_MIN: usize = 64;
/// How far the level count may exceed the peak number of resting orders. At least this many levels
/// are therefore inserted between two sweeps of the empty ones.
const VACANT_MAX: usize = 256;
/// A sentinel rank: a bid above every valid price.
const NO_RANK: u32 = u32::MAX >> 1;

/// The ends of a level's linked list of orders. `tail` is meaningless if `head` is `NONE`.
#[derive(Clone, Copy, Debug)]
struct Queue {
    head: u32,
    tail: u32,
}

const VACANT: Queue = Queue {
    head: NONE,
    tail: NONE,
};

#[derive(Clone, Debug)]
struct Block {
    count: usize,
    /// A bit mask of the levels that may have orders. A clear bit means that the level is empty.
    occupied: u64,
    /// Ascending; `NO_RANK` from `count` on.
    ranks: [u32; BLOCK],
    queues: [Queue; BLOCK],
}

/// An index entry: a block and its lowest rank. The first block also takes all lower ranks.
#[derive(Clone, Copy, Debug)]
struct Entry {
    first: u32,
    block: u32,
}

/// A level's block, with its offset in the low bits. Valid until a level is added.
#[derive(Clone, Copy, Debug)]
pub(super) struct LevelPosition(u32);

impl LevelPosition {
    fn new(block: u32, at: usize) -> LevelPosition {
        LevelPosition(block * BLOCK as u32 + at as u32)
    }

    #[inline]
    fn block(self) -> usize {
        self.0 as usize / BLOCK
    }

    #[inline]
    fn at(self) -> usize {
        self.0 as usize % BLOCK
    }
}

/// The levels of one side.
#[derive(Clone, Debug)]
pub(super) struct Ladder {
    /// An upper bound on the rank of any level with orders.
    best: u32,
    /// No entry beyond this one has a level with orders.
    top: usize,
    /// Levels in all blocks, vacant ones included.
    count: usize,
    entries: Vec<Entry>,
    blocks: Vec<Block>,
    /// A direct-mapped cache of level positions, indexed by a hash of the rank. Its length is zero
    /// or a power of two. Entries may be stale, so lookups check the level's rank.
    level_cache: Vec<LevelPosition>,
    /// The hash shift: 32 minus log2 of the cache's length.
    shift: u32,
}

impl Ladder {
    pub(super) const fn new() -> Self {
        Ladder {
            best: 0,
            top: 0,
            count: 0,
            entries: Vec::new(),
            blocks: Vec::new(),
            level_cache: Vec::new(),
            shift: 32,
        }
    }

    /// The allocated memory, in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.entries.capacity() * size_of::<Entry>()
            + self.blocks.capacity() * size_of::<Block>()
            + self.level_cache.capacity() * size_of::<LevelPosition>()
    }

    /// Whether an order might rest at `rank` or above. There are no false negatives.
    #[inline]
    pub(super) fn may_reach(&self, rank: u32) -> bool {
        self.best >= rank
    }

    /// The best level with orders. Marks the empty levels it passes, so that later calls skip them.
    #[inline]
    pub(super) fn best(&mut self) -> Option<LevelPosition> {
        while let Some(entry) = self.entries.get(self.top) {
            let block = &mut self.blocks[entry.block as usize];
            while block.occupied != 0 {
                let at = 63 - block.occupied.leading_zeros() as usize;
                if block.queues[at].head != NONE {
                    self.best = block.ranks[at];
                    return Some(LevelPosition::new(entry.block, at));
                }
                block.occupied &= !(1 << at);
            }
            if self.top == 0 {
                break;
            }
            self.top -= 1;
        }
        self.best = 0;
        None
    }

    /// Rank and oldest order of each level that has orders, the best first.
    pub(super) fn levels(&self) -> impl Iterator<Item = (u32, u32)> {
        let entries = self.entries.iter().take(self.top + 1).rev();
        entries.flat_map(|entry| {
            let block = &self.blocks[entry.block as usize];
            let levels = block
                .ranks
                .iter()
                .zip(&block.queues)
                .take(block.count)
                .rev();
            let levels = levels.map(|(rank, queue)| (*rank, queue.head));
            levels.filter(|(_, head)| *head != NONE)
        })
    }

    /// Rank and oldest order of a level.
    #[inline]
    pub(super) fn level(&self, place: LevelPosition) -> (u32, u32) {
        let block = &self.blocks[place.block()];
        (block.ranks[place.at()], block.queues[place.at()].head)
    }

    /// Makes `slot` the oldest order of a level whose older ones were filled.
    #[inline]
    pub(super) fn set_head(&mut self, place: LevelPosition, slot: u32, orders: &mut Orders) {
        self.blocks[place.block()].queues[place.at()].head = slot;
        if slot != NONE {
            orders.get_mut(slot).previous = NONE;
        }
    }

    /// Appends an order to its price level.
    #[inline]
    pub(super) fn push(&mut self, slot: u32, orders: &mut Orders) {
        let rank = orders.get(slot).rank;
        let place = match self.cached_level(rank) {
            Some(place) => place,
            None => self.find_or_insert(rank, orders),
        };
        let block = &mut self.blocks[place.block()];
        let queue = &mut block.queues[place.at()];
        let previous = if queue.head == NONE { NONE } else { queue.tail };
        queue.tail = slot;
        let order = orders.get_mut(slot);
        (order.next, order.previous) = (NONE, previous);
        if previous != NONE {
            orders.get_mut(previous).next = slot;
            return;
        }
        queue.head = slot;
        block.occupied |= 1 << place.at();
        if rank > self.best {
            self.best = rank;
            self.top = self.entry_of(rank);
        }
    }

    /// Removes an order from any position in its level's queue.
    #[inline]
    pub(super) fn unlink(&mut self, slot: u32, orders: &mut Orders) {
        let order = *orders.get(slot);
        if order.previous != NONE {
            orders.get_mut(order.previous).next = order.next;
        }
        if order.next != NONE {
            orders.get_mut(order.next).previous = order.previous;
        }
        if order.previous != NONE && order.next != NONE {
            return;
        }
        let place = self
            .cached_level(order.rank)
            .or_else(|| self.find(order.rank));
        let place = place.expect("the level of a resting order is there");
        let queue = &mut self.blocks[place.block()].queues[place.at()];
        if order.previous == NONE {
            queue.head = order.next;
        }
        if order.next == NONE {
            queue.tail = order.previous;
        }
    }

    /// Looks up a rank's level in the cache.
    #[inline]
    fn cached_level(&self, rank: u32) -> Option<LevelPosition> {
        let place = *self.level_cache.get(self.cache_index(rank))?;
        let block = &self.blocks[place.block()];
        (block.ranks[place.at()] == rank).then_some(place)
    }

    /// Fibonacci hashing, as for ids.
    #[inline]
    fn cache_index(&self, rank: u32) -> usize {
        (u64::from(rank.wrapping_mul(0x9e37_79b9)) >> self.shift) as usize
    }

    /// The index entry of the block that holds a rank, or into which it would be inserted.
    #[inline]
    fn entry_of(&self, rank: u32) -> usize {
        if self.entries.len() < 2 {
            return 0;
        }
        let after = self.entries.partition_point(|entry| entry.first <= rank);
        after.saturating_sub(1)
    }

    fn find(&self, rank: u32) -> Option<LevelPosition> {
        let entry = self.entries.get(self.entry_of(rank))?;
        let block = &self.blocks[entry.block as usize];
        let at = block.position(rank);
        (at < block.count && block.ranks[at] == rank).then(|| LevelPosition::new(entry.block, at))
    }

    #[inline(never)]
    fn find_or_insert(&mut self, rank: u32, orders: &Orders) -> LevelPosition {
        let place = match self.find(rank) {
            Some(place) => place,
            None => self.insert(rank, orders),
        };
        if self.count > self.level_cache.len() {
            let length = self.count.next_power_of_two().max(CACHE_MIN);
            // Position 0 is a safe filler: it exists, and lookups check the rank.
            self.level_cache = vec![LevelPosition(0); length];
            self.shift = 32 - length.trailing_zeros();
        }
        let at = self.cache_index(rank);
        self.level_cache[at] = place;
        place
    }

    /// Inserts an empty level for a rank that has none.
    fn insert(&mut self, rank: u32, orders: &Orders) -> LevelPosition {
        if self.count > orders.count_max() + VACANT_MAX {
            self.sweep();
        }
        if self.entries.is_empty() {
            let block = self.add_block();
            self.entries.push(Entry { first: rank, block });
        }
        let mut found = self.entry_of(rank);
        if self.blocks[self.entries[found].block as usize].count == BLOCK {
            self.split(found);
            found = self.entry_of(rank);
        }
        let entry = &mut self.entries[found];
        let block = &mut self.blocks[entry.block as usize];
        let at = block.position(rank);
        block.insert(at, rank, VACANT);
        entry.first = block.ranks[0];
        self.count += 1;
        LevelPosition::new(entry.block, at)
    }

    /// Moves the higher-ranked half of a full block into a new block.
    fn split(&mut self, found: usize) {
        let block = self.add_block();
        let lower = &mut self.blocks[self.entries[found].block as usize];
        let from = lower.clone();
        lower.truncate(BLOCK / 2);
        let upper = &mut self.blocks[block as usize];
        for at in BLOCK / 2..BLOCK {
            upper.insert(upper.count, from.ranks[at], from.queues[at]);
        }
        let first = upper.ranks[0];
        self.entries.insert(found + 1, Entry { first, block });
        self.top = self.entries.len() - 1;
    }

    fn add_block(&mut self) -> u32 {
        self.blocks.reserve_exact(self.blocks.len() / 8 + 1);
        self.blocks.push(Block::EMPTY);
        (self.blocks.len() - 1) as u32
    }

    /// Drops all empty levels, and repacks the rest into blocks that are three quarters full.
    fn sweep(&mut self) {
        let old = std::mem::take(&mut self.blocks);
        let entries = std::mem::take(&mut self.entries);
        // Rebuilding the blocks invalidates the cached positions.
        self.level_cache.clear();
        (self.count, self.top) = (0, 0);
        for entry in entries {
            let block = &old[entry.block as usize];
            for at in (0..block.count).filter(|at| block.queues[*at].head != NONE) {
                if self.count.is_multiple_of(BLOCK * 3 / 4) {
                    let first = block.ranks[at];
                    let block = self.add_block();
                    self.entries.push(Entry { first, block });
                    self.top = self.entries.len() - 1;
                }
                let last = self.blocks.last_mut().expect("one was just added");
                last.insert(last.count, block.ranks[at], block.queues[at]);
                self.count += 1;
            }
        }
    }
}

impl Block {
    const EMPTY: Block = Block {
        count: 0,
        occupied: 0,
        ranks: [NO_RANK; BLOCK],
        queues: [VACANT; BLOCK],
    };

    /// How many ranks are below `rank`.
    #[inline]
    fn position(&self, rank: u32) -> usize {
        self.ranks[..self.count].partition_point(|other| *other < rank)
    }

    /// Inserts a level at `at`. The block must not be full.
    fn insert(&mut self, at: usize, rank: u32, queue: Queue) {
        self.ranks.copy_within(at..self.count, at + 1);
        self.queues.copy_within(at..self.count, at + 1);
        (self.ranks[at], self.queues[at]) = (rank, queue);
        self.count += 1;
        let below = (1 << at) - 1;
        let bit = u64::from(queue.head != NONE) << at;
        self.occupied = (self.occupied & below) | bit | (self.occupied & !below) << 1;
    }

    fn truncate(&mut self, count: usize) {
        self.ranks[count..].fill(NO_RANK);
        self.count = count;
        self.occupied &= (1 << count) - 1;
    }
}
