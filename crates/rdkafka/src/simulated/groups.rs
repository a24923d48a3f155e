//! Lists consumer groups and their members.

use std::time::Duration;

use ::client::{Admin, Recipient};
use bytes::Bytes;
use trace::EventId;
use wire::kafka::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use wire::kafka::messages::{DescribeGroupsRequest, ListGroupsRequest};
use wire::kafka::{Request, Response};

use super::error::{RDKafkaErrorCode, client_error_code, request_error_code};
use super::node;

/// A member of a group.
#[derive(Clone, Debug)]
pub struct GroupMemberInfo(DescribedGroupMember);

impl GroupMemberInfo {
    /// Returns the member id.
    pub fn id(&self) -> &str {
        &self.0.member_id
    }

    /// Returns the member's client id, which in a simulation is the name of its node.
    pub fn client_id(&self) -> &str {
        &self.0.client_id
    }

    /// Returns the member's host.
    pub fn client_host(&self) -> &str {
        &self.0.client_host
    }

    /// Returns the member's encoded subscription.
    pub fn metadata(&self) -> Option<&[u8]> {
        non_empty(&self.0.member_metadata)
    }

    /// Returns the member's encoded assignment.
    pub fn assignment(&self) -> Option<&[u8]> {
        non_empty(&self.0.member_assignment)
    }
}

fn non_empty(bytes: &Bytes) -> Option<&[u8]> {
    Some(&bytes[..]).filter(|bytes| !bytes.is_empty())
}

/// A group, as its coordinator describes it.
#[derive(Clone, Debug)]
pub struct GroupInfo {
    group: DescribedGroup,
    members: Vec<GroupMemberInfo>,
}

impl GroupInfo {
    fn new(mut group: DescribedGroup) -> GroupInfo {
        let members = std::mem::take(&mut group.members).into_iter().map(GroupMemberInfo).collect();
        GroupInfo { group, members }
    }

    /// Returns the group's name.
    pub fn name(&self) -> &str {
        &self.group.group_id
    }

    /// Returns the group's members.
    pub fn members(&self) -> &[GroupMemberInfo] {
        &self.members
    }

    /// Returns the group's state, such as `Stable`.
    pub fn state(&self) -> &str {
        &self.group.group_state
    }

    /// Returns the name of the group's assignor.
    pub fn protocol(&self) -> &str {
        &self.group.protocol_data
    }

    /// Returns the group's protocol type, which is `consumer` for consumers.
    pub fn protocol_type(&self) -> &str {
        &self.group.protocol_type
    }
}

/// The result of [`Client::fetch_group_list`](super::client::Client::fetch_group_list).
#[derive(Clone, Debug)]
pub struct GroupList(Vec<GroupInfo>);

impl GroupList {
    /// Returns the groups.
    pub fn groups(&self) -> &[GroupInfo] {
        &self.0
    }

    /// Asks every broker for the groups that it coordinates, or only for the group `name`.
    pub(super) async fn fetch(admin: &Admin, name: Option<&str>, timeout: Duration) -> Result<Self, RDKafkaErrorCode> {
        let host = node::host();
        let deadline = host.now() + timeout;
        let call = async |broker, request: Request| {
            let remaining = deadline.max(host.now()) - host.now();
            let response = admin.call_once(EventId::ROOT, Recipient::Broker(broker), &request, remaining).await;
            response.map_err(request_error_code)
        };
        let description = admin.describe(EventId::ROOT, &[], timeout).await.map_err(client_error_code)?;
        let mut groups = Vec::new();
        for broker in description.brokers.into_keys() {
            let Response::ListGroups(listed) = call(broker, ListGroupsRequest::default().into()).await? else {
                continue;
            };
            let ids = listed.groups.into_iter().map(|group| group.group_id);
            let ids: Vec<_> = ids.filter(|id| name.is_none_or(|name| name == id.as_str())).collect();
            if !ids.is_empty()
                && let Response::DescribeGroups(described) =
                    call(broker, DescribeGroupsRequest::default().with_groups(ids).into()).await?
            {
                groups.extend(described.groups.into_iter().map(GroupInfo::new));
            }
        }
        Ok(GroupList(groups))
    }
}
