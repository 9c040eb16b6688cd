//! Settles a park's days through the ledger in this process, without nodes or a network.

use std::sync::LazyLock;

use thiserror::Error;
use wattle_defaults::{park as defaults, published};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::points::Points;
use wattle_market::settlement::{ParkTerms, PointInput, PointSettlement};
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;
use wattle_ordered::Map;
use wattle_state::ledger::Ledger;

use crate::harness::keyring::Keyring;
use crate::harness::profile::{PARK_UTC_OFFSET_MINUTES, ParkProfile};
use crate::harness::reconcile::{Mismatch, Reconciliation};
use crate::harness::record::{self, RecordError};
use crate::harness::report::{Report, ReportError, SettledInterval};
use crate::harness::script::ItemsPerEvent;
use crate::harness::strategy::PublicPrices;

/// The default tariff as the genesis holds it.
static WORKDAYS: LazyLock<Tariff> = LazyLock::new(|| defaults::tariff().workdays());
static CALENDARS: LazyLock<Vec<Calendar>> = LazyLock::new(published::calendars);

/// Why a park's days could not be settled.
#[derive(Debug, Error)]
pub enum ReplayError {
    /// The sums do not agree.
    #[error("the report does not add up")]
    Report(#[from] ReportError),
    /// The ledger rejected a registration or a reading.
    #[error(transparent)]
    Ledger(#[from] RecordError),
    /// The ledger could not settle an interval.
    #[error("interval {interval} cannot be settled: {reason}")]
    Held {
        /// The interval.
        interval: DeliveryInterval,
        /// The ledger's reason.
        reason: String,
    },
    /// The settled energy is not that of the profile.
    #[error(transparent)]
    Mismatch(#[from] Mismatch),
}

/// A park's prices. Every tenant is on the same tariff.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParkPrices {
    /// The genesis tariff. The default one gets its weekend and holiday prices during setup.
    pub tariff: Tariff,
    /// Feed-in, export and wheeling.
    pub terms: ParkTerms,
}

impl ParkPrices {
    /// The default park's prices. They also apply to data files, which contain no prices.
    #[must_use]
    pub fn bundled() -> Self {
        Self {
            tariff: WORKDAYS.clone(),
            terms: defaults::TERMS,
        }
    }

    /// Retail price of an interval.
    #[must_use]
    pub fn retail(&self, interval: DeliveryInterval) -> Price {
        let offset = PARK_UTC_OFFSET_MINUTES;
        if self.tariff != *WORKDAYS {
            return self.tariff.price(interval, offset);
        }
        let year = LocalQuarter::of(interval, offset).year;
        let calendar = CALENDARS.iter().find(|one| i64::from(one.year) == year);
        let kind = DayKind::of(interval, offset, calendar);
        defaults::tariff().prices.price(interval, offset, kind)
    }

    /// The prices that every tenant knows in advance for an interval.
    #[must_use]
    pub fn public(&self, interval: DeliveryInterval) -> PublicPrices {
        PublicPrices {
            retail: self.retail(interval),
            feed_in: self.terms.feed_in,
            export: self.terms.export,
            wheeling: self.terms.wheeling,
        }
    }
}

/// Settles every interval of the profile, compares the energy with the input and checks the sums.
///
/// # Errors
/// [`ReplayError`] if an interval cannot be settled or a check fails.
pub fn replay(profile: &ParkProfile, prices: &ParkPrices) -> Result<Report, ReplayError> {
    let keyring = Keyring::from_seed([0; 32]).with_sorted_tenants(profile.participants.len());
    // Hourly readings need half the signatures and still arrive before settlement.
    let items_per_event = ItemsPerEvent {
        readings: DeliveryInterval::PER_HOUR,
        ..ItemsPerEvent::default()
    };
    let mut reconciliation = Reconciliation::new(profile);
    let mut builder = ReportBuilder::default();
    record::run::<ReplayError>(
        profile,
        prices,
        &keyring,
        items_per_event,
        &mut |ledger, leaves| {
            for leaf in leaves {
                let entry = Entry::decode(&leaf).expect("the ledger's own leaves decode");
                if let Entry::Derived { fact, .. } = entry {
                    reconciliation.check(&fact)?;
                    builder.add(ledger, fact)?;
                }
            }
            Ok(())
        },
    )?;
    reconciliation.finish()?;
    builder.report.check()?;
    Ok(builder.report)
}

/// Collects the ledger's entries for each interval and adds them to a report.
#[derive(Default)]
struct ReportBuilder {
    report: Report,
    clearing_prices: Map<DeliveryInterval, Option<Price>>,
    inputs: Points<PointInput>,
    lines: Points<PointSettlement>,
}

impl ReportBuilder {
    fn add(&mut self, ledger: &Ledger, fact: Fact) -> Result<(), ReplayError> {
        match fact {
            Fact::IntervalCleared {
                interval, price, ..
            } => {
                self.clearing_prices.insert(interval, price);
            }
            Fact::PointSettled {
                interval,
                point,
                terms,
                line,
                ..
            } => {
                let kept = ledger.state().runs.settled(interval, point);
                let kept = kept.expect("inputs are kept until final settlement");
                let position = kept.position;
                let energy = kept.energy;
                self.inputs.insert(
                    point,
                    PointInput {
                        terms,
                        position,
                        energy,
                    },
                );
                self.lines.insert(point, *line);
            }
            Fact::IntervalSettled {
                interval,
                pool_price,
                pool_volume,
                postings,
                ..
            } => {
                self.report.add(SettledInterval {
                    interval,
                    forward_price: self.clearing_prices.remove(&interval).flatten(),
                    inputs: &std::mem::take(&mut self.inputs),
                    lines: &std::mem::take(&mut self.lines),
                    postings: &postings,
                    pool_price,
                    pool_volume,
                })?;
            }
            Fact::SettlementHeld { interval, reason }
            | Fact::RunHeld {
                interval, reason, ..
            } => {
                return Err(ReplayError::Held { interval, reason });
            }
            _ => {}
        }
        Ok(())
    }
}
