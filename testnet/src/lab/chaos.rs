//! Real nodes under load while things go wrong: kills, pauses, cut and silent connections, a full
//! disk, voters that lose their vote and get it back. Nodes join meanwhile, and others go for good.
//!
//! Tenants trade and meters report throughout, and each write's start, response and log position
//! are recorded. After the faults, the history must be linearizable (`history`), every acknowledged
//! write must be at its position, and all members must have the same sealed log. That log must
//! verify and contain exactly the energy and bills of a run without faults. Finally the park is
//! restored from a random checkpoint (`disaster`).

mod cable;
mod caller;
mod disaster;
mod disk;
mod fault;
pub(crate) mod history;
mod line;
mod members;
mod network;
mod office;
mod traffic;

pub(crate) use cable::enter;

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use wattle_client::api::EventState;
use wattle_client::export::export;
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_formats::registration::NodeId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;

use crate::harness::audit::{Audit, audit};
use crate::harness::command::{nodes, this_program};
use crate::harness::drive::{self, Tally};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, wait_for};
use crate::harness::profile::ParkProfile;
use crate::harness::reconcile;
use crate::harness::replay::{ParkPrices, replay};
use crate::harness::script::Script;
use crate::lab::load::register_clients;
use crate::lab::random::Random;
use cable::Cables;
use caller::Addresses;
use disk::SmallDisk;
use fault::{Fault, FaultInjector};
use history::Write;
use line::Lines;
use members::Members;
use network::Network;
use traffic::{SPEED, Traffic};

/// A node joins or leaves once per this many faults. The first joins before any fault.
const FAULTS_PER_CHANGE: usize = 4;
/// The usual time of one fault and the pause after it.
const FAULT_DURATION: Duration = Duration::from_secs(4);
/// The time that the park has to converge after the last fault.
const HEALED_MAX: Duration = Duration::from_secs(120);

/// How much goes wrong.
#[derive(Debug, clap::Args)]
pub(crate) struct ChaosArgs {
    /// Number of node processes
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = nodes)]
    pub(crate) nodes: u64,

    /// Number of closed-loop clients, each with its own key
    #[arg(long, value_name = "N", default_value_t = 8,
        value_parser = clap::value_parser!(u16).range(1..=100))]
    pub(crate) clients: u16,

    /// Test duration in seconds
    #[arg(long, value_name = "N", default_value_t = 60,
        value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub(crate) seconds: u64,

    /// Inject this many faults, however long they take
    #[arg(long, value_name = "N", conflicts_with = "seconds",
        value_parser = clap::value_parser!(u16).range(1..=20_000))]
    pub(crate) faults: Option<u16>,
    /// Random seed; the same seed injects the same faults in the same order
    #[arg(long, value_name = "S", default_value_t = 1)]
    pub(crate) seed: u64,

    /// Internal: the process is already in its own network namespace
    #[arg(long, hide = true)]
    pub(crate) own_network: bool,
}

/// Runs a park in `folder` while injecting faults, checks the result, and returns a summary.
///
/// # Errors
/// If a write was lost, duplicated or out of order, the nodes do not agree afterwards, or the log
/// does not verify.
pub(crate) fn run(
    folder: &Path,
    args: &ChaosArgs,
    say: &(dyn Fn(&str) + Sync),
) -> anyhow::Result<String> {
    // With a number of faults, the duration only says how much trading to prepare.
    let duration = match args.faults {
        Some(faults) => FAULT_DURATION * u32::from(faults),
        None => Duration::from_secs(args.seconds),
    };
    let profile = traffic::profile(duration)?;
    let prices = ParkPrices::bundled();
    // No two runs have the same history, so each is another park to a verifier.
    let run = std::time::SystemTime::now();
    let keyring = Keyring::of_sample(&run).with_sorted_tenants(profile.participants.len());
    let script = Script::new(&profile, &prices, &keyring);
    let last = folder.join(format!("node-{}", args.nodes));
    let disk = SmallDisk::mount(NodeId(args.nodes), &last);
    if disk.is_none() {
        say("skipped: chaos with a full disk: mounting a file system needs root");
    }
    if !args.own_network {
        say("skipped: chaos in network namespaces: needs root and iproute2; using relays instead");
    }
    let mut park = Park::stepped(folder, &script, &this_program()?, args.nodes, SPEED)?;
    let mut network: Box<dyn Network> = if args.own_network {
        Box::new(Cables::new()?)
    } else {
        Box::new(Lines::new()?)
    };
    for node in park.nodes_mut() {
        network.connect(node)?;
    }
    let park = park;
    park.start()?;
    drive::register(&park, &script, &keyring, &Tally::default())?;
    let points = profile.points.iter().map(|point| point.point).cycle();
    let authors = register_clients(&park, &keyring, points.clone().take(args.clients.into()))?;

    let addresses = Addresses::new(park.urls_from(BuildingId(1)));
    let members = Members::new(&park, network, disk.as_ref(), &addresses, &keyring)?;
    let traffic = &Traffic {
        park: &park,
        addresses: &addresses,
        start: Instant::now(),
        over: AtomicBool::new(false),
    };
    let mut world = FaultInjector::new(members, disk.as_ref(), traffic.start, say);
    let writes = std::thread::scope(|scope| {
        let mut senders = vec![scope.spawn(|| traffic.trade(&script, &keyring))];
        for (place, (author, point)) in authors.into_iter().zip(points).enumerate() {
            senders.push(scope.spawn(move || traffic.churn(place, point, author)));
        }
        let office =
            scope.spawn(|| office::sign_through_faults(traffic, &keyring.key(&Signer::Regulator)));
        let went_wrong = inject_faults(&mut world, args);
        // Stop the clients even if fault injection failed.
        let healed = world.heal();
        traffic.over.store(true, Ordering::Relaxed);
        let mut writes = Vec::new();
        went_wrong?;
        for sender in senders {
            writes.extend(sender.join().expect("a sender does not panic")?);
        }
        let signed = office.join().expect("the client does not panic")?;
        anyhow::ensure!(signed > 0, "the client with an outbox recorded nothing");
        say(&format!(
            "a client with an outbox signed {signed} sequence numbers, each once"
        ));
        healed.map(|()| writes)
    })?;
    history::check(&writes).map_err(anyhow::Error::msg)?;
    let (gone_p50, gone_max) = world.leader_gone(&writes);
    say(&format!("{} writes are linearizable", writes.len()));

    let audit = converge_and_verify(&park, &world.members, &writes, &keyring)?;
    say(&check_bills(&park, &profile, &prices, &audit)?);
    say(&disaster::run(
        &park,
        &world.members,
        &writes,
        &keyring,
        args.seed,
    )?);
    world.members.stop()?;

    let faults = world.faults.iter();
    let faults = Vec::from_iter(faults.map(|(name, count)| format!("{count} × {name}")));
    Ok(format!(
        "{}\n\
         time to the first write after a leader failure: median {gone_p50} ms, maximum \
         {gone_max} ms\n\
         PASS: {} writes in order, none lost, in a log of {} entries that verifies",
        faults.join(", "),
        writes.len(),
        audit.entries
    ))
}

