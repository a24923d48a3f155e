//! ShareGroupHeartbeat: joins, stays in or leaves a share group, and returns the member's assignment (KIP-932).

use std::rc::Rc;

use wire::kafka::messages::share_group_heartbeat_response::{Assignment, TopicPartitions};
use wire::kafka::messages::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::share_groups::group::{Heartbeat, JOIN_EPOCH, LEAVE_EPOCH};
use crate::coordinator::share_groups::records::by_topic_id;
use crate::coordinator::share_groups::runtime;
use crate::coordinator::share_state::Persister;
use crate::request::{Context, Reply};

pub async fn handle(
    groups: &GroupCoordinator,
    persister: &Rc<Persister>,
    Context { mut cause, peer, .. }: Context,
    client_id: &str,
    request: &ShareGroupHeartbeatRequest,
) -> Reply {
    let (response, name) = (ShareGroupHeartbeatResponse::default(), request.group_id.as_str());
    if let Some(reason) = find_violation(request) {
        let response = response.with_error_code(ErrorCode::InvalidRequest.code());
        return (response.with_error_message(Some(StrBytes::from_static_str(reason))).into(), cause);
    }
    let heartbeat = Heartbeat {
        member: request.member_id.to_string(),
        epoch: request.member_epoch,
        rack: request.rack_id.as_ref().map(ToString::to_string),
        topics: request.subscribed_topic_names.as_ref().map(|names| names.iter().map(|it| it.to_string()).collect()),
        client_id: client_id.to_owned(),
        client_host: peer.to_string(),
        cause,
    };
    let response = match runtime::heartbeat(groups, persister, name, heartbeat, &mut cause).await {
        Ok(result) => {
            let topic = |(id, indexes)| TopicPartitions::default().with_topic_id(id).with_partitions(indexes);
            let topics = result.assignment.map(|it| by_topic_id(&it).into_iter().map(topic).collect());
            let interval = groups.partitions.view.group_settings(name).share_heartbeat_interval;
            response
                .with_member_id(Some(request.member_id.clone()))
                .with_member_epoch(result.epoch)
                .with_heartbeat_interval_ms(i32::try_from(interval.as_millis()).unwrap_or(i32::MAX))
                .with_assignment(topics.map(|topics| Assignment::default().with_topic_partitions(topics)))
        }
        Err(error) => {
            let message = (error == ErrorCode::GroupIdNotFound).then(|| format!("Group {name} is not a share group."));
            response.with_error_code(error.code()).with_error_message(message.map(StrBytes::from_string))
        }
    };
    (response.into(), cause)
}

/// The reason why a request is invalid, if it is.
fn find_violation(request: &ShareGroupHeartbeatRequest) -> Option<&'static str> {
    let has_topics = request.subscribed_topic_names.as_ref().is_some_and(|names| !names.is_empty());
    let checks = [
        (request.member_id.trim().is_empty(), "MemberId can't be empty."),
        (request.member_id.len() > i16::MAX as usize, "MemberId is longer than 32767 bytes."),
        (request.group_id.trim().is_empty(), "GroupId can't be empty."),
        (request.rack_id.as_ref().is_some_and(|rack| rack.trim().is_empty()), "RackId can't be empty."),
        (request.member_epoch == JOIN_EPOCH && !has_topics, "SubscribedTopicNames must be set in first request."),
        (request.member_epoch < LEAVE_EPOCH, "MemberEpoch is invalid."),
    ];
    checks.into_iter().find_map(|(is_violated, reason)| is_violated.then_some(reason))
}
