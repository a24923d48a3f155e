//! Heartbeat: keeps a group member's session alive, and reports whether it must rejoin.

use std::rc::Rc;

use trace::EventId;
use wire::kafka::ErrorCode;
use wire::kafka::messages::{HeartbeatRequest, HeartbeatResponse};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::runtime::update_group;
use crate::request::{Context, Reply};
use crate::util::code;

pub fn handle(groups: &Rc<GroupCoordinator>, context: Context, request: &HeartbeatRequest) -> Reply {
    let (result, cause) = match heartbeat(groups, context, request) {
        Ok((result, cause)) => (result, cause),
        Err(error) => (Err(error), context.cause),
    };
    (HeartbeatResponse::default().with_error_code(code(&result)).into(), cause)
}

type HeartbeatResult = (Result<(), ErrorCode>, EventId);

fn heartbeat(
    groups: &Rc<GroupCoordinator>,
    context: Context,
    request: &HeartbeatRequest,
) -> Result<HeartbeatResult, ErrorCode> {
    let group = request.group_id.as_str();
    if group.is_empty() {
        return Err(ErrorCode::InvalidGroupId);
    }
    let index = match groups.shard_of(group) {
        // The member's session timeout restarts when the group is loaded.
        Err(ErrorCode::CoordinatorLoadInProgress) => return Ok((Ok(()), context.cause)),
        other => other?,
    };
    let instance = request.group_instance_id.as_deref();
    let result = update_group(groups, index, group, context.cause, |group, group_context| {
        group.heartbeat(&request.member_id, instance, request.generation_id, group_context)
    });
    result.ok_or(ErrorCode::UnknownMemberId)
}
