//! The loggers of a broker's process (KIP-412). What Kafka writes to them is in the trace here: their levels are kept and described, and
//! change nothing.

use std::cell::RefCell;

use sorted::Map;
use wire::kafka::messages::describe_configs_response::DescribeConfigsResourceResult;
use wire::kafka::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use wire::kafka::messages::{IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::described::{Detail, logger};
use crate::request::Refused;
use crate::util::{DELETE, SET};

/// The resource type that stands for loggers.
pub const LOGGER_RESOURCE: i8 = 8;

const ROOT: &str = "root";
const LEVELS: [&str; 6] = ["FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"];
/// Those that Kafka's own log4j.properties names, with their levels there.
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

fn refused<T>(error: ErrorCode, message: String) -> Result<T, Refused> {
    Err(Refused::new(error, message))
}

/// Whether the loggers are those of the broker `this`: each is asked for its own.
fn check(name: &str, this: i32) -> Result<(), Refused> {
    match name.parse() == Ok(this) {
        true => Ok(()),
        false => refused(ErrorCode::InvalidRequest, format!("this is broker {this}, not {name}")),
    }
}

/// Whether a request changes loggers alone, which no other broker has to know.
pub fn is_about_loggers(request: &IncrementalAlterConfigsRequest) -> bool {
    !request.resources.is_empty() && request.resources.iter().all(|it| it.resource_type == LOGGER_RESOURCE)
}

impl Loggers {
    /// The loggers that are `wanted`, with their levels.
    ///
    /// # Errors
    /// If another broker is meant.
    pub fn describe(
        &self,
        (name, this): (&str, i32),
        wanted: impl Fn(&str) -> bool,
        detail: Detail,
    ) -> Result<Vec<DescribeConfigsResourceResult>, Refused> {
        check(name, this)?;
        let levels = self.0.borrow();
        Ok(levels.iter().filter(|(name, _)| wanted(name)).map(|(name, level)| logger(name, level, detail)).collect())
    }

    /// Changes levels, unless they only are to be checked.
    pub fn alter(&self, request: &IncrementalAlterConfigsRequest, this: i32) -> IncrementalAlterConfigsResponse {
        let responses = request.resources.iter().map(|resource| {
            let response = AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            match self.alter_all(resource, this, request.validate_only) {
                Ok(()) => response,
                Err(Refused { error, message }) => {
                    response.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
                }
            }
        });
        IncrementalAlterConfigsResponse::default().with_responses(responses.collect())
    }

    fn alter_all(&self, resource: &AlterConfigsResource, this: i32, only_check: bool) -> Result<(), Refused> {
        check(&resource.resource_name, this)?;
        let changed = resource.configs.iter().map(changed).collect::<Result<Vec<_>, _>>()?;
        if !only_check {
            self.0.borrow_mut().extend(changed);
        }
        Ok(())
    }
}

/// A logger and its new level. One that loses its own has the root's.
fn changed(config: &AlterableConfig) -> Result<(&'static str, &'static str), Refused> {
    let value = config.value.as_deref().unwrap_or_default();
    let level = LEVELS.into_iter().find(|level| *level == value);
    if config.config_operation == SET && level.is_none() {
        let levels = "TRACE, ERROR, INFO, FATAL, DEBUG, WARN";
        let why = format!("to {value} as it is not a supported log level. Valid log levels are {levels}");
        return refused(ErrorCode::InvalidConfig, format!("Cannot set the log level of {} {why}", config.name));
    }
    let Some((name, _)) = LOGGERS.iter().find(|(name, _)| *name == config.name.as_str()) else {
        return refused(ErrorCode::InvalidConfig, format!("there is no logger {}", config.name));
    };
    match config.config_operation {
        SET => Ok((name, level.expect("it was checked"))),
        DELETE if *name == ROOT => refused(ErrorCode::InvalidRequest, "the root logger keeps a level".to_owned()),
        DELETE => Ok((name, "INFO")),
        _ => refused(ErrorCode::InvalidRequest, format!("{name} is not a list")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn altered(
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
        assert!(is_about_loggers(&request));
        loggers.alter(&request, 1).responses[0].error_code
    }

    #[test]
    fn a_level_is_kept_and_one_that_makes_no_sense_is_refused() {
        let loggers = Loggers::default();
        let level = || {
            let described = loggers.describe(("1", 1), |name| name == "kafka", Detail { synonyms: false, types: true });
            described.unwrap()[0].value.as_ref().unwrap().to_string()
        };
        assert_eq!(altered(&loggers, "1", ("kafka", SET, "DEBUG")), 0);
        assert_eq!(level(), "DEBUG");
        assert_eq!(altered(&loggers, "1", ("kafka", DELETE, "")), 0);
        assert_eq!(level(), "INFO");
        for (broker, change, error) in [
            ("2", ("kafka", SET, "DEBUG"), ErrorCode::InvalidRequest),
            ("1", ("kafka", SET, "LOUD"), ErrorCode::InvalidConfig),
            ("1", ("no.such", SET, "DEBUG"), ErrorCode::InvalidConfig),
            ("1", ("root", DELETE, ""), ErrorCode::InvalidRequest),
        ] {
            assert_eq!(altered(&loggers, broker, change), error.code(), "{change:?}");
        }
    }
}
