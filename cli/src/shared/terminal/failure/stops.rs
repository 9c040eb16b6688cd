//! What an error says about the doubts that have stopped a command.

use tr::tr;
use wattle_office::plan::{Doubt, DoubtCode, DoubtKind};
use wattle_office::review::Confirmed;

/// The option that confirms these codes.
pub(crate) fn flag(codes: Confirmed) -> String {
    format!("--yes={codes}")
}

pub(crate) fn coded_text(doubt: &Doubt) -> String {
    format!("{} [{}]", doubt.text, doubt.code.name())
}

/// The next step after some stops. Missing facts come first, because no confirmation passes them.
pub(super) fn remedy(stops: &[Doubt], confirmed: Confirmed) -> String {
    let missing = stops.iter().find(|doubt| doubt.kind == DoubtKind::Missing);
    let flag = flag(confirmed.with(Confirmed::of(stops)));

    match missing.unwrap_or(&stops[0]).code {
        DoubtCode::RepeatedReference => {
            tr!("check the bank statement, and add --again if this is a separate transfer")
        }
        DoubtCode::UnstatedPrices => tr!(
            "give --price a limit of your own instead of pool, until the office enters the \
             utility's prices"
        ),
        _ if missing.is_some() => tr!("state what is missing, and run the command again"),
        DoubtCode::BidTooHigh | DoubtCode::OfferTooLow => tr!(
            "enter the price in CNY/kWh, such as 0.55 for 55 fen, or confirm this price with {}",
            flag
        ),
        DoubtCode::UnconfirmedOrder => tr!("run that command, or add {} to have both orders", flag),
        DoubtCode::StatedEnergy => tr!(
            "correct the row or the ratio, or add {} to bill the readings. If a column means \
             something else, drop it with --as column:NAME=ignore",
            flag
        ),
        _ => tr!("check this, and add {} if it is correct", flag),
    }
}
