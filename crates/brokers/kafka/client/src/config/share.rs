//! Reads the settings of a share consumer.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::time::Duration;

use trace::Name;

use super::{ClientConfig, Settings, value_error};
use crate::error::ConfigError;

/// Settings of consumer groups that Java's share consumer refuses. Some exist as settings of the share group.
const UNSUPPORTED: [&str; 9] = [
    "auto.offset.reset",
    "enable.auto.commit",
    "group.instance.id",
    "isolation.level",
    "partition.assignment.strategy",
    "session.timeout.ms",
    "heartbeat.interval.ms",
    "group.protocol",
    "group.remote.assignor",
];

/// `share.acknowledgement.mode`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AcknowledgementMode {
    /// The next poll or commit accepts all records of the last poll.
    Implicit,
    /// The application acknowledges every record before it polls again.
    Explicit,
}

impl FromStr for AcknowledgementMode {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "implicit" => Ok(AcknowledgementMode::Implicit),
            "explicit" => Ok(AcknowledgementMode::Explicit),
            _ => Err(()),
        }
    }
}

/// `share.acquire.mode` (KIP-1206). The discriminant is the value on the wire.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AcquireMode {
    /// Leaders hand out whole record batches, so a poll may exceed `max.poll.records`.
    BatchOptimized = 0,
    /// One leader at a time hands out at most `max.poll.records`.
    RecordLimit = 1,
}

impl FromStr for AcquireMode {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "batch_optimized" => Ok(AcquireMode::BatchOptimized),
            "record_limit" => Ok(AcquireMode::RecordLimit),
            _ => Err(()),
        }
    }
}

/// A share consumer's settings.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShareConfig {
    /// Settings shared by all clients.
    pub client: ClientConfig,
    /// `group.id`.
    pub group: Name,
    /// `share.acknowledgement.mode`.
    pub acknowledgement_mode: AcknowledgementMode,
    /// `share.acquire.mode`.
    pub acquire_mode: AcquireMode,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub fetch_max_wait: Duration,
    /// `max.poll.records`.
    pub max_poll_records: i32,
    /// `max.poll.interval.ms`.
    pub max_poll_interval: Duration,
    /// `default.api.timeout.ms`: the time for which acknowledgements are retried.
    pub api_timeout: Duration,
    /// `check.crcs`.
    pub check_crcs: bool,
    /// `client.rack`.
    pub rack: Option<Name>,
}

impl ShareConfig {
    /// Parses settings given under Kafka's names, with times in ms. Missing settings get Kafka's defaults.
    ///
    /// # Errors
    /// On an unknown name, an invalid value, a setting of consumer groups, or without a `group.id`.
    pub fn from_settings(settings: &BTreeMap<String, String>) -> Result<Self, ConfigError> {
        const INT_MAX: u64 = i32::MAX as u64;
        if let Some((name, value)) = UNSUPPORTED.iter().find_map(|name| settings.get_key_value(*name)) {
            return Err(value_error(name, value, "cannot be set when using a share group"));
        }
        let mut settings = Settings::new(settings);
        let group: String = settings.get("group.id", String::new(), "a group's name")?;
        if group.is_empty() {
            return Err(ConfigError::Conflict("a share consumer needs a group.id"));
        }
        let rack: String = settings.get("client.rack", String::new(), "a rack's name")?;
        let config = Self {
            client: ClientConfig::read(&mut settings)?,
            group: Name::new(&group),
            acknowledgement_mode: settings.get(
                "share.acknowledgement.mode",
                AcknowledgementMode::Implicit,
                "implicit or explicit",
            )?,
            acquire_mode: settings.get(
                "share.acquire.mode",
                AcquireMode::BatchOptimized,
                "batch_optimized or record_limit",
            )?,
            fetch_min_bytes: settings.number("fetch.min.bytes", 1, 0..=INT_MAX)? as i32,
            fetch_max_bytes: settings.number("fetch.max.bytes", 52_428_800, 0..=INT_MAX)? as i32,
            fetch_max_wait: settings.millis("fetch.max.wait.ms", 500)?,
            max_poll_records: settings.number("max.poll.records", 500, 1..=INT_MAX)? as i32,
            max_poll_interval: Duration::from_millis(settings.number("max.poll.interval.ms", 300_000, 1..=INT_MAX)?),
            api_timeout: settings.millis("default.api.timeout.ms", 60_000)?,
            check_crcs: settings.get("check.crcs", true, "true or false")?,
            rack: (!rack.is_empty()).then(|| Name::new(&rack)),
        };
        // Java accepts these, and they have no effect on a share consumer.
        settings.ignore(&["max.partition.fetch.bytes", "auto.commit.interval.ms"]);
        settings.reject_unknown()?;
        Ok(config)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn share_consumer_refuses_settings_of_consumer_groups() {
        let read = |name: &str| {
            let settings = [("group.id", "mail"), (name, "1")].map(|(name, value)| (name.into(), value.into()));
            ShareConfig::from_settings(&settings.into())
        };
        assert!(read("max.poll.records").is_ok());
        for name in UNSUPPORTED {
            assert!(read(name).unwrap_err().to_string().contains("cannot be set when using a share group"));
        }
    }
}
