//! The stored state of one partition of a share group, and its changes.

use uuid::Uuid;
use wire::kafka::ErrorCode;

/// The start offset before a partition's leader has chosen one, and the value of a field that an update leaves alone.
pub const UNSET_OFFSET: i64 = -1;

/// Identifies a share group's state of one partition.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SharePartitionKey {
    pub group: String,
    pub topic_id: Uuid,
    pub partition: i32,
}

impl SharePartitionKey {
    /// The key of FindCoordinator, whose hash selects the partition of `__share_group_state`: `group:topicId:partition`.
    pub fn coordinator_key(&self) -> String {
        const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        // Kafka prints an id as 22 digits of URL-safe Base64, of which the last has only 2 bits.
        let bits = self.topic_id.as_u128();
        let digits = (0..21).map(|index| bits >> (122 - 6 * index)).chain([bits << 4]);
        let id: String = digits.map(|digit| char::from(ALPHABET[(digit & 63) as usize])).collect();
        format!("{}:{id}:{}", self.group, self.partition)
    }
}

/// A range of offsets with the same delivery state and count.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct StateBatch {
    pub first_offset: i64,
    pub last_offset: i64,
    /// 0 for available, 2 for acknowledged, 4 for archived.
    pub delivery_state: i8,
    pub delivery_count: i16,
}

/// The state that a partition's leader reads.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct PartitionState {
    pub state_epoch: i32,
    /// The first offset that is not finished, or [`UNSET_OFFSET`].
    pub start_offset: i64,
    /// Sorted, without overlaps.
    pub batches: Vec<StateBatch>,
}

impl PartitionState {
    /// The number of offsets from the start offset on that are never delivered again (KIP-1226).
    pub fn delivery_complete_count(&self) -> i64 {
        let finished = self.batches.iter().filter(|batch| batch.delivery_state >= 2);
        let length = |batch: &StateBatch| batch.last_offset.saturating_sub(batch.first_offset).saturating_add(1);
        finished.map(length).fold(0, i64::saturating_add)
    }
}

/// A change that a partition's leader writes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StateUpdate {
    pub state_epoch: i32,
    pub leader_epoch: i32,
    /// The new start offset, or [`UNSET_OFFSET`].
    pub start_offset: i64,
    pub batches: Vec<StateBatch>,
}

/// The coordinator's entry for one [`SharePartitionKey`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct StoredState {
    pub state: PartitionState,
    /// The highest leader epoch that has read or written the state.
    pub leader_epoch: i32,
    pub snapshot_epoch: i32,
    /// The number of update records since the last snapshot.
    pub updates: i64,
    /// The time of the initialisation, in ms since 1970.
    pub created: i64,
}

impl StoredState {
    /// Checks a request's epochs. An epoch of -1 is not checked.
    ///
    /// # Errors
    /// `FENCED_LEADER_EPOCH`, `FENCED_STATE_EPOCH`.
    pub fn check_epochs(&self, leader_epoch: i32, state_epoch: i32) -> Result<(), ErrorCode> {
        if leader_epoch != -1 && leader_epoch < self.leader_epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if state_epoch != -1 && state_epoch < self.state.state_epoch {
            return Err(ErrorCode::FencedStateEpoch);
        }
        Ok(())
    }

    /// Merges an update. The start offset never falls, because a retried write may arrive after a later one.
    pub fn apply(&mut self, update: &StateUpdate) {
        let state = &mut self.state;
        state.start_offset = state.start_offset.max(update.start_offset);
        state.batches = combine(&[&state.batches[..], &update.batches[..]].concat(), state.start_offset);
        self.leader_epoch = self.leader_epoch.max(update.leader_epoch);
        self.updates += 1;
    }
}

/// Resolves overlaps, joins equal neighbours, and drops the offsets before `start_offset`. As in Kafka's
/// `PersisterStateBatchCombiner`, the higher delivery count wins, and then the higher state.
fn combine(batches: &[StateBatch], start_offset: i64) -> Vec<StateBatch> {
    let mut edges = Vec::new();
    for batch in batches {
        let (first, end) = (batch.first_offset.max(start_offset), batch.last_offset.saturating_add(1));
        if first < end {
            let rank = (batch.delivery_count, batch.delivery_state);
            edges.extend([(first, true, rank), (end, false, rank)]);
        }
    }
    edges.sort_unstable();
    let mut open: Vec<(i16, i8)> = Vec::new();
    let mut combined: Vec<StateBatch> = Vec::new();
    let mut first_offset = start_offset;
    for (offset, is_first, rank) in edges {
        if let Some(&(delivery_count, delivery_state)) = open.last().filter(|_| offset > first_offset) {
            let continues = |last: &&mut StateBatch| {
                (last.last_offset + 1, last.delivery_count, last.delivery_state)
                    == (first_offset, delivery_count, delivery_state)
            };
            match combined.last_mut().filter(continues) {
                Some(last) => last.last_offset = offset - 1,
                None => {
                    combined.push(StateBatch { first_offset, last_offset: offset - 1, delivery_state, delivery_count })
                }
            }
        }
        first_offset = offset;
        let index = open.partition_point(|other| *other < rank);
        if is_first {
            open.insert(index, rank);
        } else {
            open.remove(index);
        }
    }
    combined
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch((first_offset, last_offset, delivery_state, delivery_count): (i64, i64, i8, i16)) -> StateBatch {
        StateBatch { first_offset, last_offset, delivery_state, delivery_count }
    }

    #[test]
    fn the_higher_count_and_then_the_higher_state_wins_an_overlap() {
        let batches = [(0, 9, 0, 1), (3, 4, 2, 1), (5, 6, 2, 1), (6, 7, 0, 2), (20, 20, 4, 5)].map(batch);
        let expected = [(2, 2, 0, 1), (3, 5, 2, 1), (6, 7, 0, 2), (8, 9, 0, 1), (20, 20, 4, 5)].map(batch);
        assert_eq!(combine(&batches, 2), expected);
    }

    #[test]
    fn older_epochs_are_fenced() {
        let state = PartitionState { state_epoch: 3, start_offset: 0, batches: Vec::new() };
        let stored = StoredState { state, leader_epoch: 5, snapshot_epoch: 0, updates: 0, created: 0 };
        assert_eq!(stored.check_epochs(4, 3), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(stored.check_epochs(5, 2), Err(ErrorCode::FencedStateEpoch));
        assert_eq!(stored.check_epochs(-1, 3), Ok(()));
    }

    #[test]
    fn the_coordinator_key_has_the_topic_id_in_base64() {
        let key = SharePartitionKey { group: "mail".to_owned(), topic_id: Uuid::from_u128(1), partition: 2 };
        assert_eq!(key.coordinator_key(), "mail:AAAAAAAAAAAAAAAAAAAAAQ:2");
    }
}
