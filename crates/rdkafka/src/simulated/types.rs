//! Types that rdkafka takes from librdkafka.

pub use super::codes::RDKafkaErrorCode;

/// An error code. librdkafka has a separate C enum for it; in a simulation it is an alias.
pub type RDKafkaRespErr = RDKafkaErrorCode;

impl RDKafkaRespErr {
    /// No error.
    pub const RD_KAFKA_RESP_ERR_NO_ERROR: RDKafkaRespErr = RDKafkaErrorCode::NoError;
    /// A rebalance assigns partitions.
    pub const RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS: RDKafkaRespErr = RDKafkaErrorCode::AssignPartitions;
    /// A rebalance revokes partitions.
    pub const RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS: RDKafkaRespErr = RDKafkaErrorCode::RevokePartitions;
    /// The topic or partition does not exist.
    pub const RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART: RDKafkaRespErr = RDKafkaErrorCode::UnknownTopicOrPartition;
}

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
