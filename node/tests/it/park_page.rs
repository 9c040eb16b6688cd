//! The park page's key figures, against values calculated by hand.

use regex::Regex;
use wattle_client::api::GreenPark;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterKind, ParticipantId, Role};
use wattle_formats::supply::SupplyOffer;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::units::Price;
use wattle_reports::park::Ratio;

use crate::market::{meter, order, tenant};
use crate::park::wait_for;
use crate::webhooks::{DAY, Site};

/// Tenants 1 to 3 use 10 kWh each. Each plant generates 12 kWh and sells 10 kWh to one of them.
fn site(plants: u32, by_contract: bool) -> Site {
    let site = Site::start(1, &[]);
    for id in (1..=3 + plants).map(ParticipantId) {
        site.tenant(id.0, MeterKind::Load, 100);
        site.registrar(Action::AddKey {
            key: tenant(id).public(),
            role: Role::Tenant(id),
        });
    }
    for (buyer, seller) in (1..=plants).map(|it| (ParticipantId(it), ParticipantId(3 + it))) {
        site.registrar(Action::RegisterMeter(meter(
            10 + buyer.0,
            seller,
            MeterKind::Generation,
            DAY,
        )));
        if by_contract {
            let offer = SupplyOffer {
                plant: PointId(seller.0),
                buyers: vec![(PointId(buyer.0), 1)],
                from: DAY,
                until: DAY.plus(96),
                notice_days: 0,
                sharing: Sharing::Static,
                price: SupplyPrice::Fixed(Price(700_000)),
                wheeling: None,
            };
            let contract = site.sign(&tenant(seller), Action::OfferSupply(offer));
            site.sign(&tenant(buyer), Action::AcceptSupply { contract });
            continue;
        }
        site.sign(&tenant(buyer), order(buyer, DAY, Side::Buy, 700_000));
        site.sign(&tenant(seller), order(seller, DAY, Side::Sell, 700_000));
    }
    site.advance_to(DAY.end());
    (1..=3 + plants).for_each(|meter| site.read(meter, DAY, if meter <= 3 { 10 } else { 0 }));
    (1..=plants).for_each(|plant| site.read(10 + plant, DAY, 12));
    site.advance_to(DAY.settlement_due());
    site
}

/// The way to zero carbon, then solar generation, trades, savings and CO2, and the annual ratios.
fn figures(site: &Site, key: Option<&SigningKey>) -> Vec<String> {
    let node = &site.nodes[0];
    let cookie = key.map(|key| {
        let ticket = node
            .client()
            .with_credentials(site.park.credentials(key))
            .session()
            .unwrap()
            .ticket;
        let open = ureq::get(format!("{}/open?ticket={ticket}", node.url()));
        let opened = open.config().max_redirects(0).build().call().unwrap();
        opened.headers()["set-cookie"].to_str().unwrap().to_owned()
    });
    let page = wait_for("the annual ratios", || {
        let request = ureq::get(node.url()).header("cookie", cookie.as_deref().unwrap_or(""));
        let page = request.call().unwrap().body_mut().read_to_string().unwrap();
        // Only the office gets the ratios of an open month.
        let is_office = key.is_some_and(|it| it.public() == site.park.treasurer.public());
        (!is_office || page.contains("targets")).then_some(page)
    });
    let start = "<b>|<b data-clean>|data-missing=\"[0-9]+\">|electricity has ";
    let end = "</b> <small>| %|% clean| kWh more| t/tce";
    let figure = Regex::new(&format!("(?:{start})([0-9.]+|–)(?:{end})")).unwrap();
    figure
        .captures_iter(&page)
        .map(|it| it[1].to_owned())
        .collect()
}

/// Each traded kWh saves 1 - 0.4155 - 0.05 CNY and avoids 0.42 kg.
#[test]
fn park_totals_are_public_when_there_are_three_plants() {
    for by_contract in [false, true] {
        assert_eq!(
            figures(&site(3, by_contract), None),
            ["36.00", "30.00", "16.04", "12.60"]
        );
    }
}

#[test]
fn generation_and_sales_of_a_parks_only_plant_are_hidden_from_visitors_and_tenants() {
    let site = site(1, false);
    for key in [None, Some(&tenant(ParticipantId(2)))] {
        assert_eq!(figures(&site, key), ["–"; 4]);
    }
    // Of 30 kWh, 12 are solar, and 15 more would make 90%. The other 18 count at 0.8325 kg/kWh.
    assert_eq!(
        figures(&site, Some(&site.park.treasurer)),
        [
            "40.0", "15", "1.75", "12.00", "10.00", "5.35", "4.20", "100.00", "40.00", "0.00"
        ]
    );
}

#[test]
fn park_page_targets_match_the_green_energy_report_thresholds() {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../cli/verdict/data/indicators.toml"
    );
    let report: toml::Table = std::fs::read_to_string(path).unwrap().parse().unwrap();
    let mut month = GreenPark::default();
    (month.generated.0, month.used.0) = (1, 1);
    for year in 2026..2060 {
        let names = [
            "self_use_of_generation",
            "self_use_of_use",
            "export_of_generation",
        ];
        for (name, ratio) in names
            .into_iter()
            .zip(Ratio::of_year(year, &[month]).unwrap())
        {
            let mut all = report[name]["thresholds"].as_array().unwrap().iter();
            let active = all.rfind(|it| {
                it.get("from_year").and_then(toml::Value::as_integer) <= Some(year.into())
            });
            let target = &active.unwrap()[if ratio.is_ceiling {
                "at_most"
            } else {
                "at_least"
            }];
            assert_eq!(target.as_integer().map(i128::from), Some(ratio.target));
        }
    }
}
