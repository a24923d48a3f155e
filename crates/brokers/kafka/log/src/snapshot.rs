//! Encodes and decodes producer snapshots, which preserve producer state when earlier segments are deleted
//! (KAFKA-7190). A CRC detects a torn snapshot, which is then ignored (KAFKA-9892).

use std::collections::BTreeMap;

use crate::ProducerStates;
use crate::producers::{ProducerState, SequencedBatch};
use crate::transactions::Transactions;

/// The format version that holds only producers.
const VERSION_WITHOUT_TRANSACTIONS: u16 = 0;
/// The format version that adds open transactions and coordinator epochs after the producers.
const VERSION_WITH_TRANSACTIONS: u16 = 1;
const HEADER_LENGTH: usize = 6;

/// Encodes the version, a CRC-32C of the rest, then the producers in order of id.
pub(crate) fn encode(producers: &ProducerStates) -> Vec<u8> {
    let mut bytes = vec![0; HEADER_LENGTH];
    let version =
        if producers.transactions.is_empty() { VERSION_WITHOUT_TRANSACTIONS } else { VERSION_WITH_TRANSACTIONS };
    bytes[..2].copy_from_slice(&version.to_be_bytes());
    bytes.extend_from_slice(&(producers.iter().len() as u32).to_be_bytes());
    for (id, state) in producers.iter() {
        bytes.extend_from_slice(&id.to_be_bytes());
        bytes.extend_from_slice(&state.epoch.to_be_bytes());
        bytes.extend_from_slice(&state.last_timestamp.to_be_bytes());
        bytes.push(state.batches().len() as u8);
        for batch in state.batches() {
            bytes.extend_from_slice(&batch.first_sequence.to_be_bytes());
            bytes.extend_from_slice(&batch.last_sequence.to_be_bytes());
            bytes.extend_from_slice(&batch.base_offset.to_be_bytes());
            bytes.extend_from_slice(&batch.last_offset.to_be_bytes());
            bytes.extend_from_slice(&batch.timestamp.to_be_bytes());
        }
    }
    if version == VERSION_WITH_TRANSACTIONS {
        let (open, coordinator_epochs) = producers.transactions.parts();
        bytes.extend_from_slice(&(open.len() as u32).to_be_bytes());
        for (first, producer) in open {
            bytes.extend_from_slice(&first.to_be_bytes());
            bytes.extend_from_slice(&producer.to_be_bytes());
        }
        bytes.extend_from_slice(&(coordinator_epochs.len() as u32).to_be_bytes());
        for (producer, epoch) in coordinator_epochs {
            bytes.extend_from_slice(&producer.to_be_bytes());
            bytes.extend_from_slice(&epoch.to_be_bytes());
        }
    }
    let crc = crc32c::crc32c(&bytes[HEADER_LENGTH..]);
    bytes[2..HEADER_LENGTH].copy_from_slice(&crc.to_be_bytes());
    bytes
}

/// Returns `None` if the snapshot is truncated or corrupt.
pub(crate) fn decode(bytes: &[u8]) -> Option<ProducerStates> {
    let mut reader = Reader(bytes);
    let version = u16::from_be_bytes(reader.take()?);
    let crc = u32::from_be_bytes(reader.take()?);
    if version > VERSION_WITH_TRANSACTIONS || crc != crc32c::crc32c(reader.0) {
        return None;
    }
    let mut producers = ProducerStates::default();
    for _ in 0..u32::from_be_bytes(reader.take()?) {
        let id = i64::from_be_bytes(reader.take()?);
        let epoch = i16::from_be_bytes(reader.take()?);
        let mut state = ProducerState::new(epoch, i64::from_be_bytes(reader.take()?));
        for _ in 0..u8::from_be_bytes(reader.take()?) {
            state.add_batch(SequencedBatch {
                first_sequence: i32::from_be_bytes(reader.take()?),
                last_sequence: i32::from_be_bytes(reader.take()?),
                base_offset: i64::from_be_bytes(reader.take()?),
                last_offset: i64::from_be_bytes(reader.take()?),
                timestamp: i64::from_be_bytes(reader.take()?),
            });
        }
        producers.insert(id, state);
    }
    if version == VERSION_WITH_TRANSACTIONS {
        let (mut open, mut coordinator_epochs) = (BTreeMap::new(), BTreeMap::new());
        for _ in 0..u32::from_be_bytes(reader.take()?) {
            open.insert(i64::from_be_bytes(reader.take()?), i64::from_be_bytes(reader.take()?));
        }
        for _ in 0..u32::from_be_bytes(reader.take()?) {
            coordinator_epochs.insert(i64::from_be_bytes(reader.take()?), i32::from_be_bytes(reader.take()?));
        }
        producers.transactions = Transactions::from_parts(open, coordinator_epochs);
    }
    reader.0.is_empty().then_some(producers)
}

struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (first, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn some_producers() -> ProducerStates {
        let mut producers = ProducerStates::default();
        for id in 0..3 {
            let mut state = ProducerState::new(id as i16, 1000 + id);
            for n in 0..=id {
                let (sequence, offset) = (n as i32 * 10, n * 100);
                state.add_batch(SequencedBatch {
                    first_sequence: sequence,
                    last_sequence: sequence + 9,
                    base_offset: offset,
                    last_offset: offset + 9,
                    timestamp: 5,
                });
            }
            producers.insert(id, state);
        }
        producers
    }

    #[test]
    fn a_snapshot_with_transactions_round_trips_and_one_without_has_version_0() {
        assert_eq!(encode(&some_producers())[..2], [0, 0]);
        let mut producers = some_producers();
        producers.transactions = Transactions::from_parts(BTreeMap::from([(7, 1)]), BTreeMap::from([(2, 5)]));
        assert_eq!(decode(&encode(&producers)), Some(producers));
    }

    #[test]
    fn a_snapshot_reads_back_as_it_was_written() {
        assert_eq!(decode(&encode(&some_producers())), Some(some_producers()));
        assert_eq!(decode(&encode(&ProducerStates::default())), Some(ProducerStates::default()));
    }

    #[test]
    fn a_torn_or_corrupt_snapshot_is_ignored() {
        let encoded = encode(&some_producers());
        for length in 0..encoded.len() {
            assert_eq!(decode(&encoded[..length]), None, "cut at {length}");
            let mut zeroed = encoded.clone();
            zeroed[length..].fill(0);
            if zeroed != encoded {
                assert_eq!(decode(&zeroed), None, "zeros from {length}");
            }
            let mut flipped = encoded.clone();
            flipped[length] ^= 1;
            assert_eq!(decode(&flipped), None, "bit flipped at {length}");
        }
    }
}
