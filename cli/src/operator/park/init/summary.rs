//! What `wattle park init` prints about a new park.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::keyfile;
use wattle_defaults::park as defaults;
use wattle_defaults::province::Province;
use wattle_defaults::published::by_workdays;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::display_name;
use wattle_words::language::translated;
use wattle_words::moment::interval_text;
use wattle_words::terminal::padded;

use super::NETWORK_KEY_FILE;
use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::client::park::REGULATOR_KEY;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::published;
use crate::shared::machines::authority::NewCertificate;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The summary of a new park.
#[derive(Debug, Serialize)]
struct NewParkSummary {
    park: Hash,
    origin: String,
    display_name: Option<String>,
    folder: PathBuf,
    first_interval: DeliveryInterval,
    nodes: usize,
    seal_quorum: usize,
    rules: Vec<RuleSet>,
    /// The published table of tariff 1, if it has one.
    tariff: Option<String>,
    registrar: PublicKey,
    treasurer: PublicKey,
    regulator: PublicKey,
    certificates: Vec<NewCertificate>,
}

pub(super) fn print(
    genesis: &Genesis,
    display_name: Option<String>,
    certificates: Vec<NewCertificate>,
    folder: &Path,
    has_joined: bool,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let body = genesis.body();
    let table = body
        .tariffs
        .first()
        .and_then(|(_, prices)| by_workdays(prices));
    let summary = NewParkSummary {
        park: genesis.park(),
        origin: genesis.origin(),
        display_name,
        folder: folder.to_owned(),
        first_interval: body.first_interval,
        nodes: body.nodes.len(),
        seal_quorum: genesis.seal_quorum(),
        rules: genesis.rules().to_vec(),
        tariff: table.map(|table| table.name.clone()),
        registrar: body.registrar,
        treasurer: body.treasurer,
        regulator: body.regulator,
        certificates,
    };
    output.print(&summary, |writer| {
        let mut row =
            |label: String, value: &dyn Display| writeln!(writer, "{}{value}", padded(&label, 16));
        let first = interval_text(body.first_interval, body.utc_offset_minutes);
        row(tr!("park"), &summary.park)?;
        if let Some(name) = &summary.display_name {
            row(tr!("display name"), name)?;
        }
        row(tr!("ledger" => "origin"), &summary.origin)?;
        row(tr!("first interval"), &first)?;
        row(tr!("nodes"), &summary.nodes)?;
        row(tr!("seal quorum"), &summary.seal_quorum)?;
        row(tr!("rules"), &rules_text(&summary.rules))?;
        let first_tariff = body.tariffs.first();
        if let Some(table) = table {
            let class = translated(&table.class);
            let text = tr!("{0}, flat period {1}, {2}", table.name, table.flat, class);
            row(tr!("tariff"), &text)?;
        } else if let Some(province) =
            first_tariff.and_then(|(_, prices)| Province::of_founding_tariff(prices))
        {
            let text = tr!("the hours of {}, at assumed prices", province.name);
            row(tr!("tariff"), &text)?;
        }
        row(tr!("price" => "feed-in"), &body.terms.feed_in)?;
        row(tr!("price" => "export"), &body.terms.export)?;
        row(tr!("wheeling"), &body.terms.wheeling)?;
        for certified in &summary.certificates {
            row(tr!("tls" => "certificate"), &certified.text())?;
        }
        let factor = &body.factor;
        let name = translated(&factor.name);
        let grams = f64::from(factor.milligrams_per_kwh) / 1_000.0;
        let text = format!("{name} {}: {grams} g/kWh ({})", factor.year, factor.source);
        row(tr!("emissions" => "factor"), &text)
    })?;
    if let Some(table) = table {
        let month = LocalMonth::of(body.first_interval, body.utc_offset_minutes);
        published::warn_of_other_month(table, defaults::TARIFF, month);
    }
    inform!("{}", next_steps(&summary, has_joined));
    if keyfile::is_encrypted(&folder.join(REGULATOR_KEY)).unwrap_or(false) {
        let advice = tr!(
            "Keep regulator.pem, because it has the registrar's passphrase. Have the regulator \
             run wattle key new, then register the public key: wattle registrar key add KEY \
             --role regulator"
        );
        inform!("{advice}");
    }
    if genesis.is_move_in() {
        let month = LocalMonth::of(body.first_interval, body.utc_offset_minutes);
        inform!("{}", wattle_reports::comparison::real_bills_notice(month));
    }
    Ok(())
}

fn next_steps(summary: &NewParkSummary, has_joined: bool) -> String {
    let mut files = vec![GENESIS_FILE, NETWORK_KEY_FILE, "node-ID.crt"];
    files.extend(summary.display_name.as_ref().map(|_| display_name::FILE));
    [
        tr!(
            "The park's files are in {}. Next steps:",
            summary.folder.display()
        ),
        tr!(
            "1. Check the prices and the emission factor above. The defaults are \
             assumptions."
        ),
        if has_joined {
            tr!("2. Add a recovery key: wattle recovery key --new FILE")
        } else {
            tr!(
                "2. Copy {} to each node's data directory. Keep network.key secret.",
                files.join(", ")
            )
        },
        tr!("3. Give the file `policy` to the regulator before the park starts."),
        tr!("4. Back up the *.pem files. Nobody can be registered without registrar.pem."),
        if has_joined {
            tr!("5. Apply the default settings: wattle registrar start")
        } else {
            tr!("5. Start the nodes, then run: wattle registrar start")
        },
        tr!("6. Register the main meter and the tenants: wattle registrar import FILE"),
    ]
    .join("\n")
}

fn rules_text(rules: &[RuleSet]) -> String {
    let names: Vec<String> = rules.iter().map(|rules| RulesArg::name(*rules)).collect();
    if names.is_empty() {
        tr!("base rules only")
    } else {
        names.join(", ")
    }
}
