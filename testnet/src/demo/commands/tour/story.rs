//! The narrated demo. Each line is printed only after what it says has been checked.

use std::fs;
use std::io::{self, Write as _};

use anyhow::{Context, ensure};
use serde_json::Value;
use tr::tr;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::log::tiles::{TILE_WIDTH, TileKind, TilePath, parse_bundle};
use wattle_market::units::WattHours;
use wattle_reports::zero_carbon::CLEAN_PERCENT_MIN;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use super::auction;
use super::park::{DemoPark, home};
use crate::demo::commands::run::reconcile_with_input;
use crate::harness::audit::{Tenant, audit};
use crate::harness::command::Failure;
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::export::copy_tree;
use crate::harness::park::wait_for;

/// The tenants with the largest gains get a row of their own.
const TENANT_ROWS: usize = 3;
const DATA_CENTER: &str = "data-centre";
/// The export's file that is forged. It has settlements of the first day.
const FORGED_BUNDLE: u64 = 5;
/// The exit code of `wattle verify` for a ledger that fails.
const VERIFICATION_FAILED: i32 = 5;

pub(super) fn run_tour(demo: &DemoPark) -> Result<(), Failure> {
    start(demo)?;
    share_solar(demo)?;
    trade(demo)?;
    kill_leader(demo)?;
    verify(demo)?;
    demo.park.stop()?;
    let command = match std::env::var_os("CARGO_MANIFEST_DIR") {
        Some(_) => "cargo run -- demo --shell",
        None => "wattle-testnet demo --shell",
    };
    heading(&tr!("Try it yourself, with the live page: {}", command))
}

fn heading(text: &str) -> Result<(), Failure> {
    writeln!(io::stdout())?;
    Ok(paragraph(&mut io::stdout(), text)?)
}

fn print_paragraph(text: &str) -> Result<(), Failure> {
    Ok(paragraph(&mut io::stdout(), &format!("   {text}"))?)
}

fn print_table(table: &Table) -> Result<(), Failure> {
    writeln!(io::stdout())?;
    for line in table.to_string().lines() {
        writeln!(io::stdout(), "   {line}")?;
    }
    Ok(writeln!(io::stdout())?)
}

fn start(demo: &DemoPark) -> Result<(), Failure> {
    let title = tr!("1. An industrial park starts on this computer");
    paragraph(&mut io::stdout(), &title)?;
    demo.start()?;
    let nodes = demo.park.statuses()?.len();
    print_paragraph(&tr!(
        "{0} buildings each run a node. They serve {1} tenants with {2} meters.",
        nodes,
        demo.profile.participants.len(),
        demo.profile.meters.len()
    ))
}

fn share_solar(demo: &DemoPark) -> Result<(), Failure> {
    heading(&tr!(
        "2. Neighbors share a sunny day's solar power, without placing any order"
    ))?;
    demo.advance(demo.second_day_at(1))?;
    demo.seal()?;
    demo.succeed("export --out day")?;
    let home = home(demo.park.folder());
    let export = home.join("day");
    let day = audit(&export, &home.join("policy"), &mut |_| {})?;
    if !day.verified {
        return Err(anyhow::anyhow!("the day's export failed verification").into());
    }
    reconcile_with_input(&demo.profile, &demo.prices, &export, &day)?;
    print_paragraph(&tr!(
        "Roofs generated {0} kWh, and tenants sold {1} kWh to each other.",
        whole_kwh(day.total(|tenant| tenant.generated_wh).0.into()),
        whole_kwh(day.pool_volume_wh.into())
    ))?;
    print_table(&gains(day.tenants))?;
    print_paragraph(&tr!(
        "Gains are relative to the grid's prices, and reduce the landlord's margin."
    ))?;
    show_carbon(demo)
}

/// Quotes the carbon reports on the first day's export, which is verified already.
fn show_carbon(demo: &DemoPark) -> Result<(), Failure> {
    let names = demo.profile.participants.iter().map(|it| &it.name);
    let point = (1..).zip(names).find(|it| it.1 == DATA_CENTER);
    let (point, _) = point.context("the park has no data center")?;
    let figure = |command: &str, pointer: &str| {
        let report = demo.succeed(&format!("{command} --export day --trust"))?;
        let value = report.pointer(pointer).and_then(Value::as_i64);
        anyhow::Ok(i128::from(
            value.with_context(|| format!("{command} has no {pointer}"))?,
        ))
    };

    let co2 = figure("carbon report", "/grid_co2_ug/value")?;
    let green = figure("carbon green", "/green_share/value")?;
    let matched = figure(&format!("certificate match --point {point}"), "/share_bp")?;

    print_paragraph(&tr!(
        "The park emitted {0} t of CO₂. Its power was {1}% green, and the goal is {2}%.",
        shown::decimal(co2, 1_000_000_000_000, 1),
        shown::decimal(green, 100, 0),
        CLEAN_PERCENT_MIN
    ))?;
    print_paragraph(&tr!(
        "Hour by hour, solar power matched {}% of the data center's consumption.",
        shown::decimal(matched, 100, 0)
    ))
}

