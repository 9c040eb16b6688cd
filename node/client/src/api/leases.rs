//! Leases, and the records that explain tariffs.

use serde::{Deserialize, Serialize};
use wattle_formats::billing::Party;
use wattle_formats::codec;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::lease::Lease;
use wattle_formats::record::{
    AveragePrice, BandNames, DerivedEntry, LossBalance, PaymentOptions, ReadingRule, Record,
    SharedEnergy, SharingRule, UncitedCorrection, UtilityLines,
};
use wattle_formats::registration::{Point, Role, RuleSet, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;

use super::Registry;

/// The leases of a park that has activated their rules.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredLeases {
    /// The first interval under the lease rules.
    pub from: DeliveryInterval,
    /// Each point's versions with their first intervals, in order. Null ends a lease.
    pub versions: Vec<(PointId, DeliveryInterval, Option<Lease>)>,
    /// The formulas of average-price tariffs and each month's calculation, oldest first.
    pub average_prices: Vec<AveragePrice>,
    /// The first interval in which a demand price of zero also covers the capacity charge, the
    /// power factor adjustment and the excess demand charge. It needs edition 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inclusive_from: Option<DeliveryInterval>,
    /// The first interval in which no estimate changes what a register shows. It needs edition 8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registers_from: Option<DeliveryInterval>,
    /// Leases that were replaced by others with the same start, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced: Vec<(PointId, Lease)>,
    /// The rules for hand-read meters, earliest first. Absent before edition 9.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading_rules: Option<Vec<ReadingRule>>,
    /// The first interval under the rules of edition 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub solar_sharing_from: Option<DeliveryInterval>,
    /// The plants' own feed-in prices with their first intervals, in order. Null is the park's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub feed_in_prices: Vec<(PointId, DeliveryInterval, Option<Price>)>,
}

impl RegisteredLeases {
    /// The latest formula of a tariff, if it follows the utility's average price.
    pub fn average(&self, tariff: TariffId) -> Option<AveragePrice> {
        self.average_prices
            .iter()
            .rfind(|it| it.tariff == tariff)
            .copied()
    }
}

impl Registry {
    /// The leases, once their rules are activated.
    pub fn leases(&self) -> Option<&RegisteredLeases> {
        self.capacity.as_ref()?.leases.as_ref()
    }

    /// All activated rule sets. A node of version 0.11.0 leaves the lease rules out of `rules`.
    pub fn activated(&self) -> Option<Vec<RuleSet>> {
        let mut rules = self.rules.clone()?;
        if self.leases().is_some() && !rules.contains(&RuleSet::Leases) {
            rules.push(RuleSet::Leases);
        }
        Some(rules)
    }

    /// A point's tariff, rating and own prices in an interval.
    pub fn lease(&self, point: &Point, at: DeliveryInterval) -> Lease {
        let versions = self.leases().map_or(&[][..], |it| &it.versions);
        let later = versions.partition_point(|(id, from, _)| (*id, *from) <= (point.id, at));
        let own = versions[..later].last().filter(|(id, ..)| *id == point.id);
        own.and_then(|(.., lease)| *lease)
            .unwrap_or(Lease::of(point))
    }

