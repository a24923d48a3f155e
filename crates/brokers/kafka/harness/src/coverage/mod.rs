//! Abstracts the states of a Kafka cluster.

mod cluster;
mod coordinators;
mod partitions;

use harness::coverage::{AbstractStates, Processes, Reached};
use judge::Context;
use trace::Event;

use self::cluster::Cluster;
use self::coordinators::Coordinators;
use self::partitions::Partitions;

/// The part of a Kafka cluster's state that its abstract states depend on.
pub struct KafkaStates {
    cluster: Cluster,
    partitions: Partitions,
    coordinators: Coordinators,
}

impl KafkaStates {
    pub fn new(context: &Context) -> KafkaStates {
        KafkaStates {
            cluster: Cluster::new(context.combined.clone()),
            partitions: Partitions::new(context.topics.iter().map(|(name, spec)| (*name, spec.min_insync)).collect()),
            coordinators: Coordinators::default(),
        }
    }
}

impl AbstractStates for KafkaStates {
    fn observe(&mut self, event: &Event, is_process_event: bool, processes: &Processes, reached: &mut Reached) {
        if is_process_event {
            self.cluster.on_process_change(event.node, processes, reached);
            self.partitions.on_process_change(event.node, processes, reached);
        } else {
            self.cluster.observe(event, processes, reached);
            self.partitions.observe(event, processes, reached);
            self.coordinators.observe(event, processes, reached);
        }
    }
}
