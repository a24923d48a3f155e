//! Handles the responses to ShareFetch and ShareAcknowledge requests.

use std::collections::BTreeMap;

use trace::{EventId, EventKind, Name, Partition};
use uuid::Uuid;
use wire::kafka::messages::{ShareAcknowledgeResponse, ShareFetchResponse};
use wire::kafka::{ErrorCode, Response, share};

use super::acknowledgements::{AcknowledgedRange, Acknowledgements, Decisions, TopicIdPartition, merge, ranges};
use super::session::{RequestKind, ShareSession};
use super::{AcknowledgeError, Shared};
use crate::network::{Failure, FailureReason, Reply};

/// The error of each partition's acknowledgements, by topic id and index.
type AcknowledgeErrors = BTreeMap<(Uuid, i32), ErrorCode>;

/// Errors after which the records' locks are gone with the leadership or the topic.
fn is_leader_error(error: ErrorCode) -> bool {
    use ErrorCode::{FencedLeaderEpoch, NotLeaderOrFollower, UnknownTopicId, UnknownTopicOrPartition};
    matches!(error, NotLeaderOrFollower | FencedLeaderEpoch | UnknownTopicOrPartition | UnknownTopicId)
}

impl Shared {
    pub(super) fn handle_reply(
        &self,
        node: i32,
        kind: RequestKind,
        sent: Acknowledgements,
        reply: Result<Reply, Failure>,
    ) {
        if matches!(reply, Err(Failure { reason: FailureReason::Closed, .. })) {
            return;
        }
        let cause = reply.as_ref().map_or_else(|failure| failure.cause, |reply| reply.cause);
        self.observe(cause);
        let mut sessions = self.sessions.borrow_mut();
        let session = sessions.entry(node).or_default();
        session.in_flight = None;
        let succeeded = match reply.ok().and_then(|reply| reply.response) {
            Some(Response::ShareFetch(share::ShareFetchResponse { base: response })) => {
                let (errors, succeeded) = self.handle_fetch_response(node, session, &response, cause);
                self.handle_results(session, kind, sent, (response.error_code, errors), cause);
                succeeded
            }
            Some(Response::ShareAcknowledge(share::ShareAcknowledgeResponse { base: response, .. })) => {
                let errors = self.handle_acknowledge_response(&response, cause);
                self.handle_results(session, kind, sent, (response.error_code, errors), cause)
            }
            _ => {
                // Java reports a lost connection as such only for acknowledgements that were sent with a fetch.
                let error = match kind {
                    RequestKind::Fetch | RequestKind::Update => AcknowledgeError::Disconnected,
                    RequestKind::Acknowledge(_) | RequestKind::Close => ErrorCode::UnknownServerError.into(),
                };
                sent.iter().for_each(|(it, decisions)| self.complete(cause, it.partition, decisions, Err(error)));
                session.reset();
                self.network.request_refresh(cause);
                false
            }
        };
        if kind == RequestKind::Close {
            session.reset();
        }
        session.failures = if succeeded { 0 } else { session.failures + 1 };
        session.retry_at = (!succeeded).then(|| self.host.now() + self.retry_backoff(session.failures));
        self.wake.notify_one();
        self.progress.notify_waiters();
    }

    /// Buffers the acquired records. Returns the acknowledgements' errors, and whether the next fetch needs no backoff.
    fn handle_fetch_response(
        &self,
        node: i32,
        session: &mut ShareSession,
        response: &ShareFetchResponse,
        cause: EventId,
    ) -> (AcknowledgeErrors, bool) {
        let (mut errors, mut has_error, mut has_acquired) = (AcknowledgeErrors::new(), response.error_code != 0, false);
        for (topic_id, data) in
            response.responses.iter().flat_map(|it| it.partitions.iter().map(|data| (it.topic_id, data)))
        {
            errors.insert((topic_id, data.partition_index), ErrorCode::from_code(data.acknowledge_error_code));
            let Some(topic) = self.topic_of(topic_id) else { continue };
            let partition = Partition { topic, index: data.partition_index };
            if data.error_code != 0 {
                let leader = &data.current_leader;
                has_error |= !self.update_leader(partition, leader.leader_id, leader.leader_epoch, cause);
            }
            let counts: BTreeMap<i64, u16> = (data.acquired_records.iter())
                .flat_map(|it| (it.first_offset..=it.last_offset).map(|offset| (offset, it.delivery_count as u16)))
                .collect();
            if counts.is_empty() {
                continue;
            }
            has_acquired = true;
            let bytes = data.records.clone().unwrap_or_default();
            let acquired = self.decoder.borrow_mut().decode(partition, bytes, counts, cause);
            if !acquired.batches.is_empty() {
                self.needs_records.set(false);
            }
            let partition = TopicIdPartition { partition, topic_id };
            let undelivered = self.deliveries.borrow_mut().add((node, partition), acquired);
            if !undelivered.is_empty() {
                merge(&mut session.unsent, [(partition, undelivered)].into());
            }
        }
        (errors, has_acquired || !has_error)
    }

