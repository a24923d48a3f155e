//! Publishes changes of the metadata image to the node's [`MetadataView`], from which clients are served.

use trace::Partition;
use uuid::Uuid;

use super::image::{Delta, MetadataImage, PartitionRegistration};
use crate::metadata::cache::{Node, PartitionView};
use crate::metadata::view::MetadataView;

/// Copies what a record changed into `view`. `controller` is the id that Metadata responses advertise: a broker, which
/// forwards requests to the real controller.
pub fn publish(image: &MetadataImage, delta: &Delta, controller: Option<i32>, view: &MetadataView) {
    match delta {
        Delta::Broker(id) => {
            publish_brokers(image, controller, view);
            // Each partition lists its offline replicas, which depend on the broker's state.
            for (topic, index, state) in
                image.partitions().filter(|(_, _, state)| state.placement.replicas.contains(id))
            {
                publish_partition(image, topic, index, state, view);
            }
        }
        Delta::Partition(topic, partition) => {
            if let Some(state) = image.partition(*topic, partition.index) {
                publish_partition(image, *topic, partition.index, state, view);
            }
        }
        Delta::TopicRemoved(_, partitions) => {
            let mut cache = view.cache_mut();
            partitions.iter().for_each(|Partition { topic, index }| cache.remove(topic.as_str(), *index));
        }
        Delta::Settings(..) | Delta::Quotas | Delta::Nothing => {}
    }
}

fn publish_brokers(image: &MetadataImage, controller: Option<i32>, view: &MetadataView) {
    let nodes = |fenced: bool| {
        let matching = image.brokers.iter().filter(move |(_, it)| it.fenced == fenced);
        matching.map(|(id, it)| (*id, Node { address: it.address, rack: it.rack.clone() }))
    };
    let mut cache = view.cache_mut();
    cache.set_brokers(controller, nodes(false));
    cache.set_fenced(nodes(true));
    cache.set_stopping(image.brokers.iter().filter(|(_, it)| it.stopping).map(|(id, _)| *id));
}

fn publish_partition(
    image: &MetadataImage,
    topic: Uuid,
    index: i32,
    state: &PartitionRegistration,
    view: &MetadataView,
) {
    let Some(name) = image.topics.get(&topic).map(|topic| topic.name) else { return };
    let offline = |id: &i32| state.lost.contains(id) || image.brokers.get(id).is_none_or(|it| it.fenced);
    let partition_view = PartitionView {
        leader: state.leader,
        leader_epoch: state.leader_epoch,
        isr: state.isr.clone(),
        replicas: state.placement.replicas.clone(),
        offline: state.placement.replicas.iter().copied().filter(offline).collect(),
        eligible: state.eligible.clone(),
        last_known: state.last_known.clone(),
    };
    view.cache_mut().set_partition(name.as_str(), topic, index, partition_view);
}