fn gains(mut tenants: Vec<Tenant>) -> Table {
    let gain = |tenant: &Tenant| i128::from(tenant.grid_alone_ncny.0 - tenant.paid_ncny.0);
    tenants.sort_by_key(|tenant| -gain(tenant));
    let mut table = Table::of([
        tr!("Tenant"),
        tr!(">Sold, kWh"),
        tr!(">Bought, kWh"),
        tr!(">Gain, CNY"),
    ]);
    let mut add = |label: String, tenants: &[Tenant]| {
        let kwh = |of: fn(&Tenant) -> WattHours| {
            whole_kwh(tenants.iter().map(|it| i128::from(of(it).0)).sum())
        };
        let total = shown::yuan(tenants.iter().map(gain).sum());
        table.labeled(
            label,
            [
                kwh(|it| it.sold_pool_wh),
                kwh(|it| it.bought_pool_wh),
                total,
            ],
        );
    };
    let (first, others) = tenants.split_at(TENANT_ROWS.min(tenants.len()));
    for tenant in first {
        add(tenant.name.clone(), std::slice::from_ref(tenant));
    }
    add(tr!("{} others", others.len()), others);
    add(tr!("All tenants"), &tenants);
    table
}

fn whole_kwh(watt_hours: i128) -> String {
    shown::decimal(watt_hours, 1_000, 0)
}

fn trade(demo: &DemoPark) -> Result<(), Failure> {
    heading(&tr!(
        "3. The next evening, a battery auctions its energy for one peak hour"
    ))?;
    let offer = &auction::ORDERS[0];
    print_paragraph(&format!("{}$ wattle {}", offer.tenant, offer.command()))?;

    let outcome = auction::run(demo)?;
    print_table(&outcome.table)?;
    print_paragraph(&tr!(
        "The highest bids won, and all paid {} CNY/kWh. The meters confirm it.",
        shown::price(outcome.price)
    ))?;
    print_paragraph(&tr!(
        "Gains and losses are relative to sharing the same energy in the pool."
    ))
}

fn kill_leader(demo: &DemoPark) -> Result<(), Failure> {
    heading(&tr!("4. A building loses its node"))?;
    // These readings are confirmed just before the kill, so they are the likeliest to be lost.
    demo.advance(demo.second_day_at(21))?;
    let old = demo.leader()?;
    demo.park.node(old.node)?.kill()?;
    let new = demo.leader()?;
    wait_for("the confirmed entries", STEP_TIMEOUT, || {
        Ok((demo.leader()?.tree_size >= old.tree_size).then_some(()))
    })?;
    print_paragraph(&tr!(
        "Killed the leader, node {0}. Node {1} took over, with all {2} entries.",
        old.node,
        new.node,
        shown::grouped(old.tree_size.into())
    ))?;
    demo.advance(demo.second_day_at(22))?;
    demo.park.node(old.node)?.start_and_wait()?;
    let agreeing = demo.seal()?.len();
    print_paragraph(&tr!(
        "An hour of trading later, node {0} returned. All {1} nodes have the same ledger.",
        old.node,
        agreeing
    ))
}

fn verify(demo: &DemoPark) -> Result<(), Failure> {
    heading(&tr!("5. A regulator checks a copy of the ledger, offline"))?;
    let exported = demo.succeed("export --out audit")?;
    let entries = exported["size"]
        .as_u64()
        .context("the export has no size")?;
    demo.succeed("verify audit --policy policy")?;
    print_paragraph("regulator$ wattle verify audit --policy policy")?;
    print_paragraph(&tr!(
        "Accepted: all {} entries are signed, and every amount recalculates.",
        shown::grouped(entries.into())
    ))?;
    let entry = forge(demo)?;
    print_paragraph(&tr!(
        "Changed one byte, and verified again. Rejected at entry {}.",
        shown::grouped(entry.into())
    ))
}

/// Changes one byte of a settlement in a copy of the export, and returns that entry's index once
/// the verifier has named it.
fn forge(demo: &DemoPark) -> anyhow::Result<u64> {
    let home = home(demo.park.folder());
    copy_tree(&home.join("audit"), &home.join("forged"))?;
    let bundle = TilePath::new(TileKind::Entries, FORGED_BUNDLE, TILE_WIDTH)?.to_string();
    let path = home.join("forged").join(bundle);
    let mut bytes = fs::read(&path)?;
    let mut entry = FORGED_BUNDLE * u64::from(TILE_WIDTH);
    let mut end = 0;
    for leaf in parse_bundle(&bytes, TILE_WIDTH)? {
        // Each entry follows its 16-bit length.
        end += 2 + leaf.len();
        if let Entry::Derived {
            fact: Fact::PointSettled { .. },
            ..
        } = Entry::decode(leaf)?
        {
            break;
        }
        entry += 1;
    }
    bytes[end - 1] ^= 1;
    fs::write(&path, bytes)?;
    let output = demo.wattle("--json verify forged --policy policy")?;
    let claims: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    ensure!(
        output.status.code() == Some(VERIFICATION_FAILED)
            && claims.iter().any(|claim| claim["entry"] == entry),
        "the verifier did not reject entry {entry}: {claims:?}"
    );
    Ok(entry)
}
