//! The result of reading a set of files.

use crate::message::Message;
use crate::{activemq, kafka, rabbitmq};

/// The result of reading a set of files.
#[derive(Clone, PartialEq, Debug)]
pub struct Deployment {
    /// The files that were used, in the order in which they were read.
    pub files: Vec<FileSummary>,
    /// The cluster with its clients.
    pub cluster: Cluster,
    /// The lines that the real system ignores where they stand. The help says what to write instead.
    pub ineffective: Vec<Message>,
    /// The parts that were not understood or are not simulated, and may change a result.
    pub warnings: Vec<Message>,
    /// The parts that were left out for a known reason, such as a service that is no broker.
    pub skipped: Vec<Message>,
}

/// A file, and the format as which it was read.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize)]
pub struct FileSummary {
    /// The path, as the user gave it.
    pub path: String,
    /// The format, such as "compose file".
    pub format: &'static str,
}

/// A cluster of one kind of broker.
#[derive(Clone, PartialEq, Debug)]
pub enum Cluster {
    /// Apache Kafka.
    Kafka(kafka::Cluster),
    /// RabbitMQ.
    RabbitMq(rabbitmq::Cluster),
    /// ActiveMQ Classic.
    ActiveMq(activemq::Cluster),
}
