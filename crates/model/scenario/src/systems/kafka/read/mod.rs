//! Reads the sections of a scenario that only Kafka has.

pub(crate) mod client_config;
mod cluster;
mod consumers;
mod groups;
pub(crate) mod libraries;
mod pattern;
mod processors;
pub(crate) mod producers;
mod topics;
mod version;

use plan::Cluster;

use crate::read::dialect::Deployment;
use crate::read::reader::Reader;
use crate::table::Table;

/// Reads `[cluster]`, the topics and the services, in the order in which they refer to each other.
pub(crate) fn deployment(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Deployment {
    let (machines, quorum) = cluster::cluster(reader, root, is_plan);
    let topics = topics::topics(reader, root, &machines);
    let producers = producers::producers(reader, root);
    let mut consumers = consumers::consumers(reader, root);
    consumers.extend(processors::processors(reader, root));
    let groups = groups::groups(reader, root, &machines);
    Deployment { cluster: Some(Cluster::Kafka { machines, quorum, topics, groups }), producers, consumers }
}
