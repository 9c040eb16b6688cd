//! Parses block order legs, such as `2026-07-01T12:00=buy:25kWh`, and files of them.

use std::path::Path;
use std::str::FromStr;

use serde::Deserialize;
use tr::tr;
use wattle_market::joint::Leg;
use wattle_market::limits::BUNDLE_LEGS_MAX;
use wattle_market::order::Side;
use wattle_market::units::WattHours;
use wattle_words::amount;

use crate::shared::arguments::time_argument::{Moment, ParkClock};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// One leg, repeated over consecutive intervals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Legs {
    first: Moment,
    intervals: u64,
    side: Side,
    quantity: WattHours,
}

impl FromStr for Legs {
    type Err = String;

    /// `TIME[/INTERVALS]=buy|sell:ENERGY`.
    fn from_str(text: &str) -> Result<Legs, String> {
        let wrong = || {
            tr!(
                "invalid block order leg {text}; use 2026-07-01T12:00=buy:25kWh, or \
                 2026-07-01T12:00/8=buy:25kWh for eight consecutive intervals",
                text = format!("{text:?}")
            )
        };
        let (times, trade) = text.trim().split_once('=').ok_or_else(wrong)?;
        let (side, quantity) = trade.split_once(':').ok_or_else(wrong)?;
        let (first, intervals) = match times.split_once('/') {
            Some((first, count)) => (first, count.parse().map_err(|_| wrong())?),
            None => (times, 1),
        };
        if intervals == 0 || intervals > BUNDLE_LEGS_MAX as u64 {
            return Err(tr!(
                "{text} covers {intervals} intervals; use 1 to {most}",
                text = format!("{text:?}"),
                intervals,
                most = BUNDLE_LEGS_MAX
            ));
        }
        Ok(Legs {
            first: first.parse()?,
            intervals,
            side: match side {
                "buy" => Side::Buy,
                "sell" => Side::Sell,
                other => {
                    return Err(tr!(
                        "invalid side {other}: expected buy or sell",
                        other = format!("{other:?}")
                    ));
                }
            },
            quantity: amount::energy(quantity)?,
        })
    }
}

/// A file of legs: `legs = ["2026-07-01T12:00=buy:25kWh", …]`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct LegsFile {
    legs: Vec<String>,
}

/// Reads a file of legs.
pub(crate) fn read(path: &Path) -> Result<Vec<Legs>, Failure> {
    let wrong = |why: String| {
        Failure::usage(
            tr!("invalid block order file {0}: {why}", path.display(), why),
            tr!("use TOML, such as legs = [\"2026-07-01T12:00=buy:25kWh\"]"),
        )
    };
    let file: LegsFile =
        toml::from_str(&folder::read_text(path)?).map_err(|error| wrong(error.to_string()))?;
    let legs = file.legs.iter().map(|text| text.parse().map_err(wrong));
    legs.collect()
}

/// Expands to one leg per interval, in the ascending order that the ledger requires.
pub(crate) fn spread(
    legs: &[Legs],
    clock: impl Into<ParkClock> + Copy,
) -> Result<Vec<Leg>, Failure> {
    let mut spread = Vec::new();
    for legs in legs {
        let first = legs.first.interval(clock)?;
        spread.extend((0..legs.intervals).map(|count| Leg {
            interval: first.plus(count),
            side: legs.side,
            quantity: legs.quantity,
        }));
    }
    spread.sort_by_key(|leg| leg.interval);
    Ok(spread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::interval::DeliveryInterval;

    fn legs(text: &str) -> Legs {
        text.parse().unwrap()
    }

    #[test]
    fn block_order_legs_are_expanded_to_intervals_and_sorted() {
        let typed = [legs("#200/2=sell:8kWh"), legs("#100=buy:25.5kWh")];
        let spread = spread(&typed, 480).unwrap();
        let leg = |interval, side, quantity| Leg {
            interval: DeliveryInterval(interval),
            side,
            quantity: WattHours(quantity),
        };
        let expected = [
            leg(100, Side::Buy, 25_500),
            leg(200, Side::Sell, 8_000),
            leg(201, Side::Sell, 8_000),
        ];
        assert_eq!(spread, expected);
    }

    #[test]
    fn invalid_block_order_leg_is_rejected_with_the_reason() {
        for (text, reason) in [
            ("#100", "invalid block order leg"),
            ("#100=buy", "invalid block order leg"),
            ("#100/x=buy:1kWh", "invalid block order leg"),
            ("#100/0=buy:1kWh", "0 intervals"),
            ("#100/97=buy:1kWh", "97 intervals"),
            ("#100=hold:1kWh", "invalid side"),
            ("#100=buy:1", "no unit"),
            ("noon=buy:1kWh", "noon"),
        ] {
            let refusal = text.parse::<Legs>().unwrap_err();
            assert!(refusal.contains(reason), "{text}: {refusal}");
        }
    }
}
