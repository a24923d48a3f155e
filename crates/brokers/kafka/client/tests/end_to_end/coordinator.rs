//! The fake cluster's group coordinator. It has one group and no session timeouts, and checks only member ids and
//! generations.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use host::{Host, Time};
use trace::Partition;
use wire::kafka::messages::find_coordinator_response::Coordinator;
use wire::kafka::messages::join_group_response::JoinGroupResponseMember;
use wire::kafka::messages::leave_group_response::MemberResponse;
use wire::kafka::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use wire::kafka::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response, StrBytes};

use crate::fake::{FakeCluster, PORT};

const TICK: Duration = Duration::from_millis(5);

#[derive(Default, PartialEq, Eq, Clone, Copy, Debug)]
pub enum GroupState {
    #[default]
    Empty,
    PreparingRebalance(Time),
    CompletingRebalance,
    Stable,
}

#[derive(Default)]
pub struct Group {
    /// The coordinator's broker id; 0 means broker 1.
    pub broker: i32,
    pub state: GroupState,
    pub generation: i32,
    pub members: BTreeMap<String, Member>,
    pub offsets: BTreeMap<Partition, (i64, i32)>,
    /// Every committed offset, in order.
    pub commits: Vec<(Partition, i64)>,
    pub heartbeats: u32,
    pub departed_members: Vec<String>,
    last_member_id: u32,
}

#[derive(Default)]
pub struct Member {
    protocols: Vec<(StrBytes, Bytes)>,
    instance: Option<StrBytes>,
    rejoined: bool,
    assignment: Bytes,
}

impl Group {
    fn check_member(&self, member: &str, generation: i32) -> ErrorCode {
        if !self.members.contains_key(member) {
            ErrorCode::UnknownMemberId
        } else if generation != self.generation {
            ErrorCode::IllegalGeneration
        } else {
            ErrorCode::None
        }
    }

    /// Starts a rebalance. All members must rejoin within five seconds.
    pub fn rebalance(&mut self, now: Time) {
        self.state = GroupState::PreparingRebalance(now + Duration::from_secs(5));
    }

    fn advance(&mut self, now: Time) {
        let GroupState::PreparingRebalance(deadline) = self.state else { return };
        if self.members.values().all(|member| member.rejoined) || now >= deadline {
            self.members.retain(|_, member| std::mem::take(&mut member.rejoined));
            self.generation += 1;
            self.state = GroupState::CompletingRebalance;
        }
    }
}

impl FakeCluster {
    pub fn with_group<T>(&self, access: impl FnOnce(&mut Group) -> T) -> T {
        access(&mut self.0.borrow_mut().group)
    }

    pub fn find_coordinator(&self, request: &FindCoordinatorRequest, injected_error: Option<ErrorCode>) -> Response {
        let broker = self.with_group(|group| group.broker.max(1));
        let coordinator = Coordinator::default()
            .with_key(request.coordinator_keys[0].clone())
            .with_node_id(broker.into())
            .with_host(StrBytes::from_string(format!("broker-{broker}")))
            .with_port(i32::from(PORT))
            .with_error_code(injected_error.unwrap_or_default().code());
        FindCoordinatorResponse::default().with_coordinators(vec![coordinator]).into()
    }

    pub async fn join(&self, host: &Host, request: JoinGroupRequest, injected_error: Option<ErrorCode>) -> Response {
        let empty_response = JoinGroupResponse::default();
        if let Some(error) = injected_error {
            return empty_response.with_error_code(error.code()).with_member_id(request.member_id).into();
        }
        let mut id = request.member_id.to_string();
        if id.is_empty() {
            id = self.with_group(|group| {
                group.last_member_id += 1;
                format!("m-{}", group.last_member_id)
            });
            if request.group_instance_id.is_none() {
                let error = ErrorCode::MemberIdRequired.code();
                return empty_response.with_error_code(error).with_member_id(StrBytes::from_string(id)).into();
            }
        }
        let next_generation = self.with_group(|group| {
            group.members.retain(|_, member| member.instance.is_none() || member.instance != request.group_instance_id);
            let protocols = request.protocols.iter().map(|it| (it.name.clone(), it.metadata.clone())).collect();
            let instance = request.group_instance_id.clone();
            group.members.insert(id.clone(), Member { protocols, instance, rejoined: true, assignment: Bytes::new() });
            if !matches!(group.state, GroupState::PreparingRebalance(_)) {
                group.rebalance(host.now());
            }
            group.generation + 1
        });
        loop {
            let done = self.with_group(|group| {
                group.advance(host.now());
                group.generation >= next_generation
            });
            if done {
                break;
            }
            host.sleep(TICK).await;
        }
        self.with_group(|group| {
            let (leader, first) = group.members.first_key_value().unwrap();
            let protocol = first.protocols[0].0.clone();
            let metadata = |member: &Member| member.protocols.iter().find(|it| it.0 == protocol).unwrap().1.clone();
            let members = group.members.iter().filter(|_| *leader == id).map(|(id, member)| {
                JoinGroupResponseMember::default()
                    .with_member_id(StrBytes::from_string(id.clone()))
                    .with_group_instance_id(member.instance.clone())
                    .with_metadata(metadata(member))
            });
            empty_response
                .with_generation_id(group.generation)
                .with_protocol_type(Some(StrBytes::from_static_str("consumer")))
                .with_protocol_name(Some(protocol.clone()))
                .with_leader(StrBytes::from_string(leader.clone()))
                .with_members(members.collect())
                .with_member_id(StrBytes::from_string(id.clone()))
                .into()
        })
    }

