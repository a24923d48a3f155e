//! The follower's side of a fetch session (KIP-227). An incremental request lists only the partitions whose position
//! has changed since the last request.

use sorted::Map;
use trace::Partition;
use uuid::Uuid;
use wire::kafka::ErrorCode;

/// The fields that a Fetch request carries for one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FetchPosition {
    /// The fetch offset: the follower's log end.
    pub offset: i64,
    /// The follower's log start offset.
    pub log_start: i64,
    /// The current leader epoch.
    pub leader_epoch: i32,
    /// The epoch of the follower's last record, or -1.
    pub last_epoch: i32,
    /// `None` if the protocol version has no topic ids.
    pub topic_id: Option<Uuid>,
}

/// A follower's fetch session with one leader, like Kafka's `FetchSessionHandler`.
#[derive(Default)]
pub struct FetchSessionHandler {
    /// The id that the leader assigned; 0 without a session.
    pub id: i32,
    /// The epoch of the next request. At 0 it is a full request, which opens a new session.
    pub epoch: i32,
    sent: Map<Partition, FetchPosition>,
}

impl FetchSessionHandler {
    /// Takes the new positions, with `None` for a partition that is no longer fetched. Returns the partitions that the
    /// next request must list, and those that it must forget. A session's first request lists all.
    pub fn next(
        &mut self,
        positions: impl IntoIterator<Item = (Partition, Option<FetchPosition>)>,
    ) -> (Vec<(Partition, FetchPosition)>, Vec<Partition>) {
        if self.epoch == 0 {
            self.sent.clear();
        }
        let (mut changed, mut forgotten) = (Vec::new(), Vec::new());
        for (partition, position) in positions {
            match position {
                Some(position) if self.sent.insert(partition, position) != Some(position) => {
                    changed.push((partition, position));
                }
                None if self.sent.remove(&partition).is_some() => forgotten.push(partition),
                _ => {}
            }
        }
        (changed, forgotten)
    }

    /// Updates the session from a response. Returns false after a session error, whose response has no partition data.
    pub fn on_response(&mut self, error: ErrorCode, id: i32) -> bool {
        match error {
            ErrorCode::FetchSessionIdNotFound => *self = FetchSessionHandler::default(),
            ErrorCode::InvalidFetchSessionEpoch | ErrorCode::FetchSessionTopicIdError => self.reset(),
            ErrorCode::None if self.epoch > 0 => self.epoch = self.epoch.checked_add(1).unwrap_or(1),
            ErrorCode::None => (self.id, self.epoch) = (id, i32::from(id != 0)),
            _ => {}
        }
        !matches!(
            error,
            ErrorCode::FetchSessionIdNotFound
                | ErrorCode::InvalidFetchSessionEpoch
                | ErrorCode::FetchSessionTopicIdError
        )
    }

    /// Makes the next request a full one that replaces this session. Used when a response is missing or does not match
    /// the session.
    pub fn reset(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Positions from pairs of partition index and fetch offset.
    fn positions<const N: usize>(offsets: [(i32, Option<i64>); N]) -> [(Partition, Option<FetchPosition>); N] {
        offsets.map(|(index, offset)| (Partition::new("a", index), offset.map(position)))
    }

    fn position(offset: i64) -> FetchPosition {
        FetchPosition { offset, ..FetchPosition::default() }
    }

    fn listed<const N: usize>(offsets: [(i32, i64); N]) -> Vec<(Partition, FetchPosition)> {
        offsets.map(|(index, offset)| (Partition::new("a", index), position(offset))).into()
    }

    #[test]
    fn requests_list_only_changed_partitions_until_a_response_is_lost() {
        let mut session = FetchSessionHandler::default();
        let first = positions([(0, Some(1)), (1, Some(1)), (2, Some(1)), (4, None)]);
        assert_eq!(session.next(first), (listed([(0, 1), (1, 1), (2, 1)]), Vec::new()));
        assert!(session.on_response(ErrorCode::None, 7));
        assert_eq!((session.id, session.epoch), (7, 1));
        let second = positions([(0, None), (1, Some(1)), (2, Some(5)), (3, Some(0))]);
        assert_eq!(session.next(second), (listed([(2, 5), (3, 0)]), vec![Partition::new("a", 0)]));
        assert!(session.on_response(ErrorCode::None, 7));
        assert_eq!(session.next(positions([(0, None), (2, Some(5))])), (Vec::new(), Vec::new()));
        session.reset();
        assert_eq!(session.next(positions([(1, Some(1))])), (listed([(1, 1)]), Vec::new()));
        assert_eq!((session.id, session.epoch), (7, 0));
    }

    #[test]
    fn an_unknown_session_leads_to_a_full_request() {
        let mut session = FetchSessionHandler { id: 7, epoch: 3, sent: listed([(0, 1)]).into_iter().collect() };
        assert!(!session.on_response(ErrorCode::FetchSessionIdNotFound, 0));
        assert_eq!((session.id, session.epoch), (0, 0));
        assert_eq!(session.next(positions([(0, Some(1))])).0, listed([(0, 1)]));
        assert!(session.on_response(ErrorCode::None, 0));
        assert_eq!(session.epoch, 0, "without a session id the next request is full again");
    }
}
