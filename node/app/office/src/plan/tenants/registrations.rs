//! Works out which registrations a tenant list still needs, and assigns their IDs.

mod meters;

pub(super) use meters::tariff_windows;

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::billing::Party;
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{
    MeterId, MeterKind, Metering, Participant, ParticipantId, Point, Registration, Role, TariffId,
};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::units::Money;
use wattle_reports::labels::{building_name, point_name};

use super::columns::{Key, Line, heading};
use super::{ListPlan, PlannedStep, Sources, Start, check_new, defaults, next_id, normalized};
use crate::plan::Refusal;
use crate::plan::lease::LeaseChange;

/// What an import has to do.
#[derive(Default)]
pub(super) struct Work {
    pub(super) plan: ListPlan,
    /// The names of the registered and the new participants.
    names: BTreeMap<ParticipantId, String>,
    /// The legal details in the list, each with its first line.
    pub(super) details: BTreeMap<ParticipantId, (u64, Party)>,
    /// The opening balances in the list, each with its first line.
    pub(super) balances: BTreeMap<ParticipantId, (u64, Money)>,
    /// The leases in the list, each with its point and first line.
    pub(super) leases: BTreeMap<PointId, (u64, Point, LeaseChange)>,
    /// What each line with a point or meter stands for.
    pub(super) rows: Vec<Row>,
    /// The lines whose dates were too early, and were replaced by the default.
    pub(super) moved: BTreeSet<u64>,
    /// The tariffs that its energy prices add.
    pub(super) new_tariffs: Vec<TariffId>,
}

/// A line with its registered or planned point and meter.
#[derive(Debug, Clone)]
pub(super) struct Row {
    /// The index of the line.
    pub(super) index: usize,
    pub(super) point: Option<Point>,
    pub(super) is_new_point: bool,
    pub(super) meter: Option<MeterId>,
    pub(super) is_new_meter: bool,
    pub(super) parent: Option<MeterId>,
    /// The true start of what is new, which may be in a closed month.
    pub(super) from: DeliveryInterval,
}

impl Work {
    pub(super) fn name(&self, id: ParticipantId) -> String {
        let name = self.names.get(&id).cloned();
        name.unwrap_or_else(|| format!("#{id}"))
    }
}

/// The registry as it will be.
struct Plan<'a> {
    registry: &'a Registry,
    lines: &'a [Line],
    start: &'a Start,
    sources: &'a mut dyn Sources,
    participants: Vec<Participant>,
    /// Their normalized names.
    names: BTreeSet<String>,
    keys: Vec<(PublicKey, Role)>,
    points: Vec<Point>,
    meters: Vec<meters::MeterCandidate<'a>>,
    work: Work,
    /// What was registered before, each once.
    known: BTreeSet<String>,
    /// How many participants, keys and points of the lists above were registered before.
    before: [usize; 3],
    has_hand_read_rows: bool,
    /// Each warning once, with its lines.
    warnings: Vec<(String, Vec<u64>)>,
    /// The point of each group of rows.
    groups: BTreeMap<(ParticipantId, &'a str), PointId>,
}

