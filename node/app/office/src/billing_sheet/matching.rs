//! Finds the registered meter of each row.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_files::sheet::{BillingSheet, RowKind, SheetRole, SheetRow};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;

use super::answers::Answers;
use super::period::SheetPeriod;
use super::values::RowValues;
use super::{ConvertedRow, RowStatus, payers};
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::normalized;
use crate::{Park, Records, directory};

/// The meters without a row, each with its point.
type Missing<'a> = Vec<(MeterId, Option<&'a Point>)>;

/// The registry, indexed by what a sheet has.
pub(super) struct Directory<'a> {
    pub(super) park: Park<'a>,
    kinds: BTreeMap<MeterId, MeterKind>,
    /// Meters by their normalized asset numbers. Import and export can share one.
    assets: BTreeMap<String, Vec<MeterId>>,
    /// Participants by their normalized short and legal names.
    tenants: BTreeMap<String, ParticipantId>,
    /// The meters that each participant has last.
    held: BTreeMap<ParticipantId, Vec<MeterId>>,
}

impl<'a> Directory<'a> {
    pub(super) fn new(park: Park<'a>, records: &dyn Records) -> Directory<'a> {
        let mut all = Directory {
            park,
            kinds: BTreeMap::new(),
            assets: BTreeMap::new(),
            tenants: BTreeMap::new(),
            held: BTreeMap::new(),
        };
        for (id, kind, _) in directory::devices(park) {
            all.kinds.insert(id, kind);
            if let Some(asset) = all.asset(id) {
                all.assets.entry(normalized(&asset)).or_default().push(id);
            }
            if let Some(tenant) = directory::tenant(id, LATEST, park) {
                all.held.entry(tenant).or_default().push(id);
            }
        }

        let participants = park.registry.participants.iter();
        let legal = participants
            .clone()
            .filter_map(|it| Some((records.customer(it.id)?.party.legal_name, it.id)));
        let short = participants.map(|it| (it.name.clone(), it.id));
        let names = legal.chain(short).filter(|it| !it.0.is_empty());
        all.tenants
            .extend(names.map(|(name, id)| (normalized(&name), id)));
        all
    }

    fn asset(&self, meter: MeterId) -> Option<String> {
        self.park.installed(meter)?.setup(LATEST).asset
    }

    /// The main meters, and those that are read periodically.
    pub(super) fn hand_read(&self) -> impl Iterator<Item = MeterId> {
        let is_main = |id: MeterId| self.park.registry.boundary.iter().any(|it| it.id == id);
        let is_periodic = |id| self.park.setup(id, LATEST).periodic;
        self.kinds
            .keys()
            .copied()
            .filter(move |id| is_periodic(*id) || is_main(*id))
    }

    /// A row's meter, before the month is known.
    pub(super) fn likely_meter(&self, row: &SheetRow) -> Option<MeterId> {
        let none = BTreeSet::new();
        self.by_number(row, &Answers::default(), &none)
            .or_else(|| self.by_tenant(row, &none))
    }

    /// The meter that an answer, the row's key or its number names.
    fn by_number(
        &self,
        row: &SheetRow,
        answers: &Answers,
        taken: &BTreeSet<MeterId>,
    ) -> Option<MeterId> {
        let number = row.get(SheetRole::Meter);
        let named = answers.meter.or_else(|| self.by_id(row));
        let named = named.filter(|id| self.kinds.contains_key(id));

        let is_export = answers.kind.unwrap_or(row.proposed) == RowKind::MainExport;
        let fits = |id: &MeterId| (self.kinds[id] == MeterKind::Export) == is_export;
        let with_asset = |asset: &str| self.assets.get(&normalized(&asset_number(asset)));
        let same = with_asset(&row.key).or_else(|| with_asset(number?));
        let same = same.into_iter().flatten().copied();
        let best = same.min_by_key(|id| (taken.contains(id), !fits(id)));
        named.or(best.filter(|id| fits(id) || !taken.contains(id)))
    }

    /// The meter whose ID a number such as `#5` is, unless the office numbers its own meters so.
    fn by_id(&self, row: &SheetRow) -> Option<MeterId> {
        let number = row.get(SheetRole::Meter)?;
        let id = MeterId(number.strip_prefix('#')?.parse().ok()?);
        self.kinds.get(&id)?;

        let is_own_number = |asset: &String| asset.strip_suffix('#').is_some_and(is_numeral);
        let has_own_numbers = self.asset(id).is_some_and(|asset| is_own_number(&asset))
            || self.assets.contains_key(&asset_number(number));
        let is_supply = !matches!(self.kind(id, LATEST), RowKind::Tenant | RowKind::CommonArea);
        let is_tenants = row.proposed == RowKind::Tenant
            && row
                .get(SheetRole::Name)
                .is_some_and(|name| self.participant(name) != self.park.landlord())
            && row.get(SheetRole::Amount).is_some();
        (!(has_own_numbers || is_supply && is_tenants)).then_some(id)
    }

    /// The only meter of the row's tenant that no other row has, unless their numbers differ.
    fn by_tenant(&self, row: &SheetRow, taken: &BTreeSet<MeterId>) -> Option<MeterId> {
        let tenant = self.tenants.get(&normalized(row.name()))?;
        let free = self
            .held
            .get(tenant)?
            .iter()
            .filter(|it| !taken.contains(it));
        let [only] = Vec::from_iter(free)[..] else {
            return None;
        };
        let has_number = self
            .asset(*only)
            .is_some_and(|it| normalized(&it) != normalized(row.name()));
        (!has_number || row.get(SheetRole::Meter).is_none()).then_some(*only)
    }

    /// The meters with an asset number.
    pub(super) fn with_asset(&self, asset: &str) -> &[MeterId] {
        self.assets
            .get(&normalized(asset))
            .map_or(&[], Vec::as_slice)
    }

    /// The participant with a short or legal name.
    pub(super) fn participant(&self, name: &str) -> Option<ParticipantId> {
        self.tenants.get(&normalized(name)).copied()
    }

    /// A participant's short name. Any other name stays as it is.
    pub(super) fn short_name(&self, name: &str) -> String {
        let registered = self.participant(name).and_then(|id| self.park.name(id));
        registered.unwrap_or(name).to_owned()
    }

    /// The meters that the participant with this name has last.
    pub(super) fn meters_of(&self, name: &str) -> &[MeterId] {
        let held = self.participant(name).and_then(|id| self.held.get(&id));
        held.map_or(&[], Vec::as_slice)
    }

    /// What a registered meter measures in an interval.
    pub(super) fn kind(&self, meter: MeterId, at: DeliveryInterval) -> RowKind {
        match (self.point(meter, at), self.kinds[&meter]) {
            (None, MeterKind::Export) => RowKind::MainExport,
            (None, _) => RowKind::MainMeter,
            (Some(point), _) if Some(point.participant) != self.park.landlord() => RowKind::Tenant,
            (_, MeterKind::Generation) => RowKind::Plant,
            _ => RowKind::CommonArea,
        }
    }

    /// Converts all rows, and lists the meters that the month needs and that have none.
    pub(super) fn match_rows(
        &self,
        sheet: &'a BillingSheet,
        period: &SheetPeriod,
        records: &dyn Records,
    ) -> (Vec<ConvertedRow<'a>>, Missing<'a>) {
        let mut rows = Vec::from_iter(sheet.rows.iter().map(|it| self.unmatched(it)));
        let mut taken = BTreeSet::new();
        // A subtotal or a water meter can have the name of a tenant.
        let is_listed = |row: &&mut ConvertedRow<'_>| {
            row.answers.meter.is_some() || row.kind != RowKind::Omitted
        };
        for row in rows.iter_mut().filter(is_listed) {
            row.meter = self.by_number(row.source, &row.answers, &taken);
            taken.extend(row.meter);
        }
        for row in rows
            .iter_mut()
            .filter(is_listed)
            .filter(|it| it.meter.is_none())
        {
            row.meter = self
                .by_tenant(row.source, &taken)
                .filter(|_| row.answers.kind.is_none());
            taken.extend(row.meter);
        }
        // The registry remembers that somebody pays for a row which seems to be left out.
        let is_doubtful = |row: &&mut ConvertedRow<'_>| {
            let may_be_meter = !row.source.is_unrelated || row.source.is_below_total;
            row.kind == RowKind::Omitted && row.answers.kind.is_none() && may_be_meter
        };
        for row in rows
            .iter_mut()
            .filter(is_doubtful)
            .filter(|row| row.meter.is_none())
        {
            let mut same = self.with_asset(&row.asset).iter().copied();
            row.meter = same.find(|meter| !taken.contains(meter));
            taken.extend(row.meter);
        }

