//! The default for `--point`: a participant's only metering point.

use tr::tr;
use wattle_market::point::PointId;

use crate::shared::client::park::{Park, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// The named point, or the only point of the key's owner.
pub(crate) fn own_point(named: Option<u32>, settings: &Settings) -> Result<PointId, Failure> {
    point_of(named, &WhoArgs { participant: None }, settings)
}

/// The named point, or a participant's only point. Closed points count only if all are closed, so
/// that a former tenant can still look up past intervals.
pub(crate) fn point_of(
    named: Option<u32>,
    who: &WhoArgs,
    settings: &Settings,
) -> Result<PointId, Failure> {
    if let Some(id) = named {
        return Ok(PointId(id));
    }
    let park = Park::open(settings)?;
    let (_, participant) = park.private_of(who)?;
    let points = park.registry()?.points;
    let (open, closed): (Vec<_>, Vec<_>) = points
        .iter()
        .filter(|known| known.point.participant == participant)
        .partition(|known| known.until.is_none_or(|end| end > park.status.next_open()));
    match if open.is_empty() {
        &closed[..]
    } else {
        &open[..]
    } {
        [only] => Ok(only.point.id),
        [] => Err(Failure::usage(
            tr!("this account has no metering point"),
            tr!("ask your park's registrar to register one"),
        )),
        several => {
            let flags = several
                .iter()
                .map(|known| format!("--point {}", known.point.id.0));
            Err(Failure::usage(
                tr!("this account has several metering points"),
                tr!("specify one of: {}", flags.collect::<Vec<_>>().join(", ")),
            ))
        }
    }
}
