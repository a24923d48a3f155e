//! ConsumerGroupHeartbeat: joins or leaves a consumer group, keeps the session alive, and exchanges assignments
//! (KIP-848).

use std::rc::Rc;
use std::time::Duration;

use trace::EventId;
use wire::kafka::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use wire::kafka::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::consumer::config::ConsumerConfig;
use crate::coordinator::groups::consumer::heartbeat::{HeartbeatError, HeartbeatRequest};
use crate::coordinator::groups::consumer::member::{STATIC_LEAVE_EPOCH, by_topic};
use crate::coordinator::groups::consumer::target::compile_regex;
use crate::coordinator::groups::consumer::writer::await_replication;
use crate::coordinator::groups::records::MAX_STRING_BYTES;
use crate::coordinator::groups::runtime::update_group;
use crate::request::{Context, Reply};

/// Responds once the group's changes are replicated.
pub async fn handle(
    groups: &Rc<GroupCoordinator>,
    context: Context,
    client_id: &str,
    request: &ConsumerGroupHeartbeatRequest,
) -> Reply {
    let mut cause = context.cause;
    let response =
        heartbeat(groups, context, client_id, request, &mut cause).await.unwrap_or_else(|(error, message)| {
            let message = Some(message).filter(|it| !it.is_empty()).map(StrBytes::from_string);
            ConsumerGroupHeartbeatResponse::default().with_error_code(error.code()).with_error_message(message)
        });
    (response.into(), cause)
}

async fn heartbeat(
    groups: &Rc<GroupCoordinator>,
    context: Context,
    client_id: &str,
    request: &ConsumerGroupHeartbeatRequest,
    cause: &mut EventId,
) -> Result<ConsumerGroupHeartbeatResponse, HeartbeatError> {
    if !groups.local.settings.has_consumer_protocol() {
        return Err((ErrorCode::UnsupportedVersion, String::new()));
    }
    let name = request.group_id.as_str();
    let config = groups.consumer_config(name);
    if let Some(problem) = find_problem(context.version, client_id, request) {
        return Err((ErrorCode::InvalidRequest, problem.to_owned()));
    }
    check_subscription(request, &config)?;
    let index = groups.shard_of(name).map_err(|error| (error, String::new()))?;
    if groups.is_share_group(name) {
        return Err((ErrorCode::GroupIdNotFound, format!("Group {name} is not a consumer group.")));
    }
    if request.member_epoch == 0 {
        groups.create_if_absent(index, name);
    }
    let heartbeat = to_heartbeat(groups, context, client_id, request);
    let interval_ms = i32::try_from(config.heartbeat_interval.as_millis()).unwrap_or(i32::MAX);
    let updated = update_group(groups, index, name, *cause, |group, group_context| {
        group.consumer_heartbeat(&heartbeat, config, &groups.partitions.view.cache(), group_context)
    });
    let (result, event) =
        updated.ok_or_else(|| (ErrorCode::GroupIdNotFound, format!("Consumer group {name} not found.")))?;
    let result = result?;
    *cause = await_replication(groups, index, name, event).await.map_err(|error| (error, String::new()))?;
    let assignment = result.assignment.map(|partitions| {
        let topic = |(id, indexes)| TopicPartitions::default().with_topic_id(id).with_partitions(indexes);
        Assignment::default().with_topic_partitions(by_topic(&partitions).into_iter().map(topic).collect())
    });
    Ok(ConsumerGroupHeartbeatResponse::default()
        .with_member_id(Some(StrBytes::from_string(heartbeat.member)))
        .with_member_epoch(result.epoch)
        .with_heartbeat_interval_ms(if result.epoch < 0 { 0 } else { interval_ms })
        .with_assignment(assignment))
}

/// The reason why a request is invalid in any group.
fn find_problem(version: i16, client_id: &str, request: &ConsumerGroupHeartbeatRequest) -> Option<&'static str> {
    let is_blank = |text: &str| text.trim().is_empty();
    let (epoch, regex) = (request.member_epoch, &request.subscribed_topic_regex);
    let is_joining = epoch == 0;
    let optional = [&request.instance_id, &request.rack_id, regex].into_iter().flatten();
    let strings = optional.chain([&request.group_id.0, &request.member_id]).map(StrBytes::as_str);
    let checks = [
        // From version 1 the client chooses its member id (KIP-1082).
        ((version >= 1 || !is_joining) && is_blank(&request.member_id), "MemberId can't be empty."),
        (is_blank(&request.group_id), "GroupId can't be empty."),
        (request.instance_id.as_deref().is_some_and(is_blank), "InstanceId can't be empty."),
        (request.rack_id.as_deref().is_some_and(is_blank), "RackId can't be empty."),
        (is_joining && request.rebalance_timeout_ms == -1, "RebalanceTimeoutMs must be provided in first request."),
        (
            is_joining && request.topic_partitions.as_ref().is_none_or(|it| !it.is_empty()),
            "TopicPartitions must be empty when (re-)joining.",
        ),
        (
            is_joining && request.subscribed_topic_names.is_none() && regex.is_none(),
            "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
        ),
        (epoch == STATIC_LEAVE_EPOCH && request.instance_id.is_none(), "InstanceId can't be null."),
        (epoch < STATIC_LEAVE_EPOCH, "MemberEpoch is invalid."),
        (strings.chain([client_id]).any(|it| it.len() > MAX_STRING_BYTES), "A string is longer than 32000 bytes."),
    ];
    checks.into_iter().find(|(is_invalid, _)| *is_invalid).map(|(_, problem)| problem)
}

fn check_subscription(request: &ConsumerGroupHeartbeatRequest, config: &ConsumerConfig) -> Result<(), HeartbeatError> {
    if let Some(name) = request.server_assignor.as_deref().filter(|it| config.assignor(it).is_none()) {
        let supported = config.assignors.iter().map(|it| it.name()).collect::<Vec<_>>().join(", ");
        let message = format!("ServerAssignor {name} is not supported. Supported assignors: {supported}.");
        return Err((ErrorCode::UnsupportedAssignor, message));
    }
    let Some(regex) = request.subscribed_topic_regex.as_deref().filter(|it| !it.is_empty()) else { return Ok(()) };
    compile_regex(regex).map(|_| ()).map_err(|error| {
        let message = format!("SubscribedTopicRegex `{regex}` is not a valid regular expression: {error}.");
        (ErrorCode::InvalidRegularExpression, message)
    })
}

fn to_heartbeat(
    groups: &GroupCoordinator,
    context: Context,
    client_id: &str,
    request: &ConsumerGroupHeartbeatRequest,
) -> HeartbeatRequest {
    let text = |text: &Option<StrBytes>| text.as_ref().map(ToString::to_string);
    let owned = request.topic_partitions.as_ref().map(|topics| {
        topics.iter().flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index))).collect()
    });
    HeartbeatRequest {
        member: match request.member_id.as_str() {
            "" => groups.local.new_id("member-ids").to_string(),
            id => id.to_owned(),
        },
        epoch: request.member_epoch,
        instance: text(&request.instance_id),
        rack: text(&request.rack_id),
        client_id: client_id.to_owned(),
        client_host: context.peer.to_string(),
        rebalance_timeout: u64::try_from(request.rebalance_timeout_ms).ok().map(Duration::from_millis),
        topics: request.subscribed_topic_names.as_ref().map(|names| names.iter().map(|it| it.to_string()).collect()),
        regex: text(&request.subscribed_topic_regex),
        assignor: text(&request.server_assignor),
        owned,
    }
}
