//! Offers the votes to three machines together, because two voters tolerate no failure.

use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::api::RegisteredNode;
use wattle_formats::event::Action;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;

use crate::operator::node::setup;
use crate::shared::client::market::POLL_PAUSE;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::exports::policy::policy_steps;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// The fewest voters that tolerate the loss of one.
const VOTERS_MIN: usize = 3;
/// How long the new voters may take to catch up and seal.
const SEAL_WAIT_MAX: Duration = Duration::from_secs(600);

/// Asks once three machines are always on, and otherwise says what is missing.
pub(super) fn offer(settings: &Settings) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let desktop = setup::desktop_node(settings)?;
    let mut nodes = park.client.registry()?.nodes;
    nodes.retain(|node| node.wanted != Some(NodeStanding::Removed) && Some(node.id) != desktop);

    let votes = |node: &&RegisteredNode| node.wanted == Some(NodeStanding::Voter);
    let (voters, learners): (Vec<_>, Vec<_>) = nodes.iter().partition(votes);
    let learners = Vec::from_iter(learners.iter().map(|node| node.id));
    let Some(newest) = learners.last() else {
        return Ok(());
    };
    if voters.len() >= VOTERS_MIN {
        inform!(
            "{}",
            tr!("To let it vote, run: wattle node promote {}", newest)
        );
        return Ok(());
    }
    if nodes.len() < VOTERS_MIN {
        inform!("{}", missing_text(desktop));
        return Ok(());
    }

    let promoted = &learners[..VOTERS_MIN - voters.len()];
    let all = Vec::from_iter(voters.iter().map(|node| node.id).chain(promoted.to_vec()));
    let text = tr!(
        "With nodes {} as voters, the park keeps trading if one fails, and seals while all three \
         run.",
        Vec::from_iter(all.iter().map(NodeId::to_string)).join(", ")
    );
    inform!("{text}");
    let leaving = desktop.filter(|node| park.status.voters.contains(node));
    if leaving.is_some() {
        let text = tr!(
            "This computer then gives up its vote, so the regulator and the tenants need a new \
             trust policy to verify the ledger."
        );
        inform!("{text}");
    }
    if question::ask_yes_no(settings, &tr!("Are they always on, and shall they vote?"))
        != Some(true)
    {
        for node in promoted {
            inform!(
                "{}",
                tr!("To let it vote, run: wattle node promote {}", node)
            );
        }
        return Ok(());
    }

    for node in promoted {
        request(*node, NodeStanding::Voter, &park)?;
    }
    if let Some(node) = leaving {
        return release_desktop(node, &all, &park);
    }
    for line in super::lines(&park.client.registry()?) {
        inform!("{line}");
    }
    Ok(())
}

fn missing_text(desktop: Option<NodeId>) -> String {
    let text = tr!("It can vote once the park has three machines that are always on.");
    if desktop.is_none() {
        return text;
    }
    let remedy = tr!("This computer counts after: wattle setup --service");
    format!("{text} {remedy}")
}

fn request(node: NodeId, standing: NodeStanding, park: &Park<'_>) -> Result<(), Failure> {
    let action = Action::SetNodeStanding { node, standing };
    park.submit_plain(&park.key(REGISTRAR_KEY)?, action)?
        .check()
}

/// Takes the vote from a computer that is often off. The ledger applies a pending demotion before
/// any promotion, and a regulator needs a seal by both, so this waits for one.
fn release_desktop(desktop: NodeId, voters: &[NodeId], park: &Park<'_>) -> Result<(), Failure> {
    inform!("{}", tr!("Waiting until they have sealed the ledger…"));
    let has_sealed = || {
        let status = park.client.status().ok()?;
        let signers = status.sealed?.cosigners;
        let have_votes = voters.iter().all(|node| status.voters.contains(node));
        (have_votes && voters.iter().all(|node| signers.contains(node))).then_some(())
    };

    let began = Instant::now();
    while has_sealed().is_none() {
        if began.elapsed() > SEAL_WAIT_MAX {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the new voters have not sealed the ledger yet"),
                tr!(
                    "once wattle node status shows that they have, run: wattle node demote {}",
                    desktop
                ),
            ));
        }
        std::thread::sleep(POLL_PAUSE);
    }

    request(desktop, NodeStanding::Learner, park)?;
    inform!(
        "{}",
        tr!("This computer no longer votes, so it may be off.")
    );
    inform!("{}", policy_steps(park.settings.data_dir()?));
    Ok(())
}
