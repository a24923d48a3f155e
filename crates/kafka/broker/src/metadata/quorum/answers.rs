//! What a voter answers to the others in elections; [`Serving`] answers what is asked of the log.

use std::rc::Rc;
use std::time::Duration;

use quorum::OffsetAndEpoch;
use wire::kafka::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest, EndQuorumEpochResponse, VoteRequest,
    VoteResponse, begin_quorum_epoch_response, end_quorum_epoch_response, vote_response,
};
use wire::kafka::{BrokerId, ErrorCode, Request};

use super::journal::{Journal, TOPIC};
use super::serving::Serving;
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// What a voter answers with.
pub struct Voter {
    journal: Rc<Journal>,
    serving: Serving,
}

impl Voter {
    /// Over this replica.
    pub fn new(journal: Rc<Journal>) -> Voter {
        Voter { serving: Serving::new(journal.clone()), journal }
    }

    /// Answers a request of the quorum; none for any other.
    pub async fn handle(&self, context: Context, request: &Request) -> Option<Reply> {
        match request {
            Request::Vote(request) => self.vote(context, request).await,
            Request::BeginQuorumEpoch(request) => self.begin_epoch(context, request).await,
            Request::EndQuorumEpoch(request) => Some(self.end_epoch(context, request)),
            _ => self.serving.handle(context, request).await,
        }
    }

    /// The epoch that this replica is in, and who leads it, or -1.
    fn epoch(&self) -> (i32, BrokerId) {
        self.journal.ask(|replica| (replica.epoch(), BrokerId(replica.leader().unwrap_or(-1))))
    }

    async fn vote(&self, context: Context, request: &VoteRequest) -> Option<Reply> {
        let asked = request.topics.first()?.partitions.first()?;
        let ballot = quorum::VoteRequest {
            candidate: asked.replica_id.0,
            epoch: asked.replica_epoch,
            end: OffsetAndEpoch { epoch: asked.last_offset_epoch, offset: asked.last_offset },
            pre: asked.pre_vote,
        };
        let quorum::VoteResponse { granted, epoch, leader } =
            self.journal.tell(context.cause, |replica, now| replica.handle_vote_request(&ballot, now));
        self.journal.settle().await;
        let error = if ballot.epoch < epoch { ErrorCode::FencedLeaderEpoch } else { ErrorCode::None };
        let said = vote_response::PartitionData::default()
            .with_error_code(error.code())
            .with_vote_granted(granted)
            .with_leader_epoch(epoch)
            .with_leader_id(BrokerId(leader.unwrap_or(-1)));
        let topic = vote_response::TopicData::default().with_topic_name(topic_name(TOPIC)).with_partitions(vec![said]);
        Some((VoteResponse::default().with_topics(vec![topic]).into(), context.cause))
    }

    async fn begin_epoch(&self, context: Context, request: &BeginQuorumEpochRequest) -> Option<Reply> {
        let asked = request.topics.first()?.partitions.first()?;
        let leader = Some(asked.leader_id.0);
        let late =
            self.journal.tell(context.cause, |replica, now| replica.observe_epoch(asked.leader_epoch, leader, now));
        self.journal.settle().await;
        let (epoch, leader) = self.epoch();
        let error = if late { ErrorCode::FencedLeaderEpoch } else { ErrorCode::None };
        let said = begin_quorum_epoch_response::PartitionData::default()
            .with_error_code(error.code())
            .with_leader_epoch(epoch)
            .with_leader_id(leader);
        let topic = begin_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![said]);
        Some((BeginQuorumEpochResponse::default().with_topics(vec![topic]).into(), context.cause))
    }

    /// The leader has resigned. Its preferred successor stands at once, the others a little later each.
    fn end_epoch(&self, context: Context, request: &EndQuorumEpochRequest) -> Reply {
        let asked = request.topics.first().and_then(|topic| topic.partitions.first());
        if let Some(asked) = asked {
            let successors: Vec<i32> = asked.preferred_candidates.iter().map(|it| it.candidate_id.0).collect();
            let wait = election_backoff(self.journal.id, &successors);
            self.journal.tell(context.cause, |replica, now| {
                replica.observe_epoch(asked.leader_epoch, Some(asked.leader_id.0), now);
                replica.handle_end_quorum_epoch(asked.leader_epoch, wait, now);
            });
            self.journal.heard(context.cause);
            self.journal.stir();
        }
        let (epoch, leader) = self.epoch();
        let said = end_quorum_epoch_response::PartitionData::default().with_leader_epoch(epoch).with_leader_id(leader);
        let topic = end_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![said]);
        (EndQuorumEpochResponse::default().with_topics(vec![topic]).into(), context.cause)
    }
}

/// A voter's election backoff after its leader has resigned: none for the first successor, and twice its predecessor's for each other one.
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
