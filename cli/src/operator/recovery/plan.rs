//! `wattle recovery plan`: the signed request from which new nodes are restored.

use tr::tr;
use wattle_client::api::RegisteredNode;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::recovery::Request;
use wattle_words::shown;

use super::args::PlanArgs;
use super::{show, signers};
use crate::shared::changes::review::warn;
use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::exports::backup::source::Source;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::authority::{self, Authority, NODE_DAYS};
use crate::shared::machines::enrollment::office::{Delivery, Office, Vacancies};
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The plan that the machines get. All must get the same one, also after an interruption.
const PLAN_FILE: &str = "restore-plan";

pub(super) fn run(
    args: &PlanArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if args.machines.is_none() {
        folder::must_be_absent(&args.out, tr!("choose another file with --out"))?;
    }
    let nodes: Vec<NodeFile> = args
        .nodes
        .iter()
        .map(|path| NodeFile::read(path))
        .collect::<Result<_, _>>()?;
    let keys = signers(&args.signers, settings)?;
    let source = Source::verify(&args.from, args.policy.as_ref(), keys, settings)?;
    let data = settings.data_dir()?;
    if let Some((count, listen)) = args.machines.zip(args.listen) {
        let plan = restore_machines(&source, vacancies(&source, count, listen), settings)?;
        show(&plan, &data.join(PLAN_FILE), output)?;
        inform!(
            "{}",
            tr!(
                "The park is running again. Next, run `wattle outbox resend` on each computer \
                 that signs, and then `wattle recovery finish`."
            )
        );
        return Ok(());
    }
    let plan = source.plan(nodes.iter().map(|file| file.node.record()).collect())?;
    source.prepare(data)?;
    certify(&nodes, settings)?;
    folder::write_new(&args.out, &plan.to_file(), false)?;
    show(&plan, &args.out, output)?;
    if let Err(rejection) = source.ledger.state().registry.authorize(&plan) {
        return Err(Failure::from(rejection).with_next(tr!(
            "add the signatures of keys that were active at the time of the backup: wattle \
             recovery sign {} --with FILE",
            shown::path(&args.out)
        )));
    }
    inform!(
        "{}",
        tr!(
            "Copy the plan to each new node as `registration`, with `genesis`, `network.key` and \
             its certificate from {}. Then run there: wattled restore --config node.toml --from \
             BACKUP",
            data.display()
        )
    );
    Ok(())
}

/// A restore removes every earlier node.
fn vacancies(source: &Source, count: u64, listen: std::net::SocketAddr) -> Vacancies {
    let removed = |record| RegisteredNode {
        wanted: Some(NodeStanding::Removed),
        ..RegisteredNode::of(record)
    };
    let registered = Vec::from_iter(source.ledger.members().records().map(removed));
    let last = registered.iter().map(|it| it.id.0).max().unwrap_or(0);
    Vacancies {
        file: "restoring.json",
        listen,
        nodes: last + 1..=last + count,
        registered,
        entries: source.ledger.size(),
        join_flags: String::new(),
    }
}

fn restore_machines(
    source: &Source,
    vacancies: Vacancies,
    settings: &Settings,
) -> Result<Request, Failure> {
    source
        .ledger
        .state()
        .registry
        .authorize(&source.signed(Vec::new()))
        .map_err(|rejection| {
            Failure::from(rejection).with_next(tr!(
                "add --with FILE for the registrar or recovery key that was active at the time \
                     of the backup, or choose a newer backup"
            ))
        })?;
    let path = settings.data_dir()?.join(PLAN_FILE);
    source.prepare(settings.data_dir()?)?;
    let authority = Authority::load_or_create(settings)?;
    if settings
        .client()
        .is_ok_and(|client| client.status().is_ok_and(|it| it.leader.is_some()))
        && !path.with_file_name(vacancies.file).exists()
    {
        warn(&tr!(
            "the park still has a leader, so it may need no restore"
        ));
    }
    let office = Office::gather(vacancies, settings)?;
    if !office.was_delivered {
        let plan = source.plan(
            office
                .applications
                .iter()
                .map(|it| it.record.node.record())
                .collect(),
        )?;
        folder::replace(&path, &plan.to_file())?;
    }
    let plan = super::read(&path)?;
    let delivery = Delivery {
        registration: Some(plan.to_file()),
        backup: Some(source.backup.clone()),
        ..Delivery::default()
    };
    office.admit(delivery, &authority).map(|_| plan)
}

fn certify(nodes: &[NodeFile], settings: &Settings) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    if !authority::FILES
        .iter()
        .chain([&REGISTRAR_KEY])
        .any(|name| data.join(name).exists())
    {
        inform!(
            "{}",
            tr!(
                "No TLS certificates were issued. The registrar issues them with: wattle node \
                 certificate"
            )
        );
        return Ok(());
    }
    let authority = Authority::load_or_create(settings)?;
    for node in nodes {
        if let Some(request) = node.request()? {
            authority.certify(&request, NODE_DAYS, data)?;
        }
    }
    Ok(())
}
