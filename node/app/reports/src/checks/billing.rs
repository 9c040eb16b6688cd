//! What the billing office has to do: the remedy for each draft flag, and outstanding tasks.

use tr::tr;
use wattle_client::api::{BillingStatus, FlagKind, MonthState, PriceName, Registry, UnclosedMonth};
pub use wattle_formats::books::bill_mismatch;
use wattle_formats::genesis::Genesis;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Price;
use wattle_words::moment::{minute_text, plain_text};
use wattle_words::shown::{self, energy};

use crate::checks::problem::Problem;

/// An interval as a command argument.
pub fn time_argument(at: DeliveryInterval, offset: i16) -> String {
    plain_text(at, offset).replace(' ', "T")
}

/// The command that records a month's utility bill.
pub fn record_command(month: LocalMonth) -> String {
    format!(
        "wattle treasurer bill record --month {month} --imported ENERGY --amount CNY --reference \
         TEXT"
    )
}

/// Describes a flag in one sentence.
pub fn describe(flag: FlagKind, offset: i16) -> String {
    let time = |at| plain_text(at, offset);
    match flag {
        FlagKind::Gap {
            meter,
            first,
            last,
            energy: estimate,
            residual,
        } => {
            let what = tr!(
                "meter {0} has no data from {1} to {2}, estimated at {3}",
                meter,
                time(first),
                time(last.next()),
                energy(estimate)
            );
            match residual {
                Some(residual) => tr!(
                    "{0} (main meter minus other meters: {1})",
                    what,
                    energy(residual)
                ),
                None => what,
            }
        }
        FlagKind::OtherGaps { meter, intervals } => tr!(
            "meter {0} has {1} estimated intervals in shorter gaps",
            meter,
            intervals
        ),
        FlagKind::MissingRead { meter, due } => {
            tr!("meter {0} has no closing reading for {1}", meter, time(due))
        }
        FlagKind::HandoverUnread { meter, due, .. } => tr!(
            "sub-meter {0} has no reading for {1}, when the tenant of its parent meter changed",
            meter,
            time(due)
        ),
        FlagKind::DemandEstimated { point } => tr!(
            "the maximum demand of point {} is estimated and may be too low",
            point.0
        ),
        FlagKind::NightGeneration {
            meter,
            energy: counted,
        } => tr!(
            "generation meter {0} counted {1} at night, so check its wiring and clock",
            meter,
            energy(counted)
        ),
        FlagKind::Losses { basis_points } => tr!(
            "losses are {}, which suggests a wrong ratio or a missing meter",
            shown::percent(i128::from(basis_points))
        ),
        FlagKind::PriceJump {
            price,
            from,
            old,
            new,
        } => {
            let name = match price {
                PriceName::Tariff(id) => tr!("average of tariff {}, CNY/kWh", id.0),
                PriceName::FeedIn => tr!("feed-in price, CNY/kWh"),
                PriceName::Wheeling => tr!("wheeling charge, CNY/kWh"),
                PriceName::Demand => tr!("demand charge, CNY/kW"),
            };
            let old = old.map_or_else(|| "–".to_owned(), shown::average);
            tr!(
                "unusual price from {0}: {1} → {2} ({3})",
                time(from),
                old,
                shown::average(new),
                name
            )
        }
        FlagKind::UtilityBillMissing => tr!("the utility bill is not recorded"),
        FlagKind::UtilityBillMismatch { billed, metered } => tr!(
            "the utility bill shows {0}, but the park's meters show {1}",
            energy(billed),
            energy(metered)
        ),
        FlagKind::SpotPricesMissing { intervals } => {
            tr!("{} intervals have only estimated spot prices", intervals)
        }
        FlagKind::NoMainMeter => tr!("without a main meter, losses and wrong ratios go unnoticed"),
        FlagKind::Held { first } => tr!(
            "final settlement fails at {}, so check that interval's readings",
            time(first)
        ),
    }
}

