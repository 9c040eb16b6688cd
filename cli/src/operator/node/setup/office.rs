//! Lets a browser work as the office, and asks at the terminal about what it may not sign.

use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant};

use serde::Deserialize;
use tr::tr;
use wattle_client::api::{ComparedMonth, FaultCode, Invitation};
use wattle_client::clock::wall_ms;
use wattle_client::{Client, system};
use wattle_formats::keys::PublicKey;
use wattle_market::interval::Timestamp;
use wattle_reports::checks::fault;
use wattle_words::moment::minute_text;

use super::process::{self, Node};
use super::summary::TenantInvitation;
use super::{Setup, Step};
use crate::operator::node::args::ConfirmTimeArgs;
use crate::operator::node::time;
use crate::shared::changes::review::{self, derived};
use crate::shared::client::accounts;
use crate::shared::machines::authority::expiring;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::{messages, question};

const POLL: Duration = Duration::from_secs(1);
/// How long a month must stay unchanged before its review is offered, because the clerk may still
/// be entering it.
const REVIEW_PAUSE: Duration = Duration::from_secs(15);
/// An invitation that expires sooner is not printed again.
const INVITATION_LEFT_MIN_MS: u64 = 3_600_000;

/// The part of `wattle invite --code --json` that is needed here.
#[derive(Deserialize)]
struct Grant {
    key: PublicKey,
}

/// The reviews of months that a browser has changed.
struct Reviews {
    asked: Instant,
    /// Their entries at that time.
    waiting: BTreeSet<u64>,
    offered: BTreeSet<u64>,
}

impl Reviews {
    fn new() -> Reviews {
        Reviews {
            asked: Instant::now(),
            waiting: BTreeSet::new(),
            offered: BTreeSet::new(),
        }
    }

    /// Those that have not changed for a while, and were not offered yet.
    fn due(&mut self, client: &Client) -> Option<BTreeSet<u64>> {
        if self.asked.elapsed() < REVIEW_PAUSE {
            return None;
        }
        let months = client.changes(None);
        self.asked = Instant::now();
        let months = months.ok()?.months;

        let current = BTreeSet::from_iter(months.iter().map(ComparedMonth::newest_entry));
        let due = &(&current & &self.waiting) - &self.offered;
        self.waiting = current;
        self.offered.extend(&due);
        (!due.is_empty()).then_some(due)
    }
}

