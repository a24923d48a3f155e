//! Combines the parts of a Kafka cluster, and fills in what they leave open.

use super::{Cluster, Part};
use crate::Message;
use crate::reader::Reader;

/// Combines at least one part.
pub(crate) fn combine(_parts: Vec<Part>, _reader: &mut Reader<'_>) -> Result<Cluster, Message> {
    todo!()
}