pub(super) fn plan<'a>(
    lines: &'a [Line],
    registry: &'a Registry,
    start: &'a Start,
    sources: &'a mut dyn Sources,
) -> Result<Work, Refusal> {
    let keys = sources.keys();
    let open = registry.points.iter().filter(|point| point.until.is_none());
    let points: Vec<Point> = open.map(|point| point.point.clone()).collect();
    let mut plan = Plan {
        registry,
        lines,
        start,
        sources,
        before: [registry.participants.len(), keys.len(), points.len()],
        participants: registry.participants.clone(),
        names: registry
            .participants
            .iter()
            .map(|it| normalized(&it.name))
            .collect(),
        keys,
        points,
        meters: meters::registered(registry),
        work: Work::default(),
        known: BTreeSet::new(),
        has_hand_read_rows: lines.iter().any(|it| it.is_periodic == Some(true)),
        warnings: Vec::new(),
        groups: BTreeMap::new(),
    };

    for (index, line) in lines.iter().enumerate() {
        plan.work.rows.push(Row {
            index,
            point: None,
            is_new_point: false,
            meter: None,
            is_new_meter: false,
            parent: None,
            from: start.default,
        });
        plan.add(line)
            .map_err(|refusal| refusal.on_line(line.line))?;
    }
    plan.install_meters()?;
    plan.find_parents()?;
    plan.question_second_meters();

    let warnings = plan.warnings.into_iter().map(|(text, mut lines)| {
        lines.dedup();
        match lines[..] {
            [line] => tr!("warning: line {0}: {1}", line, text),
            _ => tr!("warning: lines {0}: {1}", line_numbers(&lines), text),
        }
    });
    plan.work.plan.warnings = warnings.chain(meters::rating_warnings(registry)).collect();
    plan.work.plan.known = plan.known.len();
    plan.work.names = BTreeMap::from_iter(plan.participants.into_iter().map(|it| (it.id, it.name)));
    Ok(plan.work)
}

/// Line numbers as in `2–9, 12`.
pub(crate) fn line_numbers(lines: &[u64]) -> String {
    let runs = lines.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [first, .., last] => format!("{first}–{last}"),
        _ => run[0].to_string(),
    });
    Vec::from_iter(runs).join(&tr!(", "))
}

/// `new`, with its empty fields taken from `old`.
pub(super) fn updated(old: &Party, new: &Party) -> Party {
    let text = |old: &String, new: &String| if new.is_empty() { old } else { new }.clone();
    Party {
        legal_name: text(&old.legal_name, &new.legal_name),
        tax_id: text(&old.tax_id, &new.tax_id),
        address: text(&old.address, &new.address),
        bank: text(&old.bank, &new.bank),
        bank_account: text(&old.bank_account, &new.bank_account),
        payment_days: new.payment_days.or(old.payment_days),
    }
}

impl<'a> Plan<'a> {
    fn add(&mut self, line: &'a Line) -> Result<(), Refusal> {
        if line.is_main && line.party == Party::default() {
            return self.meter(line, None);
        }

        let participant = self.participant(line)?;
        self.details(line, participant)?;
        if let Some(balance) = line.opening_balance {
            let (first, listed) = *self
                .work
                .balances
                .entry(participant)
                .or_insert((line.line, balance));
            if listed != balance {
                return Err(Refusal::new(
                    tr!("the opening balance differs from that in line {}", first),
                    tr!("enter each tenant's total once, and leave the other cells empty"),
                ));
            }
        }

        let role = Role::Tenant(participant);
        let key = match line.key {
            Some(Key::Given(key)) => Some(key),
            Some(Key::New) if self.keys.iter().all(|known| known.1 != role) => {
                let key = self.sources.generate(role);
                if key.is_none() {
                    self.warn(
                        line,
                        tr!("no key is generated here, so invite the tenant's phone"),
                    );
                }
                key
            }
            _ => None,
        };
        if let Some(key) = key {
            let what = tr!("key {0} of {1}", key, line.participant);
            if self.is_new_key(key, role, &what)? {
                self.push(line.line, what, Registration::Key { key, role }.into());
            }
        }

        match line.building.map(BuildingId) {
            _ if line.is_main => self.meter(line, None),
            Some(building) => {
                if let Some(point) = self.ended_tenancy_point(line, (participant, building))? {
                    self.known.insert(point.id.to_string());
                    self.row().point = Some(point.clone());
                    return self.former_meter(line, &point);
                }
                let point = self.point(line, participant, building)?;
                if let Some(group) = &line.group {
                    self.groups.insert((participant, group), point.id);
                }
                if line.lease != LeaseChange::default() {
                    let lease = (line.line, point.clone(), line.lease);
                    self.work.leases.entry(point.id).or_insert(lease);
                }
                let is_new = self.points[self.before[2]..].contains(&point);
                (self.row().point, self.row().is_new_point) = (Some(point.clone()), is_new);
                self.meter(line, Some(point))
            }
            None if line.meter.is_some()
                || line.asset.is_some()
                || line.connection.or(line.generation).is_some()
                || line.energy_price.is_some()
                || line.lease != LeaseChange::default() =>
            {
                Err(Refusal::new(
                    tr!("the building is missing"),
                    tr!("enter the building number, or clear the ratings and meter"),
                ))
            }
            None => Ok(()),
        }
    }

