//! Recognizes the entries that correct nothing, because they change no value or because their
//! values follow from earlier entries. No label or reason counts as proof.

use std::collections::{BTreeMap, BTreeSet};

use bincode::{Decode, Encode};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::tariff::{CalendarTariff, Tariff, TariffId};
use wattle_market::units::{Money, Price, WattHours};

use crate::billing::UtilityBill;
use crate::event::Action;
use crate::keys::PublicKey;
use crate::lease::Lease;
use crate::metering::{Amendment, BillingRead, MeterSetup, MeterValues, Revision};
use crate::record::{AverageInputs, AveragePrice, Record, SharingRule};
use crate::registration::MeterId;

/// The books do not know the park's time zone. In this one, its months have always begun.
pub(super) const EASTERNMOST_OFFSET: i16 = 14 * 60;
/// Only one of a meter's latest readings can be recognized as moved.
const READS_KEPT: usize = 8;

const FIRST_PLACEHOLDER: MeterId = MeterId(1 << 31);

type Versions<T> = BTreeMap<DeliveryInterval, T>;

/// What an action does to the values that bills use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub(super) enum Effect {
    /// It states a new value.
    #[default]
    Stated,
    /// It changes none, or the reader has recalculated it.
    Explained,
    /// It changes only the loss uplift of a month that shares energy. That month's bills decide.
    SharingRate(LocalMonth),
    /// It gives a new main meter its ratio and its reading mode, which its registration cannot.
    MainMeterSetup,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub(super) enum Prices {
    Seasonal(Tariff),
    ByCalendar(CalendarTariff),
}

/// The inputs from which other entries can follow.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct Derivation {
    /// Whether earlier entries are missing, so that any tariff may be in use.
    pub(super) is_partial: bool,
    tariffs: BTreeMap<TariffId, Versions<Prices>>,
    /// Each tariff with the points that have ever had it.
    users: BTreeMap<TariffId, BTreeSet<PointId>>,
    leases: BTreeMap<PointId, Versions<Option<Lease>>>,
    /// The formulas that were recorded before any point had their tariff.
    pub(super) formulas: BTreeMap<TariffId, AveragePrice>,
    utility_bills: BTreeMap<LocalMonth, UtilityBill>,
    /// The utility's payment for each month's exports. The ledger's state keeps only one year.
    pub(super) export_credits: BTreeMap<LocalMonth, Money>,
    energy_charges: BTreeMap<LocalMonth, AverageInputs>,
    terms: Versions<BillingTerms>,
    pub(super) sharing_rules: Vec<SharingRule>,
    pub(super) sharing_rates: BTreeMap<LocalMonth, SharingRate>,
    points: BTreeMap<MeterId, PointId>,
    setups: BTreeMap<MeterId, Versions<MeterSetup>>,
    pub(super) has_reading_day: bool,
    /// The latest readings of each meter, and those of each meter key under its [`placeholder`].
    reads: BTreeMap<MeterId, Vec<BillingRead>>,
}

/// The changes to the loss uplift of one month that shares energy.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct SharingRate {
    pub(super) original_bp: u32,
    pub(super) latest_bp: u32,
    pub(super) common_points: Vec<PointId>,
    pub(super) shares_losses: bool,
    pub(super) events: BTreeSet<u64>,
}

/// The books do not know which meter a key belongs to. An ID far above those in use stands for it.
fn placeholder(key: &PublicKey) -> MeterId {
    let [a, b, c, d, ..] = key.0;
    MeterId(u32::from_le_bytes([a, b, c, d]) | FIRST_PLACEHOLDER.0)
}

fn in_force<T>(versions: &Versions<T>, at: DeliveryInterval) -> Option<&T> {
    Some(versions.range(..=at).next_back()?.1)
}

impl Prices {
    /// Whether a workday has one price in all its hours.
    pub(super) fn is_single(&self, from: DeliveryInterval) -> bool {
        let price = |quarter| self.at(from.plus(quarter), DayKind::ALL[0]);
        (1..DeliveryInterval::PER_DAY).all(|quarter| price(quarter) == price(0))
    }

