//! DescribeConfigs: settings of topics and of this broker, where each value comes from, and this broker's loggers.

use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
use wire::kafka::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::described::{Brokers, Detail};
use super::loggers::{LOGGER_RESOURCE, Loggers};
use super::topics::Topics;
use crate::metadata::store::Owner;
use crate::request::{Context, Refused, Reply};
use crate::util::{BROKER_RESOURCE, TOPIC_RESOURCE};

/// Answers for each resource. What is read of a topic is used here from then on.
pub async fn handle(topics: &Topics, loggers: &Loggers, context: Context, request: &DescribeConfigsRequest) -> Reply {
    let detail = Detail { synonyms: request.include_synonyms, types: context.version >= 3 };
    let mut results = Vec::new();
    for resource in &request.resources {
        let result = DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        results.push(match describe(topics, loggers, context, resource, detail).await {
            Ok(configs) => result.with_configs(configs),
            Err(Refused { error, message }) => {
                result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (DescribeConfigsResponse::default().with_results(results).into(), context.cause)
}

async fn describe(
    topics: &Topics,
    loggers: &Loggers,
    context: Context,
    resource: &DescribeConfigsResource,
    detail: Detail,
) -> Result<Vec<DescribeConfigsResourceResult>, Refused> {
    let keys = resource.configuration_keys.as_ref();
    let wanted = |name: &str| keys.is_none_or(|keys| keys.iter().any(|key| key.as_str() == name));
    if resource.resource_type == LOGGER_RESOURCE {
        return loggers.describe((&resource.resource_name, topics.local.id), wanted, detail);
    }
    let brokers = Brokers::of(topics);
    let of = owner(resource.resource_type, &resource.resource_name, Some(topics.local.id))?;
    let own = topics.store.settings(of, context.cause).await?;
    Ok(match of {
        Owner::Topic(_) => {
            let known = topics.catalogue().topics.values().filter(|known| wanted(known.name));
            known.map(|known| brokers.of_topic(&own, known, detail)).collect()
        }
        Owner::Brokers => brokers.changed_for_all(detail).into_iter().filter(|it| wanted(&it.name)).collect(),
        Owner::Broker(_) => {
            let names = brokers.names();
            names.iter().filter(|name| wanted(name)).map(|name| brokers.of_broker(name, detail)).collect()
        }
    })
}

/// Whose settings a client means. Where only the broker `this` answers for its own, others are refused.
///
/// # Errors
/// If it is another broker, or none of Kafka's resources with settings here.
pub(super) fn owner(kind: i8, name: &str, this: Option<i32>) -> Result<Owner<'_>, Refused> {
    match kind {
        TOPIC_RESOURCE => Ok(Owner::Topic(name)),
        BROKER_RESOURCE if name.is_empty() => Ok(Owner::Brokers),
        BROKER_RESOURCE => match (name.parse(), this) {
            (Ok(id), None) => Ok(Owner::Broker(id)),
            (Ok(id), Some(this)) if id == this => Ok(Owner::Broker(id)),
            (_, Some(this)) => {
                Err(Refused::new(ErrorCode::InvalidRequest, format!("this is broker {this}, not {name}")))
            }
            (Err(_), None) => Err(Refused::new(ErrorCode::InvalidRequest, format!("{name} is no broker's id"))),
        },
        other => {
            Err(Refused::new(ErrorCode::InvalidRequest, format!("resources of type {other} have no settings here")))
        }
    }
}
