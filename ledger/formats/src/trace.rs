//! The terms for attributing a park's green energy to consumers, which the registrar sets in
//! advance (rules.md, section 26).

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::green::Rule;
use wattle_market::point::PointId;

/// The most points whose plants count as their own rather than the park's; more are rejected.
pub(crate) const OWN_POINTS_MAX: usize = 1_000;

/// Green energy allocation settings, which must be fixed in advance.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct TraceTerms {
    /// Whether energy is allocated hourly instead of every 15 minutes.
    pub is_hourly: bool,
    /// Battery round-trip efficiency, in basis points.
    pub yield_bp: u32,
    /// Points that use their own generation first, in ascending ID order. All other generation is
    /// shared across the park.
    pub own: Vec<PointId>,
}

impl Default for TraceTerms {
    /// By default, all plants belong to the park and storage is lossless.
    fn default() -> TraceTerms {
        TraceTerms {
            is_hourly: false,
            yield_bp: 10_000,
            own: Vec::new(),
        }
    }
}

impl TraceTerms {
    /// These terms as the market's tracing rule.
    pub fn rule(&self) -> Rule<'_> {
        Rule {
            is_hourly: self.is_hourly,
            yield_bp: self.yield_bp,
            own: &self.own,
        }
    }

    /// Whether the yield is in range, and the points are strictly ascending and within the limit.
    pub fn is_valid(&self) -> bool {
        let mut pairs = self.own.windows(2);
        (1..=10_000).contains(&self.yield_bp)
            && self.own.len() <= OWN_POINTS_MAX
            && pairs.all(|pair| pair[0] < pair[1])
    }
}
