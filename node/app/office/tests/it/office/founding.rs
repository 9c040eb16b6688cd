//! New parks without tenants, an hour before their first interval.

use wattle_defaults::park::{self, AdministrativeKeys, TARIFF};
use wattle_defaults::province::Province;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::record::{HandReadPool, ReadingRule};
use wattle_formats::registration::NodeId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_office::plan::prices::name_bands;
use wattle_testkit::{Driver, Node};

use super::{Office, key};

const NODE: NodeId = NodeId(1);

impl Office {
    /// A park with the default rules.
    pub(crate) fn empty(first: DeliveryInterval, edition: u32) -> Office {
        let genesis = Genesis::sign(&body(first), &park::founding_rules(), None, &key(1));
        Office::start(&genesis.unwrap(), edition)
    }

    /// A park in a province, as `wattle setup` makes it.
    pub(crate) fn moved_in(province: &Province, first: DeliveryInterval) -> Office {
        let mut body = body(first);
        body.factor = province.factor();
        body.terms.feed_in = province.coal_price.unwrap_or(body.terms.feed_in);
        body.terms.export = body.terms.export.min(super::price("0.20"));
        if let Some(tariff) = province.founding_tariff() {
            body.tariffs = vec![(TARIFF, tariff)];
        }

        let mut rules = park::RULES.to_vec();
        rules.sort();
        let billing = park::founding_billing();
        let genesis = Genesis::sign(&body, &rules, Some(&billing), &key(1));

        let mut office = Office::start(&genesis.unwrap(), EDITIONS.newest());
        office.submit(ReadingRule::new(first, 1, HandReadPool::Excluded).action());

        if let Some((prices, hours)) = province.assumed_tariff().zip(province.hours.as_ref()) {
            let days = hours.named_days();
            let names =
                office.at_counter(|park, _| name_bands(TARIFF, &prices, &days, first, park));
            names
                .actions
                .into_iter()
                .for_each(|it| _ = office.submit(it));
        }
        office
    }

    fn start(genesis: &Genesis, edition: u32) -> Office {
        let mut office = Office {
            driver: Driver::from_genesis(genesis, Node::new(NODE, [5, 6, 7].map(key))),
            records: Vec::new(),
            waiting: Vec::new(),
            locks: Vec::new(),
            books: Default::default(),
            changes: Default::default(),
            uses_browser: false,
        };
        office.driver.now = office.driver.now.minus_millis(3_600_000);

        let mut setup = wattle_defaults::start::actions(genesis, genesis.body().first_interval);
        setup.push(Action::SetEdition(edition));
        setup.into_iter().for_each(|it| _ = office.submit(it));
        office
    }
}

fn body(first: DeliveryInterval) -> GenesisBody {
    let [registrar, treasurer, regulator] = [1, 2, 3].map(|it| key(it).public());
    let administrative_keys = AdministrativeKeys {
        registrar,
        treasurer,
        regulator,
    };

    let [transport, log, cosigner, batch, receipt] = [4, 5, 6, 7, 8].map(|it| key(it).public());
    let node = NodeRecord {
        id: NODE,
        building: BuildingId(1),
        transport,
        log,
        cosigner,
        batch,
        receipt,
    };
    park::genesis_body("park", first, administrative_keys, vec![node])
}
