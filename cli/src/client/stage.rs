//! How far the log is committed and sealed, in words.

use tr::tr;
use wattle_client::api::EventOutcome;

/// What holds of an event's entry.
pub(crate) fn outcome_stage(outcome: &EventOutcome) -> String {
    match outcome.sealed {
        Some(size) => tr!("sealed at checkpoint {}", size),
        None => tr!("committed, not sealed yet"),
    }
}

#[cfg(test)]
mod tests {

    use wattle_client::api::Extent;
    use wattle_reports::labels::extent_text;

    #[test]
    fn what_is_not_sealed_is_said() {
        let of = |committed, sealed| extent_text(&Extent { committed, sealed });
        assert_eq!(of(9, 9), "as of entry 8, all sealed");
        assert!(of(9, 4).contains("entries after 3 are committed but not yet sealed"));
    }
}
