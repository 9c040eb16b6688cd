//! Why a check failed, as message templates and their values, so that it can be translated.

use std::fmt;

/// One or more messages in sequence. `Display` gives the English text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reason(Vec<(String, Vec<String>)>);

/// Creates a [`Reason`] from a template with numbered placeholders, which the compiler checks.
macro_rules! reason {
    ($template:literal $(, $value:expr)* $(,)?) => {{
        let _ = format_args!($template $(, $value)*);
        $crate::reason::Reason::new($template, vec![$($value.to_string()),*])
    }};
}
pub(crate) use reason;

impl Reason {
    pub(crate) fn new(template: &str, values: Vec<String>) -> Reason {
        Reason(vec![(template.to_owned(), values)])
    }

    pub(crate) fn append(&mut self, more: Reason) {
        self.0.extend(more.0);
    }

    /// Fills the values into the templates that `translate` returns.
    pub fn render(&self, translate: impl Fn(&str) -> String) -> String {
        let mut text = String::new();
        for (template, values) in &self.0 {
            for piece in translate(template).split_inclusive('}') {
                let filled = piece.rsplit_once('{').and_then(|(before, index)| {
                    let index: usize = index.strip_suffix('}')?.parse().ok()?;
                    Some([before, values.get(index)?])
                });
                text.extend(filled.unwrap_or([piece, ""]));
            }
        }
        text
    }
}

impl<T: AsRef<str>> From<T> for Reason {
    fn from(text: T) -> Reason {
        Reason::new(text.as_ref(), Vec::new())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.render(str::to_owned))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn failure_reason_arguments_that_contain_placeholders_survive_translation() {
        let reason = reason!("{0} of {1}", "a of {1}", 3);
        assert_eq!(reason.to_string(), "a of {1} of 3");
        assert_eq!(
            reason.render(|_| "{1} 中的 {0}".to_owned()),
            "3 中的 a of {1}"
        );
    }
}
