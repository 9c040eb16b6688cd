//! Detects the faults that this node can see by itself.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use wattle_client::api::{Fault, FaultCode, Status};
use wattle_client::clock::wall_ms;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_reports::checks::fault::detect;
use wattle_state::State;
use wattle_words::date::Date;

use super::Health;
use crate::api::disk::free_bytes;
use crate::api::failure::{Failure, calculate};
use crate::api::gossip::Link;
use crate::api::park::status_of;
use crate::api::registry::shared_registry;
use crate::api::sources::REMOTE_MAX;
use crate::api::{Api, addresses, backup};
use crate::event_loop::View;
use crate::panics::{self, lock};

const KEY_NOTICE_MS: u64 = 14 * 24 * 3_600_000;
/// An election, and collecting signatures again after a restart, take less than this.
const SETTLING_TIME: Duration = Duration::from_secs(5);
/// How long a newly registered machine may take to answer.
const JOINING_TIME: Duration = Duration::from_secs(30);

/// What one detection leaves for the next.
#[derive(Default)]
pub(super) struct DetectorState {
    /// Each member, with the time of its registration while it is joining.
    members: Mutex<BTreeMap<NodeId, Option<Instant>>>,
    /// Since when each of this node's conditions has held.
    since: Mutex<BTreeMap<FaultCode, Instant>>,
    settings: Mutex<Option<SettingsFaults>>,
}

/// The faults of the registry, which is expensive to build, and the ledger that they apply to.
struct SettingsFaults {
    revised: u64,
    interval: DeliveryInterval,
    faults: Vec<Fault>,
}

/// This node's own findings.
pub(super) struct Detection {
    /// What it tells its peers.
    pub(super) health: Health,
    /// What every node detects for itself, and so is not gossiped.
    pub(super) of_park: Vec<Fault>,
    pub(super) answering: Vec<NodeId>,
    /// The members that no node hears.
    pub(super) missing: Vec<NodeId>,
    pub(super) status: Status,
}

/// Checks this node, and publishes its addresses on the way.
pub(super) async fn of_this_node(api: &Api) -> Result<Detection, Failure> {
    let shared = api.clone();
    let asked = api.ask(move |view| {
        #[cfg(test)]
        crate::panics::tests::trip("detector");
        let status = status_of(&shared, view);
        let mut of_park = detect::of_ledger(&status);
        of_park.extend(of_settings(&shared, view, &status));
        let is_outvoted = view.replica.is_clock_outvoted();
        // To a node whose own clock is behind, the ledger only seems to be ahead.
        of_park.retain(|it| it.code != FaultCode::LedgerAhead || !is_outvoted);
        let is_skewed =
            is_outvoted || shared.clock_speed == 1 && view.watch.clock_off_ms().is_some();
        let mut of_node = of_files(&shared, view);
        of_node.extend(is_skewed.then(|| Fault::new(FaultCode::ClockSkew, Some(shared.node))));
        (status, of_park, of_node, addresses::members(view).0)
    });
    let (mut status, mut of_park, of_node, members) = asked.await?;
    let api = api.clone();
    let checked = calculate(move || {
        status.disk_free_bytes = free_bytes(&api);
        // Certificates are judged by the clock that the node follows.
        let now = wall_ms().saturating_add_signed(-status.clock_step_ms.unwrap_or(0));
        let mut faults = detect::of_node(&status, Timestamp(now));
        faults.extend(of_node);
        faults.extend(of_machine(&api, &members));
        let brief = api.faults.detection.take_brief(&mut faults);
        of_park.extend(
            brief
                .into_iter()
                .filter(|it| it.code == FaultCode::NoLeader),
        );
        let mut answering = Vec::new();
        let mut missing = Vec::new();
        for id in members.iter().map(|it| it.id).filter(|id| *id != api.node) {
            let of_pair = |code| Fault::new(code, Some(id.min(api.node))).about(id.max(api.node));
            if api.gossip.forked.borrow().contains(&id) {
                faults.push(of_pair(FaultCode::LedgerForked));
            }
            match api.link_to(id, members.len()) {
                Link::Up => answering.push(id),
                Link::Down => faults.push(of_pair(FaultCode::LinkDown)),
                Link::PeerMissing => missing.push(id),
            }
        }
        let joining = api.faults.detection.joining(&members, &answering);
        missing.retain(|id| !joining.contains(id));

        Detection {
            health: Health {
                faults,
                backup_age_s: backup::status(&api).age_s,
                hears: api.gossip.responsive_peers(members.len()),
            },
            of_park,
            answering,
            missing,
            status,
        }
    });
    checked.await
}

/// The fault of a recent contained panic.
pub(super) fn internal_error(api: &Api) -> Option<Fault> {
    let line = panics::recent_source_line(Instant::now())?;
    Some(Fault::new(FaultCode::InternalError, Some(api.node)).about(line))
}

impl DetectorState {
    /// The members that have just been registered, and whose machines are still starting.
    fn joining(&self, members: &[NodeRecord], answering: &[NodeId]) -> Vec<NodeId> {
        let mut known = lock(&self.members);
        let registered = (!known.is_empty()).then(Instant::now);
        for member in members {
            let since = known.entry(member.id).or_insert(registered);
            since.take_if(|at| answering.contains(&member.id) || at.elapsed() > JOINING_TIME);
        }
        Vec::from_iter(known.iter().filter_map(|(id, since)| since.map(|_| *id)))
    }

