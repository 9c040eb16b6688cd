//! Activation of rule sets, and the park's edition.

use crate::ledger::Ledger;
use crate::{State, table_number};
use wattle_formats::edition::Editions;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::RuleSet;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;

impl State {
    /// Puts a rule set in force from an interval on.
    pub(crate) fn activate_rules(
        &mut self,
        rules: RuleSet,
        from: DeliveryInterval,
    ) -> Result<(), Rejection> {
        self.billing.check_activation(rules)?;
        match rules {
            RuleSet::FinalRuns => self.activate_final_runs(from),
            RuleSet::PriceIndex => self.activate_index(from),
            RuleSet::Certificates => self.activate_certificates(from),
            RuleSet::MonthClose => self.activate_month_close(from),
            RuleSet::JointAuction => self.activate_joint(from),
            RuleSet::Fairness => self.activate_fairness(from),
            RuleSet::Billing => self.activate_billing(from),
            RuleSet::Leases => self.activate_leases(from),
        }
    }

    /// Applies the genesis's billing terms and rule sets, as if the registrar had submitted them
    /// before the first gate closure.
    pub(crate) fn activate_founding(&mut self, genesis: &Genesis) {
        if let Some(billing) = genesis.billing() {
            self.register_participant(&billing.landlord)
                .and_then(|()| {
                    self.set_month_terms(genesis.body().first_interval, &billing.terms())
                })
                .expect("a genesis has a valid landlord and valid monthly prices");
        }
        for rules in genesis.rules() {
            self.activate_rules(*rules, genesis.body().first_interval)
                .expect("a genesis names only rule sets that a park can begin with");
        }
    }
}

/// Tables with the edition that a row in them implies. Older ledgers record no edition explicitly.
const TABLE_EDITIONS: [(u8, u32); 9] = [
    (table_number::CALENDARS, 2),
    (table_number::CALENDAR_TARIFFS, 2),
    (table_number::SPOT_TERMS, 3),
    (table_number::CAPACITY_PRICES, 3),
    (table_number::CONTRACTS, 3),
    (table_number::TRACE_TERMS, 3),
    (table_number::GRID_TERMS, 4),
    (table_number::GRID_LINES, 4),
    (table_number::RECOVERY_RECORDS, 5),
];

impl Ledger {
    /// The park's edition: the highest that the ledger has recorded or already depends on.
    pub fn edition(&self, editions: Editions) -> u32 {
        let tables = self.state.by_number();
        let used = TABLE_EDITIONS
            .iter()
            .filter(|(table, _)| tables[table].count() > 0);
        let rules = self.activated().map(|rules| editions.of_rules(rules));
        used.map(|(_, edition)| *edition)
            .chain(rules)
            .fold(self.members().edition(), u32::max)
    }

    /// The rule sets activated by the genesis or the registrar, including those that start later.
    /// Every node supports them: other nodes cannot parse that genesis, and an activation is
    /// admitted only once all nodes support it.
    pub fn activated(&self) -> impl Iterator<Item = RuleSet> {
        let state = &self.state;
        RuleSet::ALL.into_iter().filter(|rules| match rules {
            RuleSet::FinalRuns => state.runs.course().is_some(),
            RuleSet::PriceIndex => state.trading.index.is_activated(),
            RuleSet::Certificates => state.certificates.holdings.course().is_some(),
            RuleSet::MonthClose => state.months.from().is_some(),
            RuleSet::JointAuction => state.joint.course().is_some(),
            RuleSet::Fairness => state.fairness.from().is_some(),
            RuleSet::Billing => state.billing.from().is_some(),
            RuleSet::Leases => state.registry.leases().from().is_some(),
        })
    }
}
