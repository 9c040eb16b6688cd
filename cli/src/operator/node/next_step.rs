//! The membership's next step, with what only the office's computer knows: whether it is always on,
//! and which trust policy it has made.

use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Registry, Status};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_reports::checks::membership::{Step, next_step};
use wattle_reports::checks::node::Problem;
use wattle_words::shown;

use super::setup;
use crate::shared::client::market::POLL_PAUSE;
use crate::shared::exports::policy::{OfficePolicy, RENEWED_PREFIX};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::messages;

/// How long a machine that has just started may take to connect to the others.
const CONNECT_MAX: Duration = Duration::from_secs(10);

pub(super) struct NextStep {
    pub(super) step: Step,
    /// Its description, with commands for this computer's files.
    pub(super) problem: Problem,
}

impl NextStep {
    /// The step that follows from a node's answers.
    pub(super) fn of(
        status: &Status,
        registry: &Registry,
        settings: &Settings,
    ) -> Result<Option<NextStep>, Failure> {
        let policy = OfficePolicy::latest(settings.data_dir()?);
        let trusted = Vec::from_iter(policy.iter().flat_map(|policy| policy.nodes(registry)));
        let desktop = setup::desktop_node(settings)?;
        let Some(step) = next_step(status, registry, desktop, &trusted) else {
            return Ok(None);
        };

        let mut problem = step.describe();
        if let (Step::RenewPolicy(_), Some(policy)) = (&step, &policy) {
            problem.mend = renewal(policy, status, registry);
        }
        Ok(Some(NextStep { step, problem }))
    }

    pub(super) fn fetch(client: &Client, settings: &Settings) -> Result<Option<NextStep>, Failure> {
        NextStep::of(&client.status()?, &client.park()?, settings)
    }

    pub(super) fn print(&self) {
        inform!("{}", tr!("note: {}", self.problem.what));
        inform!("{}", tr!("next: {}", self.problem.mend));
    }
}

/// Prints the next step after this computer has joined or restored a park.
pub(super) fn print(settings: &Settings) -> Result<(), Failure> {
    let client = settings.client()?;
    await_connections(&client);
    if let Some(next) = messages::suppressed(|| NextStep::fetch(&client, settings))? {
        next.print();
    }
    Ok(())
}

/// Waits a moment for absent members, so that one which is still connecting does not seem lost.
pub(super) fn await_connections(client: &Client) {
    let has_absent = || {
        client
            .status()
            .is_ok_and(|status| !status.unreached.is_empty())
    };
    let began = Instant::now();
    while messages::suppressed(has_absent) && began.elapsed() < CONNECT_MAX {
        std::thread::sleep(POLL_PAUSE);
    }
}

/// The files are named after the new voters, so that they replace no earlier ones.
fn renewal(policy: &OfficePolicy, status: &Status, registry: &Registry) -> String {
    let nodes = registry.nodes.iter();
    let voters = nodes.filter(|node| node.wanted == Some(NodeStanding::Voter));
    let voters = Vec::from_iter(voters.map(|node| NodeId::to_string(&node.id))).join("-");

    let new = policy
        .path
        .with_file_name(format!("{RENEWED_PREFIX}{voters}"));
    let mut commands = format!(
        "wattle export --out export-{voters} --wait; wattle log next-policy export-{voters} \
         --policy {} --out {}",
        shown::path(&policy.path),
        shown::path(new)
    );

    // The office has signed the restore itself, so it needs nobody to confirm the ID.
    let restore = status.recovery.restores.last();
    if let Some(restore) = restore.filter(|restore| !policy.has_accepted(&restore.id)) {
        commands += &format!(" --accept-recovery {}", restore.id);
    }
    tr!(
        "the regulator derives its own. To make the tenants', run: {}",
        commands
    )
}
