//! Which versions of a node this program works with.

use std::fmt;
use std::str::FromStr;

/// A release, such as `0.11.0`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version([u32; 3]);

impl Version {
    /// The oldest node that this program works with, as a client or as a peer.
    pub const OLDEST_NODE: Version = Version([0, 11, 0]);

    /// This program's version.
    pub fn current() -> Version {
        let version = env!("CARGO_PKG_VERSION").parse();
        version.expect("Cargo requires three numbers")
    }
}

/// A text that is not a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid version: expected three numbers, such as 0.11.0")]
pub struct InvalidVersion;

impl FromStr for Version {
    type Err = InvalidVersion;

    /// Ignores what follows the numbers, as in `0.12.0-rc.1` or `0.11.0 (3f2a9c81d0be)`.
    fn from_str(text: &str) -> Result<Version, InvalidVersion> {
        let release = text.split(['-', '+', ' ']).next().unwrap_or_default();
        let numbers: Result<Vec<u32>, _> = release.split('.').map(str::parse).collect();
        let numbers = numbers.ok().and_then(|numbers| numbers.try_into().ok());
        numbers.map(Version).ok_or(InvalidVersion)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(formatter, "{major}.{minor}.{patch}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        let version = |text: &str| text.parse::<Version>();
        assert!(version("0.9.0").unwrap() < Version::OLDEST_NODE);
        assert!(version("0.100.0").unwrap() > Version::OLDEST_NODE);
        assert!(Version::current() >= Version::OLDEST_NODE);
        for text in ["0.11.0", "0.11.0-rc.1", "0.11.0 (3f2a9c81d0be)"] {
            assert_eq!(version(text), Ok(Version::OLDEST_NODE));
        }
        for text in ["", "1", "0.11", "0.11.0.1", "0.x.0"] {
            assert_eq!(version(text), Err(InvalidVersion));
        }
    }
}
