//! Changes to tenancies, prices and tenants' details.

use wattle_client::api::ChangedField as Field;
use wattle_client::api::RegisteredTariff;
use wattle_formats::billing::Party;
use wattle_formats::event::Action;
use wattle_formats::lease::{Lease, NO_END};
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::TariffId;
use wattle_market::units::Price;
use wattle_state::ledger::Ledger;
use wattle_words::{moment, shown};

use super::{ChangeLog, Subject};
use crate::plan::prices::registered;

/// The start of a value that has one version.
const ALWAYS: DeliveryInterval = DeliveryInterval(0);

fn price_range(lowest: Option<Price>, highest: Option<Price>) -> Option<String> {
    let mut ends = vec![shown::price(lowest?), shown::price(highest?)];
    ends.dedup();
    Some(ends.join("–"))
}

impl ChangeLog {
    pub(super) fn read_terms(&mut self, action: &Action, ledger: &Ledger) {
        let offset = ledger.genesis().body().utc_offset_minutes;
        let start_of = |month: &LocalMonth| moment::of_month(*month, offset).unwrap_or_default().0;

        match action {
            Action::RegisterPoint(point) if self.event.is_some_and(|it| it.role == Role::Clerk) => {
                self.new_points.insert(point.id);
                self.list(
                    Subject::Point(point.id),
                    Field::MoveIn,
                    point.from,
                    None,
                    None,
                );
            }
            &Action::EndPoint { point, from } => self.end_point(point, from, offset),
            &Action::SetLease { point, from, lease } => self.set_lease(point, from, lease, ledger),
            Action::SetTariff { .. } | Action::SetCalendarTariff { .. } => {
                if let Some(version) = registered(action) {
                    self.set_prices(version, ledger);
                }
            }
            Action::SetBillingTerms { from, terms } => {
                let old = self.value(Subject::Park, Field::LossUplift, *from);
                let new = Some(shown::percent(i128::from(terms.loss_bp)));
                self.store(Subject::Park, Field::LossUplift, *from, new.clone());
                self.list(Subject::Park, Field::LossUplift, *from, old, new);
            }
            Action::SetDemand {
                point,
                month,
                watts,
                ..
            } => {
                self.set_monthly(
                    Subject::Point(*point),
                    Field::Demand,
                    start_of(month),
                    shown::short_kwh((*watts).into()),
                );
            }
            Action::RecordUtilityBill { month, bill } => {
                self.set_monthly(
                    Subject::Park,
                    Field::UtilityBill,
                    start_of(month),
                    shown::yuan(bill.amount.0.into()),
                );
            }
            Action::SetGridLines { month, lines, .. } => {
                let charges = i128::from(lines.power_factor.0) + i128::from(lines.overrun.0);
                if charges != 0 {
                    self.list(
                        Subject::Park,
                        Field::UtilityItems,
                        start_of(month),
                        None,
                        Some(shown::yuan(charges)),
                    );
                }
            }
            Action::GrantBrowserKey(grant) => {
                if let Some(tenant) = grant.participant {
                    self.list(
                        Subject::Participant(tenant),
                        Field::Device,
                        ALWAYS,
                        None,
                        Some(grant.label.clone()),
                    );
                }
            }
            Action::Record(record) => {
                if let Some((tenant, contact)) = record.contact() {
                    self.read_details(tenant, &contact.applied_to(&Party::default()));
                }
            }
            _ => {}
        }
    }

    pub(super) fn read_details(&mut self, tenant: ParticipantId, party: &Party) {
        let days = party
            .payment_days
            .map(|it| it.to_string())
            .unwrap_or_default();
        let subject = Subject::Participant(tenant);
        for (field, text) in [
            (Field::LegalName, &party.legal_name),
            (Field::TaxId, &party.tax_id),
            (Field::Address, &party.address),
            (Field::PaymentDays, &days),
        ] {
            let new = Some(text.clone()).filter(|it| !it.is_empty());
            let old = self.store(subject, field, ALWAYS, new.clone());
            self.list_replacement(subject, field, ALWAYS, old, new);
        }
    }

