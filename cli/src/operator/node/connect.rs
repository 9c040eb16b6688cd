//! Continues a tenant list's import with the devices and machines that read its meters. Each step
//! looks at what the ledger still lacks, so that repeating the import resumes it.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, GatewayMeter};
use wattle_market::point::BuildingId;
use wattle_reports::checks::membership::Step;

use super::members::building::{self, IntervalMeter};
use super::members::{self, SESSION_FILE, Vacancy, promotion};
use super::next_step::NextStep;
use super::{devices, setup};
use crate::shared::changes::adoption::read_offer;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::office::is_unfinished;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// Asks a terminal, if setup has made a park that other computers can reach.
pub(crate) fn offer(settings: &Settings) -> Result<(), Failure> {
    let Some(url) = setup::local_url(settings)?.filter(|_| question::is_possible(settings)) else {
        return Ok(());
    };
    let park = Park::open(settings)?;
    let unread = IntervalMeter::unread(&park)?;
    let office = office_building(&park)?;
    let (own, others): (Vec<_>, Vec<_>) = unread.into_iter().partition(|meter| {
        meter
            .building()
            .is_none_or(|building| Some(building) == office)
    });
    if !own.is_empty() && devices::has_gateway() {
        connect_office(&own, &url, &park)?;
    }

    let buildings = BTreeSet::from_iter(others.iter().filter_map(IntervalMeter::building));
    let mut has_admitted = false;
    for building in buildings {
        if adopt_joined(building, &others, &park)? {
            continue;
        }
        let prompt = tr!("Connect the machine of building {} now?", building.0);
        if question::ask_to_proceed(settings, &prompt) != Some(true) {
            let later = tr!(
                "To connect it later, run: wattle node register --building {}",
                building.0
            );
            inform!("{later}");
            return Ok(());
        }

        let vacancy = Vacancy {
            building: Some(building.0),
            listen: None,
        };
        members::admit(vacancy, settings, &mut Output::new(false, io::stderr()))?;
        has_admitted = true;
    }

    // An admission has offered the promotion itself.
    let next = NextStep::fetch(&park.client, settings)?.filter(|_| !has_admitted);
    match next.map(|next| next.step) {
        Some(Step::Promote(_)) => promotion::offer(settings),
        _ => Ok(()),
    }
}

/// The first other building whose meters are not read yet.
pub(super) fn next_building(park: &Park<'_>) -> Result<Option<u16>, Failure> {
    let office = office_building(park)?;
    let unread = IntervalMeter::unread(park)?;
    let buildings = unread.iter().filter_map(IntervalMeter::building);
    let first = buildings.filter(|building| Some(*building) != office).min();
    Ok(first.map(|building| building.0))
}

fn office_building(park: &Park<'_>) -> Result<Option<BuildingId>, Failure> {
    let own = setup::own_node(park.settings)?;
    let mut nodes = park.client.park()?.nodes.into_iter();
    Ok(nodes
        .find(|node| Some(node.id) == own)
        .map(|node| node.building))
}

/// This computer's gateway reads the main meter, and the other meters of its building.
fn connect_office(meters: &[IntervalMeter], url: &str, park: &Park<'_>) -> Result<(), Failure> {
    inform!("{}", tr!("This computer can read these meters:"));
    let registry = park.registry()?;
    let listed = building::list_devices(meters, &[], park.office(&registry));
    devices::add(&listed, url, park.settings)?;
    if !offers_any(&devices::offered()?, meters) {
        return Ok(());
    }

    devices::start_gateway()?;
    building::adopt(Path::new(GATEWAY_OFFER), None, park.settings)
}

/// Adopts the meters of a machine that has joined already. Returns whether there is one.
fn adopt_joined(
    building: BuildingId,
    unread: &[IntervalMeter],
    park: &Park<'_>,
) -> Result<bool, Failure> {
    let registry = park.registry()?;
    let file = building::last_offer(building, &registry, park.settings)?;
    match file.filter(|_| !is_unfinished(SESSION_FILE, park.settings)) {
        Some(file) if offers_any(&read_offer(&file)?, unread) => {
            building::adopt(&file, Some(building.0), park.settings).map(|()| true)
        }
        _ => Ok(false),
    }
}

fn offers_any(offered: &[GatewayMeter], meters: &[IntervalMeter]) -> bool {
    let mut ids = meters.iter().map(|meter| meter.id);
    ids.any(|id| offered.iter().any(|offered| offered.meter == id))
}
