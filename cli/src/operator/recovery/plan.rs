//! `wattle recovery plan`: the signed request from which new nodes are restored.

use std::path::Path;

use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_formats::hex;
use wattle_market::interval::Timestamp;

use super::args::PlanArgs;
use super::{backup, show, signers};
use crate::client::authority::{self, Authority, NODE_DAYS};
use crate::client::failure::{Exit, Failure};
use crate::client::node_file::NodeFile;
use crate::client::output::Output;
use crate::client::park::REGISTRAR_KEY;
use crate::client::restore::rejected;
use crate::client::settings::Settings;
use crate::client::trust::{self, GENESIS_FILE};
use crate::client::{folder, verified};

pub(super) fn run(
    args: &PlanArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if args.out.exists() {
        let what = tr!(
            "{} already exists and will not be overwritten",
            args.out.display()
        );
        return Err(Failure::new(
            Exit::Failure,
            what,
            tr!("choose another file with --out"),
        ));
    }
    let nodes: Vec<NodeFile> = args
        .nodes
        .iter()
        .map(|path| NodeFile::read(path))
        .collect::<Result<_, _>>()?;
    let (keys, data) = (signers(&args.signers, settings)?, settings.data_dir()?);
    let pin = data.join(GENESIS_FILE);
    let genesis = pin
        .exists()
        .then(|| trust::read_genesis(&pin))
        .transpose()?;
    verified::open(&args.from, &args.policy)?;
    let policy = args
        .policy
        .as_deref()
        .map(verified::read_policy)
        .transpose()?;
    let ledger = backup::verify(&args.from, genesis.as_ref(), policy)?;
    let sealed = ledger.size();
    let ledger = backup::with_unsealed(&args.from, ledger)?;

    let voters = nodes.iter().map(|file| file.node.record()).collect();
    let mut plan = ledger.plan_restore(voters, sealed, Timestamp(wall_ms()));
    let registry = &ledger.state().registry;
    registry
        .check_restore(plan.operation.restore().expect("a plan is a restore"))
        .map_err(rejected)?;
    keys.iter().for_each(|key| plan.approve(key));

    trust::pin(&pin, ledger.genesis().clone())?;
    ensure_network_key(&data.join("network.key"))?;
    certify(&nodes, settings)?;
    folder::write_new(&args.out, &plan.to_file(), false)?;
    show(&plan, &args.out, output)?;
    let time = wattle_words::moment::minute_text(
        ledger.state().clock().time,
        registry.utc_offset_minutes(),
    );
    eprintln!(
        "{}",
        tr!(
            "The backup ends at {}. Anything recorded later is discarded.",
            time
        )
    );
    if let Err(rejection) = registry.authorize(&plan) {
        return Err(rejected(rejection).with_next(tr!(
            "add the signatures of keys that were active at the time of the backup: wattle recovery sign {} --with FILE",
            args.out.display()
        )));
    }
    eprintln!(
        "{}",
        tr!(
            "Copy the plan to each new node as `registration`, with `genesis`, `network.key` and its certificate from {}. Then run there: wattled restore --config node.toml --from BACKUP",
            data.display()
        )
    );
    Ok(())
}

/// Replaces a network key that was lost with the office's computer.
fn ensure_network_key(path: &Path) -> Result<(), Failure> {
    if path.exists() {
        return Ok(());
    }
    let mut key = zeroize::Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key)
        .map_err(|error| Failure::new(Exit::Failure, error.to_string(), tr!("try again")))?;
    folder::write_new(path, format!("{}\n", hex::encode(&*key)).as_bytes(), true)
}

fn certify(nodes: &[NodeFile], settings: &Settings) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    if !authority::FILES
        .iter()
        .chain([&REGISTRAR_KEY])
        .any(|name| data.join(name).exists())
    {
        eprintln!(
            "{}",
            tr!(
                "No TLS certificates were issued. The registrar issues them with: wattle node certificate"
            )
        );
        return Ok(());
    }
    let authority = Authority::of_desk(settings)?;
    for node in nodes {
        if let Some(request) = node.request()? {
            authority.certify(&request, NODE_DAYS, data)?;
        }
    }
    Ok(())
}
