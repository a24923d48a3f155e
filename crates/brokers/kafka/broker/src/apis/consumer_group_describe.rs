//! ConsumerGroupDescribe: reports each consumer group's epochs, members and assignments (KIP-848).

use wire::kafka::messages::consumer_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};
use wire::kafka::messages::{ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::describe_groups::{format_host, state_name};
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::consumer::group::ConsumerGroup;
use crate::coordinator::groups::consumer::member::{ConsumerMember, PartitionId, by_topic};
use crate::util::{AclResource, topic_name};

/// Describes each group. A classic group is not found, after which admin clients send DescribeGroups.
pub fn handle(groups: &GroupCoordinator, request: &ConsumerGroupDescribeRequest) -> ConsumerGroupDescribeResponse {
    let described = request.group_ids.iter().map(|name| {
        let refused = |error: ErrorCode| DescribedGroup::default().with_error_code(error.code());
        let not_found = |reason: &str| {
            let message = StrBytes::from_string(format!("Group {} {reason}.", name.as_str()));
            refused(ErrorCode::GroupIdNotFound).with_error_message(Some(message))
        };
        let described = groups.with_group(name, |group| match group.map(|it| it.consumer.as_deref()) {
            None => not_found("not found"),
            Some(None) => not_found("is not a consumer group"),
            Some(Some(group)) if request.include_authorized_operations => {
                describe(group).with_authorized_operations(AclResource::Group.authorized_operations())
            }
            Some(Some(group)) => describe(group),
        });
        let described = match name.as_str() {
            _ if !groups.local.settings.has_consumer_protocol() => Err(ErrorCode::UnsupportedVersion),
            "" => Err(ErrorCode::InvalidGroupId),
            _ => described,
        };
        described.unwrap_or_else(refused).with_group_id(name.clone())
    });
    ConsumerGroupDescribeResponse::default().with_groups(described.collect())
}

fn describe(group: &ConsumerGroup) -> DescribedGroup {
    DescribedGroup::default()
        .with_group_state(StrBytes::from_static_str(state_name(group.state())))
        .with_group_epoch(group.epoch)
        .with_assignment_epoch(group.assignment_epoch)
        .with_assignor_name(StrBytes::from_static_str(group.assignor().name()))
        .with_members(group.members.iter().map(|(id, member)| describe_member(group, id, member)).collect())
}

fn describe_member(group: &ConsumerGroup, id: &str, member: &ConsumerMember) -> Member {
    let text = |text: &str| StrBytes::from_string(text.to_owned());
    let metadata = &member.metadata;
    Member::default()
        .with_member_id(text(id))
        .with_instance_id(metadata.instance.as_deref().map(text))
        .with_rack_id(metadata.rack.as_deref().map(text))
        .with_member_epoch(member.current.epoch)
        .with_client_id(text(&metadata.client_id))
        .with_client_host(text(&format_host(&metadata.client_host)))
        .with_subscribed_topic_names(metadata.topics.iter().map(|it| topic_name(it)).collect())
        .with_subscribed_topic_regex(Some(text(&metadata.regex)))
        .with_assignment(describe_assignment(group, member.current.assigned.keys()))
        .with_target_assignment(describe_assignment(group, member.target.iter().flatten()))
        .with_member_type(i8::from(!member.is_classic()))
}

fn describe_assignment<'a>(group: &ConsumerGroup, partitions: impl Iterator<Item = &'a PartitionId>) -> Assignment {
    let topics = by_topic(partitions).into_iter().filter_map(|(id, indexes)| {
        let name = topic_name(group.topics.get(&id)?.name.as_str());
        Some(TopicPartitions::default().with_topic_id(id).with_topic_name(name).with_partitions(indexes))
    });
    Assignment::default().with_topic_partitions(topics.collect())
}
