//! Runs a property of the order book, and checks that its cases traded.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::TestRunner;

/// `test` returns the number of fills in its case. Most properties also hold if every order is
/// rejected, so the cases together must have some.
pub(crate) fn holds_with_fills<S: Strategy>(
    cases: u32,
    strategy: S,
    test: impl Fn(S::Value) -> Result<usize, TestCaseError>,
) {
    let fills = Cell::new(0);
    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(cases)
    };
    let outcome = TestRunner::new(config).run(&strategy, |value| {
        fills.set(fills.get() + test(value)?);
        Ok(())
    });

    if let Err(failure) = outcome {
        panic!("{failure}");
    }
    assert!(fills.get() > 0, "none of the {cases} cases filled an order");
}
