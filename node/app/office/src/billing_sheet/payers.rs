//! Decides who pays for each row, and what its menu offers. No sum can detect a wrong payer, so
//! whatever a row leaves unclear is a question.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::MonthState;
use wattle_defaults::park::OPERATOR_NAME;
use wattle_files::sheet::{RowKind, SheetRole, SheetRow};
use wattle_formats::registration::{MeterId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::answers::{self, Payer, SEPARATE, SUCCESSOR, WITH};
use super::matching::{Directory, asset_number};
use super::period::SheetPeriod;
use super::values::RowValues;
use super::{ConvertedRow, RowChoice, RowStatus};
use crate::plan::tenancy::{LATEST, held_since};
use crate::plan::tenants::normalized;
use crate::plan::{Doubt, DoubtCode};
use crate::{Records, directory, values};

/// The registered meters that a new row's menu offers instead.
const OFFERED_METERS_MAX: usize = 20;

/// What is unclear about a row's payer.
#[derive(Debug, Clone)]
pub(super) struct PayerQuestion {
    pub(super) text: String,
    /// The answers that differ from what the row suggests, the likeliest first.
    corrections: Vec<&'static str>,
    /// The options that answer it, once the row's menu is complete.
    answers: Vec<String>,
}

/// How well a row's name fits a registered tenant.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fit {
    Same,
    /// One name contains the other, as a shortened name does, but also another person's.
    Partial,
    Other,
}

/// Goes through a sheet from its top.
struct Decider<'a, 'b> {
    directory: &'b Directory<'a>,
    period: &'b SheetPeriod,
    records: &'b dyn Records,
    /// The registered meters that have no row, in ascending order.
    free: &'b [MeterId],
    is_month_open: bool,
    has_names: bool,
    /// The names of the rows that are imported without an answer.
    listed: BTreeSet<&'a str>,
    /// The names for which the sheet states an amount.
    with_amount: BTreeSet<&'a str>,
    /// The payer of each tenant's row, by its key.
    payers: BTreeMap<&'a str, String>,
    /// The latest row on each payer's bill.
    billed: BTreeMap<String, &'a SheetRow>,
    /// The row above, if a tenant pays for it.
    above: Option<&'a SheetRow>,
    /// Whether it is still open if that row's tenant is a new one.
    is_above_renamed: bool,
    /// The payer and the line of each new meter's number so far.
    numbers: BTreeMap<&'a str, (String, u64)>,
}

/// Gives each row its status, its payer, its menu and any question.
pub(super) fn decide<'a>(
    rows: &mut [ConvertedRow<'a>],
    directory: &Directory<'a>,
    free: &[MeterId],
    period: &SheetPeriod,
    records: &dyn Records,
) {
    let months = records.billing().unwrap_or_default().months;
    let month = months.iter().find(|month| month.month == period.month);
    let mut decider = Decider {
        directory,
        period,
        records,
        free,
        is_month_open: month.is_some_and(|month| month.state != MonthState::Locked),
        has_names: rows
            .iter()
            .any(|row| row.source.get(SheetRole::Name).is_some()),
        listed: BTreeSet::new(),
        with_amount: BTreeSet::new(),
        payers: BTreeMap::new(),
        billed: BTreeMap::new(),
        above: None,
        is_above_renamed: false,
        numbers: BTreeMap::new(),
    };
    for row in rows.iter().filter(|row| row.kind == RowKind::Tenant) {
        decider.listed.insert(row.source.name());
        if has_amount(row.source) {
            decider.with_amount.insert(row.source.name());
        }
        decider.payers.insert(&row.source.key, row.tenant.clone());
        if row.meter.is_some() {
            decider.billed.insert(row.tenant.clone(), row.source);
        }
    }

    for row in rows {
        decider.decide(row);
    }
}

