//! The inputs of a correction, which can span several records.

use super::{Audience, RECORD_BYTES_MAX, Record};
use crate::event::Action;
use crate::hash::{Hash, sha256};
use bincode::{Decode, Encode};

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

impl Record {
    /// The actions that record a correction's inputs, in order.
    pub fn of_correction(inputs: &[u8]) -> Vec<Action> {
        let (evidence, count) = (sha256(&[inputs]), inputs.len().div_ceil(PART_BYTES));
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
    fn long_inputs_count_only_when_one_series_is_complete() {
        let inputs: Vec<u8> = (0..100_000u32).map(|it| (it % 251) as u8).collect();
        let record = |action| match action {
            Action::Record(record) => record,
            other => panic!("{other:?}"),
        };
        let parts: Vec<Record> = Record::of_correction(&inputs)
            .into_iter()
            .map(record)
            .collect();
        assert!(parts.len() == 4 && parts.iter().all(|part| part.check().is_ok()));
        let (hash, interrupted) = (sha256(&[&inputs]), &parts[..2]);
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
