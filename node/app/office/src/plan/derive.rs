//! The actions that follow from the park's inputs without any decision.
//!
//! A meter's hours follow its tariff, an average price follows the utility bill, and an upgraded
//! park's reading rule follows its reading day. Nothing remembers that such work is due: [`due`]
//! finds it by comparing the ledger with itself, so it can be repeated at any time. Only a replaced
//! version of a tariff leaves no trace there, so its meters' amendments join the plan itself.

mod bands;
mod planned;

pub(crate) use bands::{left_behind, tariff_at};
pub(crate) use planned::complete;

use tr::tr;
use wattle_client::api::{BillingStatus, InstalledMeter, MonthState, Registry};
use wattle_formats::event::Action;
use wattle_formats::metering::Amendment;
use wattle_formats::record::{DerivedEntry, Record};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

use super::{DoubtCode, Plan, lease, reading_rule};
use crate::{Park, Records, utility_bill};

/// Some of the registrar's actions that belong together.
#[derive(Debug, Clone)]
pub struct Derived {
    /// The first month whose bills depend on them, if any do.
    pub month: Option<LocalMonth>,
    /// What they do, in the user's language.
    pub text: String,
    /// The actions, in order.
    pub actions: Vec<Action>,
}

/// What is still to be signed.
pub fn due(park: Park<'_>, records: &dyn Records) -> Vec<Derived> {
    due_since(None, park, records)
}

/// The average prices among them.
pub(crate) fn due_prices(park: Park<'_>, records: &dyn Records) -> Vec<Derived> {
    let open = first_unlocked(park, records);
    open.map_or(Vec::new(), |(status, _)| average_prices(&status, park))
}

/// All that are due on a copy of the ledger on which some actions were performed since `before`.
pub(crate) fn due_since(
    before: Option<&Registry>,
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<Derived> {
    let Some((status, start)) = first_unlocked(park, records) else {
        return Vec::new();
    };

    let mut all = bands::amendments(start, park, before);
    all.extend(reading_rule::derived(&status, park));
    all.extend(average_prices(&status, park));
    all.extend(seller(park, records));
    all
}

/// The open months, and the first interval whose inputs can still change.
fn first_unlocked(
    park: Park<'_>,
    records: &dyn Records,
) -> Option<(BillingStatus, DeliveryInterval)> {
    let billing = park.registry.billing.as_ref()?;
    let status = records.billing()?;

    let mut months = status.months.iter();
    let unlocked = months.find(|it| it.state != MonthState::Locked);
    let start = unlocked.map_or(park.now.max(billing.from), |it| it.first);
    Some((status, start))
}

/// The amendments that make a change from an interval on. An amendment discards the later setups,
/// so those are entered again with the same change.
pub(crate) fn restated(
    meter: &InstalledMeter,
    from: DeliveryInterval,
    reason: &str,
    change: impl Fn(&mut Amendment),
) -> Vec<Amendment> {
    let later = meter.setups.iter().map(|(start, _)| *start);
    let starts = [from]
        .into_iter()
        .chain(later.filter(|start| *start > from));
    let amendment = |from| {
        let mut amendment = unchanged(meter, from, reason);
        change(&mut amendment);
        amendment
    };
    starts.map(amendment).collect()
}

/// The plan that signs some derived actions.
pub fn plan(derived: &[Derived]) -> Plan {
    let mut plan = Plan::of(derived.iter().flat_map(|it| it.actions.clone()));
    // Their values were questioned when they were entered, and the approval shows any overcharge.
    plan.answered = vec![DoubtCode::ImplausiblePrice, DoubtCode::UpliftAboveLimit];
    plan
}

/// Whether anything can follow from an action. Routine entries cause no search.
pub fn may_follow(action: &Action, registry: &Registry) -> bool {
    match action {
        Action::Backdate { .. } => action
            .backdated()
            .is_some_and(|it| may_follow(&it, registry)),
        Action::SetTariff { .. }
        | Action::SetCalendarTariff { .. }
        | Action::SetLease { .. }
        | Action::RecordUtilityBill { .. }
        | Action::SetGridLines { .. }
        | Action::RecordParty { .. }
        | Action::SetEdition(_) => true,
        Action::InstallMeter { .. } | Action::AmendMeter(_) | Action::ActivateRules { .. } => {
            registry.reading_rules().is_none_or(<[_]>::is_empty)
        }
        Action::Record(record) => record.reading_day().is_some(),
        _ => false,
    }
}

fn average_prices(status: &BillingStatus, park: Park<'_>) -> Vec<Derived> {
    let unlocked = status
        .months
        .iter()
        .filter(|it| it.state != MonthState::Locked);
    let derived = unlocked.flat_map(|month| {
        let exports = utility_bill::items(status, month.month).exports;
        let prices = lease::outdated_averages(month, exports, park).into_iter();
        prices.map(|(text, actions)| Derived {
            month: Some(month.month),
            text,
            actions,
        })
    });
    derived.collect()
}

/// The landlord's own details are in no tenant's view of the ledger.
fn seller(park: Park<'_>, records: &dyn Records) -> Option<Derived> {
    // Only a node of edition 7 reports what is published.
    park.registry.leases()?.inclusive_from?;
    let landlord = park.landlord()?;
    let (_, party) = records
        .customer(landlord)?
        .invoices
        .account?
        .details
        .pop()?;
    (!park.registry.has_published(&party)).then(|| Derived {
        month: None,
        text: tr!("the supplier's legal details are published to the tenants"),
        actions: vec![Record::of_seller(&party)],
    })
}

/// An amendment that restates a meter's attributes in an interval, for the caller to change.
pub(crate) fn unchanged(meter: &InstalledMeter, from: DeliveryInterval, reason: &str) -> Amendment {
    Amendment {
        meter: meter.meter,
        from,
        ratio: meter.ratio(from),
        rated_w: meter.rated_w,
        setup: meter.setup(from),
        reason: reason.to_owned(),
    }
}

/// The actions that sign derived amendments, after the record that marks them as derived.
pub(crate) fn amendment_actions(all: Vec<Amendment>, park: Park<'_>) -> Vec<Action> {
    let entries = all
        .iter()
        .map(|it| DerivedEntry::new(it.meter, (it.from, park.offset()), None));
    // A park without the lease rules may have nodes that know no records.
    let entries = Vec::from_iter(entries.filter(|_| park.registry.leases().is_some()));
    let mut actions = Record::of_derived_entries(&entries);
    actions.extend(all.into_iter().map(|it| Action::AmendMeter(Box::new(it))));
    actions
}
