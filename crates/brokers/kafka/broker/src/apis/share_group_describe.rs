//! ShareGroupDescribe: lists the epochs, members and assignments of share groups.

use wire::kafka::messages::share_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};
use wire::kafka::messages::{ShareGroupDescribeRequest, ShareGroupDescribeResponse};
use wire::kafka::{ErrorCode, GroupId, StrBytes};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::share_groups::group;
use crate::coordinator::share_groups::records::by_topic_id;
use crate::coordinator::share_groups::runtime::shard_of;
use crate::metadata::cache::MetadataCache;
use crate::util::{AclResource, topic_name};

pub fn handle(groups: &GroupCoordinator, request: &ShareGroupDescribeRequest) -> ShareGroupDescribeResponse {
    let describe_or_refuse = |name: &GroupId| {
        let described = match describe(groups, name) {
            Ok(described) if request.include_authorized_operations => {
                described.with_authorized_operations(AclResource::Group.authorized_operations())
            }
            Ok(described) => described,
            Err(error) => {
                let message =
                    (error == ErrorCode::GroupIdNotFound).then(|| format!("Group {} not found.", name.as_str()));
                DescribedGroup::default()
                    .with_error_code(error.code())
                    .with_error_message(message.map(StrBytes::from_string))
            }
        };
        described.with_group_id(name.clone())
    };
    ShareGroupDescribeResponse::default().with_groups(request.group_ids.iter().map(describe_or_refuse).collect())
}

fn describe(groups: &GroupCoordinator, name: &str) -> Result<DescribedGroup, ErrorCode> {
    let shard = shard_of(groups, name)?;
    let (entries, metadata) = (shard.groups.entries(), groups.partitions.view.cache());
    let group = entries.get(name).ok_or(ErrorCode::GroupIdNotFound)?;
    Ok(DescribedGroup::default()
        .with_group_state(StrBytes::from_static_str(group.state_name()))
        .with_group_epoch(group.epoch)
        .with_assignment_epoch(group.assignment_epoch)
        .with_assignor_name(StrBytes::from_static_str("simple"))
        .with_members(group.members.iter().map(|(id, member)| describe_member(id, member, &metadata)).collect()))
}

fn describe_member(id: &str, member: &group::Member, metadata: &MetadataCache) -> Member {
    let text = |text: &str| StrBytes::from_string(text.to_owned());
    let topics = by_topic_id(&member.assigned).into_iter().filter_map(|(id, indexes)| {
        let name = topic_name(metadata.topic_by_id(id)?.name.as_str());
        Some(TopicPartitions::default().with_topic_id(id).with_topic_name(name).with_partitions(indexes))
    });
    Member::default()
        .with_member_id(text(id))
        .with_rack_id(member.metadata.rack.as_deref().map(text))
        .with_member_epoch(member.epoch)
        .with_client_id(text(&member.metadata.client_id))
        .with_client_host(text(&member.metadata.client_host))
        .with_subscribed_topic_names(member.metadata.topics.iter().map(|name| topic_name(name)).collect())
        .with_assignment(Assignment::default().with_topic_partitions(topics.collect()))
}
