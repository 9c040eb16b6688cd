//! Which end of an interval the times of a file name.

use tr::tr;

use crate::clock::DAY;
use crate::flag::{Flag, FlagKind};
use crate::options::{ReadOptions, Stamps};
use crate::raw::Raw;

/// Which end the times name, and how that is known.
pub(crate) struct Ends {
    pub(crate) stamps: Stamps,
    /// What a person or the header says.
    pub(crate) said: Option<Stamps>,
    /// Whether somebody says it or the times show it.
    pub(crate) is_known: bool,
    /// What a person should look at.
    pub(crate) flag: Option<Flag>,
}

const HOUR: i64 = 60;

/// Finds it out, for readings so many minutes apart. `times` are the first time and the last, each
/// as a minute in UTC and as it is written.
pub(crate) fn find(raw: &Raw, options: &ReadOptions, times: [(i64, i64); 2], step: i64) -> Ends {
    let said = options.stamps.or(raw.stamps);
    let shown = shown(times, step);
    let known = |stamps, flag| Ends {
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
            Some(Flag::note(
                FlagKind::Stamps,
                tr!(
                    "the first time is {0}, so times are read as interval ends; use --as \
                     start if they are starts",
                    first
                ),
            )),
        ),
        (None, None, None) => Ends {
            is_known: false,
            ..known(Stamps::Start, None)
        },
    }
}

/// What whole days from the first time to the last show. In UTC the days of other clocks begin at
/// any full hour.
fn shown(times: [(i64, i64); 2], step: i64) -> Option<Stamps> {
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

/// The header contradicts the times.
fn flag(text: String) -> Option<Flag> {
    Some(Flag::blocking(FlagKind::Stamps, text))
}
