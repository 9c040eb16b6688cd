//! A tenant list, and the forms that are one row of it: a new tenant, and a tenant's details.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_files::ListRow;
use wattle_formats::billing::Party;
use wattle_formats::browser::is_unowned_key;
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::BillingRead;
use wattle_formats::record::{Contact, ReadingRule, Record};
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_reports::account::Customer;
use wattle_words::{amount, shown};

use super::meter::key_input;
use super::tenancy::tariff_input;
use super::{FormOrChooser, Task, reason, reason_input, refusal_message};
use crate::entry::checked::Submission;
use crate::entry::{CheckedForm, Form, Input, InputKind, kw, kwh, tariff, text};
use crate::plan::reading_rule::RuleChange;
use crate::plan::replacement::{self, Replace, Replacement};
use crate::plan::tenants::{self, COLUMNS, ReadMode, Sources, Start};
use crate::plan::{DoubtCode, Plan, reading, tenancy};
use crate::{Fields, Park, Period, directory};

/// The fields of the form `list` for these rows. Rows without a date start in the next open
/// interval, even if the list is signed later. The field `read` may be added, with the name of a
/// [`ReadMode`], or any other text if the user can be asked for one.
pub fn list_fields(rows: &[(u64, Vec<String>)], park: Park<'_>) -> Fields {
    let billing = park.registry.billing.as_ref();
    let first = billing.map_or(park.genesis.body().first_interval, |it| it.from);
    let fields = Fields::default()
        .with("form", "list")
        .with("step", "review");
    let fields = fields
        .with("from", park.time(park.next_open().max(first)))
        .with("replace", "new");
    rows.iter().fold(fields, |all, (line, cells)| {
        let cells = Vec::from_iter(cells.iter().map(|it| it.replace('\t', " ")));
        all.with(&format!("row{line:07}"), cells.join("\t").trim_end())
    })
}

/// The field of the form `list` that records a reading for the new meter of a line.
pub(crate) fn closing_field(
    line: u64,
    at: DeliveryInterval,
    register: WattHours,
    park: Park<'_>,
) -> (String, String) {
    (
        format!("closing{line}"),
        format!("{}\t{}Wh", park.time(at), register.0),
    )
}

pub(super) fn list(task: Task<'_>) -> CheckedForm {
    let fields = task.fields;
    let mut form = Form {
        title: tr!("Tenant list"),
        ..Form::default()
    };
    for name in ["from", "since", "replace", "reason", "read", "day"] {
        form.inputs
            .push(Input::hidden(name, fields.get(name).unwrap_or_default()));
    }
    let closings = fields.prefixed("closing");
    form.inputs
        .extend(closings.map(|(line, it)| Input::hidden(&format!("closing{line}"), it)));

    let mut rows = Vec::new();
    for (line, cells) in fields.prefixed("row") {
        form.inputs
            .push(Input::hidden(&format!("row{line}"), cells));
        let mut cells = Vec::from_iter(cells.split('\t').map(str::to_owned));
        cells.resize(COLUMNS.len(), String::new());
        rows.push(ListRow::new(line.parse().unwrap_or_default(), cells));
    }

    task.submit(form, |form, task| {
        let from = form.required("from", |it| task.park.interval(it))?;
        let replace = match fields.get("replace") {
            Some("all") => Replace::All,
            Some("new") => Replace::New,
            _ => Replace::Nothing,
        };
        let mut plan = task.plan_reading_day(form)?;
        plan.append(task.plan_rows(&rows, from, replace, form)?);
        if plan.actions.is_empty() && !plan.notes.is_empty() {
            Ok(plan.into())
        } else {
            task.backdate_if_past(plan, form)
        }
    })
}

/// A list would take a known asset number for that meter, and not for a new one.
fn check_new_asset(asset: Option<&str>, park: Park<'_>) -> Result<(), String> {
    let has_it = |id: &MeterId| {
        let own = park.setup(*id, tenancy::LATEST).asset;
        own.zip(asset)
            .is_some_and(|(own, asset)| own.eq_ignore_ascii_case(asset))
    };
    let owner = directory::devices(park).map(|device| device.0).find(has_it);
    owner.map_or(Ok(()), |id| {
        Err(tr!(
            "This asset number belongs to {}.",
            directory::label(id, tenancy::LATEST, park)
        ))
    })
}

