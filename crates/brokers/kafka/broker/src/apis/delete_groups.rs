//! DeleteGroups: deletes empty groups and their committed offsets.

use std::rc::Rc;

use trace::EventId;
use wire::kafka::ErrorCode;
use wire::kafka::messages::delete_groups_response::DeletableGroupResult;
use wire::kafka::messages::{DeleteGroupsRequest, DeleteGroupsResponse};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::runtime::{delete_from_log, update_group};
use crate::coordinator::share_groups::admin::delete_group;
use crate::coordinator::share_groups::runtime::shard_of;
use crate::coordinator::share_state::Persister;
use crate::request::{Context, Reply};
use crate::util::code;

pub async fn handle(
    groups: &Rc<GroupCoordinator>,
    persister: &Persister,
    context: Context,
    request: &DeleteGroupsRequest,
) -> Reply {
    let mut cause = context.cause;
    let mut results = Vec::new();
    for group in &request.groups_names {
        let result = delete(groups, persister, group, &mut cause).await;
        let group_result = DeletableGroupResult::default().with_group_id(group.clone());
        results.push(group_result.with_error_code(code(&result)));
    }
    (DeleteGroupsResponse::default().with_results(results).into(), cause)
}

async fn delete(
    groups: &Rc<GroupCoordinator>,
    persister: &Persister,
    group: &str,
    cause: &mut EventId,
) -> Result<(), ErrorCode> {
    let index = groups.shard_of(group)?;
    if groups.is_share_group(group) {
        return delete_group(&*shard_of(groups, group)?, persister, group, cause).await;
    }
    let result_and_event =
        update_group(groups, index, group, *cause, |group, group_context| group.delete(group_context));
    let (partitions, event) = result_and_event.ok_or(ErrorCode::GroupIdNotFound)?;
    *cause = event;
    delete_from_log(groups, index, group, &partitions?, event).await
}
