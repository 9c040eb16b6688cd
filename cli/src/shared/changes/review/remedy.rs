//! Names the remedy for a change that comes too late.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::metering::Amendment;
use wattle_formats::rejection::Rejection;

use crate::shared::client::park::{Park, RecordedEvent};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Prints an outcome. A rejection gets the remedy that exists under this park's rules.
pub(crate) fn print(
    recorded: &RecordedEvent,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let next = || {
        let rule = Rejection::from_code(recorded.outcome.first_refusal()?.1.code)?;
        remedy(&recorded.event.body().action, rule, park, registry)
    };
    recorded.print(output).map_err(|failure| match next() {
        Some(next) => failure.with_next(next),
        None => failure,
    })
}

pub(super) fn remedy(
    action: &Action,
    rejection: Rejection,
    park: &Park<'_>,
    registry: &Registry,
) -> Option<String> {
    let action = &action.backdated().unwrap_or_else(|| action.clone());

    let billing = registry.billing.as_ref().map(|billing| billing.from);
    let is_covered = |from| billing.is_some_and(|first| first <= from);
    let for_closed = || {
        let command = match action {
            Action::AmendMeter(it) if changes_parent(it, park, registry) => "correct sub-meter",
            Action::AmendMeter(it)
                if park
                    .office(registry)
                    .installed(it.meter)
                    .is_some_and(|old| old.ratio(it.from) == it.ratio) =>
            {
                "registrar import FILE --replace --from TIME"
            }
            Action::AssignMeter { from, .. } if is_covered(*from) => {
                "registrar import FILE --replace"
            }
            Action::SetRatio { .. } | Action::AmendMeter(_) => "correct ratio",
            Action::SetTariff { from, .. } | Action::SetCalendarTariff { from, .. }
                if is_covered(*from) =>
            {
                "correct tariff"
            }
            Action::SetMonthClose { from, .. } if is_covered(*from) => "correct demand-price",
            Action::CorrectReading { interval, .. } if is_covered(*interval) => "correct reading",
            Action::ReviseReadings(revision) if is_covered(revision.first) => "correct readings",
            Action::SetLease { .. } => "correct lease",
            Action::EndPoint { from, .. } if is_covered(*from) => "correct move-out",
            Action::RegisterPoint(_) | Action::InstallMeter { .. } | Action::RegisterMeter(_) => {
                "registrar import FILE --reason TEXT"
            }
            _ => "billing note issue",
        };
        match billing {
            Some(_) => tr!("correct closed months with: wattle {}", command),
            None => tr!(
                "closed months are corrected with notes, which need the billing rules \
                 (see wattle doctor)"
            ),
        }
    };
    Some(match (rejection, action) {
        (Rejection::GateClosed, Action::SetCalendar(_)) => return None,
        (Rejection::IdTaken, Action::RegisterMeter(_) | Action::InstallMeter { .. }) => tr!(
            "if a gateway reads this listed meter, run wattle metering adopt FILE. Only another \
             device needs an unused ID"
        ),
        (Rejection::PointEnded, &Action::EndPoint { point, from }) if is_covered(from) => tr!(
            "to postpone the move-out, run: {}",
            format!(
                "wattle correct move-out --point {} --at {} --reason TEXT",
                point.0,
                wattle_reports::checks::billing::time_argument(from, park.offset())
            )
        ),
        (Rejection::AfterFinal, Action::ReplaceMeter { .. } | Action::ResetRegister { .. })
            if billing.is_some() =>
        {
            tr!(
                "record it with the same registers at 00:00 on the first day of the oldest open \
                 month, and the next bill settles the energy. To correct a recorded one, \
                 repeat: {}",
                "wattle registrar meter-replace --meter ID --interval TIME --last ENERGY \
                 --start ENERGY"
            )
        }
        (Rejection::GateClosed, _) if action.effective_from().is_some_and(is_covered) => {
            tr!(
                "add --reason TEXT to backdate it in an open month, or {}",
                for_closed()
            )
        }
        (Rejection::GateClosed, _) => {
            tr!(
                "omit --from, or specify {} or later",
                park.interval_text(park.status.next_open())
            )
        }
        (Rejection::BillingInactive, _) => {
            let first = park.interval_text(billing?);
            tr!("specify {0} or later, and {1}", first, for_closed())
        }
        (Rejection::AfterFinal, _) | (Rejection::ReadingTooOld, Action::SetRatio { .. }) => {
            for_closed()
        }
        _ => return None,
    })
}

fn changes_parent(amendment: &Amendment, park: &Park<'_>, registry: &Registry) -> bool {
    let meter = park.office(registry).installed(amendment.meter);
    meter.is_some_and(|it| it.setup(amendment.from).parent != amendment.setup.parent)
}
