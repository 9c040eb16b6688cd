//! The rule for hand-read meters (docs/reference/rules/reading-periods.md).

mod legacy;

use tr::tr;
use wattle_client::api::{BillingStatus, MonthState, Registry};
use wattle_formats::edition::READING_PERIODS;
use wattle_formats::event::Action;
use wattle_formats::record::{HandReadPool, ReadingRule};
use wattle_formats::registration::{MeterId, MeterKind, Role};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_words::shown;

use super::derive::Derived;
use super::{Refusal, Usage};
use crate::review::Impact;
use crate::{Park, Records};

const DAY: u64 = DeliveryInterval::PER_DAY;

/// A reading this many days from the reading day before a meter's start is its opening register.
const OPENING_DAYS_MAX: u64 = 3;

/// The latest day that every month has.
pub(crate) const READING_DAY_MAX: u8 = 28;

/// Readings up to this day of a month are those of its turn, like those after [`READING_DAY_MAX`].
const TURN_LAST_DAY: u8 = 3;

/// The days on which a round is too far from the month's turn to be compared with a utility bill.
const MID_MONTH_DAYS: std::ops::Range<u8> = 5..READING_DAY_MAX;

/// What the office asks for. Whatever it leaves open stays as it is.
#[derive(Debug, Clone, Copy, Default)]
pub struct RuleChange {
    /// The reading day.
    pub day: Option<u8>,
    /// The pool's treatment of hand-read points.
    pub pool: Option<HandReadPool>,
    /// Whether the park is being set up, so that no tenant relies on the pool yet.
    pub is_new_park: bool,
}

impl RuleChange {
    /// The rules to sign. A day applies from the first unlocked month. Once tenants may rely on the
    /// pool, a change to it waits for the next month.
    ///
    /// # Errors
    /// If the pool would have no bound.
    pub fn rules(
        self,
        status: &BillingStatus,
        park: Park<'_>,
    ) -> Result<Vec<ReadingRule>, Refusal> {
        let registry = park.registry;
        let Some(first) = first_unlocked(status, registry) else {
            return Ok(Vec::new());
        };
        self.check_bound(registry)?;

        let is_first_month = registry.billing.as_ref().is_some_and(|it| it.from == first);
        let is_unused = self.is_new_park && is_first_month || !has_periodic_meters(registry);
        let default = if is_unused {
            HandReadPool::Excluded
        } else {
            HandReadPool::Unbounded
        };
        let initial = ReadingRule::new(first, registry.reading_day().unwrap_or(1), default);
        let current = |at| registry.reading_rule(at).unwrap_or(initial);

        let pool_from =
            if is_unused || is_first_month && current(first).pool != HandReadPool::Unbounded {
                first
            } else {
                park.now.last_of_month(park.offset()).next().max(first)
            };
        let recorded = registry.reading_rules().unwrap_or_default();
        let mut starts = vec![first];
        starts.extend(self.pool.map(|_| pool_from));
        starts.extend(recorded.iter().map(|it| it.from).filter(|it| *it > first));
        starts.sort_unstable();
        starts.dedup();

        let changed = starts.into_iter().filter_map(|from| {
            let old = current(from);
            let day = self.day.unwrap_or(old.day);
            let pool = self.pool.filter(|_| from >= pool_from).unwrap_or(old.pool);
            let is_set =
                registry.reading_rule(from).is_some() && (day, pool) == (old.day, old.pool);
            (!is_set).then(|| ReadingRule::new(from, day, pool))
        });
        Ok(changed.collect())
    }

    fn check_bound(self, registry: &Registry) -> Result<(), Refusal> {
        let has_register = registry
            .boundary
            .iter()
            .any(|it| it.kind == MeterKind::Export);
        if self.pool != Some(HandReadPool::Bounded) || has_register || registry.points.is_empty() {
            return Ok(());
        }
        Err(Refusal::new(
            tr!("hand-read tenants can join the pool only if the main meter's export is read"),
            tr!("add a main-export row to the tenant list, and import it again"),
        ))
    }
}

