//! The guards on the park's prices and on leases.

use tr::tr;
use wattle_formats::edition::{INCLUSIVE_LEASES, READING_PERIODS, REGISTER_RULES};
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::registration::{Point, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::{Money, Price};
use wattle_reports::checks::billing::time_argument;
use wattle_reports::checks::price_change::PriceChange;
use wattle_reports::labels::point_name;
use wattle_reports::leases;
use wattle_words::{moment, shown};

use super::statement::Statement;
use super::{ABSENT, Examiner, Impact};
use crate::plan::lease::{UPLIFT_BP_MAX, monthly_doubts};
use crate::plan::prices::{self, least_spread};
use crate::plan::{Doubt, DoubtCode};

/// Monthly fees up to this amount are usual, whatever they replace.
const USUAL_FEE_MAX: Money = Money(500 * Money::YUAN.0);
/// A higher monthly fee looks mistyped, whatever it replaces.
const FEE_MAX: Money = Money(10_000 * Money::YUAN.0);
/// A fee that rises by this factor suggests a slipped decimal point.
const FEE_FACTOR: i64 = 10;
/// A lease at this fraction of the park's mean price suggests a slipped decimal point.
const CHEAP_LEASE_FACTOR: i64 = 5;

impl Examiner<'_> {
    pub(super) fn prices(&mut self, action: &Action) {
        let from = action.effective_from().unwrap_or(self.park.now);
        let tariff = match action {
            Action::SetTariff { tariff, .. } | Action::SetCalendarTariff { tariff, .. } => {
                Some(*tariff)
            }
            _ => None,
        };
        let is_new =
            tariff.is_some_and(|id| self.park.registry.tariffs.iter().all(|it| it.id != id));
        self.affects(
            from,
            if is_new {
                Impact::Addition
            } else {
                Impact::Replacement
            },
        );

        if let Some((change, doubts)) = prices::review(action, self.park) {
            // A lease shows the price of its own tariff.
            if !(is_new && tariff.is_some_and(|id| self.is_leased(id))) {
                self.price_rows(&change, tariff);
                self.late_start(from, &change);
            } else if doubts.is_empty() {
                self.raise(self.cheap_lease(action, from));
            }
            self.raise(doubts);
        }

        match action {
            Action::SetBillingTerms { terms, .. } => self.resale_terms(from, terms),
            Action::SetSpotTerms {
                terms: Some(terms), ..
            } => {
                let schedule = self.park.registry.price_schedule(self.park.genesis);
                let wheeling = schedule.terms(from).wheeling;
                if least_spread(terms) <= wheeling {
                    self.note(tr!(
                        "the wheeling charge ({}) is at least the spread between retail and \
                         feed-in prices, so the surplus pool will rarely trade",
                        shown::unit_price(wheeling)
                    ));
                }
            }
            _ => {}
        }
    }

    /// A lease's new tariff has no earlier version, so it is compared with the park's.
    fn cheap_lease(&self, action: &Action, from: DeliveryInterval) -> Option<Doubt> {
        let Action::SetTariff { prices, .. } = action else {
            return None;
        };
        let limit = prices::mean_retail(from, self.park).0 / CHEAP_LEASE_FACTOR;
        let price = prices.price_max().filter(|it| (1..limit).contains(&it.0))?;
        let text = tr!(
            "{0} looks like a typing error ({1})",
            shown::price(price),
            tr!("Fixed price, CNY/kWh")
        );
        Some(Doubt::mistake(DoubtCode::ImplausiblePrice, text))
    }

    /// Editions 7 and 8 change the drafts. The former also changes future bills, which none shows.
    pub(super) fn edition(&mut self, edition: u32) {
        let registry = self.park.registry;
        if let Some(leases) = registry
            .leases()
            .filter(|it| it.reading_rules.is_none() && edition >= READING_PERIODS)
        {
            self.reading_rule(leases.from);
        }

        let older = registry.leases().filter(|it| it.registers_from.is_none());
        if let Some(leases) =
            older.filter(|_| edition >= REGISTER_RULES && !registry.points.is_empty())
        {
            self.affects(leases.from, Impact::Replacement);
        }
        let leases = registry.leases().filter(|it| it.inclusive_from.is_none());
        let Some(leases) =
            leases.filter(|_| edition >= INCLUSIVE_LEASES && !registry.points.is_empty())
        else {
            return;
        };
        self.affects(leases.from, Impact::Replacement);
        let landlord = registry.month_terms.last().map(|it| it.terms.residue_owner);
        for row in registry.points.iter().filter(|it| it.until.is_none()) {
            let point = &row.point;
            let name = point_name(row.point.id);
            if registry
                .lease(point, DeliveryInterval(u64::MAX))
                .demand_price
                == Some(0)
            {
                self.note(tr!(
                    "{} has a demand price of zero, so it no longer shares the power factor \
                     adjustment or the excess demand charge.",
                    name
                ));
            }
            if Some(point.participant) == landlord && point.generation_w > 0 && row.enrolled {
                self.note(tr!(
                    "The landlord's plant at {} stays in the surplus pool only if it was enrolled \
                     with wattle pool set.",
                    name
                ));
            }
        }
    }

    pub(super) fn uplift(&mut self, basis_points: u32) {
        let limit = self.plan.uplift_limit_bp.unwrap_or(UPLIFT_BP_MAX);
        self.raise(prices::review_uplift(basis_points, limit));
    }

    pub(super) fn lease(&mut self, id: PointId, from: DeliveryInterval, lease: Option<Lease>) {
        let registry = self.park.registry;
        let point = self.park.point(id).map(|row| &row.point);
        let old = point.map(|point| registry.lease(point, from));
        let Some(new) = lease.or(point.map(Lease::of)) else {
            return;
        };

        let changed = |term: fn(&Lease) -> Option<i64>| {
            term(&new).filter(|_| old.is_none_or(|old| term(&old) != term(&new)))
        };
        let loss = new
            .loss_bp
            .filter(|_| old.is_none_or(|old| old.loss_bp != new.loss_bp));
        self.raise(monthly_doubts(
            changed(|it| it.demand_price),
            loss,
            from,
            self.park,
        ));
        if let Some(fee) = changed(|it| Some(it.fee?.0)) {
            let terms = self.park.month_terms(from);
            let before = old.and_then(|it| it.fee.or(Some(terms?.prices.fee)));
            self.raise(fee_doubt(id, before, Money(fee)));
        }

        match point.zip(old) {
            Some((point, old)) => {
                self.affects(from, Impact::Replacement);
                self.lease_rows(point, from, &old, &new);
            }
            None => self.affects(from, Impact::Addition),
        }
    }

    fn price_rows(&mut self, change: &PriceChange, tariff: Option<TariffId>) {
        let text =
            |value: Option<i64>| value.map_or(ABSENT.to_owned(), |it| shown::price(Price(it)));
        let label = match tariff {
            Some(id) => tr!("Tariff {} applies from", id),
            None => tr!("Applies from"),
        };
        // A correction repeats its prices for the open months.
        let is_repeated = self.plan.preview.iter().any(|(own, _)| *own == label);
        if is_repeated && !self.plan.corrected_inputs.is_empty() {
            return;
        }
        self.show(label, self.park.time(change.effective));
        for row in &change.prices {
            self.change(row.label.clone(), text(row.old), text(row.new));
        }
        // The next version may be that of an earlier correction, which a new one does replace.
        if let Some(at) = change
            .until
            .filter(|_| self.plan.corrected_inputs.is_empty())
        {
            self.note(tr!(
                "The version that starts at {} is not replaced.",
                self.park.time(at)
            ));
        }
    }

    /// Monthly terms that start during a month apply only from the next one.
    fn late_start(&mut self, from: DeliveryInterval, change: &PriceChange) {
        let registry = self.park.registry;
        let offset = self.park.offset();
        if from >= change.effective || registry.month_close_from.is_none_or(|first| first >= from) {
            return;
        }
        let month = LocalMonth::of(from, offset);
        self.note(tr!(
            "{} keeps its current terms; the new terms apply from the next month",
            month
        ));
        let billing = registry.billing.as_ref().filter(|it| it.from <= from);
        if let Some((billing, (first, _))) = billing.zip(moment::of_month(month, offset)) {
            let first = time_argument(first.max(billing.from), offset);
            self.note(tr!(
                "To change {0} too, start at {1} and give a reason (--from, --reason).",
                month,
                first
            ));
        }
    }

    fn resale_terms(&mut self, from: DeliveryInterval, new: &BillingTerms) {
        let old = self.park.billing_terms(from);
        let uplifts =
            |lease: &BillingTerms| [lease.loss_bp, lease.average.map_or(0, |it| it.uplift_bp)];
        for (old, new) in uplifts(&old).into_iter().zip(uplifts(new)) {
            if old != new {
                self.uplift(new);
            }
        }
        if new.average.is_some() {
            self.note(tr!(
                "at the average price, night work and batteries lose their advantage, and demand \
                 charges, fees, tiers, the loss uplift and the resale cap do not apply"
            ));
        }
    }

    fn is_leased(&self, tariff: TariffId) -> bool {
        let mut all = self.statements.iter();
        all.any(|it| matches!(it, Statement::Lease(_, _, Some(lease)) if lease.tariff == tariff))
    }

    fn lease_rows(&mut self, point: &Point, from: DeliveryInterval, old: &Lease, new: &Lease) {
        let name = point_name(point.id);
        let monthly = self.park.month_terms(from);
        let monthly = monthly.map(|terms| terms.prices).unwrap_or_default();
        let loss_bp = self.park.billing_terms(from).loss_bp;
        let terms = |lease: &Lease| {
            let prices = lease.prices(monthly);
            [
                self.price_text(lease.tariff, from),
                shown::kwh(lease.connection_w.into()),
                shown::price(Price(prices.demand)),
                shown::yuan(prices.fee.0.into()),
                shown::percent(i128::from(lease.loss_bp.unwrap_or(loss_bp))),
            ]
        };
        let labels = [
            tr!("Energy price of {}", name),
            tr!("Connection rating of {}, kW", name),
            tr!("Demand price of {}, CNY/kW", name),
            tr!("Monthly fee of {}, CNY", name),
            tr!("Loss uplift of {}", name),
        ];
        let pairs = terms(old).into_iter().zip(terms(new));
        for (label, (old, new)) in labels.into_iter().zip(pairs) {
            self.change(label, old, new);
        }
    }

    /// A lease's price in words. Its tariff may be new in this plan.
    fn price_text(&self, id: TariffId, from: DeliveryInterval) -> String {
        let registry = self.park.registry;
        let records = self.plan.actions.iter().filter_map(|action| match action {
            Action::Record(record) => record.average_price().filter(|it| it.tariff == id),
            _ => None,
        });
        let formula = self.park.average(id);
        if let Some(formula) = records.chain(formula).next() {
            return leases::average(formula.uplift_bp);
        }
        let planned = self
            .statements
            .iter()
            .find_map(|statement| match statement {
                Statement::Prices(action) => match &**action {
                    Action::SetTariff { tariff, prices, .. } if *tariff == id => prices.price_min(),
                    _ => None,
                },
                _ => None,
            });
        let fixed = leases::fixed_price(id, registry, from).or(planned);
        fixed.map_or_else(|| tr!("tariff {}", id), shown::unit_price)
    }
}

fn fee_doubt(point: PointId, old: Option<Money>, new: Money) -> Option<Doubt> {
    let jumps = old.is_some_and(|old| old.0 > 0 && new.0 / FEE_FACTOR >= old.0);
    let text = tr!(
        "{0} looks like a typing error ({1})",
        shown::yuan(new.0.into()),
        tr!("Monthly fee of {}, CNY", point_name(point))
    );
    (new > FEE_MAX || jumps && new > USUAL_FEE_MAX)
        .then(|| Doubt::mistake(DoubtCode::ImplausiblePrice, text))
}
