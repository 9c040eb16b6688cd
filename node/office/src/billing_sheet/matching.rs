//! Finds the registered meter and tenant of each row.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_defaults::park::OPERATOR_NAME;
use wattle_files::sheet::{BillingSheet, RowKind, SheetRole, SheetRow};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;

use super::answers::{self, Answers, SUCCESSOR};
use super::period::SheetPeriod;
use super::values::RowValues;
use super::{ConvertedRow, RowChoice, RowStatus};
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::normalized;
use crate::{Park, Records, directory};

/// The registered meters that a new row's menu offers instead.
const OFFERED_METERS_MAX: usize = 20;

/// The meters without a row, each with its point.
type Missing<'a> = Vec<(MeterId, Option<&'a Point>)>;

/// The registry, indexed by what a sheet has.
pub(super) struct Directory<'a> {
    park: Park<'a>,
    kinds: BTreeMap<MeterId, MeterKind>,
    /// Meters by their normalized asset numbers. Import and export can share one.
    assets: BTreeMap<String, Vec<MeterId>>,
    /// Participants by their normalized short and legal names.
    tenants: BTreeMap<String, ParticipantId>,
    /// The meters that each participant has last.
    held: BTreeMap<ParticipantId, Vec<MeterId>>,
    landlord: Option<ParticipantId>,
}