    pub(super) fn at(&self, at: DeliveryInterval, day: DayKind) -> Option<Price> {
        match self {
            Prices::Seasonal(all) => all.check().is_ok().then(|| all.price(at, 0)),
            Prices::ByCalendar(all) => all.check().is_ok().then(|| all.price(at, 0, day)),
        }
    }

    /// Whether a meter counts each of a day's prices in one register, the highest in the first.
    fn has_hours_of(&self, setup: &MeterSetup, month: LocalMonth) -> bool {
        let first = IntervalRange::of_month(month, 0).first;
        DayKind::ALL.into_iter().all(|day| {
            let intervals = (0..DeliveryInterval::PER_DAY).map(|quarter| first.plus(quarter));
            let bands =
                intervals.map(|at| (setup.band(LocalQuarter::of(at, 0), day), self.at(at, day)));
            BTreeSet::from_iter(bands)
                .iter()
                .is_sorted_by(|a, b| a.0 < b.0 && a.1 > b.1)
        })
    }
}

impl Derivation {
    /// Judges an accepted action, and keeps its values.
    pub(super) fn read(&mut self, action: &Action) -> Effect {
        let is_explained = match action {
            Action::Backdate { .. } => {
                return action
                    .backdated()
                    .map_or(Effect::Stated, |inner| self.read(&inner));
            }
            Action::SetBillingTerms { from, terms } => return self.set_terms(*from, *terms),
            Action::SetTariff {
                tariff,
                from,
                prices,
            } => self.set_prices(*tariff, *from, Prices::Seasonal(prices.clone())),
            Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            } => self.set_prices(*tariff, *from, Prices::ByCalendar(prices.clone())),
            Action::SetLease { point, from, lease } => self.set_lease(*point, *from, *lease),
            Action::AmendMeter(amendment) => self.amend(amendment),
            Action::ReviseReadings(revision) => self.revise(revision),
            other => {
                self.read_input(other);
                false
            }
        };