    fn row(&mut self) -> &mut Row {
        self.work.rows.last_mut().expect("each line begins a row")
    }

    fn push(&mut self, line: u64, what: String, action: Action) {
        self.work
            .plan
            .planned
            .push(PlannedStep { line, what, action });
    }

    fn warn(&mut self, line: &Line, text: String) {
        match self.warnings.iter_mut().find(|it| it.0 == text) {
            Some((_, lines)) => lines.push(line.line),
            None => self.warnings.push((text, vec![line.line])),
        }
    }

    fn start(&mut self, line: &Line) -> Result<DeliveryInterval, Refusal> {
        let Start {
            default,
            next_open,
            ref reason,
            unclosed,
            ..
        } = *self.start;
        let from = line.from.unwrap_or(default);
        let billed_from = self.registry.billing.as_ref().map(|billing| billing.from);
        let earliest = reason
            .as_ref()
            .and(billed_from)
            .unwrap_or(next_open)
            .min(default);

        let is_unexplained = from < earliest || from < unclosed && reason.is_none();
        if is_unexplained && billed_from.is_some_and(|first| first <= from) {
            return Err(Refusal::new(
                tr!("the start date has passed"),
                tr!("add --reason to bill from that date, or clear the cell"),
            ));
        }

        // A lease that is older than the park's billing starts with the other rows.
        let is_moved = from < earliest;
        self.work.moved.extend(is_moved.then_some(line.line));
        let from = if is_moved { default } else { from };
        self.row().from = from;
        // The closed months are settled by notes.
        Ok(if billed_from.is_some_and(|first| first <= from) {
            from.max(unclosed)
        } else {
            from
        })
    }

    /// The point of a row that repeats a tenancy with an end.
    fn ended_tenancy_point(
        &mut self,
        line: &Line,
        unit: (ParticipantId, BuildingId),
    ) -> Result<Option<Point>, Refusal> {
        let is_here = |point: &Point| {
            (point.participant, point.building) == unit
                && line.point.is_none_or(|id| id == point.id.0)
        };
        let here = self
            .registry
            .points
            .iter()
            .filter(|row| is_here(&row.point));
        if line.point.is_some() && here.clone().next().is_none() {
            return Err(Refusal::new(
                tr!("the tenant has no such point in this building"),
                tr!("correct the cell"),
            ));
        }

        let former = here.max_by_key(|it| (it.until > Some(it.point.from), it.until));
        let is_new = |key| self.keys.iter().all(|known| known.0 != key);
        let is_new_meter = matches!(line.meter_key, Some(Key::Given(key)) if is_new(key));
        let former = former
            .filter(|it| line.from < it.until && !is_new_meter && !self.points.iter().any(is_here));

        if former.is_some() && line.until.is_none() {
            self.warn(
                line,
                tr!(
                    "the tenant's move-out is kept. To cancel it, enter none in the until \
                     column. For a new lease, enter its date in the from column"
                ),
            );
        }
        Ok(former.map(|it| it.point.clone()))
    }

    fn details(&mut self, line: &Line, participant: ParticipantId) -> Result<(), Refusal> {
        if line.party == Party::default() {
            return Ok(());
        }
        // A spreadsheet keeps only 15 digits of a number.
        for number in [&line.party.bank_account, &line.party.tax_id] {
            if number.len() > 17
                && number.ends_with("00")
                && number.bytes().all(|it| it.is_ascii_digit())
            {
                self.warn(
                    line,
                    tr!("check that a spreadsheet has not rounded {}", number),
                );
            }
        }
        let (first, party) = self
            .work
            .details
            .entry(participant)
            .or_insert((line.line, Party::default()));
        if updated(party, &line.party) != updated(&line.party, party) {
            return Err(Refusal::new(
                tr!("the legal details differ from those in line {}", first),
                tr!("use the same value, or leave one cell empty"),
            ));
        }
        *party = updated(party, &line.party);
        Ok(())
    }

