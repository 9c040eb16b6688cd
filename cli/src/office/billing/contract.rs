//! Pay-as-produced solar contracts.

use std::io;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::keys::SigningKey;
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::{SupplyContract, SupplyOffer};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_office::plan::contract::{self, OfferRequest};
use wattle_reports::contracts;
use wattle_reports::contracts::comparison::Comparison;

use super::args::{ContractCommand, OfferArgs};
use crate::shared::arguments::participant;
use crate::shared::changes::billing_rules::{reader, rules};
use crate::shared::changes::review;
use crate::shared::changes::review::Gate;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TENANT_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, PageFormat};

/// The default term: 20 years.
const TERM: u64 = 7_305 * DeliveryInterval::PER_DAY;

pub(super) fn run(
    command: &ContractCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match *command {
        ContractCommand::Offer(ref args) => offer(args, park, registry, output),
        ContractCommand::Accept { id, consent } => {
            let key = park.first_key(&[TENANT_KEY, REGISTRAR_KEY, TENANT_KEY])?;
            let offer = find(id, &key, park)?.ok_or(Rejection::UnknownSupply)?.offer;
            preview(&offer, Some(id), &key, park, registry)?;
            let gate = Gate::with_key(park, registry, consent, key)
                .with_question(tr!("Sign this contract?"));
            let done = tr!(
                "You accepted contract {}. To see when supply starts, run: wattle contract \
                 list",
                id
            );
            let plan = contract::plan_acceptance(id, park.office(registry));
            gate.run_saying(plan, &done, output)
        }
        ContractCommand::End { id, point } => {
            let key = park.key(TENANT_KEY)?;
            let offer = find(id, &key, park)?.ok_or(Rejection::UnknownSupply)?.offer;
            let is_party =
                |id| id == offer.plant || offer.buyers.iter().any(|(buyer, _)| *buyer == id);
            let point = own_point(point, "--point", &is_party, &key, park, registry)?;
            park.submit_plain(&key, contract::end(id, point))?
                .print_with_message(&tr!("You gave notice on contract {}.", id), output)?;
            let ended = contracts::list(find(id, &key, park)?.as_slice(), registry, park.offset());
            Ok(ended.write_text(&mut io::stderr())?)
        }
        ContractCommand::List(ref who) => {
            let (client, participant) = reader(who, park)?;
            let status = client.billing(participant)?;
            let document = contracts::list(&status.contracts, registry, park.offset());
            output.document(&status.contracts, &document, PageFormat::Text)
        }
    }
}

fn offer(
    args: &OfferArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TENANT_KEY)?;
    let earliest = park.status.next_open().max(rules(registry)?.from);
    let from = args
        .from
        .map_or(Ok(earliest), |from| from.first(park.clock()))?;
    let plant = own_point(args.plant, "--plant", &|_| true, &key, park, registry)?;
    let until = args
        .until
        .map_or(Ok(from.plus(TERM)), |until| until.first(park.clock()))?;
    let share = SupplyPrice::TariffShare(args.tariff_share.unwrap_or_default());
    let mut request = OfferRequest::new(
        plant,
        (from, until),
        args.price.map_or(share, SupplyPrice::Fixed),
    );
    for (buyer, weight) in &args.buyer {
        request
            .buyers
            .push((buyer_point(buyer, from, registry)?, *weight));
    }
    (request.notice_days, request.wheeling) = (args.notice_days, args.wheeling);
    let (offer, plan) = contract::propose(&request)?;
    preview(&offer, None, &key, park, registry)?;
    let gate =
        Gate::with_key(park, registry, args.consent, key).with_question(tr!("Sign this contract?"));
    let Some(recorded) = gate.sign(plan, output)? else {
        return review::print_unsigned(output);
    };
    recorded.print_with_message(
        &tr!("You offered contract {}.", recorded.outcome.leaf),
        output,
    )?;
    inform!(
        "{}",
        tr!(
            "Supply starts after acceptance: wattle contract accept {}",
            recorded.outcome.leaf
        )
    );
    if from < park.status.next_gate {
        inform!(
            "{}",
            tr!("Because it starts in the past, the registrar must accept it too.")
        );
    }
    Ok(())
}

/// Shows the terms beside the pool's prices. A buyer also sees an estimate from its own past.
fn preview(
    offer: &SupplyOffer,
    contract: Option<u64>,
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(), Failure> {
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let client = park.private_client(key.clone());
    let (first, last) = Comparison::period(offer, now);
    let pool = client.outlook(first, last, None)?;
    let comparison = Comparison::new(offer, registry, &park.genesis, now, &pool);
    let reader = park.holder(&key.public()).ok();
    let own = registry.points.iter().map(|row| &row.point);
    let mut own = own
        .filter(|point| {
            Some(point.participant) == reader && offer.buyers.iter().any(|(id, _)| *id == point.id)
        })
        .peekable();
    let mut documents = vec![contracts::offer(offer, registry, park.offset())];
    match reader.filter(|_| own.peek().is_some()) {
        Some(buyer) => {
            let estimates = client.contract_estimates(buyer)?.estimates;
            documents.extend(own.map(|point| {
                let mut all = estimates.iter();
                let own = all.find(|it| Some(it.contract) == contract && it.buyer == point.id);
                comparison.document(Some(point.id), own)
            }));
        }
        None => documents.push(comparison.document(None, None)),
    }
    for document in documents {
        document.write_text(&mut io::stderr())?;
        eprintln!();
    }
    Ok(())
}

/// A number is a point ID. A name stands for that tenant's only point when supply starts.
fn buyer_point(
    text: &str,
    from: DeliveryInterval,
    registry: &Registry,
) -> Result<PointId, Failure> {
    if let Ok(id) = text.parse() {
        return Ok(PointId(id));
    }
    let tenant = participant::find(registry, text)?;
    let points = registry.holders(from).into_iter();
    let points =
        points.filter(|it| it.participant == tenant && it.until.is_none_or(|end| from < end));
    match &points.map(|it| it.id).collect::<Vec<_>>()[..] {
        [only] => Ok(*only),
        [] => Err(Failure::usage(
            tr!("{} has no metering point", text),
            tr!("choose another buyer"),
        )),
        several => {
            let flags: Vec<_> = several
                .iter()
                .map(|id| format!("--buyer {}", id.0))
                .collect();
            Err(Failure::usage(
                tr!("{} has several metering points", text),
                tr!("specify one of: {}", flags.join(", ")),
            ))
        }
    }
}

fn find(id: u64, key: &SigningKey, park: &Park<'_>) -> Result<Option<SupplyContract>, Failure> {
    let status = park.private_client(key.clone()).billing(None)?;
    Ok(status
        .contracts
        .into_iter()
        .find(|contract| contract.id == id))
}

/// The point that the flag names, or the only eligible one of the key's holder.
fn own_point(
    named: Option<u32>,
    flag: &str,
    is_eligible: &dyn Fn(PointId) -> bool,
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<PointId, Failure> {
    let holder = park.holder(&key.public())?;
    let points = registry.points.iter().map(|row| &row.point);
    let mut own = points.filter(|point| point.participant == holder && is_eligible(point.id));
    match (named, own.next(), own.next()) {
        (Some(id), ..) => Ok(PointId(id)),
        (None, Some(only), None) => Ok(only.id),
        _ => Err(Failure::usage(
            tr!("cannot tell which metering point you mean"),
            tr!("specify {}", flag),
        )),
    }
}
