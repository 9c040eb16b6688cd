//! Compares the nodes' clocks with this computer's.

use tr::tr;
use wattle_client::api::Status;
use wattle_market::interval::Timestamp;
use wattle_reports::checks::node::Problem;
use wattle_words::moment::time_text;

use super::Observations;
use super::checks::statuses;

/// The largest tolerated difference between clocks, in milliseconds.
const DIFFERENCE_MAX_MS: u64 = 2_000;

/// A node's clock, and how far it is ahead of this computer's.
struct NodeClock<'a> {
    status: &'a Status,
    ahead_ms: i64,
}

/// A node is blamed only if this computer and most clocks disagree with it. The nodes' own majority
/// proves nothing, because they often share a time server or have booted together. A test park's
/// clocks may be accelerated, and are left out.
pub(super) fn compare(seen: &Observations) -> Vec<Problem> {
    let real = statuses(seen).filter(|(_, status)| status.clock_speed == 1);
    let clocks = real.map(|(node, status)| NodeClock {
        status,
        ahead_ms: node.ahead_ms,
    });
    let (differing, agreeing): (Vec<_>, Vec<_>) =
        clocks.partition(|it| it.ahead_ms.unsigned_abs() > DIFFERENCE_MAX_MS);

    if differing.len() <= agreeing.len() {
        return differing.iter().map(outvoted).collect();
    }
    let times = Vec::from_iter(differing.iter().map(|observed| {
        tr!(
            "node {0} shows {1} ({2})",
            observed.status.node,
            observed.time(),
            observed.offset()
        )
    }));
    vec![Problem::new(
        tr!(
            "the clocks differ: this computer shows {0}, but {1}",
            differing[0].own_time(),
            times.join(", ")
        ),
        tr!(
            "compare these times with a phone, and correct each clock that is wrong with: sudo \
             timedatectl set-ntp true (without internet access, see \
             docs/guides/operator/clocks.md)"
        ),
    )]
}

fn outvoted(clock: &NodeClock) -> Problem {
    Problem::new(
        tr!(
            "the clock of node {0} is {1}: it shows {2}, and this computer shows {3}",
            clock.status.node,
            clock.offset(),
            clock.time(),
            clock.own_time()
        ),
        tr!(
            "on that host, run: {mend}",
            mend = "timedatectl set-ntp true"
        ),
    )
}

impl NodeClock<'_> {
    fn time(&self) -> String {
        time_text(self.status.park_time_ms, self.status.utc_offset_minutes)
    }

    /// This computer's time when the node answered.
    fn own_time(&self) -> String {
        let own_ms = self
            .status
            .park_time_ms
            .0
            .saturating_add_signed(-self.ahead_ms);
        time_text(Timestamp(own_ms), self.status.utc_offset_minutes)
    }

    fn offset(&self) -> String {
        let ms = self.ahead_ms.unsigned_abs();
        let seconds = format!("{}.{}", ms / 1_000, ms % 1_000 / 100);
        if self.ahead_ms > 0 {
            tr!("{} s ahead", seconds)
        } else {
            tr!("{} s behind", seconds)
        }
    }
}
