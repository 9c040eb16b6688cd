//! A join token: `NODE.SECRET.PIN@HOST:PORT`.

use std::fmt;
use std::str::FromStr;

use tr::tr;
use wattle_formats::hash::sha256;

/// Hexadecimal digits of a secret, and of the hash of the office's certificate.
pub(super) const SECRET_DIGITS: usize = 20;
const PIN_DIGITS: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Token {
    /// The ID that the machine's node gets.
    pub(crate) node: u64,
    pub(crate) secret: String,
    pub(super) pin: String,
    pub(super) office: String,
}

pub(super) fn pin_of(certificate: &[u8]) -> String {
    sha256(&[certificate]).to_string()[..PIN_DIGITS].to_owned()
}

impl fmt::Display for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{}.{}.{}@{}",
            self.node, self.secret, self.pin, self.office
        )
    }
}

impl FromStr for Token {
    type Err = String;

    fn from_str(text: &str) -> Result<Token, String> {
        let parse = || {
            let (head, office) = text.trim().split_once('@')?;
            let [node, secret, pin] = head.split('.').collect::<Vec<_>>()[..] else {
                return None;
            };
            let is_whole = (secret.len(), pin.len()) == (SECRET_DIGITS, PIN_DIGITS)
                && wattle_client::is_host_and_port(office);
            Some(Token {
                node: node.parse().ok().filter(|node| *node > 0 && is_whole)?,
                secret: secret.to_lowercase(),
                pin: pin.to_lowercase(),
                office: office.to_owned(),
            })
        };
        parse().ok_or_else(|| {
            tr!("the token is incomplete; copy all of it from the office's computer")
        })
    }
}