pub(super) fn tenant(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let vacant = directory::devices(park).map(|it| it.0).filter(|id| {
        directory::point_at(*id, DeliveryInterval(u64::MAX), park)
            .is_some_and(|it| it.until.is_some())
    });
    let vacant =
        Vec::from_iter(vacant.map(|id| (id.to_string(), directory::label(id, park.now, park))));
    let meters = [
        ("day-shift", tr!("New, read by hand, used by day")),
        ("night-shift", tr!("New, read by hand, used by night")),
        ("flat", tr!("New, read by hand, used around the clock")),
        ("interval", tr!("New, with 15-minute readings")),
        ("none", tr!("None yet")),
    ];
    let meters = vacant
        .into_iter()
        .chain(meters.map(|(id, label)| (id.to_owned(), label)));

    let form = Form {
        title: tr!("Add a tenant"),
        note: Some(tr!(
            "For solar plants, sub-meters and time-of-use registers, import a tenant list."
        )),
        ..Form::default()
    };
    let number = |name, label| Input::new(name, InputKind::Number, label);
    let inputs = [
        Input::new("name", InputKind::Text, tr!("Short name")),
        Input::new("from", InputKind::Date, tr!("First day")).value(Some(park.today().plus(1))),
        number("building", tr!("Building number")),
        number("connection", tr!("Connection rating, kW")),
        Input::new("meter", InputKind::Choice(meters.collect()), tr!("Meter")),
        Input::new(
            "asset",
            InputKind::Text,
            tr!("Asset number of the new meter"),
        )
        .optional(),
        number("register", tr!("Reading on the first day, kWh")).optional(),
        Input::new(
            "ratio",
            InputKind::Signed,
            tr!("Transformer ratio of the new meter"),
        )
        .optional(),
        key_input(),
    ];

    let has_tariffs = tariff::of_park(park.now, park).len() > 1;
    let tariff = has_tariffs.then(|| tariff_input(park.now, park));
    let price_hint = tr!("Leave it empty for the park's tariff.");
    let terms = [
        number("fixed price", tr!("Fixed price, CNY/kWh")).hint(Some(price_hint)),
        number("fee", tr!("Monthly fee, CNY")),
        number("demand price", tr!("Demand price, CNY/kW")),
        number("payment days", tr!("Days to pay")).hint(Some(tr!("0 marks a prepaid account."))),
        Input::new("legal name", InputKind::Text, tr!("Legal name")),
        Input::new("tax id", InputKind::Text, tr!("Tax ID")),
        Input::new("address", InputKind::Text, tr!("Address and phone")),
    ];
    // These inputs are named after their columns.
    let terms = Vec::from_iter(tariff.into_iter().chain(terms).map(Input::optional));
    let inputs = [&inputs[..], &terms, &[reason_input()]].concat();

    task.finish(form, inputs, |form, task| {
        let name = form.required("name", text)?;
        let from = form.required("from", |it| park.interval(it))?;
        let meter = form.required("meter", text)?;
        let typed = |name| form.optional(name, text);

        check_new_asset(typed("asset")?.as_deref(), park)?;
        let mut known = park.registry.participants.iter();
        let is_known = known.any(|tenant| tenant.name == name);
        let second = is_known.then(|| {
            tr!(
                "{} is a tenant already. This adds another metering point to its bill.",
                name
            )
        });

        let mut cells = vec![
            ("participant", Some(name)),
            ("building", Some(form.required("building", text)?)),
            (
                "connection",
                Some(format!("{}W", form.required("connection", kw)?)),
            ),
        ];
        let existing = meter.parse().ok().map(MeterId);
        if existing.is_none() && meter != "none" {
            let is_hand_read = meter != "interval";
            cells.extend([
                ("meter", Some("load".to_owned())),
                ("asset", typed("asset")?),
                (
                    "register",
                    Some(format!("{}Wh", form.required("register", kwh)?.0)),
                ),
                ("ratio", Some(form.required("ratio", text)?)),
                ("meter key", typed("key")?),
                ("mode", is_hand_read.then(|| "periodic".to_owned())),
                ("profile", is_hand_read.then_some(meter)),
            ]);
        }
        cells.push(("from", Some(park.time(from))));
        for input in &terms {
            cells.push((&input.name, typed(&input.name)?));
        }

        let mut plan = task.plan_row(cells, from, form)?;
        let point = plan.actions.iter().find_map(|action| {
            match action.backdated().unwrap_or(action.clone()) {
                Action::RegisterPoint(point) => Some(point),
                _ => None,
            }
        });
        let point = point
            .ok_or_else(|| tr!("This tenant already has a metering point in that building."))?;
        plan.show(tr!("First day"), park.time(point.from));
        plan.notes.extend(second);

        if let Some(meter) = existing {
            tenancy::hand_over(meter, &point, point.from, park, &mut plan);
            // Without it, the new tenant would pay for the vacancy.
            if let Some(register) = form
                .optional("register", kwh)?
                .filter(|_| point.from <= park.now)
            {
                plan.notes
                    .retain(|it| *it != tenancy::reading_reminder(point.from, park));
                let request = reading::ReadingRequest::new(meter, point.from, Some(register));
                plan.append(reading::enter(&request, park, task.records).map_err(refusal_message)?);
            }
        }
        task.backdate_if_past(plan, form)
    })
}

