//! Reads the files that describe a cluster, such as a compose file or `server.properties`, into one [`Deployment`].
//!
//! This crate opens no file and no socket: the caller passes [`Files`]. Each value keeps the line that it came from.
//! A [`Deployment`] has only settings that are simulated, and so no password or key.

pub mod activemq;
pub mod application;
mod edit;
mod formats;
mod input;
pub mod kafka;
mod origin;
pub mod rabbitmq;
mod reader;
mod settings;
mod syntax;

pub use edit::{EditedFile, Operations, Sources};
pub use formats::{Syntax, syntax_of};
pub use input::{Files, Input, Options};
pub use origin::{Edit, EditKind, EditSite, Location, Message, Origin, Sourced};
pub use reader::read;
pub use settings::Settings;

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
