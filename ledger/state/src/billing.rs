//! The billing rule set (docs/reference/rules/billing.md).
//!
//! * Inputs: `setup`, `record`, `revise`, `backdate`, `prices` and `supply`. `corrections` reports
//!   changes to tenants, and `lock` freezes the inputs.
//! * Energy: `month` runs `series` for each meter and `points` for each point, and posts each
//!   `true_up`. In between, `two_way` keeps estimated imports and exports apart. `spread` holds the
//!   arithmetic, and `forecast` covers missing registers.
//! * Hand readings: `periods` selects each meter's closing reading, `gather` moves its period into
//!   the month, and `repricing` prices a band that the month lacks. `hand_read_pool` limits what
//!   their timing decides, and `park_period` relates them to the main meter.
//! * Money: `lines` sums the intervals, `close` issues the bills, and `notes` corrects them.
//! * Speed: `stretches` and `roster` resolve meters and points once for each unchanged period.
//! * `draft` does all this on a copy.

mod awaited;
mod backdate;
mod close;
mod corrections;
mod deposits;
mod draft;
mod forecast;
mod gather;
mod hand_read_pool;
mod lines;
mod lock;
mod meter_total;
mod month;
mod notes;
mod observe;
mod park_period;
mod periods;
mod points;
mod prices;
mod record;
mod repricing;
mod revise;
mod roster;
mod series;
mod setup;
mod solar_inputs;
mod solar_sharing;
mod sound;
mod spread;
mod stretches;
mod supply;
mod supply_revision;
mod true_up;
mod two_way;

pub use draft::{Draft, Gap, MonthDraft, PricedEnergy, Rehearsal};
pub(crate) use hand_read_pool::PoolBound;
pub use lock::MonthStatus;
pub use meter_total::MeterTotal;
pub use periods::{MeterPeriod, PeriodEnd};
pub use points::PointEnergy;
pub(crate) use roster::FinalPeriod;
pub use solar_sharing::SolarSharing;

use crate::ensure;
use crate::months::grid::GridUse;
use crate::rows::groups::{GroupedKey, Groups};
use crate::rows::in_force::InForce;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{State, table_number};
use bincode::{Decode, Encode};
use std::ops::RangeInclusive;
use wattle_formats::bill::Note;
use wattle_formats::billing::UtilityBill;
use wattle_formats::books::ReadingPeriod;
use wattle_formats::metering::{BANDS, BillingRead, IntervalEnergy, MeterSetup};
use wattle_formats::record::ReadingRule;
use wattle_formats::registration::{MeterId, ParticipantId, RuleSet};
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::SupplyContract;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};

/// The maximum distance from a gap at which time-of-use reads are used, in intervals.
const BAND_REACH: u64 = 32 * DAY;

const DAY: u64 = DeliveryInterval::PER_DAY;
const EARLIEST: DeliveryInterval = DeliveryInterval(0);
const LATEST: DeliveryInterval = DeliveryInterval(u64::MAX);
const ALL_TIME: IntervalRange = IntervalRange::new(EARLIEST, LATEST);

type MeterKey = (MeterId, DeliveryInterval);

