//! The inputs of a correction, which can span several records, and the traces that it leaves.

use super::{Audience, RECORD_BYTES_MAX, Record};
use crate::event::Action;
use crate::hash::{Hash, sha256};
use crate::lease::Lease;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::point::PointId;

/// The largest inputs of one correction, which is enough for years of one meter's readings.
pub const CORRECTION_BYTES_MAX: usize = 16 << 20;
/// This leaves room for the other fields of a part.
const PART_BYTES: usize = RECORD_BYTES_MAX - 64;

#[derive(Debug, Encode, Decode)]
struct CorrectionPart {
    /// The SHA-256 of all parts, which the correction's notes cite.
    evidence: Hash,
    index: u32,
    is_last: bool,
    bytes: Vec<u8>,
}

/// A correction that no note of its last month cites. Later corrections still build on it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct UncitedCorrection {
    /// The hash of its inputs.
    pub evidence: Hash,
    /// The latest correction that it builds on.
    pub after: Option<Hash>,
}

impl Record {
    /// An [`UncitedCorrection`].
    pub(crate) const UNCITED_CORRECTION: u16 = 11;
    /// A point's lease that another one with the same start has replaced.
    pub(crate) const REPLACED_LEASE: u16 = 12;

    /// The action that keeps a correction in force without a note.
    pub fn of_uncited_correction(evidence: Hash, after: Option<Hash>) -> Action {
        let content = UncitedCorrection { evidence, after };
        Record::action(Audience::Everyone, Record::UNCITED_CORRECTION, &content)
    }

    /// The correction that this record keeps in force.
    pub fn uncited_correction(&self) -> Option<UncitedCorrection> {
        self.read_public(Record::UNCITED_CORRECTION)
    }

    /// The action that records a lease before it is overwritten in the ledger's state.
    pub fn of_replaced_lease(point: PointId, lease: Lease) -> Action {
        Record::action(Audience::Everyone, Record::REPLACED_LEASE, &(point, lease))
    }

    /// The replaced lease in this record.
    pub fn replaced_lease(&self) -> Option<(PointId, Lease)> {
        self.read_public(Record::REPLACED_LEASE)
    }

    /// The actions that record a correction's inputs, in order.
    pub fn of_correction(inputs: &[u8]) -> Vec<Action> {
        let evidence = sha256(&[inputs]);
        let count = inputs.len().div_ceil(PART_BYTES);
        let part = |(bytes, index): (&[u8], u32)| {
            let part = CorrectionPart {
                evidence,
                index,
                is_last: index as usize + 1 == count,
                bytes: bytes.to_vec(),
            };
            Record::action(Audience::Office, Record::CORRECTION, &part)
        };
        inputs.chunks(PART_BYTES).zip(0..).map(part).collect()
    }

    /// The evidence hash of the correction that this record is a part of.
    pub fn correction_evidence(&self) -> Option<Hash> {
        Some(self.read::<CorrectionPart>(Record::CORRECTION)?.evidence)
    }

    /// The inputs with this hash, from the first complete series among records in ledger order.
    pub fn correction<'a>(
        records: impl IntoIterator<Item = &'a Record>,
        evidence: Hash,
    ) -> Option<Vec<u8>> {
        let parts = records
            .into_iter()
            .filter_map(|record| record.read::<CorrectionPart>(Record::CORRECTION));
        let mut inputs = Vec::new();
        for part in parts.filter(|part| part.evidence == evidence) {
            if part.index == 0 || inputs.len() > CORRECTION_BYTES_MAX {
                inputs.clear();
            }
            inputs.extend(part.bytes);
            if part.is_last && sha256(&[&inputs]) == evidence {
                return Some(inputs);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn multi_record_correction_is_read_only_if_all_parts_are_present() {
        let inputs: Vec<u8> = (0..100_000u32).map(|index| (index % 251) as u8).collect();
        let record = |action| match action {
            Action::Record(record) => record,
            other => panic!("{other:?}"),
        };
        let parts: Vec<Record> = Record::of_correction(&inputs)
            .into_iter()
            .map(record)
            .collect();
        assert!(parts.len() == 4 && parts.iter().all(|part| part.check().is_ok()));
        let hash = sha256(&[&inputs]);
        let interrupted = &parts[..2];
        assert_eq!(Record::correction(interrupted, hash), None);
        assert_eq!(
            Record::correction(interrupted.iter().chain(&parts[3..]), hash),
            None
        );
        assert_eq!(
            Record::correction(interrupted.iter().chain(&parts), hash),
            Some(inputs)
        );
    }
}