        let free = self.kinds.keys().copied().filter(|it| !taken.contains(it));
        let free = Vec::from_iter(free.filter(|it| self.is_used_in(*it, period)));
        payers::decide(&mut rows, self, &free, period, records);
        rows.iter_mut().for_each(read_values);
        hold_contested(&mut rows);

        let mut hand_read = BTreeSet::from_iter(self.hand_read());
        for meter in rows.iter().filter_map(|row| row.meter) {
            hand_read.remove(&meter);
        }
        let missing = free.into_iter().filter(|it| hand_read.contains(it));
        (
            rows,
            missing
                .map(|it| (it, self.point(it, period.last)))
                .collect(),
        )
    }

    fn unmatched(&self, source: &'a SheetRow) -> ConvertedRow<'a> {
        let answers = Answers::of(source, self.park);
        ConvertedRow {
            source,
            status: RowStatus::New,
            kind: answers.kind.unwrap_or(source.proposed),
            meter: None,
            choices: Vec::new(),
            problem: answers.problem.clone(),
            notes: Vec::new(),
            energy: None,
            replacement: None,
            question: None,
            is_reassigned: false,
            is_new_device: false,
            tenant: self.short_name(source.name()),
            asset: asset_number(&source.key),
            point: None,
            answers,
            values: RowValues::default(),
        }
    }

    pub(super) fn point(&self, meter: MeterId, at: DeliveryInterval) -> Option<&'a Point> {
        Some(&directory::point_at(meter, at, self.park)?.point)
    }

    /// Whether a meter measures a main connection or an occupied point in the month.
    fn is_used_in(&self, meter: MeterId, period: &SheetPeriod) -> bool {
        directory::point_at(meter, period.last, self.park).is_none_or(|tenancy| {
            tenancy.point.from <= period.last
                && tenancy
                    .until
                    .is_none_or(|end| period.first.max(tenancy.point.from) < end)
        })
    }
}

