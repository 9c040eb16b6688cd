//! Restated consumption and emissions, as the carbon and matching reports show them.

use serde::{Serialize, Serializer};
use wattle_analysis::green_use::Use;
use wattle_formats::books::{Restatement, Withheld, withheld_by};

/// Totals that include true-ups and notes. A withheld figure serializes as null.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RestatedUse {
    pub(super) sums: Use,
    /// The part of the consumption that true-ups and notes added.
    pub(super) restated: i128,
    pub(super) withheld: Option<Withheld>,
}

impl RestatedUse {
    /// Adds a restatement. All settlements must have been added before it.
    pub(super) fn restate(&mut self, change: &Restatement, added: Use) {
        self.sums += added;
        self.restated += added.used;
        self.withheld = self
            .withheld
            .max(withheld_by([change], self.sums.matched > 0));
    }

    /// Certificates that were issued before a correction cannot cover more than was used.
    pub(super) fn cap_coverage(&mut self) {
        let sums = &mut self.sums;
        sums.matched = sums.matched.min(sums.used).max(0);
        (sums.rest, sums.rest_ug) = (sums.rest.max(0), sums.rest_ug.max(0));
    }

    /// A figure that depends on the consumption or generation, unless those are withheld.
    pub(super) fn unless_withheld(&self, value: i128) -> Option<i128> {
        (self.withheld < Some(Withheld::Consumption)).then_some(value)
    }
}

impl Serialize for RestatedUse {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let sums = &self.sums;
        let figures = [
            ("used", self.unless_withheld(sums.used)),
            ("own", self.unless_withheld(sums.own)),
            ("stored", self.unless_withheld(sums.stored)),
            ("taken", Some(sums.taken)),
            ("received", Some(sums.received)),
            ("claimed", Some(sums.claimed)),
            ("matched", self.withheld.is_none().then_some(sums.matched)),
            ("rest", Some(sums.rest)),
            ("taken_ug", Some(sums.taken_ug)),
            ("rest_ug", Some(sums.rest_ug)),
            ("substituted", Some(sums.substituted)),
            ("restated", self.unless_withheld(self.restated)),
        ];
        serializer.collect_map(figures)
    }
}
