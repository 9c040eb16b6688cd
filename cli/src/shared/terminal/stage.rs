//! Whether an entry is committed or sealed, in words for clerks and tenants.

use tr::tr;
use wattle_client::api::EventOutcome;

/// Says whether an event's entry is sealed yet.
pub(crate) fn outcome_stage(outcome: &EventOutcome) -> String {
    match outcome.sealed {
        Some(_) => tr!("signed by the nodes"),
        None => tr!("saved, not yet signed by the nodes"),
    }
}

#[cfg(test)]
mod tests {

    use wattle_client::api::Extent;
    use wattle_reports::labels::extent_text;

    #[test]
    fn ledger_status_line_mentions_unsealed_entries() {
        let of = |committed, sealed| extent_text(&Extent { committed, sealed });
        assert_eq!(of(9, 9), "as of entry 8, all signed by the nodes");
        assert!(of(9, 4).contains("entries after 3 are saved but not yet signed by the nodes"));
    }
}
