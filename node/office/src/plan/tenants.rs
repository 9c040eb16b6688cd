//! Tenants, keys, points, meters, leases and opening balances from a tenant list. A list can be
//! planned again at any time, and then yields only what is still missing.

mod columns;
mod registrations;
mod terms;

use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_client::api::MeterRegisters;
use wattle_files::ListRow;
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::REGISTRATIONS_MAX;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{MeterId, Participant, ParticipantId, Registration, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_reports::account::Customer;

use super::{Doubt, Refusal};
use crate::Park;
pub use columns::FIELDS;
use columns::Line;
pub(crate) use columns::heading;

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
}

/// When new points and meters start.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Start {
    /// The start of rows without a date.
    pub default: DeliveryInterval,
    /// The first interval whose gate will still be open.
    pub next_open: DeliveryInterval,
    /// The reason for a start before that. Without one, such a date is refused.
    pub reason: Option<String>,
}

impl Start {
    /// Rows without a date start at `default`.
    pub fn new(default: DeliveryInterval, next_open: DeliveryInterval) -> Start {
        Start {
            default,
            next_open,
            reason: None,
        }
    }
}

/// What a list asks for.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct ListPlan {
    /// The registrar's steps, in order.
    pub planned: Vec<Planned>,
    /// Opening time-of-use registers, which follow them if [`needs_bands`] says so.
    pub opening: Vec<(MeterId, BillingRead)>,
    /// The treasurer's steps.
    pub balances: Vec<Planned>,
    /// How many records were registered before.
    pub known: usize,
    /// Whether the list has a main meter.
    pub has_main_meter: bool,
    /// Remarks about single lines.
    pub warnings: Vec<String>,
    /// Doubts about the leases.
    pub doubts: Vec<Doubt>,
}

/// One step, with the line that asks for it.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Planned {
    /// The line of the file.
    pub line: u64,
    /// A description.
    pub what: String,
    /// The action.
    pub action: Action,
}

impl Planned {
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

/// Plans the rows of a list, whose cells are in the order of [`FIELDS`].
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
    let lines = Line::all(rows, &|text| sources.time(text))?;
    let mut work = registrations::plan(&lines, park.registry, start, sources)?;
    work.plan.has_main_meter = lines.iter().any(|line| line.is_main);
    terms::plan_details(&mut work, park, sources);
    terms::plan_leases(&mut work, park)?;
    terms::plan_balances(&mut work, park, sources);
    if let Some(reason) = &start.reason {
        for item in &mut work.plan.planned {
            item.action = dated(item.action.clone(), reason, start.next_open);
        }
    }
    Ok(work.plan)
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
fn normalized(name: &str) -> String {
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
