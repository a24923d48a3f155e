//! Types that rdkafka takes from librdkafka.

pub use super::codes::RDKafkaErrorCode;

/// An error code. librdkafka has a separate C enum for it; in a simulation it is an alias.
pub type RDKafkaRespErr = RDKafkaErrorCode;

/// The result of validating a setting.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(non_camel_case_types, reason = "these are librdkafka's names")]
pub enum RDKafkaConfRes {
    /// The setting's name is unknown.
    RD_KAFKA_CONF_UNKNOWN = -2,
    /// The setting's value is invalid.
    RD_KAFKA_CONF_INVALID = -1,
    /// The setting is valid.
    RD_KAFKA_CONF_OK = 0,
}
