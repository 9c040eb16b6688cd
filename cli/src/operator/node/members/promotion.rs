//! Offers the votes to three machines together, because two voters tolerate no failure.

use std::time::{Duration, Instant};

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_reports::checks::membership::{Step, VOTERS_MIN, list};
use wattle_reports::checks::node::Problem;

use crate::operator::node::next_step::{self, NextStep};
use crate::operator::node::setup;
use crate::shared::client::market::POLL_PAUSE;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// How long the new voters may take to catch up and seal.
const SEAL_WAIT_MAX: Duration = Duration::from_secs(600);

/// Makes a promotion if the user agrees to it, and prints the step that remains.
pub(crate) fn offer(settings: &Settings) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let desktop = setup::desktop_node(settings)?;
    next_step::await_connections(&park.client);
    let mut next = NextStep::fetch(&park.client, settings)?;

    if let Some(Step::Promote(nodes)) = next.as_ref().map(|next| &next.step) {
        let leaving = desktop.filter(|node| park.status.voters.contains(node));
        if is_agreed(nodes, leaving.is_some(), settings) {
            promote(nodes, leaving.is_some(), &park)?;
            next = NextStep::fetch(&park.client, settings)?;
        }
    } else if next.is_none() && park.status.voters.len() < VOTERS_MIN {
        inform!("{}", missing_text(desktop));
    }

    next.iter().for_each(NextStep::print);
    Ok(())
}

fn is_agreed(nodes: &[NodeId], is_desktop_leaving: bool, settings: &Settings) -> bool {
    if !question::is_possible(settings) {
        return false;
    }

    let text = tr!(
        "If these nodes vote too, the park keeps trading when one of its three voters fails, and \
         seals while all run: {}",
        list(nodes)
    );
    inform!("{text}");
    if is_desktop_leaving {
        let text = tr!(
            "This computer then gives up its vote, so the regulator and the tenants need a new \
             trust policy to verify the ledger."
        );
        inform!("{text}");
    }
    question::ask_to_proceed(settings, &tr!("Are they always on, and shall they vote?"))
        == Some(true)
}

fn promote(nodes: &[NodeId], is_desktop_leaving: bool, park: &Park<'_>) -> Result<(), Failure> {
    for node in nodes {
        request(*node, NodeStanding::Voter, park)?;
    }
    if is_desktop_leaving {
        return release_desktop(park);
    }

    for line in super::lines(&park.client.park()?) {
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

/// Takes the vote from a computer that is often off, as soon as that is the next step.
fn release_desktop(park: &Park<'_>) -> Result<(), Failure> {
    inform!("{}", tr!("Waiting until they have sealed the ledger…"));
    let began = Instant::now();
    let desktop = loop {
        let next = NextStep::fetch(&park.client, park.settings);
        if let Ok(Some(NextStep {
            step: Step::DemoteDesktop(desktop),
            ..
        })) = next
        {
            break desktop;
        }
        if began.elapsed() > SEAL_WAIT_MAX {
            let failure =
                |problem: Problem| Failure::new(Exit::Failure, problem.what, problem.mend);
            return next?.map_or(Ok(()), |next| Err(failure(next.problem)));
        }
        std::thread::sleep(POLL_PAUSE);
    };

    request(desktop, NodeStanding::Learner, park)?;
    inform!(
        "{}",
        tr!("This computer no longer votes, so it may be off.")
    );
    Ok(())
}
