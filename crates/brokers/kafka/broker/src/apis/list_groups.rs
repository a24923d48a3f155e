//! ListGroups: lists the groups that this broker coordinates.

use wire::kafka::messages::list_groups_response::ListedGroup;
use wire::kafka::messages::{ListGroupsRequest, ListGroupsResponse};
use wire::kafka::{ErrorCode, GroupId, StrBytes};

use super::describe_groups::state_name;
use crate::coordinator::groups::GroupCoordinator;

/// The type of groups of the classic protocol (KIP-848).
const CLASSIC: &str = "classic";
/// The type of groups of the consumer protocol.
const CONSUMER: &str = "consumer";
/// The type and the protocol type of share groups (KIP-932).
const SHARE: &str = "share";

/// Responds with the groups that match the state and type filters.
pub fn handle(groups: &GroupCoordinator, request: &ListGroupsRequest) -> ListGroupsResponse {
    let matches_filter = |filter: &[StrBytes], value: &str| {
        filter.is_empty() || filter.iter().any(|wanted| wanted.eq_ignore_ascii_case(value))
    };
    let listed = groups.map_groups(|name, group| {
        let state = state_name(group.state());
        let group_type = if group.consumer.is_some() { CONSUMER } else { CLASSIC };
        let wanted = matches_filter(&request.states_filter, state) && matches_filter(&request.types_filter, group_type);
        wanted.then(|| {
            ListedGroup::default()
                .with_group_id(GroupId(StrBytes::from_string(name.to_owned())))
                .with_protocol_type(StrBytes::from_string(group.protocol_type().unwrap_or_default().to_owned()))
                .with_group_state(StrBytes::from_static_str(state))
                .with_group_type(StrBytes::from_static_str(group_type))
        })
    });
    let shared = groups.share_groups.list().into_iter().map(|(name, state)| {
        let wanted = matches_filter(&request.states_filter, state) && matches_filter(&request.types_filter, SHARE);
        wanted.then(|| {
            ListedGroup::default()
                .with_group_id(GroupId(StrBytes::from_string(name)))
                .with_protocol_type(StrBytes::from_static_str(SHARE))
                .with_group_state(StrBytes::from_static_str(state))
                .with_group_type(StrBytes::from_static_str(SHARE))
        })
    });
    // Groups that are still loading are missing from the list.
    let error = if groups.is_loading() { ErrorCode::CoordinatorLoadInProgress } else { ErrorCode::None };
    ListGroupsResponse::default()
        .with_error_code(error.code())
        .with_groups(listed.into_iter().chain(shared).flatten().collect())
}
