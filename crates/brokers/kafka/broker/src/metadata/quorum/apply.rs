//! Applies committed metadata records to a broker, in log order. A broker that lags acts on stale metadata.

use std::rc::Rc;

use sorted::{Map, Set};
use trace::{EventId, EventKind, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::clean_shutdown;
use super::image::{Delta, MetadataImage};
use super::kraft_broker::KRaftBroker;
use super::publish::publish;
use super::strays::delete_stray_replicas;
use crate::Flaw;
use crate::fatal::FatalError;
use crate::metadata::store::ConfigResource;
use crate::partitions::assignment::Assignment;
use crate::partitions::cleaner::start_cleaner;
use crate::util::{GROUP_RESOURCE, TOPIC_RESOURCE};

/// Applies committed records for as long as the broker runs.
pub async fn run_applier(broker: Rc<KRaftBroker>) {
    let (mut image, mut applied, mut has_started) = (MetadataImage::default(), 0, false);
    let loaded: Set<Partition> = broker.applier.partitions.all().iter().map(|replica| replica.partition).collect();
    // A snapshot on disk may be stale. As in Kafka, nothing is applied until a leader has advanced the high watermark.
    while !broker.metadata_log.has_committed_since_start() {
        broker.metadata_log.changed().await;
    }
    if clean_shutdown::delete(&broker.local.host.disk()).await.is_err() {
        return FatalError::MetadataLogDirFailed.exit(&broker.local.host, broker.metadata_log.cause());
    }
    loop {
        let cause = broker.metadata_log.cause();
        let mut changed: Map<Partition, Uuid> = Map::new();
        while applied < broker.metadata_log.high_watermark() {
            let Some((records, end)) = broker.metadata_log.read_committed(&image, applied) else {
                return broker.metadata_log.halt().await;
            };
            for (_, record) in records {
                let delta = image.apply(&record);
                publish(&image, &delta, Some(broker.local.id), &broker.view);
                apply_change(&broker, &image, delta, &mut changed, cause);
            }
            applied = end.max(applied + 1);
        }
        if !has_started && applied > 0 {
            has_started = true;
            delete_stray_replicas(&broker, &image, cause);
            if broker.local.flaws.is_on(Flaw::StrayOfRecreatedTopic) {
                let has_replica = |partition: &Partition| broker.applier.partitions.get(*partition).is_some();
                changed.retain(|partition, _| !loaded.contains(partition) || has_replica(partition));
            }
        }
        // Deletes old logs before a partition of the same name is recreated.
        if broker.applier.partitions.delete_stopped_logs().await.is_err() {
            broker.applier.partitions.halt(cause);
        }
        for (partition, topic) in std::mem::take(&mut changed) {
            apply_partition(&broker, &image, partition, topic, cause).await;
        }
        start_cleaner(&broker.applier.partitions);
        broker.metadata_log.maybe_snapshot(&image, applied).await;
        if applied - 1 > broker.applied.replace(applied - 1) {
            broker.view.notify_changed(cause);
        }
        if applied >= broker.metadata_log.high_watermark() {
            broker.metadata_log.changed().await;
        }
    }
}

/// Applies one record to the broker. Changed partitions are only collected in `changed`, because only their last state
/// matters.
fn apply_change(
    broker: &KRaftBroker,
    image: &MetadataImage,
    delta: Delta,
    changed: &mut Map<Partition, Uuid>,
    cause: EventId,
) {
    match delta {
        Delta::Partition(topic, partition) => {
            changed.insert(partition, topic);
        }
        Delta::TopicRemoved(topic, partitions) => {
            for partition in &partitions {
                changed.remove(partition);
                broker.applier.partitions.forget_offline(*partition);
                // A starting broker replays old deletions while its disk may hold a newer topic of the same name.
                let replica = broker.applier.partitions.get(*partition);
                if let Some(replica) = replica.filter(|replica| replica.topic_id.get() == topic) {
                    // A disk failure has already stopped the broker.
                    let _ = broker.applier.stop_replica(&replica, true, cause);
                }
            }
            broker.applier.on_partitions_deleted(partitions, cause);
        }
        Delta::Settings(TOPIC_RESOURCE, topic) => {
            let overrides = image.overrides(ConfigResource::Topic(&topic));
            let parsed = broker.view.resolve_topic_settings(&overrides);
            broker.view.set_topic_overrides(&topic, overrides);
            broker.applier.apply_topic_settings(&topic, parsed, cause);
        }
        Delta::Settings(GROUP_RESOURCE, group) => {
            broker.view.set_group_overrides(&group, image.overrides(ConfigResource::Group(&group)));
        }
        Delta::Settings(..) => {
            for owner in [ConfigResource::AllBrokers, ConfigResource::Broker(broker.local.id)] {
                broker.applier.apply_broker_settings(owner, image.overrides(owner), cause);
            }
        }
        Delta::Quotas => broker.view.set_quotas(image.quotas.clone()),
        // Leaderships that the log gives this broker take effect once it is registered.
        Delta::Broker(broker_id) if broker_id == broker.local.id => {
            for (id, topic) in &image.topics {
                let led_partitions = topic.partitions.iter().filter(|(_, state)| state.leader == broker_id);
                changed.extend(led_partitions.map(|(index, _)| (Partition { topic: topic.name, index: *index }, *id)));
            }
        }
        Delta::Broker(_) | Delta::Nothing => {}
    }
}

/// Makes the local replica a leader or a follower as the image says, and creates its log if it is new.
///
/// A broker follows before it is registered, but does not lead: the log may refer to its previous incarnation, which
/// may have had a different disk.
async fn apply_partition(
    broker: &KRaftBroker,
    image: &MetadataImage,
    partition: Partition,
    topic: Uuid,
    cause: EventId,
) {
    let Some(state) = image.partition(topic, partition.index) else { return };
    let broker_id = broker.local.id;
    let is_registered = || image.brokers.get(&broker_id).is_some_and(|it| it.incarnation == broker.incarnation);
    let partitions = &broker.applier.partitions;
    if !state.placement.replicas.contains(&broker_id) {
        // The replica was reassigned to other brokers. A disk failure has already stopped the broker.
        let moved = partitions.get(partition).filter(|replica| replica.topic_id.get() == topic);
        let _ = moved.map(|replica| broker.applier.stop_replica(&replica, true, cause));
        return;
    }
    if state.leader == broker_id && !is_registered() {
        return;
    }
    // A partition that existed before this broker was ready does not count as new.
    let is_lost = partitions.detect_offline(partition, broker.ready.get() && state.partition_epoch == 0);
    if is_lost != state.lost.contains(&broker_id) {
        broker.queue_directory_assignment(topic, partition.index, is_lost);
    }
    if is_lost {
        return;
    }
    if partitions.get(partition).is_none_or(|replica| replica.topic_id.get() != topic) {
        let topic_id = topic.as_u64_pair().1;
        broker.local.host.emit(cause, EventKind::TopicIdApplied { topic: partition.topic, topic_id });
    }
    let settings = broker.view.topic_settings(partition.topic.as_str());
    let Ok(replica) = partitions.get_or_create(partition, topic, settings).await else { return partitions.halt(cause) };
    let assignment = Assignment {
        controller_epoch: broker.metadata_log.with_replica(quorum::Replica::epoch),
        leader: state.leader,
        leader_epoch: state.leader_epoch,
        isr: state.isr.clone(),
        partition_epoch: state.partition_epoch,
        replicas: state.placement.replicas.clone(),
    };
    // Without a new leader epoch, only the ISR can have changed.
    if broker.applier.apply_assignment(&replica, topic, &assignment, cause) == Err(ErrorCode::StaleControllerEpoch) {
        partitions.on_metadata_isr(&replica, &assignment, cause);
    }
}