pub(super) fn details(task: Task<'_>) -> FormOrChooser {
    let (mut form, id) = task.about_tenant(tr!("Billing details"))?;
    form.note = Some(tr!("Empty fields keep their values."));
    let old = task
        .records
        .customer(id)
        .map(|it| it.party)
        .unwrap_or_default();

    let input = |name, kind, label| Input::new(name, kind, label).optional();
    let inputs = [
        input("legal name", InputKind::Text, tr!("Legal name")).value(Some(old.legal_name)),
        input("tax id", InputKind::Text, tr!("Tax ID")).value(Some(old.tax_id)),
        input("address", InputKind::Text, tr!("Address and phone")).value(Some(old.address)),
        input("bank", InputKind::Text, tr!("Bank")).value(Some(old.bank)),
        input("bank account", InputKind::Text, tr!("Account number")).value(Some(old.bank_account)),
        input("payment days", InputKind::Number, tr!("Days to pay"))
            .value(old.payment_days)
            .hint(Some(tr!("0 marks a prepaid account."))),
        input(
            "opening balance",
            InputKind::Signed,
            tr!("Opening balance, CNY"),
        )
        .hint(Some(tr!("A debt is negative."))),
        input("key", InputKind::Text, tr!("Tenant's public key")).hint(Some(tr!(
            "Only for the command line. A phone needs an invitation instead."
        ))),
        reason_input().hint(Some(tr!(
            "Needed for an opening balance once a month has closed."
        ))),
    ];

    task.finish(form, inputs, |form, task| {
        let visible = form.inputs.iter().filter(|it| it.kind != InputKind::Hidden);
        let cells = visible.map(|it| (it.name.as_str(), Some(it.value.clone())));
        let name = ("participant", Some(form.subject.clone()));
        let plan = task.plan_row(cells.chain([name]).collect(), task.park.next_open(), form)?;
        Ok(Submission {
            is_edit: true,
            ..task.backdate_if_past(plan, form)?
        })
    })
}

