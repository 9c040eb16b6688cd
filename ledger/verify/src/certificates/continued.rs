//! Initializes certificate accounting from a state, for verification that starts partway.

use super::{Books, REMEMBERED_INTERVALS, Shares, Uses};
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::PointSettlement;
use wattle_state::State;

impl Books {
    /// Reconstructs the books from a state. For a final interval, the consumption that certificates
    /// may still cover is stored in the state. For a provisional one, it is derived from the inputs
    /// kept for final settlement.
    pub(crate) fn from_state(state: &State) -> Books {
        let Some(course) = state.certificates.holdings.course() else {
            return Books::default();
        };

        let next = course.next;
        let settled = state.clock().next_settlement;
        let oldest = settled.minus(REMEMBERED_INTERVALS);
        let mut books = Books {
            is_open: true,
            ..Books::default()
        };

        let all = DeliveryInterval(u64::MAX - 1);
        for (place, bundle) in state.certificates.between(oldest, all) {
            books.bundle(place, bundle.held, bundle.stored);
        }
        let uncovered = state.certificates.holdings.claimable_between(oldest, all);
        for (place, open) in uncovered {
            let open = i128::from(open.0);
            let uses = Uses {
                own: open,
                taken: open,
            };
            books.uses.insert(place, uses);
        }

        let mut interval = next.max(oldest);
        while interval < settled {
            for (point, line) in state.provisional_lines(interval) {
                let line: &PointSettlement = &line;
                books.line((interval, point), line);
            }
            interval = interval.next();
        }

        books.hold_all(state);
        books
    }

    /// Loads the certificates, their holders, the battery lots and the pending monthly roll-ups.
    fn hold_all(&mut self, state: &State) {
        let certificates = &state.certificates;
        for (id, life) in certificates.holdings.lives() {
            let shares = Shares {
                held: life.held.0.into(),
                holders: Default::default(),
                gone: i128::from(life.held.0) - i128::from(life.active().0),
            };
            self.shares.insert(*id, shares);
        }
        for ((id, holder), quantity) in certificates
            .holdings
            .held_between(DeliveryInterval(0), DeliveryInterval(u64::MAX))
        {
            let held = quantity.0.into();
            let shares = self.shares.entry(id).or_insert_with(|| Shares {
                held,
                ..Shares::default()
            });
            shares.holders.insert(holder, held);
        }
        for ((point, origin), lot) in certificates.storage.all_lots() {
            if lot.green.0 > 0 {
                self.lots.insert((*origin, *point), lot.green.0.into());
            }
        }
        for (point, open) in certificates.months.open() {
            let (left, added) = open.tradable;
            self.months.insert(*point, (added.0.into(), left.0.into()));
        }
    }
}
