//! Strict parameter parsing. Errors name the missing, duplicate, unknown or malformed parameter.

use super::failure::Failure;
use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use std::fmt::Display;
use std::str::FromStr;
use wattle_client::api::UNKNOWN_PARAMETER;
use wattle_ordered::Map;

/// The value of a route's single path parameter.
pub(super) struct PathParameter(pub(super) String);

impl<S: Send + Sync> FromRequestParts<S> for PathParameter {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<PathParameter, Failure> {
        let named = Path::from_request_parts(parts, state).await;
        let named = named.map_err(|rejection| Failure::malformed(rejection.body_text()))?;
        Ok(PathParameter(named.0))
    }
}

/// Parses the value of a parameter, which the error calls `name`.
pub(super) fn parsed<T: FromStr<Err: Display>>(name: &str, text: &str) -> Result<T, Failure> {
    text.parse()
        .map_err(|error| Failure::malformed(format!("invalid {name} {text:?}: {error}")))
}

/// The parameters of one request.
pub(super) struct Parameters(Map<String, String>);

impl Parameters {
    /// Reads a query of which all names must be among `known`.
    pub(super) fn parse(query: Option<&str>, known: &[&str]) -> Result<Parameters, Failure> {
        let mut parameters = Map::new();
        for (name, value) in form_urlencoded::parse(query.unwrap_or_default().as_bytes()) {
            if !known.contains(&&*name) {
                return Err(Failure::malformed(format!(
                    "{UNKNOWN_PARAMETER} {name:?}; this endpoint accepts {}",
                    known.join(", ")
                )));
            }
            if parameters
                .insert(name.to_string(), value.into_owned())
                .is_some()
            {
                return Err(Failure::malformed(format!("duplicate parameter {name}")));
            }
        }
        Ok(Parameters(parameters))
    }

    /// A required query parameter.
    pub(super) fn required<T: FromStr<Err: Display>>(&self, name: &str) -> Result<T, Failure> {
        let value = self.optional(name)?;
        value.ok_or_else(|| Failure::malformed(format!("missing parameter {name}")))
    }

    /// An optional query parameter.
    pub(super) fn optional<T: FromStr<Err: Display>>(
        &self,
        name: &str,
    ) -> Result<Option<T>, Failure> {
        self.0.get(name).map(|text| parsed(name, text)).transpose()
    }

    /// Whether a parameter without a value is there.
    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(result: Result<Parameters, Failure>) -> String {
        format!("{:?}", result.err().unwrap())
    }

    #[test]
    fn unknown_duplicate_missing_or_invalid_query_parameters_are_rejected() {
        let known = ["from", "to"];
        let parameters = Parameters::parse(Some("fr%6Fm=%37&to="), &known).unwrap();
        assert_eq!(parameters.required::<u64>("from").unwrap(), 7);
        assert!(format!("{:?}", parameters.required::<u64>("to")).contains("invalid to"));
        assert!(parameters.has("to"));
        let none = Parameters::parse(None, &known).unwrap();
        assert!(format!("{:?}", none.required::<u64>("from")).contains("missing"));
        assert_eq!(none.optional::<u64>("from").unwrap(), None);
        assert!(failure(Parameters::parse(Some("fro=1"), &known)).contains("unknown"));
        assert!(failure(Parameters::parse(Some("to=1&to=2"), &known)).contains("duplicate"));
    }
}
