//! DescribeGroups: reports each group's state and members.

use std::net::IpAddr;

use trace::GroupState;
use wire::kafka::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use wire::kafka::messages::{DescribeGroupsRequest, DescribeGroupsResponse};
use wire::kafka::{ErrorCode, GroupId, StrBytes};

use super::api_versions::GROUP_NOT_FOUND_VERSION;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::classic::Group;
use crate::coordinator::groups::member::Member;
use crate::util::AclResource;

/// Describes each group. An unknown group, like one that is not classic, has the state `Dead`.
pub fn handle(groups: &GroupCoordinator, version: i16, request: &DescribeGroupsRequest) -> DescribeGroupsResponse {
    let groups = request.groups.iter().map(|name| {
        let described = groups.with_group(name, |group| describe(name, group.filter(|it| it.consumer.is_none())));
        match described {
            Ok(group)
                if version >= GROUP_NOT_FOUND_VERSION && group.group_state.as_str() == state_name(GroupState::Dead) =>
            {
                group
                    .with_error_code(ErrorCode::GroupIdNotFound.code())
                    .with_error_message(Some(StrBytes::from_string(format!("Group {} not found.", name.as_str()))))
            }
            Ok(group) if request.include_authorized_operations => {
                group.with_authorized_operations(AclResource::Group.authorized_operations())
            }
            Ok(group) => group,
            Err(error) => DescribedGroup::default().with_group_id(name.clone()).with_error_code(ErrorCode::code(error)),
        }
    });
    DescribeGroupsResponse::default().with_groups(groups.collect())
}

/// Kafka's name of a state.
pub(super) fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Empty => "Empty",
        GroupState::PreparingRebalance => "PreparingRebalance",
        GroupState::CompletingRebalance => "CompletingRebalance",
        GroupState::Stable => "Stable",
        GroupState::Assigning => "Assigning",
        GroupState::Reconciling => "Reconciling",
        GroupState::Dead => "Dead",
    }
}

fn describe(name: &GroupId, group: Option<&Group>) -> DescribedGroup {
    let text = |text: Option<&str>| StrBytes::from_string(text.unwrap_or_default().to_owned());
    let state = group.map_or(GroupState::Dead, Group::state);
    let described = DescribedGroup::default()
        .with_group_id(name.clone())
        .with_group_state(StrBytes::from_static_str(state_name(state)));
    let Some(group) = group else { return described };
    // Only the members of a stable group have a protocol and assignments.
    let protocol = group.protocol().filter(|_| state == GroupState::Stable);
    let members = group.members().map(|member| describe_member(member, protocol)).collect();
    described.with_protocol_type(text(group.protocol_type())).with_protocol_data(text(protocol)).with_members(members)
}

/// Formats a host as Java's `InetAddress` does: an IP address gets a leading slash.
pub(super) fn format_host(host: &str) -> String {
    if host.parse::<IpAddr>().is_ok() { format!("/{host}") } else { host.to_owned() }
}

fn describe_member(member: &Member, protocol: Option<&str>) -> DescribedGroupMember {
    let text = |text: &str| StrBytes::from_string(text.to_owned());
    let described = DescribedGroupMember::default()
        .with_member_id(text(&member.id))
        .with_group_instance_id(member.instance.as_deref().map(text))
        .with_client_id(text(&member.client_id))
        .with_client_host(StrBytes::from_string(format_host(&member.client_host)));
    let Some(protocol) = protocol else { return described };
    described
        .with_member_metadata(member.metadata(protocol).cloned().unwrap_or_default())
        .with_member_assignment(member.assignment.clone())
}