impl Task<'_> {
    /// A tenant's details as a record that a browser may sign, if they keep the bank account.
    fn as_contact(&self, action: &Action) -> Option<Action> {
        let Action::RecordParty { participant, party } = action else {
            return None;
        };
        let registry = self.park.registry;
        registry.leases()?.registers_from?;
        // The landlord's details are published from its own entries.
        if registry.month_terms.last()?.terms.residue_owner == *participant {
            return None;
        }
        let old = match self.park.name(*participant) {
            Some(_) => directory::recorded_details(*participant, self.records)?,
            None => Party::default(),
        };
        Some(Contact::of_change(&old, party)?.action(*participant))
    }

    fn plan_reading_day(&self, form: &Form) -> Result<Plan, String> {
        let mut plan = Plan::default();
        let Some(day) = form.optional("day", |it| it.parse().map_err(|_| String::new()))? else {
            return Ok(plan);
        };
        let change = RuleChange {
            day: Some(day),
            ..RuleChange::default()
        };
        let status = self.records.billing().unwrap_or_default();
        let rules = change.rules(&status, self.park).map_err(refusal_message)?;
        if !rules.is_empty() {
            plan.show(tr!("Reading day"), day);
            plan.actions.push(Record::of_reading_day(day));
        }
        plan.actions.extend(rules.iter().map(ReadingRule::action));
        Ok(plan)
    }

    /// Adds the readings that the fields `closingLINE` give for new meters.
    fn add_closings(&self, meters: &BTreeMap<u64, MeterId>, plan: &mut Plan) -> Option<()> {
        for (line, value) in self.fields.prefixed("closing") {
            let Some(meter) = meters.get(&line.parse().ok()?) else {
                continue;
            };
            let (at, register) = value.split_once('\t')?;
            let read = BillingRead {
                interval: self.park.interval(at).ok()?.minus(1),
                register: amount::energy(register).ok()?,
                bands: None,
            };
            // The row states its opening register too.
            plan.answered.push(DoubtCode::OpeningAtZero);
            let text = tr!("reading {0} at {1}", shown::energy(read.register), at);
            plan.show(tr!("line {}", line), text);
            plan.actions
                .push(reading::opening(read).entered_for(*meter));
        }
        Some(())
    }

    /// Plans one row, whose messages name no line.
    pub(super) fn plan_row(
        &mut self,
        cells: Vec<(&str, Option<String>)>,
        from: DeliveryInterval,
        form: &Form,
    ) -> Result<Plan, String> {
        let cell = |name| {
            cells
                .iter()
                .find(|it| it.0 == name)
                .and_then(|it| it.1.clone())
        };
        let row = ListRow::new(
            0,
            COLUMNS
                .iter()
                .map(|it| cell(it.name).unwrap_or_default())
                .collect(),
        );
        let line = tr!("line {}", 0);
        // A form's details are typed on purpose, and its other cells replace nothing.
        let replace = if cell("building").is_some() {
            Replace::Nothing
        } else {
            Replace::All
        };
        let planned = self.plan_rows(&[row], from, replace, form);
        let mut plan = planned.map_err(|text| text.replace(&format!("{line}: "), ""))?;
        for (label, _) in &mut plan.preview {
            *label = tr!("To be recorded");
        }
        Ok(plan)
    }

    fn plan_rows(
        &mut self,
        rows: &[ListRow],
        from: DeliveryInterval,
        replace: Replace,
        form: &Form,
    ) -> Result<Plan, String> {
        let mut start = Start::new(from, self.park.next_open());
        start.reason = self.park.allows_backdating().then_some(reason(form)?);
        start.stated_reason = form.optional("reason", text)?;
        start.changes_from = form.optional("since", |it| self.park.interval(it))?;
        start.replace = replace;
        let read_mode = form.optional("read", text)?;
        start.read_mode = read_mode.as_ref().and_then(|it| it.parse().ok());
        start.observe(&self.records.billing().unwrap_or_default());

        let list = tenants::plan(rows, &start, self.park, self).map_err(refusal_message)?;
        if list.lacks_read_mode && read_mode.is_some() {
            return Err(ReadMode::question());
        }
        let totals = list.totals().filter(|_| rows.len() > 1);
        let first_day = (read_mode.is_some() && !list.new_meters.is_empty()).then(|| {
            let text = tr!("Rows without a date start at {}.", self.park.time(from));
            (tr!("First day"), text)
        });

        let mut plan = Plan {
            preview: Vec::from_iter(first_day.into_iter().chain(totals)),
            notes: list.warnings,
            doubts: list.doubts,
            ..Plan::default()
        };
        plan.notes
            .extend(list.outdated.iter().map(|it| replacement::outdated(it)));

        let planned = list.planned;
        let new_meters = planned
            .iter()
            .filter_map(|it| Some((it.line, new_meter(&it.action)?.0)));
        let new_meters = BTreeMap::from_iter(new_meters);
        let pending = Vec::from_iter(planned.iter().map(|it| it.action.clone()));
        let (applied, skipped): (Vec<_>, Vec<_>) = list
            .differences
            .iter()
            .partition(|it| it.is_applied(replace));
        plan.notes.extend(skipped.iter().map(|skip| {
            if skip.is_outdated {
                replacement::outdated(&skip.text)
            } else {
                replacement::kept(&skip.text)
            }
        }));
        let why = start
            .stated_reason
            .clone()
            .unwrap_or_else(tenants::correction_reason);
        let replaced = replacement::calculate(applied, (&pending, &why), self.records)
            .map_err(refusal_message)?;
        plan.notes
            .extend(list.kept_since.filter(|_| replaced.is_some()).map(|since| {
                tr!(
                    "Closed months keep the old ratios and terms. To correct them too, import \
                     the changed rows from {}, and replace all values.",
                    self.park.time(since)
                )
            }));

        // Not every browser may sign details, and none a bank account or a key, so they come last.
        let (mut details, first): (Vec<_>, Vec<_>) = planned.into_iter().partition(|step| {
            matches!(
                step.action,
                Action::RecordParty { .. } | Action::AddKey { .. }
            )
        });
        for item in &mut details {
            if let Some(contact) = self.as_contact(&item.action) {
                item.action = contact;
            }
        }
        details.sort_by_key(|it| !matches!(it.action, Action::Record(_)));

        let add = |plan: &mut Plan, items: Vec<tenants::PlannedStep>| {
            for item in items {
                let line = tr!("line {}", item.line);
                plan.show(line.clone(), item.what);
                plan.preview
                    .extend(chosen_key(&item.action).map(|key| (line, tr!("Meter's key {}", key))));
                plan.actions.push(item.action);
            }
        };
        add(&mut plan, first);
        for (meter, read) in list.opening {
            let recorded = self
                .records
                .registers(meter, (read.interval, read.interval));
            if recorded.is_none_or(|it| tenants::needs_bands(&it, &read)) {
                let line = new_meters.iter().find(|it| *it.1 == meter);
                let label = line.map_or_else(|| tr!("Meter {}", meter), |it| tr!("line {}", it.0));
                plan.show(label, tr!("opening time-of-use registers"));
                plan.actions.push(reading::opening(read).entered_for(meter));
            }
        }
        self.add_closings(&new_meters, &mut plan)
            .ok_or_else(|| tr!("This form is incomplete, or from a newer version."))?;

        plan.append(replaced.map(Replacement::into_plan).unwrap_or_default());
        add(&mut plan, details);
        add(&mut plan, list.balances);
        if rows.len() > 1 {
            join_lines(&mut plan.preview);
        }
        Ok(plan)
    }
}