/// The tables of the billing rules. All are empty until the rules are activated.
#[derive(Debug, Clone)]
pub struct Billing {
    progress: Table<(), Progress>,
    setups: Table<MeterKey, MeterSetup>,
    reads: Table<MeterKey, ReadDetail>,
    energies: Groups<MeterKey, WattHours>,
    revised: Groups<MeterKey, RevisionFlags>,
    rates: Table<MeterId, forecast::Rates>,
    /// Demand that the registrar entered, in watts.
    demands: Table<(LocalMonth, PointId), u32>,
    /// The closing month's energy and whether it is actual. Absent where it equals the measurement.
    finals: Groups<MeterKey, (WattHours, bool)>,
    billed: Groups<MeterKey, RevisableEnergy>,
    /// The closing month's grid purchases that count towards its resale cap.
    pub(crate) resold: Table<ParticipantId, GridUse>,
    /// The amount by which estimates made a parent meter's own consumption negative. It was not
    /// credited, so a true-up must not charge it back.
    deficits: Table<PointId, WattHours>,
    lock: Table<(), lock::Lock>,
    closings: Table<MeterId, lock::Closing>,
    /// The running time at which each ended month would lock automatically before edition 11.
    deadlines: Table<LocalMonth, u64>,
    utility_bills: Table<LocalMonth, UtilityBill>,
    downstream: Groups<MeterKey, points::Downstream>,
    /// The closing month's exporting points that await `two_way`, with their export meter's depth.
    unseparated: Table<PointId, u8>,
    /// A parent's own use, where scaling to the month's total changed it.
    own_use: Groups<(PointId, DeliveryInterval), WattHours>,
    /// Points for which the closing month carries energy forward.
    true_up_payers: Table<PointId, ()>,
    lines: Table<lines::LineKey, GridUse>,
    /// Wheeling and balancing income.
    income: Table<LocalMonth, [i128; 2]>,
    notes: Table<u64, Note>,
    contracts: Table<u64, SupplyContract>,
    /// Offers that replace a contract or start in the past, until all parties have accepted.
    revisions: Table<u64, supply_revision::Acceptances>,
    /// A plant's earlier contracts, which initial settlement used before the key's interval.
    superseded: Table<(PointId, DeliveryInterval), Vec<SupplyContract>>,
    deposits: Table<(ParticipantId, u64), deposits::RecentDeposit>,
    reading_rules: InForce<ReadingRule>,
    /// Where a meter's next bill begins, unless that is the start of the oldest unclosed month.
    first_unbilled: Table<MeterId, DeliveryInterval>,
    /// The periods of the locked month's hand-read meters.
    meter_periods: Table<MeterId, MeterPeriod>,
    periodic_points: Table<PointId, hand_read_pool::PeriodicPoint>,
    pool_bound: Table<(), PoolBound>,
    /// The closing month's energy that is settled at the first price, and billed at the second.
    repriced: Table<(PointId, Price, Price), WattHours>,
    /// What the hand readings of each locked or closed month cover.
    reading_periods: Table<LocalMonth, ReadingPeriod>,
    /// The tables of edition 10.
    pub solar: SolarSharing,
}

parts!(Billing {
    progress,
    setups,
    reads,
    energies,
    revised,
    rates,
    demands,
    finals,
    billed,
    resold,
    deficits,
    lock,
    closings,
    deadlines,
    utility_bills,
    downstream,
    unseparated,
    own_use,
    true_up_payers,
    lines,
    income,
    notes,
    contracts,
    revisions,
    superseded,
    deposits,
    reading_rules,
    first_unbilled,
    meter_periods,
    periodic_points,
    pool_bound,
    repriced,
    reading_periods,
    solar
});

#[derive(Debug, Clone, Copy, Encode, Decode)]
struct Progress {
    from: DeliveryInterval,
    /// The first interval that is not closed.
    open: DeliveryInterval,
    running_ms: u64,
    /// The time up to which running time is counted.
    ticked: Timestamp,
    /// The number of the last note.
    notes: u64,
}

/// The details of a billing read. Its total is stored with the other register readings.
#[derive(Debug, Clone, Copy, Encode, Decode)]
struct ReadDetail {
    bands: Option<[WattHours; BANDS]>,
    /// Whether the total comes only from this read, so that interval registers prevail.
    is_manual: bool,
}

/// Which values of an interval the registrar has removed or supplied.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
struct RevisionFlags {
    register: bool,
    energy: bool,
}

/// Energy billed in a closed month that a later register can still change.
#[derive(Debug, Clone, Copy, Encode, Decode)]
struct RevisableEnergy {
    energy: WattHours,
    /// The measured energy or, for an estimate, that of the sub-meters.
    known: WattHours,
    /// The highest value, if the row merges measured intervals. An estimate covers one interval.
    peak: Option<WattHours>,
    /// The occupant and the parent meter's occupant, each with their grid price.
    payers: [Option<(PointId, Price)>; 2],
}

