//! Bids for 5 kWh at up to 0.55 CNY/kWh, for delivery in about an hour.
//!
//! Start `cargo run -- demo`, and run this in its shell:
//! `place_order "$WATTLE_URL" keys/rolling-mill.pem outbox`. Build it first with
//! `cargo build -p wattle-client --example place_order`.

use std::error::Error;
use std::path::Path;

use wattle_client::client::Client;
use wattle_client::keyfile;
use wattle_client::outbox::Outbox;
use wattle_client::request::Credentials;
use wattle_client::sender::Sender;
use wattle_client::trust::Trust;
use wattle_formats::event::{Action, OrderItem};
use wattle_formats::registration::Role;
use wattle_market::{Price, Side, WattHours};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [urls, key_file, outbox] = &arguments[..] else {
        return Err("usage: place_order URL[,URL...] KEY_FILE OUTBOX_DIRECTORY".into());
    };
    let urls = Vec::from_iter(urls.split(',').map(str::to_owned));
    let key = keyfile::read(Path::new(key_file), None)?;

    // A program for a real park keeps the genesis, and trusts no other from then on.
    let genesis = Client::new(&urls)?.discover()?;
    let park = genesis.park();
    let client = Client::new(&urls)?
        .with_trust(Trust::of_park(&genesis))
        .with_credentials(Credentials {
            park,
            key: key.clone(),
        });

    let Role::Tenant(tenant) = client.key(&key.public())?.role else {
        return Err("the key is not a tenant's".into());
    };
    let mut points = client.registry()?.points.into_iter().map(|it| it.point);
    let point = points.find(|it| it.participant == tenant);
    let status = client.status()?;
    let order = OrderItem {
        point: point.ok_or("the tenant has no metering point")?.id,
        interval: status.next_gate.plus(4),
        side: Side::Buy,
        quantity: WattHours(5_000),
        limit: Price(550_000),
    };

    // The outbox keeps the signed event until the park has recorded it, even through a crash.
    let outbox = Outbox::open(Path::new(outbox))?;
    let sender = Sender::new(&client, &outbox, park);
    let sent = sender.submit(&key, Action::PlaceOrders(vec![order]), status.park_time_ms)?;
    if let Some((_, rejection)) = sent.outcome.first_refusal() {
        return Err(rejection.sentence.clone().into());
    }
    println!("The order is recorded in entry {}.", sent.outcome.leaf);
    Ok(())
}
