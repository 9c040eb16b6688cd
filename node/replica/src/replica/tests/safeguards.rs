//! Wrong clocks, outages and lost data.

use super::*;
use crate::fixture::{FIRST_INTERVAL, registrar};
use crate::time::{Hold, Outages};
use wattle_formats::event::{Action, EventBody, Reading};
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// 2027-02-08 00:00 in Shanghai, when January closes.
const CLOSE: Timestamp = Timestamp(1_802_016_000_000);

fn signed(sequence: u64, action: Action) -> SignedEvent {
    let author = registrar().public();
    let body = EventBody {
        version: 0,
        author,
        sequence,
        issued_at: start(),
        action,
    };
    SignedEvent::sign(&genesis(3).park(), &body, &registrar())
}

impl Park {
    /// Three guarded nodes that have run until `time`.
    fn guarded_at(time: Timestamp) -> Park {
        let mut park = Park::new(3);
        park.tick(40);
        let rules = RuleSet::FinalRuns;
        let from = FIRST_INTERVAL;
        park.submit(1, 1, &signed(1, Action::ActivateRules { rules, from }));
        assert_eq!(committed(park.nodes[0].answer(1)).1, [0]);
        park.now = time;
        park.tick(200);
        for node in &mut park.nodes {
            node.replica.guard_time(Outages::default());
        }
        park
    }

    fn reboot_at(&mut self, time: Timestamp) {
        let reboot = |node: Node| {
            let outages = node.replica.outages();
            let mut node = node.restart(3);
            node.replica.guard_time(outages);
            node
        };
        self.nodes = self.nodes.drain(..).map(reboot).collect();
        self.now = time;
        self.tick(100);
    }

    fn run_until(&mut self, time: Timestamp) {
        while self.now < time {
            self.now = self.now.plus_millis(120_000);
            self.tick(1);
        }
    }

    fn confirm_at_follower(&mut self, hold_month_close: bool) {
        let place = self.leader() % 3;
        let input = Input::TimeConfirmed { hold_month_close };
        let sent = self.nodes[place as usize].handle(self.now, input);
        self.deliver(NodeId(place + 1), sent);
        self.tick(100);
    }

    fn time(&self) -> Timestamp {
        self.nodes[0].replica.ledger_time()
    }

    fn has_closed(&self) -> bool {
        self.nodes[0]
            .replica
            .ledger()
            .state()
            .runs
            .is_final(FIRST_INTERVAL)
    }

    #[track_caller]
    fn records_and_seals(&mut self, sequence: u64) {
        self.submit(1, sequence, &event(3, sequence));
        let (leaf, _) = committed(self.nodes[0].answer(sequence));
        self.tick(130);
        assert!(self.nodes[0].published.last() > Some(&leaf));
        self.assert_agree();
    }

    /// Ticks with a clock error for each node. One without is offline.
    fn tick_apart(&mut self, ticks: usize, errors_ms: [Option<i64>; 3]) {
        for _ in 0..ticks {
            self.now = self.now.plus_millis(1_000);
            let mut inputs: std::collections::VecDeque<_> =
                (0..3).map(|at| (at, Input::Tick)).collect();
            while let Some((at, input)) = inputs.pop_front() {
                let Some(error_ms) = errors_ms[at] else {
                    continue;
                };
                let now = Timestamp(self.now.0.saturating_add_signed(error_ms));
                let from = NodeId(at as u64 + 1);
                for (to, bytes) in self.nodes[at].handle(now, input) {
                    inputs.push_back((to.0 as usize - 1, Input::PeerMessage { from, bytes }));
                }
            }
        }
    }
}

#[test]
fn a_month_closes_on_time_after_a_restart_or_an_earlier_outage() {
    let mut park = Park::guarded_at(CLOSE.minus_millis(3 * DAY_MS));
    park.reboot_at(CLOSE.minus_millis(25 * HOUR_MS));
    assert!(park.time() >= CLOSE.minus_millis(25 * HOUR_MS));
    park.run_until(CLOSE.minus_millis(HOUR_MS));
    park.reboot_at(park.now.plus_millis(120_000));
    park.run_until(CLOSE);
    assert!(park.has_closed());
}

#[test]
fn a_month_stays_open_for_one_day_after_an_outage() {
    for boot in [
        CLOSE.minus_millis(2 * HOUR_MS),
        CLOSE.plus_millis(60 * HOUR_MS),
    ] {
        let mut park = Park::guarded_at(CLOSE.minus_millis(5 * HOUR_MS));
        park.reboot_at(boot);
        park.run_until(boot.plus_millis(12 * HOUR_MS));
        park.reboot_at(park.now);
        park.records_and_seals(2);
        let reading = |time| {
            let interval = DeliveryInterval::containing(time);
            Action::SubmitReadings(vec![Reading {
                interval,
                register: WattHours(1),
            }])
        };
        for (client, action) in [(7, reading(CLOSE)), (8, Action::CancelOrders(Vec::new()))] {
            park.submit(1, client, &signed(3, action));
            assert_eq!(park.nodes[0].answer(client), Some(&Response::TimeHeld));
        }
        park.submit(1, 9, &signed(3, reading(start())));
        committed(park.nodes[0].answer(9));
        park.run_until(boot.plus_millis(DAY_MS - 300_000));
        assert!(park.time() < CLOSE && !park.has_closed());
        park.run_until(boot.plus_millis(DAY_MS + 300_000));
        assert!(park.has_closed());
    }
}