impl Default for Billing {
    fn default() -> Billing {
        Billing {
            progress: Table::new(table_number::BILLING),
            setups: Table::new(table_number::METER_SETUPS),
            reads: Table::new(table_number::BILLING_READS),
            energies: Groups::new(table_number::INTERVAL_ENERGIES),
            revised: Groups::new(table_number::REVISED),
            rates: Table::new(table_number::USAGE_RATES),
            demands: Table::new(table_number::ENTERED_DEMANDS),
            finals: Groups::new(table_number::FINAL_ENERGIES),
            billed: Groups::new(table_number::BILLED_ENERGIES),
            resold: Table::new(table_number::RESOLD_TRUE_UPS),
            deficits: Table::new(table_number::CLIPPED_USE),
            lock: Table::new(table_number::MONTH_LOCK),
            closings: Table::new(table_number::CLOSING_REGISTERS),
            deadlines: Table::new(table_number::APPROVAL_DEADLINES),
            utility_bills: Table::new(table_number::OPEN_UTILITY_BILLS),
            downstream: Groups::new(table_number::SUB_METER_SUMS),
            unseparated: Table::new(table_number::UNSEPARATED_POINTS),
            own_use: Groups::new(table_number::SCALED_USE),
            true_up_payers: Table::new(table_number::AWAITING_TRUE_UP),
            lines: Table::new(table_number::BILL_LINES),
            income: Table::new(table_number::OPEN_INCOME),
            notes: Table::new(table_number::PENDING_NOTES),
            contracts: Table::new(table_number::SUPPLY_CONTRACTS),
            revisions: Table::new(table_number::SUPPLY_REVISIONS),
            superseded: Table::new(table_number::SUPERSEDED_SUPPLIES),
            deposits: Table::new(table_number::RECENT_DEPOSITS),
            reading_rules: InForce::new(table_number::READING_RULES),
            first_unbilled: Table::new(table_number::FIRST_UNBILLED),
            meter_periods: Table::new(table_number::METER_PERIODS),
            periodic_points: Table::new(table_number::PERIODIC_POINTS),
            pool_bound: Table::new(table_number::POOL_BOUND),
            repriced: Table::new(table_number::REPRICED_BANDS),
            reading_periods: Table::new(table_number::READING_PERIODS),
            solar: SolarSharing::default(),
        }
    }
}

impl Billing {
    /// The first interval under these rules.
    pub fn from(&self) -> Option<DeliveryInterval> {
        self.progress.get(&()).map(|progress| progress.from)
    }

    /// Whether an interval is under these rules.
    pub fn covers(&self, at: DeliveryInterval) -> bool {
        self.from().is_some_and(|from| from <= at)
    }

    /// A meter's setups by their first interval.
    pub fn setups(&self, meter: MeterId) -> impl Iterator<Item = (DeliveryInterval, &MeterSetup)> {
        let rows = self.setups.range(keys(meter, ALL_TIME));
        rows.map(|((_, from), setup)| (*from, setup))
    }

    /// A meter's setup in an interval, unless it has the defaults.
    pub fn setup(&self, meter: MeterId, at: DeliveryInterval) -> Option<&MeterSetup> {
        self.setups.in_force(meter, at)
    }

    /// Whether a meter is read periodically in an interval.
    pub fn is_periodic(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        self.setup(meter, at).is_some_and(|setup| setup.periodic)
    }

    /// A meter's interval energy from a first to a last interval.
    pub fn energies(
        &self,
        meter: MeterId,
        range: (DeliveryInterval, DeliveryInterval),
    ) -> impl Iterator<Item = IntervalEnergy> {
        let rows = self.energies.range(keys(meter, range.into()));
        rows.map(|((_, interval), &energy)| IntervalEnergy { interval, energy })
    }

    /// The latest interval for which a meter reported interval energy.
    pub fn latest_energy(&self, meter: MeterId) -> Option<DeliveryInterval> {
        let latest = self.energies.place((meter, LATEST)).before();
        latest.map(|((_, at), _)| at)
    }

    /// The demand that the registrar entered for an open month, in watts.
    pub fn demand(&self, month: LocalMonth, point: PointId) -> Option<u32> {
        self.demands.get(&(month, point)).copied()
    }

    /// The utility bill of a month that is not closed.
    pub fn utility_bill(&self, month: LocalMonth) -> Option<&UtilityBill> {
        self.utility_bills.get(&month)
    }

    /// Notes that await a countersignature, by the entry of their event.
    pub fn pending_notes(&self) -> impl Iterator<Item = (u64, &Note)> {
        self.notes.iter().map(|(event, note)| (*event, note))
    }

