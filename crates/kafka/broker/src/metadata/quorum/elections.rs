//! A voter's own doing: it stands for election, announces an epoch that it leads, and the end of that epoch.

use std::rc::Rc;

use host::Time;
use quorum::Replica;
use trace::EventId;
use wire::kafka::messages::{
    BeginQuorumEpochRequest, EndQuorumEpochRequest, VoteRequest, begin_quorum_epoch_request, end_quorum_epoch_request,
    vote_request, vote_response,
};
use wire::kafka::{BrokerId, Response};

use super::journal::{Journal, TOPIC};
use super::records;
use crate::config::milliseconds;
use crate::rpc::Rpc;
use crate::util::topic_name;

/// Takes part in the quorum for as long as the node lives.
pub async fn run_elections(journal: Rc<Journal>) {
    let (mut asked, mut begun, mut ended): (Option<quorum::VoteRequest>, i32, i32) = (None, 0, 0);
    loop {
        let cause = journal.cause();
        journal.tell(cause, |replica, now| replica.tick(now));
        journal.settle().await;
        let cause = journal.cause();
        let wanted = journal.ask(|replica| replica.pending_vote_request(journal.end()));
        if let Some((ballot, voters)) = &wanted
            && asked != Some(*ballot)
        {
            for voter in voters {
                journal.host.spawn("ballot", seek_vote(journal.clone(), *voter, *ballot, cause));
            }
        }
        asked = wanted.map(|(ballot, _)| ballot);
        let epoch = journal.ask(Replica::epoch);
        if journal.leads(epoch) && begun != epoch {
            begun = epoch;
            let voters: Vec<i32> = journal.voters.keys().copied().collect();
            let first = records::leader_change(journal.id, &voters, journal.host.wall());
            journal.write(vec![first], epoch, cause).await;
        }
        for voter in journal.tell(cause, |replica, now| replica.poll_begin_quorum_epoch(now.time)) {
            journal.host.spawn("announcement", announce(journal.clone(), voter, epoch, cause));
        }
        if resignation(&journal, epoch).is_some() && ended != epoch {
            ended = epoch;
            for voter in journal.voters.keys().filter(|voter| **voter != journal.id) {
                journal.host.spawn("resignation", send_end_quorum_epoch(journal.clone(), *voter, epoch, cause));
            }
        }
        match journal.ask(Replica::next_deadline) {
            Some(at) => {
                let at = Time::from_nanos(u64::try_from(at.as_nanos()).unwrap_or(u64::MAX));
                let _ = journal.host.timeout(at - journal.host.now(), journal.changed()).await;
            }
            None => journal.changed().await,
        }
    }
}

fn rpc(journal: &Journal, voter: i32) -> Rpc {
    Rpc::new(journal.host.clone(), format!("raft-client-{}", journal.id), journal.voters[&voter])
}

/// Asks a voter until it answers, or the ballot is out of date.
async fn seek_vote(journal: Rc<Journal>, voter: i32, ballot: quorum::VoteRequest, cause: EventId) {
    let mut rpc = rpc(&journal, voter);
    let partition = vote_request::PartitionData::default()
        .with_replica_id(BrokerId(ballot.candidate))
        .with_replica_epoch(ballot.epoch)
        .with_last_offset_epoch(ballot.end.epoch)
        .with_last_offset(ballot.end.offset)
        .with_pre_vote(ballot.pre);
    let topic = vote_request::TopicData::default().with_topic_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    let request = VoteRequest::default().with_voter_id(BrokerId(voter)).with_topics(vec![topic]).into();
    while journal.ask(|replica| replica.pending_vote_request(ballot.end)).is_some_and(|(current, _)| current == ballot)
    {
        let timeout = milliseconds(journal.settings.controller_quorum_request_timeout_ms);
        if let Ok(answer) = rpc.call(cause, &request, timeout).await {
            if let Response::Vote(response) = &answer.response
                && let Some(said) = response.topics.first().and_then(|topic| topic.partitions.first())
            {
                let said = read_answer(said);
                journal.tell(answer.cause, |replica, now| replica.handle_vote_response(voter, &ballot, said, now));
            }
            return;
        }
        journal.host.sleep(milliseconds(journal.settings.controller_quorum_retry_backoff_ms)).await;
    }
}

fn read_answer(said: &vote_response::PartitionData) -> quorum::VoteResponse {
    let leader = Some(said.leader_id.0).filter(|leader| *leader >= 0);
    quorum::VoteResponse { granted: said.vote_granted, epoch: said.leader_epoch, leader }
}

/// Tells a voter who leads; one that does not answer is told again later.
async fn announce(journal: Rc<Journal>, voter: i32, epoch: i32, cause: EventId) {
    let partition = begin_quorum_epoch_request::PartitionData::default()
        .with_leader_id(BrokerId(journal.id))
        .with_leader_epoch(epoch);
    let topic = begin_quorum_epoch_request::TopicData::default()
        .with_topic_name(topic_name(TOPIC))
        .with_partitions(vec![partition]);
    let request = BeginQuorumEpochRequest::default().with_voter_id(BrokerId(voter)).with_topics(vec![topic]).into();
    let timeout = milliseconds(journal.settings.controller_quorum_request_timeout_ms);
    let Ok(answer) = rpc(&journal, voter).call(cause, &request, timeout).await else { return };
    if let Response::BeginQuorumEpoch(response) = &answer.response
        && let Some(said) = response.topics.first().and_then(|topic| topic.partitions.first())
    {
        let leader = Some(said.leader_id.0).filter(|leader| *leader >= 0);
        journal.tell(answer.cause, |replica, now| {
            replica.observe_epoch(said.leader_epoch, leader, now);
            replica.handle_begin_quorum_epoch_response(voter, said.leader_epoch);
        });
    }
}

/// The preferred successors, while this replica is the resigned leader of `epoch`.
fn resignation(journal: &Journal, epoch: i32) -> Option<Vec<i32>> {
    journal.ask(|replica| replica.preferred_successors().filter(|_| replica.epoch() == epoch).map(<[i32]>::to_vec))
}

/// Reports a resignation to a voter, so that it need not wait for its fetch timeout. Retries until it responds or the next epoch begins.
async fn send_end_quorum_epoch(journal: Rc<Journal>, voter: i32, epoch: i32, cause: EventId) {
    let mut rpc = rpc(&journal, voter);
    while let Some(successors) = resignation(&journal, epoch) {
        let candidate = |id| end_quorum_epoch_request::ReplicaInfo::default().with_candidate_id(BrokerId(id));
        let partition = end_quorum_epoch_request::PartitionData::default()
            .with_leader_id(BrokerId(journal.id))
            .with_leader_epoch(epoch)
            .with_preferred_candidates(successors.into_iter().map(candidate).collect());
        let topic = end_quorum_epoch_request::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![partition]);
        let request = EndQuorumEpochRequest::default().with_topics(vec![topic]).into();
        let timeout = milliseconds(journal.settings.controller_quorum_request_timeout_ms);
        if let Ok(answer) = rpc.call(cause, &request, timeout).await {
            if let Response::EndQuorumEpoch(response) = &answer.response
                && let Some(said) = response.topics.first().and_then(|topic| topic.partitions.first())
            {
                let leader = Some(said.leader_id.0).filter(|leader| *leader >= 0);
                journal.tell(answer.cause, |replica, now| replica.observe_epoch(said.leader_epoch, leader, now));
            }
            return;
        }
        journal.host.sleep(milliseconds(journal.settings.controller_quorum_retry_backoff_ms)).await;
    }
}
