//! Tenants, keys, points, meters, leases and opening balances from a tenant list. A list can be
//! planned again at any time, and then yields what is still missing and what differs.

mod columns;
mod defaults;
mod differences;
mod download;
mod prices;
mod read_mode;
mod registrations;
mod terms;

use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_client::api::{BillingStatus, MeterRegisters, MonthState, UnclosedMonth};
use wattle_files::ListRow;
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::REGISTRATIONS_MAX;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{
    MeterId, MeterKind, Participant, ParticipantId, Registration, Role,
};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_reports::account::Customer;

use super::replacement::{Difference, Replace};
use super::{Doubt, Refusal};
use crate::{Park, Period};
use columns::Line;
pub use columns::{COLUMNS, FIELDS};
pub(crate) use columns::{building, heading};
pub(crate) use defaults::{DIRECT_W, carried_w, rating_of_stated};
pub use download::{current, example};
pub use read_mode::ReadMode;
pub(crate) use registrations::line_numbers;

/// What the planner needs besides the list and the registry.
pub trait Sources {
    /// The first interval of a typed date or time.
    fn time(&self, text: &str) -> Result<DeliveryInterval, String>;
    /// All registered keys.
    fn keys(&self) -> Vec<(PublicKey, Role)>;
    /// A new key for a tenant or meter, if one can be kept.
    fn generate(&mut self, role: Role) -> Option<PublicKey>;
    /// A registered participant's account.
    fn account(&mut self, id: ParticipantId) -> Option<Customer>;
    /// A meter's values in a period.
    fn registers(&mut self, _meter: MeterId, _period: Period) -> Option<MeterRegisters> {
        None
    }
}

/// When new points and meters start.
#[derive(Debug, Clone, Default)]
pub struct Start {
    /// The start of rows without a date.
    pub default: DeliveryInterval,
    /// The first interval whose gate will still be open.
    pub next_open: DeliveryInterval,
    /// The reason for a start before that. Without one, such a date is refused.
    pub reason: Option<String>,
    /// From when a differing ratio or lease applies, unless from the oldest open month.
    pub changes_from: Option<DeliveryInterval>,
    /// The reason that the user gave, which a late change of an opening balance needs. With an
    /// empty one, the change is listed as unexplained.
    pub stated_reason: Option<String>,
    /// Whether details and balances return to values that were corrected before.
    pub replace: Replace,
    /// How the new meters are read, where the list does not say. The default is every 15 minutes.
    pub read_mode: Option<ReadMode>,
    /// The start of the oldest month that is not closed, and of the oldest that is not locked.
    unclosed: DeliveryInterval,
    unlocked: DeliveryInterval,
}

impl Start {
    /// Rows without a date start at `default`.
    pub fn new(default: DeliveryInterval, next_open: DeliveryInterval) -> Start {
        Start {
            default,
            next_open,
            ..Start::default()
        }
    }

    /// Takes note of the months that are closed or locked.
    pub fn observe(&mut self, status: &BillingStatus) {
        let unlocked = status
            .months
            .iter()
            .find(|it| it.state != MonthState::Locked);
        self.unclosed = status.months.first().map_or(self.unclosed, |it| it.first);
        self.unlocked = unlocked.map_or(self.unclosed, |it| it.first);
    }
}

/// What a list asks for.
#[derive(Debug, Default)]
pub struct ListPlan {
    /// The registrar's steps, in order.
    pub planned: Vec<PlannedStep>,
    /// Opening time-of-use registers, which follow them if [`needs_bands`] says so.
    pub opening: Vec<(MeterId, BillingRead)>,
    /// The treasurer's steps.
    pub balances: Vec<PlannedStep>,
    /// How many records were registered before.
    pub known: usize,
    /// Whether the list has a main meter.
    pub has_main_meter: bool,
    /// Remarks about single lines.
    pub warnings: Vec<String>,
    /// Doubts about the leases and the opening registers.
    pub doubts: Vec<Doubt>,
    /// The cells that differ from the registry, in the order in which they are applied.
    pub differences: Vec<Difference>,
    /// The details and balances that were left out, because they were corrected before.
    pub outdated: Vec<String>,
    /// Since when a differing ratio or lease has applied, if closed months keep it.
    pub kept_since: Option<DeliveryInterval>,
    /// The sums of the list's opening debts and of its opening credits, if it has any.
    pub opening_totals: Option<(Money, Money)>,
    /// The kind of each new meter of a tenant, and its description with its line.
    pub new_meters: Vec<(MeterKind, String)>,
    /// Whether it has new meters that neither the list nor [`Start::read_mode`] gives a mode.
    pub lacks_read_mode: bool,
}

impl ListPlan {
    /// The line of a preview that totals the opening balances.
    pub fn totals(&self) -> Option<(String, String)> {
        let (debts, credits) = self.opening_totals?;
        let [debts, credits] = [debts, credits].map(wattle_words::shown::amount);
        Some((
            tr!("Opening balances in the list"),
            tr!("debts of {0}, credits of {1}", debts, credits),
        ))
    }
}

/// One step, with the line that asks for it.
#[derive(Debug, Clone)]
pub struct PlannedStep {
    /// The line of the file.
    pub line: u64,
    /// A description.
    pub what: String,
    /// The action.
    pub action: Action,
}

impl PlannedStep {
    /// The step as an item of a list of registrations, if it can share an event with others.
    pub fn registration(&self) -> Option<Registration> {
        Some(match self.action.clone() {
            Action::RegisterParticipant(it) => Registration::Participant(it),
            Action::AddKey { key, role } => Registration::Key { key, role },
            Action::RegisterPoint(it) => Registration::Point(it),
            Action::RegisterMeter(it) => Registration::Meter(it),
            _ => return None,
        })
    }
}