#[test]
fn ledger_clock_needs_confirmation_to_advance_after_a_long_outage() {
    let before = CLOSE.minus_millis(2 * DAY_MS);
    let mut park = Park::guarded_at(before);
    park.reboot_at(CLOSE.plus_millis(2 * DAY_MS));
    park.records_and_seals(2);
    park.run_until(park.now.plus_millis(2 * DAY_MS));
    assert_eq!(park.nodes[0].replica.hold(park.now), Some(Hold::Gap));
    assert!(park.time() < before.plus_millis(600_000));
    park.confirm_at_follower(true);
    assert!(park.time() >= CLOSE.minus_millis(HOUR_MS) && !park.has_closed());
    park.confirm_at_follower(false);
    assert!(park.has_closed());
}

#[test]
fn ledger_ahead_of_the_wall_clock_still_records_seals_and_replicates() {
    let mut park = Park::guarded_at(FIRST_INTERVAL.start());
    let correct = park.now;
    park.tick_apart(
        80,
        [Some(8 * HOUR_MS as i64), Some(8 * HOUR_MS as i64), None],
    );
    park.reboot_at(correct);
    assert!(park.time() > correct.plus_millis(8 * HOUR_MS));
    park.records_and_seals(2);
    park.records_and_seals(3);
}

#[test]
fn leader_with_a_wrong_clock_steps_down() {
    for hours in [8, -8, 17_520, -17_520] {
        let mut park = Park::guarded_at(FIRST_INTERVAL.start());
        let wrong = park.leader() as usize - 1;
        let mut errors_ms = [Some(0); 3];
        errors_ms[wrong] = Some(hours * HOUR_MS as i64);
        park.tick_apart(1_800, errors_ms);
        assert!(!park.nodes[wrong].replica.is_current(), "{hours}");
        let other = &park.nodes[(wrong + 1) % 3].replica;
        assert!(
            other.ledger_time().0.abs_diff(park.now.0) < 900_000,
            "{hours}"
        );
        assert_eq!(other.outages().ended, Timestamp(0));
        park.tick(60);
        assert!(park.nodes[wrong].replica.is_current(), "{hours}");
    }
}

/// A park in which the leader and one follower have committed an event that the follower then
/// loses. Returns the places of those two.
fn after_data_loss() -> (Park, usize, usize) {
    let mut park = Park::new(3);
    park.tick(40);
    let leader = park.leader() as usize - 1;
    let loser = (leader + 1) % 3;
    let absent = (leader + 2) % 3;
    let copy = park.nodes[loser].durable.clone();
    park.slow = Some(NodeId(absent as u64 + 1));
    park.submit(leader as u64 + 1, 1, &event(3, 1));
    committed(park.nodes[leader].answer(1));
    park.slow = None;
    park.nodes[loser] = Node::start(3, loser as u64 + 1, copy);
    (park, leader, loser)
}

fn without(place: usize) -> [Option<i64>; 3] {
    [0, 1, 2].map(|at| (at != place).then_some(0))
}

#[test]
fn node_that_lost_log_entries_does_not_vote_until_it_recovers_them() {
    let (mut park, leader, loser) = after_data_loss();
    park.tick_apart(3, without(3 - leader - loser));
    let term = park.nodes[leader].replica.term();
    park.tick_apart(200, without(leader));
    assert!(park.nodes.iter().all(|node| node.replica.term() == term));
    assert!(park.nodes[loser].replica.quarantine().is_some());
    park.nodes[leader] = Node::start(3, leader as u64 + 1, park.nodes[leader].durable.clone());
    park.tick(100);
    assert!(park.nodes[loser].replica.is_current());
    assert_eq!(
        park.nodes[loser]
            .replica
            .ledger()
            .next_sequence(&registrar().public()),
        Some(2)
    );
}

#[test]
fn node_whose_committed_entry_is_contradicted_is_quarantined() {
    let (mut park, leader, _) = after_data_loss();
    park.tick_apart(60, without(leader));
    park.tick(60);
    let replica = &park.nodes[leader].replica;
    assert!(replica.quarantine().unwrap().is_contradicted && !replica.is_current());
}

#[test]
fn node_whose_root_differs_from_the_majoritys_reports_itself_as_not_current() {
    for odd in 0..3 {
        let [mut park, mut other] = ["one", "another"].map(|name| {
            let mut park = Park::new(3);
            park.tick(40);
            park.submit(1, 1, &named_event(3, 1, name));
            park
        });
        park.nodes[odd] = other.nodes.remove(odd);
        park.nodes
            .iter_mut()
            .for_each(|node| node.replica.guard_log(None));
        park.tick(100);
        for (place, node) in park.nodes.iter().enumerate() {
            assert_eq!(
                node.replica.is_current(),
                place != odd,
                "{place} with {odd}"
            );
        }
    }
}

/// A path with a small MTU passes heartbeats and drops the larger messages that carry entries.
#[test]
fn a_follower_that_receives_heartbeats_but_no_entries_is_not_current() {
    let mut park = Park::new(3);
    for node in &mut park.nodes {
        node.replica.guard_log(None);
    }
    park.tick(60);
    let leader = park.leader();
    let place = leader as usize % 3;
    assert!(park.nodes[place].replica.is_current());
    park.starved = Some(NodeId(place as u64 + 1));
    park.submit(leader, 1, &event(3, 1));
    park.tick(25);
    let follower = &park.nodes[place].replica;
    assert_eq!(follower.leader(), Some(NodeId(leader)));
    assert!(!follower.is_current());
    park.starved = None;
    park.tick(25);
    assert!(park.nodes[place].replica.is_current());
}