impl Setup<'_> {
    /// The link of an invitation, unless the office's browser still has its access.
    pub(super) fn invitation(&mut self, client: &Client) -> Result<Option<String>, Failure> {
        let url = self.address.url();
        if let Some((key, _)) = self.progress.browser.as_ref().filter(|it| it.1 == url) {
            let active = client.browser_keys()?;
            if active.keys.iter().any(|it| it.key == *key) {
                return Ok(None);
            }
        }
        if let Some(open) = self.open_invitation(client)? {
            return Ok(Some(open.url));
        }

        messages::suppressed(|| expiring::renew(&self.settings()));
        let invitation = client.invite(None, None)?;
        self.progress.invitation = Some((invitation.id, url));
        self.save().map(|()| Some(invitation.url))
    }

    /// Setup's last invitation, if no browser has taken it. A node keeps only a few open ones, so
    /// it is canceled if it is for an earlier address.
    fn open_invitation(&self, client: &Client) -> Result<Option<Invitation>, Failure> {
        let Some((id, url)) = &self.progress.invitation else {
            return Ok(None);
        };
        let Some(last) = unused(client)?.find(|invitation| invitation.id == *id) else {
            return Ok(None);
        };
        if *url != self.address.url() {
            client.cancel_invitation(id)?;
            return Ok(None);
        }

        let needed_until = client
            .status()?
            .park_time_ms
            .plus_millis(INVITATION_LEFT_MIN_MS);
        Ok((last.expires_ms > needed_until).then_some(last))
    }

    /// Invites the tenants whose phones have lost their access. A browser keeps its key for one
    /// address, so after a move that is every tenant with a phone.
    pub(super) fn invite_tenants(
        &mut self,
        client: &Client,
    ) -> Result<Vec<TenantInvitation>, Failure> {
        if self.progress.needs_invitations {
            let phones = client.browser_keys()?.keys;
            self.uninvited
                .extend(phones.iter().filter_map(|it| it.participant));
        } else if self.uninvited.is_empty() {
            return Ok(Vec::new());
        }

        let earlier = Vec::from_iter(unused(client)?);
        let mut invitations = Vec::new();
        for tenant in client.registry()?.participants {
            if self.uninvited.contains(&tenant.id) {
                let new = client.invite(Some(tenant.id), None)?;
                for old in earlier.iter().filter(|old| is_superseded(old, &new)) {
                    client.cancel_invitation(&old.id)?;
                }
                invitations.push(TenantInvitation {
                    url: new.url,
                    name: tenant.name,
                });
            }
        }
        self.progress.needs_invitations = false;
        self.save().map(|()| invitations)
    }

    /// Asks for the invited browser's code. Other users of this computer may have seen the link.
    pub(super) fn confirm_browser(&mut self) -> Result<(), Failure> {
        let confirm = |code: &str| {
            if code.is_empty() {
                return Ok(None);
            }
            let grant = self.result_of::<Grant>(Step::ConfirmBrowser(code.to_owned()));
            grant.map(Some).map_err(|failure| failure.cause())
        };

        let prompt = tr!("Join on that page, and type the code that it shows:");
        match question::until_valid(&self.settings(), &prompt, confirm).flatten() {
            Some(grant) => {
                self.progress.browser = Some((grant.key, self.address.url()));
                self.save()
            }
            None => {
                inform!("{}", confirmation_hint());
                Ok(())
            }
        }
    }

    /// Runs `wattle sign` whenever something new waits for it, until the node or the user stops.
    pub(super) fn attend(&self, node: &mut Node, client: &Client) -> Result<(), Failure> {
        let mut offered = BTreeSet::new();
        let mut was_held = false;
        let mut reviews = Reviews::new();
        loop {
            node.check_running()?;

            // While a node is unreachable, there is nothing to ask about.
            if let Ok(status) = messages::suppressed(|| client.status()) {
                let is_held = status.time_hold.is_some();
                if is_held && !was_held {
                    report(self.confirm_time(status.utc_offset_minutes));
                }
                was_held = is_held;
            }
            if let Ok(waiting) = messages::suppressed(|| waiting(client))
                && !waiting.is_subset(&offered)
            {
                report(self.sign(&(&waiting - &offered)));
                offered = waiting;
            }
            if let Some(entries) = messages::suppressed(|| reviews.due(client)) {
                report(self.sign(&entries));
            }
            std::thread::sleep(POLL);
        }
    }

    /// Asks only about new items, because the user expects the one that was just sent.
    fn sign(&self, entries: &BTreeSet<u64>) -> Result<(), Failure> {
        inform!("");
        system::discard_typed_input();
        let settings = self.settings();
        let mut output = Output::new(false, io::stderr());
        let signed = (self.runner)(
            Step::Sign(entries.iter().copied().collect()),
            &settings,
            &mut output,
        );
        derived::after_command(&settings);
        signed.and(self.return_files())
    }

    /// Names the remedy for a hold on ledger time, where nobody can be asked.
    pub(super) fn warn_of_hold(&self) {
        let status = messages::suppressed(|| process::status(&self.node_settings()));
        let faults = status.iter().flat_map(fault::detect::of_ledger);
        for held in faults.filter(|it| it.code == FaultCode::TimeHeld) {
            let problem = fault::describe(&held);
            review::warn(&tr!("{0}; {1}", problem.what, problem.mend));
        }
    }

    /// After a long outage, the ledger waits until somebody vouches for the computer's clock.
    fn confirm_time(&self, offset: i16) -> Result<(), Failure> {
        let now = || minute_text(Timestamp(wall_ms()), offset);
        let prompt = tr!(
            "The park was off for a while. Is it now {} in the park?",
            now()
        );
        system::discard_typed_input();
        if question::ask_yes_no(&self.settings(), &prompt) != Some(true) {
            inform!(
                "{}",
                tr!("Correct this computer's clock, and start wattle setup again.")
            );
            return Ok(());
        }
        let args = ConfirmTimeArgs {
            time: now(),
            hold_month_close: false,
        };
        let output = &mut Output::new(true, io::sink());
        messages::suppressed(|| time::run(&args, &self.settings(), output))
    }
}

pub(super) fn confirmation_hint() -> String {
    tr!(
        "To confirm the browser, run: wattle invite {} --code CODE",
        "--office"
    )
}

/// The invitations that no browser has taken.
fn unused(client: &Client) -> Result<impl Iterator<Item = Invitation>, Failure> {
    let listed = client.invitations()?.invitations.into_iter();
    Ok(listed.filter(|invitation| invitation.request.is_none()))
}

/// Whether `old` invites the same holder to another address.
fn is_superseded(old: &Invitation, new: &Invitation) -> bool {
    let [old_address, new_address] = [old, new].map(|it| it.url.split("/join/").next());
    old.participant == new.participant && old_address != new_address
}

pub(super) fn report(result: Result<(), Failure>) {
    if let Err(failure) = result {
        failure.print();
    }
}

/// The entries of the forms, notes and deposits that wait for a signature.
fn waiting(client: &Client) -> Result<BTreeSet<u64>, Failure> {
    let mut entries = BTreeSet::from_iter(client.requests()?.requests.iter().map(|it| it.entry));
    let notes = client.billing(None)?.pending_notes;
    entries.extend(notes.iter().map(|it| it.event));
    entries.extend(accounts::unconfirmed(client)?.iter().map(|it| it.entry));
    entries.extend(
        accounts::unconfirmed_notes(client)?
            .iter()
            .map(|it| it.entry),
    );
    Ok(entries)
}