/// The command that resolves a flag while the month is not locked.
pub fn remedy(flag: FlagKind, status: &UnclosedMonth, offset: i16) -> String {
    let month = status.month;
    let time = |at| time_argument(at, offset);
    match flag {
        FlagKind::Gap { meter, .. } | FlagKind::OtherGaps { meter, .. } => {
            format!("wattle reading import FILE --meter {meter}")
        }
        FlagKind::MissingRead { meter, due } => format!(
            "wattle metering read --meter {meter} --at {} --register ENERGY",
            time(due)
        ),
        FlagKind::HandoverUnread {
            meter,
            due,
            register,
        } => format!(
            "wattle metering read --meter {meter} --at {} --register {}",
            time(due),
            register.map_or("ENERGY".to_owned(), |it| shown::fixed(it.0, 3) + "kWh")
        ),
        FlagKind::DemandEstimated { point } => format!(
            "wattle metering demand --point {} --month {month} --power POWER --reason TEXT",
            point.0
        ),
        FlagKind::NightGeneration { meter, .. } => {
            format!("wattle correct readings FILE --meter {meter} --reason TEXT")
        }
        FlagKind::Held { .. } => "wattle correct readings FILE --meter ID --reason TEXT".to_owned(),
        FlagKind::Losses { .. } => {
            "wattle metering amend --meter ID --ratio RATIO --reason TEXT".to_owned()
        }
        FlagKind::PriceJump { price, from, .. } => {
            let command = match price {
                PriceName::Tariff(id) => &format!("tariff set {} --days FILE", id.0),
                PriceName::FeedIn | PriceName::Wheeling => {
                    "terms set --feed-in PRICE --export PRICE --wheeling PRICE"
                }
                PriceName::Demand => "month-close set --demand PRICE",
            };
            format!(
                "wattle registrar {command} --from {} --reason TEXT",
                time(from)
            )
        }
        FlagKind::UtilityBillMissing => record_command(month),
        FlagKind::UtilityBillMismatch { .. } => {
            format!("wattle treasurer bill reverse --month {month} --reason TEXT")
        }
        FlagKind::SpotPricesMissing { .. } => {
            "wattle registrar spot prices FILE --source TEXT".to_owned()
        }
        FlagKind::NoMainMeter => {
            "wattle registrar boundary add --kind import --rated POWER --meter-key KEY".to_owned()
        }
    }
}

/// Describes a month's stage in one sentence.
pub fn stage(status: &UnclosedMonth, offset: i16) -> String {
    let month = status.month;
    let closes = minute_text(status.closes_ms, offset);
    match status.state {
        MonthState::Running => tr!(
            "{0} is in progress, settled up to {1}",
            month,
            plain_text(status.last.next(), offset)
        ),
        MonthState::Waiting => tr!(
            "{} can be approved once the previous month has closed",
            month
        ),
        MonthState::Open => tr!("{} awaits approval", month),
        MonthState::Locked if status.approved => {
            tr!("{0} is approved and closes at {1}", month, closes)
        }
        MonthState::Locked => tr!(
            "{0} was locked without approval and closes at {1}",
            month,
            closes
        ),
    }
}

/// What a park is missing without the billing rules.
pub fn inactive(registry: &Registry) -> Option<Problem> {
    let command = match registry.month_close_from.and(registry.fair_from) {
        Some(_) => "wattle registrar rules activate billing",
        None => "wattle registrar start",
    };
    let what = tr!(
        "the billing rules are not active: there are no drafts, approval, backdated corrections, \
         notes, sub-meters or solar contracts, long gaps are billed at peak prices, and other \
         tenants bear defaults"
    );
    registry
        .billing
        .is_none()
        .then(|| Problem::new(what, command))
}

/// What a park with billing is missing without the lease rules. In the week from `now`, the earlier
/// market rules may pay solar owners less than the feed-in price.
pub fn without_leases(
    registry: &Registry,
    genesis: &Genesis,
    now: DeliveryInterval,
) -> Option<Problem> {
    let prices = registry.price_schedule(genesis);
    let week = (0..DeliveryInterval::PER_WEEK).map(|later| now.plus(later));
    let gaps = week.map(|at| prices.uncapped_terms(at).feed_in.0 - prices.terms(at).feed_in.0);
    let gaps: Vec<i64> = gaps.filter(|gap| *gap > 0).collect();
    let has_solar = registry.points.iter().any(|row| row.point.generation_w > 0);
    let what = match gaps.iter().max().filter(|_| has_solar) {
        _ if registry.leases().is_some() => return None,
        Some(gap) => tr!(
            "the lease rules are not active, so solar owners receive up to {0} less than the \
             feed-in price in {1} hours of the next week, even for energy that leaves the park",
            shown::unit_price(Price(*gap)),
            gaps.len().div_ceil(4)
        ),
        None if inactive(registry).is_some() => return None,
        None => tr!(
            "the lease rules are not active: points cannot have their own terms, and sham trades \
             can take a neighbor's share of the surplus pool"
        ),
    };
    let command = inactive(registry).map(|first| first.mend);
    Some(Problem::new(
        what,
        command
            .as_deref()
            .unwrap_or("wattle registrar rules activate leases"),
    ))
}

/// Months and notes that await a signature.
pub fn tasks(status: &BillingStatus, offset: i16) -> Vec<Problem> {
    let open = status
        .months
        .iter()
        .filter(|month| month.state == MonthState::Open);
    let open = open.map(|month| Problem::new(stage(month, offset), "wattle billing approve"));
    let count = status.pending_notes.len();
    let notes = (count > 0).then(|| {
        Problem::new(
            tr!("notes awaiting the registrar's countersignature: {}", count),
            "wattle sign",
        )
    });
    open.chain(notes).collect()
}