    /// The first interval under the billing rules whose month is not closed.
    pub fn open(&self) -> DeliveryInterval {
        self.progress
            .get(&())
            .map_or(LATEST, |progress| progress.open)
    }

    pub(crate) fn require(&self, at: DeliveryInterval) -> Result<(), Rejection> {
        ensure(self.covers(at), Rejection::BillingInactive)
    }

    /// Once billing is activated, neither it nor its prerequisites can be rescheduled.
    pub(crate) fn check_activation(&self, rules: RuleSet) -> Result<(), Rejection> {
        use RuleSet::{Billing, Fairness, FinalRuns, MonthClose};
        let is_fixed = matches!(rules, Billing | Fairness | FinalRuns | MonthClose);
        ensure(!is_fixed || self.from().is_none(), Rejection::RulesActive)
    }
}

impl State {
    /// A meter's billing reads from a first to a last interval.
    pub fn billing_reads(
        &self,
        meter: MeterId,
        range: (DeliveryInterval, DeliveryInterval),
    ) -> impl DoubleEndedIterator<Item = BillingRead> {
        let rows = self.billing.reads.range(keys(meter, range.into()));
        rows.filter_map(|(&(meter, interval), detail)| {
            let register = self.readings.register(meter, interval)?;
            Some(BillingRead {
                interval,
                register,
                bands: detail.bands,
            })
        })
    }

    pub(crate) fn activate_billing(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        self.clock().check_gate(from)?;
        let is_invoiced = self.months.from().is_some_and(|first| first <= from);
        ensure(
            self.is_fair(from) && is_invoiced,
            Rejection::BillingPrerequisites,
        )?;
        let is_founding = self.months.from() == Some(from)
            || self
                .registry
                .points()
                .iter()
                .all(|(_, point)| point.from >= from);
        ensure(
            is_founding || self.is_month_start(from),
            Rejection::BillingStart,
        )?;
        let ticked = self.clock().time;
        self.billing.progress.insert(
            (),
            Progress {
                from,
                open: from,
                running_ms: 0,
                ticked,
                notes: 0,
            },
        );
        Ok(())
    }

    fn is_month_start(&self, at: DeliveryInterval) -> bool {
        self.month_of(at.minus(1)) != self.month_of(at)
    }

    /// Whether an interval starts a month, or the billing rules.
    pub(crate) fn starts_billing_month(&self, at: DeliveryInterval) -> bool {
        self.is_month_start(at) || self.billing.from() == Some(at)
    }

    fn current_interval(&self) -> DeliveryInterval {
        DeliveryInterval::containing(self.clock().time)
    }
}

/// A point's intervals of one UTC day, grouped like a meter's.
impl GroupedKey for (PointId, DeliveryInterval) {
    type Owner = PointId;

    fn split(self) -> (PointId, u64, u8) {
        let (_, day, place) = (MeterId(0), self.1).split();
        (self.0, day, place)
    }

    fn join(point: PointId, day: u64, place: u8) -> Self {
        (point, MeterKey::join(MeterId(0), day, place).1)
    }
}

fn remove_where<K: Ord + Copy + Encode, V: Encode>(
    table: &mut Table<K, V>,
    is_over: impl Fn(&K, &V) -> bool,
) {
    let keys = table
        .iter()
        .filter(|(key, row)| is_over(key, row))
        .map(|(key, _)| *key);
    // Removing from the end moves no other rows.
    for key in keys.rev().collect::<Vec<_>>() {
        table.remove(&key);
    }
}

fn clear<K: Ord + Copy + Encode, V: Encode>(table: &mut Table<K, V>) {
    remove_where(table, |_, _| true);
}

fn keys(meter: MeterId, range: IntervalRange) -> RangeInclusive<MeterKey> {
    (meter, range.first)..=(meter, range.last.max(range.first))
}

fn wide(energy: WattHours) -> i128 {
    energy.0.into()
}

/// Limits an energy to a bound far above any real one, so that sums and products cannot overflow.
fn narrow(energy: i128) -> WattHours {
    let bound = i128::from(crate::sound::ENERGY_BOUND);
    WattHours(energy.clamp(-bound, bound) as i64)
}
