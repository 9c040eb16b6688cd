//! From every state of a small park, the steps lead to one voter or at least three.

use serde_json::json;

use super::*;
use crate::checks::fault::tests::status;

/// The voters, learners and absent machines of a park whose office has node 1.
#[derive(Debug, Clone, Default)]
struct Park {
    voters: Vec<u64>,
    learners: Vec<u64>,
    absent: Vec<u64>,
    cosigners: Vec<u64>,
    desktop: Option<u64>,
    trusted: Vec<u64>,
}

impl Park {
    fn of(voters: &[u64], learners: &[u64], absent: &[u64]) -> Park {
        Park {
            voters: voters.to_vec(),
            learners: learners.to_vec(),
            absent: absent.to_vec(),
            cosigners: vec![1],
            desktop: None,
            trusted: vec![1],
        }
    }

    fn next_step(&self) -> Option<Step> {
        let key = "00".repeat(32);
        let unreached = self.absent.iter().map(|node| json!({ "node": node }));
        let status = status(&json!({
            "voters": self.voters, "learners": self.learners,
            "unreached": Vec::from_iter(unreached),
            "sealed": { "size": 1, "root": key, "cosigners": self.cosigners, "time_ms": 0 },
        }));

        let voters = self.voters.iter().map(|id| (id, NodeStanding::Voter));
        let learners = self.learners.iter().map(|id| (id, NodeStanding::Learner));
        let nodes = voters.chain(learners).map(|(id, standing)| {
            json!({
                "id": id, "building": id, "transport": key, "log": key, "cosigner": key,
                "batch": key, "receipt": key, "standing": standing, "wanted": standing,
            })
        });
        let registry = json!({
            "participants": [], "points": [], "meters": [], "tariffs": [], "park": key,
            "terms": { "feed_in": 0, "export": 0, "wheeling": 0 },
            "factor": { "name": "f", "year": 2022, "milligrams_per_kwh": 1, "source": "s" },
            "boundary": [], "month_terms": [], "calendars": [], "fixed_terms": [], "halted": false,
            "log": { "committed": 0, "sealed": 0 },
            "nodes": Vec::from_iter(nodes),
        });

        let registry = serde_json::from_value(registry).unwrap();
        let trusted = Vec::from_iter(self.trusted.iter().copied().map(NodeId));
        next_step(&status, &registry, self.desktop.map(NodeId), &trusted)
    }

    /// Runs only the first command of a step, as if the operator were then interrupted.
    fn follow(&mut self, step: &Step) {
        match step {
            Step::Restore(node) => self.absent.retain(|id| *id != node.0),
            Step::StartOrRemove(node) => self.voters.retain(|id| *id != node.0),
            Step::Promote(nodes) => {
                assert!(nodes.iter().all(|node| !self.absent.contains(&node.0)));
                self.learners.retain(|id| *id != nodes[0].0);
                self.voters.push(nodes[0].0);
            }
            Step::AwaitSeal(_) => self.cosigners = self.voters.clone(),
            Step::DemoteDesktop(node) | Step::DemoteSecond(node) => {
                self.voters.retain(|id| *id != node.0);
                self.learners.push(node.0);
            }
            Step::RenewPolicy(_) => self.trusted = self.voters.clone(),
        }
    }
}

#[test]
fn steps_end_with_one_voter_or_at_least_three_that_all_answer() {
    // Each of five machines votes or not, and answers or not. The office's node answers.
    for case in 0..1 << 10 {
        let with_bit = |shift: u64, bit| {
            Vec::from_iter((1..=5).filter(|node| case >> (node - 1 + shift) & 1 == bit))
        };
        let mut start = Park::of(&with_bit(0, 1), &with_bit(0, 0), &with_bit(5, 1));
        start.desktop = start.absent.contains(&1).then_some(1);
        start.absent.retain(|node| *node != 1);
        if start.voters.is_empty() {
            continue;
        }

        let mut park = start.clone();
        for _ in 0..10 {
            let Some(step) = park.next_step() else { break };
            park.follow(&step);
        }

        assert_eq!(park.next_step(), None, "{start:?}");
        assert!(park.voters.len() != 2, "{start:?}");
        assert!(
            park.voters.iter().all(|node| !park.absent.contains(node)),
            "{start:?}"
        );
        assert!(
            park.trusted.iter().all(|node| park.voters.contains(node)),
            "{start:?}"
        );
    }
}

#[test]
fn dead_learner_does_not_count_toward_three_voters() {
    assert_eq!(Park::of(&[1], &[2, 3], &[2]).next_step(), None);
    let promoted = vec![NodeId(3), NodeId(4)];
    let step = Park::of(&[1], &[2, 3, 4], &[2]).next_step();
    assert_eq!(step, Some(Step::Promote(promoted)));
}

#[test]
fn absent_voter_is_removed_only_while_a_majority_answers() {
    let step = Park::of(&[1, 2, 3], &[], &[3]).next_step().unwrap();
    assert!(step.describe().mend.contains("wattle node remove 3"));

    let problem = Park::of(&[2], &[1], &[2]).next_step().unwrap().describe();
    assert!(problem.what.contains("nothing can be recorded"));
    assert!(problem.mend.contains("setup --restore") && !problem.mend.contains("remove"));
}

#[test]
fn desktop_keeps_its_vote_until_three_others_have_sealed() {
    let mut park = Park::of(&[1, 2, 3], &[], &[]);
    park.desktop = Some(1);
    assert_eq!(park.next_step(), None);

    park.voters.push(4);
    assert_eq!(park.next_step(), Some(Step::AwaitSeal(NodeId(1))));
    park.cosigners = vec![1, 2, 3, 4];
    assert_eq!(park.next_step(), Some(Step::DemoteDesktop(NodeId(1))));
}
