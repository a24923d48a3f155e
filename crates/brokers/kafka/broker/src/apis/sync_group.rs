//! SyncGroup: the group leader sends the assignments, and the other members wait for theirs.

use std::rc::Rc;

use wire::kafka::messages::{SyncGroupRequest, SyncGroupResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::context::SyncGroupResult;
use crate::coordinator::groups::requests::SyncRequest;
use crate::coordinator::groups::runtime;
use crate::request::{Context, Reply};

/// Responds with the member's assignment.
pub async fn handle(groups: &Rc<GroupCoordinator>, context: Context, request: SyncGroupRequest) -> Reply {
    let group = request.group_id.to_string();
    // From version 5 a member must send the protocol type and name.
    if context.version >= 5 && (request.protocol_type.is_none() || request.protocol_name.is_none()) {
        let refused = SyncGroupResult::from_error(ErrorCode::InconsistentGroupProtocol);
        return (respond(refused).into(), context.cause);
    }
    if group.is_empty() {
        return (respond(SyncGroupResult::from_error(ErrorCode::InvalidGroupId)).into(), context.cause);
    }
    let sync = SyncRequest {
        request_id: 0,
        member: request.member_id.to_string(),
        instance: request.group_instance_id.map(|it| it.to_string()),
        generation: request.generation_id,
        protocol_type: request.protocol_type.map(|it| it.to_string()),
        protocol: request.protocol_name.map(|it| it.to_string()),
        assignments: request.assignments.into_iter().map(|it| (it.member_id.to_string(), it.assignment)).collect(),
    };
    let (result, cause) = runtime::sync(groups, &group, sync, context.cause).await;
    (respond(result).into(), cause)
}

fn respond(result: SyncGroupResult) -> SyncGroupResponse {
    SyncGroupResponse::default()
        .with_error_code(result.error.code())
        .with_protocol_type(result.protocol_type.map(StrBytes::from_string))
        .with_protocol_name(result.protocol.map(StrBytes::from_string))
        .with_assignment(result.assignment)
}