/// The number under which a meter is registered. `#5` would be an ID, so it becomes `5#`.
pub(super) fn asset_number(number: &str) -> String {
    match number.strip_prefix('#').filter(|digits| is_numeral(digits)) {
        Some(digits) => format!("{digits}#"),
        None => number.to_owned(),
    }
}

fn is_numeral(text: &str) -> bool {
    text.parse::<u32>().is_ok()
}

fn read_values(row: &mut ConvertedRow<'_>) {
    if row.status == RowStatus::Omitted {
        return;
    }
    match RowValues::of(row.source, row.kind == RowKind::Tenant) {
        Ok(values) => row.values = values,
        Err(problem) => row.problem = Some(problem),
    }
    // A row that is withdrawn opens with its closing reading, so that it has no energy.
    if row.answers.kind == Some(RowKind::Omitted) {
        (row.values.previous, row.values.energy) = (row.values.current, None);
    }
    if row.plant_rating() == Some(None) {
        row.problem
            .get_or_insert_with(|| tr!("the plant's rating in kW is missing"));
    }
}

/// One meter has one closing reading. While it may have changed hands, that is nobody's.
fn hold_contested(rows: &mut [ConvertedRow<'_>]) {
    let is_open =
        |it: &&ConvertedRow<'_>| matches!(it.status, RowStatus::Renamed | RowStatus::Successor);
    let contested = BTreeSet::from_iter(rows.iter().filter(is_open).filter_map(|it| it.meter));
    let mut lines = BTreeMap::new();

    for row in rows.iter_mut().filter(|it| it.status == RowStatus::Known) {
        let Some(meter) = row.meter else { continue };
        let first = *lines.entry(meter).or_insert(row.source.line);
        if contested.contains(&meter) {
            row.status = RowStatus::Former;
        } else if first != row.source.line {
            row.problem = Some(tr!("line {} has the same meter", first));
        }
    }
}