impl<'a> Directory<'a> {
    pub(super) fn new(park: Park<'a>, records: &dyn Records) -> Directory<'a> {
        let mut all = Directory {
            park,
            kinds: BTreeMap::new(),
            assets: BTreeMap::new(),
            tenants: BTreeMap::new(),
            held: BTreeMap::new(),
            landlord: park
                .registry
                .month_terms
                .last()
                .map(|it| it.terms.residue_owner),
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
        let is_periodic = |id| {
            self.park
                .installed(id)
                .is_some_and(|it| it.setup(LATEST).periodic)
        };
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
        let id = number
            .and_then(|it| it.strip_prefix('#')?.parse().ok())
            .map(MeterId);
        let named = answers
            .meter
            .or(id)
            .filter(|it| self.kinds.contains_key(it));

        let is_export = answers.kind.unwrap_or(row.proposed) == RowKind::MainExport;
        let fits = |id: &MeterId| (self.kinds[id] == MeterKind::Export) == is_export;
        let with_asset = |asset: &str| self.assets.get(&normalized(asset));
        let same = with_asset(&row.key).or_else(|| with_asset(number?));
        let same = same.into_iter().flatten().copied();
        let best = same.min_by_key(|id| (taken.contains(id), !fits(id)));
        named.or(best.filter(|id| fits(id) || !taken.contains(id)))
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

    fn is_named(&self, row: &SheetRow, tenant: ParticipantId) -> bool {
        let Some(name) = row.get(SheetRole::Name).map(normalized) else {
            return true;
        };
        let registered = normalized(self.park.name(tenant).unwrap_or_default());
        // A sheet often shortens a company's name.
        let contains = |long: &str, short: &str| short.chars().count() > 1 && long.contains(short);
        match self.tenants.get(&name) {
            Some(named) => *named == tenant,
            None => contains(&name, &registered) || contains(&registered, &name),
        }
    }

    /// Converts all rows, and lists the meters that the month needs and that have none.
    pub(super) fn match_rows(
        &self,
        sheet: &'a BillingSheet,
        period: &SheetPeriod,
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

        let free = self.kinds.keys().copied().filter(|it| !taken.contains(it));
        let free = Vec::from_iter(free.filter(|it| self.is_used_in(*it, period)));
        let mut numbers = BTreeMap::new();
        for row in &mut rows {
            match row.meter {
                Some(meter) => self.describe_known(row, meter, period),
                None => self.describe_new(row, &free, &mut numbers),
            }
            self.read_values(row);
        }
        hold_contested(&mut rows);

        let hand_read = BTreeSet::from_iter(self.hand_read());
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
        let registered = self.tenants.get(&normalized(source.name()));
        let tenant = registered.and_then(|id| self.park.name(*id));
        ConvertedRow {
            source,
            status: RowStatus::New,
            kind: answers.kind.unwrap_or(source.proposed),
            meter: None,
            choices: Vec::new(),
            problem: answers.problem.clone(),
            notes: Vec::new(),
            energy: None,
            tenant: tenant.unwrap_or(source.name()).to_owned(),
            asset: source.key.clone(),
            point: None,
            answers,
            values: RowValues::default(),
        }
    }

    fn point(&self, meter: MeterId, at: DeliveryInterval) -> Option<&'a Point> {
        Some(&directory::point_at(meter, at, self.park)?.point)
    }

    /// Whether a meter measures a main connection or an occupied point in the month.
    fn is_used_in(&self, meter: MeterId, period: &SheetPeriod) -> bool {
        directory::point_at(meter, period.last, self.park).is_none_or(|it| {
            it.point.from <= period.last
                && it
                    .until
                    .is_none_or(|end| period.first.max(it.point.from) < end)
        })
    }

    fn describe_known(&self, row: &mut ConvertedRow<'a>, meter: MeterId, period: &SheetPeriod) {
        let source = row.source;
        let [first, last] = [period.first, period.last].map(|at| self.point(meter, at));
        let is_own = |point: &&Point| self.is_named(source, point.participant);
        row.kind = match (last, self.kinds[&meter]) {
            (None, MeterKind::Export) => RowKind::MainExport,
            (None, _) => RowKind::MainMeter,
            (Some(point), _) if Some(point.participant) != self.landlord => RowKind::Tenant,
            (_, MeterKind::Generation) => RowKind::Plant,
            _ => RowKind::CommonArea,
        };

        let is_tenants = row.kind == RowKind::Tenant;
        let is_renamed = is_tenants && first.into_iter().chain(last).all(|it| !is_own(&it));
        (row.status, row.point) = match first.filter(is_own) {
            _ if !is_tenants || last.as_ref().is_some_and(is_own) => (RowStatus::Known, last),
            Some(point) => (RowStatus::Former, Some(point)),
            None if row.answers.is_same_tenant => (RowStatus::Known, last),
            None if row.answers.is_successor => (RowStatus::Successor, None),
            None => (RowStatus::Renamed, None),
        };
        if let Some(name) = row.point.and_then(|it| self.park.name(it.participant)) {
            name.clone_into(&mut row.tenant);
        }

        let owner = directory::owner(meter, period.last, self.park);
        let same = answers::same_meter(source, meter);
        row.choices = if is_renamed {
            vec![
                choice(
                    source,
                    &same,
                    tr!("The same as {}", owner),
                    row.status == RowStatus::Known,
                ),
                choice(
                    source,
                    SUCCESSOR,
                    tr!("Successor of {}", owner),
                    row.status == RowStatus::Successor,
                ),
            ]
        } else {
            let answer = if row.answers.meter.is_some() {
                &same[..]
            } else {
                ""
            };
            vec![choice(source, answer, row.kind.label(), true)]
        };
        row.choices.push(choice(
            source,
            RowKind::Omitted.word(),
            RowKind::Omitted.label(),
            false,
        ));
        if row.status == RowStatus::Renamed {
            row.problem = Some(tr!(
                "this meter is registered for {}. Is this a new tenant?",
                owner
            ));
        }
    }

    /// `numbers` has the tenant and the line of each new meter's number so far.
    fn describe_new(
        &self,
        row: &mut ConvertedRow<'a>,
        free: &[MeterId],
        numbers: &mut BTreeMap<&'a str, (String, u64)>,
    ) {
        let source = row.source;
        let kinds = RowKind::ALL.iter().map(|kind| {
            let is_default = *kind == source.proposed && row.answers.kind.is_none();
            choice(
                source,
                if is_default { "" } else { kind.word() },
                kind.label(),
                *kind == row.kind,
            )
        });
        row.choices = kinds.collect();

        let tenant = self.tenants.get(&normalized(&row.tenant));
        let own = tenant
            .and_then(|it| self.held.get(it))
            .into_iter()
            .flatten();
        let own = Vec::from_iter(own.filter(|it| free.binary_search(it).is_ok()));
        let others = free.iter().filter(|it| !own.contains(it));
        for meter in own.iter().copied().chain(others).take(OFFERED_METERS_MAX) {
            let label = tr!(
                "The same as {}",
                directory::label(*meter, LATEST, self.park)
            );
            row.choices.push(choice(
                source,
                &answers::same_meter(source, *meter),
                label,
                false,
            ));
        }

        if row.kind == RowKind::Omitted {
            row.status = RowStatus::Omitted;
            return;
        }
        if source.name().is_empty() {
            row.problem = Some(tr!(
                "this row has a reading, but no name or meter number. Add one in the spreadsheet, \
                 or leave the row out"
            ));
            return;
        }
        if row.kind != RowKind::Tenant {
            OPERATOR_NAME.clone_into(&mut row.tenant);
        } else if let Some(meter) = own.first() {
            row.notes.push(tr!(
                "{} has no row. If this meter replaced it, record the replacement first.",
                directory::label(**meter, LATEST, self.park)
            ));
        }

        let Some(number) = source.get(SheetRole::Meter) else {
            return;
        };
        match numbers.get(number) {
            _ if row.kind == RowKind::MainExport => number.clone_into(&mut row.asset),
            None => _ = numbers.insert(number, (row.tenant.clone(), source.line)),
            Some((tenant, line)) if *tenant == row.tenant => row.notes.push(tr!(
                "Line {} has the same meter number, so this row counts as a further register.",
                line
            )),
            Some((_, line)) => {
                row.problem = Some(tr!(
                    "line {} has the same meter number. Correct it, or register that row first if \
                     this tenant took over its meter",
                    line
                ));
            }
        }
    }

    fn read_values(&self, row: &mut ConvertedRow<'_>) {
        if row.status == RowStatus::Omitted {
            return;
        }
        match RowValues::of(row.source, row.kind == RowKind::Tenant) {
            Ok(values) => row.values = values,
            Err(problem) => row.problem = Some(problem),
        }
        if row.plant_rating() == Some(None) {
            row.problem
                .get_or_insert_with(|| tr!("the plant's rating in kW is missing"));
        }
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

fn choice(row: &SheetRow, answer: &str, label: String, is_chosen: bool) -> RowChoice {
    RowChoice {
        option: if answer.is_empty() {
            String::new()
        } else {
            answers::option(row, answer)
        },
        label,
        is_chosen,
    }
}