/// A rule in words.
pub fn describe(rule: ReadingRule) -> String {
    match rule.pool {
        HandReadPool::Excluded => tr!("meters read on day {} stay out of the pool", rule.day),
        HandReadPool::Bounded => tr!(
            "meters read on day {} join the pool, within the main meter's export",
            rule.day
        ),
        _ => tr!(
            "meters read on day {} keep their dates, and stay in the pool",
            rule.day
        ),
    }
}

/// What a future rule would do to each open bill, as labeled values.
pub fn preview(rule: ReadingRule, park: Park<'_>, records: &dyn Records) -> Vec<(String, String)> {
    let first = records
        .billing()
        .and_then(|it| first_unlocked(&it, park.registry));
    let trial = first.filter(|it| *it < rule.from).and_then(|first| {
        let action = ReadingRule::new(first, rule.day, rule.pool).action();
        let upgrade = park
            .registry
            .reading_rules()
            .is_none()
            .then_some(Action::SetEdition(READING_PERIODS));
        let steps = upgrade
            .iter()
            .chain([&action])
            .map(|it| (Role::Registrar, it));
        records.trial(&Vec::from_iter(steps), Impact::Replacement)
    });

    let rows = trial
        .into_iter()
        .flat_map(|it| it.effect.bills)
        .map(|bill| {
            let [old, new] = [bill.old, bill.new].map(|it| shown::yuan(it.0.into()));
            (
                tr!("{0}, if it applied to {1}", bill.name, bill.month),
                format!("{old} → {new}"),
            )
        });
    rows.collect()
}

/// The rule that an upgraded park still lacks, or that follows from an older program's reading day.
pub(super) fn derived(status: &BillingStatus, park: Park<'_>) -> Option<Derived> {
    park.registry
        .reading_rules()
        .filter(|_| has_periodic_meters(park.registry))?;
    let change = RuleChange {
        day: park.registry.capacity.as_ref()?.reading_day,
        ..RuleChange::default()
    };

    let rules = change.rules(status, park).ok()?;
    let first = *rules.first()?;
    Some(Derived {
        month: Some(LocalMonth::of(first.from, park.offset())),
        text: describe(first),
        actions: rules.iter().map(ReadingRule::action).collect(),
    })
}

/// The reading day that a round needs, if the park has none and the round is not at a month's turn.
pub(crate) fn needed_day(
    read_at: DeliveryInterval,
    rule: ReadingRule,
    park: Park<'_>,
) -> Option<u8> {
    let day = day_of_month(read_at, park);
    let is_last_day = day_of_month(read_at.plus(DAY), park) == 1;
    let is_within = (TURN_LAST_DAY + 1..=READING_DAY_MAX).contains(&day) && !is_last_day;
    (rule.day == 1 && is_within).then_some(day)
}

pub(crate) fn day_of_month(at: DeliveryInterval, park: Park<'_>) -> u8 {
    let month = LocalMonth::of(at, park.offset());
    let first = IntervalRange::of_month(month, park.offset()).first;
    u8::try_from((at.0 - first.0) / DAY + 1).unwrap_or(1)
}

/// Says that a round does not fit the park's reading day, and how to change that day.
pub(crate) fn wrong_day_text(day: u8) -> String {
    tr!(
        "These readings are of day {0}, which is not the park's reading day, so they are compared \
         with other days. If the meters are always read then, run: {1}",
        day,
        format!("wattle registrar start --reading-day {day}")
    )
}

/// The day on which a month's meters are read by hand, if any are.
pub(crate) fn hand_reading_day(month: LocalMonth, park: Park<'_>) -> Option<u8> {
    let last = IntervalRange::of_month(month, park.offset()).last;
    let rule = park.registry.reading_rule(last)?;
    has_periodic_meters(park.registry).then_some(rule.day)
}

