//! Chooses the flows for the picture of the park, and decides who sees which of them.

use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::BuildingId;
use wattle_ordered::{Map, Set};
use wattle_pages::frame::Viewer;
use wattle_pages::park::Flow;
use wattle_reports::park::flows::{FlowPeriod, Flows, ParkFlows, ParkTotals};
use wattle_reports::park::month::MonthFlows;
use wattle_reports::park::{Audience, ParkDay};

use super::flow::IntervalEnergy;
use super::today::Today;
use crate::api::books::with_park_books;
use crate::api::failure::Failure;
use crate::api::months::accounts;
use crate::api::{Api, green, reconciliation, year};

/// A period's flows with every building's figures, which must pass through
/// [`UnredactedFlows::seen_by`].
#[derive(Debug, Clone)]
pub(super) struct UnredactedFlows {
    period: FlowPeriod,
    public: ParkTotals,
    all: ParkTotals,
    buildings: Map<BuildingId, Flows>,
    /// What visitors see instead, if the landlord publishes totals that would be withheld.
    published: Option<(FlowPeriod, ParkTotals)>,
}

impl UnredactedFlows {
    /// The measured interval by day, and the day's totals once its sun has set.
    pub(super) fn live(
        energy: &IntervalEnergy,
        public: Option<Flow>,
        today: &Today,
    ) -> UnredactedFlows {
        let is_night = !energy.has_sun() && today.buildings.values().any(|it| it.solar.0 > 0);
        let day = is_night.then(|| UnredactedFlows::of_day(&today.day(Audience::Public), today));
        day.flatten().unwrap_or_else(|| UnredactedFlows {
            published: None,
            period: FlowPeriod::Live(energy.interval),
            public: energy.public_totals(public),
            all: energy.totals(),
            buildings: energy.by_building(),
        })
    }

    /// Only a day or a month is published, because the difference between an interval's generation
    /// and its trades would be the consumption of a plant's owner.
    pub(super) fn with_publication(mut self, today: &Today) -> UnredactedFlows {
        self.published = None;
        if today.is_published && self.public.solar.and(self.public.grid).is_none() {
            let whole = match self.period {
                FlowPeriod::Live(_) => UnredactedFlows::of_day(&today.day(Audience::Public), today),
                _ => Some(self.clone()),
            };
            self.published = whole.map(|it| (it.period, it.public.published(it.all)));
        }
        self
    }

    fn of_day(public: &ParkDay, today: &Today) -> Option<UnredactedFlows> {
        Some(UnredactedFlows {
            published: None,
            period: FlowPeriod::Day(public.first, *public.intervals.keys().next_back()?),
            public: ParkTotals::of_day(public),
            all: ParkTotals::of(today.buildings.values().sum()),
            buildings: today.buildings.clone(),
        })
    }

    /// Whether this is a measured interval that is still worth showing after the readings stop,
    /// which it is until an hour after its settlement.
    pub(super) fn is_recent(&self, next_settlement: DeliveryInterval) -> bool {
        let oldest = next_settlement.minus(DeliveryInterval::PER_HOUR);
        matches!(self.period, FlowPeriod::Live(at) if at >= oldest)
    }

    /// The month that ends with `last`, unless it has no account or is not traced yet.
    async fn closed(
        api: &Api,
        registry: &Registry,
        last: DeliveryInterval,
    ) -> Result<Option<UnredactedFlows>, Failure> {
        let offset = api.genesis.body().utc_offset_minutes;
        let month = LocalMonth::of(last, offset);
        let ids = registry.participants.iter().map(|it| it.id).collect();
        let latest = accounts(api, ids).await?.into_iter();
        let latest = latest.filter_map(|mut account| Some(account.invoices.pop()?.billing?.bill));
        let bills = Vec::from_iter(latest.filter(|it| it.month == month));
        if bills.is_empty() {
            return Ok(None);
        }

        let traced = green::closed_month(api, last).await?;
        let accounts = reconciliation::accounts(api, month..=month).await?;
        let own = bills.clone();
        let landlord = registry
            .month_terms
            .last()
            .map(|row| row.terms.residue_owner);
        let divided = with_park_books(api, move |books, _| {
            let traced = traced?;
            let figures = year::month(books, &accounts, &traced, 0, offset).figures;
            let account = accounts.whole(month)?.solar.as_ref()?;
            let changes = books.restatements(traced.range.into(), offset);
            Some(MonthFlows::new(&figures, account, &own, &changes, landlord))
        });
        let Some(divided) = divided.await? else {
            return Ok(None);
        };

        let mut buildings = Map::<BuildingId, Flows>::new();
        let mut undivided = Set::new();
        for (bill, flows) in bills.iter().zip(divided.tenants) {
            let own = buildings_of(registry, |tenant| tenant == bill.participant);
            match own.first().filter(|_| own.len() == 1) {
                Some(building) => *buildings.entry(*building).or_default() += flows,
                // A bill does not say in which of a tenant's buildings its energy flowed.
                None => undivided.extend(own),
            }
        }
        buildings.retain(|building, _| !undivided.contains(building));
        Ok(Some(UnredactedFlows {
            published: None,
            period: FlowPeriod::Month(month),
            public: divided.public,
            all: divided.all,
            buildings,
        }))
    }

    /// The office sees everything, and a tenant only the buildings that it has to itself.
    pub(super) fn seen_by(&self, viewer: Viewer, registry: &Registry) -> ParkFlows {
        let mut flows = ParkFlows::new(self.period, self.public);
        match viewer {
            Viewer::Visitor => {
                if let Some((period, totals)) = self.published {
                    flows = ParkFlows::new(period, totals);
                }
            }
            Viewer::Office => (flows.totals, flows.buildings) = (self.all, self.buildings.clone()),
            Viewer::Tenant(own) => {
                let hidden = buildings_of(registry, |tenant| tenant != own);
                let visible = buildings_of(registry, |tenant| tenant == own);
                flows.buildings.clone_from(&self.buildings);
                flows
                    .buildings
                    .retain(|id, _| visible.contains(id) && !hidden.contains(id));
            }
        }
        flows
    }
}

/// The buildings in which some tenants have or had a point.
fn buildings_of(registry: &Registry, is_wanted: impl Fn(ParticipantId) -> bool) -> Set<BuildingId> {
    let points = registry.points.iter().map(|it| &it.point);
    points
        .filter(|it| is_wanted(it.participant))
        .map(|it| it.building)
        .collect()
}

/// The picture of the last closed month, which only a close or the office changes.
#[derive(Default)]
pub(super) struct BilledMonth(Option<((DeliveryInterval, u64), UnredactedFlows)>);

impl BilledMonth {
    /// `open` is the start of the first month that is not closed.
    pub(super) async fn picture(
        &mut self,
        api: &Api,
        registry: &Registry,
        open: Option<DeliveryInterval>,
    ) -> Result<Option<UnredactedFlows>, Failure> {
        let Some(open) = open else {
            return Ok(None);
        };

        let version = (open, api.ask(|view| view.index.office_changed()).await?);
        if self.0.as_ref().is_none_or(|(cached, _)| *cached != version) {
            let picture = UnredactedFlows::closed(api, registry, open.minus(1)).await?;
            self.0 = picture.map(|it| (version, it));
        }
        Ok(self.0.as_ref().map(|(_, picture)| picture.clone()))
    }
}
