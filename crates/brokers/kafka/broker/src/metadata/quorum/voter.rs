//! Handles Vote, BeginQuorumEpoch and EndQuorumEpoch, and passes requests for the log to [`LogServer`].

use std::rc::Rc;
use std::time::Duration;

use quorum::OffsetAndEpoch;
use trace::EventKind;
use wire::kafka::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest, EndQuorumEpochResponse, VoteRequest,
    VoteResponse, begin_quorum_epoch_response, end_quorum_epoch_response, vote_response,
};
use wire::kafka::{BrokerId, ErrorCode, Request};

use super::log_server::LogServer;
use super::metadata_log::{MetadataLog, TOPIC};
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// A voter's handler of Raft requests.
pub struct Voter {
    metadata_log: Rc<MetadataLog>,
    log_server: LogServer,
}

impl Voter {
    pub fn new(metadata_log: Rc<MetadataLog>) -> Voter {
        Voter { log_server: LogServer::new(metadata_log.clone()), metadata_log }
    }

    /// Handles a Raft request. `None` for any other request.
    pub async fn handle(&self, context: Context, request: &Request) -> Option<Reply> {
        match request {
            Request::Vote(request) => self.handle_vote(context, request).await,
            Request::BeginQuorumEpoch(request) => self.handle_begin_quorum_epoch(context, request).await,
            Request::EndQuorumEpoch(request) => Some(self.handle_end_quorum_epoch(context, request)),
            _ => self.log_server.handle(context, request).await,
        }
    }

    /// The current epoch and its leader, or -1 if the leader is unknown.
    fn epoch_and_leader(&self) -> (i32, BrokerId) {
        self.metadata_log.with_replica(|replica| (replica.epoch(), BrokerId(replica.leader().unwrap_or(-1))))
    }

    async fn handle_vote(&self, context: Context, request: &VoteRequest) -> Option<Reply> {
        let requested = request.topics.first()?.partitions.first()?;
        let vote = quorum::VoteRequest {
            candidate: requested.replica_id.0,
            epoch: requested.replica_epoch,
            end: OffsetAndEpoch { epoch: requested.last_offset_epoch, offset: requested.last_offset },
            pre: requested.pre_vote,
        };
        let quorum::VoteResponse { granted, epoch, leader } =
            self.metadata_log.update_replica(context.cause, |replica, now| replica.handle_vote_request(&vote, now));
        self.metadata_log.persist_election_state().await;
        if granted && !vote.pre {
            let voted = EventKind::VoteGranted { candidate: vote.candidate, epoch: vote.epoch };
            self.metadata_log.host.emit(context.cause, voted);
        }
        let error = if vote.epoch < epoch { ErrorCode::FencedLeaderEpoch } else { ErrorCode::None };
        let data = vote_response::PartitionData::default()
            .with_error_code(error.code())
            .with_vote_granted(granted)
            .with_leader_epoch(epoch)
            .with_leader_id(BrokerId(leader.unwrap_or(-1)));
        let topic = vote_response::TopicData::default().with_topic_name(topic_name(TOPIC)).with_partitions(vec![data]);
        Some((VoteResponse::default().with_topics(vec![topic]).into(), context.cause))
    }

    async fn handle_begin_quorum_epoch(&self, context: Context, request: &BeginQuorumEpochRequest) -> Option<Reply> {
        let requested = request.topics.first()?.partitions.first()?;
        let leader = Some(requested.leader_id.0);
        let is_stale = self
            .metadata_log
            .update_replica(context.cause, |replica, now| replica.observe_epoch(requested.leader_epoch, leader, now));
        self.metadata_log.persist_election_state().await;
        let (epoch, leader) = self.epoch_and_leader();
        let error = if is_stale { ErrorCode::FencedLeaderEpoch } else { ErrorCode::None };
        let data = begin_quorum_epoch_response::PartitionData::default()
            .with_error_code(error.code())
            .with_leader_epoch(epoch)
            .with_leader_id(leader);
        let topic = begin_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![data]);
        Some((BeginQuorumEpochResponse::default().with_topics(vec![topic]).into(), context.cause))
    }

    /// Handles the leader's resignation. The preferred successor starts an election at once, the others after a
    /// backoff.
    fn handle_end_quorum_epoch(&self, context: Context, request: &EndQuorumEpochRequest) -> Reply {
        let requested = request.topics.first().and_then(|topic| topic.partitions.first());
        if let Some(requested) = requested {
            let successors: Vec<i32> = requested.preferred_candidates.iter().map(|it| it.candidate_id.0).collect();
            let wait = election_backoff(self.metadata_log.id, &successors);
            self.metadata_log.update_replica(context.cause, |replica, now| {
                replica.observe_epoch(requested.leader_epoch, Some(requested.leader_id.0), now);
                replica.handle_end_quorum_epoch(requested.leader_epoch, wait, now);
            });
            self.metadata_log.set_cause(context.cause);
            self.metadata_log.notify_changed();
        }
        let (epoch, leader) = self.epoch_and_leader();
        let data = end_quorum_epoch_response::PartitionData::default().with_leader_epoch(epoch).with_leader_id(leader);
        let topic = end_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![data]);
        (EndQuorumEpochResponse::default().with_topics(vec![topic]).into(), context.cause)
    }
}

/// A voter's election backoff after its leader has resigned: none for the first successor, and twice its predecessor's
/// for each other one.
fn election_backoff(voter: i32, successors: &[i32]) -> Duration {
    /// The default of `controller.quorum.election.backoff.max.ms`.
    const MAX_MS: u64 = 1_000;
    let index = successors.iter().position(|id| *id == voter).unwrap_or(successors.len());
    let halvings = u32::try_from(successors.len() - index).unwrap_or(u32::MAX);
    Duration::from_millis(if index == 0 { 0 } else { MAX_MS.checked_shr(halvings).unwrap_or(0) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_successor_waits_twice_as_long_as_the_one_before() {
        let waits = [2, 3, 4, 5, 9].map(|voter| election_backoff(voter, &[2, 3, 4, 5]).as_millis());
        assert_eq!(waits, [0, 125, 250, 500, 1_000]);
        assert_eq!(election_backoff(2, &[]), Duration::ZERO);
    }
}