/// Gives each line of a list one row of the preview, however many steps it takes.
fn join_lines(preview: &mut Vec<(String, String)>) {
    let prefix = tr!("line {}", 0);
    let is_line = |label: &str| label.replace(char::is_numeric, "") == prefix.replace('0', "");
    let mut places = BTreeMap::new();

    for (label, text) in std::mem::take(preview) {
        match places
            .get(&label)
            .and_then(|at: &usize| preview.get_mut(*at))
        {
            Some((_, all)) => *all += &(tr!("; ") + &text),
            None => {
                places.extend(is_line(&label).then(|| (label.clone(), preview.len())));
                preview.push((label, text));
            }
        }
    }
}

/// The ID and the key of the meter that an action registers.
fn new_meter(action: &Action) -> Option<(MeterId, PublicKey)> {
    match action.backdated().as_ref().unwrap_or(action) {
        Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => {
            Some((meter.id, meter.key))
        }
        Action::RegisterBoundaryMeter(meter) => Some((meter.id, meter.key)),
        _ => None,
    }
}

/// A new meter's key, if somebody holds its secret.
fn chosen_key(action: &Action) -> Option<PublicKey> {
    let (id, key) = new_meter(action)?;
    (!is_unowned_key(&key, id, None)).then_some(key)
}

impl Sources for Task<'_> {
    fn time(&self, text: &str) -> Result<DeliveryInterval, String> {
        self.park.interval(text)
    }

    fn keys(&self) -> Vec<(PublicKey, Role)> {
        self.records.keys()
    }

    /// A page has nowhere to keep a secret.
    fn generate(&mut self, _: Role) -> Option<PublicKey> {
        None
    }

    fn account(&mut self, id: ParticipantId) -> Option<Customer> {
        self.records.customer(id)
    }

    fn registers(&mut self, meter: MeterId, period: Period) -> Option<MeterRegisters> {
        self.records.registers(meter, period)
    }
}
