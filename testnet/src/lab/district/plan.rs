//! The district's dates and planted cases.

use jiff::civil::date;
use wattle_defaults::park::UTC_OFFSET_MINUTES as OFFSET;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};

use crate::harness::datasets;
use crate::harness::profile::ParkProfile;

pub(super) const DAY: u64 = DeliveryInterval::PER_DAY;
/// July closes on 7 August and gets a credit note on the 8th. Logs are falsified on the 9th.
const AUGUST_DAYS: u64 = 9;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Case {
    Ordinary,
    MeterRemoved,
    MeterInstalled,
    Fork,
    Forgery,
    Stall,
    DoubleClaim,
    Lagging,
    Estimates,
    Unreachable,
}

impl Case {
    /// The cases of the first parks, in order.
    pub(super) const PLANTED: [Self; 10] = [
        Self::MeterRemoved,
        Self::MeterInstalled,
        Self::Fork,
        Self::Forgery,
        Self::Stall,
        Self::DoubleClaim,
        Self::DoubleClaim,
        Self::Lagging,
        Self::Estimates,
        Self::Unreachable,
    ];

    /// What was planted, and the status that the regulator must report at the last visit.
    pub(super) fn expectation(self) -> (&'static str, &'static str) {
        match self {
            Self::Ordinary => ("nothing", "verified"),
            Self::MeterRemoved => ("a meter moves to the next park", "verified"),
            Self::MeterInstalled => ("that meter arrives", "verified"),
            Self::Fork => ("two signed histories", "split_view"),
            Self::Forgery => ("an altered amount, signed by the quorum", "invalid"),
            Self::Stall => ("settlement stops", "stalled"),
            Self::DoubleClaim => ("same meter, plant and certificate", "verified"),
            Self::Lagging => ("one copy is two days behind", "lagging"),
            Self::Estimates => ("all meters go offline", "estimates"),
            Self::Unreachable => ("no export is available", "unreachable"),
        }
    }

    /// Whether the log itself must not be believed.
    pub(super) fn is_falsified(self) -> bool {
        matches!(self, Self::Fork | Self::Forgery)
    }
}

/// The end of July and the start of August. Visit N takes place once N days are settled.
pub(super) struct Calendar {
    /// The bundled park, whose days are repeated.
    pub(super) source: ParkProfile,
    pub(super) july_days: u64,
}

impl Calendar {
    pub(super) fn new(july_days: u64) -> anyhow::Result<Self> {
        let source = datasets::bundled(date(2016, 7, 2), 13)?;
        Ok(Self { source, july_days })
    }

    pub(super) fn july(&self) -> LocalMonth {
        LocalMonth::of(self.first(), OFFSET)
    }

    /// The first interval of a date in August. Date 0 is 31 July.
    pub(super) fn august(&self, date: u64) -> DeliveryInterval {
        let first = self.source.first_interval.last_of_month(OFFSET).next();
        first.plus(date * DAY).minus(DAY)
    }

    pub(super) fn first(&self) -> DeliveryInterval {
        self.august(1).minus(self.july_days * DAY)
    }

    pub(super) fn days(&self) -> u64 {
        self.july_days + AUGUST_DAYS
    }

    /// The first visit that sees July closed.
    pub(super) fn close_visit(&self) -> u64 {
        self.july_days + 6
    }

    pub(super) fn visit(&self, day: u64) -> Timestamp {
        self.first().plus(day * DAY - 1).settlement_due()
    }

    /// The regulator's clock at a visit, for `--now`.
    pub(super) fn clock(&self, day: u64) -> anyhow::Result<String> {
        Ok(jiff::Timestamp::from_millisecond(self.visit(day).0.cast_signed())?.to_string())
    }
}
