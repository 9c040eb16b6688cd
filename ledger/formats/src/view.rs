//! One participant's view of a log: all hash tiles, and the leaves visible to that participant.
//!
//! A view is a self-contained folder. It has the `checkpoint` and hash tiles of a full export. In
//! place of entry bundles, it has the file [`HEADER_PATH`] and the parts [`part_path`], which hold
//! the view's leaves with their indices (formats.md, section 14). The root can be recomputed from
//! the hash tiles, and each leaf must match the hash at its index, so no leaf can be forged.
//! `wattle_verify::view` checks this.

mod concerns;
mod make;
mod part;

pub use crate::holders::{Holders as Registry, gather};
pub use concerns::EntryAudience;
pub use make::{MakeError, WrittenView, make};
pub use part::{PART_BYTES_MAX, PartError, PartWriter, Record, parse_part};

use crate::log::text::parse_decimal;
use crate::registration::ParticipantId;

/// The file that makes a folder a view.
pub const HEADER_PATH: &str = "view";
/// The longest header that is read.
pub const HEADER_BYTES_MAX: usize = 128;

const FIRST_LINE: &str = "wattle/view/v0";

/// The path of a part of the view's leaves, from 0.
pub fn part_path(number: u64) -> String {
    format!("own/{number}")
}

/// The content of the `view` file: the view's participant and size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    /// Whose view it is.
    pub participant: ParticipantId,
    /// Leaves in it.
    pub leaves: u64,
    /// Parts that hold them.
    pub parts: u64,
}

/// A view's header is malformed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid view header: expected the four lines wattle/view/v0, participant, leaves and parts; \
     request a new copy of the view"
)]
pub struct HeaderError;

impl Header {
    /// Parses the file, accepting only the canonical form.
    ///
    /// # Errors
    /// [`HeaderError`].
    pub fn parse(bytes: &[u8]) -> Result<Header, HeaderError> {
        let text = std::str::from_utf8(bytes).map_err(|_| HeaderError)?;
        let text = text.strip_suffix('\n').ok_or(HeaderError)?;
        let mut lines = text.split('\n');
        let number = |lines: &mut std::str::Split<'_, char>| {
            let line = lines.next().ok_or(HeaderError)?;
            parse_decimal(line).ok_or(HeaderError)
        };
        if lines.next() != Some(FIRST_LINE) {
            return Err(HeaderError);
        }
        let participant = u32::try_from(number(&mut lines)?).map_err(|_| HeaderError)?;
        let header = Header {
            participant: ParticipantId(participant),
            leaves: number(&mut lines)?,
            parts: number(&mut lines)?,
        };
        match lines.next() {
            None => Ok(header),
            Some(_) => Err(HeaderError),
        }
    }
}

impl std::fmt::Display for Header {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let participant = self.participant.0;
        let leaves = self.leaves;
        let parts = self.parts;
        writeln!(formatter, "{FIRST_LINE}\n{participant}\n{leaves}\n{parts}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_header_parses_only_in_canonical_form() {
        let header = Header {
            participant: ParticipantId(3),
            leaves: 1_200,
            parts: 1,
        };
        let text = "wattle/view/v0\n3\n1200\n1\n";
        assert_eq!(header.to_string(), text);
        assert_eq!(Header::parse(text.as_bytes()), Ok(header));
        for other in [
            "",
            "wattle/view/v0\n3\n1200\n1",
            "wattle/view/v0\n3\n1200\n",
            "wattle/view/v0\n3\n1200\n1\n\n",
            "wattle/view/v0\n03\n1200\n1\n",
            "wattle/view/v0\n3\n1200\n1\n9\n",
            "wattle/view/v0\n4294967296\n1200\n1\n",
            "wattle/view/v0\r\n3\n1200\n1\n",
            "wattle/view/v1\n3\n1200\n1\n",
        ] {
            assert_eq!(
                Header::parse(other.as_bytes()),
                Err(HeaderError),
                "{other:?}"
            );
        }
    }
}
