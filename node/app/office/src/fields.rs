//! The fields of a submitted form.

use std::collections::BTreeMap;
use std::str::FromStr;

/// Values by name. A blank field counts as absent.
#[derive(Debug, Clone, Default)]
pub struct Fields(BTreeMap<String, String>);

impl Fields {
    /// Decodes a query string.
    pub fn decode(query: &[u8]) -> Fields {
        form_urlencoded::parse(query).fold(Fields::default(), |all, (name, value)| {
            all.with(&name, value.trim())
        })
    }

    /// A field's text.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// A field's value, if it is valid.
    pub fn parse<T: FromStr>(&self, name: &str) -> Option<T> {
        self.get(name)?.parse().ok()
    }

    /// The fields whose names have a prefix, without it.
    pub fn prefixed<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0
            .iter()
            .filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value.as_str())))
    }

    /// Sets a field, or removes it if the value is empty.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl ToString) -> Fields {
        match value.to_string() {
            value if value.is_empty() => self.0.remove(name),
            value => self.0.insert(name.to_owned(), value),
        };
        self
    }

    /// A path with these fields as its query.
    pub fn address(&self, path: &str) -> String {
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(&self.0)
            .finish();
        format!("{path}?{query}")
    }
}
