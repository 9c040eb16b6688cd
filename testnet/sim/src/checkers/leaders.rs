//! One leader per term.

use crate::failure::Failure;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

/// Who led each term.
#[derive(Debug, Default)]
pub(crate) struct Leaders {
    by_term: Map<u64, NodeId>,
}

impl Leaders {
    /// A node leads a term.
    ///
    /// # Errors
    /// If another one has led it.
    pub(crate) fn observe(&mut self, term: u64, node: NodeId) -> Result<(), Failure> {
        let leader = *self.by_term.entry(term).or_insert(node);
        if leader != node {
            let what = format!("nodes {leader} and {node} both lead term {term}");
            return Err(Failure::correctness("leaders", what));
        }
        Ok(())
    }

    /// Terms that had a leader.
    pub(crate) fn count(&self) -> usize {
        self.by_term.len()
    }
}
