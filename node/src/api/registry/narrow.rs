//! The allow-list of the registry. Every struct is taken apart field by field, so that a new field
//! does not compile until somebody decides who may read it.

use std::collections::BTreeSet;

use wattle_client::api::{
    RegisteredBilling, RegisteredLeases, RegisteredPoint, RegisteredSettings, RegisteredSpot,
    Registry,
};
use wattle_formats::genesis::Genesis;
use wattle_formats::record::UtilityLines;
use wattle_formats::registration::{MeterId, ParticipantId, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::Price;

/// What a reader without an administrative role gets beside the park's nodes, rules and terms.
#[derive(Debug, Default)]
pub(super) struct Scope {
    /// Whether it gets every participant's name, and the calculations that every bill shows.
    is_tenant: bool,
    /// The points whose terms it gets.
    points: BTreeSet<PointId>,
    pub(super) meters: BTreeSet<MeterId>,
    tariffs: BTreeSet<TariffId>,
    /// The neighbors' plants that offer it a contract, whose feed-in price bounds that contract's.
    plants: BTreeSet<PointId>,
}

impl Scope {
    /// The tariffs of the genesis are the park's own. Any other belongs to those who pay it.
    pub(super) fn of_visitor(genesis: &Genesis) -> Scope {
        Scope {
            tariffs: genesis.body().tariffs.iter().map(|(id, _)| *id).collect(),
            ..Scope::default()
        }
    }

    pub(super) fn of_meters(meters: BTreeSet<MeterId>, genesis: &Genesis) -> Scope {
        Scope {
            meters,
            ..Scope::of_visitor(genesis)
        }
    }

    pub(super) fn of_tenant(
        tenant: ParticipantId,
        plants: BTreeSet<PointId>,
        registry: &Registry,
        genesis: &Genesis,
    ) -> Scope {
        let own = registry.points.iter().map(|row| &row.point);
        let own = own.filter(|point| point.participant == tenant);
        let points = BTreeSet::from_iter(own.clone().map(|point| point.id));

        let meters = places(registry).filter(|(_, point)| points.contains(point));

        let versions = registry.leases().into_iter().flat_map(|leases| {
            let current = leases.versions.iter().filter_map(|it| Some((it.0, it.2?)));
            current.chain(leases.replaced.iter().copied())
        });
        let leased = versions.filter(|(point, _)| points.contains(point));
        let mut tariffs = Scope::of_visitor(genesis).tariffs;
        tariffs.extend(
            own.map(|point| point.tariff)
                .chain(leased.map(|it| it.1.tariff)),
        );

        Scope {
            is_tenant: true,
            meters: meters.map(|(meter, _)| meter).collect(),
            points,
            tariffs,
            plants,
        }
    }

    /// The part of the whole registry that is within the scope.
    pub(super) fn narrow(&self, whole: &Registry, next_gate: DeliveryInterval) -> Registry {
        let Registry {
            park,
            display_name,
            participants,
            points,
            meters,
            boundary,
            month_terms,
            month_close_from,
            fair_from,
            nodes,
            tariffs,
            calendars,
            terms,
            fixed_terms,
            spot,
            capacity,
            grid,
            factor,
            rules,
            bounds,
            bounds_later,
            halted,
            billing,
            neighborhood: _,
            log,
        } = whole;

        let measured = places(whole).filter(|(meter, _)| self.meters.contains(meter));
        let measured = BTreeSet::from_iter(measured.map(|(_, point)| point));
        let points = Vec::from_iter(points.iter().filter_map(|row| self.point(row, &measured)));
        let holders = BTreeSet::from_iter(points.iter().map(|row| row.point.participant));
        Registry {
            park: *park,
            display_name: display_name.clone(),
            participants: only(participants, |it| {
                self.is_tenant || holders.contains(&it.id)
            }),
            points,
            meters: only(meters, |it| self.meters.contains(&it.id)),
            boundary: only(boundary, |it| self.meters.contains(&it.id)),
            month_terms: month_terms.clone(),
            month_close_from: *month_close_from,
            fair_from: *fair_from,
            nodes: nodes.clone(),
            tariffs: only(tariffs, |it| self.tariffs.contains(&it.id)),
            calendars: calendars.clone(),
            terms: if self.is_tenant {
                *terms
            } else {
                // The fairness cap would show the lowest retail price.
                let signed = fixed_terms.iter().rfind(|row| row.from <= next_gate);
                signed.map_or(*terms, |row| row.terms)
            },
            fixed_terms: fixed_terms.clone(),
            spot: spot.as_ref().map(|it| self.spot(it)),
            capacity: capacity.as_ref().map(|it| self.settings(it)),
            grid: grid.clone(),
            factor: factor.clone(),
            rules: rules.clone(),
            bounds: *bounds,
            bounds_later: *bounds_later,
            halted: *halted,
            billing: billing.as_ref().map(|it| self.billing(it)),
            neighborhood: None,
            log: *log,
        }
    }

    /// A meter or its reader gets how its point is connected, but none of its prices or dates.
    fn point(
        &self,
        row: &RegisteredPoint,
        measured: &BTreeSet<PointId>,
    ) -> Option<RegisteredPoint> {
        if self.is_tenant {
            return self.points.contains(&row.point.id).then(|| row.clone());
        }
        measured.contains(&row.point.id).then(|| RegisteredPoint {
            point: row.point.clone(),
            enrolled: false,
            ask_limit: Price::ZERO,
            bid_limit: None,
            retail: None,
            scheduled: None,
            until: None,
        })
    }

    fn spot(&self, spot: &RegisteredSpot) -> RegisteredSpot {
        let RegisteredSpot {
            terms,
            next,
            expected,
            recent,
            missing_since,
        } = spot;

        let mut terms = terms.clone();
        for formulas in terms.iter_mut().filter_map(|row| row.terms.as_mut()) {
            formulas.tariffs.retain(|(id, _)| self.tariffs.contains(id));
        }
        RegisteredSpot {
            terms,
            next: *next,
            expected: expected.clone(),
            recent: recent.clone(),
            missing_since: *missing_since,
        }
    }

    fn settings(&self, settings: &RegisteredSettings) -> RegisteredSettings {
        let RegisteredSettings {
            prices,
            contracts,
            leases,
            band_names,
            reading_day,
            derived_entries,
            uncited_corrections: _,
            sharing_rules,
            shared_energy,
            loss_balances,
            utility_lines,
            factors,
            plant_ratings,
            seller,
            payment_options,
        } = settings;

        RegisteredSettings {
            prices: prices.clone(),
            contracts: only(contracts, |it| self.points.contains(&it.point)),
            leases: leases.as_ref().map(|it| self.leases(it)),
            band_names: only(band_names, |it| self.tariffs.contains(&it.tariff)),
            reading_day: *reading_day,
            derived_entries: only(derived_entries, |it| self.meters.contains(&it.meter)),
            uncited_corrections: Vec::new(),
            sharing_rules: sharing_rules.clone(),
            shared_energy: only(shared_energy, |_| self.is_tenant),
            loss_balances: only(loss_balances, |_| self.is_tenant),
            utility_lines: utility_lines.iter().map(prices_of).collect(),
            factors: factors.clone(),
            plant_ratings: only(plant_ratings, |it| self.points.contains(&it.0)),
            seller: *seller,
            payment_options: payment_options.clone().filter(|_| self.is_tenant),
        }
    }

    fn leases(&self, leases: &RegisteredLeases) -> RegisteredLeases {
        let RegisteredLeases {
            from,
            versions,
            average_prices,
            inclusive_from,
            registers_from,
            replaced,
            reading_rules,
            solar_sharing_from,
            feed_in_prices,
        } = leases;

        RegisteredLeases {
            from: *from,
            versions: only(versions, |it| self.points.contains(&it.0)),
            average_prices: only(average_prices, |it| {
                self.is_tenant && self.tariffs.contains(&it.tariff)
            }),
            inclusive_from: *inclusive_from,
            registers_from: *registers_from,
            replaced: only(replaced, |it| self.points.contains(&it.0)),
            reading_rules: reading_rules.clone(),
            solar_sharing_from: *solar_sharing_from,
            feed_in_prices: only(feed_in_prices, |it| {
                self.points.contains(&it.0) || self.plants.contains(&it.0)
            }),
        }
    }

    fn billing(&self, billing: &RegisteredBilling) -> RegisteredBilling {
        let RegisteredBilling {
            from,
            meters,
            terms,
            overdue_approval,
        } = billing;

        RegisteredBilling {
            from: *from,
            meters: only(meters, |it| self.meters.contains(&it.meter)),
            terms: terms.clone(),
            overdue_approval: *overdue_approval,
        }
    }
}

/// Each point that a meter measures or has measured.
fn places(registry: &Registry) -> impl Iterator<Item = (MeterId, PointId)> {
    let registered = registry.meters.iter().map(|it| (it.id, it.point));
    let installed = registry.billing.iter().flat_map(|it| &it.meters);
    registered.chain(installed.flat_map(|it| it.points.iter().map(|place| (it.meter, place.1))))
}

fn only<T: Clone>(all: &[T], is_wanted: impl Fn(&T) -> bool) -> Vec<T> {
    all.iter().filter(|it| is_wanted(it)).cloned().collect()
}

/// A utility bill's prices and hours, without the park's quantities.
fn prices_of(lines: &UtilityLines) -> UtilityLines {
    UtilityLines {
        prices: lines.prices,
        windows: lines.windows.clone(),
        surcharge: lines.surcharge,
        ..UtilityLines::new(lines.month)
    }
}
