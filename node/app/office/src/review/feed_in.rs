//! Names the plants whose effective feed-in price a plan moves.
//!
//! The ledger keeps a plant's own price between the park's export and feed-in prices, so a change
//! of either can move it.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_reports::labels::point_name;
use wattle_words::shown;

use super::Examiner;
use crate::plan::{Doubt, DoubtCode};

/// Every version of the prices that decide what a plant earns, by its first interval.
#[derive(Clone, PartialEq)]
struct Versions {
    /// The park's prices before any version.
    initial: ParkTerms,
    park: BTreeMap<DeliveryInterval, ParkTerms>,
    spot: BTreeMap<DeliveryInterval, Option<SpotTerms>>,
    own: BTreeMap<(PointId, DeliveryInterval), Option<Price>>,
}

/// A plant's lowest and highest price. They differ only if it follows the spot market.
#[derive(Clone, Copy, PartialEq)]
struct PriceRange {
    lowest: Price,
    highest: Price,
}

impl Examiner<'_> {
    pub(super) fn feed_in_prices(&mut self) {
        let registry = self.park.registry;
        let old = Versions::of(registry);
        let mut new = old.clone();
        for action in self.plan.corrected_inputs.iter().chain(&self.plan.actions) {
            new.apply(action.backdated().as_ref().unwrap_or(action));
        }
        if new == old {
            return;
        }

        let starts = new.starts();
        for row in &registry.points {
            let id = row.point.id;
            let is_priced = new.own.keys().any(|(point, _)| *point == id);
            let is_plant = is_priced || registry.plant_rating(&row.point) > 0;
            let active = starts.iter().map(|at| row.point.from.max(*at));
            let mut active = active.filter(|at| is_plant && row.until.is_none_or(|end| *at < end));
            let Some(from) = active.find(|at| old.price(id, *at) != new.price(id, *at)) else {
                continue;
            };

            let owner = ParticipantLabel::of(registry, row.point.participant);
            let owner = owner.name.unwrap_or_else(|| format!("#{}", owner.id));
            let plant = tr!("{0} ({1})", point_name(id), owner);
            let price = new.price(id, from);
            let change = tr!(
                "{0} → {1} from {2}",
                old.price(id, from).text(shown::price),
                price.text(shown::unit_price),
                self.park.time(from)
            );
            self.show(tr!("Feed-in price of {}", plant), change);

            if let Some(own) = new.own(id, from).filter(|it| !price.is_always(*it)) {
                let text = tr!(
                    "{0} has its own feed-in price of {1}, but would earn {2}, because no plant \
                     earns less than the park's export price or more than its feed-in price",
                    plant,
                    shown::price(own),
                    price.text(shown::unit_price)
                );
                self.raise([Doubt::mistake(DoubtCode::OwnFeedInOverridden, text)]);
            }
        }

        // A plant that the plan itself registers has no earlier price of its own.
        for ((id, from), price) in &new.own {
            let is_new = registry.points.iter().all(|it| it.point.id != *id);
            if is_new && price.is_some() {
                let price = new.price(*id, *from).text(shown::unit_price);
                self.show(tr!("Feed-in price of {}", point_name(*id)), price);
            }
        }
    }
}

impl Versions {
    fn of(registry: &Registry) -> Versions {
        let spot = registry.spot.iter().flat_map(|it| &it.terms);
        let own = registry
            .leases()
            .into_iter()
            .flat_map(|it| &it.feed_in_prices);
        Versions {
            initial: registry.terms,
            park: registry
                .fixed_terms
                .iter()
                .map(|it| (it.from, it.terms))
                .collect(),
            spot: spot.map(|it| (it.from, it.terms.clone())).collect(),
            own: own
                .map(|&(point, from, price)| ((point, from), price))
                .collect(),
        }
    }

    fn apply(&mut self, action: &Action) {
        match action {
            Action::SetTerms { from, terms } => {
                self.park.insert(*from, *terms);
            }
            Action::SetSpotTerms { from, terms } => {
                self.spot.insert(*from, terms.clone());
            }
            Action::Record(record) => {
                let own = record.feed_in_price();
                self.own
                    .extend(own.map(|it| ((it.point, it.from), it.price)));
            }
            _ => {}
        }
    }

    fn starts(&self) -> BTreeSet<DeliveryInterval> {
        let own = self.own.keys().map(|(_, from)| from);
        let all = self.park.keys().chain(self.spot.keys()).chain(own);
        all.copied().collect()
    }

    fn own(&self, point: PointId, at: DeliveryInterval) -> Option<Price> {
        let mut begun = self.own.range((point, DeliveryInterval(0))..=(point, at));
        begun.next_back().and_then(|(_, price)| *price)
    }

    fn price(&self, point: PointId, at: DeliveryInterval) -> PriceRange {
        let fixed = self.park.range(..=at).next_back();
        let fixed = fixed.map_or(self.initial, |(_, terms)| *terms);
        let spot = self.spot.range(..=at).next_back();
        let extremes = match spot.and_then(|(_, terms)| terms.as_ref()) {
            Some(spot) => [spot.floor, spot.cap].map(|market| spot.park(market, fixed.wheeling)),
            None => [fixed; 2],
        };

        let [lowest, highest] = extremes.map(|it| it.feed_in_of(self.own(point, at)));
        PriceRange { lowest, highest }
    }
}

impl PriceRange {
    fn is_always(self, price: Price) -> bool {
        self.lowest == price && self.highest == price
    }

    /// The price or the range, whose last number is shown by `last`.
    fn text(self, last: fn(Price) -> String) -> String {
        if self.lowest == self.highest {
            last(self.highest)
        } else {
            tr!("{0} to {1}", shown::price(self.lowest), last(self.highest))
        }
    }
}