    fn handle_acknowledge_response(&self, response: &ShareAcknowledgeResponse, cause: EventId) -> AcknowledgeErrors {
        let mut errors = AcknowledgeErrors::new();
        for (topic_id, data) in
            response.responses.iter().flat_map(|it| it.partitions.iter().map(|data| (it.topic_id, data)))
        {
            let error = ErrorCode::from_code(data.error_code);
            errors.insert((topic_id, data.partition_index), error);
            if let Some(topic) = self.topic_of(topic_id).filter(|_| is_leader_error(error)) {
                let (partition, leader) = (Partition { topic, index: data.partition_index }, &data.current_leader);
                self.update_leader(partition, leader.leader_id, leader.leader_epoch, cause);
            }
        }
        errors
    }

    /// Applies the leader that an error names (KIP-951), and requests metadata. Returns whether the leader changed.
    fn update_leader(&self, partition: Partition, leader: i32, epoch: i32, cause: EventId) -> bool {
        let before = self.network.current_leader(partition);
        self.network.with_metadata(|metadata| metadata.update_leader(partition, leader, epoch));
        self.network.request_refresh(cause);
        self.network.current_leader(partition) != before
    }

    /// Advances the session, and completes the acknowledgements that a request carried. Only a ShareAcknowledge request is
    /// retried. Returns false if it is.
    fn handle_results(
        &self,
        session: &mut ShareSession,
        kind: RequestKind,
        sent: Acknowledgements,
        (top_level_error, errors): (i16, AcknowledgeErrors),
        cause: EventId,
    ) -> bool {
        let top_level_error = ErrorCode::from_code(top_level_error);
        session.on_response(top_level_error);
        let mut retried = Acknowledgements::new();
        for (it, decisions) in sent {
            let error = match errors.get(&(it.topic_id, it.partition.index)) {
                _ if !top_level_error.is_none() => top_level_error,
                Some(error) => *error,
                None => ErrorCode::InvalidRecordState,
            };
            let result = match kind {
                _ if error.is_none() => Ok(()),
                RequestKind::Acknowledge(deadline) if error.retriable() && !is_leader_error(error) => {
                    if self.host.now() < deadline {
                        session.commit_deadline.get_or_insert(deadline);
                        retried.insert(it, decisions);
                        continue;
                    }
                    Err(ErrorCode::RequestTimedOut.into())
                }
                _ => Err(error.into()),
            };
            self.complete(cause, it.partition, &decisions, result);
        }
        let is_done = retried.is_empty();
        merge(&mut retried, std::mem::take(&mut session.unsent));
        session.unsent = retried;
        is_done
    }

    /// Reports the result of one partition's acknowledgements.
    pub(super) fn complete(
        &self,
        cause: EventId,
        partition: Partition,
        decisions: &Decisions,
        result: Result<(), AcknowledgeError>,
    ) {
        let (group, error) = (self.config.group, Name::new(result.err().map_or("", AcknowledgeError::name)));
        for AcknowledgedRange { first, last, kind } in ranges(decisions) {
            match kind.map(|kind| kind.outcome()) {
                Some(Some(outcome)) => {
                    self.host
                        .emit(cause, EventKind::ShareAcknowledged { group, partition, first, last, outcome, error });
                }
                Some(None) => self.deliveries.borrow_mut().on_renewal_result(partition, first, last, result.is_ok()),
                None => {}
            }
        }
        let mut results = self.results.borrow_mut();
        let stored = results.entry(partition).or_insert(result);
        *stored = stored.and(result);
        self.progress.notify_waiters();
    }
}
