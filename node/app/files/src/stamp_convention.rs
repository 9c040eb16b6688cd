//! Determines whether a file's timestamps mark the starts or the ends of intervals.

use tr::tr;

use crate::answer::Answer;
use crate::clock::DAY;
use crate::flag::{Flag, FlagKind};
use crate::options::{ReadOptions, Stamps};
use crate::raw::RawFile;

/// The timestamp convention, and how it was determined.
pub(crate) struct StampConvention {
    pub(crate) stamps: Stamps,
    /// The convention that the user or the header states.
    pub(crate) said: Option<Stamps>,
    /// Whether the convention was stated or inferred, rather than assumed.
    pub(crate) is_known: bool,
    /// A warning if the evidence is weak or contradictory.
    pub(crate) flag: Option<Flag>,
}

const HOUR: i64 = 60;

/// Determines the convention for readings that are `step` minutes apart. `times` holds the first
/// and last timestamp, each as a UTC minute and a local minute.
pub(crate) fn find(
    raw: &RawFile,
    options: &ReadOptions,
    times: [(i64, i64); 2],
    step: i64,
) -> StampConvention {
    let said = options.stamps.or(raw.stamps);
    let shown = infer_stamps(times, step);
    let known = |stamps, flag| StampConvention {
        stamps,
        said,
        is_known: true,
        flag,
    };
    let first = format!("{:02}:{:02}", step / HOUR, step % HOUR);
    match (options.stamps, raw.stamps, shown) {
        (Some(stamps), ..) => known(stamps, None),
        (None, Some(Stamps::Start), _) if raw.has_24 => known(
            Stamps::End,
            flag(tr!(
                "the header says interval start, but 24:00 suggests interval ends; use --as end or \
                 --as start"
            )),
        ),
        (None, None, _) if raw.has_24 => known(Stamps::End, None),
        (None, Some(Stamps::Start), Some(Stamps::End)) => known(
            Stamps::Start,
            flag(tr!(
                "the header says interval start, but times from {first} to midnight suggest \
                 interval ends; use --as end or --as start",
                first
            )),
        ),
        (None, Some(stamps), _) | (None, None, Some(stamps)) => known(stamps, None),
        (None, None, None) if times[0].1.rem_euclid(DAY) == step => known(
            Stamps::End,
            Some(
                Flag::note(
                    FlagKind::Stamps,
                    tr!(
                        "the first time is {0}, so times are read as interval ends; use --as \
                     start if they are starts",
                        first
                    ),
                )
                .offering([Answer::Start]),
            ),
        ),
        (None, None, None) => StampConvention {
            is_known: false,
            ..known(Stamps::Start, None)
        },
    }
}

/// Infers the convention from a file that spans whole days. If its times are in another zone than
/// its meters, such as UTC, those days may begin at any full hour.
fn infer_stamps(times: [(i64, i64); 2], step: i64) -> Option<Stamps> {
    let [first, last] = times.map(|(_, written)| written.rem_euclid(DAY));
    match (first, last) {
        (first, 0) if first == step => return Some(Stamps::End),
        (0, last) if last == DAY - step => return Some(Stamps::Start),
        _ => {}
    }
    let length = times[1].0 - times[0].0 + step;
    let is_whole = [0, HOUR, DAY - HOUR].contains(&(length % DAY)) && length >= DAY - HOUR;
    match (first % HOUR, last % HOUR) {
        _ if !is_whole || step >= HOUR => None,
        (first, 0) if first == step => Some(Stamps::End),
        (0, last) if last == HOUR - step => Some(Stamps::Start),
        _ => None,
    }
}

/// A blocking flag for a header that contradicts the timestamps.
fn flag(text: String) -> Option<Flag> {
    Some(Flag::blocking(FlagKind::Stamps, text).offering([Answer::End, Answer::Start]))
}
