//! The `tr!` macro, with the syntax and the translators of the `tr` package. Wattle's packages
//! import this one under that name.
//!
//! The original macro passes a closure to a generic function, so the compiler instantiates four
//! functions for each of Wattle's thousands of messages. This one makes a single plain call.
//!
//! # What this package does not do
//! It holds no catalog and selects no language. `wattle-words` does both.

use std::fmt::Display;

use gettext_tr::internal::with_translator;
use gettext_tr::runtime_format::display_string;

pub use gettext_tr::{Translator, runtime_format, set_translator};

/// The values of a message's placeholders, each with its name or an empty one.
type Values<'a> = [(&'a str, &'a dyn Display)];

/// Translates a message, and fills in its placeholders.
///
/// `tr!("column" => "enrolled")` gives it a context, and `tr!("a day" | "{n} days" % count)` a
/// plural.
#[macro_export]
macro_rules! tr {
    ($text:tt) => { $crate::fixed(module_path!(), None, $text) };
    ($context:tt => $text:tt) => { $crate::fixed(module_path!(), Some($context), $text) };
    ($text:tt, $($values:tt)*) => {{
        $crate::filled(module_path!(), None, $text, $crate::values!($($values)*))
    }};
    ($context:tt => $text:tt, $($values:tt)*) => {{
        $crate::filled(module_path!(), Some($context), $text, $crate::values!($($values)*))
    }};
    ($one:tt | $many:tt % $count:expr $(, $($values:tt)*)?) => {{
        let n = $count;
        let values: &[(&str, &dyn ::std::fmt::Display)] = $crate::values!($($($values)*,)? n = n);
        $crate::counted(module_path!(), [$one, $many], n as u64, values)
    }};
}

#[doc(hidden)]
#[macro_export]
macro_rules! values {
    ($($values:tt)*) => { $crate::runtime_format!(@parse_args [] $($values)*) };
}

#[doc(hidden)]
#[inline(never)]
pub fn fixed(module: &'static str, context: Option<&str>, text: &str) -> String {
    with_translator(module, |it| it.translate(text, context).into_owned())
}

#[doc(hidden)]
#[inline(never)]
pub fn filled(
    module: &'static str,
    context: Option<&str>,
    text: &str,
    values: &Values<'_>,
) -> String {
    display_string(&fixed(module, context, text), values)
}

#[doc(hidden)]
#[inline(never)]
pub fn counted(module: &'static str, forms: [&str; 2], count: u64, values: &Values<'_>) -> String {
    let [one, many] = forms;
    let text = with_translator(module, |it| {
        it.ntranslate(count, one, many, None).into_owned()
    });
    display_string(&text, values)
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_form_gives_the_text_of_the_original_macro() {
        macro_rules! same {
            ($($message:tt)*) => {
                assert_eq!(tr!($($message)*), gettext_tr::tr!($($message)*))
            };
        }
        let name = "mill";

        same!("{{braces}} stay");
        same!("column" => "enrolled");
        same!("{1} and {0}, {{0}}", 1 + 1, name,);
        same!("column" => "{name} of {other}", name, other = 7);
        same!("a day" | "{n} days" % 1);
        same!("{0} has a day" | "{0} has {n} days" % 2 + 1, name);
    }
}
