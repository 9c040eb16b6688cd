//! The rule sets, prices and genesis of a new park.

use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::genesis::{FoundingBilling, GenesisBody};
use wattle_formats::keys::PublicKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{CarbonFactor, Participant, ParticipantId, RuleSet, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::invoice::MonthPrices;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Money, Price};

use crate::published::{self, PublishedTariff};

/// The default rule sets, in activation order. Each may depend on those before it.
pub const RULES: &[RuleSet] = &[
    RuleSet::FinalRuns,
    RuleSet::Fairness,
    RuleSet::MonthClose,
    RuleSet::Billing,
    RuleSet::Leases,
];
/// China Standard Time.
pub const UTC_OFFSET_MINUTES: i16 = 480;
/// The id of the tariff in the genesis.
pub const TARIFF: TariffId = TariffId(1);
/// Feed-in is Shanghai's coal benchmark price. The export and wheeling prices are assumptions.
pub const TERMS: ParkTerms = ParkTerms {
    feed_in: Price(415_500),
    export: Price(300_000),
    wheeling: Price(50_000),
};
/// The park operator's account. Its id is 0 so that tenants are numbered from 1.
pub const OPERATOR: ParticipantId = ParticipantId(0);
/// The name under which [`OPERATOR`] is registered.
pub const OPERATOR_NAME: &str = "park-operator";
/// Aliases of the operator's account in users' files, unless a participant has that name.
pub const OPERATOR_NAMES: [&str; 2] = [OPERATOR_NAME, "园区"];
/// Invoices state 13% VAT. Demand charges and fixed fees depend on the leases, so both are zero.
pub const MONTH_TERMS: MonthCloseTerms = MonthCloseTerms {
    prices: MonthPrices {
        demand: 0,
        fee: Money::ZERO,
        vat_basis_points: 1_300,
    },
    residue_owner: OPERATOR,
};

/// The public keys of the administrative roles.
#[derive(Debug, Clone, Copy)]
pub struct AdministrativeKeys {
    /// Signs registrations and prices.
    pub registrar: PublicKey,
    /// Signs deposits and withdrawals.
    pub treasurer: PublicKey,
    /// Has read access to everything.
    pub regulator: PublicKey,
}

/// The default rule sets that a genesis can name. [`crate::start`] activates the others.
pub fn founding_rules() -> Vec<RuleSet> {
    let mut rules = RULES.to_vec();
    rules.retain(|set| match set {
        RuleSet::FinalRuns | RuleSet::PriceIndex | RuleSet::Certificates | RuleSet::Fairness => {
            true
        }
        RuleSet::MonthClose | RuleSet::JointAuction | RuleSet::Billing | RuleSet::Leases => false,
    });
    rules.sort();
    rules
}

/// The billing terms in the genesis of a park that starts in the past. Such a park also needs all
/// of [`RULES`].
pub fn founding_billing() -> FoundingBilling {
    let landlord = Participant {
        id: OPERATOR,
        name: OPERATOR_NAME.to_owned(),
    };
    FoundingBilling::new(landlord, MONTH_TERMS.prices)
}

/// The newest built-in Shanghai two-part tariff, at 10 kV.
pub fn tariff() -> &'static PublishedTariff {
    published::newest("shanghai").expect("a Shanghai table is built in")
}

/// The grid emission factor of Shanghai's emissions trading scheme.
pub fn carbon_factor() -> CarbonFactor {
    CarbonFactor {
        name: "Shanghai ETS electricity factor".to_owned(),
        year: 2022,
        milligrams_per_kwh: 420_000,
        source: "沪环气〔2022〕34号".to_owned(),
    }
}

/// The default genesis, to be signed with [`founding_rules`].
pub fn genesis_body(
    name: &str,
    first_interval: DeliveryInterval,
    administrative_keys: AdministrativeKeys,
    nodes: Vec<NodeRecord>,
) -> GenesisBody {
    GenesisBody {
        version: 0,
        name: name.to_owned(),
        utc_offset_minutes: UTC_OFFSET_MINUTES,
        first_interval,
        registrar: administrative_keys.registrar,
        treasurer: administrative_keys.treasurer,
        regulator: administrative_keys.regulator,
        nodes,
        terms: TERMS,
        tariffs: vec![(TARIFF, tariff().workdays())],
        factor: carbon_factor(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_test_kit_founds_parks_with_the_default_rules() {
        assert_eq!(super::RULES, wattle_testkit::DEFAULT_RULES);
    }
}
