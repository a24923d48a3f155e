//! Maintains a consumer's fetch session with one broker (KIP-227). An incremental request lists only the partitions
//! that changed, and its response omits partitions with nothing new.

use trace::Partition;
use wire::kafka::ErrorCode;

use super::position::PartitionQuery;

/// A request for at most this many partitions creates no session, which would cost more than it saves.
const MAX_SESSIONLESS_PARTITIONS: usize = 16;
/// The epoch of a request that creates no session and closes the one it names.
const FINAL_EPOCH: i32 = -1;

/// The session-dependent fields of a Fetch request.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct FetchRequestData {
    pub id: i32,
    pub epoch: i32,
    pub to_send: Vec<PartitionQuery>,
    pub to_forget: Vec<Partition>,
}

/// The partitions that a Fetch response covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Coverage {
    /// Every requested partition.
    Full,
    /// Only partitions with something new.
    Incremental,
    /// No partitions: the broker rejected the session, and the next request creates another.
    Nothing,
}

/// The client side of one fetch session, like Java's `FetchSessionHandler`.
#[derive(Default)]
pub(super) struct FetchSessionHandler {
    /// The id assigned by the broker; 0 without a session.
    id: i32,
    /// The next request's epoch; 0 for a full request.
    epoch: i32,
    /// The queries that the broker has cached, sorted by partition.
    cached: Vec<PartitionQuery>,
}

impl FetchSessionHandler {
    /// Builds the next request. `queries` must be sorted by partition.
    pub fn next_request(&mut self, queries: &[PartitionQuery]) -> FetchRequestData {
        let incremental = if self.epoch > 0 { self.incremental_request(queries) } else { None };
        queries.clone_into(&mut self.cached);
        incremental.unwrap_or_else(|| {
            self.epoch = 0;
            let epoch = if queries.len() > MAX_SESSIONLESS_PARTITIONS { 0 } else { FINAL_EPOCH };
            FetchRequestData { id: self.id, epoch, to_send: queries.to_vec(), to_forget: Vec::new() }
        })
    }

    /// Returns `None` if the state of a partition in the session was reset. That needs a full request, because the
    /// broker would not resend the high watermark.
    fn incremental_request(&self, queries: &[PartitionQuery]) -> Option<FetchRequestData> {
        let (mut to_send, mut to_forget) = (Vec::new(), Vec::new());
        let mut cached_queries = self.cached.iter().peekable();
        for query in queries {
            while let Some(removed) = cached_queries.next_if(|old| old.partition < query.partition) {
                to_forget.push(removed.partition);
            }
            match cached_queries.next_if(|old| old.partition == query.partition) {
                Some(old) if old == query => {}
                Some(old) if !query.same_generation(old) => return None,
                _ => to_send.push(*query),
            }
        }
        to_forget.extend(cached_queries.map(|removed| removed.partition));
        Some(FetchRequestData { id: self.id, epoch: self.epoch, to_send, to_forget })
    }

    /// Applies a response's top-level error and session id.
    pub fn handle_response(&mut self, error: ErrorCode, id: i32) -> Coverage {
        let epoch = std::mem::take(&mut self.epoch);
        match error {
            ErrorCode::None if epoch > 0 => {
                // An id of 0 means that the broker closed the session.
                self.epoch = if id == 0 { 0 } else { epoch.checked_add(1).unwrap_or(1) };
                Coverage::Incremental
            }
            ErrorCode::None => {
                (self.id, self.epoch) = (id, i32::from(id != 0));
                Coverage::Full
            }
            ErrorCode::FetchSessionIdNotFound if epoch > 0 => {
                self.id = 0;
                Coverage::Nothing
            }
            ErrorCode::InvalidFetchSessionEpoch if epoch > 0 => Coverage::Nothing,
            _ => Coverage::Full,
        }
    }

    /// Handles a request that got no response: the next request is a full one and closes this session.
    pub fn handle_error(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use host::Time;

    use super::*;
    use crate::config::OffsetReset;
    use crate::consumer::position::{PartitionState, Target};
    use crate::metadata::LeaderAndEpoch;

    fn query(index: i32, assignment: u32) -> PartitionQuery {
        let mut state = PartitionState::new(Partition::new("a", index), OffsetReset::Earliest, assignment);
        state.update_leader(LeaderAndEpoch { leader: Some(1), epoch: 0 });
        state.seek(0);
        state.next_query(Time::ZERO).unwrap()
    }

    /// Returns a session with id 7, and its queries.
    fn established_session() -> (FetchSessionHandler, Vec<PartitionQuery>) {
        let (mut session, queries) =
            (FetchSessionHandler::default(), (0..20).map(|index| query(index, 1)).collect::<Vec<_>>());
        assert_eq!(session.next_request(&queries), full_request(0, &queries));
        assert_eq!(session.handle_response(ErrorCode::None, 7), Coverage::Full);
        (session, queries)
    }

    fn full_request(id: i32, queries: &[PartitionQuery]) -> FetchRequestData {
        FetchRequestData { id, epoch: 0, to_send: queries.to_vec(), to_forget: Vec::new() }
    }

    #[test]
    fn an_incremental_request_lists_changed_partitions_and_forgets_removed_ones() {
        let (mut session, mut queries) = established_session();
        queries[5].target = Target::Records(9);
        let to_forget = vec![queries[0].partition, queries[19].partition];
        assert_eq!(
            session.next_request(&queries[1..19]),
            FetchRequestData { id: 7, epoch: 1, to_send: vec![queries[5]], to_forget }
        );
        assert_eq!(session.handle_response(ErrorCode::None, 7), Coverage::Incremental);
        assert_eq!(
            session.next_request(&queries),
            FetchRequestData { id: 7, epoch: 2, to_send: vec![queries[0], queries[19]], to_forget: Vec::new() }
        );
    }

    #[test]
    fn a_full_request_follows_the_end_of_a_session() {
        for (error, coverage, id) in [
            (ErrorCode::FetchSessionIdNotFound, Coverage::Nothing, 0),
            (ErrorCode::InvalidFetchSessionEpoch, Coverage::Nothing, 7),
            (ErrorCode::UnknownServerError, Coverage::Full, 7),
            (ErrorCode::None, Coverage::Incremental, 7),
        ] {
            let (mut session, queries) = established_session();
            session.next_request(&queries);
            assert_eq!(session.handle_response(error, 0), coverage);
            assert_eq!(session.next_request(&queries), full_request(id, &queries));
        }
    }

    #[test]
    fn a_full_request_follows_a_lost_response_or_a_new_assignment() {
        let (mut session, mut queries) = established_session();
        session.handle_error();
        assert_eq!(session.next_request(&queries), full_request(7, &queries));
        session.handle_response(ErrorCode::None, 8);
        queries[3] = query(3, 2);
        assert_eq!(session.next_request(&queries), full_request(8, &queries));
        assert_eq!(session.handle_response(ErrorCode::None, 9), Coverage::Full);
    }

    #[test]
    fn a_few_partitions_need_no_session() {
        assert_eq!(FetchSessionHandler::default().next_request(&[query(0, 1)]).epoch, FINAL_EPOCH);
    }
}