/// Plans the rows of a list, whose cells are in the order of [`COLUMNS`].
pub fn plan(
    rows: &[ListRow],
    start: &Start,
    park: Park<'_>,
    sources: &mut dyn Sources,
) -> Result<ListPlan, Refusal> {
    if rows.len() > REGISTRATIONS_MAX {
        return Err(Refusal::new(
            tr!(
                "the list has {0} rows, but a park can have only {1} tenants and as many meters",
                rows.len(),
                REGISTRATIONS_MAX
            ),
            tr!("check that this is the right file, or split it"),
        ));
    }
    let mut lines = Line::all(rows, &|text| sources.time(text))?;
    defaults::assume_kinds(&mut lines, park.registry);
    let mut work = registrations::plan(&lines, park.registry, start, sources)?;
    work.plan.has_main_meter = lines.iter().any(|line| line.is_main);
    work.plan.warnings.extend(moved_dates(&work, start, park));
    prices::plan(&mut work, &lines, start, park);
    terms::plan_details(&mut work, start, park, sources);
    terms::plan_leases(&mut work, start, park)?;
    terms::plan_feed_in(&mut work, &lines, start, park)?;
    terms::plan_ends(&mut work, &lines, start);
    terms::plan_balances(&mut work, start, park, sources)?;
    if park.allows_backdating() {
        differences::find(&mut work, &lines, start, park, sources)?;
    }
    if let Some(reason) = &start.reason {
        for item in &mut work.plan.planned {
            item.action = dated(item.action.clone(), reason, start.next_open);
        }
    }
    Ok(work.plan)
}

/// The names of a list's rows that have meters, if it would leave the park without a main meter.
/// The import option `main=NAME` makes one of them that meter.
pub fn main_meter_candidates(rows: &[ListRow], park: Park<'_>) -> Vec<String> {
    let mut lines = Line::all(rows, &|_| Ok(park.now)).unwrap_or_default();
    if !park.registry.boundary.is_empty() || lines.iter().any(|it| it.is_main) {
        return Vec::new();
    }

    defaults::assume_kinds(&mut lines, park.registry);
    let is_new = |name: &str| park.registry.participants.iter().all(|it| it.name != name);
    lines.retain(|it| it.meter.is_some() && is_new(&it.participant));
    let mut names = Vec::from_iter(lines.into_iter().map(|it| it.participant));
    names.dedup();
    names
}

/// The question that goes with [`main_meter_candidates`].
pub fn main_meter_question() -> String {
    tr!("The park has no main meter yet. Is one of these rows the main meter?")
}

/// The first interval of a park that was founded in the past, while its first month is open. Rows
/// without a date start then.
pub fn move_in_start(genesis: &Genesis, status: &BillingStatus) -> Option<DeliveryInterval> {
    let first = genesis.body().first_interval;
    let is_open = |it: &UnclosedMonth| {
        it.first == first && matches!(it.state, MonthState::Running | MonthState::Open)
    };
    (genesis.is_move_in() && status.months.first().is_none_or(is_open)).then_some(first)
}

/// The reason that is recorded for everything that a park enters while it moves in.
pub fn move_in_reason() -> String {
    tr!("terms that applied when the park moved to Wattle")
}

fn moved_dates(work: &registrations::Work, start: &Start, park: Park<'_>) -> Option<String> {
    let text = tr!(
        "the date is too early to bill from, so the row starts at {0}. Its register must be the \
         one of that time"
            | "{n} rows have a date that is too early to bill from, so they start at {0}. Their \
               registers must be those of that time"
                % work.moved.len(),
        park.time(start.default)
    );
    let line = work.moved.first()?;
    Some(tr!("warning: line {0}: {1}", line, text))
}

/// The reason that is recorded for a list's differences if the user gives none.
pub fn correction_reason() -> String {
    tr!("the tenant list was corrected")
}

/// Backdates an action if it starts before the first open interval.
pub fn dated(action: Action, reason: &str, next_open: DeliveryInterval) -> Action {
    match action.effective_from() {
        Some(from) if from < next_open => action.backdate(reason),
        _ => action,
    }
}

/// Whether a meter's recorded opening reading still lacks the time-of-use registers of `read`.
pub fn needs_bands(recorded: &MeterRegisters, read: &BillingRead) -> bool {
    let mut reads = recorded.billing.iter().flat_map(|it| &it.reads);
    reads.all(|it| it.bands.is_none())
        && recorded
            .registers
            .iter()
            .any(|it| it.register == read.register)
}

/// A name without the differences that people overlook.
pub(crate) fn normalized(name: &str) -> String {
    let words: Vec<&str> = name.split_whitespace().collect();
    words.join(" ").nfkc().collect::<String>().to_lowercase()
}

/// Refuses a name that is there, or that people would take for one that is there.
pub fn check_new(known: &[Participant], name: &str) -> Result<(), (String, String)> {
    let wanted = normalized(name);
    match known.iter().find(|known| normalized(&known.name) == wanted) {
        Some(same) if same.name == name => Err((
            tr!("{name} is already registered as #{0}", same.id, name),
            tr!("choose another name"),
        )),
        Some(like) => Err((
            tr!(
                "{name} is too similar to {0} (#{1})",
                like.name,
                like.id,
                name
            ),
            tr!("choose a more distinct name"),
        )),
        None => Ok(()),
    }
}

/// The ID after the greatest in use.
pub fn next_id(used: impl Iterator<Item = u32>) -> u32 {
    used.max().unwrap_or(0).saturating_add(1)
}
