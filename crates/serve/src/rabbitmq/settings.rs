//! Parses the settings of `--set`, which have the names of `rabbitmq.conf`.

use host::real::Limits;
use rabbitmq_broker::{Settings, Version};

use crate::ServeError;
use crate::ports::NO_IDLE_TIMEOUT;

/// Parses `NAME=VALUE` arguments into the brokers' settings and their listeners' limits.
pub(super) fn parse(given: &[String]) -> Result<(Settings, Limits), ServeError> {
    let mut settings = Settings::new(Version::default());
    // Only heartbeats end an idle AMQP connection.
    let mut limits = Limits { idle: NO_IDLE_TIMEOUT, ..Limits::default() };
    for given in given {
        let invalid = |reason: String| ServeError::Setting { given: scenario::hide_secrets(given).into(), reason };
        let malformed = || invalid("must be NAME=VALUE, such as consumer_timeout=60000".into());
        let (name, value) = given.split_once('=').ok_or_else(malformed)?;
        match (name.trim(), value.trim()) {
            ("connection_max", value) => {
                let not_a_count = || invalid(format!("`{value}` must be a whole number of at least 1"));
                limits.connections = value.parse().ok().filter(|count| *count > 0).ok_or_else(not_a_count)?;
            }
            (name, value) => settings.set(name, value).map_err(|error| invalid(error.to_string()))?,
        }
    }
    Ok((settings, limits))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_reach_the_brokers_and_their_listeners() {
        let (settings, limits) = parse(&["heartbeat = 5".into(), "connection_max=7".into()]).unwrap();
        assert_eq!((settings.heartbeat, limits), (5, Limits { connections: 7, idle: NO_IDLE_TIMEOUT }));
    }

    #[test]
    fn the_error_for_an_invalid_setting_names_it() {
        for (given, reason) in [
            ("heartbeat", "must be NAME=VALUE"),
            ("heartbeat=soon", "a whole number"),
            ("connection_max=0", "at least 1"),
            ("min.insync.replicas=2", "there is no RabbitMQ setting `min.insync.replicas`"),
        ] {
            let error = parse(&[given.into()]).unwrap_err().to_string();
            assert!(error.starts_with(&format!("--set {given}: ")) && error.contains(reason), "{error}");
        }
    }
}
