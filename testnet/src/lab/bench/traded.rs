//! The totals by which matching engines are compared.

/// The trade totals of a workload, including the prefill. All correct engines agree on them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Traded {
    /// How many fills.
    pub trades: u64,
    /// The quantity of all fills.
    pub quantity: u64,
}

impl Traded {
    pub(super) fn add(&mut self, quantity: u64) {
        self.trades += 1;
        self.quantity += quantity;
    }
}