    /// A point's demand price, fee and VAT rate in the month with this first and last interval.
    pub fn month_prices(
        &self,
        point: PointId,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Option<MonthPrices> {
        let park = self.month_terms.iter().rfind(|row| row.from <= first)?;
        let point = self.points.iter().find(|row| row.point.id == point)?;
        Some(self.lease(&point.point, last).prices(park.terms.prices))
    }

    /// The stored names of tariff bands, oldest first.
    pub fn band_names(&self) -> &[BandNames] {
        self.capacity.as_ref().map_or(&[], |it| &it.band_names)
    }

    /// Whether a demand price of zero makes a lease inclusive in an interval.
    pub fn allows_inclusive(&self, at: DeliveryInterval) -> bool {
        self.leases()
            .and_then(|it| it.inclusive_from)
            .is_some_and(|from| from <= at)
    }

    /// Whether an interval is under the register rules of edition 8.
    pub fn keeps_registers(&self, at: DeliveryInterval) -> bool {
        self.leases()
            .is_some_and(|it| it.from <= at && it.registers_from.is_some_and(|from| from <= at))
    }

    /// Whether an interval is under the rules of edition 10.
    pub fn shares_solar(&self, at: DeliveryInterval) -> bool {
        self.leases()
            .is_some_and(|it| it.from <= at && it.solar_sharing_from.is_some_and(|from| from <= at))
    }

    /// A plant's own feed-in price, if it has one.
    pub fn own_feed_in(&self, point: PointId, at: DeliveryInterval) -> Option<Price> {
        let versions = &self.leases()?.feed_in_prices;
        versions.iter().rfind(|it| it.0 == point && it.1 <= at)?.2
    }

    /// The park's prices as they apply to one point.
    pub fn terms_of(&self, point: PointId, at: DeliveryInterval, genesis: &Genesis) -> ParkTerms {
        let park = self.price_schedule(genesis).terms(at);
        ParkTerms {
            feed_in: park.feed_in_of(self.own_feed_in(point, at)),
            ..park
        }
    }

    /// The rating of a point's plant in watts, with any correction.
    pub fn plant_rating(&self, point: &Point) -> u32 {
        let corrections = self.capacity.iter().flat_map(|it| &it.plant_ratings);
        let latest = corrections.rev().find(|it| it.0 == point.id);
        latest.map_or(point.generation_w, |it| it.1)
    }

    /// The day on which the park reads its meters by hand, unless that is the first.
    pub fn reading_day(&self) -> Option<u8> {
        self.capacity.as_ref()?.reading_day.filter(|day| *day > 1)
    }

    /// The rules for hand-read meters, earliest first. `None` before edition 9.
    pub fn reading_rules(&self) -> Option<&[ReadingRule]> {
        self.leases()?.reading_rules.as_deref()
    }

    /// The rule for hand-read meters in an interval's month.
    pub fn reading_rule(&self, at: DeliveryInterval) -> Option<ReadingRule> {
        self.reading_rules()?
            .iter()
            .rfind(|it| it.from <= at)
            .copied()
    }

    /// The moved readings, and the time-of-use hours that followed a tariff.
    pub fn derived_entries(&self) -> &[DerivedEntry] {
        self.capacity.as_ref().map_or(&[], |it| &it.derived_entries)
    }

    /// The corrections that no note of their last month cites, oldest first.
    pub fn uncited_corrections(&self) -> &[UncitedCorrection] {
        self.capacity
            .as_ref()
            .map_or(&[], |it| &it.uncited_corrections)
    }

    /// The shared energy rule of a month, or `None` if nothing is shared.
    pub fn sharing_rule(&self, month: LocalMonth) -> Option<&SharingRule> {
        let mut rules = self.capacity.as_ref()?.sharing_rules.iter();
        rules.rfind(|it| it.from <= month).filter(|it| it.is_on())
    }

    /// The latest calculation of each month's shared energy.
    pub fn shared_energy(&self) -> &[SharedEnergy] {
        self.capacity.as_ref().map_or(&[], |it| &it.shared_energy)
    }

    /// The latest calculation of one month's shared energy.
    pub fn shared_energy_of(&self, month: LocalMonth) -> Option<SharedEnergy> {
        let mut all = self.shared_energy().iter().copied();
        all.find(|it| it.month == month)
    }

    /// The account of shared losses in each month that has one.
    pub fn loss_balances(&self) -> &[LossBalance] {
        self.capacity.as_ref().map_or(&[], |it| &it.loss_balances)
    }

    /// The account of shared losses in one month.
    pub fn loss_balance_of(&self, month: LocalMonth) -> Option<LossBalance> {
        let mut all = self.loss_balances().iter().copied();
        all.find(|it| it.month == month)
    }

    /// The latest lines of each month's utility bill, oldest month first.
    pub fn utility_lines(&self) -> &[UtilityLines] {
        self.capacity.as_ref().map_or(&[], |it| &it.utility_lines)
    }

    /// Whether a month is billed at the prices of its utility bill, which are not recorded yet.
    pub fn awaits_utility_prices(&self, month: LocalMonth) -> bool {
        let latest = self.utility_lines().iter().rfind(|it| it.month <= month);
        latest.is_some_and(|it| it.surcharge.is_some() && (it.month < month || !it.has_prices()))
    }

    /// Whether these details are the seller's latest published ones.
    pub fn has_published(&self, seller: &Party) -> bool {
        self.capacity.as_ref().and_then(|it| it.seller) == Some(digest(seller))
    }

    /// Copies the data that comes only from office records, from another registry of the same park.
    pub fn copy_records(&mut self, other: &Registry) {
        let Some(other) = &other.capacity else { return };
        let own = self.capacity.get_or_insert_default();
        own.band_names.clone_from(&other.band_names);
        own.plant_ratings.clone_from(&other.plant_ratings);
        own.derived_entries.clone_from(&other.derived_entries);
        own.sharing_rules.clone_from(&other.sharing_rules);
        own.shared_energy.clone_from(&other.shared_energy);
        own.loss_balances.clone_from(&other.loss_balances);
        own.utility_lines.clone_from(&other.utility_lines);
        own.payment_options.clone_from(&other.payment_options);
        (own.reading_day, own.seller) = (other.reading_day, other.seller);
        if let Some((own, other)) = own.leases.as_mut().zip(other.leases.as_ref()) {
            own.average_prices.clone_from(&other.average_prices);
        }
    }

    /// Records the activation of the lease rules while a registry is being built.
    pub fn start_leases(&mut self, from: DeliveryInterval) -> &mut RegisteredLeases {
        let leases = self
            .capacity
            .get_or_insert_default()
            .leases
            .get_or_insert_default();
        leases.from = from;
        leases
    }

    /// The merchant code and the phone number that bills show.
    pub fn payment_options(&self) -> PaymentOptions {
        let options = self
            .capacity
            .as_ref()
            .and_then(|it| it.payment_options.clone());
        options.unwrap_or_default()
    }

    /// Adds a public record whose effect depends on the role of its signer.
    pub fn add_signed_record(&mut self, record: &Record, signer: Role) {
        if let Some(options) = record.payment_options(signer) {
            self.capacity.get_or_insert_default().payment_options = Some(options);
        }
    }

    /// Adds a public record while a registry is being built.
    pub fn add_record(&mut self, record: &Record) {
        if let Some(day) = record.reading_day() {
            self.capacity.get_or_insert_default().reading_day = Some(day);
        }
        if let Some(seller) = record.seller() {
            self.capacity.get_or_insert_default().seller = Some(digest(&seller));
        }
        for entry in record.derived_entries() {
            let all = &mut self.capacity.get_or_insert_default().derived_entries;
            if entry.cancels(&entry) {
                all.retain(|it| !entry.cancels(it));
            }
            all.push(entry);
        }
        if let Some(correction) = record.uncited_correction() {
            self.capacity
                .get_or_insert_default()
                .uncited_corrections
                .push(correction);
        }
        if let Some(rule) = record.sharing_rule() {
            let all = &mut self.capacity.get_or_insert_default().sharing_rules;
            all.retain(|it| it.from < rule.from);
            all.push(rule);
        }
        if let Some(shared) = record.shared_energy() {
            let capacity = self.capacity.get_or_insert_default();
            capacity.loss_balances.retain(|it| it.month != shared.month);
            let all = &mut capacity.shared_energy;
            all.retain(|it| it.month != shared.month);
            all.extend(Some(shared).filter(|it| !it.is_withdrawal()));
        }
        if let Some(balance) = record.loss_balance() {
            let all = &mut self.capacity.get_or_insert_default().loss_balances;
            all.retain(|it| it.month != balance.month);
            all.push(balance);
        }
        if let Some(lines) = record.utility_lines() {
            let all = &mut self.capacity.get_or_insert_default().utility_lines;
            all.retain(|it| it.month != lines.month);
            all.insert(all.partition_point(|it| it.month < lines.month), lines);
        }
        if let Some(rating) = record.plant_rating() {
            let all = &mut self.capacity.get_or_insert_default().plant_ratings;
            all.push((rating.point, rating.watts));
        }
        if let Some(names) = record.band_names() {
            self.capacity.get_or_insert_default().band_names.push(names);
        }
        if let Some(leases) = self.capacity.as_mut().and_then(|it| it.leases.as_mut()) {
            leases.average_prices.extend(record.average_price());
            leases.replaced.extend(record.replaced_lease());
        }
    }
}

/// The registry holds only this hash of the seller's details, which include a bank account.
fn digest(seller: &Party) -> Hash {
    sha256(&[&codec::encode(seller)])
}
