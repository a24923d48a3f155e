//! The metadata log as a node's view of the cluster: what it answers clients with.

use trace::Partition;
use uuid::Uuid;

use super::image::{Image, Stored, Subject};
use crate::metadata::cache::{Node, PartitionView};
use crate::metadata::view::View;

/// Shows in `view` what a record has changed. Clients send what is for the controller to the broker `controller`: brokers pass it on.
pub fn show(image: &Image, subject: &Subject, controller: Option<i32>, view: &View) {
    match subject {
        Subject::Broker(id) => {
            show_brokers(image, controller, view);
            // Whether a replica is offline is told with each partition.
            for (topic, index, stored) in
                image.partitions().filter(|(_, _, stored)| stored.placement.replicas.contains(id))
            {
                show_partition(image, topic, index, stored, view);
            }
        }
        Subject::Partition(topic, partition) => {
            if let Some(stored) = image.partition(*topic, partition.index) {
                show_partition(image, *topic, partition.index, stored, view);
            }
        }
        Subject::Gone(_, partitions) => {
            let mut cache = view.cache_mut();
            partitions.iter().for_each(|Partition { topic, index }| cache.remove(topic.as_str(), *index));
        }
        Subject::Settings(..) | Subject::Quotas | Subject::Nothing => {}
    }
}

fn show_brokers(image: &Image, controller: Option<i32>, view: &View) {
    let nodes = |fenced: bool| {
        let some = image.brokers.iter().filter(move |(_, it)| it.fenced == fenced);
        some.map(|(id, it)| (*id, Node { address: it.address, rack: it.rack.clone() }))
    };
    let mut cache = view.cache_mut();
    cache.set_brokers(controller, nodes(false));
    cache.set_fenced(nodes(true));
    cache.set_stopping(image.brokers.iter().filter(|(_, it)| it.stopping).map(|(id, _)| *id));
}

fn show_partition(image: &Image, topic: Uuid, index: i32, stored: &Stored, view: &View) {
    let Some(name) = image.topics.get(&topic).map(|topic| topic.name) else { return };
    let offline = |id: &i32| stored.lost.contains(id) || image.brokers.get(id).is_none_or(|it| it.fenced);
    let shown = PartitionView {
        leader: stored.leader,
        leader_epoch: stored.leader_epoch,
        isr: stored.isr.clone(),
        replicas: stored.placement.replicas.clone(),
        offline: stored.placement.replicas.iter().copied().filter(offline).collect(),
        eligible: stored.eligible.clone(),
        last_known: stored.last_known.clone(),
    };
    view.cache_mut().set_partition(name.as_str(), topic, index, shown);
}
