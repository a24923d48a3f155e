//! DescribeConfigs: lists the settings of topics, groups and this broker with their sources, and this broker's loggers.

use wire::kafka::messages::describe_configs_request::DescribeConfigsResource;
use wire::kafka::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
use wire::kafka::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::config_entries::{BrokerSettings, DescribeOptions};
use super::loggers::{LOGGER_RESOURCE, Loggers};
use super::topics::Topics;
use crate::metadata::store::ConfigResource;
use crate::request::{ApiError, Context, Reply};
use crate::util::{BROKER_RESOURCE, GROUP_RESOURCE, TOPIC_RESOURCE};

/// Describes each resource. The broker also applies the topic settings that it reads from the store.
pub async fn handle(topics: &Topics, loggers: &Loggers, context: Context, request: &DescribeConfigsRequest) -> Reply {
    let describe_options = DescribeOptions { synonyms: request.include_synonyms, types: context.version >= 3 };
    let mut results = Vec::new();
    for resource in &request.resources {
        let result = DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        results.push(match describe(topics, loggers, context, resource, describe_options).await {
            Ok(configs) => result.with_configs(configs),
            Err(ApiError { error, message }) => {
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
    describe_options: DescribeOptions,
) -> Result<Vec<DescribeConfigsResourceResult>, ApiError> {
    let keys = resource.configuration_keys.as_ref();
    let is_requested = |name: &str| keys.is_none_or(|keys| keys.iter().any(|key| key.as_str() == name));
    if resource.resource_type == LOGGER_RESOURCE {
        return loggers.describe((&resource.resource_name, topics.local.id), is_requested, describe_options);
    }
    let brokers = BrokerSettings::of(topics);
    let owner = parse_resource(topics, resource.resource_type, &resource.resource_name, Some(topics.local.id))?;
    let overrides = topics.store.settings(owner, context.cause).await?;
    Ok(match owner {
        ConfigResource::Topic(_) => {
            let known = topics.catalogue().topics.values().filter(|known| is_requested(known.name));
            known.map(|known| brokers.describe_topic_setting(&overrides, known, describe_options)).collect()
        }
        ConfigResource::Group(_) => {
            let known = topics.catalogue().groups.values().filter(|known| is_requested(known.name));
            known.map(|known| brokers.describe_group_setting(&overrides, known, describe_options)).collect()
        }
        ConfigResource::AllBrokers => brokers
            .describe_cluster_defaults(describe_options)
            .into_iter()
            .filter(|it| is_requested(&it.name))
            .collect(),
        ConfigResource::Broker(_) => {
            let names = brokers.names();
            names
                .iter()
                .filter(|name| is_requested(name))
                .map(|name| brokers.describe_broker_setting(name, describe_options))
                .collect()
        }
    })
}

/// Parses a config resource. If `this_broker` is given, the ids of other brokers are rejected.
///
/// # Errors
/// `INVALID_REQUEST` for another broker, an invalid id or an unsupported resource type.
pub(super) fn parse_resource<'a>(
    topics: &Topics,
    kind: i8,
    name: &'a str,
    this_broker: Option<i32>,
) -> Result<ConfigResource<'a>, ApiError> {
    match kind {
        GROUP_RESOURCE if topics.store.has_quorum() && topics.local.settings.has_group_version() => match name {
            "" => Err(ApiError::new(ErrorCode::InvalidRequest, "Default group resources are not allowed.")),
            _ => Ok(ConfigResource::Group(name)),
        },
        TOPIC_RESOURCE => Ok(ConfigResource::Topic(name)),
        BROKER_RESOURCE if name.is_empty() => Ok(ConfigResource::AllBrokers),
        BROKER_RESOURCE => match (name.parse(), this_broker) {
            (Ok(id), None) => Ok(ConfigResource::Broker(id)),
            (Ok(id), Some(this_broker)) if id == this_broker => Ok(ConfigResource::Broker(id)),
            (_, Some(this_broker)) => {
                Err(ApiError::new(ErrorCode::InvalidRequest, format!("this is broker {this_broker}, not {name}")))
            }
            (Err(_), None) => Err(ApiError::new(ErrorCode::InvalidRequest, format!("{name} is no broker's id"))),
        },
        other => {
            Err(ApiError::new(ErrorCode::InvalidRequest, format!("resources of type {other} have no settings here")))
        }
    }
}