    fn participant(&mut self, line: &Line) -> Result<ParticipantId, Refusal> {
        let name = &line.participant;
        if name.is_empty() {
            return Err(Refusal::new(
                tr!("the participant is missing"),
                tr!("enter the tenant's name in every row"),
            ));
        }

        // A downloaded list has an apostrophe before a name that looks like a formula.
        let is_named =
            |it: &Participant| it.name == *name || name.strip_prefix('\'') == Some(&it.name);
        let place = self.participants.iter().position(is_named);
        if let Some(place) = place {
            if place < self.before[0] {
                self.known.insert(name.clone());
            }
            return Ok(self.participants[place].id);
        }
        if line.is_landlords()
            && let Some(row) = self.registry.month_terms.last()
        {
            return Ok(row.terms.residue_owner);
        }

        if !self.names.insert(normalized(name)) {
            check_new(&self.participants, name).map_err(|(what, next)| Refusal::new(what, next))?;
        }
        let used = self.participants.iter().map(|known| known.id.0);
        let id = ParticipantId(next_id(used));
        let name = name.clone();
        let what = tr!("participant {name} (#{0})", id, name);

        let participant = Participant { id, name };
        self.participants.push(participant.clone());
        self.push(
            line.line,
            what,
            Registration::Participant(participant).into(),
        );
        Ok(id)
    }

    /// Whether a key still has to be registered. A new key is noted for later rows.
    fn is_new_key(&mut self, key: PublicKey, role: Role, what: &str) -> Result<bool, Refusal> {
        let place = self.keys.iter().position(|(known, _)| *known == key);
        match place {
            Some(place) if self.keys[place].1 == role => {
                if place < self.before[1] {
                    self.known.insert(key.to_string());
                }
                Ok(false)
            }
            Some(_) => Err(Refusal::new(
                tr!("{} is already in use", what),
                tr!("use a separate key for each tenant and meter"),
            )),
            None => {
                self.keys.push((key, role));
                Ok(true)
            }
        }
    }

    /// If a row has a group, the point that the group already has: that of an earlier row, that of
    /// its registered meter, or one that an interrupted import left without a meter.
    fn point_of_group(
        &self,
        line: &Line,
        unit: (ParticipantId, BuildingId),
    ) -> Option<Option<PointId>> {
        let group = line.group.as_deref()?;
        let registered = self.points[..self.before[2]].iter();
        let mut here = registered
            .filter(|it| (it.participant, it.building) == unit)
            .map(|it| it.id);

        let earlier = self.groups.get(&(unit.0, group)).copied();
        let of_meter = || {
            here.clone()
                .find(|id| self.has_meter(*id, line.asset.as_ref()) && line.asset.is_some())
        };
        let found = earlier.or_else(of_meter);
        Some(found.or_else(|| here.find(|id| !self.has_meter(*id, None))))
    }

    /// Whether a row is the landlord's common area and a point its plant, or the reverse. A load
    /// joins the plant's point only if it has no rating of its own, and no other point to join.
    fn is_other_use(&self, line: &Line, point: &Point) -> bool {
        if !line.is_landlords()
            || line.point.is_some()
            || line.asset.is_some() && self.has_meter(point.id, line.asset.as_ref())
        {
            return false;
        }

        let is_plant = line.generation.is_some_and(|watts| watts > 0)
            || line.meter.is_some_and(|kind| kind != MeterKind::Load);
        let is_beside = |other: &Point| {
            (other.participant, other.building) == (point.participant, point.building)
                && (other.generation_w > 0) == is_plant
        };
        let has_own_rating = line
            .connection
            .is_some_and(|watts| watts != point.connection_w);
        is_plant != (point.generation_w > 0)
            && (has_own_rating && line.asset.is_some() || self.points.iter().any(is_beside))
    }

