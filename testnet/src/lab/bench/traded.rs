//! The totals by which matching engines are compared.

/// What a run over a workload comes to, prefill included: equal for all engines that are right.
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