/// Injects random faults one at a time until the campaign is over. Membership changes start
/// periodically, and overlap with the following faults.
fn inject_faults(world: &mut FaultInjector<'_>, args: &ChaosArgs) -> anyhow::Result<()> {
    let mut random = Random::new(args.seed);
    let mut rotations = Random::new(args.seed.wrapping_add(1));
    let mut changes = Random::new(!args.seed);
    let start = Instant::now();
    for number in 0.. {
        let is_over = match args.faults {
            Some(faults) => number == usize::from(faults),
            None => start.elapsed() >= Duration::from_secs(args.seconds),
        };
        if is_over {
            break;
        }
        if number % FAULTS_PER_CHANGE == 0 {
            for _ in 0..rotations.below(3) {
                world.begin(&Fault::RegistrarRotates)?;
            }
            world.change_members(&mut changes)?;
        }
        let fault = Fault::draw(&mut random, &world.members.ids());
        world.begin(&fault)?;
        if matches!(fault, Fault::LosesItsVote(_)) {
            continue;
        }
        std::thread::sleep(Duration::from_millis(u64::from(random.between(300, 5_000))));
        world.end(&fault)?;
        std::thread::sleep(Duration::from_millis(u64::from(random.between(0, 2_000))));
    }
    Ok(())
}

/// Compares every interval that was due with the input, and returns a summary line.
fn check_bills(
    park: &Park,
    profile: &ParkProfile,
    prices: &ParkPrices,
    audit: &Audit,
) -> anyhow::Result<String> {
    let now = park.now();
    let is_due = |interval: &DeliveryInterval| interval.settlement_due() <= now;
    let intervals = profile.settled_intervals().take_while(is_due).count() as u64;
    let profile = ParkProfile {
        intervals,
        ..profile.clone()
    };
    reconcile::energy(&profile, &park.folder().join("export"))?;
    reconcile::bills(&profile, audit, &replay(&profile, prices)?)?;
    ensure!(audit.auctions > 0, "nothing was traded");
    Ok(format!(
        "{intervals} intervals with {} auctions give the same bills as without faults",
        audit.auctions
    ))
}

/// Waits until all members have cosigned the same log, including the last write. Then exports it
/// from the newest member and verifies it.
fn converge_and_verify(
    park: &Park,
    members: &Members<'_>,
    writes: &[Write],
    keyring: &Keyring,
) -> anyhow::Result<Audit> {
    let last = writes.iter().map(|write| write.leaf).max();
    let last = last.context("nothing was written")?;
    let newest = *members.ids().last().context("somebody is left")?;
    let mut voters = members.ids();
    voters.sort_unstable();
    park.advance_to(park.now().plus_millis(SEAL_INTERVAL_MS))?;
    wait_for("one log that all have sealed", HEALED_MAX, || {
        let statuses = members.statuses()?;
        let heads = statuses.iter().map(|status| {
            let sealed = status.sealed.as_ref()?;
            let is_whole = sealed.size > last
                && sealed.size == status.tree_size
                && status.next_settlement.settlement_due() > park.now();
            let is_of_all = status.voters == voters && sealed.cosigners == voters;
            (is_whole && is_of_all).then_some((sealed.size, sealed.root))
        });
        let heads: Option<Vec<_>> = heads.collect();
        let is_one = heads.is_some_and(|heads| heads.windows(2).all(|pair| pair[0] == pair[1]));
        Ok(is_one.then_some(()))
    })?;
    let url = members.node(newest)?.url().to_owned();
    let regulator = park.client_as(keyring.key(&Signer::Regulator), &[url])?;
    for write in writes {
        let found = regulator.event(&write.event)?;
        if !matches!(&found, EventState::Committed(outcome) if outcome.leaf == write.leaf) {
            bail!("{write:?} is now {found:?}");
        }
    }
    let [copy, policy] = ["export", "last-policy"].map(|name| park.folder().join(name));
    fs::write(&policy, members.policy().to_string())?;
    export(&regulator, &copy, |_, _| {})?;
    let audit = audit(&copy, &policy, &mut |_| {})?;
    if !audit.verified {
        bail!("the ledger failed verification: {}", audit.render());
    }
    Ok(audit)
}