/// Why nothing measures the losses under a reading day, and the remedy. `None` if something does.
pub(crate) fn unmeasured_losses(day: Option<u8>, registry: &Registry) -> Option<String> {
    let day = day.filter(|day| MID_MONTH_DAYS.contains(day) && !has_import_meter(registry))?;
    Some(tr!(
        "The losses cannot be measured or shared, because the park has no main meter and the \
         utility's bill does not end on day {}. Add the main meter's row to the billing sheet or \
         the tenant list.",
        day
    ))
}

pub(crate) fn has_import_meter(registry: &Registry) -> bool {
    let mut mains = registry.boundary.iter();
    mains.any(|main| main.kind == MeterKind::Import)
}

pub(crate) fn has_periodic_meters(registry: &Registry) -> bool {
    let meters = registry.billing.iter().flat_map(|it| &it.meters);
    meters
        .flat_map(|it| &it.setups)
        .any(|(_, setup)| setup.periodic)
}

/// The earliest start of a new rule. `None` without the lease rules.
fn first_unlocked(status: &BillingStatus, registry: &Registry) -> Option<DeliveryInterval> {
    let leases = registry.leases()?;
    let locked = status
        .months
        .iter()
        .find(|it| it.state == MonthState::Locked);
    let open = locked
        .map(|it| it.last.next())
        .or(status.months.first().map(|it| it.first));
    open.max(leases.registers_from).max(Some(leases.from))
}

/// The rule of a meter that is read by hand in an interval.
fn rule_of(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> Option<ReadingRule> {
    let is_periodic = park.installed(meter)?.setup(at).periodic;
    park.registry.reading_rule(at).filter(|_| is_periodic)
}

/// The last interval of the previous month, if a reading at the end of `at` can close that month.
pub(crate) fn closable_month(
    meter: MeterId,
    at: DeliveryInterval,
    park: Park<'_>,
) -> Option<DeliveryInterval> {
    let last = at
        .last_of_month(park.offset())
        .minus(45 * DAY)
        .last_of_month(park.offset());
    let (_, late) = rule_of(meter, last, park)?.closing_window(last, park.offset());
    (at <= late).then_some(last)
}

/// How many intervals earlier a register at a month's start may have been read. A tenant list gives
/// its opening registers no date of their own.
pub(crate) fn lead(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> u64 {
    let rule = rule_of(meter, at.next(), park).filter(|_| at == at.last_of_month(park.offset()));
    rule.map_or(0, |reading_rule| {
        at.next()
            .0
            .saturating_sub(reading_rule.closing_day(at, park.offset()).0)
    })
}

/// A period that ends with `end`, counted from the reading day if it opens with such a register.
pub(crate) fn since_reading_day(
    usage: Usage,
    meter: MeterId,
    end: DeliveryInterval,
    park: Park<'_>,
) -> Usage {
    let [opening, closing] = [end.minus(usage.intervals), end].map(|at| lead(meter, at, park));
    usage.with_lead(opening.saturating_sub(closing))
}

/// The interval under which the ledger keeps a reading that was taken at the end of `at`. It is
/// another one if the reading opens a meter that starts with a month, or if it was once moved.
pub(crate) fn recorded_at(
    meter: MeterId,
    at: DeliveryInterval,
    park: Park<'_>,
) -> DeliveryInterval {
    let opening = || {
        let (from, setup) = park.installed(meter)?.setups.first()?;
        let last = from.minus(1);
        let rule = ReadingRule::new(*from, park.registry.reading_day()?, HandReadPool::Unbounded);
        let day = rule.closing_day(last, park.offset());
        let round = day.minus(OPENING_DAYS_MAX * DAY)..day.plus((OPENING_DAYS_MAX + 1) * DAY);

        let starts_month = last == last.last_of_month(park.offset());
        (setup.periodic && starts_month && at <= last && round.contains(&at.next())).then_some(last)
    };
    legacy::moved_to(meter, at, park.registry)
        .or_else(opening)
        .unwrap_or(at)
}
