//! Describes a group of any type at its coordinator.

use trace::{GroupState, GroupType, Name};
use wire::kafka::messages::{ConsumerGroupDescribeRequest, DescribeGroupsRequest, ShareGroupDescribeRequest};
use wire::kafka::{ErrorCode, GroupId, Response};

use crate::kafka::connection::{Requests, text};

/// A group as its coordinator describes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupDescription {
    /// The state of the group.
    pub state: GroupState,
    /// The number of members.
    pub members: u32,
}

/// Describes a group whose members use `group_type`. A consumer group may still, or again, be a classic one.
///
/// Returns `None` if the connection failed, and `Some(None)` if the coordinator returned an error.
pub async fn describe(
    connection: &mut impl Requests,
    group: Name,
    group_type: GroupType,
) -> Option<Option<GroupDescription>> {
    let ids = vec![GroupId(text(group.as_str()))];
    if group_type == GroupType::Share {
        let request = ShareGroupDescribeRequest::default().with_group_ids(ids);
        let Response::ShareGroupDescribe(response) = connection.call(1, request).await? else { return None };
        return response.groups.first().map(|it| description(it.error_code, &it.group_state, it.members.len()));
    }
    if group_type == GroupType::Consumer {
        let request = ConsumerGroupDescribeRequest::default().with_group_ids(ids.clone());
        let Response::ConsumerGroupDescribe(response) = connection.call(0, request).await? else { return None };
        let it = response.groups.first()?;
        if ErrorCode::from_code(it.error_code) != ErrorCode::GroupIdNotFound {
            return Some(description(it.error_code, &it.group_state, it.members.len()));
        }
    }
    let request = DescribeGroupsRequest::default().with_groups(ids);
    let Response::DescribeGroups(response) = connection.call(4, request).await? else { return None };
    response.groups.first().map(|it| description(it.error_code, &it.group_state, it.members.len()))
}

fn description(error_code: i16, state: &str, members: usize) -> Option<GroupDescription> {
    let state = match state {
        "Empty" => GroupState::Empty,
        "PreparingRebalance" => GroupState::PreparingRebalance,
        "CompletingRebalance" => GroupState::CompletingRebalance,
        "Assigning" => GroupState::Assigning,
        "Reconciling" => GroupState::Reconciling,
        "Stable" => GroupState::Stable,
        _ => GroupState::Dead,
    };
    (error_code == 0).then_some(GroupDescription { state, members: members as u32 })
}
