//! The command-line names of rule sets.

use clap::ValueEnum;
use tr::tr;
use wattle_formats::registration::RuleSet;

/// A set of rules.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum RulesArg {
    /// Final settlement in the month after delivery; meter keys are frozen for double-signing
    FinalRuns,
    /// A price index for each local delivery day
    PriceIndex,
    /// Certificate transfers, consumption matching, expiry and 1,000 kWh units
    Certificates,
    /// Demand charges, fees and bills at month close; payouts in whole fen
    MonthClose,
    /// A day-ahead auction at noon; takes effect at the start of a local day
    JointAuction,
    /// Prices that tenants cannot influence with their own limits, and estimates reconciled with
    /// the next reading; requires final-runs
    Fairness,
    /// Drafts, approval, corrections, sub-meters and solar contracts; by default from next month
    Billing,
    /// Leases per metering point, and a market that follows the meters; by default from next month
    Leases,
}

impl RulesArg {
    /// A rule set's command-line name.
    pub(crate) fn name(rules: RuleSet) -> String {
        let mut all = RulesArg::value_variants().iter();
        let arg = all.find(|arg| RuleSet::from(**arg) == rules);
        let value = arg.and_then(RulesArg::to_possible_value);
        value.map_or_else(String::new, |value| value.get_name().to_owned())
    }
}

impl From<RulesArg> for RuleSet {
    fn from(rules: RulesArg) -> RuleSet {
        match rules {
            RulesArg::FinalRuns => RuleSet::FinalRuns,
            RulesArg::PriceIndex => RuleSet::PriceIndex,
            RulesArg::Certificates => RuleSet::Certificates,
            RulesArg::MonthClose => RuleSet::MonthClose,
            RulesArg::JointAuction => RuleSet::JointAuction,
            RulesArg::Fairness => RuleSet::Fairness,
            RulesArg::Billing => RuleSet::Billing,
            RulesArg::Leases => RuleSet::Leases,
        }
    }
}

/// Parses an initial rule set, or `none`. The genesis validates whether a park can start with it,
/// and explains a rejection.
pub(crate) fn founding(text: &str) -> Result<Option<RuleSet>, String> {
    if text == "none" {
        return Ok(None);
    }
    let rules = RulesArg::from_str(text, false).map_err(|_| {
        tr!(
            "unknown rule set {}; use final-runs, fairness, price-index, certificates or \
             none",
            format!("{text:?}")
        )
    })?;
    Ok(Some(rules.into()))
}
