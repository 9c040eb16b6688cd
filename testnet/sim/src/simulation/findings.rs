//! Checks the double-signing that nodes report. Each finding must be valid evidence, and honest
//! nodes must never sign conflicting heads.

use super::Simulation;
use crate::failure::Failure;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::evidence::Evidence;
use wattle_replica::output::Finding;

impl Simulation {
    /// The workload reuses sequence numbers on purpose, so those findings are expected.
    pub(super) fn on_finding(&mut self, node: usize, finding: Finding) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        self.emit_trace(node, || format!("found: {finding:?}"));
        let problem = match finding {
            Finding::Heads(_) => "two heads among honest nodes".to_owned(),
            Finding::SequenceUsed { leaf, event } => match self.second_use(leaf, *event) {
                Ok(()) => {
                    self.statistics.second_uses += 1;
                    return Ok(());
                }
                Err(problem) => problem,
            },
        };
        Err(Failure::correctness(
            "findings",
            format!("node {id}: {problem}"),
        ))
    }

    fn second_use(&self, leaf: u64, event: SignedEvent) -> Result<(), String> {
        let bytes = self.log.leaves().get(leaf as usize);
        let bytes = bytes.ok_or_else(|| format!("leaf {leaf} is not there"))?;
        let Ok(Entry::Event { signed, .. }) = Entry::decode(bytes) else {
            return Err(format!("leaf {leaf} is no event"));
        };
        let first = SignedEvent::parse(&signed).map_err(|it| it.name().to_owned())?;
        Evidence::two_events(&self.park.genesis, Vec::new(), first, event)
            .map(|_| ())
            .map_err(|error| error.to_string())
    }
}