        if is_explained {
            Effect::Explained
        } else {
            Effect::Stated
        }
    }

    /// Keeps the readings that a meter's own key signed.
    pub(super) fn read_signed(&mut self, key: &PublicKey, reads: &[BillingRead]) {
        self.keep_reads(placeholder(key), reads);
    }

    fn read_input(&mut self, action: &Action) {
        match action {
            Action::Register(items) => items
                .iter()
                .for_each(|item| self.read_input(&item.clone().into())),
            Action::RegisterPoint(point) => {
                self.users.entry(point.tariff).or_default().insert(point.id);
            }
            Action::RegisterMeter(meter) => {
                self.points.insert(meter.id, meter.point);
            }
            Action::InstallMeter { meter, setup, .. } => {
                self.points.insert(meter.id, meter.point);
                self.setups
                    .entry(meter.id)
                    .or_default()
                    .insert(meter.from, (**setup).clone());
            }
            Action::AssignMeter { meter, point, .. } => {
                self.points.insert(*meter, *point);
            }
            Action::EnterReadings {
                meter,
                values: MeterValues::Reads(reads),
            } => self.keep_reads(*meter, reads),
            Action::RecordUtilityBill { month, bill } => {
                self.utility_bills.insert(*month, bill.clone());
            }
            Action::ReverseUtilityBill { month, .. } => {
                self.utility_bills.remove(month);
            }
            Action::SetGridLines { month, lines, .. } => {
                self.export_credits.insert(*month, lines.exports);
            }
            Action::Record(record) => self.read_record(record),
            _ => {}
        }
    }

    fn read_record(&mut self, record: &Record) {
        self.sharing_rules.extend(record.sharing_rule());
        self.has_reading_day |= record.reading_day().is_some();

        let Some(formula) = record.average_price() else {
            return;
        };
        match formula.inputs {
            None if self.is_unused(formula.tariff) => {
                self.formulas.insert(formula.tariff, formula);
            }
            // This record is where the log has that line of the utility bill.
            Some(inputs) if formula.is_energy_only => {
                self.energy_charges.insert(inputs.month, inputs);
            }
            _ => {}
        }
    }

    /// Whether a periodic meter belongs to no point. Without the earlier entries, one may.
    pub(super) fn may_read_main_meter_by_hand(
        &self,
        billed: &BTreeSet<MeterId>,
        at: DeliveryInterval,
    ) -> bool {
        let is_main = |id| !self.points.contains_key(id) && !billed.contains(id);
        let mut main = self.setups.iter().filter(|(id, _)| is_main(*id));
        self.is_partial
            || main.any(|(_, all)| in_force(all, at).is_some_and(|setup| setup.periodic))
    }

    /// A month's charges for purchases in nano-yuan, and their energy, once its bill is recorded.
    pub(super) fn purchases(&self, month: LocalMonth) -> Option<(i128, WattHours)> {
        let bill = self.utility_bills.get(&month)?;
        let credit = self.export_credits.get(&month).copied().unwrap_or_default();
        Some((
            i128::from(bill.amount.0) + i128::from(credit.0),
            bill.imported,
        ))
    }

    /// Whether the office reads a meter by hand, and has entered no reading after some time.
    pub(super) fn lacks_reading(&self, meter: MeterId, after: DeliveryInterval) -> bool {
        let setup = self.setups.get(&meter).and_then(Versions::last_key_value);
        let mut reads = self.reads.get(&meter).into_iter().flatten();
        !self.is_partial
            && setup.is_some_and(|(_, setup)| setup.periodic)
            && reads.all(|read| read.interval < after)
    }

    /// The same for all meters of a point.
    pub(super) fn lacks_readings_of(&self, point: PointId, after: DeliveryInterval) -> bool {
        let mut meters = self.points.iter().filter(|(_, own)| **own == point);
        !self.is_partial && meters.all(|(meter, _)| self.lacks_reading(*meter, after))
    }

    /// The points that have ever had a tariff.
    pub(super) fn users_of(&self, tariff: TariffId) -> impl Iterator<Item = PointId> {
        self.users.get(&tariff).into_iter().flatten().copied()
    }

    /// Whether an amendment keeps everything about a meter's setup but its hours.
    pub(super) fn changes_only_hours(&self, amendment: &Amendment) -> bool {
        let versions = self.setups.get(&amendment.meter);
        let old = versions.and_then(|all| in_force(all, amendment.from));
        old.is_some_and(|old| {
            let windows = old.windows.clone();
            *old == MeterSetup {
                windows,
                ..amendment.setup.clone()
            }
        })
    }

    fn is_unused(&self, tariff: TariffId) -> bool {
        !self.is_partial && !self.users.contains_key(&tariff)
    }

    fn set_prices(&mut self, tariff: TariffId, from: DeliveryInterval, prices: Prices) -> bool {
        let average = self.average_price(tariff, LocalMonth::of(from, EASTERNMOST_OFFSET));
        let is_average =
            average.is_some_and(|price| prices == Prices::Seasonal(Tariff::uniform(price)));

        let versions = self.tariffs.entry(tariff).or_default();
        let is_same = in_force(versions, from) == Some(&prices);
        versions.insert(from, prices);
        is_same || is_average || self.is_unused(tariff)
    }

    fn average_price(&self, tariff: TariffId, month: LocalMonth) -> Option<Price> {
        let formula = self.formulas.get(&tariff)?;
        let bill = self.utility_bills.get(&month)?;
        let mut charges = bill
            .amount
            .checked_add(self.export_credits.get(&month).copied().unwrap_or_default())?;
        if formula.is_energy_only {
            let stated = self.energy_charges.get(&month);
            charges = stated
                .filter(|statement| {
                    statement.amount == bill.amount && statement.charges <= charges
                })?
                .charges;
        }
        formula.applied(month, bill, charges).price()
    }

    fn set_lease(&mut self, point: PointId, from: DeliveryInterval, lease: Option<Lease>) -> bool {
        if let Some(lease) = lease {
            self.users.entry(lease.tariff).or_default().insert(point);
        }
        let versions = self.leases.entry(point).or_default();
        let is_same = in_force(versions, from) == Some(&lease);
        versions.insert(from, lease);
        is_same
    }

    fn set_terms(&mut self, from: DeliveryInterval, new: BillingTerms) -> Effect {
        let default = (!self.is_partial).then(BillingTerms::default);
        let old = in_force(&self.terms, from).copied().or(default);
        self.terms.insert(from, new);
        if old == Some(new) {
            return Effect::Explained;
        }

        // A sharing rate must not outlast its month.
        let month = LocalMonth::of(from, EASTERNMOST_OFFSET);
        let next = self.terms.range(from.next()..).next();
        let has_end =
            next.is_some_and(|(at, _)| LocalMonth::of(*at, EASTERNMOST_OFFSET).0 == month.0 + 1);
        let old = old.filter(|old| {
            has_end
                && BillingTerms {
                    loss_bp: new.loss_bp,
                    ..*old
                } == new
        });
        let rule = self.sharing_rules.iter().rfind(|rule| rule.from <= month);
        let Some((old, rule)) = old.zip(rule) else {
            return Effect::Stated;
        };

        let rate = self
            .sharing_rates
            .entry(month)
            .or_insert_with(|| SharingRate {
                original_bp: old.loss_bp,
                ..SharingRate::default()
            });
        rate.latest_bp = new.loss_bp;
        rate.common_points.clone_from(&rule.common_points);
        rate.shares_losses = rule.shares_losses;
        Effect::SharingRate(month)
    }

    /// Whether only the meter's names change, or its hours become those of its tariff. The ledger's
    /// fact shows whether the ratio changes too.
    fn amend(&mut self, amendment: &Amendment) -> bool {
        let Amendment {
            meter,
            from,
            setup: new,
            ..
        } = amendment;
        let versions = self.setups.entry(*meter).or_default();
        let default = (!self.is_partial).then(MeterSetup::default);
        let old = in_force(versions, *from).cloned().or(default);
        versions.retain(|at, _| at < from);
        versions.insert(*from, new.clone());

        let point = self.points.get(meter);
        let own = self
            .users
            .iter()
            .filter(|(_, users)| point.is_none_or(|id| users.contains(id)));
        let mut prices = own.filter_map(|(id, _)| in_force(self.tariffs.get(id)?, *from));
        let month = LocalMonth::of(*from, EASTERNMOST_OFFSET);
        old.is_some_and(|old| {
            (old.parent, old.periodic, &old.profile) == (new.parent, new.periodic, &new.profile)
                && (old.windows == new.windows
                    || !new.windows.is_empty() && prices.any(|set| set.has_hours_of(new, month)))
        })
    }

    /// Whether a reading keeps its registers, and moves to or from the end of a month. Parks with a
    /// reading day did that before edition 9.
    fn revise(&mut self, revision: &Revision) -> bool {
        let known = self.reads.entry(revision.meter).or_default();
        let (removed, kept): (Vec<_>, Vec<_>) = known
            .iter()
            .copied()
            .partition(|read| (revision.first..=revision.last).contains(&read.interval));
        *known = kept;
        self.keep_reads(revision.meter, &revision.reads);

        let [new] = &revision.reads[..] else {
            return false;
        };
        let ends_month = |at: DeliveryInterval| {
            LocalMonth::of(at, -EASTERNMOST_OFFSET) != LocalMonth::of(at.next(), EASTERNMOST_OFFSET)
        };
        let is_kept = |old: &BillingRead| {
            let is_moved =
                self.has_reading_day && (ends_month(old.interval) || ends_month(new.interval));
            (old.register, old.bands) == (new.register, new.bands) && (is_moved || old == new)
        };

        // The ledger's fact shows whether a signed reading was this meter's.
        let mut signed = self
            .reads
            .range(FIRST_PLACEHOLDER..)
            .flat_map(|entry| entry.1);
        match &removed[..] {
            [] => signed.any(|read| {
                (revision.first..=revision.last).contains(&read.interval) && is_kept(read)
            }),
            [old] => is_kept(old),
            _ => false,
        }
    }

    fn keep_reads(&mut self, meter: MeterId, reads: &[BillingRead]) {
        let known = self.reads.entry(meter).or_default();
        known.retain(|old| reads.iter().all(|new| new.interval != old.interval));
        known.extend(reads);
        known.drain(..known.len().saturating_sub(READS_KEPT));
    }
}
