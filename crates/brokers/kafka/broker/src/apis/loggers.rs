//! Describes and alters a broker's log levels (KIP-412). The levels are stored but have no effect, because the trace
//! replaces Kafka's logs.

use std::cell::RefCell;

use sorted::Map;
use wire::kafka::messages::describe_configs_response::DescribeConfigsResourceResult;
use wire::kafka::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use wire::kafka::messages::{IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::config_entries::{DescribeOptions, describe_logger};
use crate::request::ApiError;
use crate::util::{DELETE, SET};

/// The config resource type of broker loggers.
pub const LOGGER_RESOURCE: i8 = 8;

const ROOT: &str = "root";
const LEVELS: [&str; 6] = ["FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"];
/// The loggers and levels in Kafka's own log4j.properties.
const LOGGERS: [(&str, &str); 10] = [
    (ROOT, "INFO"),
    ("kafka", "INFO"),
    ("kafka.authorizer.logger", "INFO"),
    ("kafka.controller", "TRACE"),
    ("kafka.log.LogCleaner", "INFO"),
    ("kafka.network.RequestChannel$", "WARN"),
    ("kafka.request.logger", "WARN"),
    ("org.apache.kafka", "INFO"),
    ("org.apache.zookeeper", "INFO"),
    ("state.change.logger", "INFO"),
];

/// The loggers and their levels.
pub struct Loggers(RefCell<Map<&'static str, &'static str>>);

impl Default for Loggers {
    fn default() -> Loggers {
        Loggers(RefCell::new(LOGGERS.into_iter().collect()))
    }
}

fn refused<T>(error: ErrorCode, message: String) -> Result<T, ApiError> {
    Err(ApiError::new(error, message))
}

/// Checks that the resource is this broker. Each broker handles only its own loggers.
fn check_broker_id(name: &str, this_broker: i32) -> Result<(), ApiError> {
    match name.parse() == Ok(this_broker) {
        true => Ok(()),
        false => refused(ErrorCode::InvalidRequest, format!("this is broker {this_broker}, not {name}")),
    }
}

/// Whether a request changes only loggers, and so can be handled locally.
pub fn alters_only_loggers(request: &IncrementalAlterConfigsRequest) -> bool {
    !request.resources.is_empty() && request.resources.iter().all(|it| it.resource_type == LOGGER_RESOURCE)
}

impl Loggers {
    /// Describes the loggers that `is_requested` selects.
    ///
    /// # Errors
    /// If the resource is another broker.
    pub fn describe(
        &self,
        (name, this_broker): (&str, i32),
        is_requested: impl Fn(&str) -> bool,
        describe_options: DescribeOptions,
    ) -> Result<Vec<DescribeConfigsResourceResult>, ApiError> {
        check_broker_id(name, this_broker)?;
        let levels = self.0.borrow();
        Ok(levels
            .iter()
            .filter(|(name, _)| is_requested(name))
            .map(|(name, level)| describe_logger(name, level, describe_options))
            .collect())
    }

    /// Changes levels, or only validates the changes with `validate_only`.
    pub fn alter(&self, request: &IncrementalAlterConfigsRequest, this_broker: i32) -> IncrementalAlterConfigsResponse {
        let responses = request.resources.iter().map(|resource| {
            let response = AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            match self.alter_all(resource, this_broker, request.validate_only) {
                Ok(()) => response,
                Err(ApiError { error, message }) => {
                    response.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
                }
            }
        });
        IncrementalAlterConfigsResponse::default().with_responses(responses.collect())
    }

    fn alter_all(
        &self,
        resource: &AlterConfigsResource,
        this_broker: i32,
        validate_only: bool,
    ) -> Result<(), ApiError> {
        check_broker_id(&resource.resource_name, this_broker)?;
        let changed = resource.configs.iter().map(changed).collect::<Result<Vec<_>, _>>()?;
        if !validate_only {
            self.0.borrow_mut().extend(changed);
        }
        Ok(())
    }
}

/// Validates one change, and returns the logger with its new level. Deleting a level resets it to INFO, the root
/// logger's default.
fn changed(config: &AlterableConfig) -> Result<(&'static str, &'static str), ApiError> {
    let value = config.value.as_deref().unwrap_or_default();
    let level = LEVELS.into_iter().find(|level| *level == value);
    if config.config_operation == SET && level.is_none() {
        let levels = "TRACE, ERROR, INFO, FATAL, DEBUG, WARN";
        let reason = format!("to {value} as it is not a supported log level. Valid log levels are {levels}");
        return refused(ErrorCode::InvalidConfig, format!("Cannot set the log level of {} {reason}", config.name));
    }
    let Some((name, _)) = LOGGERS.iter().find(|(name, _)| *name == config.name.as_str()) else {
        return refused(ErrorCode::InvalidConfig, format!("there is no logger {}", config.name));
    };
    match config.config_operation {
        SET => Ok((name, level.expect("the level was validated"))),
        DELETE if *name == ROOT => refused(ErrorCode::InvalidRequest, "the root logger keeps a level".to_owned()),
        DELETE => Ok((name, "INFO")),
        _ => refused(ErrorCode::InvalidRequest, format!("{name} is not a list")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alter_level(
        loggers: &Loggers,
        broker: &'static str,
        (name, operation, level): (&'static str, i8, &'static str),
    ) -> i16 {
        let config = AlterableConfig::default()
            .with_name(StrBytes::from_static_str(name))
            .with_config_operation(operation)
            .with_value(Some(StrBytes::from_static_str(level)));
        let resource = AlterConfigsResource::default()
            .with_resource_type(LOGGER_RESOURCE)
            .with_resource_name(StrBytes::from_static_str(broker))
            .with_configs(vec![config]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        assert!(alters_only_loggers(&request));
        loggers.alter(&request, 1).responses[0].error_code
    }

    #[test]
    fn a_valid_level_is_stored_and_invalid_changes_are_rejected() {
        let loggers = Loggers::default();
        let level = || {
            let described =
                loggers.describe(("1", 1), |name| name == "kafka", DescribeOptions { synonyms: false, types: true });
            described.unwrap()[0].value.as_ref().unwrap().to_string()
        };
        assert_eq!(alter_level(&loggers, "1", ("kafka", SET, "DEBUG")), 0);
        assert_eq!(level(), "DEBUG");
        assert_eq!(alter_level(&loggers, "1", ("kafka", DELETE, "")), 0);
        assert_eq!(level(), "INFO");
        for (broker, change, error) in [
            ("2", ("kafka", SET, "DEBUG"), ErrorCode::InvalidRequest),
            ("1", ("kafka", SET, "LOUD"), ErrorCode::InvalidConfig),
            ("1", ("no.such", SET, "DEBUG"), ErrorCode::InvalidConfig),
            ("1", ("root", DELETE, ""), ErrorCode::InvalidRequest),
        ] {
            assert_eq!(alter_level(&loggers, broker, change), error.code(), "{change:?}");
        }
    }
}