/// Turns a row's question into a problem, so that the row is left out until it is answered.
pub(super) fn await_answer(row: &mut ConvertedRow<'_>) {
    if row.problem.is_some() {
        row.question = None;
    }
    let Some(mut question) = row.question.take() else {
        return;
    };

    let chosen = row.choices.iter().filter(|choice| choice.is_chosen);
    let others = question.corrections.iter().map(|answer| row.option(answer));
    question.answers = chosen
        .map(|choice| choice.option.clone())
        .chain(others)
        .collect();
    row.problem = Some(tr!("{}. Who is billed for this row?", question.text));
    row.question = Some(question);
    for choice in &mut row.choices {
        choice.is_chosen = false;
    }
}

/// An unclear payer, with the options that state it, the likeliest first.
pub(super) fn missing_payer(row: &ConvertedRow<'_>) -> Option<Doubt> {
    let question = row.question.as_ref()?;
    let options = question.answers.iter();
    let flags = Vec::from_iter(options.map(|option| shown::option("as", option)));

    let text = tr!(
        "line {0}: {1}. State who is billed for it with {2}",
        row.source.line,
        question.text,
        flags.join(&tr!(" or "))
    );
    Some(Doubt::missing(DoubtCode::RowPayer, text))
}

impl<'a> Decider<'a, '_> {
    fn decide(&mut self, row: &mut ConvertedRow<'a>) {
        let source = row.source;
        if let Some(above) = self.above
            && (source.is_continued || source.is_merged)
        {
            row.tenant.clone_from(&self.payers[&*above.key]);
        }

        match row.meter {
            Some(meter) => self.decide_known(row, meter),
            None => self.decide_new(row),
        }

        self.above = row.payer().map(|_| source);
        self.is_above_renamed = row.status == RowStatus::Renamed;
        if let Some(payer) = row.payer() {
            self.payers.insert(&source.key, payer.to_owned());
            self.billed.insert(payer.to_owned(), source);
        }
    }

    /// The payer that an answer gives a row in place of the one that it names.
    fn answered_payer(&self, row: &mut ConvertedRow<'_>) -> Option<String> {
        let key = match row.answers.payer.as_ref()? {
            Payer::Separate => return Some(self.directory.short_name(&separate_name(row.source))),
            Payer::With(key) => key,
        };
        let payer = self.payers.get(&**key).cloned();
        if payer.is_none() {
            row.problem = Some(tr!("no tenant's row has the meter number or name {}", key));
        }
        payer
    }

    fn decide_new(&mut self, row: &mut ConvertedRow<'a>) {
        let named = row.tenant.clone();
        row.tenant = self.answered_payer(row).unwrap_or(named.clone());
        if row.source.name().is_empty() && row.kind != RowKind::Omitted {
            row.problem = Some(tr!(
                "this row has a reading, but no name or meter number. Add one in the spreadsheet, \
                 or leave the row out"
            ));
        }

        let repeated = self.check_number(row);
        if !row.answers.name_payer() && row.problem.is_none() {
            row.question = self.question_about_new(row, repeated);
        }
        self.offer_payers(row, &named);
        let kinds = RowKind::ALL.iter().filter(|kind| **kind != RowKind::Tenant);
        for kind in kinds {
            offer(row, kind.word(), kind.label(), *kind == row.kind);
        }
        self.offer_meters(row);

        match row.kind {
            RowKind::Omitted => self.omit(row),
            RowKind::Tenant => {}
            _ => OPERATOR_NAME.clone_into(&mut row.tenant),
        }
    }

    /// A hidden or repeated row that a script has just billed passes to the landlord. Any other
    /// row is only left out, since its meter may be read in another way.
    fn omit(&self, row: &mut ConvertedRow<'_>) {
        row.status = RowStatus::Omitted;
        let source = row.source;
        let is_repeated = source
            .get(SheetRole::Meter)
            .is_some_and(|number| number != source.key);
        if row.answers.kind.is_none() || !source.is_hidden && !is_repeated {
            return;
        }

        let current = RowValues::of(source, false)
            .ok()
            .and_then(|values| values.current);
        let is_billed = |meter: &&MeterId| {
            let latest = self.records.latest(**meter);
            self.free.binary_search(meter).is_ok()
                && self.directory.kind(**meter, self.period.last) == RowKind::Tenant
                && latest.map(|reading| reading.register) == current.map(|current| current.total)
        };
        let meter = self.directory.with_asset(&row.asset).iter().find(is_billed);
        if let Some((meter, since)) = meter.and_then(|id| Some((*id, self.correctable_since(*id)?)))
        {
            row.meter = Some(meter);
            row.notes = vec![tr!(
                "Its recorded energy is withdrawn, and its meter passes to the landlord."
            )];
            row.reassign(RowKind::CommonArea, OPERATOR_NAME.to_owned(), since);
        }
    }

    /// The first interval of a meter's payer, if that is in the sheet's month, which is open.
    fn correctable_since(&self, meter: MeterId) -> Option<DeliveryInterval> {
        let since = held_since(meter, self.period.last, self.directory.park);
        (self.is_month_open && self.period.first <= since).then_some(since)
    }

    /// Returns the line of an earlier row with the same meter number and the same payer.
    fn check_number(&mut self, row: &mut ConvertedRow<'a>) -> Option<u64> {
        let number = row.source.get(SheetRole::Meter)?;
        let payer = row.payer().unwrap_or_default().to_owned();
        match (row.kind, self.numbers.get(number)) {
            (RowKind::Omitted, _) => {}
            (RowKind::MainExport, _) => row.asset = asset_number(number),
            (_, None) => _ = self.numbers.insert(number, (payer, row.source.line)),
            (_, Some((first, line))) if *first == payer => return Some(*line),
            _ if row.answers.name_payer() => {}
            (_, Some((_, line))) => {
                row.problem = Some(tr!(
                    "line {} has the same meter number. Correct it, or register that row first if \
                     this tenant took over its meter",
                    line
                ));
            }
        }
        None
    }

    fn question_about_new(
        &self,
        row: &ConvertedRow<'_>,
        repeated: Option<u64>,
    ) -> Option<PayerQuestion> {
        let source = row.source;
        let [tenant, common, omitted] =
            [RowKind::Tenant, RowKind::CommonArea, RowKind::Omitted].map(RowKind::word);
        let ask = |text, corrections: &[&'static str]| {
            let corrections = corrections.to_vec();
            Some(PayerQuestion {
                text,
                corrections,
                answers: Vec::new(),
            })
        };

        match row.kind {
            RowKind::Omitted if source.is_unrelated => return None,
            RowKind::Omitted if is_charged(source) || !self.listed.contains(source.name()) => {
                let text = tr!("{} seems to have no electricity meter", source.name());
                return ask(text, &[tenant, common]);
            }
            RowKind::Omitted => return None,
            _ if source.is_hidden => return ask(hidden_text(source), &[omitted]),
            _ => {}
        }
        if let Some(line) = repeated {
            return ask(tr!("line {} has the same meter number", line), &[omitted]);
        }
        if row.kind != RowKind::Tenant {
            let is_unpaid = row.kind != RowKind::MainMeter && is_charged(source);
            let text = tr!(
                "{} has a price or an amount, but seems to be no tenant",
                source.name()
            );
            return ask(text, &[tenant]).filter(|_| is_unpaid);
        }
        if source.is_merged {
            return None;
        }

        let is_unnamed = source.get(SheetRole::Name).is_none();
        if source.is_continued || is_unnamed && self.has_names {
            let text = tr!("{} has no tenant's name of its own", separate_name(source));
            let corrections = [SEPARATE, common];
            return ask(text, &corrections[usize::from(is_unnamed)..]);
        }
        if self.lacks_amount(source) {
            let text = tr!("the sheet has no amount for {}", source.name());
            return ask(text, &[common]);
        }

        // One name in successive rows, without different rooms, is one tenant's meters.
        let other = self.billed.get(&row.tenant)?;
        let is_next = self.above.is_some_and(|above| above.line == other.line);
        if is_next && !is_unnamed && source.place == other.place {
            return None;
        }
        let text = tr!("line {0} also has the name {1}", other.line, source.name());
        ask(text, &[SEPARATE])
    }

    /// Whether the sheet bills others, but nothing for a row's name although its meter advanced.
    fn lacks_amount(&self, row: &SheetRow) -> bool {
        let values = RowValues::of(row, false).unwrap_or_default();
        let registers = values.previous.zip(values.current);
        registers.is_some_and(|(previous, current)| previous.total < current.total)
            && !self.with_amount.is_empty()
            && !self.with_amount.contains(row.name())
    }

    /// Offers the tenant that a row names, a bill of its own, and the payer of the row above.
    fn offer_payers(&self, row: &mut ConvertedRow<'_>, named: &str) {
        let source = row.source;
        let shares_name = source.is_continued
            || self
                .billed
                .get(named)
                .is_some_and(|other| other.line != source.line);
        let separate = self.directory.short_name(&separate_name(source));

        let mut payers = vec![(RowKind::Tenant.word().to_owned(), named.to_owned())];
        if shares_name || row.tenant == separate {
            payers.push((SEPARATE.to_owned(), separate));
        }
        let with = |key: &str| Some((format!("{WITH}{key}"), self.payers.get(key)?.clone()));
        if let Some(Payer::With(key)) = &row.answers.payer {
            payers.extend(with(key));
        }
        payers.extend(self.above.and_then(|above| with(&above.key)));

        let mut offered = BTreeSet::new();
        for (answer, payer) in payers {
            let is_chosen = row.payer() == Some(&payer);
            if offered.insert(payer.clone()) {
                offer(row, &answer, billed_to(&payer), is_chosen);
            }
        }
    }

    /// Offers the registered meters that have no row, first those of the row's own tenant.
    fn offer_meters(&self, row: &mut ConvertedRow<'_>) {
        let label = |meter: &MeterId| directory::label(*meter, LATEST, self.directory.park);
        let held = self.directory.meters_of(&row.tenant).iter();
        let own = Vec::from_iter(held.filter(|meter| self.free.binary_search(meter).is_ok()));
        let others = self.free.iter().filter(|meter| !own.contains(meter));
        for meter in own.iter().copied().chain(others).take(OFFERED_METERS_MAX) {
            let answer = answers::same_meter(row.source, *meter);
            offer(row, &answer, tr!("The same as {}", label(meter)), false);
        }

        let note = own.first().map(|meter| match row.kind {
            RowKind::Omitted => tr!(
                "{} stays registered and billed until its move-out is recorded.",
                label(meter)
            ),
            _ => tr!(
                "{} has no row. If this meter replaced it, record the replacement first.",
                label(meter)
            ),
        });
        if row.kind == RowKind::Tenant || row.answers.kind == Some(RowKind::Omitted) {
            row.notes.extend(note);
        }
    }

    fn fit(&self, row: &ConvertedRow<'_>, point: &Point) -> Fit {
        let is_holder = |name: &str| self.directory.participant(name) == Some(point.participant);
        if row.source.get(SheetRole::Name).is_none()
            || is_holder(&row.tenant)
            || is_holder(&separate_name(row.source))
        {
            return Fit::Same;
        }

        let name = normalized(&row.tenant);
        let holder = normalized(
            self.directory
                .park
                .name(point.participant)
                .unwrap_or_default(),
        );
        let contains = |long: &str, short: &str| short.chars().count() > 1 && long.contains(short);
        let is_partial = contains(&name, &holder) || contains(&holder, &name);
        if is_partial && self.directory.participant(&name).is_none() && !row.answers.is_successor {
            Fit::Partial
        } else {
            Fit::Other
        }
    }

    fn decide_known(&self, row: &mut ConvertedRow<'a>, meter: MeterId) {
        let park = self.directory.park;
        let period = self.period;
        let [first, last] = [period.first, period.last].map(|at| self.directory.point(meter, at));
        let named = row.tenant.clone();
        let holder = directory::owner(meter, period.last, park);
        let registered = self.directory.kind(meter, period.last);
        let fit = match last {
            Some(point) if registered == RowKind::Tenant => self.fit(row, point),
            _ => Fit::Same,
        };

        let wanted = self.wanted(row, meter, registered, &holder);
        let is_confirmed =
            row.answers.is_same_tenant || wanted.as_ref().is_some_and(|(_, name)| *name == holder);
        row.kind = registered;
        (row.status, row.point) = match first.filter(|point| self.fit(row, point) != Fit::Other) {
            _ if fit != Fit::Other => (RowStatus::Known, last),
            Some(point) => (RowStatus::Former, Some(point)),
            None if is_confirmed => (RowStatus::Known, last),
            None if row.answers.is_successor => (RowStatus::Successor, None),
            None => (RowStatus::Renamed, None),
        };
        if let Some(name) = row.point.and_then(|point| park.name(point.participant)) {
            name.clone_into(&mut row.tenant);
        }

        let can_change = row.status != RowStatus::Former
            && matches!(registered, RowKind::Tenant | RowKind::CommonArea);
        let since = self.correctable_since(meter).filter(|_| can_change);
        let change = wanted.filter(|(kind, name)| *kind != registered || *name != holder);
        match (change, since) {
            (Some((kind, name)), Some(since)) => row.reassign(kind, name, since),
            (Some(_), None) if can_change => {
                row.problem = Some(tr!(
                    "this meter stays with {}, because a row's payer can be corrected only in the \
                     sheet of its first month, before that is approved. Record a handover under \
                     Meters, and remove the answer",
                    holder
                ));
            }
            _ => self.question_known(row, fit, &holder),
        }

        self.offer_registered(row, meter, fit, &holder);
        if since.is_some() {
            self.offer_payers(row, &named);
            let common = RowKind::CommonArea;
            offer(row, common.word(), common.label(), row.kind == common);
        }
        offer(
            row,
            RowKind::Omitted.word(),
            RowKind::Omitted.label(),
            false,
        );
    }

    /// The kind and the payer that the answers give a registered meter, if they state any.
    fn wanted(
        &self,
        row: &mut ConvertedRow<'_>,
        meter: MeterId,
        registered: RowKind,
        holder: &str,
    ) -> Option<(RowKind, String)> {
        let kind = row.answers.kind?;
        let has_load = |kind| matches!(kind, RowKind::Tenant | RowKind::CommonArea);
        if !has_load(kind) || !has_load(registered) {
            let note = tr!(
                "The answer “{}” is not applied, because a meter's kind cannot change.",
                kind.label()
            );
            row.notes.extend((kind != registered).then_some(note));
            return None;
        }

        if kind == RowKind::CommonArea {
            return (kind != registered).then(|| (kind, OPERATOR_NAME.to_owned()));
        }
        // Under another name, `tenant` does not say whether the tenant is the same. A row without a
        // name of its own follows a correction of the row above.
        let was_set_apart = registered != kind || separate_name(row.source) == holder;
        let follows_above = row.source.is_continued
            && !self.is_above_renamed
            && self.correctable_since(meter).is_some();
        let is_stated = was_set_apart || follows_above;
        let named = (is_stated && row.tenant != holder).then(|| row.tenant.clone());
        Some((kind, self.answered_payer(row).or(named)?))
    }

    fn question_known(&self, row: &mut ConvertedRow<'_>, fit: Fit, holder: &str) {
        let source = row.source;
        if row.status == RowStatus::Renamed {
            let text = tr!(
                "this meter is registered for {}. Is this a new tenant?",
                holder
            );
            row.problem.get_or_insert(text);
        } else if fit == Fit::Partial && !row.answers.is_same_tenant {
            row.question = Some(PayerQuestion {
                text: tr!(
                    "the row names {0}, but its meter is registered for {1}",
                    source.name(),
                    holder
                ),
                corrections: vec![SUCCESSOR],
                answers: Vec::new(),
            });
        } else if source.is_hidden && !row.answers.name_payer() {
            row.question = Some(PayerQuestion {
                text: hidden_text(source),
                corrections: vec![RowKind::Omitted.word()],
                answers: Vec::new(),
            });
        }
    }

    /// Offers to leave a meter with its payer, or else to pass it to a successor.
    fn offer_registered(&self, row: &mut ConvertedRow<'_>, meter: MeterId, fit: Fit, holder: &str) {
        let is_kept = matches!(row.status, RowStatus::Known | RowStatus::Former);
        let is_renamed = row.status != RowStatus::Former
            && (fit != Fit::Same || row.answers.is_successor && !is_kept);
        let registered = self.directory.kind(meter, self.period.last);
        let label = match registered {
            RowKind::Tenant if is_kept => billed_to(&row.tenant),
            RowKind::Tenant => billed_to(holder),
            kind => kind.label(),
        };

        // The registry knows the payer, but not that a name or a hidden row was confirmed.
        let is_remembered = is_renamed || row.source.is_hidden || row.answers.meter.is_some();
        let same = is_remembered.then(|| answers::same_meter(row.source, meter));
        offer(row, &same.unwrap_or_default(), label, is_kept);
        if is_renamed {
            let is_chosen = row.status == RowStatus::Successor && !row.is_reassigned;
            offer(row, SUCCESSOR, tr!("Successor of {}", holder), is_chosen);
        }
    }
}