    /// The participant's point in a building: the one that is there, or a new one.
    fn point(
        &mut self,
        line: &Line,
        participant: ParticipantId,
        building: BuildingId,
    ) -> Result<Point, Refusal> {
        let grouped = self.point_of_group(line, (participant, building));
        let points = self.points.iter().enumerate();
        let mut same = points.filter(|(_, point)| {
            (point.participant, point.building) == (participant, building)
                && line.point.is_none_or(|id| id == point.id.0)
                && grouped.is_none_or(|id| id == Some(point.id))
                && !self.is_other_use(line, point)
        });
        match (same.next(), same.next()) {
            (Some((place, point)), None) => {
                for (name, stated, registered) in [
                    (
                        "generation",
                        line.generation.filter(|it| *it != point.generation_w),
                        self.registry.plant_rating(point),
                    ),
                    ("connection", line.connection, point.connection_w),
                ] {
                    let leased = self
                        .registry
                        .lease(point, DeliveryInterval(u64::MAX))
                        .connection_w;
                    let can_change = self.registry.leases().is_some() && place < self.before[2];
                    let is_leased =
                        |stated| name == "connection" && (stated == leased || can_change);
                    if let Some(stated) = stated.filter(|it| *it != registered && !is_leased(*it)) {
                        return Err(Refusal::new(
                            tr!(
                                "{0} is {1} W, but {2} is registered with {3} W",
                                heading(name),
                                stated,
                                point_name(point.id),
                                registered
                            ),
                            tr!(
                                "clear the cell. For a new solar plant, use the form Add a solar \
                                 plant, or wattle registrar plant. To correct a rating, use wattle \
                                 registrar plant-set"
                            ),
                        ));
                    }
                }
                if place < self.before[2] {
                    self.known.insert(point.id.to_string());
                }
                return Ok(point.clone());
            }
            (Some(_), Some(_)) => {
                return Err(Refusal::new(
                    tr!(
                        "{0} has several points in building {1}",
                        line.participant,
                        building_name(building)
                    ),
                    tr!("name the point in the column wattle point, as the downloaded list does"),
                ));
            }
            (None, _) => {}
        }

        let assumed = defaults::connection_w(line, self.lines);
        if line.connection.is_none() && assumed.is_some() {
            let text = tr!(
                "the connection rating is missing, so it is what the meter can carry. It limits \
                 orders and divides capacity charges, so add the column connection"
            );
            self.warn(line, text);
        }
        let connection_w = line.connection.or(assumed).ok_or_else(|| {
            Refusal::new(
                tr!(
                    "{0} has no point in building {1} yet",
                    line.participant,
                    building_name(building)
                ),
                tr!("enter the connection rating, such as 250kW"),
            )
        })?;

        let used = self
            .registry
            .points
            .iter()
            .map(|row| &row.point)
            .chain(&self.points)
            .map(|known| known.id.0);
        let point = Point {
            id: PointId(next_id(used)),
            participant,
            building,
            tariff: TariffId(line.tariff.unwrap_or(1)),
            generation_w: line.generation.unwrap_or(0),
            connection_w,
            metering: line.metering.unwrap_or(Metering::LoadMeter),
            from: self.start(line)?,
        };

        self.points.push(point.clone());
        let id = point.id;
        let what = tr!(
            "point {0} of {1} in building {2}",
            id.0,
            line.participant,
            building_name(building)
        );
        self.push(line.line, what, Registration::Point(point.clone()).into());
        Ok(point)
    }
}

#[cfg(test)]
mod tests {
    use super::super::columns::FIELDS;
    use super::*;
    use wattle_formats::keys::SigningKey;

    fn key(seed: u8) -> PublicKey {
        SigningKey::from_seed(&[seed; 32]).public()
    }

