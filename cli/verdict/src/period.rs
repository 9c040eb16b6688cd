//! A period of settled intervals as text.

use wattle_market::interval::DeliveryInterval;
use wattle_words::{message, moment};

/// Formats the start and end of an inclusive range of intervals.
pub fn period_text((first, last): (DeliveryInterval, DeliveryInterval), offset: i16) -> String {
    let text = |interval| moment::plain_text(interval, offset);
    message!("coverage.range", text(first), text(last.next()))
}
