//! What the ledger settled for a battery's point.

use wattle_agent::prelude::*;
use wattle_client::api::SettledLine;
use wattle_formats::books::Energy;
use wattle_market::settlement::PointSettlement;
use wattle_ordered::Map;

use super::args::PointArgs;
use super::history::SiteHistory;
use crate::shared::client::accounts::current_lines;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// A point's latest settlement of each interval, with all readings so far.
#[derive(Default)]
pub(super) struct Settlements {
    lines: Map<DeliveryInterval, PointSettlement>,
}

impl Settlements {
    /// Fetches the intervals from `from` up to and including `last`.
    pub(super) fn read(
        args: &PointArgs,
        history: &SiteHistory,
        from: DeliveryInterval,
        last: DeliveryInterval,
        settings: &Settings,
    ) -> Result<Settlements, Failure> {
        let (client, participant) = Park::open(settings)?.private_of(&args.who)?;
        let lines = current_lines(&client, participant, (from, last))?;

        let own = lines.iter().filter(|it| it.point == history.point);
        let latest = |it: &SettledLine| Some((it.interval, it.last()?.line));
        Ok(Settlements {
            lines: own.filter_map(latest).collect(),
        })
    }

    /// The interval after the last settled one.
    pub(super) fn end(&self) -> DeliveryInterval {
        let last = self.lines.keys().next_back();
        last.map_or(DeliveryInterval(0), |it| it.next())
    }

    /// An interval's energy cost.
    pub(super) fn cost(&self, at: DeliveryInterval) -> Option<Money> {
        Some(Money(-self.lines.get(&at)?.credit.0))
    }

    /// The grid's prices, with the mean price that the point itself paid or earned in their place.
    /// A simulation at these prices does not credit the battery with the gains of the pool.
    pub(super) fn rate(&self, at: DeliveryInterval, grid: Rate) -> Rate {
        // The cost of an order that missed the metered energy is no price of that energy.
        let is_priced = |it: &&PointSettlement| it.tranches.short.0 + it.tranches.long.0 == 0;
        let Some(line) = self.lines.get(&at).filter(is_priced) else {
            return grid;
        };

        match (line.need.0, line.surplus.0) {
            (need @ 1.., 0) => Rate {
                buy: Price(-line.credit.0 / need),
                ..grid
            },
            (0, surplus @ 1..) => Rate {
                sell: Price(line.credit.0 / surplus),
                ..grid
            },
            _ => grid,
        }
    }

    /// The stored energy that neighbors used before `until`, in place of the grid's.
    pub(super) fn supplied_to_neighbors(&self, until: DeliveryInterval) -> WattHours {
        let supplied = |(_, line): (_, &PointSettlement)| {
            let energy = Energy::of(line);
            let stored = i128::from(line.surplus.0 - line.green.surplus.0);
            (energy.sold - energy.exported).clamp(0, stored) as i64
        };
        WattHours(self.lines.range(..until).map(supplied).sum())
    }
}
