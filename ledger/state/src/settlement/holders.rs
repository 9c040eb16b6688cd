//! The owners of an interval's points.

use crate::State;
use crate::journal::{AccountId, JournalEntry};
use crate::settlement::advance_to_point;
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{Account, PointInput, Posting};

/// The owner of each point in an interval, looked up once per settlement.
#[derive(Debug)]
pub(crate) struct Holders(Points<ParticipantId>);

impl Holders {
    /// The owner of a point.
    ///
    /// # Panics
    /// If the point takes no part in the interval.
    pub(crate) fn of(&self, point: PointId) -> ParticipantId {
        self.0[&point]
    }

    pub(crate) fn points(&self) -> &Points<ParticipantId> {
        &self.0
    }

    /// A point's index, as found by [`Points::place`].
    pub(crate) fn place(&self, point: PointId, near: &mut usize) -> usize {
        let place = self.0.place(point, near);
        place.expect("only points of the interval are posted to")
    }

    /// The journal entry that an interval's postings make.
    ///
    /// # Errors
    /// If the postings do not sum to zero.
    pub(crate) fn journal_entry(&self, postings: &[Posting]) -> Result<JournalEntry, String> {
        let mut of_points: Vec<Option<i128>> = vec![None; self.0.len()];
        let mut of_the_park = Vec::new();
        let mut near = 0;
        for posting in postings {
            let amount = i128::from(posting.amount.0);
            let account = match posting.account {
                Account::Point(point) => {
                    let place = self.place(point, &mut near);
                    *of_points[place].get_or_insert(0) += amount;
                    continue;
                }
                Account::Clearing => AccountId::Clearing,
                Account::Grid => AccountId::Grid,
                Account::Balancing => AccountId::Balancing,
                Account::Network => AccountId::Network,
            };
            of_the_park.push((account, amount));
        }
        let of_points = self.0.values().zip(of_points);
        let of_points = of_points.filter_map(|(holder, sum)| Some((holder, sum?)));
        let of_points = of_points.map(|(holder, sum)| (AccountId::Participant(*holder), sum));
        JournalEntry::of_sums(of_points.chain(of_the_park))
            .ok_or_else(|| "the postings do not sum to zero".to_owned())
    }
}

impl State {
    /// Looks up the owner of each point in `inputs`.
    pub(crate) fn holders(&self, inputs: &Points<PointInput>) -> Holders {
        let registered = self.registry.points().iter();
        let registered = registered.map(|(point, row)| (*point, row.participant));
        let mut registered = registered.peekable();
        let holder = |point: &PointId| {
            let holder = advance_to_point(&mut registered, *point);
            (*point, holder.expect("a pinned point stays registered"))
        };
        Holders(inputs.keys().map(holder).collect())
    }
}
