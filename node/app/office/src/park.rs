//! What the office's checks know about a park.

use wattle_client::api::{
    BillingStatus, ClosedMonth, DraftMonth, InstalledMeter, MeterRegisters, Registry,
};
use wattle_client::api::{ChangeReport, RegisteredPoint};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::{Action, Reading};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::lease::Lease;
use wattle_formats::metering::MeterSetup;
use wattle_formats::record::AveragePrice;
use wattle_formats::registration::{MeterId, ParticipantId, Point, Ratio, Role, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_words::date::Date;
use wattle_words::moment;

use crate::plan::Refusal;
use crate::plan::correction::{Correction, CorrectionPlan};
use crate::review::{Impact, Trial};

/// A first and a last interval.
pub type Period = (DeliveryInterval, DeliveryInterval);

/// A park's public data.
#[derive(Debug, Clone, Copy)]
pub struct Park<'a> {
    /// Its genesis.
    pub genesis: &'a Genesis,
    /// Its registry.
    pub registry: &'a Registry,
    /// The current interval.
    pub now: DeliveryInterval,
}

impl<'a> Park<'a> {
    /// A ledger's park at its own time.
    pub fn of(ledger: &'a wattle_state::ledger::Ledger, registry: &'a Registry) -> Park<'a> {
        Park {
            genesis: ledger.genesis(),
            registry,
            now: DeliveryInterval::containing(ledger.state().clock().time),
        }
    }

    /// Minutes ahead of UTC.
    pub fn offset(self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    /// The start of an interval in park time.
    pub fn time(self, at: DeliveryInterval) -> String {
        moment::plain_text(at, self.offset())
    }

    /// The first interval whose gate is certain to be open when a form has been signed.
    pub(crate) fn next_open(self) -> DeliveryInterval {
        self.now.plus(2)
    }

    /// Whether the park's rules accept a change that starts in the past, given a reason.
    pub fn allows_backdating(self) -> bool {
        self.registry.billing.is_some()
    }

    /// The interval that contains a typed date or time.
    pub(crate) fn interval(self, text: &str) -> Result<DeliveryInterval, String> {
        let time = moment::standardized(text)
            .parse::<jiff::civil::DateTime>()
            .ok();
        let at = time.and_then(|time| {
            let day = moment::first_of_day(&time.date().to_string(), self.offset())?;
            Some(day.plus((time.hour() * 4 + time.minute() / 15).unsigned_abs().into()))
        });
        at.ok_or_else(|| tr::tr!("expected a date such as 2027-01-05"))
    }

    /// The current day.
    pub fn today(self) -> Date {
        Date::of(self.now.start(), self.offset())
    }

    /// A participant's registered name.
    pub fn name(self, id: ParticipantId) -> Option<&'a str> {
        Some(
            &self
                .registry
                .participants
                .iter()
                .find(|it| it.id == id)?
                .name,
        )
    }

    /// A point's connection rating in a month, in watts.
    pub(crate) fn rating(self, point: &Point, month: LocalMonth) -> u32 {
        let last = moment::of_month(month, self.offset()).map_or(self.now, |(_, last)| last);
        self.registry.lease(point, last).connection_w
    }

    /// Whether the billing rules apply to an interval.
    pub(crate) fn has_billing_at(self, at: DeliveryInterval) -> bool {
        self.billed_from().is_some_and(|from| from <= at)
    }

    /// A meter's setup in an interval, or the defaults if it has none.
    pub(crate) fn setup(self, meter: MeterId, at: DeliveryInterval) -> MeterSetup {
        let installed = self.installed(meter);
        installed.map(|meter| meter.setup(at)).unwrap_or_default()
    }

    /// A meter's transformer ratio in an interval.
    pub(crate) fn ratio(self, meter: MeterId, at: DeliveryInterval) -> Ratio {
        let installed = self.installed(meter);
        installed.map_or(Ratio::ONE, |meter| meter.ratio(at))
    }

    /// A metering point, with its end and its standing instruction.
    pub(crate) fn point(self, id: PointId) -> Option<&'a RegisteredPoint> {
        self.registry.points.iter().find(|row| row.point.id == id)
    }

    /// The participant who owns the park.
    pub(crate) fn landlord(self) -> Option<ParticipantId> {
        Some(self.registry.month_terms.last()?.terms.residue_owner)
    }

    /// Every version of every lease, by point and first interval.
    pub(crate) fn lease_versions(self) -> &'a [(PointId, DeliveryInterval, Option<Lease>)] {
        self.registry
            .leases()
            .map_or(&[], |leases| &leases.versions)
    }

    /// The latest formula of a tariff, if it follows the utility's average price.
    pub(crate) fn average(self, tariff: TariffId) -> Option<AveragePrice> {
        self.registry.leases()?.average(tariff)
    }

    /// The first interval under the billing rules.
    pub(crate) fn billed_from(self) -> Option<DeliveryInterval> {
        Some(self.registry.billing.as_ref()?.from)
    }

    /// The loss uplift and resale terms in an interval, or the defaults without the billing rules.
    pub(crate) fn billing_terms(self, at: DeliveryInterval) -> BillingTerms {
        let billing = self.registry.billing.as_ref();
        billing.map(|rules| rules.terms_at(at)).unwrap_or_default()
    }

    /// The monthly prices in an interval.
    pub(crate) fn month_terms(self, at: DeliveryInterval) -> Option<MonthCloseTerms> {
        let mut versions = self.registry.month_terms.iter();
        Some(versions.rfind(|row| row.from <= at)?.terms)
    }

    /// The price tiers and the resale cap in an interval.
    pub(crate) fn grid_terms(self, at: DeliveryInterval) -> Option<&'a GridTerms> {
        let mut versions = self.registry.grid.iter();
        versions.rfind(|row| row.from <= at)?.terms.as_ref()
    }

    /// The capacity prices in an interval, if the capacity charge is shared.
    pub(crate) fn capacity_prices(self, at: DeliveryInterval) -> Option<CapacityPrices> {
        self.registry.capacity.as_ref()?.at(at)
    }

    /// A meter's attributes under the billing rules.
    pub fn installed(self, meter: MeterId) -> Option<&'a InstalledMeter> {
        installed(self.registry, meter)
    }
}