    fn lines(table: &str) -> Result<Vec<Line>, String> {
        let table = wattle_files::records(table.as_bytes(), &FIELDS, &Default::default());
        let rows = table.map_err(|error| error.to_string())?.rows;
        Line::all(&rows, &|text| Err(text.to_owned())).map_err(|refusal| refusal.what)
    }

    /// A park in which acme has key 1.
    struct Acme;

    impl Sources for Acme {
        fn time(&self, text: &str) -> Result<DeliveryInterval, String> {
            Err(text.to_owned())
        }
        fn keys(&self) -> Vec<(PublicKey, Role)> {
            vec![(key(1), Role::Tenant(ParticipantId(7)))]
        }
        fn generate(&mut self, _: Role) -> Option<PublicKey> {
            Some(key(9))
        }
        fn account(&mut self, _: ParticipantId) -> Option<wattle_reports::account::Customer> {
            None
        }
    }

    #[test]
    fn rows_of_one_point_are_merged_unless_they_conflict() {
        let table = "租户,楼号,发电功率(kW),接入功率\nmill,3号楼,,630kVA\nmill,3.0,2E+02,\n";
        let first = &lines(table).unwrap()[0];
        assert_eq!(
            (first.generation, first.connection),
            (Some(200_000), Some(630_000))
        );
        assert!(lines(&format!("{table}mill,3,150,\n")).is_err());
    }

    fn planned(table: &str) -> Result<(Vec<String>, usize), String> {
        let registry = serde_json::json!({
            "park": "00".repeat(32),
            "participants": [{ "id": 7, "name": "acme" }],
            "points": [], "meters": [], "nodes": [], "tariffs": [],
            "terms": { "feed_in": 415_500, "export": 300_000, "wheeling": 50_000 },
            "factor": { "name": "f", "year": 2022, "milligrams_per_kwh": 1, "source": "s" },
            "boundary": [], "month_terms": [], "calendars": [], "fixed_terms": [], "halted": false,
            "log": { "committed": 0, "sealed": 0 },
        });
        let registry = serde_json::from_value(registry).unwrap();
        let start = Start::new(DeliveryInterval(9), DeliveryInterval(9));
        let work = plan(&lines(table)?, &registry, &start, &mut Acme);
        let ListPlan { planned, known, .. } = work.map_err(|refusal| refusal.what)?.plan;
        let words = |what: &str| what.split(' ').take(2).collect::<Vec<_>>().join(" ");
        Ok((
            planned.iter().map(|item| words(&item.what)).collect(),
            known,
        ))
    }

    #[test]
    fn tenant_list_registers_only_new_participants_points_and_meters() {
        let acme = key(1);
        let load = key(2);
        let roof = key(3);
        let table = format!(
            "租户;公钥;楼号;connection;meter;meter_key;Rated\n\
             acme;{acme};3;1MW;load;{load};1MW\n\
             acme;;3;;generation;{roof};200kW\n\
             mill;;;;;;\n"
        );
        let (planned, known) = planned(&table).unwrap();
        assert_eq!(
            planned,
            ["point 1", "meter 1", "meter 2", "participant mill"]
        );
        assert_eq!(known, 2, "acme and its key");
    }

    #[test]
    fn invalid_tenant_list_row_is_rejected_with_the_cause() {
        let one = key(1);
        let two = key(2);
        for (table, expected) in [
            ("name\nacme\n".to_owned(), "\"name\""),
            ("key\n\n".to_owned(), "column:NAME=participant"),
            ("participant\nACME\n".to_owned(), "similar to acme"),
            (format!("participant,key\nmill,{one}\n"), "already in use"),
            (
                "participant,building\nacme,3\n".to_owned(),
                "no point in building 3",
            ),
            (
                format!("participant,building,connection,meter key\nacme,3,1kW,{two}\n"),
                "incomplete",
            ),
            (
                "participant,rated\nacme,5\n".to_owned(),
                "column \"rated\" has no unit",
            ),
            (
                "participant,rated\nacme,5kWh\n".to_owned(),
                "line 2: invalid rated \"5kWh\"",
            ),
        ] {
            let error = planned(&table).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
