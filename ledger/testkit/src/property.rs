//! Property tests that fail if their interesting cases never occur.
//!
//! Most properties also hold for input that is rejected, or in which nothing trades. A test in
//! [`properties!`](crate::properties) names the cases that matter with [`occurs`].

use std::cell::RefCell;
use std::collections::BTreeMap;

thread_local! {
    /// How often each case has occurred in this thread's test.
    static COUNTS: RefCell<BTreeMap<&'static str, u64>> = const { RefCell::new(BTreeMap::new()) };
}

/// Like `proptest!`, but each test also fails unless it names a case with
/// [`occurs`](crate::property::occurs), and all that it names occur.
#[macro_export]
macro_rules! properties {
    (
        #![proptest_config($config:expr)]
        $($(#[$meta:meta])* fn $name:ident($($parameters:tt)*) $body:block)*
    ) => {$(
        $(#[$meta])*
        fn $name() {
            ::proptest::proptest! {
                #![proptest_config($config)]
                fn $name($($parameters)*) $body
            }
            $crate::property::assert_cases_occur($name);
        }
    )*};
    ($($tests:tt)*) => {
        $crate::properties! {
            #![proptest_config(::proptest::test_runner::Config::default())]
            $($tests)*
        }
    };
}

/// Names an interesting case, and says whether the present input is one.
pub fn occurs(case: &'static str, is_present: bool) {
    COUNTS.with_borrow_mut(|counts| *counts.entry(case).or_default() += u64::from(is_present));
}

/// Runs a test.
///
/// # Panics
/// If it names no case, or one that never occurs.
pub fn assert_cases_occur(test: impl FnOnce()) {
    COUNTS.take();
    test();

    let counts = COUNTS.take();
    assert!(!counts.is_empty(), "the property names no interesting case");
    assert!(
        counts.values().all(|it| *it > 0),
        "an interesting case never occurred: {counts:?}"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "never occurred")]
    fn a_property_without_its_interesting_case_fails() {
        assert_cases_occur(|| {
            occurs("a rejection", true);
            occurs("a trade", false);
        });
    }
}
