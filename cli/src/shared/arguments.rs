//! Options and values that several command groups take.

pub(crate) mod declaration;
pub(crate) mod formula;
pub(crate) mod lease_terms;
pub(crate) mod order_name;
pub(crate) mod participant;
pub(crate) mod point;
pub(crate) mod resale_limit;
pub(crate) mod rule_sets;
pub(crate) mod schedule;
pub(crate) mod time_argument;
pub(crate) mod typed_tariff;
pub(crate) mod values;
pub(crate) mod witness_view;