    fn end_point(&mut self, point: PointId, from: DeliveryInterval, offset: i16) {
        let subject = Subject::Point(point);
        let new = (from < NO_END).then(|| moment::plain_text(from, offset));
        let versions = self.values.remove(&(subject, Field::MoveOut));
        let (earlier, old) = versions
            .and_then(|mut it| it.pop_last())
            .unwrap_or((from, None));
        self.store(subject, Field::MoveOut, from, new.clone());

        if let Some(logged) = self.list(subject, Field::MoveOut, from.min(earlier), old, new) {
            logged.first = logged.first.minus(1);
            logged.change.from = None;
            logged.change.is_replacement = logged.change.old.is_some();
        }
    }

    fn set_monthly(
        &mut self,
        subject: Subject,
        field: Field,
        first: DeliveryInterval,
        new: String,
    ) {
        let old = self.store(subject, field, first, Some(new.clone()));
        if let Some(logged) = self.list(subject, field, first, old, Some(new)) {
            logged.change.from = None;
            logged.change.is_replacement = logged.change.old.is_some();
        }
    }

    fn prices(&self, tariff: TariffId, at: DeliveryInterval, ledger: &Ledger) -> Option<String> {
        self.value(Subject::Tariff(tariff), Field::Prices, at)
            .or_else(|| {
                let (_, founding) = ledger
                    .genesis()
                    .body()
                    .tariffs
                    .iter()
                    .find(|it| it.0 == tariff)?;
                price_range(founding.price_min(), founding.price_max())
            })
    }

    /// A month's new prices are routine. Other prices for the same start replace them, unless they
    /// follow the utility's average price.
    fn set_prices(&mut self, version: RegisteredTariff, ledger: &Ledger) {
        let new = match version.by_calendar {
            Some(prices) => price_range(prices.price_min(), prices.price_max()),
            None => version
                .prices
                .and_then(|prices| price_range(prices.price_min(), prices.price_max())),
        };

        let from = version.from;
        let subject = Subject::Tariff(version.id);
        let old = self.prices(version.id, from, ledger);
        let replaced = self.store(subject, Field::Prices, from, new.clone());

        // A new tariff changes no bill until a lease names it.
        if old.is_some()
            && let Some(logged) = self.list(subject, Field::Prices, from, old, new)
        {
            logged.change.is_replacement = replaced.is_some();
        }
    }

    fn set_lease(
        &mut self,
        point: PointId,
        from: DeliveryInterval,
        lease: Option<Lease>,
        ledger: &Ledger,
    ) {
        let Some(default) = ledger.state().registry.points().get(&point).map(Lease::of) else {
            return;
        };
        let versions = self.leases.entry(point).or_default();
        let old = versions
            .range(..=from)
            .next_back()
            .map_or(default, |(_, it)| *it);
        let new = lease.unwrap_or(default);
        versions.insert(from, new);

        let is_first = self.new_points.remove(&point);
        let is_repriced = old.tariff != new.tariff;
        let [old, new] = [old, new].map(|lease| {
            [
                (Field::LeasePrice, self.prices(lease.tariff, from, ledger)),
                (
                    Field::DemandPrice,
                    lease.demand_price.map(|it| shown::price(Price(it))),
                ),
                (Field::Fee, lease.fee.map(|it| shown::yuan(it.0.into()))),
                (
                    Field::LossUplift,
                    lease.loss_bp.map(|it| shown::percent(i128::from(it))),
                ),
                (
                    Field::Connection,
                    Some(shown::short_kwh(lease.connection_w.into())),
                ),
            ]
        });

        for ((field, old), (_, new)) in old.into_iter().zip(new) {
            let differs = old != new || is_repriced && field == Field::LeasePrice;
            if differs && let Some(logged) = self.list(Subject::Point(point), field, from, old, new)
            {
                // Sharing sets these uplifts every month.
                logged.change.is_replacement = !is_first && field != Field::LossUplift;
            }
        }
    }
}