    /// Removes and returns a missing leader or seal that may still be part of normal operation.
    fn take_brief(&self, faults: &mut Vec<Fault>) -> Vec<Fault> {
        let mut since = lock(&self.since);
        since.retain(|code, _| faults.iter().any(|it| it.code == *code));
        let is_brief = |fault: &Fault| {
            matches!(fault.code, FaultCode::NoLeader | FaultCode::SealingStalled)
                && since
                    .entry(fault.code)
                    .or_insert_with(Instant::now)
                    .elapsed()
                    < SETTLING_TIME
        };
        let (brief, lasting) = std::mem::take(faults).into_iter().partition(is_brief);
        *faults = lasting;
        brief
    }
}

/// Damage that a read or the scrub has met, until it is repaired.
fn of_files(api: &Api, view: &View) -> Vec<Fault> {
    let fault = |code| Fault::new(code, Some(api.node));
    let suspect = view.history.suspects().first();
    let history = api.scrub.first_damaged().or(suspect);
    let history = history.map(|path| fault(FaultCode::HistoryDamaged).about(path));
    let index = view.index.files().is_damaged();
    let index = index.then(|| fault(FaultCode::IndexDamaged));
    history.into_iter().chain(index).collect()
}

/// The faults that the status does not show.
fn of_machine(api: &Api, members: &[NodeRecord]) -> Vec<Fault> {
    let fault = |code| Fault::new(code, Some(api.node));
    let when = |is_so: bool, code| is_so.then(|| fault(code));
    let public = api.tls.as_ref().and_then(|tls| tls.public());
    let is_crowded = api.traffic.open() > REMOTE_MAX as u64 * 9 / 10;
    let single = [
        addresses::publish(api, members).map(|it| fault(FaultCode::AddressChanged).about(it)),
        clone(api, members),
        internal_error(api),
        when(is_crowded, FaultCode::ConnectionsFull),
        when(
            public.is_some_and(|it| it.warning().is_some()),
            FaultCode::PublicCertificateExpiring,
        ),
    ];
    let webhooks = api.webhooks.failing().into_iter();
    let webhooks = webhooks.map(|name| fault(FaultCode::WebhookFailing).about(name));
    let all = single.into_iter().flatten().chain(webhooks);
    all.chain(backup::faults(api)).collect()
}

/// The clone that this node has outranked, until its machine has joined as another member.
fn clone(api: &Api, members: &[NodeRecord]) -> Option<Fault> {
    let pair = api.gossip.outranked.borrow().clone()?;
    let has_joined = members
        .iter()
        .filter(|it| it.id != api.node)
        .any(|it| api.network.addresses.get(it.id).p2p.as_ref() == Some(&pair.stopping));

    let fault = Fault::new(FaultCode::NodeCloned, Some(api.node));
    (!has_joined).then(|| fault.about(format!("{},{}", pair.continuing, pair.stopping)))
}

fn of_settings(api: &Api, view: &View, status: &Status) -> Vec<Fault> {
    if status.catches_up_to.is_some() {
        return Vec::new();
    }
    let revised = view.index.revised();
    let interval = status.next_gate;
    let mut cached = lock(&api.faults.detection.settings);
    cached.take_if(|it| (it.revised, it.interval) != (revised, interval));
    let current = cached.get_or_insert_with(|| SettingsFaults {
        revised,
        interval,
        faults: detect::of_registry(status, &shared_registry(api, view)),
    });
    current.faults.clone()
}

/// The faults of the park that neither the status nor the registry shows.
pub(super) fn of_state(view: &View) -> Vec<Fault> {
    if view.replica.catches_up_to().is_some() {
        return Vec::new();
    }
    let mut all = of_keys(view);
    if view.watch.market().held > 0 || is_last_month_held(view.ledger().state()) {
        all.push(Fault::new(FaultCode::SettlementHeld, None));
    }
    all
}

/// Whether final settlement has passed the end of a month without closing it.
fn is_last_month_held(state: &State) -> bool {
    let Some((course, from)) = state.runs.course().zip(state.months.from()) else {
        return false;
    };
    let last = course.month.minus(1);
    let month = LocalMonth::of(last, state.registry.utc_offset_minutes());
    from.max(course.from) <= last && state.months.closed(month).is_none()
}

fn of_keys(view: &View) -> Vec<Fault> {
    let state = view.ledger().state();
    let mut all = Vec::new();
    // A new invitation makes a new key, so a device is known by its name.
    let mut ends = BTreeMap::new();
    for browser in state
        .browsers
        .active(view.now)
        .filter(|it| it.participant.is_none())
    {
        let first = browser.authorities.iter().map(|it| it.terms.expires).min();
        let end = ends.entry(browser.label.clone()).or_default();
        *end = first.max(*end);
    }
    for (label, end) in ends {
        if let Some(end) = end.filter(|end| *end < view.now.plus_millis(KEY_NOTICE_MS)) {
            let date = Date::of(end, state.registry.utc_offset_minutes());
            all.push(Fault::new(FaultCode::KeyExpiring, None).about(format!("{label}, {date}")));
        }
    }
    all
}
