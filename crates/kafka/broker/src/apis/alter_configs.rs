//! AlterConfigs: all settings that a topic or brokers have of their own are replaced.

use wire::kafka::messages::alter_configs_request::AlterConfigsResource;
use wire::kafka::messages::alter_configs_response::AlterConfigsResourceResponse;
use wire::kafka::messages::{AlterConfigsRequest, AlterConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::describe_configs::owner;
use super::topics::Topics;
use crate::metadata::store::Own;
use crate::request::{Context, Refused, Reply};

/// Changes each resource, unless they only are to be checked.
pub async fn handle(topics: &Topics, context: Context, request: &AlterConfigsRequest) -> Reply {
    let mut cause = context.cause;
    let mut responses = Vec::new();
    for resource in &request.resources {
        let response = AlterConfigsResourceResponse::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        let replace = |own: &mut Own| replace(own, resource);
        let (kind, name) = (resource.resource_type, resource.resource_name.as_str());
        responses.push(match alter(topics, (kind, name), replace, request.validate_only, &mut cause, context).await {
            Ok(()) => response,
            Err(Refused { error, message }) => {
                response.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (AlterConfigsResponse::default().with_responses(responses).into(), cause)
}

fn replace(own: &mut Own, resource: &AlterConfigsResource) -> Result<(), Refused> {
    own.clear();
    for config in &resource.configs {
        let Some(value) = &config.value else {
            return Err(Refused::new(ErrorCode::InvalidRequest, format!("{} has no value", config.name)));
        };
        own.insert(config.name.to_string(), value.to_string());
    }
    Ok(())
}

/// Changes one resource's settings.
pub(super) async fn alter(
    topics: &Topics,
    (kind, name): (i8, &str),
    edit: impl Fn(&mut Own) -> Result<(), Refused>,
    only_check: bool,
    cause: &mut trace::EventId,
    context: Context,
) -> Result<(), Refused> {
    // KRaft's controller changes them for every broker.
    let this = Some(topics.local.id).filter(|_| !topics.store.has_quorum());
    let of = owner(kind, name, this)?;
    *cause = topics.store.change_settings(of, &edit, only_check, context.cause).await?;
    Ok(())
}
