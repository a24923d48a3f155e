//! Describes a RabbitMQ cluster with its queues.

use crate::Message;
use crate::reader::Reader;

/// A RabbitMQ cluster.
#[derive(Clone, PartialEq, Debug)]
pub struct Cluster {}

/// The part of a cluster that one file describes.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Part {}

/// Combines at least one part.
pub(crate) fn combine(_parts: Vec<Part>, _reader: &mut Reader<'_>) -> Result<Cluster, Message> {
    todo!()
}
