//! Only `ParkFigures` multiplies a park's import by an emission factor.

use super::{none, program, root, sources};

const READERS: &[&str] = &[
    "ledger/analysis/",
    "node/src/api/",
    "node/app/pages/",
    "node/app/reports/",
    "cli/src/regulator/",
    "cli/verdict/",
    "cli/verifier/",
    "cli/region/",
];

/// The products that weigh something else, by a part of their line.
const OTHER_PRODUCTS: &[&str] = &[
    // A tenant's purchases, and its savings.
    "taken * factor",
    "rest * factor",
    "purchased * self.factor",
    "totals.day.purchased() * factor",
    "of.taken * i128::from(self.location_mg)",
    "of.rest * i128::from(self.market_mg)",
    "self.purchased_wh * i128::from(factors.location_mg)",
    "self.uncovered_wh * i128::from(factors.market_mg)",
    "outside * i128::from(factors.location_mg)",
    "self.bought.0) * i128::from(factor)",
    // What a day's solar energy avoided.
    "it.green?) * i128::from(it.milligrams_per_kwh)",
    // The indicators of a zero-carbon park have a factor of their own.
    "FOSSIL_FACTOR",
    // These are no emission factors.
    "REUSE_FACTOR",
    "part.totals.as_ref()?).saturating_mul(factor)",
    "part.previous?.saturating_mul(factor)",
    "(value * factor).round()",
];

fn weighs_energy(line: &str) -> bool {
    let is_product = line.contains(" * ") || line.contains("_mul(");
    let names = ["factor", "FACTOR", "_mg", "mg_per_kwh", "milligrams"];
    is_product && names.iter().any(|it| line.contains(it))
}

#[test]
fn no_report_page_or_regional_table_multiplies_a_parks_total_by_a_factor() {
    assert!(weighs_energy(
        "import.map(|it| it * i128::from(factors.location_mg))"
    ));

    let sources = sources(&root());
    let is_own =
        |line: &str| weighs_energy(line) && !OTHER_PRODUCTS.iter().any(|it| line.contains(it));
    let found = program(&sources, READERS).flat_map(|it| it.find(is_own));
    none("take the CO₂ from ParkFigures", found.collect());
}