impl ConvertedRow<'_> {
    fn reassign(&mut self, kind: RowKind, payer: String, since: DeliveryInterval) {
        (self.status, self.point) = (RowStatus::Successor, None);
        (self.kind, self.tenant) = (kind, payer);
        self.answers.from = Some(since);
        self.is_reassigned = true;
    }
}

/// Adds a choice to a row's menu, unless that has its label. The proposal needs no answer.
fn offer(row: &mut ConvertedRow<'_>, answer: &str, label: String, is_chosen: bool) {
    if row.choices.iter().any(|choice| choice.label == label) {
        return;
    }
    let is_chosen = is_chosen && row.choices.iter().all(|choice| !choice.is_chosen);
    let is_proposal =
        is_chosen && row.meter.is_none() && row.answers.kind.is_none() && row.question.is_none();
    let option = if answer.is_empty() || is_proposal {
        String::new()
    } else {
        row.option(answer)
    };
    row.choices.push(RowChoice {
        option,
        label,
        is_chosen,
    });
}

fn billed_to(payer: &str) -> String {
    tr!("Billed to {}", payer)
}

fn hidden_text(row: &SheetRow) -> String {
    tr!("the row of {} is hidden in the spreadsheet", row.name())
}

/// The name of a row's own tenant, if the row has none or shares it with somebody else.
pub(super) fn separate_name(row: &SheetRow) -> String {
    let parts = match row.get(SheetRole::Name) {
        Some(_) if row.is_continued => [&*row.place, &*row.key],
        Some(name) if !row.place.is_empty() => [name, &*row.place],
        Some(name) if row.get(SheetRole::Meter).is_some() => [name, &*row.key],
        None if row.place != row.name() => [&*row.place, ""],
        _ => [&*row.key, ""],
    };
    parts.join(" ").trim().to_owned()
}

fn has_amount(row: &SheetRow) -> bool {
    use SheetRole::{Amount, EnergyAmount, MixedAmount};
    [Amount, MixedAmount, EnergyAmount]
        .into_iter()
        .any(|role| row.get(role).is_some())
}

/// Whether the sheet charges something for a row.
fn is_charged(row: &SheetRow) -> bool {
    use SheetRole::{Amount, EnergyAmount, FixedPrice, MixedAmount, Price};
    let is_stated = |role| {
        let amounts = row
            .all(role)
            .filter_map(|cell| values::money_cell(cell).ok());
        amounts.map(|amount| amount.0 != 0).reduce(|a, b| a || b)
    };
    let mut stated = [Amount, MixedAmount, EnergyAmount, Price, FixedPrice].into_iter();
    stated.find_map(is_stated).unwrap_or(false)
}