    pub async fn sync(&self, host: &Host, request: SyncGroupRequest, injected_error: Option<ErrorCode>) -> Response {
        let id = request.member_id.to_string();
        let respond = |error: ErrorCode, assignment: Bytes| -> Response {
            SyncGroupResponse::default().with_error_code(error.code()).with_assignment(assignment).into()
        };
        loop {
            let found = self.with_group(|group| {
                let error = injected_error.unwrap_or(group.check_member(&id, request.generation_id));
                if !error.is_none() {
                    return Some(respond(error, Bytes::new()));
                }
                if group.state == GroupState::CompletingRebalance && !request.assignments.is_empty() {
                    for assignment in &request.assignments {
                        group.members.get_mut(assignment.member_id.as_str()).unwrap().assignment =
                            assignment.assignment.clone();
                    }
                    group.state = GroupState::Stable;
                }
                match group.state {
                    GroupState::Stable => Some(respond(ErrorCode::None, group.members[&id].assignment.clone())),
                    GroupState::CompletingRebalance => None,
                    _ => Some(respond(ErrorCode::RebalanceInProgress, Bytes::new())),
                }
            });
            if let Some(response) = found {
                return response;
            }
            host.sleep(TICK).await;
        }
    }

    pub fn heartbeat(&self, request: &HeartbeatRequest, injected_error: Option<ErrorCode>) -> Response {
        let error = self.with_group(|group| {
            group.heartbeats += 1;
            match group.check_member(&request.member_id, request.generation_id) {
                ErrorCode::None if matches!(group.state, GroupState::PreparingRebalance(_)) => {
                    ErrorCode::RebalanceInProgress
                }
                error => error,
            }
        });
        HeartbeatResponse::default().with_error_code(injected_error.unwrap_or(error).code()).into()
    }

    pub fn leave(&self, host: &Host, request: &LeaveGroupRequest) -> Response {
        let members = request.members.iter().map(|member| {
            self.with_group(|group| {
                group.members.remove(member.member_id.as_str());
                group.departed_members.push(member.member_id.to_string());
                group.rebalance(host.now());
            });
            MemberResponse::default().with_member_id(member.member_id.clone())
        });
        LeaveGroupResponse::default().with_members(members.collect()).into()
    }

    pub fn commit(&self, request: &OffsetCommitRequest, injected_error: Option<ErrorCode>) -> Response {
        let generation = request.generation_id_or_member_epoch;
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|commit| {
                let error = self.with_group(|group| {
                    let membership_error = if generation < 0 {
                        ErrorCode::None
                    } else {
                        group.check_member(&request.member_id, generation)
                    };
                    let error = injected_error.unwrap_or(membership_error);
                    if error.is_none() {
                        let partition = Partition::new(topic.name.as_str(), commit.partition_index);
                        group.offsets.insert(partition, (commit.committed_offset, commit.committed_leader_epoch));
                        group.commits.push((partition, commit.committed_offset));
                    }
                    error
                });
                OffsetCommitResponsePartition::default()
                    .with_partition_index(commit.partition_index)
                    .with_error_code(error.code())
            });
            OffsetCommitResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
        });
        OffsetCommitResponse::default().with_topics(topics.collect()).into()
    }

    pub fn offsets(&self, request: &OffsetFetchRequest, injected_error: Option<ErrorCode>) -> Response {
        let requested = &request.groups[0];
        let topics = requested.topics.iter().flatten().map(|topic| {
            let partitions = topic.partition_indexes.iter().map(|index| {
                let topic_partition = Partition::new(topic.name.as_str(), *index);
                let (offset, epoch) =
                    self.with_group(|group| group.offsets.get(&topic_partition).copied().unwrap_or((-1, -1)));
                OffsetFetchResponsePartitions::default()
                    .with_partition_index(*index)
                    .with_committed_offset(offset)
                    .with_committed_leader_epoch(epoch)
            });
            OffsetFetchResponseTopics::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
        });
        let group = OffsetFetchResponseGroup::default()
            .with_group_id(requested.group_id.clone())
            .with_topics(topics.collect())
            .with_error_code(injected_error.unwrap_or_default().code());
        OffsetFetchResponse::default().with_groups(vec![group]).into()
    }
}
