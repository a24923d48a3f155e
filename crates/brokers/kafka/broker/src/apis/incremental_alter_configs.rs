//! IncrementalAlterConfigs: sets, deletes, appends to or subtracts from individual settings of topics and brokers
//! (KIP-339).

use wire::kafka::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use wire::kafka::messages::{IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::alter_configs::alter;
use super::topics::Topics;
use crate::config::definitions::{ConfigType, catalogue};
use crate::metadata::store::ConfigOverrides;
use crate::request::{ApiError, Context, Reply};
use crate::util::{DELETE, SET, duplicates};

const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

/// Changes each resource, or only validates the changes with `validate_only`.
pub async fn handle(topics: &Topics, context: Context, request: &IncrementalAlterConfigsRequest) -> Reply {
    let mut cause = context.cause;
    let mut responses = Vec::new();
    for resource in &request.resources {
        let response = AlterConfigsResourceResponse::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        let inherited = topics.view.settings().topic_defaults();
        let edit = |overrides: &mut ConfigOverrides| edit(overrides, resource, |name| inherited.get(name));
        let (kind, name) = (resource.resource_type, resource.resource_name.as_str());
        responses.push(match alter(topics, (kind, name), edit, request.validate_only, &mut cause, context).await {
            Ok(()) => response,
            Err(ApiError { error, message }) => {
                response.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (IncrementalAlterConfigsResponse::default().with_responses(responses).into(), cause)
}

fn edit(
    overrides: &mut ConfigOverrides,
    resource: &AlterConfigsResource,
    inherited: impl Fn(&str) -> Option<String>,
) -> Result<(), ApiError> {
    if let Some(name) = duplicates(resource.configs.iter().map(|config| config.name.as_str())).first() {
        return Err(ApiError::new(ErrorCode::InvalidRequest, format!("{name} is named twice")));
    }
    resource.configs.iter().try_for_each(|config| edit_one(overrides, config, &inherited))
}

fn edit_one(
    overrides: &mut ConfigOverrides,
    config: &AlterableConfig,
    inherited: impl Fn(&str) -> Option<String>,
) -> Result<(), ApiError> {
    let name = config.name.as_str();
    let value = config.value.as_ref().map(ToString::to_string);
    let required_value = || {
        let missing = ApiError::new(ErrorCode::InvalidRequest, format!("{name} has no value"));
        value.clone().ok_or(missing)
    };
    match config.config_operation {
        SET => {
            overrides.insert(name.to_owned(), required_value()?);
        }
        DELETE => {
            overrides.remove(name);
        }
        APPEND | SUBTRACT if !is_list(name) => {
            return Err(ApiError::new(ErrorCode::InvalidConfig, format!("{name} is not a list")));
        }
        operation @ (APPEND | SUBTRACT) => {
            let current = overrides.get(name).cloned().or_else(|| inherited(name)).unwrap_or_default();
            let changed = if operation == APPEND {
                append_items(&current, &required_value()?)
            } else {
                subtract_items(&current, &required_value()?)
            };
            overrides.insert(name.to_owned(), changed);
        }
        other => return Err(ApiError::new(ErrorCode::InvalidRequest, format!("there is no operation {other}"))),
    }
    Ok(())
}

fn is_list(name: &str) -> bool {
    let tables = [false, true].map(catalogue).into_iter().flat_map(|it| [&it.topics, &it.brokers]);
    tables.filter_map(|table| table.get(name)).any(|known| known.kind == ConfigType::List)
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty())
}

fn append_items(list: &str, added: &str) -> String {
    let mut all: Vec<&str> = items(list).collect();
    for item in items(added) {
        if !all.contains(&item) {
            all.push(item);
        }
    }
    all.join(",")
}

fn subtract_items(list: &str, removed: &str) -> String {
    items(list).filter(|item| !items(removed).any(|other| other == *item)).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply_operations(
        overrides: &[(&str, &str)],
        operations: &[(&'static str, i8, Option<&'static str>)],
    ) -> Result<ConfigOverrides, ErrorCode> {
        let mut overrides: ConfigOverrides =
            overrides.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let configs = operations.iter().map(|(name, operation, value)| {
            AlterableConfig::default()
                .with_name(StrBytes::from_static_str(name))
                .with_config_operation(*operation)
                .with_value(value.map(StrBytes::from_static_str))
        });
        let resource = AlterConfigsResource::default().with_configs(configs.collect());
        edit(&mut overrides, &resource, |_| Some("delete".to_owned())).map_err(|refused| refused.error)?;
        Ok(overrides)
    }

    #[test]
    fn settings_are_set_and_deleted_one_by_one() {
        let overrides =
            apply_operations(&[("a", "1"), ("b", "2")], &[("a", DELETE, None), ("c", SET, Some("3"))]).unwrap();
        let expected = [("b", "2"), ("c", "3")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(overrides, ConfigOverrides::from(expected));
    }

    #[test]
    fn append_and_subtract_start_from_the_current_or_inherited_list() {
        let policy = |overrides, operations: &[_]| {
            apply_operations(overrides, operations).map(|overrides| overrides["cleanup.policy"].clone())
        };
        assert_eq!(policy(&[], &[("cleanup.policy", APPEND, Some("compact"))]).unwrap(), "delete,compact");
        let both = &[("cleanup.policy", "delete, compact")];
        assert_eq!(policy(both, &[("cleanup.policy", SUBTRACT, Some("delete"))]).unwrap(), "compact");
    }

    #[test]
    fn invalid_operations_are_rejected() {
        for (operation, error) in [
            (("a", SET, None), ErrorCode::InvalidRequest),
            (("a", 9, Some("1")), ErrorCode::InvalidRequest),
            (("retention.ms", APPEND, Some("1")), ErrorCode::InvalidConfig),
        ] {
            assert_eq!(apply_operations(&[], &[operation]), Err(error), "{operation:?}");
        }
        assert_eq!(
            apply_operations(&[], &[("a", SET, Some("1")), ("a", DELETE, None)]),
            Err(ErrorCode::InvalidRequest)
        );
    }
}
