//! Enters what happens to meters and tenants, each shortly after it happened.

use std::collections::BTreeMap;

use wattle_client::api::GatewayMeter;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterId, Participant, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::plan::adoption::{self, Opening};

use super::super::super::office::at;
use super::super::life::{Change, Display, Event, Place};
use super::{Clerk, asset, kwh, time};

const LATEST: DeliveryInterval = DeliveryInterval(u64::MAX);

/// The fields of a form that state a display, as a total and by band.
fn display_fields(total: &str, band: &str, display: Display) -> String {
    let bands = (0..).zip(display.bands_wh);
    let bands = bands.map(|(number, energy): (u8, _)| format!("&{band}{number}={}", kwh(energy)));
    format!("&{total}={}", kwh(display.total_wh())) + &String::from_iter(bands)
}

impl Clerk<'_> {
    pub(in super::super) fn meter(&self, place: Place) -> MeterId {
        self.office.at_counter(|park, _| {
            let mut installed = park.registry.billing.iter().flat_map(|rules| &rules.meters);
            let found = installed.find(|meter| meter.setup(LATEST).asset == Some(asset(place)));
            found.unwrap().meter
        })
    }

    pub(super) fn point(&self, place: Place) -> PointId {
        let meter = self.meter(place);
        self.office
            .at_counter(|park, _| park.installed(meter).unwrap().point(LATEST).unwrap())
    }

    pub(in super::super) fn enter(&mut self, event: Event) {
        let now = event.at + 1;
        self.office.advance(&time(now));
        self.upload_curves(event.at);

        let Event { place, .. } = event;
        let last = self.displays[&place][event.at];
        match event.change {
            Change::Added {
                from,
                start_wh,
                is_known,
            } => {
                self.import_list(from, |site| site == place.0);
                self.adopt(place.0, now, WattHours(start_wh), is_known);
            }
            Change::Replaced { start_wh, ratio } => {
                let start = self.displays[&place][now];
                assert_eq!(start.total_wh(), start_wh);
                self.submit_form(&format!(
                    "form=replacement&meter={}&at={}&ratio={ratio}{}{}",
                    self.meter(place),
                    time(event.at),
                    display_fields("last", "last", last),
                    display_fields("start", "start", start),
                ));
            }
            Change::Reset => {
                let reviewed = self.office.desk().action(Action::ResetRegister {
                    meter: self.meter(place),
                    interval: at(&time(event.at)),
                    last: WattHours(last.total_wh()),
                    start: WattHours::ZERO,
                });
                self.sign(&reviewed);
            }
            Change::Silent { .. } => {}
            Change::MovedOut => self.move_out(place.0, event.at),
        }
    }

    fn submit_form(&mut self, query: &str) {
        let reviewed = self.office.desk().task(&format!("{query}&reason=upkeep"));
        self.sign(&reviewed);
    }

    /// Adopts a site's interval meters from their gateway, with their opening register. Nobody
    /// may know that of the last one.
    fn adopt(&mut self, site: usize, now: usize, opening: WattHours, is_known: bool) {
        let desk = self.office.desk();
        let park = desk.park();
        let meters = self.meters();
        let own = meters.filter(|(place, meter)| place.0 == site && !meter.is_hand_read);
        let offers = Vec::from_iter(own.map(|(place, _)| {
            let id = self.meter(place);
            let mut registered = park.registry.meters.iter();
            let kind = registered.find(|meter| meter.id == id).unwrap().kind;
            let key = SigningKey::from_seed(&[200 + id.0 as u8; 32]).public();
            let register = WattHours(self.displays[&place][now].total_wh());
            GatewayMeter::new(id, kind, key, register, park.now.start())
        }));

        let stated = offers
            .iter()
            .map(|offer| (offer.meter, Opening::Stated(opening)));
        let mut openings = BTreeMap::from_iter(stated);
        if let Some(last) = openings.values_mut().next_back().filter(|_| !is_known) {
            *last = Opening::Unknown;
        }
        let answers = adoption::Answers {
            openings,
            ratios: BTreeMap::from_iter(offers.iter().map(|offer| {
                (
                    offer.meter,
                    park.installed(offer.meter).unwrap().ratio(park.now),
                )
            })),
            ..adoption::Answers::default()
        };
        let plan = adoption::plan(&offers, &answers, park, &desk.records());
        let reviewed = desk.review(plan.unwrap());
        self.sign(&reviewed);
    }

    /// Hands a site to a new tenant, with the final readings of its hand-read meters.
    fn move_out(&mut self, site: usize, day: usize) {
        let id = ParticipantId(100 + site as u32);
        let name = format!("successor {site}");
        self.office
            .submit(Action::RegisterParticipant(Participant { id, name }));

        let mut query = format!(
            "form=move-out&point={}&from={}&successor={id}",
            self.point((site, 0)).0,
            &time(day)[..10]
        );
        for (place, _) in self.meters().filter(|(place, _)| place.0 == site) {
            let meter = self.meter(place);
            let total = format!("register{meter}");
            query += &display_fields(&total, &format!("band{meter}-"), self.displays[&place][day]);
        }
        self.submit_form(&query);
    }
}
