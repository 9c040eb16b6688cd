//! Checks a browser key's action against its allow-list and limits, before the ordinary rules.

use crate::billing::MonthStatus;
use crate::{State, ensure};
use wattle_formats::browser::{Authority, BrowserKey, BrowserLimits, days_after, is_unowned_key};
use wattle_formats::edition::LONG_WAIT;
use wattle_formats::event::{Action, OrderChange, OrderItem};
use wattle_formats::limits::{
    BROWSER_NOTICE_DAYS_MAX, BROWSER_REGISTRATIONS_MAX, BROWSER_TARIFF_DAYS_MAX,
    SCHEDULE_ENTRIES_MAX, UNCONFIRMED_DEPOSITS_MAX,
};
use wattle_formats::registration::{MeterId, ParticipantId, Role, TariffId, is_text};
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::SupplyOffer;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::resale::WHOLE_BP;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;

/// A browser key's authorization for one action.
pub(crate) struct Permit {
    /// The role on whose behalf the action is performed.
    pub(crate) role: Role,
    holder: Option<ParticipantId>,
    /// What each item adds to the daily total, in nano-yuan.
    values: Vec<i128>,
    /// What each item adds to the daily total of notes.
    note_values: Vec<i128>,
}

impl State {
    /// Authorizes a browser key's action. A violation by one item rejects the whole action.
    pub(crate) fn permit(
        &self,
        browser: &BrowserKey,
        action: &Action,
    ) -> Result<Permit, Rejection> {
        let revokes_itself =
            matches!(action, Action::RevokeDelegate { key } if *key == browser.key);
        let note_limits = self.note_limits(browser);
        let edition = self.registry.members().edition();
        let covers = |grant: &&Authority| {
            let is_extended = note_limits.is_some() && self.knows_note_limits(grant);
            let mut permissions = grant.terms.limits.permissions.iter();
            revokes_itself
                || permissions.any(|permission| {
                    permission.covers(action)
                        || edition >= LONG_WAIT && permission.covers_from_edition_11(action)
                        || is_extended && permission.covers_with_note_limit(action)
                })
        };
        let authority = browser
            .current(self.clock().time)
            .find(covers)
            .ok_or(Rejection::NotAllowed)?;

        let limits = &authority.terms.limits;
        let holder = browser.participant;
        let check = Check {
            state: self,
            limits,
            holder,
            has_note_limit: note_limits.is_some(),
        };
        check.conditions(action)?;
        let note_values = match note_limits {
            Some(limits) => self.check_note_limit(limits, action)?,
            None => Vec::new(),
        };

        let values = check.values(action)?;
        let value: i128 = values.iter().sum();
        ensure(
            value <= limits.event_amount.0.into(),
            Rejection::BrowserEventLimit,
        )?;
        let total = value + i128::from(self.browser_total(holder).amount.0);
        ensure(
            value == 0 || total <= limits.day_amount.0.into(),
            Rejection::BrowserDayLimit,
        )?;

        Ok(Permit {
            role: authority.role,
            holder,
            values,
            note_values,
        })
    }

    /// Whether an action is within a browser key's allow-list and limits.
    pub fn permits(&self, browser: &BrowserKey, action: &Action) -> bool {
        self.permit(browser, action).is_ok()
    }

    /// Adds the accepted items to the daily totals.
    pub(crate) fn count_permit(&mut self, permit: &Permit, codes: &[u16]) {
        let accepted = |values: &[i128]| {
            let items = values.iter().zip(codes).filter(|(_, code)| **code == 0);
            let sum: i128 = items.map(|(value, _)| value).sum();
            Money(i64::try_from(sum).expect("the value is within the limit"))
        };
        let value = accepted(&permit.values);
        let notes = accepted(&permit.note_values);
        if value > Money::ZERO {
            let mut total = self.browser_total(permit.holder);
            total.amount.0 += value.0;
            self.browsers.totals.insert(permit.holder, total);
        }
        if notes > Money::ZERO {
            self.count_notes(notes);
        }
    }
}

struct Check<'a> {
    state: &'a State,
    limits: &'a BrowserLimits,
    holder: Option<ParticipantId>,
    has_note_limit: bool,
}