/// A current or former key of a meter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MeterKey {
    /// The meter.
    pub meter: MeterId,
    /// The key.
    pub key: PublicKey,
    /// Whether it was revoked or replaced.
    pub is_revoked: bool,
}

impl MeterKey {
    /// The meters' keys among all keys, in order. Each has the entry that registered it, its role,
    /// and whether it is revoked.
    pub fn among(keys: impl Iterator<Item = (u64, PublicKey, Role, bool)>) -> Vec<MeterKey> {
        let mut keys = Vec::from_iter(keys);
        keys.sort_by_key(|(added, ..)| *added);
        let of_meter = |(_, key, role, is_revoked)| match role {
            Role::Meter(meter) => Some(MeterKey {
                meter,
                key,
                is_revoked,
            }),
            _ => None,
        };
        keys.into_iter().filter_map(of_meter).collect()
    }
}

/// What planners look up. A node answers from a copy of its ledger, and the CLI asks a node.
/// No method has a default, because an empty answer silently disables a guard.
pub trait Records {
    /// A meter's values in a period.
    fn registers(&self, meter: MeterId, period: Period) -> Option<MeterRegisters>;
    /// A meter's latest register.
    fn latest(&self, meter: MeterId) -> Option<Reading>;
    /// The entered maximum demand, in watts.
    fn demand(&self, month: LocalMonth, point: PointId) -> Option<u32>;
    /// The closed months.
    fn closed_months(&self) -> Vec<ClosedMonth>;
    /// An open month's draft, if it is available.
    fn draft(&self, month: LocalMonth) -> Option<DraftMonth>;
    /// A participant's account, if it is available.
    fn customer(&self, id: ParticipantId) -> Option<Customer>;
    /// All registered keys.
    fn keys(&self) -> Vec<(PublicKey, Role)>;
    /// Every key that a meter has had, in the order of their registration.
    fn meter_keys(&self) -> Vec<MeterKey>;
    /// The unclosed months and pending notes, if they are available.
    fn billing(&self) -> Option<BillingStatus>;
    /// A participant's credit limit, if it is available.
    fn credit_limit(&self, id: ParticipantId) -> Option<Money>;
    /// The deposits that a browser entered and the treasurer has not confirmed.
    fn unconfirmed_deposits(&self) -> Vec<UnconfirmedDeposit>;
    /// The credit notes that a browser signed and the treasurer has not confirmed.
    fn unconfirmed_notes(&self) -> Vec<UnconfirmedDeposit>;
    /// A payee's bills since its last payout, and what browsers changed, if that is available.
    fn payee_statement(&self, payee: ParticipantId) -> Option<ChangeReport>;
    /// The registrar's declarations for a year, if they are available.
    fn declarations(&self, year: u16) -> Option<wattle_client::api::Declarations>;
    /// The versions of the park's tariff that no utility bill has set, including replaced ones.
    /// `None` if they are not available.
    fn own_tariffs(&self) -> Option<Vec<wattle_client::api::RegisteredTariff>>;
    /// Calculates a correction, if the states of its closed months are available.
    fn correction(&self, new: &Correction, reason: &str)
    -> Option<Result<CorrectionPlan, Refusal>>;
    /// Tries a whole plan on a copy of the ledger, if there is one and the plan is worth it.
    fn trial(&self, steps: &[(Role, &Action)], impact: Impact) -> Option<Trial>;
    /// Tries an action before anyone signs it, if there is a copy of the ledger to try it on.
    fn rehearse(&mut self, role: Role, action: &Action) -> Result<(), Rejection>;
}

impl dyn Records + '_ {
    /// A month, if it is closed.
    pub(crate) fn closed_month(&self, month: LocalMonth) -> Option<ClosedMonth> {
        let mut months = self.closed_months().into_iter();
        months.find(|closed| closed.month == month)
    }

    /// The first interval of the oldest month that is not closed.
    pub(crate) fn first_unclosed(&self) -> Option<DeliveryInterval> {
        Some(self.billing()?.months.first()?.first)
    }
}

/// [`Park::installed`] for callers that have only a registry.
pub(crate) fn installed(registry: &Registry, meter: MeterId) -> Option<&InstalledMeter> {
    let mut meters = registry.billing.as_ref()?.meters.iter();
    meters.find(|known| known.meter == meter)
}