impl Check<'_> {
    /// The values of orders and deposits. Orders must be within the price limits.
    fn values(&self, action: &Action) -> Result<Vec<i128>, Rejection> {
        match action {
            Action::PlaceOrders(items) => items.iter().map(|item| self.order(item)).collect(),
            Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
                items.iter().map(|item| self.order(&item.order)).collect()
            }
            Action::ChangeOrders(changes) => self.amendments(changes),
            Action::PlaceBundle { legs, limit, .. } => Ok(vec![self.block(legs, *limit)?]),
            Action::Deposit { amount, .. } => Ok(vec![amount.0.max(0).into()]),
            _ => Ok(Vec::new()),
        }
    }

    /// Checks all conditions other than the values that count toward the daily total.
    fn conditions(&self, action: &Action) -> Result<(), Rejection> {
        let browsers = &self.state.browsers;

        match action {
            Action::SetStandingInstruction {
                point,
                enrolled: true,
                ask_limit,
                bid_limit,
            } => self.pool(*point, *ask_limit, *bid_limit),
            Action::SetSchedule { point, entries } => entries
                .iter()
                .filter(|entry| entry.enrolled)
                .take(SCHEDULE_ENTRIES_MAX)
                .try_for_each(|entry| self.pool(*point, entry.ask_limit, entry.bid_limit)),
            Action::OfferSupply(offer) if offer.is_valid() => self.contract(offer, Side::Sell),
            Action::AcceptSupply { contract } => {
                let found = self
                    .state
                    .billing
                    .contracts()
                    .find(|known| known.id == *contract);
                found.map_or(Ok(()), |known| self.contract(&known.offer, Side::Buy))
            }
            Action::RevokeDelegate { key } => {
                ensure(browsers.get(key).is_some(), Rejection::KeyUnknown)
            }
            Action::SetTariff {
                tariff,
                from,
                prices,
            } => self.tariff(*tariff, *from, [prices.price_min(), prices.price_max()]),
            Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            } => self.tariff(*tariff, *from, [prices.price_min(), prices.price_max()]),
            Action::Deposit { reference, .. } => {
                ensure(is_text(reference), Rejection::BadName)?;
                ensure(
                    browsers.deposits.len() < UNCONFIRMED_DEPOSITS_MAX,
                    Rejection::TooManyDeposits,
                )
            }
            Action::ReversePayment { .. } => {
                let deposit = browsers
                    .reversed_by(action)
                    .ok_or(Rejection::UnknownDeposit)?;
                ensure(!deposit.traded, Rejection::DepositTraded)
            }
            Action::RecordUtilityBill { month, bill } => self.utility_bill(*month, &[bill.amount]),
            Action::ReverseUtilityBill { month, .. } => self.utility_bill(*month, &[]),
            Action::SetGridLines { month, lines, .. } => {
                self.utility_bill(*month, &[lines.power_factor, lines.overrun, lines.exports])
            }
            Action::Backdate { .. } => action
                .backdated()
                .map_or(Ok(()), |inner| self.conditions(&inner)),
            _ => self.tenancy(action),
        }
    }

    /// A misused browser must not fill the registry, redirect a plant's income, or obtain a key
    /// that outlives its own.
    fn tenancy(&self, action: &Action) -> Result<(), Rejection> {
        let registry = &self.state.registry;
        let from = action.effective_from();
        ensure(
            from.is_none_or(|from| from <= self.horizon()),
            Rejection::BrowserTermLimit,
        )?;

        let has_room = |count| {
            ensure(
                count < BROWSER_REGISTRATIONS_MAX,
                Rejection::BrowserTermLimit,
            )
        };
        let is_consumption = |id: MeterId| {
            let meter = registry.meters().get(&id);
            registry.boundary().get(id).is_none()
                && meter.is_none_or(|meter| !meter.kind.is_credit())
        };

        let is_allowed = match action {
            Action::RegisterParticipant(_) => return has_room(registry.participants().len()),
            Action::RegisterPoint(_) => return has_room(registry.points().len()),
            Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => {
                has_room(registry.meters().len())?;
                !meter.kind.is_credit() && is_unowned_key(&meter.key, meter.id, None)
            }
            Action::ReplaceMeter {
                meter,
                interval,
                key,
                ..
            } => is_consumption(*meter) && is_unowned_key(key, *meter, Some(*interval)),
            Action::AssignMeter { meter, .. } => is_consumption(*meter),
            Action::AmendMeter(amendment) => is_consumption(amendment.meter),
            _ => true,
        };
        ensure(is_allowed, Rejection::BrowserMeterLimit)
    }

    /// The last interval in which a change may start.
    fn horizon(&self) -> DeliveryInterval {
        DeliveryInterval::containing(days_after(self.state.clock().time, BROWSER_TARIFF_DAYS_MAX))
    }

    fn price(&self, side: Side, price: Price) -> Result<(), Rejection> {
        let is_within = match side {
            Side::Buy => price <= self.limits.max_price,
            Side::Sell => price.max(Price::ZERO) >= self.limits.min_price,
        };
        ensure(is_within, Rejection::BrowserPriceLimit)
    }

    /// An offer counts at the highest price, because undelivered energy must be bought back.
    fn order(&self, item: &OrderItem) -> Result<i128, Rejection> {
        self.price(item.side, item.limit)?;
        Ok(match item.side {
            Side::Buy => value(item.quantity, item.limit),
            Side::Sell => value(item.quantity, self.limits.max_price),
        })
    }

    /// An amendment counts like a new order, unless it only reduces the risk.
    fn amendments(&self, changes: &[OrderChange]) -> Result<Vec<i128>, Rejection> {
        let open = self
            .holder
            .iter()
            .flat_map(|tenant| self.state.orders.of_participant(*tenant));
        let open: Map<_, _> = open.map(|(id, order)| (*id, order.item)).collect();
        let amendment = |change: &OrderChange| {
            let Some(old) = open.get(&change.order) else {
                return Ok(0);
            };
            let OrderChange {
                quantity, limit, ..
            } = *change;
            let value = self.order(&OrderItem {
                quantity,
                limit,
                ..*old
            })?;
            let is_riskier = quantity > old.quantity
                || match old.side {
                    Side::Buy => limit > old.limit,
                    Side::Sell => limit < old.limit,
                };
            Ok(if is_riskier { value } else { 0 })
        };
        changes.iter().map(amendment).collect()
    }

    /// A block's net cash must be no worse than that of all its legs at the price limits.
    fn block(&self, legs: &[Leg], limit: Money) -> Result<i128, Rejection> {
        let BrowserLimits {
            min_price,
            max_price,
            ..
        } = *self.limits;
        let worst = legs.iter().map(|leg| match leg.side {
            Side::Buy => -value(leg.quantity, max_price),
            Side::Sell => value(leg.quantity, min_price),
        });
        ensure(
            i128::from(limit.0) >= worst.sum(),
            Rejection::BrowserPriceLimit,
        )?;
        Ok(legs.iter().map(|leg| value(leg.quantity, max_price)).sum())
    }

    /// Checks pool limit prices. Where the tenant sets no limit, the grid price is checked instead.
    fn pool(&self, point: PointId, ask: Price, bid: Option<Price>) -> Result<(), Rejection> {
        self.grid_prices(point).try_for_each(|(feed_in, retail)| {
            self.price(Side::Sell, if ask == Price::ZERO { feed_in } else { ask })?;
            self.price(Side::Buy, bid.unwrap_or(retail))
        })
    }

    fn contract(&self, offer: &SupplyOffer, side: Side) -> Result<(), Rejection> {
        ensure(
            offer.notice_days <= BROWSER_NOTICE_DAYS_MAX,
            Rejection::BrowserTermLimit,
        )?;
        let share = match offer.price {
            SupplyPrice::Fixed(price) => return self.price(side, price),
            SupplyPrice::TariffShare(bp) => i64::from(bp),
        };
        let owner = |point| {
            self.state
                .registry
                .points()
                .get(point)
                .map(|row| row.participant)
        };
        let buyers = offer
            .buyers
            .iter()
            .filter(|(point, _)| side == Side::Sell || owner(point) == self.holder);
        let mut prices = buyers.flat_map(|(point, _)| self.grid_prices(*point));
        prices.try_for_each(|(feed_in, retail)| {
            let agreed = Price((retail.0 * share).div_euclid(WHOLE_BP.into()));
            self.price(side, agreed.max(feed_in))
        })
    }

    /// The feed-in and retail prices of a point's next 96 intervals.
    fn grid_prices(&self, point: PointId) -> impl Iterator<Item = (Price, Price)> {
        let schedule = self.state.price_schedule();
        let gate = self.state.clock().next_gate;
        let point = self.state.registry.points().get(&point);
        (0..DeliveryInterval::PER_DAY).filter_map(move |later| {
            let at = gate.max(point?.from).plus(later);
            Some((
                schedule.uncapped_terms(at).feed_in,
                schedule.retail(self.state.registry.lease_of(point?, at).tariff, at)?,
            ))
        })
    }

    fn tariff(
        &self,
        tariff: TariffId,
        from: DeliveryInterval,
        extremes: [Option<Price>; 2],
    ) -> Result<(), Rejection> {
        let latest = self.horizon();
        ensure(from <= latest, Rejection::BrowserTermLimit)?;
        let registry = &self.state.registry;
        if registry.retail_at(tariff, latest).is_none() {
            ensure(self.has_note_limit, Rejection::UnknownTariff)?;
            let versions = registry.tariffs().len() + registry.calendars().tariffs().len();
            ensure(
                versions < BROWSER_REGISTRATIONS_MAX,
                Rejection::BrowserTermLimit,
            )?;
        }
        let allowed = self.limits.min_price..=self.limits.max_price;
        ensure(
            extremes
                .iter()
                .flatten()
                .all(|price| allowed.contains(price)),
            Rejection::BrowserPriceLimit,
        )
    }

    /// Checks a utility bill's amounts. Closed months are rejected, because their utility bill can
    /// issue notes.
    fn utility_bill(&self, month: LocalMonth, amounts: &[Money]) -> Result<(), Rejection> {
        let is_closed = matches!(self.state.month_status(month), Some(MonthStatus::Closed));
        ensure(!is_closed, Rejection::BrowserTermLimit)?;
        let most = self.limits.day_amount.0;
        ensure(
            amounts
                .iter()
                .all(|amount| (-most..=most).contains(&amount.0)),
            Rejection::BrowserEventLimit,
        )
    }
}

/// Quantity times price. Negative inputs count as zero, so that an invalid item cannot offset the
/// others.
fn value(quantity: WattHours, price: Price) -> i128 {
    i128::from(quantity.0.max(0)) * i128::from(price.0.max(0))
}
